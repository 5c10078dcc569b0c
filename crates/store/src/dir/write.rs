//! The planned changes of files.

use std::path::PathBuf;
use std::sync::Arc;

use netenf_proposals::lifecycle::{Resource, ResourceKey, Revision};

use super::edit::{Edit, edited, new_text};
use super::name::shown;
use super::parse::Document;
use super::{FileChange, read};
use crate::error::StoreError;
use crate::store::{Applied, Version};
use crate::yaml::revision_yaml;

/// All files that a batch changes.
#[derive(Debug, Default)]
pub(super) struct Plan {
    /// New revisions.
    pub(super) history: Vec<Draft>,
    /// Files of objects.
    pub(super) objects: Vec<Draft>,
    /// Files of the state.
    pub(super) blobs: Vec<FileWrite>,
    /// Old revisions and temporary files to remove. It is not an error if that fails.
    pub(super) obsolete: Vec<PathBuf>,
    /// The files of the objects that are written.
    pub(super) object_files: Vec<ObjectFile>,
    /// The result for the caller, without the written objects.
    pub(super) applied: Applied,
}

/// The file of an object that is written.
#[derive(Debug)]
pub(super) struct ObjectFile {
    pub(super) key: ResourceKey,
    pub(super) path: PathBuf,
    /// The current version of the file, if it exists. A file that does not change keeps it.
    pub(super) version: Option<Version>,
}

/// A file whose text is rendered just before it is written, so that a large batch does not hold all
/// texts in memory.
#[derive(Debug)]
pub(super) struct Draft {
    /// The path for messages.
    pub(super) path: PathBuf,
    /// The path that is written, with links resolved.
    pub(super) target: PathBuf,
    /// The current content; `None` if the file does not exist.
    pub(super) before: Option<Vec<u8>>,
    /// The new content.
    pub(super) after: NewContent,
}

/// The new content of a file.
#[derive(Debug)]
pub(super) enum NewContent {
    /// A new object, with the comments of the text that it replaces in another file.
    New { object: Resource, old: Option<String> },
    /// The current content with edits, each with the index of its document.
    Edited { documents: Arc<Vec<Document>>, edits: Vec<(usize, Edit)> },
    /// A revision of the history.
    Revision(Box<Revision>),
}

/// A file that is written or removed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct FileWrite {
    /// The path for messages.
    pub(super) path: PathBuf,
    /// The path that is written, with links resolved.
    pub(super) target: PathBuf,
    /// The current content; `None` if the file does not exist.
    pub(super) before: Option<Vec<u8>>,
    /// The new text; `None` if the file is removed.
    pub(super) after: Option<String>,
}

// === impl Draft ===

impl Draft {
    /// Renders the text. Returns `None` if the file does not change.
    pub(super) fn render(self) -> Result<Option<FileWrite>, StoreError> {
        let Self { path, target, before, after } = self;
        let after = match after {
            NewContent::New { object, old } => Some(new_text(&object, old.as_deref())?),
            NewContent::Edited { documents, edits } => {
                let text = String::from_utf8_lossy(before.as_deref().unwrap_or_default());
                edited(&text, &documents, &edits)?
            }
            NewContent::Revision(revision) => Some(revision_yaml(&revision)?),
        };
        let write = FileWrite { path, target, before, after };
        write.check_size(read::MAX_FILE)?;
        Ok(write.is_change().then_some(write))
    }
}

// === impl FileWrite ===

impl FileWrite {
    /// Creates a file, whose path for messages and path to write are `paths`.
    pub(super) fn create(paths: (PathBuf, PathBuf), text: String) -> Result<Self, StoreError> {
        let (path, target) = paths;
        let write = Self { path, target, before: None, after: Some(text) };
        write.check_size(read::MAX_FILE)?;
        Ok(write)
    }

    /// Checks that the file is not too large to be read again.
    pub(super) fn check_size(&self, limit: u64) -> Result<(), StoreError> {
        let size = self.after.as_ref().map_or(0, String::len);
        if size as u64 <= limit {
            return Ok(());
        }
        Err(StoreError::TooLarge { location: shown(&self.path), limit: limit >> 20 })
    }

    /// Whether the content changes.
    pub(super) fn is_change(&self) -> bool {
        self.before.as_deref() != self.after.as_ref().map(String::as_bytes)
    }

    pub(super) fn into_change(self) -> FileChange {
        let before = self.before.map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
        FileChange { path: self.path, before, after: self.after }
    }
}

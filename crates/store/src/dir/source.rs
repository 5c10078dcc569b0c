//! The parsed files of the folder, and which of their objects are in memory.

use std::collections::{HashMap, HashSet};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

use netenf_proposals::lifecycle::Resource;

use super::name::shown;
use super::parse::{Content, Document, parse};
use super::read;
use crate::error::StoreError;
use crate::store::{Stored, Version};

/// Parsed files by the hash of their content, so that an unchanged file is not parsed again.
#[derive(Debug, Default)]
pub(super) struct ParseCache(Mutex<HashMap<Version, Arc<Vec<Document>>>>);

/// What is read of the folder.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Extent<'a> {
    All,
    /// Only the files that contain this text.
    Containing(&'a str),
    /// All files, but objects become [`Content::Unloaded`] where that is possible.
    Unloaded,
    /// All files, but proposals lose their rules.
    Summaries,
}

/// A file that may contain our objects.
#[derive(Debug, Clone)]
pub(super) struct Source {
    pub(super) path: PathBuf,
    pub(super) version: Version,
    pub(super) documents: Arc<Vec<Document>>,
}

impl ParseCache {
    /// The documents of `text`, whose hash is `version`. If it is not cached, `visit` gets each of
    /// its objects.
    pub(super) fn parse(
        &self,
        version: &Version,
        text: &str,
        extent: Extent<'_>,
        visit: &mut dyn FnMut(&Resource),
    ) -> Arc<Vec<Document>> {
        let mut files = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let unloads = extent == Extent::Unloaded;
        if let Some(known) = files.get(version).filter(|known| unloads || !is_unloaded(known)) {
            return Arc::clone(known);
        }
        let mut documents = parse(text);
        for document in &documents {
            if let Content::Ours { object, .. } = &document.content {
                visit(object);
            }
        }
        if unloads {
            unload(&mut documents);
        } else if extent == Extent::Summaries {
            super::summary::summarize(&mut documents);
        }
        let documents = Arc::new(documents);
        files.insert(version.clone(), Arc::clone(&documents));
        documents
    }

    /// Removes all entries except those of `sources`.
    pub(super) fn keep(&self, sources: &[Source]) {
        let current: HashSet<&Version> = sources.iter().map(|source| &source.version).collect();
        let mut files = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        files.retain(|version, _| current.contains(version));
    }
}

impl Source {
    /// Reads the file again, which must not have changed. Returns its text, and the file with all
    /// its objects.
    pub(super) fn reload(&self) -> Result<(String, Self), StoreError> {
        let text = read::text(&self.path).map_err(StoreError::UnreadableObject)?;
        let text = text
            .filter(|text| read::version(text.as_bytes()) == self.version)
            .ok_or_else(|| StoreError::Changed { location: shown(&self.path) })?;
        let mut loaded = self.clone();
        if self.is_unloaded() {
            loaded.documents = Arc::new(parse(&text));
        }
        Ok((text, loaded))
    }

    /// Whether its object is not in memory.
    pub(super) fn is_unloaded(&self) -> bool {
        is_unloaded(&self.documents)
    }

    /// The object in the document with this index.
    pub(super) fn stored(&self, document: usize) -> Option<Stored> {
        let Content::Ours { object, unknown } = &self.documents[document].content else {
            return None;
        };
        Some(Stored {
            object: object.clone(),
            unknown_fields: unknown.clone(),
            version: self.version.clone(),
            location: self.location(document),
        })
    }

    /// The file, with the line of the document if the file has several. For messages.
    pub(super) fn location(&self, document: usize) -> String {
        let location = shown(&self.path);
        match self.documents.len() {
            1 => location,
            _ => format!("{location}:{}", self.documents[document].line),
        }
    }
}

/// Drops the object of a file that has only one, without problems.
fn unload(documents: &mut [Document]) {
    if let [Document { content, .. }] = documents
        && let Content::Ours { object, unknown } = content
        && unknown.is_empty()
    {
        *content = Content::Unloaded(object.key(), object.backend());
    }
}

fn is_unloaded(documents: &[Document]) -> bool {
    matches!(documents, [Document { content: Content::Unloaded(..), .. }])
}

//! Builds the new text of a file from the changes of its documents.

use netenf_proposals::lifecycle::Resource;

use super::parse::{Content, Document};
use crate::comment::keep_comments;
use crate::error::StoreError;
use crate::yaml::to_neat_yaml;

/// A change of a document.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Edit {
    /// Replaces the object in the document.
    Replace(Box<Resource>),
    /// Removes the document.
    Remove,
}

/// The text of a new file, with the comments of `old`.
pub(super) fn new_text(object: &Resource, old: Option<&str>) -> Result<String, StoreError> {
    let text = to_neat_yaml(object)?;
    Ok(match old {
        Some(old) => keep_comments(&old.replace("\r\n", "\n"), &text),
        None => text,
    })
}

/// Applies `edits` to a file, each with the index of its document. Returns `None` if no document is
/// left.
pub(super) fn edited(
    text: &str,
    documents: &[Document],
    edits: &[(usize, Edit)],
) -> Result<Option<String>, StoreError> {
    let mut new = text.to_owned();
    let mut ordered: Vec<&(usize, Edit)> = edits.iter().collect();
    ordered.sort_by_key(|(position, _)| *position);
    // From the end, so that the positions of the documents before stay valid.
    for (position, edit) in ordered.into_iter().rev() {
        let Some(document) = documents.get(*position) else { continue };
        match edit {
            Edit::Replace(object) => replace(&mut new, text, document, object)?,
            Edit::Remove => new.replace_range(document.span.whole.clone(), ""),
        }
    }
    let removed = |position: usize| {
        edits.iter().any(|(edited, edit)| *edited == position && *edit == Edit::Remove)
    };
    let is_left = documents
        .iter()
        .enumerate()
        .any(|(position, document)| !removed(position) && !is_empty(text, document));
    Ok(is_left.then_some(new))
}

fn replace(
    new: &mut String,
    text: &str,
    document: &Document,
    object: &Resource,
) -> Result<(), StoreError> {
    let mut yaml = to_neat_yaml(object)?;
    // Other counts are the usual change, and much faster to find than another text.
    if let Content::Ours { object: old, .. } = &document.content
        && (old.evidence(), old.uncovered()) == (object.evidence(), object.uncovered())
        && to_neat_yaml(old)? == yaml
    {
        // The object did not change: keep the formatting.
        return Ok(());
    }
    let body = &text[document.span.body.clone()];
    if body.contains('#') {
        yaml = keep_comments(&body.replace("\r\n", "\n"), &yaml);
    }
    let before = &text[..document.span.body.start];
    if !before.is_empty() && !before.ends_with('\n') {
        yaml.insert(0, '\n');
    }
    if text.contains("\r\n") {
        yaml = yaml.replace('\n', "\r\n");
    }
    new.replace_range(document.span.body.clone(), &yaml);
    Ok(())
}

/// Whether the document contains only comments.
fn is_empty(text: &str, document: &Document) -> bool {
    text[document.span.body.clone()].lines().all(|line| {
        let line = line.trim();
        line.is_empty() || line.starts_with('#')
    })
}

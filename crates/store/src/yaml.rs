//! Writes objects as YAML for Git, with a stable order of keys.
//!
//! Of the metadata, only the name, namespace, labels and annotations are written. `null`, empty
//! lists and an empty status are left out. The indentation is that of kubectl.

mod arrange;
pub(crate) mod node;

use netenf_proposals::lifecycle::{Resource, Revision};
use serde::Serialize;

use crate::error::StoreError;
use node::YamlNode;

/// The object as YAML. Reading it and writing it again gives the same bytes.
pub fn to_neat_yaml(object: &Resource) -> Result<String, StoreError> {
    neat(object, object)
}

/// A revision of the history as YAML.
pub(crate) fn revision_yaml(revision: &Revision) -> Result<String, StoreError> {
    neat(revision, &revision.object)
}

/// A revision and its object as YAML. Both have the lines of the object, so it is written once.
pub(crate) fn revision_and_object_yaml(
    revision: &Revision,
) -> Result<(String, String), StoreError> {
    let text = revision_yaml(revision)?;
    let object = text.split_once("\nobject:\n").and_then(|(_, object)| unindented(object));
    match object {
        Some(object) => Ok((text, object)),
        None => Ok((text, to_neat_yaml(&revision.object)?)),
    }
}

/// The text without the indentation of a mapping; `None` if a line has none, as in a block scalar.
fn unindented(text: &str) -> Option<String> {
    let mut unindented = String::with_capacity(text.len());
    for line in text.split_inclusive('\n') {
        unindented.push_str(line.strip_prefix("  ")?);
    }
    Some(unindented)
}

/// Writes `value`, which is `object` or contains it.
fn neat(value: &impl Serialize, object: &Resource) -> Result<String, StoreError> {
    let failed = |cause: String| StoreError::Format { key: object.key(), cause };
    let node = tree(value).map_err(|error| failed(error.to_string()))?;
    // Long lines are not wrapped, so that a diff shows only what changed.
    let options = serde_saphyr::ser_options! { folded_wrap_chars: usize::MAX };
    serde_saphyr::to_string_with_options(&arrange::arrange(node), options)
        .map_err(|error| failed(error.to_string()))
}

/// Converts a value to a tree, through JSON, which keeps the order of the fields.
pub(crate) fn tree(value: &impl Serialize) -> Result<YamlNode, serde_json::Error> {
    serde_json::from_str(&serde_json::to_string(value)?)
}

#[cfg(test)]
mod tests;

//! The options with which all YAML of users is parsed.

use serde_json::Value;
use serde_saphyr::{Budget, DuplicateKeyPolicy, Error, MergeKeyPolicy, Options};

use super::value::WholeValue;

/// How many values aliases can repeat in a text of any length. A longer one can have more.
const MIN_REPEATED: usize = 1000;

/// Parses one document as kubectl does. The error may quote the text.
pub fn from_yaml(text: &str) -> Result<Value, Box<Error>> {
    let WholeValue(value) = serde_saphyr::from_str_with_options(text, value_options(text))?;
    Ok(value)
}

/// Parses each document of a text, like [`from_yaml`].
pub fn documents_from_yaml(text: &str) -> Result<Vec<Value>, Box<Error>> {
    let documents = serde_saphyr::from_multiple_with_options(text, value_options(text))?;
    Ok(documents.into_iter().map(|WholeValue(value)| value).collect())
}

/// The options for `text`. The limits grow with the number of its documents.
pub fn yaml_options(text: &str) -> Options {
    let (documents, usual) = (text.matches("\n---").count() + 1, Budget::default());
    serde_saphyr::options! {
        with_snippet: false,
        // The parser would buffer only a few lines of them.
        emit_comments: false,
        // kubectl reads `defaultMode: 0644` as an octal number.
        legacy_octal_numbers: true,
        budget: serde_saphyr::budget! {
            max_documents: usize::MAX,
            max_events: usual.max_events.saturating_mul(documents),
            max_nodes: usual.max_nodes.saturating_mul(documents),
        },
        // Nested aliases can repeat a short text millions of times.
        alias_limits: serde_saphyr::alias_limits! {
            max_total_replayed_events: text.len() + MIN_REPEATED,
        },
    }
}

/// The options for a [`WholeValue`], which resolves repeated keys and merge keys as kubectl does.
fn value_options(text: &str) -> Options {
    let mut options = yaml_options(text);
    options.duplicate_keys = DuplicateKeyPolicy::PassThrough;
    options.merge_keys = MergeKeyPolicy::AsOrdinary;
    options
}

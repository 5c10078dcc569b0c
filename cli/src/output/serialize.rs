//! Values and objects as JSON and YAML.

use netenf_store::{Resource, to_neat_yaml};
use serde::Serialize;

use super::{escaped, escaped_json};
use crate::error::CommandError;

/// Separates two YAML documents.
pub(crate) const YAML_SEPARATOR: &str = "---\n";

/// The output of a command that lists things.
#[derive(Serialize)]
pub(crate) struct Items<T> {
    pub(crate) items: Vec<T>,
}

/// Indented JSON that ends with a line break.
pub(crate) fn json(value: &impl Serialize) -> Result<String, CommandError> {
    finish_json(serde_json::to_string_pretty(value))
}

/// JSON on one line that ends with a line break.
pub(crate) fn json_line(value: &impl Serialize) -> Result<String, CommandError> {
    finish_json(serde_json::to_string(value))
}

fn finish_json(text: serde_json::Result<String>) -> Result<String, CommandError> {
    let text = text.map_err(|error| CommandError::failed("cannot write JSON").with_cause(error))?;
    Ok(escaped_json(&text) + "\n")
}

/// Objects as YAML documents, formatted as in the files of the folder.
pub(crate) fn yaml_documents(
    objects: impl Iterator<Item = Resource>,
) -> Result<String, CommandError> {
    let documents: Result<Vec<String>, CommandError> =
        objects.map(|object| yaml(&object)).collect();
    Ok(documents?.join(YAML_SEPARATOR))
}

/// An object as a YAML document, formatted as in the files of the folder.
pub(crate) fn yaml(object: &Resource) -> Result<String, CommandError> {
    let text = to_neat_yaml(object)?;
    // The YAML writer leaves some invisible characters as they are. JSON is also YAML, and escapes
    // them.
    if escaped(&text) == text { Ok(text) } else { json(object) }
}

/// Any value as a YAML document.
pub(crate) fn yaml_value(value: &impl Serialize) -> Result<String, CommandError> {
    let text = serde_saphyr::to_string(value)
        .map_err(|error| CommandError::failed("cannot write YAML").with_cause(error))?;
    if escaped(&text) != text {
        return json(value);
    }
    Ok(if text.ends_with('\n') { text } else { text + "\n" })
}

/// The name of an object, and the change of its spec as a unified diff; empty if there is none.
pub(crate) fn spec_difference(before: &Resource, after: &Resource) -> Result<String, CommandError> {
    let spec = |object| yaml_value(&serde_json::json!(object)["spec"]);
    let (old, new) = (spec(before)?, spec(after)?);
    let lines = similar::TextDiff::from_lines(&old, &new).unified_diff().to_string();
    Ok(if lines.is_empty() { lines } else { format!("{}\n{lines}", after.key()) })
}

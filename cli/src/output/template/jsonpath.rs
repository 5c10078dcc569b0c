//! `-o jsonpath`, in [kubectl's dialect](https://kubernetes.io/docs/reference/kubectl/jsonpath/).
//!
//! Libraries implement RFC 9535, which has no templates and differs in names, unions and errors.

use serde_json::Value;

use crate::output::escaped_json;

mod parse;
mod path;

use parse::TemplatePart;
pub(super) use parse::parse_path;
pub(super) use path::Path;

/// Text with paths in braces.
pub(super) struct JsonPath(Vec<TemplatePart>);

// === impl JsonPath ===

impl JsonPath {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        parse::parse_template(text).map(Self)
    }

    pub(super) fn render(&self, document: &Value) -> Result<String, String> {
        render(&self.0, document)
    }
}

fn render(nodes: &[TemplatePart], current: &Value) -> Result<String, String> {
    let one = |node: &TemplatePart| match node {
        TemplatePart::Text(text) => Ok(text.clone()),
        TemplatePart::Print(path) => {
            Ok(path.select(current)?.into_iter().map(text).collect::<Vec<_>>().join(" "))
        }
        TemplatePart::Range(path, body) => {
            path.select(current)?.into_iter().map(|item| render(body, item)).collect()
        }
    };
    nodes.iter().map(one).collect()
}

fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| escaped_json(&value.to_string()), str::to_owned)
}

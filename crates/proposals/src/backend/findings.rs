//! The fields of a body that an API server would refuse.

use std::fmt;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_learn::name::is_label;

/// A field with a value that every API server refuses, or that only some accept.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InvalidField {
    /// The path of the field, such as `spec.kubernetes.egress[0].ports[1].port`.
    pub path: String,
    /// Its value, as in JSON.
    pub value: String,
    /// What is expected instead.
    pub expected: String,
}

/// The findings in one object.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Findings {
    /// Fields that every API server refuses.
    pub errors: Vec<InvalidField>,
    /// Fields that API servers accept unless their validation is strict
    /// (`StrictIPCIDRValidation`).
    pub warnings: Vec<InvalidField>,
}

impl fmt::Display for InvalidField {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} is {}, expected {}", self.path, self.value, self.expected)
    }
}

impl Findings {
    pub(super) fn error(
        &mut self,
        path: String,
        value: impl fmt::Display,
        expected: impl Into<String>,
    ) {
        let (value, expected) = (value.to_string(), expected.into());
        self.errors.push(InvalidField { path, value, expected });
    }

    pub(crate) fn label(&mut self, path: &str, key: &str, value: &str) {
        if !is_label(key, "") {
            let expected = "a label key: up to 63 letters, digits, '-', '_' and '.', perhaps after a DNS name and '/'";
            self.error(format!("a key of {path}"), quoted(key), expected);
        } else if !is_label(key, value) {
            self.error(format!("{path}[{key}]"), quoted(value), LABEL_VALUE);
        }
    }

    /// Checks a selector. The operators In and `NotIn` need values, the others must have none.
    pub(super) fn selector(&mut self, path: &str, selector: &LabelSelector) {
        for (key, value) in selector.match_labels.iter().flatten() {
            self.label(&format!("{path}.matchLabels"), key, value);
        }
        for (index, expression) in selector.match_expressions.iter().flatten().enumerate() {
            let path = format!("{path}.matchExpressions[{index}]");
            if !is_label(&expression.key, "") {
                self.error(format!("{path}.key"), quoted(&expression.key), "a label key");
            }
            let values = expression.values.as_deref().unwrap_or_default();
            for (index, value) in
                values.iter().enumerate().filter(|(_, value)| !is_label("key", value))
            {
                self.error(format!("{path}.values[{index}]"), quoted(value), LABEL_VALUE);
            }
            let list = || format!("[{}]", values.join(", "));
            match (expression.operator.as_str(), values.is_empty()) {
                ("In" | "NotIn", false) | ("Exists" | "DoesNotExist", true) => {}
                ("In" | "NotIn", true) => {
                    self.error(format!("{path}.values"), list(), "at least one value");
                }
                ("Exists" | "DoesNotExist", false) => {
                    self.error(format!("{path}.values"), list(), "no values for this operator");
                }
                (operator, _) => {
                    let expected = "In, NotIn, Exists or DoesNotExist";
                    self.error(format!("{path}.operator"), quoted(operator), expected);
                }
            }
        }
    }
}

const LABEL_VALUE: &str = "a label value: up to 63 letters, digits, '-', '_' and '.', with a letter or digit at both ends";

pub(super) fn quoted(text: &str) -> String {
    format!("{text:?}")
}

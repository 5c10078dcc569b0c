//! Reads fields of any object by paths such as `spec.template.spec`. A field of another type counts
//! as missing.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_objects::translation;
use netenf_policy::{Labels, Selector};
use serde::Deserialize as _;
use serde_json::Value;

pub(crate) trait Fields {
    /// The value at `path`, or null.
    fn at(&self, path: &str) -> &Value;

    /// All values at a path in which `[]` stands for each item of a list, with their own paths.
    fn all(&self, path: &str) -> Vec<(String, &Value)>;

    /// A text that is not empty.
    fn text(&self, path: &str) -> Option<&str> {
        self.at(path).as_str().filter(|text| !text.is_empty())
    }

    fn items(&self, path: &str) -> &[Value] {
        self.at(path).as_array().map_or(&[], Vec::as_slice)
    }

    fn texts(&self, path: &str) -> impl Iterator<Item = &str> {
        self.items(path).iter().filter_map(Value::as_str)
    }

    /// A port number, also if it is in quotes.
    fn port(&self, path: &str) -> Option<u16> {
        to_text(self.at(path))?.parse().ok().filter(|port| *port > 0)
    }

    fn labels(&self, path: &str) -> Labels {
        let entries = self.at(path).as_object().into_iter().flatten();
        entries.map(|(key, value)| (key.as_str(), to_text(value).unwrap_or_default())).collect()
    }

    /// A label selector; `None` if it is missing or not valid.
    fn selector(&self, path: &str) -> Option<Selector> {
        let selector = LabelSelector::deserialize(self.at(path)).ok()?;
        let (selector, problems) = translation::selector(&selector);
        problems.is_empty().then_some(selector)
    }
}

impl Fields for Value {
    fn at(&self, path: &str) -> &Value {
        path.split('.').filter(|key| !key.is_empty()).fold(self, |value, key| &value[key])
    }

    fn all(&self, path: &str) -> Vec<(String, &Value)> {
        let Some((list, rest)) = path.split_once("[]") else {
            let value = self.at(path);
            return if value.is_null() { Vec::new() } else { vec![(path.to_owned(), value)] };
        };
        let items = self.items(list).iter().enumerate();
        let found = items.flat_map(|(index, item)| {
            let inner = item.all(rest).into_iter();
            inner.map(move |(path, value)| (format!("{list}[{index}]{path}"), value))
        });
        found.collect()
    }
}

/// A text, a number or a boolean as text.
pub(crate) fn to_text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(number) => Some(number.as_f64()?.to_string()),
        Value::Bool(value) => Some(value.to_string()),
        Value::Null | Value::Array(_) | Value::Object(_) => None,
    }
}

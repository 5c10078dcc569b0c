//! The objects of a cluster that stand in for the manifests of a namespace.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::document::Document;
use crate::json::Fields as _;

/// Keeps those of the cluster-wide objects that name one of `namespaces`, and the roles that
/// these or `others` bind. That drops the bindings for all accounts, which each cluster has.
pub fn retain_related(objects: &mut Vec<Document>, others: &[Document], namespaces: &[String]) {
    objects.retain(|object| object.kind() == "ClusterRole" || names_any(&object.value, namespaces));
    let bindings = objects.iter().chain(others);
    let bound: BTreeSet<String> = bindings
        .filter_map(|binding| binding.value.text("roleRef.name"))
        .map(str::to_owned)
        .collect();
    objects.retain(|object| object.kind() != "ClusterRole" || bound.contains(object.name()));
}

fn names_any(value: &Value, namespaces: &[String]) -> bool {
    match value {
        Value::Object(fields) => fields.iter().any(|(key, value)| match value.as_str() {
            Some(text) => {
                let account = text
                    .strip_prefix("system:serviceaccount")
                    .and_then(|rest| rest.split(':').nth(1));
                let named = if key == "namespace" { Some(text) } else { account };
                namespaces.iter().any(|namespace| named == Some(namespace))
            }
            None => names_any(value, namespaces),
        }),
        Value::Array(items) => items.iter().any(|item| names_any(item, namespaces)),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => false,
    }
}

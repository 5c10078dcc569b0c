//! Sorts the keys of an object, and removes those that are not written.

use super::node::YamlNode;

/// The keys at the root of an object.
const ROOT: &[&str] = &["apiVersion", "kind", "metadata", "spec", "status"];
/// The keys of the metadata that are written.
const METADATA: &[&str] = &["name", "namespace", "labels", "annotations"];

/// Arranges the root of an object or of a revision.
pub(super) fn arrange(node: YamlNode) -> YamlNode {
    arrange_below("", node)
}

/// Arranges the value of `key`.
fn arrange_below(key: &str, node: YamlNode) -> YamlNode {
    match node {
        YamlNode::List(items) => {
            YamlNode::List(items.into_iter().map(|item| arrange_below(key, item)).collect())
        }
        YamlNode::Map(entries) => YamlNode::Map(arrange_entries(key, entries)),
        other @ (YamlNode::Null
        | YamlNode::Bool(_)
        | YamlNode::Integer(_)
        | YamlNode::Float(_)
        | YamlNode::Text(_)) => other,
    }
}

fn arrange_entries(key: &str, entries: Vec<(String, YamlNode)>) -> Vec<(String, YamlNode)> {
    let mut arranged: Vec<(String, YamlNode)> = entries
        .into_iter()
        .filter(|(name, _)| key != "metadata" || METADATA.contains(&name.as_str()))
        // Keys of labels and annotations are not fields, even if they have the name of one.
        .map(|(name, value)| {
            let value = if has_free_keys(key) { value } else { arrange_below(&name, value) };
            (name, value)
        })
        .filter(|(name, value)| !is_left_out(name, value))
        .collect();
    // The sort is stable: keys that `order` does not list keep the order of the Rust types.
    let order = order(key);
    arranged.sort_by_key(|(name, _)| {
        order.iter().position(|known| known == name).unwrap_or(order.len())
    });
    arranged
}

/// The usual order of the keys in the value of `key`.
fn order(key: &str) -> &'static [&'static str] {
    match key {
        "" | "object" => ROOT,
        "metadata" => METADATA,
        "kubernetes" => &["podSelector", "policyTypes", "ingress", "egress"],
        "ingress" | "egress" => &["from", "to", "ports"],
        "ports" => &["protocol", "port", "endPort"],
        "from" | "to" => &["ipBlock", "namespaceSelector", "podSelector"],
        "podSelector" | "namespaceSelector" | "selector" => &["matchLabels", "matchExpressions"],
        "conditions" => &["type", "status", "reason", "message", "lastTransitionTime"],
        _ => &[],
    }
}

/// Whether the value of `key` can have any keys.
fn has_free_keys(key: &str) -> bool {
    matches!(key, "labels" | "annotations" | "matchLabels")
}

fn is_left_out(name: &str, value: &YamlNode) -> bool {
    match value {
        YamlNode::Null => true,
        YamlNode::List(items) => items.is_empty(),
        // A status with only zero counts is empty.
        YamlNode::Map(entries) if name == "status" => {
            entries.iter().all(|(_, value)| value.is_default())
        }
        YamlNode::Map(entries) => entries.is_empty() && has_free_keys(name),
        YamlNode::Bool(_) | YamlNode::Integer(_) | YamlNode::Float(_) | YamlNode::Text(_) => false,
    }
}

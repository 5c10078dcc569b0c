//! Sorts the keys of an object, and removes those that are not written.

use super::node::Node;

/// The keys at the root of an object.
const ROOT: &[&str] = &["apiVersion", "kind", "metadata", "spec", "status"];
/// The keys of the metadata that are written.
const METADATA: &[&str] = &["name", "namespace", "labels", "annotations"];

/// Arranges the root of an object or of a revision.
pub(super) fn arrange(node: Node) -> Node {
    arrange_below("", node)
}

/// Arranges the value of `key`.
fn arrange_below(key: &str, node: Node) -> Node {
    match node {
        Node::List(items) => {
            Node::List(items.into_iter().map(|item| arrange_below(key, item)).collect())
        }
        Node::Map(entries) => Node::Map(arrange_entries(key, entries)),
        other
        @ (Node::Null | Node::Bool(_) | Node::Integer(_) | Node::Float(_) | Node::Text(_)) => other,
    }
}

fn arrange_entries(key: &str, entries: Vec<(String, Node)>) -> Vec<(String, Node)> {
    let mut arranged: Vec<(String, Node)> = entries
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

fn is_left_out(name: &str, value: &Node) -> bool {
    match value {
        Node::Null => true,
        Node::List(items) => items.is_empty(),
        // A status with only zero counts is empty.
        Node::Map(entries) if name == "status" => {
            entries.iter().all(|(_, value)| value.is_default())
        }
        Node::Map(entries) => entries.is_empty() && has_free_keys(name),
        Node::Bool(_) | Node::Integer(_) | Node::Float(_) | Node::Text(_) => false,
    }
}

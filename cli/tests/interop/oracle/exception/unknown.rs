//! Rules of cluster-wide policies with unknown fields or invalid values.

use netenf_policy::Direction;
use serde_json::{Value, json};

use super::rewrite::is_refused;
use crate::oracle::scenario::{Document, fields, rules};

/// Removes such rules if they accept, and replaces the others by rules that deny everything.
///
/// Ingress rules can deny only pods, as they have no peers for external addresses.
pub(super) fn close(document: &mut Document, direction: Direction) {
    let (field, peers) = fields(direction);
    for policy in document.cluster_policies() {
        let closed: Vec<Value> = rules(policy, direction)
            .iter()
            .filter_map(|rule| match (is_in(rule, direction), rule["action"].as_str()) {
                (false, _) => Some(rule.clone()),
                (true, Some("Allow" | "Accept")) => None,
                (true, _) => Some(json!({"action": "Deny", peers: all_peers(direction)})),
            })
            .collect();
        policy["spec"][field] = closed.into();
    }
}

fn all_peers(direction: Direction) -> Value {
    match direction {
        Direction::Egress => json!([{"networks": ["0.0.0.0/0", "::/0"]}]),
        Direction::Ingress => json!([{"namespaces": {}}]),
    }
}

/// Whether a rule has an unknown field or an invalid value.
pub(super) fn is_in(rule: &Value, direction: Direction) -> bool {
    let items = |field: &str| rule[field].as_array().into_iter().flatten();
    let is_empty = |item: &Value| item.as_object().is_some_and(serde_json::Map::is_empty);
    let peers = || items(fields(direction).1);
    let ports = || items("ports").chain(items("protocols"));
    peers().chain(ports()).any(is_empty)
        || peers().any(|peer| peer["namespaces"].is_object() && is_refused(&peer["namespaces"]))
        || ports().any(|port| is_inverted(&port["portRange"]))
}

/// Whether a range ends before it starts, which an API server accepts in v1alpha1.
fn is_inverted(range: &Value) -> bool {
    range["start"].as_u64() > range["end"].as_u64()
}

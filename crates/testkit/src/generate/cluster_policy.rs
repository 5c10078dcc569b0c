//! Generates cluster-wide policies that decide nothing.

use serde_json::{Value, json};

/// A `ClusterNetworkPolicy` for every pod with 25 rules in each direction. Each rule has a peer of
/// its own, and none matches.
pub fn unmatched_cluster_policy(number: usize) -> Value {
    let peer = |index: usize, has_networks: bool| {
        let rule = number * 25 + index;
        let selector = json!({"matchLabels": {"unused": format!("value-{rule}")}});
        match index % 3 {
            0 if has_networks => {
                json!({"networks": [format!("240.{}.{}.0/24", rule / 256, rule % 256)]})
            }
            1 => json!({"namespaces": selector}),
            _ => json!({"pods": {"namespaceSelector": {}, "podSelector": selector}}),
        }
    };
    let rules = |field: &str| -> Vec<Value> {
        (0..25)
            .map(|index| json!({"action": "Deny", field: [peer(index, field == "to")]}))
            .collect()
    };
    json!({
        "apiVersion": "policy.networking.k8s.io/v1alpha2",
        "kind": "ClusterNetworkPolicy",
        "metadata": {"name": format!("policy-{number}")},
        "spec": {"tier": "Admin", "priority": number, "subject": {"namespaces": {}}, "ingress": rules("from"), "egress": rules("to")},
    })
}

//! Compares a policy with the one of the same name that it would replace.

use serde_json::Value;

use crate::json::Fields as _;

/// Whether `new` selects other pods or directions than `old`, or lacks one of its rules. Both are
/// the specs of NetworkPolicies, or of CiliumNetworkPolicies.
pub fn removes_rules(old: &Value, new: &Value) -> bool {
    let differs = |field: &&str| old[*field] != new[*field];
    let rules = allowed(new);
    ["podSelector", "endpointSelector", "policyTypes"].iter().any(differs)
        || allowed(old).iter().any(|rule| !rules.contains(rule))
}

/// Each rule once for each of its ports.
fn allowed(spec: &Value) -> Vec<(&'static str, Value, Value)> {
    let mut all = Vec::new();
    for direction in ["ingress", "egress"] {
        for rule in spec.items(direction) {
            let mut peers = rule.clone();
            if let Some(fields) = peers.as_object_mut() {
                fields.retain(|name, _| name != "ports" && name != "toPorts");
            }
            let ports = [rule.all("ports[]"), rule.all("toPorts[].ports[]")].concat();
            // For Cilium, an empty rule allows nothing.
            let is_empty = spec["endpointSelector"].is_object() && peers == serde_json::json!({});
            if ports.is_empty() && !is_empty {
                all.push((direction, peers.clone(), Value::Null));
            }
            all.extend(ports.into_iter().map(|(_, port)| (direction, peers.clone(), port.clone())));
        }
    }
    all
}

//! Compares a policy with the one of the same name that it would replace.

use serde_json::Value;

/// Whether `new` selects other pods or directions than `old`, or lacks one of its rules. Both are
/// the specs of NetworkPolicies, or of `CiliumNetworkPolicies`.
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
        for rule in items(&spec[direction]) {
            let mut peers = rule.clone();
            if let Some(fields) = peers.as_object_mut() {
                fields.retain(|name, _| name != "ports" && name != "toPorts");
            }
            let lists = items(&rule["toPorts"]).iter().chain([rule]);
            let ports: Vec<&Value> = lists.flat_map(|list| items(&list["ports"])).collect();
            // For Cilium, an empty rule allows nothing.
            let is_empty = spec["endpointSelector"].is_object() && peers == serde_json::json!({});
            if ports.is_empty() && !is_empty {
                all.push((direction, peers.clone(), Value::Null));
            }
            all.extend(ports.into_iter().map(|port| (direction, peers.clone(), port.clone())));
        }
    }
    all
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

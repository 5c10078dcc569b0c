//! Proposals and policies for tests.

use serde_json::{Value, json};

/// A proposal as the agent learns it: the Deployment `web` may connect to `db` on port 5432.
pub(crate) fn proposal(name: &str) -> Value {
    json!({
        "apiVersion": "networkenforcer.kubewarden.io/v1alpha1", "kind": "WorkloadNetworkPolicyProposal",
        "metadata": {"name": name},
        "spec": {
            "backend": "kubernetes", "targetRef": {"kind": "Deployment", "name": "web"}, "direction": "Egress",
            "kubernetes": {
                "podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Egress"],
                "egress": [{
                    "to": [{
                        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "shop"}},
                        "podSelector": {"matchLabels": {"app": "db"}},
                    }],
                    "ports": [{"protocol": "TCP", "port": 5432}],
                }],
            },
        },
    })
}

/// A policy with the same rules, as a user writes it.
pub(crate) fn policy(name: &str, mode: &str) -> Value {
    let mut policy = proposal(name);
    policy["kind"] = json!("WorkloadNetworkPolicy");
    policy["spec"]["mode"] = json!(mode);
    policy
}

/// A policy for Istio that allows ingress from one identity to one port.
pub(crate) fn istio_policy(name: &str, mode: &str) -> Value {
    json!({
        "apiVersion": "networkenforcer.kubewarden.io/v1alpha1", "kind": "WorkloadNetworkPolicy",
        "metadata": {"name": name},
        "spec": {
            "mode": mode, "backend": "istio", "targetRef": {"kind": "Deployment", "name": "web"},
            "direction": "Ingress",
            "istio": {
                "selector": {"matchLabels": {"app": "web"}},
                "rules": [{
                    "from": [{"source": {"principals": ["cluster.local/ns/shop/sa/cli"]}}],
                    "to": [{"operation": {"ports": ["8080"]}}],
                }],
            },
        },
    })
}

/// A violation of such a policy: `web` connects to an external address.
pub(crate) fn violation(port: u16) -> Value {
    json!({
        "id": format!("v{port:08}"), "direction": "Egress", "protocol": "TCP", "dstPort": port,
        "source": {"kind": "Deployment", "namespace": "shop", "name": "web"},
        "dest": {"kind": "External", "address": "203.0.113.7"},
        "action": "monitor", "reason": "NoRule", "count": 1,
        "firstSeen": "2026-09-01T10:00:00Z", "lastSeen": "2026-09-01T10:00:00Z",
    })
}

/// The evidence of a rule for port 5432 of a Deployment in `shop`.
pub(crate) fn evidence(peer: &str) -> Value {
    json!({
        "peer": {"kind": "Deployment", "namespace": "shop", "name": peer},
        "selector": {"matchLabels": {"app": peer}},
        "port": 5432, "protocol": "TCP", "provenance": "observed", "count": 7,
    })
}

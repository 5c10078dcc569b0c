use netenf_api::WorkloadNetworkPolicyProposal;
use serde_json::json;

use super::Compressed;

fn proposal(rules: usize) -> WorkloadNetworkPolicyProposal {
    let rule = |number: usize| {
        json!({
            "to": [{
                "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "shop"}},
                "podSelector": {"matchLabels": {"app": format!("db-{number}")}},
            }],
            "ports": [{"protocol": "TCP", "port": 5432}],
        })
    };
    serde_json::from_value(json!({
        "apiVersion": "networkenforcer.kubewarden.io/v1alpha1", "kind": "WorkloadNetworkPolicyProposal",
        "metadata": {"name": "deployment-web-egress", "namespace": "shop", "resourceVersion": "7"},
        "spec": {"backend": "kubernetes", "kubernetes": {
            "podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Egress"],
            "egress": (0..rules).map(rule).collect::<Vec<_>>(),
        }},
        "status": {"learnedUntil": "2026-01-01T00:00:00.000001Z", "ruleCount": rules},
    }))
    .unwrap()
}

#[test]
fn decompresses_the_same_object() {
    for rules in [0, 1, 1_000] {
        let object = proposal(rules);
        let compressed = Compressed::new(&object).unwrap();
        assert_eq!(compressed.decompress().unwrap(), object);
        assert_eq!(compressed.metadata.resource_version.as_deref(), Some("7"));
    }
}

#[test]
fn stores_a_rule_in_less_than_30_bytes() {
    let compressed = Compressed::new(&proposal(1_000)).unwrap();
    assert!(compressed.bytes.len() < 30_000, "{compressed:?}");
}

use rstest::rstest;
use serde_json::json;

use super::*;
use crate::backend::InvalidField;

fn policy(mode: &str, body: Value) -> WorkloadNetworkPolicy {
    let mut spec = body;
    spec["mode"] = mode.into();
    let metadata = json!({
        "name": "deployment-web-ingress", "namespace": "shop", "uid": "u1",
        "labels": {"team": "payments", metadata::PROMOTED_FROM_LABEL: "deployment-web-ingress"},
        "annotations": {"note": "ours"},
    });
    let document = json!({
        "apiVersion": "networkenforcer.kubewarden.io/v1alpha1", "kind": "WorkloadNetworkPolicy",
        "metadata": metadata, "spec": spec,
    });
    serde_json::from_value(document).unwrap()
}

fn kubernetes(spec: &Value) -> Value {
    json!({"backend": "kubernetes", "kubernetes": spec})
}

fn istio(selector: &Value) -> Value {
    let rules = json!([{"from": [{"source": {"principals": ["cluster.local/ns/shop/sa/front"]}}],
        "to": [{"operation": {"ports": ["8080"]}}]}]);
    json!({"backend": "istio", "istio": {"selector": selector, "rules": rules}})
}

fn web() -> Value {
    json!({"matchLabels": {"app": "web"}})
}

#[rstest]
#[case::defaults(
    json!({"podSelector": web(), "egress": [{"ports": [{"port": 53}]}]}),
    json!({"podSelector": web(), "policyTypes": ["Ingress", "Egress"],
        "egress": [{"ports": [{"port": 53, "protocol": "TCP"}]}]})
)]
#[case::empty_lists(
    json!({"podSelector": web(), "ingress": [], "egress": [], "policyTypes": []}),
    json!({"podSelector": web(), "policyTypes": ["Ingress"]})
)]
#[case::empty_objects_with_a_meaning(
    json!({"podSelector": web(), "policyTypes": ["Ingress"],
        "ingress": [{}, {"from": [{"podSelector": {"matchLabels": {}}}], "ports": []}]}),
    json!({"podSelector": web(), "policyTypes": ["Ingress"], "ingress": [{}, {"from": [{"podSelector": {}}]}]})
)]
fn renders_a_network_policy_as_the_api_server_stores_it(
    #[case] written: Value,
    #[case] stored: Value,
) {
    let policy = policy("protect", kubernetes(&written));
    let native = native_policy(&policy, DryRunSupport::Unknown).unwrap().unwrap();
    assert_eq!((native.kind, native.spec), (NativePolicyKind::NetworkPolicy, stored));
}

#[test]
fn the_policy_controls_its_object() {
    let policy = policy("monitor", istio(&web()));
    let native =
        native_policy(&policy, DryRunSupport::Honoured).unwrap().unwrap().owned_by(&policy);
    let expected = json!({
        "apiVersion": "security.istio.io/v1", "kind": "AuthorizationPolicy",
        "metadata": {
            "name": "deployment-web-ingress", "namespace": "shop",
            "labels": {"team": "payments", "networkenforcer.kubewarden.io/managed": "true"},
            "annotations": {"istio.io/dry-run": "true"},
            "ownerReferences": [{
                "apiVersion": "networkenforcer.kubewarden.io/v1alpha1", "kind": "WorkloadNetworkPolicy",
                "name": "deployment-web-ingress", "uid": "u1", "controller": true, "blockOwnerDeletion": true,
            }],
        },
        "spec": {
            "selector": {"matchLabels": {"app": "web"}}, "action": "ALLOW",
            "rules": [{"from": [{"source": {"principals": ["cluster.local/ns/shop/sa/front"]}}],
                "to": [{"operation": {"ports": ["8080"]}}]}],
        },
    });
    assert_eq!(serde_json::to_value(native).unwrap(), expected);
}

/// In monitor mode nothing is written that the cluster could enforce.
#[rstest]
#[case::kubernetes_in_monitor("monitor", kubernetes(&json!({"podSelector": web()})), [None, None])]
#[case::kubernetes_in_protect("protect", kubernetes(&json!({"podSelector": web()})), [Some(false), Some(false)])]
#[case::istio_in_monitor("monitor", istio(&web()), [None, Some(true)])]
#[case::istio_in_protect("protect", istio(&web()), [Some(false), Some(false)])]
fn renders_an_object_for_each_backend_and_mode(
    #[case] mode: &str,
    #[case] body: Value,
    #[case] is_dry_run: [Option<bool>; 2],
) {
    let policy = policy(mode, body);
    let rendered = [DryRunSupport::Unknown, DryRunSupport::Honoured]
        .map(|support| native_policy(&policy, support).unwrap().map(|native| native.is_dry_run()));
    assert_eq!(rendered, is_dry_run);
}

#[rstest]
#[case::match_expressions(
    istio(&json!({"matchLabels": {"app": "web"}, "matchExpressions": [{"key": "tier", "operator": "Exists"}]})),
    RefusalReason::MatchExpressions
)]
#[case::every_pod(kubernetes(&json!({"podSelector": {}})), RefusalReason::EmptySelector)]
#[case::no_body(json!({"backend": "istio"}), RefusalReason::NoBody { backend: Backend::Istio })]
#[case::invalid_fields(
    kubernetes(&json!({"podSelector": web(), "ingress": [{"ports": [{"port": 0}]}]})),
    RefusalReason::InvalidFields { fields: vec![InvalidField {
        path: "spec.kubernetes.ingress[0].ports[0].port".to_owned(), value: "0".to_owned(),
        expected: "a port from 1 to 65535".to_owned(),
    }]}
)]
fn refuses_what_the_object_cannot_express(#[case] body: Value, #[case] expected: RefusalReason) {
    for mode in ["monitor", "protect"] {
        let refusal =
            native_policy(&policy(mode, body.clone()), DryRunSupport::Honoured).unwrap_err();
        assert_eq!(*refusal.reason, expected);
    }
}

use rstest::rstest;
use serde_json::json;

use super::*;

/// Parses `NAME APP DIRECTION STATE`.
fn policy(text: &str) -> WorkloadNetworkPolicy {
    let [name, app, direction, state] = text.split(' ').collect::<Vec<_>>()[..] else {
        panic!("{text}")
    };
    let condition = |type_: &str, status: bool| {
        let status = if status { "True" } else { "False" };
        let reason = if state == "waiting" { "WaitingForNodes" } else { "" };
        json!({"type": type_, "status": status, "reason": reason, "message": "", "lastTransitionTime": "2026-01-01T00:00:00Z"})
    };
    serde_json::from_value(json!({
        "metadata": {"name": name, "generation": 2},
        "spec": {
            "backend": "kubernetes",
            "mode": if state == "monitor" { "monitor" } else { "protect" },
            "kubernetes": {"podSelector": {"matchLabels": {"app": app}}, "policyTypes": [direction]},
        },
        "status": {
            "observedGeneration": if state == "changed" { 1 } else { 2 },
            "conditions": [condition("Ready", state != "invalid"), condition("Enforced", !matches!(state, "monitor" | "unenforced"))],
        },
    }))
    .unwrap()
}

#[rstest]
#[case::named(Some("a, b"), &["a web Ingress enforced", "b web Egress monitor"], true)]
#[case::nodes_are_behind(Some("a"), &["a web Ingress waiting"], false)]
#[case::named_is_missing(Some("a,b"), &["a web Ingress enforced"], false)]
#[case::others_do_not_count(Some("a"), &["a web Ingress enforced", "b web Egress invalid"], true)]
#[case::changed(Some("a"), &["a web Ingress changed"], false)]
#[case::invalid(Some("a"), &["a web Ingress invalid"], false)]
#[case::unenforced(Some("a"), &["a web Ingress unenforced"], false)]
#[case::selected(None, &["a web Ingress enforced", "b web Egress enforced", "c db Egress invalid"], true)]
#[case::one_direction(None, &["a web Ingress enforced", "b db Egress enforced"], false)]
#[case::one_of_three(None, &["a web Ingress enforced", "b web Egress enforced", "c web Egress changed"], false)]
fn a_pod_waits_until_its_policies_are_in_force(
    #[case] names: Option<&str>,
    #[case] policies: &[&str],
    #[case] expected: bool,
) {
    let annotations = names.map(|names| json!({ WAIT_FOR_ANNOTATION: names }));
    let pod = serde_json::from_value(json!({"labels": {"app": "web"}, "annotations": annotations}))
        .unwrap();
    let policies: Vec<_> = policies.iter().copied().map(policy).collect();
    assert_eq!(may_schedule(&pod, policies.iter()), expected);
}

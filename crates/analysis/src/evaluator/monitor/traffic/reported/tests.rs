use netenf_api::{ViolationReason, WorkloadNetworkPolicy};
use rstest::rstest;
use serde_json::{Value, json};

use super::*;
use crate::monitor::tests::{edge, index, pod, read};
use crate::monitor::{Monitor, record_violations, to_violation};
use ViolationReason::{DeniedByPolicy, NoRule, Unexpected};

/// A policy of `web` that allows port 80.
fn policy(mode: &str, generation: Option<i64>, status: &Value) -> MonitoredPolicy {
    MonitoredPolicy::of(&object(mode, generation, status)).unwrap()
}

fn object(mode: &str, generation: Option<i64>, status: &Value) -> WorkloadNetworkPolicy {
    let rules = json!({"podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Egress"], "egress": [{"ports": [{"port": 80}]}]});
    serde_json::from_value(json!({
        "metadata": {"namespace": "shop", "name": "web", "generation": generation},
        "spec": {"backend": "kubernetes", "mode": mode, "kubernetes": rules},
        "status": status,
    }))
    .unwrap()
}

/// The reasons for a denial that was last seen in the second 200.
fn reasons(
    index: &netenf_objects::Index,
    policy: MonitoredPolicy,
    cause: &DenialCause,
    port: u16,
) -> Vec<ViolationReason> {
    let (monitor, edge) = (Monitor::new(index, &[policy]), edge(pod("web"), pod("db"), port));
    let found = TrafficEvaluator::new(&monitor, index).reported_denial(
        Some(Direction::Egress),
        cause,
        &edge,
    );
    found.iter().map(|denied| to_violation(denied, denied.mode).unwrap().reason).collect()
}

fn time(second: i64) -> String {
    jiff::Timestamp::from_second(second).unwrap().to_string()
}

#[rstest]
#[case::unnamed("protect", "", None, &[Unexpected], &[NoRule])]
#[case::ours("protect", "NetworkPolicy/web", None, &[Unexpected], &[NoRule])]
#[case::another_isolates_too("protect", "NetworkPolicy/all", None, &[Unexpected], &[NoRule])]
#[case::end_of_the_tier("protect", "GlobalNetworkPolicy/all", Some(DenialKind::Isolation), &[Unexpected], &[NoRule])]
#[case::named_rule("protect", "GlobalNetworkPolicy/all", None, &[], &[])]
#[case::unnamed_rule("protect", "", Some(DenialKind::Rule), &[], &[NoRule])]
#[case::any_filter("protect", "", Some(DenialKind::Unknown), &[], &[NoRule])]
#[case::not_protected("monitor", "", None, &[], &[NoRule])]
#[case::only_another_isolates("monitor", "NetworkPolicy/all", None, &[], &[])]
fn a_denial_at_a_protected_pod_is_a_violation_unless_a_rule_explains_it(
    #[case] mode: &str,
    #[case] named: &str,
    #[case] kind: Option<DenialKind>,
    #[case] with_rule: &[ViolationReason],
    #[case] without_rule: &[ViolationReason],
) {
    let by = named.split_once('/').map(|(kind, name)| {
        Arc::new(PolicyRef { kind: kind.into(), namespace: Some("shop".into()), name: name.into() })
    });
    let cause = DenialCause { by, kind };
    let found =
        [80, 81].map(|port| reasons(&index(), policy(mode, None, &json!({})), &cause, port));
    assert_eq!(found, [with_rule, without_rule]);
}

#[rstest]
#[case::denies(
    "{apiVersion: policy.networking.k8s.io/v1alpha1, kind: AdminNetworkPolicy, metadata: {name: a}, spec: {priority: 1, subject: {namespaces: {}}, egress: [{action: Deny, to: [{namespaces: {}}]}]}}",
    80,
    DeniedByPolicy
)]
#[case::alone_allows(
    "{kind: NetworkPolicy, metadata: {name: a, namespace: shop}, spec: {podSelector: {}, policyTypes: [Egress], egress: [{}]}}",
    81,
    NoRule
)]
fn the_rule_of_another_policy_makes_no_denial_unexpected(
    #[case] other: &str,
    #[case] port: u16,
    #[case] expected: ViolationReason,
) {
    let policy = policy("protect", None, &json!({}));
    assert_eq!(reasons(&read(other), policy, &DenialCause::default(), port), [expected]);
}

#[rstest]
#[case::in_force("Protecting", 2, 195, &[Unexpected])]
#[case::just_written("Protecting", 2, 196, &[])]
#[case::earlier_spec("Protecting", 1, 0, &[NoRule])]
#[case::held_back("Unenforceable", 2, 0, &[NoRule])]
fn on_a_cluster_a_rule_counts_from_its_enforcement(
    #[case] reason: &str,
    #[case] generation: i64,
    #[case] second: i64,
    #[case] expected: &[ViolationReason],
) {
    let status = json!({"conditions": [{
        "type": "Enforced", "status": "True", "reason": reason, "message": "",
        "observedGeneration": generation, "lastTransitionTime": time(second),
    }]});
    assert_eq!(
        reasons(&index(), policy("protect", Some(2), &status), &DenialCause::default(), 80),
        expected
    );
}

#[rstest]
#[case::allowed_for_this_denial("manual", 100, 200, &[])]
#[case::allowed_earlier("manual", 100, 199, &[Unexpected])]
#[case::learned_later("observed", 300, 400, &[])]
#[case::learned_earlier("observed", 100, 400, &[Unexpected])]
fn in_a_folder_a_rule_counts_after_its_evidence(
    #[case] provenance: &str,
    #[case] first: i64,
    #[case] last: i64,
    #[case] expected: &[ViolationReason],
) {
    let status = json!({"rules": [{
        "peer": {}, "port": 80, "protocol": "TCP", "provenance": provenance, "firstSeen": time(first), "lastSeen": time(last),
    }]});
    assert_eq!(
        reasons(&index(), policy("protect", None, &status), &DenialCause::default(), 80),
        expected
    );
}

#[rstest]
#[case::while_the_spec_changes(1, None, NoRule, &[Unexpected])]
#[case::rule_removed(2, None, NoRule, &[NoRule])]
#[case::acknowledged_for_this_spec(2, Some(250), Unexpected, &[])]
#[case::acknowledged_for_an_earlier_spec(2, Some(50), Unexpected, &[Unexpected])]
fn a_repeat_does_not_hide_an_unexpected_denial(
    #[case] enforced: i64,
    #[case] acknowledged: Option<i64>,
    #[case] reason: ViolationReason,
    #[case] expected: &[ViolationReason],
) {
    let denied = policy("protect", None, &json!({}))
        .denied_traffic(netenf_api::Direction::Egress, &edge(pod("web"), pod("db"), 80));
    let mut violation =
        to_violation(&DeniedTraffic { is_unexpected: true, ..denied }, Mode::Protect).unwrap();
    let mut status = match acknowledged {
        Some(second) => {
            json!({"acknowledgedViolations": [{"violation": violation, "reason": "known", "acknowledgedAt": time(second)}]})
        }
        None => json!({"violations": [violation]}),
    };
    status["conditions"] = json!([{
        "type": "Enforced", "status": "True", "reason": "Protecting", "message": "",
        "observedGeneration": enforced, "lastTransitionTime": time(100),
    }]);
    let mut policy = object("protect", Some(2), &status);
    (violation.reason, violation.last_seen.0) = (reason, time(300).parse().unwrap());
    record_violations(&mut policy, vec![violation]);
    let listed: Vec<_> =
        policy.status.unwrap().violations.iter().map(|listed| listed.reason).collect();
    assert_eq!(listed, expected);
}

#[rstest]
#[case::at_the_server("n1", 150, &[])]
#[case::just_after("n1", 230, &[])]
#[case::long_before("n1", 50, &[Unexpected])]
#[case::on_another_node("n2", 150, &[Unexpected])]
fn a_denial_during_a_restart_of_the_plugin_is_not_unexpected(
    #[case] node: &str,
    #[case] start: i64,
    #[case] expected: &[ViolationReason],
) {
    let pod = |namespace: &str, (kind, name): (&str, &str), node: &str| {
        let owner = json!({"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": name, "controller": true});
        let container = json!({"name": name, "image": "", "imageID": "", "ready": true, "restartCount": 1,
            "state": {"running": {"startedAt": time(start)}}});
        json!({"apiVersion": "v1", "kind": "Pod",
            "metadata": {"namespace": namespace, "name": name, "labels": {"app": name}, "ownerReferences": [owner]},
            "spec": {"nodeName": node, "containers": []},
            "status": {"phase": "Running", "containerStatuses": [container]}})
    };
    let plugin = json!({"apiVersion": "apps/v1", "kind": "DaemonSet",
        "metadata": {"namespace": "kube-system", "name": "cilium"},
        "spec": {"selector": {}, "template": {"spec": {"hostNetwork": true, "containers": []}}}});
    let objects = [
        plugin,
        pod("kube-system", ("DaemonSet", "cilium"), node),
        pod("shop", ("Deployment", "db"), "n1"),
    ];
    let index = read(&objects.map(|object| object.to_string()).join("\n"));
    let found = [80, 81].map(|port| {
        reasons(&index, policy("protect", None, &json!({})), &DenialCause::default(), port)
    });
    assert_eq!(found, [expected, &[NoRule]]);
}

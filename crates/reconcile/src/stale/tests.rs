use rstest::rstest;
use serde_json::{Value, json};

use super::*;

/// A policy with rules for the addresses `rules`, and evidence for `known`.
fn policy(rules: &[&str], known: &[&str]) -> WorkloadNetworkPolicy {
    let rule = |address| json!({"to": [{"ipBlock": {"cidr": format!("{address}/32")}}], "ports": [{"port": 443, "protocol": "TCP"}]});
    let evidence = |address| {
        let peer = json!({"kind": "ApiServer", "address": address});
        json!({"peer": peer, "port": 443, "protocol": "TCP", "provenance": "infrastructure"})
    };
    let egress: Vec<Value> = rules.iter().map(rule).collect();
    let body = json!({"podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Egress"], "egress": egress});
    let policy = json!({
        "metadata": {"namespace": "shop", "name": "web"},
        "spec": {"backend": "kubernetes", "mode": "protect", "direction": "Egress", "kubernetes": body},
        "status": {"rules": known.iter().map(evidence).collect::<Vec<_>>()},
    });
    serde_json::from_value(policy).unwrap()
}

/// Executes plans until there is none, as an API server that stores spec and status separately.
fn settle(mut policy: WorkloadNetworkPolicy, current: &[&str]) -> WorkloadNetworkPolicy {
    let current: Vec<IpAddr> = current.iter().map(|address| address.parse().unwrap()).collect();
    for _ in 0..4 {
        match reconcile_api_server(&policy, &current).first() {
            Some(Step::Replace(ManagedObject::CustomResource(Resource::Policy(written)))) => {
                policy.spec = written.spec.clone();
            }
            Some(Step::ReplaceStatus(Resource::Policy(written))) => {
                policy.status.clone_from(&written.status);
            }
            other => assert_eq!(other, None),
        }
    }
    assert_eq!(reconcile_api_server(&policy, &current), []);
    policy
}

const A: &str = "10.0.0.1";
const B: &str = "10.0.0.2";
const C: &str = "10.0.0.3";

#[rstest]
#[case::all_move(policy(&[A], &[A]), &[B, C], policy(&[B, C], &[B, C]))]
#[case::one_moves(policy(&[A, B], &[A, B]), &[B, C], policy(&[B, C], &[B, C]))]
#[case::none_is_listed(policy(&[A], &[A]), &[], policy(&[A], &[A]))]
#[case::a_person_removed_one(policy(&[A], &[A, B]), &[A, B], policy(&[A], &[A, B]))]
#[case::a_person_removed_all(policy(&[], &[A]), &[B], policy(&[], &[A]))]
#[case::the_last_rule_stays(policy(&[A], &[A, B]), &[B], policy(&[A], &[A, B]))]
#[case::a_rule_of_a_person_stays(policy(&[A, C], &[A]), &[B], policy(&[B, C], &[B]))]
#[case::without_evidence(policy(&[A], &[]), &[B], policy(&[A], &[]))]
fn rules_for_the_api_server_follow_it(
    #[case] before: WorkloadNetworkPolicy,
    #[case] current: &[&str],
    #[case] after: WorkloadNetworkPolicy,
) {
    assert_eq!(settle(before, current), after);
}

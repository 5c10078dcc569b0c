use rstest::rstest;
use serde_json::{Value, json};

use super::*;

const TIME: &str = "2026-09-02T10:00:00Z";

fn server(names: &[&str]) -> Value {
    json!({"kind": "External", "address": "198.51.100.11", "names": names})
}

fn item(peer: &Value, port: u16) -> Value {
    json!({"id": "u1", "peer": peer, "port": port, "protocol": "TCP", "reason": "External",
        "count": 1, "firstSeen": TIME, "lastSeen": TIME})
}

fn violation(peer: &Value, mode: &str) -> Value {
    json!({"id": "v1", "direction": "Egress", "source": {}, "dest": peer, "protocol": "TCP",
        "dstPort": 443, "action": mode, "reason": "NoRule", "firstSeen": TIME, "lastSeen": TIME})
}

/// The status afterwards, of a policy that allows `allowed.example.com`.
fn replaced(status: &Value) -> netenf_api::WorkloadNetworkPolicyStatus {
    let rule = json!({"peer": {"domainName": "allowed.example.com"}, "ports": [{"protocol": "TCP", "port": 443}]});
    let spec = json!({"backend": "kubernetes", "mode": "monitor", "extendedRules": [rule]});
    let mut policy: WorkloadNetworkPolicy =
        serde_json::from_value(json!({"metadata": {}, "spec": spec, "status": status})).unwrap();
    replace_named_addresses(&mut policy);
    policy.status.unwrap()
}

#[rstest]
#[case::same_port(443, 0)]
#[case::other_port(8443, 1)]
fn a_violation_with_a_name_replaces_the_uncovered_address(#[case] port: u16, #[case] left: usize) {
    let named = violation(&server(&["pay.example.com"]), "monitor");
    let status = json!({"violations": [named], "uncovered": [item(&server(&[]), port)]});
    assert_eq!(replaced(&status).uncovered.len(), left);
}

#[rstest]
#[case::undecided("pay.example.com", "monitor", &[&["pay.example.com"][..]])]
#[case::allowed("allowed.example.com", "monitor", &[])]
#[case::dropped("allowed.example.com", "protect", &[&[][..]])]
fn a_violation_gets_the_name_of_its_address_unless_it_was_dropped(
    #[case] name: &str,
    #[case] mode: &str,
    #[case] expected: &[&[&str]],
) {
    let uncovered = [item(&server(&[name]), 443)];
    let status =
        replaced(&json!({"violations": [violation(&server(&[]), mode)], "uncovered": uncovered}));
    let names: Vec<_> = status.violations.into_iter().map(|entry| entry.dest.names).collect();
    assert_eq!(names, expected);
}

#[rstest]
#[case::called_as_long_as_its_name("lastSeen", json!("2026-09-02T10:59:00Z"), 0)]
#[case::called_long_after_its_name("lastSeen", json!("2026-09-02T11:01:00Z"), 1)]
#[case::decided("accepted", json!(true), 1)]
fn an_address_stays_if_its_name_does_not_explain_it(
    #[case] field: &str,
    #[case] value: Value,
    #[case] left: usize,
) {
    let mut address = item(&server(&[]), 443);
    address[field] = value;
    let named = violation(&server(&["pay.example.com"]), "monitor");
    assert_eq!(
        replaced(&json!({"violations": [named], "uncovered": [address]})).uncovered.len(),
        left
    );
}

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use rstest::rstest;
use serde_json::{Value, json};

use super::*;
use crate::lifecycle::{self, Acknowledgement, AllowScope, Selection};

const TIME: &str = "2026-09-01T10:00:00Z";

/// A policy with one entry in each list, each seen `count` times.
fn policy(count: i64) -> Resource {
    let peer = |host: u8| json!({"kind": "External", "address": format!("203.0.113.{host}")});
    let violation = |id, host| {
        json!({
            "id": id, "direction": "Egress", "source": {}, "dest": peer(host), "protocol": "TCP", "dstPort": 443,
            "action": "monitor", "reason": "NoRule", "count": count, "firstSeen": TIME, "lastSeen": TIME,
        })
    };
    let rule = json!({"to": [{"ipBlock": {"cidr": "203.0.113.1/32"}}], "ports": [{"port": 443, "protocol": "TCP"}]});
    serde_json::from_value(json!({
        "kind": "WorkloadNetworkPolicy",
        "metadata": {"namespace": "shop", "name": "web"},
        "spec": {"backend": "kubernetes", "kubernetes": {
            "podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Egress"], "egress": [rule],
        }},
        "status": {
            "rules": [{"peer": peer(1), "port": 443, "protocol": "TCP", "provenance": "observed", "count": count}],
            "uncovered": [{"id": "uncovered", "peer": peer(2), "port": 443, "protocol": "TCP", "reason": "External", "count": count}],
            "activeViolationCount": 1,
            "violations": [violation("active", 3)],
            "acknowledgedViolations": [{"violation": violation("known", 4), "acknowledgedAt": TIME}],
        },
    }))
    .unwrap()
}

/// Takes a step of the lifecycle; an ID is allowed.
fn decide(object: &Resource, step: &str) -> Resource {
    let (policy, time) = (object.as_policy().unwrap(), Time(TIME.parse().unwrap()));
    let acknowledgement = Acknowledgement { reason: "known", author: Some("ada"), time: &time };
    let result = match step {
        "accept" => lifecycle::accept_uncovered(object, Selection::All),
        "refuse" => lifecycle::refuse(object, &RuleKey::of(&object.evidence()[0])),
        "ack" => lifecycle::acknowledge(policy, "active", &acknowledgement).map(Into::into),
        "undo" => lifecycle::unacknowledge(policy, "known").map(Into::into),
        id => lifecycle::allow(object, id, &AllowScope::Addresses).map(|allowed| allowed.object),
    };
    result.unwrap()
}

fn status(object: &Resource) -> Value {
    json!(object)["status"].take()
}

#[rstest]
fn the_annotation_gives_the_status_of_the_step_however_often_it_is_applied(
    #[values("accept", "refuse", "ack", "undo", "uncovered", "active", "known")] step: &str,
) {
    let (mut stored, expected) = (policy(1), decide(&policy(1), step));
    Decisions::between(&stored, &expected).annotate(&mut stored);
    let decisions = Decisions::take(&mut stored).unwrap().unwrap();
    for _ in 0..2 {
        decisions.apply(&mut stored);
        assert_eq!(status(&stored), status(&expected));
    }
    Decisions::between(&expected, &policy(1)).apply(&mut stored);
    assert_eq!(Decisions::between(&stored, &policy(1)), Decisions::default(), "the way back");
}

#[rstest]
fn newer_counts_are_kept(#[values("accept", "refuse", "ack", "undo")] step: &str) {
    let mut newer = policy(9);
    Decisions::between(&policy(1), &decide(&policy(1), step)).apply(&mut newer);
    assert_eq!(status(&newer), status(&decide(&policy(9), step)));
}

#[test]
fn the_annotation_cannot_invent_evidence() {
    let mut stored = policy(1);
    let mut invented = status(&policy(500));
    invented["rules"][0]["lastSeen"] = json!(TIME);
    let mut new_rule = invented["rules"][0].clone();
    new_rule["port"] = json!(22);
    invented["rules"].as_array_mut().unwrap().push(new_rule);
    invented["uncovered"][0]["id"] = json!("new");
    invented["violations"][0]["id"] = json!("new");
    invented["removed"] = json!(["known"]);
    stored.set_annotation(DECISIONS_ANNOTATION, Some(invented.to_string()));
    Decisions::take(&mut stored).unwrap().unwrap().apply(&mut stored);

    let rules = stored.evidence().iter();
    let rules: Vec<_> = rules.map(|rule| (rule.count, rule.provenance, &rule.last_seen)).collect();
    let (observed, manual) = (netenf_api::Provenance::Observed, netenf_api::Provenance::Manual);
    assert_eq!(rules, [(1, observed, &None), (0, manual, &None)]);
    assert_eq!(stored.uncovered().iter().map(|item| item.count).collect::<Vec<_>>(), [1, 0]);
    assert_eq!((stored.violations(), stored.acknowledged()), (policy(1).violations(), &[][..]));
}

/// The agent would add rules for the real API server beside such evidence.
#[test]
fn the_annotation_cannot_declare_an_address_to_be_the_api_server() {
    let mut stored = policy(1);
    let peer = json!({"kind": "ApiServer", "address": "192.0.2.99"});
    let rule =
        json!({"peer": peer, "port": 443, "protocol": "TCP", "provenance": "infrastructure"});
    stored.set_annotation(DECISIONS_ANNOTATION, Some(json!({"rules": [rule]}).to_string()));
    Decisions::take(&mut stored).unwrap().unwrap().apply(&mut stored);
    let added = stored.evidence().iter().find(|rule| json!(rule.peer) == peer).unwrap();
    assert_eq!(added.provenance, netenf_api::Provenance::Manual);
}

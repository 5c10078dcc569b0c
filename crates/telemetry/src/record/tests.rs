use std::collections::BTreeSet;

use netenf_api::{AcknowledgedViolation, Backend, Violation};
use opentelemetry_proto::tonic::common::v1::any_value::Value;
use opentelemetry_proto::tonic::logs::v1::LogRecord;
use rstest::rstest;
use serde_json::json;

use super::{resource, violation_acknowledged, violation_observed};
use crate::config::Config;

const POLICY: (&str, &str) = ("shop", "deployment-web-egress");

/// A violation with every field.
fn complete_violation() -> Violation {
    serde_json::from_value(json!({
        "id": "k7m2q9x4", "direction": "Egress", "protocol": "TCP", "dstPort": 6379, "action": "protect",
        "source": {"kind": "Deployment", "namespace": "shop", "name": "web", "identity": "cluster.local/ns/shop/sa/web",
            "address": "10.0.0.7"},
        "dest": {"kind": "StatefulSet", "namespace": "shop", "name": "db", "identity": "cluster.local/ns/shop/sa/db",
            "address": "10.0.0.8"},
        "reason": "DeniedByPolicy", "count": 14,
        "decidedBy": {"tier": "Admin", "kind": "ClusterNetworkPolicy", "namespace": "infra", "name": "walls", "rule": 2},
        "firstSeen": "2026-09-02T10:00:00Z", "lastSeen": "2026-09-02T10:05:00.25Z",
    }))
    .unwrap()
}

/// A violation with the required fields only.
fn minimal_violation() -> Violation {
    serde_json::from_value(json!({
        "id": "k7m2q9x4", "direction": "Egress", "protocol": "UDP", "action": "monitor", "source": {}, "dest": {},
        "reason": "Unknown", "firstSeen": "1970-01-01T00:00:00Z", "lastSeen": "1970-01-01T00:00:00Z",
    }))
    .unwrap()
}

fn acknowledged(violation: Violation, reason: &str) -> AcknowledgedViolation {
    AcknowledgedViolation {
        acknowledged_at: violation.last_seen.clone(),
        violation,
        reason: reason.to_owned(),
        acknowledged_by: Some("jane".to_owned()),
        previous_mode: None,
    }
}

fn keys(record: &LogRecord) -> Vec<&str> {
    record.attributes.iter().map(|attribute| attribute.key.as_str()).collect()
}

fn text(record: &LogRecord, key: &str) -> String {
    let attribute = record.attributes.iter().find(|it| it.key == key);
    let value = attribute.and_then(|it| it.value.clone()?.value);
    let Some(Value::StringValue(text)) = value else { panic!("{key} is {value:?}") };
    text
}

fn body(record: &LogRecord) -> String {
    let value = record.body.clone().and_then(|body| body.value);
    let Some(Value::StringValue(text)) = value else { panic!("the body is {value:?}") };
    text
}

/// The attributes in the first column of the tables in docs/reference/telemetry.md.
fn documented_attributes() -> BTreeSet<&'static str> {
    let lines = include_str!("../../../../docs/reference/telemetry.md").lines();
    let cells = lines.filter_map(|line| line.strip_prefix("| `")?.split_once('`'));
    cells.map(|(name, _)| name).filter(|name| name.contains('.') || *name == "action").collect()
}

#[test]
fn the_documentation_lists_exactly_these_attributes() {
    let record = violation_acknowledged(
        &acknowledged(complete_violation(), "nightly scan"),
        POLICY,
        Backend::Kubernetes,
    );
    let config = Config { service_instance: Some("agent-0".to_owned()), ..Config::default() };
    let resource = resource(&config);
    let resource = resource.attributes.iter().map(|attribute| attribute.key.as_str());
    let all: BTreeSet<&str> = keys(&record).into_iter().chain(resource).collect();
    assert_eq!(all, documented_attributes());
}

#[test]
fn both_events_have_the_same_attributes() {
    let acknowledged = violation_acknowledged(
        &acknowledged(complete_violation(), "nightly scan"),
        POLICY,
        Backend::Istio,
    );
    let common: Vec<&str> = keys(&acknowledged)
        .into_iter()
        .filter(|key| !key.starts_with("acknowledgement."))
        .collect();
    assert_eq!(keys(&violation_observed(&complete_violation(), POLICY, Backend::Istio)), common);
}

#[test]
fn no_attribute_is_repeated() {
    let record = violation_acknowledged(
        &acknowledged(complete_violation(), "nightly scan"),
        POLICY,
        Backend::Istio,
    );
    let all = keys(&record);
    assert_eq!(all.iter().collect::<BTreeSet<_>>().len(), all.len());
}

#[test]
fn unknown_values_have_no_attribute() {
    let record = violation_observed(&minimal_violation(), POLICY, Backend::Kubernetes);
    let expected = [
        "enforcement.provider",
        "action",
        "network.transport",
        "policy.ref.namespace",
        "policy.ref.name",
        "violation.id",
        "violation.direction",
        "violation.reason",
        "violation.count",
    ];
    assert_eq!(record.time_unix_nano, 0);
    assert_eq!(keys(&record), expected);
    let expected = "policy shop/deployment-web-egress does not allow UDP from an unknown peer to an unknown peer";
    assert_eq!(body(&record), expected);
}

#[rstest]
#[case::workload(json!({"kind": "Job", "namespace": "a", "name": "b", "address": "10.0.0.1"}), "Job a/b")]
#[case::node(json!({"kind": "Node", "name": "n1", "address": "10.0.0.1"}), "Node n1")]
#[case::domain(json!({"kind": "External", "names": ["api.example.com"], "address": "203.0.113.7"}), "External api.example.com")]
#[case::address(json!({"kind": "External", "address": "203.0.113.7"}), "External 203.0.113.7")]
#[case::identity(json!({"identity": "cluster.local/ns/a/sa/b"}), "cluster.local/ns/a/sa/b")]
#[case::kind(json!({"kind": "ApiServer"}), "ApiServer")]
#[case::hostile(json!({"name": "a\u{1b}[2J\nb"}), "a\\u{1b}[2J\\nb")]
fn the_body_names_the_destination(#[case] dest: serde_json::Value, #[case] expected: &str) {
    let violation =
        Violation { dest: serde_json::from_value(dest).unwrap(), ..complete_violation() };
    let record = violation_observed(&violation, POLICY, Backend::Kubernetes);
    let start = "policy shop/deployment-web-egress denied TCP from Deployment shop/web to ";
    assert_eq!(body(&record), format!("{start}{expected} port 6379"));
}

#[test]
fn a_record_has_the_time_of_its_event() {
    let violation = complete_violation();
    let at = violation.last_seen.0.as_nanosecond();
    assert_eq!(
        i128::from(violation_observed(&violation, POLICY, Backend::Istio).time_unix_nano),
        at
    );
    let later = AcknowledgedViolation {
        acknowledged_at: serde_json::from_value(json!("2026-09-02T11:00:00Z")).unwrap(),
        ..acknowledged(violation, "")
    };
    let record = violation_acknowledged(&later, POLICY, Backend::Istio);
    assert_eq!(i128::from(record.time_unix_nano), later.acknowledged_at.0.as_nanosecond());
    assert_eq!(text(&record, "acknowledgement.time"), "2026-09-02T11:00:00Z");
    assert!(record.observed_time_unix_nano > record.time_unix_nano);
}

#[test]
fn long_texts_are_cut_between_characters_and_reasons_fit() {
    let reason = "ä".repeat(netenf_api::violation::MAX_REASON_LENGTH);
    let record = violation_acknowledged(
        &acknowledged(complete_violation(), &reason),
        POLICY,
        Backend::Istio,
    );
    assert_eq!(text(&record, "acknowledgement.reason"), reason);
    let mut violation = complete_violation();
    violation.dest.identity = Some("€".repeat(3000));
    let record = violation_observed(&violation, POLICY, Backend::Istio);
    assert_eq!(text(&record, "destination.workload.identity"), "€".repeat(1365));
}

//! The validation finds errors: objects that we write are refused after one invalid change.

use serde_json::{Value, json};

use crate::{demo, learned, validation, ztunnel};

/// An invalid change: a JSON pointer, the new value (`null` removes the field), and a part of the
/// expected refusal.
type Change = (&'static str, Value, &'static str);

/// The document with this name in a stream.
fn document(stream: &str, name: &str) -> Value {
    let documents = stream.split("---\n");
    let mut documents = documents.map(|text| serde_saphyr::from_str::<Value>(text).unwrap());
    documents.find(|document| document["metadata"]["name"] == name).unwrap()
}

fn with_change(document: &Value, pointer: &str, value: &Value) -> String {
    let mut document = document.clone();
    let (parent, last) = pointer.rsplit_once('/').unwrap();
    match document.pointer_mut(parent).unwrap() {
        Value::Object(fields) if value.is_null() => drop(fields.remove(last).unwrap()),
        Value::Object(fields) => drop(fields.insert(last.to_owned(), value.clone())),
        Value::Array(items) => items[last.parse::<usize>().unwrap()] = value.clone(),
        other => panic!("{pointer} is in {other}"),
    }
    document.to_string()
}

#[track_caller]
fn assert_each_change_refused(document: &Value, changes: &[Change]) {
    validation::create(&document.to_string()).all_accepted();
    for (pointer, value, reason) in changes {
        let refusal = validation::create(&with_change(document, pointer, value)).refusal();
        assert!(refusal.contains(reason), "{pointer} = {value}: {refusal}");
    }
}

#[test]
fn refuses_invalid_network_policies() {
    let folder = learned(&demo(), &[]);
    let exported = folder.run(&["export", "--assume-protect"]);
    let long = "a".repeat(254);
    assert_each_change_refused(
        &document(&exported, "statefulset-db-ingress"),
        &[
            ("/spec/ingress/0/ports/0/port", json!(0), "must be between 1 and 65535"),
            ("/spec/ingress/0/ports/0/port", json!("Http"), "must contain only alpha-numeric"),
            ("/spec/ingress/0/ports/0/protocol", json!("ICMP"), "Unsupported value: \"ICMP\""),
            ("/spec/ingress/0/from/0", json!({}), "must specify a peer"),
            (
                "/spec/ingress/0/from/0",
                json!({"ipBlock": {"cidr": "10.0.0.0"}}),
                "must be a valid CIDR value",
            ),
            ("/spec/podSelector/matchLabels", json!({"app": "a b"}), "a valid label must be"),
            ("/metadata/name", json!(long), "must be no more than 253"),
            ("/metadata/namespace", json!("Shop"), "metadata.namespace: Invalid value"),
            ("/metadata/namespace", Value::Null, "metadata.namespace: Required value"),
            ("/spec/tiers", json!([]), "unknown field \"spec.tiers\""),
            ("/spec/policyTypes", Value::Null, ".spec.policyTypes is stored as [\"Ingress\"]"),
            (
                "/spec/ingress/0/ports/0/protocol",
                Value::Null,
                ".spec.ingress[0].ports[0].protocol is stored as \"TCP\"",
            ),
            ("/spec/egress", json!([]), ".spec.egress is not stored"),
        ],
    );
}

#[test]
fn refuses_invalid_authorization_policies() {
    let Some(_) = validation::istio_definition() else { return };
    let folder = learned(&ztunnel(), &[]);
    assert_each_change_refused(
        &document(&folder.run(&["export", "--assume-protect"]), "deployment-web-ingress"),
        &[
            ("/spec/action", json!("PERMIT"), "Unsupported value: \"PERMIT\""),
            ("/spec/rule", json!([]), "unknown field \"spec.rule\""),
            (
                "/spec/rules/0/to/0/operation/ports/0",
                json!(8080),
                "must be of type string: \"integer\"",
            ),
            ("/spec/selector/matchLabels", json!({"": "web"}), "key must not be empty"),
            ("/metadata/name", json!("a".repeat(254)), "must be no more than 253"),
        ],
    );
}

#[test]
fn refuses_invalid_proposals() {
    let folder = learned(&demo(), &[]);
    let proposal = document(&folder.proposals(), "statefulset-db-ingress");
    let rules = vec![proposal["status"]["rules"][0].clone(); 6000];
    assert_each_change_refused(
        &proposal,
        &[
            ("/status/rules", json!(rules), "is too large for etcd"),
            ("/spec/backend", json!("istio"), "backend must match exactly one populated backend"),
            ("/spec/direction", json!("Sideways"), "Unsupported value: \"Sideways\""),
            ("/spec/mode", json!("protect"), "unknown field \"spec.mode\""),
            ("/status/ruleCount", json!("many"), "must be of type integer: \"string\""),
            ("/status/rule", json!([]), "unknown field \"status.rule\""),
        ],
    );
}

#[test]
fn refuses_a_changed_backend() {
    let folder = learned(&demo(), &[]);
    let stored = document(&folder.proposals(), "statefulset-db-ingress");
    validation::update(&stored.to_string(), &stored.to_string()).all_accepted();
    let changed = with_change(&stored, "/spec/backend", &json!("istio"));
    let refusal = validation::update(&stored.to_string(), &changed).refusal();
    assert!(refusal.contains("backend is immutable"), "{refusal}");
}

#[test]
fn refuses_invalid_custom_resource_definitions() {
    for name in ["workloadnetworkpolicies", "workloadnetworkpolicyproposals"] {
        let path = validation::definitions().join(format!("{name}.yaml"));
        let text = std::fs::read_to_string(path).unwrap();
        validation::create(&text).all_accepted();
        let changes = [
            ("self == oldSelf", "self == oldSelfie", "undeclared reference to 'oldSelfie'"),
            ("scope: Namespaced", "scope: Namespaced\n  size: 1", "unknown field \"spec.size\""),
            ("type: object", "maxProperties: 9", "type: Required value"),
            ("                type: string\n", "", "type: Required value"),
            ("scope: Namespaced", "scope: Everywhere", "Unsupported value: \"Everywhere\""),
            ("storage: true", "storage: false", "must have exactly one version marked as storage"),
        ];
        for (from, to, reason) in changes {
            assert!(text.contains(from), "{name} has no {from:?}");
            let refusal = validation::create(&text.replacen(from, to, 1)).refusal();
            assert!(refusal.contains(reason), "{name}, {from:?}: {refusal}");
        }
    }
}

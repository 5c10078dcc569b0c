//! Violations as a real OpenTelemetry Collector receives them, compared with the status of the
//! policy.

use std::collections::BTreeMap;

use netenf_testkit::collector::{Collector, Security};
use netenf_testkit::control_plane::{Client, ControlPlane};
use netenf_testkit::deadline::wait_for;
use serde_json::{Value, json};

use crate::agent::{Agent, account};
use crate::kubectl::{Kubectl, TIMEOUT};
use crate::objects::policy;
use crate::plane;

const NAME: &str = "deployment-web-egress";
const POLICY: &str = "wnp/deployment-web-egress";
const RECORDING: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/demo/flows.jsonl");

fn violation(id: &str) -> Value {
    json!({
        "id": id, "direction": "Egress", "protocol": "TCP", "dstPort": 6379, "action": "monitor", "reason": "NoRule",
        "source": {"kind": "Deployment", "namespace": "shop", "name": "web"},
        "dest": {"kind": "StatefulSet", "namespace": "shop", "name": "db"},
        "count": 14, "firstSeen": "2026-09-02T10:00:00Z", "lastSeen": "2026-09-02T10:05:00Z",
    })
}

/// Creates the namespace `shop` with a policy in monitor mode.
fn kubectl_with_policy(plane: &ControlPlane) -> Kubectl<'_> {
    let kubectl = Kubectl::in_new_namespace(plane.admin(), "shop");
    kubectl.apply(&policy(NAME, "monitor"));
    kubectl
}

fn set_violations(kubectl: Kubectl<'_>, ids: &[&str]) {
    kubectl.run(&format!("wait {POLICY} --for=condition=Ready --timeout=60s"));
    let violations: Vec<Value> = ids.iter().map(|id| violation(id)).collect();
    kubectl.patch_status(POLICY, &json!({"status": {"violations": violations}}));
}

fn acknowledge(kubectl: Kubectl<'_>, id: &str) {
    let annotation = format!("networkenforcer.kubewarden.io/acknowledge-{id}");
    let patch = json!({"metadata": {"annotations": {annotation: "nightly scan"}}});
    kubectl.patch(POLICY, &patch);
}

fn status(kubectl: Kubectl<'_>) -> Value {
    kubectl.get(POLICY).unwrap()["status"].take()
}

/// Starts an agent that sends violations to the collector.
fn start(account: &Client, name: &str, collector: &Collector, more: &[&str]) -> Agent {
    let (certificate, key) = collector.client();
    let arguments = [
        format!("--otlp-log-endpoint={}", collector.grpc()),
        format!("--otlp-log-ca-cert={}", collector.authority().display()),
        format!("--otlp-log-client-cert={}", certificate.display()),
        format!("--otlp-log-client-key={}", key.display()),
    ];
    let arguments: Vec<&str> =
        arguments.iter().map(String::as_str).chain(more.iter().copied()).collect();
    Agent::start_with(account, name, &arguments)
}

/// Waits until the collector has at least `count` records.
#[track_caller]
fn wait_for_records(collector: &Collector, count: usize) -> Vec<Value> {
    let records = wait_for(TIMEOUT, "the records are received", || {
        Ok(Some(collector.records()?).filter(|records| records.len() >= count))
    });
    records.unwrap()
}

/// The collector receives an acknowledgement once, after it is in the status.
#[test]
fn sends_an_acknowledgement_once_after_the_status_has_it() {
    let plane = plane();
    let kubectl = kubectl_with_policy(&plane);
    let collector = Collector::start(Security::Mutual).unwrap();
    let agent = start(&account(&plane), "one", &collector, &[]);
    set_violations(kubectl, &["k7m2q9x4", "b3f9k2aa"]);

    for (count, id) in [(1, "k7m2q9x4"), (2, "b3f9k2aa")] {
        acknowledge(kubectl, id);
        let records = wait_for_records(&collector, count);
        let status = status(kubectl);
        let mut stored = status["acknowledgedViolations"].as_array().unwrap().iter();
        let stored = stored.find(|one| one["violation"]["id"] == id).expect("not in the status");
        assert_eq!(records.len(), count, "a record is sent again: {records:?}");
        let record = &records[count - 1];
        assert_eq!(record["event"], "policy_violation_acknowledged");
        assert_eq!(record["resource"]["service.instance.id"], "one");
        let attribute = |name: &str| &record["attributes"][name];
        assert_eq!(attribute("violation.id"), id);
        assert_eq!(attribute("policy.ref.name"), NAME);
        assert_eq!(attribute("policy.ref.namespace"), "shop");
        assert_eq!(attribute("enforcement.provider"), "kubernetes");
        assert_eq!(attribute("acknowledgement.reason"), "nightly scan");
        assert_eq!(attribute("acknowledgement.time"), &stored["acknowledgedAt"]);
    }
    agent.stop();
    assert_eq!(collector.records().unwrap().len(), 2, "a record is sent again");
}

#[test]
fn an_unavailable_collector_blocks_neither_the_agent_nor_its_shutdown() {
    let plane = plane();
    let kubectl = kubectl_with_policy(&plane);
    let mut collector = Collector::start(Security::Mutual).unwrap();
    collector.stop().unwrap();
    let agent = start(&account(&plane), "one", &collector, &[]);
    set_violations(kubectl, &["k7m2q9x4"]);
    acknowledge(kubectl, "k7m2q9x4");
    kubectl.wait("the acknowledgement is in the status", |it| {
        status(*it)["acknowledgedViolations"][0]["violation"]["id"] == "k7m2q9x4"
    });
    agent.stop();
}

/// Destination, port and count of the violations in records, by id.
fn violations_in_records(records: &[Value]) -> BTreeMap<String, Value> {
    let one = |record: &Value| {
        let attribute = |name: &str| record["attributes"][name].clone();
        assert_eq!(record["event"], "policy_violation_observed");
        assert_eq!(attribute("policy.ref.name"), NAME);
        let fields = json!([
            attribute("destination.workload.name"),
            attribute("destination.port"),
            attribute("violation.count"),
        ]);
        (attribute("violation.id").as_str().unwrap().to_owned(), fields)
    };
    let all: BTreeMap<_, _> = records.iter().map(one).collect();
    assert_eq!(all.len(), records.len(), "a violation is sent twice: {records:?}");
    all
}

/// Destination, port and count of the violations in a status, by id.
fn violations_in_status(status: &Value) -> BTreeMap<String, Value> {
    let violations = status["violations"].as_array().unwrap();
    let one = |one: &Value| {
        let fields = json!([one["dest"]["name"], one["dstPort"], one["count"]]);
        (one["id"].as_str().unwrap().to_owned(), fields)
    };
    violations.iter().map(one).collect()
}

/// Each violation is sent once, with the values of the status. A violation that occurs again is
/// sent again with its total count, unless it is acknowledged.
#[test]
fn sends_each_violation_once_unless_it_is_acknowledged() {
    let plane = plane();
    let kubectl = kubectl_with_policy(&plane);
    // The recording also has flows of this namespace.
    plane.admin().kubectl(&["create", "namespace", "monitoring"]).unwrap();
    let account = account(&plane);
    let collector = Collector::start(Security::Mutual).unwrap();
    let later = tempfile::NamedTempFile::new().unwrap();
    let a_month_later = std::fs::read_to_string(RECORDING).unwrap().replace("2026-09-", "2026-10-");
    std::fs::write(&later, a_month_later).unwrap();
    let learn = |name: &str, recording: &str| {
        let endpoint = format!("--provider-endpoint={recording}");
        let source = ["--provider-name=replay", "--learning-flush-interval=1h", &endpoint];
        let agent = start(&account, name, &collector, &source);
        kubectl.wait("the recording is learned", |_| agent.has_ended());
        agent.stop();
    };

    learn("one", RECORDING);
    let first = violations_in_status(&status(kubectl));
    let records = wait_for_records(&collector, first.len());
    assert_eq!(violations_in_records(&records), first);
    let ids: Vec<String> = first.keys().cloned().collect();
    assert!(ids.len() > 1, "{first:?}");

    let agent = start(&account, "two", &collector, &[]);
    acknowledge(kubectl, &ids[0]);
    let records = wait_for_records(&collector, records.len() + 1);
    let last = records.last().unwrap();
    assert_eq!(last["event"], "policy_violation_acknowledged");
    assert_eq!(last["attributes"]["violation.id"], ids[0]);
    agent.stop();

    learn("three", later.path().to_str().unwrap());
    let status = status(kubectl);
    let records =
        wait_for_records(&collector, records.len() + ids.len() - 1).split_off(records.len());
    assert_eq!(violations_in_records(&records), violations_in_status(&status));
    assert!(violations_in_records(&records).keys().eq(&ids[1..]));
    for (id, fields) in violations_in_records(&records) {
        assert_eq!(fields[2].as_i64().unwrap(), 2 * first[&id][2].as_i64().unwrap(), "{id}");
    }
    let known = &status["acknowledgedViolations"][0]["violation"];
    assert_eq!(known["count"].as_i64().unwrap(), 2 * first[&ids[0]][2].as_i64().unwrap());
}

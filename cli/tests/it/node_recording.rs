//! Recordings of `netenf-agent node`, which have addresses only.

use rstest::rstest;
use serde_json::{Value, json};

use crate::environment::Environment;

const LEARN: &str = "learn --input-file node.jsonl --cluster-state state.yaml --dir policies";

const OBJECTS: &str = "
---
apiVersion: v1
kind: Service
metadata: {name: public, namespace: shop}
spec: {type: NodePort, clusterIP: 10.96.0.30, selector: {app: api}, ports: [{port: 80, targetPort: 8080, nodePort: 30080}]}
---
apiVersion: v1
kind: Pod
metadata: {name: new, namespace: shop, labels: {app: new}, creationTimestamp: '2026-09-01T09:00:00Z'}
status: {podIP: 10.244.1.77, startTime: '2026-09-01T09:00:00Z'}
";

/// Answered connections, written as `CLIENT SERVER PORT [SERVICE_ADDRESS]`.
pub(crate) fn flow(text: &str) -> Value {
    let words: Vec<&str> = text.split(' ').collect();
    json!({"time": "2026-09-01T10:00:00Z", "observation": {
        "provider": "Node", "node": "n1", "event": "Connection", "verdict": "Forwarded",
        "source": {"address": words[0]}, "destination": {"address": words[1]},
        "transport": {"protocol": "TCP", "flags": []}, "destinationPort": words[2].parse::<u16>().unwrap(),
        "serviceAddress": words.get(3), "answered": true, "connections": 3, "connectionKey": 1,
    }})
}

pub(crate) fn with_recording(flow: &Value) -> Environment {
    let environment = Environment::new();
    environment.write("state.yaml", environment.read("state.yaml") + OBJECTS);
    environment.write("node.jsonl", flow.to_string());
    environment
}

/// The rules and uncovered items of the ingress of `api`.
fn learn(flow: &Value) -> Vec<String> {
    let environment = with_recording(flow);
    environment.run_ok(LEARN);
    let list: Value = environment
        .run_ok("get shop/deploy/api --direction ingress -o json --dir policies")
        .parse()
        .unwrap();
    let entries =
        |name: &str| list["items"][0]["status"][name].as_array().cloned().unwrap_or_default();
    let rules = entries("rules")
        .into_iter()
        .map(|it| format!("{} {} {}", it["peer"]["name"], it["port"], it["services"]));
    let uncovered =
        entries("uncovered").into_iter().map(|it| format!("{} {}", it["reason"], it["port"]));
    rules.chain(uncovered).map(|line| line.replace('"', "")).collect()
}

#[rstest]
#[case::node_in_ipvs_mode("10.96.0.30 10.244.2.15 8080 10.96.0.30:80", "Node 8080")]
#[case::direct("10.244.1.10 10.244.2.15 8080", "web 8080 [direct]")]
#[case::service("10.244.1.10 10.244.2.15 8080 10.96.0.20:80", "web 8080 [svc/api:80]")]
#[case::hairpin("10.244.2.15 10.244.2.15 8080 10.96.0.20:80", "api 8080 [svc/api:80]")]
#[case::node_port("10.244.1.10 10.244.2.15 8080 10.0.0.4:30080", "NodePort 8080")]
#[case::host_port("203.0.113.7 10.244.2.15 8080 10.0.0.5:8000", "External 8080")]
fn addresses_become_workloads_and_services(#[case] text: &str, #[case] expected: &str) {
    assert_eq!(learn(&flow(text)), [expected]);
}

#[test]
fn an_idle_connection_belongs_to_the_pod_of_its_last_packet() {
    let mut flow = flow("10.244.1.77 10.244.2.15 8080");
    flow["idleSince"] = json!("2026-09-01T09:30:00Z");
    assert_eq!(learn(&flow), ["new 8080 [direct]"]);
    flow["idleSince"] = json!("2026-09-01T08:00:00Z");
    let run = with_recording(&flow).run(&format!("{LEARN} -o json"));
    assert_eq!(run.stdout.parse::<Value>().unwrap()["skipped"], json!({"DeletedPod": 1}), "{run}");
}

#[test]
fn traffic_without_a_pod_is_skipped() {
    let run = with_recording(&flow("203.0.113.7 10.0.0.4 22")).run(&format!("{LEARN} -o json"));
    assert_eq!(run.stdout.parse::<Value>().unwrap()["skipped"], json!({"NotSubject": 1}), "{run}");
}

#[test]
fn without_objects_nothing_is_concluded() {
    let environment = with_recording(&flow("10.244.1.10 10.244.2.15 8080"));
    environment.run_ok(LEARN);
    for verb in ["learn", "violations"] {
        let run = environment.run(&format!("{verb} --input-file node.jsonl --dir policies"));
        assert!(run.code == 2 && run.stderr.contains("add --cluster-state"), "{run}");
    }
}

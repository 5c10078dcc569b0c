//! The recorded reports of the last release's node agents.
//!
//! A `DaemonSet` is upgraded node by node, so these agents report to today's controller for a while.
//! `make test-upgrade` runs such an agent itself.

use std::fs;
use std::time::SystemTime;

use netenf_proto::netenf::v1::ReportEdgesRequest;
use netenf_testkit::compatibility::{LAST_RELEASE, missing_values, recorded};
use prost::Message as _;
use serde_json::{Value, json};

use super::Node;
use crate::agent::{Agent, account};
use crate::kubectl::Kubectl;
use crate::plane;

const FLAGS: [&str; 6] = [
    "--provider-name=node",
    "--provider-endpoint=127.0.0.1:0",
    "--provider-tls-mode=insecure",
    "--learning-subjects=all",
    "--learning-flush-interval=200ms",
    "--wnp-status-update-interval=200ms",
];

#[tokio::test(flavor = "multi_thread")]
async fn the_reports_of_a_released_node_agent_give_rules() {
    let plane = plane();
    let kubectl = Kubectl::new(plane.admin(), "default");
    create_pods(&kubectl);
    let agent = Agent::start_with(&account(&plane), "one", &FLAGS);

    replay(&agent, "node/reports.bin").await;
    agent.stop();

    let status = kubectl.get("wnpp/pod-web-egress").unwrap()["status"].take();
    assert_eq!(
        connections(&status["rules"]),
        ["db 5432/TCP x1", "db 8080/TCP x3", "dns 5353/UDP x1"]
    );
    assert_eq!(
        connections(&status["uncovered"]),
        [
            "10.244.0.1 9100/TCP x1 External",
            "db 9999/TCP x1 Unanswered",
            "u.test 443/TCP x1 External",
        ]
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn the_denials_of_a_released_enforcer_give_violations() {
    let plane = plane();
    let shop = Kubectl::in_new_namespace(plane.admin(), "shop");
    create_pods(&shop);
    let agent = Agent::start_with(&account(&plane), "one", &FLAGS);
    shop.apply(&json!({
        "apiVersion": "networkenforcer.kubewarden.io/v1alpha1", "kind": "WorkloadNetworkPolicy",
        "metadata": {"name": "db"},
        "spec": {
            "backend": "kubernetes", "mode": "protect",
            "kubernetes": {
                "podSelector": {"matchLabels": {"app": "db"}}, "policyTypes": ["Ingress"],
                "ingress": [{"from": [{"podSelector": {"matchLabels": {"app": "web"}}}]}],
            },
        },
    }));
    let status = || shop.get("wnp/db").unwrap()["status"].take();
    shop.wait("the agent knows the policy", |_| status().is_object());

    replay(&agent, "enforcer/reports.bin").await;
    shop.wait("it is a violation", |_| status()["violations"].is_array());

    let expected = json!([{"source": {"name": "dns"}, "dstPort": 8080, "action": "protect"}]);
    assert_eq!(missing_values(&expected, &status()["violations"], &[]), [""; 0]);
}

/// Sends the reports in a file as if all had happened now, and waits until they are acknowledged.
async fn replay(agent: &Agent, file: &str) {
    let bytes = fs::read(recorded(LAST_RELEASE).join(file)).unwrap();
    let (mut node, mut rest) = (Node::connect(agent).await, bytes.as_slice());
    while !rest.is_empty() {
        let mut report = ReportEdgesRequest::decode_length_delimited(&mut rest).unwrap();
        let mut times = vec![&mut report.window_start, &mut report.window_end];
        for edge in &mut report.edges {
            times.extend([&mut edge.first_seen, &mut edge.last_seen, &mut edge.idle_since]);
        }
        let now = SystemTime::now();
        for time in times.into_iter().flatten() {
            *time = now.into();
        }

        node.sequence = node.sequence.max(report.sequence);
        node.reports.send(report).await.unwrap();
    }
    node.acknowledged().await;
}

/// Creates the pods of the network namespaces in which the reports were recorded.
fn create_pods(kubectl: &Kubectl<'_>) {
    kubectl.run("wait --for=create serviceaccount/default");
    for (name, number) in [("web", 2), ("db", 3), ("dns", 4)] {
        kubectl.run(&format!("run {name} --image={name} --labels=app={name}"));
        let (ipv4, ipv6) = (format!("10.244.0.{number}"), format!("fd00:244::{number}"));
        let status = json!({"podIP": ipv4, "podIPs": [{"ip": ipv4}, {"ip": ipv6}]});
        kubectl.patch_status(&format!("pod/{name}"), &json!({"status": status}));
    }
}

/// `PEER PORT/PROTOCOL xCOUNT [REASON]` for each entry of a status, sorted.
fn connections(entries: &Value) -> Vec<String> {
    let describe = |entry: &Value| {
        let text = |pointer| entry.pointer(pointer).and_then(Value::as_str);
        let peer = ["/peer/name", "/peer/names/0", "/peer/address"].into_iter().find_map(text);
        let (port, count) = (&entry["port"], &entry["count"]);
        let [protocol, reason] =
            ["/protocol", "/reason"].map(|pointer| text(pointer).unwrap_or_default());
        format!("{} {port}/{protocol} x{count} {reason}", peer.unwrap()).trim_end().to_owned()
    };
    let mut lines: Vec<String> = entries.as_array().unwrap().iter().map(describe).collect();
    lines.sort();
    lines
}

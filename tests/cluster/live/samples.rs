//! Flows that real servers produced give the same proposals through gRPC as through a file.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use k8s_openapi::jiff::Timestamp;
use netenf_testkit::control_plane::{Client, Loan};
use netenf_testkit::goldmane::{Goldmane, WINDOW_SECONDS, Window, window_start};
use netenf_testkit::hubble::{Hubble, Options};
use netenf_testkit::log_shipper::LogShipper;
use netenf_testkit::pki::Pki;
use serde_json::{Value, json};

use super::api::{Api, GROUP, await_eq, await_that, elements};
use super::flow::with;
use super::scenario::provider;
use super::source::provider_with_tls;
use crate::agent::{Agent, account};
use crate::fault::snapshot::{differences, strip};
use crate::plane;

/// Fields that depend on the kind of the source, or on when the agent wrote.
const LEFT_OUT: [&str; 3] = ["learnedUntil", "lastNewRule", "conditions"];

/// Namespace, owner and name of pods of the samples. Their other pods are unknown to the cluster.
const WORKLOADS: [(&str, &str, &str); 11] = [
    ("bookinfo", "Deployment/details", "details-v1-79f774bdb9-m4j4k"),
    ("bookinfo", "Deployment/productpage", "productpage-v1-6b746f74dc-9rcxx"),
    ("bookinfo", "Deployment/ratings", "ratings-v1-b6994bb9-4dt5c"),
    ("bookinfo", "Deployment/reviews", "reviews-v2-7bf8c9648f-r7bs2"),
    ("default", "Deployment/client", "client"),
    ("default", "Deployment/server", "server"),
    ("default", "Deployment/waypoint", "waypoint"),
    ("shop", "DaemonSet/agent", "agent-zz9pl"),
    ("shop", "Deployment/cart", "cart-6c8d9f7b5-x2k9q"),
    ("shop", "StatefulSet/db", "db-0"),
    ("web", "Deployment/front", "front-7d9c4b8f6d-abcde"),
];

/// The samples have many namespaces, so agents run one after the other in a whole cluster.
struct Cluster {
    plane: Loan,
    api: Api,
    account: Client,
}

/// What an agent learned from a file.
struct Learned {
    /// The number of flows without those that Hubble filters.
    flows: u64,
    outcomes: Vec<String>,
    proposals: Value,
}

#[test]
fn give_the_same_proposals_as_through_a_file() {
    let Some(folder) = netenf_testkit::shared().map(|it| it.join("corpora/flows")) else { return };
    let plane = plane();
    let cluster = Cluster { api: Api::of(&plane), account: account(&plane), plane };
    for (namespace, workload, pod) in WORKLOADS {
        let (_, name) = workload.split_once('/').unwrap();
        cluster.api.ensure_namespace(namespace);
        cluster.api.create_workload(namespace, workload, pod, &json!({"app": name}));
    }
    let samples = crate::repository().join("crates/flows/tests/testdata");
    hubble_flows(&cluster, &samples.join("hubble.jsonl"));
    hubble_packets(&cluster, &netenf_testkit::testdata("hubble"));
    goldmane(&cluster, &samples.join("goldmane.jsonl"));
    ztunnel(&cluster, &folder.join("ztunnel.jsonl"));
    hubble_flows(&cluster, &folder.join("hubble-public.jsonl"));
}

fn hubble_flows(cluster: &Cluster, file: &Path) {
    let mut lines = parse(&fs::read_to_string(file).unwrap());
    // Only Relay produces states of nodes, and a node reports losses with its own name and time.
    lines.retain(|line| line.get("flow").is_some());
    // Out of order, an attempt looks unanswered if the agent writes just before its answer arrives.
    lines.sort_by_key(|line| {
        line["flow"]["time"].as_str().map(|time| time.parse::<Timestamp>().unwrap())
    });
    let hubble = Hubble::start(&Options::default()).unwrap();
    hubble.node(0).send(&lines).unwrap();
    let expected = cluster.learn_file(&lines, "kubernetes");
    cluster.compare(cluster.start(&provider("cilium", hubble.address())), &expected);
}

/// Hubble's parser makes the flows, and its command line writes the file.
fn hubble_packets(cluster: &Cluster, folder: &Path) {
    let topology = folder.join("hubble-topology.json");
    let hubble =
        Hubble::start(&Options { topology: Some(&topology), ..Options::default() }).unwrap();
    let packets = fs::read_to_string(folder.join("hubble-packets.ndjson")).unwrap();
    hubble.node(0).send_packets(&packets).unwrap();
    let output = hubble.node(0).observe().arg("--all").output().unwrap();
    let lines = parse(&String::from_utf8(output.stdout).unwrap());
    assert_eq!(lines.len(), packets.lines().count());
    let expected = cluster.learn_file(&lines, "kubernetes");
    cluster.compare(cluster.start(&provider("cilium", hubble.address())), &expected);
}

/// One window is old enough for `List`, the other comes by `Stream`.
fn goldmane(cluster: &Cluster, file: &Path) {
    let samples = parse(&fs::read_to_string(file).unwrap());
    let pki = Pki::create().unwrap();
    let goldmane = Goldmane::start(&pki).unwrap();
    let mut lines = Vec::new();
    for start in [window_start(-40), window_start(-2)] {
        goldmane.roll_over(&Window::new(start, &samples).unwrap());
        let times = json!({"flow": {"start_time": start, "end_time": start + WINDOW_SECONDS}});
        lines.extend(samples.iter().map(|sample| with(sample.clone(), &times)));
    }
    let expected = cluster.learn_file(&lines, "kubernetes");
    let arguments = provider_with_tls("calico", &goldmane.address(), &pki.client());
    cluster.compare(cluster.start(&arguments), &expected);
}

fn ztunnel(cluster: &Cluster, file: &Path) {
    let samples = parse(&fs::read_to_string(file).unwrap());
    let lines: Vec<&str> = samples.iter().map(|it| it["line"].as_str().unwrap()).collect();
    let expected = cluster.learn_file(&parse(&lines.join("\n")), "istio");
    let pki = Pki::create().unwrap();
    let agent = cluster.start(&provider_with_tls("istio", "127.0.0.1:0", &pki.server()));
    let shipper = LogShipper::start(&agent.address("otlp"), Some(&pki.client())).unwrap();
    shipper.write(&lines).unwrap();
    cluster.compare(agent, &expected);
}

// === impl Cluster ===

impl Cluster {
    fn start(&self, arguments: &[String]) -> Agent {
        let mut all = vec!["--learning-flush-interval=200ms", "--learning-subjects=all"];
        all.push("--learning-exclude-namespaces=netenf");
        all.extend(arguments.iter().map(String::as_str));
        Agent::start_with(&self.account, "one", &all)
    }

    fn learn_file(&self, lines: &[Value], backend: &str) -> Learned {
        let text: String = lines.iter().map(|line| format!("{line}\n")).collect();
        let names = text.split("namespace\":\"").skip(1).filter_map(|it| it.split('"').next());
        for name in names.filter(|name| name.len() > 1).collect::<BTreeSet<_>>() {
            self.api.ensure_namespace(name);
        }
        let file = self.plane.folder().join("samples.jsonl");
        fs::write(&file, text).unwrap();
        let mut arguments = provider("replay", file.to_str().unwrap());
        arguments.push(format!("--backend={backend}"));
        let agent = self.start(&arguments);
        await_that("the file is learned", || agent.has_ended());
        let filtered = lines.iter().filter(|line| is_filtered(&line["flow"])).count();
        let flows = agent.metric("flows_received").unwrap() - filtered as u64;
        let learned =
            Learned { flows, outcomes: outcomes(&agent), proposals: self.take_proposals(agent) };
        assert!(learned.proposals.to_string().contains("observed"), "{:?}", learned.outcomes);
        learned
    }

    #[track_caller]
    fn compare(&self, agent: Agent, expected: &Learned) {
        await_eq(|| agent.metric("flows_received"), &Some(expected.flows));
        // The latest attempts wait for their answers.
        await_eq(|| outcomes(&agent), &expected.outcomes);
        let differences = differences("", &self.take_proposals(agent), &expected.proposals);
        assert!(differences.is_empty(), "{differences:#?}");
    }

    /// Stops the agent, returns its proposals by name, and deletes all that it stored.
    fn take_proposals(&self, agent: Agent) -> Value {
        await_that("everything is written", || agent.is_idle());
        agent.stop();
        let mut list = self.api.get(&format!("{GROUP}/workloadnetworkpolicyproposals"));
        strip(&mut list, &LEFT_OUT);
        self.api.delete_learned();
        let entry = |it: &Value| {
            let name = format!("{}/{}", it["metadata"]["namespace"], it["metadata"]["name"]);
            (name, json!({"spec": it["spec"], "status": it["status"]}))
        };
        elements(&list["items"]).map(entry).collect()
    }
}

/// Whether it is a socket event or a health check of Cilium.
fn is_filtered(flow: &Value) -> bool {
    flow["Type"] == "SOCK"
        || flow["source"]["identity"] == 4
        || flow["destination"]["identity"] == 4
}

/// The numbers of flows that were not skipped, by outcome.
fn outcomes(agent: &Agent) -> Vec<String> {
    let mut lines = agent.lines("netenf_flows");
    lines.retain(|it| !it.contains("Skipped") && !it.ends_with(" 0"));
    let without_source = |line: &String| line.split_once(',').unwrap().1.to_owned();
    let mut lines: Vec<String> = lines.iter().map(without_source).collect();
    lines.sort();
    lines
}

fn parse(text: &str) -> Vec<Value> {
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

//! The recordings of a real Calico and a real Istio (`tests/testdata/real`), replayed through the agent.

use std::collections::{BTreeMap, HashMap};
use std::process::Command;

use netenf_testkit::command::run;
use netenf_testkit::control_plane::Loan;
use netenf_testkit::goldmane::{Goldmane, Window, window_start};
use netenf_testkit::log_shipper::LogShipper;
use netenf_testkit::pki::Pki;
use serde_json::{Value, json};

use super::api::{Api, await_eq, await_that, elements};
use super::flow::time;
use super::source::provider_with_tls;
use crate::agent::{Agent, account};
use crate::kubectl::Kubectl;

/// The kinds that are created, with owners before what they own.
const KINDS: [&str; 6] =
    ["Namespace", "Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "Pod"];

/// A cluster with the recorded workloads, and its agent.
struct Replay {
    agent: Agent,
    plane: Loan,
}

#[test]
fn calico_gives_rules_violations_and_a_gap_for_its_restart() {
    let pki = Pki::create().unwrap();
    let goldmane = Goldmane::start(&pki).unwrap();
    for (start, flows) in (-30..).zip(windows("calico/flows")) {
        goldmane.roll_over(&Window::new(window_start(start), &flows).unwrap());
    }
    let replay = Replay::start(
        crate::plane(),
        "calico",
        &provider_with_tls("calico", &goldmane.address(), &pki.client()),
    );
    // The recorded pod lacks the state of its container.
    let start_calico = |seconds| {
        let status = json!({"containerStatuses": [{"name": "calico-node", "state": {"running": {"startedAt": time(seconds)}}}]});
        Api::of(&replay.plane)
            .set_status("/api/v1/namespaces/calico-system/pods/calico-node-4z5rh", &status);
    };
    start_calico(-3600);
    let expected = [
        "allow <- shop/deployment/consumer 5672/TCP 1 time",
        "uncovered <- other/deployment/stranger 9999/TCP",
    ];
    let diff = replay.await_output("diff -n shop", &expected);
    assert!(!diff.contains("allow <- other/"), "{diff}");

    // The label sets the mode directly, whatever is undecided.
    Kubectl::new(replay.plane.admin(), "shop")
        .run("label wnpp/statefulset-db-ingress networkenforcer.kubewarden.io/promote=protect");
    replay.await_output("get statefulset-db-ingress -n shop", &[" protect "]);
    goldmane.roll_over(&Window::new(window_start(1), &windows("calico/denied").concat()).unwrap());
    replay.await_output(
        "violations -n shop",
        &["7001/TCP ingress protect no-rule", "7002/TCP ingress protect no-rule"],
    );
    start_calico(0);
    goldmane.roll_over(&Window::new(window_start(2), &windows("calico/flows").concat()).unwrap());
    replay.await_output("status -n shop", &["gaps 1", "node-1"]);
}

#[test]
fn istio_gives_rules_and_its_totals_outlast_the_workloads() {
    let pki = Pki::create().unwrap();
    let replay = Replay::start(
        crate::plane_with_istio(),
        "istio",
        &provider_with_tls("istio", "127.0.0.1:0", &pki.server()),
    );
    let shipper = LogShipper::start(&replay.agent.address("otlp"), Some(&pki.client())).unwrap();
    let log = read("istio/flows");
    let lines: Vec<&str> =
        log.lines().filter_map(|line| Some(line.split_once(" stdout F ")?.1)).collect();
    // The chart's Fluent Bit leaves out the configuration that ztunnel prints.
    shipper.write(&lines.iter().filter(|line| line.starts_with('{')).collect::<Vec<_>>()).unwrap();
    let expected = [
        "allow <- cluster.local/ns/shop/sa/site 8080",
        "allow <- cluster.local/ns/ops/sa/reports 5432/TCP 1 time",
        "server is outside the mesh",
    ];
    replay.await_output("diff -A", &expected);

    let total = |name: &str| {
        replay.output("status -A -o json").parse::<Value>().unwrap()[name].as_u64().unwrap()
    };
    let learned = total("learned");
    replay
        .plane
        .admin()
        .kubectl(&["delete", "-n=shop", "deploy,sts,rs,pods", "--all", "--force"])
        .unwrap();
    let received = total("received");
    shipper.write(&[lines[lines.len() - 1].replace(":35662", ":35663")]).unwrap();
    await_that("the totals are computed again", || total("received") > received);
    assert!(total("learned") >= learned, "{} of {learned}", total("learned"));
    assert_eq!(total("errors"), 0);
}

impl Replay {
    fn start(plane: Loan, network: &str, provider: &[String]) -> Self {
        let account = account(&plane);
        create_objects(&Api::of(&plane), &read(&format!("{network}/state")).parse().unwrap());
        let mut arguments =
            vec!["--learning-flush-interval=200ms", "--wnp-status-update-interval=300ms"];
        arguments.extend(provider.iter().map(String::as_str));
        Self { agent: Agent::start_with(&account, "one", &arguments), plane }
    }

    /// The output of the plugin, with single spaces.
    fn output(&self, words: &str) -> String {
        let output = self
            .plane
            .admin()
            .plugin(&format!("{words} --direct={}", self.agent.address("grpc")))
            .output()
            .unwrap();
        String::from_utf8_lossy(&output.stdout).split_whitespace().collect::<Vec<_>>().join(" ")
    }

    #[track_caller]
    fn await_output(&self, words: &str, parts: &[&str]) -> String {
        let incomplete = || {
            Some(self.output(words)).filter(|text| parts.iter().any(|part| !text.contains(part)))
        };
        await_eq(incomplete, &None);
        self.output(words)
    }
}

/// Creates the objects of a list, except for those of other kinds and what they own.
fn create_objects(api: &Api, list: &Value) {
    let mut uids: HashMap<&Value, Value> = HashMap::new();
    for (kind, object) in KINDS.iter().flat_map(|kind| {
        elements(&list["items"])
            .filter(move |object| object["kind"] == *kind)
            .map(move |object| (kind, object))
    }) {
        let text = |field: &str| object["metadata"][field].as_str().unwrap_or_default();
        let group = if object["apiVersion"] == "v1" { "/api/v1" } else { "/apis/apps/v1" };
        let scope = if *kind == "Namespace" {
            String::new()
        } else {
            format!("/namespaces/{}", text("namespace"))
        };
        let collection = format!("{group}{scope}/{}s", kind.to_lowercase());
        let path = format!("{collection}/{}", text("name"));
        let mut copy = object.clone();
        copy["metadata"]["resourceVersion"] = Value::Null;
        if let Some(owner) = copy.pointer_mut("/metadata/ownerReferences/0/uid") {
            let Some(uid) = uids.get(&*owner) else { continue };
            *owner = uid.clone();
        }
        let account = object["spec"]["serviceAccountName"]
            .as_str()
            .map(|name| api.get(&format!("/api/v1{scope}/serviceaccounts/{name}")));
        if account == Some(Value::Null) {
            api.create(
                &format!("/api/v1{scope}/serviceaccounts"),
                &json!({"metadata": {"name": object["spec"]["serviceAccountName"]}}),
            );
        }
        if !api.get(&path).is_null() {
            continue;
        }
        uids.insert(
            &object["metadata"]["uid"],
            api.create(&collection, &copy)["metadata"]["uid"].take(),
        );
        match *kind {
            "Namespace" => api.ensure_namespace(text("name")),
            "Pod" => api.set_status(&path, &object["status"]),
            _ => {}
        }
    }
}

/// The flows of each of Goldmane's windows, the oldest first.
fn windows(name: &str) -> Vec<Vec<Value>> {
    let mut windows: BTreeMap<String, Vec<Value>> = BTreeMap::new();
    for flow in read(name).lines().map(|line| line.parse::<Value>().unwrap()) {
        windows.entry(flow["flow"]["startTime"].to_string()).or_default().push(flow);
    }
    windows.into_values().collect()
}

fn read(name: &str) -> String {
    run(Command::new("gzip").arg("-dc").arg(netenf_testkit::testdata(&format!("real/{name}.gz"))))
        .unwrap()
}

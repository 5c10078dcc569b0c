//! Records what the agent of a release writes to a cluster, for `tests/compat`.
//!
//! tests/README.md says how to run it. The agent and its custom resource definitions are those of
//! the release; the flows are the same for all releases.

use std::fs;
use std::path::Path;
use std::process::Command;

use k8s_openapi::jiff::{Timestamp, ToSpan as _};
use netenf_testkit::command::run;
use netenf_testkit::compatibility::Release;
use netenf_testkit::control_plane::Client;
use serde_json::{Value, json};

use super::revisions::{EXPIRED, NAMESPACE, WAITING};
use super::{NAMESPACES, RECORDING, create_workloads, dns_query};
use crate::agent::{Agent, account};
use crate::feed::Feed;
use crate::kubectl::Kubectl;
use crate::plane;

/// An agent of the release, and the flows that it received.
struct Recorder<'a> {
    shop: Kubectl<'a>,
    monitoring: Kubectl<'a>,
    feed: Feed,
    agent: Agent,
    lines: String,
}

#[test]
#[ignore = "writes the files of a new release"]
fn record_a_release() {
    let release = Release::from_environment().expect("NETENF_TEST_RELEASE names a checkout");
    let folder = release.recorded().join("cluster");
    fs::create_dir_all(folder.join("crds")).unwrap();
    for entry in fs::read_dir(release.checkout.join("crds")).unwrap() {
        let path = entry.unwrap().path();
        fs::copy(&path, folder.join("crds").join(path.file_name().unwrap())).unwrap();
    }
    fs::copy(release.checkout.join("agent/rbac.yaml"), folder.join("rbac.yaml")).unwrap();

    let plane = plane();
    let account = account(&plane);
    create_workloads(plane.admin());
    let [shop, monitoring] = NAMESPACES.map(|namespace| Kubectl::new(plane.admin(), namespace));
    let feed = Feed::new(&account, "flows");
    let agent = feed.start(&account, "released");
    let mut recorder = Recorder { shop, monitoring, feed, agent, lines: String::new() };
    recorder.learn();
    recorder.edit_proposals();
    recorder.promote();
    recorder.acknowledge_violations();
    recorder.connect("shop/web > shop/api:8080");
    recorder.wait();
    recorder.agent.stop();
    fs::write(folder.join("flows.jsonl"), recorder.lines).unwrap();
    save(plane.admin(), &recorder.feed, &folder);

    let feed = Feed::new(&account, "more-flows");
    let agent = feed.start(&account, "released");
    record_revisions(&release, plane.admin(), &feed, agent);
}

/// Promotes, allows and protects with the plugin of the release, and saves the objects.
fn record_revisions(release: &Release, client: &Client, feed: &Feed, agent: Agent) {
    let stock = Kubectl::in_new_namespace(client, NAMESPACE);
    let plugin = |words: &str| {
        let mut command = Command::new(release.program("kubectl-netenf"));
        command.args(words.split(' ')).args(["-n", NAMESPACE]).env_clear();
        run(command.env("KUBECONFIG", client.kubeconfig())).unwrap()
    };
    feed.connect("stock/web > stock/db:5432");
    feed.wait(&agent);
    plugin("promote --all");
    feed.connect("stock/web > stock/db:6432");
    stock.wait("it is a violation", |_| plugin("violations -o name").lines().count() == 2);
    for violation in plugin("violations -o name").lines() {
        plugin(&format!("allow {violation}"));
    }
    for (name, limit) in [(WAITING, "876000h"), (EXPIRED, "20s")] {
        plugin(&format!(
            "promote {name} --protect --accept window,new-rules,dns --revert-after {limit}"
        ));
    }
    agent.stop();
    let folder = release.recorded().join("cluster");
    let objects = stock.run("get wnp,networkpolicies,wnpr --output=yaml");
    fs::write(folder.join("revisions.yaml"), objects).unwrap();
    fs::write(folder.join("history.json"), plugin(&format!("history {WAITING} -o json"))).unwrap();
}

/// Writes the objects as kubectl prints them.
fn save(client: &Client, feed: &Feed, folder: &Path) {
    let objects = ["get", "wnpp,wnp,networkpolicies", "--all-namespaces", "--output=yaml"];
    fs::write(folder.join("objects.yaml"), client.kubectl(&objects).unwrap()).unwrap();
    let own = "--field-selector=metadata.name!=kube-root-ca.crt";
    let own = ["get", "leases,configmaps", "--namespace=netenf", "--output=yaml", own];
    let path = feed.path().to_str().unwrap();
    let own = client.kubectl(&own).unwrap().replace(path, RECORDING);
    fs::write(folder.join("agent.yaml"), own).unwrap();
}

/// The proposed rules, or those of a policy.
fn rules(kubectl: &Kubectl<'_>, object: &str, direction: &str) -> Value {
    kubectl.get(object).unwrap()["spec"]["kubernetes"][direction].clone()
}

// === impl Recorder ===

impl Recorder<'_> {
    fn learn(&mut self) {
        // After a restart, the agent reads the flows of the last seconds again, but no older ones.
        let earlier = (Timestamp::now() - 1.minute()).to_string();
        for connection in ["shop/web > shop/api:8080", "shop/api > shop/db:5432"] {
            let mut flow = self.feed.flow(connection);
            flow["time"] = json!(earlier);
            self.send(&flow);
        }
        for connection in [
            "shop/web > shop/api:8080",
            "shop/web > shop/cache:6379",
            "shop/web > shop/Cluster/pg:5432",
            "shop/web > 203.0.113.7:443",
            "shop/api > shop/db:5432",
            "shop/api > shop/db:5432",
            "shop/api > shop/cache:6379",
            "shop/api > 203.0.113.8:443",
            "monitoring/StatefulSet/prometheus > shop/web:9090",
            "monitoring/StatefulSet/prometheus > shop/api:9090",
            "monitoring/StatefulSet/prometheus > shop/db:9187",
            "monitoring/StatefulSet/prometheus > shop/Cluster/pg:8008",
            "monitoring/StatefulSet/prometheus > shop/Cluster/pg:9188",
            "198.51.100.4 > shop/web:80",
        ] {
            self.connect(connection);
        }
        for source in ["shop/web", "shop/api", "monitoring/StatefulSet/prometheus"] {
            self.send(&dns_query(&self.feed, source));
        }
        self.wait();
    }

    /// A person removes a rule of two proposals, and adds one by hand. The next flows of the
    /// removed rules do not restore them.
    fn edit_proposals(&mut self) {
        let (db, prometheus) = ("wnpp/deployment-db-ingress", "wnpp/statefulset-prometheus-egress");
        let mut ingress = rules(&self.shop, db, "ingress");
        ingress.as_array_mut().unwrap().retain(|rule| rule["ports"][0]["port"] != 9187);
        self.shop.patch(db, &json!({"spec": {"kubernetes": {"ingress": ingress}}}));
        let mut egress = rules(&self.monitoring, prometheus, "egress");
        for rule in egress.as_array_mut().unwrap() {
            rule["ports"].as_array_mut().unwrap().retain(|port| port["port"] != 9188);
        }
        egress.as_array_mut().unwrap().push(json!({
            "to": [{"ipBlock": {"cidr": "192.0.2.0/24"}}],
            "ports": [{"protocol": "TCP", "port": 9100}],
        }));
        self.monitoring.patch(prometheus, &json!({"spec": {"kubernetes": {"egress": egress}}}));
        for connection in ["shop/db:9187", "shop/Cluster/pg:9188", "shop/cache:9121"] {
            self.connect(&format!("monitoring/StatefulSet/prometheus > {connection}"));
        }
        self.wait();
        for (kubectl, object) in [(&self.shop, db), (&self.monitoring, prometheus)] {
            kubectl.wait("the removed rule is remembered", |it| {
                let rules = it.get(object).unwrap()["status"]["rules"].as_array().unwrap().clone();
                rules.iter().any(|rule| rule["refused"] == true)
            });
        }
    }

    fn promote(&self) {
        let modes = [("deployment-web-egress", "protect"), ("deployment-api-egress", "monitor")];
        for (name, mode) in modes {
            let label = format!("networkenforcer.kubewarden.io/promote={mode}");
            self.shop.run(&format!("label wnpp/{name} {label}"));
            self.shop.wait_for_condition(&format!("wnp/{name}"), "Ready", "True", "Valid");
            self.shop
                .wait("the proposal is deleted", |it| it.get(&format!("wnpp/{name}")).is_none());
        }
        self.shop.wait("the policy is enforced", |it| {
            it.get("networkpolicy/deployment-web-egress").is_some()
        });
    }

    /// Each policy gets two violations. The one with two connections is acknowledged.
    fn acknowledge_violations(&mut self) {
        self.deny("shop/web > shop/db:6432");
        self.connect("shop/api > 203.0.113.9:443");
        for _ in 0..2 {
            self.deny("shop/web > 203.0.113.9:443");
            self.connect("shop/api > shop/web:5432");
        }
        for policy in ["wnp/deployment-web-egress", "wnp/deployment-api-egress"] {
            let status = || self.shop.get(policy).unwrap()["status"].clone();
            self.shop.wait("the violations are counted", |_| status()["violationCount"] == 3);
            let violations = status()["violations"].as_array().unwrap().clone();
            let known = violations.iter().find(|it| it["count"] == 2).unwrap();
            let id = known["id"].as_str().unwrap();
            let annotation = format!("networkenforcer.kubewarden.io/acknowledge-{id}");
            self.shop.run(&format!("annotate {policy} {annotation}=known"));
            self.shop.wait("it is acknowledged", |_| status()["activeViolationCount"] == 1);
        }
    }

    fn connect(&mut self, flow: &str) {
        self.send(&self.feed.flow(flow));
    }

    fn deny(&mut self, flow: &str) {
        self.send(&self.feed.denied(flow));
    }

    fn send(&mut self, flow: &Value) {
        self.lines += &format!("{}\n", Feed::line(flow));
        self.feed.send(flow);
    }

    fn wait(&self) {
        self.feed.wait(&self.agent);
    }
}

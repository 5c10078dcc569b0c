//! The addresses of pods from the node's `/proc`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use netenf_testkit::background::Background;
use rstest::rstest;
use serde_json::{Value, json};

use super::cluster::{Cluster, PODS, WEB_TO_DB};
use crate::namespace::Namespace;
use crate::node::{Node, SERVICE};
use crate::wait;

const FLAGS: &str = "--proc-root=/proc --new-pod-timeout=1h";

/// A process in the cgroup of a pod, which ends before the cgroup is removed.
struct Sandbox {
    _process: Background,
    cgroup: Cgroup,
}

struct Cgroup(PathBuf);

impl Sandbox {
    fn start(cluster: &Cluster, name: &str, network: &Namespace) -> Self {
        let roots = ["/sys/fs/cgroup", "/sys/fs/cgroup/pids"].map(Path::new);
        let root = roots.into_iter().find(|root| root.join("cgroup.procs").exists()).unwrap();
        Self::start_below(root, cluster, name, network)
    }

    fn start_below(parent: &Path, cluster: &Cluster, name: &str, network: &Namespace) -> Self {
        let pod = cluster.request("GET", &format!("{PODS}/{name}"), &Value::Null);
        let cgroup = Cgroup(
            parent.join(format!("netenf-test-pod{}", pod["metadata"]["uid"].as_str().unwrap())),
        );
        fs::create_dir(&cgroup.0).unwrap();
        let mut command = Command::new("sleep");
        command.arg("1h");
        let process = network.enter(|| Background::start(command));
        fs::write(cgroup.0.join("cgroup.procs"), process.id().to_string()).unwrap();
        Self { _process: process, cgroup }
    }
}

impl Drop for Cgroup {
    fn drop(&mut self) {
        let _ = fs::remove_dir(&self.0);
    }
}

fn restart_pods(cluster: &Cluster, names: &[&str]) {
    for name in names {
        cluster.delete_pod(name);
        cluster.schedule_pod(name);
    }
}

#[rstest]
fn starting_pods_get_opposite_verdicts_without_the_api_server(
    #[values(true, false)] has_ranges: bool,
) {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, dns, .. } = &cluster.node;
    if !has_ranges {
        cluster.request("DELETE", "/api/v1/nodes/node-1", &Value::Null);
        cluster.request("POST", "/api/v1/nodes", &json!({"metadata": {"name": "node-1"}}));
    }
    restart_pods(&cluster, &["web", "dns"]);
    cluster.set_policy("db", WEB_TO_DB);
    cluster.set_policy("dns", "{podSelector: {matchLabels: {app: dns}}, policyTypes: [Egress]}");
    let agent = cluster.start_agent(FLAGS);
    let _pods =
        [("web", web), ("dns", dns)].map(|(name, network)| Sandbox::start(&cluster, name, network));
    wait("both pods are found", || agent.metric("selected_addresses") == 4);
    for address in [SERVICE, "[fd00:244::3]:8080", "192.0.2.2:443"] {
        assert_eq!(
            [web, dns].map(|client| agent.allows(client, address)),
            [true, false],
            "{address}"
        );
    }
}

/// As in an IPv6 cluster of EKS.
#[test]
fn a_second_address_gets_the_policies_of_its_pod() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { host, web, .. } = &cluster.node;
    host.shell(&format!("ip link add second up type veth peer v4if0 netns {}; ip address add 198.51.100.1/24 dev second", web.path()));
    web.shell("ip link set v4if0 up; ip address add 198.51.100.2/24 dev v4if0");
    let _pod = Sandbox::start(&cluster, "web", web);
    cluster.set_policy(
        "web",
        "{podSelector: {matchLabels: {app: web}}, egress: [{ports: [{port: 443}]}]}",
    );
    let agent = cluster.start_agent(FLAGS);
    assert_eq!(
        ["198.51.100.1:443", "198.51.100.1:80"].map(|address| agent.allows(web, address)),
        [true, false]
    );
}

#[test]
fn a_pod_gets_neither_the_identity_nor_the_address_of_another() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { db, dns, .. } = &cluster.node;
    restart_pods(&cluster, &["web", "dns"]);
    // The addresses of a neighbor of the node, of a host behind it, and of the node itself.
    dns.shell(
        "for address in 192.0.2.2 203.0.113.7 192.0.2.1; do ip address add $address dev lo; done",
    );
    let pod = Sandbox::start(&cluster, "dns", dns);
    let _forged = Sandbox::start_below(&pod.cgroup.0, &cluster, "web", dns);
    cluster.set_policy("db", WEB_TO_DB);
    cluster.set_policy("dns", "{podSelector: {matchLabels: {app: dns}}}");
    let agent = cluster.start_agent(FLAGS);
    assert_eq!(agent.metric("selected_addresses"), 4);
    assert!(!agent.allows(dns, SERVICE) && agent.allows(db, "192.0.2.2:443"));
}

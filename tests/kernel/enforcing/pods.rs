//! Which pod an address and a named port belong to.

use serde_json::json;

use super::cluster::{Cluster, PODS, WEB_TO_DB};
use crate::node::{Node, SERVICE};

#[test]
fn a_pod_on_the_hosts_network_is_neither_selected_nor_a_peer() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { host, web, outside, .. } = &cluster.node;
    let containers = json!([{"name": "main", "image": "main"}]);
    let spec = json!({"nodeName": "node-1", "hostNetwork": true, "containers": containers});
    cluster.request("POST", PODS, &json!({"metadata": {"name": "host"}, "spec": spec}));
    let status = json!({"phase": "Running", "podIP": "192.0.2.1", "podIPs": [{"ip": "192.0.2.1"}]});
    cluster.request("PATCH", &format!("{PODS}/host/status"), &json!({"status": status}));
    let rules = "ingress: [{from: [{podSelector: {}}]}], egress: [{to: [{podSelector: {}}]}]";
    cluster.set_policy("all", &format!("{{podSelector: {{}}, {rules}}}"));
    let agent = cluster.start_agent("--fail-open=false");
    assert!(agent.allows(outside, "192.0.2.1:22") && agent.allows(host, "192.0.2.2:443"));
    assert!(agent.allows(web, SERVICE) && !agent.allows(web, "192.0.2.1:22"));
}

#[test]
fn the_address_of_a_finished_pod_passes_nothing_on_to_the_next_pod() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, .. } = &cluster.node;
    cluster.set_policy("db", WEB_TO_DB);
    let agent = cluster.start_agent("");
    let verdicts = || [SERVICE, "[fd00:244::3]:8080"].map(|address| agent.allows(web, address));
    assert_eq!(verdicts(), [true, true]);
    let finished = json!({"status": {"phase": "Succeeded"}});
    agent.await_update(|| drop(cluster.request("PATCH", &format!("{PODS}/web/status"), &finished)));
    cluster.schedule_pod("next");
    cluster.set_address("next", 2);
    assert_eq!(verdicts(), [false, false]);

    cluster.label_pod("next", &json!({"app": "web"}));
    crate::wait("both families follow the new pod", || verdicts() == [true, true]);
}

#[test]
fn a_named_port_is_that_of_the_destination_and_without_one_matches_nothing() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, .. } = &cluster.node;
    cluster.delete_pod("db");
    let ports = json!([{"name": "sql", "containerPort": 8080}]);
    let spec = json!({"nodeName": "node-1", "containers": [{"name": "main", "image": "db", "ports": ports}]});
    cluster.request("POST", PODS, &json!({"metadata": {"name": "db"}, "spec": spec}));
    cluster.set_address("db", 3);
    let subject = "podSelector: {matchLabels: {app: web}}, policyTypes: [Egress]";
    cluster.set_policy("web", &format!("{{{subject}, egress: [{{ports: [{{port: sql}}]}}]}}"));
    let agent = cluster.start_agent("");
    let addresses = [SERVICE, "10.244.0.3:8081", "10.244.0.4:8080", "192.0.2.2:8080"];
    assert_eq!(addresses.map(|address| agent.allows(web, address)), [true, false, false, false]);
}

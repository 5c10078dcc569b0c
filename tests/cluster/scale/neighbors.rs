//! The agent's memory while it tells a namespace about the policies of its neighbors.

use netenf_api::connection_table::NEIGHBORS;
use netenf_testkit::control_plane::{Client, Options};
use netenf_testkit::deadline::wait_for;
use serde_json::{Value, json};

use super::LONG;
use super::usage::Usage;
use crate::agent::{Agent, account};
use crate::new_plane;

const SERVERS: usize = 60;

/// The rules of each server's policy. Decompressed together, the policies take about 80 MB.
const RULES: usize = 1000;

#[test]
#[ignore = "slow; `make test-all` runs it"]
fn the_policies_of_neighbors_are_not_all_in_memory_at_once() {
    let plane = new_plane(Options::default());
    let admin = plane.admin();
    for namespace in ["servers", "shop"] {
        admin.kubectl(&["create", "namespace", namespace]).unwrap();
    }
    let mut rules = vec![rule_for("other", "client"); RULES];
    rules.push(rule_for("shop", "web"));
    let names = (0..SERVERS).map(|number| format!("server-{number}"));
    let servers = names.flat_map(|name| [deployment(&name), policy(&name, &rules)]);
    create(admin, "servers", servers.collect());

    let agent = Agent::start(&account(&plane), "one");
    wait_until_told(admin, "servers");
    wait_for(LONG, "the agent is idle", || Ok(agent.is_idle().then_some(()))).unwrap();
    let before = Usage::of(agent.id()).peak;

    // Only a namespace with a policy or proposal is told about its neighbors.
    create(admin, "shop", vec![deployment("web"), policy("web", &[])]);
    wait_until_told(admin, "shop");

    let growth = Usage::of(agent.id()).peak - before;
    assert!(growth < 30.0, "the peak has grown by {growth:.0} MB, from {before:.0} MB");
}

fn wait_until_told(admin: &Client, namespace: &str) {
    let get = ["get", "connectiontable", NEIGHBORS, "-n", namespace];
    wait_for(LONG, "the neighbors are written", || Ok(admin.kubectl(&get).ok())).unwrap();
}

fn create(admin: &Client, namespace: &str, items: Vec<Value>) {
    let list = json!({"apiVersion": "v1", "kind": "List", "items": Value::Array(items)});
    let arguments = ["create", "--validate=false", "-n", namespace, "-f", "-"];
    admin.kubectl_with_input(&list.to_string(), &arguments).unwrap();
}

fn deployment(name: &str) -> Value {
    let labels = json!({"app": name});
    let pod = json!({"containers": [{"name": "main", "image": "example.com/main:1"}]});
    json!({
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name},
        "spec": {
            "replicas": 0,
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": pod},
        },
    })
}

fn policy(name: &str, rules: &[Value]) -> Value {
    let pods = json!({"matchLabels": {"app": name}});
    json!({
        "apiVersion": "networkenforcer.kubewarden.io/v1alpha1", "kind": "WorkloadNetworkPolicy",
        "metadata": {"name": format!("deployment-{name}-ingress")},
        "spec": {
            "backend": "kubernetes", "mode": "monitor", "direction": "Ingress",
            "targetRef": {"kind": "Deployment", "name": name},
            "kubernetes": {"podSelector": pods, "policyTypes": ["Ingress"], "ingress": rules},
        },
    })
}

fn rule_for(namespace: &str, app: &str) -> Value {
    json!({"from": [{
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": namespace}},
        "podSelector": {"matchLabels": {"app": app}},
    }]})
}

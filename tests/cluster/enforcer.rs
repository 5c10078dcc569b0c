//! The condition `Enforced` while network plugins are installed and removed.

use serde_json::{Value, json};

use crate::agent::{Agent, account};
use crate::kubectl::Kubectl;
use crate::objects::policy;
use crate::plane;

/// The `DaemonSet` of a network plugin, which uses the host network.
pub(crate) fn plugin(name: &str) -> Value {
    json!({
        "apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": name},
        "spec": {
            "selector": {"matchLabels": {"k8s-app": name}},
            "template": {
                "metadata": {"labels": {"k8s-app": name}},
                "spec": {"hostNetwork": true, "containers": [{"name": "agent", "image": "example.com/agent:1"}]},
            },
        },
    })
}

/// A policy in protect mode shows whether a network plugin enforces its native policy.
#[test]
fn a_policy_shows_whether_a_network_plugin_enforces_it() {
    let plane = plane();
    let _agent = Agent::start(&account(&plane), "one");
    let kubectl = Kubectl::in_new_namespace(plane.admin(), "shop");
    let system = Kubectl::new(plane.admin(), "kube-system");
    let resource = "wnp/deployment-web-egress";
    kubectl.apply(&policy("deployment-web-egress", "protect"));
    kubectl.wait_for_condition(resource, "Enforced", "Unknown", "EnforcerUnknown");

    // Not a network plugin: it has the name of one, but no host network.
    let mut other = plugin("cilium");
    other["spec"]["template"]["spec"]["hostNetwork"] = json!(false);
    kubectl.apply(&other);
    system.apply(&plugin("kube-flannel-ds"));
    kubectl.wait_for_condition(resource, "Enforced", "False", "NoEnforcer");
    let condition = kubectl.condition(resource, "Enforced").unwrap();
    assert!(
        condition["message"].as_str().unwrap().contains("flannel enforces no policies"),
        "{condition}"
    );

    system.apply(&plugin("cilium"));
    kubectl.wait_for_condition(resource, "Enforced", "True", "Protecting");
    let condition = kubectl.condition(resource, "Enforced").unwrap();
    assert!(condition["message"].as_str().unwrap().starts_with("Cilium enforces"), "{condition}");
    system.run("delete daemonset/cilium");
    kubectl.wait_for_condition(resource, "Enforced", "False", "NoEnforcer");
    kubectl.wait("the Events are published", |it| {
        let events = it.events();
        ["Warning EnforcerUnknown", "Warning NoEnforcer", "Normal Protecting"]
            .iter()
            .all(|event| events.contains(event))
    });
}

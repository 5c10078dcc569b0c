//! Policies in protect mode while the cluster changes.

use serde_json::{Value, json};

use crate::kubectl::Kubectl;
use crate::namespace::{Environment, NAME, NATIVE, Namespace, POLICY};
use crate::objects::policy;

fn api_server(addresses: &[&str]) -> Value {
    json!({
        "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4",
        "metadata": {"name": "kubernetes", "labels": {"kubernetes.io/service-name": "kubernetes"}},
        "endpoints": addresses.iter().map(|address| json!({"addresses": [address]})).collect::<Vec<_>>(),
        "ports": [{"name": "https", "port": 443}],
    })
}

fn deployment(name: &str, app: &str) -> Value {
    let labels = json!({"app": app});
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [{"name": "main", "image": "x"}]}});
    json!({
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name},
        "spec": {"selector": {"matchLabels": labels}, "template": template},
    })
}

/// The address blocks in the egress rules of the native policy.
fn blocks(kubectl: &Kubectl<'_>) -> String {
    let words = format!("get {NATIVE} --ignore-not-found -o jsonpath={{..cidr}}");
    kubectl.run(&words)
}

#[test]
fn rules_for_the_api_server_follow_its_endpoints() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let default = Kubectl::new(plane.admin(), "default");
    let evidence = json!([{
        "peer": {"kind": "ApiServer", "address": "192.0.2.1"}, "port": 443, "protocol": "TCP",
        "provenance": "infrastructure",
    }]);
    let mut written = policy(NAME, "protect");
    written["spec"]["kubernetes"]["egress"] = json!([{"to": [{"ipBlock": {"cidr": "192.0.2.1/32"}}], "ports": [{"port": 443, "protocol": "TCP"}]}]);
    default.apply(&api_server(&["192.0.2.1"]));
    shop.kubectl.apply(&written);
    shop.kubectl.patch_status(POLICY, &json!({"status": {"rules": evidence}}));
    shop.kubectl.wait("the policy is enforced", |kubectl| blocks(kubectl) == "192.0.2.1/32");

    default.apply(&api_server(&["192.0.2.7", "192.0.2.8"]));
    shop.kubectl.wait("the rules moved", |kubectl| blocks(kubectl) == "192.0.2.7/32 192.0.2.8/32");
    shop.kubectl.wait("an Event reports it", |kubectl| kubectl.events().contains("ApiServerMoved"));
    default.run("delete endpointslice/kubernetes");
}

#[test]
fn a_rule_that_goes_stale_gets_a_condition_and_an_event() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    for name in ["web", "db"] {
        shop.kubectl.apply(&deployment(name, name));
    }
    shop.kubectl.apply(&policy(NAME, "protect"));
    let is_current = |kubectl: &Kubectl<'_>| {
        kubectl.condition(POLICY, "Ready").is_some() && kubectl.condition(POLICY, "Stale").is_none()
    };
    shop.kubectl.wait("the policy fits", is_current);

    shop.kubectl.run("delete deployment/db");
    shop.kubectl.wait_for_condition(POLICY, "Stale", "True", "StaleRules");
    assert_eq!(
        shop.kubectl.condition(POLICY, "Stale").unwrap()["message"],
        "a rule selects no pod with app=db in shop. Correct the rules in the spec"
    );
    shop.kubectl.wait("an Event reports it", |kubectl| kubectl.events().contains("StaleRules"));
    shop.kubectl.apply(&deployment("postgres", "db"));
    shop.kubectl.wait("the condition is gone", is_current);
}

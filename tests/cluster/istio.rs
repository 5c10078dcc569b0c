//! Policies for Istio, and changes between the backends.

use serde_json::{Value, json};

use crate::agent::{Agent, account};
use crate::feed::Feed;
use crate::kubectl::Kubectl;
use crate::objects::{istio_policy, policy};
use crate::plane_with_istio;

const POLICY: &str = "wnp/deployment-web-ingress";
const NATIVE: &str = "authorizationpolicy/deployment-web-ingress";

/// Creates a Deployment with a `ReplicaSet` and a pod. Returns the name of the pod.
fn create_pod(kubectl: &Kubectl<'_>, name: &str) -> String {
    let labels = json!({"app": name});
    let template = json!({
        "metadata": {"labels": labels},
        "spec": {"containers": [{"name": "main", "image": "example.com/main:1"}]},
    });
    let spec = json!({"selector": {"matchLabels": labels}, "template": template});
    let owned = |kind: &str, name: String, owner: Option<(&str, &str)>| {
        let owners = owner.map(|(kind, name)| {
            let uid = kubectl.get(&format!("{kind}/{name}")).unwrap()["metadata"]["uid"].clone();
            json!([{"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": uid, "controller": true}])
        });
        let metadata = json!({"name": name, "labels": labels, "ownerReferences": owners});
        let (version, spec) = match kind {
            "Pod" => ("v1", &template["spec"]),
            _ => ("apps/v1", &spec),
        };
        kubectl.apply(
            &json!({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec}),
        );
        name
    };
    owned("Deployment", name.to_owned(), None);
    let set = owned("ReplicaSet", format!("{name}-7d9f8b6c5"), Some(("Deployment", name)));
    owned("Pod", format!("{set}-abcde"), Some(("ReplicaSet", &set)))
}

/// A log line of ztunnel about a connection from a service account to a pod.
fn access(account: &str, pod: &str, port: u16) -> Value {
    json!({
        "level": "info", "time": crate::feed::now(), "scope": "access", "message": "connection complete",
        "src.addr": format!("10.1.0.6:{}", 30_000 + port), "src.workload": format!("{account}-0"), "src.namespace": "shop",
        "src.identity": format!("spiffe://cluster.local/ns/shop/sa/{account}"),
        "dst.addr": "10.1.0.7:15008", "dst.hbone_addr": format!("10.1.0.7:{port}"), "dst.workload": pod,
        "dst.namespace": "shop", "dst.identity": "spiffe://cluster.local/ns/shop/sa/default",
        "direction": "inbound", "bytes_sent": 16, "bytes_recv": 16, "duration": "4ms",
    })
}

/// A log line of ztunnel about a connection that a policy denied.
fn rejected(account: &str, pod: &str, port: u16) -> Value {
    let mut line = access(account, pod, port);
    line["level"] = json!("error");
    line["error"] =
        json!("connection closed due to policy rejection: allow policies exist, but none allowed");
    line
}

/// A selector that Istio cannot express is rejected, and the native policy stays unchanged.
#[test]
fn rejects_selectors_with_expressions() {
    let plane = plane_with_istio();
    let _agent = Agent::start_with(&account(&plane), "one", &["--backend=istio"]);
    let kubectl = Kubectl::in_new_namespace(plane.admin(), "shop");
    kubectl.apply(&istio_policy("deployment-web-ingress", "protect"));
    kubectl.wait("the native policy exists", |it| it.get(NATIVE).is_some());
    let before = kubectl.get(NATIVE).unwrap();
    assert_eq!(before["spec"]["selector"]["matchLabels"], json!({"app": "web"}));

    let expressions = json!([{"key": "tier", "operator": "In", "values": ["front"]}]);
    kubectl.patch(
        POLICY,
        &json!({"spec": {"istio": {"selector": {"matchExpressions": expressions}}}}),
    );
    kubectl.wait_for_condition(POLICY, "Ready", "False", "InvalidSpec");
    let found = kubectl.condition(POLICY, "Ready").unwrap();
    assert!(found["message"].as_str().unwrap().contains("matchExpressions"), "{found}");
    assert_eq!(kubectl.get(NATIVE).unwrap(), before, "the native policy is unchanged");

    let mut alone = istio_policy("deployment-api-ingress", "protect");
    alone["spec"]["istio"]["selector"] = json!({"matchExpressions": expressions});
    kubectl.apply(&alone);
    kubectl.wait_for_condition("wnp/deployment-api-ingress", "Ready", "False", "InvalidSpec");
    assert_eq!(kubectl.get("authorizationpolicy/deployment-api-ingress"), None);
    kubectl.wait("the Event is published", |it| {
        it.events().contains("Warning InvalidSpec deployment-api-ingress")
    });
}

/// A rejected connection is a violation with identity and port, and is not learned. A rule that a
/// user widened is not narrowed.
#[test]
fn rejected_connections_are_violations_and_not_learned() {
    let plane = plane_with_istio();
    let account = account(&plane);
    let kubectl = Kubectl::in_new_namespace(plane.admin(), "shop");
    let (web, api) = (create_pod(&kubectl, "web"), create_pod(&kubectl, "api"));
    let feed = Feed::new(&account, "lines");
    let agent = feed.start_with(&account, "one", &["--backend=istio"]);
    kubectl.apply(&istio_policy("deployment-web-ingress", "protect"));
    kubectl.wait("the native policy exists", |it| it.get(NATIVE).is_some());
    for port in [8080, 9090] {
        feed.send_line(&rejected("batch", &web, port));
    }
    feed.send_line(&rejected("other", &api, 8080));
    feed.send_line(&access("cli", &api, 8080));
    feed.wait(&agent);
    let violations = || kubectl.get(POLICY).unwrap()["status"]["violations"].clone();
    kubectl.wait("both violations are in the status", |_| {
        violations().as_array().is_some_and(|all| all.len() == 2)
    });
    let all = violations();
    let found = all.as_array().unwrap().iter();
    let mut found: Vec<_> =
        found.map(|it| (it["dstPort"].clone(), it["source"]["identity"].clone())).collect();
    found.sort_by_key(|(port, _)| port.as_u64());
    let batch = json!("cluster.local/ns/shop/sa/batch");
    assert_eq!(found, [(json!(8080), batch.clone()), (json!(9090), batch)], "{all:#}");

    let learned = "wnpp/deployment-api-ingress";
    let rules = || kubectl.get(learned).unwrap()["spec"]["istio"]["rules"].clone();
    let principal = |identity: &str| json!([{"source": {"principals": [identity]}}]);
    let cli = principal("cluster.local/ns/shop/sa/cli");
    assert_eq!(rules(), json!([{"from": cli, "to": [{"operation": {"ports": ["8080"]}}]}]));

    kubectl.patch(learned, &json!({"spec": {"istio": {"rules": [{"from": cli}]}}}));
    feed.send_line(&access("cli", &api, 9090));
    feed.send_line(&access("batch", &api, 8080));
    feed.wait(&agent);
    let batch = principal("cluster.local/ns/shop/sa/batch");
    let added = json!({"from": batch, "to": [{"operation": {"ports": ["8080"]}}]});
    let rules = rules();
    assert!(
        rules.as_array().unwrap().contains(&json!({"from": cli})),
        "the widened rule is kept: {rules:#}"
    );
    assert!(rules.as_array().unwrap().contains(&added), "the new rule is added: {rules:#}");
    assert_eq!(rules.as_array().unwrap().len(), 2, "{rules:#}");
}

/// Policies for the other backend are reported. In protect mode their native policies are not
/// changed until the agent runs with that backend again.
#[test]
fn a_change_of_the_backend_keeps_native_objects() {
    let plane = plane_with_istio();
    let account = account(&plane);
    let kubectl = Kubectl::in_new_namespace(plane.admin(), "shop");
    let (other, network) = ("wnp/deployment-web-egress", "networkpolicy/deployment-web-egress");
    kubectl.apply(&policy("deployment-web-egress", "protect"));
    kubectl.apply(&istio_policy("deployment-web-ingress", "protect"));
    let agent = Agent::start(&account, "one");
    kubectl.wait("the NetworkPolicy exists", |it| it.get(network).is_some());
    kubectl.wait_for_condition(other, "Ready", "True", "Valid");
    kubectl.wait_for_condition(POLICY, "Ready", "False", "OtherBackend");
    assert_eq!(kubectl.get(NATIVE), None);
    let enforced = kubectl.get(network);
    agent.stop();

    let agent = Agent::start_with(&account, "two", &["--backend=istio"]);
    kubectl.wait("the AuthorizationPolicy exists", |it| it.get(NATIVE).is_some());
    kubectl.wait_for_condition(other, "Ready", "False", "OtherBackend");
    kubectl.wait_for_condition(other, "Enforced", "Unknown", "OtherBackend");
    kubectl.wait_for_condition(POLICY, "Ready", "True", "Valid");
    assert_eq!(kubectl.get(network), enforced, "the native policy is unchanged");
    let istio_policy_before = kubectl.get(NATIVE);
    // Monitor mode must not block, whatever the backend of the agent is.
    kubectl.patch(other, &json!({"spec": {"mode": "monitor"}}));
    kubectl.wait("the native policy is deleted", |it| it.get(network).is_none());
    kubectl.wait_for_condition(other, "Enforced", "False", "OtherBackend");
    agent.stop();

    let agent = Agent::start(&account, "three");
    kubectl.wait_for_condition(other, "Enforced", "False", "Monitoring");
    kubectl.wait_for_condition(POLICY, "Ready", "False", "OtherBackend");
    assert_eq!(kubectl.get(NATIVE), istio_policy_before, "the native policy is unchanged");
    agent.stop();
}

/// Many versions of Istio enforce a policy that is marked as a dry run. Nothing in this cluster shows
/// that its Istio supports dry runs.
#[test]
fn monitor_mode_has_no_native_policy() {
    let plane = plane_with_istio();
    let account = account(&plane);
    let kubectl = Kubectl::in_new_namespace(plane.admin(), "shop");
    kubectl.apply(&istio_policy("deployment-web-ingress", "protect"));
    let agent = Agent::start_with(&account, "one", &["--backend=istio"]);
    kubectl.wait("the native policy exists", |it| it.get(NATIVE).is_some());
    agent.stop();
    // Earlier versions of the agent wrote this annotation in monitor mode.
    let dry_run = json!({"metadata": {"annotations": {"istio.io/dry-run": "true"}}});
    kubectl.patch(NATIVE, &dry_run);
    kubectl.patch(POLICY, &json!({"spec": {"mode": "monitor"}}));
    let agent = Agent::start_with(&account, "two", &["--backend=istio"]);
    kubectl.wait("the native policy is deleted", |it| it.get(NATIVE).is_none());
    kubectl.wait_for_condition(POLICY, "Enforced", "False", "Monitoring");
    agent.stop();
}

//! Violations: which connections are reported, by which policy, and how they are acknowledged.

use std::cell::Cell;

use serde_json::{Value, json};

use crate::feed::Feed;
use crate::kubectl::Kubectl;
use crate::namespace::{Environment, NAME, NATIVE, Namespace, POLICY};
use crate::objects::policy;

/// Egress rules that are broader than learned ones, each with its name, a connection that it allows
/// and one that it does not.
fn broad_rules() -> [(&'static str, Value, &'static str, &'static str); 7] {
    let db = json!({"podSelector": {"matchLabels": {"app": "db"}}});
    let either = json!({"podSelector": {"matchExpressions": [{"key": "app", "operator": "In", "values": ["db", "cache"]}]}});
    let cache = json!({"podSelector": {"matchLabels": {"app": "cache"}}});
    [
        ("everyone", json!({"ports": [{"port": 5432}]}), "db:5432", "db:6379"),
        ("every-port", json!({"to": [db]}), "db:5432", "cache:5432"),
        (
            "range",
            json!({"to": [db], "ports": [{"port": 5000, "endPort": 6000}]}),
            "db:5432",
            "db:6379",
        ),
        (
            "namespace",
            json!({"to": [{"namespaceSelector": {"matchExpressions": [
            {"key": "kubernetes.io/metadata.name", "operator": "NotIn", "values": ["elsewhere"]}]}}]}),
            "db:5432",
            "elsewhere/db:5432",
        ),
        (
            "addresses",
            json!({"to": [{"ipBlock": {"cidr": "203.0.113.0/24", "except": ["203.0.113.128/25"]}}]}),
            "203.0.113.7:443",
            "203.0.113.200:443",
        ),
        (
            "several",
            json!({"to": [db, cache], "ports": [{"port": 5432}, {"port": 6379}]}),
            "cache:6379",
            "cache:80",
        ),
        ("expression", json!({"to": [either]}), "cache:6379", "queue:5672"),
    ]
}

/// In monitor mode, the violations are exactly the connections that protect mode would block, also
/// for handwritten policies.
#[test]
fn monitoring_reports_what_protecting_would_block() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let namespaces = broad_rules().map(|(namespace, rule, allowed, denied)| {
        let namespace = Namespace::new(plane.admin(), namespace, (&feed, &agent));
        let mut policy = namespace.localized(&policy(NAME, "monitor"));
        policy["spec"]["kubernetes"]["egress"] = json!([rule]);
        namespace.kubectl.apply(&policy);
        namespace.kubectl.wait_for_condition(POLICY, "Ready", "True", "Valid");
        (namespace, allowed, denied)
    });
    for (namespace, allowed, denied) in &namespaces {
        for to in [allowed, denied] {
            let is_whole = to.contains('/') || to.starts_with("203");
            let here = format!("{}/", namespace.name);
            let to = if is_whole { (*to).to_owned() } else { here + to };
            feed.connect(&format!("{}/web > {to}", namespace.name));
        }
    }
    for (namespace, _, denied) in &namespaces {
        let port = denied.rsplit_once(':').unwrap().1.parse().unwrap();
        namespace.assert_violation("monitor", port);
        assert_eq!(namespace.kubectl.get(POLICY).unwrap()["status"]["violationCount"], 1);
    }
}

/// A denied connection is a violation of the policy for its direction. If the source of the flow
/// names a policy, only that one reports it.
#[test]
fn the_policy_that_denied_a_connection_reports_it() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let namespace = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let ingress = |name: &str| {
        let mut policy = policy(name, "protect");
        policy["spec"]["direction"] = json!("Ingress");
        policy["spec"]["kubernetes"] = json!({
            "podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Ingress"], "ingress": [],
        });
        policy
    };
    namespace.kubectl.apply(&policy(NAME, "protect"));
    namespace.kubectl.apply(&ingress("deployment-web-ingress"));
    namespace.kubectl.apply(&ingress("another-of-the-same-pods"));
    namespace
        .kubectl
        .wait("all are enforced", |it| it.run("get networkpolicies -o name").lines().count() == 3);
    let mut denied = feed.flow("shop/cli > shop/web:8080");
    denied["verdict"] = json!("DROPPED");
    denied["drop_reason_desc"] = json!("POLICY_DENIED");
    denied["ingress_denied_by"] =
        json!([{"kind": "NetworkPolicy", "namespace": "shop", "name": "deployment-web-ingress"}]);
    feed.send(&denied);
    let count = |name: &str| {
        let policy = namespace.kubectl.get(&format!("wnp/{name}")).unwrap();
        policy["status"]["violationCount"].as_u64().unwrap_or_default()
    };
    namespace.kubectl.wait("the violation is counted", |_| count("deployment-web-ingress") == 1);
    // Without the name of a policy, all policies of the direction report it.
    denied["ingress_denied_by"] = json!([]);
    denied["l4"]["TCP"]["source_port"] = json!(40_000);
    feed.send(&denied);
    namespace.kubectl.wait("both count it", |_| {
        (count("deployment-web-ingress"), count("another-of-the-same-pods")) == (2, 1)
    });
    assert_eq!(count(NAME), 0, "the policy for the other direction does not count it");
}

/// An acknowledgement is permanent and only for its violation. An invalid one is rejected with an
/// Event. Violations that a changed policy allows are removed.
#[test]
fn acknowledges_violations_and_removes_allowed_ones() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let namespace = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let kubectl = namespace.kubectl;
    for name in ["cache", "queue"] {
        kubectl.run(&format!("create deployment {name} --image=example.com/{name}:1"));
    }
    kubectl.apply(&policy(NAME, "monitor"));
    let status = || kubectl.get(POLICY).unwrap()["status"].clone();
    let annotate = |id: &str| {
        kubectl.run(&format!(
            "annotate {POLICY} networkenforcer.kubewarden.io/acknowledge-{id}=known"
        ));
    };
    let has_no_annotation = |it: &Kubectl<'_>| {
        !it.get(POLICY).unwrap()["metadata"]["annotations"].to_string().contains("acknowledge-")
    };
    kubectl.wait_for_condition(POLICY, "Ready", "True", "Valid");
    annotate("0");
    kubectl.wait("the annotation is removed", has_no_annotation);
    kubectl.wait("the Event is published", |it| {
        it.events().contains("Warning AcknowledgementRejected")
    });

    namespace.connect("cache:6379");
    kubectl.wait("the violation is in the status", |_| status()["activeViolationCount"] == 1);
    let id = status()["violations"][0]["id"].as_str().unwrap().to_owned();
    annotate(&id);
    kubectl
        .wait("it is acknowledged", |_| status()["acknowledgedViolations"][0]["reason"] == "known");
    kubectl.wait("the annotation is removed", has_no_annotation);
    namespace.connect("cache:6379");
    namespace.connect("queue:5672");
    kubectl.wait("the recurrence is counted", |_| status()["violationCount"] == 3);
    let after = status();
    assert_eq!(
        (&after["activeViolationCount"], &after["violations"][0]["dstPort"]),
        (&json!(1), &json!(5672))
    );
    let known = &after["acknowledgedViolations"][0]["violation"];
    assert_eq!((&known["id"], &known["count"]), (&json!(id), &json!(2)), "{after:#}");

    let mut rules = policy(NAME, "monitor")["spec"]["kubernetes"]["egress"].clone();
    let to = json!([{"podSelector": {"matchExpressions": [
        {"key": "app", "operator": "In", "values": ["cache", "queue"]}]}}]);
    rules.as_array_mut().unwrap().push(json!({"to": to}));
    kubectl.patch(POLICY, &json!({"spec": {"kubernetes": {"egress": rules}}}));
    kubectl.wait("the violations are removed", |_| {
        let status = status();
        status["activeViolationCount"] == 0 && status.get("acknowledgedViolations").is_none()
    });
    assert_eq!(status()["violationCount"], 3, "the total count is kept");
    kubectl.wait("the Event is published", |it| it.events().contains("Normal ViolationsCleared"));
}

/// All connections from one external address are one violation, from any number of source ports.
#[test]
fn counts_all_source_ports_of_an_address_in_one_violation() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let namespace = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let mut ingress_policy = policy("deployment-web-ingress", "monitor");
    ingress_policy["spec"]["direction"] = json!("Ingress");
    ingress_policy["spec"]["kubernetes"] = json!({
        "podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Ingress"], "ingress": [],
    });
    namespace.kubectl.apply(&ingress_policy);
    let resource = "wnp/deployment-web-ingress";
    namespace.kubectl.wait_for_condition(resource, "Ready", "True", "Valid");
    for _ in 0..150 {
        feed.connect("203.0.113.7 > shop/web:8080");
    }
    let status = || namespace.kubectl.get(resource).unwrap()["status"].clone();
    namespace.kubectl.wait("all are counted", |_| status()["violationCount"] == 150);
    let violations = status()["violations"].as_array().unwrap().clone();
    let sent: Vec<_> =
        violations.iter().map(|it| (&it["source"]["address"], &it["count"])).collect();
    assert_eq!(sent, [(&json!("203.0.113.7"), &json!(150))]);
}

/// A rejected write of violations is retried, and the agent writes the last ones before it ends.
#[test]
fn violations_survive_rejected_writes_and_a_restart() {
    let Environment { plane, account, feed, agent } = Environment::start();
    let kubectl = Kubectl::in_new_namespace(plane.admin(), "shop");
    kubectl.apply(&policy(NAME, "protect"));
    kubectl.wait("the native policy exists", |it| it.get(NATIVE).is_some());
    kubectl.wait_for_condition(POLICY, "Ready", "True", "Valid");
    kubectl.freeze("workloadnetworkpolicies/status", "Deny");
    let refusals = || agent.writes_with_outcome("Forbidden") + agent.writes_with_outcome("Invalid");
    let sent = Cell::new(0_u16);
    kubectl.wait("the admission policy is enforced", |_| {
        sent.set(sent.get() + 1);
        feed.deny(&format!("shop/web > shop/db:{}", 7000 + sent.get()));
        refusals() > 0
    });
    // Changes by the user do not wait for the retries.
    kubectl.patch(POLICY, &json!({"spec": {"mode": "monitor"}}));
    kubectl.wait("the native policy is deleted", |it| it.get(NATIVE).is_none());
    kubectl
        .wait("the Event is published", |it| it.events().contains("cannot write what was learned"));
    kubectl.unfreeze();
    let count = || kubectl.get(POLICY).unwrap()["status"]["violationCount"].as_u64().unwrap_or(0);
    kubectl.wait("all violations are written", |_| count() == u64::from(sent.get()));
    agent.stop();

    let slow = ["--wnp-status-update-interval=1h", "--learning-flush-interval=1h"];
    let feed = Feed::new(&account, "more");
    let agent = feed.start_with(&account, "two", &slow);
    feed.deny("shop/web > shop/db:6379");
    feed.end();
    kubectl.wait("the agent has read all flows", |_| agent.has_ended());
    agent.stop();
    assert_eq!(
        count(),
        u64::from(sent.get()) + 1,
        "the last violation is written before the agent ends"
    );
}

//! Node agents list the sockets of pods beside Hubble.

use serde_json::{Value, json};

use crate::namespace::{Namespace, POLICY, pod};
use crate::release::{self, Agent, Release};
use crate::{await_equal, get, items, kubectl, summary, wait};

#[test]
fn an_idle_pool_that_hubble_missed_gets_its_rule_and_survives_a_rollout() {
    let Some(_release) = Release::exclusive() else { return };
    let shop = Namespace::create("pool");
    open_pool_without_hubble(&shop);
    shop.add("Deployment", "web", pod("node-1", "while sleep 1; do nc -w 5 db 80 -e true; done"));
    wait("Hubble reports again", || shop.get(&format!("wnpp/{POLICY}")).is_object());
    let rules = || summary::proposal(&shop.get(&format!("wnpp/{POLICY}")));
    let rule = |app| format!("{POLICY} (app=db): pool/app={app} TCP/5432");
    await_equal(rules, &[rule("web")]);

    release::set_security_level("privileged");
    release::install(&[
        "--set=nodeAgent.sockets=true,nodeAgent.args={--report-delay=1s,--report-interval=1s,--open-connections-interval=1s}",
    ]);

    await_equal(rules, &[rule("orders"), rule("web")]);
    let status = || get("-n=netenf flowsource/netenf")["status"].take();
    await_equal(
        || json!([status()["listsSockets"], status()["nodesWithoutSockets"]]),
        &json!([true, []]),
    );
    let agent =
        Agent::of(&get("-n=netenf pods -l=app.kubernetes.io/component=node-agent")["items"][0]);
    assert_eq!(
        ["Uid", "CapBnd"].map(|field| agent.process_status(field)),
        ["64217", "0000000000000000"]
    );

    shop.promote(POLICY);
    shop.protect(POLICY);
    wait("others are blocked", || !shop.connects("guest", "db:80"));
    shop.kubectl("rollout restart deployment/orders");
    shop.await_workloads();

    // The pool is no new connection, and still violates a policy that lacks its rule.
    shop.set_mode(POLICY, "monitor");
    shop.await_condition(POLICY, "Enforced", "False");
    shop.kubectl(&format!(
        "patch wnp/{POLICY} --type=json -p={}",
        json!([{"op": "remove", "path": "/spec/kubernetes/ingress/0"}])
    ));
    wait("the pool is a violation", || shop.violations().concat().contains("orders > db:5432"));

    release::install(&[]);
    release::set_security_level("restricted");
}

/// `orders` is ready while it holds a connection to the Service `db`.
fn open_pool_without_hubble(shop: &Namespace) {
    let run_hubble_on = |nodes: Value| {
        let patch = json!({"spec": {"template": {"spec": {"nodeSelector": nodes}}}});
        kubectl(&format!("-n=kube-system patch daemonset/hubble -p={patch}"));
    };
    run_hubble_on(json!({"no": "node"}));
    shop.add("Deployment", "db", pod("node-1", "exec nc -ll -p 5432 -e cat"));
    shop.add("Deployment", "guest", pod("node-2", "exec /agnhost pause"));
    shop.kubectl("expose deployment/db --port=80 --target-port=5432");
    await_equal(|| items(&get("-n=kube-system pods -l=k8s-app=hubble")["items"]).count(), &0);
    let mut orders = pod("node-2", "until nc -w 5 db 80 -e sleep 3600; do sleep 0.5; done");
    let is_open = ["grep", "-q", ":0050 01", "/proc/net/tcp"];
    orders["containers"][0]["readinessProbe"] =
        json!({"exec": {"command": is_open}, "periodSeconds": 2, "timeoutSeconds": 20});
    shop.add("Deployment", "orders", orders);
    shop.await_workloads();
    run_hubble_on(Value::Null);
    kubectl("-n=kube-system rollout status daemonset/hubble --timeout=3m");
    release::await_settled();
}

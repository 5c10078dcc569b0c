//! The plugin's port-forward to the leading agent, and to Hubble Relay.

use netenf_testkit::background::Background;
use netenf_testkit::cluster::Cluster;
use rustix::process::Signal;

use crate::namespace::{Namespace, pod};
use crate::release::{Agent, Release, await_settled};
use crate::{kubectl, try_kubectl, wait};

#[test]
fn a_flow_reader_follows_flows_across_a_killed_leader() {
    let Some(_release) = Release::exclusive() else { return };
    let shop = Namespace::create("follow");
    shop.add_server("Deployment", "db", "node-1");
    shop.add("Deployment", "web", pod("node-1", "exec /agnhost pause"));

    plugin("flows").ends(3, &["network-enforcer-flow-reader"]);
    kubectl("create clusterrolebinding kim --user=kim --clusterrole=network-enforcer-agent-viewer");
    await_right("get leases/netenf-controller");
    plugin("status").ends(0, &["flows no", "source      cilium", "pods/portforward"]);
    kubectl("delete clusterrolebinding kim");
    kubectl("-n=netenf create rolebinding kim --user=kim --role=network-enforcer-flow-reader");
    await_right("get pods --subresource=portforward");
    plugin("status").ends(0, &["flows yes", "skipped"]);

    shop.await_workloads();
    let flows = plugin("flows -f --from deployment/web --to deployment/db -o json");
    flows.expect("following");
    let connect = |port: u16| {
        wait("the Service answers", || shop.connects("web", &format!("db:{port}")));
        flows.expect(&format!("\"destinationPort\":{port}"));
    };
    connect(8081);
    let leader = Agent::leader();
    leader.signal("KILL");
    kubectl(&format!("-n=netenf delete pod {} --wait=false", leader.name()));
    connect(8082);
    flows.expect("reconnected");

    let text = flows.stop(Signal::TERM);
    let mut records = text.lines().filter(|line| line.starts_with('{'));
    assert!(records.all(|record| text.matches(record).count() == 1), "{text}");
    kubectl("-n=netenf delete rolebinding kim");
    let direct = Cluster::shared().admin().plugin("learn -n=follow --from-cluster --for=1s");
    Background::start(direct).ends(0, &["Hubble Relay", "deployment-db-ingress", "port: 8082"]);
    await_settled();
}

fn plugin(words: &str) -> Background {
    Background::start(Cluster::shared().admin().plugin(&format!("--as=kim -n=follow {words}")))
}

fn await_right(right: &str) {
    wait("the role applies", || {
        try_kubectl(&format!("-n=netenf --as=kim auth can-i {right}")).is_ok()
    });
}

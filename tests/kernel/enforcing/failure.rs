//! What a stop, a crash, an uninstall and other failures do to packets.

use std::io::ErrorKind;
use std::process::Command;

use netenf_testkit::background::Background;
use netenf_testkit::binary::workspace_program;
use rstest::rstest;
use rustix::process::Signal;
use serde_json::json;

use super::cluster::{Cluster, ISOLATE_DB, WEB_TO_DB, assert_cut, open, transfer};
use crate::agent::Recorder;
use crate::node::{Node, SERVICE};
use crate::wait;

const DAEMON_SETS: &str = "/apis/apps/v1/namespaces/shop/daemonsets";

pub(super) fn add_daemon_set(cluster: &Cluster, name: &str, flag: &str) {
    let labels = json!({"app": name});
    let pod = json!({
        "hostNetwork": true,
        "containers": [{"name": name, "image": name, "args": ["node", flag]}],
    });
    let template = json!({"metadata": {"labels": labels}, "spec": pod});
    let spec = json!({"selector": {"matchLabels": labels}, "template": template});
    cluster.request("POST", DAEMON_SETS, &json!({"metadata": {"name": name}, "spec": spec}));
}

/// Whether a datagram from `dns` reaches `db`. One of a known tuple follows it.
fn passes_unknown_tuple(Node { web, db, dns, .. }: &Node) -> bool {
    let (known, unknown) = (db.udp(8080), db.udp(8081));
    let senders = [(dns.udp(0), 8081), (web.udp(0), 8080)];
    for (sender, port) in &senders {
        sender.send_to(b"?", ("10.244.0.3", *port)).unwrap();
    }
    known.recv(&mut [0]).unwrap();
    unknown.set_nonblocking(true).unwrap();
    unknown.recv(&mut [0]).map_err(|error| assert_eq!(error.kind(), ErrorKind::WouldBlock)).is_ok()
}

#[rstest]
#[case::crash_open(Signal::KILL, true)]
#[case::crash_closed(Signal::KILL, false)]
#[case::upgrade_closed(Signal::TERM, false)]
fn known_traffic_goes_on_without_an_agent(#[case] signal: Signal, #[case] fails_open: bool) {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, db, .. } = &cluster.node;
    cluster.set_policy("db", WEB_TO_DB);
    add_daemon_set(&cluster, "agent", "--enforce");
    let flags = format!("--fail-open={fails_open} --daemon-set=shop/agent");
    let (first, listener) = (cluster.start_agent(&flags), db.listen(8080));
    let [client, server] = open(web, SERVICE, &listener);
    assert!(!passes_unknown_tuple(&cluster.node));

    first.process.stop(signal);
    transfer(&client, &server);
    drop(open(web, SERVICE, &listener));
    if fails_open {
        let (receiver, sender) = (db.udp(8081), cluster.node.dns.udp(0));
        sender.send_to(b"?", "10.244.0.3:8081").unwrap();
        receiver.recv(&mut [0]).unwrap();
    } else {
        assert!(!passes_unknown_tuple(&cluster.node));
    }

    // What changed meanwhile applies to all that the kernel knows.
    cluster.set_policy("db", ISOLATE_DB);
    let agent = cluster.start_agent(&flags);
    assert!(!agent.allows(web, SERVICE));
    assert_cut(&agent, &client, &server);
}

#[test]
fn an_uninstall_leaves_no_rule() {
    let Some(cluster) = Cluster::create() else { return };
    add_daemon_set(&cluster, "observer", "--dns-names");
    add_daemon_set(&cluster, "elsewhere", "--enforce");
    let selector = json!({"spec": {"template": {"spec": {"nodeSelector": {"pool": "other"}}}}});
    cluster.request("PATCH", &format!("{DAEMON_SETS}/elsewhere"), &selector);
    for name in ["deleted", "observer", "elsewhere"] {
        let agent = cluster.start_agent(&format!("--daemon-set=shop/{name}"));
        assert!(cluster.has_rules());
        agent.process.stop(Signal::TERM);
        assert!(!cluster.has_rules(), "{name}");
    }

    cluster.start_agent("").process.stop(Signal::TERM);
    assert!(cluster.has_rules());
    for _ in 0..2 {
        let mut command = Command::new(workspace_program("netenf-agent"));
        command.arg("remove-rules");
        cluster.node.host.enter(|| Background::start(command)).ends(0, &[]);
        assert!(!cluster.has_rules());
    }
}

#[test]
fn only_an_observer_of_the_daemon_set_removes_the_rules_of_a_crashed_agent() {
    let Some(cluster) = Cluster::create() else { return };
    let observe = |flags| Recorder::start(&cluster.node.host, flags).stop();
    cluster.set_policy("db", ISOLATE_DB);
    let agent = cluster.start_agent("");
    observe("--daemon-set=shop/agent");
    assert_eq!(agent.metric("repairs_total"), 0);
    assert!(cluster.has_rules());

    agent.process.stop(Signal::KILL);
    observe("");
    assert!(cluster.has_rules());

    observe("--daemon-set=shop/agent");
    assert!(!cluster.has_rules());
}

#[test]
fn rules_that_somebody_removed_come_back() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { host, web, .. } = &cluster.node;
    cluster.set_policy("db", ISOLATE_DB);
    let agent = cluster.start_agent("");
    let commands = [
        "delete table inet netenf",
        "flush chain inet netenf postrouting",
        "flush set inet netenf ingress4",
    ];
    for command in commands {
        agent.await_update(|| drop(host.shell(&format!("nft {command}"))));
        assert!(!agent.allows(web, SERVICE), "{command}");
    }
    assert_eq!(agent.metric("repairs_total"), 3);
}

#[test]
fn the_last_policies_stay_in_force_without_the_api_server() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, dns, .. } = &cluster.node;
    cluster.set_policy("db", WEB_TO_DB);
    let agent = cluster.start_agent("--fail-open=false");
    let _paused = cluster.plane.as_ref().unwrap().pause_api_server().unwrap();
    agent.process.expect("cannot reach the API server");
    assert_eq!([web, dns].map(|client| agent.allows(client, SERVICE)), [true, false]);
}

#[test]
fn a_flood_that_fills_the_queue_gets_nothing_accepted_and_is_counted() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { db, dns, .. } = &cluster.node;
    cluster.set_policy("db", WEB_TO_DB);
    let agent = cluster.start_agent("--queues=1");
    assert!(!passes_unknown_tuple(&cluster.node));
    let (flooder, target) = (dns.udp(0), db.udp(9000));
    agent.process.signal(Signal::STOP);
    for _ in 0..10_000 {
        flooder.send_to(b"?", "10.244.0.3:9000").unwrap();
    }
    assert!(!passes_unknown_tuple(&cluster.node));
    agent.process.signal(Signal::CONT);
    wait("each packet is counted", || {
        agent.metric("packets_total") + agent.metric("queue_drops_total") == 10_003
    });
    assert!(agent.metric("queue_drops_total") > 0);
    target.set_nonblocking(true).unwrap();
    assert_eq!(target.recv(&mut [0]).unwrap_err().kind(), ErrorKind::WouldBlock);
}

#[rstest]
#[case::one_port_and_the_same_source(1, true)]
#[case::many_ports_and_another_source(10_000, false)]
fn a_flood_costs_no_allowed_packet(#[case] ports: u16, #[case] is_same_source: bool) {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, db, dns, .. } = &cluster.node;
    cluster.set_policy("db", WEB_TO_DB);
    let agent = cluster.start_agent("--queues=1 --log-level=info");
    let (flooder, client) = (if is_same_source { web } else { dns }.udp(0), web.udp(0));
    let server = db.udp(8080);
    agent.process.signal(Signal::STOP);
    for port in (10_000..10_000 + ports).cycle().take(10_000) {
        flooder.send_to(b"?", ("10.244.0.3", port)).unwrap();
    }
    client.send_to(b"?", "10.244.0.3:8080").unwrap();
    agent.process.signal(Signal::CONT);
    server.recv(&mut [0]).unwrap();
    wait("the flood has filled a queue", || agent.metric("queue_drops_total") > 0);
}

#[test]
fn an_agent_that_cannot_enforce_says_why() {
    let Some(cluster) = Cluster::create() else { return };
    add_daemon_set(&cluster, "calico-node", "");
    cluster.spawn_agent("+net_admin", "").process.ends(3, &["Calico already enforces"]);
    assert!(!cluster.has_rules());
    let unprivileged = cluster.spawn_agent("+net_raw", "");
    wait("the self-test fails", || unprivileged.get("health", "/readyz").contains("NET_ADMIN"));
    assert!(unprivileged.get("health", "/readyz").contains("503"));

    let first = cluster.start_agent("--allow-other-enforcer");
    assert!(first.get("health", "/readyz").ends_with("ok"));
    cluster.spawn_agent("+net_admin", "--nfqueue-id=65535").process.ends(3, &["--nfqueue-id"]);
    cluster.node.host.shell("sysctl -q net.bridge.bridge-nf-call-iptables=0");
    wait("the bypass is found", || first.get("health", "/readyz").contains("br_netfilter"));
    cluster.request("DELETE", "/api/v1/nodes/node-1", &json!(null));
    wait("the node is missed", || first.get("health", "/readyz").contains("no node node-1"));
}

#[rstest]
fn a_promiscuous_bridge_fails_open_until_it_is_normal(#[values(true, false)] is_first: bool) {
    let Some(cluster) = Cluster::create() else { return };
    let Node { host, web, dns, outside, .. } = &cluster.node;
    cluster.set_policy("db", WEB_TO_DB);
    let early = (!is_first).then(|| cluster.start_agent("--fail-open"));
    host.shell("ip link set cni0 promisc on");
    let agent = early.unwrap_or_else(|| cluster.spawn_agent("+net_admin", "--fail-open"));
    agent.process.expect("cni0 is promiscuous");
    let rules = || host.shell("nft list chain inet netenf postrouting");
    wait("the bridge is not checked", || rules().contains("/24 accept"));
    outside.shell("ip route add default via 192.0.2.1");
    assert!(!agent.allows(outside, "10.244.0.3:8080"));
    assert_eq!([web, dns].map(|client| agent.allows(client, SERVICE)), [true, true]);

    host.shell("ip link set cni0 promisc off");
    wait("the bridge is checked", || !rules().contains("/24 accept"));
    assert_eq!([web, dns].map(|client| agent.allows(client, SERVICE)), [true, false]);
    wait("the agent is ready", || agent.get("health", "/readyz").ends_with("ok"));
}

//! Two agents on one node during an upgrade, and none after a crash.

use std::process::Command;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use netenf_testkit::binary::workspace_program;
use rstest::rstest;
use rustix::process::Signal;
use serde_json::json;
use tempfile::NamedTempFile;

use super::cluster::{Cluster, ISOLATE_DB, PODS, WEB_TO_DB, open, transfer};
use crate::agent::Recording;
use crate::node::{Node, SERVICE};
use crate::wait;

const LOWER_PORTS: &str = "
podSelector: {matchLabels: {app: db}}
ingress: [{ports: [{protocol: UDP, port: 10000, endPort: 29999}, {port: 8080}]}]";

/// With `make test-upgrade`, the old agent is that of a release.
#[rstest]
fn each_connection_gets_its_verdict(#[values(true, false)] fails_open: bool) {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, db, .. } = &cluster.node;
    cluster.set_policy("db", LOWER_PORTS);
    db.shell(
        "nft 'table ip test { chain input { type filter hook input priority 0
           udp dport 10000-29999 counter drop; udp dport 30000-49999 counter drop; }; }'",
    );
    let flags = format!("--fail-open={fails_open} --log-level=info");
    let (old, socket) = (cluster.start_agent(&flags), web.udp(0));
    let [client, server] = open(web, SERVICE, &db.listen(8080));
    let (stop, stopped) = mpsc::channel::<()>();
    // Each port is a new tuple, and UDP does not send a lost packet again.
    let sender = thread::spawn(move || {
        let goes_on = |_: &u16| {
            stopped.recv_timeout(Duration::from_millis(2)) == Err(RecvTimeoutError::Timeout)
        };
        let ports = (10_000..30_000).take_while(goes_on).flat_map(|port| [port, port + 20_000]);
        ports.map(|port| socket.send_to(b"?", ("10.244.0.3", port)).unwrap()).sum::<usize>() / 2
    });

    let new = cluster.spawn_program(&workspace_program("netenf-agent"), "+net_admin", &flags);
    new.process.expect("enforcing policies");
    cluster.set_policy("unrelated", ISOLATE_DB);
    let decide = |count| {
        let before = new.metric("packets_total");
        wait("the new agent decides", || new.metric("packets_total") > before + count);
    };
    decide(2500);
    old.process.stop(Signal::TERM);
    decide(200);
    drop(stop);
    let sent = sender.join().unwrap();
    let counters = || db.shell("nft list table ip test");
    wait("all allowed packets arrive", || {
        counters().contains(&format!("29999 counter packets {sent} "))
    });
    assert!(sent >= 1000 && counters().contains("49999 counter packets 0 "), "{}", counters());
    transfer(&server, &client);
}

#[test]
fn the_old_agent_goes_on_if_the_new_one_ends_first() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, dns, .. } = &cluster.node;
    cluster.set_policy("db", ISOLATE_DB);
    let (old, new) = (cluster.start_agent(""), cluster.start_agent(""));
    old.process.expect("a newer agent has taken over");
    new.await_update(|| cluster.set_policy("db", WEB_TO_DB));
    assert!(!new.allows(dns, SERVICE));
    old.await_update(|| drop(new.process.stop(Signal::KILL)));
    wait("the old agent has the change", || old.allows(web, SERVICE));
    assert!(!old.allows(dns, SERVICE));
}

#[test]
fn an_agent_that_does_not_find_its_node_neither_takes_over_nor_removes_the_rules() {
    let Some(cluster) = Cluster::create() else { return };
    cluster.set_policy("db", ISOLATE_DB);
    let (old, file) = (cluster.start_agent(""), NamedTempFile::new().unwrap());
    cluster.request("DELETE", "/api/v1/nodes/node-1", &json!({}));
    let program = workspace_program("netenf-agent");
    let flags = format!("--daemon-set=shop/gone --readiness-file={}", file.path().display());
    let new = cluster.spawn_program(&program, "+net_admin", &flags);
    wait("the probe names the cause", || {
        let probe = Command::new(&program).arg("is-ready").arg(file.path()).output().unwrap();
        assert!(!probe.status.success());
        String::from_utf8_lossy(&[probe.stdout, probe.stderr].concat()).contains("set --node-name")
    });
    assert!(!old.allows(&cluster.node.web, SERVICE));
    assert_eq!(new.metric("selected_addresses"), 0);
    new.process.stop(Signal::TERM);
    assert!(!old.allows(&cluster.node.web, SERVICE));
}

#[test]
fn a_denied_connection_that_passed_after_a_crash_teaches_nothing() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { host, web, db, dns, .. } = &cluster.node;
    cluster.set_policy("db", WEB_TO_DB);
    cluster.start_agent("--fail-open").process.stop(Signal::KILL);
    let listener = db.listen(8080);
    let _connections = [host, web, dns].map(|client| open(client, "10.244.0.3:8080", &listener));
    assert_eq!(
        record(&cluster),
        [
            "10.244.0.1 > 10.244.0.3 8080/TCP answered x1",
            "10.244.0.2 > 10.244.0.3 8080/TCP answered x1",
            "10.244.0.4 > 10.244.0.3 8080/TCP unanswered x1",
        ]
    );
}

/// The host outside stands for a pod on another node.
#[rstest]
#[case::failed_open("agent-x7k2p", "Running", "snat to 10.244.0.4", "unanswered")]
#[case::without_an_agent("other", "Running", "snat to 10.244.0.4", "answered")]
#[case::agent_cannot_start("agent-x7k2p", "Pending", "snat to 10.244.0.4", "answered")]
#[case::masqueraded("agent-x7k2p", "Running", "masquerade", "answered")]
fn the_node_of_the_client_knows_what_that_of_the_server_should_deny(
    #[case] neighbor: &str,
    #[case] phase: &str,
    #[case] translation: &str,
    #[case] outcome: &str,
) {
    let Some(cluster) = Cluster::create() else { return };
    let Node { host, dns, outside, .. } = &cluster.node;
    cluster.set_policy("db", WEB_TO_DB);
    for name in ["far", neighbor] {
        let spec = json!({"nodeName": "node-2", "containers": [{"name": "main", "image": "main"}]});
        cluster.request(
            "POST",
            PODS,
            &json!({"metadata": {"name": name, "labels": {"app": "db"}}, "spec": spec}),
        );
    }
    cluster.request(
        "PATCH",
        &format!("{PODS}/far/status"),
        &json!({"status": {"podIP": "192.0.2.2"}}),
    );
    cluster.request(
        "PATCH",
        &format!("{PODS}/{neighbor}/status"),
        &json!({"status": {"phase": phase}}),
    );
    host.shell(&format!("nft 'table ip test {{ chain out {{ type nat hook postrouting priority 50; ip saddr 10.244.0.4 {translation}; }}; }}'"));
    outside.shell("ip route replace 10.244.0.4 via 192.0.2.1");
    let _connection = open(dns, "192.0.2.2:8080", &outside.listen(8080));
    assert_eq!(record(&cluster), [format!("10.244.0.4 > 192.0.2.2 8080/TCP {outcome} x1")]);
}

/// What an agent reports of the connections that exist at its start.
fn record(cluster: &Cluster) -> Vec<String> {
    let file = NamedTempFile::new().unwrap();
    let flags = format!("--daemon-set=shop/agent -o {}", file.path().display());
    cluster.start_agent(&flags).process.stop(Signal::TERM);
    Recording::read(&file).edges().into_iter().filter(|edge| edge.contains("8080")).collect()
}

//! Known traffic stays in the kernel, and each change applies to it.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use rstest::rstest;
use serde_json::json;

use super::cluster::{Cluster, ISOLATE_DB, WEB_TO_DB, assert_cut, open, transfer};
use crate::node::{Node, SERVICE};

#[test]
fn a_known_tuple_does_not_reach_the_agent_again() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, db, .. } = &cluster.node;
    cluster.set_policy("db", WEB_TO_DB);
    let (agent, listener) = (cluster.start_agent(""), db.listen(8080));
    let addresses = [SERVICE, "[fd00:244::3]:8080"];
    let connections = addresses.map(|address| open(web, address, &listener));

    agent.await_update(|| cluster.label_pod("dns", &json!({"unrelated": "change"})));
    // There are more if a SYN was repeated.
    let first_packets = agent.metric("packets_total");
    assert!(first_packets >= 2);
    for [client, server] in &connections {
        transfer(server, client);
        transfer(client, server);
    }
    for address in addresses {
        drop(open(web, address, &listener));
    }
    assert_eq!(agent.metric("packets_total"), first_packets);
}

#[rstest]
#[case::first_policy(None, true)]
#[case::changed_label(Some(WEB_TO_DB), true)]
#[case::not_strict(Some(WEB_TO_DB), false)]
fn a_change_applies_to_open_connections(#[case] first: Option<&str>, #[case] is_strict: bool) {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, db, .. } = &cluster.node;
    if let Some(spec) = first {
        cluster.set_policy("db", spec);
    }
    let agent = cluster.start_agent(&format!("--strict-mode={is_strict}"));
    let listener = db.listen(8080);
    let [asking, pushed] =
        [SERVICE, "[fd00:244::3]:8080"].map(|address| open(web, address, &listener));
    let (kept_listener, kept_address) = (web.listen(80), "10.244.0.2:80");
    let kept = open(db, kept_address, &kept_listener);

    agent.await_update(|| match first {
        None => cluster.set_policy("db", ISOLATE_DB),
        Some(_) => cluster.label_pod("web", &json!({"app": "other"})),
    });
    assert!(!agent.allows(web, SERVICE));
    transfer(&kept[1], &kept[0]);
    for (sender, receiver) in [(&asking[0], &asking[1]), (&pushed[1], &pushed[0])] {
        if is_strict {
            assert_cut(&agent, sender, receiver);
        } else {
            transfer(sender, receiver);
        }
    }
}

#[test]
fn updates_under_traffic_lose_no_packet() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, db, .. } = &cluster.node;
    let spec = |port| {
        let ports = format!("[{{protocol: UDP, port: 1, endPort: 65535}}, {{port: {port}}}]");
        format!("{{podSelector: {{}}, ingress: [{{ports: {ports}}}]}}")
    };
    cluster.set_policy("all", &spec(1));
    let (agent, is_done) = (cluster.start_agent("--fail-open=false"), AtomicBool::new(false));
    let (client, known) = (web.udp(0), db.udp(8080));
    thread::scope(|scope| {
        let traffic = scope.spawn(|| {
            while !is_done.load(Ordering::Relaxed) {
                // A new port is a new tuple. Receiving fails after a lost datagram.
                for server in [&known, &db.udp(0)] {
                    client
                        .send_to(b"?", ("10.244.0.3", server.local_addr().unwrap().port()))
                        .unwrap();
                    server.recv(&mut [0]).unwrap();
                }
            }
        });
        for port in 2..30 {
            agent.await_update(|| cluster.set_policy("all", &spec(port)));
        }
        is_done.store(true, Ordering::Relaxed);
        traffic.join().unwrap();
    });
    assert!(agent.metric("packets_total") > 1);
}

//! Which packets pass, with the default flags, while no agent gives verdicts.

use std::net::{SocketAddr, UdpSocket};

use rstest::rstest;
use rustix::process::Signal;

use super::cluster::{Cluster, WEB_TO_DB, open, transfer};
use super::failure::add_daemon_set;
use crate::TIMEOUT;
use crate::namespace::{Namespace, exchange};
use crate::node::{Node, SERVICE};

/// Lets `web` reach only the port 8080, and leaves its ingress open.
const WEB_EGRESS: &str = "
podSelector: {matchLabels: {app: web}}
policyTypes: [Egress]
egress: [{ports: [{port: 8080}]}]";

/// A cluster-wide policy that selects only `db`.
const DB_ONLY: &str = "
priority: 1
subject: {pods: {namespaceSelector: {}, podSelector: {matchLabels: {app: db}}}}
ingress: [{action: Pass, from: [{namespaces: {}}]}]";

/// The address of a pod that starts while no agent gives verdicts.
const NEW_POD: &str = "10.244.0.9";

/// `db` is closed for ingress and `web` for egress. No policy selects `dns`.
#[rstest]
#[case::crashed(Signal::KILL)]
#[case::restarting(Signal::TERM)]
#[case::hanging(Signal::STOP)]
fn selected_pods_stay_closed_and_all_else_goes_on(#[case] signal: Signal) {
    let Some(cluster) = Cluster::create() else { return };
    let Node { host, web, db, dns, outside } = &cluster.node;
    outside.shell("ip route add default via 192.0.2.1");
    cluster.set_policy("db", WEB_TO_DB);
    cluster.set_policy("web", WEB_EGRESS);
    cluster.set_cluster_policy("AdminNetworkPolicy", "db", DB_ONLY);
    add_daemon_set(&cluster, "agent", "--enforce");
    let agent = cluster.start_agent("--daemon-set=shop/agent");
    let listener = db.listen(8080);
    let [client, server] = open(web, SERVICE, &listener);
    // The open connection is idle during this change.
    agent.await_update(|| cluster.set_policy("other", "{podSelector: {matchLabels: {app: none}}}"));

    if signal == Signal::STOP {
        agent.process.signal(signal);
    } else {
        agent.process.stop(signal);
    }

    // Known connections.
    transfer(&server, &client);
    transfer(&client, &server);
    drop(open(web, SERVICE, &listener));

    // The directions that a policy closes.
    assert_dropped(host, &dns.udp(0), db, "10.244.0.3:9000");
    assert_dropped(host, &dns.udp(0), db, "[fd00:244::3]:9000");
    assert_dropped(host, &outside.udp(0), db, "10.244.0.3:9000");
    assert_dropped(host, &web.udp(0), dns, "10.244.0.4:9000");
    assert_dropped(host, &web.udp(0), dns, "[fd00:244::4]:9000");
    assert_dropped(host, &web.udp(0), outside, "192.0.2.2:9000");
    assert_dropped(host, &web.udp(0), host, "192.0.2.1:9000");

    // The other directions of these pods, and the pod without a policy.
    assert_answered(db, dns, "10.244.0.4:9001");
    assert_answered(db, web, "[fd00:244::2]:9001");
    assert_answered(db, outside, "192.0.2.2:9001");
    assert_answered(db, host, "192.0.2.1:9001");
    assert_answered(dns, web, "10.244.0.2:9001");
    assert_answered(dns, outside, "192.0.2.2:9001");
    assert_answered(outside, dns, "10.244.0.4:9001");

    // The kubelet's probes, and pods on the host's network.
    assert_answered(host, db, "10.244.0.3:9002");
    assert_answered(host, web, "[fd00:244::2]:9002");
    assert_answered(host, outside, "192.0.2.2:9002");
    assert_answered(outside, host, "192.0.2.1:9002");
    drop(open(host, SERVICE, &listener));

    // A policy may select a new pod, so only its node reaches it.
    dns.shell(&format!("ip address add {NEW_POD}/32 dev eth0"));
    let new_pod = dns.enter(|| UdpSocket::bind((NEW_POD, 9003)).unwrap());
    new_pod.set_read_timeout(Some(TIMEOUT)).unwrap();
    assert_dropped(host, &new_pod, outside, "192.0.2.2:9004");
    assert_dropped(host, &db.udp(0), dns, &format!("{NEW_POD}:9004"));
    exchange(&host.udp(0), &format!("{NEW_POD}:9003"), &new_pod, b"!");
}

fn port_of(address: &str) -> u16 {
    address.parse::<SocketAddr>().unwrap().port()
}

#[track_caller]
fn assert_answered(client: &Namespace, server: &Namespace, address: &str) {
    exchange(&client.udp(0), address, &server.udp(port_of(address)), b"!");
}

/// Sends a datagram from `client`, and then one from the node, which has to arrive first.
#[track_caller]
fn assert_dropped(host: &Namespace, client: &UdpSocket, server: &Namespace, address: &str) {
    let receiver = server.udp(port_of(address));
    client.send_to(b"c", address).unwrap();
    host.udp(0).send_to(b"n", address).unwrap();

    let mut first = [0];
    receiver.recv(&mut first).unwrap();
    assert_eq!(&first, b"n", "{address} is open");
}

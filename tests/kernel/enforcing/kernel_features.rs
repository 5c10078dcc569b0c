//! What depends on the kernel. `make test-vm` also runs the ignored tests, on a kernel that has their
//! features.

use std::net::SocketAddr;

use rustix::process::Signal;
use socket2::{Domain, Socket, Type};

use super::cluster::{Cluster, WEB_TO_DB};
use crate::node::Node;
use crate::{TIMEOUT, wait};

const SCTP: i32 = 132;

/// The first queries of a pod for IPv4 and IPv6 addresses, which share a socket.
#[test]
fn two_datagrams_that_wait_together_both_arrive() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, dns, .. } = &cluster.node;
    cluster.set_policy("dns", "{podSelector: {matchLabels: {app: dns}}, ingress: [{}]}");
    let agent = cluster.start_agent("");
    let (client, server) = (web.udp(0), dns.udp(5353));
    agent.process.signal(Signal::STOP);
    for query in [b"4", b"6"] {
        client.send_to(query, "10.96.0.10:53").unwrap();
    }
    agent.process.signal(Signal::CONT);
    for _ in 0..2 {
        let (_, sender) = server.recv_from(&mut [0]).unwrap();
        server.send_to(b"!", sender).unwrap();
        client.recv(&mut [0]).unwrap();
    }
}

#[test]
#[ignore = "needs the kernel of `make test-vm`"]
fn the_native_queue_statement_is_preferred() {
    let cluster = Cluster::create().unwrap();
    let _agent = cluster.start_agent("");
    let rules = cluster.node.host.shell("nft list chain inet netenf to-workers");
    assert!(rules.contains("queue flags fanout to 28000"), "{rules}");
}

#[test]
#[ignore = "needs the kernel of `make test-vm`"]
fn sctp_is_decided_by_its_port() {
    let cluster = Cluster::create().unwrap();
    let Node { web, db, .. } = &cluster.node;
    let rule = "{ports: [{protocol: SCTP, port: 8080}, {port: 8081}]}";
    cluster.set_policy(
        "db",
        &format!("{{podSelector: {{matchLabels: {{app: db}}}}, ingress: [{rule}]}}"),
    );
    let agent = cluster.start_agent("");
    let open = |kind| Socket::new(Domain::IPV4, kind, Some(SCTP.into())).unwrap();
    let address = |port| SocketAddr::from(([10, 244, 0, 3], port)).into();
    let server = db.enter(|| open(Type::STREAM));
    server.bind(&address(8080)).and_then(|()| server.listen(1)).unwrap();
    web.enter(|| open(Type::STREAM)).connect_timeout(&address(8080), TIMEOUT).unwrap();

    let denied = web.enter(|| open(Type::STREAM.nonblocking()));
    denied.connect(&address(8081)).unwrap_err();
    wait("the other port is denied", || {
        agent.has_dropped(0, |packet| packet["protocol"] == SCTP && packet["port"] == 8081)
    });
    assert!(!agent.allows(web, "10.244.0.3:8080"));
}

#[test]
#[ignore = "needs the kernel of `make test-vm`"]
fn a_service_of_ipvs_is_decided_by_its_endpoint() {
    let cluster = Cluster::create().unwrap();
    let Node { host, web, db, dns, .. } = &cluster.node;
    host.shell(
        "ip address add 10.96.0.30/32 dev lo
         ipvsadm --add-service --tcp-service 10.96.0.30:80 --scheduler rr
         ipvsadm --add-server --tcp-service 10.96.0.30:80 --real-server 10.244.0.3:8080 --masquerading
         sysctl -q net.ipv4.vs.conntrack=1",
    );
    cluster.set_policy("db", WEB_TO_DB);
    let rule = "{to: [{podSelector: {matchLabels: {app: db}}}]}";
    cluster.set_policy(
        "web",
        &format!("{{podSelector: {{matchLabels: {{app: web}}}}, egress: [{rule}]}}"),
    );
    let (agent, _server) = (cluster.start_agent("--fail-open=false"), db.listen(8080));
    assert_eq!([web, dns].map(|client| agent.allows(client, "10.96.0.30:80")), [true, false]);
}

#[test]
#[ignore = "needs the kernel of `make test-vm`"]
fn a_flowtable_is_named() {
    let cluster = Cluster::create().unwrap();
    cluster
        .node
        .host
        .shell("nft 'table ip fastpath { flowtable all { hook ingress priority 0; }; }'");
    cluster.start_agent("").process.expect("fastpath");
}

//! What the agent records for each kind of traffic.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::SocketAddr;

use netenf_testkit::deadline::wait_for;
use socket2::{Domain, Protocol, Socket, Type};

use crate::agent::Recorder;
use crate::namespace::exchange;
use crate::node::{Node, SERVICE};
use crate::{TIMEOUT, wait};

#[test]
fn translated_connections_have_their_client_service_and_backend() {
    let Some(Node { host, web, db, outside, .. }) = Node::create() else { return };
    let settings =
        || host.shell("nft -s list ruleset; sysctl net.bridge net.netfilter.nf_conntrack_events");
    let (_servers, before) =
        ([db.listen(8080), host.listen(9100), outside.listen(443)], settings());
    let agent = Recorder::start(&host, "");
    for (client, address) in [
        (&web, SERVICE),
        (&web, SERVICE),
        (&web, "[fd00:96::20]:80"),
        (&web, "10.244.0.3:8080"),
        (&web, "10.244.0.1:9100"),
        (&web, "192.0.2.2:443"),
        (&db, SERVICE),
        (&host, SERVICE),
        (&host, "127.0.0.1:9100"),
        (&outside, "192.0.2.1:30080"),
    ] {
        client.connect(address).unwrap_or_else(|error| panic!("{address}: {error}"));
    }
    assert_eq!(settings(), before);
    assert_eq!(
        agent.stop().edges(),
        [
            "10.244.0.2 > 10.244.0.1 9100/TCP answered x1",
            "10.244.0.2 > 10.244.0.3 8080/TCP answered x1",
            "10.244.0.2 > 10.244.0.3 8080/TCP via 10.96.0.20:80 answered x2",
            "10.244.0.2 > 192.0.2.2 443/TCP answered x1",
            "10.244.0.3 > 10.244.0.3 8080/TCP via 10.96.0.20:80 answered x1",
            "192.0.2.1 > 10.244.0.3 8080/TCP via 10.96.0.20:80 answered x1",
            "192.0.2.2 > 10.244.0.3 8080/TCP via 192.0.2.1:30080 answered x1",
            "fd00:244::2 > fd00:244::3 8080/TCP via [fd00:96::20]:80 answered x1",
        ]
    );
}

#[test]
fn refused_and_dropped_connections_differ_from_answered_ones() {
    let Some(Node { host, web, db, .. }) = Node::create() else { return };
    let drop_at = |hook, port| {
        format!(
            "nft 'add table ip f; add chain ip f c {{ type filter hook {hook} priority 0; }}; add rule ip f c tcp dport {port} drop'"
        )
    };
    host.shell(&drop_at("forward", 9998));
    db.shell(&drop_at("input", 9999));
    let agent = Recorder::start(&host, "--report-interval=200ms");
    web.connect("10.244.0.3:81").unwrap_err();
    web.attempt("10.244.0.3:9998");
    web.attempt("10.244.0.3:9999");
    wait("the attempt times out", || agent.read().edges().len() == 2);
    assert_eq!(
        agent.stop().edges(),
        [
            "10.244.0.2 > 10.244.0.3 81/TCP refused x1",
            "10.244.0.2 > 10.244.0.3 9999/TCP unanswered x1"
        ]
    );
}

#[test]
fn udp_follows_the_first_packet_unless_that_may_be_a_late_answer() {
    let Some(Node { host, web, db, .. }) = Node::create() else { return };
    let (client, server, sink) = (web.udp(40000), db.udp(7000), db.udp(8125));
    let agent = Recorder::start(&host, "");
    exchange(&client, "10.244.0.3:7000", &server, b"!");
    exchange(&server, "10.244.0.2:40000", &client, b"!");
    exchange(&db.udp(0), "10.244.0.2:7001", &web.udp(7001), b"!");
    client.send_to(b"metric", "10.244.0.3:8125").unwrap();
    sink.recv(&mut [0]).unwrap();
    host.shell("conntrack -D -p udp --dport 7000");
    exchange(&server, "10.244.0.2:40000", &client, b"!");
    assert_eq!(
        agent.stop().edges(),
        [
            "10.244.0.2 > 10.244.0.3 7000/UDP answered x1",
            "10.244.0.2 > 10.244.0.3 8125/UDP unanswered x1",
            "10.244.0.3 > 10.244.0.2 40000/UDP unknown x1",
            "10.244.0.3 > 10.244.0.2 7001/UDP answered x1",
        ]
    );
}

#[test]
fn a_forgotten_tcp_connection_is_not_taken_for_a_new_one() {
    let Some(Node { host, web, db, .. }) = Node::create() else { return };
    let server = db.listen(8080);
    let mut client = web.connect("10.244.0.3:8080").unwrap();
    let (mut accepted, from) = server.accept().unwrap();
    host.shell("conntrack -F");
    let agent = Recorder::start(&host, "");
    accepted.write_all(b"!").unwrap();
    client.read_exact(&mut [0]).unwrap();
    assert_eq!(
        agent.stop().edges(),
        [format!("10.244.0.3 > 10.244.0.2 {}/TCP unknown x1", from.port())]
    );
}

#[test]
fn icmp_and_sctp_are_recorded() {
    let Some(Node { host, web, db, .. }) = Node::create() else { return };
    host.shell("sysctl -q net.netfilter.nf_conntrack_checksum=0");
    let agent = Recorder::start(&host, "");
    web.shell("busybox ping -c 1 10.244.0.3; busybox ping -c 1 fd00:244::3");
    // INIT and INIT ACK (RFC 9260) go through raw sockets, since not every kernel has SCTP.
    let raw = || Socket::new(Domain::IPV4, Type::RAW, Some(Protocol::SCTP)).unwrap();
    let sockets = [web.enter(raw), db.enter(raw)];
    for (side, to, ports, tag) in
        [(0, "10.244.0.3:0", [40000_u16, 3868], 0), (1, "10.244.0.2:0", [3868, 40000], 7)]
    {
        let mut packet = ports.map(u16::to_be_bytes).concat();
        packet.extend([0, 0, 0, tag, 0, 0, 0, 0]);
        packet.extend([1 + side, 0, 0, 20, 0, 0, 0, 7, 0, 0, 9, 0, 0, 1, 0, 1, 0, 0, 0, 1]);
        let to: SocketAddr = to.parse().unwrap();
        sockets[usize::from(side)].send_to(&packet, &to.into()).unwrap();
        let mut receiver = &sockets[usize::from(1 - side)];
        receiver.set_read_timeout(Some(crate::TIMEOUT)).unwrap();
        receiver.read_exact(&mut [0]).unwrap();
    }
    assert_eq!(
        agent.stop().edges(),
        [
            "10.244.0.2 > 10.244.0.3 3868/SCTP answered x1",
            "10.244.0.2 > 10.244.0.3 ICMP unknown x1",
            "fd00:244::2 > fd00:244::3 ICMPV6 unknown x1",
        ]
    );
}

#[test]
fn a_port_that_is_used_again_at_once_counts_each_time_in_any_zone() {
    let Some(Node { host, web, db, .. }) = Node::create() else { return };
    host.shell("nft 'add table ip z; add chain ip z c { type filter hook prerouting priority raw; }; add rule ip z c ct zone set 7'");
    web.shell("sysctl -q net.ipv4.ip_local_port_range='40000 40000'");
    let server = db.listen(8080);
    let agent = Recorder::start(&host, "");
    for _ in 0..20 {
        // The port is in use until the last ACK arrives, and while a process that another test
        // starts holds a copy of the socket. A connect that fails for this reason sends nothing.
        let connect = || match web.connect("10.244.0.3:8080") {
            Err(error) if error.kind() == ErrorKind::AddrNotAvailable => Ok(None),
            result => Ok(Some(result.unwrap())),
        };
        let mut client = wait_for(TIMEOUT, "the port is free", connect).unwrap();
        drop(server.accept().unwrap());
        assert_eq!(client.read(&mut [0]).unwrap(), 0);
    }
    assert_eq!(agent.stop().edges(), ["10.244.0.2 > 10.244.0.3 8080/TCP answered x20"]);
}

#[test]
fn each_start_finds_the_connections_that_are_open() {
    let Some(Node { host, web, db, .. }) = Node::create() else { return };
    let _server = db.listen(8080);
    let _pool = [SERVICE; 3].map(|address| web.connect(address).unwrap());
    drop(Recorder::start(&host, ""));
    let expected = ["10.244.0.2 > 10.244.0.3 8080/TCP via 10.96.0.20:80 answered x1"];
    assert_eq!(Recorder::start(&host, "").stop().edges(), expected);

    // The remaining time of the entries now looks like that after some idle days.
    host.shell("sysctl net.netfilter.nf_conntrack_tcp_timeout_established=900000");
    let later = Recorder::start(&host, "").stop();
    assert!(later.has_idle_connection() && later.edges() == expected);
}

#[test]
fn only_open_connections_are_reported_again() {
    let Some(Node { host, web, db, .. }) = Node::create() else { return };
    let (_pool_server, server) = (db.listen(8080), db.listen(8081));
    let mut pool = web.connect(SERVICE).unwrap();
    drop((web.connect("10.244.0.3:8081").unwrap(), server.accept().unwrap()));
    let agent = Recorder::start(&host, "--report-interval=200ms --open-connections-interval=200ms");
    let counts = || agent.read().counts().into_values().collect::<Vec<_>>();
    wait("the pool is reported again", || {
        pool.write_all(b"!").unwrap();
        counts().first() >= Some(&3)
    });
    assert_eq!(counts()[1], 1);
}

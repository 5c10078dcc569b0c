//! More connections than the agent or the kernel can hold.

use std::net::{Ipv4Addr, TcpListener, TcpStream};

use rustix::process::Signal;

use crate::agent::Recorder;
use crate::namespace::Namespace;
use crate::node::{Node, SERVICE};
use crate::wait;

const EDGE: &str = "10.244.0.2 > 10.244.0.3 8080/TCP via 10.96.0.20:80 answered";

/// Opens and closes connections to the Service, as fast as possible.
fn connect(client: &Namespace, server: &TcpListener, count: u64) {
    client.enter(|| {
        for _ in 0..count {
            let _client = TcpStream::connect(SERVICE).unwrap();
            drop(server.accept().unwrap());
        }
    });
}

/// Sends a datagram to each of `count` addresses and ports outside.
fn scan(client: &Namespace, count: u32) {
    let socket = client.udp(0);
    for number in 0..count {
        let [_, a, b, c] = number.to_be_bytes();
        socket
            .send_to(&[], (Ipv4Addr::new(198, 51, 100, c), 1 + u16::from_be_bytes([a, b])))
            .unwrap();
    }
}

#[test]
fn connections_at_full_speed_are_counted_exactly() {
    let Some(Node { host, web, db, .. }) = Node::create() else { return };
    let agent = Recorder::start(&host, "");
    connect(&web, &db.listen(8080), 20_000);
    let recording = agent.stop();
    assert_eq!((recording.edges(), recording.lost("")), (vec![format!("{EDGE} x20000")], None));
}

#[test]
fn lost_events_are_counted_and_their_edges_are_found_in_the_table() {
    const COUNT: u64 = 60_000;
    let Some(Node { host, web, db, .. }) = Node::create() else { return };
    let agent = Recorder::start(&host, "--report-interval=200ms");
    agent.process.signal(Signal::STOP);
    connect(&web, &db.listen(8080), COUNT);
    let (_server, _open) = (db.listen(5432), web.connect("10.244.0.3:5432").unwrap());
    agent.process.signal(Signal::CONT);
    let found = "10.244.0.2 > 10.244.0.3 5432/TCP answered";
    wait("the table is read", || agent.read().counts().contains_key(found));
    let recording = agent.stop();
    let (counted, lost) = (recording.counts()[EDGE], recording.lost("conntrack events").unwrap());
    // A pass over the table adds one to each window.
    assert!(counted < COUNT && (counted + lost).abs_diff(COUNT) < 600, "{counted} + {lost}");
}

#[test]
fn a_full_table_costs_counted_losses_and_no_memory() {
    let Some(Node { host, web, db, outside, .. }) = Node::create() else { return };
    let _server = db.listen(8080);
    let _open = web.connect(SERVICE).unwrap();
    let setting = |name| -> u32 {
        host.shell(&format!("sysctl -n net.netfilter.nf_conntrack_{name}")).trim().parse().unwrap()
    };
    host.shell("sysctl -q net.netfilter.nf_conntrack_udp_timeout=600");
    outside.shell("ip route add blackhole default");
    let (size, during) = (setting("max"), Recorder::start(&host, "--max-edges=1000"));
    let memory = during.process.peak_memory();
    scan(&host, size + 1_000);
    assert!(setting("count") > size - 1_000);
    let after = Recorder::start(&host, "--max-edges=1000");
    for agent in [during, after] {
        let growth = agent.process.peak_memory().saturating_sub(memory);
        assert!(growth < 16 << 20, "{growth} bytes more");
        let recording = agent.stop();
        let counts = recording.counts();
        let accounted = counts.values().sum::<u64>() + recording.lost("").unwrap();
        assert!(counts.contains_key(EDGE) && accounted > u64::from(size - 1_000), "{accounted}");
    }
}

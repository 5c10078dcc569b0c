//! The names of outside peers.

use std::io::{Read as _, Write as _};

use crate::agent::{self, Recorder};
use crate::namespace::exchange;
use crate::node::Node;

/// An answer that `NAME.test` is 192.0.2.2.
pub(crate) fn answer(name: u8) -> Vec<u8> {
    let question =
        [b"\0\x01\x81\x80\0\x01\0\x01\0\0\0\0\x01", &[name][..], b"\x04test\0\0\x01\0\x01"];
    [&question.concat()[..], b"\xc0\x0c\0\x01\0\x01\0\0\0\x1e\0\x04\xc0\0\x02\x02"].concat()
}

#[test]
fn only_answers_of_the_clusters_resolvers_name_a_clients_peers() {
    let Some(Node { host, web, db, dns, outside }) = Node::create() else { return };
    let (_server, udp, tcp) = (outside.listen(443), dns.udp(5353), dns.listen(5353));
    let agent =
        Recorder::start(&host, "--dns-servers=fd00:96::10,10.96.0.10 --report-interval=24h");
    exchange(&web.udp(0), "10.96.0.10:53", &udp, &answer(b'u'));
    exchange(&web.udp(0), "10.244.0.3:53", &db.udp(53), &answer(b'x'));
    let mut client = web.connect("10.96.0.10:53").unwrap();
    let (mut server, message) = (tcp.accept().unwrap().0, answer(b't'));
    for part in [&[0, message.len().try_into().unwrap()], &message[..9], &message[9..]] {
        server.write_all(part).unwrap();
        client.read_exact(&mut part.to_vec()).unwrap();
    }
    for pod in [&web, &db] {
        pod.connect("192.0.2.2:443").unwrap();
    }
    let mut edges = agent.stop().edges();
    edges.retain(|edge| edge.contains("443"));
    assert_eq!(
        edges,
        [
            "10.244.0.2 > 192.0.2.2 443/TCP t.test u.test answered x1",
            "10.244.0.3 > 192.0.2.2 443/TCP answered x1"
        ]
    );
}

#[test]
fn answers_over_ipv6_name_ipv6_peers() {
    let Some(Node { host, web, db, dns, .. }) = Node::create() else { return };
    let _server = db.listen(443);
    let agent = Recorder::start(&host, "--dns-servers=10.96.0.10,fd00:96::10");
    let mut message = answer(b'v');
    message.truncate(message.len() - 14);
    message.extend(b"\0\x1c\0\x01\0\0\0\x1e\0\x10\xfd\0\x02\x44\0\0\0\0\0\0\0\0\0\0\0\x03");
    exchange(&web.udp(0), "[fd00:96::10]:53", &dns.udp(5353), &message);
    web.connect("[fd00:244::3]:443").unwrap();
    assert_eq!(agent.stop().edges()[0], "fd00:244::2 > fd00:244::3 443/TCP v.test answered x1");
}

#[test]
fn names_need_one_more_capability() {
    let Some(Node { host, .. }) = Node::create() else { return };
    let agent = agent::start(&host, "+net_admin", "-o - --dns-servers=10.96.0.10");
    agent.ends(3, &["needs the capability NET_RAW"]);
}

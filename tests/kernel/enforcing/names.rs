//! Rules with domain names.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::Ipv4Addr;
use std::process::Command;

use netenf_testkit::background::Background;
use netenf_testkit::binary::peer_program;
use netenf_testkit::compatibility::recorded;
use rustix::process::Signal;
use serde_json::json;
use tempfile::NamedTempFile;

use super::cluster::{Cluster, POLICIES, assert_cut, open, transfer, yaml};
use crate::namespace::exchange;
use crate::node::Node;
use crate::wait;

const RESOLVER: &str = "10.96.0.10:53";
const FLAGS: &str = "--dns-servers=10.96.0.10";

/// Lets pods reach other pods and one pattern of names, and nothing else.
fn allow_only(cluster: &Cluster, pattern: &str) {
    let rules = format!(
        "[{{action: Accept, to: [{{namespaces: {{}}}}]}}, {{action: Accept, to: [{{domainNames: ['{pattern}']}}]}}, \
         {{action: Deny, to: [{{networks: [0.0.0.0/0]}}]}}]"
    );
    let spec =
        format!("{{tier: Admin, priority: 1, subject: {{namespaces: {{}}}}, egress: {rules}}}");
    cluster.set_cluster_policy("ClusterNetworkPolicy", "names", &spec);
}

fn encode(name: &str) -> Vec<u8> {
    let label = |label: &str| [&[label.len().try_into().unwrap()], label.as_bytes()].concat();
    name.split('.').flat_map(label).chain([0]).collect()
}

/// An answer that `name` is an alias of `cdn.test`, which has `count` addresses. The last one is
/// 192.0.2.2.
fn answer(name: &str, count: u8) -> Vec<u8> {
    let record = |owner, kind, data: &[u8]| {
        [&encode(owner)[..], &[0, kind, 0, 1, 0, 0, 0, 1, 0, data.len().try_into().unwrap()], data]
            .concat()
    };
    let mut message = vec![0, 1, 0x81, 0x80, 0, 1, 0, count + 1, 0, 0, 0, 0];
    message.extend([encode(name), vec![0, 1, 0, 1], record(name, 5, &encode("cdn.test"))].concat());
    let addresses = (1..count).map(|last| Ipv4Addr::new(198, 51, 100, last));
    for address in addresses.chain([Ipv4Addr::new(192, 0, 2, 2)]) {
        message.extend(record("cdn.test", 1, &address.octets()));
    }
    message
}

#[test]
fn only_a_resolvers_answer_opens_an_address_and_only_for_its_client() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, db, dns, .. } = &cluster.node;
    allow_only(&cluster, "*.example.test");
    let agent = cluster.start_agent(FLAGS);
    let allowed = || [web, db].map(|pod| agent.allows(pod, "192.0.2.2:443"));
    let (udp, tcp) = (dns.udp(5353), dns.listen(5353));

    exchange(&web.udp(0), RESOLVER, &udp, &answer("other.test", 1));
    exchange(&web.udp(0), RESOLVER, &udp, b"\0\x01\x81\x80\0\x01 cut off");
    exchange(&web.udp(0), "10.244.0.3:53", &db.udp(53), &answer("api.example.test", 1));
    // A packet with the resolver's address that answers no query.
    db.shell("ip address add 10.96.0.10/32 dev lo");
    let (forger, victim) =
        (db.enter(|| std::net::UdpSocket::bind(RESOLVER).unwrap()), web.udp(4000));
    forger.send_to(&answer("api.example.test", 1), "10.244.0.2:4000").unwrap();
    victim.recv(&mut [0; 512]).unwrap();
    db.shell("ip address del 10.96.0.10/32 dev lo");
    assert_eq!(allowed(), [false, false]);

    exchange(&web.udp(0), RESOLVER, &udp, &answer("ApI.Example.TEST", 100));
    assert_eq!(allowed(), [true, false]);

    let ([mut client, mut server], message) =
        (open(db, RESOLVER, &tcp), answer("a.b.example.test", 100));
    let length = u16::try_from(message.len()).unwrap().to_be_bytes();
    for part in [&length[..], &message[..1000], &message[1000..]] {
        server.write_all(part).unwrap();
        client.read_exact(&mut part.to_vec()).unwrap();
    }
    assert_eq!(allowed(), [true, true]);
}

#[test]
fn the_answers_of_coredns_open_all_their_addresses() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, db, dns, outside, .. } = &cluster.node;
    let addresses: Vec<_> = (101..=200).map(|last| format!("192.0.2.{last}")).collect();
    let [hosts, interface] = ["$ big.example.test\n", "ip address add $/32 dev lo\n"]
        .map(|line| addresses.iter().map(|address| line.replace('$', address)).collect::<String>());
    outside.shell(&interface);
    let file = NamedTempFile::new().unwrap();
    let hosts = format!("hosts /dev/null {{\n192.0.2.2 api.example.test\n{hosts}}}");
    fs::write(&file, format!(".:5353 {{\n{hosts}\n}}\n")).unwrap();
    let mut command = Command::new(peer_program("addons").join("coredns"));
    command.arg("-conf").arg(file.path());
    let server = dns.enter(|| Background::start(command));
    server.expect("CoreDNS-");
    allow_only(&cluster, "*.example.test");
    let agent = cluster.start_agent(FLAGS);
    let query =
        |name| [&[0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0][..], &encode(name), &[0, 1, 0, 1]].concat();

    let (socket, mut reply) = (web.udp(0), [0; 512]);
    socket.send_to(&query("API.example.test"), RESOLVER).unwrap();
    socket.recv(&mut reply).unwrap();
    assert_eq!([web, db].map(|pod| agent.allows(pod, "192.0.2.2:443")), [true, false]);

    let big = query("big.example.test");
    socket.send_to(&big, RESOLVER).unwrap();
    socket.recv(&mut reply).unwrap();
    assert_ne!(reply[2] & 2, 0, "the answer is not truncated");
    let (mut stream, mut length) = (web.connect(RESOLVER).unwrap(), [0; 2]);
    stream.write_all(&[&[0, big.len().try_into().unwrap()], &big[..]].concat()).unwrap();
    stream.read_exact(&mut length).unwrap();
    stream.read_exact(&mut vec![0; u16::from_be_bytes(length).into()]).unwrap();
    let attempts = addresses.iter().map(|address| agent.attempt(web, &format!("{address}:443")));
    assert!(attempts.collect::<Vec<_>>().iter().all(|attempt| agent.is_answered(attempt)));
    assert!(!agent.allows(db, "192.0.2.200:443"));
}

#[test]
fn a_connection_to_a_name_outlasts_a_restart_and_ends_with_its_rule() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, dns, outside, .. } = &cluster.node;
    allow_only(&cluster, "api.example.test");
    let (first, listener, resolver) =
        (cluster.start_agent(FLAGS), outside.listen(443), dns.udp(5353));
    let look_up = || exchange(&web.udp(0), RESOLVER, &resolver, &answer("api.example.test", 1));
    look_up();
    let [client, server] = open(web, "192.0.2.2:443", &listener);
    first.await_update(|| cluster.label_pod("dns", &json!({"unrelated": "change"})));
    transfer(&server, &client);

    first.process.stop(Signal::KILL);
    let agent = cluster.start_agent(FLAGS);
    transfer(&client, &server);
    assert!(!agent.allows(web, "192.0.2.2:443"));
    look_up();
    agent.await_update(|| allow_only(&cluster, "other.example.test"));
    assert_cut(&agent, &client, &server);
}

#[test]
fn a_name_counts_before_its_pod_has_an_address() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, dns, .. } = &cluster.node;
    allow_only(&cluster, "api.example.test");
    cluster.delete_pod("web");
    cluster.schedule_pod("web");
    let agent = cluster.start_agent(&format!("{FLAGS} --new-pod-timeout=1h"));
    assert!(!agent.allows(web, "192.0.2.2:443"));
    exchange(&web.udp(0), RESOLVER, &dns.udp(5353), &answer("api.example.test", 1));
    assert!(agent.allows(web, "192.0.2.2:443"));
    agent.await_update(|| cluster.set_address("web", 2));
    assert!(agent.allows(web, "192.0.2.2:443"));
}

/// As nginx does, the client looks up its server only once.
#[test]
fn a_name_from_before_protect_mode_counts_and_outlasts_a_crash() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, dns, .. } = &cluster.node;
    let folder = tempfile::tempdir().unwrap();
    let [saved, recording] = ["names", "flows"].map(|name| folder.path().join(name));
    let flags = format!("{FLAGS} --names-file={} -o {}", saved.display(), recording.display());
    let first = cluster.start_agent(&flags);
    exchange(&web.udp(0), RESOLVER, &dns.udp(5353), &answer("u.test", 1));
    let text = || fs::read_to_string(&saved).unwrap_or_default();
    wait("the name is saved", || text().contains("u.test"));
    let policy = fs::read_to_string(recorded("02cbc483").join("enforcer/exported.yaml")).unwrap();
    first.await_update(|| drop(cluster.request("POST", POLICIES, &yaml(&policy))));
    let servers = ["192.0.2.2:443", "192.0.2.2:80", "192.0.2.3:443"];
    assert_eq!(servers.map(|server| first.allows(web, server)), [true, false, false]);

    first.process.stop(Signal::KILL);
    fs::write(&saved, text() + "damaged\n").unwrap();
    let agent = cluster.start_agent(&flags);
    assert_eq!(servers.map(|server| agent.allows(web, server)), [true, false, false]);
    assert_eq!(agent.metric("damaged_names_total"), 1);
    cluster.delete_pod("web");
    wait("the name ends with its pod", || !text().contains("u.test"));
}

#[test]
fn the_next_agent_has_a_name_that_was_looked_up_just_before_it_took_over() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, db, dns, .. } = &cluster.node;
    allow_only(&cluster, "api.example.test");
    let folder = tempfile::tempdir().unwrap();
    let flags = format!("{FLAGS} --names-file={}/names", folder.path().display());
    let old = cluster.start_agent(&flags);
    exchange(&web.udp(0), RESOLVER, &dns.udp(5353), &answer("api.example.test", 1));
    old.process.signal(Signal::STOP);
    let new = cluster.start_agent(&flags);
    old.process.signal(Signal::CONT);
    assert_eq!([web, db].map(|pod| new.allows(pod, "192.0.2.2:443")), [true, false]);
    assert_eq!(new.metric("damaged_names_total"), 0);
    drop(old);
}

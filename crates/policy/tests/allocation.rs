//! Tests the memory of the engine with an allocator that counts.

#![allow(missing_docs, clippy::unwrap_used, clippy::cast_possible_truncation, reason = "a test")]

#[path = "allocation/world.rs"]
mod world;

use std::sync::Arc;
use std::time::Duration;

use ipnet::Ipv4Net;
use netenf_policy::dns::{Answer, CacheScope, CacheSettings, DnsClient, Record, RecordData};
use netenf_policy::{
    DomainCache, DomainPattern, Engine, Packet, Peer, PodSet, Policy, PolicyObject, Port, Protocol,
    Rule, Selector, Tier, Transport,
};
use world::{Size, address, cluster, cluster_policy};

/// An engine with peers and ports of every kind.
fn engine() -> Engine {
    let size = Size { pods: 2_000, cluster_policies: 50, network_policies: 20 };
    let mut cluster = cluster(size);
    let resolver = address(1);
    cluster.dns = DomainCache::new(CacheSettings {
        scope: CacheScope::Pod,
        resolvers: [resolver].into(),
        ..CacheSettings::default()
    });
    let mut engine = Engine::new(cluster);
    let mut policy = cluster_policy(1_000);
    policy.subject = PodSet::default();
    policy.priority = -1;
    let egress = policy.egress.as_mut().unwrap();
    egress[0].peers = vec![Peer::Domains(vec![DomainPattern::parse("*.example.com").unwrap()])];
    egress[1].peers = vec![Peer::Nodes(Selector::default())];
    egress[1].ports = Some(vec![Port::Named("web".into())]);
    engine.apply_policy(policy);
    let data = RecordData::Address("203.0.113.7".parse().unwrap());
    let record = Record { owner: "a.example.com", ttl: Duration::from_mins(1), data };
    let client = DnsClient::Pod("namespace-0".into(), "workload-0-00000000-00000".into());
    let answer = Answer { resolver, client, question: "a.example.com", records: vec![record] };
    engine.apply_dns_answer(&answer, Duration::ZERO).unwrap();
    engine
}

#[test]
fn a_verdict_does_not_allocate() {
    let snapshot = engine().publish();
    let others = ["203.0.113.7", "192.0.2.1", "172.16.0.1", "2001:db8::1", "198.51.100.9"];
    let mut ends: Vec<_> = (0..200).map(|index| address(index * 7)).collect();
    ends.extend(others.map(|text| text.parse::<std::net::IpAddr>().unwrap()));
    let transports = [
        Transport::Port(Protocol::Tcp, 8_080),
        Transport::Port(Protocol::Tcp, 10_005),
        Transport::UnknownPort(Protocol::Udp),
        Transport::Other,
    ];
    let (mut allowed, mut denied) = (0_u32, 0_u32);
    let measured = allocation_counter::measure(|| {
        for source in &ends {
            for destination in &ends {
                for transport in transports {
                    let packet = Packet { source: *source, destination: *destination, transport };
                    let verdict = snapshot.verdict(&packet, Duration::from_secs(1));
                    *(if verdict.is_allowed() { &mut allowed } else { &mut denied }) += 1;
                }
            }
        }
    });
    assert_eq!(measured.count_total, 0);
    assert!(allowed > 1_000 && denied > 1_000, "{allowed} allowed, {denied} denied");
    let measured = allocation_counter::measure(|| drop(std::hint::black_box(Box::new(1))));
    assert_eq!(measured.count_total, 1, "the allocator counts");
}

/// A very large policy: 100 rules, each with 100 blocks with exceptions and 100 wide port ranges.
fn large_policy() -> Policy {
    let cidr = |rule: u32, peer: u32| {
        let network = Ipv4Net::new((0x0B00_0000 + (rule * 100 + peer) * 256).into(), 24).unwrap();
        let except = Ipv4Net::new(network.network(), 25).unwrap();
        Peer::block(network.into(), vec![except.into()])
    };
    let port = |rule: u32, port: u32| {
        let first = (rule * 331 + port * 7) as u16;
        Port::numbers(Protocol::Tcp, first, u16::MAX - first / 2)
    };
    let rule = |rule| {
        let peers = (0..100).map(|peer| cidr(rule, peer)).collect();
        Rule::accept(Some(peers), Some((0..100).map(|at| port(rule, at)).collect()))
    };
    let object = PolicyObject::namespaced("NetworkPolicy", "namespace-0", "large");
    let subject = PodSet::in_namespace("namespace-0", Selector::default());
    Policy {
        egress: Some((0..100).map(rule).collect()),
        ..Policy::new(object, Tier::NETWORK_POLICY, subject)
    }
}

/// The memory grows with the number of blocks and ports, not with their product.
#[test]
fn a_large_policy_needs_little_memory() {
    let size = Size { pods: 2_000, cluster_policies: 0, network_policies: 0 };
    let mut engine = Engine::new(cluster(size));
    let policy = Arc::new(large_policy());
    let measured = allocation_counter::measure(|| {
        engine.apply_policy(policy);
        drop(engine.publish());
    });
    let (peak, kept) = (measured.bytes_max / 1_000_000, measured.bytes_current / 1_000_000);
    assert!(peak < 10 && kept < 5, "{peak} MB at most, {kept} MB kept");
}

//! Tests lists that are as long as an object can hold.

use std::time::Duration;

use ipnet::{IpNet, Ipv4Net};
use netenf_policy::cluster::Pod;
use netenf_policy::{
    Engine, Labels, Operator, Packet, Peer, PodSet, Policy, PolicyObject, Port, Protocol,
    Requirement, Rule, Selector, Tier,
};
use rstest::rstest;

const LENGTH: u32 = 10_000;

fn host(index: u32) -> IpNet {
    Ipv4Net::new((0x0B00_0000 + index * 2).into(), 32).unwrap().into()
}

fn around() -> IpNet {
    "11.0.0.0/8".parse().unwrap()
}

/// Many equal blocks. Each excepts the lower half and one address of that half.
fn block_without_half() -> Vec<Peer> {
    let half: IpNet = "11.0.0.0/9".parse().unwrap();
    let except = |index| vec![half, host(index)];
    (0..LENGTH).map(|index| Peer::block(around(), except(index))).collect()
}

/// Many equal blocks. Each excepts another address, so together they contain all addresses.
fn block_without_each() -> Vec<Peer> {
    (0..LENGTH).map(|index| Peer::block(around(), vec![host(index)])).collect()
}

fn block_without_all() -> Vec<Peer> {
    vec![Peer::block(around(), (0..LENGTH).map(host).collect())]
}

fn hosts() -> Vec<Peer> {
    (0..LENGTH).map(|index| Peer::block(host(index), Vec::new())).collect()
}

/// Blocks that contain each other, repeated many times.
fn nested() -> Vec<Peer> {
    let cidr = |index: u32| {
        let length = u8::try_from(index % 33).unwrap();
        Ipv4Net::new(0x0B00_0000.into(), length).unwrap().trunc().into()
    };
    (0..LENGTH).map(|index| Peer::block(cidr(index), vec![host(index)])).collect()
}

fn pods_of_many_values() -> Vec<Peer> {
    let values = (0..LENGTH).map(|value| format!("{value}").into()).collect();
    let requirement = Requirement { key: "app".into(), operator: Operator::In(values) };
    let pods = Selector { labels: Labels::default(), requirements: vec![requirement] };
    vec![Peer::Pods(PodSet::in_namespace("x", pods))]
}

fn wide_ports() -> Vec<Port> {
    let port = |index: u32| {
        let first = u16::try_from(index % 100).unwrap();
        Port::numbers(Protocol::Tcp, first, u16::MAX - first)
    };
    (0..LENGTH).map(port).collect()
}

fn pod(name: &str, address: &str) -> Pod {
    Pod {
        namespace: "x".into(),
        name: name.into(),
        labels: [("app", name)].into_iter().collect(),
        addresses: vec![address.parse().unwrap()],
        ..Pod::default()
    }
}

#[rstest]
#[case::block_without_half(block_without_half())]
#[case::block_without_each(block_without_each())]
#[case::block_without_all(block_without_all())]
#[case::hosts(hosts())]
#[case::nested(nested())]
#[case::pods_of_many_values(pods_of_many_values())]
fn both_evaluators_agree_on_long_lists(#[case] peers: Vec<Peer>) {
    let mut engine = Engine::default();
    engine.apply_pod(pod("subject", "10.0.0.1"));
    engine.apply_pod(pod("9999", "10.0.0.2"));
    let object = PolicyObject::namespaced("NetworkPolicy", "x", "long");
    engine.apply_policy(Policy {
        egress: Some(vec![Rule::accept(Some(peers), Some(wide_ports()))]),
        ..Policy::new(object, Tier::NETWORK_POLICY, PodSet::in_namespace("x", Selector::default()))
    });
    let snapshot = engine.publish();
    for destination in ["11.0.0.0", "11.0.0.1", "11.0.78.30", "11.200.0.1", "10.0.0.2", "12.0.0.1"]
    {
        for port in [0, 50, u16::MAX] {
            let (source, destination) = ("10.0.0.1".parse().unwrap(), destination.parse().unwrap());
            let packet = Packet::new(source, destination, Protocol::Tcp, port);
            let allowed = engine.explain(&packet, Duration::ZERO).is_allowed();
            assert_eq!(
                snapshot.verdict(&packet, Duration::ZERO).is_allowed(),
                allowed,
                "{packet:?}"
            );
        }
    }
}

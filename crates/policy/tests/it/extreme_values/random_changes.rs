//! Applies random changes at random times. After each change both evaluators must agree.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use netenf_policy::cluster::{Node, Pod};
use netenf_policy::dns::{Answer, CacheSettings, DnsClient, Record, RecordData};
use netenf_policy::{
    Cluster, DomainCache, Engine, Labels, Packet, PodSet, Policy, PolicyObject, Protocol,
};
use proptest::collection::vec;
use proptest::prelude::*;

use crate::text::cluster_wide;

use super::{address, cluster_policy, labels, near, network_policy, node, number, pod};

const RESOLVER: &str = "10.96.0.10";

/// A change. There are few names, so that objects are often replaced or deleted, even before they
/// exist.
#[derive(Debug, Clone)]
enum Change {
    Pod(Pod),
    Namespace(Labels),
    Node(Node),
    Policy(Policy),
    Deletion(Deletion),
    Answer(IpAddr, Duration, Duration),
    RemoveExpired(Duration),
}

#[derive(Debug, Clone)]
enum Deletion {
    Pod(Arc<str>),
    Namespace,
    Node(Arc<str>),
    Network(Arc<str>),
    Cluster(Arc<str>),
}

fn in_namespace(name: &str) -> PolicyObject {
    PolicyObject::namespaced("NetworkPolicy", "x", name)
}

fn name() -> impl Strategy<Value = Arc<str>> {
    proptest::sample::select(&["a", "b", "c"][..]).prop_map(Arc::from)
}

fn time() -> impl Strategy<Value = Duration> {
    prop_oneof![
        4 => (0_u64..1_000).prop_map(Duration::from_secs),
        1 => Just(Duration::ZERO),
        1 => Just(Duration::MAX),
    ]
}

fn deletion() -> impl Strategy<Value = Deletion> {
    prop_oneof![
        name().prop_map(Deletion::Pod),
        Just(Deletion::Namespace),
        name().prop_map(Deletion::Node),
        name().prop_map(Deletion::Network),
        name().prop_map(Deletion::Cluster),
    ]
}

fn change() -> impl Strategy<Value = Change> {
    let pod = (name(), vec(near(), 0..3), pod());
    let pod = pod.prop_map(|(name, addresses, pod)| Pod {
        namespace: "x".into(),
        name,
        addresses,
        ..pod
    });
    let node = (name(), vec(near(), 0..3), node());
    let node = node.prop_map(|(name, addresses, node)| Node { name, addresses, ..node });
    let network = (name(), network_policy());
    let network = network.prop_map(|(name, policy)| Policy {
        object: in_namespace(&name),
        subject: PodSet::in_namespace("x", policy.subject.pods.clone()),
        ..policy
    });
    let cluster = (name(), cluster_policy())
        .prop_map(|(name, policy)| Policy { object: cluster_wide(&name), ..policy });
    prop_oneof![
        4 => pod.prop_map(Change::Pod),
        1 => labels().prop_map(Change::Namespace),
        1 => node.prop_map(Change::Node),
        4 => network.prop_map(Change::Policy),
        6 => cluster.prop_map(Change::Policy),
        3 => deletion().prop_map(Change::Deletion),
        3 => (near(), time(), time())
            .prop_map(|(address, ttl, at)| Change::Answer(address, ttl, at)),
        1 => time().prop_map(Change::RemoveExpired),
    ]
}

// === impl Change ===

impl Change {
    fn apply(self, engine: &mut Engine) {
        match self {
            Self::Pod(pod) => engine.apply_pod(pod),
            Self::Namespace(labels) => engine.apply_namespace(&"x".into(), labels),
            Self::Node(node) => engine.apply_node(node),
            Self::Policy(policy) => engine.apply_policy(policy),
            Self::Deletion(deletion) => deletion.apply(engine),
            Self::Answer(address, ttl, at) => {
                let record = Record { owner: "b.a.io", ttl, data: RecordData::Address(address) };
                let (resolver, client) = (RESOLVER.parse().unwrap(), DnsClient::Node);
                let answer = Answer { resolver, client, question: "b.a.io", records: vec![record] };
                engine.apply_dns_answer(&answer, at).unwrap();
            }
            Self::RemoveExpired(at) => engine.remove_expired_names(at),
        }
    }
}

// === impl Deletion ===

impl Deletion {
    fn apply(self, engine: &mut Engine) {
        match self {
            Self::Pod(name) => engine.delete_pod("x", &name),
            Self::Namespace => engine.delete_namespace("x"),
            Self::Node(name) => engine.delete_node(&name),
            Self::Network(name) => engine.delete_policy(&in_namespace(&name)),
            Self::Cluster(name) => engine.delete_policy(&cluster_wide(&name)),
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, ..ProptestConfig::default() })]

    #[test]
    fn both_evaluators_agree_after_each_change(
        changes in vec((change(), time()), 1..24),
        ends in vec(prop_oneof![6 => near(), 1 => address()], 2..5),
        port in number(),
    ) {
        let resolvers = [RESOLVER.parse().unwrap()].into();
        let domains = DomainCache::new(CacheSettings { resolvers, ..CacheSettings::default() });
        let mut engine = Engine::new(Cluster { dns: domains, ..Cluster::default() });
        for (change, now) in changes {
            change.apply(&mut engine);
            let snapshot = engine.publish();
            for (source, destination) in ends.iter().zip(ends.iter().rev()) {
                let packet = Packet::new(*source, *destination, Protocol::Tcp, port);
                let (verdict, explanation) =
                    (snapshot.verdict(&packet, now), engine.explain(&packet, now));
                prop_assert_eq!(verdict.egress.is_allowed(), explanation.egress.is_allowed);
                prop_assert_eq!(verdict.ingress.is_allowed(), explanation.ingress.is_allowed);
            }
        }
    }
}

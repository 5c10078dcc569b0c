//! Generates small clusters with few labels, addresses and ports, so that policies often match.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use ipnet::IpNet;
use proptest::collection::vec;
use proptest::option;
use proptest::prelude::*;
use proptest::sample::select;

use crate::cluster::{Cluster, Node, Phase, Pod};
use crate::dns::{
    Answer, CacheScope, CacheSettings, DnsClient, DomainCache, DomainPattern, Record, RecordData,
};
use crate::engine::Engine;
use crate::label::Labels;
use crate::packet::{Packet, Transport};
use crate::{
    Action, DefaultAction, Endpoint, Entity, Layer, NamedPort, Namespaces, Operator, Peer,
    PodEndpoint, PodSet, Policy, PolicyObject, Port, PortMatch, PortRange, Principal, Protocol,
    Requirement, Rule, Selector, Tier,
};
use crate::{Condition, MeshMode, NameGlob, Property, RuleDetails, ValueTest};

const NAMESPACES: [&str; 3] = ["x", "y", "z"];
const NODES: [&str; 2] = ["n1", "n2"];
const PODS: [&str; 4] = ["a", "b", "c", "d"];
const ADDRESSES: [&str; 10] = [
    "10.0.0.1",
    "10.0.0.2",
    "10.0.0.3",
    "10.0.1.1",
    "192.0.2.1",
    "192.0.2.2",
    "172.16.0.9",
    "::1",
    "fd00::1",
    "::ffff:10.0.0.1",
];
const BLOCKS: [&str; 12] = [
    "0.0.0.0/0",
    "10.0.0.0/8",
    "10.0.0.0/31",
    "10.0.0.2/32",
    "10.0.1.0/24",
    "192.0.2.0/24",
    "172.16.0.9/32",
    "::/0",
    "fd00::/8",
    "::ffff:0:0/96",
    "::1/128",
    "10.0.0.3/30",
];
const NAMES: [&str; 5] =
    ["a.example.com", "b.a.example.com", "example.com", "x.example.org", "other.io"];
const PATTERNS: [&str; 5] =
    ["*.example.com", "a.example.com", "example.com", "*.a.example.com", "*.example.org"];
const PORT_NAMES: [&str; 3] = ["web", "dns", "none"];
const IDENTITIES: [&str; 3] = ["td/ns/x/sa/a", "td/ns/x/sa/b", "td/ns/y/sa/a"];
const PRINCIPALS: [&str; 5] = ["td/ns/x/sa/a", "td/ns/y/sa/a", "td/ns/x/*", "*/sa/a", "*"];
const KINDS: [&str; 2] = ["One", "Other"];
const RESOLVER: &str = "10.0.1.1";

fn text(texts: &'static [&'static str]) -> impl Strategy<Value = Arc<str>> {
    select(texts).prop_map(Arc::from)
}

fn address() -> impl Strategy<Value = IpAddr> {
    select(&ADDRESSES[..]).prop_map(|text| text.parse().unwrap())
}

fn block() -> impl Strategy<Value = IpNet> {
    select(&BLOCKS[..]).prop_map(|text| text.parse().unwrap())
}

fn labels() -> impl Strategy<Value = Labels> {
    vec((select(&["app", "role"][..]), select(&["a", "b"][..])), 0..3)
        .prop_map(|labels| labels.into_iter().collect())
}

fn selector() -> impl Strategy<Value = Selector> {
    let values = vec(select(&["a", "b", "x"][..]).prop_map(Arc::from), 0..3);
    let operator = (0..4, values).prop_map(|(kind, values)| match kind {
        0 => Operator::In(values),
        1 => Operator::NotIn(values),
        2 => Operator::Exists,
        _ => Operator::DoesNotExist,
    });
    let key = text(&["app", "role", "kubernetes.io/metadata.name"]);
    let requirement = (key, operator).prop_map(|(key, operator)| Requirement { key, operator });
    let full = (labels(), vec(requirement, 0..2))
        .prop_map(|(labels, requirements)| Selector { labels, requirements });
    prop_oneof![1 => Just(Selector::default()), 3 => full]
}

fn protocol() -> impl Strategy<Value = Protocol> {
    select(&[Protocol::Tcp, Protocol::Udp, Protocol::Sctp][..])
}

fn number() -> impl Strategy<Value = u16> {
    select(&[0, 1, 53, 80, 81, 254, 255, 256, 8_080, 15_020, 65_535][..])
}

fn port() -> impl Strategy<Value = PortMatch> {
    let range = prop_oneof![
        1 => Just(PortRange::Any),
        3 => (number(), number()).prop_map(|(one, other)| PortRange::Numbers(one, other)),
        2 => number().prop_map(|one| PortRange::Numbers(one, one)),
        2 => text(&PORT_NAMES).prop_map(PortRange::Named),
    ];
    (protocol(), range).prop_map(|(protocol, range)| PortMatch { protocol, range })
}

fn pod_set() -> impl Strategy<Value = PodSet> {
    let named = text(&NAMESPACES).prop_map(Namespaces::Named);
    let namespaces = prop_oneof![1 => named, 2 => selector().prop_map(Namespaces::Labels)];
    (namespaces, selector()).prop_map(|(namespaces, pods)| PodSet { namespaces, pods })
}

fn peer() -> impl Strategy<Value = Peer> {
    let patterns = select(&PATTERNS[..]).prop_map(|text| DomainPattern::parse(text).unwrap());
    let networks = (vec(block(), 0..3), prop_oneof![Just(Vec::new()), vec(block(), 0..3)]);
    prop_oneof![
        8 => pod_set().prop_map(Peer::Pods),
        2 => selector().prop_map(Peer::Nodes),
        5 => networks.prop_map(|(blocks, except)| Peer::Networks { blocks, except }),
        3 => vec(patterns, 0..3).prop_map(Peer::Domains),
        3 => text(&PRINCIPALS).prop_map(|principal| Peer::Principal(Principal(principal))),
        3 => select(&[Entity::All, Entity::Cluster, Entity::World][..]).prop_map(Peer::Entity),
        1 => Just(Peer::Unknown),
    ]
}

pub(super) fn rule() -> impl Strategy<Value = Rule> {
    let port = prop_oneof![
            8 => port().prop_map(Port::Protocol),
            3 => text(&PORT_NAMES).prop_map(Port::Named),
            1 => Just(Port::Other("ICMP".into())),
    1 => Just(Port::Unknown),
        ];
    let action = select(&[Action::Accept, Action::Accept, Action::Deny, Action::Pass][..]);
    let peers = prop_oneof![1 => Just(Vec::new()), 12 => vec(peer(), 1..4)];
    (action, peers, option::of(vec(port, 0..3)), option::of(text(&["r1", "r2"]))).prop_map(
        |(action, peers, ports, name)| Rule {
            name,
            action,
            peers,
            ports,
            pod_only_peers: Box::default(),
            details: None,
        },
    )
}

/// The tiers of Kubernetes and Istio, and others between them.
fn tier() -> impl Strategy<Value = Tier> {
    let known = [Tier::ADMIN, Tier::NETWORK_POLICY, Tier::BASELINE, Tier::MESH_ALLOW];
    let default_action =
        select(&[DefaultAction::Pass, DefaultAction::Deny, DefaultAction::DenyLast][..]);
    let other = (select(&Layer::ALL[..]), select(&[5, 5_000, 5_000_000][..]), default_action);
    let other = other.prop_map(|(layer, order, default_action)| Tier {
        layer,
        order,
        name: "other".into(),
        default_action,
    });
    prop_oneof![4 => select(known.to_vec()), 1 => other]
}

fn object() -> impl Strategy<Value = PolicyObject> {
    (option::of(text(&NAMESPACES[..1])), text(&PODS), text(&KINDS))
        .prop_map(|(namespace, name, kind)| PolicyObject { namespace, name, kind, part: 0 })
}

fn policy() -> impl Strategy<Value = Policy> {
    let rules = || option::weighted(0.8, vec(rule(), 0..4));
    let is_staged = proptest::bool::weighted(0.15);
    (object(), tier(), 0..3, is_staged, pod_set(), rules(), rules()).prop_map(
        |(object, tier, priority, is_staged, subject, ingress, egress)| Policy {
            object,
            tier,
            priority,
            is_staged,
            subject,
            condition: None,
            ingress,
            egress,
        },
    )
}

/// An endpoint of any kind, which need not be in the cluster.
pub(super) fn endpoint() -> impl Strategy<Value = Endpoint> {
    let pod = (pod(), namespace(), option::of(text(&IDENTITIES)));
    let pod = pod.prop_map(|(pod, (namespace, namespace_labels), identity)| PodEndpoint {
        namespace,
        namespace_labels,
        labels: pod.labels,
        addresses: pod.addresses,
        node: pod.node,
        ports: pod.ports.to_vec(),
        identity,
        ..PodEndpoint::default()
    });
    let ports = || {
        (number(), number()).prop_map(|(one, other)| {
            let mut ports = crate::TransportSet::default();
            ports.insert(Protocol::Tcp, one.min(other)..=one.max(other));
            ports
        })
    };
    let traits = (option::weighted(0.3, (ports(), ports())), option::of(address()));
    let pod = (pod, traits).prop_map(|(mut pod, (unproxied, neighbor))| {
        pod.traits.proxy_settings = unproxied.map(|(inbound, outbound)| {
            crate::ProxySettings { inbound, outbound, ..Default::default() }.into()
        });
        pod.traits.mesh = pod.traits.proxy_settings.as_ref().map(|_| crate::MeshMode::Sidecar);
        let network = neighbor.map(|address| ipnet::IpNet::new_assert(address, 16).trunc());
        pod.traits.possible_networks =
            network.filter(|_| pod.addresses.is_empty()).map(|network| [network].into());
        pod
    });
    let name = select(&NAMES[..]).prop_map(|name| crate::dns::DomainName::parse(name).unwrap());
    prop_oneof![
        8 => pod.prop_map(Endpoint::Pod),
        2 => node().prop_map(|Node { name, labels, addresses }| Endpoint::Node { name, labels, addresses }),
        2 => address().prop_map(Endpoint::Address),
        1 => name.prop_map(Endpoint::DomainName),
        1 => Just(Endpoint::Unknown),
    ]
}

fn pod() -> impl Strategy<Value = Pod> {
    let phase = prop_oneof![6 => Just(Phase::Running), 1 => Just(Phase::Pending), 1 => Just(Phase::Finished)];
    let ports = vec((text(&PORT_NAMES), protocol(), number()), 0..3);
    let place = (option::of(text(&NODES)), vec(address(), 0..3), proptest::bool::weighted(0.1));
    (text(&NAMESPACES), text(&PODS), phase, labels(), ports, place).prop_map(
        |(namespace, name, phase, labels, ports, (node, addresses, host_network))| {
            let named = |(name, protocol, number)| NamedPort { name, protocol, number };
            let ports = ports.into_iter().map(named).collect();
            Pod { namespace, name, phase, host_network, labels, addresses, ports, node }
        },
    )
}

fn node() -> impl Strategy<Value = Node> {
    (text(&NODES), labels(), vec(address(), 0..2)).prop_map(|(name, labels, addresses)| Node {
        name,
        labels,
        addresses,
    })
}

fn namespace() -> impl Strategy<Value = (Arc<str>, Labels)> {
    (text(&NAMESPACES), labels()).prop_map(|(name, labels)| {
        let own = [("kubernetes.io/metadata.name", &*name)];
        let labels = labels.iter().chain(own).collect();
        (name, labels)
    })
}

/// A DNS answer for tests.
#[derive(Debug, Clone)]
pub(super) struct DnsAnswer {
    client: DnsClient,
    question: &'static str,
    alias: Option<&'static str>,
    addresses: Vec<IpAddr>,
    ttl: u64,
    at: u64,
}

fn dns_answer() -> impl Strategy<Value = DnsAnswer> {
    let client = (text(&NAMESPACES), text(&PODS))
        .prop_map(|(namespace, name)| DnsClient::Pod(namespace, name));
    let client = prop_oneof![1 => Just(DnsClient::Node), 2 => client];
    let alias = option::weighted(0.3, select(&NAMES[..]));
    (client, select(&NAMES[..]), alias, vec(address(), 0..3), 0_u64..500, 0_u64..100).prop_map(
        |(client, question, alias, addresses, ttl, at)| DnsAnswer {
            client,
            question,
            alias,
            addresses,
            ttl,
            at,
        },
    )
}

impl DnsAnswer {
    fn answer(&self) -> Answer<'_> {
        let ttl = Duration::from_secs(self.ttl);
        let owner = self.alias.unwrap_or(self.question);
        let alias = self.alias.map(|alias| (self.question, RecordData::Cname(alias)));
        let addresses = self.addresses.iter().map(|address| (owner, RecordData::Address(*address)));
        let records = alias.into_iter().chain(addresses);
        Answer {
            resolver: RESOLVER.parse().unwrap(),
            client: self.client.clone(),
            question: self.question,
            records: records.map(|(owner, data)| Record { owner, ttl, data }).collect(),
        }
    }
}

fn domains() -> impl Strategy<Value = DomainCache> {
    let scope = select(&[CacheScope::Node, CacheScope::Pod][..]);
    (scope, vec(dns_answer(), 0..6), 4_usize..20).prop_map(|(scope, answers, entries)| {
        let resolvers = [RESOLVER.parse().unwrap()].into();
        let mut cache = DomainCache::new(CacheSettings {
            scope,
            max_entries: entries,
            resolvers,
            ..CacheSettings::default()
        });
        for dns_answer in answers {
            cache.insert_answer(&dns_answer.answer(), Duration::from_secs(dns_answer.at)).unwrap();
        }
        cache
    })
}

pub(crate) fn cluster() -> impl Strategy<Value = Cluster> {
    let policies = vec(policy(), 0..11);
    (vec(namespace(), 0..4), vec(pod(), 0..8), vec(node(), 0..3), policies, domains()).prop_map(
        |(namespaces, pods, nodes, policies, domains)| Cluster {
            namespaces: namespaces.into_iter().collect(),
            pods: by_key(pods, |pod| (pod.namespace.clone(), pod.name.clone())),
            nodes: by_key(nodes, |node| node.name.clone()),
            policies: by_key(policies.into_iter().map(Arc::new), |policy| policy.object.clone()),
            dns: domains,
        },
    )
}

fn by_key<K: Ord, T>(all: impl IntoIterator<Item = T>, key: impl Fn(&T) -> K) -> BTreeMap<K, T> {
    all.into_iter().map(|one| (key(&one), one)).collect()
}

pub(crate) fn packets() -> impl Strategy<Value = Vec<Packet>> {
    let transport = prop_oneof![
        8 => (protocol(), number()).prop_map(|(protocol, port)| Transport::Port(protocol, port)),
        1 => protocol().prop_map(Transport::UnknownPort),
        1 => Just(Transport::Other),
    ];
    let packet = (address(), address(), transport)
        .prop_map(|(source, destination, transport)| Packet { source, destination, transport });
    vec(packet, 12)
}

/// A change of a cluster.
#[derive(Debug, Clone)]
pub(super) struct Change {
    edit: Edit,
    pub(super) publishes: bool,
}

#[derive(Debug, Clone)]
enum Edit {
    Pod(Pod),
    DeletePod(Arc<str>, Arc<str>),
    Namespace(Arc<str>, Labels),
    DeleteNamespace(Arc<str>),
    Node(Node),
    DeleteNode(Arc<str>),
    Policy(Policy),
    DeletePolicy(PolicyObject),
    DnsAnswer(DnsAnswer),
    RemoveExpired(u64),
}

pub(super) fn changes() -> impl Strategy<Value = Vec<Change>> {
    let edit = prop_oneof![
        6 => pod().prop_map(Edit::Pod),
        2 => (text(&NAMESPACES), text(&PODS)).prop_map(|(namespace, name)| Edit::DeletePod(namespace, name)),
        2 => namespace().prop_map(|(name, labels)| Edit::Namespace(name, labels)),
        1 => text(&NAMESPACES).prop_map(Edit::DeleteNamespace),
        2 => node().prop_map(Edit::Node),
        1 => text(&NODES).prop_map(Edit::DeleteNode),
        6 => policy().prop_map(Edit::Policy),
        2 => object().prop_map(Edit::DeletePolicy),
        2 => dns_answer().prop_map(Edit::DnsAnswer),
        1 => (0_u64..400).prop_map(Edit::RemoveExpired),
    ];
    let change = (edit, any::<bool>()).prop_map(|(edit, publishes)| Change { edit, publishes });
    vec(change, 0..16)
}

// === impl Change ===

impl Change {
    pub(super) fn apply(&self, engine: &mut Engine) {
        match self.edit.clone() {
            Edit::Pod(pod) => engine.apply_pod(pod),
            Edit::DeletePod(namespace, name) => engine.delete_pod(&namespace, &name),
            Edit::Namespace(name, labels) => engine.apply_namespace(&name, labels),
            Edit::DeleteNamespace(name) => engine.delete_namespace(&name),
            Edit::Node(node) => engine.apply_node(node),
            Edit::DeleteNode(name) => engine.delete_node(&name),
            Edit::Policy(policy) => engine.apply_policy(policy),
            Edit::DeletePolicy(object) => engine.delete_policy(&object),
            Edit::DnsAnswer(dns_answer) => {
                engine
                    .apply_dns_answer(&dns_answer.answer(), Duration::from_secs(dns_answer.at))
                    .unwrap();
            }
            Edit::RemoveExpired(now) => engine.remove_expired_names(Duration::from_secs(now)),
        }
    }
}

fn condition() -> impl Strategy<Value = Condition> {
    let property = select(vec![
        Property::Label("app".into()),
        Property::Namespace,
        Property::Account,
        Property::IdentityNamespace,
    ]);
    let test = select(vec![
        ValueTest::Exists,
        ValueTest::In(vec!["a".into()]),
        ValueTest::In(vec!["b".into(), "c".into()]),
        ValueTest::Contains("a".into()),
        ValueTest::EndsWith("b".into()),
    ]);
    let glob = select(&["*", "*.example.com", "**.com"][..])
        .prop_map(|text| NameGlob::parse(text).unwrap());
    let leaf = prop_oneof![
    3 => pod_set().prop_map(Condition::Pods),
    2 => (property, test).prop_map(|(property, test)| Condition::Property(property, test)),
    1 => selector().prop_map(Condition::Nodes),
    2 => vec(block(), 0..3).prop_map(Condition::networks),
    1 => glob.prop_map(Condition::Name),
    1 => text(&PRINCIPALS).prop_map(|principal| Condition::Identity(Principal(principal))),
    4 => select(vec![Condition::OwnNode, Condition::World, Condition::Mesh(MeshMode::Ambient), Condition::Unknown("?".into())]),
    ];
    leaf.prop_recursive(2, 6, 3, |inner| {
        prop_oneof![
            vec(inner.clone(), 0..3).prop_map(Condition::all),
            vec(inner.clone(), 0..3).prop_map(Condition::any),
            inner.prop_map(Condition::negated),
        ]
    })
}

/// A policy as those of network plugins and meshes are: with conditions on its subject, and on
/// the subjects and peers of its rules.
pub(super) fn conditional_policy() -> impl Strategy<Value = Policy> {
    let maybe = || option::weighted(0.4, condition());
    (policy(), maybe(), vec((maybe(), maybe(), proptest::bool::weighted(0.15)), 8)).prop_map(
        |(mut policy, own, of_rules)| {
            policy.condition = own.map(Into::into);
            let rules = policy.ingress.iter_mut().chain(&mut policy.egress).flatten();
            for (index, (rule, (subject, peer, is_for_requests))) in rules.zip(of_rules).enumerate()
            {
                rule.details = Some(RuleDetails { index, subject, is_for_requests }.into());
                rule.peers.extend(peer.map(|peer| Peer::Matching(peer.into())));
            }
            policy
        },
    )
}

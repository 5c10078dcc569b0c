//! Small changes of a cluster, for measurements.

use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;

use netenf_policy::cluster::Node;
use netenf_policy::dns::{Answer, CacheSettings, DnsClient, Record, RecordData};
use netenf_policy::{
    Action, DomainCache, DomainPattern, Engine, Peer, PodSet, Policy, PolicyObject, Rule, Tier,
};

use super::world::{Shape, Size, cluster, cluster_policy, labels, network_policy, node, pod};

/// A change; the number counts the calls.
pub type Change = fn(&mut Engine, Size, u32);

/// All changes by name. Each call makes a new change. The size of the cluster stays the same, or
/// returns to it with the next call.
pub const UPDATES: [(&str, Change); 12] = [
    ("a pod has other labels", |engine, size, at| engine.apply_pod(pod(at % size.pods, at % 7))),
    ("a ClusterNetworkPolicy has another rule", |engine, size, at| {
        let mut policy = existing_policy(engine, at % size.cluster_policies);
        policy.egress.as_mut().unwrap().swap(0, 2);
        engine.apply_policy(policy);
    }),
    ("a ClusterNetworkPolicy has other rules in both directions", |engine, size, at| {
        let mut policy = existing_policy(engine, at % size.cluster_policies);
        policy.egress.as_mut().unwrap().rotate_left(1);
        policy.ingress.as_mut().unwrap().rotate_left(1);
        engine.apply_policy(policy);
    }),
    ("a ClusterNetworkPolicy has another priority", |engine, size, at| {
        let mut policy = existing_policy(engine, at % size.cluster_policies);
        policy.priority = priority(at * 7 % size.cluster_policies);
        engine.apply_policy(policy);
    }),
    ("a ClusterNetworkPolicy is added or deleted", |engine, size, at| {
        let index = size.cluster_policies + at / 2;
        let mut policy = cluster_policy(index, Shape::Mixed);
        policy.priority = priority(at * 7 % size.cluster_policies);
        match at % 2 {
            0 => engine.apply_policy(policy),
            _ => engine.delete_policy(&policy.object),
        }
    }),
    ("a NetworkPolicy has another rule", |engine, size, at| {
        let mut policy = network_policy(at % size.network_policies);
        let rules = policy.ingress.as_mut().unwrap();
        rules[0].ports = (at / size.network_policies % 2 == 0).then(Vec::new);
        engine.apply_policy(policy);
    }),
    ("a NetworkPolicy is added or deleted", |engine, size, at| {
        let policy = network_policy(size.network_policies + at / 2);
        match at % 2 {
            0 => engine.apply_policy(policy),
            _ => engine.delete_policy(&policy.object),
        }
    }),
    ("a namespace of a fifth of the pods has other labels", |engine, _, at| {
        let name = format!("namespace-{}", at % 2);
        let labels = labels([("kubernetes.io/metadata.name", name)]);
        engine.apply_namespace(&"namespace-0".into(), labels);
    }),
    ("a node has other labels", |engine, _, at| {
        let Node { name, addresses, .. } = node(at % 100);
        let labels = labels([("zone", format!("zone-{}", at % 7))]);
        engine.apply_node(Node { name, labels, addresses });
    }),
    ("a name has 100 other addresses", |engine, _, at| {
        resolve(engine, "a.name-7.example.com", 0xCB00_0000 + at % 7 * 100, 100, at);
    }),
    ("a rule changes between one domain name and a wildcard", |engine, _, at| {
        let mut policy = names();
        if at.is_multiple_of(2) {
            let index = at / 2 % DOMAINS;
            let pattern =
                DomainPattern::parse(&format!("a-{index}.name-{index}.example.com")).unwrap();
            policy.egress.as_mut().unwrap()[index as usize].peers =
                vec![Peer::Domains(vec![pattern])];
        }
        engine.apply_policy(policy);
    }),
    ("the policy that names all domains is deleted or added", |engine, _, at| {
        let policy = names();
        match at % 2 {
            0 => engine.delete_policy(&policy.object),
            _ => engine.apply_policy(policy),
        }
    }),
];

/// The number of resolved domain names, and of the addresses of each.
#[derive(Debug, Clone, Copy)]
pub struct Names {
    /// Number of names, spread over the domains in the policy.
    pub names: u32,
    /// Number of addresses of each name, at most 1,024.
    pub addresses: u32,
}

/// Number of domains in the policy for domain names.
const DOMAINS: u32 = 25;

const RESOLVER: IpAddr = IpAddr::V4(Ipv4Addr::new(10, 96, 0, 10));

/// Builds an engine for a cluster of this size, with resolved names and a policy that allows them.
pub fn engine(size: Size, shape: Shape, known: Names) -> Engine {
    let mut cluster = cluster(size, shape);
    let resolvers = [RESOLVER].into();
    cluster.dns = DomainCache::new(CacheSettings { resolvers, ..CacheSettings::default() });
    let mut engine = Engine::new(cluster);
    engine.apply_policy(names());
    for index in 0..known.names {
        let name = format!("a-{index}.name-{}.example.com", index % DOMAINS);
        resolve(&mut engine, &name, 0xCC00_0000 + index * known.addresses, known.addresses, 0);
    }
    engine
}

/// Adds a DNS answer with consecutive addresses, beginning with `first`.
fn resolve(engine: &mut Engine, name: &str, first: u32, addresses: u32, now: u32) {
    let record = |low| Record {
        owner: name,
        ttl: Duration::from_mins(1),
        data: RecordData::Address(IpAddr::V4(Ipv4Addr::from_bits(first + low))),
    };
    let records = (0..addresses).map(record).collect();
    let answer = Answer { resolver: RESOLVER, client: DnsClient::Node, question: name, records };
    engine.apply_dns_answer(&answer, Duration::from_secs(u64::from(now))).unwrap();
}

/// A policy that allows domain names, with one wildcard in each rule.
fn names() -> Policy {
    let rule = |index: u32| {
        let pattern = DomainPattern::parse(&format!("*.name-{index}.example.com")).unwrap();
        let peers = vec![Peer::Domains(vec![pattern])];
        Rule { name: None, action: Action::Accept, peers, ports: None }
    };
    let object = PolicyObject::cluster_wide("ClusterNetworkPolicy", "names");
    Policy {
        priority: -1,
        egress: Some((0..DOMAINS).map(rule).collect()),
        ..Policy::new(object, Tier::ADMIN, PodSet::default())
    }
}

fn existing_policy(engine: &Engine, index: u32) -> Policy {
    let object = PolicyObject::cluster_wide("ClusterNetworkPolicy", &format!("policy-{index}"));
    Policy::clone(&engine.cluster().policies[&object])
}

fn priority(index: u32) -> i32 {
    i32::try_from(index).unwrap()
}

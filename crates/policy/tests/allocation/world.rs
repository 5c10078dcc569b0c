//! Clusters of any size for measurements. They are the same on each run.

use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;

use netenf_policy::cluster::{Node, Phase, Pod};
use netenf_policy::{
    Action, Cluster, Labels, NamedPort, Peer, PodSet, Policy, PolicyObject, Port, PortMatch,
    PortRange, Protocol, Rule, Selector, Tier,
};

/// The size of a cluster.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Size {
    /// Number of pods. A workload has 40 pods, and a node has 100.
    pub(crate) pods: u32,
    /// Number of ClusterNetworkPolicies, each with 25 rules for each direction.
    pub(crate) cluster_policies: u32,
    /// Number of NetworkPolicies, each for one workload.
    pub(crate) network_policies: u32,
}

const NAMESPACES: u32 = 200;

/// Labels by key and value.
pub(crate) fn labels<const N: usize>(labels: [(&str, String); N]) -> Labels {
    labels.into_iter().map(|(key, value)| (key.to_owned(), value)).collect()
}

fn select(key: &str, value: String) -> Selector {
    Selector::of_labels(labels([(key, value)]))
}

/// The namespace of a workload. A fifth of the workloads are in the same one.
fn namespace(workload: u32) -> Arc<str> {
    let index = if workload.is_multiple_of(5) { 0 } else { workload % NAMESPACES };
    format!("namespace-{index}").into()
}

/// The address of a pod.
pub(crate) fn address(pod: u32) -> IpAddr {
    IpAddr::V4(Ipv4Addr::from_bits(0x0A00_0000 + pod))
}

/// A pod. `revision` changes its labels like the hash of a pod template.
pub(crate) fn pod(index: u32, revision: u32) -> Pod {
    let workload = index / 40;
    let web = NamedPort { name: "web".into(), protocol: Protocol::Tcp, number: 8_080 };
    Pod {
        namespace: namespace(workload),
        name: format!("workload-{workload}-{revision:08x}-{index:05}").into(),
        phase: Phase::Running,
        host_network: false,
        labels: labels([
            ("app", format!("app-{workload}")),
            ("app.kubernetes.io/instance", format!("instance-{workload}")),
            ("pod-template-hash", format!("{revision:08x}")),
            ("team", format!("team-{}", workload % 50)),
        ]),
        addresses: vec![address(index)],
        ports: [web].into(),
        node: Some(format!("node-{}", index / 100).into()),
    }
}

/// A node.
pub(crate) fn node(index: u32) -> Node {
    let addresses = vec![IpAddr::V4(Ipv4Addr::from_bits(0xAC10_0000 + index))];
    let labels = labels([("kubernetes.io/os", "linux".to_owned())]);
    Node { name: format!("node-{index}").into(), labels, addresses }
}

/// A NetworkPolicy for one workload.
pub(crate) fn network_policy(index: u32) -> Policy {
    let namespace = namespace(index);
    let pods = |index| PodSet::in_namespace(&namespace, select("app", format!("app-{index}")));
    let ports = vec![Port::numbers(Protocol::Tcp, 8_080, 8_080)];
    let object = PolicyObject::namespaced("NetworkPolicy", &namespace, &format!("policy-{index}"));
    Policy {
        ingress: Some(vec![Rule::accept(Some(vec![Peer::Pods(pods(index + 1))]), Some(ports))]),
        ..Policy::new(object, Tier::NETWORK_POLICY, pods(index))
    }
}

fn rule(policy: u32, index: u32) -> Rule {
    let number = policy * 25 + index;
    let everywhere = |pods| Peer::Pods(PodSet::by_labels(Selector::default(), pods));
    let within = |key: &str, value| {
        let namespaces = select(key, value);
        Peer::Pods(PodSet::by_labels(namespaces, Selector::default()))
    };
    let low = u8::try_from(number % 256).unwrap_or_default();
    let high = u8::try_from(number / 256 % 256).unwrap_or_default();
    let peer = match index % 5 {
        0 => everywhere(select("app", format!("app-{}", number % 2_500))),
        1 => within("kubernetes.io/metadata.name", format!("namespace-{}", number % NAMESPACES)),
        2 => Peer::Networks {
            blocks: vec![
                format!("192.{high}.{low}.0/24").parse().unwrap(),
                "198.51.100.0/24".parse().unwrap(),
            ],
            except: Vec::new(),
        },
        3 => everywhere(Selector::default()),
        _ => everywhere(select("team", format!("team-{}", number % 50))),
    };
    let first = u16::try_from(10_000 + number % 50_000).unwrap_or_default();
    let port = PortMatch { protocol: Protocol::Tcp, range: PortRange::Numbers(first, first + 10) };
    let ports = Some(vec![Port::Protocol(port)]);
    let action = if index.is_multiple_of(2) { Action::Accept } else { Action::Deny };
    Rule {
        name: None,
        action,
        peers: vec![peer],
        ports,
        pod_only_peers: Box::default(),
        details: None,
    }
}

/// A ClusterNetworkPolicy. Half of them apply to every pod.
pub(crate) fn cluster_policy(index: u32) -> Policy {
    let rules = || Some((0..25).map(|rule| self::rule(index, rule)).collect());
    let pods = match index % 2 {
        1 => select("team", format!("team-{}", index % 50)),
        _ => Selector::default(),
    };
    Policy {
        condition: None,
        object: PolicyObject::cluster_wide("ClusterNetworkPolicy", &format!("policy-{index}")),
        is_staged: false,
        tier: if index % 5 == 4 { Tier::BASELINE } else { Tier::ADMIN },
        priority: i32::try_from(index).unwrap_or_default(),
        subject: PodSet::by_labels(Selector::default(), pods),
        ingress: rules(),
        egress: rules(),
    }
}

/// A cluster of this size.
pub(crate) fn cluster(size: Size) -> Cluster {
    let mut cluster = Cluster::default();
    for index in 0..NAMESPACES {
        let name: Arc<str> = format!("namespace-{index}").into();
        let labels = labels([("kubernetes.io/metadata.name", name.to_string())]);
        cluster.namespaces.insert(name, labels);
    }
    for node in (0..size.pods.div_ceil(100)).map(node) {
        cluster.nodes.insert(node.name.clone(), node);
    }
    for pod in (0..size.pods).map(|index| pod(index, 0)) {
        cluster.pods.insert((pod.namespace.clone(), pod.name.clone()), pod);
    }
    let cluster_wide = (0..size.cluster_policies).map(cluster_policy);
    for policy in (0..size.network_policies).map(network_policy).chain(cluster_wide) {
        cluster.policies.insert(policy.object.clone(), Arc::new(policy));
    }
    cluster
}

//! Answers about workloads hold for each of their pods, and for packets between their addresses.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use netenf_analysis::connection::{Call, Route, Via};
use netenf_analysis::reachability::{AllowedTransports, Answer, Link, LinkEndpoint, Reachability};
use netenf_learn::Workload;
use netenf_objects::{Index, object};
use netenf_policy::{
    AddressRange, Direction, Endpoint, Packet, PodEndpoint, Policies, Protocol, Transport,
    TransportSet, connectivity,
};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::world::{Member, Place as Site, World, dual_stack_world};

/// The ports that these tests use.
pub(super) const PORTS: [(Protocol, u16); 4] =
    [(Protocol::Tcp, 8080), (Protocol::Tcp, 8500), (Protocol::Udp, 53), (Protocol::Sctp, 9)];

fn pods() -> impl Strategy<Value = Value> {
    prop::sample::select(vec![
        json!({}),
        json!({"matchLabels": {"tier": "any"}}),
        json!({"matchLabels": {"app": "work-0"}}),
        json!({"matchLabels": {"app": "work-1"}}),
        json!({"matchLabels": {"pod-template-hash": "hash0"}}),
        json!({"matchExpressions": [{"key": "app", "operator": "NotIn", "values": ["work-0"]}]}),
    ])
}

fn namespaces() -> impl Strategy<Value = Value> {
    prop::sample::select(vec![
        json!({}),
        json!({"matchLabels": {"kubernetes.io/metadata.name": "space-0"}}),
        json!({"matchLabels": {"kubernetes.io/metadata.name": "kube-system"}}),
    ])
}

fn block() -> impl Strategy<Value = &'static str> {
    prop::sample::select(vec![
        "0.0.0.0/0",
        "10.0.0.0/8",
        "10.244.0.0/24",
        "10.244.0.10/32",
        "10.0.0.4/32",
        "10.0.0.2/31",
        "203.0.113.0/24",
        "::/0",
        "fd00:244::/64",
        "fd00:244::/46",
        "fd00:244::a/128",
    ])
}

fn peer() -> impl Strategy<Value = Value> {
    prop_oneof![
        pods().prop_map(|pods| json!({"podSelector": pods})),
        (namespaces(), pods()).prop_map(
            |(namespaces, pods)| json!({"namespaceSelector": namespaces, "podSelector": pods})
        ),
        block().prop_map(|block| json!({"ipBlock": {"cidr": block}})),
        Just(
            json!({"ipBlock": {"cidr": "10.0.0.0/8", "except": ["10.244.0.0/24", "10.0.0.4/32"]}})
        ),
    ]
}

fn port() -> impl Strategy<Value = Value> {
    prop::sample::select(vec![
        json!({"port": 8080}),
        json!({"port": "http"}),
        json!({"port": 8000, "endPort": 9000}),
        json!({"port": 53, "protocol": "UDP"}),
        json!({"protocol": "SCTP"}),
    ])
}

fn rules(peers: &'static str) -> impl Strategy<Value = Value> {
    let rule = (prop::collection::vec(peer(), 0..3), prop::collection::vec(port(), 0..3));
    let rule = rule.prop_map(move |(all, ports)| json!({peers: all, "ports": ports}));
    prop::collection::vec(rule, 0..3).prop_map(Value::from)
}

/// The spec of a NetworkPolicy in one of the namespaces.
pub(super) fn network_policy() -> impl Strategy<Value = Value> {
    let types = prop::sample::select(vec![
        json!(["Ingress"]),
        json!(["Egress"]),
        json!(["Ingress", "Egress"]),
    ]);
    let namespace = prop::sample::select(vec!["space-0", "space-1", "kube-system"]);
    let parts = (namespace, pods(), types, rules("from"), rules("to"));
    parts.prop_map(|(namespace, pods, types, ingress, egress)| {
        json!({
            "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy",
            "metadata": {"namespace": namespace},
            "spec": {"podSelector": pods, "policyTypes": types, "ingress": ingress, "egress": egress},
        })
    })
}

fn cluster_rules(peers: &'static str) -> impl Strategy<Value = Value> {
    let of_pods = prop_oneof![
        namespaces().prop_map(|namespaces| json!({"namespaces": namespaces})),
        (namespaces(), pods()).prop_map(|(namespaces, pods)| {
            json!({"pods": {"namespaceSelector": namespaces, "podSelector": pods}})
        }),
    ];
    let outside = prop_oneof![
        Just(json!({"nodes": {}})),
        block().prop_map(|block| json!({"networks": [block]})),
    ];
    let peer = if peers == "to" { prop_oneof![of_pods, outside].boxed() } else { of_pods.boxed() };
    let ports = prop::sample::select(vec![
        json!([{"tcp": {"destinationPort": {"number": 8080}}}]),
        json!([{"udp": {"destinationPort": {"range": {"start": 1, "end": 100}}}}]),
    ]);
    let action = prop::sample::select(vec!["Accept", "Deny", "Pass"]);
    let rule = (action, prop::collection::vec(peer, 1..3), prop::option::of(ports));
    let rule = rule.prop_map(move |(action, all, ports)| {
        let mut rule = json!({"action": action, peers: all});
        if let Some(ports) = ports {
            rule["protocols"] = ports;
        }
        rule
    });
    prop::collection::vec(rule, 0..3).prop_map(Value::from)
}

fn cluster_policy() -> impl Strategy<Value = Value> {
    let tier = prop::sample::select(vec!["Admin", "Baseline"]);
    let parts = (tier, 0..3u8, namespaces(), pods(), cluster_rules("from"), cluster_rules("to"));
    parts.prop_map(|(tier, priority, namespaces, pods, ingress, egress)| {
        let subject = json!({"pods": {"namespaceSelector": namespaces, "podSelector": pods}});
        json!({
            "apiVersion": "policy.networking.k8s.io/v1alpha2", "kind": "ClusterNetworkPolicy",
            "metadata": {},
            "spec": {"tier": tier, "priority": priority, "subject": subject, "ingress": ingress, "egress": egress},
        })
    })
}

/// NetworkPolicies and cluster-wide policies with distinct names.
pub(super) fn policies() -> impl Strategy<Value = Vec<Value>> {
    let all = (
        prop::collection::vec(network_policy(), 0..5),
        prop::collection::vec(cluster_policy(), 0..3),
    );
    all.prop_map(|(network, cluster)| {
        let mut all = [network, cluster].concat();
        for (number, one) in all.iter_mut().enumerate() {
            one["metadata"]["name"] = json!(format!("policy-{number}"));
        }
        all
    })
}

pub(super) fn index(world: &World, policies: &[Value]) -> Index {
    let mut index = Arc::into_inner(world.index(false)).unwrap();
    for value in policies {
        let (objects, told) = object::parse_objects("policies", &value.to_string());
        assert_eq!(told, [], "{value}");
        for object in objects {
            index.apply(object);
        }
    }
    index
}

fn reach(index: &Index) -> Reachability {
    Reachability::new(index.policies())
}

fn workloads(index: &Index) -> Vec<(Workload, Vec<Endpoint>)> {
    let endpoints = |workload: &Workload| (workload.clone(), index.endpoints_of(workload).unwrap());
    index.top_workloads().map(endpoints).collect()
}

/// The links from one endpoint to another.
fn told(map: &[Link], source: &LinkEndpoint, destination: &LinkEndpoint) -> Vec<AllowedTransports> {
    let covers = |place: &LinkEndpoint, other: &LinkEndpoint| match (place, other) {
        (LinkEndpoint::ExternalAddresses(ranges), LinkEndpoint::ExternalAddresses(asked)) => {
            ranges.iter().any(|range| {
                asked.iter().all(|one| range.first <= one.first && one.last <= range.last)
            })
        }
        (LinkEndpoint::Nodes(names), LinkEndpoint::Nodes(asked)) => {
            asked.iter().all(|one| names.contains(one))
        }
        (
            LinkEndpoint::Workload(_)
            | LinkEndpoint::Nodes(_)
            | LinkEndpoint::DomainNames(_)
            | LinkEndpoint::ExternalAddresses(_),
            _,
        ) => place == other,
    };
    let links = map
        .iter()
        .filter(|link| covers(&link.source, source) && covers(&link.destination, destination));
    links.map(|link| link.allowed.clone()).collect()
}

/// The answer for packets between the endpoints.
pub(super) fn check(
    index: &Index,
    reach: &Reachability,
    [clients, servers]: [&[Endpoint]; 2],
    transport: (Protocol, u16),
) -> Option<Answer> {
    Route::new(index, None, Call { clients, servers, transport, via: &Via::Recording })
        .evaluate(reach)
}

/// What is allowed between endpoints; empty if nothing is, like a missing link.
fn passing(
    index: &Index,
    reach: &Reachability,
    sources: &[Endpoint],
    destinations: &[Endpoint],
) -> Vec<AllowedTransports> {
    let passing = reach.allowed_transports(index, sources, destinations);
    [passing].into_iter().filter(|passing| !passing.is_empty()).collect()
}

/// One endpoint for each address.
fn by_address(endpoints: &[Endpoint]) -> Vec<Endpoint> {
    let of = |endpoint: &Endpoint| match endpoint {
        Endpoint::Pod(pod) if !pod.addresses.is_empty() => {
            let own = pod.addresses.iter();
            own.map(|own| Endpoint::Pod(PodEndpoint { addresses: vec![*own], ..pod.clone() }))
                .collect()
        }
        Endpoint::Node { name, labels, addresses } if !addresses.is_empty() => {
            let own = addresses.iter().map(|own| vec![*own]);
            own.map(|addresses| Endpoint::Node {
                name: name.clone(),
                labels: labels.clone(),
                addresses,
            })
            .collect()
        }
        Endpoint::Pod(_)
        | Endpoint::Node { .. }
        | Endpoint::Address(_)
        | Endpoint::DomainName(_)
        | Endpoint::Foreign(_)
        | Endpoint::Unknown => {
            vec![endpoint.clone()]
        }
    };
    endpoints.iter().flat_map(of).collect()
}

/// The address of an endpoint, if known.
fn address(endpoint: &Endpoint) -> Option<IpAddr> {
    match endpoint {
        Endpoint::Pod(pod) => pod.addresses.first().copied(),
        Endpoint::Node { addresses, .. } => addresses.first().copied(),
        Endpoint::Address(address) => Some(*address),
        Endpoint::DomainName(_) | Endpoint::Foreign(_) | Endpoint::Unknown => None,
    }
}

/// Whether the addresses are of the same family.
fn meet(one: &Endpoint, other: &Endpoint) -> bool {
    match (address(one), address(other)) {
        (Some(one), Some(other)) => one.is_ipv4() == other.is_ipv4(),
        (None, _) | (_, None) => true,
    }
}

/// What is allowed between two endpoints.
fn between(index: &Index, source: &Endpoint, destination: &Endpoint) -> TransportSet {
    let passes = |side| {
        connectivity::allowed_transports(
            &Policies::new(index.policies().map(|policy| &**policy)).transport_decisions(
                side,
                source,
                destination,
            ),
        )
    };
    passes(Direction::Egress).intersection(&passes(Direction::Ingress))
}

/// Addresses of pods, nodes, the API server and an external host.
fn addresses(world: &World) -> Vec<IpAddr> {
    let places = [Site::Outside, Site::ApiServer, Site::Node].map(Site::address);
    let members = world.members.iter().flat_map(Member::addresses);
    members.chain(places).collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(192))]

    #[test]
    fn answers_about_workloads_hold_for_each_pod(
        world in dual_stack_world(),
        policies in policies(),
    ) {
        let index = index(&world, &policies);
        let (reach, workloads) = (reach(&index), workloads(&index));
        let pairs = workloads.iter().flat_map(|from| workloads.iter().map(move |to| (from, to)));
        for ((source, from), (destination, to)) in pairs {
            let each: Vec<TransportSet> = by_address(from)
                .iter()
                .flat_map(|one| by_address(to).into_iter().map(move |other| (one.clone(), other)))
                .filter(|(one, other)| meet(one, other))
                .map(|(one, other)| between(&index, &one, &other))
                .collect();
            let some = each.iter().fold(TransportSet::default(), |some, one| some.union(one));
            let all = each.iter().fold(some.clone(), |all, one| all.intersection(one));
            let passing = reach.allowed_transports(&index, from, to);
            prop_assert_eq!(passing, AllowedTransports { any_pair: some, every_pair: all }, "{:?} {:?}", source, destination);
            for (protocol, port) in PORTS {
                let transport = Transport::Port(protocol, port);
                let Some(answer) = check(&index, &reach, [from, to], (protocol, port)) else {
                    prop_assert!(each.is_empty());
                    continue;
                };
                let denied = each.iter().filter(|one| !one.contains(transport)).count();
                prop_assert_eq!(answer.denied == 0, denied == 0);
                prop_assert_eq!(answer.denied == answer.pairs, denied == each.len());
            }
        }
    }

    #[test]
    fn links_contain_all_connections_between_workloads(world in dual_stack_world(), policies in policies()) {
        let index = index(&world, &policies);
        let (reach, workloads) = (reach(&index), workloads(&index));
        let map = reach.links(&index, &workloads, |_| true);
        for (source, from) in &workloads {
            for (destination, to) in workloads.iter().filter(|(other, _)| other != source) {
                let places = [source, destination].map(|own| LinkEndpoint::Workload(own.clone()));
                prop_assert_eq!(told(&map, &places[0], &places[1]), passing(&index, &reach, from, to));
            }
        }
    }

    #[test]
    fn links_contain_all_connections_between_workloads_and_nodes(
        world in dual_stack_world(),
        policies in policies(),
    ) {
        let index = index(&world, &policies);
        let (reach, workloads) = (reach(&index), workloads(&index));
        let map = reach.links(&index, &workloads, |_| true);
        for (workload, endpoints) in &workloads {
            let own = LinkEndpoint::Workload(workload.clone());
            for side in [Direction::Egress, Direction::Ingress] {
                let ports = |from: &[Endpoint], to: &[Endpoint]| match side {
                    Direction::Egress => reach.allowed_transports(&index, from, to).any_pair,
                    Direction::Ingress => reach.allowed_transports(&index, to, from).any_pair,
                };
                // Similar nodes are grouped, even though each one can reach its own pods.
                let links = map.iter().filter_map(|link| match (side, &link.source, &link.destination) {
                    (Direction::Egress, source, LinkEndpoint::Nodes(names)) if *source == own => Some((names, link)),
                    (Direction::Ingress, LinkEndpoint::Nodes(names), to) if *to == own => Some((names, link)),
                    _ => None,
                });
                let links: Vec<_> = links.collect();
                for (names, link) in &links {
                    let nodes: Vec<Endpoint> = names.iter().filter_map(|name| index.endpoint_of_node(name)).collect();
                    prop_assert_eq!(&ports(endpoints, &nodes), &link.allowed.any_pair);
                }
                for node in index.nodes() {
                    let told = links.iter().any(|(names, _)| names.contains(&node.name));
                    let passes = ports(endpoints, &[index.endpoint_of_node(&node.name).unwrap()]);
                    prop_assert!(told || passes.is_empty());
                }
            }
        }
    }

    #[test]
    fn links_contain_all_connections_with_external_addresses(
        world in dual_stack_world(),
        policies in policies(),
        numbers in prop::collection::vec(any::<u32>(), 1..4),
    ) {
        let index = index(&world, &policies);
        let (reach, workloads) = (reach(&index), workloads(&index));
        let map = reach.links(&index, &workloads, |_| true);
        let near = ["10.244.0.9", "10.244.0.99", "10.244.1.99", "10.0.0.1", "203.0.113.7", "fd00:244::99", "fd01::1"];
        let near = near.iter().map(|address| address.parse().unwrap());
        let far = numbers.into_iter().map(|number| IpAddr::from(number.to_be_bytes()));
        let nobodys = |address: &IpAddr| index.endpoint_at(*address) == Endpoint::Address(*address);
        for address in near.chain(far).filter(nobodys) {
            let (outside, there) = ([Endpoint::Address(address)], LinkEndpoint::ExternalAddresses(vec![AddressRange::new(address, address)]));
            for (workload, endpoints) in &workloads {
                let own = LinkEndpoint::Workload(workload.clone());
                prop_assert_eq!(told(&map, &own, &there), passing(&index, &reach, endpoints, &outside));
                prop_assert_eq!(told(&map, &there, &own), passing(&index, &reach, &outside, endpoints));
            }
        }
    }

    #[test]
    fn answers_about_endpoints_hold_for_packets(
        world in dual_stack_world(),
        policies in policies(),
    ) {
        let index = index(&world, &policies);
        let (reach, cluster) = (reach(&index), index.cluster());
        let all = addresses(&world);
        let pairs = all.iter().flat_map(|source| all.iter().map(move |other| (*source, *other)));
        for (source, destination) in pairs {
            if source.is_ipv4() != destination.is_ipv4() {
                continue;
            }
            let endpoints = ([index.endpoint_at(source)], [index.endpoint_at(destination)]);
            for (protocol, port) in PORTS {
                let transport = Transport::Port(protocol, port);
                let packet = Packet { source, destination, transport };
                let explained = cluster.explain(&packet, Duration::ZERO);
                let answer = check(&index, &reach, [&endpoints.0, &endpoints.1], (protocol, port)).unwrap();
                prop_assert_eq!(answer.explanation.is_allowed(), explained.is_allowed(), "{:?}", packet);
            }
        }
    }

    #[test]
    fn answers_about_workloads_hold_for_packets_of_all_pods(
        world in dual_stack_world(),
        policies in policies(),
    ) {
        let index = index(&world, &policies);
        let (reach, cluster) = (reach(&index), index.cluster());
        let workloads: BTreeMap<&Workload, Vec<&Member>> =
            world.members.iter().fold(BTreeMap::new(), |mut all, member| {
                all.entry(&member.workload).or_default().push(member);
                all
            });
        let pairs = workloads.iter().flat_map(|from| workloads.iter().map(move |to| (from, to)));
        for ((source, from), (destination, to)) in pairs {
            let packets: Vec<(IpAddr, IpAddr)> = from
                .iter()
                .flat_map(|one| one.addresses())
                .flat_map(|one| to.iter().flat_map(|other| other.addresses()).map(move |other| (one, other)))
                .filter(|(one, other)| one.is_ipv4() == other.is_ipv4())
                .collect();
            let endpoints = [source, destination].map(|own| index.endpoints_of(own).unwrap());
            for (protocol, port) in PORTS {
                let transport = Transport::Port(protocol, port);
                let denied = packets.iter().filter(|(source, destination)| {
                    let packet = Packet { source: *source, destination: *destination, transport };
                    !cluster.explain(&packet, Duration::ZERO).is_allowed()
                });
                let denied = denied.count();
                let Some(answer) = check(&index, &reach, [&endpoints[0], &endpoints[1]], (protocol, port)) else {
                    prop_assert_eq!(packets.len(), 0);
                    continue;
                };
                let told = (answer.denied == 0, answer.denied == answer.pairs);
                prop_assert_eq!(told, (denied == 0, denied == packets.len()), "{:?} {:?}", source, destination);
            }
        }
    }
}

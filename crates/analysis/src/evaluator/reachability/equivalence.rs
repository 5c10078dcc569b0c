//! Groups endpoints that policies treat alike, so that only one of each group must be evaluated.
//!
//! A packet has addresses of one family. An endpoint with IPv4 and IPv6 addresses is therefore
//! treated as two endpoints, and pairs of different families are left out.
//!
//! Two rules hold only for some endpoints of a group: a pod can always reach itself, and a node its
//! own pods. So up to two pairs represent all pairs of two groups: one to which such a rule
//! applies, and one to which none does.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::{Arc, OnceLock};

use netenf_policy::dns::DomainName;
use netenf_policy::endpoint::unrestricted_reason;
use netenf_policy::{
    CompiledEndpoint, DecisionReason, Direction, Endpoint, Engine, Labels, NamedPort, PairRules,
    Peer, PodEndpoint, PodTraits, Policy, Selector, Transport, Truth,
};

use super::Reachability;
use super::open_ports::RouteCache;
use crate::hop::Ports;

/// Endpoints that policies treat alike, in their original order. Never empty, and all of one
/// address family.
#[derive(Debug)]
pub(crate) struct EquivalenceClass {
    endpoints: Vec<Endpoint>,
    /// The positions of those that have a relation as a source, sorted by it.
    by_relation: OnceLock<Vec<usize>>,
    /// Any of them.
    pub(super) compiled: CompiledEndpoint,
    pub(super) cache: RouteCache,
}

/// Two endpoints, each with its class.
pub(super) struct EndpointPair<'a> {
    pub(super) source: &'a Endpoint,
    pub(super) destination: &'a Endpoint,
    pub(super) classes: [&'a EquivalenceClass; 2],
}

/// The properties of an endpoint that policies can match. Its ranges also determine the address
/// family.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum VisibleProperties {
    Pod {
        namespace: Arc<str>,
        labels: Labels,
        ports: Vec<NamedPort>,
        identity: Option<Arc<str>>,
        traits: PodTraits,
        /// Its node, if its policies depend on that.
        node: Option<Arc<str>>,
        ranges: BTreeSet<usize>,
    },
    Node {
        /// For each node selector of the policies, whether it matches.
        selectors: Vec<bool>,
        /// For each policy for nodes, whether it applies, and whether it does not.
        firewall: Vec<[bool; 2]>,
        /// Its name, if policies depend on that.
        name: Option<Arc<str>>,
        ranges: BTreeSet<usize>,
    },
    Address(usize),
    Name(DomainName),
    Unknown,
}

/// A relation between two endpoints that allows traffic whatever the policies.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Relation<'e> {
    /// Both are this pod.
    Pod(&'e str, &'e str),
    /// One is this node, the other runs on it.
    Node(&'e str),
}

/// All node selectors in the policies.
pub(super) fn node_selectors(policies: &[Arc<Policy>]) -> BTreeSet<Selector> {
    let peers = policies.iter().flat_map(|policy| policy.all_peers());
    peers.flat_map(Peer::node_selectors).cloned().collect()
}

/// Pairs of endpoints that represent all others.
pub(super) fn representative_pairs<'a>(
    sources: &'a [EquivalenceClass],
    destinations: &'a [EquivalenceClass],
) -> impl Iterator<Item = EndpointPair<'a>> {
    let classes =
        sources.iter().flat_map(move |from| destinations.iter().map(move |to| [from, to]));
    classes.flat_map(|classes @ [from, to]| {
        from.pairs_with(to).map(move |(source, destination)| EndpointPair {
            source,
            destination,
            classes,
        })
    })
}

impl EndpointPair<'_> {
    /// Whether each layer allows the port that it sees, in both directions.
    pub(super) fn allows(&self, engine: &Engine, ports: &Ports) -> bool {
        let named_ports = self.destination.named_ports();
        self.rules(engine).all(|(direction, rules)| {
            ports.layers(direction).all(|(layer, port)| {
                rules.decide(layer, Transport::Port(ports.protocol, port), named_ports).is_allowed()
            })
        })
    }

    /// The rules of each direction in which policies apply to the pair.
    pub(super) fn rules<'s>(
        &'s self,
        engine: &'s Engine,
    ) -> impl Iterator<Item = (Direction, PairRules<'s>)> {
        let [from, to] = self.classes;
        let is_restricted = |direction: &Direction| {
            unrestricted_reason(*direction, self.source, self.destination).is_none()
        };
        let directions = Direction::BOTH.into_iter().filter(is_restricted);
        directions.map(move |direction| {
            (direction, engine.between(direction, &from.compiled, &to.compiled))
        })
    }
}

impl Reachability {
    /// Groups the endpoints, in the order of the first one of each group.
    pub(crate) fn equivalence_classes(&self, endpoints: &[Endpoint]) -> Vec<EquivalenceClass> {
        let mut positions: BTreeMap<VisibleProperties, usize> = BTreeMap::new();
        let mut classes: Vec<EquivalenceClass> = Vec::new();
        for endpoint in endpoints.iter().flat_map(split_by_family) {
            let position = *positions.entry(self.properties(&endpoint)).or_insert(classes.len());
            match classes.get_mut(position) {
                Some(class) => class.endpoints.push(endpoint),
                None => {
                    let compiled = self.compile(&endpoint);
                    classes.push(EquivalenceClass {
                        endpoints: vec![endpoint],
                        by_relation: OnceLock::new(),
                        compiled,
                        cache: RouteCache::default(),
                    });
                }
            }
        }
        classes
    }

    /// Pairs that stand for all pairs of a client and a server, except for a pod and itself.
    pub(crate) fn distinct_pairs(
        &self,
        clients: &[Endpoint],
        servers: &[Endpoint],
    ) -> Vec<[Endpoint; 2]> {
        // On a route each node has other addresses, such as that of its tunnel.
        let (nodes, others): (Vec<_>, Vec<_>) =
            clients.iter().cloned().partition(|client| matches!(client, Endpoint::Node { .. }));
        let mut clients = self.equivalence_classes(&others);
        clients.extend(nodes.chunks(1).flat_map(|node| self.equivalence_classes(node)));
        let servers = self.equivalence_classes(servers);
        let pairs = representative_pairs(&clients, &servers).filter(|pair| {
            unrestricted_reason(Direction::Egress, pair.source, pair.destination)
                != Some(DecisionReason::SamePod)
        });
        pairs.map(|pair| [pair.source.clone(), pair.destination.clone()]).collect()
    }

    /// The properties that policies can match, for each address family.
    pub(super) fn visible_properties(&self, endpoint: &Endpoint) -> Vec<VisibleProperties> {
        split_by_family(endpoint).iter().map(|endpoint| self.properties(endpoint)).collect()
    }

    fn properties(&self, endpoint: &Endpoint) -> VisibleProperties {
        match endpoint {
            Endpoint::Pod(pod) => VisibleProperties::Pod {
                namespace: pod.namespace.clone(),
                labels: pod.labels.clone(),
                ports: pod.ports.clone(),
                identity: pod.identity.clone(),
                traits: pod.traits.clone(),
                node: pod
                    .node
                    .clone()
                    .filter(|_| self.for_own_node.iter().any(|policy| policy.selects(endpoint))),
                ranges: self.ranges_of(&pod.addresses),
            },
            Endpoint::Node { name, labels, addresses } => VisibleProperties::Node {
                firewall: self
                    .node_policies
                    .iter()
                    .map(|(nodes, _)| {
                        [Truth::Yes, Truth::No].map(|truth| nodes.evaluate(endpoint) == truth)
                    })
                    .collect(),
                name: self.names_nodes.then(|| name.clone()),
                selectors: self
                    .node_selectors
                    .iter()
                    .map(|selector| selector.matches(labels))
                    .collect(),
                ranges: self.ranges_of(addresses),
            },
            Endpoint::Address(address) => VisibleProperties::Address(self.range_of(*address)),
            Endpoint::DomainName(name) => VisibleProperties::Name(name.clone()),
            Endpoint::Foreign(_) | Endpoint::Unknown => VisibleProperties::Unknown,
        }
    }

    fn ranges_of(&self, addresses: &[IpAddr]) -> BTreeSet<usize> {
        addresses.iter().map(|address| self.range_of(*address)).collect()
    }

    fn range_of(&self, address: IpAddr) -> usize {
        self.world.partition_point(|range| range.last < address)
    }
}

// === impl EquivalenceClass ===

impl EquivalenceClass {
    /// Its endpoints; never empty.
    pub(super) fn endpoints(&self) -> &[Endpoint] {
        &self.endpoints
    }

    /// Whether its endpoints have IPv6 addresses; `None` without addresses.
    pub(super) fn is_ipv6(&self) -> Option<bool> {
        is_ipv6(&self.endpoints[0])
    }

    /// Pairs of endpoints that represent all pairs with `destinations`.
    fn pairs_with<'s>(
        &'s self,
        destinations: &'s EquivalenceClass,
    ) -> impl Iterator<Item = (&'s Endpoint, &'s Endpoint)> {
        let is_same_family =
            match (is_ipv6(&self.endpoints[0]), is_ipv6(&destinations.endpoints[0])) {
                (Some(one), Some(other)) => one == other,
                (None, _) | (_, None) => true,
            };
        let pairs = [self.unrelated(destinations), self.related(destinations)];
        pairs.into_iter().flatten().filter(move |_| is_same_family)
    }

    fn unrelated<'s>(
        &'s self,
        destinations: &'s EquivalenceClass,
    ) -> Option<(&'s Endpoint, &'s Endpoint)> {
        self.endpoints.iter().find_map(|source| {
            let relation = of_source(source);
            let is_other = |destination: &&Endpoint| {
                relation.as_ref().is_none_or(|own| !of_destination(destination).contains(own))
            };
            destinations.endpoints.iter().find(is_other).map(|destination| (source, destination))
        })
    }

    fn related<'s>(
        &'s self,
        destinations: &'s EquivalenceClass,
    ) -> Option<(&'s Endpoint, &'s Endpoint)> {
        let relation_at = |position: &usize| of_source(&self.endpoints[*position]);
        let sources = self.by_relation.get_or_init(|| {
            let related = (0..self.endpoints.len())
                .filter_map(|position| Some((relation_at(&position)?, position)));
            related.collect::<BTreeMap<_, _>>().into_values().collect()
        });
        if sources.is_empty() {
            return None;
        }
        destinations.endpoints.iter().find_map(|destination| {
            let relations = of_destination(destination);
            let source = relations.into_iter().find_map(|relation| {
                sources.binary_search_by_key(&Some(relation), relation_at).ok()
            })?;
            Some((&self.endpoints[sources[source]], destination))
        })
    }
}

/// Splits an endpoint that has IPv4 and IPv6 addresses into one for each family.
fn split_by_family(endpoint: &Endpoint) -> Vec<Endpoint> {
    let addresses = endpoint.addresses();
    let (v4, v6): (Vec<IpAddr>, Vec<IpAddr>) =
        addresses.iter().partition(|address| address.is_ipv4());
    if v4.is_empty() || v6.is_empty() {
        return vec![endpoint.clone()];
    }
    let with = |addresses| match endpoint.clone() {
        Endpoint::Pod(pod) => Endpoint::Pod(PodEndpoint { addresses, ..pod }),
        Endpoint::Node { name, labels, .. } => Endpoint::Node { name, labels, addresses },
        endpoint @ (Endpoint::Address(_)
        | Endpoint::DomainName(_)
        | Endpoint::Foreign(_)
        | Endpoint::Unknown) => endpoint,
    };
    vec![with(v4), with(v6)]
}

/// Whether the endpoint has IPv6 addresses; `None` without addresses.
fn is_ipv6(endpoint: &Endpoint) -> Option<bool> {
    endpoint.addresses().first().map(IpAddr::is_ipv6)
}

fn of_source(endpoint: &Endpoint) -> Option<Relation<'_>> {
    match endpoint {
        Endpoint::Pod(pod) => Some(Relation::Pod(&pod.namespace, pod.name.as_deref()?)),
        Endpoint::Node { name, .. } => Some(Relation::Node(name)),
        Endpoint::Address(_)
        | Endpoint::DomainName(_)
        | Endpoint::Foreign(_)
        | Endpoint::Unknown => None,
    }
}

fn of_destination(endpoint: &Endpoint) -> Vec<Relation<'_>> {
    match endpoint {
        Endpoint::Pod(pod) => {
            let itself = pod.name.as_deref().map(|name| Relation::Pod(&pod.namespace, name));
            let host = pod.node.as_deref().map(Relation::Node);
            itself.into_iter().chain(host).collect()
        }
        Endpoint::Node { .. }
        | Endpoint::Address(_)
        | Endpoint::DomainName(_)
        | Endpoint::Foreign(_)
        | Endpoint::Unknown => Vec::new(),
    }
}

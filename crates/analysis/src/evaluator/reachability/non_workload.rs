//! Links between workloads and nodes, domain names and external addresses.

use std::collections::{BTreeMap, BTreeSet, btree_map};
use std::sync::Arc;

use netenf_learn::Workload;
use netenf_policy::address_range::{self, AddressRange};
use netenf_policy::dns::DomainName;
use netenf_policy::{Direction, DomainPattern, Endpoint, Peer, Policy};

use super::equivalence::EquivalenceClass;
use super::{AllowedTransports, ClassifiedWorkload, Link, LinkEndpoint, Reachability};
use netenf_objects::index::Index;

/// Endpoints that are not workloads, in groups that policies treat alike.
pub(super) struct NonWorkloadEndpoints<'a> {
    pub(super) index: &'a Index,
    pub(super) ranges: Vec<AddressRange>,
    pub(super) nodes: Vec<NodeGroup>,
    /// Domain names in the rules of each workload.
    pub(super) names: BTreeMap<Workload, BTreeSet<DomainPattern>>,
}

/// Nodes that policies treat alike.
pub(super) struct NodeGroup {
    /// Stands for all of them in a link, until [`LinkEndpoint::name_all_nodes`].
    first: Arc<str>,
    classes: Vec<EquivalenceClass>,
}

impl Reachability {
    /// All nodes, in groups that policies treat alike.
    pub(crate) fn node_groups(&self, index: &Index) -> Vec<Vec<Arc<str>>> {
        let mut groups: BTreeMap<_, Vec<Arc<str>>> = BTreeMap::new();
        for node in index.nodes() {
            let endpoint = index.endpoint_of_node(&node.name);
            let clients = endpoint.iter().flat_map(|node| index.as_client_of_pods(node));
            let seen: Vec<_> = clients
                .chain(endpoint.clone())
                .map(|node| self.visible_properties(&node))
                .collect();
            groups.entry(seen).or_default().push(node.name.clone());
        }
        groups.into_values().collect()
    }

    /// Resolves groups of nodes to their endpoints.
    pub(super) fn resolve_node_groups(
        &self,
        index: &Index,
        groups: &[Vec<Arc<str>>],
    ) -> Vec<NodeGroup> {
        let resolve = |names: &Vec<Arc<str>>| {
            let endpoints: Vec<Endpoint> =
                names.iter().filter_map(|name| index.endpoint_of_node(name)).collect();
            NodeGroup { first: names[0].clone(), classes: self.equivalence_classes(&endpoints) }
        };
        groups.iter().map(resolve).collect()
    }

    /// Links between a workload and other endpoints, grouped by what is allowed.
    pub(super) fn links_outside(
        &self,
        (workload, classes): &ClassifiedWorkload<'_>,
        outside: &NonWorkloadEndpoints<'_>,
    ) -> Vec<Link> {
        let own = LinkEndpoint::Workload((*workload).clone());
        let (index, mut links) = (outside.index, Vec::new());
        for side in [Direction::Egress, Direction::Ingress] {
            let places = self
                .links_with_world(index, classes, side, &outside.ranges)
                .chain(self.links_with_nodes(index, classes, side, &outside.nodes))
                .chain(self.links_with_names(index, classes, side, outside.names.get(*workload)));
            links.extend(places.map(|(passing, place)| match side {
                Direction::Egress => {
                    Link { source: own.clone(), destination: place, allowed: passing }
                }
                Direction::Ingress => {
                    Link { source: place, destination: own.clone(), allowed: passing }
                }
            }));
        }
        links
    }

    /// Joins ranges that the policies of these endpoints treat alike, because few policies select
    /// them.
    fn links_with_world(
        &self,
        index: &Index,
        endpoints: &[EquivalenceClass],
        side: Direction,
        world: &[AddressRange],
    ) -> impl Iterator<Item = (AllowedTransports, LinkEndpoint)> {
        let blocks: BTreeSet<_> = self.peers(side, endpoints).flat_map(Peer::blocks).collect();
        let parts = address_range::split_at_blocks(&blocks);
        let mut in_part: BTreeMap<usize, Vec<AddressRange>> = BTreeMap::new();
        for range in world {
            let part = parts.partition_point(|part| part.last < range.first);
            in_part.entry(part).or_default().push(*range);
        }
        let passing = in_part.into_values().map(|ranges| {
            let outside = self.equivalence_classes(&[Endpoint::Address(ranges[0].first)]);
            (self.allowed_with(index, side, endpoints, &outside), ranges)
        });
        group_by_allowed(passing)
            .map(|(passing, ranges)| (passing, LinkEndpoint::ExternalAddresses(ranges)))
    }

    /// Links to domain names. Policies cannot match clients by name.
    fn links_with_names(
        &self,
        index: &Index,
        endpoints: &[EquivalenceClass],
        side: Direction,
        named: Option<&BTreeSet<DomainPattern>>,
    ) -> impl Iterator<Item = (AllowedTransports, LinkEndpoint)> {
        let named = named.filter(|_| side == Direction::Egress);
        let passing = named.into_iter().flatten().filter_map(|pattern| {
            let name = Endpoint::DomainName(any_name(pattern, named?)?);
            Some((
                self.allowed_with(index, side, endpoints, &self.equivalence_classes(&[name])),
                vec![pattern.clone()],
            ))
        });
        group_by_allowed(passing)
            .map(|(passing, patterns)| (passing, LinkEndpoint::DomainNames(patterns)))
    }

    fn links_with_nodes(
        &self,
        index: &Index,
        endpoints: &[EquivalenceClass],
        side: Direction,
        nodes: &[NodeGroup],
    ) -> impl Iterator<Item = (AllowedTransports, LinkEndpoint)> {
        let passing = nodes.iter().map(|group| {
            (self.allowed_with(index, side, endpoints, &group.classes), vec![group.first.clone()])
        });
        group_by_allowed(passing).map(|(passing, mut names)| {
            names.sort();
            (passing, LinkEndpoint::Nodes(names))
        })
    }

    /// The domain names in the rules of each workload.
    pub(super) fn domain_patterns(
        &self,
        known: &[ClassifiedWorkload<'_>],
    ) -> BTreeMap<Workload, BTreeSet<DomainPattern>> {
        let named = known.iter().map(|(workload, classes)| {
            let patterns = self.peers(Direction::Egress, classes).flat_map(Peer::listed_names);
            ((*workload).clone(), patterns.collect())
        });
        named.collect()
    }

    /// Each name or pattern in the egress rules of `clients` and in `patterns`, with a name that it matches.
    pub(crate) fn named_servers(
        &self,
        clients: &[Endpoint],
        mut patterns: BTreeSet<DomainPattern>,
    ) -> Vec<(String, DomainName)> {
        let classes = self.equivalence_classes(clients);
        patterns.extend(self.peers(Direction::Egress, &classes).flat_map(Peer::listed_names));
        let named = patterns
            .iter()
            .filter_map(|pattern| Some((pattern.to_string(), any_name(pattern, &patterns)?)));
        named.collect()
    }

    /// The peers of the rules that apply to the endpoints.
    fn peers(
        &self,
        side: Direction,
        endpoints: &[EquivalenceClass],
    ) -> impl Iterator<Item = &Peer> {
        let policies =
            endpoints.iter().flat_map(move |class| self.engine.selecting(side, &class.compiled));
        let has_node = endpoints.iter().any(|class| class.endpoints()[0].as_pod().is_none());
        let of_nodes =
            self.node_policies.iter().filter(move |_| has_node).map(|(_, policy)| policy);
        policies.chain(of_nodes).flat_map(move |policy| Policy::peers(policy, side))
    }

    /// What is allowed from `endpoints` to `others`, or the other way round for ingress.
    fn allowed_with(
        &self,
        index: &Index,
        side: Direction,
        endpoints: &[EquivalenceClass],
        others: &[EquivalenceClass],
    ) -> AllowedTransports {
        self.allowed_between(
            index,
            &Direction::BOTH,
            side.subject_and_peer(endpoints, others).into(),
        )
    }
}

/// Groups entries by what is allowed, and drops those with nothing allowed.
fn group_by_allowed<T>(
    all: impl Iterator<Item = (AllowedTransports, Vec<T>)>,
) -> btree_map::IntoIter<AllowedTransports, Vec<T>> {
    let mut groups: BTreeMap<AllowedTransports, Vec<T>> = BTreeMap::new();
    for (passing, some) in all.filter(|(passing, _)| !passing.is_empty()) {
        groups.entry(passing).or_default().extend(some);
    }
    groups.into_iter()
}

/// A name that `pattern` matches and that is not one of `others`.
fn any_name(pattern: &DomainPattern, others: &BTreeSet<DomainPattern>) -> Option<DomainName> {
    if !pattern.is_wildcard {
        // Cilium's patterns have their wildcards in the name.
        return DomainName::parse(&pattern.name.as_str().replace('*', "any"));
    }
    let names = (0..=others.len()).map(|number| format!("any{number}.{}", pattern.name));
    let is_free = |name: &DomainName| others.iter().all(|other| other.name != *name);
    names.filter_map(|name| DomainName::parse(&name)).find(is_free)
}

#[cfg(test)]
mod tests;

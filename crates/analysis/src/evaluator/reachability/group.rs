//! Groups links of workloads that policies treat alike, so that a large cluster fits on a screen.

use std::collections::BTreeMap;

use netenf_learn::Workload;
use netenf_objects::index::Index;
use netenf_policy::Endpoint;

use super::link::any_pod;
use super::pairs::Pairs;
use super::{AllowedTransports, Link, LinkEndpoint, Reachability};

/// What is allowed from one group to another.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct GroupLink {
    /// The clients.
    pub sources: Group,
    /// The servers.
    pub destinations: Group,
    /// The allowed protocols and ports.
    pub allowed: AllowedTransports,
}

/// One side of a link between groups.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Group {
    /// Workloads, sorted.
    Workloads(Vec<Workload>),
    /// Nodes, domain names or external addresses.
    Outside(LinkEndpoint),
}

impl GroupLink {
    /// A link for each pair of different members.
    pub fn pairs(&self) -> impl Iterator<Item = Link> {
        self.sources.members().into_iter().flat_map(move |source| {
            self.destinations.members().into_iter().filter_map(move |destination| {
                (source != destination).then(|| Link {
                    source: source.clone(),
                    destination,
                    allowed: self.allowed.clone(),
                })
            })
        })
    }
}

impl Group {
    fn members(&self) -> Vec<LinkEndpoint> {
        match self {
            Self::Workloads(workloads) => {
                workloads.iter().cloned().map(LinkEndpoint::Workload).collect()
            }
            Self::Outside(endpoint) => vec![endpoint.clone()],
        }
    }
}

impl Reachability {
    /// All allowed connections of `wanted` workloads, in groups: each source of a link can reach
    /// each of its destinations on the same ports. A workload is in both groups if its pods can
    /// reach each other.
    ///
    /// The node of a pod can always reach it, so this is left out.
    pub fn group_links(
        &self,
        index: &Index,
        workloads: &[(Workload, Vec<Endpoint>)],
        wanted: impl Fn(&Workload) -> bool,
    ) -> Vec<GroupLink> {
        let workloads: Vec<(Workload, Vec<Endpoint>)> = workloads
            .iter()
            .map(|(workload, endpoints)| {
                (workload.clone(), endpoints.iter().map(any_pod).collect())
            })
            .collect();
        let known = self.classify(&workloads);
        let is_wanted: Vec<bool> = known.iter().map(|(workload, _)| wanted(workload)).collect();
        let mut pairs = Pairs::new(self, index, &known);
        let blocks = pairs.matrix().blocks(&is_wanted, |from, to| pairs.allowed(from, to));
        let all = |numbers: &[usize]| {
            Group::Workloads(numbers.iter().map(|one| pairs.workload(*one).clone()).collect())
        };
        // The pods of one workload are no news.
        let links =
            blocks.iter().filter(|block| block.pairs().next().is_some()).map(|block| GroupLink {
                sources: all(&block.sources),
                destinations: all(&block.destinations),
                allowed: pairs.transports(block.value),
            });
        let mut links: Vec<GroupLink> = links.collect();
        let nodes = self.node_groups(index);
        links.extend(group_outside(self.links_to_others(index, &known, &nodes, &wanted), |end| {
            end.name_all_nodes(&nodes);
        }));
        links.sort();
        links
    }
}

/// Groups the workloads that have equal links to nodes, domain names and external addresses.
pub(super) fn group_outside(
    links: Vec<Link>,
    complete: impl Fn(&mut LinkEndpoint),
) -> impl Iterator<Item = GroupLink> {
    let mut groups: BTreeMap<(bool, LinkEndpoint, AllowedTransports), Vec<Workload>> =
        BTreeMap::new();
    for Link { source, destination, allowed } in links {
        let (is_egress, workload, other) = match (source, destination) {
            (LinkEndpoint::Workload(workload), other) => (true, workload, other),
            (other, LinkEndpoint::Workload(workload)) => (false, workload, other),
            (_, _) => continue,
        };
        groups.entry((is_egress, other, allowed)).or_default().push(workload);
    }
    groups.into_iter().map(move |((is_egress, mut other, allowed), workloads)| {
        complete(&mut other);
        let (workloads, other) = (Group::Workloads(workloads), Group::Outside(other));
        let (sources, destinations) =
            if is_egress { (workloads, other) } else { (other, workloads) };
        GroupLink { sources, destinations, allowed }
    })
}

#[cfg(test)]
mod tests;

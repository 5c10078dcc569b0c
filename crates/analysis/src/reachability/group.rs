//! Groups links of workloads that policies treat alike, so that a large cluster fits on a screen.

use std::collections::{BTreeMap, HashMap};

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
        // Destinations by what is allowed, and the sources to which that applies.
        let mut groups: HashMap<(_, Vec<usize>), Vec<usize>> = HashMap::new();
        for destination in 0..known.len() {
            let mut sources: BTreeMap<_, Vec<usize>> = BTreeMap::new();
            for source in 0..known.len() {
                if (is_wanted[source] || is_wanted[destination])
                    && let Some(allowed) = pairs.allowed(source, destination)
                {
                    sources.entry(allowed).or_default().push(source);
                }
            }
            for key in sources {
                groups.entry(key).or_default().push(destination);
            }
        }
        let all = |numbers: &[usize]| {
            Group::Workloads(numbers.iter().map(|one| pairs.workload(*one).clone()).collect())
        };
        let groups = groups.iter().filter(|((_, sources), destinations)| {
            // The pods of one workload are no news.
            !(sources == *destinations && sources.len() == 1)
        });
        let links = groups.map(|((allowed, sources), destinations)| GroupLink {
            sources: all(sources),
            destinations: all(destinations),
            allowed: pairs.transports(*allowed),
        });
        let mut links: Vec<GroupLink> = links.collect();
        links.extend(group_outside(self.links_to_others(index, &known, &wanted)));
        links.sort();
        links
    }
}

/// Groups the workloads that have equal links to nodes, domain names and external addresses.
fn group_outside(links: Vec<Link>) -> impl Iterator<Item = GroupLink> {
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
    groups.into_iter().map(|((is_egress, other, allowed), workloads)| {
        let (workloads, other) = (Group::Workloads(workloads), Group::Outside(other));
        let (sources, destinations) =
            if is_egress { (workloads, other) } else { (other, workloads) };
        GroupLink { sources, destinations, allowed }
    })
}

#[cfg(test)]
mod tests;

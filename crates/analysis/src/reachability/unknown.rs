//! Lists the connections whose verdict depends on something that is not known.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_learn::Workload;
use netenf_objects::Index;
use netenf_policy::{Endpoint, Engine, Peer};

use super::change::changes_in_groups;
use super::group::group_outside;
use super::{AllowedTransports, Group, GroupLink, Link, Reachability, ReachabilitySnapshot};

impl Reachability {
    /// The ports of `wanted` workloads that [`Self::links`] leaves out, and that may be allowed.
    pub fn unknown_links(
        &self,
        index: &Index,
        workloads: &[(Workload, Vec<Endpoint>)],
        wanted: impl Fn(&Workload) -> bool,
    ) -> Vec<GroupLink> {
        let addressed = self.at_possible_addresses(workloads);
        if !self.has_conditions && self.node_policies.is_empty() && addressed.is_none() {
            return Vec::new();
        }
        let snapshots = [
            ReachabilitySnapshot { reach: self, index, workloads },
            ReachabilitySnapshot {
                reach: &self.permissive(),
                index,
                workloads: addressed.as_deref().unwrap_or(workloads),
            },
        ];
        let (outside, inside) = changes_in_groups(snapshots, wanted, |certain, possible| {
            !undecided(certain, possible).is_empty()
        });
        let outside = outside.into_iter().map(|change| Link {
            allowed: undecided(&change.before, &change.after),
            source: change.source,
            destination: change.destination,
        });
        let inside = inside.into_iter().map(|change| GroupLink {
            allowed: undecided(&change.before, &change.after),
            sources: Group::Workloads(change.sources),
            destinations: Group::Workloads(change.destinations),
        });
        let mut links: Vec<_> = inside.chain(group_outside(outside.collect(), |_| ())).collect();
        links.sort();
        links
    }

    /// The workloads, with an address in each block that may contain the pods without one. `None` if
    /// there is no such block.
    fn at_possible_addresses(
        &self,
        workloads: &[(Workload, Vec<Endpoint>)],
    ) -> Option<Vec<(Workload, Vec<Endpoint>)>> {
        // All such pods may be in the same networks.
        let example =
            workloads.iter().flat_map(|(_, pods)| pods).find(|pod| pod.lacks_address())?;
        let peers = self.engine.cluster().policies.values().flat_map(|policy| policy.all_peers());
        let addresses = peers.filter_map(|peer| {
            let Peer::Networks { blocks, except } = peer else { return None };
            example.possible_address_in(blocks, except)
        });
        let addresses: BTreeSet<_> = addresses.collect();
        let mut workloads = addresses.first().map(|_| workloads.to_vec())?;
        for endpoint in workloads.iter_mut().flat_map(|(_, pods)| pods) {
            if let Endpoint::Pod(pod) = endpoint
                && pod.traits.possible_networks.take().is_some()
            {
                pod.addresses.extend(&addresses);
            }
        }
        Some(workloads)
    }

    fn permissive(&self) -> Self {
        let policies =
            self.engine.cluster().policies.values().map(|policy| Arc::new(policy.permissive()));
        let of_nodes = self
            .node_policies
            .iter()
            .map(|(nodes, policy)| (nodes.clone(), policy.permissive().into()));
        Self {
            is_permissive: true,
            ..Self::of_parts(Engine::of_policies(policies).into(), of_nodes.collect())
        }
    }
}

fn undecided(certain: &AllowedTransports, possible: &AllowedTransports) -> AllowedTransports {
    let every_pair = possible.every_pair.difference(&certain.every_pair);
    AllowedTransports {
        any_pair: possible.any_pair.difference(&certain.any_pair).union(&every_pair),
        every_pair,
    }
}

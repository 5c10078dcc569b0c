//! Lists the connections whose verdict depends on something that is not known.

use netenf_learn::Workload;
use netenf_objects::Index;
use netenf_policy::{Endpoint, Engine, Truth};

use super::change::changes_in_groups;
use super::group::group_outside;
use super::{
    AllowedTransports, Group, GroupLink, Link, Reachability, ReachabilitySnapshot, Undecided,
};
use crate::hop::Proxy;

impl Reachability {
    /// The same policies, which leave the ports that depend on Linkerd's version to
    /// [`Self::unknown_links`].
    #[must_use]
    pub fn with_certain_links(self) -> Self {
        Self { undecided: Undecided::Denied, ..self }
    }

    /// The ports of `wanted` workloads that [`Self::links`] leaves out, and that may be allowed.
    pub fn unknown_links(
        &self,
        index: &Index,
        workloads: &[(Workload, Vec<Endpoint>)],
        wanted: impl Fn(&Workload) -> bool,
    ) -> Vec<GroupLink> {
        let depends_on_version = || {
            self.undecided == Undecided::Denied
                && workloads
                    .iter()
                    .flat_map(|(_, pods)| pods)
                    .any(|pod| Proxy::of(pod) == Proxy::Linkerd)
        };
        if !self.has_conditions
            && self.node_policies.is_empty()
            && !self.depends_on_addresses(workloads)
            && !depends_on_version()
        {
            return Vec::new();
        }
        let snapshots = [
            ReachabilitySnapshot { reach: self, index, workloads },
            ReachabilitySnapshot { reach: &self.permissive(), index, workloads },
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

    /// Whether a block may or may not contain the pods without a known address.
    fn depends_on_addresses(&self, workloads: &[(Workload, Vec<Endpoint>)]) -> bool {
        // All such pods may be in the same networks.
        let example = workloads.iter().flat_map(|(_, pods)| pods).find(|pod| pod.lacks_address());
        let mut peers =
            self.engine.cluster().policies.values().flat_map(|policy| policy.all_peers());
        example.is_some_and(|pod| {
            peers.any(|peer| matches!(pod.may_be_in(std::slice::from_ref(peer)), Truth::Maybe(_)))
        })
    }

    /// The same policies, whose lists of ports count unknown verdicts as allowed.
    #[must_use]
    pub fn permissive(&self) -> Self {
        let engine = Engine::permissive(self.engine.cluster().policies.values().cloned());
        Self { engine: engine.into(), undecided: Undecided::Allowed, ..self.clone() }
    }
}

fn undecided(certain: &AllowedTransports, possible: &AllowedTransports) -> AllowedTransports {
    let every_pair = possible.every_pair.difference(&certain.every_pair);
    AllowedTransports {
        any_pair: possible.any_pair.difference(&certain.any_pair).union(&every_pair),
        every_pair,
    }
}

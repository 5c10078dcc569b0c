//! The policies of network plugins for nodes themselves, which include pods on the host's network.
//!
//! Policies of the model apply to pods, so a pod on the node stands for it.

use std::sync::Arc;

use netenf_objects::Index;
use netenf_policy::connectivity::allowed_transports;
use netenf_policy::{
    Condition, Direction, Doubt, Endpoint, PodEndpoint, Policy, TransportSet, Truth,
};

use super::equivalence::EndpointPair;
use super::{Reachability, Undecided};

/// Policies, each with the nodes that it selects.
pub(super) type NodePolicies = Vec<(Condition, Arc<Policy>)>;

/// The policies of one node and direction.
pub(crate) struct Firewall<'a> {
    /// Those that certainly apply, and all that may.
    pub(crate) policies: [Vec<&'a Arc<Policy>>; 2],
    /// Why the two differ.
    pub(crate) doubt: Option<Doubt>,
    /// The pod that stands for the node.
    pub(crate) stand_in: Endpoint,
}

impl<'a> Firewall<'a> {
    /// `None` unless `node` is a node that one of the policies may select.
    pub(crate) fn of(
        all: &'a [(Condition, Arc<Policy>)],
        node: &Endpoint,
        direction: Direction,
    ) -> Option<Self> {
        let Endpoint::Node { name, .. } = node else { return None };
        let (mut certain, mut possible, mut doubt) = (Vec::new(), Vec::new(), None);
        for (nodes, policy) in all.iter().filter(|(_, policy)| policy.rules(direction).is_some()) {
            match nodes.evaluate(node) {
                Truth::No => continue,
                Truth::Maybe(reason) => {
                    let (policy, reason) = (policy.object.whole(), reason.to_owned());
                    doubt.get_or_insert(Doubt { policy, rule: None, reason });
                }
                Truth::Yes => certain.push(policy),
            }
            possible.push(policy);
        }
        (!possible.is_empty()).then(|| {
            let stand_in =
                Endpoint::Pod(PodEndpoint { node: Some(name.clone()), ..PodEndpoint::default() });
            Self { policies: [certain, possible], doubt, stand_in }
        })
    }
}

impl Reachability {
    /// The same policies, whose lists of ports also follow the firewalls of the nodes.
    #[must_use]
    pub fn with_node_policies(self, index: &Index) -> Self {
        if index.node_policies().is_empty() {
            self
        } else {
            Self::of_parts(self.engine, index.node_policies().to_vec())
        }
    }

    /// What the firewall at one end of the pair allows; `None` if there is none.
    pub(super) fn allowed_by_firewall(
        &self,
        pair: &EndpointPair<'_>,
        direction: Direction,
    ) -> Option<TransportSet> {
        let (node, peer) = direction.subject_and_peer(pair.source, pair.destination);
        let Firewall { policies, stand_in, .. } =
            Firewall::of(&self.node_policies, node, direction)?;
        let mut ends = pair.classes.iter().flat_map(|class| class.endpoints());
        if ends.all(|end| end.as_pod().is_none() && end.node() == node.node()) {
            return None;
        }
        // The pair stands for two nodes of its classes.
        let stand_in = if peer.as_pod().is_none() && peer.node() == node.node() {
            Endpoint::Pod(PodEndpoint::default())
        } else {
            stand_in
        };
        let (source, destination) = direction.subject_and_peer(&stand_in, peer);
        let policies = policies.map(|policies| self.interpreter(policies));
        Some(if self.undecided == Undecided::Allowed {
            let [certain, possible] = policies
                .map(|policies| policies.possible_transports(direction, source, destination));
            certain.union(&possible)
        } else {
            let [certain, possible] = policies.map(|policies| {
                allowed_transports(&policies.transport_decisions(direction, source, destination))
            });
            certain.intersection(&possible)
        })
    }
}

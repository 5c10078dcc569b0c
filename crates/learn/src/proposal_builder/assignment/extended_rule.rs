//! Rules for peers that a NetworkPolicy cannot name.

use netenf_policy::{DomainPattern, ExtendedTarget, RemotePods, Selector};

use super::peer_rule::PeerRules;
use super::{Assigner, Side};
use crate::cluster_lookup::ClusterLookup;
use crate::config::{ExternalPeers, PeerKind};
use crate::domain::rule_names;
use crate::identity::Identity;
use crate::name::is_label;
use crate::observation::Direction;
use crate::proposal::{Peer, Provenance, Reason, RulePeer};
use crate::proposal_builder::peer;
use crate::resolve::is_own_node_address;

impl<D: ClusterLookup> Assigner<'_, D> {
    /// Describes the peer of a side. An outside server has the names that the subject asked for.
    pub(super) fn describe_peer(&self, side: Side) -> Peer {
        let mut peer = peer::describe(self.learner, &self.groups, side.peer);
        let ids = (side.subject, side.peer);
        if side.direction == Direction::Egress
            && let Some(names) = peer::names_for_client(self.learner, &self.groups, ids)
        {
            peer.names = names;
        }
        peer
    }

    /// A rule for each name of an outside server, if the user asked for such rules.
    pub(super) fn rules_by_name(&self, side: Side) -> PeerRules {
        let is_wanted = self.learner.config.external == ExternalPeers::Names;
        let names = if is_wanted { self.asked_names(side) } else { Vec::new() };
        if names.is_empty() {
            return PeerRules::Uncovered(Reason::External, None);
        }
        let rules = names.into_iter().map(|name| RulePeer::Extended(ExtendedTarget::Name(name)));
        PeerRules::Rules(rules.collect(), Provenance::Observed)
    }

    /// The extended rule to offer for an uncovered peer, if the network plugin enforces it. Nodes and
    /// the API server get one only where their addresses do not help.
    pub(super) fn offered_rule(&self, side: Side) -> Option<RulePeer> {
        let identity = &self.learner.identities[side.peer as usize].identity;
        if side.direction == Direction::Ingress
            && matches!(identity, Identity::Node { .. } | Identity::Router { .. })
            && let Some(namespace) = self.learner.cluster.platform().host_namespace
        {
            return Some(RulePeer::Pods { namespace, selector: Selector::default() });
        }
        let support = self.learner.extended_support()?;
        let matching = self.learner.cluster.address_matching();
        let matches_nodes = matching.is_some_and(|matching| matching.nodes);
        let target = match identity {
            Identity::External(_) | Identity::DnsName(_) => {
                ExtendedTarget::Name(self.asked_names(side).into_iter().next()?)
            }
            Identity::ApiServer if !matches_nodes && self.lacks_api_server_address(side.peer) => {
                ExtendedTarget::ApiServer
            }
            Identity::Node { name, .. } if !matches_nodes && is_own_node_address(name) => {
                ExtendedTarget::OwnNode
            }
            Identity::Node { .. } | Identity::Router { .. } if !matches_nodes => {
                ExtendedTarget::Nodes
            }
            Identity::IngressProxy => ExtendedTarget::IngressProxy,
            Identity::RemotePod { cluster, namespace, .. } if is_label("key", cluster) => {
                let labels =
                    self.groups.reported_labels(side.peer).filter(|labels| !labels.is_empty())?;
                let (cluster, namespace) = (cluster.clone(), namespace.clone()?);
                let pods = Selector::of_labels(labels.clone());
                ExtendedTarget::RemotePods(RemotePods { cluster, namespace, pods })
            }
            _ => return None,
        };
        let is_network = self.learner.config.backend.peers == PeerKind::Network;
        (is_network && support.enforces(&target)).then_some(RulePeer::Extended(target))
    }

    /// Whether no address of the API server is known that the network plugin matches.
    fn lacks_api_server_address(&self, peer: u32) -> bool {
        self.api_server.as_ref().is_none_or(|known| {
            known.addresses.is_empty() || self.is_unmatched_node(peer, &known.addresses)
        })
    }

    fn asked_names(&self, side: Side) -> Vec<DomainPattern> {
        if side.direction == Direction::Ingress {
            return Vec::new();
        }
        let names = peer::dns_names(self.learner, &self.groups, side.peer, Some(side.subject));
        rule_names(names.iter().map(|name| &**name))
    }
}

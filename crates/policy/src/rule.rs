//! The rules of policies.

use std::sync::Arc;

use crate::condition::{Condition, Truth};
use crate::peer::{Entity, Peer};
use crate::port::{NamedPort, Port, PortMatch, PortRange};
use crate::transport_set::TransportSet;

/// A rule. It matches a connection if one of the peers and one of the ports match. The first
/// matching rule of a tier decides.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rule {
    /// Name, if it has one.
    pub name: Option<Arc<str>>,
    /// What it does with matching connections.
    pub action: Action,
    /// Peers; without any the rule matches nothing.
    pub peers: Vec<Peer>,
    /// Ports; `None` matches every port and every protocol, including ICMP.
    pub ports: Option<Vec<Port>>,
    /// The positions of the peers that are written as `pods` and select all pods of their namespaces.
    /// Calico matches more than pods for those that are written as `namespaces`.
    pub pod_only_peers: Box<[usize]>,
    /// What rules of network plugins and meshes have besides.
    pub details: Option<Arc<RuleDetails>>,
}

/// The parts of a rule that Kubernetes' own policies do not have.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RuleDetails {
    /// The index of the written rule that it comes from; one of those can become several.
    pub index: usize,
    /// A condition on the pod whose policies are evaluated.
    pub subject: Option<Condition>,
    /// Whether it only concerns some HTTP requests. It then allows the connection, or does not
    /// deny it.
    pub is_for_requests: bool,
}

/// What a rule does with the connections that it matches.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Action {
    /// Allows them; no further rule of the layer is evaluated.
    Accept,
    /// Denies them; no further rule is evaluated.
    Deny,
    /// Skips the remaining rules of the tier, and its default action.
    Pass,
}

/// The effect of a rule that may have unknown fields.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum RuleEffect {
    /// All fields are known: the rule is evaluated as written.
    AsWritten,
    /// The rule matches no connection.
    MatchesNothing,
    /// The rule denies every connection.
    DeniesAll,
}

impl Rule {
    /// A rule that accepts. `None` stands for every peer, or for every port.
    pub fn accept(peers: Option<Vec<Peer>>, ports: Option<Vec<Port>>) -> Self {
        let peers = peers.unwrap_or_else(|| vec![Peer::Entity(Entity::All)]);
        Self {
            name: None,
            action: Action::Accept,
            peers,
            ports,
            pod_only_peers: Box::default(),
            details: None,
        }
    }

    /// Its condition on the pod whose policies are evaluated.
    pub fn subject_condition(&self) -> Option<&Condition> {
        self.details.as_ref()?.subject.as_ref()
    }

    /// Whether it only concerns some HTTP requests.
    pub fn is_for_requests(&self) -> bool {
        self.details.as_ref().is_some_and(|details| details.is_for_requests)
    }

    /// The action of the rule if it matches to this degree. An undecided rule can only have the action
    /// `in_doubt`.
    pub(crate) fn action_if(&self, matches: Truth<'_>, in_doubt: Action) -> Option<Action> {
        let action = self.effective_action()?;
        match matches {
            Truth::Yes => Some(action),
            Truth::Maybe(_) => [in_doubt, Action::Pass].contains(&action).then_some(in_doubt),
            Truth::No => None,
        }
    }

    /// Whether it is an undecided Pass rule. That decides only if the later tiers would decide the same.
    pub(crate) fn may_pass(&self, matches: Truth<'_>) -> bool {
        matches!(matches, Truth::Maybe(_)) && self.effective_action() == Some(Action::Pass)
    }

    /// The effect of the rule if unknown fields fail closed.
    ///
    /// The API requires: "For 'Accept' rules, 'fail closed' means: 'treat the rule as matching no
    /// traffic'. For 'Deny' and 'Pass' rules, 'fail closed' means: 'treat the rule as a Deny all
    /// rule'" (ClusterNetworkPolicy, peers).
    pub fn effect(&self) -> RuleEffect {
        let has_unknown = self.peers.iter().any(|peer| matches!(peer, Peer::Unknown))
            || self.ports.iter().flatten().any(|port| matches!(port, Port::Unknown));
        match (has_unknown, self.action) {
            (false, Action::Deny) if self.is_for_requests() => RuleEffect::MatchesNothing,
            (false, _) => RuleEffect::AsWritten,
            (true, Action::Accept) => RuleEffect::MatchesNothing,
            (true, Action::Deny | Action::Pass) => RuleEffect::DeniesAll,
        }
    }

    /// The action of the rule if unknown fields fail closed; `None` if it matches nothing.
    pub(crate) fn effective_action(&self) -> Option<Action> {
        match self.effect() {
            RuleEffect::AsWritten => Some(self.action),
            RuleEffect::MatchesNothing => None,
            RuleEffect::DeniesAll => Some(Action::Deny),
        }
    }

    /// The transports that the rule matches, for a destination with these named ports.
    pub fn transports(&self, named_ports: &[NamedPort]) -> TransportSet {
        let ports = match (self.effect(), &self.ports) {
            (RuleEffect::MatchesNothing, _) => return TransportSet::default(),
            (RuleEffect::DeniesAll, _) | (RuleEffect::AsWritten, None) => {
                return TransportSet::all();
            }
            (RuleEffect::AsWritten, Some(ports)) => ports,
        };
        let mut transports = TransportSet::default();
        for port in ports {
            let (name, protocol) = match port {
                Port::Protocol(PortMatch { protocol, range: PortRange::Any }) => {
                    transports.insert(*protocol, 0..=u16::MAX);
                    continue;
                }
                Port::Protocol(PortMatch { protocol, range: PortRange::Numbers(first, last) }) => {
                    transports.insert(*protocol, *first..=*last);
                    continue;
                }
                Port::Protocol(PortMatch { protocol, range: PortRange::Named(name) }) => {
                    (name, Some(*protocol))
                }
                Port::Named(name) => (name, None),
                Port::Other(_) => {
                    transports.insert_other_protocols();
                    continue;
                }
                Port::Unknown => continue,
            };
            for named in named_ports.iter().filter(|named| named.name == *name) {
                if protocol.is_none_or(|protocol| protocol == named.protocol) {
                    transports.insert(named.protocol, named.number..=named.number);
                }
            }
        }
        transports
    }
}

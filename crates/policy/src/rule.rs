//! The rules of policies.

use std::sync::Arc;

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
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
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
        Self { name: None, action: Action::Accept, peers, ports }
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

//! Compares what two lists of rules accept, without knowing the peer.

use std::sync::LazyLock;

use crate::containment::{covers_peer, covers_ports};
use crate::{
    Action, Condition, Direction, Endpoint, Entity, NamedPort, Peer, Policy, Port, PortMatch,
    PortRange, Rule, Tier, TransportSet, Truth,
};

/// What follows the last tier.
static ACCEPT_ALL: LazyLock<Rule> = LazyLock::new(|| Rule::accept(None, None));

/// The rules of one layer for the ports of a connection at its known end, in the order of evaluation.
#[derive(Debug, Default, PartialEq)]
pub struct RuleChain<'a> {
    accepting: Vec<AcceptingRule<'a>>,
    blocking: Vec<BlockingRule<'a>>,
}

#[derive(Debug, PartialEq)]
struct AcceptingRule<'a> {
    /// `None` after the last tier, where everything is accepted.
    tier: Option<&'a Tier>,
    rule: &'a Rule,
    /// Its condition on the pod, if it is unknown whether that holds.
    condition: Option<&'a Condition>,
    /// The ports of the connection that it has; `None` if that depends on the peer's named ports.
    ports: Option<TransportSet>,
    /// The number of blocking rules before it.
    blocking_count: usize,
}

/// A rule or tier default that stops evaluation.
#[derive(Debug, PartialEq)]
enum BlockingRule<'a> {
    /// A rule that denies or passes.
    Written {
        tier: &'a Tier,
        action: Action,
        peers: &'a [Peer],
        ports: Option<&'a [Port]>,
        condition: Option<&'a Condition>,
    },
    /// The end of a tier that isolates the pod.
    Isolation(&'a Tier),
}

impl<'a> RuleChain<'a> {
    /// The rules of `policies`, which select `pod`, for these `ports` in one direction.
    pub fn new(
        mut policies: Vec<&'a Policy>,
        pod: &Endpoint,
        direction: Direction,
        ports: &TransportSet,
    ) -> Self {
        policies.sort_by_key(|policy| policy.precedence());
        let server = pod.as_pod().filter(|_| direction == Direction::Ingress);
        let named_ports = server.map(|pod| &pod.ports[..]);
        let mut chain = Self::default();
        'tiers: for tier_policies in policies.chunk_by(|policy, next| policy.tier == next.tier) {
            let tier = &tier_policies[0].tier;
            let rules = tier_policies.iter().filter_map(|policy| policy.rules(direction));
            for rule in rules.flatten() {
                let condition = match rule.subject_condition().map(|subject| subject.evaluate(pod))
                {
                    Some(Truth::No) => continue,
                    Some(Truth::Maybe(_)) => rule.subject_condition(),
                    Some(Truth::Yes) | None => None,
                };
                let own_ports = known_ports(rule, named_ports).map(|own| own.intersection(ports));
                let matches_all = condition.is_none()
                    && !rule.is_for_requests()
                    && rule.peers.contains(&Peer::Entity(Entity::All))
                    && own_ports.as_ref() == Some(ports);
                if matches_all && rule.action == Action::Pass {
                    continue 'tiers;
                }
                if own_ports.as_ref().is_none_or(|own| !own.is_empty()) {
                    chain.push(Some(tier), rule, condition, own_ports);
                }
            }
            if tier.isolates() {
                chain.blocking.push(BlockingRule::Isolation(tier));
            }
        }
        chain.push(None, &ACCEPT_ALL, None, Some(ports.clone()));
        chain
    }

    /// Whether this chain certainly accepts every connection that `old` accepts.
    pub fn covers(&self, old: &Self) -> bool {
        self == old
            || old
                .accepting
                .iter()
                .all(|rule| self.keeps(rule, &old.blocking[..rule.blocking_count]))
    }

    /// Whether it accepts these ports for every peer.
    pub fn is_open(&self, pod: &Endpoint, direction: Direction, ports: &TransportSet) -> bool {
        self.covers(&Self::new(Vec::new(), pod, direction, ports))
    }

    /// The peers of all rules, each with its rule's action.
    pub fn peers(&self) -> impl Iterator<Item = (Action, &Peer)> {
        let accepting = self.accepting.iter().map(|entry| (Action::Accept, &entry.rule.peers[..]));
        let blocking = self.blocking.iter().filter_map(|rule| match rule {
            BlockingRule::Written { action, peers, .. } => Some((*action, *peers)),
            BlockingRule::Isolation(_) => None,
        });
        let rules = accepting.chain(blocking);
        rules.flat_map(|(action, peers)| peers.iter().map(move |peer| (action, peer)))
    }

    fn push(
        &mut self,
        tier: Option<&'a Tier>,
        rule: &'a Rule,
        condition: Option<&'a Condition>,
        ports: Option<TransportSet>,
    ) {
        match tier.filter(|_| rule.action != Action::Accept) {
            Some(tier) => self.blocking.push(BlockingRule::Written {
                tier,
                action: rule.action,
                peers: &rule.peers,
                ports: rule.ports.as_deref(),
                condition,
            }),
            None => self.accepting.push(AcceptingRule {
                tier,
                rule,
                condition,
                ports,
                blocking_count: self.blocking.len(),
            }),
        }
    }

    /// Whether this chain accepts every connection that `old` accepts after the rules `earlier`.
    fn keeps(&self, old: &AcceptingRule<'a>, earlier: &[BlockingRule<'a>]) -> bool {
        let passes = |rule: &BlockingRule<'_>| {
            matches!(rule, BlockingRule::Written { action: Action::Pass, .. })
        };
        let is_reached = |new: &&AcceptingRule<'a>| {
            let blocking = &self.blocking[..new.blocking_count];
            earlier.starts_with(blocking) && (new.tier == old.tier || !blocking.iter().any(passes))
        };
        let reached: Vec<_> = self.accepting.iter().filter(is_reached).collect();
        old.rule.peers.iter().all(|peer| reached.iter().any(|new| new.covers(old, peer)))
    }
}

impl AcceptingRule<'_> {
    /// Whether it accepts all that `narrow` accepts for `peer`.
    fn covers(&self, narrow: &Self, peer: &Peer) -> bool {
        let has_ports = || match (&self.ports, &narrow.ports) {
            (Some(wide), Some(narrow)) => narrow.difference(wide).is_empty(),
            _ => covers_ports(&[self.rule], narrow.rule),
        };
        (!self.rule.is_for_requests() || narrow.rule.is_for_requests())
            && self.rule.peers.iter().any(|wide| wide == peer || covers_peer(wide, peer))
            && (self.condition.is_none() || self.condition == narrow.condition)
            && has_ports()
    }
}

/// The ports of a rule; `None` if it has named ports and those of the server are not known.
fn known_ports(rule: &Rule, named_ports: Option<&[NamedPort]>) -> Option<TransportSet> {
    let is_numbered = |port: &Port| {
        matches!(
            port,
            Port::Protocol(PortMatch { range: PortRange::Any | PortRange::Numbers(..), .. })
        )
    };
    (named_ports.is_some() || rule.ports.iter().flatten().all(is_numbered))
        .then(|| rule.transports(named_ports.unwrap_or_default()))
}

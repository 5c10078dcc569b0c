//! Whether a draft may deny a declared connection whose peer or port is not known.

use std::collections::BTreeMap;
use std::sync::Arc;

use netenf_analysis::reachability::Reachability;
use netenf_learn::Workload;
use netenf_overview::containment::{covers_peer, covers_ports};
use netenf_policy::{
    Action, Condition, Direction, Endpoint, Layer, NamedPort, Peer, Policy, Port, PortMatch,
    PortRange, Rule, Tier, TransportSet, Truth,
};

use super::scope::selecting_policies;
use crate::wiring::declared::UncheckedConnection;

/// The rules of one layer for the ports of a connection at its known end, in the order of evaluation.
#[derive(Default)]
struct RuleChain<'a> {
    accepting: Vec<AcceptingRule<'a>>,
    blocking: Vec<BlockingRule<'a>>,
}

struct AcceptingRule<'a> {
    /// `None` after the last tier, where everything is accepted.
    tier: Option<&'a Tier>,
    rule: &'a Rule,
    /// The ports of the connection that it has; `None` if that depends on the peer's named ports.
    ports: Option<TransportSet>,
    /// The number of blocking rules before it.
    position: usize,
}

/// What keeps connections from later rules.
#[derive(PartialEq)]
enum BlockingRule<'a> {
    /// A rule that denies or passes.
    Written { tier: &'a Tier, action: Action, peers: &'a [Peer], ports: Option<&'a [Port]> },
    /// The end of a tier that isolates the pod.
    Isolation(&'a Tier),
}

/// A warning for each connection that may be denied. The arrays are before and after the draft.
pub(super) fn warnings(
    connections: &[UncheckedConnection],
    policies: [&[Arc<Policy>]; 2],
    [before, after]: [&Reachability; 2],
    workloads: &[(Workload, Vec<Endpoint>)],
) -> Vec<String> {
    let pods: BTreeMap<_, _> = workloads.iter().map(|(workload, pods)| (workload, pods)).collect();
    let at_risk = connections.iter().filter(|connection| {
        let Some(pods) = pods.get(&connection.workload) else { return false };
        !allows_stand_ins(after, connection, pods)
            && (allows_stand_ins(before, connection, pods)
                || pods.iter().any(|pod| may_lose_a_peer(connection, pod, policies)))
    });
    let warning = |UncheckedConnection { text, .. }: &UncheckedConnection| {
        format!("the draft may deny the declared connection {text}; check that a rule allows it")
    };
    at_risk.map(warning).collect()
}

fn allows_stand_ins(
    reach: &Reachability,
    connection: &UncheckedConnection,
    pods: &[Endpoint],
) -> bool {
    if connection.stand_ins.is_empty() {
        return false;
    }
    let allowed = match connection.direction {
        Direction::Ingress => reach.allowed_transports(&connection.stand_ins, pods),
        Direction::Egress => reach.allowed_transports(pods, &connection.stand_ins),
    };
    connection.ports.difference(&allowed.every_pair).is_empty()
}

/// Whether some peer may lose the ports of `connection` at `pod`.
fn may_lose_a_peer(
    connection: &UncheckedConnection,
    pod: &Endpoint,
    policies: [&[Arc<Policy>]; 2],
) -> bool {
    let accept_all = Rule::accept(None, None);
    Layer::ALL.into_iter().any(|layer| {
        let selecting =
            policies.map(|side| selecting_policies(side, pod, layer, connection.direction));
        if selecting[0] == selecting[1] {
            return false;
        }
        let [old, new] = selecting.map(|side| RuleChain::new(side, &accept_all, pod, connection));
        !old.accepting
            .iter()
            .all(|accepting| new.keeps(accepting, &old.blocking[..accepting.position]))
    })
}

impl<'a> RuleChain<'a> {
    fn new(
        mut policies: Vec<&'a Policy>,
        accept_all: &'a Rule,
        pod: &Endpoint,
        connection: &UncheckedConnection,
    ) -> Self {
        policies.sort_by_key(|policy| policy.precedence());
        let server = pod.as_pod().filter(|_| connection.direction == Direction::Ingress);
        let named_ports = server.map(|pod| &pod.ports[..]);
        let may_hold = |condition: &Condition| condition.evaluate(pod) != Truth::No;
        let mut chain = Self::default();
        for of_tier in policies.chunk_by(|policy, next| policy.tier == next.tier) {
            let tier = &of_tier[0].tier;
            let rules =
                of_tier.iter().filter_map(|policy| policy.rules(connection.direction)).flatten();
            for rule in rules.filter(|rule| rule.subject_condition().is_none_or(may_hold)) {
                let ports = known_ports(rule, named_ports)
                    .map(|ports| ports.intersection(&connection.ports));
                if ports.as_ref().is_none_or(|ports| !ports.is_empty()) {
                    chain.push(Some(tier), rule, ports);
                }
            }
            chain.blocking.extend(tier.isolates().then_some(BlockingRule::Isolation(tier)));
        }
        chain.push(None, accept_all, Some(connection.ports.clone()));
        chain
    }

    fn push(&mut self, tier: Option<&'a Tier>, rule: &'a Rule, ports: Option<TransportSet>) {
        match tier.filter(|_| rule.action != Action::Accept) {
            Some(tier) => self.blocking.push(BlockingRule::Written {
                tier,
                action: rule.action,
                peers: &rule.peers,
                ports: rule.ports.as_deref(),
            }),
            None => self.accepting.push(AcceptingRule {
                tier,
                rule,
                ports,
                position: self.blocking.len(),
            }),
        }
    }

    /// Whether all is still accepted that got past `earlier` and was accepted by `old`.
    fn keeps(&self, old: &AcceptingRule<'a>, earlier: &[BlockingRule<'a>]) -> bool {
        let passes = |rule: &BlockingRule<'_>| {
            matches!(rule, BlockingRule::Written { action: Action::Pass, .. })
        };
        let is_reached = |new: &&AcceptingRule<'a>| {
            let blocking = &self.blocking[..new.position];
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

//! Decides which newly learned rules are written into a stored proposal, and writes them.

use std::collections::BTreeSet;

use k8s_openapi::api::networking::v1::NetworkPolicyPeer;
use netenf_api::{Direction, PeerRef, RuleEvidence, WorkloadNetworkPolicyProposalSpec};
use netenf_learn::Timestamp;
use netenf_learn::proposal::{Evidence, Proposal, Provenance, RulePeer};

use super::capacity::Capacity;
use super::rule_match::RuleMatch;
use crate::backend::rule::{self, Rule};
use crate::backend::{Body, BodyMut, extended, network_policy};
use crate::policy_body::{self, PolicyBody};
use crate::render::{self, has_same_peer_key};

/// What is done with a learned rule.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum RuleDecision {
    /// Nothing: the spec already allows it.
    Present,
    /// Nothing: a person removed it.
    Refused,
    /// Nothing: `prune` removed it, and it was not used since.
    Pruned,
    /// It is added.
    New,
    /// It replaces this peer, which learning wrote when fewer of its pods were known.
    Widened(NetworkPolicyPeer),
    /// It is new and left out, because it is over a limit.
    OverLimit,
}

// === impl RuleDecision ===

impl RuleDecision {
    /// Whether the rule is written into the spec.
    pub(super) fn is_written(&self) -> bool {
        matches!(self, Self::New | Self::Widened(_))
    }
}

/// Marks the rules that a person removed from the body, and unmarks those that they added again.
pub(super) fn mark_refused(rules: &mut [RuleEvidence], body: &PolicyBody) {
    for rule in rules {
        if let Some(is_allowed) = RuleMatch::of(rule).and_then(|own| own.is_allowed_by(body)) {
            rule.refused = !is_allowed;
        }
    }
}

/// Decides on each learned rule, in order. In `known`, refused rules are already marked.
///
/// A running agent keeps proposing what it has seen once. So a rule that was last used by
/// `written_until`, and of which the status knows nothing, was pruned.
pub(super) fn decide_all(
    spec: &WorkloadNetworkPolicyProposalSpec,
    fresh: &Proposal,
    known: &[RuleEvidence],
    body: &PolicyBody,
    written_until: Option<Timestamp>,
) -> Vec<RuleDecision> {
    let known: Vec<KnownRule<'_>> = known.iter().map(KnownRule::of).collect();
    fresh.evidence.iter().map(|one| decide(spec, one, &known, body, written_until)).collect()
}

fn decide(
    spec: &WorkloadNetworkPolicyProposalSpec,
    learned: &Evidence,
    known: &[KnownRule<'_>],
    body: &PolicyBody,
    written_until: Option<Timestamp>,
) -> RuleDecision {
    let (port, peer) = ((learned.protocol, learned.port), render::peer(&learned.peer));
    // A rule that the body cannot express is not missing from it.
    if !body.can_express(&learned.rule) || body.allows(&learned.rule, port) {
        return RuleDecision::Present;
    }
    let own: Vec<&KnownRule<'_>> =
        known.iter().filter(|known| known.is_for(learned, &peer)).collect();
    let ports = (learned.port, learned.port);
    if !own.is_empty() && body.may_allow(&learned.rule, learned.protocol, ports) {
        return RuleDecision::Present;
    }
    let is_refused = |known: &&KnownRule<'_>| known.rule.refused;
    // A refused rule for some peer does not refuse what the cluster itself needs, such as DNS.
    let is_refused_in_part = |known: &KnownRule<'_>| {
        learned.provenance != Provenance::Infrastructure && known.is_refused_with(learned)
    };
    if own.iter().any(is_refused) || known.iter().any(is_refused_in_part) {
        return RuleDecision::Refused;
    }
    let is_unused = learned.count == 0
        && learned.provenance != Provenance::Infrastructure
        && learned.last.is_some()
        && learned.last <= written_until;
    match own.first().map(|known| &known.allowed) {
        None if is_unused => RuleDecision::Pruned,
        None => RuleDecision::New,
        // The rule is known and missing from the spec. How it was written is unknown, so it counts
        // as removed.
        Some(None) => RuleDecision::Refused,
        Some(Some(allowed)) => {
            match allowed.only_peer().and_then(|peer| narrower_peer(spec, peer, learned)) {
                Some(peer) => RuleDecision::Widened(peer),
                None => RuleDecision::New,
            }
        }
    }
}

/// The peer as learning wrote it, if it is still in the spec and selects only some of the pods
/// known now.
fn narrower_peer(
    spec: &WorkloadNetworkPolicyProposalSpec,
    written: &RulePeer,
    learned: &Evidence,
) -> Option<NetworkPolicyPeer> {
    let (
        RulePeer::Pods { namespace, selector },
        RulePeer::Pods { namespace: other, selector: wider },
    ) = (written, &learned.rule)
    else {
        return None;
    };
    let is_narrower = namespace == other && policy_body::selects_all(wider, selector);
    let peer = network_policy::render_peer(written)?;
    let body = Body::of_proposal(spec).filter(|_| is_narrower)?;
    let mut rules = Direction::ALL.iter().flat_map(|direction| body.network_rules(*direction));
    rules.any(|rule| rule.peers.contains(&peer)).then_some(peer)
}

/// Applies the limits to new rules, so that those with the most connections are kept.
pub(super) fn apply_limits(
    fresh: &Proposal,
    decisions: &mut [RuleDecision],
    capacity: &mut Capacity,
) {
    let mut new: Vec<usize> =
        (0..decisions.len()).filter(|at| decisions[*at] == RuleDecision::New).collect();
    new.sort_by_key(|at| {
        let one = &fresh.evidence[*at];
        (one.provenance != Provenance::Infrastructure, std::cmp::Reverse(one.count))
    });
    for at in new {
        if !capacity.reserve_rule(&fresh.evidence[at]) {
            decisions[at] = RuleDecision::OverLimit;
        }
    }
}

/// Writes the decided rules into the spec.
pub(super) fn write_rules(
    spec: &mut WorkloadNetworkPolicyProposalSpec,
    fresh: &Proposal,
    decisions: &[RuleDecision],
) {
    let decided =
        || fresh.evidence.iter().zip(decisions).filter(|(_, decision)| decision.is_written());
    for (learned, _) in decided() {
        if let (RulePeer::Account(account), Some(body)) =
            (&learned.rule, BodyMut::of_proposal(spec))
        {
            body.add_identity(account, learned.port);
        }
    }
    for (learned, _) in decided() {
        if let RulePeer::Extended(target) = &learned.rule {
            let port = rule::port(render::protocol(learned.protocol), Some(learned.port), None);
            extended::add(&mut spec.extended_rules, target, port);
        }
    }
    // If nothing is written, the rules keep their exact form.
    if let Some(body) = BodyMut::of_proposal(spec).filter(|_| decided().next().is_some()) {
        let direction = render::direction(fresh.direction);
        body.edit_network_rules(direction, |rules| write_network_rules(rules, decided()));
    }
}

fn write_network_rules<'a>(
    rules: &mut Vec<Rule>,
    decided: impl Iterator<Item = (&'a Evidence, &'a RuleDecision)>,
) {
    let mut replaced = BTreeSet::new();
    for (learned, decision) in decided {
        let Some(peer) = network_policy::render_peer(&learned.rule) else { continue };
        match decision {
            RuleDecision::New => {
                let port = rule::port(render::protocol(learned.protocol), Some(learned.port), None);
                rule::add(rules, peer, port);
            }
            RuleDecision::Widened(written) => {
                if replaced.insert((&learned.rule, &learned.peer)) {
                    replace(rules, written, &peer);
                }
            }
            RuleDecision::Present
            | RuleDecision::Refused
            | RuleDecision::Pruned
            | RuleDecision::OverLimit => {}
        }
    }
}

/// Replaces the peer `written` with `peer`. Rules that only name `written` are merged into those of
/// `peer`.
fn replace(rules: &mut Vec<Rule>, written: &NetworkPolicyPeer, peer: &NetworkPolicyPeer) {
    let is_own = |rule: &mut Rule| rule.peers.as_slice() == std::slice::from_ref(written);
    let own: Vec<Rule> = rules.extract_if(.., is_own).collect();
    for rule in rules.iter_mut().filter(|rule| rule.peers.contains(written)) {
        rule.peers.retain(|one| one != written && one != peer);
        rule.peers.push(peer.clone());
    }
    for one in own {
        if one.ports.is_empty() {
            rules.push(Rule { peers: vec![peer.clone()], ports: Vec::new() });
        }
        for port in one.ports {
            rule::add(rules, peer.clone(), port);
        }
    }
}

/// A stored evidence entry, and what its rule allows.
struct KnownRule<'a> {
    rule: &'a RuleEvidence,
    allowed: Option<RuleMatch>,
}

// === impl KnownRule ===

impl<'a> KnownRule<'a> {
    fn of(rule: &'a RuleEvidence) -> Self {
        Self { rule, allowed: RuleMatch::of(rule) }
    }

    /// Whether the entry is for the same port and peer, by the peer's selector or by its name.
    fn is_for(&self, learned: &Evidence, peer: &PeerRef) -> bool {
        let is_peer = || has_same_peer_key(&self.rule.peer, peer);
        self.rule.protocol == render::protocol(learned.protocol)
            && contains_port(self.rule, learned.port)
            && (self.allowed.as_ref().is_some_and(|allowed| allowed.has_peer(&learned.rule))
                || is_peer())
    }

    /// Whether the entry is refused and overlaps with the learned rule.
    fn is_refused_with(&self, learned: &Evidence) -> bool {
        self.rule.refused && self.allowed.as_ref().is_some_and(|allowed| allowed.overlaps(learned))
    }
}

/// Whether the port is that of the entry, or in its range.
pub(super) fn contains_port(rule: &RuleEvidence, port: u16) -> bool {
    rule.port.is_none_or(|first| (first..=rule.end_port.unwrap_or(first)).contains(&port))
}

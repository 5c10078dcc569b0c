//! Evaluates all ports and protocols at once. Each rule decides about those that no earlier rule
//! decided.

use crate::condition::Truth;
use crate::connectivity::{TransportDecision, allowed_transports};
use crate::direction::Direction;
use crate::endpoint::{Endpoint, unrestricted_reason};
use crate::explanation::{DecisionReason, RuleId};
use crate::packet::Transport;
use crate::policy::Policy;
use crate::rule::Action;
use crate::tier::{DefaultAction, Layer};
use crate::transport_set::TransportSet;

use super::{Policies, Query, denying_last, isolated_by, rules, tiers};

/// The transports with a decision, and those without one so far.
struct Partition {
    decided: Vec<TransportDecision>,
    undecided: TransportSet,
}

impl Policies<'_> {
    /// Evaluates every port and protocol in one direction, between endpoints with addresses of one
    /// family. Each transport is in exactly one of the decisions.
    pub fn transport_decisions(
        &self,
        direction: Direction,
        source: &Endpoint,
        destination: &Endpoint,
    ) -> Vec<TransportDecision> {
        self.decisions(direction, (source, destination), Action::Deny)
    }

    /// The transports of one direction that are allowed, or may be.
    pub fn possible_transports(
        &self,
        direction: Direction,
        source: &Endpoint,
        destination: &Endpoint,
    ) -> TransportSet {
        allowed_transports(&self.decisions(direction, (source, destination), Action::Accept))
    }

    fn decisions(
        &self,
        direction: Direction,
        (source, destination): (&Endpoint, &Endpoint),
        in_doubt: Action,
    ) -> Vec<TransportDecision> {
        let allow_all = |reason| {
            vec![TransportDecision { transports: TransportSet::all(), is_allowed: true, reason }]
        };
        if let Some(reason) = unrestricted_reason(direction, source, destination) {
            return allow_all(reason);
        }
        // Peers match regardless of the transport, so any transport will do.
        let query = self.query(direction, (source, destination), Transport::Other);
        if query.subject.as_pod().is_none() {
            return allow_all(DecisionReason::NotAPod);
        }
        let mut decisions = allow_all(DecisionReason::Default);
        for layer in Layer::ALL {
            let policies = self.applying(layer, &query);
            if !policies.is_empty() {
                decisions =
                    combine(decisions, &decide_by_proxy(layer, &policies, &query, in_doubt));
            }
        }
        decisions
    }
}

/// The decisions of a layer. A mesh sees the ports that skip a proxy differently, or not at all.
fn decide_by_proxy(
    layer: Layer,
    policies: &[&Policy],
    query: &Query<'_>,
    in_doubt: Action,
) -> Vec<TransportDecision> {
    let (mut restricted, mut decided) = (layer.transports(), Vec::new());
    let [server, client] = [query.subject, query.peer].map(|end| {
        end.proxy_settings()
            .filter(|_| (layer, query.direction) == (Layer::Mesh, Direction::Ingress))
    });
    if let Some(ports) = server {
        restricted = restricted.difference(&ports.inbound);
    }
    let transports = TransportSet::all().difference(&restricted);
    decided.push(TransportDecision {
        transports,
        is_allowed: true,
        reason: DecisionReason::Default,
    });
    if let Some(ports) = client {
        let peer = &query.peer.without_proxy();
        let direct = restricted.take(&ports.outbound);
        decided.extend(decide(&direct, policies, &Query { peer, ..query.clone() }, in_doubt));
    }
    decided.extend(decide(&restricted, policies, query, in_doubt));
    decided
}

/// It begins with the last tier, since an undecided Pass rule depends on the later ones.
fn decide(
    asked: &TransportSet,
    policies: &[&Policy],
    query: &Query<'_>,
    in_doubt: Action,
) -> Vec<TransportDecision> {
    let isolates = |tier: &&[&Policy]| {
        in_doubt == Action::Deny
            || tier.iter().any(|policy| policy.condition_holds(query.subject) == Truth::Yes)
    };
    let denial = denying_last(policies).find(isolates).map(isolated_by);
    let last = TransportDecision {
        transports: asked.clone(),
        is_allowed: denial.is_none(),
        reason: denial.unwrap_or(DecisionReason::Default),
    };
    tiers(policies).rfold(vec![last], |later, tier| {
        let mut partition = Partition { decided: Vec::new(), undecided: asked.clone() };
        let mut passed = TransportSet::default();
        for (policy, index, rule) in rules(tier, query.direction) {
            let matches = query.matches_endpoints(policy, rule);
            let Some(action) = rule.action_if(matches, in_doubt) else { continue };
            let mut transports = rule.transports(query.named_ports);
            if rule.may_pass(matches) {
                let differing =
                    later.iter().filter(|next| next.is_allowed != (action == Action::Accept));
                transports =
                    differing.fold(transports, |rest, next| rest.difference(&next.transports));
            }
            let rule = RuleId::applied((policy, index, rule), action);
            match rule.action {
                Action::Accept => partition.decide(&transports, true, DecisionReason::Rule(rule)),
                Action::Deny => partition.decide(&transports, false, DecisionReason::Rule(rule)),
                Action::Pass => passed = passed.union(&partition.undecided.take(&transports)),
            }
        }
        if tier[0].tier.default_action == DefaultAction::Deny && isolates(&tier) {
            partition.decide(&TransportSet::all(), false, isolated_by(tier));
        }
        partition.undecided = partition.undecided.union(&passed);
        for TransportDecision { transports, is_allowed, reason } in later {
            partition.decide(&transports, is_allowed, reason);
        }
        partition.decided
    })
}

/// The decisions of two layers together, as `ExplainedDecision::and` combines single ones.
fn combine(earlier: Vec<TransportDecision>, later: &[TransportDecision]) -> Vec<TransportDecision> {
    let mut combined = Vec::new();
    for mut first in earlier {
        for second in later {
            if first.reason.is_overruled(first.is_allowed, second.is_allowed) {
                let transports = first.transports.take(&second.transports);
                combined.push(TransportDecision { transports, ..second.clone() });
            }
        }
        combined.push(first);
    }
    combined.retain(|decision| !decision.transports.is_empty());
    combined
}

impl Partition {
    fn decide(&mut self, transports: &TransportSet, is_allowed: bool, reason: DecisionReason) {
        let transports = self.undecided.take(transports);
        if !transports.is_empty() {
            self.decided.push(TransportDecision { transports, is_allowed, reason });
        }
    }
}

#[cfg(test)]
mod tests;

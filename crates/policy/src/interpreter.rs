//! Evaluates policies directly, without compiling them, and explains the verdict.
//!
//! This is the readable reference for the compiled [`Engine`](crate::Engine); its cost is linear in
//! the number of policies. For the order of evaluation see the [crate documentation](crate).

use std::collections::BTreeSet;
use std::time::Duration;

use ipnet::IpNet;

use crate::candidate::Candidate;
use crate::condition::Truth;
use crate::direction::Direction;
use crate::dns::DomainCache;
use crate::endpoint::{Connection, Endpoint, unrestricted_reason};
use crate::explanation::{DecisionReason, ExplainedDecision, Explanation, RuleId};
use crate::packet::Transport;
use crate::policy::Policy;
use crate::rule::{Action, Rule};
use crate::tier::{DefaultAction, Layer};

mod cluster;
mod connectivity;
mod doubt;
mod nearest_rule;
mod query;

use query::Query;

pub use doubt::RequestFilters;

/// Policies in the order of evaluation, and the addresses of domain names.
#[derive(Debug, Clone, Default)]
pub struct Policies<'a> {
    sorted: Vec<&'a Policy>,
    domains: Option<(&'a DomainCache, Duration)>,
}

impl<'a> Policies<'a> {
    /// Sorts the policies in force into the order of evaluation. Staged ones are left out.
    pub fn new(policies: impl IntoIterator<Item = &'a Policy>) -> Self {
        let mut sorted: Vec<_> = policies.into_iter().filter(|policy| !policy.is_staged).collect();
        sorted.sort_by_key(|policy| policy.precedence());
        Self { sorted, domains: None }
    }

    /// Adds the domain names that `domains` holds at `now`. For given endpoints only names that
    /// count for the whole node are used.
    #[must_use]
    pub fn with_domains(self, domains: &'a DomainCache, now: Duration) -> Self {
        Self { domains: Some((domains, now)), ..self }
    }

    /// The policies that select `endpoint`. For this endpoint they decide like the complete set.
    #[must_use]
    pub fn selecting(&self, endpoint: &Endpoint) -> Self {
        self.filtered(|policy| policy.selects(endpoint))
    }

    /// The policies of one layer.
    #[must_use]
    pub fn in_layer(&self, layer: Layer) -> Self {
        self.filtered(|policy| policy.tier.layer == layer)
    }

    /// The policies, in the order of evaluation.
    pub fn iter(&self) -> impl Iterator<Item = &'a Policy> {
        self.sorted.iter().copied()
    }

    /// The CIDR blocks that the policies name, including exceptions.
    pub fn blocks(&self) -> BTreeSet<IpNet> {
        self.iter().flat_map(Policy::blocks).collect()
    }

    /// Evaluates a connection between given endpoints, whose addresses are of one family. A rule
    /// that matches one address of an endpoint matches the endpoint.
    pub fn explain(&self, connection: &Connection) -> Explanation {
        Explanation {
            egress: self.explain_direction(Direction::Egress, connection),
            ingress: self.explain_direction(Direction::Ingress, connection),
        }
    }

    /// Evaluates one direction of a connection between given endpoints.
    pub fn explain_direction(
        &self,
        direction: Direction,
        Connection { source, destination, protocol, port }: &Connection,
    ) -> ExplainedDecision {
        if let Some(reason) = unrestricted_reason(direction, source, destination) {
            return ExplainedDecision::allowed(reason);
        }
        let transport = Transport::Port(*protocol, *port);
        self.decide(&self.query(direction, (source, destination), transport))
    }

    fn filtered(&self, keep: impl Fn(&Policy) -> bool) -> Self {
        Self { sorted: self.iter().filter(|policy| keep(policy)).collect(), domains: self.domains }
    }

    fn query<'q>(
        &'q self,
        direction: Direction,
        endpoints: (&'q Endpoint, &'q Endpoint),
        transport: Transport,
    ) -> Query<'q> {
        Query { domains: self.domains, ..Query::new(direction, endpoints, transport) }
    }

    fn decide(&self, query: &Query<'_>) -> ExplainedDecision {
        if query.subject.as_pod().is_none() {
            return ExplainedDecision::allowed(DecisionReason::NotAPod);
        }
        let layers = Layer::ALL.into_iter().filter(|layer| layer.restricts(query.transport));
        let decisions = layers.map(|layer| decide_in_layer(&self.applying(layer, query), query));
        decisions.fold(ExplainedDecision::allowed(DecisionReason::Default), ExplainedDecision::and)
    }

    /// The policies of a layer that apply to the subject in the direction of the query.
    fn applying(&self, layer: Layer, query: &Query<'_>) -> Vec<&'a Policy> {
        if (layer, query.direction) == (Layer::Mesh, Direction::Ingress)
            && query.subject.skips_proxy(Direction::Ingress, query.transport)
        {
            return Vec::new();
        }
        let applies = |policy: &&Policy| {
            policy.tier.layer == layer
                && policy.rules(query.direction).is_some()
                && policy.selects(query.subject)
        };
        self.iter().filter(applies).collect()
    }
}

impl Policy {
    /// Whether `endpoint` is one of the pods that the policy applies to.
    pub fn selects(&self, endpoint: &Endpoint) -> bool {
        endpoint.as_pod().is_some_and(|pod| self.subject.contains(pod.selectable()))
            && self.condition_holds(endpoint) != Truth::No
    }

    /// Whether a pod of its subject meets its condition.
    pub(crate) fn condition_holds(&self, pod: &Endpoint) -> Truth<'_> {
        Candidate::new(pod, None).meets_optional(self.condition.as_deref())
    }

    /// Whether the policy alone allows a connection between its pods and `peer`. Names of the
    /// ports of its own pods are unknown, and match nothing.
    ///
    /// A mesh decides at the server and about TCP only. So its policies answer with their ingress
    /// rules, whichever side reported the connection, and have no rule for other protocols.
    pub fn allows(&self, direction: Direction, peer: &Endpoint, transport: Transport) -> bool {
        let direction = match self.tier.layer {
            Layer::Network => direction,
            Layer::Mesh if Layer::Mesh.restricts(transport) => Direction::Ingress,
            Layer::Mesh => return false,
        };
        let Some(rules) = self.rules(direction) else { return true };
        let endpoints = direction.subject_and_peer(&Endpoint::Unknown, peer);
        let query = Query::new(direction, endpoints, transport);
        match rules.iter().find_map(|rule| rule.action_if(query.matches(self, rule), Action::Deny))
        {
            Some(Action::Accept | Action::Pass) => true,
            Some(Action::Deny) => false,
            None => !self.tier.isolates(),
        }
    }
}

/// The decision of one layer, whose `policies` all apply to the subject.
fn decide_in_layer(policies: &[&Policy], query: &Query<'_>) -> ExplainedDecision {
    decide_from(0, policies, query)
}

/// The decision of the tiers from the policy with the index `evaluated` on.
fn decide_from(mut evaluated: usize, policies: &[&Policy], query: &Query<'_>) -> ExplainedDecision {
    for tier in tiers(&policies[evaluated..]) {
        evaluated += tier.len();
        let mut later = None;
        let first_match = rules(tier, query.direction).find_map(|found @ (policy, _, rule)| {
            let matches = query.matches(policy, rule);
            if rule.may_pass(matches)
                && later.get_or_insert_with(|| decide_from(evaluated, policies, query)).is_allowed
            {
                return None;
            }
            Some(RuleId::applied(found, rule.action_if(matches, Action::Deny)?))
        });
        let denial = match first_match {
            Some(rule) => match rule.action {
                Action::Accept => return ExplainedDecision::allowed(DecisionReason::Rule(rule)),
                Action::Deny => Some(DecisionReason::Rule(rule)),
                Action::Pass => None,
            },
            None => (tier[0].tier.default_action == DefaultAction::Deny).then(|| isolated_by(tier)),
        };
        if let Some(reason) = denial {
            let nearest_rule = nearest_rule::find(&policies[..evaluated], query);
            return ExplainedDecision { is_allowed: false, reason, nearest_rule };
        }
        if let Some(decision) = later {
            return decision;
        }
    }
    match denying_last(policies).next() {
        Some(tier) => ExplainedDecision {
            is_allowed: false,
            reason: isolated_by(tier),
            nearest_rule: nearest_rule::find(policies, query),
        },
        None => ExplainedDecision::allowed(DecisionReason::Default),
    }
}

/// The tiers that deny what no tier decided.
fn denying_last<'s, 'a>(policies: &'s [&'a Policy]) -> impl Iterator<Item = &'s [&'a Policy]> {
    tiers(policies).filter(|tier| tier[0].tier.default_action == DefaultAction::DenyLast)
}

/// Splits sorted policies into their tiers.
fn tiers<'s, 'a>(policies: &'s [&'a Policy]) -> impl DoubleEndedIterator<Item = &'s [&'a Policy]> {
    policies.chunk_by(|policy, next| policy.tier == next.tier)
}

/// The rules of the policies in one direction, each with its policy and index.
fn rules<'a>(
    policies: &[&'a Policy],
    direction: Direction,
) -> impl Iterator<Item = (&'a Policy, usize, &'a Rule)> {
    policies.iter().flat_map(move |&policy| {
        let rules = policy.rules(direction).into_iter().flatten().enumerate();
        rules.map(move |(index, rule)| (policy, index, rule))
    })
}

fn isolated_by(tier: &[&Policy]) -> DecisionReason {
    DecisionReason::isolated_by(tier.iter().copied())
}

#[cfg(test)]
mod tests;

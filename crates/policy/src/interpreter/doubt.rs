//! What a verdict leaves open: denials that depend on something unknown, and connections of which
//! only some HTTP requests are allowed.

use std::collections::BTreeMap;

use crate::condition::Truth;
use crate::direction::Direction;
use crate::endpoint::{Connection, unrestricted_reason};
use crate::explanation::{Doubt, RuleId};
use crate::packet::Transport;
use crate::policy::Policy;
use crate::rule::{Action, Rule};
use crate::tier::{DefaultAction, Layer};

use super::{Policies, Query, decide_in_layer, rules, tiers};

/// The rules for HTTP requests that may match a connection. A request must pass those of each
/// direction and layer.
pub type RequestFilters = BTreeMap<(Direction, Layer), Vec<RuleId>>;

impl<'a> Policies<'a> {
    /// Why a denied connection may be allowed after all. `None` if it is allowed, or certainly
    /// denied.
    pub fn doubt(&self, connection: &Connection) -> Option<Doubt> {
        self.doubt_in(&Direction::BOTH, connection)
    }

    /// The same, if only these directions count.
    pub fn doubt_in(&self, directions: &[Direction], connection: &Connection) -> Option<Doubt> {
        let mut first = None;
        for (policies, query) in self.stages(connection) {
            if directions.contains(&query.direction)
                && !decide_in_layer(&policies, &query).is_allowed
            {
                first = first.or(Some(may_allow(&policies, &query)?));
            }
        }
        first
    }

    /// The rules of one direction by which only some HTTP requests of an allowed connection pass.
    pub fn narrowing_rules(&self, direction: Direction, connection: &Connection) -> Vec<RuleId> {
        let mut stages = self.stages(connection);
        stages.retain(|(_, query)| query.direction == direction);
        stages.iter().flat_map(|(policies, query)| narrowing_rules(policies, query)).collect()
    }

    /// The directions and layers in which only some HTTP requests of an allowed connection pass.
    pub fn request_filters(&self, connection: &Connection) -> RequestFilters {
        let filter = |(policies, query): (Vec<&Policy>, Query<'_>)| {
            let layer = narrowing_rules(&policies, &query).first()?.tier.layer;
            Some(((query.direction, layer), request_rules(&policies, &query)))
        };
        self.stages(connection).into_iter().filter_map(filter).collect()
    }

    /// The policies of each direction and layer that the connection passes.
    fn stages<'q>(&'q self, connection: &'q Connection) -> Vec<(Vec<&'a Policy>, Query<'q>)> {
        let Connection { source, destination, protocol, port } = connection;
        let transport = Transport::Port(*protocol, *port);
        let mut stages = Vec::new();
        for direction in Direction::BOTH {
            if unrestricted_reason(direction, source, destination).is_some() {
                continue;
            }
            for layer in Layer::ALL.into_iter().filter(|layer| layer.restricts(transport)) {
                let query = self.query(direction, (source, destination), transport);
                stages.push((self.applying(layer, &query), query));
            }
        }
        stages
    }
}

/// The rules of one layer for HTTP requests that may match.
fn request_rules(policies: &[&Policy], query: &Query<'_>) -> Vec<RuleId> {
    let matching = rules(policies, query.direction).filter(|(policy, _, rule)| {
        rule.is_for_requests() && query.matches(policy, rule) != Truth::No
    });
    matching.map(|(policy, index, rule)| RuleId::written(policy, index, rule)).collect()
}

/// The rules of one layer by which only some HTTP requests pass.
fn narrowing_rules(policies: &[&Policy], query: &Query<'_>) -> Vec<RuleId> {
    let mut found = request_rules(policies, query);
    if !found.is_empty() {
        found.retain(|rule| rule.action == Action::Deny);
        found.extend(only_allowing_rule(policies, query));
    }
    found
}

/// The first doubt on a way through the tiers of a layer that ends with a permission.
fn may_allow(policies: &[&Policy], query: &Query<'_>) -> Option<Doubt> {
    let mut first: Option<Doubt> = None;
    let mut note = |policy: &Policy, rule: Option<&Rule>, reason: &str| {
        first.get_or_insert_with(|| Doubt {
            policy: policy.object.whole(),
            rule: rule.and_then(|rule| rule.name.clone()),
            reason: reason.to_owned(),
        });
    };
    let mut is_denied_last = false;
    for tier in tiers(policies) {
        let (mut may_pass, mut is_decided) = (false, false);
        for (policy, _, rule) in rules(tier, query.direction) {
            let (matches, Some(action)) = (query.matches(policy, rule), rule.effective_action())
            else {
                continue;
            };
            match matches {
                Truth::No => continue,
                Truth::Maybe(reason) => note(policy, Some(rule), reason),
                Truth::Yes => is_decided = true,
            }
            if action == Action::Accept {
                return first;
            }
            may_pass |= action == Action::Pass;
            if is_decided {
                break;
            }
        }
        let applies = Truth::any(tier.iter().map(|policy| policy.condition_holds(query.subject)));
        match (tier[0].tier.default_action, applies) {
            (DefaultAction::Deny, Truth::Yes) => is_decided = true,
            (DefaultAction::DenyLast, Truth::Yes) => is_denied_last = true,
            (DefaultAction::Deny | DefaultAction::DenyLast, Truth::Maybe(reason)) => {
                note(tier[0], None, reason);
            }
            (DefaultAction::Pass, _) | (_, Truth::No) => {}
        }
        if is_decided && !may_pass {
            return None;
        }
    }
    first.filter(|_| !is_denied_last)
}

/// The rule that allows the connection, if it would be denied without rules for HTTP requests.
fn only_allowing_rule(policies: &[&Policy], query: &Query<'_>) -> Option<RuleId> {
    let mut reduced: Vec<Policy> = policies.iter().copied().cloned().collect();
    for rules in
        reduced.iter_mut().flat_map(|policy| [&mut policy.ingress, &mut policy.egress]).flatten()
    {
        rules.retain(|rule| !rule.is_for_requests());
    }
    if decide_in_layer(&reduced.iter().collect::<Vec<_>>(), query).is_allowed {
        return None;
    }
    let is_matching = |(policy, _, rule): &(&Policy, usize, &Rule)| {
        rule.is_for_requests()
            && rule.action != Action::Deny
            && query.matches(policy, rule) == Truth::Yes
    };
    let (policy, index, rule) = rules(policies, query.direction).find(is_matching)?;
    Some(RuleId::written(policy, index, rule))
}

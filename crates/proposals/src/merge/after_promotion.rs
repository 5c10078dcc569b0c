//! Merges a proposal that is left over after its promotion into the policy, with all that it
//! learned meanwhile.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use netenf_api::{
    Direction, RuleEvidence, UncoveredPeer, UncoveredReason, WorkloadNetworkPolicy,
    WorkloadNetworkPolicyProposal, WorkloadNetworkPolicyProposalStatus,
    WorkloadNetworkPolicyStatus,
};
use netenf_learn::name::short_hash;
use netenf_objects::time::{earlier, later};

use super::rule_match::RuleMatch;
use super::status;
use crate::backend::Body;
use crate::lifecycle::Resource;
use crate::policy_body::PolicyBody;
use crate::render::{evidence_key, learned_direction};
use crate::{condition, gap};

/// Merges the status of a left-over proposal into its policy.
///
/// A person approved the rules of the policy, so a rule that was learned later is not added to
/// them: it is listed as uncovered, and `allow` can add it. Both objects count the same traffic, so
/// counts are not added up, and merging twice gives the same result.
pub fn merge_leftover_proposal(
    policy: &WorkloadNetworkPolicy,
    left: &WorkloadNetworkPolicyProposal,
) -> WorkloadNetworkPolicy {
    let mut merged = policy.clone();
    let status = merged.status.get_or_insert_default();
    let before = (status.rules.len(), status.uncovered.len());
    merge_rules(policy, left, status);
    // The lists are sorted only if they changed, so that another order alone causes no write.
    if before != (status.rules.len(), status.uncovered.len()) {
        status.rules.sort_by_cached_key(evidence_key);
        status::sort_items(&mut status.uncovered);
    }
    if let Some(left) = left.status.clone() {
        merge_other_fields(status, left);
    }
    merged.status = merged.status.filter(|status| {
        policy.status.is_some() || *status != WorkloadNetworkPolicyStatus::default()
    });
    merged
}

fn merge_rules(
    policy: &WorkloadNetworkPolicy,
    left: &WorkloadNetworkPolicyProposal,
    own: &mut WorkloadNetworkPolicyStatus,
) {
    let direction = Resource::from(policy.clone()).direction().unwrap_or(Direction::Egress);
    let body = body_of(policy, direction);
    let status = left.status.clone().unwrap_or_default();
    for rule in &status.rules {
        merge_rule(own, rule, &body);
    }
    // Some rules have no entry in the status, if a person wrote them or the agent was interrupted
    // between its writes of spec and status.
    let written = Body::of_proposal(&left.spec).map(|body| body.rules_as_evidence(direction));
    for rule in written.unwrap_or_default() {
        if is_unknown(&rule, &status.rules) && is_allowed(&rule, &body) == Some(false) {
            merge_item(&mut own.uncovered, uncovered_rule(&rule));
        }
    }
    let mut items = status.uncovered;
    status::remove_allowed(&body, &own.rules, &mut items);
    for item in items {
        merge_item(&mut own.uncovered, item);
    }
}

/// Merges the other fields of the status; the conditions of the policy are kept.
fn merge_other_fields(
    own: &mut WorkloadNetworkPolicyStatus,
    left: WorkloadNetworkPolicyProposalStatus,
) {
    let known = std::mem::take(&mut own.conditions);
    let is_new = |one: &Condition| !known.iter().any(|own| own.type_ == one.type_);
    let new = condition::transferable(&left.conditions).into_iter().filter(is_new).collect();
    own.conditions = condition::replace(&known, new, |_| false);
    own.selector = own.selector.take().or(left.selector);
    own.learned_since = earlier(own.learned_since.take(), left.learned_since);
    own.learned_until = own.learned_until.take().max(left.learned_until);
    own.last_new_rule = own.last_new_rule.take().or(left.last_new_rule);
    own.gaps = gap::merge(std::mem::take(&mut own.gaps), left.gaps);
}

fn body_of(policy: &WorkloadNetworkPolicy, direction: Direction) -> PolicyBody {
    let direction = learned_direction(direction);
    let namespace = policy.metadata.namespace.as_deref().unwrap_or_default();
    PolicyBody::new(namespace, direction, Body::of_policy(&policy.spec))
}

/// Whether the body allows the rule; `None` if that is unknown.
fn is_allowed(rule: &RuleEvidence, body: &PolicyBody) -> Option<bool> {
    RuleMatch::of(rule).and_then(|rule| rule.is_allowed_by(body))
}

/// Whether no entry is for the rule.
fn is_unknown(rule: &RuleEvidence, entries: &[RuleEvidence]) -> bool {
    let allowed = RuleMatch::of(rule);
    let Some(peer) = allowed.as_ref().and_then(RuleMatch::only_peer) else { return false };
    !entries.iter().any(|entry| {
        (entry.protocol, entry.port, entry.end_port) == (rule.protocol, rule.port, rule.end_port)
            && RuleMatch::of(entry).is_some_and(|known| known.has_peer(peer))
    })
}

fn merge_rule(own: &mut WorkloadNetworkPolicyStatus, rule: &RuleEvidence, body: &PolicyBody) {
    let key = evidence_key(rule);
    if let Some(known) = own.rules.iter_mut().find(|known| evidence_key(known) == key) {
        merge_counts(
            (&mut known.count, &mut known.first_seen, &mut known.last_seen),
            (rule.count, rule.first_seen.clone(), rule.last_seen.clone()),
        );
        return;
    }
    match is_allowed(rule, body) {
        Some(false) if !rule.refused => merge_item(&mut own.uncovered, uncovered_rule(rule)),
        Some(_) | None => own.rules.push(rule.clone()),
    }
}

fn merge_item(items: &mut Vec<UncoveredPeer>, item: UncoveredPeer) {
    match items.iter_mut().find(|known| known.id == item.id) {
        Some(known) => merge_counts(
            (&mut known.count, &mut known.first_seen, &mut known.last_seen),
            (item.count, item.first_seen, item.last_seen),
        ),
        None => items.push(item),
    }
}

/// Number of connections, and the first and last time.
type Counts = (i64, Option<Time>, Option<Time>);

fn merge_counts(
    (count, first, last): (&mut i64, &mut Option<Time>, &mut Option<Time>),
    (other_count, other_first, other_last): Counts,
) {
    *count = other_count.max(*count);
    *first = earlier(first.take(), other_first);
    *last = later(last.take(), other_last);
}

/// An uncovered item for a rule that was learned late. Its id is a hash of text that contains the
/// `Debug` text of the peer and the selector.
pub(super) fn uncovered_rule(rule: &RuleEvidence) -> UncoveredPeer {
    let (peer, port, protocol, end_port) = evidence_key(rule);
    let selector = &rule.selector;
    let key = format!("{peer:?} {port:?} {protocol} {end_port:?} {selector:?} late");
    let mut notes = rule.notes.clone();
    notes.extend(rule.end_port.map(|last| format!("ports up to {last}")));
    notes.push("learned while the proposal became a policy".to_owned());
    UncoveredPeer {
        id: format!("u{}", short_hash(&key)),
        peer: rule.peer.clone(),
        port: rule.port,
        selector: rule.selector.clone(),
        extended_peer: None,
        protocol: rule.protocol,
        reason: UncoveredReason::Late,
        count: rule.count,
        first_seen: rule.first_seen.clone(),
        last_seen: rule.last_seen.clone(),
        notes,
        accepted: false,
    }
}

#[cfg(test)]
mod tests;

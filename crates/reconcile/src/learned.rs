//! Writes what was learned about a workload to its proposal or policy.

use jiff::{RoundMode, TimestampRound, Unit};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, MicroTime, Time};
use netenf_analysis::monitor::record_violations;
use netenf_api::{
    Gap, RuleEvidence, UncoveredPeer, Violation, WorkloadNetworkPolicy,
    WorkloadNetworkPolicyProposal,
};
use netenf_learn as learn;
use netenf_learn::proposal::Proposal;
use netenf_proposals::lifecycle::Resource;
use netenf_workflow::{Learning, Successes};

use crate::{ManagedObject, Step};

/// The stored objects of a workload and direction, and what was learned since the last write.
#[derive(Debug, Clone)]
pub struct LearnedInput<'a> {
    /// The stored proposal.
    pub proposal: Option<&'a WorkloadNetworkPolicyProposal>,
    /// The stored policy of that name.
    pub policy: Option<&'a WorkloadNetworkPolicy>,
    /// What was learned since the last write.
    pub learning: Learning<'a>,
    /// Violations of the policy since the last write.
    pub violations: Vec<Violation>,
    /// When dropped connections have last worked.
    pub successes: &'a Successes,
}

/// How important a change is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum LearnedChange {
    /// Nothing changed.
    Unchanged,
    /// Only counts and times changed, which can wait for the next write. Those of undecided
    /// violations cannot: a person watches them, and they end a trial.
    Counts,
    /// Something else changed.
    Rules,
}

/// The steps that store what was learned, and how important the change is.
pub fn reconcile_learned(input: &LearnedInput<'_>) -> (LearnedChange, Vec<Step>) {
    let LearnedInput { proposal, policy, learning, .. } = *input;
    if proposal.is_none() && policy.is_none() {
        return create_proposal(learning);
    }
    let last = learning.last_observation;
    let (mut change, mut steps) = (LearnedChange::Unchanged, Vec::new());
    if let Some(stored) = proposal.filter(|stored| stored.metadata.deletion_timestamp.is_none())
        && let Some(mut merged) = learning.proposal(Some(stored), policy)
    {
        change = proposal_change(stored, &merged);
        if merged != *stored {
            set_learned_until(&mut merged.status.get_or_insert_default().learned_until, last);
        }
        steps.extend(proposal_steps(stored, merged));
    }
    if let Some(stored) = policy.filter(|stored| stored.metadata.deletion_timestamp.is_none()) {
        let mut merged = learning.policy(stored, input.violations.clone(), input.successes);
        change = change.max(policy_change(stored, &merged));
        if merged != *stored {
            set_learned_until(&mut merged.status.get_or_insert_default().learned_until, last);
            steps.push(Step::ReplaceStatus(Resource::from(merged)));
        }
    }
    (change, steps)
}

/// Whether the violations only raise the counts of acknowledged ones, whichever rules the policy has.
pub fn are_repeats(policy: &WorkloadNetworkPolicy, violations: &[Violation]) -> bool {
    let Some(status) = &policy.status else { return false };
    let stays_acknowledged = |new: &Violation| {
        !Successes::matter_for(new)
            && status.acknowledged_violations.iter().any(|entry| entry.violation.id == new.id)
    };
    if !violations.iter().all(stays_acknowledged) {
        return false;
    }
    let mut merged = policy.clone();
    record_violations(&mut merged, violations.to_vec());
    policy_change(policy, &merged) == LearnedChange::Counts
}

/// Creates a proposal from what was observed since the last one was deleted, if anything was.
fn create_proposal(learning: Learning<'_>) -> (LearnedChange, Vec<Step>) {
    let seen = learning.learned.cloned().and_then(Proposal::without_unseen);
    let learning = Learning { learned: seen.as_ref(), ..learning };
    let Some(mut created) = learning.proposal(None, None) else {
        return (LearnedChange::Unchanged, Vec::new());
    };
    set_learned_until(
        &mut created.status.get_or_insert_default().learned_until,
        learning.last_observation,
    );
    let created = Resource::from(created);
    let steps = vec![
        Step::Create(ManagedObject::CustomResource(created.clone())),
        Step::ReplaceStatus(created),
    ];
    (LearnedChange::Rules, steps)
}

/// Stores the time until when everything is counted. The API has microseconds, so a fraction is
/// dropped.
fn set_learned_until(until: &mut Option<MicroTime>, last: Option<learn::Timestamp>) {
    let time = last.and_then(|time| jiff::Timestamp::from_nanosecond(time.0.into()).ok());
    *until = until.take().max(time.map(MicroTime));
}

/// Writes rules before their evidence: evidence without a rule would mean that a user removed the
/// rule.
fn proposal_steps(
    stored: &WorkloadNetworkPolicyProposal,
    merged: WorkloadNetworkPolicyProposal,
) -> Vec<Step> {
    let (is_same_spec, is_same_status) =
        (stored.spec == merged.spec, stored.status == merged.status);
    let mut status = merged.clone();
    if !is_same_spec {
        status.metadata.resource_version = None;
    }
    let spec = (!is_same_spec)
        .then(|| Step::Replace(ManagedObject::CustomResource(Resource::from(merged))));
    let status = (!is_same_status).then(|| Step::ReplaceStatus(Resource::from(status)));
    spec.into_iter().chain(status).collect()
}

fn proposal_change(
    stored: &WorkloadNetworkPolicyProposal,
    merged: &WorkloadNetworkPolicyProposal,
) -> LearnedChange {
    let without_counts = |proposal: &WorkloadNetworkPolicyProposal| {
        let mut proposal = proposal.clone();
        if let Some(status) = &mut proposal.status {
            clear_counts(&mut status.rules, &mut status.uncovered);
            clear_numbers(&mut status.conditions, &mut status.gaps, None);
        }
        proposal
    };
    compare(stored, merged, without_counts)
}

fn policy_change(stored: &WorkloadNetworkPolicy, merged: &WorkloadNetworkPolicy) -> LearnedChange {
    let since = stored.in_force_since();
    let without_counts = |policy: &WorkloadNetworkPolicy| {
        let mut policy = policy.clone();
        if let Some(status) = &mut policy.status {
            clear_counts(&mut status.rules, &mut status.uncovered);
            clear_numbers(&mut status.conditions, &mut status.gaps, since.as_ref());
            status.violation_count = 0;
            for violation in
                status.acknowledged_violations.iter_mut().map(|entry| &mut entry.violation)
            {
                violation.count = 0;
                // The first repeat under the current rules shows that they still deny it.
                let reached = since.clone().filter(|since| violation.last_seen >= *since);
                violation.last_seen = reached.unwrap_or_else(|| violation.first_seen.clone());
            }
        }
        policy
    };
    compare(stored, merged, without_counts)
}

fn compare<T: PartialEq>(
    stored: &T,
    merged: &T,
    without_counts: impl Fn(&T) -> T,
) -> LearnedChange {
    if stored == merged {
        LearnedChange::Unchanged
    } else if without_counts(stored) == without_counts(merged) {
        LearnedChange::Counts
    } else {
        LearnedChange::Rules
    }
}

/// Removes numbers from conditions and gaps. That a node reports again stays visible. So do the
/// first loss of a day, for `prune`, and the first after `in_force_since`, for `confirm`.
fn clear_numbers(conditions: &mut [Condition], gaps: &mut [Gap], in_force_since: Option<&Time>) {
    for condition in conditions {
        condition.message.retain(|letter| !letter.is_ascii_digit());
    }
    let whole_days = TimestampRound::from((Unit::Hour, 24)).mode(RoundMode::Floor);
    for gap in gaps.iter_mut().filter(|gap| gap.lost.is_some()) {
        let reached = in_force_since.filter(|since| gap.until.as_ref() >= Some(since));
        let midnight = gap.until.as_ref().and_then(|until| until.0.round(whole_days).ok());
        (gap.lost, gap.until) = (None, reached.cloned().max(midnight.map(Time)));
    }
}

/// That an entry was seen at all stays visible.
fn clear_counts(rules: &mut [RuleEvidence], uncovered: &mut [UncoveredPeer]) {
    for rule in rules {
        (rule.count, rule.last_seen, rule.example) = (rule.count.min(1), None, None);
    }
    for item in uncovered {
        (item.count, item.last_seen) = (item.count.min(1), None);
    }
}

#[cfg(test)]
mod tests;

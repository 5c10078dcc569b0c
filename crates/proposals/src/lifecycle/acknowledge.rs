//! Acknowledges violations: they stay denied, and are not reported again.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_api::violation::{MAX_REASON_LENGTH, MAX_VIOLATIONS};
use netenf_api::{
    AcknowledgedViolation, Violation, WorkloadNetworkPolicy, WorkloadNetworkPolicyStatus, metadata,
};

use super::identifier;
use super::refusal::{Refusal, RefusalReason};
use super::resource::Resource;

/// The details of an acknowledgement.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Acknowledgement<'a> {
    /// Why it is acknowledged; may be empty.
    pub reason: &'a str,
    /// Who acknowledges it, if known.
    pub author: Option<&'a str>,
    /// When it is acknowledged.
    pub time: &'a Time,
}

/// The result of [`consume_acknowledgements`].
#[derive(Debug, Clone, PartialEq)]
pub struct ConsumedAcknowledgements {
    /// The policy without the annotations.
    pub policy: WorkloadNetworkPolicy,
    /// The acknowledged violations, in the order of their ids.
    pub acknowledged: Vec<AcknowledgedViolation>,
    /// The annotations that were rejected.
    pub rejected: Vec<RejectedAcknowledgement>,
}

/// An annotation that was rejected.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RejectedAcknowledgement {
    /// The id in the annotation.
    pub id: String,
    /// Why it was rejected.
    pub refusal: Refusal,
}

/// Acknowledges the violation `id` of `policy`; the id may be shortened as long as it is unique.
pub fn acknowledge(
    policy: &WorkloadNetworkPolicy,
    id: &str,
    acknowledgement: &Acknowledgement<'_>,
) -> Result<WorkloadNetworkPolicy, Refusal> {
    let mut policy = policy.clone();
    match acknowledge_one(&mut policy, id, acknowledgement) {
        Ok(_) => Ok(policy),
        Err(reason) => Err(refusal("acknowledge a violation of", policy, reason)),
    }
}

/// Makes the acknowledged violation `id` of `policy` active again.
pub fn unacknowledge(
    policy: &WorkloadNetworkPolicy,
    id: &str,
) -> Result<WorkloadNetworkPolicy, Refusal> {
    let mut policy = policy.clone();
    let status = policy.status.get_or_insert_default();
    let ids = status.acknowledged_violations.iter().map(|entry| entry.violation.id.as_str());
    match identifier::find(ids, id) {
        Ok(position) => {
            let entry = status.acknowledged_violations.remove(position);
            add_active(status, entry.violation);
            Ok(policy)
        }
        Err(reason) => Err(refusal("undo an acknowledgement of", policy, reason)),
    }
}

/// Acknowledges the violations that the annotations of `policy` name, and removes these
/// annotations.
pub fn consume_acknowledgements(
    policy: &WorkloadNetworkPolicy,
    author: Option<&str>,
    time: &Time,
) -> ConsumedAcknowledgements {
    let mut policy = policy.clone();
    let (mut acknowledged, mut rejected) = (Vec::new(), Vec::new());
    for (id, reason) in take_annotations(&mut policy) {
        let acknowledgement = Acknowledgement { reason: &reason, author, time };
        match acknowledge_one(&mut policy, &id, &acknowledgement) {
            Ok(entry) => acknowledged.push(entry),
            Err(reason) => {
                let refusal = refusal("acknowledge a violation of", policy.clone(), reason);
                rejected.push(RejectedAcknowledgement { id, refusal });
            }
        }
    }
    ConsumedAcknowledgements { policy, acknowledged, rejected }
}

/// Moves an active violation to the acknowledged ones.
fn acknowledge_one(
    policy: &mut WorkloadNetworkPolicy,
    id: &str,
    acknowledgement: &Acknowledgement<'_>,
) -> Result<AcknowledgedViolation, RefusalReason> {
    let length = acknowledgement.reason.chars().count();
    if length > MAX_REASON_LENGTH {
        return Err(RefusalReason::LongReason { length });
    }
    let empty = WorkloadNetworkPolicyStatus::default();
    let status = policy.status.as_ref().unwrap_or(&empty);
    let ids = status.violations.iter().map(|violation| violation.id.as_str());
    let position = identifier::find(ids, id).map_err(|reason| explain(status, id, reason))?;
    let status = policy.status.get_or_insert_default();
    let entry = AcknowledgedViolation {
        violation: status.violations.remove(position),
        reason: acknowledgement.reason.to_owned(),
        acknowledged_at: acknowledgement.time.clone(),
        acknowledged_by: acknowledgement.author.map(str::to_owned),
        previous_mode: None,
    };
    status.active_violation_count = (status.active_violation_count - 1).max(0);
    add_acknowledged(status, entry.clone());
    Ok(entry)
}

pub(super) fn add_acknowledged(
    status: &mut WorkloadNetworkPolicyStatus,
    entry: AcknowledgedViolation,
) {
    status.acknowledged_violations.insert(0, entry);
    let removed = truncate(&mut status.acknowledged_violations);
    add_truncated(&mut status.acknowledged_violations_truncated, removed);
}

/// Says that a violation is already acknowledged, if this is why its id is unknown.
fn explain(status: &WorkloadNetworkPolicyStatus, id: &str, reason: RefusalReason) -> RefusalReason {
    let mut acknowledged = status.acknowledged_violations.iter().map(|entry| &entry.violation.id);
    match (&reason, acknowledged.find(|known| identifier::is_id_match(known, id))) {
        (RefusalReason::UnknownId { .. }, Some(known)) => {
            RefusalReason::AlreadyAcknowledged { id: known.clone() }
        }
        _ => reason,
    }
}

pub(super) fn add_active(status: &mut WorkloadNetworkPolicyStatus, violation: Violation) {
    let older = |other: &Violation| other.last_seen < violation.last_seen;
    let position = status.violations.iter().position(older).unwrap_or(status.violations.len());
    status.violations.insert(position, violation);
    status.active_violation_count = status.active_violation_count.saturating_add(1);
    let removed = truncate(&mut status.violations);
    add_truncated(&mut status.violations_truncated, removed);
}

/// Removes the oldest entries over the limit, and returns their number.
fn truncate<T>(list: &mut Vec<T>) -> usize {
    let over = list.len().saturating_sub(MAX_VIOLATIONS);
    list.truncate(MAX_VIOLATIONS);
    over
}

fn add_truncated(truncated: &mut Option<i64>, removed: usize) {
    if removed > 0 {
        let removed = i64::try_from(removed).unwrap_or(i64::MAX);
        *truncated = Some(truncated.unwrap_or_default().saturating_add(removed));
    }
}

fn take_annotations(policy: &mut WorkloadNetworkPolicy) -> Vec<(String, String)> {
    let Some(annotations) = &mut policy.metadata.annotations else { return Vec::new() };
    let mut taken = Vec::new();
    annotations.retain(|annotation, reason| {
        let Some(id) = metadata::acknowledged_violation_id(annotation) else { return true };
        taken.push((id.to_owned(), std::mem::take(reason)));
        false
    });
    if annotations.is_empty() {
        policy.metadata.annotations = None;
    }
    taken
}

fn refusal(step: &'static str, policy: WorkloadNetworkPolicy, reason: RefusalReason) -> Refusal {
    Refusal::new(step, Resource::from(policy).key(), reason)
}

#[cfg(test)]
mod tests;

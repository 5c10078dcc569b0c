//! Ends protect mode when its time limit passes without a confirmation, or at an unexpected denial
//! within it. Without a limit traffic changes no mode: a pod could turn its own policy off.

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_api::metadata::{
    REVERT_AFTER_ANNOTATION, REVERT_AT_ANNOTATION, SUSPENDED_ANNOTATION, TRIAL_ANNOTATION,
    TRIAL_STARTED_ANNOTATION, is_of_boundary,
};
use netenf_api::{ConditionReason, ConditionType, Mode, Violation, WorkloadNetworkPolicy};
use netenf_objects::time::parse_duration;
use netenf_proposals::lifecycle::{
    Resource, delivered_by, note_revert, restore_pruned, set_time_limit,
};
use netenf_proposals::text::describe_unexpected_denials;

use crate::policy::{OVERLAP, policy_key};
use crate::{ManagedObject, Step};

/// Whether a trial of the policy has to begin or end now.
pub fn is_trial_due(policy: &WorkloadNetworkPolicy, now: &Time) -> bool {
    !reconcile_revert(policy, now, || now.0, |_| false).is_empty()
}

/// When a policy in protect mode begins to block, if a boundary admits the connections of its pods.
///
/// The boundary leaves the pods out only after the network has had time to load their native
/// policy. The result is not before `now`.
pub fn end_of_overlap(policy: &WorkloadNetworkPolicy, now: &Time) -> Timestamp {
    if is_of_boundary(&policy_key(policy).name) {
        return now.0;
    }

    let mut conditions = policy.status.iter().flat_map(|status| &status.conditions);
    let idle =
        [ConditionReason::Monitoring, ConditionReason::Suspended].map(ConditionReason::as_str);
    let written = conditions.find(|condition| {
        condition.type_ == ConditionType::Enforced.as_str() && !idle.contains(&&*condition.reason)
    });
    let written_at = written.map_or(now.0, |condition| condition.last_transition_time.0);
    written_at.checked_add(OVERLAP).map_or(now.0, |end| end.max(now.0))
}

/// Turns a new time limit into a deadline, and returns the policy to monitor mode at the deadline.
///
/// The limit counts from `start_of_blocking`. The deadline is stored at once, so that nothing blocks
/// without one and the next leader knows it. A limit that cannot be read counts as passed: the user
/// did not ask for protect mode without one.
pub(crate) fn reconcile_revert(
    policy: &WorkloadNetworkPolicy,
    now: &Time,
    start_of_blocking: impl Fn() -> Timestamp,
    is_before_rule: impl Fn(&Violation) -> bool,
) -> Vec<Step> {
    let annotation = |name: &str| policy.metadata.annotations.as_ref()?.get(name);
    let (after, at) = (annotation(REVERT_AFTER_ANNOTATION), annotation(REVERT_AT_ANNOTATION));
    // Each sync restores a limit that is in Git, which must not move the deadline.
    let is_from_git = delivered_by(&policy.metadata).is_some();
    let revert = |cause: &str| revert(policy, cause, now);
    // The annotation of a manifest stays, or its tool would see a difference.
    let trial = annotation(TRIAL_ANNOTATION).filter(|_| policy.spec.mode == Mode::Protect);
    let with_start = |start: Option<String>, deadline| {
        let mut object = Resource::from(policy.clone());
        object.set_annotation(TRIAL_STARTED_ANNOTATION, start);
        vec![set_deadline(object, deadline)]
    };
    let start = |limit: &str, mark| match parse_duration(limit)
        .and_then(|limit| start_of_blocking().checked_add(limit).ok())
    {
        Some(deadline) => with_start(mark, Some(deadline)),
        None => revert(&format!("{limit:?} is not a duration such as 10m")),
    };
    let started = annotation(TRIAL_STARTED_ANNOTATION);
    match (trial, started) {
        (Some(limit), None) if policy.suspension().is_none() => {
            return start(limit, Some(now.0.to_string()));
        }
        (None, Some(_)) => return with_start(None, None),
        (_, _) => {}
    }
    match (policy.spec.mode, after, at) {
        (Mode::Monitor, _, Some(_)) => vec![set_deadline(policy.clone().into(), None)],
        (Mode::Protect, Some(after), _) if at.is_none() || !is_from_git => {
            start(after, started.cloned())
        }
        (_, _, None) => Vec::new(),
        (Mode::Protect, _, Some(at)) => match at.parse::<Timestamp>() {
            Ok(deadline) if now.0 < deadline => {
                unexpected_denials(policy, is_before_rule).map_or_default(|cause| revert(&cause))
            }
            Ok(_) => revert(&format!("protect mode was not confirmed by {at}")),
            Err(_) => revert(&format!("{at:?} is not a time")),
        },
    }
}

/// Describes the unexpected denials under the current spec. Those of an earlier trial do not count,
/// nor those from before the network had their rule.
fn unexpected_denials(
    policy: &WorkloadNetworkPolicy,
    is_before_rule: impl Fn(&Violation) -> bool,
) -> Option<String> {
    let (since, status) = (policy.in_force_since()?, policy.status.as_ref()?);
    describe_unexpected_denials(status.violations.iter().filter(|violation| {
        violation.is_unexpected() && violation.last_seen >= since && !is_before_rule(violation)
    }))
}

fn set_deadline(mut policy: Resource, deadline: Option<Timestamp>) -> Step {
    policy.set_annotation(REVERT_AFTER_ANNOTATION, None);
    if deadline.is_none() {
        set_time_limit(&mut policy, None);
    }
    policy.set_annotation(REVERT_AT_ANNOTATION, deadline.map(|time| time.to_string()));
    Step::Replace(ManagedObject::CustomResource(policy))
}

fn revert(policy: &WorkloadNetworkPolicy, cause: &str, now: &Time) -> Vec<Step> {
    if let Some(mut restored) = restore_pruned(&policy.clone().into()) {
        let message = format!("restored the pruned rules: {cause}");
        let event = Step::event(restored.key(), ConditionReason::Reverted, &message);
        note_revert(&mut restored, now, &message);
        let spec = Step::Replace(ManagedObject::CustomResource(restored.clone()));
        restored.metadata_mut().resource_version = None;
        return vec![spec, Step::ReplaceStatus(restored), event];
    }
    let is_in_manifest =
        policy.metadata.annotations.as_ref().is_some_and(|all| all.contains_key(TRIAL_ANNOTATION));
    let effect = if is_in_manifest { "suspended" } else { "returned to monitor mode" };
    let message = format!("{effect}: {cause}");
    let event = Step::event(policy_key(policy), ConditionReason::Reverted, &message);
    let mut policy = policy.clone();
    if !is_in_manifest {
        policy.spec.mode = Mode::Monitor;
    }
    if is_in_manifest || delivered_by(&policy.metadata).is_some() {
        policy
            .metadata
            .annotations
            .get_or_insert_default()
            .entry(SUSPENDED_ANNOTATION.to_owned())
            .or_insert_with(|| format!("because {cause}"));
    }
    let mut policy = Resource::from(policy);
    policy.set_annotation(TRIAL_STARTED_ANNOTATION, None);
    note_revert(&mut policy, now, &message);
    vec![set_deadline(policy, None), event]
}

#[cfg(test)]
mod tests;

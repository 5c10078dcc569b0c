//! Protect mode for a limited time: the agent returns to monitor mode unless a person confirms.

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_api::Mode;
use netenf_api::metadata::{
    FIELD_MANAGER, REVERT_AFTER_ANNOTATION, REVERT_AT_ANNOTATION, REVERT_RULES_ANNOTATION,
    REVERTED_ANNOTATION,
};

use super::history::{NewRevision, Revision, Verb};
use super::resource::Resource;

/// Limits protect mode to `seconds`, or removes the limit. The agent's clock counts, from the moment
/// at which the policy begins to block.
pub fn set_time_limit(policy: &mut Resource, seconds: Option<i64>) {
    policy.set_annotation(REVERT_AT_ANNOTATION, None);
    policy.set_annotation(REVERT_RULES_ANNOTATION, None);
    policy.set_annotation(REVERT_AFTER_ANNOTATION, seconds.map(|seconds| format!("{seconds}s")));
}

/// Whether protect mode ends unless a person confirms it.
pub fn has_time_limit(policy: &Resource) -> bool {
    policy.annotation(REVERT_AFTER_ANNOTATION).or(policy.annotation(REVERT_AT_ANNOTATION)).is_some()
}

/// The time at which protect mode ends, once the agent has set it.
pub fn end_of_trial(policy: &Resource) -> Option<Timestamp> {
    policy.annotation(REVERT_AT_ANNOTATION)?.parse().ok()
}

/// Notes a revert in the policy. The agent may not write revisions, so the next command does.
pub fn note_revert(policy: &mut Resource, time: &Time, summary: &str) {
    policy.set_annotation(REVERTED_ANNOTATION, Some(format!("{} {summary}", time.0)));
}

/// The revision for the policy's last revert, unless its history has one already.
pub fn unrecorded_revert<'a>(
    policy: &Resource,
    mut history: impl Iterator<Item = &'a Revision>,
) -> Option<NewRevision> {
    let note = policy.annotation(REVERTED_ANNOTATION)?;
    if history.any(|revision| revision.object.annotation(REVERTED_ANNOTATION) == Some(note)) {
        return None;
    }
    let (time, summary) = note.split_once(' ')?;
    Some(NewRevision {
        time: Time(time.parse().ok()?),
        verb: if policy.mode() == Some(Mode::Monitor) { Verb::Demote } else { Verb::Rollback },
        author: Some(FIELD_MANAGER.to_owned()),
        summary: summary.to_owned(),
        object: policy.clone(),
    })
}

//! Conditions that the controllers set, and Events about their changes.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use netenf_api::{ConditionReason, ConditionType};

use crate::Step;
use crate::event::EventKind;
use netenf_proposals::condition;
use netenf_proposals::lifecycle::ResourceKey;

/// The status of a condition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::Display)]
pub(super) enum ConditionStatus {
    True,
    False,
    Unknown,
}

/// The new value of a condition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ConditionUpdate {
    pub(super) type_: ConditionType,
    pub(super) status: ConditionStatus,
    pub(super) reason: ConditionReason,
    pub(super) message: String,
}

/// Replaces conditions by those of `updates` with the same types.
pub(super) fn set(
    known: &[Condition],
    updates: &[ConditionUpdate],
    generation: Option<i64>,
    now: &Time,
) -> Vec<Condition> {
    let new = updates.iter().map(|update| update.to_condition(generation, now)).collect();
    let is_updated = |one: &Condition| updates.iter().any(|new| new.type_.as_str() == one.type_);
    // The time of `Enforced` says since when this very spec is in force.
    let is_outdated = |old: &Condition| {
        let mut enforced = updates.iter().filter(|new| new.type_ == ConditionType::Enforced);
        enforced.any(|new| {
            new.type_.as_str() == old.type_
                && (new.reason.as_str(), generation) != (&*old.reason, old.observed_generation)
        })
    };
    let current: Vec<Condition> = known.iter().filter(|old| !is_outdated(old)).cloned().collect();
    condition::replace(&current, new, is_updated)
}

/// Events about changed conditions: one for each reason, and none if a new condition reports no
/// problem.
pub(super) fn events(
    known: &[Condition],
    updates: &[ConditionUpdate],
    about: &ResourceKey,
) -> Vec<Step> {
    let mut reported: Vec<ConditionReason> = Vec::new();
    let mut events = Vec::new();
    for update in updates {
        let before = known.iter().find(|one| one.type_ == update.type_.as_str());
        let is_new = match before {
            Some(before) => before.reason != update.reason.as_str(),
            None => EventKind::of(update.reason) == EventKind::Warning,
        };
        // Each change of a policy waits for a moment.
        let is_new = is_new && update.reason != ConditionReason::WaitingForNodes;
        if is_new && !reported.contains(&update.reason) {
            reported.push(update.reason);
            events.push(Step::event(about.clone(), update.reason, &update.message));
        }
    }
    events
}

// === impl ConditionUpdate ===

impl ConditionUpdate {
    fn to_condition(&self, generation: Option<i64>, now: &Time) -> Condition {
        Condition {
            type_: self.type_.to_string(),
            status: self.status.to_string(),
            reason: self.reason.to_string(),
            message: self.message.clone(),
            last_transition_time: now.clone(),
            observed_generation: generation,
        }
    }
}

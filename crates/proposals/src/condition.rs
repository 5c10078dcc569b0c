//! The conditions that learning sets on proposals and policies.

use std::collections::BTreeMap;

use jiff::Timestamp as Time;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, LabelSelector, Time as ApiTime};
use netenf_api::{Backend, Suggestion, WorkloadNetworkPolicyProposalStatus};
use netenf_learn as learn;
use netenf_learn::label::{Keys, is_volatile, looks_generated};
use netenf_learn::proposal::{Denial, LimitKind, Proposal};
use netenf_learn::wording::{list_some, pluralize};
use netenf_objects::time::api_time;
use netenf_objects::translation;
use netenf_policy::Labels;

/// The selector comes from labels in flows, not from the workload's object.
pub(crate) const SELECTOR_INFERRED: &str = "SelectorInferred";

const BLOCKED: &str = "Blocked";
const DENIED: &str = "DeniedWhileLearning";
const EPHEMERAL_PORTS: &str = "EphemeralPorts";
const SELECTOR_REDUCED: &str = "SelectorReduced";
const SELECTOR_SHARED: &str = "SelectorShared";
const SELECTOR_VOLATILE: &str = "SelectorVolatile";
pub(crate) const STABLE: &str = "Stable";
pub(crate) const TRUNCATED: &str = "Truncated";

/// How long a proposal must be without new rules to be stable, in nanoseconds.
pub(crate) const STABLE_AFTER: i128 = 3_600_000_000_000;

/// The conditions of a proposal with this status and selector, and whether the selector was
/// inferred from flows. `over_limits` has a message for each exceeded limit.
pub(crate) fn from_learning(
    status: &WorkloadNetworkPolicyProposalStatus,
    fresh: &Proposal,
    (selector, is_inferred): (Option<&LabelSelector>, bool),
    over_limits: &[String],
    last: Option<learn::Timestamp>,
) -> Vec<Condition> {
    let counts = (status.rules.len(), status.uncovered.len());
    let (newest, new) = (last.and_then(api_time), status.last_new_rule.as_ref());
    // The other workloads are known for the learned selector only.
    let is_learned =
        selector.is_some_and(|own| translation::selector(own).0 == fresh.selector.selector);
    let also: &[learn::Workload] = if is_learned { &fresh.selector.also_selected } else { &[] };
    let all = [
        blocked(&fresh.denials, last),
        is_inferred.then(|| selector_inferred(last)),
        selector_reduced(&fresh.selector.left_out, last).filter(|_| is_learned),
        selector_shared(also, last),
        selector_volatile(selector, last),
        stable(newest.as_ref(), new, counts).map(|stable| with_suggestions(stable, status)),
        truncated(over_limits, last),
    ];
    all.into_iter().flatten().collect()
}

/// Other policies denied flows while learning.
fn blocked(denials: &[Denial], last: Option<learn::Timestamp>) -> Option<Condition> {
    let mut counts = BTreeMap::new();
    for denial in denials {
        *counts.entry(&denial.by).or_insert(0) += denial.count;
    }
    let messages = counts.into_iter().map(|(by, count)| {
        let has_policy =
            denials.iter().any(|denial| denial.kind != Some(learn::DenialKind::Unknown));
        let unnamed = || {
            if has_policy { "a policy that the source does not name" } else { "a node" }.to_owned()
        };
        let by = by.as_ref().map_or_else(unnamed, ToString::to_string);
        let flows = if count == 1 { "flow was" } else { "flows were" };
        format!("{count} {flows} denied by {by} while learning")
    });
    let message = messages.collect::<Vec<_>>().join("; ");
    (!denials.is_empty()).then(|| holds(BLOCKED, DENIED, message, last))
}

/// The flows are for another backend than the object, which is therefore not changed.
pub(crate) fn other_backend(own: Backend, last: Option<learn::Timestamp>) -> Condition {
    let message = format!(
        "the flows are for another backend than this object ({own}), so nothing was added; the backend of an object cannot be changed"
    );
    holds(BLOCKED, "OtherBackend", message, last)
}

/// The selector consists of the labels that all pods in flows had.
pub(crate) fn selector_inferred(last: Option<learn::Timestamp>) -> Condition {
    let message = "the selector comes from labels in flows, not from the workload's object: give --cluster-state, or check it".to_owned();
    holds(SELECTOR_INFERRED, "NoWorkloadObject", message, last)
}

/// The selector lacks labels of the pods that change.
fn selector_reduced(left_out: &Keys, last: Option<learn::Timestamp>) -> Option<Condition> {
    let message = format!(
        "the selector leaves out labels that change between pods, runs or revisions: {}",
        list_some(left_out, 10)
    );
    (!left_out.is_empty()).then(|| holds(SELECTOR_REDUCED, "LabelsLeftOut", message, last))
}

/// The selector also selects pods of other workloads.
fn selector_shared(also: &[learn::Workload], last: Option<learn::Timestamp>) -> Option<Condition> {
    let message = format!(
        "the selector also selects the pods of {}, so the policy applies to them too",
        learn::proposal::summarize_workloads(also)
    );
    (!also.is_empty()).then(|| holds(SELECTOR_SHARED, "SelectsOthers", message, last))
}

/// The selector contains labels that change from rollout to rollout.
fn selector_volatile(
    selector: Option<&LabelSelector>,
    last: Option<learn::Timestamp>,
) -> Option<Condition> {
    let labels = selector?.match_labels.iter().flatten();
    let labels: Labels = labels.map(|(key, value)| (key.as_str(), value.as_str())).collect();
    let is_generated = looks_generated(&labels);
    let keys = labels.iter().map(|(key, _)| key);
    let volatile: Vec<&str> =
        keys.filter(|key| is_generated || is_volatile(key, &labels)).collect();
    let message = format!(
        "the selector contains labels that change with each rollout: {}",
        volatile.join(", ")
    );
    (!volatile.is_empty()).then(|| holds(SELECTOR_VOLATILE, "VolatileLabels", message, last))
}

/// Whether there was no new rule for a while; `None` if the times are unknown.
fn stable(
    last: Option<&ApiTime>,
    new: Option<&ApiTime>,
    counts: (usize, usize),
) -> Option<Condition> {
    let (last, new) = last.zip(new)?;
    let is_stable = last.0.as_nanosecond().saturating_sub(new.0.as_nanosecond()) >= STABLE_AFTER;
    let message = describe_counts(counts);
    Some(Condition {
        type_: STABLE.to_owned(),
        status: if is_stable { "True" } else { "False" }.to_owned(),
        reason: if is_stable { "NothingNew" } else { "NewRules" }.to_owned(),
        message,
        last_transition_time: last.clone(),
        observed_generation: None,
    })
}

/// A proposal with rules for random ports is not stable, however old they are.
fn with_suggestions(stable: Condition, status: &WorkloadNetworkPolicyProposalStatus) -> Condition {
    let range = status.suggestions.iter().find(|suggestion| is_ephemeral(suggestion));
    let Some(range) = range.filter(|_| stable.status == "True") else { return stable };
    Condition {
        status: "False".to_owned(),
        reason: EPHEMERAL_PORTS.to_owned(),
        message: format!(
            "the next start of the server has other ports: allow the suggested range {}",
            range.id
        ),
        ..stable
    }
}

/// Whether the suggestion is the whole range of ephemeral ports.
pub(crate) fn is_ephemeral(suggestion: &Suggestion) -> bool {
    suggestion.port == Some(learn::proposal::FIRST_EPHEMERAL_PORT)
        && suggestion.end_port >= Some(learn::proposal::LAST_EPHEMERAL_PORT)
}

/// Updates the condition `Stable` after a suggestion was accepted.
pub(crate) fn update_stable(status: &mut WorkloadNetworkPolicyProposalStatus) {
    let Some(at) = status.conditions.iter().position(|known| known.reason == EPHEMERAL_PORTS)
    else {
        return;
    };
    let stable = Condition {
        status: "True".to_owned(),
        reason: "NothingNew".to_owned(),
        message: describe_counts((status.rules.len(), status.uncovered.len())),
        ..status.conditions[at].clone()
    };
    status.conditions[at] = with_suggestions(stable, status);
}

fn describe_counts((rules, uncovered): (usize, usize)) -> String {
    format!("{}, {uncovered} uncovered", pluralize(rules, "rule"))
}

/// Rules or items over a limit were left out.
pub(crate) fn truncated(
    over_limits: &[String],
    last: Option<learn::Timestamp>,
) -> Option<Condition> {
    (!over_limits.is_empty()).then(|| holds(TRUNCATED, "OverLimit", over_limits.join("; "), last))
}

/// Whether the condition of this type is true.
pub(crate) fn is_true(conditions: &[Condition], type_: &str) -> bool {
    conditions.iter().any(|one| one.type_ == type_ && one.status == "True")
}

/// Replaces all conditions that learning sets, and keeps the others. `DeniedWhileLearning` and
/// `Truncated` are kept until there is a newer condition of their type, because learning that
/// continues after a restart did not see the denials and the traffic over a limit.
pub(crate) fn update(known: &[Condition], mut new: Vec<Condition>) -> Vec<Condition> {
    let is_replaced = |type_: &str| new.iter().any(|one| one.type_ == type_);
    let (is_blocked, is_truncated) = (is_replaced(BLOCKED), is_replaced(TRUNCATED));
    let is_kept = |one: &Condition| {
        (!is_blocked && one.type_ == BLOCKED && one.reason == DENIED)
            || (!is_truncated && one.type_ == TRUNCATED)
    };
    for one in new.iter_mut().filter(|one| one.type_ == TRUNCATED) {
        let before = known.iter().find(|before| before.type_ == TRUNCATED);
        one.message = add_limits(before.map_or("", |before| &before.message), &one.message);
    }
    replace(known, new, |one| is_learned(one) && !is_kept(one))
}

/// Adds the limits that only the known message names to the new one.
fn add_limits(known: &str, new: &str) -> String {
    let is_named = |known: &str| {
        new.split("; ").any(|new| match LimitKind::of_message(known) {
            Some(kind) => LimitKind::of_message(new) == Some(kind),
            // A limit of another version.
            None => new == known,
        })
    };
    let missing = known.split("; ").filter(|one| !one.is_empty() && !is_named(one));
    new.split("; ").chain(missing).collect::<Vec<_>>().join("; ")
}

/// Replaces the conditions for which `are_ours` holds with `new`, sorted by type. A condition whose
/// status does not change keeps its `lastTransitionTime`, as the API defines it.
pub fn replace(
    known: &[Condition],
    new: Vec<Condition>,
    are_ours: impl Fn(&Condition) -> bool,
) -> Vec<Condition> {
    let others = known.iter().filter(|one| !are_ours(one)).cloned();
    let ours = new.into_iter().map(|one| {
        let before = known.iter().find(|known| known.type_ == one.type_);
        match before.filter(|before| before.status == one.status) {
            Some(before) => {
                Condition { last_transition_time: before.last_transition_time.clone(), ..one }
            }
            None => one,
        }
    });
    let mut all: Vec<Condition> = others.chain(ours).collect();
    all.sort_by(|a, b| a.type_.cmp(&b.type_));
    all
}

/// Replaces the condition of the same type, and keeps the others.
pub(crate) fn replace_one(known: &[Condition], condition: Condition) -> Vec<Condition> {
    let learned = known.iter().filter(|one| is_learned(one)).cloned();
    let mut new: Vec<Condition> = learned.filter(|one| one.type_ != condition.type_).collect();
    new.push(condition);
    update(known, new)
}

/// The conditions that stay true when a proposal becomes a policy or a policy becomes a proposal.
pub(crate) fn transferable(conditions: &[Condition]) -> Vec<Condition> {
    let mut kept = of_selector(conditions);
    kept.extend(of_types(conditions, &[TRUNCATED]));
    kept
}

/// The conditions about the selector.
pub(crate) fn of_selector(conditions: &[Condition]) -> Vec<Condition> {
    of_types(conditions, &[SELECTOR_INFERRED, SELECTOR_REDUCED, SELECTOR_SHARED, SELECTOR_VOLATILE])
}

fn of_types(conditions: &[Condition], types: &[&str]) -> Vec<Condition> {
    conditions.iter().filter(|one| types.contains(&&*one.type_)).cloned().collect()
}

fn is_learned(condition: &Condition) -> bool {
    [
        BLOCKED,
        SELECTOR_INFERRED,
        SELECTOR_REDUCED,
        SELECTOR_SHARED,
        SELECTOR_VOLATILE,
        STABLE,
        TRUNCATED,
    ]
    .contains(&&*condition.type_)
}

/// A true condition with the time of the newest observation.
fn holds(type_: &str, reason: &str, message: String, last: Option<learn::Timestamp>) -> Condition {
    Condition {
        type_: type_.to_owned(),
        status: "True".to_owned(),
        reason: reason.to_owned(),
        message,
        last_transition_time: last.and_then(api_time).unwrap_or(ApiTime(Time::UNIX_EPOCH)),
        observed_generation: None,
    }
}

#[cfg(test)]
mod tests;

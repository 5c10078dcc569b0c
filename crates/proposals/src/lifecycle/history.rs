//! The history of an object, and the rollback to an earlier revision.

use std::collections::BTreeSet;
use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_api::{Provenance, RuleEvidence};
use serde::{Deserialize, Serialize};

use super::body;
use super::candidate;
use super::promote::record_previous_mode;
use super::refusal::{Refusal, RefusalReason};
use super::refuse::RuleKey;
use super::resource::Resource;

/// The step that created a revision.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Verb {
    /// Traffic was learned.
    Learn,
    /// Rules were derived from manifests.
    Derive,
    /// Rules were decided one by one.
    Review,
    /// A proposal became a policy, or a policy was switched to protect.
    Promote,
    /// A policy was switched to monitor or became a proposal.
    Demote,
    /// A rule was added.
    Allow,
    /// A rule was removed.
    Refuse,
    /// Unused rules were removed.
    Prune,
    /// An uncovered item was accepted.
    Accept,
    /// A violation was acknowledged, or that was undone.
    Acknowledge,
    /// An earlier revision was restored.
    Rollback,
    /// A person edited the object by hand.
    Edit,
    /// A step that this version does not know.
    #[serde(other)]
    Other,
}

/// A revision before the store gives it a number.
#[derive(Debug, Clone, PartialEq)]
pub struct NewRevision {
    /// The time of the step.
    pub time: Time,
    /// The step.
    pub verb: Verb,
    /// Who did it, if known.
    pub author: Option<String>,
    /// What changed, in one line.
    pub summary: String,
    /// The object after the step.
    pub object: Resource,
}

/// A revision of the object with one name. Numbers start at 1 and are never reused.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Revision {
    /// The number of the revision.
    #[serde(rename = "revision")]
    pub number: u64,
    /// The time of the step.
    pub time: Time,
    /// The step.
    pub verb: Verb,
    /// Who did it, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub author: Option<String>,
    /// What changed, in one line.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub summary: String,
    /// The object after the step.
    pub object: Resource,
    /// Whether a user recorded it who may not change what is enforced. Its content can be anything.
    #[serde(skip)]
    pub is_by_reviewer: bool,
}

/// Returns `current` with the spec and mode of `revision`, to be written as a new revision.
///
/// Violations are kept. A rule that the rollback removes becomes refused, and a rule that it
/// restores is not refused.
pub fn rollback(current: &Resource, revision: &Revision) -> Result<Resource, Refusal> {
    check(current, revision).map_err(|reason| Refusal::new("roll back", current.key(), reason))?;
    let mut restored = current.clone();
    match (&mut restored, &revision.object) {
        (Resource::Proposal(own), Resource::Proposal(old)) => {
            Arc::make_mut(own).spec = old.spec.clone();
        }
        (Resource::Policy(own), Resource::Policy(old)) => {
            let own = Arc::make_mut(own);
            let mode = own.spec.mode;
            own.spec = old.spec.clone();
            record_previous_mode(own, mode);
        }
        (Resource::Proposal(_), Resource::Policy(_))
        | (Resource::Policy(_), Resource::Proposal(_)) => {}
    }
    let old = trusted_object(revision);
    if !current.evidence().is_empty() || !old.evidence().is_empty() {
        *restored.evidence_mut() = evidence(current.evidence(), old.evidence());
    }
    restore_uncovered(&mut restored, &old);
    restored.recount();
    if current.body() != revision.object.body() {
        restored.increment_revision();
    }
    Ok(restored)
}

/// Lists again in `object` what a step cleared: the uncovered items and violations of `before` that
/// `after` has no longer. A rollback to `before` or earlier removes the rule that allowed them.
pub fn reopen(object: &mut Resource, before: &Resource, after: &Resource) {
    let ids = |object: &Resource| -> BTreeSet<String> {
        candidate::list(object).into_iter().map(|entry| entry.id).collect()
    };
    let (known, kept) = (ids(object), ids(after));
    let is_cleared = |id: &String| !known.contains(id) && !kept.contains(id);
    let uncovered = before.uncovered().iter().filter(|entry| is_cleared(&entry.id)).cloned();
    let uncovered: Vec<_> = uncovered.collect();
    if !uncovered.is_empty() {
        object.uncovered_mut().extend(uncovered);
        object.recount();
    }
    let old = before.as_policy().and_then(|policy| policy.status.as_ref());
    let (Some(old), Resource::Policy(policy)) = (old, object) else { return };
    let violations = old.violations.iter().filter(|one| is_cleared(&one.id));
    let acknowledged =
        old.acknowledged_violations.iter().filter(|one| is_cleared(&one.violation.id));
    let status = Arc::make_mut(policy).status.get_or_insert_default();
    status.violations.extend(violations.cloned());
    status.acknowledged_violations.extend(acknowledged.cloned());
    status.active_violation_count = i64::try_from(status.violations.len()).unwrap_or(i64::MAX);
}

// === impl NewRevision ===

impl NewRevision {
    /// Gives the revision its number.
    pub fn numbered(self, number: u64) -> Revision {
        let Self { time, verb, author, summary, object } = self;
        Revision { number, time, verb, author, summary, object, is_by_reviewer: false }
    }
}

fn check(current: &Resource, revision: &Revision) -> Result<(), RefusalReason> {
    let (number, old) = (revision.number, &revision.object);
    if old.kind() != current.kind() {
        return Err(RefusalReason::OtherKind { number, kind: old.kind().word() });
    }
    if old.key() != current.key() {
        return Err(RefusalReason::OtherObject { number, object: old.key() });
    }
    if old.backend() != current.backend() {
        return Err(RefusalReason::OtherBackend { number, backend: old.backend() });
    }
    body::check_fields(old)
}

/// The object of a revision, without observations if a reviewer could have invented them.
fn trusted_object(revision: &Revision) -> Resource {
    let mut object = revision.object.clone();
    if !revision.is_by_reviewer {
        return object;
    }
    for rule in object.evidence_mut() {
        *rule = RuleEvidence {
            end_port: rule.end_port,
            selector: rule.selector.take(),
            refused: rule.refused,
            ..RuleEvidence::new(rule.peer.clone(), rule.port, rule.protocol, Provenance::Manual)
        };
    }
    for item in object.uncovered_mut() {
        (item.count, item.first_seen, item.last_seen) = (0, None, None);
    }
    object
}

/// The old evidence with the current counts. Rules that were added later are refused.
fn evidence(current: &[RuleEvidence], old: &[RuleEvidence]) -> Vec<RuleEvidence> {
    let find =
        |rules: &[RuleEvidence], key: &RuleKey| rules.iter().find(|rule| key.names(rule)).cloned();
    let mut restored: Vec<RuleEvidence> = old
        .iter()
        .map(|rule| match find(current, &RuleKey::of(rule)) {
            Some(now) => RuleEvidence { refused: rule.refused, ..now },
            None => rule.clone(),
        })
        .collect();
    for rule in current {
        if find(old, &RuleKey::of(rule)).is_none() {
            restored.push(RuleEvidence { refused: true, ..rule.clone() });
        }
    }
    restored
}

/// Lists again what was uncovered in the old revision.
fn restore_uncovered(restored: &mut Resource, old: &Resource) {
    for entry in old.uncovered() {
        if !restored.uncovered().iter().any(|known| known.id == entry.id) {
            restored.uncovered_mut().push(entry.clone());
        }
    }
}

#[cfg(test)]
mod tests;

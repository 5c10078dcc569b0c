//! A person's changes to the lists of a status.
//!
//! In a cluster the agent writes the status. A client stores its changes in an annotation, in the
//! same write as the spec, and the agent moves them to the status. They can be applied to a status
//! that has changed since, and applying them twice changes nothing more.

use std::sync::Arc;

use netenf_api::metadata::DECISIONS_ANNOTATION;
use netenf_api::{
    AcknowledgedViolation, RuleEvidence, UncoveredPeer, Violation, WorkloadNetworkPolicyStatus,
};
use netenf_objects::time::{earlier, later};
use serde::{Deserialize, Serialize};

use super::acknowledge::{add_acknowledged, add_active};
use super::candidate;
use super::refuse::RuleKey;
use super::resource::Resource;

mod verify;

/// The start of an annotation whose evidence needs no check. The chart's admission policy lets only
/// promoters write it.
const BY_PROMOTER: &str = r#"{"byPromoter":true,"#;

/// The entries of a status that a person added, changed or removed.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Decisions {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    rules: Vec<RuleEvidence>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    removed_rules: Vec<RuleEvidence>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    uncovered: Vec<UncoveredPeer>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    violations: Vec<Violation>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    acknowledged_violations: Vec<AcknowledgedViolation>,
    /// IDs of uncovered items, violations and suggestions.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    removed: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    revision: Option<i64>,
}

// === impl Decisions ===

impl Decisions {
    /// The changes that lead from the status of `before` to that of `after`.
    pub fn between(before: &Resource, after: &Resource) -> Self {
        let revision = |object: &Resource| object.as_policy()?.status.as_ref()?.revision;
        let ids = |object| candidate::list(object).into_iter().map(|entry| entry.id);
        let mut removed_rules = missing_in(after.evidence(), before.evidence());
        removed_rules.retain(|rule| find_rule(after.evidence(), rule).is_none());
        Self {
            rules: missing_in(before.evidence(), after.evidence()),
            removed_rules,
            uncovered: missing_in(before.uncovered(), after.uncovered()),
            violations: missing_in(before.violations(), after.violations()),
            acknowledged_violations: missing_in(before.acknowledged(), after.acknowledged()),
            removed: missing_in(&ids(after).collect::<Vec<_>>(), &ids(before).collect::<Vec<_>>()),
            revision: revision(after).filter(|_| revision(after) != revision(before)),
        }
    }

    /// Removes the annotation from `object` and parses it; `None` if there is none. Unless a
    /// promoter marked it, evidence that the status of `object` does not have is left out.
    pub fn take(object: &mut Resource) -> Option<serde_json::Result<Self>> {
        let text = object.annotation(DECISIONS_ANNOTATION)?;
        let mut decisions = serde_json::from_str::<Self>(text);
        if !text.starts_with(BY_PROMOTER) {
            decisions = decisions.map(|decisions| decisions.verified(object));
        }
        object.set_annotation(DECISIONS_ANNOTATION, None);
        Some(decisions)
    }

    /// The `object` as it will be once the agent has moved its annotation to the status.
    #[must_use]
    pub fn applied(mut object: Resource) -> Resource {
        if let Some(Ok(decisions)) = Self::take(&mut object) {
            decisions.apply(&mut object);
        }
        object
    }

    /// Stores the changes in the annotation of `object`, if there are any.
    pub fn annotate(&self, object: &mut Resource) {
        let text = serde_json::to_string(self).ok().filter(|_| *self != Self::default());
        object.set_annotation(DECISIONS_ANNOTATION, text);
    }

    /// The annotation with the mark of a promoter; `None` if `object` has all of its evidence. A
    /// rollback restores entries that the status no longer has.
    pub fn mark_as_promoter(annotation: &str, object: &Resource) -> Option<String> {
        let decisions: Self = serde_json::from_str(annotation).ok()?;
        let fields = annotation.strip_prefix('{')?;
        (decisions.clone().verified(object) != decisions).then(|| format!("{BY_PROMOTER}{fields}"))
    }

    /// The IDs of the uncovered items, violations and suggestions that are removed.
    pub fn removed(&self) -> &[String] {
        &self.removed
    }

    /// Whether the status of `object` lists an entry as if it had not been decided. Entries that
    /// are gone do not count, since the agent also removes some.
    pub fn are_missing_in(&self, object: &Resource) -> bool {
        let is_active = |id: &str| object.violations().iter().any(|known| known.id == id);
        let is_acknowledged =
            |id: &str| object.acknowledged().iter().any(|known| known.violation.id == id);
        let has_old_item = |item: &UncoveredPeer| {
            object
                .uncovered()
                .iter()
                .any(|known| known.id == item.id && known.accepted != item.accepted)
        };
        let has_old_rule = |rule: &RuleEvidence| {
            let known =
                find_rule(object.evidence(), rule).map(|position| &object.evidence()[position]);
            known.is_some_and(|known| !missing_in(&known.notes, &rule.notes).is_empty())
        };
        self.acknowledged_violations.iter().any(|entry| is_active(&entry.violation.id))
            || self.violations.iter().any(|violation| is_acknowledged(&violation.id))
            || self.uncovered.iter().any(has_old_item)
            || self.rules.iter().any(has_old_rule)
    }

    /// Changes the status of `object`. Counts and times that the agent added since are kept.
    pub fn apply(&self, object: &mut Resource) {
        if *self == Self::default() {
            return;
        }
        self.apply_to_rules(object.evidence_mut());
        self.apply_to_uncovered(object.uncovered_mut());
        match object {
            Resource::Proposal(proposal) => {
                let status = Arc::make_mut(proposal).status.get_or_insert_default();
                status.suggestions.retain(|suggestion| !self.removed.contains(&suggestion.id));
                crate::condition::update_stable(status);
                status.update_counts();
            }
            Resource::Policy(policy) => {
                self.apply_to_policy(Arc::make_mut(policy).status.get_or_insert_default());
            }
        }
    }

    fn apply_to_rules(&self, rules: &mut Vec<RuleEvidence>) {
        rules.retain(|rule| find_rule(&self.removed_rules, rule).is_none());
        for mut rule in self.rules.iter().cloned() {
            let Some(position) = find_rule(rules, &rule) else {
                rules.push(rule);
                continue;
            };
            let known = &mut rules[position];
            rule.count = rule.count.max(known.count);
            rule.first_seen = earlier(rule.first_seen, known.first_seen.take());
            rule.last_seen = later(rule.last_seen, known.last_seen.take());
            *known = rule;
        }
    }

    fn apply_to_uncovered(&self, items: &mut Vec<UncoveredPeer>) {
        items.retain(|item| !self.removed.contains(&item.id));
        for item in &self.uncovered {
            match items.iter_mut().find(|known| known.id == item.id) {
                Some(known) => (known.accepted, known.notes) = (item.accepted, item.notes.clone()),
                None => items.push(item.clone()),
            }
        }
    }

    fn apply_to_policy(&self, status: &mut WorkloadNetworkPolicyStatus) {
        for id in &self.removed {
            remove_violation(status, id);
        }
        for violation in &self.violations {
            if status.violations.iter().all(|known| known.id != violation.id) {
                let known = remove_violation(status, &violation.id);
                add_active(status, known.unwrap_or_else(|| violation.clone()));
            }
        }
        for mut entry in self.acknowledged_violations.iter().rev().cloned() {
            if let Some(known) = remove_violation(status, &entry.violation.id) {
                entry.violation = known;
            }
            add_acknowledged(status, entry);
        }
        status.revision = status.revision.max(self.revision);
    }
}

/// Removes a violation, whether it is active or acknowledged.
pub(super) fn remove_violation(
    status: &mut WorkloadNetworkPolicyStatus,
    id: &str,
) -> Option<Violation> {
    if let Some(position) = status.violations.iter().position(|known| known.id == id) {
        status.active_violation_count = (status.active_violation_count - 1).max(0);
        return Some(status.violations.remove(position));
    }
    let acknowledged = &mut status.acknowledged_violations;
    let position = acknowledged.iter().position(|known| known.violation.id == id)?;
    Some(acknowledged.remove(position).violation)
}

fn find_rule(rules: &[RuleEvidence], rule: &RuleEvidence) -> Option<usize> {
    let key = RuleKey::of(rule);
    // A workload can have several entries for a port, such as one for each of its identities.
    let is_same = |known: &RuleEvidence| key.names(known) && known.peer == rule.peer;
    rules.iter().position(is_same).or_else(|| rules.iter().position(|known| key.names(known)))
}

fn missing_in<T: Clone + PartialEq>(known: &[T], entries: &[T]) -> Vec<T> {
    entries.iter().filter(|entry| !known.contains(entry)).cloned().collect()
}

#[cfg(test)]
mod tests;

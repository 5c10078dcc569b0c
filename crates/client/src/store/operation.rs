//! Joins a change with the object that was read, and applies it to a newer version of that object.

use std::collections::{BTreeMap, BTreeSet};

use netenf_api::Mode;
use netenf_proposals::lifecycle::{self, Decisions};
use netenf_store::{Change, Resource, ResourceKey, ResourceKind, StoreError};
use serde_json::{Value, json};

use crate::resource;

/// What happens to the objects of one name. `before` is the object as it was read.
#[derive(Debug)]
pub(super) enum Operation {
    Create(Resource),
    Delete(Resource),
    Update {
        before: Resource,
        after: Resource,
    },
    /// A proposal becomes a policy.
    Promote {
        before: Resource,
        after: Resource,
    },
    /// A policy becomes a proposal.
    Demote {
        before: Resource,
        after: Resource,
    },
}

/// The operations for `changes`, which are about the objects of `read`.
pub(super) fn plan(
    changes: &[Change],
    read: &BTreeMap<ResourceKey, Resource>,
) -> Result<Vec<Operation>, StoreError> {
    let before = |key: &ResourceKey| read.get(key).cloned().ok_or_else(|| changed(key));
    let operation = |change: &Change| {
        Ok(match change.clone() {
            Change::Create(object) => Operation::Create(object),
            Change::Delete { key, .. } => Operation::Delete(before(&key)?),
            Change::Replace { object: after, .. } => {
                Operation::Update { before: before(&after.key())?, after }
            }
            Change::Convert { object: after, .. } => {
                let before = before(&after.key().counterpart())?;
                match after.kind() {
                    ResourceKind::Policy => Operation::Promote { before, after },
                    ResourceKind::Proposal => Operation::Demote { before, after },
                }
            }
        })
    };
    changes.iter().map(operation).collect()
}

/// Fails unless the change from `before` to `after` still does to `current` what the user was shown.
pub(super) fn check_applicable(
    before: &Resource,
    after: &Resource,
    current: &Resource,
) -> Result<(), StoreError> {
    let protects = |object: &Resource| object.mode() == Some(Mode::Protect);
    let starts_to_deny = protects(after) && !protects(before);
    let only_suspends = before.suspension().is_none() && after.suspension().is_some();
    let copies_violations = before.as_policy().is_some() && after.as_proposal().is_some();
    let key = before.key();
    if current.metadata().uid != before.metadata().uid {
        return Err(changed(&key));
    }
    if !current.has_same_spec(before) && !only_suspends {
        let stays_proposal = before.as_proposal().is_some() && after.as_proposal().is_some();
        return Err(if stays_proposal {
            StoreError::ProposalChanged { key }
        } else {
            changed(&key)
        });
    }
    if (copies_violations && unresolved(current) != unresolved(before))
        || (starts_to_deny && !unresolved(current).is_subset(&unresolved(before)))
    {
        return Err(StoreError::StatusChanged { key });
    }
    Ok(())
}

/// Applies the change from `before` to `after` to `document`, which is `current` as JSON. Only the
/// fields that change are written, so that those of newer versions stay.
pub(super) fn rebase(
    before: &Resource,
    after: &Resource,
    current: &Resource,
    document: &mut Value,
) {
    let mut decided = resource::with_decisions(current.clone());
    Decisions::between(before, after).apply(&mut decided);
    Decisions::between(current, &decided).annotate(&mut decided);
    // The agent may have turned the time limit into a deadline since.
    if lifecycle::has_time_limit(before) && !lifecycle::has_time_limit(after) {
        lifecycle::set_time_limit(&mut decided, None);
    }
    let (before, after) = (json!(before), json!(after));
    document["metadata"]["annotations"] = json!(decided.metadata().annotations);
    for map in ["annotations", "labels"] {
        let target = &mut document["metadata"][map];
        copy_changed_fields(&before["metadata"][map], &after["metadata"][map], target);
    }
    copy_changed_fields(&before["spec"], &after["spec"], &mut document["spec"]);
}

pub(super) fn changed(key: &ResourceKey) -> StoreError {
    StoreError::Changed { location: format!("the {key}") }
}

// === impl Operation ===

impl Operation {
    pub(super) fn before(&self) -> Option<&Resource> {
        match self {
            Self::Create(_) => None,
            Self::Delete(before)
            | Self::Update { before, .. }
            | Self::Promote { before, .. }
            | Self::Demote { before, .. } => Some(before),
        }
    }

    pub(super) fn after(&self) -> Option<&Resource> {
        match self {
            Self::Delete(_) => None,
            Self::Create(after)
            | Self::Update { after, .. }
            | Self::Promote { after, .. }
            | Self::Demote { after, .. } => Some(after),
        }
    }
}

/// The IDs of traffic that protect mode would deny, and that nobody accepted.
fn unresolved(object: &Resource) -> BTreeSet<&str> {
    let uncovered = object.uncovered().iter().filter(|item| !item.accepted).map(|item| &*item.id);
    uncovered.chain(object.violations().iter().map(|violation| &*violation.id)).collect()
}

fn copy_changed_fields(before: &Value, after: &Value, target: &mut Value) {
    let fields = [before, after].into_iter().filter_map(Value::as_object).flatten();
    for (name, _) in fields.filter(|(name, _)| before[*name] != after[*name]) {
        target[name] = after[name].clone();
    }
    if let Some(fields) = target.as_object_mut() {
        fields.retain(|_, value| !value.is_null());
    }
}

//! Removes unused rules. Unlike refused ones, they are learned again if their traffic returns.

use netenf_api::RuleEvidence;
use netenf_api::metadata::REVERT_RULES_ANNOTATION;

use super::Refusal;
use super::edit::restore;
use super::refuse::{RuleKey, remove_rule};
use super::resource::Resource;
use super::revert::set_time_limit;

/// The object without the rules and the evidence of `unused`. With `revert_after`, the agent restores them
/// after that many seconds. `None` if a person has changed one of the rules.
pub fn prune(
    object: &Resource,
    unused: &[&RuleEvidence],
    revert_after: Option<i64>,
) -> Option<Resource> {
    let mut pruned = object.clone();
    let mut kept = object.evidence().to_vec();
    kept.retain(|entry| !unused.contains(&entry));
    let mut removed: Vec<&RuleEvidence> = Vec::new();
    for entry in unused {
        if !kept.iter().chain(removed.iter().copied()).any(|other| shares_rule(entry, other)) {
            remove_rule(&mut pruned, &RuleKey::of(entry)).ok()?;
            removed.push(entry);
        }
    }
    *pruned.evidence_mut() = kept;
    pruned.recount();
    pruned.increment_revision();
    if revert_after.is_some() {
        set_time_limit(&mut pruned, revert_after);
        pruned.set_annotation(REVERT_RULES_ANNOTATION, serde_json::to_string(&removed).ok());
    }
    Some(pruned)
}

/// The policy with the rules that were pruned for a limited time, and without the limit. `None` if there are
/// none, or if they cannot be restored.
pub fn restore_pruned(policy: &Resource) -> Option<Resource> {
    let entries: Vec<RuleEvidence> =
        serde_json::from_str(policy.annotation(REVERT_RULES_ANNOTATION)?).ok()?;
    let mut restored = with_pruned_rules(policy, entries).ok()?;
    set_time_limit(&mut restored, None);
    Some(restored)
}

/// The object with the rules and the evidence of `entries` again.
pub fn with_pruned_rules(
    object: &Resource,
    entries: impl IntoIterator<Item = RuleEvidence>,
) -> Result<Resource, Refusal> {
    let mut restored = object.clone();
    for entry in entries {
        let key = RuleKey::of(&entry);
        if key.position(restored.evidence()).is_none() {
            restored.evidence_mut().push(entry);
        }
        restored = restore(&restored, &key)?;
    }
    Ok(restored)
}

/// Workloads with one selector or one identity have one rule.
fn shares_rule(entry: &RuleEvidence, other: &RuleEvidence) -> bool {
    let has_same_peer = match &entry.selector {
        Some(_) => entry.selector == other.selector,
        None => entry.peer.identity.is_some() && entry.peer.identity == other.peer.identity,
    };
    !other.refused
        && has_same_peer
        && (&entry.peer.namespace, entry.protocol, entry.port)
            == (&other.peer.namespace, other.protocol, other.port)
}

//! Undoes an `allow` or a `prune` at the other ends of its connections, and behind a boundary.
//!
//! These may have changed since, or have got rules for other peers from the same command. So they
//! lose or regain single rules, and do not return to a revision.

use std::collections::BTreeSet;

use netenf_api::{PeerRef, RuleEvidence};
use netenf_proposals::default_deny::is_for_all_pods;
use netenf_proposals::lifecycle::peer::violation_peer;
use netenf_proposals::lifecycle::{
    self, MatchedEvidence, Resource, Revision, RuleKey, Stored, Verb, rules_with_evidence,
};

use super::{Restored, trusted_revisions};
use crate::boundary::{admits, is_member};
use crate::changes::Changes;
use crate::message::Level;
use crate::peer_selector::is_for;
use crate::plan::Plan;
use crate::store_view::StoreView;

/// Removes the counterparts of the rules that `restored` loses, if the same `allow` has added them.
/// The `selected` objects are left to their own rollback.
pub(super) fn remove_rules<S: StoreView>(
    store: &S,
    restored: &Restored<'_>,
    selected: &[&Stored],
    changes: &mut Changes,
    plan: &mut Plan,
) -> Result<(), S::Error> {
    if restored.allowed_at.is_empty() {
        return Ok(());
    }
    let first_end = &restored.stored.object;
    let removed = added_rules(first_end, Some(&restored.object), first_end);

    for other in other_ends(store, first_end, selected) {
        let key = other.key();
        let to_other: Vec<_> =
            removed.iter().copied().filter(|rule| selects(rule, other)).collect();
        if to_other.is_empty() {
            continue;
        }
        if !store.may_change(&key.namespace) {
            if to_other.iter().any(|rule| has_counterpart(other, first_end, rule)) {
                let text = format!("you may not change the {key}, so it keeps its rules");
                plan.follow_ups.push(Level::Note.message(text));
            }
            continue;
        }

        let revisions = trusted_revisions(store, other, None)?;
        for step in undone_steps(&revisions, restored) {
            let current = changes.get(store, &key).unwrap_or(other);
            if let Some(undone) = undo(current, step, (first_end, &to_other), plan) {
                changes.set(store, undone);
            }
        }
    }
    Ok(())
}

/// Adds the counterparts of the rules that `restored` regains, if the same `prune` has removed them.
/// The `selected` objects are left to their own rollback.
pub(super) fn restore_rules<S: StoreView>(
    store: &S,
    restored: &Restored<'_>,
    selected: &[&Stored],
    changes: &mut Changes,
    plan: &mut Plan,
) -> Result<(), S::Error> {
    if restored.pruned_at.is_empty() {
        return Ok(());
    }
    let first_end = &restored.object;
    let regained = added_rules(first_end, Some(&restored.stored.object), first_end);

    for other in other_ends(store, first_end, selected) {
        let key = other.key();
        let to_other: Vec<_> = regained.iter().filter(|rule| reaches(rule, other)).collect();
        if to_other.is_empty() {
            continue;
        }
        if !store.may_change(&key.namespace) {
            if !to_other.iter().all(|rule| has_counterpart(other, first_end, rule)) {
                let text = format!("you may not change the {key}, which lacks the matching rules");
                plan.follow_ups.push(Level::Error.message(text));
            }
            continue;
        }

        for steps in trusted_revisions(store, other, None)?.windows(2) {
            let [before, step] = steps else { continue };
            if step.verb != Verb::Prune || !restored.pruned_at.contains(&step.time) {
                continue;
            }

            let mut pruned = added_rules(&before.object, Some(&step.object), &before.object);
            pruned
                .retain(|rule| to_other.iter().any(|first| is_counterpart(rule, first_end, first)));
            let current = changes.get(store, &key).unwrap_or(other);
            let undone = lifecycle::with_pruned_rules(current, pruned.into_iter().cloned())?;
            if !undone.has_same_spec(current) {
                changes.set(store, undone);
            }
        }
    }
    Ok(())
}

/// If `restored` is part of a boundary, removes what it no longer admits from the proposals behind it,
/// where the same `allow` has added that. Tightening would bring these rules into force.
pub(super) fn remove_copies<S: StoreView>(
    store: &S,
    restored: &Restored<'_>,
    changes: &mut Changes,
    plan: &mut Plan,
) -> Result<(), S::Error> {
    let member = &restored.stored.object;
    if restored.allowed_at.is_empty() || !is_member(member) {
        return Ok(());
    }

    let is_lost = |rule: &RuleEvidence| admits(member, rule) && !admits(&restored.object, rule);
    let namespace = member.key().namespace;
    let proposals = store.objects_in(&namespace).filter(|object| {
        object.as_proposal().is_some()
            && object.direction() == member.direction()
            && object.evidence().iter().any(is_lost)
    });
    for proposal in proposals {
        let revisions = trusted_revisions(store, proposal, None)?;
        for (before, step) in undone_steps(&revisions, restored) {
            let current = changes.get(store, &proposal.key()).unwrap_or(proposal);
            let mut added = added_rules(current, before.map(|own| &own.object), &step.object);
            added.retain(|rule| is_lost(rule));
            if let Some(undone) = without_rules(current, added, plan) {
                changes.set(store, undone);
            }
        }
    }
    Ok(())
}

/// The objects for the other direction than that of `first_end`, except those that are `selected`.
fn other_ends<'a>(
    store: &'a impl StoreView,
    first_end: &Resource,
    selected: &[&Stored],
) -> impl Iterator<Item = &'a Resource> {
    let objects = store.objects().iter().map(|stored| &stored.object);
    objects.filter(|other| {
        other.direction() != first_end.direction()
            && selected.iter().all(|stored| stored.object.key() != other.key())
    })
}

/// The revisions of the `allow` commands that `restored` undoes, each after the one before it.
fn undone_steps<'a>(
    revisions: &'a [Revision],
    restored: &Restored<'_>,
) -> impl Iterator<Item = (Option<&'a Revision>, &'a Revision)> {
    let steps = revisions.iter().enumerate();
    let undone = steps
        .filter(|(_, step)| step.verb == Verb::Allow && restored.allowed_at.contains(&step.time));
    undone.map(|(position, step)| (revisions[..position].last(), step))
}

/// `object` without these rules; `None` if that changes nothing.
fn without_rules<'a>(
    object: &Resource,
    rules: impl IntoIterator<Item = &'a RuleEvidence>,
    plan: &mut Plan,
) -> Option<Resource> {
    let mut undone = object.clone();
    for rule in rules.into_iter().map(RuleKey::of).collect::<BTreeSet<_>>() {
        match lifecycle::refuse(&undone, &rule) {
            Ok(without_rule) => undone = without_rule,
            Err(refusal) => plan.follow_ups.push(Level::Error.message(refusal.to_string())),
        }
    }
    (undone != *object).then_some(undone)
}

/// `object` without the rules that `step` has added for `peer` on the ports of its `removed` rules;
/// `None` if it has none of them.
fn undo(
    object: &Resource,
    (before, step): (Option<&Revision>, &Revision),
    (peer, removed): (&Resource, &[&RuleEvidence]),
    plan: &mut Plan,
) -> Option<Resource> {
    let has_port =
        |protocol, port| removed.iter().any(|rule| (rule.protocol, rule.port) == (protocol, port));
    let added = added_rules(object, before.map(|revision| &revision.object), &step.object);
    let counterparts =
        added.into_iter().filter(|rule| selects(rule, peer) && has_port(rule.protocol, rule.port));

    let mut undone = without_rules(object, counterparts, plan)?;
    if let Some(Revision { object: before, is_by_reviewer: false, .. }) = before {
        let stays_allowed =
            |end: &PeerRef, protocol, port| !is_for(peer, end) || !has_port(protocol, port);
        let mut listed = before.clone();
        for item in before.uncovered() {
            if stays_allowed(&item.peer, item.protocol, item.port) {
                listed.remove_entry(&item.id);
            }
        }
        for violation in before.listed_violations() {
            if stays_allowed(violation_peer(violation), violation.protocol, violation.dst_port) {
                listed.remove_entry(&violation.id);
            }
        }
        lifecycle::reopen(&mut undone, &listed, &step.object);
    }
    Some(undone)
}

/// The evidence in `object` for the rules that `after` has and `before` lacks.
fn added_rules<'a>(
    object: &'a Resource,
    before: Option<&Resource>,
    after: &Resource,
) -> Vec<&'a RuleEvidence> {
    let old = before.map_or_default(rules_with_evidence);
    let new = rules_with_evidence(after);
    let rules = rules_with_evidence(object).into_iter();
    let added = rules.filter(|rule| rule.is_in(&new) && !rule.is_in(&old));
    let evidence = added.flat_map(|rule| match rule.evidence {
        MatchedEvidence::Certain(entries) | MatchedEvidence::Possible(entries) => entries,
        MatchedEvidence::None => Vec::new(),
    });
    evidence.collect()
}

/// Whether `other` has the counterpart of the rule `first` of `first_end`.
fn has_counterpart(other: &Resource, first_end: &Resource, first: &RuleEvidence) -> bool {
    other.evidence().iter().any(|rule| is_counterpart(rule, first_end, first))
}

/// Whether `rule` is for the pods of `first_end`, on the port of its rule `first`.
fn is_counterpart(rule: &RuleEvidence, first_end: &Resource, first: &RuleEvidence) -> bool {
    (first.protocol, first.port) == (rule.protocol, rule.port) && reaches(rule, first_end)
}

/// Whether the rule's peer is among the pods of `object`, or includes them.
fn reaches(rule: &RuleEvidence, object: &Resource) -> bool {
    let is_same_namespace = rule.peer.namespace == object.metadata().namespace;
    selects(rule, object)
        || (is_same_namespace && (is_for_all_pods(object) || rule.peer.name.is_none()))
}

/// Whether the rule's peer is the workload of `object`, or another one with its selector.
fn selects(rule: &RuleEvidence, object: &Resource) -> bool {
    let has_its_selector = rule.peer.namespace == object.metadata().namespace
        && rule.selector.as_ref().is_some_and(|pods| Some(pods) == object.selector());
    has_its_selector || is_for(object, &rule.peer)
}

//! Restores an earlier revision.

use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_api::Mode;
use netenf_api::metadata::REVERT_RULES_ANNOTATION;
use netenf_proposals::lifecycle::{self, Resource, Revision, Stored, Verb};
use netenf_proposals::text::{Advice, Subcommand};
use netenf_proposals::{advice, boundary};

use crate::changes::{Changed, Changes};
use crate::message::{Level, RequestError, command_for};
use crate::plan::Plan;
use crate::rule_difference::describe_rules_missing_in;
use crate::store_view::StoreView;

mod other_end;

/// An object that goes back to an earlier revision.
struct Restored<'a> {
    stored: &'a Stored,
    object: Resource,
    number: u64,
    /// The times of the `allow` commands that this undoes.
    allowed_at: Vec<Time>,
    /// The times of the `prune` commands that this undoes.
    pruned_at: Vec<Time>,
}

/// Restores the revision with this number, or the previous one, of each selected object. What an
/// undone `allow` or `prune` has changed at the other end of a connection is undone too.
///
/// A policy in monitor mode stays there, since only a promotion runs the preflight. One in protect
/// mode gets nothing from the revisions of reviewers.
pub fn rollback<S: StoreView>(
    store: &S,
    selected: &[&Stored],
    number: Option<u64>,
) -> Result<Plan, S::Error> {
    let mut plan = Plan::default();
    let mut other_ends = Changes::default();
    for stored in selected {
        let restored = restore(store, stored, number, &mut plan)?;
        other_end::remove_rules(store, &restored, selected, &mut other_ends, &mut plan)?;
        other_end::restore_rules(store, &restored, selected, &mut other_ends, &mut plan)?;
        other_end::remove_copies(store, &restored, &mut other_ends, &mut plan)?;
        let summary = format!("back to revision {}", restored.number);
        plan.add_result(stored.object.key(), format!("rolled {summary}"));
        replace(store, stored, restored.object, summary, &mut plan);
    }

    for Changed { after, .. } in other_ends.into_ordered() {
        let Some(stored) = store.find(&after.key()) else { continue };
        plan.add_result(after.key(), "rolled back too, because the same command changed it");
        replace(
            store,
            stored,
            after,
            "rolled back together with the peer's policy".to_owned(),
            &mut plan,
        );
    }
    Ok(plan)
}

fn restore<'a, S: StoreView>(
    store: &S,
    stored: &'a Stored,
    number: Option<u64>,
    plan: &mut Plan,
) -> Result<Restored<'a>, S::Error> {
    let current = &stored.object;
    let revisions = trusted_revisions(store, current, number)?;
    let revision = match number {
        Some(number) => revisions.iter().find(|revision| revision.number == number),
        // The agent and kubectl record no revisions, so the last one may not be the current one.
        None if store.is_cluster() => {
            revisions.iter().rfind(|revision| !revision.object.has_same_spec(current))
        }
        None => revisions.iter().rev().nth(1),
    };
    let revision = revision.ok_or_else(|| not_found(current, number, &revisions))?;
    if number.is_none() {
        refuse_repetition(current, revision, &revisions)?;
    }

    let mut object = lifecycle::rollback(current, revision)?;
    let undone = revisions.iter().filter(|later| later.number > revision.number);
    let prunes = undone.filter(|later| later.verb == Verb::Prune);
    let pruned_at: Vec<_> = prunes.map(|prune| prune.time.clone()).collect();
    if !pruned_at.is_empty() && object.annotation(REVERT_RULES_ANNOTATION).is_some() {
        // The trial of a prune has nothing left to restore.
        lifecycle::set_time_limit(&mut object, None);
    }

    let mut allowed_at = Vec::new();
    for steps in revisions.windows(2) {
        let [before, after] = steps else { continue };
        if before.number >= revision.number && after.verb == Verb::Allow {
            allowed_at.push(after.time.clone());
            if !before.is_by_reviewer {
                lifecycle::reopen(&mut object, &before.object, &after.object);
            }
        }
    }

    // An exception has the mode of its boundary.
    if let (Some(own), Resource::Policy(policy)) = (current.as_policy(), &mut object)
        && boundary::is_exception(own)
    {
        Arc::make_mut(policy).spec.mode = own.spec.mode;
    }

    let note = mode_note(store, current, &object);
    plan.follow_ups.extend(note.map(|text| Level::Info.message(text)));
    if let (Some(Mode::Monitor), Resource::Policy(policy)) = (current.mode(), &mut object) {
        Arc::make_mut(policy).spec.mode = Mode::Monitor;
    }
    Ok(Restored { stored, object, number: revision.number, allowed_at, pruned_at })
}

/// The revisions that may change `current`. Fails if the `wanted` one may not.
fn trusted_revisions<S: StoreView>(
    store: &S,
    current: &Resource,
    wanted: Option<u64>,
) -> Result<Vec<Revision>, S::Error> {
    let mut revisions = store.revisions(&current.key())?;
    if current.mode() != Some(Mode::Protect) {
        return Ok(revisions);
    }

    let of_reviewers = revisions.extract_if(.., |revision| revision.is_by_reviewer);
    let numbers: Vec<u64> = of_reviewers.map(|revision| revision.number).collect();
    let is_missing = |number: &u64| revisions.iter().all(|kept| kept.number != *number);
    match wanted.filter(|number| numbers.contains(number) && is_missing(number)) {
        Some(number) => Err(RequestError::new(
            format!(
                "a reviewer recorded revision {number}, and {} is in protect mode",
                current.key()
            ),
            "demote the policy, roll it back, and check it with promote --protect",
        )
        .into()),
        None => Ok(revisions),
    }
}

/// Fails if the `previous` revision has the rules that a rollback has just removed.
fn refuse_repetition(
    current: &Resource,
    previous: &Revision,
    revisions: &[Revision],
) -> Result<(), RequestError> {
    let is_rolled_back = revisions
        .last()
        .is_some_and(|last| last.verb == Verb::Rollback && last.object.has_same_spec(current));
    if !is_rolled_back {
        return Ok(());
    }
    let Some(rules) = describe_rules_missing_in(current, &previous.object) else { return Ok(()) };

    let key = current.key();
    Err(RequestError::new(
        format!("{key} is rolled back already; another rollback would restore its rules {rules}"),
        advice![
            "choose a revision with --to-revision; ",
            command_for(Subcommand::History, &key),
            " lists them"
        ],
    ))
}

/// Writes `object`, and names the rules that it loses and gains.
fn replace(
    store: &impl StoreView,
    stored: &Stored,
    object: Resource,
    summary: String,
    plan: &mut Plan,
) {
    let key = object.key();
    let name = format!("{}/{}", key.namespace, key.name);
    if let Some(rules) = describe_rules_missing_in(&object, &stored.object) {
        let effect = match object.mode_in_force() {
            Some(Mode::Protect) if store.is_dry_run() => {
                "; that traffic would be denied, unless another rule allows it"
            }
            Some(Mode::Protect) => "; that traffic is now denied, unless another rule allows it",
            Some(Mode::Monitor) | None => "",
        };
        let text = format!("rules removed from {name}: {rules}{effect}");
        plan.follow_ups.push(Level::Info.message(text));
    }
    if let Some(rules) = describe_rules_missing_in(&stored.object, &object) {
        plan.follow_ups.push(Level::Info.message(format!("rules restored in {name}: {rules}")));
    }
    plan.replace(store, stored, object, Verb::Rollback, summary);
}

fn not_found(object: &Resource, number: Option<u64>, revisions: &[Revision]) -> RequestError {
    let available: Vec<String> =
        revisions.iter().map(|revision| revision.number.to_string()).collect();
    let available = if available.is_empty() { "none".to_owned() } else { available.join(", ") };
    let missing =
        number.map_or("no earlier revision".to_owned(), |number| format!("no revision {number}"));
    let key = object.key();
    RequestError::new(
        format!("{key} has {missing}; its revisions as a {}: {available}", key.kind.word()),
        advice![Subcommand::History, " lists the revisions"],
    )
}

/// Says what becomes of the mode, if the revision has another one.
fn mode_note(store: &impl StoreView, current: &Resource, restored: &Resource) -> Option<Advice> {
    match (current.mode()?, restored.mode()?) {
        (Mode::Monitor, Mode::Monitor) | (Mode::Protect, Mode::Protect) => None,
        (Mode::Monitor, Mode::Protect) => Some(advice![
            "the policy still only monitors; ",
            Subcommand::Promote.with(["--protect"]),
            " makes it deny connections"
        ]),
        (Mode::Protect, Mode::Monitor) => {
            let verb = if store.is_dry_run() { "would be" } else { "is" };
            Some(
                format!(
                    "nothing {verb} blocked by this policy any more: the revision only monitors"
                )
                .into(),
            )
        }
    }
}

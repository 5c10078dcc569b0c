//! Restores an earlier revision.

use std::sync::Arc;

use netenf_api::Mode;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::{self, Resource, Revision, Stored, Verb};
use netenf_proposals::text::{Advice, Subcommand, pluralize};

use crate::message::{Level, RequestError};
use crate::plan::Plan;
use crate::store_view::StoreView;

/// Restores the revision with this number, or the previous one. A policy in monitor mode stays
/// there, since only a promotion runs the preflight. One in protect mode gets nothing from the
/// revisions of reviewers.
pub fn rollback<S: StoreView>(
    store: &S,
    stored: &Stored,
    number: Option<u64>,
) -> Result<Plan, S::Error> {
    let current = &stored.object;
    let mut revisions = store.revisions(&current.key())?;
    if current.mode() == Some(Mode::Protect) {
        let of_reviewers = revisions.extract_if(.., |revision| revision.is_by_reviewer);
        let numbers: Vec<u64> = of_reviewers.map(|revision| revision.number).collect();
        let is_missing = |number: &u64| revisions.iter().all(|kept| kept.number != *number);
        if let Some(number) = number.filter(|number| numbers.contains(number) && is_missing(number))
        {
            return Err(RequestError::new(
                format!(
                    "a reviewer recorded revision {number}, and {} is in protect mode",
                    current.key()
                ),
                "demote the policy, roll it back, and check it with promote --protect",
            )
            .into());
        }
    }
    let revision = match number {
        Some(number) => revisions.iter().find(|revision| revision.number == number),
        // The agent and kubectl record no revisions, so the last one may not be the current one.
        None if store.is_cluster() => {
            revisions.iter().rfind(|revision| !revision.object.has_same_spec(current))
        }
        None => revisions.iter().rev().nth(1),
    };
    let revision = revision.ok_or_else(|| not_found(current, number, &revisions))?;
    let mut restored = lifecycle::rollback(current, revision)?;
    for steps in revisions.windows(2) {
        let [before, after] = steps else { continue };
        if before.number >= revision.number && after.verb == Verb::Allow && !before.is_by_reviewer {
            lifecycle::reopen(&mut restored, &before.object, &after.object);
        }
    }
    let note = mode_note(store, current, &restored);
    if let (Some(Mode::Monitor), Resource::Policy(policy)) = (current.mode(), &mut restored) {
        Arc::make_mut(policy).spec.mode = Mode::Monitor;
    }
    let mut plan = Plan::default();
    let summary = format!("back to revision {}", revision.number);
    plan.add_result(current.key(), format!("rolled {summary}"));
    plan.replace(store, stored, restored, Verb::Rollback, summary);
    plan.follow_ups.extend(note.map(|text| Level::Info.message(text)));
    Ok(plan)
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

/// Says how the rollback changes what a policy blocks.
fn mode_note(store: &impl StoreView, current: &Resource, restored: &Resource) -> Option<Advice> {
    match (current.mode()?, restored.mode()?) {
        (Mode::Monitor, Mode::Monitor) => None,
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
        (Mode::Protect, Mode::Protect) => {
            let verb = if store.is_dry_run() { "would deny" } else { "now denies" };
            let removed = count_missing_rules(current, restored);
            let rules = pluralize(removed, "rule");
            (removed > 0).then(|| {
                format!("the policy {verb} connections that only {rules} of the replaced revision allowed").into()
            })
        }
    }
}

/// Counts the peers and ports that `current` allows in a rule of their own, and `restored` does not.
fn count_missing_rules(current: &Resource, restored: &Resource) -> usize {
    let restored = lifecycle::rules_with_evidence(restored);
    lifecycle::rules_with_evidence(current).iter().filter(|rule| !rule.is_in(&restored)).count()
}

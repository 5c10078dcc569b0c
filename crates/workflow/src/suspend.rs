//! Suspends the enforcement of policies. No spec changes, so a sync from Git does not undo it.

use std::sync::Arc;

use netenf_analysis::connection::bypass;
use netenf_api::Mode;
use netenf_api::metadata::SUSPENDED_ANNOTATION;
use netenf_learn::wording::list_some;
use netenf_objects::Index;
use netenf_proposals::lifecycle::{State, Stored};
use netenf_proposals::text::pluralize;

use crate::demote::warn_newly_denied;
use crate::message::{Level, RequestError, UserMessage};
use crate::plan::{Plan, UndoCommands};
use crate::store_view::StoreView;

/// Suspends the `selected` policies, also those in monitor mode, which a sync may promote.
pub fn suspend<S: StoreView>(store: &S, selected: &[&Stored]) -> Result<Plan, S::Error> {
    let author = store.author().map(|name| format!(" by {name}")).unwrap_or_default();
    let (mut plan, mut keys) = (Plan::default(), Vec::new());
    for stored in selected.iter().filter(|stored| stored.object.as_policy().is_some()) {
        let mut policy = stored.object.clone();
        plan.add_result(policy.key(), "suspended");
        if policy.suspension().is_none() {
            keys.push(policy.key());
            policy.set_annotation(
                SUSPENDED_ANNOTATION,
                Some(format!("at {}{author}", store.now().0)),
            );
            plan.operations.push(stored.replace(policy));
        }
    }
    if plan.results.is_empty() {
        return Err(RequestError::new(
            "no policy is selected",
            "kubectl netenf get -A lists the policies",
        )
        .into());
    }
    // Traffic that cannot be read must not keep connections blocked.
    if warn_newly_denied(store, &keys.iter().collect(), &mut plan).is_err() {
        plan.warnings.push(
            Level::Warning
                .message("cannot read the recorded traffic, so other policies were not checked"),
        );
    }
    if !store.is_cluster() {
        plan.follow_ups.push(
            Level::Note.message("export now leaves them out; delete their objects in the cluster"),
        );
    }
    plan.add_undo(store, &UndoCommands::from([("promote --resume", keys)]));
    Ok(plan)
}

/// Ends the suspension of the `selected` policies. Fails if none has one.
pub fn resume(selected: &[&Stored]) -> Result<Plan, RequestError> {
    let mut plan = Plan::default();
    for stored in selected.iter().filter(|stored| stored.object.suspension().is_some()) {
        let mut policy = stored.object.clone();
        policy.set_annotation(SUSPENDED_ANNOTATION, None);
        if let count @ 1.. = policy.violations().len() {
            plan.warnings.push(Level::Warning.message(format!(
                "{} has {}, which protect mode denies",
                policy.key(),
                pluralize(count, "violation")
            )));
        }
        plan.add_result(policy.key(), format!("resumed ({})", State::of(&policy).as_str()));
        plan.operations.push(stored.replace(policy));
    }
    if plan.operations.is_empty() {
        return Err(RequestError::new(
            "no selected policy is suspended",
            "kubectl netenf get -A --state suspended lists those that are",
        ));
    }
    Ok(plan)
}

/// Warns about other policies that isolate the pods of `suspended`, which no longer allow anything.
pub fn warn_still_isolated(index: &Index, suspended: &[&Stored]) -> Option<UserMessage> {
    let ours: Vec<_> = suspended
        .iter()
        .filter(|stored| stored.object.mode() == Some(Mode::Protect))
        .filter_map(|stored| Some(Arc::new(stored.object.translate()?.0)))
        .collect();
    let others = bypass::isolating_beside(index, &ours);
    let text = format!(
        "these pods are still isolated, now without the suspended rules, by {}",
        list_some(&others, 5)
    );
    (!others.is_empty())
        .then(|| Level::Warning.message(text).with_hint("suspend or delete these policies too"))
}

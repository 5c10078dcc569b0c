//! Keeps protect mode that has a time limit.

use std::collections::BTreeSet;

use netenf_api::metadata::TRIAL_ANNOTATION;
use netenf_api::{Mode, WorkloadNetworkPolicy};
use netenf_learn::wording::list_some;
use netenf_objects::Index;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::{self, Resource, Stored, Verb};
use netenf_proposals::text::{Subcommand, describe_unexpected_denials, unexpected_denial_hint};

use crate::message::{Level, RequestError, UserMessage};
use crate::plan::Plan;
use crate::store_view::StoreView;
use crate::table::Table;

/// The most blocked connections that a warning names.
const MAX_BLOCKED: usize = 10;

/// Removes the time limits of the `selected` policies. Fails if none of them protects, or if one that
/// is not confirmed has unexpected denials.
pub fn confirm(store: &impl StoreView, selected: &[&Stored]) -> Result<Plan, RequestError> {
    let objects = selected.iter().map(|stored| &stored.object);
    let unconfirmed = objects
        .filter(|object| object.mode() == Some(Mode::Monitor) || lifecycle::has_time_limit(object));
    if let Some(denials) =
        describe_unexpected_denials(unconfirmed.clone().flat_map(Resource::violations))
    {
        return Err(RequestError::new(
            format!("nothing is confirmed, because {denials}"),
            unexpected_denial_hint(),
        ));
    }
    if selected.iter().all(|stored| stored.object.mode() != Some(Mode::Protect)) {
        return Err(RequestError::new(
            "no selected policy is in protect mode; its time limit may have passed",
            advice![
                "check ",
                Subcommand::Violations,
                ", then run ",
                Subcommand::Promote.with(["--protect"])
            ],
        ));
    }
    let (mut plan, mut has_trial_in_files) = (Plan::default(), false);
    plan.warnings
        .extend(warn_of_blocked(unconfirmed.filter(|object| lifecycle::has_time_limit(object))));
    for stored in selected {
        let key = stored.object.key();
        let note = |state| Level::Info.message(format!("{key} {state}"));
        match stored.object.mode() {
            Some(Mode::Protect) if lifecycle::has_time_limit(&stored.object) => {
                if stored.object.as_policy().is_some_and(WorkloadNetworkPolicy::waits_for_nodes) {
                    plan.warnings.push(Level::Warning.message(format!(
                        "{key} was not tried on all nodes, because some do not enforce it yet"
                    )));
                }
                let mut policy = stored.object.clone();
                lifecycle::set_time_limit(&mut policy, None);
                if policy.annotation(TRIAL_ANNOTATION).is_some() {
                    has_trial_in_files = !store.writes_manifests();
                } else if let Some(tool) = lifecycle::delivered_by(policy.metadata()) {
                    plan.warnings.push(Level::Warning.message(format!("{tool} manages the {key}; if Git has its annotation revert-after, remove that, or the limit starts again")));
                }
                plan.replace(store, stored, policy, Verb::Promote, "confirmed protect");
                plan.add_result(key, "confirmed (protect)");
            }
            Some(Mode::Protect) => plan.follow_ups.push(note("protects without a time limit")),
            Some(Mode::Monitor) => {
                plan.follow_ups.push(note("is not confirmed: it is in monitor mode"));
            }
            None => {}
        }
    }
    let namespaces: BTreeSet<_> = plan.objects().map(|policy| policy.key().namespace).collect();
    for namespace in namespaces {
        crate::boundary::remove_replaced(store, &namespace, &mut plan);
    }

    if has_trial_in_files {
        plan.follow_ups.push(
            Level::Note
                .message("the manifests still ask for a trial, which a new cluster would repeat")
                .with_hint("to remove it, repeat the command with --output-dir"),
        );
    }
    if plan.operations.is_empty() && store.is_cluster() && !store.writes_manifests() {
        plan.follow_ups.push(Level::Note.message(
            "nothing was confirmed; if the limit of a prune has passed, its rules are back",
        ));
    }
    Ok(plan)
}

/// Names the connections that the trial of `policies` has blocked, and that nobody has decided.
fn warn_of_blocked<'a>(policies: impl Iterator<Item = &'a Resource>) -> Option<UserMessage> {
    let blocked = Table::listed(policies, &Index::default()).undecided(|entry| entry.was_dropped);
    blocked.first()?;
    let names = blocked.iter().map(|connection| format!("{connection} [{}]", connection.id()));
    let text = format!("the trial has blocked {}", list_some(names, MAX_BLOCKED));
    let hint = advice!["if one is needed, run ", Subcommand::Allow.with(["ID"])];
    Some(Level::Warning.message(text).with_hint(hint))
}

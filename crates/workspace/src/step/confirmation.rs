//! Ends a trial, and keeps its policies in force.

use netenf_analysis::preflight::{Check, CheckName, LATE_FLOWS, Requirements};
use netenf_client::Connection;
use netenf_loader::StateArgs;
use netenf_proposals::lifecycle::{Resource, Stored, end_of_trial, has_time_limit};
use netenf_workflow::{self as workflow, LOADING_TIME, NamespacePlan, StoreView as _, Target};

use super::targets::{Outcomes, Targets};
use crate::denial_reports::DenialReports;
use crate::error::CommandError;
use crate::session::Session;

/// The seconds that are left for reading and writing after the wait.
const TIME_TO_CONFIRM: i64 = 30;

/// The outcome of [`confirm`] for one namespace.
#[derive(Debug)]
pub struct Confirmation {
    /// The changes, and what stands in their way.
    pub outcome: NamespacePlan,
    /// The seconds to wait for late flows. The caller then runs the step again, without a wait.
    pub wait: i64,
}

/// Confirms the trial of each target, unless it has blocked an undecided connection or was not watched.
/// `wait` replaces the usual time for late flows.
pub fn confirm(
    session: &Session,
    targets: &Targets,
    requirements: &Requirements,
    wait: Option<i64>,
) -> Result<Outcomes<Confirmation>, CommandError> {
    session.require_applied()?;
    if targets.are_whole() {
        session.include_whole_namespace();
    }
    let traffic = session.expected_traffic_in(&StateArgs::default(), targets.only())?;
    let reports = DenialReports::read(session.workspace());
    let mut doubts = reports.checks();
    if let Some(Err(error)) = session.workspace().connection().map(Connection::require_lease_held) {
        doubts.push(Check::failed(CheckName::Source, error.to_string(), error.next_step()));
    }

    let mut namespaces = targets.with_policies(session, || Ok(&traffic.index))?;
    let is_on_trial = |namespace: &String| {
        let selected = targets.in_namespace(namespace).stored(session);
        selected.iter().any(|stored| has_time_limit(&stored.object))
    };
    if !targets.are_whole() && namespaces.iter().any(is_on_trial) {
        namespaces.retain(is_on_trial);
    }

    let confirm = |target: Target<'_>| {
        let mut outcome = workflow::confirm(session, target, requirements, &traffic)?;
        let needs_reports = outcome.is_refused() || !outcome.plan.operations.is_empty();
        let plan = &mut outcome.plan;
        if needs_reports {
            plan.add_checks(target.namespace, doubts.clone(), requirements);
        }

        // If no report of a blocked connection can arrive, there is nothing to wait for.
        if wait == Some(0) || plan.operations.is_empty() || reports.are_missing() {
            return Ok(Confirmation { outcome, wait: 0 });
        }
        let wait = time_to_wait(session, &target.stored(session), wait).max(0);
        if wait == 0 {
            let message = "the trial ends too soon to wait for late flows";
            let check = Check::failed(CheckName::Source, message, "start a longer one after it");
            plan.add_checks(target.namespace, [check], requirements);
        }
        Ok(Confirmation { outcome, wait })
    };
    let targets = targets.in_each(&namespaces).into_iter();
    Ok(targets.map(|target| (target.namespace.to_owned(), confirm(target))).collect())
}

/// The `wanted` seconds, or fewer if the trial of `selected` would end meanwhile.
fn time_to_wait(session: &Session, selected: &[&Stored], wanted: Option<i64>) -> i64 {
    let now = session.now().0.as_second();
    let objects = || selected.iter().map(|stored| &stored.object);

    // Drops count only once the network has had time to load the new rules.
    let rules = objects().flat_map(Resource::evidence);
    let loaded_at = rules.filter_map(|rule| rule.effective_at.as_ref()).max();
    let loading = loaded_at.map_or(0, |time| time.0.as_second() - now);
    let starts = objects().filter_map(|object| session.start_of_blocking(object));
    let overlap = starts.max().map_or(0, |start| start.as_second() - now);
    let wanted =
        wanted.unwrap_or(LATE_FLOWS + loading.clamp(0, LOADING_TIME.as_secs()).max(overlap));

    let end = objects().filter_map(end_of_trial).min();
    end.map_or(wanted, |end| wanted.min(end.as_second() - now - TIME_TO_CONFIRM))
}

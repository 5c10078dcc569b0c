//! Ends the trial of a namespace, and keeps its policies in force.

use netenf_analysis::preflight::LATE_FLOWS;
use netenf_client::{ClientError, Connection};
use netenf_loader::StateArgs;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::{Resource, end_of_trial};
use netenf_proposals::text::Subcommand;
use netenf_workflow::{
    self as workflow, LOADING_TIME, Level, NamespacePlan, StoreView as _, UserMessage,
};

use super::namespace_set::{NamespaceSet, Outcomes, only};
use crate::denial_reports::DenialReports;
use crate::error::CommandError;
use crate::session::Session;

/// The seconds that are left for reading and writing after the wait.
const TIME_TO_CONFIRM: i64 = 30;

/// The outcome of [`confirm`].
#[derive(Debug)]
pub struct Confirmation {
    /// The changes, and what stands in their way.
    pub outcome: NamespacePlan,
    /// The reasons why a trial without violations may prove nothing.
    pub doubts: Vec<UserMessage>,
    /// The seconds to wait for late flows. The caller then runs the step again, without a wait.
    pub wait: i64,
}

/// [`confirm_each`] for one namespace.
pub fn confirm(
    session: &Session,
    namespace: &str,
    wait: Option<i64>,
) -> Result<Confirmation, CommandError> {
    only(confirm_each(session, &namespace.into(), wait)?)
}

/// Confirms the trial of each namespace, unless it has blocked an undecided connection or was not
/// watched. `wait` replaces the usual time for late flows.
pub fn confirm_each(
    session: &Session,
    namespaces: &NamespaceSet,
    wait: Option<i64>,
) -> Result<Outcomes<Confirmation>, CommandError> {
    session.require_applied()?;
    let lease = session.workspace().connection().map(Connection::require_lease_held);
    session.include_whole_namespace();
    let traffic = session.expected_traffic_in(&StateArgs::default(), namespaces.only())?;
    let reports = DenialReports::read(session.workspace());

    let confirm = |namespace: &str| {
        if let Some(Err(error)) = &lease {
            return Err(stopped_agent(namespace, error));
        }
        let outcome = workflow::confirm_namespace(session, namespace, &traffic)?;
        Ok(with_wait(session, namespace, outcome, &reports, wait))
    };
    let names = namespaces.with_policies(session, || Ok(&traffic.index))?;
    Ok(names.into_iter().map(|name| (name.clone(), confirm(&name))).collect())
}

/// Adds the time to wait for late flows.
fn with_wait(
    session: &Session,
    namespace: &str,
    mut outcome: NamespacePlan,
    reports: &DenialReports,
    wait: Option<i64>,
) -> Confirmation {
    let doubts = reports.warnings().collect();

    // If no report of a blocked connection can arrive, there is nothing to wait for.
    if wait == Some(0) || outcome.plan.operations.is_empty() || reports.are_missing() {
        return Confirmation { outcome, doubts, wait: 0 };
    }
    let wait = time_to_wait(session, namespace, wait).max(0);
    if wait == 0 {
        let warning = Level::Warning.message("the trial ends too soon to wait for late flows");
        let command = Subcommand::Violations.with(["--watch"]).in_namespace(namespace);
        outcome.plan.warnings.push(warning.with_hint(advice![command, " shows them"]));
    }
    Confirmation { outcome, doubts, wait }
}

/// The error if the agent has stopped, so that nothing reports what a trial blocks.
fn stopped_agent(namespace: &str, error: &ClientError) -> CommandError {
    let anyway = Subcommand::Confirm.with(["--all"]).in_namespace(namespace);
    CommandError::negative(format!("nothing was confirmed in namespace {namespace}: {error}"))
        .with_hint(advice![error.next_step(), "; ", anyway, " confirms anyway"])
}

/// The `wanted` seconds, or fewer if the trial would end meanwhile.
fn time_to_wait(session: &Session, namespace: &str, wanted: Option<i64>) -> i64 {
    let now = session.now().0.as_second();

    // Drops count only once the network has had time to load the new rules.
    let rules = session.objects_in(namespace).flat_map(Resource::evidence);
    let loaded_at = rules.filter_map(|rule| rule.effective_at.as_ref()).max();
    let loading = loaded_at.map_or(0, |time| time.0.as_second() - now);
    let wanted = wanted.unwrap_or(LATE_FLOWS + loading.clamp(0, LOADING_TIME.as_secs()));

    let end = session.objects_in(namespace).filter_map(end_of_trial).min();
    end.map_or(wanted, |end| wanted.min(end.as_second() - now - TIME_TO_CONFIRM))
}

//! Writes the outcomes of a step for several namespaces, and prints a line for each.

use std::collections::BTreeSet;

use netenf_proposals::text::{Command, Subcommand};
use netenf_workflow::NamespacePlan;
use netenf_workspace::Session;
use netenf_workspace::step::{NamespaceSet, Outcomes};
use serde::Serialize;

use super::StateArgs;
use super::connections::Undecided;
use super::execution::count_results;
use crate::args::{DryRunArgs, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::output::{self, escaped_line, pluralize};

/// Several namespaces, as the user has named them.
pub(crate) struct SeveralNamespaces {
    pub(crate) set: NamespaceSet,
    /// The arguments that select them.
    pub(crate) words: Vec<String>,
}

/// Writes outcomes, and keeps the agent's answer until the lines are printed.
#[derive(Default)]
pub(crate) struct OutcomeWriter {
    /// When the first trial ends.
    pub(crate) end_of_trial: Option<String>,
    /// Whether a change does not have its effect.
    is_rejected: bool,
    /// Why the agent's answer is missing.
    failure: Option<CommandError>,
}

/// A namespace in `-o json`.
#[derive(Serialize)]
pub(crate) struct OutcomeJson<'a> {
    name: &'a str,
    ready: bool,
    result: String,
}

impl SeveralNamespaces {
    /// The global flags with a store. A message that several namespaces cause is reported once.
    pub(crate) fn global(global: &GlobalArgs) -> Result<GlobalArgs, CommandError> {
        let reporter = global.reporter.without_repeats();
        GlobalArgs { all_namespaces: true, reporter, ..global.clone() }.with_store()
    }

    /// The command `verb` for the namespaces that are ready; `None` if none is.
    pub(crate) fn command_for_ready(
        &self,
        verb: Subcommand,
        outcomes: &Outcomes,
    ) -> Option<Command> {
        let ready = outcomes.iter().filter(|(_, outcome)| is_ready(outcome));
        let names: Vec<_> = ready.map(|(name, _)| format!("namespace/{name}")).collect();
        names.first()?;
        Some(verb.with(if names.len() == outcomes.len() { &self.words } else { &names }))
    }
}

impl OutcomeWriter {
    /// Writes the changes of all namespaces, and waits for the agent.
    pub(crate) fn write(
        &mut self,
        session: &Session,
        outcomes: &mut Outcomes,
    ) -> Result<(), CommandError> {
        session.write_each(outcomes)?;
        let plans = outcomes.values().flatten();
        session.report(plans.flat_map(|outcome| outcome.plan.follow_ups.iter().cloned()));

        match session.await_agent_quietly(Exit::Done) {
            Ok((exit, end)) => {
                self.is_rejected |= exit != Exit::Done;
                self.end_of_trial = self.end_of_trial.take().or(end);
            }
            Err(error) => self.failure = Some(error),
        }
        Ok(())
    }

    /// The exit code of the command, or the error if the agent has not answered.
    pub(crate) fn finish(self, outcomes: &Outcomes) -> Result<Exit, CommandError> {
        if let Some(error) = self.failure {
            return Err(error);
        }
        let mut errors = outcomes.values().filter_map(|outcome| outcome.as_ref().err());
        Ok(if errors.any(|error| error.exit() == Exit::Failed) {
            Exit::Failed
        } else if self.is_rejected || !outcomes.values().all(is_ready) {
            Exit::Negative
        } else {
            Exit::Done
        })
    }
}

/// The checks and the undecided connections of all namespaces. A connection between two of them is
/// listed once.
pub(crate) fn merge(outcomes: &Outcomes) -> NamespacePlan {
    let mut merged = NamespacePlan::default();
    let mut ids = BTreeSet::new();
    for outcome in outcomes.values().flatten() {
        merged.plan.checks.extend_from_slice(&outcome.plan.checks);
        let new = outcome.undecided.iter().filter(|connection| ids.insert(connection.id()));
        merged.undecided.extend(new.cloned());
    }
    merged
}

/// The connections of [`merge`], with commands for all namespaces.
pub(crate) fn undecided<'a>(merged: &'a NamespacePlan, state: &'a StateArgs) -> Undecided<'a> {
    Undecided { connections: &merged.undecided, namespace: None, state, is_release: false }
}

/// Prints a line for each namespace. `refusal` begins that of one which is not ready.
pub(crate) fn print_lines(
    outcomes: &Outcomes,
    refusal: &str,
    dry_run: DryRunArgs,
) -> Result<(), CommandError> {
    let lines = outcomes.iter().map(|(name, outcome)| {
        escaped_line(&format!("namespace/{name}: {}", describe(outcome, refusal, dry_run))) + "\n"
    });
    output::print(&lines.collect::<String>())
}

/// The same lines for `-o json`.
pub(crate) fn to_json<'a>(
    outcomes: &'a Outcomes,
    refusal: &str,
    dry_run: DryRunArgs,
) -> Vec<OutcomeJson<'a>> {
    let all = outcomes.iter().map(|(name, outcome)| OutcomeJson {
        name,
        ready: is_ready(outcome),
        result: describe(outcome, refusal, dry_run),
    });
    all.collect()
}

fn is_ready(outcome: &Result<NamespacePlan, CommandError>) -> bool {
    outcome.as_ref().is_ok_and(|outcome| !outcome.is_refused() && !outcome.plan.has_errors())
}

/// What has happened in a namespace, or what stands in the way.
fn describe(
    outcome: &Result<NamespacePlan, CommandError>,
    refusal: &str,
    dry_run: DryRunArgs,
) -> String {
    let outcome = match outcome {
        Ok(outcome) => outcome,
        Err(error) => return format!("{refusal}: {}", error.describe(output::place())),
    };
    if outcome.is_refused() {
        return format!("{refusal}: {}", obstacles(outcome).join(" and "));
    }

    let changes = count_results(&outcome.plan).join(", ");
    match (changes.is_empty(), outcome.plan.has_errors()) {
        (true, false) => "nothing to change".to_owned(),
        (true, true) => format!("{refusal}: see the errors above"),
        (false, false) => format!("{changes}{}", dry_run.suffix()),
        (false, true) => {
            format!("{changes}{}; for the others, see the errors above", dry_run.suffix())
        }
    }
}

fn obstacles(outcome: &NamespacePlan) -> Vec<String> {
    let mut obstacles = Vec::new();
    if !outcome.undecided.is_empty() {
        obstacles.push(pluralize(outcome.undecided.len(), "undecided connection"));
    }

    let failed = outcome.plan.failed_checks();
    let failed = failed.filter(|(key, check)| !outcome.is_about_undecided(key, check));
    let names: BTreeSet<_> = failed.map(|(_, check)| check.name.label()).collect();
    if !names.is_empty() {
        let count = pluralize(names.len(), "failed check");
        obstacles.push(format!("{count} ({})", Vec::from_iter(names).join(", ")));
    }
    obstacles
}

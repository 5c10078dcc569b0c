//! Runs a step for the targets of a command: opens the store, writes the outcomes, and prints them.

use std::collections::BTreeSet;

use netenf_proposals::text::{Command, Subcommand};
use netenf_workflow::{Level, NamespacePlan};
use netenf_workspace::Session;
use netenf_workspace::step::{self, Outcomes, Targets};
use serde::Serialize;

use super::execution::{count_results, print_effects, result_line, summary_lines};
use super::refusal;
use super::selection::Selection;
use crate::args::{DryRunArgs, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::output::{self, escaped_line};

/// One command on its way through a step.
pub(crate) struct Steps<'a> {
    /// The global flags, with the store and the namespace of the targets.
    pub(crate) global: GlobalArgs,
    /// The selected namespaces; `None` for workloads.
    pub(crate) namespaces: Option<Targets>,
    /// When the first trial ends.
    pub(crate) end_of_trial: Option<String>,
    /// Whether standard output is kept for a JSON document.
    pub(crate) is_quiet: bool,
    selection: &'a Selection,
    has_all: bool,
    verb: Subcommand,
    dry_run: DryRunArgs,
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

impl<'a> Steps<'a> {
    /// Finds the store. `has_all` says whether the user has passed `--all`.
    pub(crate) fn new(
        global: &GlobalArgs,
        verb: Subcommand,
        (selection, has_all): (&'a Selection, bool),
        dry_run: DryRunArgs,
    ) -> Result<Self, CommandError> {
        Ok(Self {
            namespaces: selection.namespaces(global)?,
            global: selection.with_store(global)?,
            end_of_trial: None,
            is_quiet: false,
            selection,
            has_all,
            verb,
            dry_run,
            is_rejected: false,
            failure: None,
        })
    }

    /// The namespace, if one is selected as a whole.
    pub(crate) fn whole_namespace(&self) -> Option<&str> {
        self.namespaces.as_ref().and(self.global.selected_namespace())
    }

    /// Fails for a `flag` that is given beside several namespaces.
    pub(crate) fn require_one_namespace(&self, flag: Option<&str>) -> Result<(), CommandError> {
        let is_several = self.namespaces.is_some() && self.whole_namespace().is_none();
        let Some(flag) = flag.filter(|_| is_several) else { return Ok(()) };
        Err(CommandError::usage(format!("{flag} is for one namespace at a time"))
            .with_hint("repeat the command for each namespace/NAME"))
    }

    /// Fails for `--direction` beside whole namespaces.
    pub(crate) fn refuse_direction(&self) -> Result<(), CommandError> {
        if self.namespaces.is_none() || self.selection.direction.is_none() {
            return Ok(());
        }
        Err(CommandError::usage("this command does not take --direction with whole namespaces")
            .with_hint(
                "for one direction of the workloads, write --all -n NAMESPACE --direction ...",
            ))
    }

    /// Opens the store for a change, and finds the targets: all, or those in `only` some namespaces.
    pub(crate) fn open(
        &self,
        only: Option<&BTreeSet<String>>,
    ) -> Result<(Session, Targets), CommandError> {
        let workspace = self.global.workspace();
        let session = Session::open_for_change(&workspace, self.verb.name(), self.dry_run.mode)?;
        let targets = match &self.namespaces {
            Some(namespaces) => namespaces.clone(),
            None => self.find_objects(&session)?,
        };
        Ok((session, only.map_or(targets.clone(), |namespaces| targets.narrowed(namespaces))))
    }

    /// Writes the changes, prints what they have done, and waits for the agent.
    pub(crate) fn write(
        &mut self,
        session: &Session,
        targets: &Targets,
        outcomes: &mut Outcomes,
    ) -> Result<(), CommandError> {
        step::write(session, outcomes, targets)?;
        let is_several = outcomes.len() > 1;
        for (namespace, outcome) in &*outcomes {
            let Some(outcome) = outcome.as_ref().ok().filter(|outcome| !outcome.is_refused())
            else {
                continue;
            };
            session.report(refusal::notes(outcome));
            if !self.is_quiet {
                print(session, (namespace, is_several), targets, outcome)?;
            }
            session.report(outcome.plan.follow_ups.iter().cloned());
        }

        match session.await_agent_quietly(Exit::Done) {
            Ok((exit, end)) => {
                self.is_rejected |= exit != Exit::Done;
                self.end_of_trial = self.end_of_trial.take().or(end);
            }
            Err(error) => self.failure = Some(error),
        }
        Ok(())
    }

    /// Whether each change so far has its effect.
    pub(crate) const fn has_agent_acted(&self) -> bool {
        !self.is_rejected && self.failure.is_none()
    }

    /// The command `verb` for the targets that are ready; `None` if none is.
    pub(crate) fn command_for_ready(
        &self,
        verb: Subcommand,
        outcomes: &Outcomes,
    ) -> Option<Command> {
        let ready = outcomes.iter().filter(|(_, outcome)| is_ready(outcome));
        let names: Vec<_> = ready.map(|(name, _)| format!("namespace/{name}")).collect();
        names.first()?;

        let is_named = matches!(self.namespaces, Some(Targets::Named(_)));
        if is_named || (self.namespaces.is_some() && names.len() < outcomes.len()) {
            return Some(verb.with(names));
        }
        Some(verb.with(self.selection.words(&self.global, self.has_all)))
    }

    /// Reports an error for each namespace that is not ready, and returns the exit code. `refusal`
    /// makes the error for one that has questions or failed checks.
    pub(crate) fn finish(
        self,
        outcomes: Outcomes,
        refusal: impl Fn(&str, &NamespacePlan) -> CommandError,
    ) -> Result<Exit, CommandError> {
        let is_several = outcomes.len() > 1;
        let is_negative = self.is_rejected || !outcomes.values().all(is_ready);
        let errors = outcomes.into_iter().filter_map(|(namespace, outcome)| match outcome {
            Ok(outcome) if outcome.is_held_back => None,
            Ok(outcome) => outcome.is_refused().then(|| refusal(&namespace, &outcome)),
            Err(error) if is_several => Some(error.about(&format!("namespace/{namespace}"))),
            Err(error) => Some(error),
        });
        let mut errors: Vec<_> = errors.chain(self.failure).collect();

        // The last error gives the exit code.
        errors.sort_by_key(|error| error.exit() == Exit::Failed);
        let last = errors.pop();
        errors.iter().for_each(output::report_error);
        last.map_or(Ok(if is_negative { Exit::Negative } else { Exit::Done }), Err)
    }

    /// The outcomes for `-o json`.
    pub(crate) fn to_json<'o>(&self, outcomes: &'o Outcomes) -> Vec<OutcomeJson<'o>> {
        let describe = |outcome: &Result<NamespacePlan, CommandError>| match outcome {
            Err(error) => format!("not ready: {}", error.describe(output::place())),
            Ok(outcome) if outcome.is_held_back => "waits for another namespace".to_owned(),
            Ok(outcome) if outcome.is_refused() => {
                format!("not ready: {}", refusal::obstacles(outcome))
            }
            Ok(outcome) if outcome.plan.results.is_empty() => "nothing to change".to_owned(),
            Ok(outcome) => count_results(&outcome.plan).join(", ") + self.dry_run.suffix(),
        };
        let all = outcomes.iter().map(|(name, outcome)| OutcomeJson {
            name,
            ready: is_ready(outcome),
            result: describe(outcome),
        });
        all.collect()
    }

    /// The selected proposals and policies. An ignored one counts only if it is named.
    fn find_objects(&self, session: &Session) -> Result<Targets, CommandError> {
        let mut found = self.selection.find_for_change(session, &self.global, self.has_all)?;
        if self.selection.names.is_empty() {
            for ignored in found.extract_if(.., |stored| stored.object.is_ignored()) {
                let text = format!("{} is ignored; name it to select it", ignored.object.key());
                session.report([Level::Info.message(text)]);
            }
        }

        if found.is_empty() {
            let error = CommandError::nothing_checked("no proposal or policy is selected");
            return Err(error.with_hint("check -n and the selector"));
        }
        Ok(Targets::objects(found.iter().map(|stored| stored.object.key())))
    }
}

/// Whether nothing stands in the way of a namespace, and none of its changes is refused.
pub(crate) fn is_ready(outcome: &Result<NamespacePlan, CommandError>) -> bool {
    outcome.as_ref().is_ok_and(|outcome| !outcome.is_refused() && !outcome.plan.has_errors())
}

/// Prints a line for each changed object, or for each kind of change in a whole namespace, and then what
/// is open and closed.
fn print(
    session: &Session,
    (namespace, is_several): (&str, bool),
    targets: &Targets,
    outcome: &NamespacePlan,
) -> Result<(), CommandError> {
    let plan = &outcome.plan;
    let mut lines = if targets.are_whole() {
        summary_lines(session, namespace, plan)
    } else {
        plan.results.iter().map(|result| result_line(session, result)).collect()
    };
    if lines.is_empty() && is_several && !plan.has_errors() {
        lines.push(escaped_line(&format!("namespace/{namespace}: nothing to change")));
    }
    lines.extend(outcome.summary.iter().map(|line| escaped_line(line)));

    output::print(&lines.into_iter().map(|line| line + "\n").collect::<String>())?;
    print_effects(plan)
}

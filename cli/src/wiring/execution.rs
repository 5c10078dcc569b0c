//! Writes a plan for a command, and prints what it has changed.

use std::collections::BTreeMap;
use std::mem;

use netenf_workflow::{Level, ObjectResult, Plan, StoreView as _};
use netenf_workspace::Session;

use crate::args::DryRunArgs;
use crate::error::{CommandError, Exit};
use crate::output::{self, print};

/// What the command line adds to a session: its questions and its output.
pub(crate) trait Execute {
    /// Writes a plan, and prints a line for each object.
    fn execute(&self, plan: Plan) -> Result<Exit, CommandError>;

    /// Writes a decision about connections, and waits for the agent.
    fn execute_for_connections(&self, plan: Plan) -> Result<Exit, CommandError>;

    /// Reports the warnings of a plan, and asks the user to confirm `action` unless this is a dry run.
    fn confirm(&self, plan: &mut Plan, action: &str) -> Result<(), CommandError>;

    /// Adds a diff of each spec to the warnings on a cluster. Git shows the change of a folder.
    fn add_diffs(&self, plan: &mut Plan) -> Result<(), CommandError>;
}

impl Execute for Session {
    fn execute(&self, mut plan: Plan) -> Result<Exit, CommandError> {
        let exit = self.write_plan(&mut plan)?;
        let lines = plan.results.iter().map(|result| result_line(self, result) + "\n");
        print(&lines.collect::<String>())?;
        print_effects(&plan)?;
        self.report(plan.follow_ups);
        Ok(exit)
    }

    fn execute_for_connections(&self, plan: Plan) -> Result<Exit, CommandError> {
        Ok(self.await_agent_quietly(self.execute(plan)?)?.0)
    }

    fn confirm(&self, plan: &mut Plan, action: &str) -> Result<(), CommandError> {
        self.report(mem::take(&mut plan.warnings));
        if self.is_dry_run() { Ok(()) } else { output::confirm(action) }
    }

    fn add_diffs(&self, plan: &mut Plan) -> Result<(), CommandError> {
        let mut diffs = Vec::new();
        for after in plan.objects().filter(|_| self.is_cluster() || self.writes_manifests()) {
            let Some(before) = self.find(&after.key()) else { continue };
            diffs.push(Level::Info.message(output::spec_difference(&before.object, after)?));
        }
        plan.warnings.extend(diffs);
        Ok(())
    }
}

/// Prints what else the policies of `plan` open and close.
pub(crate) fn print_effects(plan: &Plan) -> Result<(), CommandError> {
    print(&plan.effects.iter().map(|line| line.text(output::place()) + "\n").collect::<String>())
}

/// A line for each kind of change that `plan` makes in a namespace.
pub(crate) fn summary_lines(session: &Session, namespace: &str, plan: &Plan) -> Vec<String> {
    let name = output::escaped_line(namespace);
    let suffix = DryRunArgs { mode: session.dry_run() }.suffix();
    let changes = count_results(plan).into_iter();
    changes.map(|change| format!("namespace/{name}: {change}{suffix}")).collect()
}

/// Each kind of change in `plan`, with the number of its policies.
pub(crate) fn count_results(plan: &Plan) -> Vec<String> {
    let mut counts = BTreeMap::<&str, usize>::new();
    for result in &plan.results {
        *counts.entry(&result.text).or_default() += 1;
    }

    let changes = counts.into_iter().map(|(text, count)| {
        let policies = if count == 1 { "policy" } else { "policies" };
        format!("{count} {policies} {text}")
    });
    changes.collect()
}

/// The line that reports a change.
pub(crate) fn result_line(session: &Session, result: &ObjectResult) -> String {
    let ObjectResult { object, violation, text } = result;
    let suffix = DryRunArgs { mode: session.dry_run() }.suffix();
    let object = output::object_title(object);
    match violation {
        None => format!("{object} {text}{suffix}"),
        Some(id) => format!("{} {text} ({object}){suffix}", output::violation_name(id)),
    }
}

//! Plans and writes the steps of a namespace, and the decisions in its table of connections.

use netenf_analysis::query::qualified_name;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::has_time_limit;
use netenf_proposals::text::Subcommand;
use netenf_tui::{Command, Line, Outcome, Status, Tone};
use netenf_workflow::{Level, NamespacePlan, NamespaceStep, StoreView as _, UserMessage};
use netenf_workspace::Session;

use super::{job, request};
use crate::args::{DryRun, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::output::{list_some, pluralize};
use crate::wiring::execution::summary_lines;
use crate::wiring::refusal::{check_lines, notes};

/// The most undecided connections that a refusal names.
const MAX_NAMED: usize = 5;

/// Plans the command and writes it, or only checks it in a dry run.
pub(super) fn run(
    global: &GlobalArgs,
    command: &Command,
    dry_run: Option<DryRun>,
    outcome: &mut Outcome,
) -> Result<Exit, CommandError> {
    let session = Session::open_for_change(&global.workspace(), "review", dry_run)?;
    let step = command.step();
    let (mut result, wait) = request::plan(&session, command)?;
    if let Some((namespace, step)) = step {
        if result.is_refused() {
            refuse(&result, outcome);
            return Ok(Exit::Negative);
        }
        outcome.lines.extend(result.summary.iter().map(|line| Tone::Plain.line(line)));
        global.reporter.send(notes(&result).into_iter().chain(result.plan.effects.iter().cloned()));
        add_offers(namespace, &mut result);
        outcome.wait = wait;
        if step == NamespaceStep::Protect && result.plan.objects().any(has_time_limit) {
            let text = "This starts a trial. Unless you confirm it, monitor mode returns.";
            outcome.lines.insert(0, Tone::Plain.line(text));
        }
    }
    let mut plan = result.plan;
    outcome.objects = plan.objects().cloned().collect();
    outcome.widened.clone_from(&plan.widened);
    if dry_run.is_some() {
        let mut planned = command.clone();
        planned.results.clone_from(&outcome.objects);
        outcome.lines.extend(planned.changed_rules(|key| Some(&session.find(key)?.object)));
    } else if !matches!(step, Some((_, NamespaceStep::Suspend))) {
        job::require_shown(&session, command, &plan)?;
    }
    let exit = match step {
        Some((namespace, _)) => {
            plan.remove_details();
            let exit = session.write_plan(&mut plan)?;
            let lines = summary_lines(&session, namespace, &plan);
            outcome.lines.splice(0..0, lines.into_iter().map(|line| Tone::Strong.line(line)));
            exit
        }
        None => session.write_plan(&mut plan)?,
    };
    if session.has_written() {
        outcome.status = Status::Stored;
    }
    // A suspension that leaves some policies in force is still offered for the others.
    if dry_run.is_some() && !outcome.objects.is_empty() {
        outcome.status = Status::Done;
    }
    global.reporter.send(plan.follow_ups);
    Ok(session.await_agent_quietly(exit)?.0)
}

/// Says what stands in the way. Failed checks can only be accepted once all is decided.
fn refuse(result: &NamespacePlan, outcome: &mut Outcome) {
    let undecided = &result.undecided;
    if undecided.is_empty() && result.plan.operations.is_empty() {
        outcome.failed_checks.extend(result.plan.failed_checks().map(|(_, check)| check.name));
    } else {
        let count = pluralize(undecided.len(), "connection");
        outcome.lines.push(Tone::Bad.line(format!("Decide on {count} first:")));
    }
    let named = undecided
        .iter()
        .take(MAX_NAMED)
        .map(|connection| Tone::Plain.line(format!("  {connection}: {}", connection.evidence())));
    let checks = check_lines(result).into_iter().map(heading_or_text);
    outcome.lines.extend(named.chain(checks));
}

fn heading_or_text(line: String) -> Line {
    if line.starts_with(' ') { Tone::Plain.line(line) } else { Tone::Warning.line(line) }
}

/// Adds what the command of the step would ask about.
fn add_offers(namespace: &str, result: &mut NamespacePlan) {
    let offer = |text: String, flag: &str| -> UserMessage {
        let command = Subcommand::Promote.with([&format!("namespace/{namespace}"), flag]);
        Level::Note.message(text).with_hint(advice!["to change that, run ", command])
    };
    let plan = &mut result.plan;
    if !result.unnamed_servers.is_empty() {
        let names = result.unnamed_servers.iter().map(|unnamed| qualified_name(&unnamed.workload));
        let text = format!("outside servers of {} are known only by address", list_some(names, 5));
        plan.notes.push(offer(text, "--dns-proxy"));
    }
}

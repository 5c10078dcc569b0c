//! Changes the store. A command runs the code of the command line, with its output captured.

use std::sync::Arc;

use clap::FromArgMatches as _;
use netenf_analysis::preflight::{Check, CheckResult};
use netenf_store::{StoreError, Verb};
use netenf_tui::{Command, Job, Line, Outcome, Status, Tone, WritePlan};

use super::store;
use crate::args::{GlobalArgs, ReviewedChange};
use crate::commands::{self, Context};
use crate::error::{CommandError, Exit};
use crate::output::{self, print};
use crate::wiring::session::Session;

pub(super) fn run(context: Context<'_>, job: &Job) -> Outcome {
    match job {
        Job::Write(plan) => outcome(context.global, ReviewedChange::default(), |global| {
            write(global, plan)?.await_agent(global, Exit::Done)
        }),
        Job::Run(command) => run_command(context, command, None),
    }
}

/// On a cluster, the dry run also shows whether the API server permits the change.
pub(super) fn dry_run(context: Context<'_>, command: &Command) -> Outcome {
    let flag = if context.global.cluster.is_some() { "--dry-run=server" } else { "--dry-run" };
    run_command(context, command, Some(flag))
}

/// Writes decisions, unless the result would differ from the diff that the user confirmed.
pub(super) fn write(global: &GlobalArgs, plan: &WritePlan) -> Result<Session, CommandError> {
    let session = Session::open_for_change(global, "review", None)?;
    let (mut changes, mut records, mut lines) = (Vec::new(), Vec::new(), String::new());
    for write in &plan.writes {
        let key = write.before.key();
        let conflict = || StoreError::Changed { location: format!("the {key}") };
        let stored = session.listing().find(&key).ok_or_else(conflict)?;
        let object = write.apply_to(&stored.object).ok_or_else(conflict)?;
        if object != stored.object {
            records.extend(commands::allow::unrecorded(&session, &stored.object, &object)?);
            records.push(Session::history_record(Verb::Review, &object, write.summary()));
            changes.push(stored.replace(object));
        }
        lines += &format!("{} reviewed\n", output::object_name(&key, global.is_all_namespaces()));
    }
    session.write(changes, records)?;
    print(&lines)?;
    Ok(session)
}

/// A message of the command line, in the tone of its first word.
pub(super) fn message_line(text: &str) -> Line {
    match text.split_once(": ") {
        Some(("error", _)) => Tone::Bad.line(text),
        Some(("warning", _)) => Tone::Warning.line(text),
        _ => Tone::Plain.line(text),
    }
}

fn run_command(context: Context<'_>, command: &Command, flag: Option<&str>) -> Outcome {
    let arguments = command.arguments().into_iter().chain(flag.map(str::to_owned));
    let change = ReviewedChange::new(command.objects.clone(), command.results.clone());
    outcome(&store::in_namespace(context.global, command.namespace()), change, |global| {
        let verb = (context.program)()
            .no_binary_name(true)
            .try_get_matches_from(arguments)
            .and_then(|matches| commands::Command::from_arg_matches(&matches))
            .map_err(|error| CommandError::usage("the command is not valid").with_cause(error))?;
        verb.run(Context { global, ..context })
    })
}

fn outcome(
    global: &GlobalArgs,
    change: ReviewedChange,
    run: impl FnOnce(&GlobalArgs) -> Result<Exit, CommandError>,
) -> Outcome {
    let change = Arc::new(change);
    let global = GlobalArgs { review: Some(Arc::clone(&change)), ..global.clone() };
    let (exit, printed) = output::capture(|| run(&global).inspect_err(output::report_error));
    let results = std::mem::take(&mut *change.results());
    let status = match exit {
        Ok(Exit::Done) => Status::Done,
        Ok(_) | Err(_) if results.is_stored => Status::Stored,
        Ok(_) | Err(_) => Status::Failed,
    };
    let mut lines: Vec<Line> =
        printed.messages.iter().flat_map(|text| text.lines()).map(message_line).collect();
    for (key, checks) in &results.preflight {
        lines.push(Tone::Strong.line(format!("Preflight of {}/{}", key.namespace, key.name)));
        lines.extend(checks.iter().flat_map(check_lines));
    }
    lines.extend(printed.data.lines().map(|line| Tone::Plain.line(line)));
    let checks = results.preflight.iter().flat_map(|(_, checks)| checks);
    let failed = checks.filter(|check| check.result == CheckResult::Fail);
    let failed_checks = failed.map(|check| check.name.to_string()).collect();
    Outcome { status, lines, failed_checks, objects: results.objects }
}

fn check_lines(check: &Check) -> impl Iterator<Item = Line> {
    let (result, tone) = match check.result {
        CheckResult::Fail => ("FAIL", Tone::Bad),
        CheckResult::Pass => ("pass", Tone::Good),
        CheckResult::Warn => ("warn", Tone::Accent),
        CheckResult::Accepted => ("accepted", Tone::Accent),
    };
    let details = check.details.iter().map(|detail| Tone::Plain.line(format!("  - {detail}")));
    [tone.line(format!("{result:<8} {:<9} {}", check.name, check.message))]
        .into_iter()
        .chain(details)
}

//! Changes the store. A command runs the code of the command line, with its output captured.

use clap::FromArgMatches as _;
use netenf_store::{StoreError, Verb};
use netenf_tui::{Command, Job, Line, Outcome, Tone, WritePlan};
use serde::Deserialize;

use super::store;
use crate::args::GlobalArgs;
use crate::commands::{self, Context};
use crate::error::{CommandError, Exit};
use crate::output::{self, print};
use crate::wiring::session::Session;

/// The output of `promote --protect -o json`.
#[derive(Deserialize)]
struct Preflight {
    items: Vec<CheckedObject>,
}

#[derive(Deserialize)]
struct CheckedObject {
    namespace: String,
    name: String,
    preflight: Vec<Check>,
}

#[derive(Deserialize)]
struct Check {
    item: String,
    result: String,
    message: String,
    details: Vec<String>,
}

pub(super) fn run(context: Context<'_>, job: &Job) -> Outcome {
    outcome(|| match job {
        Job::Write(plan) => write(context.global, plan).map(|()| Exit::Done),
        Job::Run(command) => run_command(context, command, None),
    })
}

/// On a cluster, the dry run also shows whether the API server permits the change.
pub(super) fn dry_run(context: Context<'_>, command: &Command) -> Outcome {
    let flag = if context.global.cluster.is_some() { "--dry-run=server" } else { "--dry-run" };
    outcome(|| run_command(context, command, Some(flag)))
}

/// Writes decisions, unless the result would differ from the diff that the user confirmed.
pub(super) fn write(global: &GlobalArgs, plan: &WritePlan) -> Result<(), CommandError> {
    let reviewed = plan.writes.iter().map(|write| write.before.clone()).collect();
    let session =
        Session::open_for_change(&GlobalArgs { reviewed, ..global.clone() }, "review", None)?;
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
    print(&lines)
}

/// A message of the command line, in the tone of its first word.
pub(super) fn message_line(text: &str) -> Line {
    match text.split_once(": ") {
        Some(("error", _)) => Tone::Bad.line(text),
        Some(("warning", _)) => Tone::Warning.line(text),
        _ => Tone::Plain.line(text),
    }
}

fn run_command(
    context: Context<'_>,
    command: &Command,
    flag: Option<&str>,
) -> Result<Exit, CommandError> {
    let mut arguments = command.arguments();
    let format = command.protects().then_some("--output=json");
    arguments.extend(flag.into_iter().chain(format).map(str::to_owned));
    let verb = (context.program)()
        .no_binary_name(true)
        .try_get_matches_from(arguments)
        .and_then(|matches| commands::Command::from_arg_matches(&matches))
        .map_err(|error| CommandError::usage("the command is not valid").with_cause(error))?;
    let mut global = store::in_namespace(context.global, command.namespace());
    global.reviewed.clone_from(&command.objects);
    verb.run(Context { global: &global, ..context })
}

fn outcome(run: impl FnOnce() -> Result<Exit, CommandError>) -> Outcome {
    let (exit, printed) = output::capture(|| run().inspect_err(output::report_error));
    let mut outcome = Outcome { is_success: matches!(exit, Ok(Exit::Done)), ..Outcome::default() };
    outcome.lines.extend(printed.messages.iter().flat_map(|text| text.lines()).map(message_line));
    match serde_json::from_str::<Preflight>(&printed.data) {
        Ok(preflight) => preflight.add_to(&mut outcome),
        Err(_) => outcome.lines.extend(printed.data.lines().map(|line| Tone::Plain.line(line))),
    }
    outcome
}

// === impl Preflight ===

impl Preflight {
    fn add_to(self, outcome: &mut Outcome) {
        for CheckedObject { namespace, name, preflight } in self.items {
            outcome.lines.push(Tone::Strong.line(format!("Preflight of {namespace}/{name}")));
            outcome.lines.extend(preflight.iter().flat_map(Check::lines));
            let failed = preflight.into_iter().filter(|check| check.result == "fail");
            outcome.failed_checks.extend(failed.map(|check| check.item));
        }
        outcome.failed_checks.sort();
        outcome.failed_checks.dedup();
        // The hints name flags, and the review asks for the checks instead.
        if !outcome.failed_checks.is_empty() {
            outcome.lines.retain(|line| !line.text().starts_with("hint: "));
        }
    }
}

// === impl Check ===

impl Check {
    fn lines(&self) -> impl Iterator<Item = Line> {
        let (result, tone) = match self.result.as_str() {
            "fail" => ("FAIL", Tone::Bad),
            "pass" => ("pass", Tone::Good),
            other => (other, Tone::Accent),
        };
        let details = self.details.iter().map(|detail| Tone::Plain.line(format!("  - {detail}")));
        [tone.line(format!("{result:<8} {:<9} {}", self.item, self.message))]
            .into_iter()
            .chain(details)
    }
}

//! `confirm` for several namespaces, which wait for late flows at the same time.

use std::time::{Duration, Instant};

use netenf_workspace::Session;
use netenf_workspace::step::{self, NamespaceSet, Outcomes};

use super::{Args, waiting_message};
use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output;
use crate::wiring::StateArgs;
use crate::wiring::namespace_report::print_checks;
use crate::wiring::several_namespaces::{self as several, OutcomeWriter, SeveralNamespaces};

/// The namespaces that wait for late flows, each with its seconds.
type Waiting = Vec<(i64, String)>;

/// Runs the command.
pub(super) fn run(
    global: &GlobalArgs,
    args: &Args,
    set: &NamespaceSet,
) -> Result<Exit, CommandError> {
    if args.output_dir.folder.is_some() {
        return Err(CommandError::usage("--output-dir is for one namespace at a time")
            .with_hint("repeat the command for each namespace/NAME"));
    }
    let global = &SeveralNamespaces::global(global)?;
    let mut writer = OutcomeWriter::default();
    let wait = if args.dry_run.mode.is_some() { Some(0) } else { args.wait };
    let (mut outcomes, mut waiting, started) = confirm(global, args, set, wait, &mut writer)?;
    global.reporter.send(waiting.iter().max().map(|(seconds, _)| waiting_message(*seconds)));

    // A trial that ends soon gets a shorter wait, which must not shorten that of the others.
    let deadline = |seconds: i64| started + Duration::from_secs(seconds.unsigned_abs());
    while let Some((seconds, _)) = waiting.iter().min() {
        std::thread::sleep(deadline(*seconds).saturating_duration_since(Instant::now()));
        let due = waiting.extract_if(.., |(seconds, _)| deadline(*seconds) <= Instant::now());
        let due = NamespaceSet::named(due.map(|(_, name)| name));
        outcomes.extend(confirm(global, args, &due, Some(0), &mut writer)?.0);
    }

    let merged = several::merge(&outcomes);
    several::undecided(&merged, &StateArgs::default()).print()?;
    print_checks(&merged)?;
    several::print_lines(&outcomes, "not ready", args.dry_run)?;
    if merged.is_refused() {
        output::report(
            "hint: follow the steps above, and repeat the command before the trial ends",
        );
    }
    writer.finish(&outcomes)
}

/// Confirms the namespaces that need not wait. Also returns the others, and when their wait began.
fn confirm(
    global: &GlobalArgs,
    args: &Args,
    set: &NamespaceSet,
    wait: Option<i64>,
    writer: &mut OutcomeWriter,
) -> Result<(Outcomes, Waiting, Instant), CommandError> {
    let session = Session::open_for_change(&global.workspace(), "confirm", args.dry_run.mode)?;
    let confirmations = step::confirm_each(&session, set, wait)?;
    let started = Instant::now();

    let mut outcomes = Outcomes::new();
    let mut waiting = Waiting::new();
    for (name, result) in confirmations {
        session.report(result.iter().flat_map(|confirmation| confirmation.doubts.iter().cloned()));
        match result {
            Ok(confirmation) if confirmation.wait > 0 => waiting.push((confirmation.wait, name)),
            result => outcomes.extend([(name, result.map(|confirmation| confirmation.outcome))]),
        }
    }
    writer.write(&session, &mut outcomes)?;
    Ok((outcomes, waiting, started))
}

//! `confirm`: keeps protect mode after `promote --protect --revert-after`.

use std::time::Duration;

use netenf_client::Connection;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::{Resource, end_of_trial};
use netenf_proposals::text::{Subcommand, format_duration};
use netenf_workflow::{LOADING_TIME, Level, Plan};

use crate::args::{DryRunArgs, GlobalArgs, OutputDir};
use crate::clock;
use crate::error::{CommandError, Exit};
use crate::wiring::StateArgs;
use crate::wiring::connections::Undecided;
use crate::wiring::denial_reports::DenialReports;
use crate::wiring::namespace_report::print_checks;
use crate::wiring::namespace_selection::NamespaceSelection;
use crate::wiring::selection::Selection;
use crate::wiring::session::Session;

/// The seconds that are left for reading and writing after the wait.
const TIME_TO_CONFIRM: i64 = 30;

/// The seconds in which a drop reaches the status of its policy.
const LATE_FLOWS: i64 = 60;

/// End the trial of protect mode, and keep the policies in force
///
/// After promote --protect --revert-after TIME, the agent returns the policy to monitor mode unless
/// you confirm it in time. It also does so if you can no longer reach the cluster.
///
/// For namespace/NAME it waits for late flows, and refuses while the trial has blocked a connection
/// that nobody has decided, while a node sends no flows, or if a policy is in monitor mode.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Show what the trial of a namespace has blocked, and keep its policies
  kubectl netenf confirm namespace/shop

  # Keep the policies of a workload in protect mode
  kubectl netenf confirm deployment/web -n shop

  # Keep only its egress policy
  kubectl netenf confirm deployment/web --direction egress -n shop

  # Show which policies of a namespace wait for a confirmation
  kubectl netenf confirm --all -n shop --dry-run")]
pub(crate) struct Args {
    #[command(flatten)]
    selection: Selection,
    #[command(flatten)]
    namespaces: NamespaceSelection,
    /// Confirm all policies of the namespace that have a time limit
    #[arg(long, conflicts_with = "names")]
    all: bool,
    /// Time that namespace/NAME waits for late reports of blocked connections, instead of a minute
    #[arg(long, value_name = "TIME",  value_parser = clock::parse_seconds)]
    wait: Option<i64>,
    #[command(flatten)]
    pub(super) output_dir: OutputDir,
    #[command(flatten)]
    dry_run: DryRunArgs,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    if let Some(name) = args.selection.namespace()? {
        return confirm_namespace(&global.in_namespace(name).with_store()?, args, name);
    }
    let global = &args.namespaces.with_store(global)?;
    let session = Session::open_for_change(global, "confirm", args.dry_run.mode)?;
    session.require_applied()?;
    let mut found =
        args.selection.find_for_change(&session, global, args.all || args.namespaces.is_given())?;
    if args.namespaces.is_given() {
        args.namespaces.retain(&mut found, &session.index(&StateArgs::default(), global)?)?;
    }
    global.reporter.send(DenialReports::read(global).warnings());
    session.execute(global, netenf_workflow::confirm(&session, &found)?)
}

fn confirm_namespace(
    global: &GlobalArgs,
    args: &Args,
    namespace: &str,
) -> Result<Exit, CommandError> {
    let reports = DenialReports::read(global);
    global.reporter.send(reports.warnings());
    let (mut session, mut plan) = check_trial(global, args, namespace)?;
    let wait = time_to_wait(global, &session, namespace, args.wait);
    let is_written = !plan.operations.is_empty() && args.dry_run.mode.is_none();
    if is_written && reports.are_missing() {
        // No report of a blocked connection can arrive, so there is nothing to wait for.
        return session.execute_for_namespace(namespace, plan);
    }
    if is_written && wait <= 0 && args.wait != Some(0) {
        let text = "the trial ends too soon to wait for late flows";
        let command = Subcommand::Violations.with(["--watch"]).in_namespace(namespace);
        plan.warnings.push(Level::Warning.message(text).with_hint(advice![command, " shows them"]));
    }
    if is_written && wait > 0 {
        let text = format!(
            "no undecided connection was blocked so far; waiting {} for late flows",
            format_duration(wait)
        );
        global.reporter.send([Level::Info.message(text)]);
        drop(session);
        std::thread::sleep(Duration::from_secs(wait.unsigned_abs()));
        global.reporter.send(
            DenialReports::read(global).warnings().filter(|_| reports.warnings().next().is_none()),
        );
        (session, plan) = check_trial(global, args, namespace)?;
    }
    session.execute_for_namespace(namespace, plan)
}

/// The `wanted` seconds, or fewer if the trial would end meanwhile.
fn time_to_wait(
    global: &GlobalArgs,
    session: &Session,
    namespace: &str,
    wanted: Option<i64>,
) -> i64 {
    let objects = session.listing().objects.iter().map(|stored| &stored.object);
    let own = objects.filter(|object| object.key().namespace == namespace);
    let now = global.cluster.as_ref().map_or_else(clock::now, Connection::server_time);
    // Drops count only once the network has had time to load the new rules.
    let loaded = own
        .clone()
        .flat_map(Resource::evidence)
        .filter_map(|rule| rule.effective_at.as_ref())
        .max();
    let loading = loaded
        .map_or(0, |time| time.0.as_second() - now.as_second())
        .clamp(0, LOADING_TIME.as_secs());
    let wanted = wanted.unwrap_or(LATE_FLOWS + loading);
    let left = own.filter_map(end_of_trial).map(|end| end.as_second() - now.as_second()).min();
    left.map_or(wanted, |left| wanted.min(left - TIME_TO_CONFIRM))
}

/// The confirmation, if nothing stands in its way. Otherwise that is printed.
fn check_trial(
    global: &GlobalArgs,
    args: &Args,
    namespace: &str,
) -> Result<(Session, Plan), CommandError> {
    let (session, state) =
        (Session::open_for_change(global, "confirm", args.dry_run.mode)?, &StateArgs::default());
    session.require_applied()?;
    session.include_whole_namespace();
    let traffic = session.expected_traffic(state, global)?;
    let result = netenf_workflow::confirm_namespace(&session, namespace, &traffic)?;
    if result.undecided.is_empty() && !result.plan.has_errors() {
        return Ok((session, result.plan));
    }
    Undecided { connections: &result.undecided, namespace, state, is_release: false }.print()?;
    print_checks(&result)?;
    Err(CommandError::negative(format!("nothing was confirmed in namespace {namespace}"))
        .with_hint("follow the steps above, and repeat the command before the trial ends"))
}

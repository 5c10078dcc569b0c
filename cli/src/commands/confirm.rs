//! `confirm`: keeps protect mode after `promote --protect --revert-after`.

use std::time::Duration;

use netenf_proposals::text::{Subcommand, format_duration};
use netenf_workflow::{Level, UserMessage};
use netenf_workspace::Session;
use netenf_workspace::denial_reports::DenialReports;
use netenf_workspace::step::{self, Confirmation};

use crate::args::{DryRunArgs, GlobalArgs, OutputDir};
use crate::clock;
use crate::error::{CommandError, Exit};
use crate::wiring::StateArgs;
use crate::wiring::connections::Undecided;
use crate::wiring::execution::Execute as _;
use crate::wiring::namespace_report::print_checks;
use crate::wiring::namespace_selection::NamespaceSelection;
use crate::wiring::selection::{Selection, allow_namespaces, describe_namespaces};

mod several;

/// End the trial of protect mode, and keep the policies in force
///
/// After promote --protect --revert-after TIME, the agent returns the policy to monitor mode unless
/// you confirm it in time. It also does so if you can no longer reach the cluster.
///
/// For namespace/NAME it waits for late flows, and refuses while the trial has blocked a connection
/// that nobody has decided, while the source or a node delivers nothing, or if a policy is in monitor mode.
///
/// Several namespace/NAME, namespaces -l SELECTOR and namespaces -A do that for each namespace. They
/// wait together, and a namespace that is not ready holds back no other.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Show what the trial of a namespace has blocked, and keep its policies
  kubectl netenf confirm namespace/shop

  # The same for each namespace with a label
  kubectl netenf confirm namespaces -l tier=app

  # Keep the policies of a workload in protect mode
  kubectl netenf confirm deployment/web -n shop

  # Keep only its egress policy
  kubectl netenf confirm deployment/web --direction egress -n shop

  # Show which policies of a namespace wait for a confirmation
  kubectl netenf confirm --all -n shop --dry-run")]
#[command(mut_arg("names", describe_namespaces), mut_arg("selector", allow_namespaces))]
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
    if let Some(namespaces) = args.selection.several_whole_namespaces(global)? {
        return several::run(global, args, &namespaces.set);
    }
    args.namespaces.advise_whole_namespaces(global, Subcommand::Confirm);
    if let Some(name) = args.selection.namespace()? {
        return confirm_namespace(&global.in_namespace(name).with_store()?, args, name);
    }
    let global = &args.namespaces.with_store(global)?;
    let session = Session::open_for_change(&global.workspace(), "confirm", args.dry_run.mode)?;
    session.require_applied()?;
    let mut found =
        args.selection.find_for_change(&session, global, args.all || args.namespaces.is_given())?;
    if args.namespaces.is_given() {
        args.namespaces.retain(&mut found, &session.index(&StateArgs::default())?)?;
    }
    global.reporter.send(DenialReports::read(&global.workspace()).warnings());
    session.execute(netenf_workflow::confirm(&session, &found)?)
}

fn confirm_namespace(
    global: &GlobalArgs,
    args: &Args,
    namespace: &str,
) -> Result<Exit, CommandError> {
    let wait = if args.dry_run.mode.is_some() { Some(0) } else { args.wait };
    let (session, first) = check_trial(global, args, namespace, wait, &[])?;
    if first.wait == 0 {
        return session.execute_for_namespace(namespace, first.outcome.plan);
    }

    session.report([waiting_message(first.wait)]);
    drop(session);
    std::thread::sleep(Duration::from_secs(first.wait.unsigned_abs()));

    let (session, last) = check_trial(global, args, namespace, Some(0), &first.doubts)?;
    session.execute_for_namespace(namespace, last.outcome.plan)
}

fn waiting_message(seconds: i64) -> UserMessage {
    let time = format_duration(seconds);
    let text = format!("no undecided connection was blocked so far; waiting {time} for late flows");
    Level::Info.message(text)
}

/// The confirmation, if nothing stands in its way. Otherwise that is printed.
fn check_trial(
    global: &GlobalArgs,
    args: &Args,
    namespace: &str,
    wait: Option<i64>,
    reported: &[UserMessage],
) -> Result<(Session, Confirmation), CommandError> {
    let session = Session::open_for_change(&global.workspace(), "confirm", args.dry_run.mode)?;
    let confirmation = step::confirm(&session, namespace, wait)?;
    if reported.is_empty() {
        session.report(confirmation.doubts.iter().cloned());
    }

    let outcome = &confirmation.outcome;
    if !outcome.is_refused() {
        return Ok((session, confirmation));
    }
    let state = &StateArgs::default();
    let connections = &outcome.undecided;
    Undecided { connections, namespace: Some(namespace), state, is_release: false }.print()?;
    print_checks(outcome)?;
    Err(CommandError::negative(format!("nothing was confirmed in namespace {namespace}"))
        .with_hint("follow the steps above, and repeat the command before the trial ends"))
}

//! `confirm`: keeps protect mode after `promote --protect --revert-after`.

use crate::args::{DryRunArgs, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::wiring::StateArgs;
use crate::wiring::namespace_selection::NamespaceSelection;
use crate::wiring::selection::Selection;
use crate::wiring::session::Session;

/// Keep a policy in protect mode that would return to monitor mode
///
/// After promote --protect --revert-after TIME, the agent returns the policy to monitor mode unless
/// you confirm it in time. It also does so if you can no longer reach the cluster.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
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
    #[command(flatten)]
    dry_run: DryRunArgs,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let global = &args.namespaces.with_store(global)?;
    let session = Session::open_for_change(global, "confirm", args.dry_run.mode)?;
    let mut found =
        args.selection.find_for_change(&session, global, args.all || args.namespaces.is_given())?;
    if args.namespaces.is_given() {
        args.namespaces.retain(&mut found, &session.index(&StateArgs::default(), global)?)?;
    }
    session.execute(global, netenf_workflow::confirm(&session, &found)?)
}

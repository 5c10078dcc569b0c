//! `demote`: returns policies to monitor mode, or turns them into proposals again.

use clap::ValueEnum;
use netenf_proposals::lifecycle::DemotionTarget;

use crate::args::{DryRunArgs, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::wiring::selection::Selection;
use crate::wiring::session::Session;

/// Take a policy one step back: from protect to monitor, or from monitor to a proposal
///
/// A policy in monitor mode blocks nothing and still reports violations. A policy that becomes a
/// proposal again keeps its evidence, and learning continues.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Stop blocking, and continue to report violations
  kubectl netenf demote deployment/web -n shop --dir policies

  # Turn the policies of a workload into proposals again
  kubectl netenf demote deployment/web --to proposal -n shop --dir policies

  # Show what would change for all policies of a namespace
  kubectl netenf demote --all -n shop --dir policies --dry-run")]
pub(crate) struct Args {
    #[command(flatten)]
    selection: Selection,
    /// Demote all policies of the namespace
    #[arg(long, conflicts_with = "names")]
    all: bool,
    /// State to return to; one step back by default
    #[arg(long, value_enum, value_name = "STATE")]
    to: Option<Target>,
    #[command(flatten)]
    dry_run: DryRunArgs,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Target {
    /// Report violations without denying them
    Monitor,
    /// Turn the policy into a proposal, and learn again
    Proposal,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let global = &global.with_store()?;
    let session = Session::open_for_change(global, "demote", args.dry_run.mode)?;
    let found = args.selection.find_for_change(&session, global, args.all)?;
    let target = args.to.map(|target| match target {
        Target::Monitor => DemotionTarget::Monitor,
        Target::Proposal => DemotionTarget::Proposal,
    });
    let plan = netenf_workflow::demote(&session, &found, target)?;
    session.await_agent(global, session.execute(global, plan)?)
}

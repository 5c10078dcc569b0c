//! `prune`: removes rules that are no longer used.

use netenf_analysis::preflight::CheckName;
use netenf_workflow::{PruneRequest, StoreView as _};
use netenf_workspace::Session;

use super::promote::{accept_parser, preflight_summary, require_agent};
use crate::args::{DryRunArgs, GlobalArgs};
use crate::clock;
use crate::error::{CommandError, Exit};
use crate::output::{self, escaped, print};
use crate::wiring::StateArgs;
use crate::wiring::execution::Execute as _;
use crate::wiring::namespace_selection::NamespaceSelection;
use crate::wiring::selection::Selection;

/// Remove rules that are unused, or whose peer no longer exists
///
/// A connection loses its rules in the client's and in the server's policy, even if you select only
/// one of them. Only time in which traffic was recorded counts.
///
/// Rules stay if they are declared in a manifest, for DNS or other infrastructure, written by a
/// person, or for a job that may run less often. The changes are printed as a diff, and nothing is
/// changed if they make a check of the preflight fail.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Show what would be removed in a namespace
  kubectl netenf prune --all -n shop --dir policies --cluster-state state.yaml --dry-run

  # Remove the rules of a workload that were not used for 90 days
  kubectl netenf prune deployment/web -n shop --unused-for 90d --dir policies -f state.yaml

  # Remove the unused rules of all namespaces
  kubectl netenf prune --all -A --dir policies --cluster-state state.yaml")]
#[command(mut_args = StateArgs::with_short_flag)]
pub(crate) struct Args {
    #[command(flatten)]
    selection: Selection,
    #[command(flatten)]
    namespaces: NamespaceSelection,
    /// Prune all proposals and policies of the namespace
    #[arg(long, conflicts_with = "names")]
    all: bool,
    /// Recorded time without a connection after which a rule is unused
    #[arg(long, value_name = "TIME", default_value = "30d", value_parser = clock::parse_unused_for)]
    unused_for: i64,
    /// Let the agent restore the rules of protecting policies after this time, unless you run confirm
    #[arg(long, value_name = "TIME", value_parser = clock::parse_seconds)]
    revert_after: Option<i64>,
    /// Preflight checks to accept if they fail, as for promote
    #[arg(long, value_name = "CHECK", value_delimiter = ',', value_parser = accept_parser())]
    accept: Vec<CheckName>,
    #[command(flatten)]
    state: StateArgs,
    #[command(flatten)]
    dry_run: DryRunArgs,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let global = &args.namespaces.with_store(global)?;
    require_agent(global, args.revert_after)?;
    let mut session = Session::open_for_change(&global.workspace(), "prune", args.dry_run.mode)?;
    let effect = "the first day after a use does not count as unused";
    session.ask_for_counts(std::time::Duration::from_secs(30), effect);
    let mut found =
        args.selection.find_for_change(&session, global, args.all || args.namespaces.is_given())?;
    let traffic = session.expected_traffic(&args.state)?;
    args.namespaces.retain(&mut found, &traffic.index)?;
    let request = PruneRequest {
        unused_for: args.unused_for,
        revert_after: args.revert_after,
        accept: args.accept.clone(),
    };
    let (mut plan, forgotten) = netenf_workflow::prune(&session, &found, &request, traffic)?;
    global.reporter.send(std::mem::take(&mut plan.notes));
    for after in plan.objects() {
        let Some(before) = session.find(&after.key()) else { continue };
        print(&escaped(&output::spec_difference(&before.object, after)?))?;
    }
    print(&preflight_summary::text(&plan.checks, ""))?;
    plan.follow_ups.extend(plan.failures_by_cause());
    let exit = session.execute(plan)?;
    if !forgotten.is_empty() {
        session.rewrite_state(&forgotten)?;
    }
    session.await_agent(exit)
}

//! `prune`: removes rules that are no longer used.

use std::collections::BTreeSet;

use netenf_analysis::preflight::CheckName;
use netenf_proposals::advice;
use netenf_proposals::text::Subcommand;
use netenf_workflow::{NamespacePlan, PruneRequest, StoreView as _};
use netenf_workspace::{Session, step};

use super::promote::require_agent;
use crate::args::{DryRunArgs, GlobalArgs};
use crate::clock;
use crate::error::{CommandError, Exit};
use crate::output::{self, escaped, print, report_advice};
use crate::wiring::StateArgs;
use crate::wiring::execution::Execute as _;
use crate::wiring::refusal::{self, accept_parser};
use crate::wiring::selection::{Selection, allow_namespaces, describe_namespaces};

/// Remove rules that are unused, or whose peer no longer exists
///
/// A connection loses its rules in the client's and in the server's policy, even if you select only
/// one of them. Only time in which traffic was recorded counts.
///
/// Rules stay if they are declared in a manifest, for DNS or other infrastructure, written by a
/// person, or for a job that may run less often. The changes are printed as a diff, and nothing is
/// changed if they make a check of the preflight fail.
///
/// On a cluster it starts a trial of ten minutes: the agent restores the rules unless you run confirm.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Show what would be removed in a namespace
  kubectl netenf prune --all -n shop --dir policies --cluster-state state.yaml --dry-run

  # Remove the rules of a workload that were not used for 90 days
  kubectl netenf prune deployment/web -n shop --unused-for 90d --dir policies -f state.yaml

  # Remove the unused rules of all namespaces
  kubectl netenf prune --all -A --dir policies --cluster-state state.yaml")]
#[command(mut_args = StateArgs::with_short_flag)]
#[command(mut_arg("names", describe_namespaces), mut_arg("selector", allow_namespaces))]
pub(crate) struct Args {
    #[command(flatten)]
    selection: Selection,
    /// Prune all proposals and policies of the namespace
    #[arg(long, conflicts_with = "names")]
    all: bool,
    /// Recorded time without a connection after which a rule is unused
    #[arg(long, value_name = "TIME", default_value = "35d", value_parser = clock::parse_unused_for)]
    unused_for: i64,
    /// Length of the trial on a cluster, instead of ten minutes; 0 skips it
    #[arg(long, value_name = "TIME", value_parser = clock::parse_trial)]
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
    let global = &args.selection.with_store(global)?;
    require_agent(global, args.revert_after)?;
    let mut session = Session::open_for_change(&global.workspace(), "prune", args.dry_run.mode)?;
    let effect = "the first day after a use does not count as unused";
    session.ask_for_counts(std::time::Duration::from_secs(30), effect);
    args.selection.require_some(args.all)?;
    let traffic = session.expected_traffic(&args.state)?;
    let found = args.selection.find_with_namespaces(&session, global, &traffic.index)?;

    let request = PruneRequest {
        unused_for: args.unused_for,
        revert_after: step::trial(&session, args.revert_after),
        accept: args.accept.clone(),
    };
    let (mut plan, forgotten) = netenf_workflow::prune(&session, &found, &request, traffic)?;
    global.reporter.send(std::mem::take(&mut plan.notes));
    let outcome = NamespacePlan::from(plan);
    let namespace = global.selected_namespace();
    refusal::require_ready([&outcome], namespace, &args.state, "nothing was pruned")?;

    let plan = outcome.plan;
    for after in plan.objects() {
        let Some(before) = session.find(&after.key()) else { continue };
        print(&escaped(&output::spec_difference(&before.object, after)?))?;
    }
    let changed: BTreeSet<_> = plan.objects().map(|object| object.key().namespace).collect();
    let exit = session.execute(plan)?;
    if !forgotten.is_empty() {
        session.rewrite_state(&forgotten)?;
    }

    let (exit, end_of_trial) = session.await_agent_quietly(exit)?;
    if let Some(time) = end_of_trial {
        let command = Subcommand::Confirm.with(["--all"]);
        let command = match &Vec::from_iter(changed)[..] {
            [only] => command.in_namespace(only),
            _ => command.in_all_namespaces(),
        };
        let trial = format!("the trial ends at {time}, and the rules return");
        report_advice(advice![trial, "; test your application, and then run ", command]);
    }
    Ok(exit)
}

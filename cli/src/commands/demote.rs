//! `demote`: returns policies to monitor mode, or turns them into proposals again.

use clap::ValueEnum;
use netenf_proposals::lifecycle::DemotionTarget;
use netenf_proposals::text::Subcommand;
use netenf_workflow::{Level, Plan};
use netenf_workspace::Session;
use netenf_workspace::{retry, step};

use crate::args::{DryRunArgs, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::output::{can_ask, pluralize};
use crate::wiring::StateArgs;
use crate::wiring::execution::Execute as _;
use crate::wiring::namespace_selection::NamespaceSelection;
use crate::wiring::selection::{Selection, allow_namespaces, describe_namespaces};

mod several;

/// Take a policy one step back: from protect to monitor, or from monitor to a proposal
///
/// A policy in monitor mode blocks nothing and still reports violations. A policy that becomes a
/// proposal again keeps its evidence, and learning continues.
///
/// It takes whole namespaces as namespace/NAME, namespaces -l SELECTOR or namespaces -A. While one of
/// their policies protects, they all go back only to monitor mode.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Stop blocking, and continue to report violations
  kubectl netenf demote deployment/web --to monitor -n shop --dir policies

  # Turn the policies of a workload into proposals again
  kubectl netenf demote deployment/web --to proposal -n shop --dir policies

  # Stop blocking in two namespaces
  kubectl netenf demote namespace/shop namespace/billing --to monitor

  # Show what would change for all policies of a namespace
  kubectl netenf demote --all --to monitor -n shop --dir policies --dry-run")]
#[command(mut_arg("names", describe_namespaces), mut_arg("selector", allow_namespaces))]
pub(crate) struct Args {
    #[command(flatten)]
    selection: Selection,
    #[command(flatten)]
    namespaces: NamespaceSelection,
    /// Demote all policies of the namespace
    #[arg(long, conflicts_with = "names")]
    all: bool,
    /// State to return to; one step back by default
    #[arg(long, value_enum, value_name = "STATE")]
    to: Option<Target>,
    /// Stop enforcing until promote --resume, without changing a spec, so that a sync from Git does not undo it
    #[arg(long, conflicts_with = "to")]
    suspend: bool,
    /// Do not ask on a terminal before a whole namespace becomes proposals
    #[arg(short, long)]
    yes: bool,
    #[command(flatten)]
    state: StateArgs,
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
    if let Some(namespaces) = args.selection.several_whole_namespaces(global)? {
        return several::run(global, args, &namespaces.set);
    }
    args.namespaces.advise_whole_namespaces(global, Subcommand::Demote);

    // A second step back would go further than the first.
    let Some(target) = args.to else { return demote(global, args, None) };
    let demote_to =
        |target| retry::on_new_traffic(&global.reporter, || demote(global, args, Some(target)));
    if target == Target::Proposal && needs_monitor_mode_first(global, args)? {
        let exit = demote_to(Target::Monitor)?;
        if exit != Exit::Done {
            return Ok(exit);
        }
    }
    demote_to(target)
}

fn needs_monitor_mode_first(global: &GlobalArgs, args: &Args) -> Result<bool, CommandError> {
    let is_whole = args.selection.namespace()?.is_some() || args.all || args.namespaces.is_given();
    if is_whole || args.dry_run.mode.is_some() {
        return Ok(false);
    }
    let global = &args.namespaces.with_store(global)?;
    if global.cluster.is_none() {
        return Ok(false);
    }
    let session = Session::open(&global.workspace())?;
    let found = args.selection.find_for_change(&session, global, false)?;
    Ok(step::needs_monitor_mode_first(&session, &found))
}

fn demote(global: &GlobalArgs, args: &Args, to: Option<Target>) -> Result<Exit, CommandError> {
    let namespace = args.selection.namespace()?;
    let named = namespace.map(|name| global.in_namespace(name));
    let global = &args.namespaces.with_store(named.as_ref().unwrap_or(global))?;
    let session = Session::open_for_change(&global.workspace(), "demote", args.dry_run.mode)?;
    let mut found =
        args.selection.find_for_change(&session, global, args.all || args.namespaces.is_given())?;
    let execute = |plan| match namespace {
        Some(name) => session.execute_for_namespace(name, plan),
        None => session.execute(plan),
    };
    let names_objects = args.state.has_files() || !args.state.other_flags().is_empty();
    let needs_objects = names_objects || args.namespaces.is_given();
    let index = needs_objects.then(|| session.index(&args.state)).transpose()?;
    if let Some(index) = &index {
        args.namespaces.retain(&mut found, index)?;
    }
    if args.suspend {
        let plan = step::suspend(&session, &found, index.as_ref())?;
        return Ok(session.await_agent_quietly(execute(plan)?)?.0);
    }

    let mut plan = step::demote(&session, &found, namespace, to.map(Target::into))?;
    if namespace.is_some() || args.all || args.namespaces.is_given() {
        let proposals = count_proposals(&plan);
        ask_about_proposals(&session, args, &mut plan, proposals)?;
    }
    let exit = execute(plan)?;
    step::report_side_effects(&session, &found, || {
        index.map_or_else(|| session.index(&args.state), Ok)
    });
    session.await_agent(exit)
}

fn count_proposals(plan: &Plan) -> usize {
    plan.objects().filter(|object| object.as_proposal().is_some()).count()
}

/// Asks on a terminal before the policies of whole namespaces become `proposals`. It shows the warnings
/// of `plan` first.
fn ask_about_proposals(
    session: &Session,
    args: &Args,
    plan: &mut Plan,
    proposals: usize,
) -> Result<(), CommandError> {
    if proposals == 0 || args.yes || !can_ask() {
        return Ok(());
    }
    plan.warnings.push(Level::Warning.message(
        "a proposal turns new traffic into rules; monitor mode (--to monitor) already blocks nothing",
    ));
    session.confirm(plan, &format!("turn policies back into {}", pluralize(proposals, "proposal")))
}

impl From<Target> for DemotionTarget {
    fn from(target: Target) -> Self {
        match target {
            Target::Monitor => Self::Monitor,
            Target::Proposal => Self::Proposal,
        }
    }
}

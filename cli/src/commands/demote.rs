//! `demote`: returns policies to monitor mode, or turns them into proposals again.

use std::collections::BTreeSet;

use clap::ValueEnum;
use netenf_proposals::lifecycle::DemotionTarget;
use netenf_proposals::text::Subcommand;
use netenf_workflow::{Level, Plan};
use netenf_workspace::step::{self, Outcomes};
use netenf_workspace::{Session, retry};

use crate::args::{DryRunArgs, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::output::{can_ask, pluralize};
use crate::wiring::StateArgs;
use crate::wiring::execution::Execute as _;
use crate::wiring::selection::{Selection, allow_namespaces, describe_namespaces};
use crate::wiring::steps::{Steps, is_ready};

/// Stop blocking: return policies to monitor mode
///
/// A policy in monitor mode blocks nothing and still reports violations. Repeating the command changes
/// nothing. Only --to proposal goes further: the policy becomes a proposal, keeps its evidence, and
/// learns new rules again.
///
/// It takes whole namespaces as namespace/NAME, namespaces -l SELECTOR or namespaces -A.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Stop blocking, and continue to report violations
  kubectl netenf demote deployment/web -n shop --dir policies

  # Turn the policies of a workload into proposals again
  kubectl netenf demote deployment/web --to proposal -n shop --dir policies

  # Stop blocking in two namespaces
  kubectl netenf demote namespace/shop namespace/billing

  # Show what would change for all policies of a namespace
  kubectl netenf demote --all -n shop --dir policies --dry-run")]
#[command(mut_arg("names", describe_namespaces), mut_arg("selector", allow_namespaces))]
pub(crate) struct Args {
    #[command(flatten)]
    selection: Selection,
    /// Demote all policies of the namespace
    #[arg(long, conflicts_with = "names")]
    all: bool,
    /// State to return to
    #[arg(long, value_enum, value_name = "STATE", default_value_t = Target::Monitor)]
    to: Target,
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
    let mut steps =
        Steps::new(global, Subcommand::Demote, (&args.selection, args.all), args.dry_run)?;
    steps.refuse_direction()?;
    let reporter = steps.global.reporter.clone();

    let mut to = args.to;
    if to == Target::Proposal && needs_monitor_mode_first(&steps, args)? {
        to = Target::Monitor;
    }
    let mut outcomes =
        retry::each_on_new_traffic(&reporter, |only| demote(&mut steps, args, only, to))?;
    if to != args.to && outcomes.values().all(is_ready) && steps.has_agent_acted() {
        outcomes =
            retry::each_on_new_traffic(&reporter, |only| demote(&mut steps, args, only, args.to))?;
    }
    steps.finish(outcomes, |namespace, _| {
        CommandError::negative(format!("nothing was demoted in namespace {namespace}"))
    })
}

fn needs_monitor_mode_first(steps: &Steps<'_>, args: &Args) -> Result<bool, CommandError> {
    let global = &steps.global;
    let is_whole = steps.namespaces.is_some() || args.all;
    if is_whole || args.dry_run.mode.is_some() || global.cluster.is_none() {
        return Ok(false);
    }
    let session = Session::open(&global.workspace())?;
    let found = args.selection.find_for_change(&session, global, false)?;
    Ok(step::needs_monitor_mode_first(&session, &found))
}

fn demote(
    steps: &mut Steps<'_>,
    args: &Args,
    only: Option<&BTreeSet<String>>,
    to: Target,
) -> Result<Outcomes, CommandError> {
    let (session, targets) = steps.open(only)?;
    let objects = session.given_index(&args.state)?;
    let namespaces =
        targets.with_policies(&session, || session.index_or_known(objects.as_ref()))?;
    let mut selected = targets.in_each(&namespaces);
    if args.suspend {
        let mut outcomes = step::suspend(&session, &selected, objects.as_ref());
        steps.write(&session, &targets, &mut outcomes)?;
        return Ok(outcomes);
    }

    let mut outcomes = step::demote(&session, &selected, to.into());
    if (targets.are_whole() || args.all) && !args.yes && can_ask() {
        ask_about_proposals(&session, &outcomes)?;
    }
    steps.write(&session, &targets, &mut outcomes)?;

    selected.retain(|target| outcomes[target.namespace].is_ok());
    let demoted: Vec<_> = selected.iter().flat_map(|target| target.stored(&session)).collect();
    step::report_side_effects(&session, &demoted, || {
        objects.map_or_else(|| session.index(&args.state), Ok)
    });
    Ok(outcomes)
}

/// Asks before the policies of whole namespaces become proposals.
fn ask_about_proposals(session: &Session, outcomes: &Outcomes) -> Result<(), CommandError> {
    let written = outcomes.values().flatten().flat_map(|outcome| outcome.plan.objects());
    let count = written.filter(|object| object.as_proposal().is_some()).count();
    if count == 0 {
        return Ok(());
    }

    let text = "a proposal turns new traffic into rules; monitor mode already blocks nothing";
    let mut plan = Plan { warnings: vec![Level::Note.message(text)], ..Plan::default() };
    session.confirm(&mut plan, &format!("turn policies back into {}", pluralize(count, "proposal")))
}

impl From<Target> for DemotionTarget {
    fn from(target: Target) -> Self {
        match target {
            Target::Monitor => Self::Monitor,
            Target::Proposal => Self::Proposal,
        }
    }
}

//! `confirm`: ends a trial, and keeps its policies in force.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use netenf_analysis::preflight::{CheckName, Requirements};
use netenf_proposals::text::{Subcommand, format_duration};
use netenf_workflow::Level;
use netenf_workspace::step::{self, Outcomes};

use crate::args::{DryRunArgs, GlobalArgs, OutputDir};
use crate::clock;
use crate::error::{CommandError, Exit};
use crate::wiring::StateArgs;
use crate::wiring::refusal::{self, accept_parser};
use crate::wiring::selection::{Selection, allow_namespaces, describe_namespaces};
use crate::wiring::steps::Steps;

/// The namespaces that wait for late flows, each with the end of its wait.
type Waiting = Vec<(Instant, String)>;

/// End the trial of protect mode, and keep the policies in force
///
/// On a cluster, promote --protect and prune start a trial. The agent undoes the change unless you
/// confirm it in time. It also does so if you can no longer reach the cluster.
///
/// The command waits for late flows. It refuses while the trial has blocked a connection that nobody
/// has decided, or while a blocked connection could go unseen. For namespace/NAME it also refuses if
/// a policy is in monitor mode.
///
/// Several namespaces wait together, and a namespace that is not ready holds back no other.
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
    /// Confirm all policies of the namespace that have a time limit
    #[arg(long, conflicts_with = "names")]
    all: bool,
    /// Time to wait for late reports of blocked connections, instead of a minute
    #[arg(long, value_name = "TIME",  value_parser = clock::parse_seconds)]
    wait: Option<i64>,
    /// Checks to accept if they fail, such as source
    #[arg(long, value_name = "CHECK", value_delimiter = ',', value_parser = accept_parser(), hide_possible_values = true)]
    accept: Vec<CheckName>,
    #[command(flatten)]
    pub(super) output_dir: OutputDir,
    #[command(flatten)]
    dry_run: DryRunArgs,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let mut steps =
        Steps::new(global, Subcommand::Confirm, (&args.selection, args.all), args.dry_run)?;
    steps.refuse_direction()?;
    steps.require_one_namespace(args.output_dir.folder.as_ref().map(|_| "--output-dir"))?;

    let wait = if args.dry_run.mode.is_some() { Some(0) } else { args.wait };
    let (mut outcomes, mut waiting) = confirm(&mut steps, args, None, wait)?;

    // A trial that ends soon gets a shorter wait, which must not shorten that of the others.
    while let Some((deadline, _)) = waiting.iter().min() {
        std::thread::sleep(deadline.saturating_duration_since(Instant::now()));
        let due = waiting.extract_if(.., |(deadline, _)| *deadline <= Instant::now());
        let due = due.map(|(_, name)| name).collect();
        outcomes.extend(confirm(&mut steps, args, Some(&due), Some(0))?.0);
    }

    let merged = refusal::merge(outcomes.values().flatten());
    refusal::report(&merged, steps.global.selected_namespace(), &StateArgs::default());
    steps.finish(outcomes, |namespace, outcome| {
        let obstacles = refusal::obstacles(outcome);
        CommandError::negative(format!(
            "nothing was confirmed in namespace {namespace}: {obstacles}"
        ))
        .with_hint("follow the steps above, and repeat the command before the trial ends")
    })
}

/// Confirms the targets that need not wait, and also returns the others.
fn confirm(
    steps: &mut Steps<'_>,
    args: &Args,
    only: Option<&BTreeSet<String>>,
    wait: Option<i64>,
) -> Result<(Outcomes, Waiting), CommandError> {
    let (session, targets) = steps.open(only)?;
    let requirements = Requirements { accept: args.accept.clone(), ..Requirements::default() };
    let confirmations = step::confirm(&session, &targets, &requirements, wait)?;
    let started = Instant::now();

    let longest = confirmations.values().flatten().map(|confirmation| confirmation.wait).max();
    let mut outcomes = Outcomes::new();
    let mut waiting = Waiting::new();
    for (name, result) in confirmations {
        match result {
            Ok(confirmation) if confirmation.wait > 0 => {
                let time = Duration::from_secs(confirmation.wait.unsigned_abs());
                waiting.push((started + time, name));
            }
            result => outcomes.extend([(name, result.map(|confirmation| confirmation.outcome))]),
        }
    }
    steps.write(&session, &targets, &mut outcomes)?;

    if let Some(seconds @ 1..) = longest {
        let time = format_duration(seconds);
        let text =
            format!("no undecided connection was blocked so far; waiting {time} for late flows");
        session.report([Level::Info.message(text)]);
    }
    Ok((outcomes, waiting))
}

//! `confirm`: keeps protect mode after `promote --protect --revert-after`.

use netenf_api::Mode;
use netenf_proposals::lifecycle;
use netenf_store::{Resource, Verb};

use crate::args::{DryRunArgs, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::output::{self, escaped, print, report};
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
    /// Confirm all policies of the namespace that have a time limit
    #[arg(long, conflicts_with = "names")]
    all: bool,
    #[command(flatten)]
    dry_run: DryRunArgs,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let global = &global.with_store()?;
    let session = Session::open_for_change(global, "confirm", args.dry_run.mode)?;
    let found = args.selection.find_for_change(&session, global, args.all)?;
    let protecting: Vec<_> =
        found.iter().filter(|stored| stored.object.mode() == Some(Mode::Protect)).collect();
    if protecting.is_empty() {
        return Err(CommandError::negative(
            "no selected policy is in protect mode; its time limit may have passed",
        )
        .with_hint("check kubectl netenf violations, then run kubectl netenf promote --protect"));
    }
    let (mut changes, mut records, mut lines) = (Vec::new(), Vec::new(), String::new());
    for stored in protecting.iter().filter(|stored| lifecycle::has_time_limit(&stored.object)) {
        let mut policy = stored.object.clone();
        lifecycle::set_time_limit(&mut policy, None);
        let name = output::object_name(&policy.key(), global.is_all_namespaces());
        lines.push_str(&format!("{name} confirmed (protect){}\n", args.dry_run.suffix()));
        records.push(Session::history_record(Verb::Promote, &policy, "confirmed protect"));
        changes.push(stored.replace(policy));
    }
    session.write(changes, records)?;
    print(&lines)?;
    for stored in found {
        report_unchanged(&stored.object);
    }
    Ok(Exit::Done)
}

fn report_unchanged(object: &Resource) {
    let state = match object.mode() {
        Some(Mode::Protect) if !lifecycle::has_time_limit(object) => {
            "protects without a time limit"
        }
        Some(Mode::Monitor) => "is not confirmed: it is in monitor mode",
        Some(Mode::Protect) | None => return,
    };
    report(&escaped(&format!("{} {state}", object.key())));
}

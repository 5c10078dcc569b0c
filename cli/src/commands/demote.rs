//! `demote`: returns policies to monitor mode, or turns them into proposals again.

use std::collections::BTreeMap;

use clap::ValueEnum;
use netenf_api::Mode;
use netenf_proposals::lifecycle;
use netenf_proposals::lifecycle::{Demoted, DemotionTarget};
use netenf_proposals::merge::merge_leftover_proposal;
use netenf_store::{Change, Resource, ResourceKey, Stored, Verb};

use crate::args::{DryRunArgs, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::output::{self, escaped, pluralize, print, report};
use crate::wiring::denied_traffic;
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
    let mut found = args.selection.find_for_change(&session, global, args.all)?;
    found.retain(|stored| stored.object.as_policy().is_some());
    if found.is_empty() {
        return Err(CommandError::negative("no policy is selected; proposals cannot be demoted")
            .with_hint("kubectl netenf get lists proposals and policies"));
    }
    let mut changes = Vec::new();
    let mut records = Vec::new();
    let mut lines = String::new();
    let mut undo: BTreeMap<&str, Vec<ResourceKey>> = BTreeMap::new();
    for stored in found {
        let state = args.demote(&session, stored, &mut changes, &mut records)?;
        undo.entry(promotion(&stored.object)).or_default().push(stored.object.key());
        let dry = args.dry_run.suffix();
        lines.push_str(&format!(
            "{} demoted ({state}){dry}\n",
            output::object_name(&stored.object.key(), global.is_all_namespaces())
        ));
    }
    let demoted = undo.values().flatten().cloned().collect();
    for (policy, count) in denied_traffic::find_newly_denied(&session, &demoted)? {
        let connections = pluralize(usize::try_from(count).unwrap_or(usize::MAX), "connection");
        report(&escaped(&format!(
            "warning: {policy} still protects, and now denies {connections} that only the demoted policies allow; demote it too"
        )));
    }
    session.write(changes, records)?;
    print(&lines)?;
    if args.dry_run.mode.is_none() {
        let commands = undo.iter().flat_map(|(verb, keys)| output::commands_for(verb, keys));
        commands.for_each(|command| report(&format!("undo with {command}")));
    }
    session.await_agent(global, Exit::Done)
}

/// The command that leads back to the mode of `policy`.
fn promotion(policy: &Resource) -> &'static str {
    match policy.as_policy().map(|policy| policy.spec.mode) {
        Some(Mode::Protect) if !lifecycle::has_rules(policy) => "promote --protect --deny-all",
        Some(Mode::Protect) => "promote --protect",
        Some(Mode::Monitor) | None => "promote",
    }
}

// === impl Args ===

impl Args {
    /// Adds the change of one policy, and returns its new state.
    fn demote(
        &self,
        session: &Session,
        stored: &Stored,
        changes: &mut Vec<Change>,
        records: &mut Vec<netenf_store::NewRevision>,
    ) -> Result<&'static str, CommandError> {
        let Some(policy) = stored.object.as_policy() else { return Ok("nothing") };
        let key = stored.object.key();
        let other = session.listing().find(&ResourceKey::proposal(key.namespace, key.name));
        let proposal = other.and_then(|stored| stored.object.as_proposal());
        // Until the agent has finished a promotion, the evidence is in the proposal.
        let leftover = proposal.filter(|proposal| lifecycle::is_leftover(proposal, policy));
        let merged = leftover.map(|proposal| merge_leftover_proposal(policy, proposal));
        let policy = merged.as_ref().unwrap_or(policy);
        let demoted = match self.to {
            None => lifecycle::demote(policy, proposal),
            Some(Target::Monitor) => {
                lifecycle::demote_to(policy, DemotionTarget::Monitor, proposal)
            }
            Some(Target::Proposal) => {
                lifecycle::demote_to(policy, DemotionTarget::Proposal, proposal)
            }
        };
        match demoted? {
            Demoted::Policy(policy) => {
                let mut object = Resource::from(policy);
                lifecycle::set_time_limit(&mut object, None);
                records.push(Session::history_record(Verb::Demote, &object, "protect to monitor"));
                changes.push(stored.replace(object));
                Ok("monitor")
            }
            Demoted::Proposal(proposal) => {
                let object = Resource::from(proposal);
                records.push(Session::history_record(Verb::Demote, &object, "policy to proposal"));
                match other {
                    Some(other) => changes.extend([other.replace(object), stored.delete()]),
                    None => changes.push(stored.replace(object)),
                }
                Ok("proposal")
            }
        }
    }
}

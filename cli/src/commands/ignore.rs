//! `ignore`: sets proposals aside.

use netenf_api::metadata::IGNORED_ANNOTATION;
use netenf_store::Verb;

use crate::args::{DryRunArgs, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::output::{self, print};
use crate::wiring::selection::Selection;
use crate::wiring::session::Session;

/// Set a proposal aside, so that it is only promoted by name
///
/// Its state becomes ignored, and promote skips it unless you name it. It continues to learn.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Ignore the proposals of a workload
  kubectl netenf ignore deployment/web -n shop --dir policies

  # Ignore the egress of all workloads of a namespace
  kubectl netenf ignore --all --direction egress -n shop --dir policies

  # Take that back
  kubectl netenf ignore --all --undo -n shop --dir policies")]
pub(crate) struct Args {
    #[command(flatten)]
    selection: Selection,
    /// Select all proposals of the namespace
    #[arg(long, conflicts_with = "names")]
    all: bool,
    /// No longer ignore the proposals
    #[arg(long)]
    undo: bool,
    #[command(flatten)]
    dry_run: DryRunArgs,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let global = &global.with_store()?;
    let session = Session::open_for_change(global, "ignore", args.dry_run.mode)?;
    let state = if args.undo { "no longer ignored" } else { "ignored" };
    let (mut changes, mut records, mut lines) = (Vec::new(), Vec::new(), String::new());
    for stored in args.selection.find_proposals(&session, global, args.all)? {
        let name = output::object_name(&stored.object.key(), global.is_all_namespaces());
        lines.push_str(&format!("{name} {state}{}\n", args.dry_run.suffix()));
        if stored.object.is_ignored() == args.undo {
            let mut proposal = stored.object.clone();
            proposal.set_annotation(IGNORED_ANNOTATION, (!args.undo).then(|| "true".to_owned()));
            records.push(Session::history_record(Verb::Review, &proposal, state));
            changes.push(stored.replace(proposal));
        }
    }
    session.write(changes, records)?;
    print(&lines)?;
    Ok(Exit::Done)
}

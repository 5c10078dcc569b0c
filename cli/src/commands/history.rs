//! `history`: lists the revisions of proposals and policies.

use netenf_proposals::lifecycle::{ResourceKey, Revision, unrecorded_revert};
use netenf_workflow::StoreView as _;
use netenf_workspace::Session;
use serde::Serialize;
use serde_json::json;

use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{self, Items, JsonFormat, Table, print, report};
use crate::wiring::selection::Selection;

/// Show the changes of proposals and policies
///
/// Each change by a command is stored as a revision, with the object after the change. So is the
/// end of a trial that nobody confirmed. Changes that you make in an editor are not recorded.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # List the changes of a workload's policies
  kubectl netenf history deployment/web -n shop --dir policies

  # List the changes of its egress policy
  kubectl netenf history deployment/web --direction egress -n shop --dir policies

  # Print the changes as JSON, with the object of each revision
  kubectl netenf history deployment/web -n shop --dir policies -o json")]
pub(crate) struct Args {
    #[command(flatten)]
    selection: Selection,
    /// Output: json
    #[arg(short, long, value_enum, value_name = "FORMAT")]
    output: Option<JsonFormat>,
}

/// An item of `-o json`.
#[derive(Serialize)]
struct RevisionJson {
    namespace: String,
    name: String,
    revision: Revision,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let global = &global.with_store()?;
    let session = Session::open(&global.workspace())?;
    let mut table = Table::new(&["NAME", "REVISION", "TIME", "VERB", "BY", "SUMMARY"]);
    let mut items = Vec::new();
    let mut names: Vec<(String, String)> = Vec::new();
    for stored in args.selection.find(&session, global)? {
        let key = stored.object.key();
        let name = (key.namespace, key.name);
        if !names.contains(&name) {
            names.push(name);
        }
    }
    for (namespace, name) in names {
        let mut revisions = session.history(&namespace, &name)?;
        let policy = session.find(&ResourceKey::policy(&namespace, &name));
        if let Some(revert) =
            policy.and_then(|stored| unrecorded_revert(&stored.object, revisions.iter()))
        {
            revisions.push(revert.numbered(revisions.last().map_or(1, |last| last.number + 1)));
        }
        for revision in revisions {
            table.row(vec![
                format!("{namespace}/{name}"),
                revision.number.to_string(),
                revision.time.0.to_string(),
                json!(revision.verb).as_str().unwrap_or_default().to_owned(),
                revision.author.clone().unwrap_or_default(),
                revision.summary.clone(),
            ]);
            items.push(RevisionJson { namespace: namespace.clone(), name: name.clone(), revision });
        }
    }
    if items.is_empty() {
        report("no revisions found; only changes by commands are recorded");
    }
    print(&match args.output {
        Some(JsonFormat::Json) => output::json(&Items { items })?,
        None if table.is_empty() => String::new(),
        None => table.text(true),
    })?;
    Ok(session.fail_if_unreadable(Exit::Done))
}

//! `rollback`: restores an earlier revision.

use std::sync::Arc;

use netenf_api::Mode;
use netenf_proposals::lifecycle::{self, RuleWithEvidence};
use netenf_store::{Resource, Verb};

use crate::args::{DryRunArgs, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::output::{self, print, report};
use crate::wiring::selection::Selection;
use crate::wiring::session::Session;

/// Restore an earlier revision of a proposal or policy
///
/// The restored rules are stored as a new revision; violations and evidence are kept. The mode is
/// restored too, but a policy in monitor mode stays there: only promote --protect makes it deny
/// connections.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Restore the previous revision
  kubectl netenf rollback deployment/web --direction egress -n shop --dir policies

  # Restore a certain revision
  kubectl netenf rollback deployment-web-egress --to-revision 1 -n shop --dir policies

  # Show what would change
  kubectl netenf rollback deployment-web-egress --to-revision 1 -n shop --dir policies --dry-run")]
pub(crate) struct Args {
    #[command(flatten)]
    selection: Selection,
    /// Number of the revision, as history shows it; the previous one by default
    #[arg(long, value_name = "N")]
    to_revision: Option<u64>,
    #[command(flatten)]
    dry_run: DryRunArgs,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let global = &global.with_store()?;
    let session = Session::open_for_change(global, "rollback", args.dry_run.mode)?;
    if args.selection.names.is_empty() {
        return Err(CommandError::usage("rollback needs the name of a proposal or policy")
            .with_hint("kubectl netenf get lists the names, for example deployment-web-egress"));
    }
    let found = args.selection.find(&session, global)?;
    let [stored] = found.as_slice() else {
        let names: Vec<String> =
            found.iter().map(|stored| stored.object.key().to_string()).collect();
        return Err(CommandError::usage(format!(
            "{} matches {} objects: {}",
            args.selection.names.join(" "),
            names.len(),
            names.join(", ")
        ))
        .with_hint("give the name of one of them, or add --direction or -n"));
    };
    let key = stored.object.key();
    let mut revisions = session.history(&key.namespace, &key.name)?;
    revisions.retain(|revision| revision.object.kind() == key.kind);
    let found = match args.to_revision {
        Some(number) => revisions.iter().find(|revision| revision.number == number),
        // The agent and kubectl record no revisions, so the last one may not be the current one.
        None if session.is_cluster() => {
            revisions.iter().rfind(|it| !it.object.has_same_spec(&stored.object))
        }
        None => revisions.iter().rev().nth(1),
    };
    let Some(revision) = found else {
        let available: Vec<String> =
            revisions.iter().map(|revision| revision.number.to_string()).collect();
        let available = if available.is_empty() { "none".to_owned() } else { available.join(", ") };
        let missing = args
            .to_revision
            .map_or("no earlier revision".to_owned(), |number| format!("no revision {number}"));
        return Err(CommandError::negative(format!(
            "{key} has {missing}; its revisions as a {}: {available}",
            key.kind.word()
        ))
        .with_hint("kubectl netenf history lists the revisions"));
    };
    let mut object = lifecycle::rollback(&stored.object, revision)?;
    for steps in revisions.windows(2) {
        let [before, after] = steps else { continue };
        if before.number >= revision.number && after.verb == Verb::Allow {
            lifecycle::reopen(&mut object, &before.object, &after.object);
        }
    }
    let keeps_monitoring = keep_monitoring(&stored.object, &mut object);
    let stops_blocking =
        stored.object.mode() == Some(Mode::Protect) && object.mode() == Some(Mode::Monitor);
    let removed = if object.mode() == Some(Mode::Protect) {
        count_missing_rules(&stored.object, &object)
    } else {
        0
    };
    if session.is_cluster() {
        report(&output::spec_difference(&stored.object, &object)?);
    }
    let record = Session::history_record(
        Verb::Rollback,
        &object,
        format!("back to revision {}", revision.number),
    );
    session.write(vec![stored.replace(object)], vec![record])?;
    let dry = args.dry_run.suffix();
    print(&format!(
        "{} rolled back to revision {}{dry}\n",
        output::object_name(&key, global.is_all_namespaces()),
        revision.number
    ))?;
    if stops_blocking {
        let verb = if args.dry_run.mode.is_some() { "would be" } else { "is" };
        report(&format!("nothing {verb} blocked any more: the revision only monitors"));
    }
    if removed > 0 {
        let verb = if args.dry_run.mode.is_some() { "would deny" } else { "now denies" };
        let rules = output::pluralize(removed, "rule");
        report(&format!(
            "the policy {verb} connections that only {rules} of the replaced revision allowed"
        ));
    }
    if keeps_monitoring {
        report(
            "the policy still only monitors; kubectl netenf promote --protect makes it deny connections",
        );
    }
    session.await_agent(global, Exit::Done)
}

/// Counts the peers and ports that `current` allows in a rule of their own, and `restored` does not.
fn count_missing_rules(current: &Resource, restored: &Resource) -> usize {
    let restored = lifecycle::rules_with_evidence(restored);
    let is_missing = |rule: &RuleWithEvidence<'_>| {
        !restored.iter().any(|it| {
            (it.direction, &it.peer, &it.port) == (rule.direction, &rule.peer, &rule.port)
        })
    };
    lifecycle::rules_with_evidence(current).iter().filter(|rule| is_missing(rule)).count()
}

/// Keeps a policy in monitor mode if the revision protects, as only `promote` runs the preflight.
///
/// Returns whether the mode was changed.
fn keep_monitoring(current: &Resource, restored: &mut Resource) -> bool {
    match (current.as_policy(), restored) {
        (Some(current), Resource::Policy(policy))
            if current.spec.mode == Mode::Monitor && policy.spec.mode == Mode::Protect =>
        {
            Arc::make_mut(policy).spec.mode = Mode::Monitor;
            true
        }
        _ => false,
    }
}

//! Says what to do after `promote`: the next command, or how to end a refusal.

use std::collections::BTreeSet;

use netenf_analysis::preflight::{CheckName, CheckResult, Requirements};
use netenf_api::Mode;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::has_time_limit;
use netenf_proposals::text::{Command, Subcommand, format_duration};
use netenf_workflow::{Connection, DEFAULT_TRIAL, NamespacePlan};
use netenf_workspace::step::Outcomes;

use super::Args;
use crate::clock;
use crate::error::CommandError;
use crate::output::{self, pluralize, report_advice};
use crate::wiring::refusal::obstacles;
use crate::wiring::steps::Steps;

/// Reports the next command for the targets that are ready.
pub(super) fn advise(steps: &Steps<'_>, args: &Args, outcomes: &Outcomes) {
    if args.dry_run.mode.is_some() || args.resume || !steps.has_agent_acted() {
        return;
    }
    if args.protect {
        advise_after_protecting(steps, args, outcomes);
    } else {
        advise_protecting(steps, args, outcomes);
    }
}

/// The error for a namespace with questions or failed checks.
pub(super) fn refusal(
    args: &Args,
    is_cluster: bool,
    namespace: &str,
    outcome: &NamespacePlan,
) -> CommandError {
    if outcome.undecided.is_empty() && !outcome.waiting.is_empty() {
        let owners: BTreeSet<_> = outcome.waiting.iter().map(|request| &request.owner).collect();
        let owners = output::list_some(owners, 10);
        return CommandError::negative(format!("the release of {namespace} waits for {owners}"))
            .with_hint(
                "their status shows the requests; repeat the command once they have answered",
            );
    }
    if outcome.is_release {
        let verb = if outcome.undecided.is_empty() { "may" } else { "would" };
        let message = format!("namespace/{namespace} {verb} block parts of the release");
        return CommandError::negative(message)
            .with_hint("follow the steps above before you deploy it");
    }

    let verb = if args.resume { "resumed" } else { "promoted" };
    let message = format!("nothing was {verb} in namespace {namespace}: {}", obstacles(outcome));
    let fails = |name| outcome.plan.failed_checks().any(|(_, check)| check.name == name);
    let hint = if fails(CheckName::Restart) && !is_cluster {
        "follow the steps above, learn the new flows with the new pods in --cluster-state, and repeat the command".to_owned()
    } else if fails(CheckName::Window) && is_cluster && outcome.missing_time > 0 {
        let time = time_after(outcome.missing_time);
        format!("follow the steps above, and repeat the command after {time}")
    } else {
        "follow the steps above, and repeat the command".to_owned()
    };
    CommandError::negative(message).with_hint(hint)
}

/// The next command, with the flags of this one that it needs too.
pub(super) fn with_same_flags(args: &Args, mut command: Command) -> Command {
    let usual = Requirements::default();
    for (flag, seconds, usual) in [
        ("--min-window", args.min_window, usual.min_window),
        ("--quiet-period", args.quiet_period, usual.quiet_period),
    ] {
        if seconds != usual {
            command = command.with([flag, &format!("{seconds}s")]);
        }
    }
    args.request().with_objects(command)
}

/// Says when to repeat the command with `--protect`, and how many questions it will ask.
fn advise_protecting(steps: &Steps<'_>, args: &Args, outcomes: &Outcomes) {
    let monitoring = || outcomes.values().flatten().filter(|outcome| outcome.is_monitoring);
    let Some(missing_time) = monitoring().map(|outcome| outcome.missing_time).max() else { return };
    let Some(command) = steps.command_for_ready(Subcommand::Promote, outcomes) else { return };

    let questions = monitoring().flat_map(|outcome| &outcome.later_questions);
    if let count @ 1.. = questions.map(Connection::id).collect::<BTreeSet<_>>().len() {
        let count = pluralize(count, "connection");
        output::report(&format!(
            "so far {count} would be blocked; the next command asks about each"
        ));
    }
    let when = match (missing_time, &steps.global.cluster) {
        (0, _) => String::new(),
        (seconds, Some(_)) => format!("keep learning until {}, and then ", time_after(seconds)),
        (seconds, None) => format!("learn {} more of traffic, and then ", format_duration(seconds)),
    };

    // With manifests the next command would only check.
    let mut args = args.clone();
    if args.state.manifests.take().is_some() && steps.global.cluster.is_none() {
        args.state.cluster_state.extend_from_slice(&args.filename);
    }
    let command = with_same_flags(&args, command.with(["--protect"]));
    report_advice(advice![format!("next: {when}run "), command]);
}

fn advise_after_protecting(steps: &Steps<'_>, args: &Args, outcomes: &Outcomes) {
    let written = || outcomes.values().flatten().flat_map(|outcome| outcome.plan.objects());
    let is_in_files = args.gitops.is_some() && written().any(has_time_limit);
    let trial = match &steps.end_of_trial {
        Some(time) => {
            Some(format!("the trial ends at {time}, and the policies return to monitor mode"))
        }
        None => is_in_files.then(|| {
            let time = format_duration(args.revert_after.unwrap_or(DEFAULT_TRIAL));
            format!("the policies are suspended {time} after the sync, unless you confirm")
        }),
    };

    if let Some((trial, command)) =
        trial.zip(steps.command_for_ready(Subcommand::Confirm, outcomes))
    {
        let is_repeated = |name| [CheckName::Source, CheckName::Enforcer].contains(&name);
        let command = with_accepted(command, outcomes, is_repeated);
        return report_advice(advice![trial, "; test your application, and then run ", command]);
    }

    let needs_export = steps.global.cluster.is_none()
        && args.gitops.is_none()
        && written().any(|policy| policy.mode() == Some(Mode::Protect));
    let waiting = outcomes.iter().find(|(_, outcome)| {
        outcome.as_ref().is_ok_and(|outcome| outcome.has_only_monitored_boundary)
    });
    if let Some((namespace, _)) = waiting.filter(|_| needs_export) {
        let command = Subcommand::Promote.with([&format!("namespace/{namespace}"), "--protect"]);
        let command = with_same_flags(args, command);
        report_advice(advice!["next: the boundary does not block yet; run ", command]);
    } else if needs_export {
        // A file of the compact form holds a whole namespace.
        let changed: BTreeSet<_> = written().map(|policy| policy.key().namespace).collect();
        let command =
            Subcommand::Export.with(changed.iter().map(|name| format!("namespace/{name}")));
        let command = command.with(["--output-dir", "deploy"]);
        let command = with_accepted(command, outcomes, |name| {
            !name.is_asked_once() || name == CheckName::Open
        });
        report_advice(advice!["next: run ", command, ", and apply its files to the cluster"]);
    }
}

/// `command` with the accepted checks that it runs again.
fn with_accepted(
    command: Command,
    outcomes: &Outcomes,
    is_repeated: impl Fn(CheckName) -> bool,
) -> Command {
    let checks = outcomes.values().flatten().flat_map(|outcome| &outcome.plan.checks);
    let accepted = checks.flat_map(|(_, checks)| checks).filter(|check| {
        // A check that has no hint is accepted because a person has decided its connections.
        check.result == CheckResult::Accepted && check.hint.is_some() && is_repeated(check.name)
    });
    let names: BTreeSet<_> = accepted.map(|check| check.name.label()).collect();
    if names.is_empty() {
        return command;
    }
    command.with(["--accept", &Vec::from_iter(names).join(",")])
}

fn time_after(seconds: i64) -> String {
    output::format_time(netenf_workflow::minute_after(clock::now(), seconds))
}

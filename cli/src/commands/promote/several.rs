//! `promote` for several namespaces. Each takes the steps of `namespace/NAME`.

use std::collections::BTreeSet;

use netenf_api::Mode;
use netenf_proposals::advice;
use netenf_proposals::text::Subcommand;
use netenf_workflow::NamespacePlan;
use netenf_workspace::step::{self, NamespaceSet, Outcomes, Promotion};
use netenf_workspace::{Session, retry};
use serde::Serialize;

use super::{Args, namespace, preflight_table};
use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{self, report_advice};
use crate::wiring::connections::{ConnectionJson, MAX_SHOWN};
use crate::wiring::namespace_report::print_checks;
use crate::wiring::several_namespaces::{
    self as several, OutcomeJson, OutcomeWriter, SeveralNamespaces,
};

const REFUSAL: &str = "not ready";

/// The output of `-o json`.
#[derive(Serialize)]
struct Report<'a> {
    items: Vec<preflight_table::PreflightJson<'a>>,
    connections: Vec<ConnectionJson<'a>>,
    namespaces: Vec<OutcomeJson<'a>>,
}

/// Runs the command.
pub(super) fn run(
    global: &GlobalArgs,
    args: &Args,
    namespaces: &SeveralNamespaces,
) -> Result<Exit, CommandError> {
    check_flags(args)?;
    let global = &SeveralNamespaces::global(global)?;
    super::require_agent(global, args.revert_after)?;
    namespace::require_agent_for_proxy(global, args)?;

    let mut writer = OutcomeWriter::default();
    let mut outcomes = promote(global, args, &namespaces.set, &mut writer)?;
    let merged = several::merge(&outcomes);
    if !args.protect {
        // Only protect mode needs the answers.
        outcomes.values_mut().flatten().for_each(|outcome| outcome.undecided.clear());
    }
    print(args, &merged, &outcomes)?;

    let end_of_trial = writer.end_of_trial.take();
    let exit = writer.finish(&outcomes)?;
    if args.dry_run.mode.is_some() || args.resume {
        return Ok(exit);
    }
    if args.protect {
        advise_after_protecting(global, namespaces, &outcomes, end_of_trial);
        return Ok(exit);
    }
    let proxy_exit = offer_dns_proxies(global, args, &outcomes)?;
    if let Some(command) = namespaces.command_for_ready(Subcommand::Promote, &outcomes) {
        let missing_time = outcomes.values().flatten().map(|outcome| outcome.missing_time).max();
        let missing_time = missing_time.unwrap_or_default();
        namespace::advise_protecting(global, args, command, merged.undecided.len(), missing_time);
    }
    Ok(if exit == Exit::Done { proxy_exit } else { exit })
}

/// Fails for the flags that are for one namespace, or for single policies.
fn check_flags(args: &Args) -> Result<(), CommandError> {
    let flags = [
        ("--filename", !args.filename.is_empty()),
        ("--output-dir", args.gitops.is_some()),
        ("--future-targets", args.future_targets),
        ("--deny-uncovered with an ID", args.accept_uncovered.iter().any(|id| id != "all")),
    ];
    if let Some((flag, _)) = flags.iter().find(|(_, is_given)| *is_given) {
        return Err(CommandError::usage(format!("{flag} is for one namespace at a time"))
            .with_hint("repeat the command for each namespace/NAME"));
    }

    let flags = [
        ("--recheck", args.recheck),
        ("--skip-failed", args.skip_failed),
        ("--skip-monitor", args.skip_monitor),
        ("--direction with --resume", args.resume && args.selection.direction.is_some()),
    ];
    if let Some((flag, _)) = flags.iter().find(|(_, is_given)| *is_given) {
        return Err(CommandError::usage(format!(
            "{flag} is for single policies, and not for whole namespaces"
        ))
        .with_hint("leave it out; a namespace that is not ready holds back no other"));
    }
    Ok(())
}

/// Asks and writes, and does so again for the namespaces whose write has met new traffic.
fn promote(
    global: &GlobalArgs,
    args: &Args,
    set: &NamespaceSet,
    writer: &mut OutcomeWriter,
) -> Result<Outcomes, CommandError> {
    let mut attempt = |set: &NamespaceSet| {
        let (session, mut outcomes) = plan_and_ask(global, args, set)?;
        writer.write(&session, &mut outcomes)?;
        Ok(outcomes)
    };
    if args.accepts_any_connection() {
        return attempt(set);
    }
    retry::each_on_new_traffic(&global.reporter, set, attempt)
}

fn plan(
    global: &GlobalArgs,
    args: &Args,
    set: &NamespaceSet,
) -> Result<(Session, Outcomes), CommandError> {
    let session = Session::open_for_change(&global.workspace(), "promote", args.dry_run.mode)?;
    let promotion = Promotion {
        skips_default_deny: args.no_default_deny,
        ..Promotion::new(set.clone(), &args.state, args.request())
    };
    if args.resume {
        let objects = session.given_index(&args.state)?;
        let names = set.with_policies(&session, || session.index_or_known(objects.as_ref()))?;
        let outcomes =
            step::resume_each(&session, &names, || session.expected_traffic(&args.state));
        return Ok((session, outcomes));
    }
    if args.protect {
        let outcomes = step::protect_each(&session, &promotion)?;
        return Ok((session, outcomes));
    }

    let mut outcomes = step::monitor_each(&session, &promotion)?;
    for (name, outcome) in &mut outcomes {
        if outcome.as_ref().is_ok_and(|outcome| outcome.goes_back) {
            *outcome = Err(namespace::refuse_going_back(args, name));
        }
    }
    Ok((session, outcomes))
}

/// The plans after the user has answered the questions of protect mode, each of them once.
fn plan_and_ask(
    global: &GlobalArgs,
    args: &Args,
    set: &NamespaceSet,
) -> Result<(Session, Outcomes), CommandError> {
    let (mut session, mut outcomes) = plan(global, args, set)?;
    let wanted = offer_future_targets(global, args, &outcomes)?;
    // The answers are changes of their own, which need the lock of a folder.
    if !wanted.is_empty() {
        drop(session);
        for name in &wanted {
            namespace::allow_future_targets(&global.in_namespace(name), args, name)?;
        }
        (session, outcomes) = plan(global, args, set)?;
    }

    let mut asked = BTreeSet::new();
    while args.protect && namespace::can_ask(args) {
        let mut merged = several::merge(&outcomes);
        merged.undecided.retain(|connection| !asked.contains(connection.id()));
        let shown = merged.undecided.iter().take(MAX_SHOWN);
        asked.extend(shown.map(|connection| connection.id().to_owned()));

        // They say how wide the rules will be.
        let plans = outcomes.values().flatten();
        global.reporter.send(plans.flat_map(|outcome| outcome.plan.warnings.iter().cloned()));
        let answers = several::undecided(&merged, &args.state).ask()?;
        if answers.is_empty() {
            break;
        }
        drop(session);
        answers.write(global, &args.state)?;
        (session, outcomes) = plan(global, args, set)?;
    }
    Ok((session, outcomes))
}

/// The namespaces for which the user wants the rule for future targets.
fn offer_future_targets(
    global: &GlobalArgs,
    args: &Args,
    outcomes: &Outcomes,
) -> Result<Vec<String>, CommandError> {
    let mut wanted = Vec::new();
    for (name, outcome) in outcomes {
        if let Ok(outcome) = outcome
            && namespace::offer_future_targets(global, args, name, outcome)?
        {
            wanted.push(name.clone());
        }
    }
    Ok(wanted)
}

fn print(args: &Args, merged: &NamespacePlan, outcomes: &Outcomes) -> Result<(), CommandError> {
    let undecided = several::undecided(merged, &args.state);
    if args.output.is_some() {
        return output::print(&output::json(&Report {
            items: preflight_table::items_json(&merged.plan, args.mode()),
            connections: undecided.to_json(),
            namespaces: several::to_json(outcomes, REFUSAL, args.dry_run),
        })?);
    }

    if args.protect {
        undecided.print()?;
        if args.all_checks {
            preflight_table::print_preflight(&merged.plan, Mode::Protect, None)?;
        } else {
            print_checks(merged)?;
        }
    }
    several::print_lines(outcomes, REFUSAL, args.dry_run)
}

fn offer_dns_proxies(
    global: &GlobalArgs,
    args: &Args,
    outcomes: &Outcomes,
) -> Result<Exit, CommandError> {
    let mut exit = Exit::Done;
    for (name, outcome) in outcomes {
        let servers = outcome.as_ref().map_or(&[][..], |outcome| &outcome.unnamed_servers);
        if !servers.is_empty()
            && namespace::offer_dns_proxy(&global.in_namespace(name), args, name, servers)?
                != Exit::Done
        {
            exit = Exit::Negative;
        }
    }
    Ok(exit)
}

fn advise_after_protecting(
    global: &GlobalArgs,
    namespaces: &SeveralNamespaces,
    outcomes: &Outcomes,
    end_of_trial: Option<String>,
) {
    if outcomes.values().flatten().any(NamespacePlan::is_refused) {
        output::report("hint: follow the steps above, and repeat the command");
    }

    let is_changed = outcomes.values().flatten().any(|outcome| !outcome.plan.results.is_empty());
    let confirm = namespaces.command_for_ready(Subcommand::Confirm, outcomes);
    if let Some((time, command)) = end_of_trial.zip(confirm) {
        let trial =
            format!("the first trial ends at {time}, and its policies return to monitor mode");
        report_advice(advice![trial, "; test your applications, and then run ", command]);
    } else if is_changed && global.cluster.is_none() {
        let command =
            Subcommand::Export.with(["namespace/NAME", "--form", "compact", "--output-dir", "DIR"]);
        report_advice(advice![
            "next: run ",
            command,
            " for each, and apply its files to the cluster"
        ]);
    }
}

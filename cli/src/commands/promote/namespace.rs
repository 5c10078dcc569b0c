//! `promote namespace/NAME`: monitors or protects a namespace as a whole.

use netenf_analysis::preflight::CheckName;
use netenf_analysis::query::qualified_name;
use netenf_api::Mode;
use netenf_proposals::advice;
use netenf_proposals::text::{Command, Subcommand, format_duration};
use netenf_workflow::{Level, NamespacePlan, PromoteRequest, UnnamedServers};
use serde::Serialize;

use super::{Args, preflight_table};
use crate::args::GlobalArgs;
use crate::clock;
use crate::error::{CommandError, Exit};
use crate::output::{self, pluralize, report_advice};
use crate::wiring::connections::{ConnectionJson, Undecided};
use crate::wiring::namespace_report::print_checks;
use crate::wiring::other_backend;
use crate::wiring::session::Session;

/// How long a trial lasts without `--revert-after`, in seconds.
const TRIAL: i64 = 600;

/// The output of `-o json`.
#[derive(Serialize)]
struct Report<'a> {
    items: Vec<output::Sorted<preflight_table::PreflightJson<'a>>>,
    connections: Vec<ConnectionJson<'a>>,
}

/// Runs the command. `global` has the store and the namespace.
pub(super) fn run(global: &GlobalArgs, args: &Args, namespace: &str) -> Result<Exit, CommandError> {
    let flags = [
        ("--recheck", args.recheck),
        ("--skip-failed", args.skip_failed),
        ("--skip-monitor", args.skip_monitor),
        ("--output-dir", args.gitops.is_some()),
        ("--namespace-selector", args.namespaces.is_given()),
    ];
    if let Some((flag, _)) = flags.iter().find(|(_, is_given)| *is_given) {
        return Err(CommandError::usage(format!(
            "{flag} is for single policies, and not for namespace/{namespace}"
        ))
        .with_hint(format!("select them with --all -n {namespace}")));
    }
    if args.protect { protect(global, args, namespace) } else { monitor(global, args, namespace) }
}

fn open(global: &GlobalArgs, args: &Args, namespace: &str) -> Result<Session, CommandError> {
    let session = Session::open_for_change(global, "promote", args.dry_run.mode)?;
    other_backend::refuse_promotion(
        global.cluster.as_ref(),
        &session.listing().objects,
        namespace,
    )?;
    Ok(session)
}

fn monitor(global: &GlobalArgs, args: &Args, namespace: &str) -> Result<Exit, CommandError> {
    if args.dns_proxy && global.cluster.is_none() {
        return Err(CommandError::usage("--dns-proxy needs the agent, and a folder has none")
            .with_hint(advice![
                Subcommand::Export.with(["--dns-proxy"]),
                " prints a policy for it"
            ]));
    }
    let session = open(global, args, namespace)?;
    let traffic = session.expected_traffic(&args.state, global)?;
    let mut result =
        netenf_workflow::monitor_namespace(&session, namespace, &args.request(), &traffic)?;
    if args.output.is_some() {
        print_json(&mut result, args, namespace)?;
    }
    let NamespacePlan { plan, undecided, missing_time, unnamed_servers } = result;
    if plan.operations.is_empty() && !plan.has_errors() && !args.dns_proxy {
        global
            .reporter
            .send([Level::Info
                .message(format!("each workload of {namespace} has its policies already"))]);
    }
    let exit = session.execute_for_namespace(namespace, plan)?;
    let (exit, _) = session.await_agent_quietly(global, exit)?;
    if args.dry_run.mode.is_some() && args.dns_proxy {
        for UnnamedServers { workload, .. } in &unnamed_servers {
            let name = qualified_name(workload);
            output::report(&output::escaped_line(&format!("{name} would get the DNS proxy")));
        }
    }
    if exit != Exit::Done || args.dry_run.mode.is_some() {
        return Ok(exit);
    }
    let exit = offer_dns_proxy(global, args, namespace, &unnamed_servers)?;
    if exit != Exit::Done {
        return Ok(exit);
    }
    if !undecided.is_empty() {
        let count = pluralize(undecided.len(), "connection");
        output::report(&format!(
            "so far {count} would be blocked; the next command asks about each"
        ));
    }
    let when = match (missing_time, &global.cluster) {
        (0, _) => String::new(),
        (seconds, Some(_)) => {
            format!("keep learning until {}, and then ", time_after(seconds))
        }
        (seconds, None) => format!("learn {} more of traffic, and then ", format_duration(seconds)),
    };
    let command = Subcommand::Promote.with([&format!("namespace/{namespace}"), "--protect"]);
    report_advice(advice![format!("next: {when}run "), with_same_flags(args, command)]);
    Ok(exit)
}

/// Turns Cilium's DNS proxy on for these `workloads` if the user agrees, or else says how to.
fn offer_dns_proxy(
    global: &GlobalArgs,
    args: &Args,
    namespace: &str,
    workloads: &[UnnamedServers],
) -> Result<Exit, CommandError> {
    if workloads.is_empty() {
        if args.dns_proxy {
            output::report("note: no further workload needs the DNS proxy, or can have it");
        }
        return Ok(Exit::Done);
    }
    if !args.dns_proxy {
        let names = workloads.iter().map(|unnamed| qualified_name(&unnamed.workload));
        output::report(&output::escaped_line(&format!(
            "outside servers of {} are known only by address; Cilium's DNS proxy shows their names, but lookups pause while Cilium restarts",
            output::list_some(names, 5)
        )));
        if !can_ask(args) {
            let command =
                Subcommand::Promote.with([&format!("namespace/{namespace}"), "--dns-proxy"]);
            report_advice(advice![
                "hint: to turn it on for these only, run ",
                with_same_flags(args, command)
            ]);
            return Ok(Exit::Done);
        }
        if !output::agrees("turn it on for these only")? {
            return Ok(Exit::Done);
        }
    }
    let session = Session::open_for_change(global, "promote", None)?;
    let mut plan = netenf_workflow::turn_on_dns_proxy(&session, workloads);
    if args.output.is_some() {
        plan.results.clear();
    }
    session.execute_for_namespace(namespace, plan)
}

fn can_ask(args: &Args) -> bool {
    output::can_ask() && args.dry_run.mode.is_none() && args.output.is_none() && !args.yes
}

fn protect(global: &GlobalArgs, args: &Args, namespace: &str) -> Result<Exit, CommandError> {
    let (mut session, mut result) = plan_protection(global, args, namespace)?;
    if can_ask(args) && !result.undecided.is_empty() {
        let answers = undecided(&result, args, namespace).ask()?;
        if !answers.is_empty() {
            // The answers are changes of their own, which need the lock of a folder.
            drop(session);
            answers.write(global, &args.state)?;
            (session, result) = plan_protection(global, args, namespace)?;
        }
    }
    if args.output.is_some() {
        print_json(&mut result, args, namespace)?;
    } else {
        undecided(&result, args, namespace).print()?;
        if args.all_checks {
            preflight_table::print_preflight(&result.plan, Mode::Protect, None)?;
        } else {
            print_checks(&result)?;
        }
    }
    if !result.undecided.is_empty() || result.plan.failed_checks().next().is_some() {
        global.reporter.send(std::mem::take(&mut result.plan.warnings));
        return Err(refusal(global, &session, &result, namespace));
    }
    let is_changed = !result.plan.operations.is_empty();
    let exit = session.execute_for_namespace(namespace, result.plan)?;
    let (exit, end_of_trial) = session.await_agent_quietly(global, exit)?;
    if !is_changed && exit == Exit::Done {
        global
            .reporter
            .send([Level::Info
                .message(format!("all policies of {namespace} are in protect mode already"))]);
    }
    if let Some(time) = end_of_trial {
        let command = Subcommand::Confirm.with([format!("namespace/{namespace}")]);
        report_advice(advice![
            format!(
                "the trial ends at {time}, and the policies return to monitor mode; test your application, and then run "
            ),
            command
        ]);
    }
    Ok(exit)
}

fn plan_protection(
    global: &GlobalArgs,
    args: &Args,
    namespace: &str,
) -> Result<(Session, NamespacePlan), CommandError> {
    let session = open(global, args, namespace)?;
    let traffic = session.preflight_traffic(&args.state, global)?;
    let revert_after = args.revert_after.or(global.cluster.as_ref().map(|_| TRIAL));
    let request =
        PromoteRequest { revert_after, adds_default_deny: !args.no_default_deny, ..args.request() };
    let result = netenf_workflow::protect_namespace(&session, namespace, &request, &traffic)?;
    Ok((session, result))
}

fn refusal(
    global: &GlobalArgs,
    session: &Session,
    result: &NamespacePlan,
    namespace: &str,
) -> CommandError {
    let protects_in_part = session.listing().objects.iter().any(|stored| {
        stored.object.mode() == Some(Mode::Protect) && stored.object.key().namespace == namespace
    });
    let further = if protects_in_part { " further" } else { "" };
    let error = CommandError::negative(format!("no{further} policy of {namespace} was promoted"));
    let fails = |name| result.plan.failed_checks().any(|(_, check)| check.name == name);
    if fails(CheckName::Restart) && global.cluster.is_none() {
        return error.with_hint(
            "follow the steps above, learn the new flows with the new pods in --cluster-state, and repeat the command",
        );
    }
    if fails(CheckName::Window) && global.cluster.is_some() && result.missing_time > 0 {
        let time = time_after(result.missing_time);
        return error
            .with_hint(format!("follow the steps above, and repeat the command after {time}"));
    }
    error.with_hint("follow the steps above, and repeat the command")
}

fn undecided<'a>(result: &'a NamespacePlan, args: &'a Args, namespace: &'a str) -> Undecided<'a> {
    Undecided { connections: &result.undecided, namespace, state: &args.state }
}

/// Prints the checks and the connections, which then are all that standard output has.
fn print_json(
    result: &mut NamespacePlan,
    args: &Args,
    namespace: &str,
) -> Result<(), CommandError> {
    result.plan.results.clear();
    let undecided = undecided(result, args, namespace);
    let items = preflight_table::items_json(&result.plan, args.mode());
    output::print(&output::json(&Report { items, connections: undecided.to_json() })?)
}

/// The next command, with the flags of this one that it needs too.
fn with_same_flags(args: &Args, mut command: Command) -> Command {
    let usual = netenf_analysis::preflight::Requirements::default();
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

fn time_after(seconds: i64) -> String {
    // Rounded up to a minute, or each command would name another second.
    let minute = clock::now().as_second().saturating_add(seconds) / 60 + 1;
    let time = jiff::Timestamp::from_second(minute.saturating_mul(60));
    output::format_time(time.unwrap_or(jiff::Timestamp::MAX))
}

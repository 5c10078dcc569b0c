//! `promote namespace/NAME`: monitors or protects a namespace as a whole.

use std::collections::BTreeSet;

use netenf_analysis::preflight::CheckName;
use netenf_analysis::query::qualified_name;
use netenf_api::Mode;
use netenf_proposals::advice;
use netenf_proposals::protection::Phase;
use netenf_proposals::text::{Command, Subcommand, format_duration};
use netenf_workflow::StoreView as _;
use netenf_workflow::{DEFAULT_TRIAL, Level, NamespacePlan, PromoteRequest, UnnamedServers};
use netenf_workspace::Session;
use netenf_workspace::step::{self, Promotion};
use serde::Serialize;

use super::release_report::{self, ReleaseJson};
use super::{Args, preflight_table};
use crate::args::GlobalArgs;
use crate::clock;
use crate::error::{CommandError, Exit};
use crate::output::{self, pluralize, report_advice};
use crate::wiring::connections::{ConnectionJson, Undecided};
use crate::wiring::execution::Execute as _;
use crate::wiring::namespace_report::print_checks;
use crate::wiring::requests::{self, RequestJson};

/// The output of `-o json`.
#[derive(Serialize)]
struct Report<'a> {
    items: Vec<preflight_table::PreflightJson<'a>>,
    connections: Vec<ConnectionJson<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    waiting: Vec<RequestJson<'a>>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    summary: &'a [String],
    #[serde(flatten)]
    release: Option<ReleaseJson<'a>>,
}

/// Runs the command. `global` has the store and the namespace.
pub(super) fn run(global: &GlobalArgs, args: &Args, namespace: &str) -> Result<Exit, CommandError> {
    let flags = [
        ("--recheck", args.recheck),
        ("--skip-failed", args.skip_failed),
        ("--skip-monitor", args.skip_monitor),
        ("--namespace-selector", args.namespaces.is_given()),
    ];
    if let Some((flag, _)) = flags.iter().find(|(_, is_given)| *is_given) {
        return Err(CommandError::usage(format!(
            "{flag} is for single policies, and not for namespace/{namespace}"
        ))
        .with_hint(format!("select them with --all -n {namespace}")));
    }
    if args.future_targets {
        return allow_future_targets(global, args, namespace);
    }
    if args.protect { protect(global, args, namespace) } else { monitor(global, args, namespace) }
}

fn open(global: &GlobalArgs, args: &Args) -> Result<Session, CommandError> {
    Session::open_for_change(&global.workspace(), "promote", args.dry_run.mode)
}

fn monitor(global: &GlobalArgs, args: &Args, namespace: &str) -> Result<Exit, CommandError> {
    require_agent_for_proxy(global, args)?;
    let session = open(global, args)?;
    let mut result =
        step::monitor(&session, &Promotion::new(namespace, &args.state, args.request()))?;
    if result.goes_back {
        return Err(refuse_going_back(args, namespace));
    }
    if args.output.is_some() {
        print_json(&mut result, args, namespace)?;
    }
    let NamespacePlan { plan, undecided, missing_time, unnamed_servers, summary, .. } = result;
    let is_done = plan.operations.is_empty()
        && !summary.is_empty()
        && session.phase(namespace) == Phase::Protected;
    if plan.operations.is_empty() && !plan.has_errors() && !args.dns_proxy {
        let owner = if summary.is_empty() { "each workload of " } else { "namespace/" };
        let text = format!("{owner}{namespace} has its policies already");
        global.reporter.send([Level::Info.message(text)]);
    }
    let exit = session.execute_for_namespace(namespace, plan)?;
    let (exit, _) = session.await_agent_quietly(exit)?;
    print_summary(args, &summary)?;
    if is_done && !args.dns_proxy {
        return Ok(exit);
    }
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
    let command = Subcommand::Promote.with([format!("namespace/{namespace}")]);
    advise_protecting(global, args, command, undecided.len(), missing_time);
    Ok(exit)
}

/// Fails for `--dns-proxy` in a folder.
pub(super) fn require_agent_for_proxy(
    global: &GlobalArgs,
    args: &Args,
) -> Result<(), CommandError> {
    if args.dns_proxy && global.cluster.is_none() {
        return Err(CommandError::usage("--dns-proxy needs the agent, and a folder has none")
            .with_hint(advice![
                Subcommand::Export.with(["--dns-proxy"]),
                " prints a policy for it"
            ]));
    }
    Ok(())
}

/// The error if monitoring a boundary would open a protected namespace.
pub(super) fn refuse_going_back(args: &Args, namespace: &str) -> CommandError {
    let command = Subcommand::Promote.with([&format!("namespace/{namespace}"), "--protect"]);
    CommandError::negative(format!(
        "each workload of {namespace} is protected, and a boundary would open its inside at once"
    ))
    .with_hint(advice!["to do that, run ", args.request().with_scope(command)])
}

/// Says when to repeat `command` with `--protect`, and how many questions it will ask.
pub(super) fn advise_protecting(
    global: &GlobalArgs,
    args: &Args,
    command: Command,
    questions: usize,
    missing_time: i64,
) {
    if questions > 0 {
        let count = pluralize(questions, "connection");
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
    let command = with_same_flags(args, command.with(["--protect"]));
    report_advice(advice![format!("next: {when}run "), command]);
}

/// Prints what the chosen scopes close, and what stays open.
fn print_summary(args: &Args, lines: &[String]) -> Result<(), CommandError> {
    if args.output.is_some() {
        return Ok(());
    }
    output::print(&lines.iter().map(|line| output::escaped_line(line) + "\n").collect::<String>())
}

/// Says how a change of a folder gets to the cluster.
fn advise_export(global: &GlobalArgs, args: &Args, namespace: &str) {
    if global.cluster.is_none() && args.gitops.is_none() && args.dry_run.mode.is_none() {
        let target = format!("namespace/{namespace}");
        let command =
            Subcommand::Export.with([&target, "--form", "compact", "--output-dir", "deploy"]);
        report_advice(advice!["next: run ", command, ", and apply its files to the cluster"]);
    }
}

/// Turns Cilium's DNS proxy on for these `workloads` if the user agrees, or else says how to.
pub(super) fn offer_dns_proxy(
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
    let session = Session::open_for_change(&global.workspace(), "promote", None)?;
    let mut plan = netenf_workflow::turn_on_dns_proxy(&session, workloads);
    if args.output.is_some() {
        plan.results.clear();
    }
    session.execute_for_namespace(namespace, plan)
}

/// Whether the user wants the rule for future targets. Without a terminal it prints the command.
pub(super) fn offer_future_targets(
    global: &GlobalArgs,
    args: &Args,
    namespace: &str,
    result: &NamespacePlan,
) -> Result<bool, CommandError> {
    if result.discovering.is_empty() {
        return Ok(false);
    }
    output::report(&output::escaped_line(&format!(
        "{} will reach only today's targets; one egress rule can allow every TCP port of every pod in the cluster, and the targets' own ingress still decides",
        output::list_some(result.discovering.iter().map(qualified_name), 5)
    )));
    if can_ask(args) {
        return output::agrees("add that rule");
    }
    let command = Subcommand::Promote.with([&format!("namespace/{namespace}"), "--future-targets"]);
    report_advice(advice!["hint: to add it, run ", request(global, args).with_objects(command)]);
    Ok(false)
}

pub(super) fn allow_future_targets(
    global: &GlobalArgs,
    args: &Args,
    namespace: &str,
) -> Result<Exit, CommandError> {
    let session = open(global, args)?;
    let promotion = Promotion::new(namespace, &args.state, args.request());
    let plan = step::allow_future_targets(&session, &promotion)?;
    if plan.operations.is_empty() {
        output::report("note: no policy of a scraper or an ingress controller lacks the rule");
    }
    session.execute_and_await(Some(namespace), plan)
}

/// The request. Its hints name no release, which other commands would read in place of the cluster.
fn request(global: &GlobalArgs, args: &Args) -> PromoteRequest {
    let mut args = args.clone();
    let is_release =
        args.state.manifests.as_ref().is_some_and(|manifests| !manifests.is_snapshot());
    if global.cluster.is_some() && is_release {
        args.state.manifests = None;
    }
    args.request()
}

pub(super) fn can_ask(args: &Args) -> bool {
    output::can_ask() && args.dry_run.mode.is_none() && args.output.is_none() && !args.yes
}

fn protect(global: &GlobalArgs, args: &Args, namespace: &str) -> Result<Exit, CommandError> {
    let (mut session, mut result) = plan_protection(global, args, namespace)?;
    if offer_future_targets(global, args, namespace, &result)? {
        drop(session);
        allow_future_targets(global, args, namespace)?;
        (session, result) = plan_protection(global, args, namespace)?;
    }
    let has_questions = !result.undecided.is_empty();
    if can_ask(args) && has_questions {
        // They say how wide the rules will be.
        let warnings = std::mem::take(&mut result.plan.warnings);
        global.reporter.send(warnings.iter().cloned());
        let answers = undecided(&result, args, namespace).ask()?;
        if !answers.is_empty() {
            // The answers are changes of their own, which need the lock of a folder.
            drop(session);
            answers.write(global, &args.state)?;
            (session, result) = plan_protection(global, args, namespace)?;
            result.plan.warnings.retain(|warning| !warnings.contains(warning));
        }
    }
    if args.output.is_some() {
        print_json(&mut result, args, namespace)?;
    } else {
        undecided(&result, args, namespace).print()?;
        output::print(&requests::sent_text(&result.waiting))?;
        release_report::print_new_kinds(&result.release, &accept_new_kinds(args, namespace))?;
        if args.all_checks {
            preflight_table::print_preflight(&result.plan, Mode::Protect, None)?;
        } else {
            print_checks(&result)?;
        }
    }
    if result.is_refused() {
        global.reporter.send(std::mem::take(&mut result.plan.warnings));
        return Err(refusal(global, &session, &result, namespace));
    }
    let is_changed = !result.plan.operations.is_empty();
    let has_trial = result.plan.objects().any(netenf_proposals::lifecycle::has_time_limit);
    args.has_begun.set(!result.is_release);
    let exit = session.execute_for_namespace(namespace, result.plan)?;
    let (exit, end_of_trial) = session.await_agent_quietly(exit)?;
    print_summary(args, &result.summary)?;
    if result.is_release && exit == Exit::Done {
        let text = release_report::verdict(&result.release, is_changed || has_questions);
        let suffix = args.dry_run.suffix();
        global
            .reporter
            .send([Level::Info.message(format!("namespace/{namespace} {text}{suffix}"))]);
    } else if !is_changed && exit == Exit::Done {
        global
            .reporter
            .send([Level::Info
                .message(format!("all policies of {namespace} are in protect mode already"))]);
    }
    let is_in_files = has_trial && args.gitops.is_some() && args.dry_run.mode.is_none();
    let trial = match end_of_trial {
        Some(time) => {
            Some(format!("the trial ends at {time}, and the policies return to monitor mode"))
        }
        None => is_in_files.then(|| {
            format!(
                "the policies are suspended {} after the sync, unless you confirm",
                format_duration(args.revert_after.unwrap_or(DEFAULT_TRIAL))
            )
        }),
    };
    if let Some(trial) = trial {
        let command = Subcommand::Confirm.with([format!("namespace/{namespace}")]);
        report_advice(advice![format!("{trial}; test your application, and then run "), command]);
    } else if is_changed && exit == Exit::Done {
        advise_export(global, args, namespace);
    }
    Ok(exit)
}

fn plan_protection(
    global: &GlobalArgs,
    args: &Args,
    namespace: &str,
) -> Result<(Session, NamespacePlan), CommandError> {
    let session = open(global, args)?.look_up_services(&args.state, None)?;
    let promotion = Promotion {
        skips_default_deny: args.no_default_deny,
        has_begun: args.has_begun.get(),
        ..Promotion::new(namespace, &args.state, request(global, args))
    };
    let result = step::protect(&session, &promotion)?;
    Ok((session, result))
}

/// This command again, with the answer that accepts the new kinds of its release.
fn accept_new_kinds(args: &Args, namespace: &str) -> Command {
    let checks = args.accept.iter().chain([&CheckName::NewKinds]);
    let accepted: Vec<_> = checks.map(|check| check.label()).collect();
    let target = format!("namespace/{namespace}");
    let mut command =
        Subcommand::Promote.with([&target, "--protect", "--accept", &accepted.join(",")]);
    if args.no_default_deny {
        command = command.with(["--no-default-deny"]);
    }
    with_same_flags(args, command)
}

fn refusal(
    global: &GlobalArgs,
    session: &Session,
    result: &NamespacePlan,
    namespace: &str,
) -> CommandError {
    if result.undecided.is_empty() && !result.waiting.is_empty() {
        let owners: BTreeSet<_> = result.waiting.iter().map(|request| &request.owner).collect();
        let owners = output::list_some(owners, 10);
        return CommandError::negative(format!("the release of {namespace} waits for {owners}"))
            .with_hint(
                "their status shows the requests; repeat the command once they have answered",
            );
    }
    if result.is_release {
        let verb = if result.would_block() { "would" } else { "may" };
        return CommandError::negative(format!(
            "namespace/{namespace} {verb} block parts of the release"
        ))
        .with_hint("follow the steps above before you deploy it");
    }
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
    Undecided {
        connections: &result.undecided,
        namespace: Some(namespace),
        state: &args.state,
        is_release: result.is_release,
    }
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
    let release = result
        .is_release
        .then(|| release_report::to_json(&result.release, &accept_new_kinds(args, namespace)));
    let waiting = requests::to_json(&result.waiting);
    let report = Report {
        items,
        connections: undecided.to_json(),
        waiting,
        summary: &result.summary,
        release,
    };
    output::print(&output::json(&report)?)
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
    output::format_time(netenf_workflow::minute_after(clock::now(), seconds))
}

//! The questions of `promote`: about connections, a scraper's later targets and Cilium's DNS proxy.

use std::collections::BTreeSet;

use netenf_analysis::preflight::CheckName;
use netenf_analysis::query::qualified_name;
use netenf_proposals::advice;
use netenf_proposals::text::Subcommand;
use netenf_workflow::UnnamedServers;
use netenf_workspace::Session;
use netenf_workspace::step::{self, Outcomes, Promotion, Targets};

use super::{Args, next_step, plan};
use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{self, escaped_line, list_some, report_advice};
use crate::wiring::connections::MAX_SHOWN;
use crate::wiring::execution::Execute as _;
use crate::wiring::refusal;
use crate::wiring::steps::Steps;

/// The plans after the user has answered the questions before blocking, each of them once.
pub(super) fn plan_and_ask(
    steps: &Steps<'_>,
    args: &mut Args,
    only: Option<&BTreeSet<String>>,
) -> Result<(Session, Targets, Outcomes), CommandError> {
    let global = &steps.global;
    let mut planned = plan(steps, args, only)?;
    if !args.can_ask() {
        return Ok(planned);
    }

    // The answers are changes of their own, which need the lock of a folder.
    if let Some(wanted) = ask_about_future_targets(args, &planned.2)? {
        drop(planned);
        for namespace in &wanted {
            allow_future_targets(&global.in_namespace(namespace), args, namespace)?;
        }
        args.accept.push(CheckName::FutureTargets);
        planned = plan(steps, args, only)?;
    }

    let mut asked = BTreeSet::new();
    loop {
        let outcomes = || planned.2.values().flatten();
        let mut merged = refusal::merge(outcomes());
        merged.undecided.retain(|connection| !asked.contains(connection.id()));
        if merged.undecided.is_empty() {
            return Ok(planned);
        }
        let shown = merged.undecided.iter().take(MAX_SHOWN);
        asked.extend(shown.map(|connection| connection.id().to_owned()));

        // They say how wide the rules will be.
        global.reporter.send(outcomes().flat_map(|outcome| outcome.plan.effects.iter().cloned()));
        let answers =
            refusal::undecided(&merged, global.selected_namespace(), &args.state).ask()?;
        if answers.is_empty() {
            return Ok(planned);
        }
        drop(planned);
        answers.write(global, &args.state)?;
        planned = plan(steps, args, only)?;
    }
}

/// Lets the scrapers and ingress controllers of a namespace reach all pods.
pub(super) fn allow_future_targets(
    global: &GlobalArgs,
    args: &Args,
    namespace: &str,
) -> Result<Exit, CommandError> {
    let session = Session::open_for_change(&global.workspace(), "promote", args.dry_run.mode)?;
    let promotion = Promotion::new(namespace, &args.state, args.request());
    let plan = step::allow_future_targets(&session, &promotion)?;
    if plan.operations.is_empty() {
        output::report("note: no policy of a scraper or an ingress controller lacks the rule");
    }
    session.execute_for_connections(plan)
}

/// After a step to monitor mode, turns Cilium's DNS proxy on where the user wants it, or says how to.
pub(super) fn offer_dns_proxies(
    global: &GlobalArgs,
    args: &Args,
    outcomes: &Outcomes,
) -> Result<Exit, CommandError> {
    let mut exit = Exit::Done;
    for (namespace, outcome) in outcomes {
        let Ok(outcome) = outcome else { continue };
        let global = &global.in_namespace(namespace);
        if offer_dns_proxy(global, args, namespace, &outcome.unnamed_servers)? != Exit::Done {
            exit = Exit::Negative;
        }
    }
    Ok(exit)
}

/// The namespaces that get the rule for later targets; `None` if there was nothing to ask.
fn ask_about_future_targets(
    args: &Args,
    outcomes: &Outcomes,
) -> Result<Option<Vec<String>>, CommandError> {
    if args.accept.contains(&CheckName::FutureTargets) {
        return Ok(None);
    }

    let mut wanted = None;
    for (namespace, outcome) in outcomes {
        let workloads = outcome.iter().flat_map(|outcome| &outcome.discovering);
        let names = list_some(workloads.map(qualified_name).collect::<Vec<_>>(), 5);
        if names.is_empty() {
            continue;
        }

        output::report(&escaped_line(&format!(
            "{names} will reach only today's targets; one egress rule can allow every TCP port of every pod in the cluster, and the targets' own ingress still decides"
        )));
        let wanted: &mut Vec<_> = wanted.get_or_insert_default();
        if output::agrees("add that rule")? {
            wanted.push(namespace.clone());
        }
    }
    Ok(wanted)
}

fn offer_dns_proxy(
    global: &GlobalArgs,
    args: &Args,
    namespace: &str,
    workloads: &[UnnamedServers],
) -> Result<Exit, CommandError> {
    let names = || workloads.iter().map(|unnamed| qualified_name(&unnamed.workload));
    if args.dns_proxy && workloads.is_empty() {
        output::report("note: no further workload needs the DNS proxy, or can have it");
    }
    if args.dns_proxy && args.dry_run.mode.is_some() {
        names().for_each(|name| {
            output::report(&escaped_line(&format!("{name} would get the DNS proxy")));
        });
    }
    if workloads.is_empty() || args.dry_run.mode.is_some() || args.protect {
        return Ok(Exit::Done);
    }

    if !args.dns_proxy {
        output::report(&escaped_line(&format!(
            "outside servers of {} are known only by address; Cilium's DNS proxy shows their names, but lookups pause while Cilium restarts",
            list_some(names(), 5)
        )));
        if !args.can_ask() {
            let command =
                Subcommand::Promote.with([&format!("namespace/{namespace}"), "--dns-proxy"]);
            let command = next_step::with_same_flags(args, command);
            report_advice(advice!["hint: to turn it on for these only, run ", command]);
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
    session.execute(plan)
}

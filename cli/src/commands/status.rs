//! `status`: shows where each namespace stands, and the counts of everything that was learned.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_api::Mode;
use netenf_learn::Subjects;
use netenf_learn::proposal::Funnel;
use netenf_proposals::text::describe_unexpected_denials;
use netenf_store::Resource;
use netenf_workflow::{NamespaceStatus, warn_of_missed_workloads};
use netenf_workspace::Session;
use netenf_workspace::learned_state::{Dropped, LearnedState, Unassigned};
use serde::Serialize;

use crate::args::GlobalArgs;
use crate::clock;
use crate::error::{CommandError, Exit};
use crate::output::{self, JsonFormat, OrTemplate, escaped, print, report};
use crate::wiring::agent_status::uncovered_line;
use crate::wiring::recording_report;
use crate::wiring::recording_report::FunnelJson;

mod cluster;
mod namespaces;

use namespaces::NamespaceJson;

/// How many entries of a list are shown in text.
const SHOWN: usize = 20;

/// Show where each namespace stands, and how many flows were learned, skipped and lost
///
/// It begins with all namespaces, or that of -n: the state, the undecided connections, the open pods and
/// the next step. The counts show why a proposal is missing. Each flow is counted once: as learned, skipped
/// (with the reason), uncovered, violation or error. On a cluster it also shows the agent, its source,
/// gaps in the evidence and your rights.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Show the counts of a folder
  kubectl netenf status --dir policies

  # Print the counts as JSON
  kubectl netenf status --dir policies -o json

  # For CI: fail if nothing was learned, or if flows were invalid or lost
  kubectl netenf status --dir policies --exit-code")]
pub(crate) struct Args {
    /// Exit with 1 if nothing was learned or a policy is suspended, or after unexpected denials, errors, losses, missing nodes
    /// or exceeded limits; on a cluster also if the agent or its source is down, silent or of another version
    #[arg(long = "exit-code")]
    check: bool,
    /// Output: json or a template
    #[arg(short, long, value_enum, value_name = "FORMAT")]
    #[arg(value_parser = OrTemplate(JsonFormat::Json))]
    output: Option<JsonFormat>,
}

/// The output of `-o json` for a folder.
#[derive(Serialize)]
struct StatusJson<'a> {
    #[serde(flatten)]
    funnel: FunnelJson<'a>,
    namespaces: Vec<NamespaceJson<'a>>,
    window: WindowJson<'a>,
    nodes: &'a BTreeMap<String, String>,
    unplaced: &'a [Unassigned],
    cut: &'a Dropped,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct WindowJson<'a> {
    first: Option<&'a Time>,
    last: Option<&'a Time>,
    recorded_seconds: Option<i64>,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    // The namespace of the context does not limit the list.
    let only = global.selected_namespace();
    let global = &global.with_store()?;
    if let Some(connection) = &global.cluster {
        return cluster::run(global, connection, only, args);
    }
    let mut session = Session::open(&global.workspace())?;
    let state = session.state()?;
    let (namespaces, _) = namespaces::read(&mut session, global, only);
    let funnel = state.funnel();
    print(&match args.output {
        Some(JsonFormat::Json) => output::json(&as_json(&namespaces, &state, &funnel))?,
        None => namespaces::text(&namespaces) + &text(&session, &state, &funnel),
    })?;
    let mut problems = Vec::new();
    if args.check {
        problems.extend(unknown_namespace(&namespaces, only));
        problems.extend(find_problems(&session, &state, &funnel));
    }
    Ok(session.fail_if_unreadable(report_problems(&problems)))
}

/// Reports the result of `--exit-code`.
fn report_problems(problems: &[String]) -> Exit {
    if problems.is_empty() {
        return Exit::Done;
    }
    report(&escaped(&format!("check failed: {}", problems.join(", "))));
    Exit::Negative
}

/// The problem of a namespace that was asked for, and that is not among `namespaces`.
fn unknown_namespace(namespaces: &[NamespaceStatus], only: Option<&str>) -> Option<String> {
    let name = only.filter(|_| namespaces.is_empty())?;
    Some(format!("no workload, proposal or policy is known in namespace {name}"))
}

/// The problems for which `--exit-code` fails.
fn find_problems(session: &Session, state: &LearnedState, funnel: &Funnel) -> Vec<String> {
    let missing = missing_nodes(state);
    let lost = funnel.lost;
    [
        unexpected_denials(session, None),
        suspensions(session, None),
        (funnel.learned == 0).then(|| "nothing was learned".to_owned()),
        (funnel.errors > 0).then(|| format!("errors: {}", funnel.errors)),
        (lost > 0).then(|| format!("lost by the sources: {lost}")),
        (missing > 0).then(|| format!("nodes that do not report: {missing}")),
        (state.dropped != Dropped::default())
            .then(|| "the limits of the folder were exceeded".to_owned()),
    ]
    .into_iter()
    .flatten()
    .chain(open_pods(session, None))
    .collect()
}

fn as_json<'a>(
    namespaces: &'a [NamespaceStatus],
    state: &'a LearnedState,
    funnel: &'a Funnel,
) -> StatusJson<'a> {
    StatusJson {
        funnel: recording_report::funnel_json(funnel),
        namespaces: namespaces::json(namespaces),
        window: WindowJson {
            first: state.first.as_ref(),
            last: state.last.as_ref(),
            recorded_seconds: state.recorded().window(),
        },
        nodes: &state.nodes,
        unplaced: &state.unassigned,
        cut: &state.dropped,
    }
}

fn unexpected_denials(session: &Session, namespace: Option<&str>) -> Option<String> {
    let objects = session.listing().objects.iter().map(|stored| &stored.object);
    let selected =
        objects.filter(|object| namespace.is_none_or(|name| object.key().namespace == name));
    describe_unexpected_denials(selected.flat_map(Resource::violations))
}

fn suspensions(session: &Session, namespace: Option<&str>) -> Option<String> {
    let objects = session.listing().objects.iter().map(|stored| &stored.object);
    let keys = objects
        .filter(|object| object.suspension().is_some())
        .map(Resource::key)
        .filter(|key| namespace.is_none_or(|name| key.namespace == name));
    let names: Vec<_> = keys.map(|key| output::policy_name(&key, true)).collect();
    (!names.is_empty())
        .then(|| format!("not enforced until promote --resume: {}", output::list_some(names, 3)))
}

/// Names the workloads that a default-deny does not select.
fn open_pods(session: &Session, namespace: Option<&str>) -> Vec<String> {
    let warnings = warn_of_missed_workloads(session, namespace).into_iter();
    warnings.map(|warning| warning.text(output::place())).collect()
}

fn missing_nodes(state: &LearnedState) -> usize {
    state.nodes.values().filter(|word| *word != "Connected").count()
}

fn text(session: &Session, state: &LearnedState, funnel: &Funnel) -> String {
    let mut lines =
        Vec::from_iter(unexpected_denials(session, None).map(|text| format!("DEGRADED    {text}")));
    lines.extend(suspensions(session, None).map(|text| format!("SUSPENDED   {text}")));
    lines.extend(open_pods(session, None).iter().map(|text| format!("OPEN        {text}")));
    lines.push(objects(session));
    let recorded = state.recorded();
    match (recorded.window(), &state.first, &state.last) {
        (Some(window), Some(first), Some(last)) => {
            let pauses = match recorded.pauses() {
                0 => String::new(),
                pauses => format!(", {} without any flow", clock::format_duration(pauses)),
            };
            lines.push(format!(
                "window      {} ({} to {}{pauses})",
                clock::format_duration(window),
                first.0,
                last.0
            ));
        }
        _ => lines.push("window      none: no flow with a time was learned".to_owned()),
    }
    lines.push(format!("received    {}", funnel.received));
    lines.push(format!("learned     {}", funnel.learned));
    lines.push(uncovered_line(funnel.uncovered));
    lines.push(format!("violations  {}", funnel.violations));
    lines.push(format!("errors      {}", funnel.errors));
    lines.push(format!(
        "skipped     {}",
        funnel.skipped.values().copied().fold(0, u64::saturating_add)
    ));
    lines.extend(output::skip_reasons(&funnel.skipped).iter().map(|reason| format!("  {reason}")));
    lines.push(format!(
        "lost        {} (reported by the sources, not part of received)",
        funnel.lost
    ));
    if !state.nodes.is_empty() {
        let connected = state.nodes.len() - missing_nodes(state);
        lines.push(format!("nodes       {connected}/{} report", state.nodes.len()));
        let missing = state.nodes.iter().filter(|(_, word)| *word != "Connected");
        lines.extend(missing.map(|(node, word)| format!("  {node:<22}{word}")));
    }
    if !state.unassigned.is_empty() {
        lines.push(format!("without a proposal  {}", state.unassigned.len()));
        lines.extend(state.unassigned.iter().take(SHOWN).map(unassigned_text));
        if let Some(more @ 1..) = state.unassigned.len().checked_sub(SHOWN) {
            lines.push(format!("  and {more} more; -o json shows all"));
        }
    }
    lines.extend(exceeded_limits(state));
    escaped(&(lines.join("\n") + "\n"))
}

/// A line with the entries that exceed the limits of a folder, if there are any.
fn exceeded_limits(state: &LearnedState) -> Option<String> {
    let Dropped { edges, unassigned, nodes, denials } = state.dropped;
    let parts = [
        ("edges", edges),
        ("without a proposal", unassigned),
        ("nodes", nodes),
        ("denials", denials),
    ];
    let parts = parts.iter().filter(|(_, count)| *count > 0);
    let parts: Vec<String> = parts.map(|(name, count)| format!("{name}: {count}")).collect();
    let line = format!("not stored  {} (over the limits of a folder)", parts.join(", "));
    (!parts.is_empty()).then_some(line)
}

fn unassigned_text(unassigned: &netenf_workspace::learned_state::Unassigned) -> String {
    let (subject, peer) = (output::peer(&unassigned.subject), output::peer(&unassigned.peer));
    let port = unassigned.port.map_or_default(|port| format!("{port}/"));
    let arrow = match unassigned.direction {
        netenf_api::Direction::Egress => "->",
        netenf_api::Direction::Ingress => "<-",
    };
    let kind = unassigned.subject.kind.as_deref().unwrap_or_default();
    let needs_all_subjects = Subjects::All.cover(kind) && !Subjects::Standard.cover(kind);
    let note =
        if needs_all_subjects { "; learn with --subjects all to get a proposal" } else { "" };
    // A newer version may have stored a reason that this one does not know.
    let reason = unassigned
        .reason
        .parse()
        .map_or(unassigned.reason.as_str(), |reason| output::uncovered_reason(reason));
    format!(
        "  {subject} {arrow} {peer} {port}{}, {}: {reason}{note}",
        unassigned.protocol,
        output::times(unassigned.count)
    )
}

fn objects(session: &Session) -> String {
    let proposals = session.listing().proposals().count();
    let modes: Vec<Mode> = session
        .listing()
        .policies()
        .map(netenf_api::WorkloadNetworkPolicy::mode_in_force)
        .collect();
    let count = |mode: Mode| modes.iter().filter(|other| **other == mode).count();
    format!(
        "objects     {}, {} monitor, {} protect",
        output::pluralize(proposals, "proposal"),
        count(Mode::Monitor),
        count(Mode::Protect)
    )
}

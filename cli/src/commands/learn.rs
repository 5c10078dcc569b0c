//! `learn`: creates proposals from recorded or live flows, or shows those of the agent.

use std::collections::BTreeSet;
use std::sync::Arc;

use clap::ValueEnum;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_analysis::coverage::RecordedInput;
use netenf_analysis::denied_traffic::monitored_policy;
use netenf_analysis::endpoint;
use netenf_analysis::suggestion::similar_names;
use netenf_learn::classify::SkipReason;
use netenf_learn::proposal::{LearningResult, Proposal};
use netenf_learn::{
    Config, ExternalPeers, Learner, Limits, PeerKind, PeerScope, Scope, Subjects, Timestamp,
    Workload,
};
use netenf_objects::Index;
use netenf_proposals::text::Subcommand;
use netenf_proposals::{advice, render};
use netenf_store::Resource;
use netenf_workflow::UncoveredConnections;
use netenf_workspace::session::{self, Contents, LearnOptions, LearnTotals, Session};

use crate::args::{DryRun, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::output::{self, BufferedPrinter, escaped, print, report};
use crate::wiring::direct_flows::DirectSource;
use crate::wiring::live_flows;
use crate::wiring::recording::{Period, ReadRecording, Recording};
use crate::wiring::recording_report;

mod cluster;
mod direct;
mod hints;

/// Learn from traffic and propose policies
///
/// In a cluster the agent learns all the time. This command shows its source, what it skipped and
/// what it proposes; --watch and --for follow it.
///
/// Without an agent, or with --from-cluster, it reads Hubble Relay or Goldmane through a port-forward:
/// the flows that they still hold, and with --for or --watch also new ones. It changes nothing in the
/// cluster, and Ctrl-C keeps what was learned.
///
/// With --input-file it reads recordings of Hubble (hubble observe -o json), Goldmane, ztunnel or
/// the node agent. For each workload and direction it proposes a policy that allows only the
/// connections that were seen. Connections that no rule can express are listed as uncovered. With
/// --dir the proposals are merged into a folder; without it they are printed and nothing is stored.
///
/// Exits with 1 if some flows cannot be read; the others are still learned. A folder then fails the
/// preflight until you learn the corrected recording.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Print proposals from a recording; nothing is stored
  kubectl netenf learn --input-file flows.jsonl

  # Use the cluster's objects to identify workloads, and store the proposals in a folder
  kubectl netenf learn --input-file flows.jsonl --cluster-state state.yaml --dir policies

  # Learn a namespace from the cluster for 10 minutes, with nothing installed
  kubectl netenf learn -n shop --from-cluster --for 10m --dir policies

  # Learn one namespace from a compressed recording, and print the counts
  kubectl netenf learn -n shop --input-file flows.jsonl.gz -o json")]
pub(crate) struct Args {
    #[command(flatten)]
    recording: Recording,
    /// Workloads to learn, as KIND/NAME; all workloads by default
    #[arg(value_name = "WORKLOAD")]
    workloads: Vec<String>,
    /// Read flows from Hubble Relay or Goldmane, not from the agent; also works with --dir
    #[arg(long, conflicts_with = "files")]
    from_cluster: bool,
    /// Follow the cluster until Ctrl-C, then print the summary
    #[arg(short, long, conflicts_with = "files")]
    watch: bool,
    /// Follow the cluster for a time, such as 10m, then print the summary
    #[arg(long = "for", value_name = "DURATION", conflicts_with = "files", value_parser = crate::clock::parse_seconds)]
    duration: Option<i64>,
    /// Namespace that gets no proposals (repeatable)
    #[arg(long, value_name = "NAMESPACE")]
    exclude_namespace: Vec<String>,
    /// Workload that gets no proposals, as [NAMESPACE/]KIND/NAME (repeatable)
    #[arg(long, value_name = "WORKLOAD")]
    exclude_workload: Vec<String>,
    /// Kinds of workloads that get proposals
    #[arg(long, value_enum, default_value_t = SubjectsName::Standard, value_name = "KINDS")]
    subjects: SubjectsName,
    /// How to treat addresses outside the cluster
    #[arg(long, value_enum, default_value_t = ExternalName::Uncovered, value_name = "HOW")]
    external: ExternalName,
    /// Which pods the rule for a peer allows
    #[arg(long, value_enum, default_value_t = PeerScopeName::Workload, value_name = "SCOPE")]
    peer_scope: PeerScopeName,
    /// Maximum number of peers in a proposal
    #[arg(long, default_value_t = Limits::default().peers, value_name = "N")]
    max_peers: usize,
    /// Maximum number of ports per peer
    #[arg(long, default_value_t = Limits::default().ports, value_name = "N")]
    max_ports: usize,
    /// Prefix length for the source address of IPv6 health probes in Istio ambient mode
    #[arg(long, default_value_t = 128, value_name = "BITS", value_parser = clap::value_parser!(u8).range(1..=128))]
    ambient_probe_prefix: u8,
    /// Learn only flows from this time on: RFC 3339, or an age such as 3d
    #[arg(long, value_name = "TIME")]
    since: Option<String>,
    /// Learn only flows before this time; with a later --since, the time between them is left out
    #[arg(long, value_name = "TIME")]
    until: Option<String>,
    /// Start over: discard the stored counts, and the evidence of proposals that are learned again
    #[arg(long)]
    fresh: bool,
    /// Show the changes without making them
    #[arg(long, value_name = "client", num_args = 0..=1, default_missing_value = "client", require_equals = true)]
    #[arg(value_parser = crate::args::dry_run_parser())]
    dry_run: Option<DryRun>,
    /// Output: yaml (proposals), json (counts), or name
    #[arg(short, long, value_enum, value_name = "FORMAT")]
    output: Option<Format>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum SubjectsName {
    #[value(help = "Deployment, StatefulSet and DaemonSet")]
    Standard,
    #[value(
        help = "Also Job, CronJob, Pod, and any other kind that controls pods, such as Rollout"
    )]
    All,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum ExternalName {
    /// List them as uncovered, so that you can allow them
    Uncovered,
    /// Add a rule for each address
    Addresses,
    /// Add a rule for each domain name; list other addresses as uncovered
    Names,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum PeerScopeName {
    /// Those of its workload
    Workload,
    /// All pods of its namespace, also those that were not seen
    Namespace,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Format {
    Yaml,
    Json,
    Name,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    if args.recording.is_given() {
        return learn(global, args, None);
    }
    let connected = if args.from_cluster {
        global.with_cluster()?
    } else {
        let connected = live_flows::connect(global, "learn");
        // A flag that needs a recording is the more likely mistake.
        let (connected, cluster) =
            connected.or_else(|error| cluster::reject_recording_flags(args).and(Err(error)))?;
        if !connected.workspace().lacks_agent() {
            return cluster::run(connected, &cluster, args);
        }
        connected
    };
    let source = DirectSource::find(&connected)?;
    learn(&GlobalArgs { dir: global.dir.clone(), cluster: None, ..connected }, args, Some(&source))
}

/// Learns from `source`, or else from the recording.
fn learn(
    global: &GlobalArgs,
    args: &Args,
    source: Option<&DirectSource>,
) -> Result<Exit, CommandError> {
    let [since, until] = [&args.since, &args.until].map(|time| {
        time.as_deref().map(|text| crate::clock::parse_time(text, crate::clock::now())).transpose()
    });
    let recording = args.recording.within(Period { since: since?, until: until? });
    let namespace = source.and(global.selected_namespace());
    let mut index = recording.index_of(source.map(DirectSource::cluster), namespace)?;
    let mut policies = Vec::new();
    let mut keep_policy = |object: &Resource| policies.extend(monitored_policy(object));
    let contents = Contents::Visited(&mut keep_policy);
    let open = |dir| {
        Session::open_or_create(&global.workspace().in_folder(dir), "learn", args.dry_run, contents)
    };
    let session = global.folder().map(open).transpose()?;
    if let Some(session) = session.as_ref().filter(|_| index.may_hide_resolvers() && !args.fresh)
        && let Some(index) = Arc::get_mut(&mut index)
    {
        index.add_seen_resolvers(&session.state()?.edges());
    }
    let configured = |config| args.config(global, config, &index);
    let (read, exit) = match source {
        Some(source) => {
            let learner = recording.live_learner(session.as_ref(), &index, configured)?;
            drop(index);
            args.read_source(source, &recording, learner)?
        }
        None => (recording.learn(session.as_ref(), &index, configured)?, Exit::Done),
    };
    let has_unreadable = read.has_unreadable();
    let ReadRecording { mut learner, summary, recorded, times, inputs } = read;
    let index = Arc::clone(learner.cluster());
    let exit = match args.check_workloads(global, &learner) {
        // Live flows cannot be read again, so those of the other workloads are kept.
        Err(error) if source.is_some() => {
            output::report_error(&error);
            if exit == Exit::Done { error.exit() } else { exit }
        }
        checked => checked.map(|()| exit)?,
    };
    learner.close_connections();
    let mut proposals = learner.proposals();
    let namespaced = global.is_all_namespaces();
    let (outcome, totals, earlier, is_first) = match &session {
        Some(session) => {
            let options = LearnOptions {
                fresh: args.fresh,
                namespace: global.selected_namespace().map(str::to_owned),
                limits: args.limits(),
                returns_proposals: args.output == Some(Format::Yaml),
                inputs: args.inputs_to_remember(global, inputs),
            };
            let (outcome, learned) =
                session.learn(proposals, policies, (&recorded, times), &index, &options)?;
            session.remember_objects(&recording.state)?;
            print(&args.changes_text(&outcome, &learned, namespaced)?)?;
            (outcome, learned.totals(), learned.earlier_window, learned.is_first)
        }
        None => {
            let last = proposals.window().map(|(_, last)| last);
            let uncovered = args.print_proposals(proposals.by_ref(), last, namespaced)?;
            let outcome = proposals.finish();
            if args.output == Some(Format::Json) {
                print(&output::json(&recording_report::funnel_json(&outcome.funnel))?)?;
            }
            let totals = LearnTotals { proposals: outcome.proposal_count, policies: 0, uncovered };
            (outcome, totals, None, false)
        }
    };
    recording_report::report_funnel(&outcome.funnel, &summary);
    let whereabouts = if outcome.unassigned.is_empty() {
        "are allowed, kept blocked or listed as violations"
    } else {
        "belong to no proposal"
    };
    report_totals(totals, (outcome.funnel.uncovered > 0).then_some(whereabouts));
    // Without it, the same flows would be counted twice; with it, other recordings are forgotten.
    let learn_again = if is_first { " --fresh" } else { "" };
    if let Some(earlier) = earlier {
        report_overlap(&earlier, &outcome);
    }
    args.report_hints(&outcome, &learner, &index, learn_again);
    if recording.state.has_files() {
        recording_report::report_missing_owners(&index);
        recording_report::report_unknown_workloads(&outcome, &index);
    }
    if source.is_some() && session.is_none() {
        report(
            "hint: nothing was stored; --from-cluster --dir DIR keeps the proposals in a folder",
        );
    }
    let Some(error) = find_incomplete(has_unreadable, &outcome) else { return Ok(exit) };
    output::report_error(&error);
    Ok(if exit == Exit::Done { error.exit() } else { exit })
}

/// The error if flows were left out, so that their connections may have no rule.
fn find_incomplete(has_unreadable: bool, outcome: &LearningResult) -> Option<CommandError> {
    if has_unreadable {
        let error = CommandError::negative(
            "some flows could not be read, and only the others were learned",
        );
        return Some(error.with_hint("correct the input, and learn it again under the same name"));
    }
    if !outcome.funnel.skipped.contains_key(SkipReason::Limit.name()) {
        return None;
    }
    let error = CommandError::negative(
        "some flows were left out at a limit, and only the others were learned",
    );
    Some(error.with_hint("learn fewer flows at a time, with -n, --since or --until"))
}

// === impl Args ===

impl Args {
    fn config(
        &self,
        global: &GlobalArgs,
        config: Config,
        index: &Index,
    ) -> Result<Config, CommandError> {
        if self.recording.has_detected_compat(index) {
            report(
                "the cluster runs the Amazon VPC CNI, so some Services need wider or further rules (marked compat); --enforcer other leaves them out",
            );
        }
        let namespace = global.selected_namespace();
        let workload = |text: &String| endpoint::parse_workload(text, namespace);
        let workloads: BTreeSet<Workload> =
            self.workloads.iter().map(workload).collect::<Result<_, _>>()?;
        let scope = Scope {
            namespaces: namespace
                .filter(|_| workloads.is_empty())
                .map(Arc::from)
                .into_iter()
                .collect(),
            exclude_namespaces: self
                .exclude_namespace
                .iter()
                .map(|name| name.as_str().into())
                .collect(),
            workloads,
            exclude_workloads: self
                .exclude_workload
                .iter()
                .map(workload)
                .collect::<Result<_, _>>()?,
        };
        let subjects = match self.subjects {
            SubjectsName::Standard => Subjects::Standard,
            SubjectsName::All => Subjects::All,
        };
        let external = match self.external {
            ExternalName::Uncovered => ExternalPeers::Uncovered,
            ExternalName::Addresses => ExternalPeers::Addresses,
            ExternalName::Names => ExternalPeers::Names,
        };
        Ok(Config {
            scope,
            subjects,
            external,
            peer_scope: self.peer_scope(config.backend.peers)?,
            limits: self.limits(),
            ambient_probe_v6_prefix: self.ambient_probe_prefix,
            ..config
        })
    }

    fn peer_scope(&self, peers: PeerKind) -> Result<PeerScope, CommandError> {
        match (self.peer_scope, peers) {
            (PeerScopeName::Workload, _) => Ok(PeerScope::Workload),
            (PeerScopeName::Namespace, PeerKind::Network) => Ok(PeerScope::Namespace),
            (PeerScopeName::Namespace, PeerKind::Identity) => Err(CommandError::usage(
                "--peer-scope namespace cannot widen the identities in Istio's rules",
            )
            .with_hint("run the command without it, or with --backend kubernetes")),
        }
    }

    /// A recording that is learned for some workloads does not end an earlier problem of the others.
    fn inputs_to_remember(
        &self,
        global: &GlobalArgs,
        mut inputs: Vec<RecordedInput>,
    ) -> Vec<RecordedInput> {
        let is_for_all_workloads = self.workloads.is_empty();
        inputs.retain(|input| is_for_all_workloads || input.problem.is_some());
        let namespace = global.selected_namespace().filter(|_| is_for_all_workloads);
        for input in &mut inputs {
            input.namespace = namespace.map(str::to_owned);
        }
        inputs
    }

    fn limits(&self) -> Limits {
        Limits { peers: self.max_peers, ports: self.max_ports, ..Limits::default() }
    }

    /// Fails if the recording has no flows of a workload that the user named.
    fn check_workloads(
        &self,
        global: &GlobalArgs,
        learner: &Learner<Arc<Index>>,
    ) -> Result<(), CommandError> {
        let full_name = |workload: &Workload| {
            let kind = workload.kind.to_ascii_lowercase();
            format!("{}/{kind}/{}", workload.namespace, workload.name)
        };
        let seen: BTreeSet<String> = learner.workloads().map(full_name).collect();
        let parse = |name: &String| -> Result<String, CommandError> {
            Ok(full_name(&endpoint::parse_workload(name, global.selected_namespace())?))
        };
        for name in &self.exclude_workload {
            let excluded = parse(name)?;
            if !seen.contains(&excluded) {
                report(&escaped(&format!("no flows found for {excluded}, which is excluded")));
            }
        }
        for name in &self.workloads {
            let wanted = parse(name)?;
            if !seen.contains(&wanted) {
                let error = CommandError::negative(format!("no flows found for {wanted}"));
                let similar = similar_names(&wanted, seen.iter().map(String::as_str));
                return Err(if similar.is_empty() {
                    error.with_hint(advice![
                        Subcommand::Flows.with(["--group"]),
                        " lists the workloads of a recording"
                    ])
                } else {
                    error.with_hint(format!("did you mean {}?", similar.join(" or ")))
                });
            }
        }
        Ok(())
    }

    /// Prints the proposals one by one, without keeping them in memory. Returns the number of their
    /// uncovered connections.
    fn print_proposals(
        &self,
        proposals: impl Iterator<Item = Proposal>,
        last: Option<Timestamp>,
        namespaced: bool,
    ) -> Result<usize, CommandError> {
        let mut uncovered = UncoveredConnections::default();
        let objects = |proposal: Proposal| {
            let object = Resource::from(render::proposal(&proposal, last));
            uncovered.add(&object, object.uncovered());
            object
        };
        let mut printer = BufferedPrinter::default();
        match self.output {
            // This format has no proposals, so only those with something to count are rendered.
            Some(Format::Json) => {
                proposals
                    .filter(|proposal| !proposal.uncovered.is_empty())
                    .map(objects)
                    .for_each(drop);
            }
            Some(Format::Name) => {
                for object in proposals.map(objects) {
                    printer.add(&(output::object_name(&object.key(), namespaced) + "\n"))?;
                }
            }
            Some(Format::Yaml) | None => {
                let mut separator = "";
                for object in proposals.map(objects) {
                    printer.add(separator)?;
                    printer.add(&output::yaml(&object)?)?;
                    separator = output::YAML_SEPARATOR;
                }
            }
        }
        printer.finish()?;
        Ok(uncovered.count())
    }

    /// Formats the changes that were made in the folder.
    fn changes_text(
        &self,
        outcome: &LearningResult,
        learned: &session::LearnResult,
        namespaced: bool,
    ) -> Result<String, CommandError> {
        match self.output {
            Some(Format::Json) => output::json(&recording_report::funnel_json(&outcome.funnel)),
            Some(Format::Name) => {
                let name = |change: &session::ObjectChange| {
                    output::object_name(&change.object, namespaced) + "\n"
                };
                Ok(learned.changes.iter().map(name).collect())
            }
            Some(Format::Yaml) => output::yaml_documents(learned.proposals.iter().cloned()),
            None => {
                let dry = if self.dry_run.is_some() { " (dry run)" } else { "" };
                let line = |change: &session::ObjectChange| {
                    format!("{} {}{dry}\n", output::object_title(&change.object), change.verb)
                };
                Ok(learned.changes.iter().map(line).collect())
            }
        }
    }
}

/// Says so if the flows are from a time that was learned before, as they may be counted twice.
fn report_overlap((first, last): &(Time, Time), outcome: &LearningResult) {
    let window = outcome.window.map(|(first, last)| {
        (netenf_objects::time::api_time(first), netenf_objects::time::api_time(last))
    });
    let Some((Some(new_first), Some(new_last))) = window else { return };
    if new_first.0 < last.0 && first.0 < new_last.0 {
        let [from, to] =
            [new_first.0.max(first.0), new_last.0.min(last.0)].map(output::format_time);
        report(&format!(
            "flows from {from} to {to} were learned before; if these are the same, they are counted twice (--fresh starts over)"
        ));
    }
}

/// Reports how many proposals, policies and uncovered connections the recording affects. `whereabouts`
/// says where the flows are that were counted as uncovered, in case no item lists them.
fn report_totals(totals: LearnTotals, whereabouts: Option<&str>) {
    let mut parts = vec![output::pluralize(totals.proposals, "proposal")];
    parts.extend((totals.policies > 0).then(|| policies(totals.policies)));
    parts.push(output::pluralize(totals.uncovered, "uncovered connection"));
    let whereabouts = whereabouts.filter(|_| totals.uncovered == 0);
    let remark = whereabouts.map(|place| format!("; the uncovered flows {place}"));
    report(&(parts.join(", ") + &remark.unwrap_or_default()));
}

fn policies(number: usize) -> String {
    if number == 1 { "1 policy".to_owned() } else { format!("{number} policies") }
}

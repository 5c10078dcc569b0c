//! The flags for a recording, and how it is fed to the learner.

use std::sync::Arc;

use clap::ValueEnum;
use netenf_analysis::coverage::{RecordedInput, describe_unwatched};
use netenf_analysis::denied_traffic::monitored_policies;
use netenf_analysis::preflight::RecordedTime;
use netenf_analysis::unused::FlowTimes;
use netenf_analysis::violation_list::all_denials;
use netenf_api::Backend;
use netenf_client::Connection;
use netenf_flows::{InputSummary, Item, Location, Record, Replay, Summary};
use netenf_learn::label::{KeyPattern, LabelRules};
use netenf_learn::{Compat, Config, Learner, Provider, Timestamp};
use netenf_loader::ClusterObjects;
use netenf_objects::Index;
use netenf_proposals::backend::capabilities;
use netenf_proposals::render;
use netenf_proposals::text::{Place, Subcommand};
use netenf_store::Resource;
use netenf_workspace::Session;
use netenf_workspace::objects::into_index;

use super::cluster_state::request;
use super::{FlowInput, GetState, progress, recording_report};
use crate::error::CommandError;
use crate::wiring::StateArgs;

/// Recorded flows, and how to interpret them.
#[derive(Debug, Clone, Default, clap::Args)]
pub(crate) struct Recording {
    #[command(flatten)]
    input: FlowInput,
    #[command(flatten)]
    pub(crate) state: StateArgs,
    /// Backend that enforces the policies; chosen from the recording's provider by default
    #[arg(long, value_enum, value_name = "BACKEND")]
    backend: Option<BackendName>,
    /// More labels to leave out of selectors because they change; a key may end with *
    #[arg(long, value_name = "KEY,...", value_delimiter = ',')]
    ignore_labels: Vec<KeyPattern>,
    /// Labels to keep in selectors although they seem to change; a key may end with *
    #[arg(long, value_name = "KEY,...", value_delimiter = ',')]
    selector_labels: Vec<KeyPattern>,
    #[arg(skip)]
    period: Period,
}

/// The time whose flows count. If it ends before it begins, it is all but the time between.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Period {
    pub(crate) since: Option<Timestamp>,
    pub(crate) until: Option<Timestamp>,
}

/// What was read from a recording.
pub(crate) struct ReadRecording {
    pub(crate) learner: Learner<Arc<Index>>,
    pub(crate) summary: Summary,
    /// The time in which its flows were observed.
    pub(crate) recorded: RecordedTime,
    pub(crate) times: FlowTimes,
    /// Each file, or the live source.
    pub(crate) inputs: Vec<RecordedInput>,
}

/// Values of `--backend`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum BackendName {
    /// Kubernetes NetworkPolicy
    Kubernetes,
    /// Istio AuthorizationPolicy
    Istio,
}

// === impl ReadRecording ===

impl ReadRecording {
    /// Whether flows may be missing because an input could not be read.
    pub(crate) fn has_unreadable(&self) -> bool {
        self.inputs.iter().any(|input| input.problem.is_some())
    }
}

// === impl Recording ===

impl Recording {
    /// Adds the connections and denials of `input` to `state`. Returns the index, and the ends of the
    /// denied connections.
    pub(super) fn add_to(
        input: &FlowInput,
        state: &mut netenf_workspace::learned_state::LearnedState,
        index: Index,
        stored: &[netenf_store::Stored],
        notes: &mut Vec<String>,
        unread: &mut Vec<String>,
    ) -> Result<(Index, Vec<netenf_learn::proposal::ObservedEndpoint>), CommandError> {
        let mut denied_ends = Vec::new();
        let (recording, index) =
            (Self { input: input.clone(), ..Self::default() }, Arc::new(index));
        if recording.is_given() {
            let ReadRecording { mut learner, summary, recorded, times, inputs } =
                recording.learn(None, &index, Ok)?;
            unread.extend(inputs.iter().filter_map(RecordedInput::describe_problem));
            learner.close_connections();
            let mut learned = learner.result();
            state.denied_by_others.extend(all_denials(
                &monitored_policies(stored),
                &mut learned,
                &index,
            ));
            super::recording_report::report_funnel(&learned.funnel, &summary);
            let is_unlisted = |denial: &&netenf_learn::proposal::Denial| {
                denial.protocol.is_none() || denial.port.is_none()
            };
            let unlisted: u64 =
                learned.denials.iter().filter(is_unlisted).map(|denial| denial.count).sum();
            if unlisted > 0 {
                let command = Subcommand::Flows.with(["--verdict", "denied"]).with(
                    input
                        .files
                        .iter()
                        .flat_map(|file| ["--input-file".into(), file.to_string_lossy()]),
                );
                let command = command.line(&Place::default());
                notes.push(format!(
                    "left out: denied flows without a port ({unlisted}); {command} lists them"
                ));
            }
            let with_gaps = learned.proposals.iter().filter(|proposal| !proposal.gaps.is_empty());
            let objects: Vec<Resource> =
                with_gaps.map(|proposal| render::proposal(proposal, None).into()).collect();
            notes.extend(describe_unwatched(&index, &objects));
            state.add(&learned, &recorded);
            state.extend_active(times.into_activity(&learned.edges, &index));
            denied_ends.extend(
                learned
                    .denials
                    .into_iter()
                    .chain(learned.audited)
                    .flat_map(|denial| [denial.source, denial.destination]),
            );
        }
        let index =
            Arc::into_inner(index).ok_or_else(|| CommandError::failed("the objects are in use"))?;
        Ok((index, denied_ends))
    }

    /// Only the flows of a period.
    pub(crate) fn within(&self, period: Period) -> Self {
        Self { period, ..self.clone() }
    }

    /// Whether a recording is given.
    pub(crate) fn is_given(&self) -> bool {
        !self.input.files.is_empty()
    }

    /// The flags that name the same recordings and objects in a suggested command.
    pub(crate) fn flags(&self) -> Vec<String> {
        let mut flags = self.input.flags();
        for place in &self.state.cluster_state {
            flags.extend(["--cluster-state".to_owned(), place.display().to_string()]);
        }
        // The path of `allow --into` stands for a kustomization or a chart.
        let kept = ["--environment=", "--exclude=", "--enforcer=", "--cluster-domain="];
        let others = self.state.other_flags().into_iter();
        flags.extend(others.filter(|flag| kept.iter().any(|start| flag.starts_with(start))));
        flags
    }

    /// The flags that interpret a recording, and whether each is set.
    pub(crate) fn given_flags(&self) -> [(&'static str, bool); 9] {
        [
            ("--provider", self.input.provider.is_some()),
            ("--strict", self.input.strict),
            ("--cluster-state", !self.state.cluster_state.is_empty()),
            ("-k or --chart", !self.state.rendered.is_empty()),
            ("--enforcer", self.state.enforcer.is_some()),
            ("--backend", self.backend.is_some()),
            (
                "--cluster-domain",
                self.state.cluster_domain.as_ref().is_some_and(|domain| domain != "cluster.local"),
            ),
            ("--ignore-labels", !self.ignore_labels.is_empty()),
            ("--selector-labels", !self.selector_labels.is_empty()),
        ]
    }

    /// Reads the cluster's objects.
    pub(crate) fn index(&self) -> Result<Arc<Index>, CommandError> {
        self.index_of(None, None)
    }

    /// Reads the objects of `--cluster-state`, or without it those of `cluster`: in `namespace` if
    /// the user may not list all.
    pub(crate) fn index_of(
        &self,
        cluster: Option<&Connection>,
        namespace: Option<&str>,
    ) -> Result<Arc<Index>, CommandError> {
        let mut objects = ClusterObjects::default();
        objects.index = Index::default().with_label_rules(self.label_rules());
        objects.load(request(&self.state, cluster, namespace))?;
        Ok(Arc::new(into_index(objects, &crate::output::reporter())))
    }

    pub(super) fn label_rules(&self) -> LabelRules {
        LabelRules::new(&self.ignore_labels, &self.selector_labels)
    }

    /// Whether the record is a flow outside the selected period.
    pub(super) fn leaves_out(&self, record: &Record) -> bool {
        self.period.leaves_out(record)
    }

    /// Feeds the recording to a learner. `customize` may change the learner's configuration. Fails
    /// if the folder of `session` has policies for another backend.
    pub(crate) fn learn(
        &self,
        session: Option<&Session>,
        index: &Arc<Index>,
        customize: impl Fn(Config) -> Result<Config, CommandError>,
    ) -> Result<ReadRecording, CommandError> {
        feed(
            &mut self.input.replay()?,
            |provider| self.backend_for(provider, index),
            |backend| customize(self.config(session, index, backend)?),
            index,
            self.period,
        )
    }

    /// A learner for the flows of Hubble Relay or Goldmane, as [`Self::learn`] would create it.
    pub(crate) fn live_learner(
        &self,
        session: Option<&Session>,
        index: &Arc<Index>,
        customize: impl Fn(Config) -> Result<Config, CommandError>,
    ) -> Result<Learner<Arc<Index>>, CommandError> {
        let config = self.config(session, index, self.backend_for(Provider::Hubble, index)?)?;
        Ok(Learner::new(customize(config)?, Arc::clone(index)))
    }

    fn backend_for(&self, provider: Provider, index: &Index) -> Result<Backend, CommandError> {
        let backend = backend(self.backend, provider);
        let has_identities = provider == Provider::Ztunnel || !index.istiod_namespaces().is_empty();
        if backend == Backend::Istio && !has_identities {
            return Err(CommandError::usage(
                "--backend istio needs mesh identities, and these flows have none",
            )
            .with_hint(
                "add --cluster-state with the pods and istiod, to take them from service accounts",
            ));
        }
        Ok(backend)
    }

    fn config(
        &self,
        session: Option<&Session>,
        index: &Index,
        backend: Backend,
    ) -> Result<Config, CommandError> {
        if let Some(session) = session {
            session.require_backend(backend)?;
        }
        Ok(Config {
            backend: capabilities(backend),
            cluster_domain: index.cluster_domain().into(),
            compat: self.compat(index),
            ..Config::default()
        })
    }

    /// Whether rules are adapted to the Amazon VPC CNI because it was found in the cluster, not
    /// because of a flag.
    pub(crate) fn has_detected_compat(&self, index: &Index) -> bool {
        self.state.enforcer.is_none() && index.plugin_to_adapt_to().is_some()
    }

    /// What the rules are adapted to.
    fn compat(&self, index: &Index) -> Compat {
        let plugin = self.state.enforcer.or_else(|| index.plugin_to_adapt_to());
        plugin.map_or_default(|plugin| plugin.compat)
    }
}

impl Period {
    fn leaves_out(self, record: &Record) -> bool {
        matches!(record, Record::Flow(flow) if flow.time.is_some_and(|time| !self.contains(time)))
    }

    fn contains(self, time: Timestamp) -> bool {
        match (self.since, self.until) {
            (Some(since), Some(until)) if until < since => time < until || since <= time,
            (since, until) => {
                since.is_none_or(|since| since <= time) && until.is_none_or(|until| time < until)
            }
        }
    }
}

/// The backend of `--backend`, else that of the recording's provider.
fn backend(given: Option<BackendName>, provider: Provider) -> Backend {
    match (given, provider) {
        (Some(BackendName::Istio), _) | (None, Provider::Ztunnel) => Backend::Istio,
        (Some(BackendName::Kubernetes), _)
        | (None, Provider::Hubble | Provider::Goldmane | Provider::Node | Provider::Log(_)) => {
            Backend::Kubernetes
        }
    }
}

/// Feeds a recording to a learner, and shows a progress bar. The provider of the first record
/// determines the backend and the configuration. Fails if a later record needs another backend.
fn feed(
    replay: &mut Replay,
    backend: impl Fn(Provider) -> Result<Backend, CommandError>,
    configure: impl Fn(Backend) -> Result<Config, CommandError>,
    index: &Arc<Index>,
    period: Period,
) -> Result<ReadRecording, CommandError> {
    let mut recorded = RecordedTime::default();
    let mut learner: Option<(Provider, Backend, Learner<Arc<Index>>)> = None;
    let mut cluster = None;
    let mut with_flows = Vec::new();
    let mut bar = progress::Bar::new();
    let (mut times, mut left_out) = (FlowTimes::default(), 0);
    while let Some(item) = replay.next().map_err(crate::error::replay_error)? {
        if period.leaves_out(&item.record) {
            left_out += 1;
            continue;
        }
        let provider = provider(&item.record);
        if learner.as_ref().is_none_or(|(known, ..)| *known != provider) {
            let backend = backend(provider)?;
            let current = match learner.take() {
                None => Learner::new(configure(backend)?, Arc::clone(index)),
                Some((_, known, learner)) if known == backend => learner,
                Some(_) => return Err(mixed_backends(&item.location)),
            };
            learner = Some((provider, backend, current));
        }
        let Some((_, _, learner)) = &mut learner else { continue };
        if matches!(provider, Provider::Node | Provider::Log(_)) {
            require_objects(&item, index)?;
            require_one_cluster(&item, &mut cluster)?;
        }
        observe(learner, (&mut recorded, &mut times), &item.record);
        extend_period(&mut with_flows, &item);
        if bar.is_due() {
            bar.show(replay.progress());
        }
    }
    drop(bar);
    if left_out > 0 {
        crate::output::report(&format!(
            "left out by --since and --until: {}",
            crate::output::pluralize(left_out, "flow")
        ));
    }
    let summary = replay.summary().clone();
    let mut learner = match learner {
        Some((_, _, learner)) => learner,
        None => Learner::new(configure(backend(Provider::Hubble)?)?, Arc::clone(index)),
    };
    learner.release_forwarded_requests(None);
    for _ in 0..summary.unreadable() {
        learner.add_error();
    }
    recording_report::report_unreadable(&summary);
    let inputs = describe_inputs(&summary, &with_flows);
    Ok(ReadRecording { learner, summary, recorded, times, inputs })
}

/// Adds the time of a flow to the last of the `inputs`, or to a new one.
fn extend_period(inputs: &mut Vec<RecordedInput>, item: &Item) {
    let Record::Flow(flow) = &item.record else { return };
    let Some(time) = flow.time else { return };
    let name = &*item.location.input;
    if inputs.last().is_none_or(|input| input.name != name) {
        inputs.push(RecordedInput { name: name.to_owned(), ..RecordedInput::default() });
    }
    if let Some(input) = inputs.last_mut() {
        input.add_flow(time.0.div_euclid(1_000_000_000));
    }
}

/// All inputs with their problems, and with the periods of those `with_flows`.
fn describe_inputs(summary: &Summary, with_flows: &[RecordedInput]) -> Vec<RecordedInput> {
    let describe = |input: &InputSummary| RecordedInput {
        name: input.input.to_string(),
        namespace: None,
        period: with_flows
            .iter()
            .find(|read| *read.name == *input.input)
            .and_then(|read| read.period),
        problem: input.problem(),
    };
    summary.inputs.iter().map(describe).collect()
}

/// Fails for a flow with nothing but addresses if no objects say whose they are. Skipping it would
/// look like traffic without violations.
fn require_objects(item: &Item, index: &Index) -> Result<(), CommandError> {
    if !(index.is_empty()
        && matches!(&item.record, Record::Flow(flow) if flow.has_only_addresses()))
    {
        return Ok(());
    }
    Err(CommandError::usage(format!("{}: the recording names no pods", item.location))
        .with_hint(format!("run {GetState} > state.yaml, and add --cluster-state state.yaml")))
}

/// Fails for a flow of another cluster than the `first`. Its workloads may have the same names.
fn require_one_cluster(item: &Item, first: &mut Option<Arc<str>>) -> Result<(), CommandError> {
    let Record::Flow(flow) = &item.record else { return Ok(()) };
    let Some(cluster) = &flow.log_cluster else { return Ok(()) };
    let first = first.get_or_insert_with(|| Arc::clone(cluster));
    if first == cluster {
        return Ok(());
    }
    Err(CommandError::usage(format!(
        "{}: the log mixes the clusters {first} and {cluster}",
        item.location
    ))
    .with_hint(
        "read it again with a filter on resource.labels.cluster_name and resource.labels.location",
    ))
}

/// The provider of a record. Losses and states of nodes count as Hubble's, which has the same
/// backend as the node agents.
fn provider(record: &Record) -> Provider {
    match record {
        Record::Flow(observation) => observation.provider,
        Record::Lost(_) | Record::NodeStatus(_) => Provider::Hubble,
    }
}

/// Adds a record to the learner, and the time of a flow to the recorded times.
pub(super) fn observe(
    learner: &mut Learner<Arc<Index>>,
    (recorded, times): (&mut RecordedTime, &mut FlowTimes),
    record: &Record,
) {
    match record {
        Record::Flow(observation) => {
            learner.observe(observation);
            if let Some(time) = observation.time {
                let second = time.0.div_euclid(1_000_000_000);
                recorded.add_flow(second);
                times.add(observation, second);
            }
        }
        Record::Lost(lost) => learner.add_loss(lost),
        Record::NodeStatus(status) => learner.update_nodes(status),
    }
}

fn mixed_backends(location: &Location) -> CommandError {
    CommandError::usage(format!(
        "{location}: cannot mix flows for Istio policies with flows for NetworkPolicies"
    ))
    .with_hint("learn them into separate folders, or add --backend kubernetes")
}

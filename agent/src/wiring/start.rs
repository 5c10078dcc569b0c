//! Starts the parts of the controller and connects them.

use std::collections::BTreeSet;
use std::sync::{Arc, RwLock};

use anyhow::Context as _;
use kube::{Client, Config};
use netenf_api::Backend;
use netenf_api::leader::{self, LeaderDetails};
use netenf_api::metadata::LEARNED_UNTIL_ANNOTATION;
use netenf_cluster::Kind;
use netenf_cluster::client::without_retries;
use netenf_cluster::event::EventRecorder;
use netenf_cluster::health::{self, ServerHealth};
use netenf_cluster::lease::{self, ElectionConfig, Elector, Leadership, LeaseAnnotation, Timing};
use netenf_cluster::queue::{self, Limits, Queue};
use netenf_cluster::watch::Watches;
use netenf_cluster::writer::Writer;
use netenf_flows::live::State;
use netenf_learn::Timestamp;
use netenf_objects::Index;
use netenf_proto::netenf::v1::Provider;
use netenf_telemetry::Telemetry;
use tokio::sync::{oneshot, watch};
use tokio::task::JoinSet;

use super::Parts;
use crate::arguments::ControllerArguments;
use crate::clock::now;
use crate::controller::Controller;
use crate::drops::{DropEvents, SharedDrops};
use crate::enforcement::Enforcement;
use crate::flow_buffer::FlowBuffer;
use crate::grpc_server::Service;
use crate::learning::{Learning, SocketServer};
use crate::metrics::Metrics;
use crate::neighbors::NeighborWriter;
use crate::object_cache::SharedObjectCache;
use crate::object_key::ObjectKey;
use crate::readiness::Readiness;
use crate::reconciler::Reconciler;
use crate::resume::format_annotation;
use crate::scheduling_gates::SchedulingGates;
use crate::source::Source;
use crate::source_report::SourceReporter;
use crate::status::SharedStatus;
use crate::unreadable_objects::UnreadableObjects;

/// Number of objects that are written at the same time. The API server takes longer than the agent
/// for each.
const RECONCILERS: usize = 8;

/// The state that several parts use.
struct Shared {
    backend: Backend,
    index: Arc<RwLock<Index>>,
    enforcement: Arc<Enforcement>,
    cache: SharedObjectCache,
    queue: Arc<Queue<ObjectKey>>,
    flow_buffer: FlowBuffer,
    status: SharedStatus,
    drops: SharedDrops,
}

/// Starts all parts, except for the servers.
pub(super) fn start(
    config: Config,
    arguments: &ControllerArguments,
    metrics: Metrics,
) -> anyhow::Result<Parts> {
    let source = arguments.provider.source()?;
    let telemetry = Telemetry::start(&arguments.telemetry_config(), metrics.telemetry)
        .context("cannot export violations; check the flags --otlp-log-…")?;
    let writer = Writer::new(without_retries(config.clone())?, metrics.writer);
    let client = Client::try_from(config)?;
    match &source {
        Some(source) => source.connect(&client),
        None => tracing::info!("learning is turned off, since --provider-name is not set"),
    }

    let watches = Watches::start(&client, metrics.watch);
    let server_health = health::start(client.clone(), health::Schedule::QUICK, metrics.health);
    let (lease_annotation, annotations) = watch::channel(None);
    let lease = (source.as_ref().map(initial_annotation), annotations);
    let (elector, leadership) = elect(&client, arguments, writer.clone(), lease, metrics.lease);
    let shared = Shared::new(arguments, source.as_ref(), metrics.queue);
    let controller = Controller::new(
        watches.changes,
        (Arc::clone(&shared.index), Arc::clone(&shared.enforcement)),
        (shared.cache.clone(), Arc::clone(&shared.queue)),
        (leadership.clone(), metrics.policies),
    );
    let pending_kinds = controller.pending_kinds();

    let instance = arguments.pod_name.clone().unwrap_or_else(|| "netenf-agent".to_owned());
    let events = EventRecorder::start(client.clone(), instance, metrics.event);
    let reconciler =
        shared.reconciler(writer.clone(), events.clone(), telemetry.clone(), leadership.clone());
    let mut tasks = watches.tasks;
    for _ in 0..RECONCILERS {
        tasks.spawn(reconciler.clone().run());
    }
    tasks.spawn(shared.unreadable_objects(writer.clone(), leadership.clone()).run());
    tasks.spawn(shared.neighbors(&pending_kinds, &writer, &events, &leadership).run());
    shared.start_gates(arguments, (&client, &writer), &leadership, &mut tasks);
    tasks.spawn(retry_when_available(server_health.clone(), Arc::clone(&shared.queue)));

    let (source_states, source_state) = watch::channel(State::default());
    tasks.spawn(shared.status.clone().follow_source(source_state.clone()));
    let service = Service {
        flow_buffer: shared.flow_buffer.clone(),
        status: shared.status.clone(),
        drops: shared.drops.clone(),
        index: Arc::clone(&shared.index),
        cache: shared.cache.clone(),
        config: arguments.learning_config(own_namespace(arguments, &client).as_deref()),
        backend: shared.backend,
        enforcement: Arc::clone(&shared.enforcement),
        leadership: leadership.clone(),
        pending_kinds: pending_kinds.clone(),
        pod: arguments.pod_name.clone().unwrap_or_default(),
        started: now(),
    };
    let readiness = Readiness {
        pending_kinds: pending_kinds.clone(),
        watch_states: watches.states,
        server_health,
        leadership: leadership.clone(),
        source: source_state,
    };
    let (stop, stopped) = watch::channel(false);
    let (queue, namespace) = (Arc::clone(&shared.queue), agent_namespace(arguments, &client));
    let learning = source.map(|source| Learning {
        table_writer: Some(writer.clone()),
        certificates: source.certificates().map(|origin| origin.open(&client)),
        source,
        sockets: arguments.provider.sockets().map(|source| SocketServer::new(source, &client)),
        config: service.config.clone(),
        memory_limit: crate::memory::MemoryLimit::of_container(),
        backend: shared.backend,
        flush_interval: arguments.learning.learning_flush_interval,
        status_interval: arguments.wnp_status_update_interval,
        index: shared.index,
        pending_kinds,
        leadership: leadership.clone(),
        cache: shared.cache,
        queue: shared.queue,
        metrics: metrics.learning,
        flow_buffer: shared.flow_buffer,
        status: shared.status,
        drops: shared.drops,
        drop_events: Some(DropEvents::new(events, shared.enforcement)),
        source_states,
        lease_annotation,
        stop: stopped,
    });
    let learning = learning.map(|learning| start_learning(learning, writer, namespace, &mut tasks));
    Ok(Parts {
        client,
        controller,
        elector,
        leadership,
        readiness,
        service,
        learning,
        queue,
        stop,
        telemetry,
        tasks,
    })
}

// === impl Shared ===

impl Shared {
    fn new(
        arguments: &ControllerArguments,
        source: Option<&Arc<dyn Source>>,
        metrics: queue::Metrics,
    ) -> Self {
        let backend = arguments.backend();
        let index = Index::with_istio_root_namespace(arguments.istio_root_namespace.clone());
        let index = Arc::new(RwLock::new(index.with_label_rules(arguments.learning.label_rules())));
        let enforcer = arguments.provider.enforcer();
        let versions = source.and_then(|source| source.agent_states());
        let enforcement =
            Enforcement::new(Arc::clone(&index), enforcer, backend).with_node_agents(versions);
        Self {
            backend,
            index,
            enforcement: Arc::new(enforcement),
            cache: SharedObjectCache::default(),
            queue: Arc::new(Queue::new(Limits::default(), metrics)),
            flow_buffer: FlowBuffer::default(),
            drops: SharedDrops::default(),
            status: SharedStatus::new(source.map(|it| (it.provider(), it.endpoint())), now()),
        }
    }

    fn neighbors(
        &self,
        pending_kinds: &watch::Receiver<BTreeSet<Kind>>,
        writer: &Writer,
        events: &EventRecorder,
        leadership: &Leadership,
    ) -> NeighborWriter {
        NeighborWriter {
            cache: self.cache.clone(),
            index: Arc::clone(&self.index),
            pending_kinds: pending_kinds.clone(),
            writer: writer.clone(),
            events: events.clone(),
            leadership: leadership.clone(),
        }
    }

    fn unreadable_objects(&self, writer: Writer, leadership: Leadership) -> UnreadableObjects {
        UnreadableObjects { cache: self.cache.clone(), writer, leadership }
    }

    /// Starts to remove scheduling gates, if that is turned on.
    fn start_gates(
        &self,
        arguments: &ControllerArguments,
        (client, writer): (&Client, &Writer),
        leadership: &Leadership,
        tasks: &mut JoinSet<()>,
    ) {
        if arguments.scheduling_gates {
            let (pods, watch) = netenf_cluster::unscheduled_pod::watch(client.clone());
            let (cache, writer, leadership) =
                (self.cache.clone(), writer.clone(), leadership.clone());
            tasks.spawn(watch);
            tasks.spawn(SchedulingGates { pods, cache, writer, leadership }.run());
        }
    }

    fn reconciler(
        &self,
        writer: Writer,
        events: EventRecorder,
        telemetry: Telemetry,
        leadership: Leadership,
    ) -> Reconciler {
        Reconciler {
            cache: self.cache.clone(),
            queue: Arc::clone(&self.queue),
            writer,
            events,
            telemetry,
            leadership,
            backend: self.backend,
            enforcement: Arc::clone(&self.enforcement),
            refusals: Arc::default(),
            unconfirmed: Arc::default(),
            blocked_events: Arc::default(),
        }
    }
}

/// Starts to learn. The returned channel closes when learning has ended.
fn start_learning(
    learning: Learning,
    writer: Writer,
    namespace: String,
    tasks: &mut JoinSet<()>,
) -> oneshot::Receiver<()> {
    let is_reported = learning.source.provider() != Provider::Replay;
    let reporter = is_reported.then(|| SourceReporter {
        backend: learning.backend,
        source: Arc::clone(&learning.source),
        state: learning.source_states.subscribe(),
        status: learning.status.clone(),
        index: Arc::clone(&learning.index),
        writer,
        leadership: learning.leadership.clone(),
        namespace,
        interval: learning.status_interval,
        lists_sockets: learning.sockets.is_some(),
    });
    let (running, ended) = oneshot::channel();
    tasks.spawn(async move {
        match reporter {
            Some(reporter) => reporter.run_until(Box::pin(learning.run())).await,
            None => learning.run().await,
        }
        drop(running);
    });
    ended
}

/// Retries failed keys soon after the API server answers again.
async fn retry_when_available(
    mut server_health: watch::Receiver<ServerHealth>,
    queue: Arc<Queue<ObjectKey>>,
) {
    while server_health.changed().await.is_ok() {
        if *server_health.borrow_and_update() == ServerHealth::Available {
            queue.retry_soon();
        }
    }
}

/// The agent's own namespace; `None` outside of the cluster, where no policy can cut the agent off.
fn own_namespace(arguments: &ControllerArguments, client: &Client) -> Option<String> {
    let is_in_cluster = std::env::var_os("KUBERNETES_SERVICE_HOST").is_some();
    let default = || is_in_cluster.then(|| client.default_namespace().to_owned());
    arguments.namespace.clone().or_else(default)
}

/// The namespace of the agent's Lease and `FlowSource`.
fn agent_namespace(arguments: &ControllerArguments, client: &Client) -> String {
    let namespace = arguments.namespace.clone();
    namespace.unwrap_or_else(|| client.default_namespace().to_owned())
}

/// The annotation of a new Lease: nothing from the source is written yet.
fn initial_annotation(source: &Arc<dyn Source>) -> LeaseAnnotation {
    let source = source.lease_name();
    LeaseAnnotation {
        key: LEARNED_UNTIL_ANNOTATION,
        initial_value: format_annotation(&source, Timestamp(0)),
        prefix: format!("{source} "),
    }
}

/// Starts to compete for the Lease. Without `--leader-elect`, this replica always leads.
fn elect(
    client: &Client,
    arguments: &ControllerArguments,
    writer: Writer,
    (annotation, annotations): (Option<LeaseAnnotation>, watch::Receiver<Option<String>>),
    metrics: Option<lease::Metrics>,
) -> (Option<Elector>, Leadership) {
    let (Some(identity), Some(metrics)) = (arguments.pod_name.clone(), metrics) else {
        return (None, Leadership::without_election());
    };
    let details = serde_json::json!(LeaderDetails {
        pod: identity.clone(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        grpc_port: arguments.grpc_bind_address.0.port(),
        removes_gates: arguments.scheduling_gates,
    });
    let config = ElectionConfig {
        namespace: agent_namespace(arguments, client),
        name: leader::LEASE.to_owned(),
        holder_annotations: vec![(leader::ANNOTATION.to_owned(), details.to_string())],
        identity,
        timing: Timing::default(),
        annotation,
    };
    let (elector, leadership) =
        Elector::start(client.clone(), writer, &config, annotations, metrics);
    (Some(elector), leadership)
}

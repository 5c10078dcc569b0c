//! Writes the state of the source to the `FlowSource` object, where kubectl shows it.

use std::collections::BTreeSet;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use netenf_api::{FlowSource, FlowSourceSpec, FlowSourceStatus, flow_source};
use netenf_cluster::lease::Leadership;
use netenf_cluster::writer::{Cause, WriteError, Writer};
use netenf_flows::live::State;
use netenf_learn::{NodeState, without_cluster};
use netenf_objects::Index;
use netenf_objects::time::api_time;
use tokio::sync::{oneshot, watch};
use tokio::time::{Instant, sleep_until, timeout};

use crate::clock::now;
use crate::source::Source;
use crate::status::{AgentStatus, SharedStatus, printable};
use condition::{conditions, drops_visible};

mod condition;

/// The shortest time between two writes, however often the state changes.
const MIN_PAUSE: Duration = Duration::from_secs(1);

/// How often an unchanged status is written, which restores a deleted object.
const REFRESH_INTERVAL: Duration = Duration::from_mins(5);

/// For how long a connection that should have been blocked is reported.
const PROOF_LIFETIME: Duration = Duration::from_hours(1);

/// Keeps the `FlowSource` up to date while this replica leads.
pub(crate) struct SourceReporter {
    pub(crate) source: Arc<dyn Source>,
    pub(crate) backend: netenf_api::Backend,
    pub(crate) state: watch::Receiver<State>,
    pub(crate) status: SharedStatus,
    pub(crate) index: Arc<RwLock<Index>>,
    pub(crate) writer: Writer,
    pub(crate) leadership: Leadership,
    /// The agent's namespace.
    pub(crate) namespace: String,
    /// Time between two writes of counts.
    pub(crate) interval: Duration,
    /// Whether node agents list sockets beside the source.
    pub(crate) lists_sockets: bool,
}

// === impl SourceReporter ===

impl SourceReporter {
    /// Reports until `ended` completes, and then that the source is stopped.
    pub(crate) async fn run_until(mut self, ended: impl Future<Output = ()>) {
        let (running, stopped) = oneshot::channel();
        let signal = async {
            ended.await;
            drop(running);
        };
        tokio::join!(self.follow(stopped), signal);
        self.write(self.to_status(&State::Idle, &[])).await;
    }

    /// Reports until `stopped` closes. It ends only between two writes: the API server could apply a
    /// cancelled write after the next one.
    async fn follow(&mut self, mut stopped: oneshot::Receiver<()>) {
        let (mut conditions, mut written) = (Vec::new(), None::<(FlowSourceStatus, Instant)>);
        let agents = self.source.agent_states().unwrap_or_default();
        let mut resolvers = agents.resolvers();
        resolvers.mark_changed();
        loop {
            if resolvers.has_changed().unwrap_or_default() {
                let reported = resolvers
                    .borrow_and_update()
                    .iter()
                    .copied()
                    .take(flow_source::MAX_NODES)
                    .collect();
                self.index
                    .write()
                    .unwrap_or_else(PoisonError::into_inner)
                    .set_node_resolvers(reported);
            }
            let (state, started) = (self.state.borrow_and_update().clone(), Instant::now());
            let status = self.to_status(&state, &conditions);
            conditions.clone_from(&status.conditions);
            written.take_if(|(old, time)| *old != status || time.elapsed() > REFRESH_INTERVAL);
            if state != State::Idle && written.is_none() && self.write(status.clone()).await {
                written = Some((status, started));
            }
            let pause = async {
                // Either the state changes, or counts are due.
                let _ = timeout(self.interval, self.state.changed()).await;
                sleep_until(started + MIN_PAUSE.min(self.interval)).await;
            };
            tokio::select! {
                biased;
                _ = &mut stopped => return,
                () = pause => {}
                Ok(()) = resolvers.changed() => resolvers.mark_changed(),
            }
        }
    }

    fn to_status(&self, state: &State, before: &[Condition]) -> FlowSourceStatus {
        let status = self.status.snapshot();
        let number = |count: u64| i64::try_from(count).unwrap_or(i64::MAX);
        let index = self.index.read().unwrap_or_else(PoisonError::into_inner);
        let unlisted = index
            .nodes()
            .filter(|node| self.lists_sockets && !status.listing_nodes.contains(&node.name));
        let beating = &status.counts.heartbeat_nodes;
        let has_heartbeats = are_of_known_nodes(beating, &index);
        let without_heartbeat =
            index.nodes().filter(|node| has_heartbeats && !beating.contains(&node.name));
        let mut extra = Vec::new();
        if let Some(agents) = self.source.agent_states() {
            extra.push(drops_visible(index.network_plugin(), &agents.drop_visibility()));
        }
        if let Some((proof, _)) =
            status.unenforced.as_ref().filter(|(_, time)| now().minus(PROOF_LIFETIME) < *time)
        {
            extra.push((
                flow_source::NOT_ENFORCED,
                "True",
                "DeniedConnectionSucceeded",
                proof.clone(),
            ));
        }
        FlowSourceStatus {
            lists_sockets: self.lists_sockets,
            nodes_without_sockets: unlisted
                .take(flow_source::MAX_NODES)
                .map(|node| node.name.to_string())
                .collect(),
            has_heartbeats,
            nodes_without_heartbeat: without_heartbeat
                .take(flow_source::MAX_NODES)
                .map(|node| node.name.to_string())
                .collect(),
            node_resolvers: index.node_resolvers().iter().map(ToString::to_string).collect(),
            provider: self.source.name().to_owned(),
            backend: Some(self.backend),
            endpoint: self.source.endpoint(),
            conditions: conditions(state, status.last_observation, &extra, before, now()),
            last_flow: status.last_observation.and_then(api_time),
            last_successful_flow: status.last_success.and_then(api_time),
            received: number(status.funnel.received),
            lost: number(status.funnel.lost),
            repeated: number(status.counts.repeated),
            future_times: number(status.counts.future_times),
            unreadable: number(status.counts.unreadable),
            last_unreadable: status.counts.last_unreadable.and_then(api_time),
            unavailable_nodes: unavailable_nodes(&status, &index),
            audited: status.audited.to_status(),
            unreadable_sample: status.counts.unreadable_sample,
        }
    }

    /// Returns whether the status was written.
    async fn write(&self, status: FlowSourceStatus) -> bool {
        if !self.leadership.is_held() {
            return false;
        }
        let mut object = FlowSource::new(flow_source::NAME, FlowSourceSpec {});
        (object.metadata.namespace, object.status) = (Some(self.namespace.clone()), Some(status));
        let result = self.patch_or_create(&object).await;
        if let Err(error) = &result {
            tracing::warn!(
                %error,
                cause = %error.cause,
                "cannot report the state of the source; install the CRDs and roles of this version"
            );
        }
        result.is_ok()
    }

    async fn patch_or_create(&self, object: &FlowSource) -> Result<FlowSource, WriteError> {
        match self.writer.patch_status(object).await {
            Err(WriteError { cause: Cause::NotFound(_), .. }) => {
                self.writer.create(object).await?;
                self.writer.patch_status(object).await
            }
            written => written,
        }
    }
}

/// Whether there are heartbeats, and they say which nodes deliver. Those of a shipper that misnames
/// its node would make every node look silent.
fn are_of_known_nodes(heartbeats: &BTreeSet<Arc<str>>, index: &Index) -> bool {
    let Some(name) = heartbeats.first() else { return false };
    let is_known =
        index.nodes().next().is_none() || index.nodes().any(|node| heartbeats.contains(&node.name));
    if !is_known {
        tracing::warn!(?name, "heartbeats name no node of the cluster; check the log shipper");
    }
    is_known
}

/// The nodes that do not report. Hubble Relay reports a removed node as failed, so only the index
/// shows that nothing is missing.
fn unavailable_nodes(status: &AgentStatus, index: &Index) -> Vec<String> {
    let exists = |name: &str| index.endpoint_of_node(without_cluster(name)).is_some();
    let are_names_known = status.nodes.keys().any(|name| exists(name));
    let nodes = status.nodes.iter().filter(|(name, node)| {
        node.state != NodeState::Connected && (!are_names_known || exists(name))
    });
    nodes.take(flow_source::MAX_NODES).map(|(name, _)| printable(name)).collect()
}

//! The status of learning and of the source, for the gRPC API and the `FlowSource`.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use netenf_flows::live::{Counts, State};
use netenf_learn::proposal::Funnel;
use netenf_learn::{LostEvents, NodeState, NodeStatus, Observation, Timestamp};
use netenf_proto::netenf::v1::{Provider, SourceState};
use tokio::sync::watch;

use crate::clock::now;
use audit::AuditedFlows;

pub(crate) use audit::printable;

mod audit;

/// The period that the rate of observations covers.
const RATE_PERIOD: Duration = Duration::from_mins(1);

/// Maximum number of samples for the rate.
const MAX_SAMPLES: usize = 128;

/// Maximum number of losses.
const MAX_LOSSES: usize = 32;

/// Maximum number of nodes: the largest size of a cluster that Kubernetes supports.
const MAX_NODES: usize = 5_000;

/// A status behind a lock. Clones share it.
#[derive(Debug, Clone, Default)]
pub(crate) struct SharedStatus(Arc<Mutex<AgentStatus>>);

/// The source, and what was learned from it.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct AgentStatus {
    /// Provider and address; `None` if nothing is learned.
    pub(crate) source: Option<(Provider, String)>,
    pub(crate) state: SourceState,
    /// The last error; empty if there is none.
    pub(crate) message: String,
    /// Since when the source is in `state`.
    pub(crate) since: Option<Timestamp>,
    /// Time of the newest observation.
    pub(crate) last_observation: Option<Timestamp>,
    /// The time of the newest flow that did not fail, or else of the first flow.
    pub(crate) last_success: Option<Timestamp>,
    pub(crate) funnel: Funnel,
    pub(crate) counts: Counts,
    pub(crate) audited: AuditedFlows,
    /// A connection that should have been blocked, and its time.
    pub(crate) unenforced: Option<(String, Timestamp)>,
    /// Number of edges in memory.
    pub(crate) edges: usize,
    pub(crate) nodes: BTreeMap<Arc<str>, ReportedNode>,
    /// The nodes whose agents list all sockets.
    pub(crate) listing_nodes: BTreeSet<Arc<str>>,
    /// The latest losses, the newest first.
    pub(crate) losses: VecDeque<LostEvents>,
    /// Total number of observations at several times, the oldest first.
    samples: VecDeque<(Timestamp, u64)>,
}

/// The state of a node, as the source reports it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ReportedNode {
    pub(crate) state: NodeState,
    pub(crate) message: Arc<str>,
    /// The last known version of the node's agent.
    pub(crate) version: Option<Arc<str>>,
}

// === impl SharedStatus ===

impl SharedStatus {
    /// The status at the start, before `source` is read.
    pub(crate) fn new(source: Option<(Provider, String)>, now: Timestamp) -> Self {
        let state = SourceState::Connecting;
        let status = AgentStatus { source, state, since: Some(now), ..AgentStatus::default() };
        Self(Arc::new(Mutex::new(status)))
    }

    pub(crate) fn set_last_success(&self, time: Option<Timestamp>) {
        self.lock().last_success = time;
    }

    /// Sets the totals of what was learned until `last_observation`.
    pub(crate) fn set_learned(
        &self,
        funnel: &Funnel,
        edges: usize,
        last_observation: Option<Timestamp>,
        now: Timestamp,
    ) {
        let mut status = self.lock();
        status.funnel = funnel.clone();
        status.edges = edges;
        status.last_observation = last_observation;
        let is_old = |(time, _): &(Timestamp, u64)| time.distance(now) > RATE_PERIOD;
        // The newest of the old samples stays: the rate is measured from there.
        while status.samples.len() >= MAX_SAMPLES || status.samples.get(1).is_some_and(is_old) {
            status.samples.pop_front();
        }
        status.samples.push_back((now, funnel.received));
    }

    /// Copies each new state of the source to the status.
    pub(crate) async fn follow_source(self, mut states: watch::Receiver<State>) {
        loop {
            let (state, message) = convert_state(&states.borrow_and_update(), self.provider());
            self.set_source_state(state, &message, now());
            if states.changed().await.is_err() {
                return;
            }
        }
    }

    /// Sets the state of the source, with the last error or an empty message.
    pub(crate) fn set_source_state(&self, state: SourceState, message: &str, now: Timestamp) {
        let mut status = self.lock();
        if status.state != state {
            status.since = Some(now);
        }
        status.state = state;
        message.clone_into(&mut status.message);
    }

    /// Clears what an earlier term of this replica counted.
    pub(crate) fn start_term(&self) {
        let mut status = self.lock();
        (status.funnel, status.counts, status.audited, status.nodes) = Default::default();
        status.listing_nodes.clear();
        status.unenforced = None;
    }

    pub(crate) fn set_unenforced(&self, proof: Option<(String, Timestamp)>) {
        self.lock().unenforced = proof;
    }

    pub(crate) fn set_counts(&self, counts: Counts) {
        self.lock().counts = counts;
    }

    /// Counts a flow with the verdict `Audit`.
    pub(crate) fn add_audited(&self, flow: &Observation) {
        self.lock().audited.add(flow);
    }

    pub(crate) fn add_loss(&self, lost: &LostEvents) {
        let mut status = self.lock();
        status.losses.push_front(lost.clone());
        status.losses.truncate(MAX_LOSSES);
    }

    pub(crate) fn update_nodes(&self, update: &NodeStatus) {
        let mut status = self.lock();
        for name in &update.nodes {
            if status.nodes.len() >= MAX_NODES && !status.nodes.contains_key(name) {
                // Nodes that were removed from the cluster make room.
                status.nodes.retain(|_, node| node.state == NodeState::Connected);
                if status.nodes.len() >= MAX_NODES {
                    return;
                }
            }
            let message = update.message.clone().unwrap_or_default();
            let last_version = status.nodes.get(name).and_then(|node| node.version.clone());
            let version = update.version.clone().or(last_version);
            status
                .nodes
                .insert(name.clone(), ReportedNode { state: update.state, message, version });
        }
    }

    pub(crate) fn update_listing_nodes(&self, update: &NodeStatus) {
        let nodes = &mut self.lock().listing_nodes;
        for name in &update.nodes {
            if update.state != NodeState::Connected {
                nodes.remove(name);
            } else if nodes.len() < MAX_NODES {
                nodes.insert(name.clone());
            }
        }
    }

    pub(crate) fn provider(&self) -> Provider {
        self.lock().source.as_ref().map_or(Provider::Unspecified, |(provider, _)| *provider)
    }

    /// A copy of the current status.
    pub(crate) fn snapshot(&self) -> AgentStatus {
        self.lock().clone()
    }

    /// Locks the status, even if a thread panicked while it held the lock: the status is consistent
    /// after each change.
    fn lock(&self) -> MutexGuard<'_, AgentStatus> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

// === impl AgentStatus ===

impl AgentStatus {
    /// Observations per second during the last minute.
    pub(crate) fn rate(&self, now: Timestamp) -> f64 {
        let is_recent = |(time, _): &&(Timestamp, u64)| time.distance(now) <= RATE_PERIOD;
        let Some(latest) = self.samples.back().filter(is_recent) else { return 0.0 };
        let earlier = || self.samples.iter().rev().skip(1);
        let Some(first) = earlier().take_while(is_recent).last().or(earlier().next()) else {
            return 0.0;
        };
        #[expect(clippy::cast_precision_loss, reason = "a rate needs no more than 52 bits")]
        let count = latest.1.saturating_sub(first.1) as f64;
        let seconds = first.0.distance(now).as_secs_f64();
        if seconds > 0.0 { count / seconds } else { 0.0 }
    }
}

/// The source's state and message in the gRPC API. A source that ended is not read again, and
/// counts as failed.
fn convert_state(state: &State, provider: Provider) -> (SourceState, String) {
    match state {
        State::Idle => (SourceState::Unspecified, "this replica is a standby".to_owned()),
        State::Streaming => (SourceState::Streaming, String::new()),
        State::Ended => (SourceState::Failed, "the recording has ended".to_owned()),
        State::Connecting => (SourceState::Connecting, String::new()),
        State::Failed(failure) if matches!(provider, Provider::Replay | Provider::Node) => {
            (SourceState::Failed, failure.message.clone())
        }
        State::Failed(failure) => (SourceState::Connecting, failure.message.clone()),
    }
}

#[cfg(test)]
mod tests;

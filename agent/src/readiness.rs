//! Whether the agent is ready, and if not, why.
//!
//! The agent is ready while all of this is true:
//!
//! - The API server answers. A watch reports nothing if the API server hangs, so
//!   [`netenf_cluster::health`] sends its own requests.
//! - Every watch is synced. Watches report failures only, so a watch counts as synced after five
//!   seconds without one.
//! - Every kind is indexed.
//! - It is known which replica leads.
//! - The source of flows can be read.

use std::collections::{BTreeMap, BTreeSet};

use netenf_cluster::Kind;
use netenf_cluster::health::ServerHealth;
use netenf_cluster::lease::Leadership;
use netenf_cluster::watch::States;
use netenf_flows::live::State;
use serde::Serialize;
use tokio::sync::watch;

#[cfg(test)]
mod tests;

/// The states that readiness depends on.
#[derive(Clone)]
pub(crate) struct Readiness {
    /// Kinds that are not indexed yet.
    pub(crate) pending_kinds: watch::Receiver<BTreeSet<Kind>>,
    pub(crate) watch_states: watch::Receiver<States>,
    pub(crate) server_health: watch::Receiver<ServerHealth>,
    pub(crate) leadership: Leadership,
    pub(crate) source: watch::Receiver<State>,
}

/// The answer of `/readyz?verbose`.
#[derive(Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Report {
    pub(crate) ready: bool,
    leads: bool,
    /// State of the source of flows.
    source: SourceReport,
    /// Why the agent is not ready, by part; empty if it is ready.
    pub(crate) faults: BTreeMap<&'static str, String>,
    /// State of each kind's watch.
    kinds: BTreeMap<&'static str, String>,
}

#[derive(Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase", tag = "state", content = "message")]
enum SourceReport {
    Idle,
    Connecting,
    Streaming,
    Ended,
    Failed(String),
}

// === impl SourceReport ===

impl SourceReport {
    fn new(state: &State) -> Self {
        match state {
            State::Idle => Self::Idle,
            State::Connecting => Self::Connecting,
            State::Streaming => Self::Streaming,
            State::Ended => Self::Ended,
            State::Failed(failure) => Self::Failed(failure.message.clone()),
        }
    }
}

// === impl Readiness ===

impl Readiness {
    /// Checks all parts.
    pub(crate) fn report(&self) -> Report {
        let faults = faults(
            &self.pending_kinds.borrow(),
            &self.watch_states.borrow(),
            &self.server_health.borrow(),
            self.leadership.error(),
            self.source.borrow().problem().map(str::to_owned),
        );
        let states = self.watch_states.borrow();
        let kinds = states.iter().map(|(kind, state)| (kind.resource(), state.to_string()));
        Report {
            ready: faults.is_empty(),
            leads: self.leadership.is_held(),
            source: SourceReport::new(&self.source.borrow()),
            faults,
            kinds: kinds.collect(),
        }
    }
}

fn faults(
    pending_kinds: &BTreeSet<Kind>,
    watch_states: &States,
    server_health: &ServerHealth,
    lease_error: Option<String>,
    source_problem: Option<String>,
) -> BTreeMap<&'static str, String> {
    let index = pending_kinds.iter().map(|kind| (kind.resource(), "not indexed yet".to_owned()));
    let watches = watch_states.iter().filter_map(|(kind, state)| {
        state.problem(kind.presence()).map(|problem| (kind.resource(), problem))
    });
    let server = match server_health {
        ServerHealth::Available => None,
        ServerHealth::Unknown => Some(("apiServer", "not checked yet".to_owned())),
        ServerHealth::Unavailable(error) => {
            Some(("apiServer", format!("does not answer: {error}")))
        }
    };
    let lease = lease_error.map(|error| ("lease", format!("the leader is unknown: {error}")));
    let source = source_problem.map(|problem| ("source", problem));
    // The problem of a kind's watch replaces "not indexed yet", which follows from it.
    index.chain(watches).chain(server).chain(lease).chain(source).collect()
}

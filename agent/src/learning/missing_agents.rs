//! Finds the nodes whose agents have never reported.

use std::collections::BTreeSet;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use netenf_learn::{NodeState, NodeStatus, Timestamp};
use netenf_objects::Index;

use crate::status::SharedStatus;

/// The time between two checks. An agent starts, or finds a new leader, within it.
const INTERVAL: Duration = Duration::from_secs(30);

type Nodes = BTreeSet<Arc<str>>;

/// The time and the result of the last check.
#[derive(Default)]
pub(super) struct MissingAgents(Option<(Timestamp, Nodes)>);

/// The nodes of the cluster that the status does not list.
pub(super) fn nodes_without_report(index: &RwLock<Index>, status: &SharedStatus) -> Nodes {
    let known = status.snapshot().nodes;
    let index = index.read().unwrap_or_else(PoisonError::into_inner);
    index.nodes().map(|node| Arc::clone(&node.name)).filter(|it| !known.contains_key(it)).collect()
}

// === impl MissingAgents ===

impl MissingAgents {
    /// The nodes that `find` returns at two checks in a row. Their state has the time of the first,
    /// so a report that is on its way replaces it.
    pub(super) fn check(
        &mut self,
        now: Timestamp,
        find: impl FnOnce() -> Nodes,
    ) -> Option<NodeStatus> {
        if self.0.as_ref().is_some_and(|(time, _)| time.distance(now) < INTERVAL) {
            return None;
        }
        let current = find();
        let (since, earlier) = self.0.replace((now, current.clone()))?;
        let nodes: Vec<_> = earlier.intersection(&current).cloned().collect();
        (!nodes.is_empty()).then(|| NodeStatus {
            state: NodeState::Unavailable,
            nodes,
            message: Some("no node agent has reported; check its pod on this node".into()),
            version: None,
            time: Some(since),
        })
    }
}

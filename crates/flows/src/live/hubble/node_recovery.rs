//! Notices that a node reports again. Hubble Relay announces only that a node has failed, and does
//! so up to ten seconds late.

use std::collections::HashMap;
use std::sync::Arc;

use foldhash::fast::RandomState;
use netenf_learn::{Interruption, NodeState, NodeStatus, Timestamp, without_cluster};

/// The most nodes that are tracked: twice the size limit of a Kubernetes cluster.
const MAX_NODES: usize = 10_000;

/// The nodes by their name without the cluster, which flows and status events spell differently.
#[derive(Debug, Default)]
pub(super) struct NodeRecovery {
    nodes: HashMap<Box<str>, RecoveringNode, RandomState>,
}

#[derive(Debug, Default)]
struct RecoveringNode {
    last_flow: Option<Timestamp>,
    /// The node's name in the event that reported its failure, and the time of that.
    failure: Option<(Arc<str>, Option<Timestamp>)>,
}

/// The new status of nodes that report again, and the time in which they did not.
pub(super) type Recovery = (NodeStatus, Interruption);

// === impl NodeRecovery ===

impl NodeRecovery {
    /// Returns the node's recovery, if this is its first flow after a failure.
    pub(super) fn add_flow(&mut self, name: &str, time: Timestamp) -> Option<Recovery> {
        let node = match self.nodes.get_mut(without_cluster(name)) {
            Some(node) => node,
            None => self.entry(name),
        };
        node.last_flow = Some(time);
        node.take_recovery().map(|(name, since)| recovery(vec![name], since, time))
    }

    /// Returns the recovery of those failed nodes that have already sent later flows.
    pub(super) fn add_status(&mut self, status: &NodeStatus) -> Option<Recovery> {
        let (mut recovered, mut time) = (Vec::new(), None);
        for name in &status.nodes {
            let node = self.entry(name);
            let has_failed = status.state != NodeState::Connected;
            node.failure = has_failed.then(|| (Arc::clone(name), status.time));
            if let Some((name, _)) = node.take_recovery() {
                recovered.push(name);
                time = time.max(node.last_flow);
            }
        }
        time.map(|time| recovery(recovered, status.time, time))
    }

    fn entry(&mut self, name: &str) -> &mut RecoveringNode {
        if self.nodes.len() >= MAX_NODES {
            // Nodes that were removed from the cluster have the oldest flows.
            let oldest = self.nodes.values().map(|node| node.last_flow).min().flatten();
            self.nodes.retain(|_, node| node.last_flow > oldest);
        }
        self.nodes.entry(without_cluster(name).into()).or_default()
    }
}

// === impl RecoveringNode ===

impl RecoveringNode {
    fn take_recovery(&mut self) -> Option<(Arc<str>, Option<Timestamp>)> {
        self.failure.take_if(|(_, time)| *time < self.last_flow)
    }
}

fn recovery(nodes: Vec<Arc<str>>, since: Option<Timestamp>, until: Timestamp) -> Recovery {
    let node = nodes.first().filter(|_| nodes.len() == 1).cloned();
    let missed = Interruption { node, since: since.unwrap_or(until), until };
    let state = NodeState::Connected;
    (NodeStatus { state, nodes, message: None, version: None, time: Some(until) }, missed)
}

#[cfg(test)]
mod tests;

//! Tracks which nodes report. An agent opens a new connection every hour, and the old stream may
//! end after the new one begins. So a node is unavailable only after some time without any stream.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use netenf_learn::Timestamp;

/// A node is unavailable after this time without a stream. Agents reconnect within seconds.
pub(super) const UNAVAILABLE_AFTER: Duration = Duration::from_secs(30);

/// The most nodes that are tracked: the size limit of a Kubernetes cluster.
const MAX_NODES: usize = 5_000;

/// The nodes that report, and those that stopped a moment ago.
#[derive(Debug, Default)]
pub(super) struct ConnectedNodes {
    nodes: HashMap<String, ConnectedNode>,
}

#[derive(Debug, Default)]
struct ConnectedNode {
    streams: usize,
    /// When the last stream ended, and how; `None` while there is one.
    disconnected: Option<(Instant, Disconnection)>,
}

/// How the last stream of a node ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Disconnection {
    /// The time of the end, by the system clock.
    pub(super) time: Timestamp,
    /// The reason.
    pub(super) reason: String,
    /// The agent's version.
    pub(super) version: String,
}

// === impl ConnectedNodes ===

impl ConnectedNodes {
    /// Records that a stream of the node began.
    pub(super) fn connect(&mut self, node: &str) {
        let node = self.nodes.entry(node.to_owned()).or_default();
        node.streams += 1;
        node.disconnected = None;
    }

    /// Records that a stream of the node ended at `now`.
    pub(super) fn disconnect(&mut self, node: &str, disconnection: Disconnection, now: Instant) {
        let Some(node) = self.nodes.get_mut(node) else { return };
        node.streams = node.streams.saturating_sub(1);
        if node.streams == 0 {
            node.disconnected = Some((now, disconnection));
        }
    }

    /// Removes and returns a node that has had no stream for [`UNAVAILABLE_AFTER`] at `now`. If too
    /// many nodes are tracked, the one without a stream for longest is returned early.
    pub(super) fn take_unavailable(&mut self, now: Instant) -> Option<(String, Disconnection)> {
        let disconnected =
            |(name, node): (_, &ConnectedNode)| Some((node.disconnected.as_ref()?.0, name));
        let (time, name) = self.nodes.iter().filter_map(disconnected).min()?;
        if now.saturating_duration_since(time) < UNAVAILABLE_AFTER && self.nodes.len() <= MAX_NODES
        {
            return None;
        }
        let name = name.clone();
        let (_, disconnection) = self.nodes.remove(&name)?.disconnected?;
        Some((name, disconnection))
    }
}

#[cfg(test)]
mod tests;

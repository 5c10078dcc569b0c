//! Where a stream continues after a reconnection, and which time it then misses.
//!
//! A stream continues before the last flow of each node. If the node's first flow is nevertheless
//! a later one, the server no longer has all flows in between.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use foldhash::fast::RandomState;
use netenf_learn::{Interruption, Timestamp};

/// A node that is silent for so much longer than the others does not hold back the position.
const SILENCE: Duration = Duration::from_mins(1);

/// The most nodes that are tracked: twice the size limit of a Kubernetes cluster.
const MAX_NODES: usize = 10_000;

/// The first flow that a source has to deliver.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Start {
    /// The oldest one that it has.
    Oldest,
    /// That of this time.
    At(Timestamp),
    /// That of [`Self::MARGIN`] before this time, until which an earlier leader learned.
    Resume(Timestamp),
}

/// The latest flow of each node. A source without nodes has one entry.
#[derive(Debug)]
pub(super) struct Position {
    start: Start,
    nodes: HashMap<Option<Arc<str>>, LastFlow, RandomState>,
    /// When the current stream was opened.
    opened: Timestamp,
    /// When the first flow of any stream arrived.
    first_arrival: Option<Timestamp>,
}

#[derive(Debug, Clone, Copy)]
struct LastFlow {
    /// By the node's clock.
    time: Timestamp,
    /// By the agent's clock.
    arrival: Timestamp,
    is_of_current_stream: bool,
}

// === impl Start ===

impl Start {
    /// How long before a known time flows are read again, since nodes report at different speeds.
    pub const MARGIN: Duration = Duration::from_secs(10);

    /// The time of the first flow.
    pub fn time(self) -> Timestamp {
        match self {
            Self::Oldest => Timestamp(0),
            Self::At(time) => time,
            Self::Resume(time) => time.minus(Self::MARGIN),
        }
    }
}

// === impl Position ===

impl Position {
    pub(super) fn new(start: Start) -> Self {
        Self { start, nodes: HashMap::default(), opened: Timestamp(0), first_arrival: None }
    }

    /// Begins a stream. Returns the time of the first flow to ask for.
    pub(super) fn open(&mut self, now: Timestamp) -> Timestamp {
        self.opened = now;
        self.forget_silent_nodes();
        self.nodes.values_mut().for_each(|last| last.is_of_current_stream = false);
        let oldest = self.nodes.values().map(|last| last.time.minus(Start::MARGIN)).min();
        // What is before the start is not remembered as seen, and would be counted twice.
        oldest.map_or(self.start.time(), |oldest| oldest.max(self.start.time())).min(now)
    }

    /// Records a flow, also a repeated one. Returns the time that is missing before it.
    pub(super) fn advance(
        &mut self,
        node: Option<&Arc<str>>,
        time: Timestamp,
        now: Timestamp,
    ) -> Option<Interruption> {
        if self.nodes.len() >= MAX_NODES {
            self.forget_silent_nodes();
        }
        if self.nodes.len() >= MAX_NODES {
            self.nodes.clear();
        }
        let first_arrival = *self.first_arrival.get_or_insert(now);
        let flow = LastFlow { time, arrival: now, is_of_current_stream: true };
        let since = match (self.nodes.insert(node.cloned(), flow), self.start) {
            (Some(last), _) if last.is_of_current_stream => return None,
            (Some(last), _) => last.time,
            // A node whose first flow comes much later is a new one.
            (None, Start::Resume(until)) if first_arrival.distance(now) < SILENCE => until,
            (None, Start::Resume(_) | Start::At(_) | Start::Oldest) => return None,
        };
        let until = time.min(self.opened);
        (since < until).then(|| Interruption { node: node.cloned(), since, until })
    }

    /// Whether the current stream had a flow of the node.
    pub(super) fn has_flow_of(&self, node: Option<&Arc<str>>) -> bool {
        self.nodes.get(&node.cloned()).is_some_and(|last| last.is_of_current_stream)
    }

    fn forget_silent_nodes(&mut self) {
        let Some(newest) = self.nodes.values().map(|last| last.arrival).max() else { return };
        self.nodes.retain(|_, last| last.arrival.distance(newest) <= SILENCE);
    }
}

#[cfg(test)]
mod tests;

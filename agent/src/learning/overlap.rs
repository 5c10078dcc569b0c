//! Puts the first flows after a restart in order.
//!
//! Hubble Relay sends the histories of all nodes at once. A quiet node reaches new flows while a
//! busy one still repeats those that the leader before has counted. New flows therefore wait until
//! no known ones arrive any more.

use std::time::{Duration, Instant};

use netenf_learn::{Observation, Timestamp};

/// How long a server may pause within its history. Hubble Relay holds flows back for a second.
const SERVER_DELAY: Duration = Duration::from_secs(3);

/// Maximum number of flows that wait: about 20 MB.
const MAX_WAITING: usize = 65_536;

/// The time in which a server may repeat flows that an earlier leader learned.
#[derive(Debug)]
pub(super) struct Overlap {
    /// The first and the last checkpoint.
    checkpoints: (Timestamp, Timestamp),
    /// When the first flow, or the latest known one, arrived.
    last_known: Option<Instant>,
    waiting: Vec<Observation>,
}

// === impl Overlap ===

impl Overlap {
    pub(super) fn new(checkpoints: (Timestamp, Timestamp)) -> Self {
        Self { checkpoints, last_known: None, waiting: Vec::new() }
    }

    /// Keeps a flow, or returns it if it is before all checkpoints and need not wait.
    pub(super) fn hold(&mut self, flow: Observation, now: Instant) -> Option<Observation> {
        let (first, last) = self.checkpoints;
        if self.last_known.is_none() || flow.time <= Some(last) {
            self.last_known = Some(now);
        }
        if flow.time <= Some(first) {
            return Some(flow);
        }
        self.waiting.push(flow);
        None
    }

    /// Whether any flow has arrived.
    pub(super) fn has_begun(&self) -> bool {
        self.last_known.is_some()
    }

    pub(super) fn is_over(&self, now: Instant) -> bool {
        self.waiting.len() >= MAX_WAITING
            || self.last_known.is_some_and(|arrival| now - arrival >= SERVER_DELAY)
    }

    /// The flows that waited, the oldest first.
    pub(super) fn finish(mut self) -> Vec<Observation> {
        self.waiting.sort_by_key(|flow| flow.time);
        self.waiting
    }
}

#[cfg(test)]
mod tests;

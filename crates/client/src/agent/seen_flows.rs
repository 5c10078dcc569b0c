//! Recognizes flows that arrive again after a reconnection.
//!
//! A new leader reads the latest flows of the source again, so a position in the stream of the old
//! one would not help.

use std::collections::{HashMap, VecDeque};
use std::hash::{BuildHasher as _, RandomState};

use netenf_proto::netenf::v1::watch_flows_response::Event;

/// How many events are remembered: many more than an agent holds.
const CAPACITY: usize = 1 << 16;

/// Seconds and nanoseconds.
type Time = (i64, i32);

/// The latest events that were delivered.
#[derive(Default)]
pub(super) struct SeenFlows {
    hasher: RandomState,
    latest: VecDeque<(u64, Option<Time>)>,
    /// How often each event of earlier connections may still arrive.
    expected: HashMap<u64, usize>,
    /// Flows before this time were delivered and forgotten, or precede the first connection.
    oldest: Option<Time>,
    may_have_gap: bool,
}

// === impl SeenFlows ===

impl SeenFlows {
    /// Adds an event. False if an earlier connection delivered it.
    pub(super) fn add(&mut self, event: &Event) -> bool {
        let Some((key, time)) = self.identify(event) else { return true };
        if let Some(count @ 1..) = self.expected.get_mut(&key) {
            *count -= 1;
            self.may_have_gap = false;
            return false;
        }
        if time.is_some() && time < self.oldest {
            return false;
        }
        if self.latest.len() == CAPACITY {
            self.latest.pop_front();
        }
        self.latest.push_back((key, time));
        true
    }

    /// Expects all remembered events again.
    pub(super) fn reconnect(&mut self) {
        self.expected.clear();
        for (key, _) in &self.latest {
            *self.expected.entry(*key).or_default() += 1;
        }
        self.oldest = self.latest.iter().filter_map(|(_, time)| *time).min();
        self.may_have_gap = true;
    }

    /// Whether nothing shows that this connection overlaps the one before.
    pub(super) fn may_have_gap(&self) -> bool {
        self.may_have_gap
    }

    /// Leaves out what depends on policies, which may have changed. `None` for a loss of the stream
    /// itself, which is never repeated.
    fn identify(&self, event: &Event) -> Option<(u64, Option<Time>)> {
        let flow = match event {
            Event::Observation(flow) => flow,
            Event::Loss(loss) => return loss.first.map(|_| (self.hasher.hash_one(loss), None)),
        };
        let time = flow.time.map(|time| (time.seconds, time.nanos));
        let edge = flow.edge.as_ref().map(|edge| {
            let ends = [&edge.source, &edge.destination].map(|peer| {
                peer.as_ref().map(|it| (&it.address, it.address.is_empty().then_some(&it.workload)))
            });
            (ends, edge.protocol, edge.port)
        });
        Some((self.hasher.hash_one((time, &flow.node, edge, flow.source_port, flow.verdict)), time))
    }
}

#[cfg(test)]
mod tests;

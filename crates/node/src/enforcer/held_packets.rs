//! Holds first packets while one of their addresses may be that of a pod that has just started.
//!
//! A pod connects before the API server has its address. Without the wait, its own policies would
//! not apply to that connection, and those of its peers would deny it. A client does not wait if it
//! makes no difference which of the starting pods it is.

use std::net::IpAddr;
use std::time::{Duration, Instant};

use foldhash::{HashMap, HashSet};

use super::mark::Generation;
use super::view::{Query, View};

/// The wait if no pod of the address's node is starting, which covers the delay of the watch.
const SHORT_WAIT: Duration = Duration::from_secs(1);

/// The most packets that are held. The rest of the queue stays free for other packets.
const MAX_PACKETS: usize = 2048;

/// The most packets of one source, so that a scan of unused addresses leaves room for others.
const MAX_PER_SOURCE: usize = 64;

/// The most addresses that are remembered as belonging to no pod.
const MAX_UNCLAIMED: usize = 4096;

/// The held packets of one queue, each with what its verdict needs.
pub(super) struct HeldPackets<T> {
    timeout: Duration,
    packets: Vec<(Instant, Query, T)>,
    per_source: HashMap<IpAddr, usize>,
    /// Addresses for which a packet waited in vain, each with whether it was the source. They are
    /// not waited for again until other pods are starting on their node.
    unclaimed: HashSet<(IpAddr, bool, Option<u64>)>,
    /// The generation in which they were last checked.
    generation: Option<Generation>,
    /// The start of the engine's time.
    started: Instant,
}

impl<T> HeldPackets<T> {
    pub(super) fn new(timeout: Duration, started: Instant) -> Self {
        let (per_source, unclaimed) = (HashMap::default(), HashSet::default());
        Self { timeout, packets: Vec::new(), per_source, unclaimed, generation: None, started }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.packets.is_empty()
    }

    /// Whether a packet that has waited this long must go on waiting.
    pub(super) fn must_wait(&mut self, view: &View, query: &Query, waited: Duration) -> bool {
        if self.unclaimed.len() >= MAX_UNCLAIMED {
            self.unclaimed.clear();
        }
        // The next pod with one of these addresses waits again.
        if self.generation.replace(view.generation) != Some(view.generation) {
            self.unclaimed.retain(|(address, ..)| view.snapshot.pod_at(*address).is_none());
        }
        let mut must_wait = view.awaits_name(query, self.started.elapsed());
        for (address, range) in view.unknown_addresses(&query.tuple) {
            let is_source = address == query.tuple.source;
            if is_source && view.verdict_for_starting_pods(query, self.started.elapsed()).is_some()
            {
                continue;
            }
            let limit = if range.starting_pods.is_some() {
                self.timeout
            } else {
                self.timeout.min(SHORT_WAIT)
            };
            let key = (address, is_source, range.starting_pods);
            if waited >= limit {
                self.unclaimed.insert(key);
            }
            must_wait |= !self.unclaimed.contains(&key);
        }
        must_wait
    }

    /// Holds a packet, or gives it back if there is no room.
    pub(super) fn hold(&mut self, query: Query, packet: T, now: Instant) -> Result<(), T> {
        let source = query.tuple.source;
        let count = self.per_source.get(&source).copied().unwrap_or_default();
        if self.packets.len() >= MAX_PACKETS || count >= MAX_PER_SOURCE {
            return Err(packet);
        }
        self.per_source.insert(source, count + 1);
        self.packets.push((now, query, packet));
        Ok(())
    }

    /// Takes out the packets that need not wait any longer, in the order of their arrival.
    pub(super) fn release(&mut self, view: &View, now: Instant) -> Vec<(Query, T)> {
        let mut released = Vec::new();
        self.per_source.clear();
        for (since, query, packet) in std::mem::take(&mut self.packets) {
            if self.must_wait(view, &query, now.duration_since(since)) {
                *self.per_source.entry(query.tuple.source).or_default() += 1;
                self.packets.push((since, query, packet));
            } else {
                released.push((query, packet));
            }
        }
        released
    }
}

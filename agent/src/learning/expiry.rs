//! Decides when the traffic of deleted workloads is written, so that it can leave the memory.

use std::mem;
use std::time::{Duration, Instant};

use netenf_learn::{ClusterLookup, DeletedTraffic, Learner};

use crate::object_cache::SharedObjectCache;

/// How long deleted workloads stay in memory. Counts of their rules that still wait then are only in
/// the tables.
pub(super) const EXPIRY_DELAY: Duration = Duration::from_mins(10);

/// How long an object that cannot be written keeps deleted workloads in memory.
const REFUSAL_TIME: Duration = Duration::from_hours(1);

/// The progress of one group of deleted workloads.
#[derive(Default)]
pub(super) enum Expiry {
    #[default]
    Idle,
    /// They were found at that time.
    Waiting(DeletedTraffic, Instant),
    /// That number of flushes has everything about them. The last began at that time.
    Writing(DeletedTraffic, u64, Instant),
}

/// What the flush that is about to start has to do.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Duty {
    None,
    /// It must run even without new flows.
    Write,
    /// It must also forget what the learner no longer has.
    Forget,
}

impl Expiry {
    /// Takes the next step. No flush may be running.
    pub(super) fn advance(
        &mut self,
        learner: &mut Learner<impl ClusterLookup>,
        cache: &SharedObjectCache,
        now: Instant,
    ) -> Duty {
        let is_written = |flushes, since: Instant| {
            let cache = cache.lock();
            cache.pending.written_flushes() >= flushes
                && (!cache.pending.has_given_up() || now >= since + REFUSAL_TIME)
        };
        match mem::take(self) {
            Self::Idle => {
                *self = learner
                    .deleted_traffic()
                    .map_or(Self::Idle, |traffic| Self::Waiting(traffic, now));
            }
            Self::Waiting(traffic, since) if now >= since + EXPIRY_DELAY => {
                *self = Self::Writing(traffic, cache.lock().pending.flushes() + 1, now);
                return Duty::Write;
            }
            Self::Writing(traffic, flushes, since) if is_written(flushes, since) => {
                if let Some(remaining) = learner.expire(&traffic) {
                    let mut cache = cache.lock();
                    if cache.pending.has_given_up() {
                        tracing::warn!(
                            "objects that cannot be written may lack rules for deleted workloads"
                        );
                    }
                    cache.pending.expire(&remaining);
                    return Duty::Forget;
                }
            }
            unchanged @ (Self::Waiting(..) | Self::Writing(..)) => *self = unchanged,
        }
        Duty::None
    }
}

//! A queue of objects to reconcile, by key.
//!
//! - Each key is in the queue at most once, and only one worker processes it at a time.
//! - Urgent keys come before the others.
//! - A failed key is retried. The pause doubles with each failure, up to a limit.
//! - A key that the API server rejects too often is parked: it is not retried until it changes.
//! - Failures of the API server never park a key, and the pause that the server asks for is kept.
//!   The key waits for that pause in the queue; the worker continues with other keys.
//! - The number of keys is limited. Retries, parked keys and rejected changes are counted.
//!
//! [`Queue`] adds waiting, locking and metrics to the pure `QueueState`.

use std::collections::HashMap;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::{Mutex, MutexGuard, PoisonError};

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::Registry;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until};

use state::QueueState;

pub use state::{FollowUp, Full, Limits, Outcome, Priority};

mod state;

/// A queue that several tasks share.
pub struct Queue<K> {
    state: Mutex<QueueState<K>>,
    /// The keys that are being processed, with the start time.
    started: Mutex<HashMap<K, Instant>>,
    changed: Notify,
    /// Notified when nothing is left to process.
    idle: Notify,
    metrics: Metrics,
}

/// The metrics of a [`Queue`].
#[derive(Debug)]
pub struct Metrics {
    depth: Gauge,
    parked: Gauge,
    retries: Counter,
    refused: Counter,
    work: Histogram,
}

// === impl Queue ===

impl<K: Clone + Debug + Eq + Hash + Ord> Queue<K> {
    /// Creates an empty queue.
    pub fn new(limits: Limits, metrics: Metrics) -> Self {
        let (changed, idle) = (Notify::new(), Notify::new());
        let started = Mutex::default();
        Self { state: Mutex::new(QueueState::new(limits)), started, changed, idle, metrics }
    }

    /// Adds an object that changed, also if it was parked.
    ///
    /// Do not call this for changes that the worker itself made: it would process its own changes
    /// forever.
    ///
    /// # Errors
    /// If the queue is full. The caller has to add the object again later.
    pub fn add(&self, key: K, priority: Priority) -> Result<(), Full> {
        let urgent = (priority == Priority::Urgent).then(|| key.clone());
        let added = self.change(|state| {
            state.add(key, Instant::now())?;
            if let Some(key) = &urgent {
                state.expedite(key);
            }
            Ok(())
        });
        if added.is_err() {
            self.metrics.refused.inc();
        }
        added
    }

    /// Retries all keys that wait after a failure soon. For use when a common cause of failures has
    /// ended.
    pub fn retry_soon(&self) {
        self.change(|state| state.retry_soon(Instant::now()));
    }

    /// Waits for the next key that is due. No other worker gets it until [`Self::finish`] is
    /// called.
    pub async fn next(&self) -> K {
        // A key with nothing to write never waits. Thousands of them in a row would keep all
        // threads busy, until the leader had lost its Lease.
        tokio::task::yield_now().await;
        loop {
            let changed = self.changed.notified();
            let (key, due) = {
                let mut state = self.lock();
                (state.next(Instant::now()), state.next_due())
            };
            match (key, due) {
                (Some(key), _) => {
                    // More keys may be due: a notification wakes only one worker.
                    self.changed.notify_one();
                    locked(&self.started).insert(key.clone(), Instant::now());
                    return key;
                }
                (None, Some(due)) => tokio::select! {
                    () = changed => {}
                    () = sleep_until(due) => {}
                },
                (None, None) => changed.await,
            }
        }
    }

    /// Ends the processing of a key. Returns what happens to the key next.
    pub fn finish(&self, key: &K, outcome: Outcome) -> FollowUp {
        if let Some(started) = locked(&self.started).remove(key) {
            self.metrics.work.observe(started.elapsed().as_secs_f64());
        }
        let follow_up = self.change(|state| state.finish(key, outcome, Instant::now()));
        if matches!(follow_up, FollowUp::Retried { .. }) {
            self.metrics.retries.inc();
        }
        follow_up
    }

    /// Whether a key has failed so often that it is no longer retried.
    pub fn has_parked_keys(&self) -> bool {
        self.lock().parked() > 0
    }

    /// Waits until nothing is left to process, except parked keys.
    pub async fn wait_until_idle(&self) {
        loop {
            let idle = self.idle.notified();
            if self.lock().is_idle() {
                return;
            }
            idle.await;
        }
    }

    /// Changes the state, updates the metrics, and wakes a worker.
    fn change<T>(&self, change: impl FnOnce(&mut QueueState<K>) -> T) -> T {
        let mut state = self.lock();
        let result = change(&mut state);
        // Set under the lock, or the sizes of an earlier change could replace these and stay.
        self.metrics.depth.set(state.len().try_into().unwrap_or(i64::MAX));
        self.metrics.parked.set(state.parked().try_into().unwrap_or(i64::MAX));
        let is_idle = state.is_idle();
        drop(state);
        if is_idle {
            self.idle.notify_waiters();
        }
        self.changed.notify_one();
        result
    }

    fn lock(&self) -> MutexGuard<'_, QueueState<K>> {
        locked(&self.state)
    }
}

/// Locks `mutex`, also if a worker panicked: no method of the state panics halfway.
fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

// === impl Metrics ===

impl Metrics {
    /// Registers the metrics.
    pub fn new(registry: &mut Registry) -> Self {
        let metrics = Self {
            depth: Gauge::default(),
            parked: Gauge::default(),
            retries: Counter::default(),
            refused: Counter::default(),
            // From half a millisecond to 32 seconds.
            work: Histogram::new(exponential_buckets(0.0005, 4.0, 9)),
        };
        registry.register(
            "queue_depth",
            "Objects that wait, are processed, or are parked",
            metrics.depth.clone(),
        );
        registry.register(
            "queue_parked",
            "Objects that failed too often and are not retried until they change",
            metrics.parked.clone(),
        );
        registry.register(
            "queue_retries",
            "Failed attempts at an object that are retried",
            metrics.retries.clone(),
        );
        registry.register(
            "queue_refused",
            "Changes that were rejected because the queue was full",
            metrics.refused.clone(),
        );
        registry.register(
            "reconcile_duration_seconds",
            "Time of one attempt to reconcile an object",
            metrics.work.clone(),
        );
        metrics
    }
}

#[cfg(test)]
mod tests;

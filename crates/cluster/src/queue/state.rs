//! The state of a queue: which key is due when, and what happens after an attempt.
//!
//! Pure: the caller passes the time.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::hash::Hash;
use std::time::Duration;

use tokio::time::Instant;

#[cfg(test)]
mod tests;

/// The limits of a queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// Maximum number of keys, including parked ones.
    pub capacity: usize,
    /// Number of failed attempts after which a key is parked.
    pub attempts: u32,
    /// The pause after the first failure. It doubles with each further failure.
    pub first_pause: Duration,
    /// The longest pause between two attempts.
    pub longest_pause: Duration,
}

/// The queue has no room for another key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the queue is full: it holds {capacity} objects")]
pub struct Full {
    /// Maximum number of keys.
    pub capacity: usize,
}

/// Which of the keys that are due come first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Priority {
    /// Before all others, until an attempt succeeds.
    Urgent,
    /// In the order in which they became due.
    Normal,
}

/// The result of an attempt at a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    /// The object is reconciled.
    Done,
    /// It failed because of the object. The number of such attempts is limited.
    Failed,
    /// It failed for a temporary reason that is not the object's: it is retried after `after` or
    /// later.
    Postponed {
        /// The pause that the server asked for.
        after: Duration,
    },
    /// Nothing was tried: the watch has not yet reported a change that the worker itself made, and
    /// that it needs to decide.
    AwaitsChange {
        /// How long to wait for the change.
        at_most: Duration,
    },
}

/// What happens to a key after an attempt.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FollowUp {
    /// It is removed from the queue.
    Done,
    /// It changed during the attempt, and is due again.
    Requeued,
    /// It is due when it changes, or when the time to wait for the change has passed.
    AwaitsChange,
    /// It is retried.
    Retried {
        /// The pause before the next attempt.
        after: Duration,
    },
    /// It is not retried until it changes. The caller should report that in a condition of the
    /// object.
    Parked {
        /// Number of failed attempts.
        attempts: u32,
    },
}

/// The keys of a queue, each in one phase.
pub(super) struct QueueState<K> {
    limits: Limits,
    entries: HashMap<K, QueuedKey>,
    /// By priority and turn.
    ready: BTreeMap<(Priority, u64), K>,
    last_turn: u64,
    delayed: BTreeSet<(Instant, K)>,
    parked: usize,
}

#[derive(Debug, Clone, Copy)]
struct QueuedKey {
    phase: Phase,
    priority: Priority,
    /// Rises with each change of a phase.
    turn: u64,
    failures: u32,
    /// The end of the pause that the server asked for.
    not_before: Option<Instant>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    Ready,
    Running,
    /// Being processed, and changed since that started.
    RunningAgain,
    Delayed(Instant),
    /// Like `Delayed`, but due as soon as it changes.
    Awaiting(Instant),
    Parked,
}

// === impl Limits ===

impl Default for Limits {
    /// With these limits, a key is parked after ten attempts in eight and a half minutes.
    fn default() -> Self {
        Self {
            capacity: 100_000,
            attempts: 10,
            first_pause: Duration::from_secs(1),
            longest_pause: Duration::from_mins(5),
        }
    }
}

impl Limits {
    /// The pause after `failures` failures in a row.
    fn pause(&self, failures: u32) -> Duration {
        let factor = 1_u32.checked_shl(failures.saturating_sub(1)).unwrap_or(u32::MAX);
        self.first_pause.saturating_mul(factor).min(self.longest_pause)
    }
}

// === impl QueueState ===

impl<K: Clone + Eq + Hash + Ord> QueueState<K> {
    pub(super) fn new(limits: Limits) -> Self {
        Self {
            limits,
            entries: HashMap::new(),
            ready: BTreeMap::new(),
            last_turn: 0,
            delayed: BTreeSet::new(),
            parked: 0,
        }
    }

    /// Adds an object that changed.
    ///
    /// A key that waits after a failure is retried after `first_pause`, and not at once: the change
    /// may be a result of the failed attempt. A pause that the server asked for is not shortened.
    pub(super) fn add(&mut self, key: K, now: Instant) -> Result<(), Full> {
        let known = self.entries.get(&key).copied();
        match known.map(|entry| entry.phase) {
            None if self.entries.len() >= self.limits.capacity => {
                return Err(Full { capacity: self.limits.capacity });
            }
            None | Some(Phase::Parked) => self.set(key, Phase::Ready, 0),
            Some(Phase::Awaiting(_)) => {
                let failures = known.map_or(0, |entry| entry.failures);
                self.set(key, Phase::Ready, failures);
            }
            Some(Phase::Running) => self.set(key, Phase::RunningAgain, 0),
            Some(Phase::Delayed(at)) => {
                let failures = known.map_or(0, |entry| entry.failures);
                let soon = known
                    .and_then(|entry| entry.not_before)
                    .max(Some(now + self.limits.first_pause));
                self.set(key, Phase::Delayed(soon.map_or(at, |soon| at.min(soon))), failures);
            }
            Some(Phase::Ready | Phase::RunningAgain) => {}
        }
        Ok(())
    }

    /// Makes a key of the queue urgent. It follows those that are urgent already.
    pub(super) fn expedite(&mut self, key: &K) {
        let Some(entry) = self.entries.get_mut(key) else { return };
        entry.priority = Priority::Urgent;
        let failures = entry.failures;
        if let Some(key) = self.ready.remove(&(Priority::Normal, entry.turn)) {
            self.set(key, Phase::Ready, failures);
        }
    }

    /// Retries all keys that wait after a failure after `first_pause`, as if they had changed.
    pub(super) fn retry_soon(&mut self, now: Instant) {
        let waiting: Vec<K> = self.delayed.iter().map(|(_, key)| key.clone()).collect();
        for key in waiting {
            // A key that is in the queue always has room.
            let _ = self.add(key, now);
        }
    }

    /// Starts the key that is due first.
    pub(super) fn next(&mut self, now: Instant) -> Option<K> {
        while let Some((_, key)) = self.delayed.first().filter(|(at, _)| *at <= now).cloned() {
            let failures = self.entries.get(&key).map_or(0, |entry| entry.failures);
            self.set(key, Phase::Ready, failures);
        }
        let (_, key) = self.ready.pop_first()?;
        if let Some(entry) = self.entries.get_mut(&key) {
            entry.phase = Phase::Running;
        }
        Some(key)
    }

    /// When the next delayed key is due.
    pub(super) fn next_due(&self) -> Option<Instant> {
        self.delayed.first().map(|(at, _)| *at)
    }

    /// Ends the processing of a key with `outcome`.
    pub(super) fn finish(&mut self, key: &K, outcome: Outcome, now: Instant) -> FollowUp {
        let Some(QueuedKey { phase, failures, .. }) = self.entries.get(key).copied() else {
            return FollowUp::Done;
        };
        match outcome {
            Outcome::Done if phase == Phase::RunningAgain => {
                self.set(key.clone(), Phase::Ready, 0);
                FollowUp::Requeued
            }
            Outcome::Done => {
                self.entries.remove(key);
                FollowUp::Done
            }
            Outcome::AwaitsChange { .. } if phase == Phase::RunningAgain => {
                self.set(key.clone(), Phase::Ready, failures);
                FollowUp::Requeued
            }
            Outcome::AwaitsChange { at_most } => {
                self.set(key.clone(), Phase::Awaiting(now + at_most), failures);
                FollowUp::AwaitsChange
            }
            // A key that changed during the attempt is not parked: its new version was not tried.
            Outcome::Failed
                if phase != Phase::RunningAgain && failures + 1 >= self.limits.attempts =>
            {
                self.set(key.clone(), Phase::Parked, failures + 1);
                FollowUp::Parked { attempts: failures + 1 }
            }
            Outcome::Failed => self.delay(key, failures + 1, Duration::ZERO, now),
            Outcome::Postponed { after } => {
                let failures = (failures + 1).min(self.limits.attempts.saturating_sub(1));
                self.delay(key, failures, after, now)
            }
        }
    }

    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(super) fn parked(&self) -> usize {
        self.parked
    }

    /// Whether all keys are parked.
    pub(super) fn is_idle(&self) -> bool {
        self.len() == self.parked
    }

    fn delay(&mut self, key: &K, failures: u32, at_least: Duration, now: Instant) -> FollowUp {
        let after = self.limits.pause(failures).max(at_least);
        self.set(key.clone(), Phase::Delayed(now + after), failures);
        if let Some(entry) = self.entries.get_mut(key) {
            entry.not_before = Some(now + at_least);
        }
        FollowUp::Retried { after }
    }

    /// Moves a key into `phase`, and into the list of that phase.
    fn set(&mut self, key: K, phase: Phase, failures: u32) {
        self.leave_phase(&key);
        self.last_turn += 1;
        let (known, turn) = (self.entries.get(&key), self.last_turn);
        let priority = known.map_or(Priority::Normal, |entry| entry.priority);
        let not_before = known.and_then(|entry| entry.not_before);
        match phase {
            Phase::Ready => drop(self.ready.insert((priority, turn), key.clone())),
            Phase::Delayed(at) | Phase::Awaiting(at) => {
                self.delayed.insert((at, key.clone()));
            }
            Phase::Parked => self.parked += 1,
            Phase::Running | Phase::RunningAgain => {}
        }
        self.entries.insert(key, QueuedKey { phase, priority, turn, failures, not_before });
    }

    /// Removes a delayed or parked key from the list of its phase.
    fn leave_phase(&mut self, key: &K) {
        match self.entries.get(key).map(|entry| entry.phase) {
            Some(Phase::Delayed(at) | Phase::Awaiting(at)) => {
                self.delayed.remove(&(at, key.clone()));
            }
            Some(Phase::Parked) => self.parked -= 1,
            Some(Phase::Ready | Phase::Running | Phase::RunningAgain) | None => {}
        }
    }
}

//! The Events that wait to be written, and the counts of the written ones.
//!
//! Pure: the caller passes the time.

use std::collections::HashMap;
use std::time::Duration;

use tokio::time::Instant;

use super::document::{Id, PreparedEvent};

/// Maximum number of different Events that wait.
const CAPACITY: usize = 256;

/// Maximum number of written Events whose count is kept. The counts of others are read from the API
/// server.
const MAX_PUBLISHED: usize = 1024;

/// Minimum time between two writes of the same Event. Occurrences in between are counted together.
pub(super) const REPEAT_INTERVAL: Duration = Duration::from_secs(5);

/// The queue is full.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Full;

/// An Event that waits.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct QueuedEvent {
    pub(super) event: PreparedEvent,
    /// How often it happened since it was last written.
    pub(super) times: u32,
    due: Instant,
}

/// Waiting Events in order of arrival, and the counts of written ones.
#[derive(Debug, Default)]
pub(super) struct EventQueue {
    waiting: Vec<QueuedEvent>,
    published: HashMap<Id, Published>,
}

#[derive(Debug, Clone, Copy)]
struct Published {
    times: u32,
    last: Instant,
}

// === impl EventQueue ===

impl EventQueue {
    /// Adds an occurrence of `event`.
    pub(super) fn add(&mut self, event: PreparedEvent, now: Instant) -> Result<(), Full> {
        if let Some(entry) = self.waiting.iter_mut().find(|one| one.event.id == event.id) {
            entry.times = entry.times.saturating_add(1);
            return Ok(());
        }
        if self.waiting.len() >= CAPACITY {
            return Err(Full);
        }
        let due = self
            .published
            .get(&event.id)
            .map_or(now, |count| now.max(count.last + REPEAT_INTERVAL));
        self.waiting.push(QueuedEvent { event, times: 1, due });
        Ok(())
    }

    /// Removes and returns the first Event that is due.
    pub(super) fn next(&mut self, now: Instant) -> Option<QueuedEvent> {
        let first = self.waiting.iter().position(|entry| entry.due <= now)?;
        Some(self.waiting.remove(first))
    }

    /// When the next one is due.
    pub(super) fn due(&self) -> Option<Instant> {
        self.waiting.iter().map(|entry| entry.due).min()
    }

    /// How often the Event was written, if that is known.
    pub(super) fn published_count(&self, id: &Id) -> Option<u32> {
        self.published.get(id).map(|published| published.times)
    }

    /// Stores that the Event was written with the count `times`.
    pub(super) fn record_published(&mut self, id: Id, times: u32, now: Instant) {
        if self.published.len() >= MAX_PUBLISHED && !self.published.contains_key(&id) {
            let oldest = self
                .published
                .iter()
                .min_by_key(|(_, published)| published.last)
                .map(|(id, _)| *id);
            oldest.and_then(|id| self.published.remove(&id));
        }
        self.published.insert(id, Published { times, last: now });
    }
}

#[cfg(test)]
mod tests;

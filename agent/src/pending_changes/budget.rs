//! Decides when counts and times are written if nothing else changes in their object.
//!
//! Each write stores a whole object in etcd. So all objects and tables share one budget, and get it
//! only while the API server keeps up with the facts.

use std::time::{Duration, Instant};

use super::PendingChanges;
use crate::object_key::ObjectKey;

/// How long the counts of a proposal or policy wait at least.
pub(crate) const STATUS_INTERVAL: Duration = Duration::from_hours(24);

/// How long the counts of a table wait at least.
pub(crate) const TABLE_INTERVAL: Duration = Duration::from_hours(1);

/// The least time between two writes of counts: 360 writes an hour.
const PAUSE: Duration = Duration::from_secs(10);

/// When counts were last released.
#[derive(Debug, Default)]
pub(super) struct Budget(Option<Instant>);

enum Target {
    Object(ObjectKey),
    Table(String),
}

impl PendingChanges {
    /// Releases the counts of the most overdue object or table, if the budget has room. Returns whether
    /// a flush has to build and queue them.
    pub(crate) fn release_counts(&mut self, now: Instant) -> bool {
        if self.budget.0.is_some_and(|last| now < last + PAUSE) || self.is_writing() {
            return false;
        }
        let overdue = |since, interval| now.duration_since(since).div_duration_f64(interval);
        let objects = self.changes.iter().filter(|(_, change)| change.can_write_counts());
        let oldest = objects.filter_map(|(key, change)| Some((change.counts_since?, key))).min();
        let object = oldest
            .map(|(since, key)| (overdue(since, STATUS_INTERVAL), Target::Object(key.clone())));
        let table = self.tables.oldest_counts().map(|(since, namespace)| {
            (overdue(since, TABLE_INTERVAL), Target::Table(namespace.to_owned()))
        });
        let due = object.into_iter().chain(table).filter(|(share, _)| *share >= 1.0);
        let Some((_, target)) = due.max_by(|left, right| left.0.total_cmp(&right.0)) else {
            return false;
        };
        self.budget.0 = Some(now);
        match target {
            Target::Object(key) => {
                self.changes.entry(key).and_modify(|change| change.are_counts_due = true);
                true
            }
            Target::Table(namespace) => {
                self.tables.release_counts(&namespace);
                false
            }
        }
    }

    /// Whether a write of an earlier flush is not finished.
    fn is_writing(&self) -> bool {
        self.has_backlog || self.waiting_proposals() > 0 || self.tables.is_writing()
    }
}

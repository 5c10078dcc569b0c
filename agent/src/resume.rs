//! Continues learning where an earlier leader, or this replica before a restart, stopped.
//!
//! The Lease holds the time until which everything is written, and `status.learnedUntil` of each
//! object the time until which that object counts. Some objects were written after the time in the
//! Lease.
//!
//! Flows are read again from `Start::MARGIN` before the time in the Lease, since nodes report at
//! different speeds. The learner learns them again, so that its state is complete. At each of the
//! known times, a checkpoint, its totals are what the objects with that time already hold, and are
//! not added to them again. Nothing is written before the last checkpoint, since no single time
//! could describe what an object counts.

use std::collections::{BTreeSet, HashMap};

use jiff::fmt::temporal::DateTimeParser;
use netenf_learn::Timestamp;

use crate::micro_time::round_up_to_microsecond;
use crate::object_cache::ObjectCache;
use crate::object_key::ObjectKey;

pub(crate) use crate::micro_time::end_of_microsecond;

/// Maximum number of checkpoints after the time in the Lease. The work at each grows with
/// everything that is learned, and a status may hold any time.
const MAX_CHECKPOINTS: usize = 16;

/// What earlier leaders wrote, and the checkpoints that learning has not passed yet.
#[derive(Debug, Default)]
pub(crate) struct Resume {
    /// Everything until then is written.
    written_until: Option<Timestamp>,
    checkpoints: BTreeSet<Timestamp>,
    /// Objects that were written later, and until when they count.
    later_objects: HashMap<ObjectKey, Timestamp>,
    /// The keys of all objects that existed at the start.
    existing: BTreeSet<ObjectKey>,
}

// === impl Resume ===

impl Resume {
    /// Continues from `written_until` with the cached objects. Those in `restored` were just written
    /// and count until this time, which the cache may not contain yet. Without a time, learning
    /// starts from nothing.
    pub(crate) fn new(
        written_until: Option<Timestamp>,
        cache: &ObjectCache,
        restored: &HashMap<ObjectKey, Timestamp>,
    ) -> Self {
        let Some(written_until) = written_until else { return Self::default() };
        let restored = restored.iter().map(|(key, until)| (key, round_up_to_microsecond(*until)));
        let later = objects_counted_until(cache).chain(restored);
        let later = later.filter(|(_, time)| *time > written_until);
        let mut later_objects: HashMap<ObjectKey, Timestamp> = HashMap::new();
        for (key, time) in later {
            let latest = later_objects.entry(key.clone()).or_insert(time);
            *latest = (*latest).max(time);
        }
        let mut checkpoints: BTreeSet<Timestamp> = later_objects.values().copied().collect();
        while checkpoints.len() > MAX_CHECKPOINTS {
            checkpoints.pop_first();
        }
        checkpoints.insert(written_until);
        let written_until = Some(written_until);
        Self { written_until, checkpoints, later_objects, existing: cache.keys() }
    }

    /// The first and the last checkpoint; `None` if no earlier leader wrote anything.
    pub(crate) fn span(&self) -> Option<(Timestamp, Timestamp)> {
        let (first, last) = (self.checkpoints.first()?, self.checkpoints.last()?);
        (*last > Timestamp(0)).then_some((*first, *last))
    }

    /// Removes and returns the next checkpoint, if it is before `time`.
    pub(crate) fn next_passed(&mut self, time: Option<Timestamp>) -> Option<Timestamp> {
        let next = *self.checkpoints.first()?;
        time.is_some_and(|time| time > next).then(|| self.checkpoints.pop_first()).flatten()
    }

    /// Removes and returns the next checkpoint.
    pub(crate) fn next_remaining(&mut self) -> Option<Timestamp> {
        self.checkpoints.pop_first()
    }

    /// Whether all checkpoints are passed, so that every further flow is new.
    pub(crate) fn is_over(&self) -> bool {
        self.checkpoints.is_empty()
    }

    /// Whether the object with that key holds everything counted until `checkpoint`. A missing
    /// object holds nothing.
    pub(crate) fn is_counted(&self, key: &ObjectKey, checkpoint: Timestamp) -> bool {
        let until = self.later_objects.get(key).copied().or(self.written_until);
        self.existing.contains(key) && until.is_some_and(|until| until >= checkpoint)
    }

    /// Whether the violations of the policy with that key are written until `checkpoint`, even if
    /// it was deleted since.
    pub(crate) fn is_evaluated(&self, key: &ObjectKey, checkpoint: Timestamp) -> bool {
        let until = self.later_objects.get(key).copied().max(self.written_until);
        until.is_some_and(|until| until >= checkpoint)
    }
}

/// Proposals and policies with the time until which they count.
pub(crate) fn objects_counted_until(
    cache: &ObjectCache,
) -> impl Iterator<Item = (&ObjectKey, Timestamp)> {
    let proposals = cache.proposals.iter().map(|(key, proposal)| {
        (key, proposal.decompress().and_then(|proposal| proposal.status?.learned_until))
    });
    let policies = cache.policies.iter().map(|(key, policy)| {
        (key, policy.outline.status.as_ref().and_then(|status| status.learned_until.clone()))
    });
    proposals.chain(policies).filter_map(|(key, time)| Some((key, end_of_microsecond(&time?)?)))
}

/// The Lease's annotation: everything that `source` reported until `until` is written.
pub(crate) fn format_annotation(source: &str, until: Timestamp) -> String {
    let time = jiff::Timestamp::from_nanosecond(until.0.into()).unwrap_or_default();
    format!("{source} {time}")
}

/// Parses the time of [`format_annotation`]; `None` if the annotation is about another source.
pub(crate) fn parse_annotation(annotation: &str, source: &str) -> Option<Timestamp> {
    static PARSER: DateTimeParser = DateTimeParser::new();
    let (annotated_source, time) = annotation.rsplit_once(' ')?;
    let time = PARSER.parse_timestamp(time).ok().filter(|_| annotated_source == source)?;
    i64::try_from(time.as_nanosecond()).ok().map(Timestamp)
}

#[cfg(test)]
mod tests;

//! What was learned and is not written to the API server yet, by workload and direction.
//!
//! The learner's counts only grow. Each write therefore adds what was counted since the one before
//! (`ConnectionCounts`). New rules are written at once, counts alone after [`COUNTS_INTERVAL`], and
//! violations when [`PendingChanges::release_violations`] is called.
//!
//! A known flow only adds to the counts that wait ([`PendingChanges::add_counts`]). A proposal is
//! built shortly before it is written: the API server is much slower than learning, so the others
//! wait as keys ([`PendingChanges::choose_proposals`]). The steps of a write are:
//!
//! 1. [`PendingChanges::draft`] returns what there is to write.
//! 2. [`PendingChanges::finish_draft`] removes it once it is written. After a failure it stays, and
//!    the next draft contains it again.
//! 3. If no answer came ([`PendingChanges::mark_unanswered`]), `status.learnedUntil` of the stored
//!    object shows whether the draft was written ([`PendingChanges::resolve_unanswered`]).
//!
//! [`PendingChanges::waiting_counts`] returns counts that wait, which are saved elsewhere in the
//! meantime (`saved_counts.rs`).
//!
//! [`PendingChanges::written_until`] is the time until which everything is written. The Lease
//! passes it on to the next leader (`resume.rs`). A test of `learning.rs` kills the agent between
//! any two writes.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use netenf_api::Violation;
use netenf_learn::proposal::{Proposal, SharedParts};
use netenf_learn::{Direction, Limits, Timestamp, Workload};
use netenf_proposals::waiting_counts::WaitingCounts;

use crate::micro_time::round_up_to_microsecond;
use crate::object_key::ObjectKey;
use change::{PendingChange, Progress, StoredUntil, UnansweredWrite, merge_with_limit};

pub(crate) use draft::{Draft, DraftOutcome, LearnedProposal};
pub(crate) use saved_object::SavedObject;
pub(crate) use tables::{NewTraffic, PendingTables, TableDraft, WrittenTable};

mod backlog;
mod change;
mod draft;
mod saved_object;
mod tables;

/// How long changed counts wait if nothing else changed. Writing them with each flush would
/// overload the API server.
pub(crate) const COUNTS_INTERVAL: Duration = Duration::from_mins(10);

/// Whether changed counts may wait for a later flush.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Flush {
    /// They wait until [`COUNTS_INTERVAL`] has passed. Holds the time of the flush.
    Periodic(Instant),
    /// They are written, since no flush follows.
    Final,
}

/// All pending changes.
#[derive(Debug, Default)]
pub(crate) struct PendingChanges {
    /// Boxed, because half of the map's places may be empty.
    changes: HashMap<ObjectKey, Box<PendingChange>>,
    pub(crate) tables: PendingTables,
    /// The end of the last flush: everything observed until then is in `changes`, or written.
    flushed_until: Option<Timestamp>,
    /// Number of finished flushes.
    flushes: u64,
    dropped_violations: u64,
    parts: SharedParts,
    /// Whether the last flush left proposals for a later one.
    has_backlog: bool,
}

// === impl PendingChanges ===

impl PendingChanges {
    /// No pending changes; an earlier leader wrote everything until `written_until`.
    pub(crate) fn new(written_until: Option<Timestamp>) -> Self {
        Self { flushed_until: written_until, ..Self::default() }
    }

    /// Records that more than counts may have changed in a proposal.
    pub(crate) fn mark_outdated(&mut self, key: ObjectKey, subject: (Workload, Direction)) {
        let progress = self.progress();
        let change = self.changes.entry(key).or_default();
        (change.subject, change.is_outdated) = (Some(subject), true);
        change.written_before.get_or_insert(progress);
    }

    /// Adds the connections that were counted for known rules since the last flush.
    pub(crate) fn add_counts(&mut self, key: ObjectKey, new: &Proposal, flush: Flush) {
        let progress = self.progress();
        let change = self.changes.entry(key).or_default();
        change.subject.get_or_insert_with(|| (new.subject.clone(), new.direction));
        change.add_counts(new, flush.time());
        // The rules of a deleted object return with their next connection.
        if change.lacks_deleted_rules {
            change.is_outdated = true;
            change.written_before.get_or_insert(progress);
        }
    }

    /// Whether counts that were due at `time` are not written yet.
    pub(crate) fn has_counts_due_at(&self, time: Instant) -> bool {
        let mut changes = self.changes.values().filter(|change| !change.is_given_up);
        changes.any(|change| change.has_due_counts(Flush::Periodic(time)))
    }

    /// Adds the current state of a proposal, observed until `until`. Returns whether there is
    /// something to write.
    pub(crate) fn add_proposal(
        &mut self,
        key: ObjectKey,
        proposal: Proposal,
        (limits, until): (Limits, Option<Timestamp>),
        flush: Flush,
    ) -> bool {
        let progress = self.progress();
        let change = self.changes.entry(key).or_default();
        (change.is_outdated, change.lacks_proposal) = (false, false);
        let counts = proposal.counts();
        if std::mem::take(&mut change.has_expired_rules) {
            for known in change.deleted_counts.iter_mut().chain([&mut change.written_counts]) {
                known.retain_known(&counts);
            }
        }
        change.subject = Some((proposal.subject.clone(), proposal.direction));
        change.waiting = Some(WaitingCounts::new(&proposal, &change.written_counts));
        let (content_hash, total) = (change.content_hash(&proposal), proposal.activity());
        let has_new_counts = total != change.written_total;
        let must_compare = change.compared_hash != Some(content_hash)
            || change.is_stale
            || (change.is_absent && has_new_counts);
        if has_new_counts {
            change.counts_since.get_or_insert_with(|| flush.time());
        } else {
            change.counts_since = None;
        }
        change.flushed = has_new_counts.then(|| (total, counts.clone()));
        let is_due = change.has_due_counts(flush);
        if !must_compare && !is_due && change.learned.is_none() {
            change.clear_progress_if_written();
            return false;
        }
        // The counts of a periodic flush are saved elsewhere, and that must not wait for them.
        if must_compare || (is_due && flush == Flush::Final) {
            change.written_before.get_or_insert(progress);
        }
        let proposal = self.parts.pack(proposal);
        let learned =
            LearnedProposal { proposal, limits, until, is_due, content_hash, total, counts };
        change.learned = Some(Arc::new(learned));
        true
    }

    /// The counts that the objects lack, sorted. `stored_until` returns the time until which a stored
    /// object counts, if it is not known yet.
    pub(crate) fn waiting_counts(
        &mut self,
        stored_until: impl Fn(&ObjectKey) -> Option<Timestamp>,
    ) -> Vec<SavedObject> {
        let objects = self.changes.iter_mut().filter_map(|(key, change)| {
            let counts = change.waiting.clone().filter(|counts| !counts.is_empty())?;
            let until = match change.stored_until {
                StoredUntil::Known(until) => until,
                StoredUntil::Unknown => stored_until(key),
            };
            change.stored_until = StoredUntil::Known(until);
            Some(SavedObject::new(key, until, counts))
        });
        let mut objects: Vec<_> = objects.collect();
        objects.sort_unstable_by(|a, b| (&a.namespace, &a.name).cmp(&(&b.namespace, &b.name)));
        objects
    }

    /// The keys to queue at the end of a flush: those with a proposal to write, and those that were
    /// awaited.
    pub(crate) fn take_keys_to_queue(&mut self) -> Vec<ObjectKey> {
        let mut keys = Vec::new();
        for (key, change) in &mut self.changes {
            let was_awaited = !change.is_outdated && std::mem::take(&mut change.is_awaited);
            if change.learned.is_some() || was_awaited {
                keys.push(key.clone());
            }
        }
        keys.sort_unstable();
        keys
    }

    /// Whether a change is left out because the API server keeps refusing it.
    pub(crate) fn has_given_up(&self) -> bool {
        self.changes.values().any(|change| change.is_given_up)
    }

    /// Forgets what the learner has removed. Only the `remaining` subjects still have traffic.
    pub(crate) fn expire(&mut self, remaining: &HashSet<(Workload, Direction)>) {
        self.changes.retain(|_, change| {
            change.has_expired_rules = true;
            change.is_waiting()
                || change.subject.as_ref().is_some_and(|subject| remaining.contains(subject))
        });
    }

    /// Records that the stored object already holds the proposal's counts: an earlier leader wrote
    /// them.
    pub(crate) fn assume_written(&mut self, key: ObjectKey, proposal: &Proposal) {
        let change = self.changes.entry(key).or_default();
        (change.subject, change.waiting) =
            (Some((proposal.subject.clone(), proposal.direction)), None);
        change.written_total = proposal.activity();
        change.written_counts = proposal.counts();
    }

    /// Adds violations of the policy with that key.
    pub(crate) fn add_violations(&mut self, key: ObjectKey, violations: Vec<Violation>) {
        let progress = self.progress();
        let change = self.changes.entry(key).or_default();
        change.written_before.get_or_insert(progress);
        change.violations.extend(violations);
        let dropped = merge_with_limit(&mut change.violations);
        self.dropped_violations = self.dropped_violations.saturating_add(dropped);
    }

    /// Adds connections to the table of a namespace.
    pub(crate) fn add_traffic(&mut self, namespace: &str, new: &NewTraffic, now: Timestamp) {
        self.tables.add(namespace, new, self.progress(), now);
    }

    /// Ends a flush: everything observed until `until` was added.
    pub(crate) fn finish_flush(&mut self, until: Option<Timestamp>) {
        self.flushed_until = self.flushed_until.max(until);
        self.flushes += 1;
        self.parts.remove_unused();
    }

    /// The number of finished flushes.
    pub(crate) fn flushes(&self) -> u64 {
        self.flushes
    }

    /// The number of flushes that are completely written, except for counts that wait.
    pub(crate) fn written_flushes(&self) -> u64 {
        self.written_before().fold(self.flushes, |written, progress| written.min(progress.flushes))
    }

    /// The time until which everything is written, except for counts that wait; `None` if it is
    /// unknown.
    pub(crate) fn written_until(&self) -> Option<Timestamp> {
        self.written_before().fold(self.flushed_until, |until, progress| until.min(progress.until))
    }

    /// Includes waiting violations in the next drafts. Returns the keys of their policies.
    pub(crate) fn release_violations(&mut self) -> Vec<ObjectKey> {
        let waiting = self.changes.iter_mut().filter(|(_, change)| !change.violations.is_empty());
        let released = waiting.map(|(key, change)| {
            change.are_violations_due = true;
            key.clone()
        });
        released.collect()
    }

    /// Includes the waiting violations of one policy in its next draft.
    pub(crate) fn release_violations_of(&mut self, key: &ObjectKey) {
        if let Some(change) = self.changes.get_mut(key) {
            change.are_violations_due = true;
        }
    }

    /// Includes everything that waits in the next drafts, since no flush follows. Returns the keys.
    pub(crate) fn release_all(&mut self) -> Vec<ObjectKey> {
        drop(self.release_violations());
        let waiting = self.changes.iter().filter(|(_, change)| change.is_waiting());
        waiting.map(|(key, _)| key.clone()).collect()
    }

    /// Returns what there is to write to the objects with that key, which hold everything until
    /// `stored_until`.
    ///
    /// A status has one time until which it counts. Rules and violations of the same time are
    /// therefore written together, and nothing is written of a flush that is not finished.
    pub(crate) fn draft(&mut self, key: &ObjectKey, stored_until: Option<Timestamp>) -> Draft {
        let Some(change) = self.changes.get_mut(key) else { return Draft::default() };
        change.stored_until = StoredUntil::Known(stored_until);
        let learned = change.learned.clone();
        let learned = learned.filter(|learned| learned.until <= self.flushed_until);
        if change.are_violations_due || learned.is_some() {
            change.are_violations_due = false;
            change.drafted_violations.append(&mut change.violations);
            let dropped = merge_with_limit(&mut change.drafted_violations);
            self.dropped_violations = self.dropped_violations.saturating_add(dropped);
        }
        let learned = learned.map(|learned| {
            let unwritten = change.unwritten(&learned.proposal.unpack());
            (learned, unwritten)
        });
        let violations = change.drafted_violations.clone();
        Draft { learned, violations, until: self.flushed_until, stored_until }
    }

    /// Whether drafts of that key leave out what was learned, because its proposal is not built or
    /// its flush is not finished. The end of a flush then queues the key.
    pub(crate) fn awaits_flush(&mut self, key: &ObjectKey) -> bool {
        let Some(change) = self.changes.get_mut(key) else { return false };
        change.is_awaited |= change.is_outdated;
        change.is_outdated
            || change.learned.as_ref().is_some_and(|learned| learned.until > self.flushed_until)
    }

    /// Removes the latest draft of that key, which is written or need not be. Returns the written
    /// violations.
    pub(crate) fn finish_draft(
        &mut self,
        key: &ObjectKey,
        draft: &Draft,
        outcome: DraftOutcome,
    ) -> Vec<Violation> {
        let Some(change) = self.changes.get_mut(key) else { return Vec::new() };
        if let Some((learned, _)) = &draft.learned {
            change.finish_learned(learned, outcome);
        }
        if outcome == DraftOutcome::Written {
            change.is_refused = false;
            let until = draft.until.map(round_up_to_microsecond);
            change.stored_until = StoredUntil::Known(draft.stored_until.max(until));
        }
        change.unanswered = None;
        let violations = std::mem::take(&mut change.drafted_violations);
        change.clear_progress_if_written();
        if outcome == DraftOutcome::Written { violations } else { Vec::new() }
    }

    /// Records that the API server refused the latest draft of that key.
    pub(crate) fn mark_refused(&mut self, key: &ObjectKey) {
        if let Some(change) = self.changes.get_mut(key) {
            change.is_refused = true;
        }
    }

    /// Whether the API server refused the latest draft of that key.
    pub(crate) fn is_refused(&self, key: &ObjectKey) -> bool {
        self.changes.get(key).is_some_and(|change| change.is_refused)
    }

    /// Records that no answer came to the write of `draft`, so that it may be written or not.
    pub(crate) fn mark_unanswered(&mut self, key: &ObjectKey, draft: &Draft) {
        // The write would not change `status.learnedUntil`, which therefore cannot show whether it
        // happened.
        if draft.stored_until >= draft.until {
            return;
        }
        if let Some(change) = self.changes.get_mut(key) {
            let learned = draft.learned.as_ref().map(|(learned, _)| Arc::clone(learned));
            change.unanswered = Some(UnansweredWrite { learned, until: draft.until });
        }
    }

    /// Removes an unanswered draft if it was written: the stored object holds everything until
    /// `stored_until`.
    pub(crate) fn resolve_unanswered(&mut self, key: &ObjectKey, stored_until: Option<Timestamp>) {
        let Some(change) = self.changes.get_mut(key) else { return };
        let written = change.unanswered.take_if(|write| stored_until >= write.until);
        let Some(written) = written else { return };
        if let Some(learned) = &written.learned {
            change.finish_learned(learned, DraftOutcome::Written);
        }
        change.drafted_violations.clear();
        change.clear_progress_if_written();
    }

    /// Stops writing what the API server keeps refusing, until something new is learned or
    /// [`Self::retry_given_up`] is called. It does not hold back [`Self::written_until`].
    pub(crate) fn give_up(&mut self, key: &ObjectKey) {
        let Some(change) = self.changes.get_mut(key) else { return };
        (change.is_given_up, change.is_stale) = (true, false);
        change.written_before.take_if(|_| !change.is_outdated);
        if let Some(learned) = change.learned.take() {
            change.compared_hash = Some(learned.content_hash);
        }
    }

    /// Lets the next flush add again what was given up.
    pub(crate) fn retry_given_up(&mut self) {
        for change in self.changes.values_mut().filter(|change| change.is_given_up) {
            (change.is_given_up, change.is_stale) = (false, true);
        }
    }

    /// Records that a watch reported the object with that key in `version`, or as deleted (`None`).
    pub(crate) fn object_changed(&mut self, key: &ObjectKey, version: Option<&str>) {
        if let Some(change) = self.changes.get_mut(key) {
            // Once somebody else changed the object, it stays stale until it is compared.
            change.is_stale |= version.is_none() || change.written_version.as_deref() != version;
        }
    }

    /// Restarts learning for a deleted object: its rules return only with new connections.
    ///
    /// Rules that were never written stay, since the watches may report a promoted proposal as
    /// deleted before they report its policy.
    pub(crate) fn restart(&mut self, key: &ObjectKey) {
        let Some(change) = self.changes.get_mut(key) else { return };
        if let Some((_, flushed)) = change.flushed.take() {
            change.written_total = change.written_counts.update_known(&flushed);
            (change.counts_since, change.waiting) = (None, None);
        }
        change.deleted_at = self.flushed_until;
        change.deleted_counts = Some(change.written_counts.clone());
        change.lacks_deleted_rules = true;
    }

    /// Records that the agent wrote the object with that key, which has `version` since then.
    pub(crate) fn object_written(&mut self, key: &ObjectKey, version: Option<String>) {
        if let Some(change) = self.changes.get_mut(key) {
            change.written_version = version;
        }
    }

    /// The number of violations that were dropped because their policy had too many.
    pub(crate) fn dropped_violations(&self) -> u64 {
        self.dropped_violations
    }

    /// The progress before each change that is not written.
    fn written_before(&self) -> impl Iterator<Item = Progress> {
        let objects = self.changes.values().filter_map(|change| change.written_before);
        objects.chain(self.tables.written_before())
    }

    fn progress(&self) -> Progress {
        Progress { until: self.flushed_until, flushes: self.flushes }
    }
}

// === impl Flush ===

impl Flush {
    /// When the flush began.
    pub(crate) fn time(self) -> Instant {
        match self {
            Self::Periodic(now) => now,
            Self::Final => Instant::now(),
        }
    }

    /// Whether counts that changed at `since` are written with this flush.
    fn includes_counts(self, since: Instant) -> bool {
        match self {
            Self::Periodic(now) => now.duration_since(since) >= COUNTS_INTERVAL,
            Self::Final => true,
        }
    }
}

#[cfg(test)]
mod tests;

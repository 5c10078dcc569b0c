//! What was learned and is not written to the API server yet, by workload and direction.
//!
//! *Facts* are written at once: a new rule, item or row, and an unexpected denial. Undecided
//! violations are written when [`PendingChanges::release_violations`] is called. Other counts and
//! times go with the next fact of their object, or else when the budget has room (`budget.rs`).
//!
//! The learner's counts only grow. Each write therefore adds what was counted since the one before
//! (`ConnectionCounts`). A write that gets no answer is repeated, and may add its counts twice.
//!
//! A known flow only adds to the counts that wait ([`PendingChanges::add_counts`]). A proposal is
//! built shortly before it is written: the API server is much slower than learning, so the others
//! wait as keys ([`PendingChanges::choose_proposals`]). The steps of a write are:
//!
//! 1. [`PendingChanges::draft`] returns what there is to write.
//! 2. [`PendingChanges::finish_draft`] removes it once it is written. After a failure it stays, and
//!    the next draft contains it again.
//!
//! [`PendingChanges::written_until`] is the time until which all facts are written. The Lease
//! passes it on to the next leader (`resume.rs`). A test of `learning.rs` kills the agent between
//! any two writes.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use netenf_api::Violation;
use netenf_learn::proposal::{Proposal, SharedParts};
use netenf_learn::{Direction, Limits, Timestamp, Workload};
use netenf_proposals::waiting_counts::WaitingCounts;

use crate::object_key::ObjectKey;
use budget::Budget;
use change::{PendingChange, Progress, merge_with_limit};

#[cfg(test)]
pub(crate) use budget::{STATUS_INTERVAL, TABLE_INTERVAL};
pub(crate) use draft::{Draft, DraftOutcome, LearnedProposal};
pub(crate) use tables::{NewTraffic, PendingTables, TableDraft, WrittenTable};

mod backlog;
mod budget;
mod change;
mod draft;
mod tables;

/// Whether changed counts may wait for a later flush.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Flush {
    /// They wait for the budget. Holds the time of the flush.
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
    budget: Budget,
    /// An earlier leader has counted the flows until then.
    resumed_at: Option<Timestamp>,
    /// How much later than its time a flow may have happened. `None` unless a server repeats flows.
    pub(crate) flow_precision: Option<Duration>,
    /// From this time on, this leader has counted every flow.
    counted_since: Option<Timestamp>,
}

/// The counts that an object lacks.
#[derive(Debug)]
pub(crate) struct WaitingObject {
    pub(crate) key: ObjectKey,
    pub(crate) counts: WaitingCounts,
    pub(crate) acknowledged: Vec<Violation>,
}

// === impl PendingChanges ===

impl PendingChanges {
    /// No pending changes; an earlier leader wrote everything until `written_until`.
    pub(crate) fn new(written_until: Option<Timestamp>) -> Self {
        Self { flushed_until: written_until, resumed_at: written_until, ..Self::default() }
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
        let uses_pruned_rule = change.add_counts(new, flush.time());
        // Pruned rules and those of a deleted object return with their next connection.
        if uses_pruned_rule || change.lacks_deleted_rules {
            change.is_outdated = true;
            change.is_stale |= uses_pruned_rule;
            change.written_before.get_or_insert(progress);
        }
    }

    /// Lets the next flush compare the object with what was learned, even if only numbers changed.
    pub(crate) fn request_comparison(&mut self, key: &ObjectKey) {
        if let Some(change) = self.changes.get_mut(key) {
            change.is_stale = true;
        }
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
        }
        change.flushed = has_new_counts.then(|| (total, counts.clone()));
        change.clear_time_if_counted();
        let is_due = has_new_counts && change.has_due_counts(flush);
        if !must_compare && !is_due && change.learned.is_none() {
            change.clear_progress_if_written();
            return false;
        }
        if must_compare {
            change.written_before.get_or_insert(progress);
        }
        let proposal = self.parts.pack(proposal);
        let learned =
            LearnedProposal { proposal, limits, until, is_due, content_hash, total, counts };
        change.learned = Some(Arc::new(learned));
        true
    }

    /// The counts that the objects of a namespace lack, or those of all.
    pub(crate) fn waiting_objects(&self, namespace: Option<&str>) -> Vec<WaitingObject> {
        let selected = self.changes.iter().filter(|(key, change)| {
            change.counts_since.is_some() && namespace.is_none_or(|name| key.namespace == name)
        });
        let objects = selected.map(|(key, change)| WaitingObject {
            key: key.clone(),
            counts: change.waiting.clone().unwrap_or_default(),
            acknowledged: change.repeats.clone(),
        });
        objects
            .filter(|object| !object.counts.is_empty() || !object.acknowledged.is_empty())
            .collect()
    }

    /// The counts that the rules and items of that key lack.
    pub(crate) fn waiting_counts(&self, key: &ObjectKey) -> Option<&WaitingCounts> {
        self.changes.get(key)?.waiting.as_ref()
    }

    /// From when on this leader has counted every flow.
    pub(crate) fn counted_since(&self) -> Option<Timestamp> {
        self.counted_since
    }

    /// The keys to queue at the end of a flush: those with a proposal or due counts to write, and
    /// those that were awaited.
    pub(crate) fn take_keys_to_queue(&mut self) -> Vec<ObjectKey> {
        let mut keys = Vec::new();
        for (key, change) in &mut self.changes {
            let was_awaited = !change.is_outdated && std::mem::take(&mut change.is_awaited);
            if change.learned.is_some() || change.are_counts_due || was_awaited {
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
                || !change.repeats.is_empty()
                || change.subject.as_ref().is_some_and(|subject| remaining.contains(subject))
        });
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

    /// Adds violations that only raise counts. They need no draft, unless one may be in progress.
    pub(crate) fn add_repeats(&mut self, key: ObjectKey, violations: Vec<Violation>) {
        match self.changes.get_mut(&key) {
            Some(change) if !change.is_waiting() && !change.are_counts_due => {
                change.add_repeats(violations);
            }
            _ => self.add_violations(key, violations),
        }
    }

    /// Adds connections to the table of a namespace.
    pub(crate) fn add_traffic(
        &mut self,
        namespace: &str,
        new: NewTraffic,
        now: (Timestamp, Instant),
    ) {
        self.tables.add(namespace, new, self.progress(), now);
    }

    /// Ends a flush: everything observed in `window` was added.
    pub(crate) fn finish_flush(&mut self, window: Option<(Timestamp, Timestamp)>) {
        let (first, until) = window.unzip();
        if self.counted_since.is_none() && first.is_some() {
            self.counted_since = first.max(self.resumed_at);
        }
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
        let mut waiting = Vec::new();
        for (key, change) in &mut self.changes {
            change.are_counts_due = true;
            if change.is_waiting() || !change.repeats.is_empty() {
                waiting.push((change.written_before.is_none(), change.counts_since, key.clone()));
            }
        }
        // There may not be time for all, so facts come first, and then the oldest counts.
        waiting.sort_unstable();
        waiting.into_iter().map(|(.., key)| key).collect()
    }

    /// Returns what there is to write to the objects with that key. It has nothing of a flush that is
    /// not finished, whose violations may belong to it.
    pub(crate) fn draft(&mut self, key: &ObjectKey) -> Draft {
        let Some(change) = self.changes.get_mut(key) else { return Draft::default() };
        let learned = change.learned.clone();
        let learned = learned.filter(|learned| learned.until <= self.flushed_until);
        if change.are_violations_due || learned.is_some() {
            change.are_violations_due = false;
            change.drafted_violations.append(&mut change.violations);
            let dropped = merge_with_limit(&mut change.drafted_violations);
            self.dropped_violations = self.dropped_violations.saturating_add(dropped);
        }
        let is_due = learned.as_ref().is_some_and(|learned| learned.is_due)
            || (change.are_counts_due && !change.repeats.is_empty());
        let learned = learned.map(|learned| {
            let unwritten = change.unwritten(&learned.proposal.unpack());
            (learned, unwritten)
        });
        let (violations, repeats) = (change.drafted_violations.clone(), change.repeats.clone());
        Draft { learned, violations, repeats, is_due, until: self.flushed_until }
    }

    /// The latest time of a flow that happened before `time`, and that the leader before has written.
    /// Newer flows are not compared with the API server's times, since a node's clock may be slow.
    pub(crate) fn repeated_before(&self, time: Timestamp) -> Option<Timestamp> {
        let before = time.minus(self.flow_precision? + Duration::from_nanos(1));
        Some(before.min(self.resumed_at?))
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
        mut outcome: DraftOutcome,
    ) -> Vec<Violation> {
        let Some(change) = self.changes.get_mut(key) else { return Vec::new() };
        if let DraftOutcome::Skipped { keep_counts, .. } = &mut outcome {
            // The leader before has counted a draft that ends before its last write.
            *keep_counts &= self.resumed_at.is_none() || draft.until > self.resumed_at;
        }
        if let Some((learned, _)) = &draft.learned {
            change.finish_learned(learned, outcome);
        }
        let mut violations = std::mem::take(&mut change.drafted_violations);
        match outcome {
            DraftOutcome::Written => (change.is_refused, change.repeats) = (false, Vec::new()),
            DraftOutcome::Skipped { keep_counts: true, .. } => {
                change.add_repeats(std::mem::take(&mut violations));
            }
            DraftOutcome::Skipped { keep_counts: false, .. } => {
                (violations, change.repeats) = (Vec::new(), Vec::new());
            }
        }
        change.are_counts_due &= !draft.is_due;
        change.clear_time_if_counted();
        change.clear_progress_if_written();
        violations
    }

    /// Records which learned rules the stored proposal lacks, because a person has pruned them.
    pub(crate) fn set_pruned_rules(&mut self, key: &ObjectKey, rules: Vec<u32>) {
        if let Some(change) = self.changes.get_mut(key) {
            change.pruned_rules = rules.into();
        }
    }

    /// Forgets the repeats of violations that are no longer acknowledged.
    pub(crate) fn retain_repeats(
        &mut self,
        key: &ObjectKey,
        is_acknowledged: impl Fn(&Violation) -> bool,
    ) {
        if let Some(change) = self.changes.get_mut(key) {
            change.repeats.retain(is_acknowledged);
            change.clear_time_if_counted();
        }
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

    /// Stops writing what the API server keeps refusing, until something new is learned or
    /// [`Self::retry_given_up`] is called. It does not hold back [`Self::written_until`].
    pub(crate) fn give_up(&mut self, key: &ObjectKey) {
        let Some(change) = self.changes.get_mut(key) else { return };
        (change.is_given_up, change.is_stale, change.are_counts_due) = (true, false, false);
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
            change.waiting = None;
        }
        (change.repeats, change.pruned_rules) = Default::default();
        change.clear_time_if_counted();
        change.deleted_at = self.flushed_until;
        change.deleted_counts = Some(change.written_counts.clone());
        change.lacks_deleted_rules = true;
    }

    /// Discards the draft of a namespace that is being deleted, so that a new namespace with its
    /// name does not inherit the rules.
    pub(crate) fn discard(&mut self, key: &ObjectKey, draft: &Draft) {
        let outcome = DraftOutcome::Skipped { keep_counts: false, is_absent: true };
        self.finish_draft(key, draft, outcome);
        self.restart(key);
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
}

#[cfg(test)]
mod tests;

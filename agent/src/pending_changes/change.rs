//! The pending changes of one workload and direction.

use std::mem;
use std::sync::Arc;
use std::time::Instant;

use netenf_analysis::monitor::{limit_violations, merge_violations};
use netenf_api::Violation;
use netenf_learn::proposal::{ConnectionCounts, Proposal};
use netenf_learn::{Direction, Timestamp, Workload};
use netenf_proposals::waiting_counts::WaitingCounts;

use super::Flush;
use super::draft::{DraftOutcome, LearnedProposal};

/// Maximum number of pending violations of a policy: twice as many as a status lists.
const MAX_VIOLATIONS: usize = 200;

/// Everything that was learned for one key and may have to be written.
#[derive(Debug, Default)]
pub(super) struct PendingChange {
    /// Of its proposal, if it has had one.
    pub(super) subject: Option<(Workload, Direction)>,
    /// The counts that the stored object lacks; `None` after it has got some.
    pub(super) waiting: Option<WaitingCounts>,
    /// Whether more than counts may have changed since its proposal was last built.
    pub(super) is_outdated: bool,
    /// Whether a promotion waits until the proposal is built.
    pub(super) is_awaited: bool,
    /// Whether the learner had no proposal for it when it was last asked.
    pub(super) lacks_proposal: bool,
    /// Whether the learner may have removed rules since the last proposal.
    pub(super) has_expired_rules: bool,
    /// Content hash of the proposal that was last compared with the stored object.
    pub(super) compared_hash: Option<u64>,
    /// Number of connections that were counted when the object was last written.
    pub(super) written_total: u64,
    /// The number of these connections for each rule.
    pub(super) written_counts: ConnectionCounts,
    /// The same two at the latest flush with new connections, until these are written.
    pub(super) flushed: Option<(u64, ConnectionCounts)>,
    /// The counts when the object was deleted. Their rules return only with a new connection.
    pub(super) deleted_counts: Option<ConnectionCounts>,
    /// Until when flows were learned then. The time before does not count for the new object.
    pub(super) deleted_at: Option<Timestamp>,
    /// Whether some of these rules have not returned yet.
    pub(super) lacks_deleted_rules: bool,
    /// The latest proposal, if it may have to be written.
    pub(super) learned: Option<Arc<LearnedProposal>>,
    /// Since when changed counts wait.
    pub(super) counts_since: Option<Instant>,
    /// Whether the budget has released them.
    pub(super) are_counts_due: bool,
    /// The repeats of acknowledged violations, which wait like counts.
    pub(super) repeats: Vec<Violation>,
    /// The keys in `waiting` of the learned rules that a person has pruned.
    pub(super) pruned_rules: Box<[u32]>,
    /// The progress before the oldest rule or violation that waits; `None` if only counts wait.
    pub(super) written_before: Option<Progress>,
    /// Violations that are in no draft yet.
    pub(super) violations: Vec<Violation>,
    /// Violations in a draft that is not known to be written.
    pub(super) drafted_violations: Vec<Violation>,
    /// Whether the next draft includes `violations`.
    pub(super) are_violations_due: bool,
    /// Whether somebody else changed the stored object since it was last compared.
    pub(super) is_stale: bool,
    /// Whether no object is stored. The next counted connection creates one.
    pub(super) is_absent: bool,
    pub(super) is_given_up: bool,
    /// Resource version of the object that the agent last wrote.
    pub(super) written_version: Option<String>,
    /// Whether the API server refused the latest draft.
    pub(super) is_refused: bool,
}

/// The progress of learning: the time until which flows were learned, and the number of flushes.
#[derive(Debug, Clone, Copy)]
pub(super) struct Progress {
    pub(super) until: Option<Timestamp>,
    pub(super) flushes: u64,
}

// === impl PendingChange ===

impl PendingChange {
    /// Whether a flush has to build its proposal.
    pub(super) fn needs_proposal(&self, flush: Flush) -> bool {
        let is_queued_for_counts = self.learned.as_ref().is_some_and(|learned| learned.is_due);
        let lacks_counts = self.flushed.is_some() && (self.is_absent || self.waiting.is_none());
        // What the API server keeps refusing is not built again only for its counts.
        let writes_counts = !self.is_given_up || flush == Flush::Final;
        let must_compare = self.is_stale || (writes_counts && lacks_counts);
        self.is_outdated
            || (writes_counts && self.has_due_counts(flush) && !is_queued_for_counts)
            || (must_compare && self.learned.is_none() && !self.lacks_proposal)
    }

    /// Whether the counts of its proposal are written with this flush.
    pub(super) fn has_due_counts(&self, flush: Flush) -> bool {
        self.has_counts() && (self.are_counts_due || flush == Flush::Final)
    }

    /// Whether the budget may choose it.
    pub(super) fn can_write_counts(&self) -> bool {
        (self.has_counts() || !self.repeats.is_empty())
            && !(self.is_given_up || self.is_refused || self.are_counts_due)
    }

    fn has_counts(&self) -> bool {
        self.flushed.is_some() && !self.lacks_proposal
    }

    /// Clears `counts_since` if no count waits.
    pub(super) fn clear_time_if_counted(&mut self) {
        if !self.has_counts() && self.repeats.is_empty() {
            (self.counts_since, self.are_counts_due) = (None, false);
        }
    }

    /// Keeps violations that only raise counts.
    pub(super) fn add_repeats(&mut self, mut violations: Vec<Violation>) {
        if !violations.is_empty() {
            self.counts_since.get_or_insert_with(Instant::now);
            self.repeats.append(&mut violations);
            merge_with_limit(&mut self.repeats);
        }
    }

    /// Adds the new connections of known rules. Returns whether one of these was pruned.
    pub(super) fn add_counts(&mut self, new: &Proposal, now: Instant) -> bool {
        self.counts_since.get_or_insert(now);
        let added = WaitingCounts::new(new, &ConnectionCounts::default());
        // After a write that lacked the latest counts, only a whole proposal shows what waits.
        if self.waiting.is_some() || self.flushed.is_none() {
            self.waiting = Some(self.waiting.take().unwrap_or_default().plus(&added));
        }
        let (total, counts) =
            self.flushed.get_or_insert_with(|| (self.written_total, self.written_counts.clone()));
        *total = total.wrapping_add(1);
        counts.add_to_known(&new.counts());
        added.0.iter().any(|(key, _)| self.pruned_rules.contains(key))
    }

    /// Whether something has yet to be written.
    pub(super) fn is_waiting(&self) -> bool {
        self.written_before.is_some() || self.learned.is_some()
    }

    /// The part of `proposal` that the stored object lacks.
    pub(super) fn unwritten(&self, proposal: &Proposal) -> Proposal {
        let Some(deleted) = &self.deleted_counts else {
            return proposal.since(&self.written_counts);
        };
        let mut proposal = proposal.clone();
        proposal.remove_unseen_since(deleted, self.deleted_at);
        proposal.start_at(self.deleted_at);
        let mut unwritten = proposal.since(&self.written_counts);
        if self.written_counts == *deleted {
            unwritten.count_open_after(self.deleted_at);
        }
        unwritten
    }

    /// A hash that changes when `proposal` has new information for the stored object. Also records
    /// whether the rules of a deleted object have returned.
    pub(super) fn content_hash(&mut self, proposal: &Proposal) -> u64 {
        if self.deleted_counts.is_none() {
            return proposal.content_hash();
        }
        let returned = self.unwritten(proposal);
        self.lacks_deleted_rules = returned.evidence.len() < proposal.evidence.len()
            || returned.uncovered.len() < proposal.uncovered.len();
        returned.content_hash()
    }

    /// Records that `learned` was compared with the stored object, and written if it had to be.
    pub(super) fn finish_learned(&mut self, learned: &Arc<LearnedProposal>, outcome: DraftOutcome) {
        self.compared_hash = Some(learned.content_hash);
        (self.is_stale, self.is_given_up) = (false, false);
        self.is_absent = matches!(outcome, DraftOutcome::Skipped { is_absent: true, .. });
        if !matches!(outcome, DraftOutcome::Skipped { keep_counts: true, .. }) {
            (self.written_total, self.written_counts) = (learned.total, learned.counts.clone());
            self.flushed.take_if(|(total, _)| *total == learned.total);
            (self.waiting, self.are_counts_due) = (None, false);
            self.counts_since = Some(Instant::now());
        }
        // A proposal that was learned in the meantime stays.
        self.learned.take_if(|latest| Arc::ptr_eq(latest, learned));
    }

    /// Clears `written_before` if nothing waits.
    pub(super) fn clear_progress_if_written(&mut self) {
        let has_violations = !self.violations.is_empty() || !self.drafted_violations.is_empty();
        if self.learned.is_none() && !self.is_outdated && (!has_violations || self.is_given_up) {
            self.written_before = None;
        }
    }
}

/// Merges violations with the same id and drops those beyond [`MAX_VIOLATIONS`]. Returns how many
/// were dropped.
pub(super) fn merge_with_limit(violations: &mut Vec<Violation>) -> u64 {
    *violations = merge_violations(mem::take(violations));
    limit_violations(violations, MAX_VIOLATIONS).try_into().unwrap_or(u64::MAX)
}

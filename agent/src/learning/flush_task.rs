//! Finds what changed since the last flush, while learning continues.

use std::collections::HashMap;
use std::sync::{Arc, RwLock};
use std::time::{Duration, Instant};

use netenf_api::{Violation, WorkloadNetworkPolicy};
use netenf_flows::Receipt;
use netenf_learn::name::policy_name;
use netenf_learn::proposal::{LearningResult, Proposal};
use netenf_learn::{BuildCache, Change, Direction, Snapshot, Workload};
use netenf_objects::Index;

use super::Learning;
use crate::clock::now;
use crate::object_key::ObjectKey;
use crate::pending_changes::Flush;
use crate::saved_counts::SavedCounts;
use crate::violations::{ViolationTracker, monitored_policies, watched_violations};

/// How long an attempt may wait for the report of its answer. A stored item stays, so a closed port
/// must not be written as unanswered between the reports of the attempt and of the reset.
pub(super) const ANSWER_DELAY: Duration = Duration::from_secs(5);

/// A flush that was started. It needs no more access to the learner.
pub(super) struct FlushTask {
    pub(super) learning: Arc<Learning>,
    pub(super) snapshot: Snapshot<Arc<RwLock<Index>>>,
    pub(super) violations: ViolationTracker,
    pub(super) built: BuildCache,
    /// Receipts of the reports that are in the snapshot.
    pub(super) receipts: Vec<Receipt>,
    pub(super) flush: Flush,
    pub(super) work: Work,
}

/// What a task has to do.
#[derive(Debug, Clone, Copy)]
pub(super) enum Work {
    /// Find all changes in a new snapshot.
    Flush {
        /// Whether the counts that wait are saved.
        saves_counts: bool,
        /// Whether the source has no more records. No proposal is then left for a later flush.
        has_ended: bool,
    },
    /// Only build more proposals from the snapshot of the last flush.
    Backlog,
}

/// What the next flush needs of a finished one.
pub(super) struct FinishedFlush {
    pub(super) violations: ViolationTracker,
    pub(super) built: BuildCache,
    pub(super) receipts: Vec<Receipt>,
    /// The counts that no object holds, if they are saved.
    pub(super) counts: Option<SavedCounts>,
    /// Whether an attempt was left for a later flush.
    pub(super) has_waiting_attempts: bool,
    /// Its snapshot, if some proposals are not built yet.
    pub(super) unfinished: Option<Box<Snapshot<Arc<RwLock<Index>>>>>,
}

// === impl FlushTask ===

impl FlushTask {
    /// Adds the learned proposals and violations to the pending changes, and queues those that have
    /// to be written.
    pub(super) fn run(mut self) -> FinishedFlush {
        let counts = match self.work {
            Work::Flush { saves_counts, has_ended } => self.flush(saves_counts, has_ended),
            Work::Backlog => {
                self.add_proposals(|_| false);
                let keys = self.learning.cache.lock().pending.take_keys_to_queue();
                self.learning.enqueue(keys);
                None
            }
        };
        let Self { learning, snapshot, violations, built, receipts, .. } = self;
        let has_waiting_attempts = snapshot.has_waiting_attempts();
        let has_backlog = learning.cache.lock().pending.has_backlog();
        let unfinished = has_backlog.then(|| Box::new(snapshot));
        FinishedFlush { violations, built, receipts, counts, has_waiting_attempts, unfinished }
    }

    /// Returns the counts that no object holds, if they are saved.
    fn flush(&mut self, saves_counts: bool, has_ended: bool) -> Option<SavedCounts> {
        let (started, until) = (Instant::now(), self.snapshot.last_observed());
        let result = self.add_changes();
        let proposals = result.proposal_count;
        let found = evaluate(&self.learning, &mut self.violations, result);
        super::tables::collect(&self.learning, &std::mem::take(&mut self.violations.new_traffic));
        self.add_proposals(|key| has_ended || found.contains_key(key));
        let learning = &self.learning;
        report_drops(learning, &std::mem::take(&mut self.violations.new_drops));
        let mut cache = learning.cache.lock();
        let mut changed = cache.pending.take_keys_to_queue();
        for (key, violations) in found {
            let is_urgent = cache
                .outline(&key)
                .is_some_and(|policy| has_new_unexpected_denial(policy, &violations));
            cache.pending.add_violations(key.clone(), violations);
            if is_urgent {
                cache.pending.release_violations_of(&key);
                changed.push(key);
            }
        }
        cache.pending.finish_flush(until);
        let waiting = saves_counts.then(|| cache.waiting_counts());
        drop(cache);
        learning.enqueue(changed);
        let funnel = self.violations.reclassify(self.built.funnel(&self.snapshot));
        let edges = self.built.working_edges();
        learning.status.set_learned(&funnel, edges, until, now());
        learning.metrics.set_learned(learning.source.name(), &funnel, edges, proposals);
        learning.status.set_unenforced(self.violations.enforcement.proof());
        learning.metrics.set_differences(self.violations.differences);
        learning.metrics.observe_flush(started.elapsed());
        waiting.map(|objects| SavedCounts { collected: now(), until, is_final: false, objects })
    }

    /// Adds new counts to the pending changes, and marks the proposals in which more has changed.
    fn add_changes(&mut self) -> LearningResult {
        // Locked for each change, so that other threads do not wait until all are found.
        let cache = &self.learning.cache;
        self.built.update(&self.snapshot, |change| match change {
            Change::Counts(new) => cache.lock().pending.add_counts(key_of(new), new, self.flush),
            Change::Content(workload, direction) => {
                let key = key_of_subject(workload, direction);
                cache.lock().pending.mark_outdated(key, (workload.clone(), direction));
            }
        })
    }

    /// Builds the proposals that can be written soon, and adds them to the pending changes.
    fn add_proposals(&mut self, is_urgent: impl Fn(&ObjectKey) -> bool) {
        let (cache, limits) = (&self.learning.cache, self.learning.config.limits);
        let until = self.snapshot.last_observed();
        let chosen = cache.lock().pending.choose_proposals(self.flush, is_urgent);
        let mut missing = chosen.clone();
        self.built.build(&self.snapshot, &chosen, |proposal| {
            missing.remove(&(proposal.subject.clone(), proposal.direction));
            let key = key_of(&proposal);
            cache.lock().pending.add_proposal(key, proposal, (limits, until), self.flush);
        });
        for (workload, direction) in missing {
            cache.lock().pending.mark_without_proposal(&key_of_subject(&workload, direction));
        }
    }
}

/// Adds new drops by policies of others to the list, the metric and the Events.
fn report_drops(learning: &Learning, drops: &[Violation]) {
    let connections = learning.drops.add(drops);
    learning.metrics.drops.add(drops);
    if let Some(events) = &learning.drop_events {
        events.publish(connections);
    }
}

/// Whether the status lacks unexpected denials under the current spec, and gets one. It may end a
/// trial, so it does not wait for the status interval.
fn has_new_unexpected_denial(policy: &WorkloadNetworkPolicy, found: &[Violation]) -> bool {
    let (Some(since), Some(status)) = (policy.in_force_since(), &policy.status) else {
        return false;
    };
    let is_acknowledged = |new: &Violation| {
        status
            .acknowledged_violations
            .iter()
            .any(|entry| entry.violation.id == new.id && entry.acknowledged_at >= since)
    };
    found.iter().any(|new| new.is_unexpected() && !is_acknowledged(new))
        && !status.violations.iter().any(|known| known.is_unexpected() && known.last_seen >= since)
}

/// Evaluates new connections by the current policies.
pub(super) fn evaluate(
    learning: &Learning,
    violations: &mut ViolationTracker,
    result: LearningResult,
) -> HashMap<ObjectKey, Vec<Violation>> {
    let policies = monitored_policies(&learning.cache.lock(), learning.backend);
    violations.keeps_repeats = learning.sockets.is_some()
        || learning.source.provider() == netenf_proto::netenf::v1::Provider::Calico;
    violations.watched = watched_violations(&learning.cache.lock());
    let mut found = violations.evaluate(&learning.index, &policies, result);
    let mut cache = learning.cache.lock();
    cache.successes = Arc::new(violations.successes.clone());
    violations.watched.retain(|(key, denial)| {
        cache.outline(key).is_some_and(|policy| cache.successes.has_recovered(policy, denial))
    });
    for (key, violations) in &mut found {
        // A connection that stays open may have been counted before the policy existed.
        let is_new = |violation: &Violation| {
            cache.outline(key).is_some_and(|policy| !lists(policy, violation))
        };
        violations.retain(|violation| violation.count > 0 || is_new(violation));
        for violation in violations {
            violation.count = violation.count.max(1);
        }
    }
    drop(cache);
    // The reconciler clears the denials that have ended.
    learning.enqueue(violations.watched.drain(..).map(|(key, _)| key));
    found.retain(|_, violations| !violations.is_empty());
    found
}

/// The key of the objects for the proposal's workload and direction.
pub(super) fn key_of(proposal: &Proposal) -> ObjectKey {
    key_of_subject(&proposal.subject, proposal.direction)
}

fn key_of_subject(workload: &Workload, direction: Direction) -> ObjectKey {
    ObjectKey::new(&*workload.namespace, policy_name(workload, direction))
}

/// Whether the policy's status has the violation, acknowledged or not.
pub(super) fn lists(policy: &WorkloadNetworkPolicy, violation: &Violation) -> bool {
    policy
        .status
        .as_ref()
        .is_some_and(|status| status.listed_violations().any(|listed| listed.id == violation.id))
}

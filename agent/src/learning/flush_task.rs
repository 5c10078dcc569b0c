//! Finds what changed since the last flush, while learning continues.

use std::collections::HashMap;
use std::sync::{Arc, RwLock};
use std::time::{Duration, Instant};

use netenf_api::{Violation, WorkloadNetworkPolicy};
use netenf_flows::Receipt;
use netenf_learn::name::policy_name;
use netenf_learn::proposal::{Funnel, LearningResult, Proposal};
use netenf_learn::{BuildCache, Snapshot};
use netenf_objects::Index;

use super::Learning;
use crate::clock::now;
use crate::object_key::ObjectKey;
use crate::pending_changes::Flush;
use crate::saved_counts::SavedCounts;
use crate::violations::{ViolationTracker, monitored_policies};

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
    /// Whether the counts that wait are saved.
    pub(super) saves_counts: bool,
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
}

// === impl FlushTask ===

impl FlushTask {
    /// Adds the learned proposals and violations to the pending changes, and queues those that have
    /// to be written.
    pub(super) fn run(self) -> FinishedFlush {
        let Self { learning, snapshot, mut violations, mut built, receipts, flush, saves_counts } =
            self;
        let started = Instant::now();
        let has_waiting_attempts = snapshot.has_waiting_attempts();
        let limits = learning.config.limits;
        built.require(learning.cache.lock().pending.needed_proposals(flush));
        let mut proposals = snapshot.changed_proposals(&mut built);
        let until = proposals.window().map(|(_, last)| last);
        for proposal in proposals.by_ref() {
            let key = key_of(&proposal);
            // Locked for each proposal, so that other threads do not wait until all are built.
            learning.cache.lock().pending.add_proposal(key, proposal, (limits, until), flush);
        }
        let result = proposals.finish();
        drop(snapshot);
        let (edges, proposals) = (built.working_edges(), result.proposal_count);
        let (violations_by_policy, funnel) = evaluate(&learning, &mut violations, result);
        report_drops(&learning, &std::mem::take(&mut violations.new_drops));
        let mut cache = learning.cache.lock();
        let mut changed: Vec<_> = cache.pending.learned_keys().collect();
        changed.sort_unstable();
        for (key, violations) in violations_by_policy {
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
        cache.pending.last_counts = cache.waiting_counts();
        let waiting = saves_counts.then(|| cache.pending.last_counts.clone());
        drop(cache);
        learning.enqueue(changed);
        learning.status.set_learned(&funnel, edges, until, now());
        learning.metrics.set_learned(learning.source.name(), &funnel, edges, proposals);
        learning.metrics.set_differences(violations.differences);
        learning.metrics.observe_flush(started.elapsed());
        let counts = waiting.map(|objects| SavedCounts {
            collected: now(),
            until,
            is_final: false,
            objects,
        });
        FinishedFlush { violations, built, receipts, counts, has_waiting_attempts }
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
) -> (HashMap<ObjectKey, Vec<Violation>>, Funnel) {
    let policies = monitored_policies(&learning.cache.lock(), learning.backend);
    violations.keeps_repeats = learning.sockets.is_some()
        || learning.source.provider() == netenf_proto::netenf::v1::Provider::Calico;
    let (mut found, funnel) = violations.evaluate(&learning.index, &policies, result);
    let cache = learning.cache.lock();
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
    (found, funnel)
}

/// The key of the objects for the proposal's workload and direction.
pub(super) fn key_of(proposal: &Proposal) -> ObjectKey {
    let subject = &proposal.subject;
    ObjectKey::new(&*subject.namespace, policy_name(subject, proposal.direction))
}

/// Whether the policy's status has the violation, acknowledged or not.
pub(super) fn lists(policy: &WorkloadNetworkPolicy, violation: &Violation) -> bool {
    policy
        .status
        .as_ref()
        .is_some_and(|status| status.listed_violations().any(|listed| listed.id == violation.id))
}

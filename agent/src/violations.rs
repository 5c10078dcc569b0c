//! Finds connections that policies deny, or would deny in protect mode.
//!
//! Each connection is evaluated once, by the policies in force when it is learned. A policy that
//! changes later changes no earlier result. The learner only has totals, so this module remembers
//! which part of them was evaluated.

use std::collections::{HashMap, HashSet};
use std::mem;
use std::sync::{PoisonError, RwLock};
use std::time::{Duration, Instant};

use foldhash::HashMapExt as _;
use netenf_analysis::connection::recorded;
use netenf_analysis::monitor::{
    Comparison, DeniedTraffic, EndpointCache, EnforcementCheck, Handshakes, Monitor,
    MonitoredPolicy, attempted, describe_edge, to_violation,
};
use netenf_api::{Backend, Violation};
use netenf_learn::Timestamp;
use netenf_learn::proposal::{Denial, Funnel, LearningResult, ObservedEdge};
use netenf_objects::Index;
use netenf_reconcile::Successes;

use crate::clock::now;
use crate::object_cache::ObjectCache;
use crate::object_key::ObjectKey;
use crate::pending_changes::NewTraffic;
use crate::verdicts::Verdicts;

/// For how long the index is locked at most, roughly.
const LOCK_TIME: Duration = Duration::from_millis(20);

/// How many edges are evaluated with the first lock.
const FIRST_PART: usize = 64;

/// Number of connections and of observations.
type Counts = (u64, u64);

type CountsByKey = foldhash::HashMap<u64, Counts>;

/// Evaluates what was learned since the last evaluation.
#[derive(Debug, Default)]
pub(crate) struct ViolationTracker {
    /// Evaluated counts by the key of the edge: 24 bytes for each edge.
    edges: CountsByKey,
    /// Evaluated counts by the key of the denial.
    denials: CountsByKey,
    /// The same for denials that were not enforced.
    audited: CountsByKey,
    /// The drops by policies of others that nobody has taken yet.
    pub(crate) new_drops: Vec<Violation>,
    /// The connections that are in no pending table yet.
    pub(crate) new_traffic: NewTraffic,
    /// Time of the newest evaluated observation.
    evaluated_until: Option<Timestamp>,
    /// Observations that are violations, by the outcome that the learner gives them.
    reclassified: Funnel,
    /// The policies of the last evaluation. Only what changed since is compiled again.
    monitor: Monitor,
    /// The edges that need no evaluation.
    pub(crate) verdicts: Verdicts,
    /// The number of flows that the source has lost.
    pub(crate) lost: u64,
    /// The connections so far on which the source and the policies disagree.
    pub(crate) differences: Differences,
    /// The handshakes that are not evaluated yet.
    pub(crate) handshakes: Handshakes,
    pub(crate) enforcement: EnforcementCheck,
    /// When dropped connections have last worked.
    pub(crate) successes: Successes,
    /// The violations in the statuses for which that matters.
    pub(crate) watched: Vec<(ObjectKey, Violation)>,
    /// Whether further reports of a connection give violations, with the count 0.
    pub(crate) keeps_repeats: bool,
    /// Whether the learner has removed traffic. The next result must then have all that is left.
    pub(crate) has_expired: bool,
}

/// Numbers of connections whose reported verdict is not that of the policies.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Differences {
    /// The source reports them as denied.
    pub(crate) denied: u64,
    /// The source reports them as allowed.
    pub(crate) allowed: u64,
    /// The source reports them as denied, and a rule of our policies allows them.
    pub(crate) unexpected: u64,
}

/// The policies of `backend` in the cache that are not being deleted, ready to evaluate
/// connections.
pub(crate) fn monitored_policies(cache: &ObjectCache, backend: Backend) -> Vec<MonitoredPolicy> {
    let policies = cache.policies.values().filter(|policy| {
        policy.outline.metadata.deletion_timestamp.is_none()
            && policy.outline.spec.backend == backend
    });
    policies.filter_map(|policy| policy.monitored.clone()).collect()
}

/// The listed violations that a success may end, each with its policy.
pub(crate) fn watched_violations(cache: &ObjectCache) -> Vec<(ObjectKey, Violation)> {
    let mut watched = Vec::new();
    for (key, policy) in &cache.policies {
        let Some(status) = &policy.outline.status else { continue };
        let own = status.listed_violations().filter(|violation| Successes::matter_for(violation));
        watched.extend(own.map(|violation| (key.clone(), violation.clone())));
    }
    watched
}

impl ViolationTracker {
    /// Evaluates what was learned since the last call. Returns the violations by policy.
    pub(crate) fn evaluate(
        &mut self,
        index: &RwLock<Index>,
        policies: &[MonitoredPolicy],
        mut result: LearningResult,
    ) -> HashMap<ObjectKey, Vec<Violation>> {
        let funnel = result.funnel.clone();
        if mem::take(&mut self.has_expired) {
            let keys: HashSet<u64> = result
                .edges
                .iter()
                .map(ObservedEdge::key)
                .chain(result.denials.iter().chain(&result.audited).map(Denial::key))
                .collect();
            self.edges.retain(|key, _| keys.contains(key));
            self.denials.retain(|key, _| keys.contains(key));
            self.audited.retain(|key, _| keys.contains(key));
        }
        self.keep_new(&mut result);
        self.evaluated_until = self.evaluated_until.max(result.window.map(|(_, last)| last));
        self.successes.add(&result, self.watched.iter().map(|(_, violation)| violation));
        let lock_index = || index.read().unwrap_or_else(PoisonError::into_inner);
        self.new_traffic.passed.extend_from_slice(&result.edges);
        let attempts = result.denials.iter().filter_map(|denial| attempted(&lock_index(), denial));
        self.new_traffic.denied.extend(attempts);
        if policies.is_empty() && lock_index().plugin_policies().is_empty() {
            result.edges.clear();
        }
        self.monitor.update(lock_index(), policies);
        self.verdicts.follow(&self.monitor, Instant::now());
        result.edges.retain(|edge| !self.verdicts.is_allowed(edge));
        self.enforcement.update(&self.monitor, lock_index, &mem::take(&mut self.handshakes), now());
        let denied = self.find_in_parts(index, &mut result);
        let unexpected = denied.iter().filter(|denied| denied.is_unexpected);
        self.differences.unexpected += unexpected.map(|denied| denied.edge.count).sum::<u64>();
        self.add_reclassified(&funnel, &result.funnel);
        violations_by_policy(&denied, self.keeps_repeats)
    }

    /// Reduces `result` to what was counted since the last call.
    fn keep_new(&mut self, result: &mut LearningResult) {
        let since = self.evaluated_until;
        let first = |time: Option<Timestamp>| time.max(since.filter(|_| time.is_some()));
        let edges = result.edges.iter().map(|edge| (edge.key(), (edge.count, edge.observations)));
        let mut new = NewCounts::new(edges, &mut self.edges);
        result.edges.retain_mut(|edge| {
            (edge.count, edge.observations) = new.take_next((edge.count, edge.observations));
            edge.first = first(edge.first);
            edge.observations > 0
        });
        for (denials, evaluated) in
            [(&mut result.denials, &mut self.denials), (&mut result.audited, &mut self.audited)]
        {
            let counts = |denial: &Denial| (denial.count, denial.observations);
            let keyed = denials.iter().map(|denial| (denial.key(), counts(denial)));
            let mut new = NewCounts::new(keyed, evaluated);
            denials.retain_mut(|denial| {
                (denial.count, denial.observations) = new.take_next(counts(denial));
                denial.first = first(denial.first);
                denial.observations > 0
            });
        }
    }

    /// Finds violations, differences and drops for a part of the traffic at a time, and unlocks the
    /// index in between: learning needs it too, and waits while another thread waits to change it.
    fn find_in_parts(
        &mut self,
        index: &RwLock<Index>,
        result: &mut LearningResult,
    ) -> Vec<DeniedTraffic> {
        let mut edges = mem::take(&mut result.edges).into_iter();
        let mut denials = mem::take(&mut result.denials).into_iter();
        let audited = mem::take(&mut result.audited);
        let audited_edges: HashSet<u64> = audited.iter().filter_map(Denial::edge_key).collect();
        let (monitor, mut audited) = (&self.monitor, audited.into_iter());
        let (mut denied, mut size, mut cache) = (Vec::new(), FIRST_PART, EndpointCache::default());
        loop {
            result.edges = edges.by_ref().take(size).collect();
            result.denials = denials.by_ref().take(size).collect();
            result.audited = audited.by_ref().take(size).collect();
            if result.edges.is_empty() && result.denials.is_empty() && result.audited.is_empty() {
                return denied;
            }
            let started = Instant::now();
            let index = index.read().unwrap_or_else(PoisonError::into_inner);
            let found = monitor.find_violations(&index, result, &mut cache);
            let mut comparison = recorded::compare_with_source(monitor, &index, result, &mut cache);
            let reported = found.iter().map(|denied| &denied.edge);
            self.verdicts.add(&result.edges, reported.chain(&comparison.only_evaluated));
            denied.extend(found);
            // The audited connection of an edge may be in another part.
            comparison.only_evaluated.retain(|edge| !audited_edges.contains(&edge.key()));
            self.differences.add(&comparison);
            let drops = monitor.drops_by_others(&index, result, &mut cache);
            drop(index);
            // A second report of the same connection has the count 0.
            self.new_drops.extend(drops.into_iter().filter(|found| found.count > 0));
            size = match started.elapsed() {
                time if time < LOCK_TIME / 2 => size * 2,
                time if time < LOCK_TIME => size,
                _ => (size / 2).max(1),
            };
        }
    }

    /// Adds the observations that [`Monitor::find_violations`] counted as violations.
    fn add_reclassified(&mut self, before: &Funnel, after: &Funnel) {
        self.reclassified.learned += before.learned - after.learned;
        self.reclassified.uncovered += before.uncovered - after.uncovered;
        self.reclassified.violations += after.violations - before.violations;
        for (reason, count) in &before.skipped {
            let remaining = after.skipped.get(reason).copied().unwrap_or_default();
            self.reclassified.skip(reason, count - remaining);
        }
    }

    /// Counts violations as such in the learner's funnel. The learner may have changed the outcome
    /// of an observation since, so no outcome gets below 0.
    pub(crate) fn reclassify(&self, mut funnel: Funnel) -> Funnel {
        let mut violations = take(&mut funnel.learned, self.reclassified.learned);
        violations += take(&mut funnel.uncovered, self.reclassified.uncovered);
        for (reason, count) in &self.reclassified.skipped {
            if let Some(skipped) = funnel.skipped.get_mut(reason) {
                violations += take(skipped, *count);
            }
        }
        funnel.skipped.retain(|_, count| *count > 0);
        funnel.violations += violations;
        funnel
    }
}

impl Differences {
    /// Adds those of a comparison. An example is logged whenever a number gets another digit.
    fn add(&mut self, comparison: &Comparison) {
        let add = |total: &mut u64, edges: &[ObservedEdge], reported: &str| {
            let digits = total.checked_ilog10();
            *total += edges.iter().map(|edge| edge.count).sum::<u64>();
            if let Some(edge) = edges.first().filter(|_| total.checked_ilog10() > digits) {
                tracing::warn!(
                    reported,
                    connections = *total,
                    example = describe_edge(edge),
                    "the policies decide otherwise than the source reports; kubectl netenf check shows why"
                );
            }
        };
        add(&mut self.denied, &comparison.only_reported, "denied");
        add(&mut self.allowed, &comparison.only_evaluated, "allowed");
    }
}

/// Subtracts `count`, or as much as there is. Returns what was subtracted.
fn take(from: &mut u64, count: u64) -> u64 {
    let taken = count.min(*from);
    *from -= taken;
    taken
}

fn violations_by_policy(
    denied: &[DeniedTraffic],
    keeps_repeats: bool,
) -> HashMap<ObjectKey, Vec<Violation>> {
    let mut violations: HashMap<ObjectKey, Vec<Violation>> = HashMap::new();
    for traffic in denied {
        let (namespace, name) = &traffic.policy;
        // A second report of the same connection has the count 0.
        let violation = to_violation(traffic, traffic.mode)
            .filter(|violation| violation.count > 0 || keeps_repeats);
        violations.entry(ObjectKey::new(namespace, name)).or_default().extend(violation);
    }
    violations
}

/// The counts that are new, by key. Several entries may share a key.
struct NewCounts {
    by_key: CountsByKey,
    /// The key of each remaining entry.
    keys: std::vec::IntoIter<u64>,
}

impl NewCounts {
    /// Compares `entries` with the evaluated counts, and marks them as evaluated.
    fn new(
        entries: impl ExactSizeIterator<Item = (u64, Counts)>,
        evaluated: &mut CountsByKey,
    ) -> Self {
        let mut by_key = CountsByKey::with_capacity(entries.len());
        let mut keys = Vec::with_capacity(entries.len());
        for (key, counts) in entries {
            let total = by_key.entry(key).or_default();
            *total = (total.0 + counts.0, total.1 + counts.1);
            keys.push(key);
        }
        evaluated.reserve(by_key.len().saturating_sub(evaluated.len()));
        by_key.retain(|key, total| {
            let before = evaluated.entry(*key).or_default();
            let added = (total.0.saturating_sub(before.0), total.1.saturating_sub(before.1));
            if added.1 > 0 {
                *before = mem::replace(total, added);
            }
            added.1 > 0
        });
        Self { by_key, keys: keys.into_iter() }
    }

    /// Assigns new counts to the next entry, at most its own `counts`.
    fn take_next(&mut self, counts: Counts) -> Counts {
        let Some(new) = self.keys.next().and_then(|key| self.by_key.get_mut(&key)) else {
            return (0, 0);
        };
        (take(&mut new.0, counts.0), take(&mut new.1, counts.1))
    }
}

#[cfg(test)]
mod tests;

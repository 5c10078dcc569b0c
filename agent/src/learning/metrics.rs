//! The metrics of learning.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use netenf_flows::live::{Counts, State};
use netenf_learn::proposal::Funnel;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::Registry;

use crate::pending_changes::PendingTables;
use crate::violations::Differences;

/// The metrics of [`Learning`](super::Learning). Each gauge restarts at 0 when this replica becomes
/// the leader.
#[derive(Debug, Clone)]
pub(crate) struct Metrics {
    pub(super) drops: crate::drops::Metrics,
    flows: Family<Labels, Gauge>,
    /// The reasons for skipping that have a series in `flows`.
    skip_reasons: Arc<Mutex<Vec<&'static str>>>,
    received: Gauge,
    lost: Gauge,
    before_resume: Gauge,
    repeated: Gauge,
    ignored_lines: Gauge,
    source_up: Gauge,
    source_failures: Gauge,
    edges: Gauge,
    proposals: Gauge,
    tables_waiting: Gauge,
    tables_refused: Gauge,
    violations_dropped: Gauge,
    unexpected_denials: Gauge,
    differences: Family<[(&'static str, &'static str); 1], Gauge>,
    flush_duration: Histogram,
    flush_pause: Histogram,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Labels {
    source: &'static str,
    outcome: &'static str,
    reason: &'static str,
}

// === impl Metrics ===

impl Metrics {
    /// Registers the metrics.
    pub(crate) fn new(registry: &mut Registry) -> Self {
        let metrics = Self {
            drops: crate::drops::Metrics::new(registry),
            flows: Family::default(),
            skip_reasons: Arc::default(),
            received: Gauge::default(),
            lost: Gauge::default(),
            before_resume: Gauge::default(),
            repeated: Gauge::default(),
            ignored_lines: Gauge::default(),
            source_up: Gauge::default(),
            source_failures: Gauge::default(),
            edges: Gauge::default(),
            proposals: Gauge::default(),
            tables_waiting: Gauge::default(),
            tables_refused: Gauge::default(),
            violations_dropped: Gauge::default(),
            unexpected_denials: Gauge::default(),
            differences: Family::default(),
            // From 1 millisecond to 16 seconds.
            flush_duration: Histogram::new(exponential_buckets(0.001, 4.0, 8)),
            // From 1 to 512 milliseconds.
            flush_pause: Histogram::new(exponential_buckets(0.001, 2.0, 10)),
        };
        registry.register(
            "flows_received",
            "Observations received from the source",
            metrics.received.clone(),
        );
        registry.register("flows_lost", "Events that the source lost", metrics.lost.clone());
        registry.register(
            "flows_before_resume",
            "Flows that were skipped because they were learned before a restart",
            metrics.before_resume.clone(),
        );
        registry.register(
            "flows_repeated",
            "Records that arrived again and were left out",
            metrics.repeated.clone(),
        );
        registry.register(
            "log_lines_ignored",
            "Lines of a log that are not about a connection",
            metrics.ignored_lines.clone(),
        );
        registry.register(
            "source_up",
            "1 while this replica can receive flows",
            metrics.source_up.clone(),
        );
        registry.register(
            "source_failures",
            "Failed attempts to read the source",
            metrics.source_failures.clone(),
        );
        registry.register("edges", "Distinct edges in memory", metrics.edges.clone());
        registry.register("proposals_learned", "Learned proposals", metrics.proposals.clone());
        registry.register(
            "violations_dropped",
            "Distinct violations that were dropped because their policy had too many between two writes",
            metrics.violations_dropped.clone(),
        );
        registry.register(
            "verdict_differences",
            "Connections on which the source and the policies of Cilium, Calico or Istio disagree",
            metrics.differences.clone(),
        );
        registry.register(
            "unexpected_denials",
            "Connections that the enforcer denied although a rule in protect mode allows them",
            metrics.unexpected_denials.clone(),
        );
        registry.register(
            "tables_waiting",
            "Connection tables with new rows to write",
            metrics.tables_waiting.clone(),
        );
        registry.register(
            "tables_refused",
            "Connection tables that the API server keeps refusing",
            metrics.tables_refused.clone(),
        );
        metrics.set_differences(Differences::default());
        registry.register("flows", "Observations by outcome and reason", metrics.flows.clone());
        registry.register(
            "flush_duration_seconds",
            "Time to find what changed since the last flush",
            metrics.flush_duration.clone(),
        );
        registry.register(
            "flush_pause_seconds",
            "Time for which learning pauses at the start of a flush",
            metrics.flush_pause.clone(),
        );
        metrics
    }

    pub(super) fn set_tables(&self, tables: &PendingTables) {
        self.tables_waiting.set(i64::try_from(tables.count_waiting()).unwrap_or(i64::MAX));
        self.tables_refused.set(i64::try_from(tables.count_given_up()).unwrap_or(i64::MAX));
    }

    /// Sets the totals of what was learned from `source`.
    pub(super) fn set_learned(
        &self,
        source: &'static str,
        funnel: &Funnel,
        edges: usize,
        proposals: usize,
    ) {
        let set = |outcome, reason, count| {
            let labels = Labels { source, outcome, reason };
            self.flows.get_or_create(&labels).set(saturating(count));
        };
        set("Learned", "", funnel.learned);
        set("Uncovered", "", funnel.uncovered);
        set("Violation", "", funnel.violations);
        set("Error", "", funnel.errors);
        for (reason, count) in &funnel.skipped {
            set("Skipped", reason, *count);
        }
        // A reason disappears in a new term, or when its flows turn out to be violations.
        let mut reasons = self.skip_reasons.lock().unwrap_or_else(PoisonError::into_inner);
        for reason in reasons.iter().filter(|reason| !funnel.skipped.contains_key(*reason)) {
            self.flows.remove(&Labels { source, outcome: "Skipped", reason });
        }
        *reasons = funnel.skipped.keys().copied().collect();
        self.received.set(saturating(funnel.received));
        self.lost.set(saturating(funnel.lost));
        self.edges.set(edges.try_into().unwrap_or(i64::MAX));
        self.proposals.set(proposals.try_into().unwrap_or(i64::MAX));
    }

    pub(super) fn set_differences(&self, Differences { denied, allowed, unexpected }: Differences) {
        self.unexpected_denials.set(saturating(unexpected));
        for (verdict, count) in [("denied", denied), ("allowed", allowed)] {
            self.differences.get_or_create(&[("reported", verdict)]).set(saturating(count));
        }
    }

    pub(super) fn observe_flush(&self, duration: Duration) {
        self.flush_duration.observe(duration.as_secs_f64());
    }

    pub(super) fn observe_pause(&self, duration: Duration) {
        self.flush_pause.observe(duration.as_secs_f64());
    }

    pub(super) fn set_source(&self, state: &State, counts: &Counts) {
        self.source_up.set((*state == State::Streaming).into());
        self.source_failures.set(saturating(counts.failures));
        self.before_resume.set(saturating(counts.skipped));
        self.repeated.set(saturating(counts.repeated));
        self.ignored_lines.set(saturating(counts.ignored));
    }

    pub(super) fn set_dropped_violations(&self, count: u64) {
        self.violations_dropped.set(saturating(count));
    }
}

fn saturating(count: u64) -> i64 {
    i64::try_from(count).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests;

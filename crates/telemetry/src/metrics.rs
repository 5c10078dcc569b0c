//! Counters of records by outcome. Each record is counted exactly once.

use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;
use strum::VariantArray as _;

/// The event that a record describes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Event {
    Observed,
    Acknowledged,
}

/// How the delivery of a record ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::IntoStaticStr, strum::VariantArray)]
pub(crate) enum Outcome {
    /// The collector accepted it.
    Delivered,
    /// The collector refused it permanently.
    Rejected,
    /// It was retried for too long.
    Expired,
    /// The queue was full.
    Overflowed,
    /// The agent ended before it was sent.
    Abandoned,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Labels {
    event: &'static str,
    outcome: &'static str,
}

/// The metrics of [`Telemetry`](crate::Telemetry).
#[derive(Debug, Clone, Default)]
pub struct Metrics {
    records: Family<Labels, Counter>,
    pub(crate) waiting: Gauge,
    pub(crate) failures: Counter,
}

/// Counts one record when it is dropped. Without a call of [`Self::finish`] the record counts as
/// abandoned, so that no record is missed.
#[derive(Debug)]
pub(crate) struct RecordTracker {
    event: Event,
    outcome: Outcome,
    metrics: Metrics,
}

// === impl Event ===

impl Event {
    /// The event name of the log record.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Observed => "policy_violation_observed",
            Self::Acknowledged => "policy_violation_acknowledged",
        }
    }
}

// === impl Metrics ===

impl Metrics {
    /// Registers the metrics.
    pub fn new(registry: &mut Registry) -> Self {
        let metrics = Self::default();
        for event in [Event::Observed, Event::Acknowledged] {
            for &outcome in Outcome::VARIANTS {
                drop(metrics.records.get_or_create(&labels(event, outcome)));
            }
        }
        registry.register(
            "telemetry_records",
            "Log records for the collector, by event and outcome",
            metrics.records.clone(),
        );
        registry.register(
            "telemetry_records_waiting",
            "Log records that are queued or being sent",
            metrics.waiting.clone(),
        );
        registry.register(
            "telemetry_request_failures",
            "Requests that failed or that the collector refused, including retries",
            metrics.failures.clone(),
        );
        metrics
    }
}

// === impl RecordTracker ===

impl RecordTracker {
    pub(crate) fn new(event: Event, metrics: &Metrics) -> Self {
        metrics.waiting.inc();
        Self { event, outcome: Outcome::Abandoned, metrics: metrics.clone() }
    }

    /// Sets the outcome and counts the record.
    pub(crate) fn finish(mut self, outcome: Outcome) {
        self.outcome = outcome;
    }
}

impl Drop for RecordTracker {
    fn drop(&mut self) {
        self.metrics.waiting.dec();
        self.metrics.records.get_or_create(&labels(self.event, self.outcome)).inc();
    }
}

fn labels(event: Event, outcome: Outcome) -> Labels {
    Labels { event: event.name(), outcome: outcome.into() }
}

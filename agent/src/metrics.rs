//! All metrics that the agent serves at `/metrics`. They are registered here and nowhere else.
//!
//! Each part has a type `Metrics` in its own module, whose `new` registers the part's families.
//! `docs/reference/metrics.md` describes them; a test compares it with what is registered here.

use netenf_cluster::{event, health, lease, queue, watch, writer};
use prometheus_client::registry::Registry;

use crate::{learning, policy_metrics};

/// The first part of each metric's name.
pub(crate) const PREFIX: &str = "netenf";

/// The metrics of all parts of the agent, with the families of each.
pub(crate) struct Metrics {
    /// `telemetry_records`, `telemetry_records_waiting`, `telemetry_request_failures`
    pub(crate) telemetry: netenf_telemetry::Metrics,
    /// `watch_changes`, `watch_lists`, `watch_errors`, `watch_unreadable_objects`, `watch_synced`
    pub(crate) watch: watch::Metrics,
    /// `api_server_answers`
    pub(crate) health: health::Metrics,
    /// `api_writes`
    pub(crate) writer: writer::Metrics,
    /// `leader`; absent if no leader is elected
    pub(crate) lease: Option<lease::Metrics>,
    /// `queue_depth`, `queue_parked`, `queue_retries`, `queue_refused`,
    /// `reconcile_duration_seconds`
    pub(crate) queue: queue::Metrics,
    /// `policies`, `policy_problems`, `violations`
    pub(crate) policies: policy_metrics::Metrics,
    /// `events`
    pub(crate) event: event::Metrics,
    /// `flows`, `flows_received`, `flows_lost`, `flows_before_resume`, `flows_repeated`,
    /// `source_up`, `source_failures`, `edges`, `verdict_differences`, `log_lines_ignored`,
    /// `proposals_learned`, `unexpected_denials`, `drops_by_others`,
    /// `violations_dropped`, `flush_duration_seconds`, `flush_pause_seconds`,
    /// `tables_waiting`, `tables_refused`
    pub(crate) learning: learning::Metrics,
}

/// Whether replicas elect a leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Election {
    Enabled,
    Disabled,
}

// === impl Metrics ===

impl Metrics {
    /// Registers the metrics of all parts.
    pub(crate) fn new(registry: &mut Registry, election: Election) -> Self {
        Self {
            telemetry: netenf_telemetry::Metrics::new(registry),
            watch: watch::Metrics::new(registry),
            health: health::Metrics::new(registry),
            writer: writer::Metrics::new(registry),
            lease: (election == Election::Enabled).then(|| lease::Metrics::new(registry)),
            queue: queue::Metrics::new(registry),
            event: event::Metrics::new(registry),
            policies: policy_metrics::Metrics::new(registry),
            learning: learning::Metrics::new(registry),
        }
    }
}

#[cfg(test)]
mod tests;

//! Reports violations to a collector, as OpenTelemetry log records (docs/reference/telemetry.md).
//!
//! ```text
//! violation, acknowledgement -> record -> bounded queue -> batch -> OTLP request -> collector
//!                                         |                         |
//!                                         +-- full: dropped         +-- failed: retried
//! ```
//!
//! - Reporting a violation never blocks.
//! - Each record is counted exactly once, by its outcome (`metrics`).
//! - For an `https` address, records are sent over TLS to a verified server, or not at all.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use netenf_api::{AcknowledgedViolation, Backend, Violation};
use opentelemetry_proto::tonic::logs::v1::LogRecord;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;
use tokio::time::timeout;

use config::Limits;
use metrics::{Event, Outcome, RecordTracker};
use sender::{QueuedRecord, Sender};
use transport::Transport;

pub use config::{Config, Protocol};
pub use metrics::Metrics;

pub mod config;
mod endpoint;
mod header;
mod metrics;
mod record;
mod sender;
mod transport;

/// The name of this service and of the instrumentation scope.
pub const SERVICE_NAME: &str = "network-enforcer";

/// Sends violations to a collector, if one is configured. Clones share the queue.
#[derive(Clone)]
pub struct Telemetry {
    running: Option<Arc<Running>>,
    metrics: Metrics,
}

struct Running {
    queue: mpsc::Sender<QueuedRecord>,
    closed: watch::Sender<bool>,
    task: Mutex<Option<JoinHandle<()>>>,
    shutdown_timeout: Duration,
}

// === impl Telemetry ===

impl Telemetry {
    /// Starts the task that sends to the collector of `config`; must be called within a Tokio
    /// runtime. It does not connect yet, so the collector may start later.
    ///
    /// # Errors
    /// If the endpoint or a header is invalid, or a certificate file cannot be used.
    pub fn start(config: &Config, metrics: Metrics) -> anyhow::Result<Self> {
        Self::start_with_limits(config, Limits::default(), metrics)
    }

    /// Like [`Self::start`], with other limits than the default ones.
    ///
    /// # Errors
    /// As for [`Self::start`].
    pub fn start_with_limits(
        config: &Config,
        limits: Limits,
        metrics: Metrics,
    ) -> anyhow::Result<Self> {
        let Some(address) = config.endpoint.as_deref().filter(|text| !text.is_empty()) else {
            return Ok(Self { running: None, metrics });
        };
        let transport = Transport::new(address, config)?;
        let (queue, queued) = mpsc::channel(limits.queue_size);
        let (closed, is_closed) = watch::channel(false);
        let sender = Sender {
            transport,
            queue: queued,
            closed: is_closed,
            limits,
            resource: record::resource(config),
            metrics: metrics.clone(),
        };
        let task = Mutex::new(Some(tokio::spawn(sender.run())));
        let running = Running { queue, closed, task, shutdown_timeout: limits.shutdown_timeout };
        Ok(Self { running: Some(Arc::new(running)), metrics })
    }

    /// Queues a `policy_violation_observed` record; `policy` is the namespace and name.
    pub fn report_violation(&self, violation: &Violation, policy: (&str, &str), backend: Backend) {
        self.send(Event::Observed, || record::violation_observed(violation, policy, backend));
    }

    /// Queues a `policy_violation_acknowledged` record; `policy` is the namespace and name.
    pub fn report_acknowledgement(
        &self,
        acknowledged: &AcknowledgedViolation,
        policy: (&str, &str),
        backend: Backend,
    ) {
        self.send(Event::Acknowledged, || {
            record::violation_acknowledged(acknowledged, policy, backend)
        });
    }

    fn send(&self, event: Event, record: impl FnOnce() -> LogRecord) {
        let Some(running) = &self.running else { return };
        let tracker = RecordTracker::new(event, &self.metrics);
        match running.queue.try_reserve() {
            Ok(permit) => permit.send(QueuedRecord { record: record(), tracker }),
            Err(mpsc::error::TrySendError::Full(())) => tracker.finish(Outcome::Overflowed),
            // After a shutdown nothing is sent.
            Err(mpsc::error::TrySendError::Closed(())) => tracker.finish(Outcome::Abandoned),
        }
    }

    /// Sends the queued records for at most [`Limits::shutdown_timeout`], and ends the task.
    /// Records that are left, and those that a clone reports later, are counted as abandoned.
    pub async fn shutdown(self) {
        let Some(running) = &self.running else { return };
        running.closed.send_replace(true);
        let task = running.task.lock().unwrap_or_else(PoisonError::into_inner).take();
        let Some(mut task) = task else { return };
        if timeout(running.shutdown_timeout, &mut task).await.is_err() {
            tracing::warn!(
                "the collector did not accept all records before the shutdown; dropping the rest"
            );
            task.abort();
            // Waits until the abort has dropped the remaining records, which counts them.
            let _ = task.await;
        }
    }
}

#[cfg(test)]
mod tests;

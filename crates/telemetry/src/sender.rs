//! The task that sends records. It collects them into batches and retries each batch until the
//! collector accepts it, refuses it permanently, or the time limit is reached.
//!
//! Batches are sent one after the other, so that a collector that was down is not overloaded when
//! it returns.

use std::collections::VecDeque;

use opentelemetry_proto::tonic::collector::logs::v1::ExportLogsServiceRequest;
use opentelemetry_proto::tonic::logs::v1::{LogRecord, ResourceLogs, ScopeLogs};
use opentelemetry_proto::tonic::resource::v1::Resource;
use prost::Message as _;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep_until};

use crate::config::Limits;
use crate::metrics::{Metrics, Outcome, RecordTracker};
use crate::record;
use crate::transport::{Accepted, Failure, FailureAction, Transport};

/// A batch of this many bytes is sent at once, even if it has few records: by default a collector
/// accepts 4 MiB, the limit of a gRPC message.
const MAX_BATCH_BYTES: usize = 1 << 20;

/// A record in the queue.
pub(crate) struct QueuedRecord {
    pub(crate) record: LogRecord,
    pub(crate) tracker: RecordTracker,
}

/// Sends the queued records.
pub(crate) struct Sender {
    pub(crate) transport: Transport,
    pub(crate) queue: mpsc::Receiver<QueuedRecord>,
    pub(crate) closed: watch::Receiver<bool>,
    pub(crate) limits: Limits,
    pub(crate) resource: Resource,
    pub(crate) metrics: Metrics,
}

/// The records of one request.
struct Batch {
    records: Vec<LogRecord>,
    trackers: VecDeque<RecordTracker>,
}

// === impl Sender ===

impl Sender {
    /// Runs until a shutdown has emptied the queue, or until every [`crate::Telemetry`] is dropped.
    pub(crate) async fn run(mut self) {
        while let Some(batch) = self.next_batch().await {
            self.deliver(batch).await;
        }
    }

    /// Returns the next batch when it is full or its first record has waited long enough; `None` at
    /// the end.
    async fn next_batch(&mut self) -> Option<Batch> {
        let first = tokio::select! {
            biased;
            first = self.queue.recv() => first,
            () = closing(&mut self.closed) => {
                self.queue.close();
                self.queue.recv().await
            }
        }?;
        let mut bytes = first.record.encoded_len();
        let mut batch =
            Batch { records: vec![first.record], trackers: VecDeque::from([first.tracker]) };
        let due = Instant::now() + self.limits.batch_delay;
        while batch.records.len() < self.limits.batch_size && bytes < MAX_BATCH_BYTES {
            let next = tokio::select! {
                biased;
                next = self.queue.recv() => next,
                () = sleep_until(due) => None,
                () = closing(&mut self.closed) => None,
            };
            let Some(QueuedRecord { record, tracker }) = next else { break };
            bytes += record.encoded_len();
            batch.records.push(record);
            batch.trackers.push_back(tracker);
        }
        Some(batch)
    }

    /// Sends a batch until the collector accepts or refuses it, or until it is too old.
    async fn deliver(&mut self, batch: Batch) {
        let Batch { records, trackers } = batch;
        let request = self.request(records);
        let deadline = Instant::now() + self.limits.max_batch_age;
        let mut pause = self.limits.first_retry_delay;
        let mut attempts = 0_u32;
        loop {
            let failure = match self.transport.send(request.clone()).await {
                Ok(accepted) => {
                    if attempts > 0 {
                        let collector = self.transport.uri();
                        tracing::info!(%collector, attempts, "the collector accepts records again");
                    }
                    return finish_accepted(trackers, accepted);
                }
                Err(failure) => failure,
            };
            self.metrics.failures.inc();
            attempts += 1;
            self.log_failure(&failure, attempts, trackers.len());
            let requested = match failure.action {
                FailureAction::Drop => return finish_all(trackers, Outcome::Rejected),
                FailureAction::Retry(requested) => requested.unwrap_or_default(),
            };
            let next = Instant::now() + pause.max(requested).min(self.limits.max_retry_delay);
            if next >= deadline {
                tracing::warn!(
                    records = trackers.len(),
                    attempts,
                    "dropping records that the collector did not accept in time"
                );
                return finish_all(trackers, Outcome::Expired);
            }
            let was_closing = *self.closed.borrow();
            self.wait_until(next, was_closing).await;
            // During a shutdown there is no time for long pauses.
            let shutdown_began = *self.closed.borrow() && !was_closing;
            pause = if shutdown_began {
                self.limits.first_retry_delay
            } else {
                pause.saturating_mul(2).min(self.limits.max_retry_delay)
            };
        }
    }

    /// Waits until `next`, or until a shutdown begins.
    async fn wait_until(&mut self, next: Instant, was_closing: bool) {
        tokio::select! {
            () = sleep_until(next) => {}
            () = closing(&mut self.closed), if !was_closing => {}
        }
    }

    /// Logs the first failure of a batch as a warning, and its repetitions for debugging.
    fn log_failure(&self, failure: &Failure, attempts: u32, records: usize) {
        let Failure { message, action } = failure;
        let collector = self.transport.uri();
        match action {
            FailureAction::Drop => {
                tracing::warn!(%collector, message, records, "dropping records that were refused");
            }
            FailureAction::Retry(_) if attempts == 1 => {
                tracing::warn!(%collector, message, records, "cannot send records; retrying");
            }
            FailureAction::Retry(_) => {
                tracing::debug!(%collector, message, records, attempts, "cannot send records");
            }
        }
    }

    fn request(&self, log_records: Vec<LogRecord>) -> ExportLogsServiceRequest {
        let scope = Some(record::scope(env!("CARGO_PKG_VERSION").to_owned()));
        let logs = ScopeLogs { scope, log_records, ..ScopeLogs::default() };
        let resource = Some(self.resource.clone());
        let logs = ResourceLogs { resource, scope_logs: vec![logs], ..ResourceLogs::default() };
        ExportLogsServiceRequest { resource_logs: vec![logs] }
    }
}

/// Counts the records of a request that was accepted. The collector reports how many of them it
/// rejected, but not which.
fn finish_accepted(mut trackers: VecDeque<RecordTracker>, accepted: Accepted) {
    let Accepted { rejected, message } = accepted;
    if rejected > 0 || !message.is_empty() {
        tracing::warn!(rejected, message, "the collector accepted a request with remarks");
    }
    let rest = trackers.split_off(rejected.min(trackers.len()));
    finish_all(trackers, Outcome::Rejected);
    finish_all(rest, Outcome::Delivered);
}

fn finish_all(trackers: VecDeque<RecordTracker>, outcome: Outcome) {
    for tracker in trackers {
        tracker.finish(outcome);
    }
}

/// Returns when a shutdown begins; never if every sender of the signal is dropped.
async fn closing(closed: &mut watch::Receiver<bool>) {
    if closed.wait_for(|closed| *closed).await.is_err() {
        std::future::pending::<()>().await;
    }
}

//! Elects one leader among the replicas, with a Lease of `coordination.k8s.io/v1`, as client-go
//! does.
//!
//! The holder of the Lease leads and renews it. **A leader stops before another replica can start
//! to lead**, and the wall clocks of other machines are never used for that:
//!
//! - A leader leads for [`Timing::renew_deadline`] after each renewal, counted from *before* it
//!   sent the request.
//! - Another replica takes the Lease over when it has not seen it change for the duration of the
//!   Lease, measured by its own clock.
//!
//! This holds however late the API server answers, as long as all clocks run at about the same
//! speed. Check [`Leadership::is_held`] before each write.
//!
//! The Lease can also carry an annotation from one leader to the next ([`LeaseAnnotation`]). The
//! agent stores there until when everything it learned is written.

use std::time::Duration;

use k8s_openapi::api::coordination::v1::Lease;
use kube::{Api, Client};
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;
use tokio::sync::{oneshot, watch};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep_until, timeout};

use crate::writer::{Cause, WriteError, Writer};
use election::{Election, LeaseAction};

mod election;

/// Stands for "no deadline" where a deadline is needed.
const FOREVER: Duration = Duration::from_hours(24 * 365 * 30);

/// The time limits of the election, with the defaults of client-go.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Timing {
    /// A Lease that has not changed for this long can be taken over. Must be more than
    /// `renew_deadline`.
    pub duration: Duration,
    /// A leader that could not renew the Lease for this long stops leading.
    pub renew_deadline: Duration,
    /// Time between the starts of two attempts to get or renew the Lease. So a slow answer does not
    /// also delay the next renewal.
    pub retry_period: Duration,
}

/// The Lease, and the replica that takes part in the election.
#[derive(Debug, Clone)]
pub struct ElectionConfig {
    /// The namespace of the Lease.
    pub namespace: String,
    /// The name of the Lease.
    pub name: String,
    /// The name of this replica, unique among all replicas: the name of its pod.
    pub identity: String,
    /// The time limits.
    pub timing: Timing,
    /// The annotation that the leader keeps on the Lease.
    pub annotation: Option<LeaseAnnotation>,
    /// Annotations that describe this replica. It sets them while it holds the Lease.
    pub holder_annotations: Vec<(String, String)>,
}

/// An annotation on the Lease that a leader leaves for the next one.
///
/// It is written with each renewal and needs no request of its own.
#[derive(Debug, Clone)]
pub struct LeaseAnnotation {
    /// The name of the annotation.
    pub key: &'static str,
    /// The value if there is none yet, or if the existing one does not start with `prefix`.
    pub initial_value: String,
    /// The start of all values that this version can read.
    pub prefix: String,
}

/// Whether this replica leads at the moment.
#[derive(Debug, Clone)]
pub struct Leadership {
    until: watch::Receiver<Option<Instant>>,
    error: watch::Receiver<Option<String>>,
    annotation: watch::Receiver<Option<String>>,
}

/// Takes part in the election, until [`Self::release`] is called.
pub struct Elector {
    task: JoinHandle<()>,
    release: oneshot::Sender<()>,
}

// === impl Timing ===

impl Default for Timing {
    fn default() -> Self {
        Self {
            duration: Duration::from_secs(15),
            renew_deadline: Duration::from_secs(10),
            retry_period: Duration::from_secs(2),
        }
    }
}

// === impl Leadership ===

impl Leadership {
    /// The leadership of a process that runs alone and always leads.
    pub fn without_election() -> Self {
        let until = watch::channel(Some(Instant::now() + FOREVER)).1;
        Self { until, error: watch::channel(None).1, annotation: watch::channel(None).1 }
    }

    /// The value of the annotation when the Lease was last read or written.
    pub fn annotation(&self) -> Option<String> {
        self.annotation.borrow().clone()
    }

    /// Why the leader is unknown; `None` if it is known.
    pub fn error(&self) -> Option<String> {
        self.error.borrow().clone()
    }

    /// Whether this replica leads. While this is true, no other replica leads. Check it before each
    /// write.
    pub fn is_held(&self) -> bool {
        is_future(*self.until.borrow())
    }

    /// Waits until [`Self::is_held`] differs from `before`.
    pub async fn changed_from(&mut self, before: bool) {
        loop {
            let until = *self.until.borrow_and_update();
            if is_future(until) != before {
                return;
            }
            let end = until.filter(|_| before).unwrap_or_else(|| Instant::now() + FOREVER);
            tokio::select! {
                changed = self.until.changed() => if changed.is_err() {
                    sleep_until(end).await;
                },
                () = sleep_until(end) => {}
            }
        }
    }
}

fn is_future(until: Option<Instant>) -> bool {
    until.is_some_and(|until| Instant::now() < until)
}

/// The metrics of an [`Elector`].
#[derive(Debug, Clone)]
pub struct Metrics {
    leads: Gauge,
}

// === impl Metrics ===

impl Metrics {
    /// Registers the metrics.
    pub fn new(registry: &mut Registry) -> Self {
        let leads = Gauge::default();
        registry.register("leader", "1 while this replica leads", leads.clone());
        Self { leads }
    }
}

// === impl Elector ===

impl Elector {
    /// Starts to take part in the election.
    ///
    /// While this replica leads, it writes the value of `annotations` to the Lease with each
    /// renewal and on release.
    pub fn start(
        client: Client,
        writer: Writer,
        config: &ElectionConfig,
        annotations: watch::Receiver<Option<String>>,
        metrics: Metrics,
    ) -> (Self, Leadership) {
        let (until_sender, until) = watch::channel(None);
        let (error_sender, error) = watch::channel(Some("the lease was not read yet".to_owned()));
        let (annotation_sender, annotation) = watch::channel(None);
        let (release, released) = oneshot::channel();
        let election_loop = ElectionLoop {
            leases: Api::namespaced(client, &config.namespace),
            election: Election::new(config),
            timing: config.timing,
            until: until_sender,
            error: error_sender,
            own_annotation: annotations,
            annotation: annotation_sender,
            was_leading: false,
            metrics,
            writer,
        };
        let task = tokio::spawn(election_loop.run(released));
        (Self { task, release }, Leadership { until, error, annotation })
    }

    /// Stops taking part, and releases the Lease if this replica holds it, so that another replica
    /// does not have to wait until it expires.
    pub async fn release(self) {
        let _ = self.release.send(());
        if let Err(error) = self.task.await {
            tracing::error!(%error, "the election task failed");
        }
    }
}

/// The task that reads and writes the Lease.
struct ElectionLoop {
    leases: Api<Lease>,
    writer: Writer,
    election: Election,
    timing: Timing,
    until: watch::Sender<Option<Instant>>,
    error: watch::Sender<Option<String>>,
    /// The value that this replica writes while it leads.
    own_annotation: watch::Receiver<Option<String>>,
    /// The value on the Lease.
    annotation: watch::Sender<Option<String>>,
    /// Whether this replica led after the last attempt.
    was_leading: bool,
    metrics: Metrics,
}

// === impl ElectionLoop ===

impl ElectionLoop {
    async fn run(mut self, mut released: oneshot::Receiver<()>) {
        loop {
            let next_attempt = Instant::now() + self.timing.retry_period;
            self.attempt().await;
            self.publish();
            tokio::select! {
                biased;
                _ = &mut released => break,
                () = sleep_until(next_attempt) => {}
            }
        }
        self.release().await;
    }

    /// Tries once to get or renew the Lease, and publishes the error if that fails.
    async fn attempt(&mut self) {
        let limit = self.timing.renew_deadline / 2;
        let error = match timeout(limit, self.acquire_or_renew()).await {
            Ok(Ok(())) => None,
            Ok(Err(error)) => Some(error_with_causes(&*error)),
            Err(_) => Some(format!("the API server did not answer in {} s", limit.as_secs())),
        };
        let previous = self.error.send_replace(error.clone());
        if let Some(error) = error.filter(|error| previous.as_ref() != Some(error)) {
            tracing::warn!(error, "cannot get or renew the lease; retrying");
        }
    }

    async fn acquire_or_renew(&mut self) -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
        if self.election.needs_read(Instant::now()) {
            let lease = self.leases.get_opt(self.election.name()).await?;
            self.election.record_lease(lease, Instant::now());
        }
        let annotation = self.own_annotation.borrow().clone();
        let action = self.election.next_action(Instant::now(), jiff::Timestamp::now(), annotation);
        let sent = Instant::now();
        let written = match &action {
            LeaseAction::Wait => return Ok(()),
            LeaseAction::Create(lease) => self.writer.create(lease).await,
            LeaseAction::Replace(lease) => self.writer.replace(lease).await,
        };
        match written {
            Ok(lease) => self.election.record_renewal(lease, sent),
            Err(WriteError { cause: Cause::Conflict(_) | Cause::AlreadyExists, .. }) => {}
            Err(error) => return Err(error.into()),
        }
        Ok(())
    }

    fn publish(&mut self) {
        let until = self.election.leads_until();
        // Before `until`: a new leader reads the annotation as soon as it leads.
        self.annotation.send_replace(self.election.annotation().map(str::to_owned));
        self.until.send_replace(until);
        let leads = is_future(until);
        if leads != self.was_leading {
            tracing::info!(leads, "the leadership changed");
        }
        self.was_leading = leads;
        self.metrics.leads.set(i64::from(leads));
    }

    async fn release(&mut self) {
        let annotation = self.own_annotation.borrow().clone();
        let released = self.election.release(jiff::Timestamp::now(), annotation);
        self.until.send_replace(None);
        self.metrics.leads.set(0);
        let Some(lease) = released else { return };
        match timeout(self.timing.retry_period, self.writer.replace(&lease)).await {
            Ok(Ok(_)) => tracing::info!("released the lease"),
            Ok(Err(error)) => {
                tracing::warn!(error = %error_with_causes(&error), "cannot release the lease");
            }
            Err(_) => tracing::warn!("cannot release the lease: the API server does not answer"),
        }
    }
}

/// The text of an error and its causes, on one line.
fn error_with_causes(error: &dyn std::error::Error) -> String {
    std::iter::successors(error.source(), |error| error.source())
        .fold(error.to_string(), |text, source| format!("{text}: {source}"))
}

#[cfg(test)]
mod tests;

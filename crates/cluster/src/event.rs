//! Publishes Kubernetes Events about our objects.
//!
//! Publishing never blocks: a background task writes the Events at a limited rate. A repeated Event
//! increases the count of the first one, also after a restart. Events that do not fit into the
//! queue are dropped and counted.
//!
//! kube's own recorder is not used: it names an Event after its object and a time, which is too
//! long for the API server if the name of the object is near its limit.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use jiff::Timestamp;
use k8s_openapi::api::core::v1::ObjectReference;
use k8s_openapi::api::events::v1::{Event as Document, EventSeries};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::MicroTime;
use kube::api::{Patch, PatchParams, PostParams};
use kube::{Api, Client};
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::registry::Registry;
use serde_json::json;
use tokio::sync::Notify;
use tokio::time::{Instant, MissedTickBehavior, interval, sleep_until, timeout};

use document::PreparedEvent;
use queue::{EventQueue, QueuedEvent};

mod document;
mod queue;

/// Time between two requests.
const PERIOD: Duration = Duration::from_millis(100);

/// Time limit of writing one Event.
const TIMEOUT: Duration = Duration::from_secs(10);

/// What happened to an object.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Event {
    /// Whether it is a normal event or a warning.
    pub type_: EventType,
    /// Why the event was published, as one word in `CamelCase`.
    pub reason: String,
    /// What the agent did, as one word in `CamelCase`.
    pub action: String,
    /// What happened, as a sentence for people. Control characters are escaped when it is written.
    pub note: String,
}

/// The type of an Event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, strum::Display)]
pub enum EventType {
    /// Information that needs no action.
    Normal,
    /// A problem that a person should look at.
    Warning,
}

/// Publishes Events in the background.
#[derive(Clone)]
pub struct EventRecorder {
    shared: Arc<Shared>,
}

struct Shared {
    instance: String,
    queue: Mutex<EventQueue>,
    changed: Notify,
    metrics: Metrics,
}

/// The metrics of an [`EventRecorder`].
#[derive(Debug, Clone)]
pub struct Metrics {
    events: Family<Labels, Counter>,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Labels {
    outcome: &'static str,
}

const PUBLISHED: Labels = Labels { outcome: "Published" };
const DROPPED: Labels = Labels { outcome: "Dropped" };
const FAILED: Labels = Labels { outcome: "Failed" };

// === impl EventRecorder ===

impl EventRecorder {
    /// Starts the background task, which reports as the replica `instance`.
    pub fn start(client: Client, instance: String, metrics: Metrics) -> Self {
        let (queue, changed) = (Mutex::default(), Notify::new());
        let shared = Arc::new(Shared { instance, queue, changed, metrics });
        tokio::spawn(write(client, shared.clone()));
        Self { shared }
    }

    /// Queues `event` about `object`. An object without a namespace is cluster-wide.
    pub fn publish(&self, event: Event, object: ObjectReference) {
        let event = PreparedEvent::new(event, object, &self.shared.instance);
        match self.shared.queue().add(event, Instant::now()) {
            Ok(()) => self.shared.changed.notify_one(),
            Err(_) => self.shared.count(&DROPPED, 1),
        }
    }
}

// === impl Metrics ===

impl Metrics {
    /// Registers the metrics.
    pub fn new(registry: &mut Registry) -> Self {
        let events = Family::<Labels, Counter>::default();
        for labels in [PUBLISHED, DROPPED, FAILED] {
            drop(events.get_or_create(&labels));
        }
        registry.register(
            "events",
            "Kubernetes Events by outcome: published, dropped because the queue was full, or failed",
            events.clone(),
        );
        Self { events }
    }
}

// === impl Shared ===

impl Shared {
    /// Locks the queue. A poisoned lock is safe to use: no method of the queue panics halfway.
    fn queue(&self) -> MutexGuard<'_, EventQueue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn count(&self, labels: &Labels, times: u32) {
        self.metrics.events.get_or_create(labels).inc_by(times.into());
    }

    /// Waits for the next Event that is due.
    async fn next(&self) -> QueuedEvent {
        loop {
            let changed = self.changed.notified();
            let (next, due) = {
                let mut queue = self.queue();
                (queue.next(Instant::now()), queue.due())
            };
            match (next, due) {
                (Some(entry), _) => return entry,
                (None, Some(due)) => tokio::select! {
                    () = changed => {}
                    () = sleep_until(due) => {}
                },
                (None, None) => changed.await,
            }
        }
    }

    /// Creates the Event, or adds the occurrences to the count of the one that exists.
    async fn write(&self, client: &Client, entry: &QueuedEvent) -> kube::Result<()> {
        let event = &entry.event;
        let events: Api<Document> = Api::namespaced(client.clone(), event.namespace());
        let published = self.queue().published_count(&event.id);
        let mut total = published.unwrap_or_default().saturating_add(entry.times);
        if published.is_none() || !update_count(&events, event.name(), total).await? {
            total = entry.times;
            let document = event.document(total, Timestamp::now());
            match events.create(&PostParams::default(), &document).await {
                Err(kube::Error::Api(status)) if status.is_already_exists() => {
                    let stored = events.get(event.name()).await?;
                    total = document::times(&stored).saturating_add(total);
                    update_count(&events, event.name(), total).await?;
                }
                response => drop(response?),
            }
        }
        self.queue().record_published(event.id, total, Instant::now());
        Ok(())
    }
}

async fn write(client: Client, shared: Arc<Shared>) {
    let mut period = interval(PERIOD);
    period.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        let entry = shared.next().await;
        period.tick().await;
        let labels = match timeout(TIMEOUT, shared.write(&client, &entry)).await {
            Ok(Ok(())) => PUBLISHED,
            Ok(Err(error)) => {
                tracing::debug!(%error, event = entry.event.name(), "cannot write an Event");
                FAILED
            }
            Err(_) => FAILED,
        };
        shared.count(&labels, entry.times);
    }
}

/// Updates the count of an Event. Returns false if the Event does not exist: the API server deletes
/// Events after a while.
async fn update_count(events: &Api<Document>, name: &str, times: u32) -> kube::Result<bool> {
    let series = EventSeries {
        count: i32::try_from(times).unwrap_or(i32::MAX),
        last_observed_time: MicroTime(Timestamp::now()),
    };
    let patch = Patch::Merge(json!({ "series": series }));
    match events.patch(name, &PatchParams::default(), &patch).await {
        Err(kube::Error::Api(status)) if status.is_not_found() => Ok(false),
        response => response.map(|_| true),
    }
}

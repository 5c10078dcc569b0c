//! The rules of the election: when to write the Lease, and until when this replica leads.
//!
//! Pure: the caller passes the times. All decisions use `Instant`, the monotonic clock of this
//! process. The wall clock is only written into the Lease, for people.
//!
//! A leader counts its time from before it sent the renewal. Other replicas count from when they
//! last saw the Lease change. So the leader stops before another replica starts.

use std::time::Duration;

use jiff::Timestamp;
use k8s_openapi::api::coordination::v1::{Lease, LeaseSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{MicroTime, ObjectMeta};
use tokio::time::Instant;

use super::{ElectionConfig, LeaseAnnotation, Timing};

#[cfg(test)]
mod tests;

/// The state of one replica in the election.
pub(super) struct Election {
    config: ElectionConfig,
    /// The Lease as it was last read or written, and since when it has not changed.
    seen: Option<(Lease, Instant)>,
    /// Whether `seen` is up to date. False while the result of a write is unknown.
    is_current: bool,
    /// Until when this replica leads.
    leads_until: Option<Instant>,
}

/// What to do with the Lease.
#[derive(Debug, PartialEq)]
pub(super) enum LeaseAction {
    /// Nothing: another replica leads.
    Wait,
    Create(Lease),
    /// Replaces the version that was read.
    Replace(Lease),
}

// === impl Election ===

impl Election {
    pub(super) fn new(config: &ElectionConfig) -> Self {
        Self { config: config.clone(), seen: None, is_current: false, leads_until: None }
    }

    pub(super) fn name(&self) -> &str {
        &self.config.name
    }

    /// Whether the Lease must be read before the next action. A leader has the version that it
    /// wrote.
    pub(super) fn needs_read(&self, now: Instant) -> bool {
        !self.is_current || self.leads_until.is_none_or(|until| until <= now)
    }

    /// Stores the Lease that was read. While its spec stays the same, its time keeps counting from
    /// when that spec was first seen.
    pub(super) fn record_lease(&mut self, lease: Option<Lease>, now: Instant) {
        self.is_current = true;
        self.seen = lease.map(|lease| match self.seen.take() {
            Some((previous, since)) if previous.spec == lease.spec => (lease, since),
            _ => (lease, now),
        });
        if !self.is_holder() {
            self.leads_until = None;
        }
    }

    /// Decides what to write now. A replica that already leads sets the annotation to
    /// `own_annotation`.
    pub(super) fn next_action(
        &mut self,
        now: Instant,
        wall: Timestamp,
        own_annotation: Option<String>,
    ) -> LeaseAction {
        self.is_current = false;
        let Some((lease, since)) = &self.seen else {
            let spec = self.next_spec(&LeaseSpec::default(), wall);
            let (namespace, name) =
                (Some(self.config.namespace.clone()), Some(self.config.name.clone()));
            let metadata =
                self.annotated(ObjectMeta { namespace, name, ..ObjectMeta::default() }, None);
            return LeaseAction::Create(Lease { metadata, spec: Some(spec) });
        };
        let spec = lease.spec.clone().unwrap_or_default();
        let is_free = holder(&spec).is_empty() || self.is_holder();
        if !is_free && now < *since + duration(&spec, self.config.timing) {
            return LeaseAction::Wait;
        }
        let spec = Some(self.next_spec(&spec, wall));
        // A replica that takes over keeps the annotation of the previous leader.
        let own_annotation = own_annotation.filter(|_| self.is_holder());
        let metadata = self.annotated(lease.metadata.clone(), own_annotation);
        LeaseAction::Replace(Lease { metadata, spec })
    }

    /// The value of the annotation on the Lease as it was last read or written.
    pub(super) fn annotation(&self) -> Option<&str> {
        let (lease, _) = self.seen.as_ref()?;
        let annotations = lease.metadata.annotations.as_ref()?;
        annotations.get(self.config.annotation.as_ref()?.key).map(String::as_str)
    }

    /// Sets the annotation to `value`. Without a value, keeps the existing one if its prefix is
    /// known, and otherwise sets the initial one.
    fn annotated(&self, mut metadata: ObjectMeta, value: Option<String>) -> ObjectMeta {
        for (key, value) in self.config.holder_annotations.iter().cloned() {
            metadata.annotations.get_or_insert_default().insert(key, value);
        }
        let Some(LeaseAnnotation { key, initial_value, prefix }) = &self.config.annotation else {
            return metadata;
        };
        let annotations = metadata.annotations.get_or_insert_default();
        let existing = annotations.get(*key).filter(|existing| existing.starts_with(prefix));
        let value = value.or(existing.cloned()).unwrap_or_else(|| initial_value.clone());
        annotations.insert((*key).to_owned(), value);
        metadata
    }

    /// Stores the Lease that was written, by a request that was not sent before `sent`.
    pub(super) fn record_renewal(&mut self, lease: Lease, sent: Instant) {
        self.is_current = true;
        self.seen = Some((lease, sent));
        self.leads_until = Some(sent + self.config.timing.renew_deadline);
    }

    pub(super) fn leads_until(&self) -> Option<Instant> {
        self.leads_until
    }

    /// Stops leading. Returns the Lease to write if this replica holds it; another replica can take
    /// that Lease at once.
    pub(super) fn release(
        &mut self,
        wall: Timestamp,
        own_annotation: Option<String>,
    ) -> Option<Lease> {
        self.leads_until.take()?;
        let (lease, _) = self.seen.as_ref()?;
        let spec = LeaseSpec {
            holder_identity: Some(String::new()),
            lease_duration_seconds: Some(1),
            renew_time: Some(MicroTime(wall)),
            ..lease.spec.clone()?
        };
        let metadata = self.annotated(lease.metadata.clone(), own_annotation);
        Some(Lease { metadata, spec: Some(spec) })
    }

    fn is_holder(&self) -> bool {
        let spec = self.seen.as_ref().and_then(|(lease, _)| lease.spec.as_ref());
        spec.is_some_and(|spec| holder(spec) == self.config.identity)
    }

    /// The spec that makes this replica the holder, or renews it.
    fn next_spec(&self, before: &LeaseSpec, wall: Timestamp) -> LeaseSpec {
        let is_renewal = holder(before) == self.config.identity;
        let transitions = before.lease_transitions.unwrap_or_default();
        let seconds = self.config.timing.duration.as_secs().try_into().unwrap_or(i32::MAX);
        LeaseSpec {
            holder_identity: Some(self.config.identity.clone()),
            lease_duration_seconds: Some(seconds),
            acquire_time: before
                .acquire_time
                .clone()
                .filter(|_| is_renewal)
                .or(Some(MicroTime(wall))),
            renew_time: Some(MicroTime(wall)),
            lease_transitions: Some(transitions.saturating_add(i32::from(!is_renewal))),
            ..before.clone()
        }
    }
}

fn holder(spec: &LeaseSpec) -> &str {
    spec.holder_identity.as_deref().unwrap_or_default()
}

/// The duration that the holder wrote into the Lease.
fn duration(spec: &LeaseSpec, timing: Timing) -> Duration {
    let seconds = spec.lease_duration_seconds.and_then(|seconds| u64::try_from(seconds).ok());
    seconds.map_or(timing.duration, Duration::from_secs)
}

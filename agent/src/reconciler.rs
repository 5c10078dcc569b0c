//! Reconciles objects: brings native policies and statuses in line with proposals and policies.
//!
//! Each worker takes one key from the queue, plans the steps from the cached objects (`plan.rs`),
//! and executes them in order up to the first that the API server refuses (`steps.rs`). A key is
//! not planned again before the watches reported its last write ([`UnconfirmedWrites`]).

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use netenf_api::ConditionReason;
use netenf_api::{Backend, Violation};
use netenf_cluster::event::EventRecorder;
use netenf_cluster::lease::Leadership;
use netenf_cluster::queue::{FollowUp, Outcome, Queue};
use netenf_cluster::writer::{Cause, Verb, WriteError, Writer};
use netenf_proposals::lifecycle::ResourceKey;
use netenf_reconcile as reconcile;
use netenf_telemetry::Telemetry;
use tokio::time::Instant;

use crate::enforcement::Enforcement;
use crate::export;
use crate::object_cache::SharedObjectCache;
use crate::object_key::ObjectKey;
use crate::pending_changes::{Draft, DraftOutcome};
use crate::unconfirmed_writes::{self, UnconfirmedWrites};

#[cfg(test)]
pub(crate) use plan::{Stored, plan_learned};

pub(crate) use event_budget::EventBudget;
pub(crate) use events::workload_reference;
pub(crate) use plan::Plan;

mod cut_violations;
mod event_budget;
mod events;
mod plan;
mod steps;

/// Pause after a conflict: the change that caused it arrives shortly after.
const CONFLICT_PAUSE: Duration = Duration::from_millis(200);

/// Pause while another replica leads or the API server does not answer.
const UNAVAILABLE_PAUSE: Duration = Duration::from_secs(1);

/// A worker that reconciles one key after the other. Clones work in parallel.
#[derive(Clone)]
pub(crate) struct Reconciler {
    pub(crate) cache: SharedObjectCache,
    pub(crate) queue: Arc<Queue<ObjectKey>>,
    pub(crate) writer: Writer,
    pub(crate) events: EventRecorder,
    pub(crate) telemetry: Telemetry,
    pub(crate) leadership: Leadership,
    pub(crate) backend: Backend,
    pub(crate) enforcement: Arc<Enforcement>,
    /// The API server's message by key, if it refused the last write permanently.
    pub(crate) refusals: Arc<Mutex<HashMap<ObjectKey, String>>>,
    pub(crate) unconfirmed: Arc<Mutex<UnconfirmedWrites>>,
    pub(crate) blocked_events: Arc<Mutex<EventBudget>>,
}

// === impl Reconciler ===

impl Reconciler {
    /// Reconciles keys of the queue until the task is dropped.
    pub(crate) async fn run(self) {
        loop {
            let key = self.queue.next().await;
            let outcome = self.reconcile(&key).await;
            if let FollowUp::Parked { attempts } = self.queue.finish(&key, outcome) {
                self.cache.lock().pending.give_up(&key);
                tracing::warn!(
                    namespace = key.namespace,
                    name = key.name,
                    attempts,
                    "failed too often, retried when the object changes; see its conditions"
                );
            }
        }
    }

    async fn reconcile(&self, key: &ObjectKey) -> Outcome {
        if !self.leadership.is_held() {
            return Outcome::Postponed { after: UNAVAILABLE_PAUSE };
        }
        if self.has_unconfirmed_writes(key) {
            return Outcome::AwaitsChange { at_most: unconfirmed_writes::TIMEOUT };
        }
        let Plan { mut steps, draft } = self.plan(key);
        if steps.is_empty()
            && let Some(policy) = self.policy_with_room(key)
        {
            match self.plan_cut_violations(&key.namespace, &policy).await {
                Ok(restoring) => steps = restoring,
                Err(outcome) => return outcome,
            }
        }
        if steps.is_empty() {
            return Outcome::Done;
        }
        let policy = export::written_policy(&steps);
        match self.execute(key, steps).await {
            // The watches report what was written, which queues the key again.
            Ok(()) => {
                self.refusals().remove(key);
                if let Some(draft) = draft {
                    let violations = self.finish_draft(key, &draft);
                    if let Some(policy) = policy {
                        self.publish_blocked(&policy, &violations);
                        export::export_observed(&self.telemetry, key, &policy, violations);
                    }
                }
                Outcome::Done
            }
            Err(error) => {
                if draft.is_some() {
                    self.report_refused_draft(key, &error.cause);
                }
                self.outcome_of_error(key, &error, draft.as_ref())
            }
        }
    }

    /// Whether the cache lacks a write of the agent, which queues the key again once it arrives.
    fn has_unconfirmed_writes(&self, key: &ObjectKey) -> bool {
        let cache = self.cache.lock();
        self.unconfirmed().has_unconfirmed(key, &cache, Instant::now())
    }

    /// Records that the draft is written. Returns the violations in it.
    fn finish_draft(&self, key: &ObjectKey, draft: &Draft) -> Vec<Violation> {
        self.cache.lock().pending.finish_draft(key, draft, DraftOutcome::Written)
    }

    /// Records that the API server refused a draft, and publishes an Event.
    fn report_refused_draft(&self, key: &ObjectKey, cause: &Cause) {
        if !matches!(cause, Cause::Forbidden(_) | Cause::Invalid(_) | Cause::Failed(_)) {
            return;
        }
        let mut cache = self.cache.lock();
        cache.pending.mark_refused(key);
        let resource_key = if cache.policies.contains_key(key) {
            ResourceKey::policy
        } else {
            ResourceKey::proposal
        };
        drop(cache);
        let object = resource_key(key.namespace.clone(), key.name.clone());
        let message = format!("cannot write what was learned: {cause}");
        self.publish_event(reconcile::Event::new(object, ConditionReason::Refused, &message));
    }

    /// Decides when the key is reconciled again after a failed write, which may have been of a
    /// `draft`.
    fn outcome_of_error(
        &self,
        key: &ObjectKey,
        error: &WriteError,
        draft: Option<&Draft>,
    ) -> Outcome {
        let cause = &error.cause;
        tracing::info!(%error, %cause, "a write failed");
        if let (Cause::NamespaceTerminating, Some(draft)) = (cause, draft) {
            self.cache.lock().pending.discard(key, draft);
            return Outcome::Done;
        }
        match cause {
            // The kind of the policy's native policy is not served. That may last, so a condition
            // reports it.
            Cause::NotFound(_) if error.verb == Verb::Create && self.policy(key).is_some() => {
                self.refusals().insert(key.clone(), cause.to_string());
                Outcome::Postponed { after: CONFLICT_PAUSE }
            }
            // The namespace was deleted, or the definition of the kind.
            Cause::NotFound(_) | Cause::NamespaceTerminating if error.verb == Verb::Create => {
                self.cache.lock().pending.give_up(key);
                Outcome::Done
            }
            Cause::Conflict(_)
            | Cause::AlreadyExists
            | Cause::NotFound(_)
            | Cause::NamespaceTerminating => Outcome::Postponed { after: CONFLICT_PAUSE },
            Cause::TooManyRequests { after } => Outcome::Postponed { after: *after },
            Cause::Unreachable(_) | Cause::NotLeading => {
                Outcome::Postponed { after: UNAVAILABLE_PAUSE }
            }
            Cause::Forbidden(_) | Cause::Invalid(_) | Cause::Failed(_) => {
                // A condition reports the error. For a draft, an Event already reported it.
                if draft.is_none() {
                    self.refusals().insert(key.clone(), cause.to_string());
                }
                Outcome::Failed
            }
        }
    }

    fn refusals(&self) -> MutexGuard<'_, HashMap<ObjectKey, String>> {
        self.refusals.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn unconfirmed(&self) -> MutexGuard<'_, UnconfirmedWrites> {
        self.unconfirmed.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

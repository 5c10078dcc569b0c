//! Publishes Events about the connections that policies of others drop.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Instant;

use netenf_api::Mode;
use netenf_cluster::event::{Event, EventRecorder, EventType};
use netenf_reconcile::DroppedConnection;

use crate::enforcement::Enforcement;
use crate::reconciler::{EventBudget, workload_reference};

/// Has a budget of its own, so that these Events do not use up that of our policies.
pub(crate) struct DropEvents {
    recorder: EventRecorder,
    enforcement: Arc<Enforcement>,
    budget: Mutex<EventBudget>,
}

impl DropEvents {
    pub(crate) fn new(recorder: EventRecorder, enforcement: Arc<Enforcement>) -> Self {
        Self { recorder, enforcement, budget: Mutex::default() }
    }

    /// Queues an Event for the client of each connection, or else for its server.
    pub(crate) fn publish(&self, mut connections: Vec<DroppedConnection>) {
        // What was really dropped gets the budget first.
        connections.sort_by_key(|connection| connection.action != Mode::Protect);
        let mut budget = self.budget.lock().unwrap_or_else(PoisonError::into_inner);
        for DroppedConnection { workloads, action, message } in connections {
            let found = workloads.iter().find_map(|workload| {
                Some((&workload.namespace, workload_reference(&self.enforcement, workload)?))
            });
            let Some((namespace, object)) = found else { continue };
            if !budget.take(namespace, &message, Instant::now()) {
                continue;
            }
            let (reason, action) = match action {
                Mode::Protect => ("ConnectionBlocked", "Deny"),
                Mode::Monitor => ("ConnectionWouldBeBlocked", "Audit"),
            };
            let (reason, action) = (reason.to_owned(), action.to_owned());
            let event = Event { type_: EventType::Warning, reason, note: message, action };
            self.recorder.publish(event, object);
        }
    }
}

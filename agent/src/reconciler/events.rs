//! Publishes Kubernetes Events about proposals, policies and blocked workloads.

use std::sync::{Arc, PoisonError};
use std::time::Instant;

use k8s_openapi::api::core::v1::ObjectReference;
use netenf_api::{Violation, WorkloadNetworkPolicy};
use netenf_cluster::Kind;
use netenf_cluster::event::{self, EventType};
use netenf_cluster::watch::UnreadableObject;
use netenf_learn::Workload;
use netenf_proposals::lifecycle::{Resource, ResourceKey, ResourceKind};
use netenf_reconcile::{self as reconcile, EventKind};

use super::Reconciler;
use crate::enforcement::Enforcement;
use crate::object_key::ObjectKey;

// === impl Reconciler ===

impl Reconciler {
    /// Queues the Event to be written.
    pub(super) fn publish_event(&self, event: reconcile::Event) {
        let type_ = match event.kind {
            EventKind::Normal => EventType::Normal,
            EventKind::Warning => EventType::Warning,
        };
        let reference = self.reference(&event.object);
        let event = event::Event {
            type_,
            reason: event.reason.to_string(),
            note: event.message,
            action: "Reconcile".to_owned(),
        };
        self.events.publish(event, reference);
    }

    /// Queues an Event for each workload that the `written` violations show to be blocked.
    pub(super) fn publish_blocked(
        &self,
        policy: &Arc<WorkloadNetworkPolicy>,
        written: &[Violation],
    ) {
        for blocked in reconcile::blocked_connections(policy, written) {
            let key = Resource::Policy(Arc::clone(policy)).key();
            let mut budget = self.blocked_events.lock().unwrap_or_else(PoisonError::into_inner);
            if !budget.take(&key.namespace, &blocked.message, Instant::now()) {
                continue;
            }
            drop(budget);
            let workload = blocked
                .workload
                .and_then(|workload| workload_reference(&self.enforcement, &workload));
            let event = event::Event {
                type_: EventType::Warning,
                reason: "ConnectionBlocked".to_owned(),
                note: blocked.message,
                action: "Deny".to_owned(),
            };
            self.events.publish(event, workload.unwrap_or_else(|| self.reference(&key)));
        }
    }

    fn reference(&self, object: &ResourceKey) -> ObjectReference {
        ObjectReference {
            api_version: Some(format!("{}/{}", netenf_api::GROUP, netenf_api::VERSION)),
            kind: Some(object.kind.as_str().to_owned()),
            namespace: Some(object.namespace.clone()),
            name: Some(object.name.clone()),
            uid: self.uid(object),
            ..ObjectReference::default()
        }
    }

    fn uid(&self, object: &ResourceKey) -> Option<String> {
        let key = ObjectKey::new(&object.namespace, &object.name);
        let cache = self.cache.lock();
        if let Some(unreadable) = cache.unreadable(&key) {
            return unreadable.uid.clone();
        }
        match object.kind {
            ResourceKind::Proposal => cache.proposals.get(&key)?.metadata.uid.clone(),
            ResourceKind::Policy => cache.outline(&key)?.metadata.uid.clone(),
        }
    }
}

/// The key and kind of a proposal or policy that cannot be read.
pub(super) fn unreadable_key(object: &UnreadableObject) -> ResourceKey {
    let (namespace, name) = (object.namespace.clone(), object.name.clone());
    match object.kind {
        Kind::Proposal => ResourceKey::proposal(namespace, name),
        _ => ResourceKey::policy(namespace, name),
    }
}

/// `None` for a workload that is gone, or that has a kind of an operator.
pub(crate) fn workload_reference(
    enforcement: &Enforcement,
    workload: &Workload,
) -> Option<ObjectReference> {
    let api_version = match &*workload.kind {
        "Deployment" | "StatefulSet" | "DaemonSet" | "ReplicaSet" => "apps/v1",
        "Job" | "CronJob" => "batch/v1",
        "Pod" => "v1",
        _ => return None,
    };
    Some(ObjectReference {
        api_version: Some(api_version.to_owned()),
        kind: Some(workload.kind.to_string()),
        namespace: Some(workload.namespace.to_string()),
        name: Some(workload.name.to_string()),
        uid: Some(enforcement.uid_of(workload)?),
        ..ObjectReference::default()
    })
}

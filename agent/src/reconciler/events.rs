//! Publishes Kubernetes Events about proposals and policies.

use k8s_openapi::api::core::v1::ObjectReference;
use netenf_cluster::Kind;
use netenf_cluster::event::{self, EventType};
use netenf_cluster::watch::UnreadableObject;
use netenf_proposals::lifecycle::{ResourceKey, ResourceKind};
use netenf_reconcile::{self as reconcile, EventKind};

use super::Reconciler;
use crate::object_key::ObjectKey;

// === impl Reconciler ===

impl Reconciler {
    /// Queues the Event to be written.
    pub(super) fn publish_event(&self, event: reconcile::Event) {
        let type_ = match event.kind {
            EventKind::Normal => EventType::Normal,
            EventKind::Warning => EventType::Warning,
        };
        let object = &event.object;
        let reference = ObjectReference {
            api_version: Some(format!("{}/{}", netenf_api::GROUP, netenf_api::VERSION)),
            kind: Some(object.kind.as_str().to_owned()),
            namespace: Some(object.namespace.clone()),
            name: Some(object.name.clone()),
            uid: self.uid(object),
            ..ObjectReference::default()
        };
        let event = event::Event {
            type_,
            reason: event.reason.to_string(),
            note: event.message,
            action: "Reconcile".to_owned(),
        };
        self.events.publish(event, reference);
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

//! The latest known state of the objects that the agent manages: proposals, policies, and native
//! policies.
//!
//! The controller applies each change that a watch reports. The reconciler reads the objects, and
//! learning reads and writes the pending changes beside them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::MicroTime;
use kube::api::ObjectMeta;
use netenf_api::metadata::APPLICATION_LABEL;
use netenf_api::{Mode, WorkloadNetworkPolicy, WorkloadNetworkPolicyProposal};
use netenf_cluster::Kind;
use netenf_cluster::watch::{Change, UnreadableObject};
use netenf_objects::object::PolicyDocument;
use netenf_objects::shared_labels::SharedLabels;
use netenf_objects::{Object, ObjectNames};
use netenf_proposals::native_policy::{NativePolicy, NativePolicyKind};
use serde_json::Value;

use crate::compressed::Compressed;
use crate::neighbor_changes::NeighborChanges;
use crate::object_key::ObjectKey;
use crate::pending_changes::PendingChanges;
use crate::verdicts::ChangedObjects;

mod default_deny;
mod policy;

pub(crate) use policy::CachedPolicy;

/// An object cache behind a lock. Clones share it.
#[derive(Debug, Clone, Default)]
pub(crate) struct SharedObjectCache(Arc<Mutex<ObjectCache>>);

/// Proposals, policies and native policies by key, and what learning has yet to write to them.
#[derive(Debug, Default)]
pub(crate) struct ObjectCache {
    pub(crate) proposals: BTreeMap<ObjectKey, Compressed<WorkloadNetworkPolicyProposal>>,
    pub(crate) policies: BTreeMap<ObjectKey, CachedPolicy>,
    /// The labels in the rules of `policies`.
    labels: SharedLabels,
    /// The specs of native policies.
    native_policies: BTreeMap<(NativePolicyKind, ObjectKey), Compressed<Value>>,
    /// Proposals and policies that this version of the agent cannot read. A newer version wrote
    /// them.
    unreadable: BTreeMap<(Kind, ObjectKey), UnreadableObject>,
    pub(crate) pending: PendingChanges,
    /// What may change a verdict, since the last flush.
    pub(crate) changed: ChangedObjects,
    /// What may change the neighbors of a namespace, since they were last compared.
    pub(crate) for_neighbors: NeighborChanges,
    /// As of the last flush.
    pub(crate) successes: Arc<netenf_reconcile::Successes>,
}

// === impl SharedObjectCache ===

impl SharedObjectCache {
    #[cfg(test)]
    pub(crate) fn new(cache: ObjectCache) -> Self {
        Self(Arc::new(Mutex::new(cache)))
    }

    /// Locks the cache, even if a thread panicked while it held the lock: the cache is consistent
    /// after each change.
    pub(crate) fn lock(&self) -> MutexGuard<'_, ObjectCache> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

// === impl ObjectCache ===

impl ObjectCache {
    /// The native policy of that kind and key, no matter who created it.
    pub(crate) fn native_policy(
        &self,
        kind: NativePolicyKind,
        key: &ObjectKey,
    ) -> Option<NativePolicy> {
        let spec = self.native_policies.get(&(kind, key.clone()))?;
        Some(NativePolicy { kind, metadata: spec.metadata.clone(), spec: spec.decompress()? })
    }

    /// The metadata of that native policy.
    pub(crate) fn native_metadata(
        &self,
        kind: NativePolicyKind,
        key: &ObjectKey,
    ) -> Option<&ObjectMeta> {
        Some(&self.native_policies.get(&(kind, key.clone()))?.metadata)
    }

    /// The policy with that key.
    pub(crate) fn policy(&self, key: &ObjectKey) -> Option<WorkloadNetworkPolicy> {
        self.policies.get(key)?.whole.decompress()
    }

    /// The [outline](CachedPolicy::outline) of that policy.
    pub(crate) fn outline(&self, key: &ObjectKey) -> Option<&WorkloadNetworkPolicy> {
        Some(&self.policies.get(key)?.outline)
    }

    /// Whether native policies may block traffic that the policy with that key does not deny.
    pub(crate) fn may_block_too_much(&self, key: &ObjectKey) -> bool {
        let Some(policy) = self.outline(key) else { return false };
        let protects = policy.mode_in_force() == Mode::Protect;
        if self.native_metadata(NativePolicyKind::of(policy.spec.backend), key).is_none() {
            return protects && self.has_default_deny_in_force(key);
        }
        let observed = policy.status.as_ref().and_then(|status| status.observed_generation);
        let was_enforced = policy.in_force_since().is_some() || policy.waits_for_nodes();
        // A suspension changes no generation.
        observed != policy.metadata.generation
            || policy.suspension().is_some()
            || (was_enforced && !protects)
    }

    /// The proposal with that key.
    pub(crate) fn proposal(&self, key: &ObjectKey) -> Option<WorkloadNetworkPolicyProposal> {
        self.proposals.get(key)?.decompress()
    }

    /// The keys of all proposals and policies, also those for applications.
    pub(crate) fn keys(&self) -> BTreeSet<ObjectKey> {
        let applications = self
            .native_policies
            .keys()
            .map(|(_, key)| key)
            .filter(|key| self.is_for_application(key));
        self.proposals.keys().chain(self.policies.keys()).chain(applications).cloned().collect()
    }

    /// The namespaces that have proposals or policies.
    pub(crate) fn namespaces(&self) -> BTreeSet<String> {
        namespaces_of(&self.proposals).chain(namespaces_of(&self.policies)).cloned().collect()
    }

    /// Whether a NetworkPolicy for an application has this key.
    pub(crate) fn is_for_application(&self, key: &ObjectKey) -> bool {
        self.native_metadata(NativePolicyKind::NetworkPolicy, key)
            .and_then(|metadata| metadata.labels.as_ref())
            .is_some_and(|labels| labels.contains_key(APPLICATION_LABEL))
    }

    /// Whether a namespace has the NetworkPolicy of an application.
    pub(crate) fn has_application_policy(&self, namespace: &str) -> bool {
        let first = (NativePolicyKind::NetworkPolicy, ObjectKey::new(namespace, ""));
        let keys = self.native_policies.range(first..).map(|((_, key), _)| key);
        keys.take_while(|key| key.namespace == namespace).any(|key| self.is_for_application(key))
    }

    /// The proposal or policy with that key, if it cannot be read. The key must not be reconciled
    /// then, since the object would seem to be missing.
    pub(crate) fn unreadable(&self, key: &ObjectKey) -> Option<&UnreadableObject> {
        let of_kind = |kind| self.unreadable.get(&(kind, key.clone()));
        of_kind(Kind::Policy).or_else(|| of_kind(Kind::Proposal))
    }

    /// The `learnedUntil` of the policy with that key, or else of the proposal.
    pub(crate) fn learned_until(&self, key: &ObjectKey) -> Option<MicroTime> {
        match self.outline(key) {
            Some(policy) => policy.status.as_ref()?.learned_until.clone(),
            None => self.proposal(key)?.status?.learned_until,
        }
    }

    /// The latest `learnedUntil` of any policy.
    pub(crate) fn latest_learned_until(&self) -> Option<MicroTime> {
        self.policies.keys().filter_map(|key| self.learned_until(key)).max()
    }

    /// The namespaces in which an agent has learned something.
    pub(crate) fn learned_namespaces(&self) -> BTreeSet<String> {
        let mut namespaces = BTreeSet::new();
        for key in self.policies.keys().chain(self.proposals.keys()) {
            if !namespaces.contains(&key.namespace) && self.learned_until(key).is_some() {
                namespaces.insert(key.namespace.clone());
            }
        }
        namespaces
    }

    /// All proposals and policies that cannot be read.
    pub(crate) fn unreadable_objects(&self) -> impl Iterator<Item = &UnreadableObject> {
        self.unreadable.values()
    }

    /// Applies a change. Returns the keys to reconcile; there are none for kinds that are not
    /// cached.
    pub(crate) fn apply(&mut self, change: &Change) -> BTreeSet<ObjectKey> {
        match change {
            Change::Applied(object) => self.insert(object).into_iter().collect(),
            Change::Deleted(object) => self.remove(object).into_iter().collect(),
            Change::Listed(kind, names) => self.remove_unlisted(*kind, names),
            Change::Unreadable(object) => self.update_unreadable(object).into_iter().collect(),
        }
    }

    /// Records that an object cannot be read, or that an unreadable one was deleted.
    fn update_unreadable(&mut self, object: &UnreadableObject) -> Option<ObjectKey> {
        let key = ObjectKey::new(&object.namespace, &object.name);
        match object.kind {
            Kind::Proposal => drop(self.proposals.remove(&key)),
            Kind::Policy => drop(self.policies.remove(&key)),
            _ => return None,
        }
        self.pending.object_changed(&key, None);
        if object.is_deleted {
            self.unreadable.remove(&(object.kind, key.clone()));
        } else {
            self.unreadable.insert((object.kind, key.clone()), object.clone());
        }
        Some(key)
    }

    fn insert(&mut self, object: &Object) -> Option<ObjectKey> {
        match object {
            Object::Proposal(proposal) => {
                let key = ObjectKey::of(&proposal.metadata)?;
                self.pending.object_changed(&key, proposal.metadata.resource_version.as_deref());
                self.unreadable.remove(&(Kind::Proposal, key.clone()));
                self.proposals.insert(key.clone(), Compressed::new(proposal)?);
                Some(key)
            }
            Object::Policy(policy) => {
                let key = ObjectKey::of(&policy.metadata)?;
                self.pending.object_changed(&key, policy.metadata.resource_version.as_deref());
                self.unreadable.remove(&(Kind::Policy, key.clone()));
                // Outside clients of a port are acknowledged together, by an uncovered item.
                self.pending.retain_repeats(&key, |repeat| {
                    let mut acknowledged =
                        policy.status.iter().flat_map(|status| &status.acknowledged_violations);
                    repeat.source.namespace.is_none()
                        || acknowledged.any(|entry| entry.violation.id == repeat.id)
                });
                let mut cached = CachedPolicy::new(policy)?;
                let earlier =
                    self.policies.get(&key).and_then(|earlier| earlier.monitored.as_ref());
                if let Some(monitored) = &mut cached.monitored {
                    monitored.share_rules(earlier, &mut self.labels);
                }
                self.policies.insert(key.clone(), cached);
                Some(key)
            }
            other => {
                let policy = to_native_policy(other)?;
                let key = owner_key(&policy)?;
                self.native_policies.insert(
                    (policy.kind, key.clone()),
                    Compressed::with_metadata(&policy.spec, &policy.metadata)?,
                );
                Some(key)
            }
        }
    }

    fn remove(&mut self, object: &Object) -> Option<ObjectKey> {
        match object {
            Object::Proposal(proposal) => {
                let key = ObjectKey::of(&proposal.metadata)?;
                self.proposals.remove(&key);
                self.record_deletion(&key);
                Some(key)
            }
            Object::Policy(policy) => {
                let key = ObjectKey::of(&policy.metadata)?;
                self.policies.remove(&key);
                self.record_deletion(&key);
                Some(key)
            }
            other => {
                let policy = to_native_policy(other)?;
                let key = owner_key(&policy)?;
                self.native_policies.remove(&(policy.kind, key.clone()));
                Some(key)
            }
        }
    }

    /// Records that a proposal or policy was deleted. Learning restarts if neither is left.
    fn record_deletion(&mut self, key: &ObjectKey) {
        self.pending.object_changed(key, None);
        if !self.proposals.contains_key(key) && !self.policies.contains_key(key) {
            self.pending.restart(key);
        }
    }

    /// Removes the objects of a kind that are not in a complete list, and returns their keys.
    fn remove_unlisted(&mut self, kind: Kind, names: &ObjectNames) -> BTreeSet<ObjectKey> {
        let is_unlisted = |key: &ObjectKey| !names.contains(&key.namespace, &key.name);
        self.unreadable
            .retain(|(unreadable_kind, key), _| *unreadable_kind != kind || !is_unlisted(key));
        let native_kind = match kind {
            Kind::Proposal => {
                let removed = self.proposals.extract_if(.., |key, _| is_unlisted(key));
                let keys: Vec<_> = removed.map(|(key, _)| key).collect();
                return keys.into_iter().inspect(|key| self.record_deletion(key)).collect();
            }
            Kind::Policy => {
                let removed = self.policies.extract_if(.., |key, _| is_unlisted(key));
                let keys: Vec<_> = removed.map(|(key, _)| key).collect();
                return keys.into_iter().inspect(|key| self.record_deletion(key)).collect();
            }
            Kind::NetworkPolicy => Some(NativePolicyKind::NetworkPolicy),
            Kind::AuthorizationPolicy => Some(NativePolicyKind::AuthorizationPolicy),
            Kind::Evaluated(kind) => NativePolicyKind::companion_named(kind.name()),
            _ => None,
        };
        let removed = self.native_policies.extract_if(.., |(kind, _), policy| {
            Some(*kind) == native_kind
                && ObjectKey::of(&policy.metadata).is_none_or(|key| is_unlisted(&key))
        });
        removed.map(|((_, key), _)| key).collect()
    }
}

/// The namespaces of the keys. Reads only the first key of each.
fn namespaces_of<V>(objects: &BTreeMap<ObjectKey, V>) -> impl Iterator<Item = &String> {
    let first_keys = std::iter::successors(objects.keys().next(), |key| {
        let end = ObjectKey::new(&key.namespace, char::MAX);
        Some(objects.range(end..).next()?.0)
    });
    first_keys.map(|key| &key.namespace)
}

/// Converts an object of a kind that the agent writes; `None` for other kinds.
fn to_native_policy(object: &Object) -> Option<NativePolicy> {
    match object {
        Object::NetworkPolicy(NetworkPolicy { metadata, spec }) => Some(NativePolicy {
            kind: NativePolicyKind::NetworkPolicy,
            metadata: metadata.clone(),
            spec: serde_json::to_value(spec).ok()?,
        }),
        Object::PolicyDocument(PolicyDocument { kind, document }) => {
            // Rules that somebody adds in `specs` are a change too.
            let spec =
                if document["specs"].is_null() { &document["spec"] } else { &document["specs"] };
            Some(NativePolicy {
                kind: NativePolicyKind::companion_named(kind.name())?,
                metadata: serde_json::from_value(document["metadata"].clone()).ok()?,
                spec: spec.clone(),
            })
        }
        Object::Other(document) if document["kind"] == "AuthorizationPolicy" => {
            Some(NativePolicy {
                kind: NativePolicyKind::AuthorizationPolicy,
                metadata: serde_json::from_value(document["metadata"].clone()).ok()?,
                spec: document.get("spec").cloned().unwrap_or(Value::Null),
            })
        }
        _ => None,
    }
}

/// The key of the policy for which an object would have this name.
pub(crate) fn owner_key(native: &NativePolicy) -> Option<ObjectKey> {
    let key = ObjectKey::of(&native.metadata)?;
    Some(ObjectKey::new(&key.namespace, key.name.strip_suffix(native.kind.name_suffix())?))
}

#[cfg(test)]
mod tests;

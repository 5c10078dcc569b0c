//! The API server.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use netenf_analysis::recorded_traffic::Tables;
use netenf_api::Mode;
use netenf_api::metadata::{
    DEFAULT_DENY_EGRESS, DEFAULT_DENY_INGRESS, is_of_boundary, is_of_workload,
};
use netenf_proposals::lifecycle::{
    Change, Decisions, Resource, ResourceKey, ResourceKind, Revision,
};
use netenf_proposals::native_policy::NativePolicy;
use netenf_reconcile::{ManagedObject, Step};
use netenf_store::Batch;

use crate::network::Network;
use crate::world::{NAMESPACE, time};

#[derive(Default)]
pub(crate) struct Store {
    /// The clock, in seconds.
    pub(crate) now: i64,
    pub(crate) objects: BTreeMap<ResourceKey, Resource>,
    pub(crate) native: BTreeMap<String, NativePolicy>,
    pub(crate) network: Network,
    pub(crate) tables: Tables,
    /// The revisions of the objects with each name.
    pub(crate) history: BTreeMap<String, Vec<Revision>>,
    /// The names of the objects that wait for the reconciler.
    pub(crate) queue: BTreeSet<String>,
    /// The verdicts of the network after each write.
    pub(crate) verdicts: Vec<Vec<bool>>,
}

impl Store {
    /// The proposal and the policy with this name.
    pub(crate) fn named(&self, name: &str) -> [Option<&Resource>; 2] {
        let key = ResourceKey::policy(NAMESPACE, name);
        [self.objects.get(&key.counterpart()), self.objects.get(&key)]
    }

    /// Writes as the plugin does: the changes of a status go to the agent in an annotation.
    pub(crate) fn apply(&mut self, batch: Batch) {
        for record in batch.records {
            let revisions = self.history.entry(record.object.key().name).or_default();
            revisions.push(record.numbered(revisions.len() as u64 + 1));
        }
        for change in batch.changes {
            match change {
                Change::Create(object) => self.create(object),
                Change::Convert { mut object, .. } => {
                    let proposal = &self.objects[&object.key().counterpart()];
                    Decisions::between(proposal, &object).annotate(&mut object);
                    self.create(object);
                }
                Change::Replace { mut object, .. } => {
                    Decisions::between(&self.objects[&object.key()], &object).annotate(&mut object);
                    self.replace(object);
                }
                Change::Delete { key, .. } if key.kind == ResourceKind::Policy => {
                    self.delete_policy(&key);
                }
                Change::Delete { key, .. } => drop(self.objects.remove(&key)),
            }
        }
    }

    pub(crate) fn execute(&mut self, step: Step) {
        match step {
            Step::Create(ManagedObject::CustomResource(object)) => self.create(object),
            Step::Replace(ManagedObject::CustomResource(object)) => self.replace(object),
            Step::ReplaceStatus(object) => {
                self.insert(with_status(self.objects[&object.key()].clone(), Some(&object)));
            }
            Step::Delete(ManagedObject::CustomResource(object)) => {
                self.objects.remove(&object.key());
                self.queue.insert(object.key().name);
            }
            Step::Create(ManagedObject::Native(mut native))
            | Step::Replace(ManagedObject::Native(mut native)) => {
                let name = native.metadata.name.clone().unwrap();
                let stored = self.native.get(&name);
                let created_at = stored.and_then(|own| own.metadata.creation_timestamp.clone());
                native.metadata.creation_timestamp = created_at.or(Some(time(self.now)));
                self.enforce(&name, Some(&native));
                self.native.insert(name, *native);
            }
            Step::Delete(ManagedObject::Native(native)) => {
                let name = native.metadata.name.unwrap();
                self.enforce(&name, None);
                self.native.remove(&name);
            }
            Step::ExportAcknowledgements(_) | Step::Event(_) => {}
        }
    }

    fn enforce(&mut self, name: &str, native: Option<&NativePolicy>) {
        self.network.write(name, native, self.now);
        self.verdicts.push(self.network.verdicts());
        self.enqueue(name);
    }

    /// Queues what depends on the objects with this name.
    fn enqueue(&mut self, name: &str) {
        self.queue.extend([name, DEFAULT_DENY_EGRESS, DEFAULT_DENY_INGRESS].map(str::to_owned));
        let names = self.objects.keys().map(|key| key.name.clone());
        self.queue.extend(names.filter(|name| is_of_boundary(name)));
        if !is_of_workload(name) {
            let monitoring = self
                .objects
                .iter()
                .filter(|(_, policy)| policy.mode_in_force() == Some(Mode::Monitor));
            self.queue.extend(
                monitoring
                    .map(|(key, _)| key.name.clone())
                    .filter(|name| self.native.contains_key(name)),
            );
        }
    }

    /// Deletes a policy, and its NetworkPolicies as the garbage collector does.
    pub(crate) fn delete_policy(&mut self, key: &ResourceKey) {
        self.objects.remove(key);
        let is_owned = |native: &NativePolicy| {
            native.metadata.owner_references.iter().flatten().any(|owner| owner.name == key.name)
        };
        let owned = self.native.iter().filter(|(_, native)| is_owned(native));
        for name in owned.map(|(name, _)| name.clone()).collect::<Vec<_>>() {
            self.native.remove(&name);
            self.enforce(&name, None);
        }
        self.enqueue(&key.name);
    }

    fn create(&mut self, mut object: Resource) {
        let metadata = object.metadata_mut();
        metadata.uid.clone_from(&metadata.name);
        metadata.generation = Some(1);
        metadata.creation_timestamp = Some(time(self.now));
        self.insert(with_status(object, None));
    }

    pub(crate) fn replace(&mut self, mut object: Resource) {
        let stored = &self.objects[&object.key()];
        let change = i64::from(!stored.has_same_spec(&object));
        object.metadata_mut().generation = stored.metadata().generation.map(|last| last + change);
        self.insert(with_status(object, Some(stored)));
    }

    fn insert(&mut self, object: Resource) {
        self.enqueue(&object.key().name);
        self.objects.insert(object.key(), object);
    }
}

fn with_status(mut object: Resource, from: Option<&Resource>) -> Resource {
    match &mut object {
        Resource::Proposal(proposal) => {
            Arc::make_mut(proposal).status =
                from.and_then(|from| from.as_proposal()?.status.clone());
        }
        Resource::Policy(policy) => {
            Arc::make_mut(policy).status = from.and_then(|from| from.as_policy()?.status.clone());
        }
    }
    object
}

//! Deleted pods, kept for a while so that flows that arrive late can be resolved.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::net::IpAddr;
use std::sync::Arc;

use netenf_learn::Timestamp;

use super::apply::remove_value;
use super::{ObjectKey, Pod};

/// Deleted pods by name, generated name and address.
#[derive(Debug, Default)]
#[cfg_attr(test, derive(PartialEq))]
pub(super) struct DeletedPods {
    pods: BTreeMap<DeletedPodKey, Pod>,
    by_name: HashMap<ObjectKey, BTreeSet<DeletedPodKey>>,
    by_generate_name: HashMap<ObjectKey, BTreeSet<DeletedPodKey>>,
    by_address: HashMap<IpAddr, BTreeSet<DeletedPodKey>>,
}

/// When a pod was deleted, its namespace and name, and its UID, which distinguishes pods of one
/// name.
type DeletedPodKey = (Timestamp, ObjectKey, Option<Arc<str>>);

impl DeletedPods {
    /// Adds a pod that was deleted at `at`. It had its addresses until then, or until it finished.
    pub(super) fn insert(&mut self, key: ObjectKey, mut pod: Pod, at: Timestamp) {
        pod.end = Some(pod.end.map_or(at, |end| end.min(at)));
        let deleted: DeletedPodKey = (at, key, pod.uid.clone());
        self.remove(&deleted);
        for address in pod.own_addresses() {
            self.by_address.entry(*address).or_default().insert(deleted.clone());
        }
        if let Some(generated) = pod.generate_name_key(&deleted.1) {
            self.by_generate_name.entry(generated).or_default().insert(deleted.clone());
        }
        self.by_name.entry(deleted.1.clone()).or_default().insert(deleted.clone());
        self.pods.insert(deleted, pod);
    }

    /// The pod of this name that was deleted last.
    pub(super) fn by_name(&self, key: &ObjectKey) -> Option<&Pod> {
        self.pods.get(self.by_name.get(key)?.last()?)
    }

    /// The pods whose names were generated from this prefix.
    pub(super) fn by_generate_name(&self, key: &ObjectKey) -> impl Iterator<Item = &Pod> {
        self.all(self.by_generate_name.get(key))
    }

    /// The pods that had the address.
    pub(super) fn by_address(&self, address: IpAddr) -> impl Iterator<Item = &Pod> {
        self.all(self.by_address.get(&address))
    }

    /// Drops the pods that were deleted before `first`.
    pub(super) fn forget(&mut self, first: Timestamp) {
        while let Some(oldest) = self.pods.keys().next().filter(|key| key.0 < first).cloned() {
            self.remove(&oldest);
        }
    }

    fn remove(&mut self, deleted: &DeletedPodKey) {
        let Some(pod) = self.pods.remove(deleted) else { return };
        for address in pod.own_addresses() {
            remove_value(&mut self.by_address, address, deleted);
        }
        if let Some(generated) = pod.generate_name_key(&deleted.1) {
            remove_value(&mut self.by_generate_name, &generated, deleted);
        }
        remove_value(&mut self.by_name, &deleted.1, deleted);
    }

    fn all(&self, keys: Option<&BTreeSet<DeletedPodKey>>) -> impl Iterator<Item = &Pod> {
        keys.into_iter().flatten().filter_map(|key| self.pods.get(key))
    }
}

//! Collects the changes of several objects, so that each is written once.

use std::collections::{BTreeMap, BTreeSet};

use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_proposals::lifecycle::{Resource, ResourceKey};

use crate::default_deny;
use crate::message::RequestError;
use crate::release_policies::policies_for_release;
use crate::store_view::StoreView;

/// The changed copies of stored objects, and new policies.
#[derive(Clone, Default)]
pub(crate) struct Changes {
    objects: BTreeMap<ResourceKey, Changed>,
    /// The policies that are created if they are changed.
    planned: Vec<Resource>,
    /// The proposals that new policies replace.
    pub(crate) deleted: BTreeSet<ResourceKey>,
}

/// One object before and after the decisions.
#[derive(Clone)]
pub(crate) struct Changed {
    pub(crate) before: Resource,
    pub(crate) after: Resource,
    /// The connections that changed it.
    pub(crate) connections: Vec<String>,
    /// The entries that changed it, which were named by their own IDs.
    pub(crate) entries: Vec<String>,
}

impl Changed {
    pub(crate) fn add_connection(&mut self, id: &str) {
        if self.connections.iter().all(|known| known != id) {
            self.connections.push(id.to_owned());
        }
    }
}

impl Changes {
    /// No changes yet, except for the policies of a release's new workloads.
    pub(crate) fn new(
        store: &impl StoreView,
        traffic: Option<&RecordedTraffic>,
    ) -> Result<Self, RequestError> {
        let Some(traffic) = traffic else { return Ok(Self::default()) };
        let mut changes =
            Self { planned: default_deny::expected(store, &traffic.index), ..Self::default() };
        for policy in policies_for_release(store, traffic)? {
            changes.set(store, policy);
        }
        Ok(changes)
    }

    /// The object with this key, with the changes so far.
    pub(crate) fn get<'a>(
        &'a self,
        store: &'a impl StoreView,
        key: &ResourceKey,
    ) -> Option<&'a Resource> {
        let changed = self.objects.get(key).map(|changed| &changed.after);
        let planned = || self.planned.iter().find(|policy| policy.key() == *key);
        changed.or_else(|| Some(&store.find(key)?.object)).or_else(planned)
    }

    /// The stored objects, and after them their changed copies and the new ones.
    pub(crate) fn objects<'a>(
        &'a self,
        store: &'a impl StoreView,
    ) -> impl Iterator<Item = &'a Resource> {
        let stored = store.objects().iter().map(|stored| &stored.object);
        stored.chain(self.objects.values().map(|changed| &changed.after))
    }

    /// Adds a new policy, or replaces the copy of an object.
    pub(crate) fn set(&mut self, store: &impl StoreView, object: Resource) {
        let key = object.key();
        let before = store.find(&key).map_or(&object, |stored| &stored.object).clone();
        let unchanged =
            Changed { after: before.clone(), before, connections: Vec::new(), entries: Vec::new() };
        self.objects.entry(key).or_insert(unchanged).after = object;
    }

    /// The copy of the object with this key.
    pub(crate) fn get_mut(
        &mut self,
        store: &impl StoreView,
        key: &ResourceKey,
    ) -> Result<&mut Changed, RequestError> {
        if !self.objects.contains_key(key)
            && let Some(object) = self.get(store, key)
        {
            self.set(store, object.clone());
        }
        self.objects
            .get_mut(key)
            .ok_or_else(|| RequestError::new(format!("the {key} is gone"), "repeat the command"))
    }

    /// The changes, sorted by key.
    pub(crate) fn into_ordered(self) -> impl Iterator<Item = Changed> {
        self.objects.into_values()
    }
}

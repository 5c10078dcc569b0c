//! Collects the changes of several objects, so that each is written once.

use std::collections::{BTreeMap, BTreeSet};

use netenf_proposals::lifecycle::{Resource, ResourceKey};

use crate::call::{Call, Entry};
use crate::default_deny::is_default_deny;
use crate::message::RequestError;
use crate::store_view::StoreView;

/// The changed copies of stored objects, and new policies.
#[derive(Default)]
pub(super) struct Changes {
    objects: BTreeMap<ResourceKey, Changed>,
    /// The proposals that new policies replace.
    pub(super) deleted: BTreeSet<ResourceKey>,
}

/// One object before and after the decisions.
pub(super) struct Changed {
    pub(super) before: Resource,
    pub(super) after: Resource,
    /// The connections that changed it.
    pub(super) ids: Vec<String>,
}

impl Changes {
    /// The object with this key, with the changes so far.
    pub(super) fn get<'a>(
        &'a self,
        store: &'a impl StoreView,
        key: &ResourceKey,
    ) -> Option<&'a Resource> {
        let changed = self.objects.get(key).map(|changed| &changed.after);
        changed.or_else(|| Some(&store.find(key)?.object))
    }

    /// Adds a new policy, or replaces the copy of an object.
    pub(super) fn set(&mut self, store: &impl StoreView, object: Resource) {
        let key = object.key();
        let before = store.find(&key).map_or(&object, |stored| &stored.object).clone();
        let ids = self.objects.remove(&key).map(|changed| changed.ids).unwrap_or_default();
        self.objects.insert(key, Changed { before, after: object, ids });
    }

    /// The copy of the object of `entry`, which is changed for `call`.
    pub(super) fn object(
        &mut self,
        store: &impl StoreView,
        entry: &Entry,
        call: &Call,
    ) -> Result<&mut Resource, RequestError> {
        if !self.objects.contains_key(&entry.object)
            && let Some(stored) = store.find(&entry.object)
        {
            self.set(store, stored.object.clone());
        }
        let Changed { after, ids, .. } = self.objects.get_mut(&entry.object).ok_or_else(|| {
            RequestError::new(format!("the {} is gone", entry.object), "repeat the command")
        })?;
        if !ids.contains(&call.id()) {
            ids.push(call.id());
        }
        Ok(after)
    }

    /// The changes in the order of writing. A default-deny leaves a workload out only after that has
    /// its policies.
    pub(super) fn into_ordered(self) -> Vec<Changed> {
        let mut all: Vec<Changed> = self.objects.into_values().collect();
        all.sort_by_key(|changed| is_default_deny(&changed.after));
        all
    }
}

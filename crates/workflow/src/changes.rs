//! Collects the changes of several objects, so that each is written once.

use std::collections::{BTreeMap, BTreeSet};

use netenf_proposals::lifecycle::{Resource, ResourceKey};

use crate::default_deny::is_default_deny;
use crate::message::RequestError;
use crate::store_view::StoreView;

/// The changed copies of stored objects, and new policies.
#[derive(Default)]
pub(crate) struct Changes {
    objects: BTreeMap<ResourceKey, Changed>,
    /// The proposals that new policies replace.
    pub(crate) deleted: BTreeSet<ResourceKey>,
}

/// One object before and after the decisions.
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
    /// The object with this key, with the changes so far.
    pub(crate) fn get<'a>(
        &'a self,
        store: &'a impl StoreView,
        key: &ResourceKey,
    ) -> Option<&'a Resource> {
        let changed = self.objects.get(key).map(|changed| &changed.after);
        changed.or_else(|| Some(&store.find(key)?.object))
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
            && let Some(stored) = store.find(key)
        {
            self.set(store, stored.object.clone());
        }
        self.objects
            .get_mut(key)
            .ok_or_else(|| RequestError::new(format!("the {key} is gone"), "repeat the command"))
    }

    /// The changes in the order of writing. A default-deny leaves a workload out only after that has
    /// its policies.
    pub(crate) fn into_ordered(self) -> Vec<Changed> {
        let mut all: Vec<Changed> = self.objects.into_values().collect();
        all.sort_by_key(|changed| is_default_deny(&changed.after));
        all
    }
}

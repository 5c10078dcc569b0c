//! The stored objects, the decisions on them, and the lists that show both.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use jiff::Timestamp;
use netenf_proposals::lifecycle::{Resource, ResourceKey, ResourceKind};

use super::link::Link;
use super::violations::Violations;
use crate::decision::{Decisions, Draft, Pending};
use crate::filter::Filter;
use crate::list::List;
use crate::row::rule::Baseline;
use crate::row::{Row, RowId, object};

#[derive(Debug)]
pub(crate) struct Objects {
    /// The shown namespace; `None` for all.
    pub(crate) namespace: Option<String>,
    pub(crate) link: Link,
    /// After a change, [`Self::refresh_row`] shows it.
    pub(crate) decisions: Decisions,
    pub(crate) proposals: List,
    pub(crate) policies: List,
    pub(crate) violations: Violations,
    entries: BTreeMap<ResourceKey, ListedObject>,
    /// Every namespace that had objects since the start.
    namespaces: BTreeSet<String>,
}

#[derive(Debug)]
pub(super) struct ListedObject {
    pub(super) stored: Resource,
    pub(super) baseline: Baseline,
}

// === impl Objects ===

impl Objects {
    pub(super) fn new(
        namespace: Option<String>,
        filter: &Filter,
        pending: Pending,
        now: Timestamp,
    ) -> Self {
        let list = || {
            let mut list = List::new(&object::COLUMNS);
            list.set_filter(filter.clone());
            list
        };
        Self {
            namespace,
            link: Link::loading(now),
            decisions: Decisions::new(pending),
            proposals: list(),
            policies: list(),
            violations: Violations::new(),
            entries: BTreeMap::new(),
            namespaces: BTreeSet::new(),
        }
    }

    pub(crate) fn stored(&self, key: &ResourceKey) -> Option<&Resource> {
        self.entry(key).map(|entry| &entry.stored)
    }

    pub(crate) fn draft(&self, key: &ResourceKey) -> Option<Draft> {
        Some(Draft::new(self.stored(key)?, self.decisions.of(key)))
    }

    pub(super) fn entry(&self, key: &ResourceKey) -> Option<&ListedObject> {
        self.entries.get(key)
    }

    pub(super) fn namespaces(&self) -> impl Iterator<Item = &str> {
        self.namespaces.iter().map(String::as_str)
    }

    /// Waits for a new list of `namespace`, and shows its known objects until then.
    pub(crate) fn reload(&mut self, namespace: Option<String>, now: Timestamp) {
        self.entries.retain(|key, _| namespace.as_ref().is_none_or(|own| *own == key.namespace));
        self.namespace = namespace;
        self.link = Link::loading(now);
        self.violations = Violations::new();
        self.refresh_all();
    }

    /// Shows the objects of an earlier run, unless newer ones are known.
    pub(crate) fn set_cached(&mut self, objects: Vec<Resource>, time: Timestamp) {
        if let Link::Loading { data_time, .. } | Link::Failed { data_time, .. } = &mut self.link
            && data_time.is_none()
            && self.entries.is_empty()
        {
            *data_time = Some(time);
            self.set_all(objects);
        }
    }

    pub(crate) fn set_all(&mut self, objects: Vec<Resource>) {
        let mut old = mem::take(&mut self.entries);
        for object in objects {
            self.add(old.remove(&object.key()), object);
        }
        self.refresh_all();
    }

    /// Replaces an object, or removes it.
    pub(crate) fn set(&mut self, key: &ResourceKey, object: Option<Resource>) {
        let old = self.entries.remove(key);
        self.violations.change(key, old.as_ref().map(|entry| &entry.stored), object.as_ref());
        if let Some(object) = object {
            self.add(old, object);
        }
        self.refresh_row(key);
    }

    pub(crate) fn toggle_violations_pause(&mut self) {
        self.violations.paused = self.violations.paused.xor(Some(0));
        self.violations.set_all(self.entries.values().map(|entry| &entry.stored));
    }

    pub(crate) fn refresh_row(&mut self, key: &ResourceKey) {
        match self.row(key) {
            Some(row) => self.list(key.kind).insert(row),
            None => self.list(key.kind).remove(&RowId::Object(key.clone())),
        }
    }

    fn refresh_all(&mut self) {
        for kind in [ResourceKind::Proposal, ResourceKind::Policy] {
            let keys = self.entries.keys().filter(|key| key.kind == kind);
            let rows: Vec<Row> = keys.filter_map(|key| self.row(key)).collect();
            self.list(kind).set_rows(rows);
        }
        self.violations.set_all(self.entries.values().map(|entry| &entry.stored));
    }

    fn add(&mut self, old: Option<ListedObject>, stored: Resource) {
        let key = stored.key();
        // The agent creates a policy first, and then moves the reviewed evidence to it.
        let old =
            old.filter(|old| old.stored.mode().is_none() || !old.stored.evidence().is_empty());
        let baseline = old.map_or_else(|| Baseline::of(&stored), |old| old.baseline);
        self.namespaces.insert(key.namespace.clone());
        self.entries.insert(key, ListedObject { stored, baseline });
    }

    fn row(&self, key: &ResourceKey) -> Option<Row> {
        let ListedObject { stored, baseline } = self.entry(key)?;
        let draft = Draft::new(stored, self.decisions.of(key));
        let mut row =
            object::row(&draft.object, self.namespace.as_deref(), baseline.count_new(stored));
        row.is_changed = !draft.decisions.is_empty();
        Some(row)
    }

    fn list(&mut self, kind: ResourceKind) -> &mut List {
        match kind {
            ResourceKind::Proposal => &mut self.proposals,
            ResourceKind::Policy => &mut self.policies,
        }
    }
}

//! The pod selectors of all policies, each stored once, and an index to find those that match a
//! pod.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use crate::label::Labels;
use crate::peer::{Namespaces, PodLabels, PodSet};
use crate::selector::{Operator, Selector};

/// The number of the selector that matches every pod. Pods do not list it: its rules are kept once,
/// in the tables.
pub(super) const EVERY_POD: u32 = 0;

/// The pod selectors of all policies. They are referred to by number.
#[derive(Debug)]
pub(super) struct PodSelectors {
    numbers: HashMap<PodSet, u32>,
    slots: Vec<Slot>,
    free: Vec<u32>,
    index: Index,
    /// New selectors, which existing pods were not matched against yet.
    added: Vec<u32>,
    /// Whether any selector is unused.
    has_unused: bool,
}

#[derive(Debug)]
struct Slot {
    pod_selector: Option<PodSet>,
    uses: u32,
}

/// Selectors by a label or namespace that every matching pod has, so that few selectors are checked
/// for a pod.
#[derive(Debug, Default)]
struct Index {
    by_label: ByLabel,
    by_namespace: HashMap<Arc<str>, Vec<u32>>,
    by_namespace_label: ByLabel,
    rest: Vec<u32>,
}

/// Numbers of selectors, by key and value of a label.
type ByLabel = HashMap<Arc<str>, HashMap<Arc<str>, Vec<u32>>>;

/// A list of the index.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum IndexKey {
    Label(Arc<str>, Arc<str>),
    Namespace(Arc<str>),
    NamespaceLabel(Arc<str>, Arc<str>),
    Rest,
}

/// The selectors that were added and removed since the pods were last matched.
pub(super) struct SelectorChanges {
    added: Index,
    removed: Vec<u32>,
}

/// Labels of which every match of the selector has at least one; `None` if there are no such
/// labels.
fn required_labels(selector: &Selector) -> Option<Vec<(Arc<str>, Arc<str>)>> {
    if let Some((key, value)) = selector.labels.iter().next() {
        return Some(vec![(key.into(), value.into())]);
    }
    selector.requirements.iter().find_map(|requirement| match &requirement.operator {
        Operator::In(values) => {
            Some(values.iter().map(|value| (requirement.key.clone(), value.clone())).collect())
        }
        Operator::NotIn(_) | Operator::Exists | Operator::DoesNotExist => None,
    })
}

/// The lists of the index that contain a selector, without repetitions.
fn index_keys(pod_selector: &PodSet) -> BTreeSet<IndexKey> {
    if let Some(labels) = required_labels(&pod_selector.pods) {
        return labels.into_iter().map(|(key, value)| IndexKey::Label(key, value)).collect();
    }
    let selector = match &pod_selector.namespaces {
        Namespaces::Named(name) => return [IndexKey::Namespace(name.clone())].into(),
        Namespaces::Labels(selector) => selector,
    };
    match required_labels(selector) {
        Some(labels) => {
            labels.into_iter().map(|(key, value)| IndexKey::NamespaceLabel(key, value)).collect()
        }
        None => [IndexKey::Rest].into(),
    }
}

fn list_of_label<'a>(lists: &'a mut ByLabel, key: &Arc<str>, value: &Arc<str>) -> &'a mut Vec<u32> {
    lists.entry(key.clone()).or_default().entry(value.clone()).or_default()
}

fn remove_label(lists: &mut ByLabel, key: &str, value: &str) {
    if let Some(values) = lists.get_mut(key) {
        values.remove(value);
        if values.is_empty() {
            lists.remove(key);
        }
    }
}

// === impl Index ===

impl Index {
    fn add(&mut self, pod_selector: &PodSet, number: u32) {
        for key in index_keys(pod_selector) {
            self.list(&key).push(number);
        }
    }

    /// Removes a selector, and the lists that are empty afterwards.
    fn remove(&mut self, pod_selector: &PodSet, number: u32) {
        for key in index_keys(pod_selector) {
            let list = self.list(&key);
            list.retain(|known| *known != number);
            if list.is_empty() {
                self.remove_list(&key);
            }
        }
    }

    fn list(&mut self, key: &IndexKey) -> &mut Vec<u32> {
        match key {
            IndexKey::Label(key, value) => list_of_label(&mut self.by_label, key, value),
            IndexKey::Namespace(name) => self.by_namespace.entry(name.clone()).or_default(),
            IndexKey::NamespaceLabel(key, value) => {
                list_of_label(&mut self.by_namespace_label, key, value)
            }
            IndexKey::Rest => &mut self.rest,
        }
    }

    fn remove_list(&mut self, key: &IndexKey) {
        match key {
            IndexKey::Label(key, value) => remove_label(&mut self.by_label, key, value),
            IndexKey::Namespace(name) => drop(self.by_namespace.remove(name)),
            IndexKey::NamespaceLabel(key, value) => {
                remove_label(&mut self.by_namespace_label, key, value);
            }
            IndexKey::Rest => {}
        }
    }

    /// The selectors that may match a pod.
    fn candidates(&self, pod_labels: PodLabels<'_>) -> impl Iterator<Item = u32> {
        let by_label = |map: &ByLabel, labels: &Labels| {
            let lists = labels.iter().filter_map(|(key, value)| map.get(key)?.get(value));
            lists.flatten().copied().collect::<Vec<u32>>()
        };
        let mut found = by_label(&self.by_label, pod_labels.labels);
        found.extend(by_label(&self.by_namespace_label, pod_labels.namespace_labels));
        found.extend(self.by_namespace.get(pod_labels.namespace).into_iter().flatten());
        found.extend(&self.rest);
        found.into_iter()
    }
}

// === impl PodSelectors ===

impl Default for PodSelectors {
    fn default() -> Self {
        let every = PodSet::default();
        Self {
            numbers: [(every.clone(), EVERY_POD)].into(),
            slots: vec![Slot { pod_selector: Some(every), uses: 1 }],
            free: Vec::new(),
            index: Index::default(),
            added: Vec::new(),
            has_unused: false,
        }
    }
}

impl PodSelectors {
    /// The number of slots: selector numbers are lower than this.
    pub(super) fn len(&self) -> usize {
        self.slots.len()
    }

    /// Returns the number of a selector, and counts one more use.
    pub(super) fn add(&mut self, pod_selector: &PodSet) -> u32 {
        if let Some(number) = self.numbers.get(pod_selector) {
            if *number != EVERY_POD {
                self.slots[*number as usize].uses += 1;
            }
            return *number;
        }
        let slot = Slot { pod_selector: Some(pod_selector.clone()), uses: 1 };
        let number = match self.free.pop() {
            Some(number) => {
                self.slots[number as usize] = slot;
                number
            }
            None => {
                self.slots.push(slot);
                u32::try_from(self.slots.len() - 1).unwrap_or(u32::MAX)
            }
        };
        self.index.add(pod_selector, number);
        self.numbers.insert(pod_selector.clone(), number);
        self.added.push(number);
        number
    }

    /// Counts one use less of a selector.
    pub(super) fn release(&mut self, number: u32) {
        if number != EVERY_POD {
            let slot = &mut self.slots[number as usize];
            slot.uses -= 1;
            self.has_unused |= slot.uses == 0;
        }
    }

    /// The selectors that match a pod, sorted.
    pub(super) fn matching(&self, pod_labels: PodLabels<'_>) -> Vec<u32> {
        self.matching_in(&self.index, pod_labels)
    }

    /// Returns the added and removed selectors, if there are any. The numbers of removed ones are
    /// reused afterwards, so the lists of all pods must be updated with [`Self::updated`].
    pub(super) fn take_changes(&mut self) -> Option<SelectorChanges> {
        let added = std::mem::take(&mut self.added);
        let has_unused = std::mem::take(&mut self.has_unused);
        if added.is_empty() && !has_unused {
            return None;
        }
        let mut changes = SelectorChanges { added: Index::default(), removed: Vec::new() };
        if has_unused {
            self.remove_unused(&mut changes.removed);
        }
        for number in added {
            if let Some(pod_selector) = &self.slots[number as usize].pod_selector {
                changes.added.add(pod_selector, number);
            }
        }
        Some(changes)
    }

    fn remove_unused(&mut self, removed: &mut Vec<u32>) {
        for (number, slot) in (0_u32..).zip(&mut self.slots) {
            let Some(pod_selector) = slot.pod_selector.take_if(|_| slot.uses == 0) else {
                continue;
            };
            self.numbers.remove(&pod_selector);
            self.index.remove(&pod_selector, number);
            removed.push(number);
            self.free.push(number);
        }
    }

    /// Applies changes to the list `known` of a pod; `None` if it stays the same.
    pub(super) fn updated(
        &self,
        known: &[u32],
        pod_labels: PodLabels<'_>,
        changes: &SelectorChanges,
    ) -> Option<Vec<u32>> {
        let added = self.matching_in(&changes.added, pod_labels);
        let is_removed = |number: &u32| changes.removed.binary_search(number).is_ok();
        if added.is_empty() && !known.iter().any(is_removed) {
            return None;
        }
        let kept = known.iter().filter(|number| !is_removed(number));
        let mut all: Vec<u32> = kept.copied().chain(added).collect();
        all.sort_unstable();
        all.dedup();
        Some(all)
    }

    fn matching_in(&self, index: &Index, pod_labels: PodLabels<'_>) -> Vec<u32> {
        let matches = |number: &u32| {
            let pod_selector = self.slots[*number as usize].pod_selector.as_ref();
            pod_selector.is_some_and(|pod_selector| pod_selector.contains(pod_labels))
        };
        let mut found: Vec<u32> = index.candidates(pod_labels).filter(matches).collect();
        found.sort_unstable();
        found.dedup();
        found
    }
}

#[cfg(test)]
mod tests;

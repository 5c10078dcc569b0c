//! The pod selectors of all policies, each stored once, and an index to find those that match a
//! pod.

use std::collections::HashMap;

use crate::peer::{PodLabels, PodSet};

mod index;

use index::Index;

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

/// The selectors that were added and removed since the pods were last matched.
pub(super) struct SelectorChanges {
    added: Index,
    removed: Vec<u32>,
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
        let mut found: Vec<u32> = index.candidates(pod_labels);
        found.retain(matches);
        found.sort_unstable();
        found.dedup();
        found
    }
}

#[cfg(test)]
mod tests;

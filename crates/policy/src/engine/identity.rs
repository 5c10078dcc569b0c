//! Groups pods that have the same rules.
//!
//! Pods with the same namespace and labels are one identity. Identities that match the same pod
//! selectors are one class. The rules are stored once for each class.

use std::collections::HashMap;
use std::sync::Arc;

use crate::cluster::{Cluster, Pod};
use crate::direction::Direction;
use crate::label::Labels;
use crate::peer::PodLabels;
use crate::port::NamedPort;

use super::copy_on_write::ChunkedVec;
use super::pod_selector::PodSelectors;
use super::rule_set::{RuleSet, RuleSetUnion};
use super::rule_table::{SelectorIndex, direction_index};

/// The rules of a class in one direction.
#[derive(Debug, Default)]
pub(super) struct RulesByRole {
    /// The rules that apply to the pods.
    pub(super) subject: RuleSet,
    /// The rules whose peers match the pods.
    pub(super) peer: RuleSet,
}

/// All identities and classes.
#[derive(Debug, Default)]
pub(super) struct Identities {
    numbers: HashMap<(Arc<str>, Labels), u32>,
    slots: Vec<Option<Identity>>,
    free: Vec<u32>,
    classes: HashMap<Arc<[u32]>, Class>,
    /// The rules of each identity, for egress and ingress. Snapshots copy them.
    pub(super) rules: ChunkedVec<[Arc<RulesByRole>; 2]>,
    scratch: RuleSetUnion,
}

#[derive(Debug)]
struct Identity {
    namespace: Arc<str>,
    labels: Labels,
    ports: Arc<[NamedPort]>,
    pod_selectors: Arc<[u32]>,
    uses: u32,
}

#[derive(Debug)]
struct Class {
    rules: [Arc<RulesByRole>; 2],
    uses: u32,
}

impl Identities {
    /// Adds a pod to its identity. Returns its labels and ports as they are stored, because pods of
    /// one identity mostly share both.
    pub(super) fn add_pod(
        &mut self,
        pod_labels: PodLabels<'_>,
        pod: &Pod,
        pod_selectors: &PodSelectors,
        indexes: &[SelectorIndex; 2],
    ) -> (Labels, Arc<[NamedPort]>) {
        if let Some(number) = self.number_of(pod)
            && let Some(known) = &mut self.slots[number as usize]
        {
            known.uses += 1;
            let ports = if known.ports == pod.ports { &known.ports } else { &pod.ports };
            return (known.labels.clone(), ports.clone());
        }
        let matching: Arc<[u32]> = pod_selectors.matching(pod_labels).into();
        let rules = self.join_class(&matching, indexes);
        let (namespace, labels) = (pod.namespace.clone(), pod.labels.clone());
        let key = (namespace.clone(), labels.clone());
        let (ports, pod_selectors) = (pod.ports.clone(), matching);
        let number = self.free.pop().unwrap_or_else(|| {
            self.slots.push(None);
            u32::try_from(self.slots.len() - 1).unwrap_or(u32::MAX)
        });
        self.slots[number as usize] =
            Some(Identity { namespace, labels, ports, pod_selectors, uses: 1 });
        self.numbers.insert(key, number);
        self.rules.set(number, &rules);
        (pod.labels.clone(), pod.ports.clone())
    }

    /// The number of a pod's identity.
    pub(super) fn number_of(&self, pod: &Pod) -> Option<u32> {
        self.numbers.get(&(pod.namespace.clone(), pod.labels.clone())).copied()
    }

    /// Removes a pod from its identity.
    pub(super) fn remove_pod(&mut self, pod: &Pod) {
        let Some(number) = self.number_of(pod) else { return };
        let slot = &mut self.slots[number as usize];
        let Some(identity) = slot else { return };
        identity.uses -= 1;
        if let Some(unused) = slot.take_if(|identity| identity.uses == 0) {
            self.numbers.remove(&(unused.namespace, unused.labels));
            self.free.push(number);
            self.leave_class(&unused.pod_selectors);
        }
    }

    /// Matches the identities of a namespace again, after its labels changed.
    pub(super) fn update_namespace(
        &mut self,
        namespace: &str,
        namespace_labels: &Labels,
        pod_selectors: &PodSelectors,
        indexes: &[SelectorIndex; 2],
    ) {
        self.update(indexes, |identity| {
            if *identity.namespace != *namespace {
                return None;
            }
            let labels = &identity.labels;
            let found = pod_selectors.matching(PodLabels { namespace, namespace_labels, labels });
            (*found != *identity.pod_selectors).then_some(found)
        });
    }

    /// Applies changed pod selectors, and the new tables of the directions in `built`.
    pub(super) fn rebuild(
        &mut self,
        cluster: &Cluster,
        pod_selectors: &mut PodSelectors,
        indexes: &[SelectorIndex; 2],
        built: &[Direction],
    ) {
        if let Some(changes) = pod_selectors.take_changes() {
            let mut labels: HashMap<Arc<str>, Labels> = HashMap::new();
            self.update(indexes, |identity| {
                let namespace_labels = labels
                    .entry(identity.namespace.clone())
                    .or_insert_with(|| cluster.namespace_labels(&identity.namespace));
                let (namespace, labels) = (&*identity.namespace, &identity.labels);
                let pod_labels = PodLabels { namespace, namespace_labels, labels };
                pod_selectors.updated(&identity.pod_selectors, pod_labels, &changes)
            });
        }
        for (pod_selectors, class) in &mut self.classes {
            for at in built.iter().copied().map(direction_index) {
                class.rules[at] = combine(pod_selectors, &indexes[at], &mut self.scratch);
            }
        }
        for (number, identity) in (0_u32..).zip(&self.slots) {
            let class =
                identity.as_ref().and_then(|identity| self.classes.get(&identity.pod_selectors));
            if let Some(class) = class {
                self.rules.set(number, &class.rules);
            }
        }
    }

    /// Replaces the pod selectors of the identities for which `changed` returns new ones.
    fn update(
        &mut self,
        indexes: &[SelectorIndex; 2],
        mut changed: impl FnMut(&Identity) -> Option<Vec<u32>>,
    ) {
        for number in 0..self.slots.len() {
            let Some(identity) = &mut self.slots[number] else { continue };
            let Some(found) = changed(identity) else { continue };
            let found: Arc<[u32]> = found.into();
            let before = std::mem::replace(&mut identity.pod_selectors, found.clone());
            let rules = self.join_class(&found, indexes);
            self.leave_class(&before);
            self.rules.set(u32::try_from(number).unwrap_or(u32::MAX), &rules);
        }
    }

    /// Adds an identity to the class with these pod selectors, and returns the rules of the class.
    fn join_class(
        &mut self,
        pod_selectors: &Arc<[u32]>,
        indexes: &[SelectorIndex; 2],
    ) -> [Arc<RulesByRole>; 2] {
        if let Some(class) = self.classes.get_mut(pod_selectors) {
            class.uses += 1;
            return class.rules.clone();
        }
        let rules =
            indexes.each_ref().map(|index| combine(pod_selectors, index, &mut self.scratch));
        self.classes.insert(pod_selectors.clone(), Class { rules: rules.clone(), uses: 1 });
        rules
    }

    /// Removes an identity from its class.
    fn leave_class(&mut self, pod_selectors: &Arc<[u32]>) {
        let Some(class) = self.classes.get_mut(pod_selectors) else { return };
        class.uses -= 1;
        if class.uses == 0 {
            self.classes.remove(pod_selectors);
        }
    }
}

/// The rules of pods that match all of these pod selectors.
fn combine(
    pod_selectors: &[u32],
    index: &SelectorIndex,
    scratch: &mut RuleSetUnion,
) -> Arc<RulesByRole> {
    let mut union = |rules: &[RuleSet]| {
        // A pod selector that is newer than the table has no rules yet.
        let rules =
            pod_selectors.iter().filter_map(|pod_selector| rules.get(*pod_selector as usize));
        scratch.extend(rules);
        scratch.take()
    };
    Arc::new(RulesByRole { subject: union(&index.subjects), peer: union(&index.peers) })
}

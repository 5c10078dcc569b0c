//! Finds the few selectors that may match a pod.
//!
//! A selector is listed under a property of the namespace and a label of the pod that all its
//! matches have. One of them is not enough: many namespaces have a pod with the same label, and one
//! namespace can have many pods.

use std::collections::BTreeSet;
use std::hash::BuildHasher as _;

use foldhash::HashMap;
use foldhash::fast::FixedState;

use crate::label::Labels;
use crate::peer::{Namespaces, PodLabels, PodSet};
use crate::selector::{Operator, Selector};

/// The hash of a name or a label. A collision only adds a candidate.
type Key = u64;

/// The key that every namespace and every pod has.
const ANY: Key = 0;

/// The numbers of selectors, by the key of the namespace and then by that of the pod.
#[derive(Debug, Default)]
pub(super) struct Index(HashMap<Key, HashMap<Key, Vec<u32>>>);

impl Index {
    pub(super) fn add(&mut self, pod_selector: &PodSet, number: u32) {
        for (namespace, pod) in keys(pod_selector) {
            self.0.entry(namespace).or_default().entry(pod).or_default().push(number);
        }
    }

    /// Removes a selector, and the lists that are empty afterwards.
    pub(super) fn remove(&mut self, pod_selector: &PodSet, number: u32) {
        for (namespace, pod) in keys(pod_selector) {
            let lists = self.0.entry(namespace).or_default();
            let list = lists.entry(pod).or_default();
            list.retain(|known| *known != number);
            if list.is_empty() {
                lists.remove(&pod);
            }
            if lists.is_empty() {
                self.0.remove(&namespace);
            }
        }
    }

    /// The selectors that may match a pod, some of them more than once.
    pub(super) fn candidates(&self, pod: PodLabels<'_>) -> Vec<u32> {
        let of_namespace = label_keys(pod.namespace_labels).chain([name_key(pod.namespace)]);
        let mut found = Vec::new();
        for lists in of_namespace.filter_map(|key| self.0.get(&key)) {
            found.extend(label_keys(pod.labels).filter_map(|key| lists.get(&key)).flatten());
        }
        found
    }

    #[cfg(test)]
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// The lists that contain a selector, each once.
fn keys(pod_selector: &PodSet) -> Vec<(Key, Key)> {
    let of_pod = required_keys(&pod_selector.pods);
    let mut of_namespace = match &pod_selector.namespaces {
        Namespaces::Named(name) => [name_key(name)].into(),
        Namespaces::Labels(selector) => required_keys(selector),
    };
    // All pairs of two lists of values would be too many.
    if of_pod.len() > 1 && of_namespace.len() > 1 {
        of_namespace = [ANY].into();
    }
    let with_pods = |namespace| of_pod.iter().map(move |pod| (namespace, *pod));
    of_namespace.into_iter().flat_map(with_pods).collect()
}

/// Keys of which every match of the selector has at least one.
fn required_keys(selector: &Selector) -> BTreeSet<Key> {
    if let Some(label) = selector.labels.iter().next() {
        return [label_key(label)].into();
    }
    let listed = selector.requirements.iter().find_map(|requirement| match &requirement.operator {
        Operator::In(values) => {
            Some(values.iter().map(|value| label_key((&requirement.key, value))).collect())
        }
        Operator::NotIn(_) | Operator::Exists | Operator::DoesNotExist => None,
    });
    listed.unwrap_or_else(|| [ANY].into())
}

fn label_keys(labels: &Labels) -> impl Iterator<Item = Key> {
    labels.iter().map(label_key).chain([ANY])
}

fn label_key(label: (&str, &str)) -> Key {
    FixedState::default().hash_one(label)
}

fn name_key(name: &str) -> Key {
    FixedState::default().hash_one(name)
}

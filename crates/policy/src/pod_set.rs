//! Sets of pods: the subjects of policies, and a kind of peer.

use std::sync::Arc;

use crate::label::Labels;
use crate::selector::Selector;

/// The label that Kubernetes sets on every namespace; its value is the namespace's name.
pub const NAMESPACE_NAME: &str = "kubernetes.io/metadata.name";

/// Selects pods by their namespace and labels. Host-network pods are never selected.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct PodSet {
    /// Selects the namespaces.
    pub namespaces: Namespaces,
    /// Selects the pods.
    pub pods: Selector,
}

/// Selects namespaces.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Namespaces {
    /// The namespace with this name.
    Named(Arc<str>),
    /// The namespaces with these labels.
    Labels(Selector),
}

/// The properties of a pod that selectors match.
#[derive(Debug, Clone, Copy)]
pub struct PodLabels<'a> {
    /// Name of its namespace.
    pub namespace: &'a str,
    /// Labels of its namespace.
    pub namespace_labels: &'a Labels,
    /// Its own labels.
    pub labels: &'a Labels,
}

impl PodSet {
    /// The pods of one namespace that `pods` selects.
    pub fn in_namespace(namespace: &str, pods: Selector) -> Self {
        Self { namespaces: Namespaces::Named(namespace.into()), pods }
    }

    /// The pods that `pods` selects, in the namespaces that `namespaces` selects.
    pub fn by_labels(namespaces: Selector, pods: Selector) -> Self {
        Self { namespaces: Namespaces::Labels(namespaces), pods }
    }

    /// The only namespace that its pods can be in, if it names one.
    pub fn only_namespace(&self) -> Option<&str> {
        match &self.namespaces {
            Namespaces::Named(name) => Some(name),
            Namespaces::Labels(selector) => selector.labels.value(NAMESPACE_NAME),
        }
    }

    /// Whether the set contains a pod.
    pub fn contains(&self, pod: PodLabels<'_>) -> bool {
        let is_in_namespace = match &self.namespaces {
            Namespaces::Named(name) => **name == *pod.namespace,
            Namespaces::Labels(selector) => selector.matches(pod.namespace_labels),
        };
        is_in_namespace && self.pods.matches(pod.labels)
    }
}

impl Default for Namespaces {
    /// All namespaces.
    fn default() -> Self {
        Self::Labels(Selector::default())
    }
}

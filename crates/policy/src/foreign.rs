//! Endpoints that are neither pods of this cluster nor addresses.

use std::sync::Arc;

use crate::label::Labels;
use crate::selector::Selector;

/// Selects pods of another cluster.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RemotePods {
    /// The name of the cluster.
    pub cluster: Arc<str>,
    /// The namespace there.
    pub namespace: Arc<str>,
    /// Selects the pods.
    pub pods: Selector,
}

/// An endpoint that only the network plugin can name: no selector or address matches it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ForeignEndpoint {
    /// The plugin's own proxy for Ingress and Gateway API.
    IngressProxy,
    /// A pod of another cluster of the mesh.
    RemotePod {
        /// The name of the cluster.
        cluster: Arc<str>,
        /// The namespace there.
        namespace: Arc<str>,
        /// The labels of the pod.
        labels: Labels,
    },
}

impl RemotePods {
    /// Whether it selects a pod with these labels.
    pub fn selects(&self, cluster: &str, namespace: &str, labels: &Labels) -> bool {
        *self.cluster == *cluster && *self.namespace == *namespace && self.pods.matches(labels)
    }
}

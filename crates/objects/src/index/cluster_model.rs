//! Builds the policy engine's model of the cluster.

use netenf_policy::DomainCache;
use netenf_policy::cluster::{self, Cluster};

use super::{Index, ObjectKey, Pod};

impl Index {
    /// The nodes with the addresses in their status, sorted by name.
    pub fn nodes(&self) -> impl Iterator<Item = &cluster::Node> {
        self.nodes.values().map(|node| &node.model)
    }

    /// Everything that verdicts depend on, except resolved domain names, which are in no object.
    pub fn cluster(&self) -> Cluster {
        let namespaces = self.namespaces.keys();
        Cluster {
            namespaces: namespaces
                .map(|name| (name.clone(), self.namespace_labels(name)))
                .collect(),
            pods: self.pods.iter().map(|(key, pod)| (key.clone(), pod.model(key))).collect(),
            nodes: self.nodes().map(|node| (node.name.clone(), node.clone())).collect(),
            policies: self
                .policies()
                .map(|policy| (policy.object.clone(), policy.clone()))
                .collect(),
            dns: DomainCache::default(),
        }
    }
}

impl Pod {
    pub(super) fn model(&self, (namespace, name): &ObjectKey) -> cluster::Pod {
        cluster::Pod {
            namespace: namespace.clone(),
            name: name.clone(),
            phase: self.phase,
            host_network: self.host_network,
            labels: self.labels.clone(),
            addresses: self.addresses.clone(),
            ports: super::connection_endpoint::named(&self.ports).into(),
            node: self.node.clone(),
        }
    }
}

//! The objects of a cluster, as far as policies depend on them.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

use crate::dns::{DnsClient, DomainCache};
use crate::label::Labels;
use crate::policy::{Policy, PolicyObject};
use crate::port::NamedPort;

/// The namespace and name of an object.
pub type ObjectKey = (Arc<str>, Arc<str>);

/// The addresses that one node sees in its pods, by their UIDs.
pub type PodAddresses = BTreeMap<String, Vec<IpAddr>>;

/// The pods, namespaces, nodes, policies and resolved domain names of a cluster.
#[derive(Debug, Clone, Default)]
pub struct Cluster {
    /// Labels of namespaces by name, including `kubernetes.io/metadata.name`.
    pub namespaces: BTreeMap<Arc<str>, Labels>,
    /// Pods by namespace and name.
    pub pods: BTreeMap<ObjectKey, Pod>,
    /// Nodes by name.
    pub nodes: BTreeMap<Arc<str>, Node>,
    /// Policies of all kinds.
    pub policies: BTreeMap<PolicyObject, Arc<Policy>>,
    /// The domain names that DNS resolved.
    pub dns: DomainCache,
}

/// A pod of the cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Pod {
    /// Namespace.
    pub namespace: Arc<str>,
    /// Name.
    pub name: Arc<str>,
    /// Phase.
    pub phase: Phase,
    /// Whether it uses the network of its node. Policies then treat it as the node.
    pub host_network: bool,
    /// Its labels.
    pub labels: Labels,
    /// All addresses.
    pub addresses: Vec<IpAddr>,
    /// The container ports that have a name.
    pub ports: Arc<[NamedPort]>,
    /// The node that it runs on.
    pub node: Option<Arc<str>>,
}

/// The phase of a pod. If several pods claim an address, the first phase in this order owns it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Phase {
    /// Running, or terminating.
    #[default]
    Running,
    /// Pending or unknown; the address may be in use.
    Pending,
    /// Succeeded or failed; the pod no longer owns its address.
    Finished,
}

/// A node of the cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Node {
    /// Name.
    pub name: Arc<str>,
    /// Its labels.
    pub labels: Labels,
    /// The addresses in its status.
    pub addresses: Vec<IpAddr>,
}

impl Pod {
    /// Whether the addresses belong to this pod and not to its node or another pod.
    pub fn owns_addresses(&self) -> bool {
        !self.host_network && self.phase != Phase::Finished
    }

    /// Its node, if it has one and still waits for an address.
    pub fn starting_on(&self) -> Option<&Arc<str>> {
        let is_starting =
            !self.host_network && self.phase == Phase::Pending && self.addresses.is_empty();
        self.node.as_ref().filter(|_| is_starting)
    }

    /// The pod as a DNS client.
    pub fn dns_client(&self) -> DnsClient {
        DnsClient::Pod(self.namespace.clone(), self.name.clone())
    }
}

impl Cluster {
    /// The pod that owns `address`. If several pods claim it, this is the first one by phase,
    /// namespace and name.
    pub fn pod_at(&self, address: IpAddr) -> Option<&Pod> {
        let claims = |pod: &&Pod| pod.owns_addresses() && pod.addresses.contains(&address);
        let rank = |pod: &&Pod| (pod.phase, pod.namespace.clone(), pod.name.clone());
        self.pods.values().filter(claims).min_by_key(rank)
    }

    /// The nodes that have `address`.
    pub fn nodes_at(&self, address: IpAddr) -> impl Iterator<Item = &Node> {
        self.nodes.values().filter(move |node| node.addresses.contains(&address))
    }

    /// The labels of a namespace. An unknown namespace has only the label that the API server adds.
    pub fn namespace_labels(&self, namespace: &str) -> Labels {
        match self.namespaces.get(namespace) {
            Some(labels) => labels.clone(),
            None => default_labels(namespace),
        }
    }
}

/// The label that the API server adds to every namespace.
fn default_labels(namespace: &str) -> Labels {
    [(crate::NAMESPACE_NAME, namespace)].into_iter().collect()
}

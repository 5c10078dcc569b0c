//! What the stored `kind` of a peer stands for.

use std::ops::Deref;

/// The type of a peer. Its `kind` is the name of the variant, or the kind of a workload.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::EnumString)]
pub enum PeerType {
    /// The API server.
    ApiServer,
    /// The cluster's DNS.
    Dns,
    /// What an extended rule names, such as all nodes.
    Entity,
    /// An address or a name outside the cluster.
    External,
    /// Calico's public or private network.
    Network,
    /// A network set of Calico.
    NetworkSet,
    /// A node, or a pod on its network.
    Node,
    /// The node port of a Service, or its clients.
    NodePort,
    /// One pod.
    Pod,
    /// Pods of which only labels are known.
    Pods,
    /// The kubelet's probes in Istio's ambient mode.
    Probe,
    /// Pods of another cluster.
    Remote,
    /// An identity in a mesh.
    ServiceAccount,
    /// A pod that the network plugin does not manage.
    Unmanaged,
    /// Nothing is known.
    #[strum(serialize = "Unknown", serialize = "")]
    Unknown,
    /// A workload of any kind.
    Workload,
}

impl<S: Deref<Target = str>> From<&Option<S>> for PeerType {
    fn from(kind: &Option<S>) -> Self {
        kind.as_deref().unwrap_or_default().parse().unwrap_or(Self::Workload)
    }
}

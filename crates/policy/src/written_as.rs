//! The kinds of objects that policies are translated from.

use crate::PolicyObject;

/// What a policy was written as.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WrittenAs {
    /// A NetworkPolicy of Kubernetes.
    NetworkPolicy,
    /// A policy of Cilium, for a namespace or for the cluster.
    Cilium,
    /// An `AuthorizationPolicy` of Istio.
    AuthorizationPolicy,
    /// A setting of a network plugin or mesh, which has no written rules.
    Setting,
    /// A policy or proposal of netenf.
    Netenf,
    /// Any other kind.
    Other,
}

impl PolicyObject {
    /// The group of kinds that it belongs to.
    pub fn written_as(&self) -> WrittenAs {
        match &*self.kind {
            "NetworkPolicy" => WrittenAs::NetworkPolicy,
            "CiliumNetworkPolicy" | "CiliumClusterwideNetworkPolicy" => WrittenAs::Cilium,
            "AuthorizationPolicy" => WrittenAs::AuthorizationPolicy,
            "ConfigMap" | "PeerAuthentication" | "Setting" => WrittenAs::Setting,
            "WorkloadNetworkPolicy" | "WorkloadNetworkPolicyProposal" => WrittenAs::Netenf,
            _ => WrittenAs::Other,
        }
    }
}

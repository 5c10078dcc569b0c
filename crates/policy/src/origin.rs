//! The kinds of objects that policies are translated from.

use crate::PolicyObject;

/// What a policy was written as.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Origin {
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
    /// What its kind stands for.
    pub fn origin(&self) -> Origin {
        match &*self.kind {
            "NetworkPolicy" => Origin::NetworkPolicy,
            "CiliumNetworkPolicy" | "CiliumClusterwideNetworkPolicy" => Origin::Cilium,
            "AuthorizationPolicy" => Origin::AuthorizationPolicy,
            "ConfigMap" | "PeerAuthentication" => Origin::Setting,
            "WorkloadNetworkPolicy" | "WorkloadNetworkPolicyProposal" => Origin::Netenf,
            _ => Origin::Other,
        }
    }
}

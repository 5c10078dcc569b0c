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
    /// A setting of a network plugin or mesh, or the unknown part of a release. It has no written rules.
    Setting,
    /// A policy or proposal of netenf.
    Netenf,
    /// Any other kind.
    Other,
}

impl PolicyObject {
    /// The kind of the policies that stand for what is not known about a release.
    pub const RELEASE: &'static str = "Release";

    /// Whether it has that kind.
    pub fn is_release(&self) -> bool {
        &*self.kind == Self::RELEASE
    }

    /// The group of kinds that it belongs to.
    pub fn written_as(&self) -> WrittenAs {
        match &*self.kind {
            "NetworkPolicy" => WrittenAs::NetworkPolicy,
            "CiliumNetworkPolicy" | "CiliumClusterwideNetworkPolicy" => WrittenAs::Cilium,
            "AuthorizationPolicy" => WrittenAs::AuthorizationPolicy,
            "ConfigMap" | "PeerAuthentication" | "Setting" | Self::RELEASE => WrittenAs::Setting,
            "WorkloadNetworkPolicy" | "WorkloadNetworkPolicyProposal" => WrittenAs::Netenf,
            _ => WrittenAs::Other,
        }
    }
}

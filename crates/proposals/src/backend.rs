//! The languages in which policies are written, with one module for each. Learning, `derive`, the
//! steps of the lifecycle and `export` all write through them.
//!
//! | module | writes | is stored as |
//! |---|---|---|
//! | `network_policy` | NetworkPolicy | the [`Body`] of the kubernetes backend |
//! | `authorization_policy` | Istio's `AuthorizationPolicy` | the [`Body`] of the istio backend |
//! | `extended` | rules that a NetworkPolicy cannot hold | `spec.extendedRules`, a part of the kubernetes backend's [`Body`] |
//! | `cilium` | `CiliumNetworkPolicy` | – |
//!
//! To add a backend, add it to `netenf_api::Backend`, [`BackendKind`], [`Body`] and the specs, and
//! write its module. The compiler then reports each `match` that has to know it. Code outside this
//! folder asks for the backend's [`capabilities`], or calls a method of [`Body`]. A feature of a
//! single backend matches on [`Body`] or on the backend, and names all others.

use k8s_openapi::api::networking::v1::{NetworkPolicyPeer, NetworkPolicyPort};
use netenf_api::{Backend, WorkloadNetworkPolicyProposalSpec};
use netenf_learn::proposal::{Proposal, RulePeer};
use netenf_learn::{BackendKind, Capabilities};
use netenf_policy::ExtendedTarget;

pub(crate) mod authorization_policy;
mod body;
pub(crate) mod cilium;
pub mod extended;
mod findings;
pub(crate) mod network_policy;
mod order;
mod replacement;
pub(crate) mod rule;
mod target;
mod writer;

pub use body::{Body, BodyMut};
pub use cilium::{NAMESPACE as CILIUM_NAMESPACE, dns_proxy_spec};
pub use findings::{Findings, InvalidField};
pub use network_policy::target_peers;
pub use replacement::removes_rules;
pub use rule::{MAX_PORTS_PER_RULE, port};
pub use target::{Target, TargetRule};
pub use writer::{api_version_and_kind, default_deny_spec, policy_spec};

/// A peer that a rule allows. Peers that allow the same are equal.
#[derive(Debug, Clone, PartialEq)]
pub enum AllowedPeer {
    /// Everyone.
    Any,
    /// Pods or addresses; pods always with a namespace selector.
    Peer(NetworkPolicyPeer),
    /// A mesh identity or a pattern of them.
    Principal(String),
    /// A peer that a `NetworkPolicy` cannot name.
    Extended(ExtendedTarget),
}

/// A peer with its ports; `None` is every port.
pub(crate) type PeerAndPorts = (AllowedPeer, Vec<Option<NetworkPolicyPort>>);

/// What the policies of `backend` can express.
pub const fn capabilities(backend: Backend) -> Capabilities {
    match backend {
        Backend::Kubernetes => Capabilities::NETWORK_POLICY,
        Backend::Istio => authorization_policy::CAPABILITIES,
    }
}

/// The backend that a learned proposal names.
pub(crate) const fn of_kind(kind: BackendKind) -> Backend {
    match kind {
        BackendKind::Kubernetes => Backend::Kubernetes,
        BackendKind::Istio => Backend::Istio,
    }
}

/// A spec with the rules of a learned proposal.
pub(crate) fn render_spec(proposal: &Proposal) -> WorkloadNetworkPolicyProposalSpec {
    match of_kind(proposal.backend.kind) {
        Backend::Kubernetes => {
            let mut spec = WorkloadNetworkPolicyProposalSpec::kubernetes(
                network_policy::render_body(proposal),
            );
            for (peer, ports) in &proposal.rules {
                let RulePeer::Extended(target) = peer else { continue };
                for &(protocol, number) in ports {
                    let port = port(crate::convert::protocol(protocol), Some(number), None);
                    extended::add(&mut spec.extended_rules, target, port);
                }
            }
            spec
        }
        Backend::Istio => {
            WorkloadNetworkPolicyProposalSpec::istio(authorization_policy::render_body(proposal))
        }
    }
}

#[cfg(test)]
mod tests;

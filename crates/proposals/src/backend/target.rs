//! Rules before they are written in the language of a network plugin.

use std::sync::Arc;

use ipnet::IpNet;
use k8s_openapi::api::networking::v1::NetworkPolicyPort;
use netenf_policy::{ExtendedTarget, Selector};

/// The peer of a rule.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Target {
    /// The selected pods of a namespace.
    Pods(Arc<str>, Selector),
    /// The pods of all namespaces.
    AllPods,
    /// Addresses.
    Block(IpNet),
    /// All addresses but the private, shared and link-local ones.
    Internet,
    /// Every peer.
    Anywhere,
    /// One of Cilium's entities.
    Entity(&'static str),
    /// A domain name, or a pattern with `*`.
    DomainName(String),
    /// The peer of an extended rule.
    Extended(ExtendedTarget),
}

/// What is allowed for one peer.
#[derive(Debug)]
pub struct TargetRule<'a> {
    /// The peer.
    pub target: &'a Target,
    /// Its ports; none if all are allowed.
    pub ports: Vec<NetworkPolicyPort>,
    /// The ports on which the pods look up domain names at the peer.
    pub dns_ports: Vec<NetworkPolicyPort>,
}

//! Sends the lookups of a monitored workload through Cilium's DNS proxy, so that Hubble reports the
//! names of its outside servers.
//!
//! Lookups through the proxy pause while Cilium's agent restarts. So only the workloads get it that
//! need it, and only for as long as they do.

use netenf_api::metadata::DNS_PROXY_ANNOTATION;
use netenf_api::{Direction, PeerRef};
use netenf_learn::{ClusterLookup as _, PeerType};
use netenf_objects::Index;
use netenf_policy::ExtendedSupport;
use serde_json::Value;

use super::{NativePolicy, NativePolicyKind};
use crate::backend::{Body, cilium};
use crate::lifecycle::Resource;

/// Whether a person has turned the proxy on for the policy.
pub fn is_requested(policy: &Resource) -> bool {
    policy.annotation(DNS_PROXY_ANNOTATION) == Some("true")
}

/// Whether a rule has a name, or a person has yet to decide about an outside server.
pub fn is_needed(policy: &Resource) -> bool {
    policy.extended_rules().iter().any(|rule| rule.peer.domain_name.is_some())
        || undecided_servers(policy).next().is_some()
}

/// Whether an undecided outside server is known only by its address.
pub fn has_unnamed_server(policy: &Resource) -> bool {
    undecided_servers(policy).any(|server| server.names.is_empty())
}

/// Whether the cluster has a Cilium that takes the object for the proxy, and denies nothing for it.
pub fn is_possible(index: &Index, policy: &Resource) -> bool {
    let is_accepted = |spec| index.refusal_by_cilium(&policy.key().namespace, &spec).is_none();
    index.extended_support() == Some(ExtendedSupport::Cilium)
        && index.has_optional_isolation()
        && spec(policy).is_some_and(is_accepted)
}

impl NativePolicy {
    /// The object for the proxy, with the metadata of the `NetworkPolicy` of `policy`. It has the name
    /// of the companion, which takes its place in protect mode.
    pub fn into_dns_proxy(self, policy: &Resource) -> Option<Self> {
        let kind = NativePolicyKind::CiliumNetworkPolicy;
        Some(Self { kind, metadata: self.metadata, spec: kind.normalize_spec(spec(policy)?) })
    }
}

fn spec(policy: &Resource) -> Option<Value> {
    let Body::NetworkPolicy(rules, extended) = policy.body()? else { return None };
    if policy.direction() != Some(Direction::Egress) {
        return None;
    }
    let namespace = policy.key().namespace;
    let mut spec = cilium::companion_spec(&namespace, rules, Direction::Egress, &[]);
    spec["egress"] = cilium::dns_rules(&namespace, rules, extended).into();
    Some(spec)
}

fn undecided_servers(policy: &Resource) -> impl Iterator<Item = &PeerRef> {
    let is_egress = policy.direction() == Some(Direction::Egress);
    let items = policy.uncovered().iter().filter(|item| !item.accepted).map(|item| &item.peer);
    let peers = items.chain(policy.violations().iter().map(|violation| &violation.dest));
    peers.filter(move |peer| is_egress && PeerType::from(&peer.kind) == PeerType::External)
}

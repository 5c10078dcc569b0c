//! Builds policies that no proposal leads to: they allow nothing, or only lookups.

use std::sync::Arc;

use k8s_openapi::api::networking::v1::NetworkPolicySpec;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta};
use netenf_api::{
    Backend, Direction, IstioPolicySpec, Mode, PeerRef, Protocol, Provenance, RuleEvidence,
    TargetRef, WorkloadNetworkPolicy, WorkloadNetworkPolicyProposalSpec,
};
use netenf_learn::name::policy_name;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use netenf_proposals::lifecycle::{self, Resource, ResourceKey};
use netenf_proposals::render;

/// The key that learning gives to the policy of a workload.
pub(crate) fn key_for(workload: &Workload, direction: Direction) -> ResourceKey {
    let name = policy_name(workload, render::learned_direction(direction));
    ResourceKey::policy(&*workload.namespace, name)
}

/// A policy in monitor mode for the `pods` of a workload.
pub(crate) fn for_workload(
    workload: &Workload,
    backend: Backend,
    direction: Direction,
    pods: LabelSelector,
) -> Resource {
    let mut policy = without_rules(key_for(workload, direction), backend, direction, pods);
    if let Resource::Policy(policy) = &mut policy {
        Arc::make_mut(policy).spec.target_ref =
            Some(TargetRef::new(&workload.kind, &workload.name));
    }
    policy
}

/// A policy in monitor mode for any `pods`.
pub(crate) fn without_rules(
    key: ResourceKey,
    backend: Backend,
    direction: Direction,
    pods: LabelSelector,
) -> Resource {
    let mut spec = match backend {
        Backend::Kubernetes => WorkloadNetworkPolicyProposalSpec::kubernetes(NetworkPolicySpec {
            pod_selector: Some(pods),
            policy_types: Some(vec![direction.to_string()]),
            ..NetworkPolicySpec::default()
        }),
        Backend::Istio => WorkloadNetworkPolicyProposalSpec::istio(IstioPolicySpec {
            selector: pods,
            rules: Vec::new(),
        }),
    };
    spec.direction = Some(direction);
    let metadata = ObjectMeta {
        name: Some(key.name),
        namespace: Some(key.namespace),
        ..ObjectMeta::default()
    };
    WorkloadNetworkPolicy { metadata, spec: spec.to_policy_spec(Mode::Monitor), status: None }
        .into()
}

/// The policy with another mode.
pub(crate) fn in_mode(mut policy: Resource, mode: Mode) -> Resource {
    if let Resource::Policy(policy) = &mut policy {
        Arc::make_mut(policy).spec.mode = mode;
    }
    policy
}

/// Adds the rules of [`dns_rules`] to an egress policy.
pub(crate) fn allow_lookups(policy: &mut Resource, rules: &[RuleEvidence]) {
    if policy.direction() == Some(Direction::Egress) {
        for rule in rules {
            lifecycle::add_hop_rule(policy, rule.clone());
        }
    }
}

/// The rules for the cluster's DNS: those that learning has written, which include caches on the
/// nodes, or else those for its pods. A workload that only looks names up has no proposal.
pub(crate) fn dns_rules<'a>(
    objects: impl Iterator<Item = &'a Resource>,
    index: &Index,
) -> Vec<RuleEvidence> {
    let rule = |peer: PeerRef, selector, protocol, port| RuleEvidence {
        selector,
        ..RuleEvidence::new(peer, port, protocol, Provenance::Infrastructure)
    };
    for object in objects.filter(|object| object.direction() == Some(Direction::Egress)) {
        let learned = object.evidence().iter().filter(|entry| lifecycle::is_for_dns(entry));
        let rules: Vec<_> = learned
            .map(|entry| {
                rule(entry.peer.clone(), entry.selector.clone(), entry.protocol, entry.port)
            })
            .collect();
        if !rules.is_empty() {
            return rules;
        }
    }
    let Some(dns) = index.dns() else { return Vec::new() };
    let namespace = Some(dns.namespace.to_string());
    let peer = PeerRef { kind: Some("Dns".to_owned()), namespace, ..PeerRef::default() };
    let of_protocol = |protocol| {
        rule(peer.clone(), Some(render::selector(&dns.selector)), protocol, Some(dns.port))
    };
    [Protocol::Tcp, Protocol::Udp].map(of_protocol).into()
}

//! Builds policies that no proposal leads to: they allow nothing, or only what each pod needs.

use std::sync::Arc;

use k8s_openapi::api::networking::v1::NetworkPolicySpec;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta};
use netenf_api::{
    Backend, Direction, IstioPolicySpec, Mode, TargetRef, WorkloadNetworkPolicy,
    WorkloadNetworkPolicyProposalSpec,
};
use netenf_learn::Workload;
use netenf_learn::name::policy_name;
use netenf_proposals::lifecycle::{Resource, ResourceKey};
use netenf_proposals::render;

mod infrastructure;

pub(crate) use infrastructure::Infrastructure;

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

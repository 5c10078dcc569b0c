//! Decides when a pod that waits for its policies may be scheduled.

use std::collections::BTreeSet;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use netenf_api::metadata::WAIT_FOR_ANNOTATION;
use netenf_api::{ConditionType, Direction, Mode, WorkloadNetworkPolicy};
use netenf_objects::translation;
use netenf_policy::Labels;
use netenf_proposals::backend::Body;
use netenf_proposals::lifecycle::Resource;

/// Whether the policies that a pod waits for exist and are in force. `policies` are those of its
/// namespace.
///
/// It waits for those that its annotation names. Without one it waits for all that select it, among
/// which there must be one for each direction.
pub fn may_schedule<'a>(
    pod: &ObjectMeta,
    policies: impl Iterator<Item = &'a WorkloadNetworkPolicy>,
) -> bool {
    if let Some(names) = pod.annotations.as_ref().and_then(|all| all.get(WAIT_FOR_ANNOTATION)) {
        let ready = policies.filter(|policy| is_in_force(policy));
        let ready: BTreeSet<&str> =
            ready.filter_map(|policy| policy.metadata.name.as_deref()).collect();
        return names.split(',').all(|name| ready.contains(name.trim()));
    }
    let labels: Labels = pod.labels.clone().into_iter().flatten().collect();
    let selects = |policy: &&WorkloadNetworkPolicy| {
        let selector = match Body::of_policy(&policy.spec) {
            Some(Body::NetworkPolicy(spec, _)) => spec.pod_selector.as_ref(),
            Some(Body::AuthorizationPolicy(_)) | None => None,
        };
        selector.is_some_and(|selector| translation::selector(selector).0.matches(&labels))
    };
    let own: Vec<&WorkloadNetworkPolicy> = policies.filter(selects).collect();
    let has = |direction| {
        own.iter().any(|it| Resource::from((*it).clone()).direction() == Some(direction))
    };
    has(Direction::Ingress)
        && has(Direction::Egress)
        && own.iter().all(|policy| is_in_force(policy))
}

/// Whether the current spec acts as its mode says.
fn is_in_force(policy: &WorkloadNetworkPolicy) -> bool {
    let Some(status) = &policy.status else { return false };
    let has = |type_: ConditionType, value: &str| {
        status.conditions.iter().any(|it| it.type_ == type_.as_str() && it.status == value)
    };
    status.observed_generation >= policy.metadata.generation
        && has(ConditionType::Ready, "True")
        && !policy.waits_for_nodes()
        && (policy.mode_in_force() == Mode::Monitor || !has(ConditionType::Enforced, "False"))
}

#[cfg(test)]
mod tests;

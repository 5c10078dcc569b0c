//! Reconciles acknowledgements that users write as annotations.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_api::{ConditionReason, WorkloadNetworkPolicy, metadata};

use crate::policy::describe_refusal;
use crate::{AcknowledgementExport, ManagedObject, Step};
use netenf_proposals::lifecycle::{
    RefusalReason, RejectedAcknowledgement, Resource, consume_acknowledgements,
};

/// Moves acknowledgements from annotations to the status, exports them, and removes the
/// annotations.
///
/// Annotations that match no violation are removed too, so that they cannot acknowledge a later
/// one. If an earlier plan stored the acknowledgement but could not remove the annotation, it is
/// only removed: the export is not repeated.
pub fn reconcile_acknowledgements(policy: &WorkloadNetworkPolicy, now: &Time) -> Vec<Step> {
    if policy.metadata.deletion_timestamp.is_some() {
        return Vec::new();
    }
    let consumed = consume_acknowledgements(policy, None, now);
    if consumed.policy.metadata.annotations == policy.metadata.annotations {
        return Vec::new();
    }
    let mut steps = Vec::new();
    let mut cleaned = consumed.policy;
    if !consumed.acknowledged.is_empty() {
        steps.push(Step::ReplaceStatus(Resource::from(cleaned.clone())));
        steps.push(Step::ExportAcknowledgements(AcknowledgementExport {
            policy: crate::policy::policy_key(policy),
            backend: policy.spec.backend,
            acknowledged: consumed.acknowledged,
        }));
        // It has the version that writing the status returns.
        cleaned.metadata.resource_version = None;
    }
    steps.push(Step::Replace(ManagedObject::CustomResource(Resource::from(cleaned))));
    let rejected = consumed.rejected.into_iter().filter(|one| !is_repeated(policy, one));
    steps.extend(rejected.map(|one| {
        let about = crate::policy::policy_key(policy);
        let message = describe_refusal(&one.refusal);
        Step::event(about, ConditionReason::AcknowledgementRejected, &message)
    }));
    steps
}

/// Whether the annotation was already stored as an acknowledgement.
fn is_repeated(policy: &WorkloadNetworkPolicy, rejected: &RejectedAcknowledgement) -> bool {
    let RefusalReason::AlreadyAcknowledged { id } = &*rejected.refusal.reason else { return false };
    let annotations = policy.metadata.annotations.as_ref();
    let reason =
        annotations.and_then(|all| all.get(&metadata::acknowledge_annotation(&rejected.id)));
    let mut known = policy.status.iter().flat_map(|status| &status.acknowledged_violations);
    known.any(|one| one.violation.id == *id && Some(&one.reason) == reason)
}

#[cfg(test)]
mod tests;

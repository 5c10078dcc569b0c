//! Rules that no longer fit the cluster: those for the API server follow it, and the others are
//! reported.

use std::net::IpAddr;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use netenf_api::{ConditionReason, ConditionType, WorkloadNetworkPolicy};
use netenf_learn::PeerType;
use netenf_proposals::lifecycle::{ApiServerChange, Resource, follow_api_server};

use crate::condition::{ConditionStatus, ConditionUpdate};
use crate::{ManagedObject, Step};

/// How many findings the condition lists.
const MAX_LISTED: usize = 5;

/// The next write that moves the policy's rules for the API server to its current `addresses`.
pub fn reconcile_api_server(policy: &WorkloadNetworkPolicy, addresses: &[IpAddr]) -> Vec<Step> {
    let mut evidence = policy.status.iter().flat_map(|status| &status.rules);
    let has_rule = evidence.any(|rule| PeerType::from(&rule.peer.kind) == PeerType::ApiServer);
    if !has_rule || policy.metadata.deletion_timestamp.is_some() {
        return Vec::new();
    }
    let object = Resource::from(policy.clone());
    match follow_api_server(&object, addresses) {
        None => Vec::new(),
        Some(ApiServerChange::Status(changed)) => vec![Step::ReplaceStatus(changed)],
        Some(ApiServerChange::Spec(changed, message)) => vec![
            Step::Replace(ManagedObject::CustomResource(changed)),
            Step::event(object.key(), ConditionReason::ApiServerMoved, &message),
        ],
    }
}

/// The condition `Stale`, which a policy has only while it is true.
pub(super) fn condition(findings: &[String]) -> Option<ConditionUpdate> {
    let listed = findings[..findings.len().min(MAX_LISTED)].join("; ");
    let more = if findings.len() > MAX_LISTED { "; and more" } else { "" };
    (!findings.is_empty()).then(|| ConditionUpdate {
        type_: ConditionType::Stale,
        status: ConditionStatus::True,
        reason: ConditionReason::StaleRules,
        message: format!("{listed}{more}. Correct the rules in the spec"),
    })
}

pub(super) fn is_stale(condition: &Condition) -> bool {
    condition.type_ == ConditionType::Stale.as_str()
}

#[cfg(test)]
mod tests;

//! What protect mode would deny of the observed connections: the condition `WouldDeny`, and a warning
//! when a policy protects nevertheless. Protect mode is set with kubectl too, without the preflight of
//! the command line.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use netenf_api::{
    ConditionReason, ConditionType, WorkloadNetworkPolicy, WorkloadNetworkPolicyProposal,
    WorkloadNetworkPolicyStatus,
};
use netenf_proposals::backend::Body;
use netenf_proposals::lifecycle::ResourceKey;

use crate::Step;
use crate::condition::{ConditionStatus, ConditionUpdate};

const UNCOVERED: &str = "the connections in status.uncovered; add rules for those that are needed, and keep the others blocked with ack";

const GAPS: &str = ", but flows were missed; see status.gaps";

/// The condition of a policy in monitor mode. `missed_pods` describes pods that its selectors miss.
pub(super) fn of_protecting(
    policy: &WorkloadNetworkPolicy,
    missed_pods: &[String],
) -> ConditionUpdate {
    let (spec, nothing) = (&policy.spec, WorkloadNetworkPolicyStatus::default());
    let status = policy.status.as_ref().unwrap_or(&nothing);
    let (status, reason, message) = if status.active_violation_count > 0 {
        let message =
            "it would deny the connections in status.violations; allow or acknowledge them";
        (ConditionStatus::True, ConditionReason::ActiveViolations, message.to_owned())
    } else if status.uncovered.iter().any(|item| !item.accepted) {
        let message = format!("it would deny {UNCOVERED}");
        (ConditionStatus::True, ConditionReason::UncoveredPeers, message)
    } else if !Body::of_policy(spec).is_some_and(Body::has_rules) {
        let message = "it has no rule and would deny every connection; learn longer or add rules";
        (ConditionStatus::True, ConditionReason::NoRules, message.to_owned())
    } else if !missed_pods.is_empty() {
        let message = format!("{}; correct the selectors in the spec", missed_pods.join(", "));
        (ConditionStatus::True, ConditionReason::MissedPods, message)
    } else if let Some(since) = observed_since(status) {
        let gaps = if status.gaps.is_empty() { "" } else { GAPS };
        let message = format!("it would deny nothing that was observed since {}{gaps}", since.0);
        (ConditionStatus::False, ConditionReason::NothingDenied, message)
    } else {
        let message = "no connection of the workload was observed".to_owned();
        (ConditionStatus::Unknown, ConditionReason::NothingObserved, message)
    };
    ConditionUpdate { type_: ConditionType::WouldDeny, status, reason, message }
}

/// Since when connections of the workload are observed. A policy that got no status from a proposal
/// only knows that from its violations.
fn observed_since(status: &WorkloadNetworkPolicyStatus) -> Option<&Time> {
    let acknowledged = status.acknowledged_violations.iter();
    let first_violation = acknowledged.map(|entry| &entry.violation.first_seen).min();
    status.learned_since.as_ref().or(first_violation)
}

/// The condition of a policy in monitor mode whose extended rules cannot be enforced.
pub(super) const fn of_obstacle(message: String) -> ConditionUpdate {
    let (status, reason) = (ConditionStatus::True, ConditionReason::Unenforceable);
    ConditionUpdate { type_: ConditionType::WouldDeny, status, reason, message }
}

/// Whether it is the condition `WouldDeny`, which only policies in monitor mode have.
pub(super) fn is_effect(condition: &Condition) -> bool {
    condition.type_ == ConditionType::WouldDeny.as_str()
}

/// A warning about a policy that protects now, if its stored condition was true.
pub(super) fn warn(known: &[Condition], about: ResourceKey) -> Option<Step> {
    let stored = known.iter().find(|one| is_effect(one) && one.status == "True")?;
    // Without undecided connections, a policy without rules closes its direction on purpose.
    if stored.reason == ConditionReason::NoRules.as_str() {
        return None;
    }
    let message =
        format!("before it protected, the policy had the condition WouldDeny: {}", stored.message);
    Some(warning(about, &message))
}

/// A warning about a proposal that is promoted to protect mode at once.
pub(super) fn warn_about_uncovered(
    proposal: &WorkloadNetworkPolicyProposal,
    about: ResourceKey,
) -> Option<Step> {
    let uncovered = proposal.status.iter().flat_map(|status| &status.uncovered);
    let is_open = uncovered.into_iter().any(|item| !item.accepted);
    is_open.then(|| warning(about, &format!("the policy denies {UNCOVERED}")))
}

fn warning(about: ResourceKey, message: &str) -> Step {
    Step::event(about, ConditionReason::DeniesObserved, message)
}

#[cfg(test)]
mod tests;

//! Reconciles a proposal: promotes it when a user sets the label.

use jiff::SignedDuration;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use netenf_api::{
    ConditionReason, ConditionType, Mode, UncoveredReason, WorkloadNetworkPolicy,
    WorkloadNetworkPolicyProposal, metadata,
};

use crate::condition::{self, ConditionStatus, ConditionUpdate};
use crate::policy::describe_refusal;
use crate::{ManagedObject, Step, effect};
use netenf_objects::istio::DryRunSupport;
use netenf_proposals::lifecycle::{DenyAll, RefusalReason, Resource, is_leftover, promote};
use netenf_proposals::merge::merge_leftover_proposal;
use netenf_proposals::native_policy::native_policy;

/// The longest time that a demotion may take between the creation of the proposal and the deletion
/// of the policy.
const DEMOTION_TIMEOUT: SignedDuration = SignedDuration::from_mins(10);

/// Everything that the decision about a proposal needs.
#[derive(Debug, Clone, Copy)]
pub struct ProposalState<'a> {
    /// The proposal, as it was read.
    pub proposal: &'a WorkloadNetworkPolicyProposal,
    /// The policy of its namespace and name.
    pub policy: Option<&'a WorkloadNetworkPolicy>,
    /// The API server's message if it refused the new policy. Conflicts do not count.
    pub refusal: Option<&'a str>,
    /// The time.
    pub now: &'a Time,
}

/// The steps that promote a proposal: create the policy, store the evidence in its status, delete
/// the proposal.
///
/// If the proposal changed in between, what it learned is merged into the policy first. If it
/// cannot be promoted, a condition says why, and learning continues.
pub fn reconcile_proposal(state: &ProposalState<'_>) -> Vec<Step> {
    let own = &state.proposal.metadata;
    let is_policy_terminating =
        state.policy.is_some_and(|one| one.metadata.deletion_timestamp.is_some());
    // Objects that are being deleted are reconciled again afterwards.
    if own.deletion_timestamp.is_some() || is_policy_terminating {
        return Vec::new();
    }
    if let Some(policy) = state.policy.filter(|policy| state.is_leftover_of(policy)) {
        return finish(state.proposal, policy);
    }
    let Some(label) = own.labels.as_ref().and_then(|labels| labels.get(metadata::PROMOTE_LABEL))
    else {
        return state.status_steps(&[]);
    };
    match label.parse::<Mode>() {
        Ok(mode) => state.promote(mode),
        Err(unknown) => {
            let message = format!("the label {} is invalid: {unknown}", metadata::PROMOTE_LABEL);
            state.refuse(ConditionReason::InvalidMode, message)
        }
    }
}

/// Deletes a promoted proposal after merging what it learned into the policy.
fn finish(left: &WorkloadNetworkPolicyProposal, policy: &WorkloadNetworkPolicy) -> Vec<Step> {
    let merged = merge_leftover_proposal(policy, left);
    let late = late(&merged) > late(policy);
    let mut steps = Vec::new();
    if merged != *policy {
        steps.push(Step::ReplaceStatus(Resource::from(merged)));
    }
    steps.push(Step::Delete(ManagedObject::CustomResource(Resource::from(left.clone()))));
    if late {
        let message = "rules learned during the promotion are listed as Late in status.uncovered; allow those that \
                       you need";
        steps.push(Step::event(
            crate::policy::policy_key(policy),
            ConditionReason::LearnedLate,
            message,
        ));
    }
    steps
}

fn late(policy: &WorkloadNetworkPolicy) -> usize {
    let items = policy.status.iter().flat_map(|status| &status.uncovered);
    items.filter(|item| item.reason == UncoveredReason::Late).count()
}

/// Creates the policy and deletes the proposal.
fn promotion(
    proposal: &WorkloadNetworkPolicyProposal,
    policy: WorkloadNetworkPolicy,
    mode: Mode,
) -> Vec<Step> {
    let key = crate::policy::policy_key(&policy);
    let has_status = policy.status.is_some();
    let policy = Resource::from(policy);
    let mut steps = vec![Step::Create(ManagedObject::CustomResource(policy.clone()))];
    steps.extend(has_status.then_some(Step::ReplaceStatus(policy)));
    steps.push(Step::Delete(ManagedObject::CustomResource(Resource::from(proposal.clone()))));
    let message = format!("promoted from the proposal of this name to {mode} mode");
    steps.push(Step::event(key.clone(), ConditionReason::Promoted, &message));
    if mode == Mode::Protect {
        steps.extend(effect::warn_about_uncovered(proposal, key));
    }
    steps
}

// === impl ProposalState ===

impl ProposalState<'_> {
    /// Whether the proposal remained after its promotion to `policy`.
    ///
    /// A proposal that is younger than the policy does not count for a while: it may come from a
    /// demotion, whose next step deletes the policy.
    fn is_leftover_of(&self, policy: &WorkloadNetworkPolicy) -> bool {
        let created = |time: &Option<Time>| time.as_ref().map(|time| time.0);
        let own = created(&self.proposal.metadata.creation_timestamp);
        let is_young =
            own.zip(created(&policy.metadata.creation_timestamp)).is_some_and(|(own, other)| {
                own > other && self.now.0.duration_since(own) < DEMOTION_TIMEOUT
            });
        is_leftover(self.proposal, policy) && !is_young
    }

    fn promote(&self, mode: Mode) -> Vec<Step> {
        let promoted = promote(self.proposal, mode, self.policy, DenyAll::Refuse);
        let policy = match promoted {
            Ok(policy) => policy,
            Err(refusal) => {
                return self.refuse(reason(&refusal.reason), describe_refusal(&refusal));
            }
        };
        // A selector that Istio cannot express is found only when the native policy is rendered.
        if let Err(refusal) = native_policy(&policy, DryRunSupport::Unknown) {
            return self.refuse(ConditionReason::InvalidSpec, describe_refusal(&refusal));
        }
        // Report a refusal before trying again, because a plan ends at the step that is refused.
        let report = self.refusal.map(|error| {
            let message =
                format!("the API server refused the policy: {error}; the agent tries again");
            self.refuse(ConditionReason::Refused, message)
        });
        report
            .filter(|steps| !steps.is_empty())
            .unwrap_or_else(|| promotion(self.proposal, policy, mode))
    }

    fn refuse(&self, reason: ConditionReason, message: String) -> Vec<Step> {
        let (type_, status) = (ConditionType::Promoted, ConditionStatus::False);
        self.status_steps(&[ConditionUpdate { type_, status, reason, message }])
    }

    /// Sets the condition `Promoted` to the one in `updates`, or removes it if there is none. Also
    /// removes `Ready`, which proposals only have while they cannot be read.
    fn status_steps(&self, updates: &[ConditionUpdate]) -> Vec<Step> {
        let mut proposal = self.proposal.clone();
        let known = proposal.status.as_ref().map_or(Vec::new(), |one| one.conditions.clone());
        let is_outdated = |one: &Condition| {
            one.type_ == ConditionType::Ready.as_str()
                || (updates.is_empty() && one.type_ == ConditionType::Promoted.as_str())
        };
        let others: Vec<Condition> =
            known.iter().filter(|one| !is_outdated(one)).cloned().collect();
        let conditions = condition::set(&others, updates, proposal.metadata.generation, self.now);
        if conditions == known {
            return Vec::new();
        }
        proposal.status.get_or_insert_default().conditions = conditions;
        let proposal = Resource::from(proposal);
        let events = condition::events(&known, updates, &proposal.key());
        [vec![Step::ReplaceStatus(proposal)], events].concat()
    }
}

/// The condition's reason for a refusal.
fn reason(refusal: &RefusalReason) -> ConditionReason {
    match refusal {
        RefusalReason::PolicyExists | RefusalReason::AlreadyPromoted => {
            ConditionReason::AlreadyExists
        }
        RefusalReason::NoRules => ConditionReason::NoRules,
        _ => ConditionReason::InvalidSpec,
    }
}

#[cfg(test)]
mod tests;

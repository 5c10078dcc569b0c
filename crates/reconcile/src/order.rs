//! The order in which the reconcilers work on the proposal and the policy of one name.

use std::borrow::Cow;
use std::net::IpAddr;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, Time};
use netenf_api::metadata::DECISIONS_ANNOTATION;
use netenf_api::{
    Direction, Mode, Violation, WorkloadNetworkPolicy, WorkloadNetworkPolicyProposal,
};
use netenf_proposals::boundary;
use netenf_proposals::lifecycle::Resource;

use crate::Step;
use crate::acknowledgement::reconcile_acknowledgements;
use crate::decisions::reconcile_decisions;
use crate::hook_copy::reconcile_hook_copy;
use crate::proposal::{ProposalState, reconcile_proposal};
use crate::resolved_violation::{has_violations, is_before_own_rule};
use crate::revert::{end_of_overlap, reconcile_revert};
use crate::stale::reconcile_api_server;

/// The objects with one name, as they were read.
#[derive(Debug, Clone, Copy)]
pub struct NamedObjects<'a> {
    /// The proposal.
    pub proposal: Option<&'a WorkloadNetworkPolicyProposal>,
    /// The policy.
    pub policy: Option<&'a WorkloadNetworkPolicy>,
    /// Why the API server refused the last write for this name.
    pub refusal: Option<&'a str>,
    /// Whether it refused what was learned.
    pub is_learning_refused: bool,
    /// The addresses of the API server.
    pub api_server: &'a [IpAddr],
    /// The current time.
    pub now: &'a Time,
}

/// What the agent knows besides these objects.
pub trait Surroundings {
    /// What the caller keeps of learned changes until their steps are executed.
    type Draft;

    /// The mode in force of another policy of the namespace.
    fn mode_of(&self, name: &str) -> Option<Mode>;

    /// Another policy of the namespace.
    fn policy(&self, name: &str) -> Option<WorkloadNetworkPolicy>;

    /// Whether the namespace has the NetworkPolicy of an application, which `derive` writes.
    fn has_application_policy(&self) -> bool {
        false
    }

    /// The steps that write what was learned; `None` if nothing has to be written now.
    fn plan_learned(&mut self) -> Option<(Vec<Step>, Self::Draft)>;

    /// The proposal with the counts that are not written yet, which a promotion copies.
    fn with_waiting_counts<'a>(
        &self,
        proposal: &'a WorkloadNetworkPolicyProposal,
    ) -> Cow<'a, WorkloadNetworkPolicyProposal>;

    /// Whether a promotion has to wait for learned rules. The name is then reconciled again.
    fn awaits_learning(&mut self) -> bool;

    /// The steps for the native policy and the conditions.
    fn plan_enforcement(&self, policy: &WorkloadNetworkPolicy, refusal: Option<&str>) -> Vec<Step>;

    /// The steps that remove the violations which the policy allows now.
    fn clear_violations(self, policy: &WorkloadNetworkPolicy) -> Vec<Step>;
}

/// The steps of the first reconciler that has some: time limits and decisions, learned changes, the
/// requests of a person with the native policy, and the removal of violations.
pub fn next_steps<S: Surroundings>(
    objects: NamedObjects<'_>,
    mut surroundings: S,
) -> (Vec<Step>, Option<S::Draft>) {
    // Decisions come before learning, because they belong to the spec that was written with them.
    let steps = plan_annotated(objects, &surroundings);
    if !steps.is_empty() {
        return (steps, None);
    }

    if !objects.is_learning_refused
        && let Some((steps, draft)) = surroundings.plan_learned()
    {
        return (steps, Some(draft));
    }

    let steps = plan_requested(objects, &mut surroundings);
    if !steps.is_empty() {
        return (steps, None);
    }

    // Learned changes that the API server refuses must not block the requests.
    if objects.is_learning_refused
        && let Some((steps, draft)) = surroundings.plan_learned()
    {
        return (steps, Some(draft));
    }

    let violated = objects.policy.filter(|policy| has_violations(policy));
    (violated.map_or_default(|policy| surroundings.clear_violations(policy)), None)
}

/// Plans what annotations ask for.
fn plan_annotated(objects: NamedObjects<'_>, surroundings: &impl Surroundings) -> Vec<Step> {
    let NamedObjects { proposal, policy, refusal, now, .. } = objects;
    let mode_of = |name: &str| surroundings.mode_of(name);
    if let Some(step) = policy.and_then(|policy| reconcile_hook_copy(policy, mode_of)) {
        return vec![step];
    }

    let mut steps = policy.map_or_default(|policy| {
        let start_of_blocking =
            || if has_boundary(surroundings) { end_of_overlap(policy, now) } else { now.0 };
        // The rule for a drop of a boundary or a default-deny is in another policy.
        let is_before_rule = |violation: &Violation| {
            is_before_own_rule(policy, |name| surroundings.policy(name), violation)
        };
        reconcile_revert(policy, now, start_of_blocking, is_before_rule)
    });
    if steps.is_empty() {
        let proposal = proposal.filter(|proposal| has_decisions(&proposal.metadata));
        let policy = policy.filter(|policy| has_decisions(&policy.metadata));
        let decided =
            proposal.cloned().map(Resource::from).or_else(|| Some(policy?.clone().into()));
        let Some(decided) = decided else { return Vec::new() };
        steps = reconcile_decisions(&decided, refusal);
    }

    // Blocking must end even if the API server refuses the steps after these.
    let monitoring = policy.filter(|policy| policy.mode_in_force() == Mode::Monitor);
    let enforcement = monitoring.map(|policy| surroundings.plan_enforcement(policy, None));
    let mut all = enforcement.unwrap_or_default();
    all.retain(|step| matches!(step, Step::Delete(_) | Step::Replace(_)));
    all.extend(steps);
    all
}

/// Plans a promotion, acknowledgements, the native policy and the status.
fn plan_requested(objects: NamedObjects<'_>, surroundings: &mut impl Surroundings) -> Vec<Step> {
    let NamedObjects { proposal, policy, refusal, api_server, now, .. } = objects;

    // A promotion copies the proposal's status, so what was learned is written first. The label
    // itself makes that write fail if it is set between the writes of spec and status.
    if let Some(proposal) = proposal {
        let proposal = &surroundings.with_waiting_counts(proposal);
        let steps = reconcile_proposal(&ProposalState { proposal, policy, refusal, now });
        if !steps.is_empty() && !surroundings.awaits_learning() {
            return steps;
        }
    }

    let Some(policy) = policy else { return Vec::new() };
    let steps = reconcile_acknowledgements(policy, now);
    if !steps.is_empty() {
        return steps;
    }

    // A refused change of the spec must not keep the native policy and the status from theirs.
    let moves = reconcile_api_server(policy, api_server);
    if !moves.is_empty() && refusal.is_none() {
        return moves;
    }
    let steps = surroundings.plan_enforcement(policy, refusal);
    if steps.is_empty() { moves } else { steps }
}

/// A boundary of either direction counts, so that all policies of one trial end together.
fn has_boundary(surroundings: &impl Surroundings) -> bool {
    let protects =
        |direction| surroundings.mode_of(boundary::name(direction)) == Some(Mode::Protect);
    protects(Direction::Ingress)
        || protects(Direction::Egress)
        || surroundings.has_application_policy()
}

fn has_decisions(metadata: &ObjectMeta) -> bool {
    metadata.annotations.as_ref().is_some_and(|all| all.contains_key(DECISIONS_ANNOTATION))
}

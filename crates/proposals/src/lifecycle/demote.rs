//! Demotes a policy from protect to monitor, or to a proposal that learns again.

use netenf_api::{
    AcknowledgedViolation, Mode, PeerRef, Provenance, RuleEvidence, UncoveredPeer, UncoveredReason,
    Violation, WorkloadNetworkPolicy, WorkloadNetworkPolicyProposal,
    WorkloadNetworkPolicyProposalStatus, WorkloadNetworkPolicyStatus,
};
use netenf_learn::PeerType;

use super::peer::{has_pods, is_same_peer, violation_peer};
use super::promote::{DenyAll, carried_metadata, set_mode};
use super::refusal::{Refusal, RefusalReason};
use super::resource::{Resource, ResourceKey};
use crate::condition;

/// What a policy is demoted to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DemotionTarget {
    /// A policy that reports and blocks nothing.
    Monitor,
    /// A proposal that learns again.
    Proposal,
}

/// The result of a demotion.
#[derive(Debug, Clone, PartialEq)]
pub enum Demoted {
    /// A policy in monitor.
    Policy(WorkloadNetworkPolicy),
    /// A proposal; the caller deletes the policy after it has written the proposal.
    Proposal(WorkloadNetworkPolicyProposal),
}

/// Demotes `policy` to `target`; `existing` is the proposal with the same name, if there is one.
///
/// A new proposal keeps the evidence. Active violations become uncovered items, and acknowledged
/// ones become refused rules, so that learning does not allow what a person left denied.
pub fn demote(
    policy: &WorkloadNetworkPolicy,
    target: DemotionTarget,
    existing: Option<&WorkloadNetworkPolicyProposal>,
) -> Result<Demoted, Refusal> {
    let key = || Resource::from(policy.clone()).key();
    match (target, policy.spec.mode) {
        (DemotionTarget::Monitor, Mode::Monitor) => {
            let reason = RefusalReason::AlreadyInMode { mode: Mode::Monitor };
            Err(Refusal::new("demote", key(), reason))
        }
        (DemotionTarget::Monitor, Mode::Protect) => {
            set_mode(policy, Mode::Monitor, DenyAll::Accept).map(Demoted::Policy)
        }
        (DemotionTarget::Proposal, Mode::Monitor | Mode::Protect) => {
            to_proposal(policy, existing, key).map(Demoted::Proposal)
        }
    }
}

fn to_proposal(
    policy: &WorkloadNetworkPolicy,
    existing: Option<&WorkloadNetworkPolicyProposal>,
    key: impl Fn() -> ResourceKey,
) -> Result<WorkloadNetworkPolicyProposal, Refusal> {
    let spec = policy.spec.to_proposal_spec();
    if existing.is_some_and(|proposal| proposal.spec != spec) {
        return Err(Refusal::new("demote", key(), RefusalReason::ProposalExists));
    }
    Ok(WorkloadNetworkPolicyProposal {
        metadata: carried_metadata(&policy.metadata),
        spec,
        status: policy.status.as_ref().map(status),
    })
}

fn status(status: &WorkloadNetworkPolicyStatus) -> WorkloadNetworkPolicyProposalStatus {
    let mut proposal = WorkloadNetworkPolicyProposalStatus {
        conditions: condition::transferable(&status.conditions),
        selector: status.selector.clone(),
        rules: status.rules.clone(),
        uncovered: status.uncovered.clone(),
        learned_since: status.learned_since.clone(),
        learned_until: status.learned_until.clone(),
        last_new_rule: status.last_new_rule.clone(),
        gaps: status.gaps.clone(),
        ..WorkloadNetworkPolicyProposalStatus::default()
    };
    for violation in &status.violations {
        add_uncovered(&mut proposal.uncovered, violation);
    }
    for acknowledged in &status.acknowledged_violations {
        add_refused(&mut proposal.rules, acknowledged);
    }
    proposal.update_counts();
    proposal
}

/// Adds an active violation to the uncovered items.
fn add_uncovered(uncovered: &mut Vec<UncoveredPeer>, violation: &Violation) {
    let peer = violation_peer(violation);
    let is_known = uncovered.iter().any(|entry| {
        is_same_peer(&entry.peer, peer)
            && entry.port == violation.dst_port
            && entry.protocol == violation.protocol
    });
    if is_known {
        return;
    }
    uncovered.push(UncoveredPeer {
        id: violation.id.clone(),
        peer: peer.clone(),
        port: violation.dst_port,
        selector: None,
        extended_peer: None,
        protocol: violation.protocol,
        reason: reason(peer),
        count: violation.count,
        first_seen: Some(violation.first_seen.clone()),
        last_seen: Some(violation.last_seen.clone()),
        notes: vec!["a violation of the policy until it was demoted".to_owned()],
        accepted: false,
    });
}

/// Adds an acknowledged violation to the refused rules.
fn add_refused(rules: &mut Vec<RuleEvidence>, acknowledged: &AcknowledgedViolation) {
    let violation = &acknowledged.violation;
    let peer = violation_peer(violation);
    let is_known = rules.iter().any(|rule| {
        is_same_peer(&rule.peer, peer)
            && rule.port == violation.dst_port
            && rule.end_port.is_none()
            && rule.protocol == violation.protocol
    });
    if is_known {
        return;
    }
    let note = match acknowledged.reason.as_str() {
        "" => "acknowledged as a violation".to_owned(),
        reason => format!("acknowledged as a violation: {reason}"),
    };
    rules.push(RuleEvidence {
        count: violation.count,
        first_seen: Some(violation.first_seen.clone()),
        last_seen: Some(violation.last_seen.clone()),
        refused: true,
        notes: vec![note],
        ..RuleEvidence::new(
            peer.clone(),
            violation.dst_port,
            violation.protocol,
            Provenance::Observed,
        )
    });
}

fn reason(peer: &PeerRef) -> UncoveredReason {
    match PeerType::from(&peer.kind) {
        PeerType::Node if peer.namespace.is_some() => UncoveredReason::HostNetwork,
        PeerType::Node => UncoveredReason::Node,
        PeerType::NodePort => UncoveredReason::NodePort,
        PeerType::Unmanaged => UncoveredReason::Unmanaged,
        PeerType::ApiServer => UncoveredReason::ApiServer,
        PeerType::Dns => UncoveredReason::Dns,
        PeerType::Entity => UncoveredReason::NoSelector,
        // A rule can name it, but it was seen after the rules were reviewed.
        _ if has_pods(peer) || peer.identity.is_some() => UncoveredReason::Late,
        _ if peer.address.is_some() => UncoveredReason::External,
        _ => UncoveredReason::NoAddress,
    }
}

#[cfg(test)]
mod tests;

//! Renders what was learned as `WorkloadNetworkPolicyProposals`. The output is sorted, so equal
//! proposals give equal objects.
//!
//! **Nothing is widened silently.** A rule names one peer, which is pods of one namespace, one
//! address block or one identity, and at least one port with its protocol. An empty selector, an
//! empty peer and port 0 are never rendered. Traffic that a rule cannot express is listed as
//! uncovered, with the reason.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta};
use netenf_api::{
    ExampleConnection, PeerRef, Protocol, Provenance, RuleEvidence, Suggestion, TargetRef,
    UncoveredPeer, UncoveredReason, WorkloadNetworkPolicyProposal,
    WorkloadNetworkPolicyProposalSpec, WorkloadNetworkPolicyProposalStatus,
};
use netenf_learn as learn;
use netenf_learn::proposal::{self as model, RulePeer};
use netenf_policy::ExtendedTarget;

use crate::backend;
use crate::condition;
pub use crate::convert::{
    direction, learned_direction, learned_peer, peer, port_protocol, protocol, selector,
};
use crate::gap;
use netenf_objects::time::api_time;

mod name_pattern;
mod node_port;

pub(crate) use name_pattern::suggest_patterns;
pub(crate) use node_port::fold_forwarded;

/// The most services and the most notes of an evidence entry. A recording may contain any number,
/// and an object with many entries must stay below the size limits of the API server and the folder
/// store.
pub(crate) const MAX_SERVICES_AND_NOTES: usize = 16;

/// Renders a proposal; `last` is the time of the newest observation.
pub fn proposal(
    proposal: &model::Proposal,
    last: Option<learn::Timestamp>,
) -> WorkloadNetworkPolicyProposal {
    WorkloadNetworkPolicyProposal {
        metadata: ObjectMeta {
            name: Some(learn::name::policy_name(&proposal.subject, proposal.direction)),
            namespace: Some(proposal.subject.namespace.to_string()),
            ..ObjectMeta::default()
        },
        spec: spec(proposal),
        status: Some(status(proposal, last)),
    }
}

fn spec(proposal: &model::Proposal) -> WorkloadNetworkPolicyProposalSpec {
    let mut spec = backend::render_spec(proposal);
    spec.target_ref = Some(target_ref(&proposal.subject));
    spec.direction = Some(direction(proposal.direction));
    spec
}

/// The text that identifies the workload and direction in the ids of items. It contains the `Debug`
/// text of the direction, so renaming its variants would change stored ids.
pub(crate) fn identity(fresh: &model::Proposal) -> String {
    let subject = &fresh.subject;
    format!("{}/{}/{} {:?}", subject.namespace, subject.kind, subject.name, fresh.direction)
}

/// The reference to a workload in a spec.
pub(crate) fn target_ref(subject: &learn::Workload) -> TargetRef {
    TargetRef::new(&subject.kind, &subject.name)
}

fn status(
    proposal: &model::Proposal,
    last: Option<learn::Timestamp>,
) -> WorkloadNetworkPolicyProposalStatus {
    let mut status = WorkloadNetworkPolicyProposalStatus {
        selector: Some(selector(&proposal.selector.selector)),
        rules: proposal.evidence.iter().map(evidence).collect(),
        uncovered: uncovered(proposal),
        suggestions: suggestions(proposal),
        learned_since: proposal.learned_since.and_then(api_time),
        last_new_rule: proposal.last_new_rule.and_then(api_time),
        gaps: gap::update(Vec::new(), proposal),
        ..WorkloadNetworkPolicyProposalStatus::default()
    };
    status.rules.sort_by_cached_key(evidence_key);
    fold_forwarded(&mut status.uncovered);
    status.suggestions.extend(suggest_patterns(
        &identity(proposal),
        &status.rules,
        &status.uncovered,
    ));
    let is_inferred = proposal.selector.origin == learn::SelectorOrigin::Inferred;
    let selector = (status.selector.as_ref(), is_inferred);
    status.conditions =
        condition::from_learning(&status, proposal, selector, proposal.truncated.as_slice(), last);
    status.update_counts();
    status
}

/// Peer, first port, protocol and last port of an evidence entry, which identify it.
pub(crate) type EvidenceKey = (PeerRef, Option<u16>, Protocol, Option<u16>);

/// What identifies an evidence entry.
pub(crate) fn evidence_key(evidence: &RuleEvidence) -> EvidenceKey {
    (peer_key(&evidence.peer), evidence.port, evidence.protocol, evidence.end_port)
}

/// The fields that identify a peer. Its names, addresses and service are left out, since they may
/// be learned later.
pub(crate) fn peer_key(peer: &PeerRef) -> PeerRef {
    PeerRef { names: Vec::new(), addresses: Vec::new(), service: None, ..peer.clone() }
}

/// Whether both peers have the same [`peer_key`].
pub(crate) fn has_same_peer_key(one: &PeerRef, other: &PeerRef) -> bool {
    (&one.kind, &one.namespace, &one.name) == (&other.kind, &other.namespace, &other.name)
        && (&one.identity, &one.address) == (&other.identity, &other.address)
}

/// Converts evidence to the API's type.
pub(crate) fn evidence(evidence: &model::Evidence) -> RuleEvidence {
    let text = ToString::to_string;
    let provenance = match evidence.provenance {
        model::Provenance::Observed => Provenance::Observed,
        model::Provenance::Infrastructure => Provenance::Infrastructure,
        model::Provenance::Inferred => Provenance::Inferred,
    };
    let example = evidence.example.as_ref();
    RuleEvidence {
        selector: pod_selector(&evidence.rule),
        count: i64::try_from(evidence.count).unwrap_or(i64::MAX),
        first_seen: evidence.first.and_then(api_time),
        last_seen: evidence.last.and_then(api_time),
        services: evidence.services.iter().take(MAX_SERVICES_AND_NOTES).map(text).collect(),
        notes: evidence.notes.iter().take(MAX_SERVICES_AND_NOTES).map(text).collect(),
        example: example
            .map(|(source, to)| ExampleConnection { source: text(source), destination: text(to) }),
        ..RuleEvidence::new(
            peer(&evidence.peer),
            Some(evidence.port),
            protocol(evidence.protocol),
            provenance,
        )
    }
}

/// The selector of the pods of a rule.
fn pod_selector(rule: &RulePeer) -> Option<LabelSelector> {
    match rule {
        RulePeer::Pods { selector: pods, .. } => Some(selector(pods)),
        RulePeer::Extended(ExtendedTarget::RemotePods(remote)) => Some(selector(&remote.pods)),
        RulePeer::Block(_) | RulePeer::Account(_) | RulePeer::Extended(_) => None,
    }
}

/// Converts the traffic without a rule to the API's type.
pub(crate) fn uncovered(proposal: &model::Proposal) -> Vec<UncoveredPeer> {
    proposal.uncovered.iter().map(uncovered_peer).collect()
}

/// Converts the suggested port ranges to the API's type.
pub(crate) fn suggestions(proposal: &model::Proposal) -> Vec<Suggestion> {
    proposal.suggestions.iter().map(suggestion).collect()
}

fn uncovered_peer(uncovered: &model::Uncovered) -> UncoveredPeer {
    UncoveredPeer {
        id: uncovered.id.clone(),
        peer: peer(&uncovered.peer),
        selector: uncovered.rule.as_ref().and_then(pod_selector),
        extended_peer: match &uncovered.rule {
            Some(RulePeer::Extended(target)) => Some(backend::extended::render_peer(target)),
            Some(RulePeer::Pods { .. } | RulePeer::Block(_) | RulePeer::Account(_)) | None => None,
        },
        port: uncovered.port,
        protocol: uncovered.protocol.parse().unwrap_or(Protocol::Other),
        reason: reason(uncovered.reason),
        count: i64::try_from(uncovered.count).unwrap_or(i64::MAX),
        first_seen: uncovered.first.and_then(api_time),
        last_seen: uncovered.last.and_then(api_time),
        notes: uncovered.notes.iter().map(ToString::to_string).collect(),
        accepted: false,
    }
}

fn reason(reason: model::Reason) -> UncoveredReason {
    match reason {
        model::Reason::External => UncoveredReason::External,
        model::Reason::Node => UncoveredReason::Node,
        model::Reason::NodePort => UncoveredReason::NodePort,
        model::Reason::HostNetwork => UncoveredReason::HostNetwork,
        model::Reason::ApiServer => UncoveredReason::ApiServer,
        model::Reason::LinkLocal => UncoveredReason::LinkLocal,
        model::Reason::Unmanaged => UncoveredReason::Unmanaged,
        model::Reason::UnknownOwner => UncoveredReason::UnknownOwner,
        model::Reason::NoAddress => UncoveredReason::NoAddress,
        model::Reason::Ambiguous => UncoveredReason::Ambiguous,
        model::Reason::Unanswered => UncoveredReason::Unanswered,
        model::Reason::NoSelector => UncoveredReason::NoSelector,
        model::Reason::Truncated => UncoveredReason::Truncated,
        model::Reason::Protocol => UncoveredReason::Protocol,
    }
}

fn suggestion(suggestion: &model::Suggestion) -> Suggestion {
    let rendered = Suggestion {
        id: suggestion.id.clone(),
        peer: peer(&suggestion.peer),
        protocol: protocol(suggestion.protocol),
        port: Some(suggestion.port),
        end_port: Some(suggestion.end_port),
        port_count: i64::try_from(suggestion.ports).unwrap_or(i64::MAX),
        reason: String::new(),
    };
    Suggestion { reason: suggestion_reason(&rendered), ..rendered }
}

/// Why the range is suggested.
pub(crate) fn suggestion_reason(suggestion: &Suggestion) -> String {
    let reason = format!("suggested range from {} ports", suggestion.port_count);
    if condition::is_ephemeral(suggestion) {
        format!("{reason} that look random: the next start of the server has others")
    } else {
        reason
    }
}

#[cfg(test)]
mod tests;

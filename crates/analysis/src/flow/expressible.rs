//! Decides whether a rule could allow the connection of one observation.
//!
//! It applies the same rules as the learner (`peer_rule.rs` in `netenf_learn`), as far as one
//! observation allows.

use netenf_learn::classify::SkipReason;
use netenf_learn::proposal::{Peer, Reason};
use netenf_learn::{
    ClusterLookup as _, Config, Direction, ExternalPeers, PeerKind, PeerType, Workload,
    is_link_local,
};

use super::{EvaluatedFlow, FlowOutcome};
use netenf_objects::index::Index;

/// The port of DNS, which proposals always allow.
const DNS_PORT: u16 = 53;

/// The outcome on the reported side, or on the other one if that side does not learn it.
pub(super) fn outcome(index: &Index, config: &Config, flow: &EvaluatedFlow) -> FlowOutcome {
    let other = match flow.direction {
        Direction::Egress => Direction::Ingress,
        Direction::Ingress => Direction::Egress,
    };
    let (own, other) =
        (side(index, config, flow, flow.direction), side(index, config, flow, other));
    match (&own, &other) {
        (FlowOutcome::Learned, _)
        | (FlowOutcome::Uncovered(_), FlowOutcome::Skipped(_) | FlowOutcome::Uncovered(_)) => own,
        (_, FlowOutcome::Learned | FlowOutcome::Uncovered(_)) => other,
        _ => own,
    }
}

fn side(index: &Index, config: &Config, flow: &EvaluatedFlow, direction: Direction) -> FlowOutcome {
    let (subject, peer) = flow.subject_and_peer(direction);
    let (Some(namespace), Some(kind)) = (&subject.namespace, subject.kind.as_deref()) else {
        return FlowOutcome::Skipped(SkipReason::NotSubject);
    };
    if matches!(
        PeerType::from(&subject.kind),
        PeerType::Node | PeerType::Remote | PeerType::NetworkSet
    ) {
        return FlowOutcome::Skipped(SkipReason::NotSubject);
    }
    let name = subject.name.clone().unwrap_or_default();
    if !config.scope.covers(&Workload::new(namespace.clone(), kind, name)) {
        return FlowOutcome::Skipped(SkipReason::OutOfScope);
    }
    if config.backend.peers == PeerKind::Identity {
        return of_mesh(index, peer, direction);
    }
    if !config.subjects.cover(kind) {
        return FlowOutcome::Uncovered(Reason::UnknownOwner);
    }
    reason(index, config, peer, (direction, flow.port))
        .map_or(FlowOutcome::Learned, FlowOutcome::Uncovered)
}

/// Istio policies only apply to ingress, and name peers by their mesh identities.
fn of_mesh(index: &Index, peer: &Peer, direction: Direction) -> FlowOutcome {
    match (
        direction,
        peer.identity
            .clone()
            .or_else(|| netenf_learn::ClusterLookup::mesh_identity(index, &peer.workload()?)),
    ) {
        (Direction::Egress, _) if peer.namespace.is_some() => {
            FlowOutcome::Skipped(SkipReason::OtherSide)
        }
        (Direction::Egress, _) => FlowOutcome::Uncovered(Reason::External),
        (Direction::Ingress, Some(_)) => FlowOutcome::Learned,
        (Direction::Ingress, None) => FlowOutcome::Uncovered(Reason::Unmanaged),
    }
}

/// Why no rule can name the peer; `None` if one can.
fn reason(
    index: &Index,
    config: &Config,
    peer: &Peer,
    (direction, port): (Direction, Option<u16>),
) -> Option<Reason> {
    let asks_dns = direction == Direction::Egress && port == Some(DNS_PORT);
    match PeerType::from(&peer.kind) {
        PeerType::Node if peer.service.is_some() => Some(Reason::HostNetwork),
        PeerType::Node => Some(Reason::Node),
        PeerType::NodePort => Some(Reason::NodePort),
        PeerType::ApiServer => match index.api_server() {
            Some(target) if direction == Direction::Egress && !target.addresses.is_empty() => {
                let is_matched = index.address_matching().is_none_or(|matching| {
                    matching.includes_api_server(&target.addresses, &index.node_addresses(None))
                });
                if port == Some(target.port) {
                    (!is_matched).then_some(Reason::ApiServer)
                } else {
                    Some(Reason::Node)
                }
            }
            Some(_) | None => Some(Reason::ApiServer),
        },
        PeerType::External => match peer.address {
            Some(address) if is_link_local(address) => (!asks_dns).then_some(Reason::LinkLocal),
            Some(_) if config.external == ExternalPeers::Addresses => None,
            Some(_) | None => Some(Reason::External),
        },
        PeerType::Entity => Some(Reason::NoSelector),
        PeerType::Remote => Some(Reason::External),
        PeerType::Unmanaged => Some(Reason::Unmanaged),
        PeerType::Network | PeerType::NetworkSet | PeerType::Unknown => Some(Reason::NoAddress),
        _ => None,
    }
}

//! What one proposal or policy knows about a call that it denies.

use ipnet::IpNet;
use netenf_analysis::fit::workload_of;
use netenf_api::{
    Backend, Direction, Entity, Mode, PeerRef, Protocol, UncoveredPeer, UncoveredReason, Violation,
    ViolationReason,
};
use netenf_learn::{ClusterLookup as _, PeerType};
use netenf_objects::Index;
use netenf_policy::ExtendedTarget;
use netenf_proposals::backend::extended;
use netenf_proposals::lifecycle::peer::{address_blocks, violation_peer};
use netenf_proposals::lifecycle::{Resource, ResourceKey};
use netenf_proposals::render;
use netenf_proposals::text::NextStep;

use super::Call;

/// One end of a call.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Entry {
    /// The proposal or policy.
    pub(crate) object: ResourceKey,
    /// The call as an uncovered item of that object. It has the ID under which the object lists it.
    pub(crate) item: UncoveredPeer,
    pub(crate) listing: Listing,
    pub(crate) opening: Opening,
}

/// Where the status of an object has a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Listing {
    /// Among the uncovered items.
    Uncovered,
    /// Among the violations, from this mode.
    Violation(Mode),
    /// Nowhere: only the evaluation shows that the object denies it.
    Missing,
}

/// How a connection can be allowed, from the narrowest way to none.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Opening {
    /// By the labels, identity or addresses of the peer.
    Narrowest,
    /// By the addresses that node agents or manifests show, since the source hides them.
    Addresses(Vec<IpNet>),
    /// By the domain name of the server.
    Name,
    /// For all nodes, since no rule names a single one.
    Nodes,
    /// At every address, since any node may answer on a node port.
    AnyAddress,
    /// For every client, since a node port hides them.
    Port,
    /// For all public addresses.
    Any,
    /// For every caller, since Istio cannot name one outside the mesh.
    AnyCaller,
    /// By a network that the user has to name.
    Network,
    /// No rule works. The text says what would help, and leads to the command that keeps it blocked.
    Impossible(String),
}

impl Entry {
    pub(super) fn of_item(object: &Resource, item: UncoveredPeer, listing: Listing) -> Self {
        Self { object: object.key(), opening: Opening::of(object, &item), item, listing }
    }

    pub(super) fn of_violation(object: &Resource, violation: &Violation, index: &Index) -> Self {
        let (id, peer) = (violation.id.clone(), violation_peer(violation));
        let item = UncoveredPeer {
            count: violation.count,
            ..new_item(id, peer, (violation.protocol, violation.dst_port), index)
        };
        let mut entry = Self::of_item(object, item, Listing::Violation(violation.action));
        let obstacle = match violation.reason {
            ViolationReason::DeniedByPolicy => "a policy of another tier denies it",
            ViolationReason::Unexpected => "the enforcer denies it although a rule allows it",
            ViolationReason::NoRule => return entry,
        };
        entry.opening = Opening::Impossible(format!("{obstacle}. To leave it blocked"));
        entry
    }

    /// The entry of an object that denies `call` and does not list it.
    pub(crate) fn unlisted(object: &Resource, call: &Call, index: &Index) -> Option<Self> {
        let (_, peer) = call.subject_and_peer(object.direction()?);
        let mut item = new_item(call.id(), peer, (call.protocol, call.port), index);
        if object.backend() == Backend::Istio && item.peer.identity.is_none() {
            let identity = workload_of(peer).and_then(|workload| index.mesh_identity(&workload));
            item.peer.identity = identity.map(|identity| identity.to_string());
        }
        Some(Self::of_item(object, item, Listing::Missing))
    }

    pub(super) fn is_unanswered(&self) -> bool {
        self.item.reason == UncoveredReason::Unanswered
    }
}

impl Opening {
    /// What its rule opens, as the words after "allow"; or what would help if no rule works.
    pub fn scope(&self) -> &str {
        match self {
            Self::Narrowest => "it",
            Self::Addresses(_) => "it by the known addresses",
            Self::Name => "it by its name",
            Self::Nodes => "it for all nodes",
            Self::AnyAddress => "the port at every address",
            Self::Port | Self::AnyCaller => "the port for everyone",
            Self::Any => "it with all public addresses",
            Self::Network => "the network that it is in",
            Self::Impossible(advice) => advice,
        }
    }

    /// The flags that `allow` needs for it; `None` if no rule works.
    pub fn flags(&self) -> Option<&'static [&'static str]> {
        match self {
            Self::Narrowest
            | Self::Addresses(_)
            | Self::Name
            | Self::Nodes
            | Self::AnyAddress
            | Self::Port => Some(&[]),
            Self::Any | Self::AnyCaller => Some(&["--any"]),
            Self::Network => Some(&["--cidr", "NETWORK"]),
            Self::Impossible(_) => None,
        }
    }

    fn of(object: &Resource, item: &UncoveredPeer) -> Self {
        let step = NextStep::of(object, item);
        if step.command.has("--deny-uncovered") {
            Self::Impossible(step.advice)
        } else if step.command.has("--cidr") {
            Self::Network
        } else if step.command.has("--any") {
            match object.backend() {
                Backend::Kubernetes => Self::Any,
                Backend::Istio => Self::AnyCaller,
            }
        } else if step.is_by_name() {
            Self::Name
        } else if item.reason == UncoveredReason::NodePort {
            if object.direction() == Some(Direction::Egress) {
                Self::AnyAddress
            } else {
                Self::Port
            }
        } else if item.extended_peer.as_ref().is_some_and(|peer| peer.entity == Some(Entity::Nodes))
        {
            Self::Nodes
        } else {
            Self::Narrowest
        }
    }
}

/// An uncovered item with what learning would have found out about the peer.
fn new_item(
    id: String,
    peer: &PeerRef,
    (protocol, port): (Protocol, Option<u16>),
    index: &Index,
) -> UncoveredPeer {
    let selector = workload_of(peer).and_then(|workload| index.selector(&workload));
    let needs_entity = address_blocks(peer).is_empty()
        || index.address_matching().is_some_and(|matching| !matching.nodes);
    let target = extended::for_peer(peer, None).into_iter().find(|target| {
        index.extended_support().is_some_and(|support| support.enforces(target))
            && (needs_entity || matches!(target, ExtendedTarget::Name(_)))
    });
    let reason = match PeerType::from(&peer.kind) {
        PeerType::ApiServer => UncoveredReason::ApiServer,
        PeerType::Node => UncoveredReason::Node,
        PeerType::NodePort => UncoveredReason::NodePort,
        PeerType::External | PeerType::Network => UncoveredReason::External,
        _ => UncoveredReason::Late,
    };
    UncoveredPeer {
        id,
        peer: peer.clone(),
        port,
        selector: selector.filter(|labels| !labels.is_empty()).as_ref().map(render::selector),
        extended_peer: target.as_ref().map(extended::render_peer),
        protocol,
        reason,
        count: 0,
        first_seen: None,
        last_seen: None,
        notes: Vec::new(),
        accepted: false,
    }
}

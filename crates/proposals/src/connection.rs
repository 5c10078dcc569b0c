//! Identifies connections, whichever policy or source reports them.
//!
//! Uncovered items and violations belong to one policy. A person decides about the client, the server
//! and the port, so these have one ID.

use std::fmt;

use netenf_api::{Direction, PeerRef, Protocol, UncoveredPeer, Violation};
use netenf_learn::name::short_hash;
use netenf_learn::proposal::ObservedEdge;

use crate::lifecycle::Resource;
use crate::lifecycle::boundary::{self, namespace_peer};
use crate::lifecycle::peer::{is_listed_peer, subject, violation_peer, violation_subject};
use crate::render;

mod end;
mod group;
mod hidden_network;
mod kept_blocked;
mod opening;

pub use crate::lifecycle::peer::{is_hidden, may_hide};
pub use end::{End, namespace_in_name, peer_name, port_name};
pub use group::{ConnectionGroup, group_by_connection, join_outside_clients};
pub use kept_blocked::{KeptBlocked, is_meant_to_pass};
pub use opening::Opening;

/// The client, the server and the port of a connection. Both of its ends give the same one.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct ConnectionKey {
    /// The client.
    pub client: End,
    /// The server.
    pub server: End,
    /// The server's port, if the protocol has ports.
    pub port: Option<u16>,
    /// The protocol.
    pub protocol: Protocol,
}

/// The client and the server of an uncovered item; `None` if its object has no direction.
pub fn peers_of_item(object: &Resource, item: &UncoveredPeer) -> Option<[PeerRef; 2]> {
    // An item that was never seen comes from a manifest, and has a decision of its own.
    let network = if item.first_seen.is_some() {
        hidden_network::of_address(
            object,
            (&subject(object), &item.peer),
            (item.protocol, item.port),
        )
    } else {
        None
    };
    let peer = network.unwrap_or(&item.peer).clone();
    Some(
        render::learned_direction(object.direction()?)
            .subject_and_peer(subject(object), peer)
            .into(),
    )
}

/// The client and the server of a violation of `policy`.
pub fn peers_of_violation<'a>(policy: &'a Resource, violation: &'a Violation) -> [&'a PeerRef; 2] {
    let seen = violation_peer(violation);
    let transport = (violation.protocol, violation.dst_port);
    // An uncovered item knows more, such as that a node only forwards a node port.
    let item = policy
        .uncovered()
        .iter()
        .find(|item| (item.protocol, item.port) == transport && is_listed_peer(&item.peer, seen));
    let peer = item.map_or(seen, |item| &item.peer);
    let ends = (violation_subject(violation), peer);
    let peer = hidden_network::of_address(policy, ends, transport).unwrap_or(peer);
    match violation.direction {
        Direction::Ingress => [peer, &violation.dest],
        Direction::Egress => [&violation.source, peer],
    }
}

/// The namespaces of a client and a server, if `object` belongs to a boundary and would admit its
/// peer by a rule for the peer's namespace.
pub fn namespaces_of(object: &Resource, [client, server]: [&PeerRef; 2]) -> Option<[PeerRef; 2]> {
    if !boundary::is_member(object) {
        return None;
    }

    let (_, peer) = render::learned_direction(object.direction()?).subject_and_peer(client, server);
    if !boundary::admits_by_namespace(object, peer) {
        return None;
    }
    Some([client.namespace.as_ref()?, server.namespace.as_ref()?].map(|name| namespace_peer(name)))
}

/// The ID that people see for an uncovered item: that of its connection, if it has one.
pub fn shown_id(object: &Resource, item: &UncoveredPeer) -> String {
    ConnectionKey::of_item(object, item).map_or_else(|| item.id.clone(), |key| key.id())
}

impl ConnectionKey {
    /// The connection between a client and a server.
    pub fn new([client, server]: [&PeerRef; 2], protocol: Protocol, port: Option<u16>) -> Self {
        Self { client: End::client(client), server: End::server(server), port, protocol }
    }

    /// The connection of a violation of `policy`.
    pub fn of_violation(policy: &Resource, violation: &Violation) -> Self {
        let peers = peers_of_violation(policy, violation);
        let namespaces = namespaces_of(policy, peers);
        let peers = namespaces.as_ref().map_or(peers, <[_; 2]>::each_ref);
        Self::new(peers, violation.protocol, violation.dst_port)
    }

    /// The same with the client and the server themselves, where a boundary names their namespaces.
    pub fn of_call(policy: &Resource, violation: &Violation) -> Self {
        Self::new(peers_of_violation(policy, violation), violation.protocol, violation.dst_port)
    }

    /// The connection of a drop, as the source reports it.
    pub fn of_denial(denial: &Violation) -> Self {
        Self::new([&denial.source, &denial.dest], denial.protocol, denial.dst_port)
    }

    /// The connection of an uncovered item of `object`; `None` if that has no direction.
    pub fn of_item(object: &Resource, item: &UncoveredPeer) -> Option<Self> {
        Some(Self::new(peers_of_item(object, item)?.each_ref(), item.protocol, item.port))
    }

    /// The connection of a recorded edge.
    pub fn of_edge(edge: &ObservedEdge) -> Self {
        let peers = [&edge.source, &edge.destination].map(|end| render::peer(&end.peer));
        Self::new(peers.each_ref(), render::protocol(edge.protocol), Some(edge.port))
    }

    /// The connection of all outside clients to the same port.
    #[must_use]
    pub fn for_world(&self) -> Self {
        Self { client: End::World, server: self.server.clone(), ..*self }
    }

    /// The connection between the namespaces of its ends, if these are pods of different ones.
    pub fn for_namespaces(&self) -> Option<Self> {
        let (End::Namespaced { namespace: client, .. }, End::Namespaced { namespace: server, .. }) =
            (&self.client, &self.server)
        else {
            return None;
        };
        (client != server).then(|| {
            let peers = [client, server].map(|name| namespace_peer(name));
            Self::new(peers.each_ref(), self.protocol, self.port)
        })
    }

    /// What `allow` and `ack` take.
    pub fn id(&self) -> String {
        self.id_with(&self.port_name())
    }

    /// The ID of all ports between its client and its server.
    pub fn scan_id(&self) -> String {
        self.id_with("*")
    }

    /// The ID of all connections of its client.
    pub fn client_id(&self) -> String {
        format!("c{}", short_hash(&self.client.to_string()))
    }

    /// The port with its protocol.
    pub fn port_name(&self) -> String {
        port_name(self.port, None, self.protocol)
    }

    fn id_with(&self, ports: &str) -> String {
        format!("c{}", short_hash(&format!("{} {} {ports}", self.client, self.server)))
    }
}

impl fmt::Display for ConnectionKey {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} -> {} {}", self.client, self.server, self.port_name())
    }
}

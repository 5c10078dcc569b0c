//! The ends of recorded and declared calls, in the form in which objects store peers.

use netenf_analysis::preflight::{DeclaredConnection, peer_of_pattern};
use netenf_api::Direction;
use netenf_learn::proposal::ObservedEdge;
use netenf_objects::Index;
use netenf_proposals::render;

use super::Call;

pub(super) fn recorded_call(edge: &ObservedEdge) -> Call {
    let [client, server] = [&edge.source, &edge.destination].map(|end| render::peer(&end.peer));
    Call::new(client, server, render::protocol(edge.protocol), Some(edge.port))
}

/// `None` if no rule can name one of its ends.
pub(super) fn declared_call(declared: &DeclaredConnection, index: &Index) -> Option<Call> {
    let transport @ (protocol, port) = declared.transport_in(index);
    let client = peer_of_pattern(&declared.client, Direction::Ingress, transport, index)?;
    let server = peer_of_pattern(&declared.server, Direction::Egress, transport, index)?;
    Some(Call::new(client, server, render::protocol(protocol), Some(port)))
}

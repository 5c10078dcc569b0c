//! The ends of recorded and declared calls, in the form in which objects store peers.

use netenf_analysis::fit;
use netenf_analysis::preflight::{Certainty, DeclaredConnection, peer_of_pattern};
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::{Direction, PeerRef};
use netenf_learn::Workload;
use netenf_learn::proposal::ObservedEdge;
use netenf_objects::Index;
use netenf_proposals::lifecycle::peer::has_pods;
use netenf_proposals::render;

use super::Call;

/// The workload at an end, if policies of this cluster can select its pods.
pub fn workload_of(peer: &PeerRef) -> Option<Workload> {
    fit::workload_of(peer).filter(|_| has_pods(peer))
}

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

/// The declared calls with an end that is no pod, except those that are only possible.
pub(super) fn certain_calls(traffic: &RecordedTraffic) -> Vec<Call> {
    let certain =
        traffic.declared.iter().filter(|declared| declared.certainty > Certainty::Possible);
    let calls = certain.filter_map(|declared| {
        let call = declared_call(declared, &traffic.index)?;
        Some(Call { declared_in: Some(declared.place.clone()), ..call })
    });
    calls
        .filter(|call| call.client.namespace.is_none() || call.server.namespace.is_none())
        .collect()
}

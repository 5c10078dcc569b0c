//! Declared connections that pass a waypoint of Istio. A recorded connection is one hop, and a
//! declared one is two: the waypoint sees the client, and the pod sees the waypoint.

use netenf_analysis::monitor::{EdgeVerdict, SideVerdict};
use netenf_analysis::reachability::waypoint::{at, behind, passes_waypoints};
use netenf_learn::proposal::{ObservedEdge, ObservedEndpoint};
use netenf_policy::{DecisionReason, Direction, Layer, Transport};

use crate::cluster::{Cluster, Verdict};

/// Replaces the mesh's decision about the direct connection, if `edge` passes a waypoint.
pub(crate) fn apply(cluster: &Cluster<'_>, edge: &ObservedEdge, verdict: &mut EdgeVerdict<'_>) {
    if verdict.denials().any(|(_, side)| side.layer == Layer::Network && !side.is_staged) {
        return;
    }
    let is_staged_denial =
        verdict.ingress.as_ref().is_some_and(|side| side.is_staged && !side.decision.is_allowed);
    match decide(cluster, edge) {
        None => {}
        Some(Verdict::Allowed(_)) if is_staged_denial => {}
        Some(Verdict::Allowed(decision) | Verdict::Denied(decision)) => {
            verdict.ingress = Some(SideVerdict { decision, layer: Layer::Mesh, is_staged: false });
            verdict.doubt = None;
        }
        Some(Verdict::Unknown(doubt)) => verdict.doubt = Some(doubt),
    }
}

/// The stricter verdict of the two hops; `None` without a waypoint or without policies of a mesh.
fn decide(cluster: &Cluster<'_>, edge: &ObservedEdge) -> Option<Verdict> {
    let (index, trust_domain) = (cluster.index, cluster.input.context.trust_domain?);
    let pod = |end: &ObservedEndpoint| {
        cluster.member(&end.peer).filter(|member| !member.is_host_network)?.pods.first()
    };
    let client = pod(&edge.source).filter(|client| passes_waypoints(index, &client.endpoint))?;
    let server = pod(&edge.destination)?;
    let mut waypoints = index.waypoints(server.endpoint.as_pod()?).into_iter();
    let (waypoint, _) =
        waypoints.find(|(_, ports)| ports.contains(Transport::Port(edge.protocol, edge.port)))?;
    let port = (edge.protocol, edge.port);
    let proxied = cluster.compile(behind(&waypoint, trust_domain, &client.endpoint));
    let at_pod = cluster.decide(Direction::Ingress, (server, &proxied), port);
    let at_waypoint = index.has_waypoint_policies().then(|| {
        let front = cluster.compile(at(&waypoint, &server.endpoint));
        cluster.decide(Direction::Ingress, (&front, client), port)
    });
    [at_pod].into_iter().chain(at_waypoint).max_by_key(|verdict| match verdict {
        Verdict::Allowed(decision) => u8::from(decision.reason != DecisionReason::Default),
        Verdict::Unknown(_) => 2,
        Verdict::Denied(_) => 3,
    })
}

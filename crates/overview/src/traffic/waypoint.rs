//! Declared connections that pass a waypoint of Istio. A recorded connection is one hop, and a
//! declared one is two: the waypoint sees the client, and the pod sees the waypoint.

use netenf_analysis::monitor::{EdgeVerdict, SideVerdict};
use netenf_analysis::preflight::Host;
use netenf_analysis::reachability::waypoint::{at, behind, passes_waypoints};
use netenf_learn::proposal::{ObservedEdge, ObservedEndpoint};
use netenf_policy::{DecisionReason, Direction, Layer, PodEndpoint, Transport, Waypoint};

use crate::cluster::{Cluster, Verdict};

/// Replaces the mesh's decision about the direct connection, if `edge` passes a waypoint.
pub(crate) fn apply(
    cluster: &Cluster<'_>,
    (edge, host): (&ObservedEdge, &Host),
    verdict: &mut EdgeVerdict<'_>,
) {
    if verdict.denials().any(|(_, side)| side.layer == Layer::Network && !side.is_staged) {
        return;
    }
    let is_staged_denial =
        verdict.ingress.as_ref().is_some_and(|side| side.is_staged && !side.decision.is_allowed);
    match decide(cluster, edge, host) {
        None => {}
        Some(Verdict::Allowed(_)) if is_staged_denial => {}
        Some(Verdict::Allowed(decision) | Verdict::Denied(decision)) => {
            verdict.ingress = Some(SideVerdict { decision, layer: Layer::Mesh, is_staged: false });
            verdict.doubt = None;
        }
        Some(Verdict::Unknown(doubt)) => verdict.doubt = Some(doubt),
    }
}

/// The strictest verdict of all hops; `None` without a waypoint or without policies of a mesh.
fn decide(cluster: &Cluster<'_>, edge: &ObservedEdge, host: &Host) -> Option<Verdict> {
    let (index, trust_domain) = (cluster.index, cluster.input.context.trust_domain?);
    let pod = |end: &ObservedEndpoint| {
        cluster.member(&end.peer).filter(|member| !member.is_host_network)?.pods.first()
    };
    let client = pod(&edge.source).filter(|client| passes_waypoints(index, &client.endpoint))?;
    let server = pod(&edge.destination)?;
    let port = (edge.protocol, edge.port);
    let mut verdicts = Vec::new();
    for waypoint in waypoints(cluster, server.endpoint.as_pod()?, edge, host) {
        let proxied = cluster.compile(behind(&waypoint, trust_domain, &client.endpoint));
        verdicts.push(cluster.decide(Direction::Ingress, (server, &proxied), port));
        if index.has_waypoint_policies() {
            let at_waypoint = cluster.compile(at(&waypoint, &server.endpoint));
            verdicts.push(cluster.decide(Direction::Ingress, (&at_waypoint, client), port));
        }
    }
    verdicts.into_iter().max_by_key(|verdict| match verdict {
        Verdict::Allowed(decision) => u8::from(decision.reason != DecisionReason::Default),
        Verdict::Unknown(_) => 2,
        Verdict::Denied(_) => 3,
    })
}

/// The waypoints of the Services that the client names, or else all that have the port.
fn waypoints(
    cluster: &Cluster<'_>,
    server: &PodEndpoint,
    edge: &ObservedEdge,
    host: &Host,
) -> Vec<Waypoint> {
    let index = cluster.index;
    let is_named = |service: &&str| matches!(host, Host::Names(names) if names.iter().any(|name| name.split('.').next() == Some(*service)));
    let named: Vec<_> = index
        .services_of(&server.namespace, &server.labels)
        .filter(is_named)
        .map(|service| index.waypoint(server, Some(service)))
        .collect();
    let is_used = |waypoint: &Waypoint| {
        named.is_empty() || named.iter().flatten().any(|named| named == waypoint)
    };
    let port = Transport::Port(edge.protocol, edge.port);
    let with_port = index.waypoints(server).into_iter().filter(|(_, ports)| ports.contains(port));
    with_port.map(|(waypoint, _)| waypoint).filter(is_used).collect()
}

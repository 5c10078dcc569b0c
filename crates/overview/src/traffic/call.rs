//! Evaluates the connection of an edge for all pods and hops.

use netenf_analysis::connection::{Call, CallEnds, Route, Via, lookup};
use netenf_analysis::hop::{Ports, tunnelled_clients};
use netenf_analysis::monitor::EdgeVerdict;
use netenf_analysis::preflight::Host;
use netenf_learn::ClusterLookup as _;
use netenf_learn::proposal::{ObservedEdge, Peer};
use netenf_learn::{AMBIENT_TUNNEL_PORT, PeerType};
use netenf_policy::dns::DomainName;
use netenf_policy::{Doubt, Endpoint, MeshMode};

use crate::cluster::Cluster;

/// The way of a call that its verdict is about.
pub(crate) struct Way {
    pub(crate) via: Via,
    /// The ports of the hop that decides.
    pub(crate) ports: Ports,
    /// Whether policies see other pods or ports than a recording of the call shows.
    pub(crate) has_detour: bool,
}

/// The strictest verdict; `None` unless the pods of both ends are known.
pub(crate) fn evaluate<'c>(
    cluster: &'c Cluster<'_>,
    edge: &ObservedEdge,
    host: &Host,
) -> Option<(EdgeVerdict<'c>, Way)> {
    let (index, server) = (cluster.index, &edge.destination.peer);
    let is_api_service =
        PeerType::from(&server.kind) == PeerType::ApiServer && Via::to_api_server(index).is_some();
    let servers =
        &if is_api_service { index.api_server_endpoints() } else { endpoints(cluster, server)? };
    let clients = &endpoints(cluster, &edge.source.peer)?;
    let (context, transport) = (&cluster.input.context, (edge.protocol, edge.port));
    let verdicts = host
        .ways(context.index, CallEnds { clients, servers }, transport)
        .into_iter()
        .filter_map(|via| {
            let call = Call { clients, servers, transport, via: &via };
            let route = Route::new(context.index, context.trust_domain, call);
            let ((verdict, ports), has_detour) =
                (route.verdict(&cluster.reach)?, route.has_detour());
            Some((verdict, Way { via, ports, has_detour }))
        });
    EdgeVerdict::strictest(verdicts)
}

/// The verdict on a recorded connection in a tunnel or between sidecars, with the identity that the
/// client's objects give it.
pub(super) fn in_mesh<'c>(
    cluster: &'c Cluster<'_>,
    edge: &ObservedEdge,
) -> Option<EdgeVerdict<'c>> {
    let (clients, servers) =
        (&endpoints(cluster, &edge.source.peer)?, &endpoints(cluster, &edge.destination.peer)?);
    let has_sidecar =
        |end: &Endpoint| end.as_pod().is_some_and(|pod| pod.traits.mesh == Some(MeshMode::Sidecar));
    if edge.port != AMBIENT_TUNNEL_PORT && !clients.iter().chain(servers).all(has_sidecar) {
        return None;
    }
    let call =
        Call { clients, servers, transport: (edge.protocol, edge.port), via: &Via::Recording };
    Some(
        Route::new(cluster.index, cluster.input.context.trust_domain, call)
            .verdict(&cluster.reach)?
            .0,
    )
}

/// The verdict on a connection of which a mesh recorded only the client's identity.
pub(super) fn of_identity<'c>(
    cluster: &'c Cluster<'_>,
    edge: &ObservedEdge,
) -> Option<EdgeVerdict<'c>> {
    let workloads = tunnelled_clients(cluster.index, &edge.source.peer);
    let servers = &workloads.first().and_then(|_| endpoints(cluster, &edge.destination.peer))?;
    let routes = workloads.iter().map(|clients| {
        let call = Call {
            clients,
            servers,
            transport: (edge.protocol, edge.port),
            via: &Via::MeshRecording,
        };
        Route::new(cluster.index, cluster.input.context.trust_domain, call)
    });
    Route::verdict_of_any(routes, &cluster.reach)
}

/// Why a declared call to a domain name may be denied, if that depends on its address.
pub(super) fn doubt_about_name(cluster: &Cluster<'_>, edge: &ObservedEdge) -> Option<Doubt> {
    let (servers, clients) = (&[domain_name(edge)?], &endpoints(cluster, &edge.source.peer)?);
    let call = Call { clients, servers, transport: (edge.protocol, edge.port), via: &Via::Address };
    Route::new(cluster.index, None, call).denial(&cluster.reach)?.doubt
}

/// Says that the client of a declared call cannot look up the name of its server.
pub(crate) fn refused_lookup(
    cluster: &Cluster<'_>,
    edge: &ObservedEdge,
    host: &Host,
) -> Option<String> {
    let Host::Names(names, _) = host else { return None };
    let client = cluster.member(&edge.source.peer).filter(|client| !client.is_host_network)?;
    let server = domain_name(edge);
    client.pods.iter().find_map(|pod| {
        lookup::refusal(
            cluster.index,
            &cluster.reach,
            [std::slice::from_ref(&pod.endpoint), server.as_slice()],
            names,
        )
    })
}

fn domain_name(edge: &ObservedEdge) -> Option<Endpoint> {
    DomainName::parse(edge.destination.peer.names.first()?).map(Endpoint::DomainName)
}

/// All pods of a workload, or their nodes on the host's network.
fn endpoints(cluster: &Cluster<'_>, peer: &Peer) -> Option<Vec<Endpoint>> {
    let member = cluster.member(peer)?;
    if cluster.index.has_workload(&member.id) {
        return cluster.input.context.endpoints_of(&member.id).ok();
    }
    Some(member.pods.iter().map(|pod| pod.endpoint.clone()).collect())
}

//! Evaluates a declared connection between two workloads, for all their pods and hops.

use netenf_analysis::connection::{Call, Route, Via};
use netenf_analysis::hop::Ports;
use netenf_analysis::monitor::EdgeVerdict;
use netenf_analysis::preflight::Host;
use netenf_learn::ClusterLookup as _;
use netenf_learn::proposal::{ObservedEdge, Peer};
use netenf_policy::Endpoint;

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
    let servers = &endpoints(cluster, &edge.destination.peer)?;
    let clients = &endpoints(cluster, &edge.source.peer)?;
    let (context, transport) = (&cluster.input.context, (edge.protocol, edge.port));
    let verdicts =
        host.ways(context.index, [clients, servers], transport).into_iter().filter_map(|via| {
            let call = Call { clients, servers, transport, via: &via };
            let route = Route::new(context.index, context.trust_domain, call);
            let ((verdict, ports), has_detour) =
                (route.verdict(cluster.reach())?, route.has_detour());
            Some((verdict, Way { via, ports, has_detour }))
        });
    EdgeVerdict::strictest(verdicts)
}

/// All pods of a workload, or their nodes on the host's network.
fn endpoints(cluster: &Cluster<'_>, peer: &Peer) -> Option<Vec<Endpoint>> {
    let member = cluster.member(peer)?;
    if cluster.index.has_workload(&member.id) {
        return cluster.input.context.endpoints_of(&member.id).ok();
    }
    Some(member.pods.iter().map(|pod| pod.endpoint.clone()).collect())
}

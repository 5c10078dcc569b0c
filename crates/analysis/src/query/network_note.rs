//! Notes about an answer for which the text of the policies is not enough: what the network plugin,
//! the mesh, or a Service in front of the pod does to the connection.

use netenf_learn::mesh::{Tunnel, linkerd_namespace};
use netenf_learn::{AMBIENT_TUNNEL_PORT, ClusterLookup as _};
use netenf_objects::Index;
use netenf_policy::{Connection, Direction, Endpoint, Labels, PodEndpoint, Protocol};

use crate::endpoint::EndpointPattern;
use crate::reachability::Reachability;

/// The notes on a connection between these endpoints.
pub(super) fn notes(
    index: &Index,
    reach: &Reachability,
    (source, destination): (Endpoint, Endpoint),
    (protocol, port): (Protocol, u16),
) -> Vec<String> {
    let connection = Connection { source, destination, protocol, port };
    let notes = [
        unmatched_address(index, reach, &connection),
        hidden_client(index, reach, &connection),
        tunnel(index, reach, &connection),
        linkerd_proxy(reach, &connection),
    ];
    notes.into_iter().flatten().collect()
}

/// Explains why the endpoints of a workload are nodes.
pub(super) fn host_network(pattern: &EndpointPattern, endpoints: &[Endpoint]) -> Option<String> {
    let is_pod = match pattern {
        EndpointPattern::Workload { .. } | EndpointPattern::Pod { .. } => true,
        EndpointPattern::Namespace(_)
        | EndpointPattern::Node(_)
        | EndpointPattern::AnyNode
        | EndpointPattern::IpBlock(_)
        | EndpointPattern::World
        | EndpointPattern::DomainName(_)
        | EndpointPattern::ApiServer => false,
    };
    let is_node = endpoints.iter().any(|endpoint| matches!(endpoint, Endpoint::Node { .. }));
    (is_pod && is_node).then(|| {
        format!("{pattern} is on the host's network: policies treat it as its node, which no selector matches")
    })
}

/// A connection that is only denied because the network plugin does not match the peer by address.
fn unmatched_address(
    index: &Index,
    reach: &Reachability,
    connection: &Connection,
) -> Option<String> {
    let matching = index.address_matching()?;
    let by_address = Connection {
        source: index.with_all_addresses(&connection.source),
        destination: index.with_all_addresses(&connection.destination),
        ..connection.clone()
    };
    let differs = |direction| {
        let is_allowed = |connection: &Connection| reach.network_allows(direction, connection);
        !is_allowed(connection) && is_allowed(&by_address)
    };
    let direction = Direction::BOTH.into_iter().find(|direction| differs(*direction))?;
    let peer = match direction {
        Direction::Egress => &connection.destination,
        Direction::Ingress => &connection.source,
    };
    match peer {
        Endpoint::Pod(_) if !matching.pods => Some(
            "an ipBlock contains the address of the pod, but Cilium matches no pods by address: select them by labels".to_owned(),
        ),
        Endpoint::Node { .. } if !matching.nodes => Some(
            "an ipBlock contains the address of the node, but Cilium matches no nodes by address: allow them with entities in a CiliumNetworkPolicy".to_owned(),
        ),
        _ => None,
    }
}

/// A client outside the cluster that is allowed by its address, which a Service may hide.
fn hidden_client(index: &Index, reach: &Reachability, connection: &Connection) -> Option<String> {
    let (Endpoint::Address(_), Endpoint::Pod(pod)) = (&connection.source, &connection.destination)
    else {
        return None;
    };
    let services = index.services_hiding_clients(pod, (connection.protocol, connection.port));
    if services.is_empty() {
        return None;
    }
    let nodes: Vec<_> = index.nodes().flat_map(|node| node.addresses.clone()).collect();
    let addresses = index.matched_node_addresses(&nodes);
    let source = Endpoint::Node { name: "".into(), labels: Labels::default(), addresses };
    let is_allowed = |connection: &Connection| reach.network_allows(Direction::Ingress, connection);
    let by_node = Connection { source, ..connection.clone() };
    (is_allowed(connection) && !is_allowed(&by_node)).then(|| {
        format!(
            "through Service {} the client may have the address of a node, which is denied: set externalTrafficPolicy: Local, or allow the nodes",
            services.join(", ")
        )
    })
}

/// A connection that Istio sends to another port, which policies deny.
fn tunnel(index: &Index, reach: &Reachability, connection: &Connection) -> Option<String> {
    let (Endpoint::Pod(source), Endpoint::Pod(destination)) =
        (&connection.source, &connection.destination)
    else {
        return None;
    };
    let is_ambient =
        |pod: &PodEndpoint| index.is_ambient(&pod.namespace, &pod.labels) == Some(true);
    if connection.protocol != Protocol::Tcp || !is_ambient(source) || !is_ambient(destination) {
        return None;
    }
    let tunnelled = Connection { port: AMBIENT_TUNNEL_PORT, ..connection.clone() };
    let is_allowed = |connection: &Connection| {
        Direction::BOTH.into_iter().all(|direction| reach.network_allows(direction, connection))
    };
    (is_allowed(connection) && !is_allowed(&tunnelled)).then(|| {
        format!("Istio's ambient mode tunnels this connection to port {AMBIENT_TUNNEL_PORT}, which is denied: allow it for the same peers")
    })
}

/// A connection whose verdict differs from that of the port to which Linkerd may send it.
fn linkerd_proxy(reach: &Reachability, connection: &Connection) -> Option<String> {
    let has_proxy = |endpoint: &Endpoint| {
        endpoint.as_pod().is_some_and(|pod| linkerd_namespace(&pod.labels).is_some())
    };
    let is_proxied = connection.protocol == Protocol::Tcp
        && Tunnel::Linkerd.carries(connection.port)
        && has_proxy(&connection.source)
        && has_proxy(&connection.destination);
    if !is_proxied {
        return None;
    }
    let port = Tunnel::Linkerd.port();
    let is_allowed = |connection: &Connection| {
        Direction::BOTH.into_iter().all(|direction| reach.network_allows(direction, connection))
    };
    let proxied = Connection { port, ..connection.clone() };
    let verdict = match (is_allowed(connection), is_allowed(&proxied)) {
        (true, false) => "denied: allow it for the same peers",
        (false, true) => "allowed",
        (true, true) | (false, false) => return None,
    };
    Some(format!(
        "Linkerd sends opaque ports, and all ports in recent versions, to port {port} of its proxy, which is {verdict}"
    ))
}

#[cfg(test)]
mod tests;

//! Notes about an answer for which the text of the policies is not enough: what the network plugin
//! or a Service in front of the pod does to the connection.

use netenf_api::Backend;
use netenf_learn::ClusterLookup as _;
use netenf_objects::{Enforcer, Index};
use netenf_policy::{Connection, Direction, Endpoint, Labels, Protocol};

use crate::endpoint::EndpointPattern;
use crate::evaluator::reachability::Reachability;

/// The notes on a connection between these endpoints.
pub(super) fn notes(
    index: &Index,
    reach: &Reachability,
    (source, destination): (Endpoint, Endpoint),
    (protocol, port): (Protocol, u16),
) -> Vec<String> {
    let connection = Connection { source, destination, protocol, port };
    let notes =
        [unmatched_address(index, reach, &connection), hidden_client(index, reach, &connection)];
    notes.into_iter().flatten().collect()
}

/// Says that a denial by a network policy has no effect in this cluster.
pub(super) fn no_enforcer(index: &Index) -> Option<String> {
    let Enforcer::Absent { why } = index.enforcer(None, Backend::Kubernetes) else { return None };
    Some(format!("nothing enforces network policies in this cluster: {why}"))
}

/// Says that no network policy applies to a pod, or that the network plugin does not promise it.
pub(super) fn unenforced_pod(index: &Index, endpoint: &Endpoint) -> Option<String> {
    let pod = endpoint.as_pod()?;
    if !pod.traits.lacks_enforcer {
        let name = pod.name.as_ref().filter(|_| index.is_uncovered_pod(pod))?;
        return Some(format!(
            "the network plugin may not enforce policies for pod {name}, which has no owner"
        ));
    }
    Some(format!("nothing enforces network policies on node {}", endpoint.node()?))
}

/// Explains why the endpoints of a workload are nodes.
pub(super) fn host_network(pattern: &EndpointPattern, endpoints: &[Endpoint]) -> Option<String> {
    let is_pod = match pattern {
        EndpointPattern::Workload { .. } | EndpointPattern::Pod { .. } => true,
        EndpointPattern::Namespace(_)
        | EndpointPattern::Node(_)
        | EndpointPattern::IngressProxy
        | EndpointPattern::AnyNode
        | EndpointPattern::IpBlock(_)
        | EndpointPattern::World
        | EndpointPattern::DomainName(_)
        | EndpointPattern::ApiServer => false,
    };
    let is_node = endpoints.iter().any(|endpoint| matches!(endpoint, Endpoint::Node { .. }));
    (is_pod && is_node).then(|| {
        format!("{pattern} is on the host's network: policies treat it as its node, which no pod selector matches")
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

#[cfg(test)]
mod tests;

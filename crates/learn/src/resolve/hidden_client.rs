//! Clients outside the cluster that arrive with the address of a node.
//!
//! kube-proxy replaces the client's address behind a node port, a load balancer or an external IP.
//! Cilium still knows the client as `world`, so no rule for nodes or for that address matches it.

use std::net::IpAddr;

use crate::classify::policy_protocol;
use crate::cluster_lookup::{AddressOwner, ClusterLookup};
use crate::identity::{Identity, Workload};
use crate::observation::{Entities, FlowEndpoint, Observation};
use crate::time::Timestamp;

/// Whether the source reports the address of a node or of its router as outside the cluster.
pub(crate) fn is_masqueraded(
    cluster: &dyn ClusterLookup,
    endpoint: &FlowEndpoint,
    time: Option<Timestamp>,
) -> bool {
    endpoint.identity.entities.contains(Entities::WORLD)
        && endpoint.address.is_some_and(|address| is_node_or_router(cluster, address, time))
}

/// Whether a node has the address, or it is in the pod network and belongs to no pod.
pub fn is_node_or_router(
    cluster: &dyn ClusterLookup,
    address: IpAddr,
    time: Option<Timestamp>,
) -> bool {
    match cluster.address_owner(address, time) {
        Some(AddressOwner::Node { .. }) => true,
        Some(AddressOwner::Pod(_) | AddressOwner::ApiServer) => false,
        None => cluster.is_in_pod_network(address),
    }
}

/// The node port through which a masqueraded client has reached `server`.
pub(crate) fn node_port(
    cluster: &dyn ClusterLookup,
    observation: &Observation,
    server: &Workload,
) -> Option<Identity> {
    let protocol = policy_protocol(&observation.transport)?;
    let service = cluster.exposing_service(server, observation.destination_port?, protocol)?;
    Some(Identity::NodePort { service: service.into() })
}

//! Turns a pod's open socket into the flow that policies see.

use std::sync::Arc;

use netenf_learn::classify::policy_protocol;
use netenf_learn::cluster_lookup::AddressOwner;
use netenf_learn::mesh::{AMBIENT_TUNNEL_PORT, Tunnel, linkerd_namespace};
use netenf_learn::{
    ClusterLookup as _, Entities, Event, FlowEndpoint, Observation, PodName, Provider,
    ReportedIdentity, Transport, Verdict, is_node_or_router,
};
use netenf_policy::{MeshMode, PodEndpoint};

use super::Index;

/// The ports to which Istio redirects and tunnels connections.
const ISTIO_PORTS: [u16; 3] = [15001, 15006, AMBIENT_TUNNEL_PORT];

impl Index {
    /// The flow of a socket that a node has listed, for network policies or, with a `trust_domain`,
    /// for those of Istio. `None` if it needs no rule, or if no pod of that node is at either end.
    pub fn flow_of_socket(
        &self,
        mut socket: Observation,
        trust_domain: Option<&str>,
    ) -> Option<Observation> {
        let pod = |end: &FlowEndpoint| self.endpoint_at(end.address?).as_pod().cloned();
        let (client, server) = (pod(&socket.source), pod(&socket.destination));
        let node = socket.node.take();
        let is_on_node = client.iter().chain(&server).any(|pod| pod.node == node);
        let port = socket.destination_port?;
        if !is_on_node || server.as_ref().is_some_and(|pod| is_tunnel(pod, port)) {
            return None;
        }
        // A socket that is not open only adds the address of a server that is no pod.
        if socket.verdict != Verdict::Forwarded {
            let address = socket.destination.address?;
            let is_in_cluster =
                self.is_cluster_address(address) || self.node_of_pod_range(address).is_some();
            if server.is_some() || is_in_cluster || trust_domain.is_some() {
                return None;
            }
            if socket.verdict == Verdict::Dropped {
                return Some(socket);
            }
            socket.verdict = Verdict::Forwarded;
        }
        if socket.event == Event::Connection {
            (socket.event, socket.reply) = (Event::Opened, Some(false));
        }
        let Some(domain) = trust_domain else {
            if self.may_hide_client(&socket) == Some(true) {
                Arc::make_mut(&mut socket.source.identity).entities = Entities::WORLD;
            }
            return Some(socket);
        };
        // Only the server's socket shows whether a waypoint is in between.
        let is_tcp = matches!(socket.transport, Transport::Tcp(_));
        let server = server.filter(|pod| {
            is_tcp && pod.node == node && pod.traits.mesh == Some(MeshMode::Ambient)
        })?;
        socket.destination.identity = self.mesh_identity(&server, domain);
        if let Some(client) = client {
            socket.source.identity = self.mesh_identity(&client, domain);
        }
        Some(Observation { provider: Provider::Ztunnel, ..socket })
    }

    /// Whether the client has the address of a node, at a port that a Service exposes.
    fn may_hide_client(&self, socket: &Observation) -> Option<bool> {
        let is_node = is_node_or_router(self, socket.source.address?, socket.time);
        let AddressOwner::Pod(server) =
            self.address_owner(socket.destination.address?, socket.time)?
        else {
            return None;
        };
        let (port, protocol) = (socket.destination_port?, policy_protocol(&socket.transport)?);
        Some(is_node && self.exposing_service(&server.workload, port, protocol).is_some())
    }

    /// A pod as ztunnel reports it.
    fn mesh_identity(&self, pod: &PodEndpoint, trust_domain: &str) -> Arc<ReportedIdentity> {
        let account = self.service_account(pod).filter(|_| is_in_istio(pod));
        Arc::new(ReportedIdentity {
            namespace: Some(pod.namespace.clone()),
            pod: pod.name.clone().map(PodName::Exact),
            mesh_identity: account
                .map(|name| format!("{trust_domain}/ns/{}/sa/{name}", pod.namespace).into()),
            ..ReportedIdentity::default()
        })
    }
}

fn is_in_istio(pod: &PodEndpoint) -> bool {
    pod.traits.mesh.is_some_and(|mode| mode != MeshMode::Outside)
}

/// Whether a mesh's proxy has the port. The application's own socket shows the connection.
fn is_tunnel(server: &PodEndpoint, port: u16) -> bool {
    (is_in_istio(server) && ISTIO_PORTS.contains(&port))
        || (linkerd_namespace(&server.labels).is_some() && port == Tunnel::Linkerd.port())
}

#[cfg(test)]
mod tests;

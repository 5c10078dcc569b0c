//! The TCP ports whose connections do not pass the proxy in a pod.

use std::sync::Arc;

use crate::{
    Direction, Endpoint, MeshMode, PodEndpoint, PodTraits, Protocol, Transport, TransportSet,
};

/// The ports for the health and metrics of Istio's sidecar, which it does not capture. They are not
/// an application's, so lists of open ports ignore this exception.
pub const SIDECAR_PORTS: [u16; 3] = [15020, 15021, 15090];

/// The ports that a pod excludes from its proxy.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct UnproxiedPorts {
    /// Its own ports, to which no policy of the mesh applies.
    pub inbound: TransportSet,
    /// The ports that it calls like a client outside the mesh.
    pub outbound: TransportSet,
}

impl Endpoint {
    /// The ports that it excludes from its proxy, if there are any.
    pub fn unproxied(&self) -> Option<&Arc<UnproxiedPorts>> {
        self.as_pod()?.traits.unproxied.as_ref()
    }

    /// Whether it has a proxy that does not see such connections.
    pub fn skips_proxy(&self, direction: Direction, transport: Transport) -> bool {
        match direction {
            Direction::Egress => {
                self.unproxied().is_some_and(|ports| ports.outbound.contains(transport))
            }
            Direction::Ingress => {
                (self.has_sidecar() && is_sidecar_port(transport))
                    || self.unproxied().is_some_and(|ports| ports.inbound.contains(transport))
            }
        }
    }

    /// The client as a mesh sees it on the ports that skip its proxy.
    #[must_use]
    pub fn without_proxy(&self) -> Self {
        let Self::Pod(pod) = self else { return self.clone() };
        let traits =
            PodTraits { mesh: Some(MeshMode::Outside), unproxied: None, ..pod.traits.clone() };
        Self::Pod(PodEndpoint { identity: None, traits, ..pod.clone() })
    }

    pub(crate) fn has_sidecar(&self) -> bool {
        self.as_pod().is_some_and(|pod| pod.traits.mesh == Some(MeshMode::Sidecar))
    }
}

pub(crate) fn is_sidecar_port(transport: Transport) -> bool {
    matches!(transport, Transport::Port(Protocol::Tcp, port) if SIDECAR_PORTS.contains(&port))
}

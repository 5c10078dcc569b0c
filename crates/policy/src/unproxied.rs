//! The TCP connections that do not pass the proxy in a pod.

use std::net::IpAddr;
use std::sync::Arc;

use ipnet::IpNet;

use crate::{
    Direction, Endpoint, Layer, MeshMode, PodEndpoint, PodTraits, Protocol, Transport, TransportSet,
};

/// The ports for the health and metrics of Istio's sidecar, which it does not capture. They are not
/// an application's, so lists of open ports ignore this exception.
pub const SIDECAR_PORTS: [u16; 3] = [15020, 15021, 15090];

/// How a pod changes what its proxy carries.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ProxySettings {
    /// Its own ports, to which no policy of the mesh applies.
    pub inbound: TransportSet,
    /// The ports that it calls like a client outside the mesh.
    pub outbound: TransportSet,
    /// The networks that it calls like such a client. Callers of the engine apply these and the included
    /// ones with [`Self::outbound_to`], since only they know the address of a Service.
    pub excluded_networks: Vec<IpNet>,
    /// If set, the proxy only sees calls to these networks, and calls to these ports.
    pub included: Option<(Vec<IpNet>, TransportSet)>,
    /// If set, these replace the default opaque ports of Linkerd.
    pub opaque: Option<TransportSet>,
}

impl ProxySettings {
    /// The ports that skip the proxy for an address. For an unknown one, only blocks of all addresses
    /// and an empty list of included networks count.
    pub fn outbound_to(&self, address: Option<IpAddr>) -> TransportSet {
        let contains = |block: &IpNet| {
            address.map_or(*block == IpNet::default(), |address| block.contains(&address))
        };
        if self.excluded_networks.iter().any(contains) {
            Layer::Mesh.transports()
        } else if let Some((networks, ports)) = &self.included
            && !networks.iter().any(|block| address.is_none() || contains(block))
        {
            Layer::Mesh.transports().difference(ports).union(&self.outbound)
        } else {
            self.outbound.clone()
        }
    }
}

impl Endpoint {
    /// `None` without a proxy, and for the default settings.
    pub fn proxy_settings(&self) -> Option<&Arc<ProxySettings>> {
        self.as_pod()?.traits.proxy_settings.as_ref()
    }

    /// Whether its calls to some addresses skip its proxy.
    pub fn has_unproxied_addresses(&self) -> bool {
        self.proxy_settings()
            .is_some_and(|proxy| !proxy.excluded_networks.is_empty() || proxy.included.is_some())
    }

    /// Whether it has a proxy that does not see such connections.
    pub fn skips_proxy(&self, direction: Direction, transport: Transport) -> bool {
        match direction {
            Direction::Egress => {
                self.proxy_settings().is_some_and(|proxy| proxy.outbound.contains(transport))
            }
            Direction::Ingress => {
                (self.has_sidecar() && is_sidecar_port(transport))
                    || self.proxy_settings().is_some_and(|proxy| proxy.inbound.contains(transport))
            }
        }
    }

    /// The client as a mesh sees it on the ports that skip its proxy.
    #[must_use]
    pub fn without_proxy(&self) -> Self {
        let Self::Pod(pod) = self else { return self.clone() };
        let traits =
            PodTraits { mesh: Some(MeshMode::Outside), proxy_settings: None, ..pod.traits.clone() };
        Self::Pod(PodEndpoint { identity: None, traits, ..pod.clone() })
    }

    pub(crate) fn has_sidecar(&self) -> bool {
        self.as_pod().is_some_and(|pod| pod.traits.mesh == Some(MeshMode::Sidecar))
    }
}

pub(crate) fn is_sidecar_port(transport: Transport) -> bool {
    matches!(transport, Transport::Port(Protocol::Tcp, port) if SIDECAR_PORTS.contains(&port))
}

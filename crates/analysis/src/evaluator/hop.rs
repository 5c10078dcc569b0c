//! The ports and addresses that policies see of one hop of a connection.
//!
//! A mesh sends connections between its pods to a port of its own. The network plugin sees only that
//! port, and the mesh sees the one of the application.

use std::fmt;
use std::net::IpAddr;
use std::sync::Arc;

use netenf_learn::mesh::{Tunnel, linkerd_namespace};
use netenf_learn::proposal::Peer;
use netenf_learn::{PeerType, Workload};
use netenf_objects::Index;
use netenf_policy::{
    DecisionReason, Direction, Doubt, Endpoint, ExplainedDecision, Layer, MeshMode, PodEndpoint,
    Protocol, Transport, TransportSet,
};

pub(crate) mod unproxied;

/// The ports that every version of Linkerd sends through its proxy's port, unless it is configured
/// otherwise (Linkerd's documentation, "TCP Proxying and Protocol Detection").
const LINKERD_OPAQUE_PORTS: [u16; 8] = [25, 587, 3306, 4444, 5432, 6379, 9300, 11211];

/// The port that each enforcer sees; `None` if the hop does not pass that enforcer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ports {
    pub(crate) protocol: Protocol,
    /// The network plugin at the client.
    pub(crate) egress: Option<u16>,
    /// The network plugin at the server.
    pub(crate) ingress: Option<u16>,
    pub(crate) mesh: Option<u16>,
    /// Why policies see something other than the client and the server's port.
    pub detour: Option<Detour>,
}

/// The ports of a hop between a client and a server themselves.
#[derive(Debug)]
pub(crate) struct DirectPorts {
    pub(crate) ports: Ports,
    /// Those with older versions of Linkerd, if they differ.
    pub(crate) with_older_linkerd: Option<Ports>,
}

/// What lies between a client and the port of its server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Detour {
    /// The tunnel of a mesh.
    Tunnel(Tunnel),
    /// The pods of this waypoint, as `NAMESPACE/NAME`.
    Waypoint(Arc<str>),
    /// A Service that the network plugin checks before it is translated, and opens by its selector.
    ServiceSelector,
    /// This port of such a Service, which only a rule for its address opens.
    ServiceAddress(u16),
    /// A Service that sends the connection back to the client's own pod.
    Hairpin,
    /// No proxy, since the client excludes the port or address from its own.
    Unproxied,
}

/// What carries the TCP connections of an endpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Proxy {
    None,
    Ztunnel,
    Waypoint,
    Sidecar { accepts_tunnels: bool },
    Linkerd,
}

impl Ports {
    /// The ports of a direct hop from clients to `servers` with these proxies.
    pub(crate) fn between(
        client: Proxy,
        server: Proxy,
        servers: &[Endpoint],
        transport @ (protocol, port): (Protocol, u16),
    ) -> DirectPorts {
        let plain = Self::from(transport);
        let Some(tunnel) = client.tunnel_to(server) else {
            return DirectPorts { ports: plain, with_older_linkerd: None };
        };
        if protocol != Protocol::Tcp || !tunnel.carries(port) {
            return DirectPorts { ports: plain, with_older_linkerd: None };
        }
        let tunnelled = plain.on_network(Some(tunnel.port()), Some(Detour::Tunnel(tunnel)));
        let is_opaque = |server| opaque_ports(server).contains(Transport::Port(protocol, port));
        // Older versions send only opaque ports, such as 5432, to the proxy's port. For 8080 the
        // network plugin sees either port, so a rule is certain only if it allows both.
        if tunnel == Tunnel::Linkerd && !servers.iter().all(is_opaque) {
            return DirectPorts { ports: tunnelled, with_older_linkerd: Some(plain) };
        }
        DirectPorts { ports: tunnelled, with_older_linkerd: None }
    }

    /// The port that a network policy must allow between the client and the server themselves;
    /// `None` if the hop has another end.
    pub fn for_rule(&self, direction: Direction) -> Option<u16> {
        let is_direct =
            !matches!(self.detour, Some(Detour::Waypoint(_) | Detour::ServiceAddress(_)));
        self.at(direction, Layer::Network).filter(|_| is_direct)
    }

    /// The layers that the hop passes in one direction, each with the port that it sees.
    pub(crate) fn layers(&self, direction: Direction) -> impl Iterator<Item = (Layer, u16)> {
        Layer::ALL.into_iter().filter_map(move |layer| Some((layer, self.at(direction, layer)?)))
    }

    /// The same hop, if the network plugin sees `port` at both ends.
    pub(crate) fn on_network(&self, port: Option<u16>, detour: Option<Detour>) -> Self {
        Self { egress: port, ingress: port, detour, ..*self }
    }

    /// The port that one enforcer sees.
    pub(crate) fn at(&self, direction: Direction, layer: Layer) -> Option<u16> {
        match (layer, direction) {
            (Layer::Network, Direction::Egress) => self.egress,
            (Layer::Network, Direction::Ingress) => self.ingress,
            (Layer::Mesh, _) => self.mesh,
        }
    }
}

impl From<(Protocol, u16)> for Ports {
    fn from((protocol, port): (Protocol, u16)) -> Self {
        Self { protocol, egress: Some(port), ingress: Some(port), mesh: Some(port), detour: None }
    }
}

impl fmt::Display for Detour {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Tunnel(tunnel) => {
                let mesh = match tunnel {
                    Tunnel::Ambient => "Istio",
                    Tunnel::Linkerd => "Linkerd",
                };
                write!(formatter, "network policies see port {} of {mesh}'s tunnel", tunnel.port())
            }
            Self::Waypoint(gateway) => write!(
                formatter,
                "network policies see the pods of the waypoint {gateway}, on port {}",
                Tunnel::Ambient.port()
            ),
            Self::ServiceSelector => formatter.write_str("the network plugin opens a Service for egress rules that match its selector and its target port"),
            Self::ServiceAddress(port) => write!(formatter, "the network plugin checks egress on the Service's address and its port {port}"),
            Self::Unproxied => formatter.write_str("an annotation of the client excludes the port or address from its proxy, so it has no mesh identity"),
            Self::Hairpin => formatter.write_str("the pod calls itself through a Service"),
        }
    }
}

impl Proxy {
    pub(crate) fn of(endpoint: &Endpoint) -> Self {
        let Endpoint::Pod(pod) = endpoint else { return Self::None };
        match pod.traits.mesh {
            Some(MeshMode::Ambient) => Self::Ztunnel,
            Some(MeshMode::Waypoint) => Self::Waypoint,
            Some(MeshMode::Sidecar) => Self::Sidecar {
                accepts_tunnels: pod.labels.value("networking.istio.io/tunnel") == Some("http"),
            },
            Some(MeshMode::Outside) | None => {
                linkerd_namespace(&pod.labels).map_or(Self::None, |_| Self::Linkerd)
            }
        }
    }

    /// The tunnel of a client's TCP connections to a server. Two sidecars need none.
    fn tunnel_to(self, server: Self) -> Option<Tunnel> {
        match (self, server) {
            (
                Self::Ztunnel | Self::Waypoint | Self::Sidecar { .. },
                Self::Ztunnel | Self::Waypoint,
            )
            | (Self::Ztunnel | Self::Waypoint, Self::Sidecar { accepts_tunnels: true }) => {
                Some(Tunnel::Ambient)
            }
            (Self::Linkerd, Self::Linkerd) => Some(Tunnel::Linkerd),
            (_, _) => None,
        }
    }
}

/// For a client that a mesh recorded by its identity, the pods of each workload that it may have been.
pub fn tunnelled_clients(index: &Index, client: &Peer) -> Vec<Vec<Endpoint>> {
    let (PeerType::ServiceAccount, Some(namespace), Some(account)) =
        (PeerType::from(&client.kind), &client.namespace, &client.name)
    else {
        return Vec::new();
    };
    let pods_of = |workload: &Workload| {
        let endpoints = index.endpoints_of(workload)?;
        let pods = endpoints
            .iter()
            .filter(|pod| {
                matches!(Proxy::of(pod), Proxy::Ztunnel | Proxy::Waypoint | Proxy::Sidecar { .. })
            })
            .filter_map(Endpoint::as_pod);
        let pods: Vec<_> = pods
            .map(|pod| {
                Endpoint::Pod(PodEndpoint {
                    identity: client.identity.clone(),
                    name: None,
                    ..pod.clone()
                })
            })
            .collect();
        if pods.is_empty() { None } else { Some(pods) }
    };
    index.possible_users_of(namespace, account).iter().filter_map(pods_of).collect()
}

/// The endpoint with its addresses of one family; `None` if all are of the other.
pub(crate) fn with_family(endpoint: &Endpoint, is_family: fn(&IpAddr) -> bool) -> Option<Endpoint> {
    let in_family = |addresses: &[IpAddr]| {
        let in_family: Vec<IpAddr> = addresses.iter().copied().filter(is_family).collect();
        // A pod of a manifest has no address yet, and may get one of either family.
        if addresses.is_empty() || !in_family.is_empty() { Some(in_family) } else { None }
    };
    Some(match endpoint {
        Endpoint::Pod(pod) => {
            let mut pod = PodEndpoint { addresses: in_family(&pod.addresses)?, ..pod.clone() };
            if let Some(networks) = &mut pod.traits.possible_networks
                && networks.iter().any(|network| is_family(&network.addr()))
            {
                *networks =
                    networks.iter().copied().filter(|network| is_family(&network.addr())).collect();
            }
            Endpoint::Pod(pod)
        }
        Endpoint::Node { name, labels, addresses } => Endpoint::Node {
            name: name.clone(),
            labels: labels.clone(),
            addresses: in_family(addresses)?,
        },
        Endpoint::Address(address) => Endpoint::Address(*in_family(&[*address])?.first()?),
        Endpoint::DomainName(_) | Endpoint::Foreign(_) | Endpoint::Unknown => endpoint.clone(),
    })
}

/// The ports of a server that every version of Linkerd sends through its proxy's port.
pub(crate) fn opaque_ports(server: &Endpoint) -> TransportSet {
    server
        .proxy_settings()
        .and_then(|proxy| proxy.opaque.clone())
        .unwrap_or_else(|| TransportSet::tcp(LINKERD_OPAQUE_PORTS))
}

/// A doubt that names what denies; `None` if the decision allows.
pub(crate) fn doubt_about(decision: &ExplainedDecision, reason: &str) -> Option<Doubt> {
    if decision.is_allowed {
        return None;
    }
    let (policy, rule) = match &decision.reason {
        DecisionReason::Rule(rule) => (rule.policy.clone(), rule.name.clone()),
        DecisionReason::Isolated(policies) => (policies.first()?.clone(), None),
        DecisionReason::NotAPod
        | DecisionReason::SamePod
        | DecisionReason::OwnNode
        | DecisionReason::Default => return None,
    };
    Some(Doubt { policy, rule, reason: reason.to_owned() })
}

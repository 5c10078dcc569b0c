//! Splits ports into groups that take the same route, so that one port can stand for each group.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

use netenf_learn::mesh::Tunnel;
use netenf_objects::Index;
use netenf_policy::{Endpoint, Protocol, ProxySettings, TransportSet};

use super::{Call, Route, Via};
use crate::hop::unproxied::outbound_ports;
use crate::hop::{Detour, Proxy, opaque_ports};

/// What the routes of a client depend on.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum ClientKind {
    /// It has no proxy.
    Plain,
    /// A node, or a pod on its network.
    Node,
    /// A pod in a mesh.
    Proxied { proxy: Proxy, settings: Option<Arc<ProxySettings>>, is_ipv6: Option<bool> },
}

impl ClientKind {
    pub(crate) fn of(client: &Endpoint) -> Self {
        let (proxy, settings) = (Proxy::of(client), client.proxy_settings().cloned());
        if matches!(client, Endpoint::Node { .. }) {
            Self::Node
        } else if proxy == Proxy::None && settings.is_none() {
            Self::Plain
        } else {
            let is_ipv6 = client.addresses().first().map(IpAddr::is_ipv6);
            Self::Proxied { proxy, settings, is_ipv6 }
        }
    }

    /// One of the `clients` for each kind.
    pub(crate) fn examples(clients: &[Endpoint]) -> BTreeMap<Self, &Endpoint> {
        clients.iter().map(|client| (Self::of(client), client)).collect()
    }
}

/// Some of `ports`, which together take all routes that any of them takes.
pub(crate) fn typical_ports(
    index: &Index,
    clients: &[Endpoint],
    servers: &[Endpoint],
    ports: &TransportSet,
) -> BTreeSet<(Protocol, u16)> {
    let mut groups = vec![ports.clone()];
    for client in ClientKind::examples(clients).into_values() {
        groups = split(groups, client, servers);
    }
    let pod = servers.first().and_then(Endpoint::as_pod);
    let services = pod.into_iter().flat_map(|pod| index.service_ports(pod, Protocol::Tcp));
    for (.., target) in services {
        groups = split_at(groups, &TransportSet::tcp([target]));
    }
    groups.iter().flat_map(first_ports).collect()
}

/// Whether one of the `clients` reaches one of the `ports` of `server` through `tunnel`.
pub(crate) fn uses_tunnel(
    index: &Index,
    tunnel: Tunnel,
    clients: &[Endpoint],
    server: &Endpoint,
    ports: &TransportSet,
) -> bool {
    let servers = std::slice::from_ref(server);
    typical_ports(index, clients, servers, ports).into_iter().any(|transport| {
        let call = Call { clients, servers, transport, via: &Via::MeshRecording };
        let route = Route::new(index, None, call);
        route.hops().any(|hop| hop.ports.detour == Some(Detour::Tunnel(tunnel)))
    })
}

/// The first port of each range.
pub(crate) fn first_ports(ports: &TransportSet) -> impl Iterator<Item = (Protocol, u16)> {
    let of_protocol = |protocol| ports.ports(protocol).map(move |range| (protocol, *range.start()));
    Protocol::ALL.into_iter().flat_map(of_protocol)
}

/// Splits `groups` wherever the route from `client` to the address of a server may change.
pub(super) fn split(
    groups: Vec<TransportSet>,
    client: &Endpoint,
    servers: &[Endpoint],
) -> Vec<TransportSet> {
    let ClientKind::Proxied { proxy, .. } = ClientKind::of(client) else { return groups };
    if servers.iter().all(|server| server.as_pod().is_none()) {
        return groups;
    }
    let mut borders = outbound_ports(client, servers.iter().flat_map(Endpoint::addresses));
    let mut tcp = TransportSet::default();
    tcp.insert(Protocol::Tcp, 1..=u16::MAX);
    borders.insert(tcp);
    let tunnel = if proxy == Proxy::Linkerd { Tunnel::Linkerd } else { Tunnel::Ambient };
    borders.insert(TransportSet::tcp(tunnel.proxy_ports().iter().copied()));
    for server in servers {
        borders.extend(server.proxy_settings().map(|settings| settings.inbound.clone()));
        if tunnel == Tunnel::Linkerd {
            borders.insert(opaque_ports(server));
        }
    }
    borders.iter().fold(groups, split_at)
}

fn split_at(groups: Vec<TransportSet>, border: &TransportSet) -> Vec<TransportSet> {
    let halves =
        groups.into_iter().flat_map(|group| [group.intersection(border), group.difference(border)]);
    halves.filter(|half| !half.is_empty()).collect()
}

//! Whether a call skips the proxy of its client. That depends on the address and the port that the
//! client calls, which a Service may change.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;

use netenf_objects::Index;
use netenf_policy::{Endpoint, Protocol, Transport, TransportSet};

/// What a client calls.
#[derive(Debug)]
pub(crate) struct Target {
    /// Empty if they are not known.
    addresses: Vec<IpAddr>,
    transport: Transport,
}

impl Target {
    /// The servers' own addresses.
    pub(crate) fn direct(servers: &[Endpoint], (protocol, port): (Protocol, u16)) -> Self {
        Self {
            addresses: servers.iter().flat_map(Endpoint::addresses).copied().collect(),
            transport: Transport::Port(protocol, port),
        }
    }

    /// A port of the Service with this name in the namespace of `servers`.
    pub(crate) fn service(
        index: &Index,
        servers: &[Endpoint],
        name: &str,
        (protocol, port): (Protocol, u16),
    ) -> Self {
        let pod = servers.iter().find_map(Endpoint::as_pod);
        // The name of a headless Service resolves to the addresses of its pods.
        let service = pod.and_then(|pod| index.as_service(pod, name)).map(Endpoint::Pod);
        Self::direct(service.as_ref().map_or(servers, std::slice::from_ref), (protocol, port))
    }

    /// What clients call to reach a port of `servers`: their Services, or else they themselves.
    pub(crate) fn leading_to(
        index: &Index,
        servers: &[Endpoint],
        transport: (Protocol, u16),
    ) -> Vec<Self> {
        let pod = servers.first().and_then(Endpoint::as_pod);
        let services = pod.into_iter().flat_map(|pod| index.services_to(pod, transport));
        let targets: Vec<_> = services
            .map(|(name, port)| Self::service(index, servers, name, (transport.0, port)))
            .collect();
        if targets.is_empty() { vec![Self::direct(servers, transport)] } else { targets }
    }

    /// Whether the targets have only IPv4 addresses, or only IPv6 addresses; `None` for both or none.
    pub(crate) fn is_ipv4(targets: &[Self]) -> Option<bool> {
        let mut families = targets.iter().flat_map(|target| &target.addresses).map(IpAddr::is_ipv4);
        families.next().filter(|first| families.all(|family| family == *first))
    }

    /// Whether the client calls one of its addresses without its proxy.
    pub(crate) fn skips_proxy_of(&self, client: &Endpoint) -> bool {
        outbound_ports(client, self.addresses.iter())
            .iter()
            .any(|ports| ports.contains(self.transport))
    }
}

/// Whether any call of the pod skips its proxy.
pub(crate) fn may_skip_proxy(client: &Endpoint) -> bool {
    client.has_unproxied_addresses()
        || client.proxy_settings().is_some_and(|proxy| !proxy.outbound.is_empty())
}

/// The different sets of ports that skip the client's proxy, for those `addresses` that it can call.
pub(crate) fn outbound_ports<'a>(
    client: &Endpoint,
    addresses: impl Iterator<Item = &'a IpAddr>,
) -> BTreeSet<TransportSet> {
    let Some(proxy) = client.proxy_settings() else { return [TransportSet::default()].into() };
    let own = client.addresses();
    let reachable = addresses.filter(|address| {
        own.is_empty() || own.iter().any(|source| source.is_ipv4() == address.is_ipv4())
    });
    let sets: BTreeSet<_> = reachable.map(|address| proxy.outbound_to(Some(*address))).collect();
    if sets.is_empty() { [proxy.outbound_to(None)].into() } else { sets }
}

/// The client for which exactly these ports skip the proxy, whatever the address is.
fn with_outbound_ports(mut client: Endpoint, ports: TransportSet) -> Endpoint {
    if let Endpoint::Pod(pod) = &mut client
        && let Some(proxy) = pod.traits.proxy_settings.as_mut().map(Arc::make_mut)
    {
        (proxy.outbound, proxy.excluded_networks, proxy.included) = (ports, Vec::new(), None);
    }
    client
}

/// The client of one call, for which the server's port no longer decides whether it skips its proxy.
pub(crate) fn as_client(client: Endpoint, skips_proxy: bool) -> Endpoint {
    if skips_proxy {
        client.without_proxy()
    } else {
        with_outbound_ports(client, TransportSet::default())
    }
}

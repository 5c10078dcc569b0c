//! Whether a call skips the proxy of its client. That depends on the port that the client calls, which
//! a Service may change.

use std::sync::Arc;

use netenf_objects::Index;
use netenf_policy::{Direction, Endpoint, Protocol, Rule, Transport, TransportSet};

/// Whether the pod excludes any outbound port from its proxy.
pub(crate) fn has_outbound_ports(client: &Endpoint) -> bool {
    client.unproxied().is_some_and(|ports| !ports.outbound.is_empty())
}

/// The ports that clients call to reach a port of `server`: those of its Services, or else that one.
pub(crate) fn called_ports(
    index: &Index,
    server: Option<&Endpoint>,
    (protocol, port): (Protocol, u16),
) -> Vec<Transport> {
    let services =
        server.and_then(Endpoint::as_pod).map(|pod| index.services_to(pod, (protocol, port)));
    let ports: Vec<_> = services
        .into_iter()
        .flatten()
        .map(|(_, called)| Transport::Port(protocol, called))
        .collect();
    if ports.is_empty() { vec![Transport::Port(protocol, port)] } else { ports }
}

pub(crate) fn skips_any(pod: &Endpoint, direction: Direction, ports: &[Transport]) -> bool {
    ports.iter().any(|port| pod.skips_proxy(direction, *port))
}

/// The client of one call, for which the server's port no longer decides whether it skips its proxy.
pub(crate) fn as_client(mut client: Endpoint, skips_proxy: bool) -> Endpoint {
    if skips_proxy {
        return client.without_proxy();
    }
    if let Endpoint::Pod(pod) = &mut client
        && let Some(ports) = &mut pod.traits.unproxied
    {
        Arc::make_mut(ports).outbound = TransportSet::default();
    }
    client
}

/// Whether each TCP port of a rule skips the proxy of its server, or those of all clients.
pub(crate) fn needs_no_tunnel(
    index: &Index,
    rule: &Rule,
    [clients, servers]: [&[Endpoint]; 2],
) -> bool {
    let is_direct = |server: &Endpoint, port| {
        let is_skipped =
            |called| clients.iter().all(|client| client.skips_proxy(Direction::Egress, called));
        server.skips_proxy(Direction::Ingress, Transport::Port(Protocol::Tcp, port))
            || (!clients.is_empty()
                && called_ports(index, Some(server), (Protocol::Tcp, port))
                    .into_iter()
                    .all(is_skipped))
    };
    clients.first().into_iter().chain(servers.first()).any(|pod| pod.unproxied().is_some())
        && servers.iter().all(|server| {
            let ports = rule.transports(server.named_ports());
            ports.ports(Protocol::Tcp).cloned().flatten().all(|port| is_direct(server, port))
        })
}

//! Finds the hops of a call. It reads the cluster's objects, and no policy.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::net::IpAddr;

use netenf_learn::mesh::Tunnel;
use netenf_objects::{Index, Plugin};
use netenf_policy::{DEFAULT_TRUST_DOMAIN, Direction, Endpoint, Protocol, Transport, Waypoint};

use super::node_firewall::NodeFirewalls;
use super::unknown_address::Name;
use super::{Call, Hop, Route, Via, is_api_server};
use crate::hop::unproxied::{as_client, called_ports, has_outbound_ports, skips_any};
use crate::hop::{Detour, LINKERD_OPAQUE_PORTS, Ports, Proxy, with_family};
use crate::reachability::waypoint::{at, behind, pods_of};

const LINKERD_DOUBT: &str = "recent versions of Linkerd send all ports to 4143, and older ones only opaque ports; allow both";
const HAIRPIN_DOUBT: &str =
    "some network plugins apply policies when a Service sends a pod's connection back to it";

/// Endpoints with the same proxy.
type Group<'a> = (Proxy, Cow<'a, [Endpoint]>);

/// Finds the hops of one call.
struct Router<'a> {
    index: &'a Index,
    call: Call<'a>,
    plugin: Plugin,
    trust_domain: &'a str,
}

impl<'a> Route<'a> {
    /// The hops of a call. Waypoints have their identities in `trust_domain`.
    pub fn new(index: &'a Index, trust_domain: Option<&'a str>, call: Call<'a>) -> Self {
        let plugin = index.network_plugin().unwrap_or(Plugin::OTHER);
        let trust_domain = trust_domain.unwrap_or(DEFAULT_TRUST_DOMAIN);
        let router = Router { index, call, plugin, trust_domain };
        let mut route = Self { firewalls: NodeFirewalls::of(index, call), ..Self::default() };
        let called = router.called_ports();
        let skips_proxy =
            call.clients.iter().any(|client| skips_any(client, Direction::Egress, &called));
        let own_port = [Transport::Port(call.transport.0, call.transport.1)];
        let server_groups = by_proxy(call.servers, Direction::Ingress, &own_port);
        for clients in &by_proxy(call.clients, Direction::Egress, &called) {
            for servers in &server_groups {
                let mut direct = router.direct(clients, servers);
                if skips_proxy && clients.0 == Proxy::None && servers.0 != Proxy::None {
                    direct.ports.detour.get_or_insert(Detour::Unproxied);
                }
                if let Some(waypoint) = router.waypoint(clients, servers) {
                    route.paths.push(router.through(&waypoint, direct, servers.0));
                    route.waypoint = Some(waypoint);
                } else {
                    let hairpin = router.hairpin(&direct, clients.0);
                    let service = router.split_at_service(&mut direct, clients.0);
                    route.paths.push(service.into_iter().chain([direct]).chain(hairpin).collect());
                }
            }
        }
        route
    }
}

impl<'a> Router<'a> {
    /// The ports that the clients may have called; none if that does not matter.
    fn called_ports(&self) -> Vec<Transport> {
        let Call { clients, servers, transport, via } = self.call;
        match via {
            _ if !clients.iter().any(has_outbound_ports) => Vec::new(),
            Via::Address => vec![Transport::Port(transport.0, transport.1)],
            Via::Service { port, .. } => vec![Transport::Port(transport.0, *port)],
            Via::Recording | Via::MeshRecording => {
                called_ports(self.index, servers.first(), transport)
            }
        }
    }

    fn direct(&self, (client, clients): &Group<'a>, (server, servers): &Group<'a>) -> Hop<'a> {
        let (protocol, port) = self.call.transport;
        let plain = Ports::from(self.call.transport);
        let mut hop = Hop::new(clients.clone(), servers.clone(), plain.clone());
        if let Some(servers) = self.in_family_of_service(servers) {
            hop.servers = servers.into();
        }
        let is_from_node = clients.iter().any(|client| matches!(client, Endpoint::Node { .. }));
        if is_from_node
            && *self.call.via != Via::Recording
            && servers.iter().all(|server| server.as_pod().is_some())
        {
            hop.clients =
                clients.iter().flat_map(|client| self.index.as_client_of_pods(client)).collect();
        }
        hop.name = Name::among(self.index, hop.ends());
        let is_proxied = protocol == Protocol::Tcp && *client != Proxy::None;
        let tunnel = client.tunnel_to(*server).filter(|tunnel| is_proxied && tunnel.carries(port));
        match (self.call.via, tunnel) {
            (Via::Recording, _) | (Via::Address | Via::MeshRecording, None) => {}
            (Via::Address | Via::MeshRecording | Via::Service { .. }, Some(tunnel)) => {
                hop.ports = plain.on_network(Some(tunnel.port()), Some(Detour::Tunnel(tunnel)));
                if tunnel == Tunnel::Linkerd && !LINKERD_OPAQUE_PORTS.contains(&port) {
                    hop.alternative = Some((plain, LINKERD_DOUBT));
                }
            }
            (&Via::Service { port: called, .. }, None) => {
                // A proxy chooses the pod itself, so the plugin does not see the Service.
                if self.plugin.compat.service_ports && !is_proxied && called != port {
                    let detour = Some(Detour::ServicePort(called));
                    hop.ports = Ports { egress: Some(called), detour, ..plain };
                }
            }
        }
        hop
    }

    /// Moves the egress of `direct` to a hop of its own, if the plugin checks it before the Service is
    /// translated.
    fn split_at_service(&self, direct: &mut Hop<'a>, client: Proxy) -> Option<Hop<'a>> {
        let Via::Service { name, port } = self.call.via else { return None };
        let is_proxied = self.call.transport.0 == Protocol::Tcp && client != Proxy::None;
        let server =
            direct.servers.first().filter(|_| self.plugin.compat.service_ports && !is_proxied)?;
        let service = match server.as_pod() {
            Some(pod) => Endpoint::Pod(self.index.as_service(pod, name)?),
            None if is_api_server(self.index, &direct.servers, self.call.transport) => {
                Endpoint::Address(self.index.checked_api_service()?.ip())
            }
            None => return None,
        };
        let detour = Some(Detour::ServicePort(*port));
        let ports = Ports {
            egress: direct.ports.egress.take(),
            ingress: None,
            mesh: None,
            detour,
            ..direct.ports
        };
        Some(Hop::new(direct.clients.clone(), vec![service], ports))
    }

    /// Dual-stack servers as a Service with one address family reaches them.
    fn in_family_of_service(&self, servers: &[Endpoint]) -> Option<Vec<Endpoint>> {
        let Via::Service { name, .. } = self.call.via else { return None };
        let pod =
            servers.iter().filter_map(Endpoint::as_pod).find(|pod| pod.addresses.len() > 1)?;
        let [address] = self.index.service_addresses(&pod.namespace, name)[..] else { return None };
        let is_family = if address.is_ipv4() { IpAddr::is_ipv4 } else { IpAddr::is_ipv6 };
        Some(servers.iter().filter_map(|server| with_family(server, is_family)).collect())
    }

    /// The hop of the clients that a Service may send to themselves. Without their names, they are
    /// peers like any other.
    fn hairpin(&self, direct: &Hop<'_>, client: Proxy) -> Option<Hop<'a>> {
        let Via::Service { .. } = self.call.via else { return None };
        let key = |end: &Endpoint| {
            end.as_pod().and_then(|pod| Some((pod.namespace.clone(), pod.name.clone()?)))
        };
        let servers: BTreeMap<_, _> =
            direct.servers.iter().filter_map(|server| Some((key(server)?, server))).collect();
        let pairs = direct.clients.iter().filter_map(|client| {
            let server = *servers.get(&key(client)?)?;
            Some((unnamed(client.clone()), unnamed(server.clone())))
        });
        let (clients, servers): (Vec<_>, Vec<_>) = pairs.unzip();
        clients.first()?;
        // A proxy chooses the pod itself, so the connection does not leave the pod.
        let is_proxied = client != Proxy::None && self.call.transport.0 == Protocol::Tcp;
        let restricted = Ports { detour: Some(Detour::Hairpin), ..direct.ports };
        let mesh_only = restricted.on_network(None, Some(Detour::Hairpin));
        let (ports, alternative) = match self.plugin.restricts_hairpin {
            Some(true) if !is_proxied => (restricted, None),
            None if !is_proxied => (restricted, Some((mesh_only, HAIRPIN_DOUBT))),
            Some(_) | None => (mesh_only, None),
        };
        Some(Hop { alternative, ..Hop::new(clients, servers, ports) })
    }

    fn waypoint(&self, (client, _): &Group<'_>, (_, servers): &Group<'_>) -> Option<Waypoint> {
        if *client != Proxy::Ztunnel || self.call.transport.0 != Protocol::Tcp {
            return None;
        }
        let service = match self.call.via {
            Via::Service { name, .. } => Some(&**name),
            Via::Address | Via::Recording => None,
            Via::MeshRecording => return None,
        };
        self.index.waypoint(servers.first()?.as_pod()?, service)
    }

    /// The hops to a waypoint and from it. In the mesh, the waypoint sees the client and the pod sees
    /// the waypoint's identity. The network sees the waypoint's pods.
    fn through(&self, waypoint: &Waypoint, direct: Hop<'a>, server: Proxy) -> Vec<Hop<'a>> {
        let Hop { clients, servers, ports, .. } = direct;
        let (mesh, network) = (ports.on_network(None, None), Ports { mesh: None, ..ports });
        let callers: Vec<_> = clients.iter().cloned().map(unnamed).collect();
        let proxied: Vec<_> =
            callers.iter().map(|client| behind(waypoint, self.trust_domain, client)).collect();
        let mut hops = Vec::new();
        if self.index.has_waypoint_policies() {
            let fronts: Vec<_> = servers.iter().map(|server| at(waypoint, server)).collect();
            hops.push(Hop::new(callers, fronts, mesh.clone()));
        }
        hops.push(Hop::new(proxied, servers.clone(), mesh));
        if *self.call.via == Via::Recording {
            hops.push(Hop::new(clients, servers, network));
            return hops;
        }
        let pods = pods_of(self.index, waypoint);
        let on =
            |port| network.on_network(Some(port), Some(Detour::Waypoint(waypoint.gateway.clone())));
        let port = Proxy::Waypoint.tunnel_to(server).map_or(self.call.transport.1, Tunnel::port);
        hops.push(Hop::new(clients, pods.clone(), on(Tunnel::Ambient.port())));
        hops.push(Hop::new(pods, servers, on(port)));
        hops
    }
}

impl<'a> Hop<'a> {
    fn new(
        clients: impl Into<Cow<'a, [Endpoint]>>,
        servers: impl Into<Cow<'a, [Endpoint]>>,
        ports: Ports,
    ) -> Self {
        Self {
            clients: clients.into(),
            servers: servers.into(),
            ports,
            alternative: None,
            name: None,
        }
    }
}

/// The endpoint without the name by which a pod may always reach itself.
fn unnamed(mut endpoint: Endpoint) -> Endpoint {
    if let Endpoint::Pod(pod) = &mut endpoint {
        pod.name = None;
    }
    endpoint
}

/// Groups clients by the proxy for the port that they call, or servers by that for their own.
fn by_proxy<'a>(
    endpoints: &'a [Endpoint],
    direction: Direction,
    ports: &[Transport],
) -> Vec<Group<'a>> {
    let proxy_of = |endpoint: &Endpoint| {
        if skips_any(endpoint, direction, ports) { Proxy::None } else { Proxy::of(endpoint) }
    };
    let Some(proxy) = endpoints.first().map(proxy_of) else { return Vec::new() };
    if endpoints
        .iter()
        .all(|endpoint| proxy_of(endpoint) == proxy && endpoint.unproxied().is_none())
    {
        return vec![(proxy, endpoints.into())];
    }
    let mut groups: BTreeMap<Proxy, Vec<Endpoint>> = BTreeMap::new();
    for endpoint in endpoints {
        let seen = match direction {
            Direction::Egress => as_client(endpoint.clone(), skips_any(endpoint, direction, ports)),
            Direction::Ingress => endpoint.clone(),
        };
        groups.entry(proxy_of(endpoint)).or_default().push(seen);
    }
    groups.into_iter().map(|(proxy, endpoints)| (proxy, endpoints.into())).collect()
}

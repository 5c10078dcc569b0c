//! Finds the hops of a call. It reads the cluster's objects, and no policy.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::net::IpAddr;

use netenf_learn::mesh::Tunnel;
use netenf_objects::{Index, Plugin};
use netenf_policy::{
    DEFAULT_TRUST_DOMAIN, Direction, Endpoint, PodEndpoint, Protocol, Transport, Waypoint,
};

use super::{Call, CalledService, Hop, Role, Route, Via, is_api_server, waypoint};
use crate::hop::unproxied::{Target, as_client, may_skip_proxy};
use crate::hop::{Detour, DirectPorts, Ports, Proxy, with_family};

const LINKERD_DOUBT: &str = "recent versions of Linkerd send all ports to 4143, and older ones only opaque ports; allow both";
const HAIRPIN_DOUBT: &str =
    "some network plugins apply policies when a Service sends a pod's connection back to it";

/// Endpoints with the same proxy.
type Group<'a> = (Proxy, Cow<'a, [Endpoint]>);

/// Finds the hops of one call.
pub(super) struct Router<'a> {
    pub(super) index: &'a Index,
    pub(super) call: Call<'a>,
    pub(super) plugin: Plugin,
    pub(super) trust_domain: &'a str,
    /// Whether a policy decides at waypoints.
    pub(super) has_waypoint_policies: bool,
}

impl<'a> Route<'a> {
    /// The hops of a call. Waypoints have their identities in `trust_domain`.
    pub fn new(index: &'a Index, trust_domain: Option<&'a str>, call: Call<'a>) -> Self {
        Router::new(index, trust_domain, call).route()
    }
}

impl<'a> Router<'a> {
    pub(super) fn new(index: &'a Index, trust_domain: Option<&'a str>, call: Call<'a>) -> Self {
        Self {
            index,
            call,
            plugin: index.network_plugin().unwrap_or(Plugin::OTHER),
            trust_domain: trust_domain.unwrap_or(DEFAULT_TRUST_DOMAIN),
            has_waypoint_policies: index.has_waypoint_policies(),
        }
    }

    pub(super) fn route(&self) -> Route<'a> {
        let Self { index, call, .. } = *self;
        let mut route = Route { index, call, paths: Vec::new(), waypoint: None };
        for (servers, targets) in self.by_target() {
            self.add_paths(&mut route, servers, &targets);
        }
        route
    }

    fn add_paths(&self, route: &mut Route<'a>, servers: Cow<'a, [Endpoint]>, targets: &[Target]) {
        let Call { clients, transport: (protocol, port), .. } = self.call;
        let skips = |client: &Endpoint| targets.iter().any(|target| target.skips_proxy_of(client));
        let skips_proxy = clients.iter().any(skips);
        let server_groups = by_proxy(servers, Direction::Ingress, |server| {
            server.skips_proxy(Direction::Ingress, Transport::Port(protocol, port))
        });
        for clients in &self.by_labels(by_proxy(clients.into(), Direction::Egress, skips)) {
            for servers in &server_groups {
                let mut direct = self.direct(clients, servers);
                if skips_proxy && clients.0 == Proxy::None {
                    direct.client_role = Role::WithoutProxy;
                    if servers.0 != Proxy::None {
                        direct.ports.detour.get_or_insert(Detour::Unproxied);
                    }
                } else if !targets.is_empty() {
                    direct.client_role = Role::WithProxy;
                }
                if let Some(waypoint) = self.waypoint(clients, servers) {
                    route.paths.push(self.through(&waypoint, direct, servers.0));
                    route.waypoint = Some(waypoint);
                } else {
                    let hairpin = self.hairpin(&direct, clients.0);
                    let service = self.split_at_service(&mut direct, clients.0);
                    route.paths.push(service.into_iter().chain([direct]).chain(hairpin).collect());
                }
            }
        }
    }

    /// The servers, in groups toward which the same clients skip their proxies.
    fn by_target(&self) -> Vec<(Cow<'a, [Endpoint]>, Vec<Target>)> {
        let Call { clients, servers, .. } = self.call;
        if !clients.iter().any(Endpoint::has_unproxied_addresses) {
            return vec![(servers.into(), self.targets(servers))];
        }
        let mut groups: BTreeMap<Vec<bool>, Vec<Endpoint>> = BTreeMap::new();
        for server in servers {
            let targets = self.targets(std::slice::from_ref(server));
            let skipping = clients
                .iter()
                .map(|client| targets.iter().any(|target| target.skips_proxy_of(client)));
            groups.entry(skipping.collect()).or_default().push(server.clone());
        }
        let with_targets = |servers: Vec<Endpoint>| {
            let targets = self.targets(&servers[..1]);
            (servers.into(), targets)
        };
        groups.into_values().map(with_targets).collect()
    }

    /// What the clients may have called; nothing if that does not matter.
    fn targets(&self, servers: &[Endpoint]) -> Vec<Target> {
        let Call { clients, transport, via, .. } = self.call;
        match via {
            _ if !clients.iter().any(may_skip_proxy) => Vec::new(),
            Via::Address => vec![Target::direct(servers, transport)],
            Via::Service { name, port } => {
                vec![Target::service(self.index, servers, name, (transport.0, *port))]
            }
            Via::Recording | Via::MeshRecording => {
                Target::leading_to(self.index, servers, transport)
            }
        }
    }

    fn direct(&self, (client, clients): &Group<'a>, (server, servers): &Group<'a>) -> Hop<'a> {
        let DirectPorts { ports, with_older_linkerd } = match self.call.via {
            Via::Recording => {
                DirectPorts { ports: self.call.transport.into(), with_older_linkerd: None }
            }
            Via::Address | Via::MeshRecording | Via::Service { .. } => {
                Ports::between(*client, *server, servers, self.call.transport)
            }
        };
        let mut hop = Hop::new(clients.clone(), servers.clone(), ports);
        hop.alternative = with_older_linkerd.map(|ports| (ports, LINKERD_DOUBT));
        if let Some(is_family) = self.family_of_service(servers) {
            let narrow = |ends: &[Endpoint]| {
                ends.iter().filter_map(|end| with_family(end, is_family)).collect()
            };
            (hop.clients, hop.servers) = (narrow(clients), narrow(servers));
        }
        let is_from_node = clients.iter().any(|client| matches!(client, Endpoint::Node { .. }));
        if is_from_node
            && *self.call.via != Via::Recording
            && servers.iter().all(|server| server.as_pod().is_some())
        {
            hop.client_role = Role::NodeClient;
            hop.clients = hop.client_role.apply(self.index, clients).into();
        }
        hop
    }

    /// Moves the egress of `direct` to a hop of its own, if the plugin checks it before the Service is
    /// translated.
    fn split_at_service(&self, direct: &mut Hop<'a>, client: Proxy) -> Option<Hop<'a>> {
        let Via::Service { name, port } = self.call.via else { return None };
        let is_proxied = self.call.transport.0 == Protocol::Tcp && client != Proxy::None;
        // A proxy chooses a pod itself, so the plugin never sees the address of the Service.
        if !self.plugin.compat.service_ports || is_proxied {
            return None;
        }
        let server = direct.servers.first()?;
        let (protocol, target) = self.call.transport;
        let to = |server, detour| {
            let ports = Ports {
                protocol,
                egress: Some(*port),
                ingress: None,
                mesh: None,
                detour: Some(detour),
            };
            Hop::new(direct.clients.clone(), vec![server], ports)
        };
        let hop = if let Some(pod) = server.as_pod()
            && let Some(seen) = self.index.as_service(pod, name)
        {
            let own = self.index.service_ports(pod, protocol).filter(|(own, ..)| *own == &**name);
            let ports = own.map(|(_, port, target)| (port, target)).collect();
            let service = CalledService { pod: seen.clone(), protocol, port: *port, target, ports };
            let detour = if service.is_first_port() {
                Detour::ServiceSelector
            } else {
                Detour::ServiceAddress(*port)
            };
            Hop { service: Some(service.into()), ..to(Endpoint::Pod(seen), detour) }
        } else {
            // A Service without a selector is open only by its address.
            let address = match server.as_pod() {
                Some(pod) => *self.index.service_addresses(&pod.namespace, name).first()?,
                None if is_api_server(self.index, &direct.servers, self.call.transport) => {
                    self.index.checked_api_service()?.ip()
                }
                None => return None,
            };
            Hop {
                server_role: Role::Address(address),
                ..to(Endpoint::Address(address), Detour::ServiceAddress(*port))
            }
        };
        direct.ports.egress = None;
        Some(hop)
    }

    /// Splits clients that may have different rules, if these decide how a Service is evaluated.
    fn by_labels(&self, groups: Vec<Group<'a>>) -> Vec<Group<'a>> {
        if !self.plugin.compat.service_ports || !matches!(self.call.via, Via::Service { .. }) {
            return groups;
        }
        let key = |client: &Endpoint| {
            client.as_pod().map(|pod| (pod.namespace.clone(), pod.labels.clone()))
        };
        let mut split = Vec::new();
        for (proxy, clients) in groups {
            let alike = clients.chunk_by(|client, next| key(client) == key(next));
            split.extend(alike.map(|clients| (proxy, clients.to_vec().into())));
        }
        split
    }

    /// The test for the only address family of the called Service, if an end may be dual-stack.
    fn family_of_service(&self, servers: &[Endpoint]) -> Option<fn(&IpAddr) -> bool> {
        let Via::Service { name, .. } = self.call.via else { return None };
        let may_have_ipv6 = |pod: &PodEndpoint| {
            pod.traits
                .possible_networks
                .iter()
                .flat_map(|networks| &**networks)
                .any(|network| network.addr().is_ipv6())
        };
        self.call
            .clients
            .iter()
            .chain(servers)
            .filter_map(Endpoint::as_pod)
            .find(|pod| pod.addresses.len() > 1 || may_have_ipv6(pod))?;
        let pod = servers.iter().find_map(Endpoint::as_pod)?;
        let [address] = self.index.service_addresses(&pod.namespace, name)[..] else { return None };
        Some(if address.is_ipv4() { IpAddr::is_ipv4 } else { IpAddr::is_ipv6 })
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
    fn through(&self, passed: &Waypoint, direct: Hop<'a>, server: Proxy) -> Vec<Hop<'a>> {
        let Hop { clients, servers, ports, .. } = direct;
        let (mesh, network) = (ports.on_network(None, None), Ports { mesh: None, ..ports });
        let callers: Vec<_> = clients.iter().cloned().map(unnamed).collect();
        let hop = |clients: &[Endpoint], client_role: Role, server_role: Role, ports| {
            let clients = client_role.apply(self.index, clients);
            let hop = Hop::new(clients, server_role.apply(self.index, &servers), ports);
            Hop { client_role, server_role, ..hop }
        };
        let mut hops = Vec::new();
        if self.has_waypoint_policies {
            hops.push(hop(&callers, Role::Own, Role::AtWaypoint(passed.clone()), mesh.clone()));
        }
        let behind = Role::BehindWaypoint(waypoint::identity(passed, self.trust_domain));
        hops.push(hop(&callers, behind, Role::Own, mesh));
        if *self.call.via == Via::Recording {
            hops.push(hop(&clients, Role::Own, Role::Own, network));
            return hops;
        }
        let on =
            |port| network.on_network(Some(port), Some(Detour::Waypoint(passed.gateway.clone())));
        let onward = Ports::between(Proxy::Waypoint, server, &servers, self.call.transport).ports;
        let proxy = Role::Waypoint(passed.clone());
        hops.push(hop(&clients, Role::Own, proxy.clone(), on(Tunnel::Ambient.port())));
        hops.push(hop(&[], proxy, Role::Own, on(onward.ingress.unwrap_or(self.call.transport.1))));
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
            service: None,
            client_role: Role::Own,
            server_role: Role::Own,
        }
    }
}

/// The endpoint without the name by which a pod may always reach itself.
pub(super) fn unnamed(mut endpoint: Endpoint) -> Endpoint {
    if let Endpoint::Pod(pod) = &mut endpoint {
        pod.name = None;
    }
    endpoint
}

/// Groups clients or servers by the proxy that a call passes.
fn by_proxy(
    endpoints: Cow<'_, [Endpoint]>,
    direction: Direction,
    skips: impl Fn(&Endpoint) -> bool,
) -> Vec<Group<'_>> {
    let proxy_of =
        |endpoint: &Endpoint| if skips(endpoint) { Proxy::None } else { Proxy::of(endpoint) };
    let Some(proxy) = endpoints.first().map(proxy_of) else { return Vec::new() };
    if endpoints
        .iter()
        .all(|endpoint| proxy_of(endpoint) == proxy && endpoint.proxy_settings().is_none())
    {
        return vec![(proxy, endpoints)];
    }
    let mut groups: BTreeMap<Proxy, Vec<Endpoint>> = BTreeMap::new();
    for endpoint in &*endpoints {
        let seen = match direction {
            Direction::Egress => as_client(endpoint.clone(), skips(endpoint)),
            Direction::Ingress => endpoint.clone(),
        };
        groups.entry(proxy_of(endpoint)).or_default().push(seen);
    }
    groups.into_iter().map(|(proxy, endpoints)| (proxy, endpoints.into())).collect()
}

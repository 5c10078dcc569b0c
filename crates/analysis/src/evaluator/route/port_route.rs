//! Routes that carry sets of ports, for lists of what is open.
//!
//! Their hops name roles instead of endpoints, so one route serves all clients of a kind.

use netenf_objects::Index;
use netenf_policy::{Direction, Endpoint, Layer, Protocol, TransportSet};

use super::port_group::{self, ClientKind};
use super::router::{Router, unnamed};
use super::{Call, Hop, Role, Via};
use crate::hop::Ports;

/// The hops that some ports of a server take.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct PortRoute {
    pub(crate) ports: TransportSet,
    /// The hops to each group of servers.
    pub(crate) paths: Vec<Vec<PortHop>>,
}

/// A hop of all ports of its route.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct PortHop {
    pub(crate) client: Role,
    pub(crate) server: Role,
    pub(crate) seen: SeenPorts,
    /// What older versions of Linkerd show instead.
    pub(crate) alternative: Option<SeenPorts>,
}

/// What each enforcer on a hop sees.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct SeenPorts(Vec<(Direction, Layer, SeenPort)>);

/// The port that an enforcer sees.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum SeenPort {
    /// The one that the client calls.
    Called,
    /// This TCP port of a tunnel.
    Tunnel(u16),
}

/// What routes need to know about the policies that they are evaluated with.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Mesh<'a> {
    pub(crate) trust_domain: Option<&'a str>,
    pub(crate) has_waypoint_policies: bool,
}

impl PortRoute {
    /// The routes of all ports to the addresses of `servers`, and those through their Services that
    /// differ. A port is open if one of its routes is.
    pub(crate) fn between(
        index: &Index,
        mesh: Mesh<'_>,
        client: &Endpoint,
        servers: &[Endpoint],
    ) -> Vec<Self> {
        // Lists are about two pods, not about a pod that a Service sends back to itself.
        let clients = [unnamed(client.clone())];
        let paths = |transport, via: &Via| {
            find_paths(index, mesh, Call { clients: &clients, servers, transport, via })
        };
        let mut routes: Vec<Self> = Vec::new();
        for ports in port_group::split(vec![TransportSet::all()], client, servers) {
            let Some(transport) = port_group::first_ports(&ports).next() else { continue };
            let paths = paths(transport, &Via::Address);
            match routes.iter_mut().find(|route| route.paths == paths) {
                Some(route) => route.ports = route.ports.union(&ports),
                None => routes.push(Self { ports, paths }),
            }
        }
        // Only a proxy treats the address of a Service differently.
        if let ClientKind::Proxied { .. } = ClientKind::of(client)
            && let Some(pod) = servers.first().and_then(Endpoint::as_pod)
        {
            for (name, port, target) in index.service_ports(pod, Protocol::Tcp) {
                let transport = (Protocol::Tcp, target);
                let through = paths(transport, &Via::Service { name: name.into(), port });
                if !through.is_empty() && through != paths(transport, &Via::Address) {
                    routes.push(Self { ports: TransportSet::tcp([target]), paths: through });
                }
            }
        }
        routes
    }

    /// Its only hop, if that leads from the client itself to the server itself.
    pub(crate) fn direct_hop(&self) -> Option<&PortHop> {
        let [path] = &self.paths[..] else { return None };
        let [hop] = &path[..] else { return None };
        Some(hop).filter(|hop| hop.client == Role::Own && hop.server == Role::Own)
    }

    /// Whether it passes a waypoint.
    pub(crate) fn has_waypoint(&self) -> bool {
        self.paths.iter().flatten().any(|hop| hop.client.has_waypoint())
    }
}

impl PortHop {
    fn new(hop: &Hop<'_>, called: u16) -> Self {
        Self {
            client: hop.client_role.clone(),
            server: hop.server_role.clone(),
            seen: SeenPorts::new(&hop.ports, called),
            alternative: hop.alternative.as_ref().map(|(ports, _)| SeenPorts::new(ports, called)),
        }
    }
}

impl SeenPorts {
    /// The layers that the hop passes in one direction, each with the port that it sees.
    pub(crate) fn layers(&self, direction: Direction) -> impl Iterator<Item = (Layer, SeenPort)> {
        let of_direction = self.0.iter().filter(move |(own, ..)| *own == direction);
        of_direction.map(|(_, layer, port)| (*layer, *port))
    }

    /// The port of a tunnel is in no group with the ports that it carries, so it differs from
    /// `called` for all of them.
    fn new(ports: &Ports, called: u16) -> Self {
        let mut all = Vec::new();
        for direction in Direction::BOTH {
            for (layer, port) in ports.layers(direction) {
                let seen = if port == called { SeenPort::Called } else { SeenPort::Tunnel(port) };
                all.push((direction, layer, seen));
            }
        }
        Self(all)
    }
}

fn find_paths(index: &Index, mesh: Mesh<'_>, call: Call<'_>) -> Vec<Vec<PortHop>> {
    let mut router = Router::new(index, mesh.trust_domain, call);
    router.has_waypoint_policies = mesh.has_waypoint_policies;
    // Lists have the ports of pods, not those that a plugin opens on the address of a Service.
    router.plugin.compat.service_ports = false;
    let mut paths = Vec::new();
    for hops in router.route().paths {
        // A Service of the other address family has no pairs.
        let has_pairs = hops.iter().all(|hop| hop.ends().iter().all(|end| !end.is_empty()));
        let path: Vec<_> = hops.iter().map(|hop| PortHop::new(hop, call.transport.1)).collect();
        if has_pairs && !paths.contains(&path) {
            paths.push(path);
        }
    }
    paths
}

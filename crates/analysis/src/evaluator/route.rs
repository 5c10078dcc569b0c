//! The hops of a call: which pods, addresses and ports policies see.
//!
//! A route follows from the cluster's objects. It reads no policy.

use std::borrow::Cow;
use std::sync::Arc;

use netenf_learn::ClusterLookup as _;
use netenf_objects::Index;
use netenf_policy::{Endpoint, Protocol, Waypoint};

use crate::hop::Ports;

mod needed_rule;
pub(crate) mod port_group;
pub(super) mod port_route;
pub(super) mod recorded;
mod role;
mod router;
mod service;
pub mod waypoint;

pub use needed_rule::{HopEnd, NeededRule};
pub(super) use role::Role;
pub(super) use service::CalledService;

/// The namespace and name of the API server's Service.
pub(crate) const API_SERVICE: (&str, &str) = ("default", "kubernetes");

/// Connections from each of some clients to each of some servers.
#[derive(Debug, Clone, Copy)]
pub struct Call<'a> {
    /// The clients.
    pub clients: &'a [Endpoint],
    /// The endpoints that accept the connections.
    pub servers: &'a [Endpoint],
    /// The protocol, and the port of the servers.
    pub transport: (Protocol, u16),
    /// How the clients address the servers.
    pub via: &'a Via,
}

/// The ends of a call whose port or way is not chosen yet.
#[derive(Debug, Clone, Copy)]
pub struct CallEnds<'a> {
    /// The clients.
    pub clients: &'a [Endpoint],
    /// The endpoints that accept the connections.
    pub servers: &'a [Endpoint],
}

/// How a client addresses a server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Via {
    /// By the server's own address.
    Address,
    /// By the address of a Service in the server's namespace.
    Service {
        /// The name of the Service.
        name: Arc<str>,
        /// The port of the Service.
        port: u16,
    },
    /// As it was recorded: the network sees these very endpoints and this port.
    Recording,
    /// As a mesh recorded it: these very endpoints, with the port inside the tunnel.
    MeshRecording,
}

/// The hops of a call.
#[derive(Debug)]
pub struct Route<'a> {
    pub(super) index: &'a Index,
    pub(super) call: Call<'a>,
    /// For each group of clients and servers that take the same way, its hops.
    pub(super) paths: Vec<Vec<Hop<'a>>>,
    /// The waypoint that some clients pass.
    pub(crate) waypoint: Option<Waypoint>,
}

/// Connections that policies decide about.
#[derive(Debug)]
pub(super) struct Hop<'a> {
    pub(super) clients: Cow<'a, [Endpoint]>,
    pub(super) servers: Cow<'a, [Endpoint]>,
    pub(super) ports: Ports,
    /// What policies may see instead, and why the objects cannot tell.
    pub(super) alternative: Option<(Ports, &'static str)>,
    /// Set if the server is a Service that is not translated yet.
    pub(super) service: Option<Box<CalledService>>,
    /// How its clients follow from those of the call.
    client_role: Role,
    /// The same for its servers.
    server_role: Role,
}

impl Via {
    /// The Service of the API server, if the network plugin checks its address instead of the server's.
    pub fn to_api_server(index: &Index) -> Option<Self> {
        Some(Self::Service {
            name: API_SERVICE.1.into(),
            port: index.checked_api_service()?.port(),
        })
    }

    /// The ways in which `clients` that use these host `names` reach a port of `servers`: through
    /// the Services that they name, or else through all that lead there. Never empty.
    pub fn declared(
        index: &Index,
        CallEnds { clients, servers }: CallEnds<'_>,
        transport: (Protocol, u16),
        names: &[String],
    ) -> Vec<Self> {
        if let Some(via) = Self::to_api_server(index)
            && is_api_server(index, servers, transport)
        {
            return vec![via];
        }
        // Replicas call each other by their own addresses.
        if names.is_empty() && clients == servers {
            return vec![Self::Address];
        }
        let Some(pod) = servers.iter().find_map(Endpoint::as_pod) else {
            return vec![Self::Address];
        };
        // The name of one pod of a headless Service has the Service as its second label. Other
        // names have the namespace there.
        let is_named_at = |service: &str, position| {
            names.iter().any(|name| name.split('.').nth(position) == Some(service))
        };
        let mut services = index.services_to(pod, transport);
        let mut selecting = index.services_of(&pod.namespace, &pod.labels);
        if selecting.any(|service| {
            is_named_at(service, 0) || (*service != *pod.namespace && is_named_at(service, 1))
        }) {
            services.retain(|(service, _)| is_named_at(service, 0));
        }
        if services.is_empty() {
            return vec![Self::Address];
        }
        services.into_iter().map(|(name, port)| Self::Service { name: name.into(), port }).collect()
    }

    /// Those of `ways` that use one of the `called` ports of a Service; all if none does.
    pub(crate) fn on_ports(mut ways: Vec<Self>, called: &[u16]) -> Vec<Self> {
        let is_called =
            |via: &Self| matches!(via, Self::Service { port, .. } if called.contains(port));
        if ways.iter().any(is_called) {
            ways.retain(is_called);
        }
        ways
    }
}

impl Route<'_> {
    /// Whether policies see other pods or ports than those of the call.
    pub fn has_detour(&self) -> bool {
        self.hops().any(|hop| hop.ports.detour.is_some())
    }

    pub(super) fn hops(&self) -> impl Iterator<Item = &Hop<'_>> {
        self.paths.iter().flatten()
    }
}

impl Hop<'_> {
    pub(super) fn ends(&self) -> [&[Endpoint]; 2] {
        [&self.clients, &self.servers]
    }

    pub(super) fn possible_ports(&self) -> impl Iterator<Item = &Ports> {
        [&self.ports].into_iter().chain(self.alternative.iter().map(|(ports, _)| ports))
    }
}

fn is_api_server(index: &Index, servers: &[Endpoint], transport: (Protocol, u16)) -> bool {
    index.api_server().is_some_and(|known| {
        let is_known = |server: &Endpoint| {
            server.addresses().iter().any(|address| known.addresses.contains(address))
        };
        transport == (Protocol::Tcp, known.port)
            && !servers.is_empty()
            && servers.iter().all(is_known)
    })
}

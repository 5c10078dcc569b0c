//! Where connections to Services, nodes and names of pods go: to which pods or addresses, and on
//! which port. This follows kube-proxy and the cluster's DNS.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;

use netenf_learn::Workload;
use netenf_policy::{Endpoint, Protocol};

use super::{Index, NodeAddress, ObjectKey, Service, ServicePort, ServiceResolution};
use crate::object::Kind;

mod server;

use server::{ClientTarget, EndpointPort};

/// Where connections to a destination go that is not itself a pod.
#[derive(Debug, Clone, PartialEq)]
pub struct Route {
    /// What forwards them.
    pub kind: RouteKind,
    /// The endpoints that accept them; never empty.
    pub servers: Vec<Server>,
    /// What differs for clients outside the cluster.
    pub external_clients: ExternalClients,
}

/// What differs for connections from outside the cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ExternalClients {
    /// Nothing.
    Alike,
    /// The endpoints may see the address of a node instead of the client's
    /// (`externalTrafficPolicy: Cluster`).
    Hidden,
    /// Only endpoints on this node get the connections (`externalTrafficPolicy: Local`).
    OnNode(Arc<str>),
}

/// What forwards connections. Services are written as `namespace/name`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RouteKind {
    /// An address of a Service, which translates the port.
    Service(Arc<str>),
    /// The name of a headless Service, which leads to the pods and translates no port.
    HeadlessService(Arc<str>),
    /// The node port of a Service.
    NodePort(Arc<str>),
    /// The host port of a container.
    HostPort,
}

/// An endpoint that accepts forwarded connections.
#[derive(Debug, Clone, PartialEq)]
pub struct Server {
    /// Its workload; `None` if it is not a pod.
    pub workload: Option<Workload>,
    /// The pod, node or address.
    pub endpoint: Endpoint,
    /// Its port.
    pub port: u16,
}

/// A Service that does not forward a connection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NoRoute {
    /// The Service, as `namespace/name`.
    pub service: Arc<str>,
    /// Why.
    pub reason: NoRouteReason,
}

/// Why a Service does not forward a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NoRouteReason {
    /// It has no such port.
    Port,
    /// It has no selector, and no object lists its endpoints.
    NoEndpointObjects,
    /// It has no endpoints.
    NoEndpoints,
    /// None of its endpoints is ready.
    NotReady,
}

// === impl Index ===

impl Index {
    /// Where connections to the name of a Service go; `None` if there is no such Service, or if it
    /// is another name for a domain name.
    pub fn route_to_service(
        &self,
        (namespace, name): (&str, &str),
        (protocol, port): (Protocol, u16),
    ) -> Option<Result<Route, NoRoute>> {
        let key: ObjectKey = (namespace.into(), name.into());
        let service = self.services.get(&key)?;
        let full_name = service_name(&key);
        let (kind, port) = match &service.resolution {
            ServiceResolution::Name(_) => return None,
            ServiceResolution::Endpoints => {
                (RouteKind::HeadlessService(full_name), EndpointPort::Same(port))
            }
            ServiceResolution::ClusterAddress => {
                let is_wanted = |one: &&ServicePort| one.protocol == protocol && one.port == port;
                match service.ports.iter().find(is_wanted) {
                    Some(port) => (RouteKind::Service(full_name), EndpointPort::Target(port)),
                    None => return Some(Err(NoRoute::new(&key, NoRouteReason::Port))),
                }
            }
        };
        let servers = self.servers(&key, service, port, ClientTarget::Name);
        let external_clients = ExternalClients::Alike;
        Some(servers.map(|servers| Route { kind, servers, external_clients }))
    }

    /// Where connections to the address of a Service or node go; `None` if nothing forwards them.
    pub fn route_to_address(
        &self,
        address: IpAddr,
        (protocol, port): (Protocol, u16),
    ) -> Option<Result<Route, NoRoute>> {
        // A cache on the node takes these queries before the Service does.
        if port == netenf_learn::cluster_dns::PORT && self.dns_cache_addresses().contains(&address)
        {
            return None;
        }
        let keys = self.services_by_address.get(&address).into_iter().flatten();
        let services = keys.filter_map(|key| self.services.get_key_value(key));
        let mut unknown_port = None;
        for (key, service) in services {
            let is_wanted = |one: &&ServicePort| one.protocol == protocol && one.port == port;
            if let Some(port) = service.ports.iter().find(is_wanted) {
                let target = ClientTarget::Address(address);
                let servers = self.servers(key, service, EndpointPort::Target(port), target);
                let kind = RouteKind::Service(service_name(key));
                let external_clients = if service.cluster_addresses.contains(&address) {
                    ExternalClients::Alike
                } else {
                    let node = self.node_at(address).filter(|(kind, _)| *kind == NodeAddress::Own);
                    ExternalClients::of(service, node.map(|(_, node)| &**node))
                };
                return Some(servers.map(|servers| Route { kind, servers, external_clients }));
            }
            // Other services, or a node, may have the same external address.
            if service.cluster_addresses.contains(&address) {
                unknown_port = Some(Err(NoRoute::new(key, NoRouteReason::Port)));
            }
        }
        match self.node_at(address) {
            Some((NodeAddress::Own, node)) => {
                self.route_to_nodes(Some(node), ClientTarget::Address(address), (protocol, port))
            }
            Some((NodeAddress::Router | NodeAddress::Likely, _)) | None => unknown_port,
        }
    }

    /// Where connections to a node go, or to any node if `node` is `None`; `None` if nothing
    /// forwards them.
    pub fn route_to_node(
        &self,
        node: Option<&str>,
        transport: (Protocol, u16),
    ) -> Option<Result<Route, NoRoute>> {
        self.route_to_nodes(node, ClientTarget::Name, transport)
    }

    /// Each port that is forwarded somewhere: those of Services, node ports and host ports.
    pub fn forwarded_ports(&self) -> BTreeSet<(Protocol, u16)> {
        let of_services = self.services.values().flat_map(|service| &service.ports);
        let of_hosts = self.pods.values().flat_map(|pod| &pod.host_ports);
        of_services
            .map(|port| (port.protocol, port.port))
            .chain(self.node_ports.keys().map(|(port, protocol)| (*protocol, *port)))
            .chain(of_hosts.map(|port| (port.protocol, port.number)))
            .collect()
    }

    /// The domain name that a Service of type `ExternalName` stands for.
    pub fn external_name(&self, namespace: &str, name: &str) -> Option<&str> {
        match &self.services.get(&(namespace.into(), name.into()))?.resolution {
            ServiceResolution::Name(name) => Some(name),
            ServiceResolution::ClusterAddress | ServiceResolution::Endpoints => None,
        }
    }

    /// The pods or addresses with the DNS name `HOSTNAME.SERVICE.NAMESPACE.svc`.
    pub fn endpoints_by_hostname(
        &self,
        (namespace, service): (&str, &str),
        hostname: &str,
    ) -> Vec<Endpoint> {
        let key: ObjectKey = (namespace.into(), service.into());
        let Some(service) = self.services.get(&key) else { return Vec::new() };
        let listed = self.listed_endpoints(&key).into_iter().flatten().filter(|endpoint| {
            endpoint.hostname.as_deref() == Some(hostname)
                || endpoint.address.is_some_and(|address| dashed(address) == hostname)
                || endpoint.pod.as_ref().is_some_and(|(_, name)| **name == *hostname)
        });
        let mut found: Vec<Endpoint> =
            listed.filter_map(|one| Some(self.listed_server(one, 0)?.endpoint)).collect();
        if found.is_empty() {
            let selected = self.selected_pods(&key.0, service).filter(|(key, pod)| {
                *key.1 == *hostname
                    || pod.hostname.as_deref() == Some(hostname)
                    || pod.own_addresses().iter().any(|address| dashed(*address) == hostname)
            });
            found.extend(selected.map(|(key, pod)| self.pod_endpoint(key, pod)));
        }
        found
    }

    /// Whether an object of this kind is known, other than cluster-wide ones.
    pub fn has_kind(&self, kind: &Kind) -> bool {
        self.objects_by_namespace.values().flatten().any(|(own, _)| own == kind)
    }

    fn route_to_nodes(
        &self,
        node: Option<&str>,
        target: ClientTarget,
        (protocol, port): (Protocol, u16),
    ) -> Option<Result<Route, NoRoute>> {
        if let Some(key) = self.node_ports.get(&(port, protocol)).and_then(|keys| keys.first()) {
            let service = self.services.get(key)?;
            let is_wanted =
                |one: &&ServicePort| one.protocol == protocol && one.node_port == Some(port);
            let port = service.ports.iter().find(is_wanted)?;
            let servers = self.servers(key, service, EndpointPort::Target(port), target);
            let kind = RouteKind::NodePort(service_name(key));
            let external_clients = ExternalClients::of(service, node);
            return Some(servers.map(|servers| Route { kind, servers, external_clients }));
        }
        let mut servers: Vec<(&ObjectKey, Server)> = Vec::new();
        for (key, pod) in &self.pods {
            let is_here = node.is_none_or(|node| pod.node.as_deref() == Some(node));
            if pod.host_ports.is_empty() || pod.end.is_some() || !is_here {
                continue;
            }
            let host_port = pod.host_ports.iter().find(|one| {
                (one.protocol, one.number) == (protocol, port)
                    && match (one.address, target) {
                        (Some(own), ClientTarget::Address(address)) => own == address,
                        (None, _) | (Some(_), ClientTarget::Name) => true,
                    }
            });
            servers.extend(
                host_port.map(|host_port| (key, self.server(key, pod, host_port.container_port))),
            );
        }
        servers.sort_by_key(|(key, _)| *key);
        let servers: Vec<Server> = servers.into_iter().map(|(_, server)| server).collect();
        (!servers.is_empty()).then_some(Ok(Route {
            kind: RouteKind::HostPort,
            servers,
            external_clients: ExternalClients::Alike,
        }))
    }
}

// === impl ExternalClients ===

impl ExternalClients {
    /// What a service does with connections to an address of `node`, or to a load balancer.
    fn of(service: &Service, node: Option<&str>) -> Self {
        match (!service.hides_clients, node) {
            (false, _) => Self::Hidden,
            (true, Some(node)) => Self::OnNode(node.into()),
            // Load balancers choose nodes that have endpoints.
            (true, None) => Self::Alike,
        }
    }
}

// === impl NoRoute ===

impl NoRoute {
    fn new(service: &ObjectKey, reason: NoRouteReason) -> Self {
        Self { service: service_name(service), reason }
    }
}

fn service_name((namespace, name): &ObjectKey) -> Arc<str> {
    format!("{namespace}/{name}").into()
}

/// The address as a label of a DNS name.
fn dashed(address: IpAddr) -> String {
    address.to_string().replace(['.', ':'], "-")
}

#[cfg(test)]
mod tests;

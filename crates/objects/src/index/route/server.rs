//! Chooses the endpoints of a Service that get connections, as kube-proxy does.

use std::net::IpAddr;
use std::sync::Arc;

use netenf_policy::{Endpoint, PodEndpoint};

use super::{NoRoute, NoRouteReason, Server};
use crate::index::service::resolve_target_port;
use crate::index::service_endpoint::{EndpointState, ServiceEndpoint};
use crate::index::{Index, NamedPort, ObjectKey, Pod, Service, ServicePort};
use crate::object::Kind;

/// The port of the endpoints.
#[derive(Clone, Copy)]
pub(super) enum EndpointPort<'a> {
    /// The port that the client uses.
    Same(u16),
    /// The target of a Service's port.
    Target(&'a ServicePort),
}

/// The address that a client connects to, as far as it is known.
#[derive(Clone, Copy)]
pub(super) enum ClientTarget {
    Address(IpAddr),
    Name,
}

impl Index {
    /// The endpoints that get connections to a service.
    pub(super) fn servers(
        &self,
        key: &ObjectKey,
        service: &Service,
        port: EndpointPort<'_>,
        target: ClientTarget,
    ) -> Result<Vec<Server>, NoRoute> {
        let listed = self.listed_endpoints(key).filter(|_| !service.has_outdated_endpoints);
        if listed.is_none() && service.selector.is_empty() {
            return Err(NoRoute::new(key, NoRouteReason::NoEndpointObjects));
        }
        // A pod that is listed and not known shows that the objects are incomplete.
        let is_complete = listed.as_ref().is_some_and(|listed| {
            let mut pods = listed.iter().filter_map(|endpoint| endpoint.pod.as_ref());
            pods.all(|pod| self.pods.contains_key(pod))
        });
        let mut endpoints: Vec<(EndpointState, Server)> = listed
            .into_iter()
            .flatten()
            .filter_map(|endpoint| {
                let server = self.listed_server(endpoint, port.of_listed(&endpoint.ports)?)?;
                Some((endpoint.state, server))
            })
            .collect();
        if endpoints.is_empty() && !is_complete {
            endpoints = self.selected_servers(key, service, port);
        }
        let has_family = |address: &IpAddr| match target {
            ClientTarget::Address(own) => own.is_ipv4() == address.is_ipv4(),
            ClientTarget::Name => {
                let mut own = service.cluster_addresses.iter();
                own.len() == 0 || own.any(|own| own.is_ipv4() == address.is_ipv4())
            }
        };
        let endpoints = endpoints.into_iter().filter_map(|(state, server)| {
            let endpoint = with_addresses(server.endpoint, has_family)?;
            let state = if service.has_unready_endpoints { EndpointState::Ready } else { state };
            Some((state, Server { endpoint, ..server }))
        });
        let endpoints: Vec<(EndpointState, Server)> = endpoints.collect();
        let best = endpoints.iter().map(|(state, _)| *state).min();
        let is_used = match (best, port) {
            (None, _) => return Err(NoRoute::new(key, NoRouteReason::NoEndpoints)),
            // DNS answers with ready endpoints only.
            (Some(EndpointState::NotReady), _)
            | (Some(EndpointState::Terminating), EndpointPort::Same(_)) => {
                return Err(NoRoute::new(key, NoRouteReason::NotReady));
            }
            (Some(best), _) => move |state: EndpointState| state == best,
        };
        let used = endpoints.into_iter().filter(|(state, _)| is_used(*state));
        Ok(used.map(|(_, server)| server).collect())
    }

    /// The endpoints of a service that no object lists: the pods that it selects, or else the pods
    /// that workloads will create.
    fn selected_servers(
        &self,
        key: &ObjectKey,
        service: &Service,
        port: EndpointPort<'_>,
    ) -> Vec<(EndpointState, Server)> {
        let mut pods = self.selected_pods(&key.0, service).peekable();
        if pods.peek().is_some() {
            let servers = pods.filter_map(|(key, pod)| {
                Some((pod.state, self.server(key, pod, port.of_pod(self.ports_of(pod))?)))
            });
            return servers.collect();
        }
        let behind = self.top_workloads_in(&key.0);
        let behind = behind.filter(|(_, entry)| entry.labels.contains_all(&service.selector));
        let servers = behind.flat_map(|(workload, entry)| {
            let port = port.of_pod(&entry.ports);
            let endpoints = self.endpoints_of(workload).filter(|_| port.is_some());
            endpoints.into_iter().flatten().filter_map(move |endpoint| {
                let workload = Some(workload.clone());
                Some((EndpointState::Ready, Server { workload, endpoint, port: port? }))
            })
        });
        servers.collect()
    }

    /// The container ports of a pod, or those of its workload if the pod has none.
    fn ports_of<'a>(&'a self, pod: &'a Pod) -> &'a [NamedPort] {
        let of_workload = || Some(&*self.workloads.get(&self.top_owner(&pod.owner))?.ports);
        let ports = Some(&*pod.ports).filter(|ports| !ports.is_empty());
        ports.or_else(of_workload).unwrap_or_default()
    }

    /// The pods that the service selects, sorted by name, without finished ones.
    pub(super) fn selected_pods<'a>(
        &'a self,
        namespace: &'a Arc<str>,
        service: &'a Service,
    ) -> impl Iterator<Item = (&'a ObjectKey, &'a Pod)> {
        let objects = self.objects_by_namespace.get(namespace).into_iter().flatten();
        let pods = objects
            .filter(|(kind, _)| *kind == Kind::Pod)
            .filter_map(|(_, name)| self.pods.get_key_value(&(namespace.clone(), name.clone())));
        pods.filter(|(_, pod)| {
            let is_selected =
                !service.selector.is_empty() && pod.labels.contains_all(&service.selector);
            is_selected && pod.end.is_none()
        })
    }

    /// A listed endpoint; `None` if its pod is not known.
    pub(super) fn listed_server(&self, listed: &ServiceEndpoint, port: u16) -> Option<Server> {
        match (&listed.pod, listed.address) {
            (Some(key), address) => {
                let Server { workload, endpoint, port } =
                    self.server(key, self.pods.get(key)?, port);
                let endpoint = match (endpoint, address) {
                    (Endpoint::Pod(pod), Some(address)) => Endpoint::Pod(PodEndpoint {
                        addresses: self.matched_pod_addresses(&[address]),
                        ..pod
                    }),
                    (endpoint, _) => endpoint,
                };
                Some(Server { workload, endpoint, port })
            }
            (None, Some(address)) => {
                Some(Server { workload: None, endpoint: self.endpoint_at(address), port })
            }
            (None, None) => None,
        }
    }

    pub(super) fn server(&self, key: &ObjectKey, pod: &Pod, port: u16) -> Server {
        let workload = Some(self.top_owner(&pod.owner));
        Server { workload, endpoint: self.pod_endpoint(key, pod), port }
    }
}

impl EndpointPort<'_> {
    /// The port of an endpoint that an object lists with `ports`.
    fn of_listed(self, ports: &[NamedPort]) -> Option<u16> {
        match self {
            Self::Same(port) => Some(port),
            Self::Target(port) => {
                let own = |one: &&NamedPort| one.name == port.name && one.protocol == port.protocol;
                ports.iter().find(own).map(|port| port.number)
            }
        }
    }

    /// The port of a pod with these container ports. Pods may use different numbers for one name.
    fn of_pod(self, ports: &[NamedPort]) -> Option<u16> {
        match self {
            Self::Same(port) => Some(port),
            Self::Target(port) => resolve_target_port(&port.target, port.protocol, ports),
        }
    }
}

/// The endpoint with the wanted ones of its addresses; `None` if it has others only.
fn with_addresses(endpoint: Endpoint, is_wanted: impl Fn(&IpAddr) -> bool) -> Option<Endpoint> {
    let wanted = |addresses: Vec<IpAddr>| {
        let had_any = !addresses.is_empty();
        let wanted: Vec<IpAddr> = addresses.into_iter().filter(&is_wanted).collect();
        (!had_any || !wanted.is_empty()).then_some(wanted)
    };
    match endpoint {
        Endpoint::Pod(pod) => {
            let addresses = wanted(pod.addresses)?;
            Some(Endpoint::Pod(PodEndpoint { addresses, ..pod }))
        }
        Endpoint::Node { name, labels, addresses } => {
            Some(Endpoint::Node { name, labels, addresses: wanted(addresses)? })
        }
        Endpoint::Address(address) => is_wanted(&address).then_some(Endpoint::Address(address)),
        Endpoint::DomainName(_) | Endpoint::Foreign(_) | Endpoint::Unknown => Some(endpoint),
    }
}

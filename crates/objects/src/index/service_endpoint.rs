//! The endpoints of services, from `EndpointSlices` and Endpoints.

use std::net::IpAddr;
use std::sync::Arc;

use k8s_openapi::api::core::v1 as core;
use k8s_openapi::api::discovery::v1::{Endpoint, EndpointConditions, EndpointSlice};
use netenf_policy::Protocol;

use super::apply::named_port;
use super::{Index, NamedPort, ObjectKey, PortsAndAddresses};
use crate::object::Kind;

/// The service whose endpoints are the addresses of the API server.
const API_SERVER: (&str, &str) = (super::DEFAULT_NAMESPACE, "kubernetes");

/// An endpoint of a service.
#[derive(Debug, Clone)]
#[cfg_attr(test, derive(PartialEq))]
pub(super) struct ServiceEndpoint {
    pub(super) address: Option<IpAddr>,
    /// Its pod; `None` for an address outside the cluster.
    pub(super) pod: Option<ObjectKey>,
    /// The first label of its own DNS name.
    pub(super) hostname: Option<Arc<str>>,
    pub(super) state: EndpointState,
    pub(super) ports: Vec<NamedPort>,
}

/// Whether an endpoint gets connections. kube-proxy uses those that are ready, or else those that
/// are terminating.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum EndpointState {
    Ready,
    /// It still serves while it terminates.
    Terminating,
    NotReady,
}

impl Index {
    pub(super) fn apply_slice(&mut self, slice: &EndpointSlice) {
        let key = self.register_object(Kind::EndpointSlice, &slice.metadata);
        let labels = slice.metadata.labels.as_ref();
        let label = labels.and_then(|labels| labels.get("kubernetes.io/service-name"));
        let service: Arc<str> = label.map_or(key.1.clone(), |service| service.as_str().into());
        let ports = slice.ports.iter().flatten().filter_map(|port| {
            named_port(port.name.as_deref(), port.protocol.as_deref(), port.port?)
        });
        let ports: Vec<NamedPort> = ports.collect();
        let addresses = slice.endpoints.iter().flat_map(|endpoint| &endpoint.addresses);
        let addresses: Vec<IpAddr> = addresses.filter_map(|address| address.parse().ok()).collect();
        let endpoints = slice.endpoints.iter();
        let endpoints = endpoints.map(|endpoint| read_endpoint(&key.0, endpoint, &ports)).collect();
        let listed = vec![(tcp(&ports), addresses)];
        self.set_service_endpoints(Kind::EndpointSlice, &key, service, endpoints, listed);
    }

    pub(super) fn apply_endpoints(&mut self, endpoints: &core::Endpoints) {
        let key = self.register_object(Kind::Endpoints, &endpoints.metadata);
        let mut all = Vec::new();
        let mut listed = Vec::new();
        for subset in endpoints.subsets.iter().flatten() {
            let ports = subset.ports.iter().flatten().filter_map(|port| {
                named_port(port.name.as_deref(), port.protocol.as_deref(), port.port)
            });
            let ports: Vec<NamedPort> = ports.collect();
            let read = |address, state| read_address(&key.0, address, &ports, state);
            let ready = subset.addresses.iter().flatten();
            all.extend(ready.clone().map(|address| read(address, EndpointState::Ready)));
            let others = subset.not_ready_addresses.iter().flatten();
            all.extend(others.map(|address| read(address, EndpointState::NotReady)));
            listed.push((tcp(&ports), ready.filter_map(|one| one.ip.parse().ok()).collect()));
        }
        let service = key.1.clone();
        self.set_service_endpoints(Kind::Endpoints, &key, service, all, listed);
    }

    pub(super) fn remove_listing(&mut self, kind: &Kind, key: &ObjectKey) {
        self.unregister_object(kind, key);
        self.remove_service_endpoints(kind, key);
    }

    /// The endpoints that objects list for a service; `None` if there is no such object.
    /// `EndpointSlices` come before Endpoints, which kube-proxy does not read.
    pub(super) fn listed_endpoints(&self, service: &ObjectKey) -> Option<Vec<&ServiceEndpoint>> {
        let listings = self.endpoints.get(service)?;
        let of_kind = |wanted: &Kind| {
            let listings = listings.iter().filter(|((kind, _), _)| kind == wanted);
            listings.map(|(_, endpoints)| endpoints).collect::<Vec<_>>()
        };
        let slices = of_kind(&Kind::EndpointSlice);
        let listings = if slices.is_empty() { of_kind(&Kind::Endpoints) } else { slices };
        Some(listings.into_iter().flatten().collect())
    }

    /// Replaces the endpoints of a service that the object `by` lists.
    fn set_service_endpoints(
        &mut self,
        kind: Kind,
        by: &ObjectKey,
        service: Arc<str>,
        endpoints: Vec<ServiceEndpoint>,
        listed: Vec<PortsAndAddresses>,
    ) {
        self.remove_service_endpoints(&kind, by);
        let listing = (kind, by.1.clone());
        if (&*by.0, &*service) == API_SERVER {
            self.api_server.insert(listing.clone(), listed);
        }
        let service = (by.0.clone(), service);
        self.service_by_listing.insert((listing.0.clone(), by.clone()), service.1.clone());
        self.endpoints.entry(service).or_default().insert(listing, endpoints);
    }

    fn remove_service_endpoints(&mut self, kind: &Kind, by: &ObjectKey) {
        let Some(service) = self.service_by_listing.remove(&(kind.clone(), by.clone())) else {
            return;
        };
        let (service, listing) = ((by.0.clone(), service), (kind.clone(), by.1.clone()));
        if (&*service.0, &*service.1) == API_SERVER {
            self.api_server.remove(&listing);
        }
        if let Some(listings) = self.endpoints.get_mut(&service) {
            listings.remove(&listing);
            if listings.is_empty() {
                self.endpoints.remove(&service);
            }
        }
    }
}

impl EndpointState {
    pub(super) fn new(is_serving: bool, is_terminating: bool) -> Self {
        match (is_serving, is_terminating) {
            (true, false) => Self::Ready,
            (true, true) => Self::Terminating,
            (false, _) => Self::NotReady,
        }
    }

    /// Reads the conditions of an `EndpointSlice`: "nil should be interpreted as" ready and serving,
    /// and not terminating.
    fn of_conditions(conditions: Option<&EndpointConditions>) -> Self {
        let Some(conditions) = conditions else { return Self::Ready };
        if conditions.ready != Some(false) {
            return Self::Ready;
        }
        // A pod that serves is not ready only because it terminates.
        let is_terminating = conditions.terminating == Some(true);
        Self::new(is_terminating && conditions.serving != Some(false), is_terminating)
    }
}

fn tcp(ports: &[NamedPort]) -> Vec<u16> {
    let tcp = ports.iter().filter(|port| port.protocol == Protocol::Tcp);
    tcp.map(|port| port.number).collect()
}

fn read_endpoint(
    namespace: &Arc<str>,
    endpoint: &Endpoint,
    ports: &[NamedPort],
) -> ServiceEndpoint {
    ServiceEndpoint {
        // All addresses of an endpoint are equivalent, and kube-proxy uses the first.
        address: endpoint.addresses.first().and_then(|address| address.parse().ok()),
        pod: pod_key(namespace, endpoint.target_ref.as_ref()),
        hostname: endpoint.hostname.as_deref().map(Arc::from),
        state: EndpointState::of_conditions(endpoint.conditions.as_ref()),
        ports: ports.to_vec(),
    }
}

fn read_address(
    namespace: &Arc<str>,
    address: &core::EndpointAddress,
    ports: &[NamedPort],
    state: EndpointState,
) -> ServiceEndpoint {
    ServiceEndpoint {
        address: address.ip.parse().ok(),
        pod: pod_key(namespace, address.target_ref.as_ref()),
        hostname: address.hostname.as_deref().map(Arc::from),
        state,
        ports: ports.to_vec(),
    }
}

fn pod_key(namespace: &Arc<str>, target: Option<&core::ObjectReference>) -> Option<ObjectKey> {
    let target = target.filter(|target| target.kind.as_deref().is_none_or(|kind| kind == "Pod"))?;
    Some((namespace.clone(), target.name.as_deref()?.into()))
}

//! Replaces the address of a service by the workloads behind it.
//!
//! Policies apply after address translation, so a rule must name the service's pods.

use std::sync::Arc;

use netenf_policy::Protocol;

use super::Learner;
use super::endpoint::ResolvedEndpoints;
use crate::classify::SkipReason;
use crate::cluster_lookup::{ClusterLookup, ServiceTarget};
use crate::identity::{Identity, Workload};
use crate::observation::{Observation, ServiceRef};
use crate::resolve::{ResolvedIdentity, host_network_identity};

/// The service of the API server.
const API_SERVICE: &str = "default/kubernetes";

impl<D: ClusterLookup> Learner<D> {
    /// Adds a connection to a service, a node port or the API server. Returns `false`, and adds
    /// nothing, if the destination is none of these.
    pub(super) fn open_via_service(
        &mut self,
        observation: &Observation,
        endpoints: ResolvedEndpoints,
        protocol: Protocol,
        port: u16,
    ) -> Result<bool, SkipReason> {
        match self.service_target(observation, endpoints, protocol, port) {
            Some(target) if target.node_port => {
                self.open_node_port(observation, endpoints, protocol, port, target)?;
                Ok(true)
            }
            Some(target) if &*target.service == API_SERVICE => {
                let port = self.cluster.api_server().map_or(port, |target| target.port);
                let endpoints = ResolvedEndpoints { before_translation: true, ..endpoints };
                self.open_api_server(observation, endpoints, protocol, port)?;
                Ok(true)
            }
            Some(target) => self.open_backends(observation, endpoints, protocol, port, &target),
            None if self.is_api_server(observation, endpoints) => {
                self.open_api_server(observation, endpoints, protocol, port)?;
                Ok(true)
            }
            None => Ok(false),
        }
    }

    /// Adds a connection whose destination the node has translated. Returns `false`, and adds
    /// nothing, unless the client called a known service.
    pub(super) fn open_translated(
        &mut self,
        observation: &Observation,
        endpoints: ResolvedEndpoints,
        protocol: Protocol,
        port: u16,
    ) -> Result<bool, SkipReason> {
        let Some(called) = observation.service_address else { return Ok(false) };
        let Some(target) = self.cluster.service_at(called.ip(), called.port(), protocol) else {
            return Ok(false);
        };
        if target.node_port {
            self.open_node_port(observation, endpoints, protocol, called.port(), target)?;
        } else if &*target.service == API_SERVICE {
            self.open_api_server(observation, endpoints, protocol, port)?;
        } else {
            let service = service_ref(&target.service, Some(called.port()));
            self.open(observation, endpoints, protocol, port, service.as_ref())?;
        }
        Ok(true)
    }

    fn service_target(
        &self,
        observation: &Observation,
        endpoints: ResolvedEndpoints,
        protocol: Protocol,
        port: u16,
    ) -> Option<ServiceTarget> {
        let may_be_service = matches!(
            self.identities[endpoints.destination as usize].identity,
            Identity::External(_)
                | Identity::Node { .. }
                | Identity::Router { .. }
                | Identity::ApiServer
        );
        let address = observation.destination.address.filter(|_| may_be_service)?;
        self.cluster.service_at(address, port, protocol)
    }

    /// Adds one edge from the client to the node port, and edges from the node port to the
    /// workloads.
    fn open_node_port(
        &mut self,
        observation: &Observation,
        endpoints: ResolvedEndpoints,
        protocol: Protocol,
        port: u16,
        target: ServiceTarget,
    ) -> Result<(), SkipReason> {
        let node_port = Identity::NodePort { service: target.service.clone() };
        let node_port = self.record_destination(node_port, observation)?;
        let service = service_ref(&target.service, None);
        let mut last_backend = None;
        for (workload, port) in target.backends {
            let destination = self.record_backend(workload, observation)?;
            let endpoints = ResolvedEndpoints { source: node_port, destination, ..endpoints };
            last_backend = Some(self.open_connection(
                observation,
                endpoints,
                protocol,
                port,
                service.as_ref(),
            )?);
        }
        let to_node_port = ResolvedEndpoints { destination: node_port, ..endpoints };
        let from_client =
            self.open_connection(observation, to_node_port, protocol, port, service.as_ref())?;
        // The observation counts once, on an edge that a proposal can list. It is counted last,
        // because an observation over a limit counts as skipped.
        let is_client_in_cluster =
            self.identities[endpoints.source as usize].identity.namespace().is_some();
        let edge = last_backend.filter(|_| !is_client_in_cluster).unwrap_or(from_client);
        self.edges[edge as usize].observations += 1;
        Ok(())
    }

    fn open_api_server(
        &mut self,
        observation: &Observation,
        endpoints: ResolvedEndpoints,
        protocol: Protocol,
        port: u16,
    ) -> Result<(), SkipReason> {
        let destination = self.record_destination(Identity::ApiServer, observation)?;
        let endpoints = ResolvedEndpoints { destination, ..endpoints };
        let service = service_ref(API_SERVICE, None);
        self.open(observation, endpoints, protocol, port, service.as_ref())
    }

    /// Adds an edge to each workload behind a service. The observation counts on the first of them.
    fn open_backends(
        &mut self,
        observation: &Observation,
        endpoints: ResolvedEndpoints,
        protocol: Protocol,
        port: u16,
        target: &ServiceTarget,
    ) -> Result<bool, SkipReason> {
        let service = service_ref(&target.service, Some(port));
        let mut first = None;
        for (workload, port) in &target.backends {
            let destination = self.record_backend(workload.clone(), observation)?;
            let endpoints =
                ResolvedEndpoints { destination, before_translation: true, ..endpoints };
            let edge =
                self.open_connection(observation, endpoints, protocol, *port, service.as_ref())?;
            first = first.or(Some(edge));
        }
        if let Some(edge) = first {
            self.edges[edge as usize].observations += 1;
        }
        Ok(first.is_some())
    }

    /// Whether the source reports the API server's service for a destination that its address does
    /// not identify. Goldmane reports no addresses.
    fn is_api_server(&self, observation: &Observation, endpoints: ResolvedEndpoints) -> bool {
        let is_api_service = observation.service.as_ref().is_some_and(|service| {
            (&*service.namespace, &*service.name) == ("default", "kubernetes")
        });
        is_api_service
            && matches!(
                self.identities[endpoints.destination as usize].identity,
                Identity::External(_)
                    | Identity::Node { .. }
                    | Identity::Router { .. }
                    | Identity::Network(_)
            )
    }

    fn record_backend(
        &mut self,
        workload: Workload,
        observation: &Observation,
    ) -> Result<u32, SkipReason> {
        let node = host_network_identity(&self.cluster, &workload);
        self.record_destination(node.unwrap_or(Identity::Workload(workload)), observation)
    }

    fn record_destination(
        &mut self,
        identity: Identity,
        observation: &Observation,
    ) -> Result<u32, SkipReason> {
        let resolved = ResolvedIdentity::new(identity);
        self.record_identity(resolved, &observation.destination, observation)
    }
}

/// Parses a service written as `namespace/name`.
fn service_ref(text: &str, port: Option<u16>) -> Option<Arc<ServiceRef>> {
    let (namespace, name) = text.split_once('/')?;
    Some(Arc::new(ServiceRef { namespace: namespace.into(), name: name.into(), port }))
}

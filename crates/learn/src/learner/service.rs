//! Replaces the address of a service by the workloads behind it.
//!
//! Policies apply after address translation, so a rule must name the service's pods.

use std::sync::Arc;

use super::Learner;
use super::connection::OpenedConnection;
use super::endpoint::ResolvedEndpoints;
use crate::classify::{SkipReason, policy_protocol};
use crate::cluster_lookup::{ClusterLookup, ServiceTarget};
use crate::identity::{Identity, Workload};
use crate::observation::{Observation, Provider, ServiceRef};
use crate::resolve::{ResolvedIdentity, host_network_identity};

/// The service of the API server.
const API_SERVICE: &str = "default/kubernetes";

impl<D: ClusterLookup> Learner<D> {
    /// Adds a connection to a service, a node port or the API server. Returns `false`, and adds
    /// nothing, if the destination is none of these.
    pub(super) fn open_via_service(
        &mut self,
        opened: OpenedConnection<'_>,
    ) -> Result<bool, SkipReason> {
        match self.service_target(opened) {
            Some(target) if target.node_port => self.open_node_port(opened, target)?,
            Some(target) if &*target.service == API_SERVICE => {
                let port = self.cluster.api_server().map_or(opened.port, |target| target.port);
                let endpoints = ResolvedEndpoints { before_translation: true, ..opened.endpoints };
                self.open_api_server(OpenedConnection { endpoints, port, ..opened })?;
            }
            Some(target) => return self.open_backends(opened, &target),
            None if self.is_api_server(opened.observation, opened.endpoints) => {
                self.open_api_server(opened)?;
            }
            None => return Ok(false),
        }
        Ok(true)
    }

    /// Adds a connection whose destination the node has translated. Returns `false`, and adds
    /// nothing, unless the client called a known service.
    pub(super) fn open_translated(
        &mut self,
        opened: OpenedConnection<'_>,
    ) -> Result<bool, SkipReason> {
        let Some(called) = opened.observation.service_address else { return Ok(false) };
        let Some(target) = self.cluster.service_at(called.ip(), called.port(), opened.protocol)
        else {
            return Ok(false);
        };
        if target.node_port {
            self.open_node_port(OpenedConnection { port: called.port(), ..opened }, target)?;
        } else if &*target.service == API_SERVICE {
            self.open_api_server(opened)?;
        } else {
            let service = service_ref(&target.service, Some(called.port()));
            self.open(opened, service.as_ref())?;
        }
        Ok(true)
    }

    /// The workload and its port, if a log has the address of a service with one workload.
    pub(super) fn logged_backend(&mut self, observation: &Observation) -> Option<(u32, u16)> {
        let Provider::Log(_) = observation.provider else { return None };
        let (address, port) = observation.destination.address.zip(observation.destination_port)?;
        let target =
            self.cluster.service_at(address, port, policy_protocol(&observation.transport)?);
        let [(workload, port)] = &target.filter(|target| !target.node_port)?.backends[..] else {
            return None;
        };
        Some((self.record_backend(workload.clone(), observation).ok()?, *port))
    }

    fn service_target(&self, opened: OpenedConnection<'_>) -> Option<ServiceTarget> {
        let OpenedConnection { observation, endpoints, protocol, port } = opened;
        let may_be_service = matches!(
            self.identities[endpoints.destination as usize].identity,
            Identity::External(_)
                | Identity::Node { .. }
                | Identity::Router { .. }
                | Identity::ApiServer
                | Identity::Unknown
        );
        let address = observation.destination.address.filter(|_| may_be_service)?;
        self.cluster.service_at(address, port, protocol)
    }

    /// Adds one edge from the client to the node port, and edges from the node port to the
    /// workloads.
    fn open_node_port(
        &mut self,
        opened: OpenedConnection<'_>,
        target: ServiceTarget,
    ) -> Result<(), SkipReason> {
        let OpenedConnection { observation, endpoints, .. } = opened;
        let node_port = Identity::NodePort { service: target.service.clone() };
        let node_port = self.record_destination(node_port, observation)?;
        let service = service_ref(&target.service, None);
        let mut last_backend = None;
        for (workload, port) in target.backends {
            let destination = self.record_backend(workload, observation)?;
            let endpoints = ResolvedEndpoints { source: node_port, destination, ..endpoints };
            let to_backend = OpenedConnection { endpoints, port, ..opened };
            last_backend = Some(self.open_connection(to_backend, service.as_ref())?);
        }
        let to_node_port = ResolvedEndpoints { destination: node_port, ..endpoints };
        let from_client = self.open_connection(
            OpenedConnection { endpoints: to_node_port, ..opened },
            service.as_ref(),
        )?;
        // The observation counts once, on an edge that a proposal can list. It is counted last,
        // because an observation over a limit counts as skipped.
        let is_client_in_cluster =
            self.identities[endpoints.source as usize].identity.namespace().is_some();
        let edge = last_backend.filter(|_| !is_client_in_cluster).unwrap_or(from_client);
        self.edges[edge as usize].observations += 1;
        Ok(())
    }

    fn open_api_server(&mut self, opened: OpenedConnection<'_>) -> Result<(), SkipReason> {
        let destination = self.record_destination(Identity::ApiServer, opened.observation)?;
        let endpoints = ResolvedEndpoints { destination, ..opened.endpoints };
        self.open(OpenedConnection { endpoints, ..opened }, service_ref(API_SERVICE, None).as_ref())
    }

    /// Adds an edge to each workload behind a service. The observation counts on the first of them.
    fn open_backends(
        &mut self,
        opened: OpenedConnection<'_>,
        target: &ServiceTarget,
    ) -> Result<bool, SkipReason> {
        let OpenedConnection { observation, endpoints, port, .. } = opened;
        let service = service_ref(&target.service, Some(port));
        let mut first = None;
        for (workload, port) in &target.backends {
            let destination = self.record_backend(workload.clone(), observation)?;
            let endpoints =
                ResolvedEndpoints { destination, before_translation: true, ..endpoints };
            let to_backend = OpenedConnection { endpoints, port: *port, ..opened };
            first = first.or(Some(self.open_connection(to_backend, service.as_ref())?));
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

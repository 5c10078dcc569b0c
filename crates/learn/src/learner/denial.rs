//! Counts denied connections. They lead to no rule, and are listed on the proposal.
//!
//! The learner does not evaluate policies: whether a denial violates a monitored policy is decided
//! later.

use std::sync::Arc;

use netenf_policy::Protocol;

use super::Learner;
use super::endpoint::ResolvedEndpoints;
use crate::classify::{Class, SkipReason};
use crate::cluster_lookup::ClusterLookup;
use crate::connection_table::{Denied, ReportKind};
use crate::identity::Identity;
use crate::observation::{
    Direction, Entities, FlowEndpoint, Observation, Provider, Reporter, TcpFlags, Transport,
};
use crate::totals::{DenialKey, DenialTotals, ObservationTotals};

/// How many distinct denials are stored.
const MAX_DENIALS: usize = 10_000;

impl<D: ClusterLookup> Learner<D> {
    /// Counts a denied connection.
    pub(super) fn add_denied(
        &mut self,
        observation: &Observation,
        protocol: Option<Protocol>,
    ) -> Result<(), SkipReason> {
        if has_unassigned_identity(observation) {
            return Err(SkipReason::TransientIdentity);
        }
        let endpoints = self.resolve_endpoints(observation)?;
        if self.is_pod_reported_as_world(&observation.source, endpoints.source)
            || self.is_pod_reported_as_world(&observation.destination, endpoints.destination)
        {
            return Err(SkipReason::TransientIdentity);
        }
        // Only the end of an old connection comes from a deleted pod. A new one from such an
        // address comes through the tunnel of a node.
        let is_late_packet = matches!(observation.transport, Transport::Tcp(flags)
            if flags != TcpFlags::NONE && !flags.contains(TcpFlags::SYN));
        if self.is_deleted_pod(endpoints.destination)
            || (is_late_packet && self.is_deleted_pod(endpoints.source))
        {
            return Err(SkipReason::DeletedPod);
        }
        let mut key = denial_key(observation, endpoints, protocol);
        if let Some((server, port)) = self.logged_backend(observation) {
            key.edge = (endpoints.source, server, Some(port), protocol);
        }
        let denial = self.denial_id(key);
        let weight = u32::try_from(observation.connections).unwrap_or(u32::MAX).max(1);
        let connections = match protocol {
            Some(protocol) => {
                let denied = Denied { denial, weight };
                self.report(observation, endpoints, protocol, ReportKind::Denied(denied))
            }
            // Without a protocol it is unknown which reports belong to one connection.
            None => weight,
        };
        if let Some(denial) = denial {
            let totals = &mut self.denials[denial as usize];
            totals.observations.add(observation.time);
            totals.connections += u64::from(connections);
        }
        Err(SkipReason::Denied)
    }

    /// Counts a connection that a policy would deny if it were enforced. It is learned as well.
    pub(super) fn add_audited(&mut self, observation: &Observation, class: Class) {
        let protocol = match class {
            Class::Open(protocol) => Some(protocol),
            Class::UnsupportedProtocol => None,
            Class::Answer(_)
            | Class::Ambiguous(_)
            | Class::Reset
            | Class::Refused(..)
            | Class::Denied(_)
            | Class::DeniedAnswer
            | Class::Unreachable
            | Class::Skip(_) => return,
        };
        // Node agents report our own policies in monitor mode in this way.
        if observation.provider == Provider::Node || has_unassigned_identity(observation) {
            return;
        }
        self.count_audited(observation, protocol);
    }

    /// Counts a lookup that a DNS proxy refused, as a call to the name on the port of DNS.
    pub(super) fn add_refused_lookup(&mut self, observation: &Observation) {
        let Some(lookup) = &observation.dns else { return };
        let name = lookup.query.trim_end_matches('.').to_ascii_lowercase();
        let to_name = Observation {
            destination: FlowEndpoint {
                identity: Arc::default(),
                address: None,
                names: vec![name.into()],
            },
            destination_port: Some(crate::cluster_dns::PORT),
            direction: Some(Direction::Egress),
            ..observation.clone()
        };
        self.count_audited(&to_name, Some(Protocol::Udp));
    }

    fn count_audited(&mut self, observation: &Observation, protocol: Option<Protocol>) {
        let Ok(endpoints) = self.resolve_endpoints(observation) else { return };
        let key = denial_key(observation, endpoints, protocol);
        if self.audited.len() >= MAX_DENIALS && !self.audited.contains_key(&key) {
            return self.count_over_limit("audited connections");
        }
        let (totals, connections) =
            self.audited.entry(key).or_insert((ObservationTotals::EMPTY, 0));
        totals.add(observation.time);
        *connections = connections.saturating_add(observation.connections);
    }

    /// Whether the identity is an address in the pod range of a node, which no known pod has.
    pub(crate) fn is_deleted_pod(&self, identity: u32) -> bool {
        let record = &self.identities[identity as usize];
        let Identity::External(address) = record.identity else { return false };
        // Cilium ignores the ranges of nodes by default. An outside server may share a subnet with
        // pods, so that alone is not enough.
        let has_name_of_pod = || {
            let suffix = format!(".svc.{}", self.config.cluster_domain);
            record.names.iter().any(|name| name.trim_end_matches('.').ends_with(&suffix))
        };
        self.cluster.node_of_pod_range(address).is_some()
            || (has_name_of_pod() && self.cluster.is_in_pod_network(address))
    }

    /// The index of a denial; `None` over the limit.
    fn denial_id(&mut self, key: DenialKey) -> Option<u32> {
        if let Some(&denial) = self.denial_ids.get(&key) {
            return Some(denial);
        }
        let denial = u32::try_from(self.denials.len()).ok()?;
        if self.denials.len() >= MAX_DENIALS {
            self.count_over_limit("denials");
            return None;
        }
        self.denial_ids.insert(key.clone(), denial);
        let observations = ObservationTotals::EMPTY;
        self.denials.push(DenialTotals { key, observations, connections: 0 });
        Some(denial)
    }

    /// Whether the source reported a pod as outside the cluster, because its identity was not
    /// assigned yet.
    fn is_pod_reported_as_world(&self, endpoint: &FlowEndpoint, identity: u32) -> bool {
        let is_workload = self.identities[identity as usize].identity.workload().is_some();
        is_workload
            && endpoint.identity.pod.is_none()
            && endpoint.identity.entities.contains(Entities::WORLD)
    }
}

fn denial_key(
    observation: &Observation,
    endpoints: ResolvedEndpoints,
    protocol: Option<Protocol>,
) -> DenialKey {
    let direction = observation.direction.or(match observation.reporter {
        Some(Reporter::Source) => Some(Direction::Egress),
        Some(Reporter::Destination) => Some(Direction::Ingress),
        None => None,
    });
    let port = observation.destination_port;
    DenialKey {
        edge: (endpoints.source, endpoints.destination, port, protocol),
        direction,
        by: observation.denied_by.clone(),
        kind: observation.denial_kind,
        other_protocol: observation.transport.name_without_ports(),
    }
}

/// Whether the identity of an endpoint was not assigned yet.
pub(super) fn has_unassigned_identity(observation: &Observation) -> bool {
    let endpoints = [&observation.source, &observation.destination];
    endpoints.iter().any(|endpoint| endpoint.identity.entities.contains(Entities::INIT))
}

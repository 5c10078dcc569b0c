//! Counts denied connections. They lead to no rule, and are listed on the proposal.
//!
//! The learner does not evaluate policies: whether a denial violates a monitored policy is decided
//! later.

use netenf_policy::Protocol;

use super::endpoint::ResolvedEndpoints;
use super::{Learner, to_nanos};
use crate::classify::SkipReason;
use crate::cluster_lookup::ClusterLookup;
use crate::connection_table::{Denied, ReportKind};
use crate::observation::{Direction, Entities, FlowEndpoint, Observation, Reporter};
use crate::totals::{DenialKey, DenialTotals, EdgeKey, EdgeTotals, ObservationTotals};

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

    /// Whether a log has as many denials at the server as the edge has connections, from its start
    /// on. The logs of two nodes may be too far apart in the input to join their lines one by one.
    pub(crate) fn is_denied_at_server(&self, totals: &EdgeTotals) -> bool {
        let EdgeKey { source, destination, port, protocol, .. } = totals.key;
        let edge = (source, destination, Some(port), Some(protocol));
        let start = totals.first.saturating_add(to_nanos(self.config.pairing_window));
        [Some(Direction::Ingress), None].into_iter().any(|direction| {
            let key = DenialKey { edge, direction, by: None, kind: None, other_protocol: None };
            self.denial_ids.get(&key).map(|id| &self.denials[*id as usize]).is_some_and(|denial| {
                denial.connections >= totals.connections && denial.observations.first <= start
            })
        })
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

//! Adds one classified observation: which handler it goes to, and which observations are skipped.

use netenf_policy::Protocol;

use super::Learner;
use super::always_allowed::probe_skip_reason;
use super::connection::OpenedConnection;
use super::denial::has_unassigned_identity;
use crate::classify::{Class, SkipReason};
use crate::cluster_lookup::ClusterLookup;
use crate::connection_table::ReportKind;
use crate::observation::{DnsAnswer, Event, Observation, Provider, Reporter};
use crate::totals::{MAX_SET_SIZE, ObservationTotals, keep_smallest};

/// How many addresses can have DNS names.
const MAX_NAMED_ADDRESSES: usize = 1 << 17;

impl<D: ClusterLookup> Learner<D> {
    /// Adds an observation to the connections, edges, denials or unsupported protocols.
    pub(super) fn add_classified(
        &mut self,
        observation: &Observation,
        class: Class,
    ) -> Result<(), SkipReason> {
        match class {
            Class::Skip(skip) => Err(skip),
            Class::Denied(protocol) => self.add_denied(observation, protocol),
            Class::DeniedAnswer => self.add_denied(&observation.reversed(), Some(Protocol::Tcp)),
            // Dropped because the pod had no identity yet, and not by a policy.
            Class::Refused(..) | Class::Reset if has_unassigned_identity(observation) => {
                Err(SkipReason::TransientIdentity)
            }
            Class::Refused(protocol, skip) => {
                if let Ok(endpoints) = self.resolve_endpoints(observation) {
                    self.report(observation, endpoints, protocol, ReportKind::Refused);
                }
                Err(skip)
            }
            Class::Reset => {
                if let Ok(endpoints) = self.resolve_endpoints(observation) {
                    self.report(observation, endpoints, Protocol::Tcp, ReportKind::Reset);
                }
                Err(SkipReason::Rejected)
            }
            Class::Unreachable => self.add_icmp_error(observation),
            Class::UnsupportedProtocol => self.add_unsupported_protocol(observation),
            Class::Answer(protocol) => {
                let endpoints = self.resolve_endpoints(observation)?;
                self.add_answer(observation, endpoints, protocol);
                Err(SkipReason::Reply)
            }
            Class::Ambiguous(protocol) => {
                if let Some(skip) = probe_skip_reason(observation) {
                    return Err(skip);
                }
                let endpoints = self.resolve_endpoints(observation)?;
                self.skip_always_allowed(observation, endpoints)?;
                self.report(observation, endpoints, protocol, ReportKind::Ambiguous);
                Ok(())
            }
            Class::Open(protocol) => self.add_opened(observation, protocol),
        }
    }

    fn add_opened(
        &mut self,
        observation: &Observation,
        protocol: Protocol,
    ) -> Result<(), SkipReason> {
        if is_reported_by_enforcing_side(observation) {
            return Err(SkipReason::OtherSide);
        }
        let endpoints = self.resolve_endpoints(observation)?;
        if let Some(node) = endpoints.node.filter(|_| observation.answered.is_some()) {
            self.reporting_nodes[node as usize].answers.insert(protocol);
        }
        let port = observation.destination_port.unwrap_or_default();
        // Through a service, even a connection to the own pod or from the own node needs a rule: the
        // next one may go to another pod.
        let opened = OpenedConnection { observation, endpoints, protocol, port };
        if self.open_translated(opened)? {
            return Ok(());
        }
        let allowed = match probe_skip_reason(observation) {
            Some(skip) => {
                self.add_probe(observation, endpoints.destination, port, protocol);
                Err(skip)
            }
            None => self.skip_always_allowed(observation, endpoints),
        };
        if let Err(skip) = allowed {
            // The connection's other packets must be skipped too.
            self.report(observation, endpoints, protocol, ReportKind::Ignored(skip));
            return Err(skip);
        }
        if self.open_via_service(opened)? {
            return Ok(());
        }
        self.open(opened, observation.service.as_ref())
    }

    fn add_unsupported_protocol(&mut self, observation: &Observation) -> Result<(), SkipReason> {
        let endpoints = self.resolve_endpoints(observation)?;
        self.skip_always_allowed(observation, endpoints)?;
        let protocol = observation.transport.name_without_ports().ok_or(SkipReason::Incomplete)?;
        let key = (endpoints.source, endpoints.destination, protocol);
        if self.unsupported_protocols.len() >= self.config.limits.edges
            && !self.unsupported_protocols.contains_key(&key)
        {
            return Err(SkipReason::Limit);
        }
        let totals = self.unsupported_protocols.entry(key).or_insert(ObservationTotals::EMPTY);
        totals.add(observation.time);
        Ok(())
    }

    pub(super) fn add_dns_answer(&mut self, answer: &DnsAnswer) {
        for address in &answer.addresses {
            let is_full = self.dns_names.len() >= MAX_NAMED_ADDRESSES;
            if is_full && !self.dns_names.contains_key(address) {
                self.count_over_limit("names of addresses");
                continue;
            }
            let names = self.dns_names.entry(*address).or_default();
            keep_smallest(names, answer.query.clone(), MAX_SET_SIZE);
        }
    }
}

/// Whether the side that enforces policies also reports this connection. It does for ztunnel's
/// outbound lines about connections within the mesh.
fn is_reported_by_enforcing_side(observation: &Observation) -> bool {
    observation.provider == Provider::Ztunnel
        && observation.event == Event::Connection
        && observation.reporter == Some(Reporter::Source)
        && observation.destination.identity.mesh_identity.is_some()
}

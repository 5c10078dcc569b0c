//! Adds reports to connections, and opened connections to their edges.

use std::hash::BuildHasher as _;
use std::net::IpAddr;
use std::sync::Arc;

use foldhash::fast::FixedState;
use netenf_policy::Protocol;

use super::endpoint::ResolvedEndpoints;
use super::{Learner, count_context, to_nanos};
use crate::classify::SkipReason;
use crate::cluster_lookup::ClusterLookup;
use crate::connection_table::{
    DENIAL_BIT, HashedEndpoint, Opening, ReportKind, address_pair_hash, attempt_pair_hash,
};
use crate::observation::{
    Event, FlowEndpoint, Observation, PodName, Provider, Reporter, ServiceRef, TcpFlags, Transport,
};
use crate::totals::{EdgeKey, EdgeTotals, MAX_SET_SIZE, ReportingNodes, keep_smallest_in_list};

/// A connection that an observation opens, or the part of it to one backend of a service.
#[derive(Clone, Copy)]
pub(super) struct OpenedConnection<'a> {
    pub(super) observation: &'a Observation,
    pub(super) endpoints: ResolvedEndpoints,
    pub(super) protocol: Protocol,
    pub(super) port: u16,
}

impl<D: ClusterLookup> Learner<D> {
    /// Adds an opened connection and its observation to an edge.
    pub(super) fn open(
        &mut self,
        opened: OpenedConnection<'_>,
        service: Option<&Arc<ServiceRef>>,
    ) -> Result<(), SkipReason> {
        let edge = self.open_connection(opened, service)?;
        self.edges[edge as usize].observations += 1;
        Ok(())
    }

    /// Adds an opened connection to an edge, and returns the edge. The caller counts the
    /// observation, because one observation can open connections on several edges.
    pub(super) fn open_connection(
        &mut self,
        opened: OpenedConnection<'_>,
        service: Option<&Arc<ServiceRef>>,
    ) -> Result<u32, SkipReason> {
        let OpenedConnection { observation, endpoints, protocol, port } = opened;
        let ResolvedEndpoints { source, destination, node, before_translation } = endpoints;
        let key = EdgeKey { source, destination, port, protocol, before_translation };
        let edge = self.edge_id(key)?;
        let flags = match observation.transport {
            Transport::Tcp(flags) => flags,
            _ => TcpFlags::NONE,
        };
        let counted = if observation.was_open || observation.is_listed_socket() {
            self.edges[edge as usize].connections
        } else {
            0
        };
        let opening = Opening {
            edge,
            weight: u32::try_from(observation.connections.saturating_sub(counted))
                .unwrap_or(u32::MAX),
            is_syn: flags != TcpFlags::NONE,
            is_answered: is_answered(observation),
            via_service: service.is_some(),
        };
        let connections = self.report(observation, endpoints, protocol, ReportKind::Open(opening));
        let totals = &mut self.edges[edge as usize];
        if let Some(time) = observation.time {
            totals.first = totals.first.min(time.0);
            totals.last = totals.last.max(time.0);
        }
        totals.connections += u64::from(connections);
        if let Some(node) = node {
            let reports_answers = self.reporting_nodes[node as usize].answers.contains(protocol);
            totals.reporting_nodes.add(node, reports_answers);
        }
        let is_active_window =
            observation.provider == Provider::Goldmane && observation.idle_since.is_none();
        totals.may_lack_answer |= observation.answered == Some(false)
            && (is_active_window || observation.is_listed_socket());
        *totals.has_only_failed.get_or_insert(true) &=
            observation.answered == Some(false) && matches!(observation.provider, Provider::Log(_));
        add_details(totals, observation, service);
        Ok(edge)
    }

    /// Adds a report to its connection, and returns how many new connections its edge or denial
    /// has.
    pub(super) fn report(
        &mut self,
        observation: &Observation,
        endpoints: ResolvedEndpoints,
        protocol: Protocol,
        kind: ReportKind,
    ) -> u32 {
        let (source, destination) = self.hash_endpoints(observation, endpoints);
        let time = time_of(observation);
        let connections = self.connections.report(source, destination, protocol, time, kind);
        while let Some((id, counted_twice)) = self.connections.corrections.pop() {
            let connections = match id & DENIAL_BIT {
                0 => &mut self.edges[id as usize].connections,
                _ => &mut self.denials[(id & !DENIAL_BIT) as usize].connections,
            };
            *connections -= counted_twice;
        }
        if self.connections.is_full() {
            let context =
                count_context(&self.config, &self.edges, (&self.icmp_errors, &self.answered_pairs));
            let totals = &mut self.connection_totals;
            self.connections.evict_oldest(|connection| totals.add(connection, &context));
        }
        connections
    }

    /// Adds an answer. It marks the attempt that it belongs to as answered. If the source leaves out
    /// the server's port, as Hubble's aggregated flows do, it may belong to any attempt between its
    /// endpoints.
    pub(super) fn add_answer(
        &mut self,
        observation: &Observation,
        endpoints: ResolvedEndpoints,
        protocol: Protocol,
    ) {
        // A proxy answers requests of its own protocol. That says nothing about whether the source
        // reports the packets of other connections.
        if let Some(node) = endpoints.node.filter(|_| observation.event != Event::Response) {
            self.reporting_nodes[node as usize].answers.insert(protocol);
        }
        self.report(observation, endpoints, protocol, ReportKind::Answer);
        if observation.source_port.is_some() || observation.connection_key.is_some() {
            return;
        }
        let (source, destination) = self.hash_endpoints(observation, endpoints);
        let pair = attempt_pair_hash(address_pair_hash(source, destination), protocol);
        if self.answered_pairs.len() < self.config.limits.edges {
            self.answered_pairs.insert(pair);
        } else if !self.answered_pairs.contains(&pair) {
            self.count_over_limit("answered pairs of endpoints");
        }
    }

    /// Adds an ICMP error. It marks attempts between its endpoints as refused if nothing else
    /// answered them.
    pub(super) fn add_icmp_error(&mut self, observation: &Observation) -> Result<(), SkipReason> {
        let Ok(endpoints) = self.resolve_endpoints(observation) else {
            return Err(SkipReason::Icmp);
        };
        let (source, destination) = self.hash_endpoints(observation, endpoints);
        let addresses = address_pair_hash(source, destination);
        let answer_timeout = to_nanos(self.config.answer_timeout);
        if !self.icmp_errors.add(addresses, time_of(observation), answer_timeout) {
            self.count_over_limit("ICMP errors");
        }
        Err(SkipReason::Icmp)
    }

    /// Hashes address and port of both endpoints. An endpoint without an address is hashed by its
    /// identity.
    fn hash_endpoints(
        &self,
        observation: &Observation,
        endpoints: ResolvedEndpoints,
    ) -> (HashedEndpoint, HashedEndpoint) {
        let hashed = |endpoint: &FlowEndpoint, port: Option<u16>, identity: u32, side: u64| {
            let rank = self.identities[identity as usize].rank;
            let port = port.unwrap_or_default();
            let address_hash = endpoint.address.map_or_else(|| mix(rank, 9), hash_address);
            let hash = match observation.connection_key {
                Some(key) => mix(key, side),
                None => mix(address_hash, port.into()),
            };
            HashedEndpoint { hash, address_hash, identity, rank, port }
        };
        let (source, destination) = (&observation.source, &observation.destination);
        (
            hashed(source, observation.source_port, endpoints.source, 1),
            hashed(destination, observation.destination_port, endpoints.destination, 2),
        )
    }

    fn edge_id(&mut self, key: EdgeKey) -> Result<u32, SkipReason> {
        if let Some(&edge) = self.edge_ids.get(&key) {
            return Ok(edge);
        }
        if self.edges.len() >= self.edge_limit {
            return Err(SkipReason::Limit);
        }
        let edge = u32::try_from(self.edges.len()).ok().filter(|edge| *edge < DENIAL_BIT);
        let edge = edge.ok_or(SkipReason::Limit)?;
        self.edge_ids.insert(key, edge);
        let identity = |id: u32| &self.identities[id as usize].identity;
        let endpoints = (identity(key.source), identity(key.destination));
        let rank = FixedState::default().hash_one((endpoints, key.port, key.protocol));
        self.edges.push(EdgeTotals {
            key,
            rank,
            first: i64::MAX,
            last: i64::MIN,
            observations: 0,
            connections: 0,
            reporting_nodes: ReportingNodes::NONE,
            may_lack_answer: false,
            has_only_failed: None,
            services: Box::default(),
            example: None,
        });
        Ok(edge)
    }
}

/// Adds the service and the pods of a connection to its edge, for reviewers.
fn add_details(
    totals: &mut EdgeTotals,
    observation: &Observation,
    service: Option<&Arc<ServiceRef>>,
) {
    let is_first = |service: &&Arc<ServiceRef>| {
        totals.services.first().is_some_and(|first| Arc::ptr_eq(first, service))
    };
    if let Some(service) = service.filter(|service| !is_first(service)) {
        keep_smallest_in_list(&mut totals.services, service, MAX_SET_SIZE);
    }
    let pods = (&observation.source.identity.pod, &observation.destination.identity.pod);
    if let (Some(PodName::Exact(source)), Some(PodName::Exact(destination))) = pods {
        let is_smaller = totals.example.as_ref().is_none_or(|(known_source, known_destination)| {
            (source, destination) < (known_source, known_destination)
        });
        if is_smaller {
            totals.example = Some((source.clone(), destination.clone()));
        }
    }
}

/// Whether a record of a connection shows that the destination answered: the source reports it, the
/// record comes from the destination's side, or it was written after the connection ended.
fn is_answered(observation: &Observation) -> bool {
    let is_implied = || {
        observation.provider == Provider::Ztunnel
            || observation.reporter == Some(Reporter::Destination)
    };
    (observation.event == Event::Connection || observation.is_listed_socket())
        && observation.answered.unwrap_or_else(is_implied)
}

fn hash_address(address: IpAddr) -> u64 {
    match address {
        IpAddr::V4(v4) => mix(v4.to_bits().into(), 4),
        IpAddr::V6(v6) => {
            let (high, low) = (v6.to_bits() >> 64, v6.to_bits() & u128::from(u64::MAX));
            let part = |bits: u128| u64::try_from(bits).unwrap_or_default();
            mix(part(high) ^ mix(part(low), 6), 6)
        }
    }
}

/// Mixes the bits of a key. The map of the connection table hashes it again, with a random seed.
const fn mix(value: u64, salt: u64) -> u64 {
    let mut bits = value ^ salt.wrapping_mul(0xd6e8_feb8_6659_fd93);
    bits = (bits ^ (bits >> 32)).wrapping_mul(0xd6e8_feb8_6659_fd93);
    bits = (bits ^ (bits >> 32)).wrapping_mul(0xd6e8_feb8_6659_fd93);
    bits ^ (bits >> 32)
}

/// The observation's time in nanoseconds. Observations without a time count as simultaneous.
fn time_of(observation: &Observation) -> i64 {
    observation.time.map_or(0, |time| time.0)
}

//! Adds up observations in memory, one by one.
//!
//! A repeated observation costs two look-ups of endpoints and one of the connection, and allocates
//! nothing. Memory grows with distinct endpoints and edges, and with the connections of the pairing
//! window up to a limit, but not with the number of observations.
//!
//! [`Learner::proposals`](crate::Learner::proposals) builds the result; see `proposal_builder`.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use foldhash::fast::RandomState;
use netenf_policy::{ExtendedSupport, Protocol};

use crate::classify::{SkipReason, classify};
use crate::cluster_lookup::ClusterLookup;
use crate::config::Config;
use crate::connection_table::{ConnectionTable, IcmpErrors};
use crate::gap::NodeReports;
use crate::identity::{Identity, Workload};
use crate::observation::{
    Interruption, LogKind, LostEvents, NodeStatus, Observation, Provider, Verdict,
};
use crate::reporting::{MissingReports, Reports, has_both_ends};
use crate::shared_vec::SharedVec;
use crate::time::Timestamp;
use crate::totals::{
    ConnectionTotals, CountContext, Counters, DenialKey, DenialTotals, EdgeKey, EdgeTotals,
    IdentityRecord, Map, ObservationTotals, ProtocolSet,
};

mod always_allowed;
mod connection;
mod deleted_workload;
mod denial;
mod endpoint;
mod expiry;
mod forwarded;
mod late_objects;
mod observe;
mod outside_addresses;
mod service;
mod snapshot;

use endpoint::{CachedIdentity, IdentityCacheKey};
pub use expiry::DeletedTraffic;
use outside_addresses::OutsideAddresses;
pub use snapshot::Snapshot;

/// Learns from observations.
pub struct Learner<D> {
    pub(crate) config: Config,
    pub(crate) cluster: D,
    pub(crate) identities: SharedVec<IdentityRecord>,
    identity_ids: Map<Identity, u32>,
    identity_cache: Map<IdentityCacheKey, CachedIdentity>,
    pub(crate) edges: SharedVec<EdgeTotals>,
    edge_ids: Map<EdgeKey, u32>,
    /// The most edges, and the most identities.
    edge_limit: usize,
    outside_addresses: OutsideAddresses,
    pub(crate) connections: ConnectionTable,
    icmp_errors: IcmpErrors,
    forwarded: forwarded::ForwardedRequests,
    /// Endpoints between which an answer was reported without the client's port, as hashes.
    answered_pairs: HashSet<u64, RandomState>,
    /// Totals of the connections that are no longer in `connections`.
    pub(crate) connection_totals: ConnectionTotals,
    pub(crate) counters: Counters,
    pub(crate) denials: SharedVec<DenialTotals>,
    denial_ids: Map<DenialKey, u32>,
    /// What passed only because a policy is not enforced, and refused lookups, each with its count.
    pub(crate) audited: Map<DenialKey, (ObservationTotals, u64)>,
    /// Traffic in protocols that no rule can express, by source, destination and protocol.
    pub(crate) unsupported_protocols: Map<(u32, u32, Arc<str>), ObservationTotals>,
    /// Kubelet probes under Istio ambient, by workload, port, protocol and source address.
    pub(crate) probes: Map<(u32, u16, Protocol, IpAddr), ObservationTotals>,
    pub(crate) reporting_nodes: Vec<ReportingNode>,
    reporting_node_ids: Map<Arc<str>, u32>,
    /// The node of the last observation. The next one usually comes from the same node.
    last_reporting_node: Option<(Arc<str>, u32)>,
    /// DNS names by address, from DNS answers.
    pub(crate) dns_names: Map<IpAddr, BTreeSet<Arc<str>>>,
    /// The names under which a client reached a server, by their identities.
    pub(crate) asked_names: Map<(u32, u32), BTreeSet<Arc<str>>>,
    /// Whether Hubble reported an observation, which shows that Cilium runs.
    pub(crate) has_hubble_flows: bool,
    pub(crate) node_reports: NodeReports,
    /// How many entries were not stored because a limit was reached, by kind of entry.
    pub(crate) entries_over_limit: BTreeMap<&'static str, u64>,
    pub(crate) first_observed: Option<Timestamp>,
    pub(crate) last_observed: Option<Timestamp>,
    last_success: Option<Timestamp>,
    /// How many snapshots were taken.
    pub(crate) snapshots: u64,
}

/// A node that reports observations.
#[derive(Debug, Clone)]
pub(crate) struct ReportingNode {
    /// The protocols of the answers that it has reported. Only for these does a missing answer mean
    /// anything.
    pub(crate) answers: ProtocolSet,
}

/// The number of entries that a learner keeps in memory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sizes {
    /// Distinct identities of endpoints.
    pub identities: usize,
    /// Distinct edges.
    pub edges: usize,
    /// Connections that can still receive reports.
    pub connections: usize,
    /// Groups of packets whose direction is unknown.
    pub ambiguous: usize,
    /// Cached identities of reported endpoints.
    pub resolved: usize,
    /// Distinct denials.
    pub denials: usize,
    /// Nodes that reported observations.
    pub reporting_nodes: usize,
}

// === impl Learner ===

impl<D: ClusterLookup> Learner<D> {
    /// Creates a learner without observations.
    pub fn new(config: Config, cluster: D) -> Self {
        let window = to_nanos(config.pairing_window);
        let connections = ConnectionTable::new(window, config.limits.connections);
        Self {
            edge_limit: config.limits.edges,
            config,
            cluster,
            identities: SharedVec::default(),
            identity_ids: Map::default(),
            identity_cache: Map::default(),
            edges: SharedVec::default(),
            edge_ids: Map::default(),
            outside_addresses: OutsideAddresses::default(),
            connections,
            icmp_errors: IcmpErrors::default(),
            forwarded: forwarded::ForwardedRequests::default(),
            answered_pairs: HashSet::default(),
            connection_totals: ConnectionTotals::default(),
            counters: Counters::default(),
            denials: SharedVec::default(),
            denial_ids: Map::default(),
            audited: Map::default(),
            unsupported_protocols: Map::default(),
            probes: Map::default(),
            reporting_nodes: Vec::new(),
            reporting_node_ids: Map::default(),
            last_reporting_node: None,
            dns_names: Map::default(),
            asked_names: Map::default(),
            has_hubble_flows: false,
            node_reports: NodeReports::default(),
            entries_over_limit: BTreeMap::new(),
            first_observed: None,
            last_observed: None,
            last_success: None,
            snapshots: 0,
        }
    }

    /// Adds one observation.
    pub fn observe(&mut self, observation: &Observation) {
        // The counters include the skip reason.
        let _ = self.try_observe(observation);
    }

    /// Adds one observation, and returns why nothing is learned from it if that is already certain.
    pub fn try_observe(&mut self, observation: &Observation) -> Result<(), SkipReason> {
        self.has_hubble_flows |= observation.provider == Provider::Hubble;
        if let Provider::Log(kind) = observation.provider {
            self.node_reports.logs.insert(kind);
        }
        if let Some(time) = observation.time {
            self.first_observed = Some(self.first_observed.map_or(time, |first| first.min(time)));
            self.last_observed = Some(self.last_observed.map_or(time, |last| last.max(time)));
            if !matches!(observation.verdict, Verdict::Failed | Verdict::Dropped) {
                self.last_success = self.last_success.max(Some(time));
            }
        }
        if let Some(answer) = &observation.dns {
            self.add_dns_answer(answer);
        }
        if observation.provider == Provider::Log(LogKind::Envoy)
            && self.forwarded.holds(observation)
        {
            return Ok(());
        }
        self.add_and_count(observation)
    }

    fn add_and_count(&mut self, observation: &Observation) -> Result<(), SkipReason> {
        self.counters.received += 1;
        let class = classify(observation);
        let result = self.add_classified(observation, class);
        if observation.verdict == Verdict::Audit {
            self.add_audited(observation, class);
        } else if observation.denial_kind == Some(crate::DenialKind::Lookup) {
            self.add_refused_lookup(observation);
        }
        if let Err(skip) = result {
            *self.counters.skipped.entry(skip).or_default() += 1;
        }
        result
    }

    /// Changes the limit of edges and of identities. Those that are known stay.
    pub fn set_edge_limit(&mut self, edges: usize) {
        self.edge_limit = edges;
    }

    /// Counts input that could not be decoded.
    pub fn add_error(&mut self) {
        self.counters.received += 1;
        self.counters.errors += 1;
    }

    /// Adds a source's report of lost events.
    pub fn add_loss(&mut self, lost: &LostEvents) {
        self.counters.lost = self.counters.lost.saturating_add(lost.count);
        if self.node_reports.add_loss(lost).is_err() {
            self.count_over_limit("losses of nodes");
        }
    }

    /// Adds a time in which flows may have been missed.
    pub fn add_interruption(&mut self, interruption: &Interruption) {
        if self.node_reports.add_interruption(interruption).is_err() {
            self.count_over_limit("interruptions of nodes");
        }
    }

    /// Updates the states of nodes. The latest report counts; of two at the same time, the worse
    /// state.
    pub fn update_nodes(&mut self, status: &NodeStatus) {
        if self.node_reports.update(status).is_err() {
            self.count_over_limit("states of nodes");
        }
    }

    /// Closes all open connections and clears the identity cache, which frees memory at the end of
    /// the input.
    ///
    /// Later observations are still learned, but are not joined to the closed connections.
    pub fn close_connections(&mut self) {
        self.release_forwarded_requests(None);
        let context =
            count_context(&self.config, &self.edges, (&self.icmp_errors, &self.answered_pairs));
        self.connections.drain(|connection| self.connection_totals.add(connection, &context));
        self.identity_cache = Map::default();
    }

    /// Closes the connections whose last report is three pairing windows before the newest one.
    /// For input that arrives roughly in order; otherwise they stay until their table is full.
    pub fn close_old_connections(&mut self) {
        let Some(newest) = self.last_observed else { return };
        let until = newest.minus(self.config.pairing_window * 3);
        let context =
            count_context(&self.config, &self.edges, (&self.icmp_errors, &self.answered_pairs));
        let totals = &mut self.connection_totals;
        self.connections.evict_until(until.0, |connection| totals.add(connection, &context));
    }

    /// The number of entries in memory.
    pub fn sizes(&self) -> Sizes {
        Sizes {
            identities: self.identities.len(),
            edges: self.edges.len(),
            connections: self.connections.len(),
            ambiguous: self.connection_totals.ambiguous.len(),
            resolved: self.identity_cache.len(),
            denials: self.denials.len(),
            reporting_nodes: self.reporting_nodes.len(),
        }
    }

    /// Which extended rules the network plugin enforces; `None` if no plugin is known.
    pub fn extended_support(&self) -> Option<ExtendedSupport> {
        self.cluster.extended_support().or(self.has_hubble_flows.then_some(ExtendedSupport::Cilium))
    }

    /// Every workload that was observed, in no particular order.
    pub fn workloads(&self) -> impl Iterator<Item = &Workload> {
        self.identities.iter().filter_map(|record| record.identity.workload())
    }

    /// The workloads and nodes whose own reports are missing.
    pub(crate) fn missing_reports(&self) -> MissingReports {
        let mut missing = MissingReports::default();
        if self.identities.iter().all(|record| record.reports == Reports::default()) {
            return missing;
        }
        let mut workloads = BTreeMap::<&Workload, Reports>::new();
        for record in &self.identities {
            let owner = record.found_workload.map_or(record, |id| &self.identities[id as usize]);
            if let Some(workload) = owner.identity.workload() {
                let known = workloads.entry(workload).or_default();
                *known = known.merged(record.reports);
            }
        }
        let mut logs = self.node_reports.logs.iter();
        if self.has_log_flows()
            && !self.has_hubble_flows
            && logs.all(|log| has_both_ends(Provider::Log(*log)))
        {
            missing.add_directions(&workloads);
        }
        if let Some(now) = self.last_observed {
            missing.add_nodes(&workloads, &self.cluster, now);
        }
        missing
    }

    /// The time of the newest flow that did not fail, or else of the first flow.
    pub fn last_success(&self) -> Option<Timestamp> {
        self.last_success.or(self.first_observed)
    }

    /// Whether a log reported an observation.
    pub(crate) fn has_log_flows(&self) -> bool {
        !self.node_reports.logs.is_empty()
    }

    /// Whether a node that saw attempts of the edge reports answers.
    pub(crate) fn reports_answers_of(&self, edge: &EdgeTotals) -> bool {
        edge.reporting_nodes
            .has_any(|node| self.reporting_nodes[node as usize].answers.contains(edge.key.protocol))
    }

    pub(crate) fn count_context(&self) -> CountContext<'_> {
        count_context(&self.config, &self.edges, (&self.icmp_errors, &self.answered_pairs))
    }

    fn count_over_limit(&mut self, kind: &'static str) {
        let count = self.entries_over_limit.entry(kind).or_default();
        *count = count.saturating_add(1);
    }
}

/// Borrows single fields of the learner, so that its other fields can be changed at the same time.
fn count_context<'a>(
    config: &Config,
    edges: &'a SharedVec<EdgeTotals>,
    (icmp_errors, answered_pairs): (&'a IcmpErrors, &'a HashSet<u64, RandomState>),
) -> CountContext<'a> {
    let (answer_timeout, limit) = (to_nanos(config.answer_timeout), config.limits.edges);
    CountContext {
        edges,
        answer_timeout,
        waiting_since: i64::MAX,
        icmp_errors,
        answered_pairs,
        limit,
    }
}

fn to_nanos(duration: Duration) -> i64 {
    i64::try_from(duration.as_nanos()).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests;

//! What a learner knows at one time, from which proposals are built while it continues to learn.

use std::collections::HashSet;
use std::time::Duration;

use super::Learner;
use super::forwarded::ForwardedRequests;
use super::outside_addresses::OutsideAddresses;
use crate::cluster_lookup::ClusterLookup;
use crate::connection_table::{ConnectionTable, IcmpErrors};
use crate::time::Timestamp;
use crate::totals::{CountContext, Map};

/// Everything that a learner observed until the snapshot was taken.
///
/// The learner shares most of it. Only what it changes afterwards is in memory twice, until the
/// snapshot is dropped.
pub struct Snapshot<D>(Learner<D>);

// === impl Learner ===

impl<D: ClusterLookup + Clone> Learner<D> {
    /// Takes a snapshot. This is fast enough to do it between two observations.
    ///
    /// Attempts within the last `answer_delay` are not reported as unanswered, since a live source
    /// may report their answers later.
    pub fn snapshot(&mut self, answer_delay: Option<Duration>) -> Snapshot<D> {
        let delay = self.last_observed.zip(answer_delay);
        self.release_forwarded_requests(delay.map(|(newest, delay)| newest.minus(delay)));
        let waiting_since = delay.map_or(i64::MAX, |(newest, delay)| newest.minus(delay).0);
        let context = CountContext { waiting_since, ..self.count_context() };
        let mut connection_totals = self.connection_totals.copy_for(self.edges.len());
        self.connections.for_each(|connection| connection_totals.add(connection, &context));
        connection_totals.has_waiting_attempts |= self.forwarded.is_waiting();
        self.snapshots += 1;
        Snapshot(Self {
            config: self.config.clone(),
            cluster: self.cluster.clone(),
            identities: self.identities.share(),
            edges: self.edges.share(),
            connection_totals,
            counters: self.counters.clone(),
            denials: self.denials.share(),
            audited: self.audited.clone(),
            unsupported_protocols: self.unsupported_protocols.clone(),
            probes: self.probes.clone(),
            reporting_nodes: self.reporting_nodes.clone(),
            dns_names: self.dns_names.clone(),
            asked_names: self.asked_names.clone(),
            has_hubble_flows: self.has_hubble_flows,
            node_reports: self.node_reports.clone(),
            entries_over_limit: self.entries_over_limit.clone(),
            first_observed: self.first_observed,
            last_observed: self.last_observed,
            last_success: self.last_success,
            snapshots: self.snapshots,
            // Only needed to add observations.
            connections: ConnectionTable::new(0, 0),
            icmp_errors: IcmpErrors::default(),
            forwarded: ForwardedRequests::default(),
            answered_pairs: HashSet::default(),
            identity_ids: Map::default(),
            identity_cache: Map::default(),
            edge_ids: Map::default(),
            denial_ids: Map::default(),
            edge_limit: 0,
            outside_addresses: OutsideAddresses::default(),
            reporting_node_ids: Map::default(),
            last_reporting_node: None,
        })
    }
}

// === impl Snapshot ===

impl<D: ClusterLookup> Snapshot<D> {
    /// Whether an attempt waits for the report of its answer.
    pub fn has_waiting_attempts(&self) -> bool {
        self.0.connection_totals.has_waiting_attempts
    }

    /// The time of the newest observation.
    pub fn last_observed(&self) -> Option<Timestamp> {
        self.0.last_observed
    }

    /// The learner of that time. All its connections are closed.
    pub(crate) fn learner(&self) -> &Learner<D> {
        &self.0
    }
}

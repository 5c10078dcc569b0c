//! What a learner knows at one time, from which proposals are built while it continues to learn.

use std::time::Duration;

use super::{Learner, count_context};
use crate::cluster_lookup::ClusterLookup;
use crate::totals::{CountContext, Map};

/// Everything that a learner observed until the snapshot was taken.
///
/// The learner shares most of it. Only what it changes afterwards is in memory twice, until the
/// snapshot is dropped.
pub struct Snapshot<D>(Learner<D>);

// === impl Learner ===

impl<D: ClusterLookup + Clone> Learner<D> {
    /// Takes a snapshot. This is fast enough to do it between two observations: building the
    /// proposals takes a hundred times as long.
    pub fn snapshot(&self) -> Snapshot<D> {
        Snapshot(Self {
            config: self.config.clone(),
            cluster: self.cluster.clone(),
            identities: self.identities.clone(),
            edges: self.edges.clone(),
            connections: self.connections.snapshot(),
            icmp_errors: self.icmp_errors.clone(),
            answered_pairs: self.answered_pairs.clone(),
            connection_totals: self.connection_totals.clone(),
            counters: self.counters.clone(),
            denials: self.denials.clone(),
            denial_ids: self.denial_ids.clone(),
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
            // Only needed to add observations.
            identity_ids: Map::default(),
            identity_cache: Map::default(),
            edge_ids: Map::default(),
            edge_limit: 0,
            reporting_node_ids: Map::default(),
            last_reporting_node: None,
        })
    }
}

// === impl Snapshot ===

impl<D: ClusterLookup> Snapshot<D> {
    /// Does not report attempts of the last `time` as unanswered, since a live source may report
    /// their answers later. Returns whether any attempt waits like this.
    pub fn wait_for_answers(&mut self, time: Duration) -> bool {
        let learner = &mut self.0;
        let Some(newest) = learner.last_observed else { return false };
        let answers = (&learner.icmp_errors, &learner.answered_pairs);
        let context = CountContext {
            waiting_since: newest.minus(time).0,
            ..count_context(&learner.config, &learner.edges, answers)
        };
        let totals = &mut learner.connection_totals;
        learner.connections.drain(|connection| totals.add(connection, &context));
        totals.attempts.iter().any(|attempts| attempts.waiting > 0)
    }

    /// The learner of that time. All its connections are closed.
    pub(crate) fn learner(&mut self) -> &Learner<D> {
        self.0.close_connections();
        &self.0
    }
}

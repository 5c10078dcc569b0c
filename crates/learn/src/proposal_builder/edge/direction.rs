//! Infers which endpoint opened a connection of which only packets of unknown direction were
//! observed.
//!
//! Such packets are grouped by an assumed client and server. The direction is certain for a known
//! edge or a declared port, and likely for a port that is used with many client ports.

use super::{EdgeMap, is_declared};
use crate::classify::FIRST_CLIENT_PORT;
use crate::cluster_lookup::ClusterLookup;
use crate::learner::Learner;
use crate::proposal_builder::Sorted;
use crate::totals::{AmbiguousKey, AmbiguousTotals, EdgeKey, MAX_SET_SIZE, Map, keep_smallest};

const DECLARED_PORT_NOTE: &str =
    "its start was not recorded, so the side that declares the port is taken as the server";

/// Groups of packets whose direction is unknown.
type Ambiguous = Sorted<AmbiguousKey, AmbiguousTotals>;

/// Adds packets to `edges` as far as their direction can be inferred, and returns the others.
pub(super) fn infer<D: ClusterLookup>(
    learner: &Learner<D>,
    mut ambiguous: Ambiguous,
    edges: &mut EdgeMap,
) -> Ambiguous {
    for infer_from in [infer_from_declared_ports::<D>, infer_from_repetition::<D>] {
        add_to_known_edges(&mut ambiguous, edges);
        infer_from(learner, &mut ambiguous, edges);
    }
    add_to_known_edges(&mut ambiguous, edges);
    ambiguous
}

fn add_to_known_edges(ambiguous: &mut Ambiguous, edges: &mut EdgeMap) {
    ambiguous.retain(|key, totals| {
        let mut candidates = [Some(key.edge()), key.reversed(totals)].into_iter().flatten();
        let known =
            candidates.find(|key| edges.get(key).is_some_and(|edge| edge.attempts.may_work()));
        let Some(edge) = known.and_then(|edge| edges.get_mut(&edge)) else { return true };
        edge.add_ambiguous(totals);
        false
    });
}

/// The server is the workload that declares the port.
fn infer_from_declared_ports<D: ClusterLookup>(
    learner: &Learner<D>,
    ambiguous: &mut Ambiguous,
    edges: &mut EdgeMap,
) {
    ambiguous.retain(|key, totals| {
        let mut candidates = [Some(key.edge()), key.reversed(totals)].into_iter().flatten();
        let Some(edge) = candidates.find(|edge| is_declared(learner, edge)) else { return true };
        edges.entry(edge).add_inferred(totals, DECLARED_PORT_NOTE);
        false
    });
}

/// The server's port is the one that is used with many ports of the other endpoint.
///
/// If both ports are high, the lower one may be the client's: then many assumed server ports are
/// used with one port of the other endpoint.
fn infer_from_repetition<D: ClusterLookup>(
    learner: &Learner<D>,
    ambiguous: &mut Ambiguous,
    edges: &mut EdgeMap,
) {
    // For each possible edge, the number of client ports and of connections that support it.
    let mut votes: Map<EdgeKey, (usize, u64)> = Map::default();
    for (key, totals) in &*ambiguous {
        let candidates = [
            Some((key.edge(), totals.client_ports.len())),
            key.reversed_high(totals).map(|edge| (edge, 1)),
        ];
        for (edge, client_ports) in candidates.into_iter().flatten() {
            let vote = votes.entry(edge).or_default();
            vote.0 += client_ports;
            vote.1 += totals.connections;
        }
    }
    let min_client_ports = learner.config.min_client_ports.clamp(1, MAX_SET_SIZE);
    ambiguous.retain(|key, totals| {
        let candidates = [Some(key.edge()), key.reversed_high(totals)].into_iter().flatten();
        let supported = candidates
            .filter_map(|edge| Some((edge, *votes.get(&edge)?)))
            .filter(|(_, (client_ports, _))| *client_ports >= min_client_ports);
        let Some((edge, (_, flows))) = supported.max_by_key(|(_, vote)| *vote) else { return true };
        edges.entry(edge).add_inferred(totals, &format!("direction inferred from {flows} flows"));
        false
    });
}

// === impl AmbiguousKey ===

impl AmbiguousKey {
    /// The edge if the assumed direction is right.
    fn edge(&self) -> EdgeKey {
        let Self { client, server, port, protocol } = *self;
        EdgeKey { source: client, destination: server, port, protocol, before_translation: false }
    }

    /// The edge in the opposite direction, if the packets use only one port of the assumed client.
    fn reversed(&self, totals: &AmbiguousTotals) -> Option<EdgeKey> {
        let mut ports = totals.client_ports.iter();
        let (port, None) = (*ports.next()?, ports.next()) else { return None };
        Some(EdgeKey { source: self.server, destination: self.client, port, ..self.edge() })
    }

    /// The same, only where the assumed direction may be wrong because both ports are in the
    /// clients' range.
    fn reversed_high(&self, totals: &AmbiguousTotals) -> Option<EdgeKey> {
        self.reversed(totals).filter(|_| self.port >= FIRST_CLIENT_PORT)
    }
}

// === impl AmbiguousTotals ===

impl AmbiguousTotals {
    /// Adds another group of the same merged identities.
    pub(super) fn add(&mut self, other: &Self) {
        self.observations += other.observations;
        self.connections += other.connections;
        for port in &other.client_ports {
            keep_smallest(&mut self.client_ports, *port, MAX_SET_SIZE);
        }
        self.first = [self.first, other.first].into_iter().flatten().min();
        self.last = [self.last, other.last].into_iter().flatten().max();
    }
}

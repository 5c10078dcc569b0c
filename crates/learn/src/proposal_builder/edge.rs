//! Merges edges whose endpoints are the same, and decides whether their connections work.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use crate::cluster_lookup::ClusterLookup;
use crate::config::PeerKind;
use crate::connection_table::AttemptResult::{Answered, MaybeAnswered, Repeated, Silent, Waiting};
use crate::learner::Learner;
use crate::observation::ServiceRef;
use crate::proposal_builder::Sorted;
use crate::proposal_builder::identity_group::IdentityGroups;
use crate::totals::{
    AmbiguousKey, AmbiguousTotals, Attempts, ConnectionTotals, EdgeKey, EdgeTotals, MAX_SET_SIZE,
    ObservationTotals, keep_smallest,
};

mod answer;
mod direction;
mod server_denial;

/// Source, destination and name of a protocol that no rule can express.
pub(super) type UnsupportedKey = (u32, u32, Arc<str>);

/// All connections between merged identities.
///
/// Services, reporting nodes and examples are not copied here, but looked up in the learner's
/// edges.
pub(super) struct MergedEdges {
    /// Sorted by key.
    pub(super) edges: Vec<(EdgeKey, MergedEdge)>,
    /// Packets whose direction is unknown, sorted by key.
    pub(super) ambiguous: Vec<(AmbiguousKey, AmbiguousTotals)>,
    /// Sorted by key.
    pub(super) unsupported: Vec<(UnsupportedKey, ObservationTotals)>,
    /// Indexes of the learner's edges. Those that were merged are next to each other.
    members: Vec<u32>,
}

/// A merged edge.
#[derive(Debug, Clone)]
pub(super) struct MergedEdge {
    pub(super) first: i64,
    pub(super) last: i64,
    pub(super) observations: u64,
    /// The number of connections.
    pub(super) connections: u64,
    /// The number of connections that were reported with the address of a service.
    before_translation: u64,
    attempts: Attempts,
    /// Whether the server's node has denied all that the client's node reports.
    is_denied_at_server: bool,
    /// The range of its learned edges in [`MergedEdges::members`].
    members: Range<u32>,
    /// How the direction was inferred, if it was.
    pub(super) inferred: Option<Box<str>>,
}

/// Whether an edge's connections work.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum EdgeState {
    /// They work, or there is no evidence against it.
    Working,
    /// Nobody answered, although answers would have been reported.
    Unanswered,
    /// Every attempt was refused or denied, or still waits for its answer.
    Refused,
}

/// Edges by key while they are merged.
struct EdgeMap {
    /// Sorted by key.
    learned: Vec<(EdgeKey, MergedEdge)>,
    /// Edges without learned ones, from packets whose direction was inferred.
    inferred: Sorted<EdgeKey, MergedEdge>,
}

/// Merges the learner's edges by their merged identities, if the pair of these is wanted. Edges
/// depend on each other only if they join the same two endpoints, in either direction.
pub(super) fn merge<D: ClusterLookup>(
    learner: &Learner<D>,
    groups: &IdentityGroups,
    totals: &ConnectionTotals,
    is_wanted: impl Fn(u32, u32) -> bool,
) -> MergedEdges {
    let merged_key = |key: EdgeKey| EdgeKey {
        source: groups.representative(key.source),
        destination: groups.representative(key.destination),
        before_translation: false,
        ..key
    };
    let ids = learner.edges.iter().zip(0u32..);
    let mut ids: Vec<(EdgeKey, u32)> = ids
        .map(|(totals, id)| (merged_key(totals.key), id))
        .filter(|(key, _)| is_wanted(key.source, key.destination))
        .collect();
    ids.sort_unstable();
    let members: Vec<u32> = ids.iter().map(|(_, id)| *id).collect();
    let mut edges = EdgeMap { learned: Vec::new(), inferred: Sorted::new() };
    edges.learned.reserve_exact(ids.chunk_by(|(one, _), (other, _)| one == other).count());
    for (position, (key, id)) in (0u32..).zip(ids) {
        let attempts = totals.attempts.get(id as usize).copied().unwrap_or_default();
        edges.last_or_new(key, position).add(&learner.edges[id as usize], attempts);
    }
    answer::assign(learner, &mut edges.learned);
    // Count a connection once if it was reported for several edges that are now one.
    for (overlapping, count) in &totals.overlaps {
        let mut seen = BTreeSet::new();
        for id in overlapping.edges() {
            let own = learner.edges[*id as usize].key;
            let key = merged_key(own);
            if is_wanted(key.source, key.destination)
                && !seen.insert(key)
                && let Some(edge) = edges.get_mut(&key)
            {
                let connections = edge.connections_of(own);
                *connections = connections.saturating_sub(*count);
            }
        }
    }
    for (_, edge) in &mut edges.learned {
        // Connections that are reported before address translation are usually reported after it.
        edge.connections = edge.connections.max(edge.before_translation);
    }
    server_denial::mark(learner, groups, &mut edges.learned);
    let mut ambiguous: Sorted<AmbiguousKey, AmbiguousTotals> = Sorted::new();
    for (key, totals) in &totals.ambiguous {
        let key = AmbiguousKey {
            client: groups.representative(key.client),
            server: groups.representative(key.server),
            ..*key
        };
        if is_wanted(key.client, key.server) {
            ambiguous.entry(key).or_default().add(totals);
        }
    }
    let ambiguous = direction::infer(learner, ambiguous, &mut edges).into_iter().collect();
    let mut unsupported = merge_unsupported(learner, groups);
    unsupported.retain(|(key, _)| is_wanted(key.0, key.1));
    MergedEdges { unsupported, ambiguous, edges: edges.into_sorted(), members }
}

/// Traffic in protocols that no rule can express, by merged identities, sorted.
fn merge_unsupported<D>(
    learner: &Learner<D>,
    groups: &IdentityGroups,
) -> Vec<(UnsupportedKey, ObservationTotals)> {
    let mut merged: Sorted<UnsupportedKey, ObservationTotals> = Sorted::new();
    for ((source, destination, protocol), totals) in &learner.unsupported_protocols {
        let (source, destination) =
            (groups.representative(*source), groups.representative(*destination));
        let key = (source, destination, protocol.clone());
        merged.entry(key).or_insert(ObservationTotals::EMPTY).merge(totals);
    }
    merged.into_iter().collect()
}

// === impl MergedEdges ===

impl MergedEdges {
    /// Whether the edge's connections work.
    pub(super) fn state<D: ClusterLookup>(
        &self,
        edge: &MergedEdge,
        learner: &Learner<D>,
    ) -> EdgeState {
        let has = |result| edge.attempts.has(result);
        // A node that reports answers would have reported the answer to an attempt that it saw.
        let would_report_answers = || {
            let mut members = self.members(edge, learner);
            members.any(|totals| {
                learner.reports_answers_of(totals)
                    || (totals.may_lack_answer && is_undeclared(learner, &totals.key))
            })
        };
        // ztunnel logs that a connection is opened before it decides about it. In other logs,
        // the server's denial may follow the client's line.
        let is_from_ztunnel = || {
            self.members(edge, learner).any(|totals| {
                learner.identities[totals.key.destination as usize].is_reported_by_ztunnel
            })
        };
        let awaits_verdict = (learner.config.backend.peers == PeerKind::Identity
            && is_from_ztunnel())
            || learner.has_log_flows();
        let lacks_answer = has(Silent) || (has(Waiting) && !awaits_verdict);
        if edge.is_denied_at_server && !has(Answered) {
            EdgeState::Refused
        } else if self.has_only_failed(edge, learner) {
            EdgeState::Unanswered
        } else if has(Answered)
            || edge.inferred.is_some()
            || (lacks_answer && !would_report_answers())
        {
            EdgeState::Working
        } else if has(Silent) || has(Repeated) || has(MaybeAnswered) {
            EdgeState::Unanswered
        } else {
            EdgeState::Refused
        }
    }

    /// Whether a client's proxy has logged each attempt as failed. That is all it shows of a drop.
    pub(super) fn has_only_failed<D: ClusterLookup>(
        &self,
        edge: &MergedEdge,
        learner: &Learner<D>,
    ) -> bool {
        !edge.attempts.has(Answered)
            && edge.inferred.is_none()
            && self.members(edge, learner).all(|totals| totals.has_only_failed == Some(true))
    }

    /// What a proposal says about the edge, apart from its state, counts, last time and example.
    pub(super) fn content<D: ClusterLookup>(
        &self,
        edge: &MergedEdge,
        learner: &Learner<D>,
    ) -> impl std::hash::Hash + use<D> {
        let services: usize = self.members(edge, learner).map(|totals| totals.services.len()).sum();
        let facts =
            [edge.attempts.direct, edge.inferred.is_some(), self.has_only_failed(edge, learner)];
        (edge.first, services, facts)
    }

    /// The services that clients used, or `direct`.
    pub(super) fn services<D: ClusterLookup>(
        &self,
        edge: &MergedEdge,
        learner: &Learner<D>,
    ) -> BTreeSet<Arc<str>> {
        let services = self.members(edge, learner).flat_map(|totals| &totals.services);
        let direct = edge.attempts.direct.then(|| Arc::from("direct"));
        let mut names = BTreeSet::new();
        for name in services.map(|service| service_name(service)).chain(direct) {
            keep_smallest(&mut names, name, MAX_SET_SIZE);
        }
        names
    }

    /// The names and ports of the services that clients used.
    pub(super) fn service_ports<D: ClusterLookup>(
        &self,
        edge: &MergedEdge,
        learner: &Learner<D>,
    ) -> BTreeSet<(Arc<str>, u16)> {
        let services = self.members(edge, learner).flat_map(|totals| &totals.services);
        services.filter_map(|service| Some((service.name.clone(), service.port?))).collect()
    }

    /// The smallest pair of pod names.
    pub(super) fn example<D: ClusterLookup>(
        &self,
        edge: &MergedEdge,
        learner: &Learner<D>,
    ) -> Option<(Arc<str>, Arc<str>)> {
        self.members(edge, learner).filter_map(|totals| totals.example.as_ref()).min().cloned()
    }

    /// The learned edges that were merged into `edge`.
    fn members<'a, D: ClusterLookup>(
        &'a self,
        edge: &MergedEdge,
        learner: &'a Learner<D>,
    ) -> impl Iterator<Item = &'a EdgeTotals> {
        let members = &self.members[edge.members.start as usize..edge.members.end as usize];
        members.iter().map(|id| &learner.edges[*id as usize])
    }
}

// === impl EdgeMap ===

impl EdgeMap {
    /// The edge of `key`. Keys arrive sorted, so it is the last edge or a new one, whose members
    /// start at `position`.
    fn last_or_new(&mut self, key: EdgeKey, position: u32) -> &mut MergedEdge {
        if self.learned.last().is_none_or(|(last, _)| *last != key) {
            self.learned.push((key, MergedEdge::new(position)));
        }
        let last = self.learned.len() - 1;
        &mut self.learned[last].1
    }

    fn get(&self, key: &EdgeKey) -> Option<&MergedEdge> {
        match self.find_learned(key) {
            Ok(index) => Some(&self.learned[index].1),
            Err(_) => self.inferred.get(key),
        }
    }

    fn get_mut(&mut self, key: &EdgeKey) -> Option<&mut MergedEdge> {
        match self.find_learned(key) {
            Ok(index) => Some(&mut self.learned[index].1),
            Err(_) => self.inferred.get_mut(key),
        }
    }

    /// The edge of `key`; creates it if necessary.
    fn entry(&mut self, key: EdgeKey) -> &mut MergedEdge {
        match self.find_learned(&key) {
            Ok(index) => &mut self.learned[index].1,
            Err(_) => self.inferred.entry(key).or_insert_with(|| MergedEdge::new(0)),
        }
    }

    fn find_learned(&self, key: &EdgeKey) -> Result<usize, usize> {
        self.learned.binary_search_by(|(known, _)| known.cmp(key))
    }

    fn into_sorted(mut self) -> Vec<(EdgeKey, MergedEdge)> {
        self.learned.reserve_exact(self.inferred.len());
        self.learned.extend(self.inferred);
        self.learned.sort_unstable_by_key(|(key, _)| *key);
        self.learned
    }
}

// === impl MergedEdge ===

impl MergedEdge {
    /// An empty edge whose members start at `position`.
    fn new(position: u32) -> Self {
        Self {
            first: i64::MAX,
            last: i64::MIN,
            observations: 0,
            connections: 0,
            before_translation: 0,
            attempts: Attempts::default(),
            is_denied_at_server: false,
            members: position..position,
            inferred: None,
        }
    }

    /// The number of connections to which the learned edge `key` belongs.
    fn connections_of(&mut self, key: EdgeKey) -> &mut u64 {
        if key.before_translation { &mut self.before_translation } else { &mut self.connections }
    }

    /// Adds the next learned edge.
    fn add(&mut self, totals: &EdgeTotals, attempts: Attempts) {
        self.members.end += 1;
        self.extend_times(Some(totals.first), Some(totals.last));
        self.observations += totals.observations + attempts.ambiguous_packets;
        *self.connections_of(totals.key) += totals.connections;
        self.attempts.merge(attempts);
    }

    /// Adds packets of unknown direction. Their connections started before learning did.
    fn add_ambiguous(&mut self, totals: &AmbiguousTotals) {
        self.observations += totals.observations;
        self.connections += totals.connections;
        self.attempts.add(Answered);
        self.extend_times(totals.first, totals.last);
    }

    /// Adds packets whose direction was inferred. Of several notes the alphabetically first is
    /// kept.
    fn add_inferred(&mut self, totals: &AmbiguousTotals, note: &str) {
        self.add_ambiguous(totals);
        self.inferred = [self.inferred.take(), Some(note.into())].into_iter().flatten().min();
    }

    fn extend_times(&mut self, first: Option<i64>, last: Option<i64>) {
        self.first = first.map_or(self.first, |first| self.first.min(first));
        self.last = last.map_or(self.last, |last| self.last.max(last));
    }
}

/// Whether the destination declares the port, itself or by a service in front of it.
fn is_declared<D: ClusterLookup>(learner: &Learner<D>, edge: &EdgeKey) -> bool {
    let server = learner.identities[edge.destination as usize].identity.workload();
    server.is_some_and(|server| learner.cluster.declares_port(server, edge.port, edge.protocol))
}

/// Whether the destination's objects are known and lack the port. Goldmane counts no answer for many
/// short connections that work, so only there a missing answer counts.
fn is_undeclared<D: ClusterLookup>(learner: &Learner<D>, edge: &EdgeKey) -> bool {
    let server = learner.identities[edge.destination as usize].identity.workload();
    server.is_some_and(|server| learner.cluster.has_workload(server)) && !is_declared(learner, edge)
}

fn service_name(service: &ServiceRef) -> Arc<str> {
    match service.port {
        Some(port) => format!("svc/{}:{port}", service.name).into(),
        None => format!("svc/{}", service.name).into(),
    }
}

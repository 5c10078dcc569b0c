//! Hashes the traffic of each subject as the learner stores it, without sorting or merging it.

use std::hash::{BuildHasher as _, Hash};

use foldhash::quality::FixedState;

use super::identities::Identities;
use crate::cluster_lookup::ClusterLookup;
use crate::gap::NodeNames;
use crate::learner::Learner;
use crate::observation::Direction;
use crate::proposal_builder::assignment::Subject;

/// The traffic of one subject.
#[derive(Clone, Copy)]
pub(super) struct SubjectHash {
    pub(super) hash: u64,
    pub(super) entries: usize,
}

/// By [`Subject::slot`]. `learner` has no open connections.
pub(super) fn subject_hashes<D: ClusterLookup>(
    learner: &Learner<D>,
    identities: &Identities,
) -> Vec<SubjectHash> {
    let (totals, common) = (&learner.connection_totals, common_hash(learner));
    let mut hashes: Vec<_> = identities
        .hashes
        .iter()
        .flat_map(|identity| [SubjectHash { hash: common ^ identity, entries: 0 }; 2])
        .collect();
    let group = |id: u32| identities.groups.representative(id);
    let mut has_ambiguous = vec![false; identities.hashes.len()];
    for id in totals.ambiguous.keys().flat_map(|key| [key.client, key.server]) {
        has_ambiguous[group(id) as usize] = true;
    }
    let mut add = |client: u32, server: u32, counts: u64| {
        let (client, server) = (group(client), group(server));
        let entry =
            hash((identities.hashes[client as usize], identities.hashes[server as usize], counts));
        let mut add_to = |identity, direction| {
            let known = &mut hashes[Subject { identity, direction }.slot()];
            *known =
                SubjectHash { hash: known.hash.wrapping_add(entry), entries: known.entries + 1 };
        };
        add_to(client, Direction::Egress);
        add_to(server, Direction::Ingress);
        // Packets of unknown direction can move to an edge in the opposite direction.
        if has_ambiguous[client as usize] && has_ambiguous[server as usize] {
            add_to(client, Direction::Ingress);
            add_to(server, Direction::Egress);
        }
    };
    for (id, edge) in learner.edges.iter().enumerate() {
        let counts =
            (edge.first, edge.last, edge.observations, edge.connections, totals.attempts.get(id));
        let answers =
            (edge.may_lack_answer, edge.has_only_failed, learner.reports_answers_of(edge));
        add(
            edge.key.source,
            edge.key.destination,
            hash((id, edge.services.len(), counts, answers)),
        );
    }
    for (overlapping, count) in &totals.overlaps {
        for key in overlapping.edges().iter().map(|id| learner.edges[*id as usize].key) {
            add(key.source, key.destination, hash((overlapping, count)));
        }
    }
    for (key, counts) in &totals.ambiguous {
        add(key.client, key.server, hash((key, counts)));
    }
    for (key, counts) in &learner.unsupported_protocols {
        add(key.0, key.1, hash((key, counts.observations)));
    }
    for (key, counts) in &learner.probes {
        add(key.0, key.0, hash((key, counts.observations)));
    }
    for (id, denial) in learner.denials.iter().enumerate() {
        add(
            denial.key.edge.0,
            denial.key.edge.1,
            hash((id, denial.connections, denial.observations.observations)),
        );
    }
    hashes
}

/// Hashes what any proposal may depend on.
fn common_hash<D: ClusterLookup>(learner: &Learner<D>) -> u64 {
    let all = NodeNames::default();
    let reporting = learner.node_reports.reporting(&all);
    let nodes: Vec<_> = reporting.iter().map(|(node, _)| node).collect();
    let sources = (learner.has_hubble_flows, learner.has_log_flows(), learner.first_observed);
    let mut gaps = learner.node_reports.gaps(&all);
    for loss in gaps.iter_mut().filter(|gap| gap.lost.is_some()) {
        (loss.lost, loss.until) = (None, None);
    }
    hash((sources, gaps, nodes, learner.missing_reports()))
}

pub(super) fn unordered_hash(items: impl IntoIterator<Item: Hash>) -> u64 {
    items.into_iter().map(hash).fold(0, u64::wrapping_add)
}

pub(super) fn hash(value: impl Hash) -> u64 {
    FixedState::default().hash_one(value)
}

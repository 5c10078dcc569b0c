//! Finds the pairs of endpoints whose traffic has changed since the last snapshot.
//!
//! The learner records the edges and denials that it changes. The results of attempts also change
//! with time, and each snapshot finds them anew. So they are compared, like the rare kinds of
//! traffic.

use std::collections::HashSet;
use std::mem;

use foldhash::fast::RandomState;

use super::hash;
use super::identities::{Identities, Pair};
use crate::cluster_lookup::ClusterLookup;
use crate::connection_table::AttemptResult::Answered;
use crate::learner::Learner;
use crate::totals::Map;

/// What is compared with the next snapshot.
#[derive(Default)]
pub(super) struct TouchedTraffic {
    /// By the learner's edge: a summary of its attempts.
    attempts: Vec<u32>,
    /// A hash of the traffic that is neither an edge nor a denial.
    others: Map<Pair, u64>,
}

impl TouchedTraffic {
    /// The changed pairs. `learner` is that of a snapshot.
    pub(super) fn update<D: ClusterLookup>(
        &mut self,
        learner: &Learner<D>,
        identities: &Identities,
    ) -> HashSet<Pair, RandomState> {
        let pair_of_edge = |id: usize| {
            let key = learner.edges[id].key;
            identities.pair(key.source, key.destination)
        };
        let mut pairs: HashSet<_, _> = learner.edges.touched().map(pair_of_edge).collect();
        for id in learner.denials.touched() {
            let (client, server, ..) = learner.denials[id].key.edge;
            pairs.insert(identities.pair(client, server));
        }
        let attempts = &learner.connection_totals.attempts;
        self.attempts.resize(attempts.len(), 0);
        for (id, (known, attempts)) in self.attempts.iter_mut().zip(attempts).enumerate() {
            let misses_answer =
                !attempts.has(Answered) && learner.reports_answers_of(&learner.edges[id]);
            let summary = (attempts.summary() << 1) | u32::from(misses_answer);
            if mem::replace(known, summary) != summary {
                pairs.insert(pair_of_edge(id));
            }
        }
        let mut earlier = mem::replace(&mut self.others, hash_others(learner, identities));
        for (pair, new) in &self.others {
            if earlier.remove(pair) != Some(*new) {
                pairs.insert(*pair);
            }
        }
        pairs.extend(earlier.into_keys());
        pairs
    }
}

fn hash_others<D>(learner: &Learner<D>, identities: &Identities) -> Map<Pair, u64> {
    let mut hashes: Map<Pair, u64> = Map::default();
    let mut add = |one: u32, other: u32, entry: u64| {
        let known = hashes.entry(identities.pair(one, other)).or_default();
        *known = known.wrapping_add(entry);
    };
    for (overlapping, count) in &learner.connection_totals.overlaps {
        for key in overlapping.edges().iter().map(|id| learner.edges[*id as usize].key) {
            add(key.source, key.destination, hash((overlapping, count)));
        }
    }
    for (key, totals) in &learner.connection_totals.ambiguous {
        add(key.client, key.server, hash((key, totals)));
    }
    for (key, totals) in &learner.unsupported_protocols {
        add(key.0, key.1, hash((key, totals.observations)));
    }
    for (key, (totals, _)) in &learner.audited {
        add(key.edge.0, key.edge.1, hash((key, totals.observations)));
    }
    hashes
}

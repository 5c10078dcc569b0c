//! Remembers from what each proposal was built, so that only those that changed are built again.
//!
//! A hash covers the traffic of a subject, and the selectors and names of both ends. It cannot cover
//! all that the cluster's objects say. So after these have changed, each build also repeats a part
//! of the other proposals, the oldest first.

use std::collections::HashSet;
use std::hash::{BuildHasher as _, Hash};

use foldhash::quality::FixedState;

use super::outcome::{Assignments, SideOutcome, Subject};
use super::{Assigner, TrafficEntry};
use crate::cluster_lookup::ClusterLookup;
use crate::gap::NodeNames;
use crate::identity::Workload;
use crate::observation::Direction;
use crate::proposal::peer_key;
use crate::proposal_builder::edge::EdgeState;
use crate::proposal_builder::peer;

/// For how many traffic entries one build repeats proposals because objects have changed.
const REFRESHED_ENTRIES: usize = 10_000;

/// What [`Snapshot::changed_proposals`](crate::Snapshot::changed_proposals) has built of one learner.
#[derive(Debug, Default)]
pub struct BuildCache {
    /// By [`Subject::slot`].
    slots: Vec<Slot>,
    required: HashSet<(Workload, Direction)>,
    working_edges: usize,
    has_outdated: bool,
    refreshes_all: bool,
}

#[derive(Debug, Default)]
struct Slot {
    hash: u64,
    /// The revision of the cluster's objects.
    revision: u64,
    /// Of each of its traffic entries.
    outcomes: Vec<SideOutcome>,
    has_proposal: bool,
    is_changed: bool,
}

impl BuildCache {
    /// Lets the next build return these proposals, even if they have not changed.
    pub fn require(&mut self, subjects: impl IntoIterator<Item = (Workload, Direction)>) {
        self.required.extend(subjects);
    }

    /// Lets no proposal wait for a later build from now on.
    pub fn refresh_all(&mut self) {
        self.refreshes_all = true;
    }

    /// The number of all working edges at the last build.
    pub fn working_edges(&self) -> usize {
        self.working_edges
    }

    /// Whether some proposals wait to be built from newer objects.
    pub fn has_outdated(&self) -> bool {
        self.has_outdated
    }

    /// Returns the outcome of each traffic entry of the unchanged subjects, one with each call.
    pub(in crate::proposal_builder) fn outcomes(
        &self,
    ) -> impl FnMut(Subject) -> Option<SideOutcome> {
        let mut outcomes: Vec<_> = self.slots.iter().map(|slot| slot.outcomes.iter()).collect();
        move |subject| outcomes[subject.slot()].next().copied()
    }

    /// The number of proposals that are not built.
    pub(in crate::proposal_builder) fn unchanged_proposals(&self) -> usize {
        self.slots.iter().filter(|slot| slot.has_proposal && !slot.is_changed).count()
    }

    fn refresh_oldest(&mut self, revision: u64) {
        let mut outdated: Vec<_> = self
            .slots
            .iter_mut()
            .filter(|slot| !slot.is_changed && slot.revision != revision)
            .collect();
        outdated.sort_by_key(|slot| slot.revision);
        let mut entries = 0;
        self.has_outdated = false;
        for slot in outdated {
            slot.is_changed = entries < REFRESHED_ENTRIES || self.refreshes_all;
            self.has_outdated |= !slot.is_changed;
            entries += slot.outcomes.len();
        }
    }
}

impl Subject {
    fn slot(self) -> usize {
        self.identity as usize * 2 + usize::from(self.direction == Direction::Ingress)
    }
}

impl<D: ClusterLookup> Assigner<'_, D> {
    /// Empties the entries of the subjects that have to be built at this `revision` of the objects.
    pub(in crate::proposal_builder) fn mark_changed(&self, cache: &mut BuildCache, revision: u64) {
        let hashes;
        (hashes, cache.working_edges) = self.subject_hashes();
        cache.slots.resize_with(hashes.len(), Slot::default);
        let (required, mut possible_proposals) = (std::mem::take(&mut cache.required), 0);
        for (identity, record) in (0..).zip(&self.learner.identities) {
            let workload = record.identity.workload().filter(|_| !self.groups.is_deleted(identity));
            for direction in Direction::BOTH {
                let position = Subject { identity, direction }.slot();
                let slot = &mut cache.slots[position];
                slot.is_changed = slot.hash != hashes[position]
                    || workload
                        .is_some_and(|workload| required.contains(&(workload.clone(), direction)));
                slot.hash = hashes[position];
                possible_proposals += usize::from(
                    slot.has_proposal
                        || (workload.is_some() && (slot.is_changed || slot.revision != revision)),
                );
            }
        }
        cache.refresh_oldest(revision);
        // Which proposals are over the limit depends on all others.
        let is_limited = possible_proposals > self.learner.config.limits.proposals;
        for slot in cache.slots.iter_mut().filter(|slot| slot.is_changed || is_limited) {
            *slot = Slot { hash: slot.hash, revision, is_changed: true, ..Slot::default() };
        }
    }

    /// Stores the outcomes of what was built. Returns for each identity whether its edges are listed.
    pub(in crate::proposal_builder) fn remember(
        &self,
        cache: &mut BuildCache,
        assignments: &Assignments,
    ) -> Vec<bool> {
        for (entry, sides) in assignments.outcomes() {
            let traffic = self.summary(entry);
            for (direction, outcome) in
                [(Direction::Egress, sides.egress), (Direction::Ingress, sides.ingress)]
            {
                let slot = &mut cache.slots
                    [Subject { identity: traffic.side(direction).subject, direction }.slot()];
                if slot.is_changed {
                    slot.outcomes.push(outcome);
                }
            }
        }
        for subject in (0..).map_while(|index| assignments.subject(index)) {
            cache.slots[subject.slot()].has_proposal = true;
        }
        // Edges with one key are counted together, so all or none of them are listed.
        let keys: Vec<u64> = self
            .learner
            .identities
            .iter()
            .map(|record| peer_key(&peer::from_identity(&record.identity)))
            .collect();
        let clients = cache.slots.iter().step_by(2).zip(&keys);
        let changed: HashSet<_> =
            clients.filter(|(slot, _)| slot.is_changed).map(|(_, key)| key).collect();
        keys.iter().map(|key| changed.contains(key)).collect()
    }

    /// The hash of each subject, and the number of working edges.
    fn subject_hashes(&self) -> (Vec<u64>, usize) {
        let identities = self.identity_hashes();
        let mut hashes = vec![self.common_hash(); identities.len() * 2];
        let mut add = |ends: [u32; 2], totals: u64| {
            let entry = hash((ends.map(|id| identities[id as usize]), totals));
            for (identity, direction) in
                ends.into_iter().zip([Direction::Egress, Direction::Ingress])
            {
                let known = &mut hashes[Subject { identity, direction }.slot()];
                *known = hash((*known, entry));
            }
        };
        let mut working_edges = 0;
        for entry in (0..).take(self.entry_count()) {
            let traffic = self.summary(entry);
            working_edges += usize::from(traffic.state == Some(EdgeState::Working));
            let totals = match self.entry(entry) {
                TrafficEntry::Edge(key, edge) => hash((key, edge.totals(), traffic.state)),
                TrafficEntry::Ambiguous(key, totals) => {
                    hash((key, totals.observations, totals.connections, totals.first, totals.last))
                }
                TrafficEntry::Unsupported(key, totals) => hash((key, totals.observations)),
            };
            add([traffic.source, traffic.destination], totals);
        }
        for denial in &self.learner.denials {
            let ends =
                [denial.key.edge.0, denial.key.edge.1].map(|id| self.groups.representative(id));
            add(ends, hash((denial.connections, denial.observations.observations)));
        }
        (hashes, working_edges)
    }

    fn identity_hashes(&self) -> Vec<u64> {
        let mut hashes = vec![0; self.learner.identities.len()];
        for (id, record) in (0..).zip(&self.learner.identities) {
            let flags =
                [record.is_node_address, record.hides_clients, record.is_reported_by_ztunnel];
            let probes: u64 = self
                .probes
                .get(&id)
                .into_iter()
                .flatten()
                .map(|(.., totals)| totals.observations)
                .sum();
            let reported = (id, flags, probes, &record.labels, &record.notes, record.nodes.len());
            let known = &mut hashes[self.groups.representative(id) as usize];
            *known = hash((*known, reported, self.groups.facts(id), &self.linkerd[id as usize]));
        }
        hashes
    }

    /// Hashes what any proposal may depend on.
    fn common_hash(&self) -> u64 {
        let (learner, all) = (self.learner, NodeNames::default());
        let reporting = learner.node_reports.reporting(&all);
        let nodes: Vec<_> = reporting.iter().map(|(node, _)| node).collect();
        let sources = (learner.has_hubble_flows, learner.has_log_flows(), learner.first_observed);
        let mut gaps = learner.node_reports.gaps(&all);
        for loss in gaps.iter_mut().filter(|gap| gap.lost.is_some()) {
            (loss.lost, loss.until) = (None, None);
        }
        hash((&self.dns, &self.api_server, sources, gaps, nodes))
    }
}

fn hash(value: impl Hash) -> u64 {
    FixedState::default().hash_one(value)
}

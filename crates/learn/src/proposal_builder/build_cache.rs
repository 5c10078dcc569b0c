//! Remembers from what each proposal was built, so that only those that changed are built again.
//!
//! A hash covers the traffic of a subject, and the selectors and names of both ends. It cannot cover
//! all that the cluster's objects say. So after these have changed, each build also repeats a part
//! of the other proposals, the oldest first.
//!
//! Edges depend on each other only if they join the same two endpoints. So a build merges only the
//! traffic of the *affected* endpoints, those with a changed subject, and keeps the other outcomes.

use std::collections::HashSet;
use std::mem;
use std::sync::Arc;

use super::assignment::{AssignedTraffic, Assigner, Assignments, Subject, TrafficSummary};
use super::edge::{self, EdgeState};
use crate::cluster_lookup::ClusterLookup;
use crate::identity::Workload;
use crate::learner::Learner;
use crate::observation::Direction;
use crate::proposal::Funnel;

mod hashes;
mod identities;

use hashes::{hash, subject_hashes};
use identities::Identities;

/// For how many traffic entries one build repeats proposals because objects have changed.
const REFRESHED_ENTRIES: usize = 10_000;

/// What [`Snapshot::changed_proposals`](crate::Snapshot::changed_proposals) has built of one learner.
#[derive(Debug, Default)]
pub struct BuildCache {
    /// By [`Subject::slot`].
    slots: Vec<Slot>,
    identities: Identities,
    /// By identity.
    is_affected: Vec<bool>,
    /// Sorted by key.
    traffic: Vec<AssignedTraffic>,
    /// The hash of the cluster's DNS and API server.
    infrastructure: u64,
    required: HashSet<(Workload, Direction)>,
    working_edges: usize,
    has_outdated: bool,
    refreshes_all: bool,
}

#[derive(Debug, Default)]
struct Slot {
    hash: u64,
    /// The number of its traffic entries before they are merged.
    entries: usize,
    /// The revision of the cluster's objects.
    revision: u64,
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

    /// Starts a build with the traffic of the affected endpoints. `learner` has no open connections.
    pub(super) fn start<'a, D: ClusterLookup>(
        &mut self,
        learner: &'a Learner<D>,
    ) -> Assigner<'a, D> {
        // A known gap that grows is as little urgent as a changed object.
        let revision = learner.cluster.revision().wrapping_add(learner.counters.lost);
        self.identities.update(learner);
        let possible_proposals = self.mark_changed(learner, revision);
        self.refresh_oldest(revision);
        // Which proposals are over the limit depends on all others.
        let is_limited = possible_proposals > learner.config.limits.proposals;
        let assigner = self.merge(learner, revision, |slot| slot.is_changed || is_limited);
        let infrastructure = hash(assigner.infrastructure());
        if mem::replace(&mut self.infrastructure, infrastructure) == infrastructure
            || self.slots.iter().all(|slot| slot.is_changed)
        {
            return assigner;
        }
        drop(assigner);
        self.merge(learner, revision, |_| true)
    }

    /// Whether this build returns the subject's proposal, if it has one.
    pub(super) fn is_changed(&self, subject: Subject) -> bool {
        self.slots[subject.slot()].is_changed
    }

    /// The same traffic at the last build.
    pub(super) fn earlier(&self, traffic: &TrafficSummary) -> Option<&AssignedTraffic> {
        let position =
            self.traffic.binary_search_by_key(&traffic.key(), |known| known.traffic.key());
        Some(&self.traffic[position.ok()?])
    }

    /// Whether the result lists the edge. Edges with one key are counted together, so all or none
    /// of them are listed.
    pub(super) fn is_listed(&self, edge: &TrafficSummary) -> bool {
        [edge.source, edge.destination].into_iter().any(|id| self.identities.shares_key(id))
            || self.earlier(edge).is_none_or(|known| known.traffic != *edge)
    }

    /// Stores the outcomes of the build, and counts all observations. Returns the number of all
    /// proposals.
    pub(super) fn finish<D: ClusterLookup>(
        &mut self,
        assigner: &Assigner<'_, D>,
        assignments: &Assignments,
        funnel: &mut Funnel,
    ) -> usize {
        self.traffic.retain(|known| !has_affected_end(&self.is_affected, &known.traffic));
        let mut built: Vec<_> = assigner.assigned(assignments).collect();
        built.sort_unstable_by_key(|new| new.traffic.key());
        insert_sorted(&mut self.traffic, &built);
        self.working_edges = 0;
        for known in &self.traffic {
            known.count(funnel);
            self.working_edges += usize::from(known.traffic.state == Some(EdgeState::Working));
        }
        for subject in (0..).map_while(|index| assignments.subject(index)) {
            self.slots[subject.slot()].has_proposal = true;
        }
        self.slots.iter().filter(|slot| slot.has_proposal).count()
    }

    /// Marks the subjects that are required or have another hash. Returns how many proposals there
    /// can be at most.
    fn mark_changed<D: ClusterLookup>(&mut self, learner: &Learner<D>, revision: u64) -> usize {
        let hashes = subject_hashes(learner, &self.identities);
        self.slots.resize_with(hashes.len(), Slot::default);
        let (required, mut possible_proposals) = (mem::take(&mut self.required), 0);
        for (identity, record) in (0..).zip(&learner.identities) {
            let is_deleted = self.identities.groups.is_deleted(identity);
            let workload = record.identity.workload().filter(|_| !is_deleted);
            for direction in Direction::BOTH {
                let position = Subject { identity, direction }.slot();
                let (slot, found) = (&mut self.slots[position], hashes[position]);
                slot.is_changed = slot.hash != found.hash
                    || workload
                        .is_some_and(|workload| required.contains(&(workload.clone(), direction)));
                (slot.hash, slot.entries) = (found.hash, found.entries);
                possible_proposals += usize::from(
                    slot.has_proposal
                        || (workload.is_some() && (slot.is_changed || slot.revision != revision)),
                );
            }
        }
        possible_proposals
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
            entries += slot.entries;
        }
    }

    /// Merges the traffic that is needed to build the chosen subjects.
    fn merge<'a, D: ClusterLookup>(
        &mut self,
        learner: &'a Learner<D>,
        revision: u64,
        is_built: impl Fn(&Slot) -> bool,
    ) -> Assigner<'a, D> {
        for slot in self.slots.iter_mut().filter(|slot| is_built(slot)) {
            (slot.revision, slot.is_changed, slot.has_proposal) = (revision, true, false);
        }
        let subjects = self.slots.chunks(Direction::BOTH.len());
        self.is_affected = subjects.map(|slots| slots.iter().any(|slot| slot.is_changed)).collect();
        self.identities.extend_to_same_keys(&mut self.is_affected);
        let groups = Arc::clone(&self.identities.groups);
        let merged = edge::merge(learner, &groups, &learner.connection_totals, |id| {
            self.is_affected[id as usize]
        });
        let kept = self
            .traffic
            .iter()
            .filter(|known| !has_affected_end(&self.is_affected, &known.traffic));
        Assigner::new(learner, groups, merged, kept.filter_map(|known| known.traffic.edge()))
    }
}

impl Subject {
    fn slot(self) -> usize {
        self.identity as usize * 2 + usize::from(self.direction == Direction::Ingress)
    }
}

fn has_affected_end(is_affected: &[bool], traffic: &TrafficSummary) -> bool {
    is_affected[traffic.source as usize] || is_affected[traffic.destination as usize]
}

/// Merges two sorted lists in place, from their ends.
fn insert_sorted(list: &mut Vec<AssignedTraffic>, added: &[AssignedTraffic]) {
    let mut end = list.len();
    list.extend_from_slice(added);
    for (earlier, new) in added.iter().enumerate().rev() {
        let start = list[..end].partition_point(|known| known.traffic.key() < new.traffic.key());
        list.copy_within(start..end, start + earlier + 1);
        (list[start + earlier], end) = (*new, start);
    }
}

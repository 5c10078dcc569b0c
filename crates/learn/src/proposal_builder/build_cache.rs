//! Follows a learner from snapshot to snapshot, so that known traffic builds no proposal.
//!
//! ```text
//! snapshot -> update: the changed pairs of endpoints -> one row for each edge
//!                 |-> Change::Counts: new connections of known rules
//!                 `-> Change::Content: the name of a subject -> build, when the caller has room
//! ```
//!
//! A row has a hash of what proposals say about its edge and both ends. It cannot cover all that
//! the cluster's objects say. So after these have changed, each update also reports a part of the
//! other proposals, the oldest first.

use std::collections::HashSet;
use std::hash::{BuildHasher as _, Hash};
use std::sync::Arc;

use foldhash::quality::FixedState;

use super::assignment::{Assigner, Infrastructure, Probe, Row, RowKey, SideOutcome, Subject};
use super::denial;
use super::edge::{self, EdgeState};
use crate::cluster_lookup::ClusterLookup;
use crate::identity::Workload;
use crate::learner::Snapshot;
use crate::observation::Direction;
use crate::proposal::{Funnel, Proposal};
use crate::totals::Map;

mod identities;
mod slots;
mod touched;
mod update;

use identities::Identities;
use slots::Slots;
use touched::TouchedTraffic;

/// What is known of the last snapshot of one learner.
#[derive(Default)]
pub struct BuildCache {
    /// Sorted by key.
    rows: Vec<Row>,
    slots: Slots,
    identities: Identities,
    touched: TouchedTraffic,
    /// By the learner's denial: a hash of its ends.
    denials: Vec<u64>,
    /// The number of each kind of probes.
    probes: Map<Probe, u64>,
    infrastructure: Option<Infrastructure>,
    /// A hash of what any proposal may depend on.
    common: u64,
    /// The number of the snapshot.
    snapshots: u64,
    /// The revision of the cluster's objects.
    revision: u64,
    /// Whether there are more proposals than the limit.
    is_limited: bool,
    refreshes_all: bool,
}

/// How a proposal has changed since the last update.
#[derive(Debug, Clone, Copy)]
pub enum Change<'a> {
    /// Known traffic was seen again. This is no whole proposal: it has only the rules and uncovered
    /// entries with new connections, and the numbers of these.
    Counts(&'a Proposal),
    /// More than counts may have changed in the proposal for this workload and direction.
    Content(&'a Workload, Direction),
}

impl BuildCache {
    /// Lets no proposal wait for a later update from now on.
    pub fn refresh_all(&mut self) {
        self.refreshes_all = true;
    }

    /// The number of all working edges.
    pub fn working_edges(&self) -> usize {
        self.rows.iter().filter(|row| row.state == Some(EdgeState::Working)).count()
    }

    /// Whether some proposals wait to be compared with newer objects.
    pub fn has_outdated(&self) -> bool {
        self.slots.has_older(self.revision)
    }

    /// Builds the proposals of those `subjects` that have one. `snapshot` is that of the last update.
    pub fn build<D: ClusterLookup>(
        &mut self,
        snapshot: &Snapshot<D>,
        subjects: &HashSet<(Workload, Direction)>,
        on_proposal: impl FnMut(Proposal),
    ) {
        let Some(infrastructure) = self.infrastructure.clone() else { return };
        if subjects.is_empty() {
            return;
        }
        let (learner, groups) = (snapshot.learner(), &self.identities.groups);
        let has_name = |subject: &Subject| {
            let workload = learner.identities[subject.identity as usize].identity.workload();
            workload
                .is_some_and(|workload| subjects.contains(&(workload.clone(), subject.direction)))
        };
        let within_limit = |subject: &Subject| self.slots.get(*subject).has_proposal();
        let chosen: HashSet<Subject> =
            self.slots.subjects().filter(within_limit).filter(has_name).collect();
        let mut is_chosen = vec![false; learner.identities.len()];
        for subject in &chosen {
            is_chosen[subject.identity as usize] = true;
        }
        let is_wanted =
            |client: u32, server: u32| is_chosen[client as usize] || is_chosen[server as usize];
        let merged = edge::merge(learner, groups, &learner.connection_totals, is_wanted);
        let assigner = Assigner::new(learner, Arc::clone(groups), merged, infrastructure);
        let denials = denial::merge(learner, groups, is_wanted);
        let mut proposals = learner.build(assigner, denials, |subject| chosen.contains(&subject));
        proposals.by_ref().for_each(on_proposal);
        // Only a whole proposal shows which of its rules are over a limit.
        for (entry, mut sides) in proposals.assignments.outcomes() {
            let key = proposals.assigner.row_key(entry);
            for subject in key.subjects().into_iter().filter(|subject| chosen.contains(subject)) {
                if let Ok(position) = self.find_row(key) {
                    *self.rows[position].sides.of(subject.direction) = *sides.of(subject.direction);
                }
            }
        }
    }

    /// The outcomes of all observations. `snapshot` is that of the last update.
    pub fn funnel<D: ClusterLookup>(&self, snapshot: &Snapshot<D>) -> Funnel {
        let learner = snapshot.learner();
        let mut funnel = learner.funnel(&learner.connection_totals);
        for row in &self.rows {
            let mut sides = row.sides;
            if self.is_limited {
                for subject in
                    row.drafted().filter(|subject| self.slots.get(*subject).is_over_limit)
                {
                    *sides.of(subject.direction) = SideOutcome::Uncovered;
                }
            }
            sides.count(row.observations, &mut funnel);
        }
        funnel
    }

    fn find_row(&self, key: RowKey) -> Result<usize, usize> {
        self.rows.binary_search_by_key(&key, |row| row.key)
    }
}

fn hash(value: impl Hash) -> u64 {
    FixedState::default().hash_one(value)
}

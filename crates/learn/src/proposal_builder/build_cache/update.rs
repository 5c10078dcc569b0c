//! Compares a snapshot with the one before, and reports which proposals have changed, and how.

use std::collections::{BTreeMap, HashSet};
use std::mem;
use std::sync::Arc;

use foldhash::fast::RandomState;

use super::identities::{Identities, Pair};
use super::{BuildCache, Change, hash};
use crate::cluster_lookup::ClusterLookup;
use crate::gap::NodeNames;
use crate::learner::{Learner, Snapshot};
use crate::observation::Direction;
use crate::proposal::LearningResult;
use crate::proposal_builder::assignment::{
    Assigner, Infrastructure, NewConnections, Row, RowKey, SideOutcomes, Subject,
};
use crate::proposal_builder::edge::MergedEdges;
use crate::proposal_builder::{denial, edge};

/// For how many traffic entries one update repeats proposals because objects have changed.
const REFRESHED_ENTRIES: usize = 2_500;

/// The traffic that an update merges again.
struct Scope {
    /// All traffic of these identities.
    identities: Vec<bool>,
    /// The traffic that the learner has changed.
    pairs: HashSet<Pair, RandomState>,
}

/// What has changed in the rows.
#[derive(Default)]
struct RowChanges {
    /// The entries that the result lists.
    listed: Vec<(u32, SideOutcomes)>,
    counted: BTreeMap<Subject, NewConnections>,
}

// === impl BuildCache ===

impl BuildCache {
    /// Reports what has changed since the last update, which must have been for the same learner.
    ///
    /// The result has all counters, the edges and denials that have changed, and no proposals.
    pub fn update<D: ClusterLookup>(
        &mut self,
        snapshot: &Snapshot<D>,
        on_change: impl FnMut(Change<'_>),
    ) -> LearningResult {
        let learner = snapshot.learner();
        let (scope, assigner) = self.merge_changes(learner);
        let mut changes = self.update_rows(&assigner, &scope);
        self.update_denials(learner);
        self.update_probes(learner, &mut changes);
        let proposal_count = self.apply_proposal_limit(&assigner, learner.config.limits.proposals);
        self.report(learner, &assigner, &changes, on_change);
        let is_wanted = |one, other| scope.contains(&self.identities, one, other);
        let proposals_over_limit = proposal_count.saturating_sub(learner.config.limits.proposals);
        LearningResult {
            proposals: Vec::new(),
            proposal_count: proposal_count - proposals_over_limit,
            unassigned: Vec::new(),
            proposals_over_limit,
            funnel: self.funnel(snapshot),
            edges: assigner.observed_edges(changes.listed.into_iter()),
            denials: denial::merge(learner, assigner.groups(), is_wanted),
            audited: denial::merge_audited(learner, assigner.groups(), is_wanted),
            nodes: learner.node_reports.states().collect(),
            entries_over_limit: learner.entries_over_limit.clone(),
            window: learner.first_observed.zip(learner.last_observed),
        }
    }

    /// Reports the new counts, and then the outdated proposals.
    fn report<D: ClusterLookup>(
        &mut self,
        learner: &Learner<D>,
        assigner: &Assigner<'_, D>,
        changes: &RowChanges,
        mut on_change: impl FnMut(Change<'_>),
    ) {
        for (subject, new) in &changes.counted {
            if self.slots.get(*subject).has_proposal()
                && let Some(workload) = assigner.workload(*subject)
                && let Ok(selector) = assigner.groups().selector(subject.identity)
            {
                let draft = assigner.draft_of_counts(*subject, selector, new);
                let counts = draft.build_proposal(workload, subject.direction, &learner.config);
                on_change(Change::Counts(&counts));
            }
        }
        for subject in self.slots.subjects() {
            let slot = self.slots.get_mut(subject);
            if mem::take(&mut slot.is_outdated)
                && slot.has_proposal()
                && let Some(workload) = assigner.workload(subject)
            {
                on_change(Change::Content(workload, subject.direction));
            }
        }
    }

    /// Merges the traffic that may have changed.
    fn merge_changes<'a, D: ClusterLookup>(
        &mut self,
        learner: &'a Learner<D>,
    ) -> (Scope, Assigner<'a, D>) {
        // A known gap that grows is as little urgent as a changed object.
        self.revision = learner.cluster.revision().wrapping_add(learner.counters.lost);
        let changed = self.identities.update(learner);
        let has_new_objects = changed.is_some();
        let mut scope = Scope {
            identities: changed.unwrap_or_else(|| vec![false; learner.identities.len()]),
            pairs: self.touched.update(learner, &self.identities),
        };
        self.slots.resize(scope.identities.len());
        // The record of changes covers only the time since the snapshot before.
        let has_missed = mem::replace(&mut self.snapshots, learner.snapshots) + 1 != self.snapshots;
        let common = common_hash(learner);
        let is_all = mem::replace(&mut self.common, common) != common || has_missed;
        if is_all {
            scope.identities.fill(true);
        } else {
            let max_entries = if self.refreshes_all { usize::MAX } else { REFRESHED_ENTRIES };
            self.slots.choose_oldest(self.revision, max_entries, &mut scope.identities);
        }
        self.identities.extend_to_same_keys(&mut scope.identities);
        let mut merged = scope.merge(learner, &self.identities);
        let is_known = |key| self.find_row(RowKey::of_edge(key)).is_ok();
        let has_new_edges = !merged.edges.iter().all(|(key, _)| is_known(key));
        let known = self.infrastructure.take();
        let infrastructure = match known {
            Some(known) if !(has_new_objects || has_new_edges || is_all) => known,
            _ => {
                let found = self.find_infrastructure(learner, &scope, &merged);
                if known.is_some_and(|known| hash(known) != hash(&found)) && !is_all {
                    scope.identities.fill(true);
                    merged = scope.merge(learner, &self.identities);
                }
                found
            }
        };
        self.infrastructure = Some(infrastructure.clone());
        self.slots.refresh(&scope.identities, self.revision);
        let groups = Arc::clone(&self.identities.groups);
        (scope, Assigner::new(learner, groups, merged, infrastructure))
    }

    fn find_infrastructure<D: ClusterLookup>(
        &self,
        learner: &Learner<D>,
        scope: &Scope,
        merged: &MergedEdges,
    ) -> Infrastructure {
        let known = self.rows.iter().filter_map(|row| row.key.edge());
        let kept =
            known.filter(|key| !scope.contains(&self.identities, key.source, key.destination));
        let edges = merged.edges.iter().map(|(key, _)| *key).chain(kept);
        Infrastructure::find(learner, &self.identities.groups, edges)
    }

    /// Replaces the rows in `scope` by the entries of `assigner`.
    fn update_rows<D: ClusterLookup>(
        &mut self,
        assigner: &Assigner<'_, D>,
        scope: &Scope,
    ) -> RowChanges {
        let (mut changes, mut added) = (RowChanges::default(), Vec::new());
        let mut is_found = vec![false; self.rows.len()];
        for entry in (0..).take(assigner.entry_count()) {
            let mut row = assigner.row(entry, &self.identities.hashes);
            let RowKey { source, destination, .. } = row.key;
            let position = self.find_row(row.key).ok();
            let earlier = position.map(|position| self.rows[position]);
            let is_news = earlier
                .is_none_or(|known| (known.content, known.state) != (row.content, row.state));
            let is_counted = earlier.is_some_and(|known| {
                (known.observations, known.count) != (row.observations, row.count)
            });
            if let Some(earlier) = &earlier {
                (row.sides, row.is_drafted) = (earlier.sides, earlier.is_drafted);
                self.slots.remove(earlier);
                // A connection that stays open changes only the time of the last use.
                if is_counted || scope.pairs.contains(&self.identities.pair(source, destination)) {
                    changes.count(entry, earlier, &row);
                }
            }
            for subject in row.key.subjects() {
                if is_news || scope.identities[subject.identity as usize] {
                    assigner.assign_row(entry, subject.direction, &mut row);
                    self.slots.mark_outdated([subject]);
                }
            }
            self.slots.add(&row);
            // Edges with one key are counted together, so all or none of them are listed.
            let shares_key = [source, destination].iter().any(|id| self.identities.shares_key(*id));
            if is_news || is_counted || shares_key {
                changes.listed.push((entry, row.sides));
            }
            match position {
                Some(position) => (self.rows[position], is_found[position]) = (row, true),
                None => added.push(row),
            }
        }
        self.remove_rows(scope, is_found);
        added.sort_unstable_by_key(|row| row.key);
        insert_sorted(&mut self.rows, &added);
        changes
    }

    /// Removes the rows in `scope` whose traffic was not found, because it has moved to other rows.
    fn remove_rows(&mut self, scope: &Scope, is_found: Vec<bool>) {
        let mut is_found = is_found.into_iter();
        self.rows.retain(|row| {
            let is_kept = is_found.next() == Some(true)
                || !scope.contains(&self.identities, row.key.source, row.key.destination);
            if !is_kept {
                self.slots.remove(row);
                self.slots.mark_outdated(row.key.subjects());
            }
            is_kept
        });
    }

    /// Marks the subjects of denials that are new, or of whose ends more is known.
    fn update_denials<D: ClusterLookup>(&mut self, learner: &Learner<D>) {
        self.denials.resize(learner.denials.len(), 0);
        for (known, denial) in self.denials.iter_mut().zip(&learner.denials) {
            let (client, server, ..) = denial.key.edge;
            let [client, server] =
                [client, server].map(|id| self.identities.groups.representative(id));
            let ends = hash([client, server].map(|id| self.identities.hashes[id as usize]));
            if mem::replace(known, ends) != ends {
                self.slots.mark_outdated([
                    Subject { identity: client, direction: Direction::Egress },
                    Subject { identity: server, direction: Direction::Ingress },
                ]);
            }
        }
    }

    fn update_probes<D: ClusterLookup>(&mut self, learner: &Learner<D>, changes: &mut RowChanges) {
        for (probe, totals) in &learner.probes {
            let identity = self.identities.groups.representative(probe.0);
            let subject = Subject { identity, direction: Direction::Ingress };
            match self.probes.insert(*probe, totals.observations) {
                None => self.slots.mark_outdated([subject]),
                Some(earlier) if earlier < totals.observations => {
                    let new = changes.counted.entry(subject).or_default();
                    new.of_probes.push((*probe, totals.observations - earlier));
                }
                Some(_) => {}
            }
        }
    }

    /// Leaves out the last proposals if there are too many. Returns the number of all.
    fn apply_proposal_limit<D: ClusterLookup>(
        &mut self,
        assigner: &Assigner<'_, D>,
        limit: usize,
    ) -> usize {
        let count = self.slots.with_traffic().count();
        if count > limit {
            let sorted = assigner.sort_subjects(self.slots.with_traffic());
            self.slots.set_over_limit(sorted.get(limit..).unwrap_or_default());
        } else if self.is_limited {
            self.slots.set_over_limit(&[]);
        }
        self.is_limited = count > limit;
        count
    }
}

// === impl Scope ===

impl Scope {
    fn contains(&self, identities: &Identities, one: u32, other: u32) -> bool {
        self.identities[one as usize]
            || self.identities[other as usize]
            || self.pairs.contains(&identities.pair(one, other))
    }

    fn merge<D: ClusterLookup>(
        &self,
        learner: &Learner<D>,
        identities: &Identities,
    ) -> MergedEdges {
        edge::merge(learner, &identities.groups, &learner.connection_totals, |one, other| {
            self.contains(identities, one, other)
        })
    }
}

// === impl RowChanges ===

impl RowChanges {
    /// Records what was counted for a known entry.
    fn count(&mut self, entry: u32, earlier: &Row, row: &Row) {
        for subject in earlier.drafted() {
            let new = self.counted.entry(subject).or_default();
            if row.count > earlier.count {
                new.of_entries.push((entry, row.count - earlier.count));
            }
        }
    }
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

/// Merges two sorted lists in place, from their ends.
fn insert_sorted(list: &mut Vec<Row>, added: &[Row]) {
    let mut end = list.len();
    list.extend_from_slice(added);
    for (earlier, new) in added.iter().enumerate().rev() {
        let start = list[..end].partition_point(|known| known.key < new.key);
        list.copy_within(start..end, start + earlier + 1);
        (list[start + earlier], end) = (*new, start);
    }
}

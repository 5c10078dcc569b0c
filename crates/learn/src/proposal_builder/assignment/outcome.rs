//! The outcome of all traffic: which proposals there are, and how each observation is counted.
//!
//! Traffic has two sides, and each may belong to another proposal. An observation counts once, by
//! the better outcome of its two sides.

use std::collections::{HashMap, HashSet};
use std::ops::Range;
use std::sync::Arc;

use foldhash::fast::RandomState;

use super::peer_rule::PeerRules;
use super::{Assigner, Assignment, TrafficSummary};
use crate::classify::SkipReason;
use crate::cluster_lookup::ClusterLookup;
use crate::identity::Workload;
use crate::name::policy_name;
use crate::observation::Direction;
use crate::proposal::{Funnel, Reason, RulePeer};
use crate::proposal_builder::draft::Draft;
use crate::proposal_builder::peer;
use crate::proposal_builder::unassigned::UnassignedTraffic;

/// The subject of a proposal: the identity of a workload, and a direction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(in crate::proposal_builder) struct Subject {
    pub(in crate::proposal_builder) identity: u32,
    pub(in crate::proposal_builder) direction: Direction,
}

/// The outcomes of all traffic entries, and the entries of each proposal.
pub(in crate::proposal_builder) struct Assignments {
    /// By traffic entry. The limits of a draft change them later.
    outcomes: Vec<SideOutcomes>,
    /// The subjects in the order of their proposals.
    subjects: Vec<Subject>,
    /// Pairs of a subject's index and one of its traffic entries, sorted.
    entries: Vec<(u32, u32)>,
}

/// The outcomes of both sides of a traffic entry.
#[derive(Debug, Clone, Copy)]
pub(in crate::proposal_builder) struct SideOutcomes {
    pub(super) egress: SideOutcome,
    pub(super) ingress: SideOutcome,
}

/// The outcome of one side of a traffic entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::proposal_builder) enum SideOutcome {
    /// A rule allows it.
    Rule,
    Uncovered,
    Skipped(SkipReason),
}

/// How the observations of a traffic entry are counted.
pub(super) enum Outcome {
    Learned,
    Uncovered,
    Skipped(SkipReason),
}

// === impl Assigner ===

impl<D: ClusterLookup> Assigner<'_, D> {
    /// Assigns all traffic. What belongs to no proposal is added to `unassigned`. A subject
    /// that is not built gets no proposal, and its sides count as skipped.
    pub(in crate::proposal_builder) fn assign_all(
        &self,
        unassigned: &mut UnassignedTraffic,
        is_built: impl Fn(Subject) -> bool,
    ) -> Assignments {
        let count = u32::try_from(self.entry_count()).unwrap_or(u32::MAX);
        let mut outcomes = Vec::with_capacity(self.entry_count());
        let mut subjects: HashSet<Subject, RandomState> = HashSet::default();
        let mut entries: Vec<(Subject, u32)> = Vec::new();
        for entry in 0..count {
            let traffic = self.summary(entry);
            let mut assign_side = |direction| {
                let side = traffic.side(direction);
                let subject = Subject { identity: side.subject, direction };
                if !is_built(subject) {
                    return SideOutcome::NOT_ASSIGNED;
                }
                let assignment = self.assign(&traffic, side);
                let outcome = SideOutcome::new(&assignment, &traffic);
                if self.is_drafted(side.subject, &assignment, outcome) {
                    subjects.insert(subject);
                    entries.push((subject, entry));
                } else if let Assignment::Unassigned(reason, note) = assignment {
                    self.add_unassigned(entry, &traffic, direction, (reason, note), unassigned);
                }
                outcome
            };
            outcomes.push(SideOutcomes {
                egress: assign_side(Direction::Egress),
                ingress: assign_side(Direction::Ingress),
            });
        }
        let subjects = self.sort_subjects(subjects);
        let indexes: HashMap<Subject, u32, RandomState> =
            subjects.iter().copied().zip(0..).collect();
        let with_index = |(subject, entry)| Some((*indexes.get(&subject)?, entry));
        let mut entries: Vec<(u32, u32)> = entries.into_iter().filter_map(with_index).collect();
        entries.sort_unstable();
        Assignments { outcomes, subjects, entries }
    }

    /// Whether a side of the traffic is in the proposal of the identity `subject`.
    pub(super) fn is_drafted(
        &self,
        subject: u32,
        assignment: &Assignment,
        outcome: SideOutcome,
    ) -> bool {
        // A deleted workload must not use up the limit of proposals. Its flows keep their outcome.
        matches!(assignment, Assignment::Draft(_))
            && matches!(outcome, SideOutcome::Rule | SideOutcome::Uncovered)
            && !self.groups.is_deleted(subject)
    }

    /// Sorts subjects by the namespace and the name of their proposals.
    pub(in crate::proposal_builder) fn sort_subjects(
        &self,
        subjects: impl IntoIterator<Item = Subject>,
    ) -> Vec<Subject> {
        let mut subjects: Vec<(&Workload, Subject)> = subjects
            .into_iter()
            .filter_map(|subject| Some((self.workload(subject)?, subject)))
            .collect();
        subjects.sort_unstable_by_key(|(workload, subject)| (*workload, subject.direction));
        subjects.sort_by_cached_key(|(workload, subject)| {
            (Arc::clone(&workload.namespace), policy_name(workload, subject.direction))
        });
        subjects.into_iter().map(|(_, subject)| subject).collect()
    }

    /// The workload that the proposal is for.
    pub(in crate::proposal_builder) fn workload(&self, subject: Subject) -> Option<&Workload> {
        self.learner.identities[subject.identity as usize].identity.workload()
    }

    fn add_unassigned(
        &self,
        entry: u32,
        traffic: &TrafficSummary,
        direction: Direction,
        (reason, note): (Reason, Option<String>),
        unassigned: &mut UnassignedTraffic,
    ) {
        let side = traffic.side(direction);
        let mut details = self.details(entry);
        details.reason = traffic.reason.or(Some(reason));
        details.notes.extend(note.map(Arc::from));
        let peer = self.describe_peer(side);
        let (key, details) = self.uncovered_entry(entry, side, peer, details);
        let subject = peer::describe(self.learner, &self.groups, side.subject);
        unassigned.add(subject, direction, key, details);
    }

    /// Updates the outcomes after the draft at `index` was limited: entries whose rule was removed
    /// become uncovered. `draft` is `None` if the whole proposal is over the limit.
    pub(in crate::proposal_builder) fn apply_draft(
        &self,
        index: usize,
        draft: Option<&Draft>,
        assignments: &mut Assignments,
    ) {
        let Some(&Subject { direction, .. }) = assignments.subjects.get(index) else { return };
        let range = assignments.entry_range(index);
        for &(_, entry) in &assignments.entries[range] {
            let outcome = assignments.outcomes[entry as usize].of(direction);
            let (SideOutcome::Rule, traffic) = (*outcome, self.summary(entry)) else { continue };
            let Some(port) = traffic.port else { continue };
            let first_rule = || self.first_rule(&traffic, direction);
            let has_rule = draft.is_some_and(|draft| draft.has_rule(first_rule, port));
            *outcome = if has_rule { SideOutcome::Rule } else { SideOutcome::Uncovered };
        }
    }

    fn first_rule(&self, traffic: &TrafficSummary, direction: Direction) -> Option<RulePeer> {
        match self.rules_for_peer(traffic.side(direction), traffic.port) {
            PeerRules::Rules(rules, _) | PeerRules::Dns(rules) => rules.into_iter().next(),
            PeerRules::Uncovered(..) => None,
        }
    }

    /// Counts the observations of all traffic. Call it after all drafts are limited.
    pub(in crate::proposal_builder) fn count(
        &self,
        assignments: &Assignments,
        funnel: &mut Funnel,
    ) {
        for (entry, sides) in assignments.outcomes() {
            sides.count(self.summary(entry).observations, funnel);
        }
    }

    /// Counts the traffic with an identity that is not kept. Returns the subjects of the other traffic.
    pub(in crate::proposal_builder) fn split(
        &self,
        is_kept: &[bool],
        removed: &mut Funnel,
    ) -> HashSet<(Workload, Direction)> {
        let mut subjects: HashSet<Subject, RandomState> = HashSet::default();
        for traffic in (0..).take(self.entry_count()).map(|entry| self.summary(entry)) {
            let sides =
                [Direction::Egress, Direction::Ingress].map(|direction| traffic.side(direction));
            if sides.iter().all(|side| is_kept[side.subject as usize]) {
                subjects.extend(
                    sides.map(|side| Subject { identity: side.subject, direction: side.direction }),
                );
            } else {
                let [egress, ingress] =
                    sides.map(|side| SideOutcome::new(&self.assign(&traffic, side), &traffic));
                SideOutcomes { egress, ingress }.count(traffic.observations, removed);
            }
        }
        subjects
            .into_iter()
            .filter_map(|subject| Some((self.workload(subject)?.clone(), subject.direction)))
            .collect()
    }
}

// === impl Assignments ===

impl Assignments {
    /// The subject of the proposal at `index`.
    pub(in crate::proposal_builder) fn subject(&self, index: usize) -> Option<Subject> {
        self.subjects.get(index).copied()
    }

    /// The number of proposals, including those over the limit.
    pub(in crate::proposal_builder) fn proposal_count(&self) -> usize {
        self.subjects.len()
    }

    /// The traffic entries of the proposal at `index`.
    pub(in crate::proposal_builder) fn entries(&self, index: usize) -> impl Iterator<Item = u32> {
        self.entries[self.entry_range(index)].iter().map(|(_, entry)| *entry)
    }

    fn entry_range(&self, index: usize) -> Range<usize> {
        let start =
            |index: usize| self.entries.partition_point(|(subject, _)| (*subject as usize) < index);
        start(index)..start(index + 1)
    }

    /// The outcomes of each traffic entry.
    pub(in crate::proposal_builder) fn outcomes(
        &self,
    ) -> impl Iterator<Item = (u32, SideOutcomes)> {
        (0..).zip(self.outcomes.iter().copied())
    }
}

// === impl SideOutcome ===

impl SideOutcome {
    /// Stands for the outcome of a side that nobody has asked for.
    pub(super) const NOT_ASSIGNED: Self = Self::Skipped(SkipReason::NotSubject);

    pub(super) fn new(assignment: &Assignment, traffic: &TrafficSummary) -> Self {
        match (assignment, traffic.port) {
            (Assignment::Draft(PeerRules::Rules(..) | PeerRules::Dns(_)), Some(_)) => Self::Rule,
            (Assignment::Draft(PeerRules::Rules(..) | PeerRules::Dns(_)), None) => {
                Self::Skipped(SkipReason::Incomplete)
            }
            (Assignment::Draft(PeerRules::Uncovered(..)) | Assignment::Unassigned(..), _) => {
                Self::Uncovered
            }
            (Assignment::Skipped(skip), _) => Self::Skipped(*skip),
        }
    }
}

// === impl SideOutcomes ===

impl SideOutcomes {
    /// The outcome of the side whose subject has this direction.
    pub(in crate::proposal_builder) fn of(&mut self, direction: Direction) -> &mut SideOutcome {
        match direction {
            Direction::Egress => &mut self.egress,
            Direction::Ingress => &mut self.ingress,
        }
    }

    pub(in crate::proposal_builder) fn count(self, observations: u64, funnel: &mut Funnel) {
        match self.better() {
            Outcome::Learned => funnel.learned += observations,
            Outcome::Uncovered => funnel.uncovered += observations,
            Outcome::Skipped(skip) => funnel.skip(skip.name(), observations),
        }
    }

    /// The better outcome of the two sides, by which the observations are counted.
    pub(super) fn better(self) -> Outcome {
        match (self.egress, self.ingress) {
            (SideOutcome::Rule, _) | (_, SideOutcome::Rule) => Outcome::Learned,
            (SideOutcome::Uncovered, _) | (_, SideOutcome::Uncovered) => Outcome::Uncovered,
            (SideOutcome::Skipped(egress), SideOutcome::Skipped(ingress)) => {
                Outcome::Skipped(egress.min(ingress))
            }
        }
    }
}

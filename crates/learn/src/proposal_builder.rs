//! Builds proposals from a learner's totals.
//!
//! The steps, each in its own module:
//!
//! 1. `identity_group` merges identities that are the same, and finds the selectors of their pods.
//! 2. `edge` merges the edges between them, and decides whether their connections work.
//! 3. `assignment` assigns both sides of all traffic to a proposal, or to the traffic without one.
//! 4. `draft` collects the content of one proposal and applies the limits.
//!
//! Drafts use the most memory, so there is only one at a time: [`Proposals`] is an iterator that
//! does the first three steps once, and the last step for each proposal.
//!
//! A program that learns continuously takes the same steps for a part of the traffic: see
//! [`BuildCache`].

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;

use crate::cluster_lookup::ClusterLookup;
use crate::gap::{NodeNames, gaps_of_missing, without_cluster};
use crate::identity::Workload;
use crate::learner::Learner;
use crate::observation::Direction;
use crate::proposal::{Denial, Funnel, LearningResult, Proposal};
use crate::reporting::MissingReports;
use crate::time::Timestamp;
use crate::totals::ConnectionTotals;

mod assignment;
mod build_cache;
mod denial;
mod dns;
mod draft;
mod edge;
mod entry_id;
mod identity_group;
mod peer;
mod small_map;
mod traffic;
mod unassigned;

pub use build_cache::{BuildCache, Change};
pub use traffic::{Traffic, TrafficState, client_in_rules, describe_endpoint, resolve_endpoint};

use assignment::{Assigner, Assignments, Infrastructure, Subject};
use draft::{Draft, UncoveredKey};
use identity_group::IdentityGroups;
use unassigned::UnassignedTraffic;

type Sorted<K, V> = BTreeMap<K, V>;

/// The proposals of a learner, built one at a time and sorted by namespace and name.
pub struct Proposals<'a, D> {
    learner: &'a Learner<D>,
    assigner: Assigner<'a, D>,
    assignments: Assignments,
    /// The index of the next proposal.
    next: usize,
    unassigned: UnassignedTraffic,
    funnel: Funnel,
    denials: Vec<Denial>,
    missing: MissingReports,
    /// All nodes that report, sorted, with the time of that status.
    reporting_nodes: Arc<[(Arc<str>, Option<Timestamp>)]>,
}

// === impl Learner ===

impl<D: ClusterLookup> Learner<D> {
    /// Builds the result of all observations so far. More observations can follow.
    pub fn result(&self) -> LearningResult {
        self.proposals().finish()
    }

    /// Builds the proposals of all observations so far, one at a time. More observations can
    /// follow.
    pub fn proposals(&self) -> Proposals<'_, D> {
        let (assigner, funnel) = self.assigner();
        let denials = denial::merge(self, assigner.groups(), |_, _| true);
        Proposals { funnel, ..self.build(assigner, denials, |_| true) }
    }

    /// The expired outcomes with those of the identities that are not kept, and the subjects of the
    /// other traffic.
    pub(crate) fn split_traffic(
        &self,
        is_kept: &[bool],
    ) -> (Funnel, HashSet<(Workload, Direction)>) {
        let mut expired = self.counters.expired.clone();
        let remaining = self.assigner().0.split(is_kept, &mut expired);
        (expired, remaining)
    }

    /// For each identity, the one that stands for its group.
    pub(crate) fn representatives(&self) -> Vec<u32> {
        identity_group::find_representatives(self)
    }

    fn assigner(&self) -> (Assigner<'_, D>, Funnel) {
        let mut totals: Cow<'_, ConnectionTotals> = Cow::Borrowed(&self.connection_totals);
        let context = self.count_context();
        self.connections.for_each(|connection| totals.to_mut().add(connection, &context));
        let groups = IdentityGroups::new(self);
        let merged = edge::merge(self, &groups, &totals, |_, _| true);
        let edges = merged.edges.iter().map(|(key, _)| *key);
        let infrastructure = Infrastructure::find(self, &groups, edges);
        (Assigner::new(self, Arc::new(groups), merged, infrastructure), self.funnel(&totals))
    }

    /// Starts to build the proposals of the chosen subjects, whose traffic `assigner` has.
    fn build<'a>(
        &'a self,
        assigner: Assigner<'a, D>,
        denials: Vec<Denial>,
        is_built: impl Fn(Subject) -> bool,
    ) -> Proposals<'a, D> {
        let mut unassigned = UnassignedTraffic::default();
        let assignments = assigner.assign_all(&mut unassigned, is_built);
        Proposals {
            learner: self,
            assigner,
            assignments,
            next: 0,
            unassigned,
            funnel: Funnel::default(),
            denials,
            missing: self.missing_reports(),
            reporting_nodes: self.node_reports.reporting(&NodeNames::default()),
        }
    }

    /// The counters, without those that depend on the proposals.
    fn funnel(&self, totals: &ConnectionTotals) -> Funnel {
        let counters = &self.counters;
        let mut funnel = Funnel {
            received: counters.received,
            errors: counters.errors,
            lost: counters.lost,
            ..counters.expired.clone()
        };
        for (skip, count) in counters.skipped.iter().chain(&totals.skipped) {
            funnel.skip(skip.name(), *count);
        }
        funnel
    }

    /// The nodes of a workload: from the cluster's objects, or else from flows.
    fn nodes_of(&self, subject: Subject, workload: &Workload) -> Vec<Arc<str>> {
        let nodes = self.cluster.nodes_of(workload);
        if !nodes.is_empty() {
            return nodes;
        }
        sorted_list(&self.identities[subject.identity as usize].nodes)
    }
}

// === impl Proposals ===

impl<D: ClusterLookup> Proposals<'_, D> {
    /// The times of the first and the last observation.
    pub fn window(&self) -> Option<(Timestamp, Timestamp)> {
        self.learner.first_observed.zip(self.learner.last_observed)
    }

    /// The observed denials, sorted.
    pub fn denials(&self) -> &[Denial] {
        &self.denials
    }

    /// Builds the rest of the result, including all proposals that were not taken yet.
    pub fn finish(mut self) -> LearningResult {
        let proposals = self.by_ref().collect();
        let window = self.window();
        let Self { learner, assigner, assignments, mut funnel, .. } = self;
        let edges = assigner.observed_edges(assignments.outcomes());
        assigner.count(&assignments, &mut funnel);
        let count = assignments.proposal_count();
        let over_limit = count.saturating_sub(learner.config.limits.proposals);
        LearningResult {
            proposals,
            proposal_count: count - over_limit,
            unassigned: self.unassigned.into_list(),
            proposals_over_limit: over_limit,
            funnel,
            edges,
            denials: self.denials,
            audited: denial::merge_audited(learner, assigner.groups(), |_, _| true),
            nodes: learner.node_reports.states().collect(),
            entries_over_limit: learner.entries_over_limit.clone(),
            window,
        }
    }

    fn build_proposal(&self, subject: Subject, workload: &Workload, draft: &Draft) -> Proposal {
        let learner = self.learner;
        let mut proposal = draft.build_proposal(workload, subject.direction, &learner.config);
        let denials = self.denials.iter().filter(|denial| concerns(denial, &proposal));
        proposal.denials = denials.cloned().collect();
        let nodes = learner.nodes_of(subject, workload);
        let nodes: NodeNames<'_> = nodes.iter().map(|node| without_cluster(node)).collect();
        proposal.gaps = learner.node_reports.gaps(&nodes);
        let of_missing = gaps_of_missing(&self.missing, &proposal, &nodes);
        proposal.gaps.extend(of_missing);
        proposal.reporting = if nodes.is_empty() {
            Arc::clone(&self.reporting_nodes)
        } else {
            learner.node_reports.reporting(&nodes)
        };
        proposal.learned_since = learner.first_observed;
        proposal
    }
}

impl<D: ClusterLookup> Iterator for Proposals<'_, D> {
    type Item = Proposal;

    fn next(&mut self) -> Option<Proposal> {
        let limits = &self.learner.config.limits;
        loop {
            let index = self.next;
            let subject = self.assignments.subject(index)?;
            self.next += 1;
            let workload = self.assigner.workload(subject)?;
            let Ok(selector) = self.assigner.groups().selector(subject.identity) else { continue };
            let entries = self.assignments.entries(index);
            let mut draft = self.assigner.draft(subject, selector, entries);
            draft.apply_limits(limits);
            if index < limits.proposals {
                self.assigner.apply_draft(index, Some(&draft), &mut self.assignments);
                return Some(self.build_proposal(subject, workload, &draft));
            }
            let peer = peer::from_workload(workload);
            let summary = draft.summarize_over_limit(limits);
            self.unassigned.add(peer, subject.direction, UncoveredKey::without_peer(), summary);
            self.assigner.apply_draft(index, None, &mut self.assignments);
        }
    }
}

/// Whether the denied connection belongs to the workload and the direction of the proposal.
fn concerns(denial: &Denial, proposal: &Proposal) -> bool {
    let (endpoint, _) =
        proposal.direction.subject_and_peer(&denial.source.peer, &denial.destination.peer);
    let is_subject = endpoint.kind.as_ref() == Some(&proposal.subject.kind)
        && endpoint.namespace.as_ref() == Some(&proposal.subject.namespace)
        && endpoint.name.as_ref() == Some(&proposal.subject.name);
    is_subject && denial.direction.is_none_or(|direction| direction == proposal.direction)
}

/// Converts a recorded time. Zero marks observations without a time.
fn to_timestamp(nanos: i64) -> Option<Timestamp> {
    (nanos != 0 && nanos != i64::MAX && nanos != i64::MIN).then_some(Timestamp(nanos))
}

fn sorted_list(set: &BTreeSet<Arc<str>>) -> Vec<Arc<str>> {
    set.iter().cloned().collect()
}

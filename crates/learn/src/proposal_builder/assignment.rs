//! Assigns each side of the traffic to a proposal, to the traffic without a proposal, or to
//! neither.

use std::sync::Arc;

use crate::classify::SkipReason;
use crate::cluster_lookup::{ApiServerTarget, ClusterLookup};
use crate::config::Subjects;
use crate::identity::Workload;
use crate::learner::Learner;
use crate::observation::Direction;
use crate::proposal::{Provenance, Reason};
use crate::proposal_builder::dns::ClusterDns;
use crate::proposal_builder::draft::{RulePort, TrafficDetails};
use crate::proposal_builder::edge::{EdgeState, MergedEdge, MergedEdges, UnsupportedKey};
use crate::proposal_builder::identity_group::IdentityGroups;
use crate::totals::{AmbiguousKey, AmbiguousTotals, EdgeKey, ObservationTotals};

mod ambient;
mod dns_rule;
mod draft_content;
mod extended_rule;
mod observed_edge;
mod outcome;
mod peer_rule;
mod row;
mod sidecar;

pub(super) use draft_content::{NewConnections, Probe};
pub(super) use outcome::{Assignments, SideOutcome, SideOutcomes, Subject};
pub(super) use row::{Row, RowKey};

use peer_rule::PeerRules;

const NOT_ENFORCEABLE: &str = "egress is seen but not enforceable by this backend";

/// All observed traffic, and the information that decides its assignment.
pub(super) struct Assigner<'a, D> {
    learner: &'a Learner<D>,
    groups: Arc<IdentityGroups>,
    merged: MergedEdges,
    /// Of each merged edge.
    states: Vec<EdgeState>,
    probes: draft_content::Probes,
    dns: Arc<ClusterDns>,
    api_server: Option<ApiServerTarget>,
}

/// What any proposal may get rules for.
#[derive(Clone, Hash)]
pub(super) struct Infrastructure {
    dns: Arc<ClusterDns>,
    api_server: Option<ApiServerTarget>,
}

/// Traffic of one kind between two endpoints.
enum TrafficEntry<'a> {
    Edge(&'a EdgeKey, &'a MergedEdge),
    Ambiguous(&'a AmbiguousKey, &'a AmbiguousTotals),
    Unsupported(&'a UnsupportedKey, &'a ObservationTotals),
}

/// The part of a traffic entry that decides its assignment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct TrafficSummary {
    pub(super) source: u32,
    pub(super) destination: u32,
    /// Protocol and port, if a rule can express them.
    pub(super) port: Option<RulePort>,
    observations: u64,
    connections: u64,
    /// Whether the connections work; `None` for traffic that is not an edge.
    pub(super) state: Option<EdgeState>,
    /// Why there is no rule, whatever the peer is.
    pub(super) reason: Option<Reason>,
}

/// The traffic from the view of one endpoint.
#[derive(Clone, Copy)]
struct Side {
    subject: u32,
    peer: u32,
    direction: Direction,
}

/// The result for one side of the traffic.
enum Assignment {
    /// It belongs to the proposal of its subject.
    Draft(PeerRules),
    /// It is uncovered and belongs to no proposal, with a note for the reviewer.
    Unassigned(Reason, Option<String>),
    /// It is skipped.
    Skipped(SkipReason),
}

// === impl Infrastructure ===

impl Infrastructure {
    /// Finds it in the cluster's objects, or else among all merged `edges`.
    pub(super) fn find<D: ClusterLookup>(
        learner: &Learner<D>,
        groups: &IdentityGroups,
        edges: impl Iterator<Item = EdgeKey>,
    ) -> Self {
        let dns = Arc::new(ClusterDns::find(learner, groups, edges));
        Self { dns, api_server: learner.cluster.api_server() }
    }
}

// === impl Assigner ===

impl<'a, D: ClusterLookup> Assigner<'a, D> {
    pub(super) fn new(
        learner: &'a Learner<D>,
        groups: Arc<IdentityGroups>,
        merged: MergedEdges,
        Infrastructure { dns, api_server }: Infrastructure,
    ) -> Self {
        Self {
            learner,
            states: merged.edges.iter().map(|(_, edge)| merged.state(edge, learner)).collect(),
            dns,
            api_server,
            probes: draft_content::group_probes(learner, &groups),
            groups,
            merged,
        }
    }

    pub(super) fn groups(&self) -> &IdentityGroups {
        &self.groups
    }

    /// The number of traffic entries: edges, then ambiguous packets, then unsupported protocols.
    pub(super) fn entry_count(&self) -> usize {
        self.merged.edges.len() + self.merged.ambiguous.len() + self.merged.unsupported.len()
    }

    fn entry(&self, index: u32) -> TrafficEntry<'_> {
        let MergedEdges { edges, ambiguous, unsupported, .. } = &self.merged;
        let index = index as usize;
        if let Some((key, edge)) = edges.get(index) {
            return TrafficEntry::Edge(key, edge);
        }
        match ambiguous.get(index - edges.len()) {
            Some((key, totals)) => TrafficEntry::Ambiguous(key, totals),
            None => {
                let (key, totals) = &unsupported[index - edges.len() - ambiguous.len()];
                TrafficEntry::Unsupported(key, totals)
            }
        }
    }

    pub(super) fn summary(&self, entry: u32) -> TrafficSummary {
        match self.entry(entry) {
            TrafficEntry::Edge(key, edge) => {
                let state = self.states[entry as usize];
                TrafficSummary {
                    source: key.source,
                    destination: key.destination,
                    port: Some((key.protocol, key.port)),
                    observations: edge.observations,
                    connections: edge.connections,
                    state: Some(state),
                    reason: (state == EdgeState::Unanswered).then_some(Reason::Unanswered),
                }
            }
            TrafficEntry::Ambiguous(key, totals) => TrafficSummary {
                source: key.client,
                destination: key.server,
                port: Some((key.protocol, key.port)),
                observations: totals.observations,
                connections: totals.connections,
                state: None,
                reason: Some(Reason::Ambiguous),
            },
            TrafficEntry::Unsupported((source, destination, _), totals) => TrafficSummary {
                source: *source,
                destination: *destination,
                port: None,
                observations: totals.observations,
                connections: 0,
                state: None,
                reason: Some(Reason::Protocol),
            },
        }
    }

    pub(super) fn protocol(&self, entry: u32) -> Arc<str> {
        match self.entry(entry) {
            TrafficEntry::Edge(key, _) => key.protocol.name().into(),
            TrafficEntry::Ambiguous(key, _) => key.protocol.name().into(),
            TrafficEntry::Unsupported((_, _, protocol), _) => protocol.clone(),
        }
    }

    /// The counts, times and notes of an entry.
    pub(super) fn details(&self, entry: u32) -> TrafficDetails {
        match self.entry(entry) {
            TrafficEntry::Edge(_, edge) => self.edge_details(edge),
            TrafficEntry::Ambiguous(_, totals) => TrafficDetails {
                count: totals.connections.max(1),
                first: totals.first,
                last: totals.last,
                ..TrafficDetails::default()
            },
            TrafficEntry::Unsupported((_, _, protocol), totals) => {
                let note = if &**protocol == "ICMP" {
                    "ping used; NetworkPolicy cannot allow it"
                } else {
                    "no rule can name this protocol"
                };
                TrafficDetails {
                    count: totals.observations,
                    first: Some(totals.first),
                    last: Some(totals.last),
                    notes: [note.into()].into(),
                    ..TrafficDetails::default()
                }
            }
        }
    }

    fn edge_details(&self, edge: &MergedEdge) -> TrafficDetails {
        let provenance =
            if edge.inferred.is_some() { Provenance::Inferred } else { Provenance::Observed };
        TrafficDetails {
            count: edge.connections.max(1),
            first: Some(edge.first),
            last: Some(edge.last),
            provenance: Some(provenance),
            services: self.merged.services(edge, self.learner),
            notes: edge.inferred.iter().map(|note| Arc::from(&**note)).collect(),
            example: self.merged.example(edge, self.learner),
            ..TrafficDetails::default()
        }
    }

    fn assign(&self, traffic: &TrafficSummary, side: Side) -> Assignment {
        if traffic.state == Some(EdgeState::Refused) {
            return Assignment::Skipped(SkipReason::Rejected);
        }
        if traffic.state == Some(EdgeState::Unanswered)
            && self.learner.is_deleted_pod(traffic.destination)
        {
            return Assignment::Skipped(SkipReason::DeletedPod);
        }
        if let Err(assignment) = self.check_subject(side) {
            return assignment;
        }
        if let Err(reason) = self.groups.selector(side.subject) {
            return Assignment::Unassigned(reason, None);
        }
        match (traffic.reason, self.rules_for_peer(side, traffic.port)) {
            // The rule for DNS depends neither on answers nor on who opened the connection.
            (Some(Reason::Unanswered | Reason::Ambiguous) | None, rules @ PeerRules::Dns(_))
            | (None, rules) => Assignment::Draft(rules),
            (Some(reason), _) => Assignment::Draft(PeerRules::Uncovered(reason, None)),
        }
    }

    /// Checks whether the subject can have a proposal. If not, returns the assignment of the
    /// traffic.
    fn check_subject(&self, side: Side) -> Result<(), Assignment> {
        let config = &self.learner.config;
        let identity = |id: u32| &self.learner.identities[id as usize].identity;
        let Some(namespace) = identity(side.subject).namespace() else {
            return Err(Assignment::Skipped(SkipReason::NotSubject));
        };
        let workload = identity(side.subject).workload();
        let unknown_pod = Workload::new(namespace.clone(), "Pod", "");
        if !config.scope.covers(workload.unwrap_or(&unknown_pod)) {
            return Err(Assignment::Skipped(SkipReason::OutOfScope));
        }
        // Workloads that were not seen need the cluster's DNS too. A policy for any of its ports
        // would deny their queries.
        if side.direction == Direction::Ingress
            && self.dns.has_pods_of(self.learner, &self.groups, side.subject)
        {
            return Err(Assignment::Skipped(SkipReason::ClusterDns));
        }
        if !config.backend.directions.contains(&side.direction) {
            let is_peer_in_cluster = identity(side.peer).namespace().is_some();
            return Err(if is_peer_in_cluster {
                Assignment::Skipped(SkipReason::OtherSide)
            } else {
                Assignment::Unassigned(Reason::External, Some(NOT_ENFORCEABLE.into()))
            });
        }
        let Some(workload) = workload else {
            return Err(Assignment::Unassigned(Reason::UnknownOwner, None));
        };
        if config.subjects.cover(&workload.kind) {
            return Ok(());
        }
        let hint = if Subjects::All.cover(&workload.kind) { " without --subjects all" } else { "" };
        let note = format!("no proposals are written for kind {}{hint}", workload.kind);
        Err(Assignment::Unassigned(Reason::UnknownOwner, Some(note)))
    }
}

// === impl TrafficSummary ===

impl TrafficSummary {
    fn side(&self, direction: Direction) -> Side {
        let (subject, peer) = direction.subject_and_peer(self.source, self.destination);
        Side { subject, peer, direction }
    }
}

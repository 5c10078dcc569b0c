//! What is kept of a traffic entry between two snapshots.

use std::hash::BuildHasher as _;

use foldhash::quality::FixedState;
use netenf_policy::Protocol;

use super::outcome::{SideOutcome, SideOutcomes, Subject};
use super::{Assigner, TrafficEntry};
use crate::cluster_lookup::ClusterLookup;
use crate::observation::Direction;
use crate::proposal_builder::edge::EdgeState;
use crate::totals::EdgeKey;

/// A traffic entry at the last snapshot. There is one for each edge, so the type is small.
#[derive(Debug, Clone, Copy)]
pub(in crate::proposal_builder) struct Row {
    pub(in crate::proposal_builder) key: RowKey,
    /// A hash of what proposals say about it, apart from counts.
    pub(in crate::proposal_builder) content: u32,
    pub(in crate::proposal_builder) state: Option<EdgeState>,
    pub(in crate::proposal_builder) observations: u64,
    /// What it adds to the count of its rule or uncovered entry.
    pub(in crate::proposal_builder) count: u64,
    pub(in crate::proposal_builder) sides: SideOutcomes,
    /// Whether it is in the proposal of its client, and in that of its server.
    pub(in crate::proposal_builder) is_drafted: [bool; 2],
}

/// Identifies a traffic entry between two merged identities.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::proposal_builder) struct RowKey {
    pub(in crate::proposal_builder) source: u32,
    pub(in crate::proposal_builder) destination: u32,
    kind: Kind,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Edge(Protocol, u16),
    Ambiguous(Protocol, u16),
    /// With a hash of the protocol's name.
    Unsupported([u8; 3]),
}

// === impl Assigner ===

impl<D: ClusterLookup> Assigner<'_, D> {
    pub(in crate::proposal_builder) fn row_key(&self, entry: u32) -> RowKey {
        let (source, destination, kind) = match self.entry(entry) {
            TrafficEntry::Edge(key, _) => return RowKey::of_edge(key),
            TrafficEntry::Ambiguous(key, _) => {
                (key.client, key.server, Kind::Ambiguous(key.protocol, key.port))
            }
            TrafficEntry::Unsupported((source, destination, name), _) => {
                let [a, b, c, ..] = FixedState::default().hash_one(name).to_le_bytes();
                (*source, *destination, Kind::Unsupported([a, b, c]))
            }
        };
        RowKey { source, destination, kind }
    }

    /// The row of an entry, without outcomes. `identity_hashes` cover what is known of each end.
    pub(in crate::proposal_builder) fn row(&self, entry: u32, identity_hashes: &[u64]) -> Row {
        let (key, traffic) = (self.row_key(entry), self.summary(entry));
        let hasher = FixedState::default();
        let (own, count) = match self.entry(entry) {
            TrafficEntry::Edge(_, edge) => {
                (hasher.hash_one(self.merged.content(edge, self.learner)), edge.connections.max(1))
            }
            TrafficEntry::Ambiguous(_, totals) => {
                (hasher.hash_one(totals.first), totals.connections.max(1))
            }
            TrafficEntry::Unsupported(_, totals) => {
                (hasher.hash_one(totals.first), totals.observations)
            }
        };
        let ends = [key.source, key.destination].map(|id| identity_hashes[id as usize]);
        let [a, b, c, d, ..] = hasher.hash_one((own, ends)).to_le_bytes();
        let unknown = SideOutcome::NOT_ASSIGNED;
        Row {
            key,
            content: u32::from_le_bytes([a, b, c, d]),
            state: traffic.state,
            observations: traffic.observations,
            count,
            sides: SideOutcomes { egress: unknown, ingress: unknown },
            is_drafted: [false; 2],
        }
    }

    /// Sets the outcome of one side of the entry's row, before the limits of a proposal apply.
    pub(in crate::proposal_builder) fn assign_row(
        &self,
        entry: u32,
        direction: Direction,
        row: &mut Row,
    ) {
        let traffic = self.summary(entry);
        let side = traffic.side(direction);
        let assignment = self.assign(&traffic, side);
        let outcome = SideOutcome::new(&assignment, &traffic);
        *row.sides.of(direction) = outcome;
        row.is_drafted[usize::from(direction == Direction::Ingress)] =
            self.is_drafted(side.subject, &assignment, outcome);
    }
}

// === impl Row ===

impl Row {
    /// The subjects in whose proposals it is.
    pub(in crate::proposal_builder) fn drafted(&self) -> impl Iterator<Item = Subject> + use<> {
        let subjects = self.key.subjects().into_iter().zip(self.is_drafted);
        subjects.filter(|(_, is_drafted)| *is_drafted).map(|(subject, _)| subject)
    }
}

// === impl RowKey ===

impl RowKey {
    pub(in crate::proposal_builder) fn of_edge(key: &EdgeKey) -> Self {
        let kind = Kind::Edge(key.protocol, key.port);
        Self { source: key.source, destination: key.destination, kind }
    }

    /// The egress of its client, and the ingress of its server.
    pub(in crate::proposal_builder) fn subjects(self) -> [Subject; 2] {
        [
            Subject { identity: self.source, direction: Direction::Egress },
            Subject { identity: self.destination, direction: Direction::Ingress },
        ]
    }

    /// The edge, if the entry is one.
    pub(in crate::proposal_builder) fn edge(self) -> Option<EdgeKey> {
        let Self { source, destination, kind: Kind::Edge(protocol, port) } = self else {
            return None;
        };
        Some(EdgeKey { source, destination, port, protocol, before_translation: false })
    }
}

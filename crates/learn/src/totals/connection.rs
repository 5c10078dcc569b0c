//! Totals of the connections that receive no more reports: results of attempts, and ambiguous
//! packets.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet, HashSet};

use foldhash::fast::RandomState;
use netenf_policy::Protocol;

use super::{Attempts, EdgeTotals, MAX_SET_SIZE, Map, keep_smallest};
use crate::classify::SkipReason;
use crate::connection_table::{AttemptResult, Connection, IcmpErrors};
use crate::renumbering::Renumbering;
use crate::shared_vec::SharedVec;

/// Totals of the connections that receive no more reports.
#[derive(Debug, Clone, Default)]
pub(crate) struct ConnectionTotals {
    /// By edge. The list may end at the last edge with a connection.
    pub(crate) attempts: Vec<Attempts>,
    pub(crate) ambiguous: Map<AmbiguousKey, AmbiguousTotals>,
    /// How many connections were counted for several edges at once.
    pub(crate) overlaps: Map<OverlappingEdges, u64>,
    /// Packets of unknown direction that were skipped later.
    pub(crate) skipped: BTreeMap<SkipReason, u64>,
    pub(crate) has_waiting_attempts: bool,
}

/// Identifies a group of packets whose opener is unknown. The lower port is assumed to be the
/// server's.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct AmbiguousKey {
    /// The assumed client.
    pub(crate) client: u32,
    /// The assumed server.
    pub(crate) server: u32,
    pub(crate) port: u16,
    pub(crate) protocol: Protocol,
}

/// A group of packets of unknown direction.
#[derive(Debug, Clone, Default, Hash)]
pub(crate) struct AmbiguousTotals {
    pub(crate) observations: u64,
    pub(crate) connections: u64,
    /// The smallest distinct client ports.
    pub(crate) client_ports: BTreeSet<u16>,
    pub(crate) first: Option<i64>,
    pub(crate) last: Option<i64>,
}

/// Several edges that counted the same connection, sorted.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) enum OverlappingEdges {
    /// The usual case: two nodes report different identities for the same endpoints.
    Two([u32; 2]),
    /// More than two edges.
    More(Box<[u32]>),
}

/// The inputs for adding a connection to the totals.
pub(crate) struct CountContext<'a> {
    pub(crate) edges: &'a SharedVec<EdgeTotals>,
    /// The time within which an answer counts, in nanoseconds.
    pub(crate) answer_timeout: i64,
    /// Attempts after this time still wait for their answer.
    pub(crate) waiting_since: i64,
    /// ICMP errors, which also answer attempts.
    pub(crate) icmp_errors: &'a IcmpErrors,
    /// Endpoints between which an answer without the server's port was reported.
    pub(crate) answered_pairs: &'a HashSet<u64, RandomState>,
    /// The maximum number of groups of ambiguous packets, and of overlaps.
    pub(crate) limit: usize,
}

// === impl ConnectionTotals ===

impl ConnectionTotals {
    /// A copy with room for this number of edges.
    pub(crate) fn copy_for(&self, edges: usize) -> Self {
        let mut attempts = Vec::with_capacity(edges);
        attempts.extend_from_slice(&self.attempts);
        attempts.resize(edges, Attempts::default());
        let (ambiguous, overlaps) = (self.ambiguous.clone(), self.overlaps.clone());
        Self { attempts, ambiguous, overlaps, skipped: self.skipped.clone(), ..*self }
    }

    /// Adds a connection that receives no more reports.
    pub(crate) fn add(&mut self, connection: &Connection, context: &CountContext<'_>) {
        let opened_edges = self.add_attempts(connection, context);
        for side in 0..2 {
            let packets = u64::from(connection.ambiguous[side]);
            match (opened_edges[side], opened_edges[1 - side], connection.ignored) {
                _ if packets == 0 => {}
                (Some(edge), _, _) => self.attempts_of(edge).ambiguous_packets += packets,
                (None, Some(_), _) => self.skip(SkipReason::Reply, packets),
                (None, None, Some(skip)) => self.skip(skip, packets),
                (None, None, None) => self.add_ambiguous(connection, side, packets, context.limit),
            }
        }
    }

    /// Adds the results of the attempts. Returns the edge that each side opened, if any.
    fn add_attempts(
        &mut self,
        connection: &Connection,
        context: &CountContext<'_>,
    ) -> [Option<u32>; 2] {
        let mut opened_edges = [None, None];
        let rank = |edge: u32| context.edges[edge as usize].rank;
        for count in connection.edges() {
            let opener = usize::from(count.opener);
            let result = context.result_of(connection, opener);
            let attempts = self.attempts_of(count.edge);
            attempts.add(result);
            attempts.direct |= !connection.via_service;
            self.has_waiting_attempts |= result == AttemptResult::Waiting;
            // Of several edges the one with the lowest rank gets the ambiguous packets.
            if opened_edges[opener].is_none_or(|known| rank(count.edge) < rank(known)) {
                opened_edges[opener] = Some(count.edge);
            }
        }
        self.add_overlap(connection, context.limit);
        opened_edges
    }

    /// Records a connection that was counted for several edges. Over the limit it stays counted for
    /// each.
    fn add_overlap(&mut self, connection: &Connection, limit: usize) {
        if connection.edges().nth(1).is_none() {
            return;
        }
        let edges = OverlappingEdges::new(connection.edges().map(|count| count.edge));
        let counted = connection.edges().map(|count| count.weight).min().unwrap_or_default();
        if self.overlaps.len() < limit || self.overlaps.contains_key(&edges) {
            *self.overlaps.entry(edges).or_default() += u64::from(counted);
        }
    }

    fn skip(&mut self, skip: SkipReason, packets: u64) {
        *self.skipped.entry(skip).or_default() += packets;
    }

    fn attempts_of(&mut self, edge: u32) -> &mut Attempts {
        let index = edge as usize;
        if self.attempts.len() <= index {
            self.attempts.resize(index + 1, Attempts::default());
        }
        &mut self.attempts[index]
    }

    /// Groups packets by server port. The lower port is probably the server's, because clients use
    /// a high range.
    fn add_ambiguous(
        &mut self,
        connection: &Connection,
        sender: usize,
        packets: u64,
        limit: usize,
    ) {
        let order = connection.port[0].cmp(&connection.port[1]);
        let server = match order {
            Ordering::Less => 0,
            Ordering::Greater => 1,
            Ordering::Equal => 1 - sender,
        };
        let key = AmbiguousKey {
            client: connection.identity[1 - server],
            server: connection.identity[server],
            port: connection.port[server],
            protocol: connection.protocol,
        };
        if self.ambiguous.len() >= limit && !self.ambiguous.contains_key(&key) {
            return self.skip(SkipReason::Limit, packets);
        }
        // Packets in both directions count as one connection, in one group unless both ports are
        // equal.
        let is_counted = order != Ordering::Equal && sender == 1 && connection.ambiguous[0] > 0;
        let totals = self.ambiguous.entry(key).or_default();
        totals.observations += packets;
        totals.connections += u64::from(!is_counted);
        keep_smallest(&mut totals.client_ports, connection.port[1 - server], MAX_SET_SIZE);
        let (first, last) = connection.span();
        // Zero marks reports without a time.
        let known = |time: i64| Some(time).filter(|time| *time != 0);
        totals.first = [totals.first, known(first)].into_iter().flatten().min();
        totals.last = [totals.last, known(last)].into_iter().flatten().max();
    }
}

// === impl CountContext ===

impl CountContext<'_> {
    /// The result of the attempt that the side `opener` made.
    fn result_of(&self, connection: &Connection, opener: usize) -> AttemptResult {
        let is_pair_answered = || {
            connection.attempt_pair(opener).is_some_and(|pair| self.answered_pairs.contains(&pair))
        };
        match connection.attempt_result(opener, self.answer_timeout, self.icmp_errors) {
            AttemptResult::Answered => AttemptResult::Answered,
            _ if is_pair_answered() => AttemptResult::MaybeAnswered,
            AttemptResult::Silent if connection.opened(opener) > self.waiting_since => {
                AttemptResult::Waiting
            }
            result => result,
        }
    }
}

// === impl OverlappingEdges ===

impl OverlappingEdges {
    pub(super) fn new(edges: impl Iterator<Item = u32>) -> Self {
        let mut edges: Vec<u32> = edges.collect();
        edges.sort_unstable();
        match *edges {
            [one, other] => Self::Two([one, other]),
            _ => Self::More(edges.into()),
        }
    }

    /// Those that stay, unless only one does.
    pub(crate) fn renumbered(&self, edges: &Renumbering) -> Option<Self> {
        Some(Self::new(self.edges().iter().filter_map(|edge| edges.of(*edge))))
            .filter(|kept| kept.edges().len() > 1)
    }

    pub(crate) fn edges(&self) -> &[u32] {
        match self {
            Self::Two(edges) => edges,
            Self::More(edges) => edges,
        }
    }
}

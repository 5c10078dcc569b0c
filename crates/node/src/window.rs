//! The edges and losses of a period of time.

use std::collections::BTreeMap;
use std::collections::hash_map::Entry;

use foldhash::HashMap;
use netenf_learn::Timestamp;

use crate::edge::{Edge, Outcome, Totals};

/// What was lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub(crate) enum Loss {
    #[error("conntrack events that were not read in time")]
    Events,
    #[error("connections over --max-edges")]
    Edges,
    #[error("DNS answers that were not read in time")]
    DnsAnswers,
}

/// Edges that are being counted.
pub(crate) struct EdgeTable {
    edges: HashMap<Edge, Totals>,
    losses: BTreeMap<Loss, u64>,
    limit: usize,
}

/// A period that has ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Window {
    pub(crate) start: Timestamp,
    pub(crate) end: Timestamp,
    /// Sorted, and all in the zone 0.
    pub(crate) edges: Vec<(Edge, Totals)>,
    pub(crate) losses: BTreeMap<Loss, u64>,
    /// Why connections are not seen; empty if all are.
    pub(crate) problem: String,
}

// === impl EdgeTable ===

impl EdgeTable {
    pub(crate) fn new(limit: usize) -> Self {
        Self { edges: HashMap::default(), losses: BTreeMap::new(), limit }
    }

    /// Adds connections with [`Totals::merge`]. Edges without an answer may fill only half of the
    /// table, so that a port scan leaves room for those that become rules.
    pub(crate) fn add(&mut self, edge: Edge, totals: Totals, combine: fn(u32, u32) -> u32) {
        let is_answered = totals.count(Outcome::Answered) > 0;
        let limit = if is_answered { self.limit } else { self.limit.div_ceil(2) };
        let has_room = self.edges.len() < limit;
        match self.edges.entry(edge) {
            Entry::Occupied(known) => known.into_mut().merge(&totals, combine),
            Entry::Vacant(new) if has_room => drop(new.insert(totals)),
            Entry::Vacant(_) => self.add_loss(Loss::Edges, totals.connections()),
        }
    }

    pub(crate) fn add_loss(&mut self, loss: Loss, count: u64) {
        if count > 0 {
            *self.losses.entry(loss).or_default() += count;
        }
    }

    /// Takes everything out. Open vSwitch tracks one connection in several zones, so the largest
    /// count of the zones is used.
    pub(crate) fn close(&mut self, start: Timestamp, end: Timestamp, problem: String) -> Window {
        let mut edges: Vec<_> =
            self.edges.drain().map(|(edge, totals)| (Edge { zone: 0, ..edge }, totals)).collect();
        edges.sort_unstable_by_key(|(edge, _)| *edge);
        edges.dedup_by(|(edge, totals), (kept_edge, kept)| {
            let is_same = edge == kept_edge;
            if is_same {
                kept.merge(totals, u32::max);
            }
            is_same
        });
        Window { start, end, edges, losses: std::mem::take(&mut self.losses), problem }
    }
}

// === impl Window ===

impl Window {
    pub(crate) fn empty(time: Timestamp, problem: String) -> Self {
        Self { start: time, end: time, edges: Vec::new(), losses: BTreeMap::new(), problem }
    }

    /// Joins consecutive windows into one with at most `limit` edges; the earlier edges stay.
    pub(crate) fn join(windows: impl IntoIterator<Item = Self>, limit: usize) -> Option<Self> {
        let (mut table, mut start, mut last) = (EdgeTable::new(limit), None, None);
        for Self { start: own_start, end, edges, losses, problem } in windows {
            start.get_or_insert(own_start);
            last = Some((end, problem));
            for (edge, totals) in edges {
                table.add(edge, totals, u32::saturating_add);
            }
            for (loss, count) in losses {
                table.add_loss(loss, count);
            }
        }
        let (end, problem) = last?;
        Some(table.close(start?, end, problem))
    }

    /// Splits off a window with `count` of the edges. The losses stay.
    pub(crate) fn split_off(&mut self, count: usize) -> Self {
        let edges = self.edges.split_off(self.edges.len().saturating_sub(count));
        Self { edges, losses: BTreeMap::new(), problem: self.problem.clone(), ..*self }
    }
}

//! Decides what became of each connection, and counts it on its edge.
//!
//! A connection is kept only until its first answer, so memory does not grow with open connections.

use netenf_learn::Timestamp;

use crate::conntrack::Change;
use crate::conntrack::entry::{Entry, Key, TCP, TcpState};
use crate::edge::{Edge, Outcome, Totals};
use crate::generations::Generations;
use crate::window::EdgeTable;

/// At most twice as many connections wait for an answer. Then the oldest count as unanswered.
const MAX_WAITING: usize = 3_500;

pub(crate) struct Tracker {
    waiting: Generations<Key, Edge>,
    pub(crate) table: EdgeTable,
}

// === impl Tracker ===

impl Tracker {
    pub(crate) fn new(max_edges: usize) -> Self {
        Self { waiting: Generations::new(MAX_WAITING), table: EdgeTable::new(max_edges) }
    }

    /// Handles an event.
    pub(crate) fn update(&mut self, change: Change, entry: &Entry, now: Timestamp) {
        let Some(edge) = Edge::of(entry) else { return };
        let Self { waiting, table } = self;
        let mut count = |edge, outcome| add(table, edge, outcome, now);
        match (change, entry.is_answered) {
            // An answer after the time limit counts too: it shows that the edge works.
            (Change::New | Change::Updated, true) => {
                count(waiting.remove(&entry.key).unwrap_or(edge), Outcome::Answered);
            }
            (Change::New, false) => {
                if let Some(earlier) = waiting.remove(&entry.key) {
                    count(earlier, Outcome::Unanswered);
                }
                waiting.insert(entry.key, edge, |oldest| count(oldest, Outcome::Unanswered));
            }
            (Change::Updated, false) => {}
            (Change::Destroyed, _) => {
                if let Some(edge) = waiting.remove(&entry.key) {
                    count(edge, final_outcome(entry));
                }
            }
        }
    }

    /// Handles an entry of the table whose last packet was at `active`. Its event may have been
    /// counted, so it only makes sure that its edge has a connection.
    pub(crate) fn add_existing(&mut self, entry: &Entry, active: Timestamp, now: Timestamp) {
        let Some(edge) = Edge::of(entry) else { return };
        if self.waiting.get(&entry.key).is_some() {
            return self.update(Change::Updated, entry, now);
        }
        let outcome = if entry.is_answered { Outcome::Answered } else { Outcome::Unanswered };
        self.table.add(edge, Totals { active, ..Totals::one(outcome, now) }, u32::max);
    }

    /// Counts the connections that were waiting at the last call as unanswered.
    pub(crate) fn expire(&mut self, now: Timestamp) {
        self.waiting.rotate(|edge| add(&mut self.table, edge, Outcome::Unanswered, now));
    }
}

fn add(table: &mut EdgeTable, edge: Edge, outcome: Outcome, now: Timestamp) {
    table.add(edge, Totals::one(outcome, now), u32::saturating_add);
}

/// The kernel removes an entry at once if a reset answers its SYN. Before Linux 5.11, the event has
/// no state that would tell this from an eviction.
fn final_outcome(entry: &Entry) -> Outcome {
    if entry.is_answered {
        Outcome::Answered
    } else if entry.key.protocol == TCP && entry.tcp_state.is_none_or(|it| it == TcpState::Closed) {
        Outcome::Refused
    } else {
        Outcome::Unanswered
    }
}

#[cfg(test)]
mod tests;

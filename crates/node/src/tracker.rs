//! Decides what became of each connection, and counts it on its edge.
//!
//! One answer shows that an edge works, so later connections of that window count as answered too.
//! The others wait here, and are looked up in the kernel's table: once soon after their start, and
//! once before they count as unanswered.

use netenf_learn::Timestamp;

use crate::conntrack::Change;
use crate::conntrack::entry::{ConntrackEntry, Key, TCP, TcpState, has_ports};
use crate::edge::{Merge, NodeEdge, Outcome, Totals};
use crate::generations::Generations;
use crate::window::EdgeTable;

/// At most twice as many connections wait for an answer. Then the oldest are decided early.
const MAX_WAITING: usize = 3_500;

/// Whether the kernel's table has a connection as answered.
pub(crate) type IsAnswered<'a> = &'a mut dyn FnMut(&Key) -> bool;

pub(crate) struct Tracker {
    waiting: Generations<Key, Attempt>,
    /// Those that were not looked up yet.
    new: Vec<Key>,
    pub(crate) table: EdgeTable,
}

#[derive(Clone, Copy)]
struct Attempt {
    key: Key,
    edge: NodeEdge,
    start: Timestamp,
    /// Whether it began with a SYN, so that an answer shows that policies let new connections pass.
    has_handshake: bool,
}

// === impl Tracker ===

impl Tracker {
    pub(crate) fn new(max_edges: usize) -> Self {
        Self {
            waiting: Generations::new(MAX_WAITING),
            new: Vec::new(),
            table: EdgeTable::new(max_edges),
        }
    }

    /// Handles an event.
    pub(crate) fn update(
        &mut self,
        change: Change,
        entry: &ConntrackEntry,
        now: Timestamp,
        is_answered: IsAnswered<'_>,
    ) {
        let Some(edge) = NodeEdge::of(entry) else { return };
        let Self { waiting, new, table } = self;
        let (key, earlier) = (entry.key, waiting.remove(&entry.key));
        if change == Change::Destroyed {
            return earlier.into_iter().for_each(|it| it.count(final_outcome(entry), table, now));
        }
        // The client uses its port again.
        if let Some(attempt) = earlier {
            attempt.decide(table, now, is_answered);
        }
        let attempt = Attempt { key, edge, start: now, has_handshake: entry.has_handshake };
        if !has_ports(key.protocol) {
            attempt.count(Outcome::Unanswered, table, now);
        } else if table.is_answered(&edge) {
            attempt.count(Outcome::Answered, table, now);
        } else {
            waiting.insert(key, attempt, |oldest| oldest.decide(table, now, is_answered));
            new.push(key);
        }
    }

    /// Counts the new connections that are answered by now.
    pub(crate) fn look_up_new(&mut self, now: Timestamp, is_answered: IsAnswered<'_>) {
        for key in self.new.drain(..) {
            let Some(&attempt) = self.waiting.get(&key) else { continue };
            if attempt.count_if_answered(&mut self.table, now, is_answered) {
                self.waiting.remove(&key);
            }
        }
    }

    /// Handles an entry of the table whose last packet was at `active`. Its event may have been
    /// counted, so it only makes sure that its edge has a connection.
    pub(crate) fn add_existing(
        &mut self,
        entry: &ConntrackEntry,
        active: Timestamp,
        now: Timestamp,
    ) {
        let is_waiting = self.waiting.get(&entry.key).is_some();
        let Some(edge) = NodeEdge::of(entry).filter(|_| !is_waiting) else { return };
        let is_answered = entry.is_answered && has_ports(edge.protocol);
        let outcome = if is_answered { Outcome::Answered } else { Outcome::Unanswered };
        self.table.add(edge, Totals { active, ..Totals::one(outcome, now) }, Merge::Largest);
    }

    /// Decides the connections that were waiting at the last call.
    pub(crate) fn expire(&mut self, now: Timestamp, is_answered: IsAnswered<'_>) {
        self.waiting.rotate(|attempt| attempt.decide(&mut self.table, now, is_answered));
    }

    /// Decides all connections: both generations of them.
    pub(crate) fn expire_all(&mut self, now: Timestamp, is_answered: IsAnswered<'_>) {
        self.expire(now, is_answered);
        self.expire(now, is_answered);
    }
}

// === impl Attempt ===

impl Attempt {
    fn decide(self, table: &mut EdgeTable, now: Timestamp, is_answered: IsAnswered<'_>) {
        if !self.count_if_answered(table, now, is_answered) {
            self.count(Outcome::Unanswered, table, now);
        }
    }

    fn count_if_answered(
        self,
        table: &mut EdgeTable,
        now: Timestamp,
        is_answered: IsAnswered<'_>,
    ) -> bool {
        let mut totals = self.totals(Outcome::Answered, now);
        if !table.is_answered(&self.edge) {
            if !is_answered(&self.key) {
                return false;
            }
            totals.opened = self.has_handshake.then_some(self.start);
        }
        table.add(self.edge, totals, Merge::Sum);
        true
    }

    fn count(self, outcome: Outcome, table: &mut EdgeTable, now: Timestamp) {
        table.add(self.edge, self.totals(outcome, now), Merge::Sum);
    }

    /// The pod may be gone by now, so its address is that of the start.
    fn totals(self, outcome: Outcome, now: Timestamp) -> Totals {
        Totals { active: self.start, ..Totals::one(outcome, now) }
    }
}

/// The kernel removes an entry at once if a reset answers its SYN. Before Linux 5.11, the event has
/// no state that would tell this from an eviction.
fn final_outcome(entry: &ConntrackEntry) -> Outcome {
    let is_reset =
        entry.key.protocol == TCP && entry.tcp_state.is_none_or(|it| it == TcpState::Closed);
    if is_reset { Outcome::Refused } else { Outcome::Unanswered }
}

#[cfg(test)]
mod tests;

//! Joins the reports of one connection: who opened it, and whether it was answered.
//!
//! A connection is a 5-tuple within the pairing window. Any number of nodes and trace points may
//! report it, in any order. Each report extends the connection's time span. Connections of one
//! 5-tuple whose spans come within the window of each other are merged, so the result does not
//! depend on the order.
//!
//! The table has a limit. When it is full, the half with the oldest last reports is removed and
//! added to the totals. A later report of a removed connection may count as another connection.

use std::collections::hash_map::Entry;
use std::collections::{BTreeMap, HashMap};

use foldhash::fast::RandomState;
use netenf_policy::Protocol;

use crate::renumbering::Renumbering;

mod connection;
mod icmp_error;
mod report;

pub(crate) use connection::{AttemptResult, Connection};
pub(crate) use icmp_error::{IcmpErrors, address_pair_hash, attempt_pair_hash};
pub(crate) use report::{DENIAL_BIT, Denied, HashedEndpoint, Opening, ReportKind};

use report::Report;

/// The connections that can still receive reports.
#[derive(Debug)]
pub(crate) struct ConnectionTable {
    /// By the hash of the 5-tuple.
    tuples: HashMap<u64, Tuple, RandomState>,
    pool: Pool,
    /// The rank of each identity.
    ranks: Vec<u64>,
    /// The pairing window in nanoseconds.
    window: i64,
    /// Edges and denials that counted one connection twice, before its parts were merged, with the
    /// excess count. The caller corrects them.
    pub(crate) corrections: Vec<(u32, u64)>,
}

/// The connections of one 5-tuple, as indexes into the pool. Most tuples have only one.
#[derive(Debug)]
enum Tuple {
    One(u32),
    /// Several connections, by the time of the first report. The gaps between them exceed the
    /// window.
    #[expect(
        clippy::box_collection,
        reason = "few tuples need it, and a map without the box takes three words"
    )]
    Many(Box<BTreeMap<i64, u32>>),
}

/// Stores connections in one vector and reuses free slots.
#[derive(Debug)]
struct Pool {
    connections: Vec<Connection>,
    free: Vec<u32>,
    capacity: usize,
}

// === impl ConnectionTable ===

impl ConnectionTable {
    pub(crate) fn new(window: i64, capacity: usize) -> Self {
        let pool = Pool { connections: Vec::new(), free: Vec::new(), capacity: capacity.max(2) };
        let (tuples, ranks, corrections) = (HashMap::default(), Vec::new(), Vec::new());
        Self { tuples, pool, ranks, window, corrections }
    }

    /// Adds a report from `source` to `destination`. Returns how many new connections its edge or
    /// denial has.
    pub(crate) fn report(
        &mut self,
        source: HashedEndpoint,
        destination: HashedEndpoint,
        protocol: Protocol,
        time: i64,
        kind: ReportKind,
    ) -> u32 {
        self.set_rank(source);
        self.set_rank(destination);
        let report = Report::new(source, destination, protocol, time, kind);
        let Self { tuples, pool, ranks, window, corrections } = self;
        let tuple = match tuples.entry(report.tuple_hash()) {
            Entry::Vacant(entry) => {
                let (index, added) = pool.add(&report, ranks);
                entry.insert(Tuple::One(index));
                return added;
            }
            Entry::Occupied(entry) => entry.into_mut(),
        };
        if let Tuple::One(index) = tuple {
            let connection = &mut pool.connections[*index as usize];
            if connection.includes(time, *window) {
                return connection.add(&report, ranks);
            }
            let first = (connection.span().0, *index);
            *tuple = Tuple::Many(Box::new([first].into()));
        }
        let Tuple::Many(connections) = tuple else { return 0 };
        add_to_tuple(connections, pool, &report, *window, ranks, corrections)
    }

    /// Whether connections must be removed before the next report.
    pub(crate) fn is_full(&self) -> bool {
        self.len() > self.pool.capacity
    }

    /// Removes the half of the connections with the oldest last reports, and calls `evicted` for
    /// each.
    pub(crate) fn evict_oldest(&mut self, evicted: impl FnMut(&Connection)) {
        let mut last_times = Vec::with_capacity(self.len());
        self.for_each(|connection| last_times.push(connection.span().1));
        let middle = last_times.len() / 2;
        let (_, &mut median, _) = last_times.select_nth_unstable(middle);
        self.evict_until(median, evicted);
    }

    /// Removes the connections without a report after `time`, and calls `evicted` for each.
    pub(crate) fn evict_until(&mut self, time: i64, evicted: impl FnMut(&Connection)) {
        self.evict(|connection| connection.span().1 <= time, evicted);
    }

    /// Changes the indexes of identities, edges and denials. No connection may have a removed one.
    pub(crate) fn renumber(
        &mut self,
        identities: &Renumbering,
        edges: impl Fn(u32) -> Option<u32>,
    ) {
        identities.retain(&mut self.ranks);
        for connection in &mut self.pool.connections {
            connection.identity =
                connection.identity.map(|id| identities.of(id).unwrap_or_default());
            connection.renumber_edges(&edges);
        }
    }

    /// Removes the connections that are closed, and calls `evicted` for each.
    pub(crate) fn evict(
        &mut self,
        is_closed: impl Fn(&Connection) -> bool,
        mut evicted: impl FnMut(&Connection),
    ) {
        let Pool { connections, free, .. } = &mut self.pool;
        let mut keep = |index: u32| {
            let connection = &connections[index as usize];
            let is_kept = !is_closed(connection);
            if !is_kept {
                evicted(connection);
                free.push(index);
            }
            is_kept
        };
        self.tuples.retain(|_, tuple| match tuple {
            Tuple::One(index) => keep(*index),
            Tuple::Many(connections) => {
                connections.retain(|_, index| keep(*index));
                !connections.is_empty()
            }
        });
    }

    /// Removes all connections and frees their memory. Calls `removed` for each.
    pub(crate) fn drain(&mut self, removed: impl FnMut(&Connection)) {
        self.for_each(removed);
        *self = Self::new(self.window, self.pool.capacity);
    }

    /// The number of connections.
    pub(crate) fn len(&self) -> usize {
        self.pool.connections.len() - self.pool.free.len()
    }

    /// Calls `visit` for each connection.
    pub(crate) fn for_each(&self, mut visit: impl FnMut(&Connection)) {
        let mut is_used = vec![true; self.pool.connections.len()];
        for index in &self.pool.free {
            is_used[*index as usize] = false;
        }
        for (connection, is_used) in self.pool.connections.iter().zip(is_used) {
            if is_used {
                visit(connection);
            }
        }
    }

    fn set_rank(&mut self, endpoint: HashedEndpoint) {
        let identity = endpoint.identity as usize;
        if self.ranks.len() <= identity {
            self.ranks.resize(identity + 1, u64::MAX);
        }
        self.ranks[identity] = endpoint.rank;
    }
}

// === impl Pool ===

impl Pool {
    /// Adds the connection of a first report. Returns its index, and how many connections its edge
    /// or denial has.
    fn add(&mut self, report: &Report, ranks: &[u64]) -> (u32, u32) {
        let (connection, added) = Connection::new(report, ranks);
        if let Some(index) = self.free.pop() {
            self.connections[index as usize] = connection;
            return (index, added);
        }
        let count = self.connections.len();
        if count == self.connections.capacity() {
            // The table removes connections only after it has one more than its capacity.
            let missing = (self.capacity + 1).saturating_sub(count).max(1);
            self.connections.reserve_exact(count.clamp(1, missing));
        }
        self.connections.push(connection);
        (u32::try_from(count).unwrap_or(u32::MAX), added)
    }
}

/// Adds a report to the connections of its 5-tuple, and merges those that are now within the
/// window.
fn add_to_tuple(
    connections: &mut BTreeMap<i64, u32>,
    pool: &mut Pool,
    report: &Report,
    window: i64,
    ranks: &[u64],
    corrections: &mut Vec<(u32, u64)>,
) -> u32 {
    let nearest = connections.range(..=report.time.saturating_add(window)).next_back();
    let nearest = nearest
        .map(|(first, index)| (*first, *index))
        .filter(|(_, index)| pool.connections[*index as usize].includes(report.time, window));
    let (index, added) = match nearest {
        Some((first, index)) => {
            connections.remove(&first);
            (index, pool.connections[index as usize].add(report, ranks))
        }
        None => pool.add(report, ranks),
    };
    loop {
        let own = &pool.connections[index as usize];
        let first = own.span().0;
        let previous = connections.range(..first).next_back();
        let mut neighbours = previous.into_iter().chain(connections.range(first..).next());
        let is_near = |index: &u32| own.is_near(&pool.connections[*index as usize], window);
        let Some((first, other)) = neighbours.find(|(_, other)| is_near(other)) else { break };
        let (first, other) = (*first, *other);
        connections.remove(&first);
        let pair = pool.connections.get_disjoint_mut([index as usize, other as usize]);
        if let Ok([own, other]) = pair {
            own.merge(other, ranks, corrections);
        }
        pool.free.push(other);
    }
    connections.insert(pool.connections[index as usize].span().0, index);
    added
}

#[cfg(test)]
mod tests;

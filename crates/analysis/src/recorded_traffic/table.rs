//! The connections of one namespace, as the agent stores them.
//!
//! A table has a row for each client, server and port with an end in the namespace. Denied attempts
//! are rows of their own. What finds no room is recorded as a gap.

use std::collections::BTreeMap;
use std::sync::Arc;

use foldhash::{HashMap, HashSet};
use netenf_api::Backend;
use netenf_learn::Timestamp;
use netenf_learn::proposal::ObservedEdge;

use super::gap::{GapCause, TableGap};
use crate::migrate;
use quota::{Quota, Quotas};
use row::Row;

mod encoding;
mod quota;
mod row;

pub use encoding::DecodeError;
pub(crate) use encoding::{compress, decompress};
pub(super) use row::connection_key;

const SECOND: i64 = 1_000_000_000;

/// After this time a gap is forgotten, and an unused row may make room. A monthly job stays.
const RETENTION: i64 = 35 * 86_400 * SECOND;

/// How far the times of a stored row may be behind the flows, in seconds. A later use is written at
/// once like a new row, so this also holds after a kill.
pub const MAX_LAG: i64 = 86_400;

/// How far the tables of two ends usually differ, in nanoseconds.
const USUAL_LAG: i64 = 3_600 * SECOND;

/// The connections of one namespace.
#[derive(Debug, Clone, PartialEq)]
pub struct SavedTable {
    /// The backend for which its rows name their clients.
    backend: Option<Backend>,
    since: Timestamp,
    /// The time of the latest flow.
    until: Option<Timestamp>,
    /// When a person last removed rows.
    forgotten_at: Option<Timestamp>,
    rows: BTreeMap<u64, Row>,
    /// At most one for each cause.
    gaps: Vec<TableGap>,
}

/// Hashes of the rows of a stored table, which show whether a flow changes more than counts.
#[derive(Debug, Clone, Default)]
pub struct KnownRows {
    rows: HashMap<u64, KnownRow>,
    full: HashSet<Quota>,
}

#[derive(Debug, Clone, Copy)]
struct KnownRow {
    details: u8,
    /// The second of its last use.
    last: u32,
}

// === impl SavedTable ===

impl SavedTable {
    /// An empty table that records from `since` on.
    pub fn new(since: Timestamp) -> Self {
        Self {
            backend: None,
            since,
            until: None,
            forgotten_at: None,
            rows: BTreeMap::new(),
            gaps: Vec::new(),
        }
    }

    /// Records for `backend` from `now` on, and returns whether that has removed anything.
    ///
    /// Istio's rows name service accounts, and those for NetworkPolicies have the ports of tunnels.
    /// No rule of the other backend can allow them.
    pub fn set_backend(&mut self, backend: Backend, now: Timestamp) -> bool {
        if self.backend.replace(backend).is_some_and(|earlier| earlier != backend) {
            *self = Self { backend: Some(backend), ..Self::new(now) };
            return true;
        }

        let before = self.rows.len();
        self.retain(|edge| migrate::fits_backend(edge, backend));
        self.rows.len() < before
    }

    /// The backend for which it has recorded, if it has stored that.
    pub fn backend(&self) -> Option<Backend> {
        self.backend
    }

    /// Adds what was counted since the last call. A replay of what a row has is not counted again.
    pub fn add(&mut self, passed: &[ObservedEdge], denied: &[ObservedEdge]) {
        let passed = passed.iter().map(|edge| Row::new(edge, false));
        self.add_rows(row::sum(passed.chain(denied.iter().map(|edge| Row::new(edge, true)))));
    }

    /// Adds the rows and gaps of a `later` table. It does not bring back the rows that a person has
    /// removed since they were `known`, unless they were used again.
    pub fn append(&mut self, later: &Self, known: &KnownRows) {
        let mut rows = later.rows.clone();
        rows.retain(|key, row| {
            let is_removed = known.rows.contains_key(key) && !self.rows.contains_key(key);
            !is_removed || self.forgotten_at.is_none() || row.edge.last > self.forgotten_at
        });
        self.add_rows(rows);
        for gap in &later.gaps {
            self.add_gap(gap.clone());
        }
    }

    /// Records that connections are missing.
    pub fn add_gap(&mut self, gap: TableGap) {
        match self.gaps.iter_mut().find(|known| known.cause == gap.cause) {
            Some(known) => known.extend(gap),
            None => self.gaps.push(gap),
        }
    }

    /// Removes the passed connections `edges`, unless they were made over an hour later.
    /// Returns whether it had any.
    pub fn forget(&mut self, edges: &[ObservedEdge], now: Timestamp) -> bool {
        let mut last_uses = BTreeMap::new();
        for edge in edges {
            let last = last_uses.entry(connection_key(edge)).or_insert(edge.last);
            *last = edge.last.max(*last);
        }
        let before = self.rows.len();
        self.rows.retain(|_, Row { edge, is_denied }| {
            // The tables of both ends are written at different times.
            let is_later = |last: &Option<Timestamp>| edge.last > shifted(*last, USUAL_LAG);
            *is_denied || last_uses.get(&connection_key(edge)).is_none_or(is_later)
        });
        let is_changed = self.rows.len() < before;
        if is_changed {
            self.forgotten_at = Some(now);
        }
        is_changed
    }

    /// Keeps only the `wanted` rows.
    pub fn retain(&mut self, wanted: impl Fn(&ObservedEdge) -> bool) {
        self.rows.retain(|_, row| wanted(&row.edge));
    }

    /// The connections that passed, in no particular order.
    pub fn passed(&self) -> impl Iterator<Item = &ObservedEdge> {
        self.rows.values().filter(|row| !row.is_denied).map(|row| &row.edge)
    }

    /// The attempts that were denied, in no particular order.
    pub fn denied(&self) -> impl Iterator<Item = &ObservedEdge> {
        self.rows.values().filter(|row| row.is_denied).map(|row| &row.edge)
    }

    /// What it lacks.
    pub fn gaps(&self) -> &[TableGap] {
        &self.gaps
    }

    /// When it began to record, and the time of its latest flow.
    pub fn period(&self) -> (Timestamp, Timestamp) {
        (self.since, self.until.unwrap_or(self.since))
    }

    /// The hashes of its rows.
    pub fn known_rows(&self) -> KnownRows {
        let rows = self.rows.iter().map(|(key, row)| (*key, KnownRow::of(row))).collect();
        KnownRows { rows, full: Quotas::of(self.rows.values()).full() }
    }

    fn add_rows(&mut self, rows: BTreeMap<u64, Row>) {
        let new = self.update_known(rows);
        if !new.is_empty() {
            let mut quotas = Quotas::of(self.rows.values());
            let mut folded = Vec::new();
            for row in new {
                match row.with_world_as_client() {
                    Some(world) if quotas.is_full(Quota::clients_of(&row)) => folded.push(world),
                    _ => self.insert(row, &mut quotas),
                }
            }
            for row in self.update_known(row::sum(folded.into_iter())) {
                self.insert(row, &mut quotas);
            }
        }
        let oldest = shifted(self.until, -RETENTION);
        self.gaps.retain(|gap| gap.until >= oldest);
    }

    /// Adds to the rows that exist, and returns the others, the earliest first.
    fn update_known(&mut self, rows: BTreeMap<u64, Row>) -> Vec<Row> {
        let mut new = Vec::new();
        for (key, row) in rows {
            self.since = row.edge.first.map_or(self.since, |first| first.min(self.since));
            self.until = self.until.max(row.edge.last);
            match self.rows.get_mut(&key) {
                Some(known) => known.add_increment(&row),
                None => new.push(row),
            }
        }
        new.sort_by_key(|row| (row.edge.first, row.edge.port));
        new
    }

    fn insert(&mut self, row: Row, quotas: &mut Quotas) {
        let oldest = shifted(row.edge.last, -RETENTION);
        while let Some(full) = quotas.exceeded_by(&row) {
            if !quotas.start_expiry(full) {
                return self.leave_out(&row, full.gap_cause());
            }
            let is_expired = |row: &Row| row.edge.last < oldest && full.includes(row);
            for (_, expired) in self.rows.extract_if(.., |_, row| is_expired(row)) {
                quotas.remove(&expired);
            }
        }
        quotas.add(&row);
        self.rows.insert(row.key(), row);
    }

    fn leave_out(&mut self, Row { edge, .. }: &Row, cause: GapCause) {
        let port = (edge.port, netenf_proposals::render::protocol(edge.protocol));
        let (since, until) = (edge.first, edge.last.or(Some(self.period().1)));
        self.add_gap(TableGap { cause, since, until, ports: [port].into() });
    }
}

// === impl KnownRows ===

impl KnownRows {
    /// Whether the increments only add to the counts and to the recent times of the stored rows.
    pub fn include(&self, passed: &[ObservedEdge], denied: &[ObservedEdge]) -> bool {
        let passed = passed.iter().map(|edge| Row::new(edge, false));
        passed.chain(denied.iter().map(|edge| Row::new(edge, true))).all(|row| self.has(&row))
    }

    /// The same for increments that were collected in a table.
    pub fn include_table(&self, increments: &SavedTable) -> bool {
        increments.gaps.is_empty() && increments.rows.values().all(|row| self.has(row))
    }

    fn has(&self, row: &Row) -> bool {
        let is_stored = |row: &Row| {
            let new = KnownRow::of(row);
            self.rows.get(&row.key()).is_some_and(|known| {
                new.details & !known.details == 0
                    && i64::from(new.last) <= i64::from(known.last) + MAX_LAG
            })
        };
        is_stored(row)
            || (self.full.contains(&Quota::clients_of(row))
                && row.with_world_as_client().as_ref().is_some_and(is_stored))
    }
}

impl KnownRow {
    fn of(row: &Row) -> Self {
        let last = row.edge.last.map_or(0, |time| time.0.max(0) / SECOND);
        Self { details: row.details(), last: last.try_into().unwrap_or(u32::MAX) }
    }
}

/// The namespaces whose tables have the connection, each once.
pub fn namespaces_of(edge: &ObservedEdge) -> impl Iterator<Item = &Arc<str>> {
    let (client, server) = (&edge.source.peer.namespace, &edge.destination.peer.namespace);
    client.iter().chain(server.iter().filter(move |_| server != client))
}

fn shifted(time: Option<Timestamp>, nanoseconds: i64) -> Option<Timestamp> {
    time.map(|time| Timestamp(time.0.saturating_add(nanoseconds)))
}

#[cfg(test)]
mod tests;

//! The connections that are not in the stored table of their namespace yet.
//!
//! A new row is due at once, and holds back the progress that the Lease and the node agents get. So
//! the next leader learns it again after a kill. Counts wait for the budget (`budget.rs`).

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::sync::Arc;
use std::time::{Duration, Instant};

use netenf_analysis::recorded_traffic::{GapCause, KnownRows, SavedTable};
use netenf_cluster::writer::Cause;
use netenf_learn::Timestamp;
use netenf_learn::proposal::{ObservedEdge, ObservedEndpoint};

use super::change::Progress;

/// The most namespaces; flows can name any. The plugin reports the tables of others as missing.
const MAX_NAMESPACES: usize = 10_000;

/// How often a table is read without a new row, to find out that it was changed or deleted.
const READ_INTERVAL: Duration = Duration::from_mins(10);

/// The number of failures in a row after which a table is only tried every [`LONG_PAUSE`].
const QUICK_ATTEMPTS: u32 = 6;

/// The pause after the first failure, which each further one doubles.
const FIRST_PAUSE: Duration = Duration::from_millis(200);

const LONG_PAUSE: Duration = Duration::from_mins(1);

/// The pause between the writes of a full table, to which every flow may be new.
const FULL_PAUSE: Duration = Duration::from_secs(30);

/// The connections since the last flush.
#[derive(Debug, Default)]
pub(crate) struct NewTraffic {
    pub(crate) passed: Vec<ObservedEdge>,
    pub(crate) denied: Vec<ObservedEdge>,
}

/// What waits for each namespace.
#[derive(Debug, Default)]
pub(crate) struct PendingTables {
    tables: BTreeMap<String, PendingTable>,
    /// The ends of the rows that wait. Each flush has its own copies.
    endpoints: foldhash::HashSet<Arc<ObservedEndpoint>>,
}

/// What one write adds to a table.
pub(crate) struct TableDraft {
    pub(crate) namespace: String,
    pub(crate) increments: Option<Arc<SavedTable>>,
    /// Whether they are written even if they have only counts and times.
    pub(crate) is_due: bool,
    pub(crate) known: Arc<KnownRows>,
    /// The resource version of the table with these rows.
    pub(crate) version: Option<String>,
    /// The gap that the table gets if it does not exist.
    pub(crate) if_absent: Option<GapCause>,
}

/// The table after a write.
pub(crate) struct WrittenTable {
    pub(crate) known: Arc<KnownRows>,
    /// Its resource version, unless it was changed.
    pub(crate) version: Option<String>,
    /// Whether the write has left out rows.
    pub(crate) is_full: bool,
    /// Whether it has the increments. Otherwise they are only counts, and wait.
    pub(crate) has_increments: bool,
}

#[derive(Debug, Default)]
struct PendingTable {
    increments: Option<SavedTable>,
    /// The increments that are being written.
    drafted: Option<Arc<SavedTable>>,
    /// Since when increments wait.
    counts_since: Option<Instant>,
    are_counts_due: bool,
    /// Whether the counts are written when it is read next.
    has_cut_violations: bool,
    known: Arc<KnownRows>,
    version: Option<String>,
    if_absent: Option<GapCause>,
    /// The progress before the first new row in `increments`.
    written_before: Option<Progress>,
    /// The same for the draft that is being written.
    drafted_before: Option<Progress>,
    /// When it is read without a new row; `None` for at once.
    due: Option<Instant>,
    paused_until: Option<Instant>,
    failures: u32,
    /// Whether the API server keeps refusing it, so that nothing waits for it.
    is_given_up: bool,
    /// Whether the namespace has proposals or policies.
    has_objects: bool,
}

// === impl PendingTables ===

impl PendingTables {
    pub(super) fn add(
        &mut self,
        namespace: &str,
        mut new: NewTraffic,
        progress: Progress,
        (now, instant): (Timestamp, Instant),
    ) {
        if self.tables.len() >= MAX_NAMESPACES && !self.tables.contains_key(namespace) {
            return;
        }
        for edge in new.passed.iter_mut().chain(&mut new.denied) {
            for end in [&mut edge.source, &mut edge.destination] {
                match self.endpoints.get(end) {
                    Some(shared) => *end = Arc::clone(shared),
                    None => drop(self.endpoints.insert(Arc::clone(end))),
                }
            }
        }
        let table = self.tables.entry(namespace.to_owned()).or_default();
        table.counts_since.get_or_insert(instant);
        table.increments.get_or_insert_with(|| SavedTable::new(now)).add(&new.passed, &new.denied);
        if table.written_before.is_none() && !table.known.include(&new.passed, &new.denied) {
            table.written_before = Some(progress);
        }
    }

    /// Records that a status has no room for violations, whose times only the table has then.
    pub(crate) fn mark_cut_violations(&mut self, namespace: &str) {
        if let Some(table) = self.tables.get_mut(namespace) {
            table.has_cut_violations = true;
        }
    }

    /// The table whose counts have waited longest, and since when.
    pub(super) fn oldest_counts(&self) -> Option<(Instant, &str)> {
        let writable = self.tables.iter().filter(|(_, table)| table.failures == 0);
        writable.filter_map(|(name, table)| Some((table.counts_since?, name.as_str()))).min()
    }

    pub(super) fn release_counts(&mut self, namespace: &str) {
        if let Some(table) = self.tables.get_mut(namespace) {
            (table.are_counts_due, table.due) = (true, None);
        }
    }

    /// Whether a new row or released counts are not written yet. A full table always has new rows.
    pub(super) fn is_writing(&self) -> bool {
        self.tables.values().any(|table| {
            let is_full = table.failures == 0 && table.paused_until.is_some();
            !table.is_given_up && !is_full && (table.holds_back() || table.are_counts_due)
        })
    }

    /// The namespaces in which rows wait.
    pub(crate) fn waiting_namespaces(&self) -> Vec<String> {
        let waiting = self.tables.iter().filter(|(_, table)| table.counts_since.is_some());
        waiting.map(|(namespace, _)| namespace.clone()).collect()
    }

    /// The rows that wait in a namespace, the earlier ones first.
    pub(crate) fn waiting_rows(&self, namespace: &str) -> Vec<SavedTable> {
        let Some(table) = self.tables.get(namespace) else { return Vec::new() };
        table.drafted.as_deref().into_iter().chain(&table.increments).cloned().collect()
    }

    /// Records that an earlier leader learned in the namespace, which should thus have a table.
    pub(crate) fn expect_table(&mut self, namespace: String) {
        let table = self.tables.entry(namespace).or_default();
        (table.if_absent, table.has_objects) = (Some(GapCause::Missing), true);
    }

    /// Follows the `namespaces` with proposals or policies, whose tables are checked even without
    /// traffic. Others are forgotten once nothing waits.
    pub(crate) fn set_namespaces(&mut self, namespaces: &BTreeSet<String>, now: Instant) {
        self.tables.retain(|namespace, table| {
            let had_objects = mem::replace(&mut table.has_objects, namespaces.contains(namespace));
            if had_objects && !table.has_objects {
                // The namespace may be deleted, and a new one with its name has lost nothing.
                (table.if_absent, table.known, table.version) = Default::default();
            }
            table.has_objects || table.counts_since.is_some() || table.due > Some(now)
        });
    }

    /// The namespaces to write, those with new rows first. At the end (`None`) no count waits.
    pub(crate) fn due(&self, now: Option<Instant>) -> Vec<String> {
        let is_due = |table: &PendingTable| match now {
            Some(_) => table.paused_until <= now && (table.holds_back() || table.due <= now),
            None => table.increments.is_some() && !table.is_given_up,
        };
        let mut due: Vec<_> = self.tables.iter().filter(|(_, table)| is_due(table)).collect();
        due.sort_by_key(|(_, table)| {
            (!table.holds_back(), now.map_or(table.counts_since, |_| table.due))
        });
        due.into_iter().map(|(namespace, _)| namespace.clone()).collect()
    }

    /// Lets the next drafts write all counts, since no flush follows.
    pub(crate) fn release_all(&mut self) {
        self.tables.values_mut().for_each(|table| table.are_counts_due = true);
    }

    /// Takes what waits. [`Self::finish`] or [`Self::put_back`] must follow.
    pub(crate) fn draft(&mut self, namespace: String) -> TableDraft {
        let table = self.tables.entry(namespace.clone()).or_default();
        table.drafted_before = table.written_before.take();
        table.drafted = table.increments.take().map(Arc::new);
        TableDraft {
            namespace,
            increments: table.drafted.clone(),
            is_due: table.are_counts_due || table.has_cut_violations,
            known: Arc::clone(&table.known),
            version: table.version.take(),
            if_absent: table.if_absent.clone(),
        }
    }

    pub(crate) fn finish(&mut self, draft: TableDraft, written: WrittenTable, now: Instant) {
        let Some(table) = self.tables.get_mut(&draft.namespace) else { return };
        if written.has_increments {
            (table.drafted, table.counts_since) = (None, table.increments.as_ref().map(|_| now));
            (table.are_counts_due, table.has_cut_violations) = (false, false);
        } else {
            drop(draft);
            table.restore_drafted();
        }
        (table.known, table.if_absent) = (written.known, Some(GapCause::Deleted));
        table.version = written.version;
        (table.drafted_before, table.failures, table.is_given_up) = (None, 0, false);
        table.due = (!table.are_counts_due).then_some(now + READ_INTERVAL);
        table.paused_until = written.is_full.then(|| now + FULL_PAUSE);
        self.endpoints.retain(|endpoint| Arc::strong_count(endpoint) > 1);
    }

    /// Keeps a draft whose write failed. Returns whether it is the first table that is given up.
    pub(crate) fn put_back(&mut self, draft: TableDraft, cause: &Cause, now: Instant) -> bool {
        let is_first = self.count_given_up() == 0;
        let Some(table) = self.tables.get_mut(&draft.namespace) else { return false };
        let is_namespace_gone = matches!(cause, Cause::NamespaceTerminating)
            || matches!(cause, Cause::NotFound(message) if message.starts_with("namespaces "));
        if is_namespace_gone {
            (table.drafted_before, table.if_absent, table.known) = (None, None, Arc::default());
            (table.drafted, table.counts_since) = (None, table.increments.as_ref().map(|_| now));
            (table.due, table.are_counts_due) = (Some(now + READ_INTERVAL), false);
            return false;
        }
        drop(draft);
        table.restore_drafted();
        table.written_before = table.drafted_before.take().or(table.written_before);
        table.failures = table.failures.saturating_add(1);
        let backoff = FIRST_PAUSE * 2_u32.pow(table.failures.min(QUICK_ATTEMPTS) - 1);
        let pause = match cause {
            // Nothing else is written either, so the progress keeps waiting.
            Cause::Unreachable(_) | Cause::NotLeading => backoff,
            Cause::TooManyRequests { after } => backoff.max(*after),
            _ if table.failures < QUICK_ATTEMPTS => backoff,
            _ => {
                table.is_given_up = true;
                LONG_PAUSE
            }
        };
        (table.due, table.paused_until) = (None, Some(now + pause));
        is_first && table.is_given_up
    }

    /// Whether new rows of the namespace are about to be written.
    pub(crate) fn has_new_rows(&self, namespace: &str) -> bool {
        self.tables.get(namespace).is_some_and(PendingTable::holds_back)
    }

    /// Whether the API server keeps refusing the table of the namespace.
    pub(crate) fn is_given_up(&self, namespace: &str) -> bool {
        self.tables.get(namespace).is_some_and(|table| table.is_given_up)
    }

    /// The number of tables that the API server keeps refusing.
    pub(crate) fn count_given_up(&self) -> usize {
        self.tables.values().filter(|table| table.is_given_up).count()
    }

    /// The number of tables for whose new rows the progress waits.
    pub(crate) fn count_waiting(&self) -> usize {
        self.written_before().count()
    }

    pub(super) fn written_before(&self) -> impl Iterator<Item = Progress> {
        self.tables.values().filter_map(PendingTable::progress)
    }
}

// === impl PendingTable ===

impl PendingTable {
    /// Lets the increments of the draft wait again.
    fn restore_drafted(&mut self) {
        let Some(mut earlier) = self.drafted.take().map(Arc::unwrap_or_clone) else { return };
        if let Some(later) = &self.increments {
            earlier.append(later, &KnownRows::default());
        }
        self.increments = Some(earlier);
    }

    fn progress(&self) -> Option<Progress> {
        self.drafted_before.or(self.written_before).filter(|_| !self.is_given_up)
    }

    fn holds_back(&self) -> bool {
        self.progress().is_some()
    }
}

//! The connections that are not in the stored table of their namespace yet.
//!
//! A new row is due at once, and holds back the progress that the Lease and the node agents get. So
//! the next leader learns it again after a kill. Counts wait for [`COUNTS_INTERVAL`].

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::sync::Arc;
use std::time::{Duration, Instant};

use netenf_analysis::recorded_traffic::{GapCause, KnownRows, SavedTable};
use netenf_cluster::writer::Cause;
use netenf_learn::Timestamp;
use netenf_learn::proposal::ObservedEdge;

use super::COUNTS_INTERVAL;
use super::change::Progress;

/// The most namespaces; flows can name any. The plugin reports the tables of others as missing.
const MAX_NAMESPACES: usize = 10_000;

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
pub(crate) struct PendingTables(BTreeMap<String, PendingTable>);

/// What one write adds to a table.
pub(crate) struct TableDraft {
    pub(crate) namespace: String,
    pub(crate) increments: Option<SavedTable>,
    pub(crate) known: Arc<KnownRows>,
    /// The gap that the table gets if it does not exist.
    pub(crate) if_absent: Option<GapCause>,
}

/// The table after a write.
pub(crate) struct WrittenTable {
    pub(crate) known: KnownRows,
    /// Whether the write has left out rows.
    pub(crate) is_full: bool,
}

#[derive(Debug, Default)]
struct PendingTable {
    increments: Option<SavedTable>,
    known: Arc<KnownRows>,
    if_absent: Option<GapCause>,
    /// The progress before the first new row in `increments`.
    written_before: Option<Progress>,
    /// The same for the draft that is being written.
    drafted_before: Option<Progress>,
    /// When it is written without a new row; `None` for at once.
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
        new: &NewTraffic,
        progress: Progress,
        now: Timestamp,
    ) {
        if self.0.len() >= MAX_NAMESPACES && !self.0.contains_key(namespace) {
            return;
        }
        let table = self.0.entry(namespace.to_owned()).or_default();
        table.increments.get_or_insert_with(|| SavedTable::new(now)).add(&new.passed, &new.denied);
        if table.written_before.is_none() && !table.known.include(&new.passed, &new.denied) {
            table.written_before = Some(progress);
        }
    }

    /// Records that an earlier leader learned in the namespace, which should thus have a table.
    pub(crate) fn expect_table(&mut self, namespace: String) {
        let table = self.0.entry(namespace).or_default();
        (table.if_absent, table.has_objects) = (Some(GapCause::Missing), true);
    }

    /// Follows the `namespaces` with proposals or policies, whose tables are checked even without
    /// traffic. Others are forgotten once nothing waits.
    pub(crate) fn set_namespaces(&mut self, namespaces: &BTreeSet<String>, now: Instant) {
        self.0.retain(|namespace, table| {
            let had_objects = mem::replace(&mut table.has_objects, namespaces.contains(namespace));
            if had_objects && !table.has_objects {
                // The namespace may be deleted, and a new one with its name has lost nothing.
                (table.if_absent, table.known) = (None, Arc::default());
            }
            table.has_objects || table.increments.is_some() || table.due > Some(now)
        });
    }

    /// The namespaces to write, those with new rows first. At the end (`None`) no count waits.
    pub(crate) fn due(&self, now: Option<Instant>) -> Vec<String> {
        let is_due = |table: &PendingTable| match now {
            Some(_) => table.paused_until <= now && (table.holds_back() || table.due <= now),
            None => table.increments.is_some() && !table.is_given_up,
        };
        let mut due: Vec<_> = self.0.iter().filter(|(_, table)| is_due(table)).collect();
        due.sort_by_key(|(_, table)| (!table.holds_back(), table.due));
        due.into_iter().map(|(namespace, _)| namespace.clone()).collect()
    }

    /// Takes what waits. [`Self::finish`] or [`Self::put_back`] must follow.
    pub(crate) fn draft(&mut self, namespace: String) -> TableDraft {
        let table = self.0.entry(namespace.clone()).or_default();
        table.drafted_before = table.written_before.take();
        let (known, if_absent) = (Arc::clone(&table.known), table.if_absent.clone());
        TableDraft { namespace, increments: table.increments.take(), known, if_absent }
    }

    pub(crate) fn finish(&mut self, namespace: &str, written: WrittenTable, now: Instant) {
        let Some(table) = self.0.get_mut(namespace) else { return };
        (table.known, table.if_absent) = (written.known.into(), Some(GapCause::Deleted));
        (table.drafted_before, table.failures, table.is_given_up) = (None, 0, false);
        table.due = Some(now + COUNTS_INTERVAL);
        table.paused_until = written.is_full.then(|| now + FULL_PAUSE);
    }

    /// Keeps a draft whose write failed. Returns whether it is the first table that is given up.
    pub(crate) fn put_back(&mut self, draft: TableDraft, cause: &Cause, now: Instant) -> bool {
        let is_first = self.count_given_up() == 0;
        let Some(table) = self.0.get_mut(&draft.namespace) else { return false };
        let is_namespace_gone = matches!(cause, Cause::NamespaceTerminating)
            || matches!(cause, Cause::NotFound(message) if message.starts_with("namespaces "));
        if is_namespace_gone {
            (table.drafted_before, table.if_absent, table.known) = (None, None, Arc::default());
            table.due = Some(now + COUNTS_INTERVAL);
            return false;
        }
        if let Some(mut earlier) = draft.increments {
            if let Some(later) = &table.increments {
                earlier.append(later, &KnownRows::default());
            }
            table.increments = Some(earlier);
        }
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
        self.0.get(namespace).is_some_and(PendingTable::holds_back)
    }

    /// Whether the API server keeps refusing the table of the namespace.
    pub(crate) fn is_given_up(&self, namespace: &str) -> bool {
        self.0.get(namespace).is_some_and(|table| table.is_given_up)
    }

    /// The number of tables that the API server keeps refusing.
    pub(crate) fn count_given_up(&self) -> usize {
        self.0.values().filter(|table| table.is_given_up).count()
    }

    /// The number of tables for whose new rows the progress waits.
    pub(crate) fn count_waiting(&self) -> usize {
        self.written_before().count()
    }

    pub(super) fn written_before(&self) -> impl Iterator<Item = Progress> {
        self.0.values().filter_map(PendingTable::progress)
    }
}

// === impl PendingTable ===

impl PendingTable {
    fn progress(&self) -> Option<Progress> {
        self.drafted_before.or(self.written_before).filter(|_| !self.is_given_up)
    }

    fn holds_back(&self) -> bool {
        self.progress().is_some()
    }
}

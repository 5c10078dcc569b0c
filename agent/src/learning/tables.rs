//! Adds the connections of each namespace to its `ConnectionTable`.
//!
//! The agent does not keep the tables in memory. It reads one, adds what waits
//! (`pending_changes/tables.rs`), and writes it if nobody has changed it meanwhile.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use netenf_analysis::recorded_traffic::{
    DecodeError, GapCause, KnownRows, SavedTable, TableGap, namespaces_of,
};
use netenf_api::connection_table::NAME;
use netenf_api::{Backend, ConnectionTable, ConnectionTableSpec};
use netenf_cluster::writer::{Cause, Writer};
use netenf_learn::proposal::ObservedEdge;
use tokio::sync::watch;
use tokio::task::{JoinSet, block_in_place};
use tokio::time::timeout;

use super::Learning;
use crate::clock::now;
use crate::pending_changes::{NewTraffic, TableDraft, WrittenTable};

/// Number of tables that are written at the same time. Each takes several MB until it is encoded.
const WRITERS: usize = 2;

/// How often counts and failed writes are looked at. New rows do not wait for that.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Writes tables until it is finished or dropped.
pub(super) struct TableWriter {
    /// Reports each flush, and closes after the last one.
    flushes: watch::Sender<()>,
    task: JoinSet<()>,
}

/// Adds new traffic to the pending tables of both of its ends.
pub(super) fn collect(learning: &Learning, new: &NewTraffic, flushed_at: Instant) {
    if learning.table_writer.is_none() {
        return;
    }
    let mut by_namespace = BTreeMap::<Arc<str>, NewTraffic>::new();
    let mut add = |edges: &[ObservedEdge], list: fn(&mut NewTraffic) -> &mut Vec<ObservedEdge>| {
        for edge in edges {
            for namespace in namespaces_of(edge) {
                list(by_namespace.entry(Arc::clone(namespace)).or_default()).push(edge.clone());
            }
        }
    };
    add(&new.passed, |own| &mut own.passed);
    add(&new.denied, |own| &mut own.denied);
    for (namespace, own) in by_namespace {
        if learning.config.scope.covers_namespace(&namespace) {
            learning.cache.lock().pending.add_traffic(&namespace, own, (now(), flushed_at));
        }
    }
    learning.metrics.set_tables(&learning.cache.lock().pending.tables);
}

// === impl TableWriter ===

impl TableWriter {
    /// Starts with a term, before anything is learned.
    pub(super) fn start(learning: &Arc<Learning>) -> Self {
        let ((flushes, receiver), mut task) = (watch::channel(()), JoinSet::new());
        if let Some(writer) = learning.table_writer.clone() {
            let mut cache = learning.cache.lock();
            for namespace in cache.learned_namespaces() {
                if learning.config.scope.covers_namespace(&namespace) {
                    cache.pending.tables.expect_table(namespace);
                }
            }
            task.spawn(run(Arc::clone(learning), writer, receiver));
        }
        Self { flushes, task }
    }

    /// Writes the new rows of a flush.
    pub(super) fn wake(&self) {
        self.flushes.send_replace(());
    }

    /// Writes everything that waits, including counts.
    pub(super) async fn finish(self) {
        drop(self.flushes);
        self.task.join_all().await;
    }
}

async fn run(learning: Arc<Learning>, writer: Writer, mut flushes: watch::Receiver<()>) {
    while flushes.has_changed().is_ok() {
        let due = {
            let (mut cache, time) = (learning.cache.lock(), Instant::now());
            let namespaces = cache.namespaces();
            cache.pending.tables.set_namespaces(&namespaces, time);
            cache.pending.tables.due(Some(time))
        };
        if due.is_empty() {
            drop(timeout(CHECK_INTERVAL, flushes.changed()).await);
        } else {
            // Only a few, so that a new row does not wait for the counts of all namespaces.
            write_all(&learning, &writer, &due[..due.len().min(4 * WRITERS)]).await;
        }
    }
    learning.cache.lock().pending.tables.release_all();
    let rest = learning.cache.lock().pending.tables.due(None);
    write_all(&learning, &writer, &rest).await;
}

async fn write_all(learning: &Arc<Learning>, writer: &Writer, namespaces: &[String]) {
    for part in namespaces.chunks(WRITERS) {
        let start = |name: &String| write(Arc::clone(learning), writer.clone(), name.clone());
        part.iter().map(start).collect::<JoinSet<()>>().join_all().await;
    }
}

async fn write(learning: Arc<Learning>, writer: Writer, namespace: String) {
    let draft = learning.cache.lock().pending.tables.draft(namespace.clone());
    let result = try_write(&learning, &writer, &draft).await;
    let mut cache = learning.cache.lock();
    let tables = &mut cache.pending.tables;
    match result {
        Ok(written) => tables.finish(draft, written, Instant::now()),
        Err(error) => {
            tracing::debug!(namespace, %error, "a connection table was not written");
            if tables.put_back(draft, &error, Instant::now()) {
                tracing::warn!(
                    namespace,
                    %error,
                    "cannot write connection tables, so a preflight may miss calls; upgrade the CRDs and the agent's ClusterRole"
                );
            }
        }
    }
    learning.metrics.set_tables(tables);
}

async fn try_write(
    learning: &Learning,
    writer: &Writer,
    draft: &TableDraft,
) -> Result<WrittenTable, Cause> {
    let stored: Option<ConnectionTable> = writer.read(&draft.namespace, NAME).await?;
    let (spec, written) = block_in_place(|| merge(stored.as_ref(), draft, learning.backend));
    let Some(spec) = spec else { return Ok(written) };
    if !learning.leadership.is_held() {
        return Err(Cause::NotLeading);
    }
    let result = match stored {
        Some(stored) if stored.spec == spec => return Ok(written),
        Some(stored) => writer.replace(&ConnectionTable { spec, ..stored }).await,
        None => {
            let mut object = ConnectionTable::new(NAME, spec);
            object.metadata.namespace = Some(draft.namespace.clone());
            writer.create(&object).await
        }
    };
    result.map(|_| written).map_err(|error| error.cause)
}

/// The stored table with the draft; `None` if only counts would change, and these are not due. A
/// table that is lost starts again, with a gap until now. One of a later release stays as it is, and
/// the draft is dropped.
fn merge(
    stored: Option<&ConnectionTable>,
    draft: &TableDraft,
    backend: Backend,
) -> (Option<ConnectionTableSpec>, WrittenTable) {
    let version = stored.and_then(|stored| stored.metadata.resource_version.clone());
    let unchanged = |known: Arc<KnownRows>| {
        let increments = draft.increments.as_ref();
        let can_wait = increments.is_none_or(|rows| !draft.is_due && known.include_table(rows));
        let has_increments = increments.is_none();
        can_wait.then(|| WrittenTable {
            known,
            version: version.clone(),
            is_full: false,
            has_increments,
        })
    };
    if version.is_some()
        && version == draft.version
        && let Some(written) = unchanged(Arc::clone(&draft.known))
    {
        return (None, written);
    }
    let (mut table, cause) = match stored.map(|stored| SavedTable::decode(&stored.spec)) {
        Some(Ok(mut table)) => {
            let is_cleared = table.set_backend(backend, now());
            if !is_cleared && let Some(written) = unchanged(table.known_rows().into()) {
                return (None, written);
            }
            (table, None)
        }
        Some(Err(error @ DecodeError::Version(_))) => {
            if version != draft.version {
                tracing::warn!(
                    namespace = draft.namespace,
                    %error,
                    "leaving a connection table as it is; upgrade the agent, or delete the table"
                );
            }
            let known = Arc::default();
            return (None, WrittenTable { known, version, is_full: false, has_increments: true });
        }
        Some(Err(DecodeError::Damaged)) => (SavedTable::new(now()), Some(GapCause::Damaged)),
        None => (SavedTable::new(now()), draft.if_absent.clone()),
    };
    table.set_backend(backend, now());
    if let Some(cause) = cause {
        tracing::info!(
            namespace = draft.namespace,
            ?cause,
            "starting a connection table with a gap"
        );
        table.add_gap(TableGap::new(cause, Some(now())));
    }
    let gaps = table.gaps().to_vec();
    if let Some(increments) = &draft.increments {
        table.append(increments, &draft.known);
    }
    let spec = table.encode();
    let (known, is_full) = (table.known_rows().into(), table.gaps() != gaps);
    (Some(spec), WrittenTable { known, version: None, is_full, has_increments: true })
}

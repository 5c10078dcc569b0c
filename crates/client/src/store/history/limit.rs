//! Limits the number of revisions in the whole cluster.
//!
//! The API server counts them, so a command below the limit lists nothing. Above it, only metadata
//! is listed, and the histories without hashes that are about to be shortened. A user who may
//! not delete revisions everywhere keeps each namespace that they change within its share of the
//! limit.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::core::ObjectMeta;
use netenf_api::GROUP;
use netenf_api::metadata::{BY_REVIEWER_LABEL, HISTORY_LABEL};
use netenf_store::Applied;

use super::{RESOURCE, SPEC_LABEL, delete, hash, migrate, warning};
use crate::connection::Connection;
use crate::error::ClientError;
use crate::list::Collection;
use crate::resource::{self, KINDS};

/// The number of revisions in a cluster: five for each of 4,000 policies.
const DEFAULT_LIMIT: usize = 20_000;

/// The environment variable that sets another limit.
const LIMIT_VARIABLE: &str = "NETENF_MAX_REVISIONS";

/// How many namespaces share the limit, for a user who cannot count the policies of the cluster.
const ASSUMED_NAMESPACES: usize = 200;

/// How many more revisions a command deletes than it has recorded, at most. This bounds its time.
const MAX_EXTRA_DELETIONS: usize = 200;

/// A namespace, and the hash of a name in it.
type HistoryKey = (String, String);

/// What the metadata says about a revision.
#[derive(Debug)]
struct Entry {
    history: HistoryKey,
    name: String,
    number: u64,
    created_at: Option<Time>,
    /// The hash of its object's spec, if it has that label.
    spec: Option<String>,
    is_by_reviewer: bool,
}

/// Deletes old revisions if there are too many. A failure is only a warning.
pub(in crate::store) fn enforce(connection: &Connection, applied: &mut Applied) {
    let namespaces: BTreeSet<&str> =
        applied.revisions.iter().map(|(key, _)| key.namespace.as_str()).collect();
    if namespaces.is_empty() {
        return;
    }
    let budget = applied.revisions.len() + MAX_EXTRA_DELETIONS;
    let result =
        configured_limit().and_then(|limit| trim_allowed(connection, &namespaces, limit, budget));
    if let Err(error) = result {
        let (location, next_step) = ("old revisions are kept".to_owned(), error.next_step());
        applied.diagnostics.push(warning(location, error.to_string(), next_step.to_string()));
    }
}

fn configured_limit() -> Result<usize, ClientError> {
    let Some(text) = std::env::var_os(LIMIT_VARIABLE).filter(|text| !text.is_empty()) else {
        return Ok(DEFAULT_LIMIT);
    };
    text.to_str().and_then(|text| text.parse().ok()).ok_or_else(|| {
        let next_step = format!("set it to a number such as {DEFAULT_LIMIT}, or unset it");
        ClientError::config(format!("{LIMIT_VARIABLE} is not a number"), next_step)
    })
}

/// Trims the cluster, or else those of `namespaces` in which the user may delete revisions.
fn trim_allowed(
    connection: &Connection,
    namespaces: &BTreeSet<&str>,
    limit: usize,
    mut budget: usize,
) -> Result<(), ClientError> {
    let may_delete =
        |namespace| connection.can("delete", &format!("{RESOURCE}.{GROUP}"), namespace);
    if may_delete(None)? {
        return trim(connection, None, limit, &mut budget);
    }
    let in_cluster = match count_objects(connection, None) {
        Err(error) if error.code() == Some(403) => None,
        other => other?,
    };
    for &namespace in namespaces {
        if !may_delete(Some(namespace))? {
            continue;
        }
        let share = count_objects(connection, Some(namespace))?
            .zip(in_cluster)
            .and_then(|(own, all)| limit.saturating_mul(own).checked_div(all))
            .unwrap_or(limit / ASSUMED_NAMESPACES);
        trim(connection, Some(namespace), share, &mut budget)?;
    }
    Ok(())
}

/// Deletes up to `budget` revisions of a namespace or of the cluster, if it has more than `limit`.
fn trim(
    connection: &Connection,
    namespace: Option<&str>,
    limit: usize,
    budget: &mut usize,
) -> Result<(), ClientError> {
    let revisions = Collection::ours(RESOURCE, namespace);
    if *budget == 0 || revisions.count(connection)?.is_some_and(|count| count <= limit) {
        return Ok(());
    }
    // The revisions are listed first, so that those of an object that is created in between are
    // not taken for those of a deleted one.
    let mut entries: Vec<Entry> =
        revisions.metadata(connection)?.into_iter().map(Entry::new).collect();
    if entries.len() <= limit {
        return Ok(());
    }
    let mut existing = BTreeSet::new();
    for kind in KINDS {
        for object in resource::collection(kind, namespace).metadata(connection)? {
            let name = hash(&object.name.unwrap_or_default());
            existing.insert((object.namespace.unwrap_or_default(), name));
        }
    }
    // One percent of room saves the next commands from listing again.
    let count = (entries.len() - limit + limit / 100).min(*budget);
    let first = deletion_order(&entries, &existing).into_iter().take(count);
    let shortened: BTreeSet<_> = first.map(|entry| entry.history.clone()).collect();
    entries.retain(|entry| shortened.contains(&entry.history));
    for history in shortened.intersection(&existing) {
        read_missing_specs(connection, history, &mut entries)?;
    }
    for entry in deletion_order(&entries, &existing).into_iter().take(count) {
        delete(connection, &entry.history.0, &entry.name)?;
        *budget -= 1;
    }
    Ok(())
}

/// Reads the specs that the metadata of a history lacks, since they show what a rollback needs.
fn read_missing_specs(
    connection: &Connection,
    history: &HistoryKey,
    entries: &mut [Entry],
) -> Result<(), ClientError> {
    let is_missing = |entry: &Entry| entry.history == *history && entry.spec.is_none();
    if !entries.iter().any(is_missing) {
        return Ok(());
    }
    let mut hashes = migrate::spec_hashes(connection, (&history.0, &history.1))?;
    for entry in entries.iter_mut().filter(|entry| is_missing(entry)) {
        entry.spec = hashes.remove(&entry.name);
    }
    Ok(())
}

/// The number of proposals and policies, if the API server reports it.
fn count_objects(
    connection: &Connection,
    namespace: Option<&str>,
) -> Result<Option<usize>, ClientError> {
    KINDS.into_iter().map(|kind| resource::collection(kind, namespace).count(connection)).sum()
}

/// The revisions that may be deleted: first those of deleted objects, then those with the most
/// newer ones, and of equals the oldest. What a plain rollback needs is never among them.
fn deletion_order<'a>(entries: &'a [Entry], existing: &BTreeSet<HistoryKey>) -> Vec<&'a Entry> {
    let mut histories: BTreeMap<&HistoryKey, Vec<&Entry>> = BTreeMap::new();
    for entry in entries {
        histories.entry(&entry.history).or_default().push(entry);
    }
    let mut ranked = Vec::new();
    for (key, mut history) in histories {
        if !existing.contains(key) {
            ranked.extend(history.into_iter().map(|entry| (usize::MAX, entry)));
            continue;
        }
        history.sort_by_key(|entry| Reverse(entry.number));
        // In protect mode, a rollback ignores the revisions of reviewers.
        let mut of_promoters = history.clone();
        of_promoters.retain(|entry| !entry.is_by_reviewer);
        let needed = [needed_by_rollback(&history), needed_by_rollback(&of_promoters)].concat();
        for entry in history.iter().filter(|entry| !needed.contains(&entry.name.as_str())) {
            let rivals = if entry.is_by_reviewer { &history } else { &of_promoters };
            ranked.push((rivals.partition_point(|other| other.number > entry.number), entry));
        }
    }
    ranked.sort_by_key(|&(newer, entry)| (Reverse(newer), &entry.created_at, entry.number));
    ranked.into_iter().map(|(_, entry)| entry).collect()
}

/// The names of the last revision, and of the last one with another spec.
fn needed_by_rollback<'a>(newest_first: &[&'a Entry]) -> Vec<&'a str> {
    let Some((last, earlier)) = newest_first.split_first() else { return Vec::new() };
    let previous = earlier.iter().find(|entry| entry.spec.is_none() || entry.spec != last.spec);
    [last].into_iter().chain(previous).map(|entry| entry.name.as_str()).collect()
}

// === impl Entry ===

impl Entry {
    fn new(metadata: ObjectMeta) -> Self {
        let mut labels = metadata.labels.unwrap_or_default();
        let name = metadata.name.unwrap_or_default();
        let numbered = metadata.generate_name.as_deref().unwrap_or(&name).trim_end_matches('-');
        let number = numbered.rsplit_once('-').and_then(|(_, number)| number.parse().ok());
        Self {
            history: (
                metadata.namespace.unwrap_or_default(),
                labels.remove(HISTORY_LABEL).unwrap_or_default(),
            ),
            number: number.unwrap_or_default(),
            name,
            created_at: metadata.creation_timestamp,
            spec: labels.remove(SPEC_LABEL),
            is_by_reviewer: labels.get(BY_REVIEWER_LABEL).is_some_and(|value| value == "true"),
        }
    }
}

#[cfg(test)]
mod tests;

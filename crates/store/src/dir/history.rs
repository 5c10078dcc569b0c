//! The history: one file per revision, numbered per name of an object.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use netenf_proposals::lifecycle::{NewRevision, Resource, ResourceKey, Revision, Verb};

use super::name::shown;
use super::write::Plan;
use super::{DirStore, STATE, migrate, name, read, write_target};
use crate::diagnostic::{Diagnostic, Severity};
use crate::error::StoreError;
use crate::store::History;

/// The files are YAML. With that ending, Argo CD and Flux would take them for manifests.
const ENDING: &str = ".revision";

/// Maximum number of revisions per name. The oldest ones are removed.
pub(super) const MAX_REVISIONS: usize = 100;

/// The revision for a proposal that an interrupted promotion left behind.
pub(super) fn leftover(object: Resource) -> NewRevision {
    let now = jiff::Timestamp::try_from(SystemTime::now()).unwrap_or_default();
    NewRevision {
        time: k8s_openapi::apimachinery::pkg::apis::meta::v1::Time(now),
        verb: Verb::Promote,
        author: None,
        summary: "removed after an interrupted promotion".to_owned(),
        object,
    }
}

/// Reads the history of a name.
pub(super) fn read(store: &DirStore, namespace: &str, name: &str) -> Result<History, StoreError> {
    let mut history = History::default();
    for (number, path) in numbered(store, namespace, name)? {
        match revision(store, &path) {
            Ok(Some(revision)) => history.revisions.push(Revision { number, ..revision }),
            Ok(None) => {}
            Err(cause) => history.diagnostics.push(Diagnostic {
                severity: Severity::Warning,
                location: shown(&path),
                line: None,
                cause,
                next_step: "restore the file from Git, or delete it".to_owned(),
                object: None,
            }),
        }
    }
    Ok(history)
}

/// The namespaces that have a history.
pub(super) fn namespaces(store: &DirStore) -> Result<Vec<String>, StoreError> {
    Ok(names(store, "")?.into_keys().collect())
}

/// The last revision of each name in `namespace` that `is_missing`.
pub(super) fn last_revisions(
    store: &DirStore,
    namespace: &str,
    is_missing: impl Fn(&str) -> bool,
) -> Result<Vec<Revision>, StoreError> {
    let mut last = Vec::new();
    for name in names(store, namespace)?.into_keys().filter(|name| is_missing(name)) {
        if let Some((_, path)) = numbered(store, namespace, &name)?.last() {
            last.extend(revision(store, path).ok().flatten());
        }
    }
    Ok(last)
}

/// Numbers the new revisions of a batch.
pub(super) struct Numbering<'a> {
    store: &'a DirStore,
    /// The next number by namespace and name. `None` if the name has a history that was not read.
    next: BTreeMap<String, BTreeMap<String, Option<u64>>>,
}

// === impl Numbering ===

impl<'a> Numbering<'a> {
    pub(super) fn new(store: &'a DirStore) -> Self {
        Self { store, next: BTreeMap::new() }
    }

    /// Numbers `record` and adds it to the result of `plan`. Returns it with its file: the path for
    /// messages, and the path to write.
    pub(super) fn add(
        &mut self,
        record: NewRevision,
        plan: &mut Plan,
    ) -> Result<(Revision, (PathBuf, PathBuf)), StoreError> {
        let key = record.object.key();
        name::check(&key)?;
        let names = match self.next.entry(key.namespace.clone()) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => new.insert(names(self.store, &key.namespace)?),
        };
        let number = match names.get(&key.name) {
            None => 1,
            Some(Some(number)) => *number,
            Some(None) => first_free(self.store, &key, plan)?,
        };
        names.insert(key.name.clone(), Some(number + 1));
        let file = folder(&key.namespace).join(&key.name).join(format!("{number}{ENDING}"));
        plan.applied.revisions.push((key, number));
        // The folders above were checked, and no file has a free number.
        let files = (self.store.root.join(&file), self.store.real.join(&file));
        Ok((record.numbered(number), files))
    }
}

/// The names in `namespace` that have a history.
fn names(store: &DirStore, namespace: &str) -> Result<BTreeMap<String, Option<u64>>, StoreError> {
    let folder = store.root.join(folder(namespace));
    write_target::check_state_folder(&store.root, &folder)?;
    Ok(read::names(&folder)?.into_iter().map(|name| (name, None)).collect())
}

/// The next free number of a name. Marks the revisions over the maximum as obsolete.
fn first_free(store: &DirStore, key: &ResourceKey, plan: &mut Plan) -> Result<u64, StoreError> {
    let revisions = numbered(store, &key.namespace, &key.name)?;
    let number = revisions.last().map_or(1, |(number, _)| number + 1);
    let excess = (revisions.len() + 1).saturating_sub(MAX_REVISIONS);
    plan.obsolete.extend(revisions.into_iter().take(excess).map(|(_, path)| path));
    Ok(number)
}

/// The folder of the histories in `namespace`, relative to that of the store.
fn folder(namespace: &str) -> PathBuf {
    Path::new(STATE).join("history").join(namespace)
}

/// The files of the revisions of a name, sorted by number.
fn numbered(
    store: &DirStore,
    namespace: &str,
    name: &str,
) -> Result<Vec<(u64, PathBuf)>, StoreError> {
    let folder = store.root.join(folder(namespace)).join(name);
    write_target::check_state_folder(&store.root, &folder)?;
    let mut numbered = Vec::new();
    for name in read::names(&folder)? {
        let number = name.strip_suffix(ENDING).or_else(|| migrate::revision_number(&name));
        // `u32`, so that the number after the largest one always fits into `u64`.
        if let Some(Ok(number)) = number.map(str::parse::<u32>) {
            numbered.push((u64::from(number), folder.join(name)));
        }
    }
    numbered.sort_unstable();
    Ok(numbered)
}

fn revision(store: &DirStore, path: &Path) -> Result<Option<Revision>, String> {
    write_target::check_state(&store.root, path).map_err(|_| "is not a regular file".to_owned())?;
    let text = read::text(path).map_err(|diagnostic| diagnostic.cause)?;
    let Some(text) = text else { return Err("is not a revision".to_owned()) };
    let options = serde_saphyr::options! { with_snippet: false, emit_comments: false };
    serde_saphyr::from_str_with_options(&text, options).map(Some).map_err(|error| error.to_string())
}

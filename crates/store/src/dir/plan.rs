//! Plans the changes of files for a batch, before anything is written.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::path::PathBuf;

use netenf_proposals::lifecycle::{NewRevision, Resource, ResourceKey, ResourceKind};

use super::collect::{Collection, Position, collect};
use super::edit::Edit;
use super::history::Numbering;
use super::name::{self, shown};
use super::source::{Extent, Source};
use super::write::{Draft, FileWrite, NewContent, ObjectFile, Plan};
use super::write_target::{self, NewObjectFiles};
use super::{DirStore, history, read};
use crate::error::StoreError;
use crate::store::{Batch, Change, StateChange, Version};

/// Plans the changes of the files of `store` for `batch`.
pub(super) fn plan(store: &DirStore, batch: &Batch) -> Result<Plan, StoreError> {
    plan_with(store, collect(store, Extent::All)?, Numbering::new(store), batch)
}

/// Plans the changes for the last part of a batch. The content of the folder and the numbers of the
/// revisions are those of the parts before.
pub(super) fn plan_with(
    store: &DirStore,
    collection: Collection,
    mut numbering: Numbering<'_>,
    batch: &Batch,
) -> Result<Plan, StoreError> {
    check_once(batch)?;
    let mut planner = Planner { store, collection, edits: BTreeMap::new(), creations: Vec::new() };
    for change in &batch.changes {
        planner.add(change)?;
    }
    let finished = planner.finish_leftovers(batch);
    let mut plan = planner.into_plan(batch)?;
    let records = batch.records.iter().cloned().chain(finished.iter().cloned());
    for record in records {
        add_revision(&mut numbering, record, &mut plan)?;
    }
    for change in &batch.states {
        plan.blobs.extend(blob(store, change)?);
    }
    plan.applied.finished = finished.iter().map(|record| record.object.key()).collect();
    Ok(plan)
}

/// Adds the file of a new revision to `plan`.
pub(super) fn add_revision(
    numbering: &mut Numbering<'_>,
    record: NewRevision,
    plan: &mut Plan,
) -> Result<(), StoreError> {
    let (revision, (path, target)) = numbering.add(record, plan)?;
    let after = NewContent::Revision(Box::new(revision));
    plan.history.push(Draft { path, target, before: None, after });
    Ok(())
}

/// Collects the changes of a batch by file.
struct Planner<'a> {
    store: &'a DirStore,
    collection: Collection,
    /// The edits of documents, by the index of the file.
    edits: BTreeMap<usize, Vec<(usize, Edit)>>,
    creations: Vec<Resource>,
}

// === impl Planner ===

impl Planner<'_> {
    fn add(&mut self, change: &Change) -> Result<(), StoreError> {
        change.keys().try_for_each(|key| name::check(&key))?;
        match change {
            Change::Create(object) => self.create(&object.key(), object),
            Change::Replace { object, expected } => {
                let position = self.collection.locate_version(&object.key(), expected)?;
                self.collection.check_fields(position, object)?;
                self.edit(position, Edit::Replace(Box::new(object.clone())))
            }
            Change::Convert { object, expected } => {
                self.create(&object.key(), object)?;
                self.edit(
                    self.collection.locate_version(&object.key().counterpart(), expected)?,
                    Edit::Remove,
                )
            }
            Change::Delete { key, expected } => {
                self.edit(self.collection.locate_version(key, expected)?, Edit::Remove)
            }
        }
    }

    fn create(&mut self, key: &ResourceKey, object: &Resource) -> Result<(), StoreError> {
        match self.collection.locate(key)? {
            None => {
                self.collection.check_broken(key)?;
                self.creations.push(object.clone());
                Ok(())
            }
            // A leftover proposal is hidden from users, so it can be replaced.
            Some(position) if self.collection.leftover(key).is_some() => {
                self.edit(position, Edit::Replace(Box::new(object.clone())))
            }
            Some(position) => Err(StoreError::Exists {
                key: key.clone(),
                location: self.collection.location(position),
            }),
        }
    }

    /// Adds an edit. Refuses if any document of the file cannot be read.
    fn edit(&mut self, position: Position, edit: Edit) -> Result<(), StoreError> {
        let path = &self.collection.sources[position.source].path;
        if let Some((_, broken)) = self.collection.broken.iter().find(|(file, _)| file == path) {
            return Err(StoreError::UnreadableObject(Box::new(broken.clone())));
        }
        self.edits.entry(position.source).or_default().push((position.document, edit));
        Ok(())
    }

    /// Removes the proposals that interrupted promotions left behind. Returns them for the history,
    /// so that nothing is lost.
    fn finish_leftovers(&mut self, batch: &Batch) -> Vec<NewRevision> {
        let changed: BTreeSet<ResourceKey> = batch.changes.iter().flat_map(Change::keys).collect();
        let mut finished = Vec::new();
        for (key, position) in self.collection.leftovers() {
            let policy = key.with_kind(ResourceKind::Policy);
            let Some(object) = self.collection.object(position).cloned() else { continue };
            if changed.contains(&key) || changed.contains(&policy) && self.is_removed(&policy) {
                continue;
            }
            if self.edit(position, Edit::Remove).is_ok() {
                finished.push(history::leftover(object));
            }
        }
        finished
    }

    fn is_removed(&self, key: &ResourceKey) -> bool {
        let Ok(Some(position)) = self.collection.locate(key) else { return false };
        let edits = self.edits.get(&position.source).map_or(&[][..], Vec::as_slice);
        edits.contains(&(position.document, Edit::Remove))
    }

    fn into_plan(mut self, batch: &Batch) -> Result<Plan, StoreError> {
        let mut plan = Plan { obsolete: self.collection.temporary.clone(), ..Plan::default() };
        let mut texts = BTreeMap::new();
        for source in self.edits.keys() {
            texts.insert(*source, self.collection.sources[*source].reload()?);
        }
        let mut files = NewObjectFiles::new(self.store);
        for object in mem::take(&mut self.creations) {
            let (path, target) = files.find(&object.key())?;
            let old = self.replaced(&object.key(), &texts).map(str::to_owned);
            let after = NewContent::New { object, old };
            plan.objects.push(Draft { path, target, before: None, after });
        }
        for (index, (text, source)) in texts {
            let edits = self.edits.remove(&index).unwrap_or_default();
            plan.objects.push(edited_file(self.store, source, text, edits)?);
        }
        plan.object_files = self.object_files(batch);
        Ok(plan)
    }

    /// The text of the object of the other kind that a promotion or demotion replaces with this
    /// one.
    fn replaced<'a>(
        &self,
        key: &ResourceKey,
        texts: &'a BTreeMap<usize, (String, Source)>,
    ) -> Option<&'a str> {
        let other = key.counterpart();
        if !self.is_removed(&other) {
            return None;
        }
        let position = self.collection.locate(&other).ok()??;
        let document = &self.collection.sources[position.source].documents[position.document];
        texts.get(&position.source)?.0.get(document.span.whole.clone())
    }

    /// The files of the objects that the batch writes.
    fn object_files(&self, batch: &Batch) -> Vec<ObjectFile> {
        let files = batch.changes.iter().filter_map(|change| {
            let key = change.object()?.key();
            let (path, version) = if let Ok(Some(position)) = self.collection.locate(&key) {
                let source = &self.collection.sources[position.source];
                (source.path.clone(), Some(source.version.clone()))
            } else {
                (self.store.root.join(&key.namespace).join(name::file(&key)), None)
            };
            Some(ObjectFile { key, path, version })
        });
        files.collect()
    }
}

/// The file `source`, whose text is `text`, with `edits` of its documents.
pub(super) fn edited_file(
    store: &DirStore,
    source: Source,
    text: String,
    edits: Vec<(usize, Edit)>,
) -> Result<Draft, StoreError> {
    Ok(Draft {
        target: write_target::for_existing_file(store, &source.path)?,
        path: source.path,
        before: Some(text.into_bytes()),
        after: NewContent::Edited { documents: source.documents, edits },
    })
}

/// The file of the state `name`: the path for messages, the path to write, and the current content,
/// which must have the expected version.
pub(super) fn state_file(
    store: &DirStore,
    name: &str,
    expected: Option<&Version>,
) -> Result<(PathBuf, PathBuf, Option<Vec<u8>>), StoreError> {
    name::check_blob(name)?;
    let path = store.blob_path(name);
    let target = write_target::for_state(store, &path)?;
    let before = read::optional(&path)?;
    if before.as_deref().map(read::version).as_ref() != expected {
        return Err(StoreError::Changed { location: shown(&path) });
    }
    Ok((path, target, before))
}

fn check_once(batch: &Batch) -> Result<(), StoreError> {
    let mut keys = BTreeSet::new();
    for key in batch.changes.iter().flat_map(Change::keys) {
        if let Some(key) = keys.replace(key) {
            return Err(StoreError::ChangedTwice { what: format!("the {key}") });
        }
    }
    let mut blobs = BTreeSet::new();
    for change in &batch.states {
        if !blobs.insert(&change.name) {
            return Err(StoreError::ChangedTwice { what: format!("the state {}", change.name) });
        }
    }
    Ok(())
}

fn blob(store: &DirStore, change: &StateChange) -> Result<Option<FileWrite>, StoreError> {
    let (path, target, before) = state_file(store, &change.name, change.expected.as_ref())?;
    let write = FileWrite { path, target, before, after: change.text.clone() };
    write.check_size(read::MAX_STATE)?;
    Ok(write.is_change().then_some(write))
}

//! Plans the changes of files for a batch, before anything is written.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::path::PathBuf;
use std::sync::Arc;

use netenf_proposals::lifecycle::{NewRevision, Resource, ResourceKey, ResourceKind};

use super::collect::{Collection, Position, collect};
use super::edit::Edit;
use super::history::Numbering;
use super::name::{self, shown};
use super::parse::Content;
use super::write::{Draft, FileWrite, NewContent, ObjectFile, Plan};
use super::write_target::{self, NewObjectFiles};
use super::{DirStore, history, read};
use crate::error::StoreError;
use crate::store::{Batch, Change, StateChange, Version};

/// Plans the changes of the files of `store` for `batch`.
pub(super) fn plan(store: &DirStore, batch: &Batch) -> Result<Plan, StoreError> {
    plan_with(store, collect(store, None)?, Numbering::new(store), batch)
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
        let (revision, (path, target)) = numbering.add(record, &mut plan)?;
        let after = NewContent::Revision(Box::new(revision));
        plan.history.push(Draft { path, target, before: None, after });
    }
    for change in &batch.states {
        plan.blobs.extend(blob(store, change)?);
    }
    plan.applied.finished = finished.iter().map(|record| record.object.key()).collect();
    Ok(plan)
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
                let position = self.expected(&object.key(), expected)?;
                self.check_fields(position)?;
                self.edit(position, Edit::Replace(Box::new(object.clone())))
            }
            Change::Convert { object, expected } => {
                self.create(&object.key(), object)?;
                self.edit(self.expected(&object.key().counterpart(), expected)?, Edit::Remove)
            }
            Change::Delete { key, expected } => {
                self.edit(self.expected(key, expected)?, Edit::Remove)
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
            Some(position) if self.is_leftover(key) => {
                self.edit(position, Edit::Replace(Box::new(object.clone())))
            }
            Some(position) => Err(StoreError::Exists {
                key: key.clone(),
                location: self.collection.location(position),
            }),
        }
    }

    fn is_leftover(&self, key: &ResourceKey) -> bool {
        self.collection.leftovers().iter().any(|(leftover, _)| leftover == key)
    }

    fn expected(&self, key: &ResourceKey, expected: &Version) -> Result<Position, StoreError> {
        let Some(position) = self.collection.locate(key)? else {
            self.collection.check_broken(key)?;
            return Err(StoreError::Changed { location: key.to_string() });
        };
        let source = &self.collection.sources[position.source];
        if source.version != *expected {
            return Err(StoreError::Changed { location: shown(&source.path) });
        }
        Ok(position)
    }

    fn check_fields(&self, position: Position) -> Result<(), StoreError> {
        let document = &self.collection.sources[position.source].documents[position.document];
        match &document.content {
            Content::Ours { unknown, .. } if !unknown.is_empty() => {
                Err(StoreError::UnknownFields {
                    location: self.collection.location(position),
                    fields: unknown.clone(),
                })
            }
            Content::Ours { .. } | Content::Foreign | Content::Broken(_) => Ok(()),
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
            texts.insert(*source, self.text(*source)?);
        }
        let mut files = NewObjectFiles::new(self.store);
        for object in mem::take(&mut self.creations) {
            let (path, target) = files.find(&object.key())?;
            let old = self.replaced(&object.key(), &texts).map(str::to_owned);
            let after = NewContent::New { object, old };
            plan.objects.push(Draft { path, target, before: None, after });
        }
        for (source, text) in texts {
            plan.objects.push(self.edited(source, text)?);
        }
        plan.object_files = self.object_files(batch);
        Ok(plan)
    }

    /// The text of the object of the other kind that a promotion or demotion replaces with this
    /// one.
    fn replaced<'a>(
        &self,
        key: &ResourceKey,
        texts: &'a BTreeMap<usize, String>,
    ) -> Option<&'a str> {
        let other = key.counterpart();
        if !self.is_removed(&other) {
            return None;
        }
        let position = self.collection.locate(&other).ok()??;
        let document = &self.collection.sources[position.source].documents[position.document];
        texts.get(&position.source)?.get(document.span.whole.clone())
    }

    fn edited(&mut self, source: usize, text: String) -> Result<Draft, StoreError> {
        let edits = self.edits.remove(&source).unwrap_or_default();
        let source = &self.collection.sources[source];
        Ok(Draft {
            path: source.path.clone(),
            target: write_target::for_existing_file(self.store, &source.path)?,
            before: Some(text.into_bytes()),
            after: NewContent::Edited { documents: Arc::clone(&source.documents), edits },
        })
    }

    /// Reads the text of a file again, which must not have changed since it was parsed.
    fn text(&self, source: usize) -> Result<String, StoreError> {
        let source = &self.collection.sources[source];
        let text = read::text(&source.path).map_err(StoreError::UnreadableObject)?;
        text.filter(|text| read::version(text.as_bytes()) == source.version)
            .ok_or_else(|| StoreError::Changed { location: shown(&source.path) })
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

//! Creates and replaces many objects with little memory.

use std::collections::BTreeSet;
use std::io::{self, BufWriter, Write};

use netenf_proposals::lifecycle::{NewRevision, Resource, ResourceKey};

use super::collect::{Collection, collect};
use super::edit::Edit;
use super::execute::Writer;
use super::history::Numbering;
use super::name::shown;
use super::source::{Extent, Source};
use super::write::{ObjectFile, Plan};
use super::write_target::NewObjectFiles;
use super::{DirStore, plan, read};
use crate::error::StoreError;
use crate::store::{Applied, Batch, Change, Stored, Version};

/// Reads objects and writes their new content to temporary files, one after the other, so that they
/// need not be in memory together. The folder changes only when the whole batch is applied. Until
/// then, or if that fails, dropping this removes the temporary files.
pub struct Staging<'a> {
    store: &'a DirStore,
    collection: Collection,
    files: NewObjectFiles<'a>,
    numbering: Numbering<'a>,
    writer: Writer<'a>,
    /// The objects that are changed.
    keys: BTreeSet<ResourceKey>,
    plan: Plan,
    /// The file that was read last, with its text. It is likely to be replaced next.
    last_read: Option<(String, Source)>,
    /// Changes in files with several documents, which are written once, at the end.
    deferred: Vec<Change>,
}

impl DirStore {
    /// Starts a large batch. Unless the store is locked, it can only read.
    pub fn stage(&self) -> Result<Staging<'_>, StoreError> {
        Ok(Staging {
            store: self,
            collection: collect(self, Extent::Unloaded)?,
            files: NewObjectFiles::new(self),
            numbering: Numbering::new(self),
            writer: Writer::new(self),
            keys: BTreeSet::new(),
            plan: Plan::default(),
            last_read: None,
            deferred: Vec::new(),
        })
    }
}

impl Staging<'_> {
    /// Returns the object with this key as it was before the batch. It must still have the version
    /// `listed`, or still be missing, because the caller has decided by its listing.
    pub fn get(
        &mut self,
        key: &ResourceKey,
        listed: Option<&Version>,
    ) -> Result<Option<Stored>, StoreError> {
        let position = match (listed, self.collection.find(key)?) {
            (Some(listed), _) => self.collection.locate_version(key, listed)?,
            (None, Some(position)) => {
                let location = self.collection.location(position);
                return Err(StoreError::Exists { key: key.clone(), location });
            }
            (None, None) => return Ok(None),
        };
        let mut source = &self.collection.sources[position.source];
        if source.is_unloaded() {
            source = &self.last_read.insert(source.reload()?).1;
        }
        Ok(source.stored(position.document))
    }

    /// Writes the object of `record`, which must not exist yet, and the revision to temporary files.
    pub fn create(&mut self, record: NewRevision) -> Result<(), StoreError> {
        let key = record.object.key();
        if let Some(position) = self.collection.locate(&key)? {
            return Err(StoreError::Exists { key, location: self.collection.location(position) });
        }
        self.collection.check_broken(&key)?;
        self.start_change(&key)?;
        let file = self.files.find(&key)?;
        let (revision, revision_file) = self.numbering.add(record, &mut self.plan)?;
        self.plan.object_files.push(ObjectFile { key, path: file.0.clone(), version: None });
        self.writer.add_new_object(&revision, revision_file, file)
    }

    /// Writes `object`, which replaces the version `expected`, to a temporary file.
    pub fn replace(&mut self, object: Resource, expected: Version) -> Result<(), StoreError> {
        let key = object.key();
        self.start_change(&key)?;
        let position = self.collection.locate_version(&key, &expected)?;
        self.collection.check_fields(position, &object)?;
        let source = &self.collection.sources[position.source];
        if source.documents.len() > 1 || self.collection.leftover(&key).is_some() {
            self.deferred.push(Change::Replace { object, expected });
            return Ok(());
        }
        let last_read = self.last_read.take().filter(|(_, last)| last.path == source.path);
        let (text, source) = last_read.map_or_else(|| source.reload(), Ok)?;
        let path = source.path.clone();
        self.plan.object_files.push(ObjectFile { key, path, version: Some(expected) });
        let edits = vec![(position.document, Edit::Replace(Box::new(object)))];
        self.plan.objects.push(plan::edited_file(self.store, source, text, edits)?);
        self.writer.add(&mut self.plan)
    }

    /// Writes a revision of the history to a temporary file.
    pub fn record(&mut self, record: NewRevision) -> Result<(), StoreError> {
        self.store.check_locked()?;
        plan::add_revision(&mut self.numbering, record, &mut self.plan)?;
        self.writer.add(&mut self.plan)
    }

    /// Writes the state `name` to a temporary file, with the content that `write` writes. `expected`
    /// is the version that was read; `None` if the state did not exist. An equal file is not replaced.
    pub fn add_state(
        &mut self,
        name: &str,
        expected: Option<&Version>,
        write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
    ) -> Result<(), StoreError> {
        self.store.check_locked()?;
        let (path, target, _) = plan::state_file(self.store, name, expected)?;
        let location = shown(&path);
        let mut size = 0;
        self.writer.add_state((path, target), expected.cloned(), |file| {
            let mut buffered = BufWriter::with_capacity(1 << 16, &mut *file);
            write(&mut buffered)?;
            buffered.flush()?;
            drop(buffered);
            size = file.metadata()?.len();
            Ok(())
        })?;
        if size > read::MAX_STATE {
            return Err(StoreError::TooLarge { location, limit: read::MAX_STATE >> 20 });
        }
        Ok(())
    }

    /// Writes a part of a state to a temporary file, or without `text` plans its removal. All parts are on
    /// the disk before the state's own file changes, so that file can say whether they count.
    pub fn set_state_part(
        &mut self,
        state: &str,
        part: &str,
        text: Option<String>,
    ) -> Result<(), StoreError> {
        self.store.check_locked()?;
        self.plan.blobs.extend(self.store.plan_part(state, part, text)?);
        self.writer.add(&mut self.plan)
    }

    /// Makes all changes, including those of `batch`, or none if one of them fails.
    pub fn apply(mut self, mut batch: Batch) -> Result<Applied, StoreError> {
        self.store.check_locked()?;
        batch.changes.iter().flat_map(Change::keys).try_for_each(|key| self.start_change(&key))?;
        let Self { store, collection, numbering, writer, plan: staged, deferred, .. } = self;
        batch.changes.extend(deferred);
        let mut plan = plan::plan_with(store, collection, numbering, &batch)?;
        plan.obsolete.extend(staged.obsolete);
        plan.applied.revisions.extend(staged.applied.revisions);
        plan.object_files.extend(staged.object_files);
        writer.finish(plan)
    }

    /// Checks that the object with this key may be changed, and notes that it is.
    fn start_change(&mut self, key: &ResourceKey) -> Result<(), StoreError> {
        self.store.check_locked()?;
        if self.keys.insert(key.clone()) {
            Ok(())
        } else {
            Err(StoreError::ChangedTwice { what: format!("the {key}") })
        }
    }
}

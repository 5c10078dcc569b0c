//! Writes many new objects with little memory.

use std::collections::BTreeSet;
use std::io::{self, BufWriter, Write};

use netenf_proposals::lifecycle::{NewRevision, ResourceKey};

use super::collect::{Collection, collect};
use super::disk::SyncMode;
use super::execute::Writer;
use super::history::Numbering;
use super::name::shown;
use super::write::{ObjectFile, Plan};
use super::write_target::NewObjectFiles;
use super::{DirStore, plan, read};
use crate::error::StoreError;
use crate::store::{Applied, Batch, Change, Version};

/// Writes the new objects of a large batch to temporary files, one after the other, so that they need
/// not be in memory together. The folder changes only when the whole batch is applied. Until then, or
/// if that fails, dropping this removes the temporary files.
pub struct Staging<'a> {
    store: &'a DirStore,
    collection: Collection,
    files: NewObjectFiles<'a>,
    numbering: Numbering<'a>,
    writer: Writer<'a>,
    keys: BTreeSet<ResourceKey>,
    plan: Plan,
}

// === impl DirStore ===

impl DirStore {
    /// Starts a large batch. The store must be locked.
    pub fn stage(&self) -> Result<Staging<'_>, StoreError> {
        if self.lock.is_none() {
            return Err(StoreError::OpenedForReading { location: shown(&self.root) });
        }
        Ok(Staging {
            store: self,
            collection: collect(self, None)?,
            files: NewObjectFiles::new(self),
            numbering: Numbering::new(self),
            writer: Writer::new(self, SyncMode::of(usize::MAX)),
            keys: BTreeSet::new(),
            plan: Plan::default(),
        })
    }
}

// === impl Staging ===

impl Staging<'_> {
    /// Writes the object of `record`, which must not exist yet, and the revision to temporary files.
    pub fn create(&mut self, record: NewRevision) -> Result<(), StoreError> {
        let key = record.object.key();
        if let Some(position) = self.collection.locate(&key)? {
            return Err(StoreError::Exists { key, location: self.collection.location(position) });
        }
        self.collection.check_broken(&key)?;
        if !self.keys.insert(key.clone()) {
            return Err(StoreError::ChangedTwice { what: format!("the {key}") });
        }
        let file = self.files.find(&key)?;
        let (revision, revision_file) = self.numbering.add(record, &mut self.plan)?;
        self.plan.object_files.push(ObjectFile { key, path: file.0.clone(), version: None });
        self.writer.add_new_object(&revision, revision_file, file)
    }

    /// Writes the state `name` to a temporary file, with the content that `write` writes. `expected`
    /// is the version that was read; `None` if the state did not exist.
    pub fn add_state(
        &mut self,
        name: &str,
        expected: Option<&Version>,
        write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
    ) -> Result<(), StoreError> {
        let (path, target, before) = plan::state_file(self.store, name, expected)?;
        let location = shown(&path);
        let mut size = 0;
        self.writer.add_state((path, target), before, |file| {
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

    /// Makes all changes, including those of `batch`, or none if one of them fails.
    pub fn apply(self, batch: &Batch) -> Result<Applied, StoreError> {
        let Self { store, collection, numbering, writer, keys, plan: staged, .. } = self;
        if let Some(key) =
            batch.changes.iter().flat_map(Change::keys).find(|key| keys.contains(key))
        {
            return Err(StoreError::ChangedTwice { what: format!("the {key}") });
        }
        let mut plan = plan::plan_with(store, collection, numbering, batch)?;
        plan.obsolete.extend(staged.obsolete);
        plan.applied.revisions.extend(staged.applied.revisions);
        plan.object_files.extend(staged.object_files);
        writer.finish(plan)
    }
}

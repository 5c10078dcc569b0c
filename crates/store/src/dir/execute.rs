//! Writes the files of a plan, either all or none.
//!
//! 1. Write the new content of every file to a temporary file.
//! 2. Check that no target changed since it was read.
//! 3. Rename the temporary files of the history, and then those of new and changed objects.
//! 4. Remove the files of deleted objects.
//! 5. Rename the temporary files of the state, those of its parts first.
//!
//! If the process is killed, every file has either its old or its new content, and no object is
//! lost: a promoted object may exist as proposal and policy, but never as neither. If a step fails,
//! the steps before it are undone: until the end, each old file has a second, temporary name.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::fs::{self, File, Metadata};
use std::path::{Path, PathBuf};
use std::{io, mem};

use netenf_proposals::lifecycle::{ResourceKey, Revision};
use tempfile::TempPath;

use super::disk::{Disk, SyncMode, remove_folders};
use super::name::shown;
use super::write::{Draft, FileWrite, ObjectFile, Plan};
use super::{DirStore, STATE, read};
use crate::error::StoreError;
use crate::store::{Applied, Version};
use crate::yaml::revision_and_object_yaml;

/// A file whose new content is in a temporary file.
struct Staged {
    /// The path for messages.
    path: PathBuf,
    /// The path that is written, with links resolved.
    target: PathBuf,
    /// The version of the current content; `None` if the file does not exist.
    before: Option<Version>,
    /// The temporary file; `None` if the file is removed.
    after: Option<TempPath>,
}

/// Files whose new content is in temporary files, in the order in which they are replaced.
#[derive(Default)]
struct StagedFiles {
    history: Vec<Staged>,
    objects: Vec<Staged>,
    blobs: Vec<Staged>,
}

/// Writes new content to temporary files, which replace the files of the folder at the end.
pub(super) struct Writer<'a> {
    disk: &'a Disk,
    /// The folder of the state.
    state: PathBuf,
    /// The files that are written before those of the last plan.
    staged: StagedFiles,
    /// How many files were added so far.
    files: usize,
    /// The folders that were created.
    folders: HashSet<PathBuf>,
    /// The files that were written or removed, with backups of the old ones.
    done: Vec<(Staged, Option<TempPath>)>,
    /// The new versions of the files of objects.
    versions: HashMap<PathBuf, Version>,
}

// === impl Writer ===

impl<'a> Writer<'a> {
    pub(super) fn new(store: &'a DirStore) -> Self {
        Self {
            disk: &store.disk,
            state: store.real.join(STATE),
            staged: StagedFiles::default(),
            files: 0,
            folders: HashSet::new(),
            done: Vec::new(),
            versions: HashMap::new(),
        }
    }

    /// Writes the files of a plan to temporary files. Only one text is in memory at a time.
    pub(super) fn add(&mut self, plan: &mut Plan) -> Result<(), StoreError> {
        self.files += plan.history.len() + plan.objects.len() + plan.blobs.len();
        let history = self.stage_drafts(mem::take(&mut plan.history))?;
        self.staged.history.extend(history);
        let objects = self.stage_drafts(mem::take(&mut plan.objects))?;
        self.staged.objects.extend(objects);
        for write in mem::take(&mut plan.blobs) {
            let blob = self.stage(write)?;
            self.staged.blobs.push(blob);
        }
        Ok(())
    }

    /// Writes the object of `revision`, which is new, and the revision to temporary files. Each file
    /// has a path for messages and a path to write.
    pub(super) fn add_new_object(
        &mut self,
        revision: &Revision,
        revision_file: (PathBuf, PathBuf),
        object_file: (PathBuf, PathBuf),
    ) -> Result<(), StoreError> {
        self.files += 2;
        let (text, object) = revision_and_object_yaml(revision)?;
        let revision = self.stage(FileWrite::create(revision_file, text)?)?;
        self.staged.history.push(revision);
        let object = self.stage(FileWrite::create(object_file, object)?)?;
        self.staged.objects.push(object);
        Ok(())
    }

    /// Writes a file of the state to a temporary file, with the content that `write` writes.
    pub(super) fn add_state(
        &mut self,
        (path, target): (PathBuf, PathBuf),
        before: Option<Version>,
        write: impl FnOnce(&mut File) -> io::Result<()>,
    ) -> Result<(), StoreError> {
        self.files += 1;
        self.create_folders(folder(&target))?;
        let mut staged = Staged { path, target, before, after: None };
        let old = metadata(&staged);
        let folder = self.temporary_folder(&staged.target);
        let temporary =
            self.disk.stage_with(folder, &staged.target, write, old.as_ref(), self.sync_mode())?;
        let is_unchanged = old.is_some()
            && read::optional(&temporary)?.as_deref().map(read::version) == staged.before;
        if !is_unchanged {
            staged.after = Some(temporary);
            self.staged.blobs.push(staged);
        }
        Ok(())
    }

    /// Writes the files of the last plan, and replaces all files.
    pub(super) fn finish(mut self, mut plan: Plan) -> Result<Applied, StoreError> {
        if let Err(error) = self.add(&mut plan).and_then(|()| self.commit_all()) {
            return Err(self.undo(error));
        }
        self.folders.clear();
        plan.applied.written = self.written(plan.object_files);
        for path in plan.obsolete {
            // The next command that writes tries again.
            let _ = fs::remove_file(path);
        }
        Ok(plan.applied)
    }

    /// The first files of a large batch that is added in parts are synced one by one.
    fn sync_mode(&self) -> SyncMode {
        SyncMode::of(self.files)
    }

    fn commit_all(&mut self) -> Result<(), StoreError> {
        let StagedFiles { history, objects, blobs } = mem::take(&mut self.staged);
        let all = || history.iter().chain(&objects).chain(&blobs);
        self.wait(all())?;
        all().try_for_each(check_unchanged)?;
        self.commit(history)?;
        // Write first and remove last, so that no object is lost in between.
        let (written, removed): (Vec<_>, Vec<_>) =
            objects.into_iter().partition(|staged| staged.after.is_some());
        self.commit(written)?;
        self.commit(removed)?;
        let (whole, parts) =
            blobs.into_iter().partition(|staged| folder(&staged.target) == self.state);
        self.commit(parts)?;
        self.commit(whole)
    }

    /// Writes the new text of each file to a temporary file. Only one text is in memory at a time.
    fn stage_drafts(&mut self, drafts: Vec<Draft>) -> Result<Vec<Staged>, StoreError> {
        let mut staged = Vec::with_capacity(drafts.len());
        for draft in drafts {
            let Some(write) = draft.render()? else { continue };
            staged.push(self.stage(write)?);
        }
        Ok(staged)
    }

    /// Writes the new content of a file to a temporary file.
    fn stage(&mut self, write: FileWrite) -> Result<Staged, StoreError> {
        let FileWrite { path, target, before, after } = write;
        let before = before.as_deref().map(read::version);
        let mut staged = Staged { path, target, before, after: None };
        let Some(text) = after else { return Ok(staged) };
        self.create_folders(folder(&staged.target))?;
        let old = metadata(&staged);
        let (folder, text) = (self.temporary_folder(&staged.target), text.as_bytes());
        let temporary =
            self.disk.stage(folder, &staged.target, text, old.as_ref(), self.sync_mode())?;
        staged.after = Some(temporary);
        if !staged.target.starts_with(&self.state) {
            self.versions.insert(staged.path.clone(), read::version(text));
        }
        Ok(staged)
    }

    /// Creates `folder` and its missing parents.
    fn create_folders(&mut self, folder: &Path) -> Result<(), StoreError> {
        let created = self.disk.create_folders(folder, &self.folders)?;
        self.folders.extend(created);
        Ok(())
    }

    /// Waits until the temporary files are on the disk, if `stage` did not wait for each.
    fn wait<'b>(&'b self, staged: impl Iterator<Item = &'b Staged>) -> Result<(), StoreError> {
        match self.sync_mode() {
            SyncMode::PerFile => Ok(()),
            SyncMode::Once => {
                let folders = staged.map(|file| self.temporary_folder(&file.target)).collect();
                self.disk.sync_file_systems(folders)
            }
        }
    }

    /// Renames or removes each file, and waits until that is on the disk.
    fn commit(&mut self, staged: Vec<Staged>) -> Result<(), StoreError> {
        let first = self.done.len();
        for mut staged in staged {
            let folder = self.temporary_folder(&staged.target);
            let backup = staged.before.as_ref().map(|_| self.disk.back_up(folder, &staged.target));
            let backup = backup.transpose()?;
            match staged.after.take() {
                Some(temporary) => self.disk.rename(temporary, &staged.target)?,
                None => self.disk.remove(&staged.target)?,
            }
            self.done.push((staged, backup));
        }
        let changed = self.done[first..].iter().map(|(staged, _)| staged);
        match self.sync_mode() {
            SyncMode::PerFile => self.disk.sync_folders(self.changed_folders(changed)),
            // Files are renamed within a file system.
            SyncMode::Once => self.wait(changed),
        }
    }

    /// The folders with changed entries.
    fn changed_folders<'b>(&self, changed: impl Iterator<Item = &'b Staged>) -> BTreeSet<&'b Path> {
        let mut folders = BTreeSet::new();
        for staged in changed {
            let mut folder = folder(&staged.target);
            folders.insert(folder);
            // A new folder is an entry of its parent.
            while self.folders.contains(folder) {
                folder = self::folder(folder);
                folders.insert(folder);
            }
        }
        folders
    }

    /// The objects that were written, with their new versions.
    fn written(&self, files: Vec<ObjectFile>) -> Vec<(ResourceKey, Version)> {
        let written = files.into_iter().filter_map(|file| {
            let new = self.versions.get(&file.path).cloned();
            Some((file.key, new.or(file.version)?))
        });
        written.collect()
    }

    /// The folder for the temporary file of `target`.
    ///
    /// Temporary files of the state are all at the top of its folder. There the next command finds
    /// those that a killed process left, without searching the many folders of the history.
    fn temporary_folder<'b>(&'b self, target: &'b Path) -> &'b Path {
        if target.starts_with(&self.state) { &self.state } else { folder(target) }
    }

    /// Restores all files after a failure.
    fn undo(mut self, cause: StoreError) -> StoreError {
        let mut written = Vec::new();
        for (write, backup) in self.done.drain(..).rev() {
            let restored = match backup {
                Some(backup) => self.disk.rename(backup, &write.target),
                None => self.disk.remove(&write.target),
            };
            if restored.is_err() {
                written.push(shown(&write.path));
            }
        }
        if written.is_empty() {
            cause
        } else {
            StoreError::NotRestored { cause: Box::new(cause), written }
        }
    }
}

impl Drop for Writer<'_> {
    /// Removes the temporary files and the folders that were created for them, unless the changes
    /// were made.
    fn drop(&mut self) {
        self.staged = StagedFiles::default();
        let mut folders: Vec<PathBuf> = self.folders.drain().collect();
        folders.sort_unstable();
        remove_folders(&folders);
    }
}

fn metadata(write: &Staged) -> Option<Metadata> {
    write.before.as_ref().and_then(|_| fs::metadata(&write.target).ok())
}

fn folder(path: &Path) -> &Path {
    path.parent().unwrap_or(path)
}

/// Checks that the file did not change since it was read: an editor does not take the lock.
fn check_unchanged(write: &Staged) -> Result<(), StoreError> {
    let content = read::optional(&write.target)?.as_deref().map(read::decoded);
    if content.as_deref().map(read::version) == write.before {
        Ok(())
    } else {
        Err(StoreError::Changed { location: shown(&write.path) })
    }
}

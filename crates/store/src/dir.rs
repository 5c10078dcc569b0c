//! The folder store: one YAML file per object, in a folder that is meant for Git.
//!
//! ```text
//! <dir>/<namespace>/<name>.proposal.yaml
//! <dir>/<namespace>/<name>.policy.yaml
//! <dir>/.netenf/lock                         held by the command that writes
//! <dir>/.netenf/<state>.json
//! <dir>/.netenf/<state>/<part>.jsonl
//! <dir>/.netenf/history/<namespace>/<name>/<revision>.revision
//! ```
//!
//! All YAML files in the folder and its subfolders are read, except hidden ones, and one file may
//! hold several objects. So people can arrange the files as they like. Other files and objects are
//! not changed.
//!
//! A write goes through these modules: `collect` reads the folder, `plan` decides what each file
//! will contain, and `execute` writes the files. `staging` does that for one object after the
//! other.

mod collect;
mod disk;
mod edit;
mod execute;
mod history;
mod lock;
mod migrate;
mod name;
mod parse;
mod plain;
mod plan;
mod read;
mod regular_file;
mod source;
mod split;
mod staging;
mod state_part;
mod summary;
mod walk;
mod write;
mod write_target;

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use netenf_api::Backend;
use netenf_proposals::lifecycle::{Resource, ResourceKey, Revision};

use crate::error::StoreError;
use crate::store::{Applied, Batch, History, Listing, SavedState, Scope, Store, Stored, Version};
use disk::Disk;
use lock::Lock;
use source::{Extent, ParseCache};

pub use lock::{MissingFolder, Writer};
pub use plain::PlainFolder;
pub use staging::Staging;

/// Subfolder for the lock, the history and the state.
const STATE: &str = ".netenf";

/// Stores proposals and policies as files in a folder.
#[derive(Debug)]
pub struct DirStore {
    /// The path that the caller passed, for messages.
    root: PathBuf,
    /// The path with all links resolved.
    real: PathBuf,
    lock: Option<Lock>,
    cache: ParseCache,
    disk: Disk,
}

/// The backends and versions of the objects that were left out of a listing.
pub type UnloadedObjects = BTreeMap<ResourceKey, (Backend, Version)>;

/// The change of one file by a batch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileChange {
    /// The file.
    pub path: PathBuf,
    /// Its current text; `None` if it does not exist.
    pub before: Option<String>,
    /// Its new text; `None` if it is removed.
    pub after: Option<String>,
}

// === impl DirStore ===

impl DirStore {
    /// Opens the folder for reading.
    pub fn open(dir: impl AsRef<Path>) -> Result<Self, StoreError> {
        let root = dir.as_ref().to_owned();
        let location = name::shown(&root);
        match root.metadata() {
            Ok(metadata) if metadata.is_dir() => {}
            Ok(_) => return Err(StoreError::NotFolder { location }),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                return Err(StoreError::NoFolder { location });
            }
            Err(source) => return Err(StoreError::Read { location, source }),
        }
        let real = root.canonicalize().map_err(|source| StoreError::Read { location, source })?;
        Ok(Self { root, real, lock: None, cache: ParseCache::default(), disk: Disk::default() })
    }

    /// Opens the folder for reading and writing, and holds its lock until the store is dropped.
    pub fn lock(dir: impl AsRef<Path>, writer: Writer<'_>) -> Result<Self, StoreError> {
        lock::create_missing(dir.as_ref(), writer.missing)?;
        let mut store = Self::open(dir)?;
        store.lock = Some(Lock::take(&store.root, writer)?);
        Ok(store)
    }

    /// The path of the folder, as the caller passed it.
    pub fn folder(&self) -> &Path {
        &self.root
    }

    /// Lists all objects with little memory. Each is checked, passed to `visit`, and then left out
    /// of the listing, and [`Staging::get`] reads them one by one. Only those stay that share their
    /// file, have unknown fields, or have the name of an object of the other kind.
    pub fn list_unloaded(
        &self,
        mut visit: impl FnMut(&Resource),
    ) -> Result<(Listing, UnloadedObjects), StoreError> {
        // Files in the cache would not be visited.
        self.cache.keep(&[]);
        let collection = collect::collect_visiting(self, Extent::Unloaded, &mut visit)?;
        let unloaded = collection.unloaded();
        Ok((collection.into_listing(Scope::All), unloaded))
    }

    /// The files of objects that [`Store::apply`] would change, for a dry run or a diff.
    pub fn plan(&self, batch: &Batch) -> Result<Vec<FileChange>, StoreError> {
        let plan = plan::plan(self, batch)?;
        plan.history.into_iter().try_for_each(|draft| draft.render().map(drop))?;
        let writes = plan.objects.into_iter().map(write::Draft::render);
        let writes: Vec<_> = writes.filter_map(Result::transpose).collect::<Result<_, _>>()?;
        let (written, removed): (Vec<_>, Vec<_>) =
            writes.into_iter().partition(|write| write.after.is_some());
        Ok(written.into_iter().chain(removed).map(write::FileWrite::into_change).collect())
    }

    #[cfg(test)]
    pub(crate) fn set_hook(&mut self, hook: disk::Hook) {
        self.disk = Disk::with_hook(hook);
    }
}

impl Store for DirStore {
    fn list(&self, scope: Scope<'_>) -> Result<Listing, StoreError> {
        Ok(collect::collect(self, Extent::All)?.into_listing(scope))
    }

    fn get(&self, key: &ResourceKey) -> Result<Option<Stored>, StoreError> {
        name::check(key)?;
        let collection = collect::collect(self, Extent::Containing(&key.name))?;
        Ok(collection.find(key)?.and_then(|position| collection.stored(position)))
    }

    fn apply(&self, batch: &Batch) -> Result<Applied, StoreError> {
        self.check_locked()?;
        execute::Writer::new(self).finish(plan::plan(self, batch)?)
    }

    fn history(&self, namespace: &str, name: &str) -> Result<History, StoreError> {
        name::check_pair(namespace, name)?;
        history::read(self, namespace, name)
    }

    fn state(&self, name: &str) -> Result<Option<SavedState>, StoreError> {
        name::check_blob(name)?;
        let path = self.blob_path(name);
        write_target::check_state(&self.root, &path)?;
        let blob = |text: String| SavedState { version: read::version(text.as_bytes()), text };
        Ok(read::optional_text(&path)?.map(blob))
    }
}

impl DirStore {
    /// The namespaces that have a history, also if all their files are gone.
    pub fn namespaces_with_history(&self) -> Result<Vec<String>, StoreError> {
        history::namespaces(self)
    }

    /// The last revision of each name in `namespace` that has a history, and that `is_missing`.
    pub fn last_revisions(
        &self,
        namespace: &str,
        is_missing: impl Fn(&str) -> bool,
    ) -> Result<Vec<Revision>, StoreError> {
        name::check_pair(namespace, namespace)?;
        history::last_revisions(self, namespace, is_missing)
    }

    fn check_locked(&self) -> Result<(), StoreError> {
        match self.lock {
            Some(_) => Ok(()),
            None => Err(StoreError::OpenedForReading { location: name::shown(&self.root) }),
        }
    }

    fn blob_path(&self, name: &str) -> PathBuf {
        self.root.join(STATE).join(format!("{name}.json"))
    }
}

#[cfg(test)]
mod tests;

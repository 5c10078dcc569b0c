//! A folder for exported files, which may also contain files of other people.

use std::fs::{self, Metadata};
use std::io;
use std::path::{Component, Path, PathBuf};

use super::disk::{Disk, SyncMode, is_temporary};
use super::name::shown;
use super::{read, write_target};
use crate::error::StoreError;

/// Reads and writes the regular files of one folder. Files are replaced as a whole, and links are
/// not followed.
#[derive(Debug)]
pub struct PlainFolder {
    root: PathBuf,
    disk: Disk,
}

// === impl PlainFolder ===

impl PlainFolder {
    /// Uses the folder `root`, which may not exist yet.
    pub fn new(root: impl Into<PathBuf>) -> Result<Self, StoreError> {
        let root = root.into();
        match root.metadata() {
            Ok(metadata) if metadata.is_dir() => {}
            Ok(_) => return Err(StoreError::NotFolder { location: shown(&root) }),
            Err(_) if root.is_symlink() => return Err(write_target::link(&root)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(source) => return Err(StoreError::Read { location: shown(&root), source }),
        }
        Ok(Self { root, disk: Disk::default() })
    }

    /// The sorted names of its entries, without temporary files and names that are not UTF-8. Empty if
    /// the folder does not exist.
    pub fn names(&self) -> Result<Vec<String>, StoreError> {
        let mut names = read::names(&self.root)?;
        names.retain(|name| !is_temporary(Path::new(name)));
        Ok(names)
    }

    /// Removes the temporary files that a killed process has left.
    pub fn remove_leftovers(&self) -> Result<(), StoreError> {
        let names = read::names(&self.root)?;
        names
            .iter()
            .filter(|name| is_temporary(Path::new(name)))
            .try_for_each(|name| self.remove(name))
    }

    /// The text of the file `name`, if it exists.
    pub fn read(&self, name: &str) -> Result<Option<String>, StoreError> {
        read::optional_text(&self.file(name)?)
    }

    /// Writes the file `name`, and creates the folder if it does not exist.
    pub fn write(&self, name: &str, text: &str) -> Result<(), StoreError> {
        let path = self.file(name)?;
        fs::create_dir_all(&self.root).map_err(|source| StoreError::Write {
            operation: "create the folder",
            location: shown(&self.root),
            source,
        })?;
        let old: Option<Metadata> = path.symlink_metadata().ok();
        // Do not wait for the disk: an export can be repeated after a crash of the machine.
        let sync_mode = SyncMode::Once;
        let staged =
            self.disk.stage(&self.root, &path, text.as_bytes(), old.as_ref(), sync_mode)?;
        self.disk.rename(staged, &path)
    }

    /// Removes the file `name`.
    pub fn remove(&self, name: &str) -> Result<(), StoreError> {
        self.disk.remove(&self.file(name)?)
    }

    /// The path of the file `name`, which must be a regular file or missing.
    fn file(&self, name: &str) -> Result<PathBuf, StoreError> {
        let mut components = Path::new(name).components();
        let is_name = matches!(components.next(), Some(Component::Normal(first)) if first == name);
        if !is_name || components.next().is_some() {
            return Err(StoreError::InvalidName { what: "file name", name: name.to_owned() });
        }
        let path = self.root.join(name);
        write_target::check_file(&path)?;
        Ok(path)
    }
}

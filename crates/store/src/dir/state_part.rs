//! State that is split into files of JSON lines: `.netenf/<state>/<part>.jsonl`.

use std::fs::{File, OpenOptions};
use std::io::{self, BufReader};
use std::path::PathBuf;

use super::name::{self, shown};
use super::write::FileWrite;
use super::{DirStore, STATE, read, regular_file, write_target};
use crate::error::StoreError;

const ENDING: &str = ".jsonl";

impl DirStore {
    /// The sorted names of the parts of a state.
    pub fn state_parts(&self, state: &str) -> Result<Vec<String>, StoreError> {
        name::check_blob(state)?;
        let folder = self.root.join(STATE).join(state);
        write_target::check_state_folder(&self.root, &folder)?;
        let names = read::names(&folder)?;
        let parts = names.iter().filter_map(|name| name.strip_suffix(ENDING));
        Ok(parts.filter(|part| self.part_path(state, part).is_ok()).map(str::to_owned).collect())
    }

    /// Opens a part, and returns it with its path for messages.
    pub fn open_state_part(
        &self,
        state: &str,
        part: &str,
    ) -> Result<(String, BufReader<File>), StoreError> {
        let path = self.part_path(state, part)?;
        write_target::check_state(&self.root, &path)?;
        let error = |source| StoreError::Read { location: shown(&path), source };
        let file = regular_file::open(&path, OpenOptions::new().read(true)).map_err(error)?;
        if file.metadata().map_err(error)?.len() > read::MAX_STATE {
            return Err(error(io::ErrorKind::FileTooLarge.into()));
        }
        Ok((shown(&path), BufReader::new(file)))
    }

    /// The write that gives a part this text or removes it; `None` if nothing changes.
    pub(super) fn plan_part(
        &self,
        state: &str,
        part: &str,
        after: Option<String>,
    ) -> Result<Option<FileWrite>, StoreError> {
        let path = self.part_path(state, part)?;
        let target = write_target::for_state(self, &path)?;
        let write = FileWrite {
            before: read::optional(&path)?.as_deref().map(read::decoded),
            path,
            target,
            after,
        };
        write.check_size(read::MAX_STATE)?;
        Ok(write.is_change().then_some(write))
    }

    /// A part has the name of a namespace, or such a name after an underscore.
    fn part_path(&self, state: &str, part: &str) -> Result<PathBuf, StoreError> {
        name::check_blob(state)?;
        name::check_blob(part.trim_prefix('_'))?;
        Ok(self.root.join(STATE).join(state).join(format!("{part}{ENDING}")))
    }
}

//! Reads files safely: pipes and devices are not opened, and sizes are limited.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Read};
use std::path::Path;

use ring::digest::{SHA256, digest};

use super::name::shown;
use super::parse::{mentions_ours, syntax_error};
use super::regular_file;
use crate::diagnostic::{Diagnostic, Severity};
use crate::error::StoreError;
use crate::store::Version;

/// Maximum size of a file with objects.
pub(super) const MAX_FILE: u64 = 4 << 20;
/// Maximum size of a file of the state.
pub(super) const MAX_STATE: u64 = 256 << 20;
/// Maximum size of a file without our objects that is checked for YAML errors.
const MAX_FOREIGN: usize = 256 << 10;
/// How much of a file over [`MAX_FILE`] is searched for our objects. A larger one is assumed to
/// contain some.
const MAX_SEARCH: u64 = 64 << 20;

/// The text of a file that may contain our objects; `None` if it contains none.
pub(super) fn text(path: &Path) -> Result<Option<String>, Box<Diagnostic>> {
    let io = |error: io::Error| {
        let next_step = "make it readable, or remove it";
        diagnostic(path, None, format!("cannot be read: {error}"), next_step)
    };
    // Reading a pipe would block, and a device may never end.
    let metadata = path.metadata().map_err(io)?;
    if !metadata.is_file() {
        let next_step = "replace it with a file, or rename it";
        return Err(diagnostic(path, None, "is not a regular file".to_owned(), next_step));
    }
    let file = File::open(path).map_err(io)?;
    if metadata.len() > MAX_FILE {
        return if search(file).map_err(io)? { Err(too_large(path)) } else { Ok(None) };
    }
    let mut bytes = Vec::with_capacity(usize::try_from(metadata.len()).unwrap_or_default() + 1);
    file.take(MAX_FILE + 1).read_to_end(&mut bytes).map_err(io)?;
    bytes = decoded(&bytes);
    if !mentions_ours(&bytes) {
        return check_foreign(path, &bytes).map_or(Ok(None), Err);
    }
    if bytes.len() as u64 > MAX_FILE {
        return Err(too_large(path));
    }
    String::from_utf8(bytes).map(Some).map_err(|error| {
        let valid = &error.as_bytes()[..error.utf8_error().valid_up_to()];
        let line = memchr::memchr_iter(b'\n', valid).count() + 1;
        diagnostic(path, Some(line), "is not UTF-8".to_owned(), "save the file as UTF-8")
    })
}

/// The text of a file in UTF-16, which editors on Windows save, as UTF-8; other bytes unchanged.
pub(super) fn decoded(bytes: &[u8]) -> Vec<u8> {
    let mut text = Vec::with_capacity(bytes.len());
    // Reading from memory does not fail.
    drop(netenf_input::to_utf8(bytes).read_to_end(&mut text));
    text
}

/// Checks a file without our objects. Returns a warning if it is not valid YAML: it may have been
/// meant to contain an object.
fn check_foreign(path: &Path, bytes: &[u8]) -> Option<Box<Diagnostic>> {
    let text = String::from_utf8_lossy(bytes);
    // A template, such as one of Helm, is not YAML yet. A null byte shows that the search for our
    // objects could not read the file, however large it is.
    let is_checked = text.len() <= MAX_FOREIGN && !text.contains("{{");
    if !is_checked && !text.contains('\0') {
        return None;
    }

    let (line, cause) = syntax_error(&text)?;
    let next_step = "correct it if it should contain an object; otherwise ignore this";
    let diagnostic = diagnostic(path, Some(line), format!("is not valid YAML: {cause}"), next_step);
    Some(Box::new(Diagnostic { severity: Severity::Warning, ..*diagnostic }))
}

/// The bytes of a regular file, if it exists.
pub(super) fn optional(path: &Path) -> Result<Option<Vec<u8>>, StoreError> {
    let error = |source| StoreError::Read { location: shown(path), source };
    let file = match regular_file::open(path, OpenOptions::new().read(true)) {
        Ok(file) => file,
        Err(source) if source.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(source) => return Err(error(source)),
    };
    let mut bytes = Vec::new();
    file.take(MAX_STATE + 1).read_to_end(&mut bytes).map_err(error)?;
    if bytes.len() as u64 > MAX_STATE {
        return Err(error(io::ErrorKind::FileTooLarge.into()));
    }
    Ok(Some(bytes))
}

/// The text of a regular file, if it exists.
pub(super) fn optional_text(path: &Path) -> Result<Option<String>, StoreError> {
    let Some(bytes) = optional(path)? else { return Ok(None) };
    String::from_utf8(bytes).map(Some).map_err(|error| StoreError::Read {
        location: shown(path),
        source: io::Error::new(io::ErrorKind::InvalidData, error),
    })
}

/// The sorted names in a folder, without names that are not UTF-8. Empty if the folder does not
/// exist.
pub(super) fn names(folder: &Path) -> Result<Vec<String>, StoreError> {
    let error = |source| StoreError::Read { location: shown(folder), source };
    let entries = match fs::read_dir(folder) {
        Ok(entries) => entries,
        Err(source) if source.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        Err(source) => return Err(error(source)),
    };
    let mut names = Vec::new();
    for entry in entries {
        names.extend(entry.map_err(error)?.file_name().into_string());
    }
    names.sort_unstable();
    Ok(names)
}

/// The version of a file with this content.
pub(super) fn version(bytes: &[u8]) -> Version {
    // Every command hashes all files, and sha2 is slower on processors without SHA instructions.
    Version::new(hex::encode(digest(&SHA256, bytes)))
}

/// Whether a large file may contain our objects.
fn search(file: File) -> io::Result<bool> {
    let mut rest = file.take(MAX_SEARCH);
    let mut window = Vec::new();
    loop {
        let read = rest.by_ref().take(1 << 20).read_to_end(&mut window)?;
        if mentions_ours(&window) {
            return Ok(true);
        }
        if read == 0 {
            return Ok(rest.limit() == 0);
        }
        // The match may start in this part and end in the next one.
        window.drain(..window.len().saturating_sub(netenf_api::GROUP.len()));
    }
}

fn too_large(path: &Path) -> Box<Diagnostic> {
    let cause = format!("is larger than {} MiB", MAX_FILE >> 20);
    diagnostic(path, None, cause, "split it into several files")
}

fn diagnostic(path: &Path, line: Option<usize>, cause: String, next_step: &str) -> Box<Diagnostic> {
    Box::new(Diagnostic {
        severity: Severity::Error,
        location: shown(path),
        line,
        cause,
        next_step: next_step.to_owned(),
        object: None,
    })
}

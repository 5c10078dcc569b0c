//! Finds the files of the folder that may contain objects.

use std::collections::BTreeSet;
use std::fs::{self, DirEntry, FileType};
use std::io;
use std::path::{Path, PathBuf};

use super::disk::is_temporary;
use super::name::shown;
use super::{STATE, write_target};
use crate::diagnostic::{Diagnostic, Severity};
use crate::error::StoreError;

/// The files in the folder and its subfolders.
#[derive(Debug, Default)]
pub(super) struct Walk {
    /// YAML files, sorted. A file with several links is listed once.
    pub(super) files: Vec<PathBuf>,
    /// Temporary files that a killed process left behind.
    pub(super) temporary: Vec<PathBuf>,
    /// Problems with folders and links that cannot be read.
    pub(super) diagnostics: Vec<Diagnostic>,
}

/// Finds the YAML files in `root`. `real` is the same folder with links resolved.
pub(super) fn walk(root: &Path, real: &Path) -> Result<Walk, StoreError> {
    let mut walk = Walk::default();
    let mut links = Vec::new();
    let mut folders = vec![root.to_owned()];
    while let Some(folder) = folders.pop() {
        match entries(&folder) {
            Ok(entries) => {
                for (path, kind) in entries {
                    add_entry(path, kind, &mut walk, &mut folders, &mut links);
                }
            }
            Err(source) if folder == root => {
                return Err(StoreError::Read { location: shown(root), source });
            }
            Err(_) if is_removed(&folder) => {}
            Err(error) => walk.diagnostics.push(unreadable(&folder, &error)),
        }
    }
    let state = root.join(STATE);
    if write_target::check_state_folder(root, &state).is_ok() {
        let entries = entries(&state).unwrap_or_default().into_iter().map(|(path, _)| path);
        walk.temporary.extend(entries.filter(|path| is_temporary(path)));
    }
    add_links(links, real, &mut walk);
    walk.files.sort_unstable();
    Ok(walk)
}

/// Whether a listed file or folder no longer exists. A broken link does.
pub(super) fn is_removed(path: &Path) -> bool {
    path.symlink_metadata().is_err_and(|error| error.kind() == io::ErrorKind::NotFound)
}

fn entries(folder: &Path) -> io::Result<Vec<(PathBuf, FileType)>> {
    let kinds = |entry: DirEntry| Ok((entry.path(), entry.file_type()?));
    fs::read_dir(folder)?.map(|entry| entry.and_then(kinds)).collect()
}

/// Adds an entry of a folder to the list of its kind.
fn add_entry(
    path: PathBuf,
    kind: FileType,
    walk: &mut Walk,
    folders: &mut Vec<PathBuf>,
    links: &mut Vec<PathBuf>,
) {
    if is_hidden(&path) {
        if is_temporary(&path) {
            walk.temporary.push(path);
        }
    } else if kind.is_dir() {
        folders.push(path);
    } else if kind.is_symlink() {
        links.push(path);
    } else if is_yaml(&path) {
        walk.files.push(path);
    }
}

/// Adds links to YAML files, unless the file is also found without the link. Links to folders are
/// not followed.
fn add_links(mut links: Vec<PathBuf>, real: &Path, walk: &mut Walk) {
    links.sort_unstable();
    let mut seen = BTreeSet::new();
    for link in links {
        match link.canonicalize() {
            Ok(target) if target.is_dir() => walk.diagnostics.push(Diagnostic {
                severity: Severity::Note,
                location: shown(&link),
                line: None,
                cause: "links to folders are not followed".to_owned(),
                next_step: "replace the link with the folder if it contains objects".to_owned(),
                object: None,
            }),
            _ if !is_yaml(&link) => {}
            Ok(target) => {
                if !is_found(&target, real) && seen.insert(target) {
                    walk.files.push(link);
                }
            }
            Err(error) => walk.diagnostics.push(unreadable(&link, &error)),
        }
    }
}

/// Whether the file `target` is found without following a link.
pub(super) fn is_found(target: &Path, real: &Path) -> bool {
    let Ok(inside) = target.strip_prefix(real) else { return false };
    is_yaml(target) && !inside.ancestors().any(is_hidden)
}

fn is_hidden(path: &Path) -> bool {
    path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."))
}

fn is_yaml(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "yaml" || extension == "yml")
}

fn unreadable(path: &Path, error: &io::Error) -> Diagnostic {
    Diagnostic {
        severity: Severity::Error,
        location: shown(path),
        line: None,
        cause: format!("cannot be read: {error}"),
        next_step: "make it readable, or remove it".to_owned(),
        object: None,
    }
}

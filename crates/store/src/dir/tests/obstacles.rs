//! Links, pipes and folders at the paths that the store writes: nothing outside the folder changes.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::{FileTypeExt, symlink};
use std::path::Path;
use std::process::Command;

use rstest::rstest;

use super::crash::{batch, folder};
use super::support::*;
use crate::dir::DirStore;
use crate::error::StoreError;
use crate::store::{Batch, Change, Scope, Store};

/// An unexpected entry at a path that the store uses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Obstacle {
    /// A link to the same path in another folder.
    LinkOutside,
    /// A link to a file in another folder.
    LinkToFile,
    /// A link to another folder.
    LinkToFolder,
    /// A link to a missing file in another folder.
    LinkToNothing,
    /// A named pipe without a reader or writer.
    Pipe,
    /// A folder instead of a file, or a file instead of a folder.
    Other,
}

/// All entries in `root`, with their kind and the text of files.
pub(super) fn entries(root: &Path) -> BTreeMap<String, String> {
    let mut found = BTreeMap::new();
    let mut folders = vec![root.to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).unwrap() {
            let (path, kind) =
                entry.map(|entry| (entry.path(), entry.file_type().unwrap())).unwrap();
            let description = if kind.is_dir() {
                folders.push(path.clone());
                "folder".to_owned()
            } else if kind.is_symlink() {
                format!("link to {}", path.read_link().unwrap().display())
            } else if kind.is_fifo() {
                "pipe".to_owned()
            } else {
                format!("file: {}", fs::read_to_string(&path).unwrap())
            };
            found.insert(path.strip_prefix(root).unwrap().display().to_string(), description);
        }
    }
    found
}

/// A folder after [`batch`] was applied, and all paths that existed before or after.
fn folder_after_batch() -> (Folder, BTreeMap<String, String>) {
    let folder = folder();
    let mut paths = entries(folder.path());
    let store = folder.lock();
    store.apply(&batch(&store)).unwrap();
    paths.extend(entries(folder.path()));
    drop(store);
    (folder, paths)
}

/// All entries except those of the state.
fn objects(root: &Path) -> BTreeMap<String, String> {
    let mut entries = entries(root);
    entries.retain(|path, _| !path.starts_with(".netenf"));
    entries
}

/// Replaces `path` with an obstacle.
pub(super) fn create_obstacle(
    obstacle: Obstacle,
    path: &Path,
    is_folder: bool,
    outside: &Path,
    same_path_outside: &Path,
) {
    let _ = fs::remove_file(path);
    let _ = fs::remove_dir_all(path);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    match obstacle {
        Obstacle::LinkOutside => symlink(same_path_outside, path).unwrap(),
        Obstacle::LinkToFile => symlink(outside.join("shop/api.proposal.yaml"), path).unwrap(),
        Obstacle::LinkToFolder => symlink(outside, path).unwrap(),
        Obstacle::LinkToNothing => symlink(outside.join("gone"), path).unwrap(),
        Obstacle::Pipe => {
            assert!(Command::new("mkfifo").arg(path).status().unwrap().success());
        }
        Obstacle::Other if is_folder => fs::write(path, "x").unwrap(),
        Obstacle::Other => fs::create_dir(path).unwrap(),
    }
}

#[rstest]
fn refuses_obstacles_and_changes_nothing_outside(
    #[values(
        Obstacle::LinkOutside,
        Obstacle::LinkToFile,
        Obstacle::LinkToFolder,
        Obstacle::LinkToNothing,
        Obstacle::Pipe,
        Obstacle::Other
    )]
    obstacle: Obstacle,
) {
    let (outside, paths) = folder_after_batch();
    // The batch removed these files. The links need them as targets.
    outside.write("shop/web.proposal.yaml", text("shop", "web"));
    outside.write("shop/old.proposal.yaml", text("shop", "old"));
    let outside_before = entries(outside.path());
    for (path, description) in &paths {
        let folder = folder();
        let batch = batch(&folder.open());
        create_obstacle(
            obstacle,
            &folder.join(path),
            description == "folder",
            outside.path(),
            &outside.join(path),
        );
        let (created, before) = (entries(folder.path())[path].clone(), objects(folder.path()));

        let result = DirStore::lock(folder.path(), writer())
            .and_then(|store| store.apply(&batch))
            .map_err(|error| error.to_string());

        let case = format!("{obstacle:?} at {path}: {result:?}");
        match result {
            // An obstacle at an object that the batch changes counts as a change of that object.
            Err(message) => {
                assert!(
                    message.contains(path) || message.ends_with("changed since it was read"),
                    "{case}"
                );
                assert_eq!(objects(folder.path()), before, "{case}");
            }
            // The store uses the next number for the revision.
            Ok(_) => assert_eq!(path, ".netenf/history/shop/web/1.revision", "{case}"),
        }
        assert_eq!(entries(folder.path())[path], created, "{case}");
        assert_eq!(entries(outside.path()), outside_before, "{case}");
    }
}

#[rstest]
#[case::link_to_nothing(Obstacle::LinkToNothing)]
#[case::link_to_a_file(Obstacle::LinkToFile)]
#[case::link_to_a_folder(Obstacle::LinkToFolder)]
#[case::pipe(Obstacle::Pipe)]
#[case::folder(Obstacle::Other)]
fn removes_links_named_like_temporary_files_but_not_their_targets(#[case] obstacle: Obstacle) {
    let (outside, _) = folder_after_batch();
    let outside_before = entries(outside.path());
    let folder = folder();
    for path in [".netenf/.netenf-1.tmp", "shop/.netenf-2.tmp", ".netenf-3.tmp"] {
        create_obstacle(obstacle, &folder.join(path), false, outside.path(), outside.path());
    }
    let store = folder.lock();
    store.apply(&batch(&store)).unwrap();
    assert_eq!(entries(outside.path()), outside_before);
}

#[rstest]
#[case::in_the_folder("kept")]
#[case::outside_before("/tmp")]
fn rejects_a_state_folder_that_is_a_link(#[case] target: &str) {
    let folder = folder();
    fs::create_dir(folder.join("kept")).unwrap();
    symlink(target, folder.join(".netenf")).unwrap();
    let error = DirStore::lock(folder.path(), writer()).unwrap_err();
    assert!(matches!(error, StoreError::Link { .. }), "{error}");
    assert!(error.next_step().to_string().contains("remove the link"), "{}", error.next_step());
    assert_eq!(fs::read_dir(folder.join("kept")).unwrap().count(), 0);
}

#[test]
fn does_not_read_state_through_a_link() {
    let (outside, _) = folder_after_batch();
    let folder = folder();
    symlink(outside.join(".netenf"), folder.join(".netenf")).unwrap();
    let store = folder.open();
    assert_eq!(store.list(Scope::All).unwrap().objects.len(), 3);
    for error in [store.state("counters").unwrap_err(), store.history("shop", "web").unwrap_err()] {
        assert!(matches!(error, StoreError::Link { .. }), "{error}");
    }
}

#[test]
fn reports_a_revision_that_is_a_link() {
    let (outside, _) = folder_after_batch();
    let folder = folder();
    let revisions = ".netenf/history/shop/web";
    fs::create_dir_all(folder.join(revisions)).unwrap();
    symlink(outside.join(revisions).join("1.revision"), folder.join(revisions).join("1.revision"))
        .unwrap();
    let history = folder.open().history("shop", "web").unwrap();
    assert_eq!((history.revisions.len(), history.diagnostics.len()), (0, 1));
    assert_eq!(history.diagnostics[0].cause, "is not a regular file");
}

#[test]
fn does_not_write_an_object_into_a_hidden_folder() {
    let folder = folder();
    fs::create_dir_all(folder.join(".git/hooks")).unwrap();
    symlink(".git/hooks", folder.join("new")).unwrap();
    let create = changes([Change::Create(proposal("new", "web").into())]);
    let error = folder.lock().apply(&create).unwrap_err();
    assert!(matches!(error, StoreError::Link { .. }), "{error}");
    assert_eq!(fs::read_dir(folder.join(".git/hooks")).unwrap().count(), 0);
}

#[test]
fn ignores_revisions_with_too_large_numbers() {
    let folder = folder();
    folder.write(&format!(".netenf/history/shop/web/{}.revision", u64::MAX), "x");
    let records = vec![record(policy("shop", "web").into(), "")];
    let applied = folder.lock().apply(&Batch { records, ..Batch::default() }).unwrap();
    assert_eq!(applied.revisions[0].1, 1);
}

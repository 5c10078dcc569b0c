//! The folder of proposals and policies: any file can be in it, and a change keeps the others.

use netenf_store::{DirStore, Scope, Store as _};

pub(crate) fn check(data: &[u8]) {
    let folder = tempfile::tempdir().expect("a temporary folder");
    std::fs::write(folder.path().join("a.yaml"), data).expect("a file");
    let store = DirStore::open(folder.path()).expect("the folder exists");
    let _ = store.list(Scope::All);
    assert_eq!(std::fs::read(folder.path().join("a.yaml")).expect("the file"), data);
}

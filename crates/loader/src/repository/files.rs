//! The files of a repository as they are written, for a comparison of two versions.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::PoisonError;

use super::RepositoryArgs;
use super::tree::{Tree, kustomization_file};

impl RepositoryArgs {
    /// The YAML and JSON files below a folder with their texts, whether something deploys them or not.
    pub fn written_files(&self, folder: &Path) -> Vec<(PathBuf, String)> {
        let Ok(tree) = Tree::scan(folder, &self.exclude, &self.texts) else { return Vec::new() };
        let files = tree.below(&tree.root, &|_| true).into_iter().filter(|path| path.is_file());
        files.filter_map(|file| Some((tree.shown(&file), tree.text(&file).ok()?))).collect()
    }

    /// The nearest kustomization of each file from which an environment got objects.
    pub fn used_kustomizations(&self) -> BTreeSet<PathBuf> {
        let opened = self.opened.lock().unwrap_or_else(PoisonError::into_inner);
        let parts = opened.values().flat_map(|repository| &repository.parts);
        let files: BTreeSet<_> =
            parts.flat_map(|part| &part.manifests).map(|manifest| &manifest.file).collect();
        let folders = files.into_iter().filter_map(|file| {
            file.ancestors().find(|folder| kustomization_file(folder).is_some())
        });
        folders.map(Path::to_owned).collect()
    }
}

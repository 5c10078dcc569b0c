//! What a patch needs to know about the user's files.

use std::path::{Path, PathBuf};

use netenf_policy::PolicyObject;

/// The file or the repository that may be changed.
pub trait Files {
    /// The policies that it deploys, each with its file.
    fn policies(&self) -> Vec<(&PolicyObject, &Path)>;

    /// One of its files with an object of the namespace.
    fn file_of_namespace(&self, namespace: &str) -> Option<&Path>;

    /// Whether a policy of this name exists, in the files or elsewhere.
    fn has_policy(&self, namespace: &str, name: &str) -> bool;

    /// Whether a kustomization adds its labels to the `matchLabels` of peers.
    fn adds_labels(&self) -> bool;

    /// Whether `file` is its own. A kustomization also deploys files from other folders, and files that
    /// other environments or namespaces share.
    fn contains(&self, file: &Path) -> bool;

    /// Whether anything exists at `path`.
    fn exists(&self, path: &Path) -> bool;

    /// The text of a file, or why it must stay as it is, such as "it is encrypted".
    fn read(&self, file: &Path) -> Result<String, String>;

    /// Where a new file for `namespace` is deployed together with `file`; `None` if there is no such place.
    fn folder_beside(&self, file: &Path, namespace: &str) -> Option<Folder>;
}

/// The place for a new file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Folder {
    /// The folder.
    pub path: PathBuf,
    /// The kustomizations that must list the file.
    pub listings: Vec<Listing>,
}

/// A kustomization that lists files of a folder.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listing {
    /// Its file.
    pub kustomization: PathBuf,
    /// What it writes before the name of a file, such as `./policies/`.
    pub prefix: String,
}

/// The texts of a changed file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileChange {
    /// `None` for a new file.
    pub old: Option<String>,
    /// The text to write.
    pub new: String,
}

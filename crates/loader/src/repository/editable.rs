//! A file or a repository whose policies may be changed: which of its files, and what deploys them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, PoisonError};

use super::tree::{Tree, items, kustomization_file, real_path, repository_top};
use super::{Repository, RepositoryArgs};
use crate::error::LoadError;
use crate::overlays::adds_labels;
use crate::template::CHART;

/// The first bytes of files that are compressed with gzip or zstd, or saved as UTF-16.
const OTHER_ENCODINGS: [&[u8]; 4] = [b"\x1f\x8b", b"\x28\xb5\x2f\xfd", b"\xff\xfe", b"\xfe\xff"];

/// The start of a value that SOPS has encrypted. It signs all values of a file, also the readable ones.
const ENCRYPTED: &str = "ENC[AES256_GCM,";

/// A file or a folder that the user wants to be changed.
#[derive(Debug)]
pub struct Editable {
    /// As the user wrote it.
    path: PathBuf,
    /// The top of its repository, without links. Nothing outside is written.
    top: PathBuf,
    args: RepositoryArgs,
}

impl Editable {
    /// Fails if `path` does not exist. The kustomizations and charts of a folder are rendered.
    pub fn new(path: &Path, args: &RepositoryArgs) -> Result<Self, LoadError> {
        let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty());
        let folder = if path.is_dir() { path } else { parent.unwrap_or(Path::new(".")) };
        let folder = path.metadata().and_then(|_| folder.canonicalize()).map_err(|error| {
            LoadError::failed(format!("cannot read {}", path.display()))
                .with_cause(error)
                .with_hint("give --into a file or a folder with your policies")
        })?;
        let args = RepositoryArgs { render: true, ..args.clone() };
        Ok(Self { path: path.to_owned(), top: repository_top(&folder).to_owned(), args })
    }

    /// Waits for the other commands that change the repository, and excludes them while the result
    /// exists. `None` where a folder cannot be locked, as on Windows.
    pub fn lock(&self) -> Option<std::fs::File> {
        let folder = std::fs::File::open(&self.top).ok()?;
        folder.lock().ok()?;
        Some(folder)
    }

    /// The file or the folder.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// How it is read.
    pub fn args(&self) -> &RepositoryArgs {
        &self.args
    }

    /// Whether `file`, as the loader names it, is the file or in the folder.
    pub fn contains(&self, file: &Path) -> bool {
        file.strip_prefix(&self.path).is_ok_and(|rest| !rest.starts_with(".."))
    }

    /// Whether the text of `file` does not show its objects, since it is a template or is encrypted.
    pub fn is_opaque(&self, file: &Path) -> bool {
        Self::is_template(file)
            || std::fs::read_to_string(file).is_ok_and(|text| text.contains(ENCRYPTED))
    }

    /// Whether `file` is a part of a Helm chart.
    fn is_template(file: &Path) -> bool {
        let Some(real) = real_path(file) else { return false };
        let mut folders = real.ancestors().filter(|folder| folder.ends_with("templates"));
        real.ends_with(CHART) || folders.any(|folder| folder.with_file_name(CHART).is_file())
    }

    /// The path to write for `file`, or why that must not be written.
    pub fn target(&self, file: &Path) -> Result<PathBuf, String> {
        let real = real_path(file).filter(|real| real.starts_with(&self.top));
        real.ok_or_else(|| "it is a link out of the repository".to_owned())
    }

    /// The text of a file, or why it cannot be changed safely.
    pub fn read(&self, file: &Path) -> Result<String, String> {
        if Self::is_template(file) {
            return Err("it is a Helm template".to_owned());
        }
        let real = self.target(file)?;
        if !real.is_file() {
            return Err("its objects are generated".to_owned());
        }
        let bytes = std::fs::read(real).map_err(|error| error.to_string())?;
        let is_plain =
            !OTHER_ENCODINGS.iter().any(|start| bytes.starts_with(start)) && !bytes.contains(&0);
        let text = String::from_utf8(bytes)
            .ok()
            .filter(|_| is_plain)
            .ok_or("it is compressed, or not in UTF-8")?;
        if text.contains(ENCRYPTED) {
            return Err("it has encrypted values".to_owned());
        }
        Ok(text)
    }

    /// The kustomization of the folder itself.
    pub fn kustomization(&self) -> Option<PathBuf> {
        kustomization_file(&self.path)
    }

    /// The outermost kustomization of the folder and the chosen environment that sets `namespace`.
    pub fn kustomization_of(&self, namespace: &str) -> Option<PathBuf> {
        let texts = BTreeMap::new();
        let tree = Tree::scan(&self.path, &[], &texts).ok()?;
        let files = tree.kustomizations.iter().filter_map(|folder| kustomization_file(folder));
        let files = files
            .filter(|file| tree.fields(file).is_ok_and(|fields| fields["namespace"] == namespace));
        let mut files: Vec<_> =
            files.map(|file| tree.shown(&file)).filter(|file| self.contains(file)).collect();
        if let Some((repository, chosen)) = self.chosen_environment() {
            files.retain(|file| {
                chosen.iter().any(|part| file.starts_with(&repository.parts[*part].folder))
            });
        }
        files.into_iter().min_by_key(|file| file.components().count())
    }

    /// The kustomizations in the folder and above it that list `file`, each with its entry.
    pub fn listings(&self, file: &Path) -> Vec<(PathBuf, String)> {
        let texts = BTreeMap::new();
        let (Ok(tree), Some(real)) = (Tree::scan(&self.path, &[], &texts), real_path(file)) else {
            return Vec::new();
        };
        let folders: BTreeSet<&Path> =
            tree.kustomizations.iter().map(PathBuf::as_path).chain(tree.tops()).collect();
        let listing = |folder: &Path| {
            let kustomization = kustomization_file(folder)?;
            let fields = tree.fields(&kustomization).ok()?;
            let mut entries = items(&fields["resources"]).iter().filter_map(|entry| entry.as_str());
            let entry = entries.find(|entry| tree.resolve(folder, entry).as_ref() == Ok(&real))?;
            Some((tree.shown(&kustomization), entry.to_owned()))
        };
        folders.into_iter().filter_map(listing).collect()
    }

    /// Whether a kustomization in the folder or above it adds labels to selectors.
    pub fn adds_labels(&self) -> bool {
        let texts = BTreeMap::new();
        // An overlay may have its base anywhere in the repository.
        let Ok(tree) = Tree::scan(
            if self.kustomization().is_some() { &self.top } else { &self.path },
            &[],
            &texts,
        ) else {
            return false;
        };
        let files = tree.kustomizations.iter().filter_map(|folder| kustomization_file(folder));
        files.filter_map(|file| tree.fields(&file).ok()).any(|fields| adds_labels(&fields))
    }

    /// The environments besides the chosen one that deploy `file`, or for a new file one beside it.
    /// Every folder that was read counts, since a base does not show its overlays.
    pub fn other_environments(&self, file: &Path) -> BTreeSet<String> {
        let Some(chosen) = &self.args.environment else { return BTreeSet::new() };
        let opened = self.args.opened.lock().unwrap_or_else(PoisonError::into_inner);
        opened.values().flat_map(|repository| repository.other_environments(chosen, file)).collect()
    }

    /// For a file that other environments share, the kustomization by which only the chosen one deploys it.
    pub fn overlay_of(&self, file: &Path) -> Option<PathBuf> {
        let (repository, chosen) = self.chosen_environment()?;
        let others = repository.environments.values().filter(|parts| **parts != chosen).flatten();
        let shared: BTreeSet<&PathBuf> =
            others.map(|part| &repository.parts[*part].folder).collect();
        let own = chosen.iter().map(|part| &repository.parts[*part]).find(|part| {
            !shared.contains(&part.folder)
                && part.manifests.iter().any(|manifest| manifest.file == file)
        })?;
        kustomization_file(&own.folder)
            .filter(|overlay| self.contains(overlay) && !self.other_environments(file).is_empty())
    }

    /// The repository, and the positions of the parts of `--environment`.
    fn chosen_environment(&self) -> Option<(Arc<Repository>, Vec<usize>)> {
        let name = self.args.environment.as_ref().filter(|_| self.path.is_dir())?;
        let repository = self.args.open(&self.path, None).ok()?;
        let parts = repository.find(name)?.clone();
        Some((repository, parts))
    }

    /// The flags that read the folder anew, with `texts` in place of its files.
    pub(crate) fn args_with(&self, texts: &BTreeMap<PathBuf, String>) -> RepositoryArgs {
        let texts = texts.iter().filter_map(|(file, text)| {
            Some((real_path(file)?, text.trim_start_matches('\u{feff}').to_owned()))
        });
        RepositoryArgs {
            texts: Arc::new(texts.collect()),
            opened: Arc::default(),
            ..self.args.clone()
        }
    }
}

impl Repository {
    fn other_environments(&self, chosen: &str, file: &Path) -> Vec<String> {
        let (Some(chosen), Some(real)) = (self.find(chosen), real_path(file)) else {
            return Vec::new();
        };
        // Each folder names its files as the user wrote that folder.
        let is_same = |other: &Path| {
            other.file_name() == file.file_name() && real_path(other).as_ref() == Some(&real)
        };
        let is_beside =
            |other: &Path| real_path(other).is_some_and(|other| other.parent() == real.parent());
        let is_known = self
            .parts
            .iter()
            .flat_map(|part| &part.manifests)
            .any(|manifest| is_same(&manifest.file));
        let has_file = |part: &usize| {
            let mut files = self.parts[*part].manifests.iter().map(|manifest| &manifest.file);
            files.any(|other| if is_known { is_same(other) } else { is_beside(other) })
        };
        let others = self
            .environments
            .iter()
            .filter(|(_, parts)| *parts != chosen && parts.iter().any(has_file));
        others.map(|(name, _)| name.clone()).collect()
    }
}

//! Renders a copy of a chart, without the dependencies that would have to be downloaded.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use super::part::Manifest;
use super::tree::{Tree, VALUES_FOLDERS, items};
use crate::template::{CHART, run_quietly, write_file};

/// The schema may refer to URLs, and the locks to what is left out.
const LEFT_OUT: [&str; 4] = [".git", "Chart.lock", "requirements.lock", "values.schema.json"];

/// How a chart is installed.
#[derive(Debug, Clone, Default)]
pub(super) struct Release {
    pub(super) name: String,
    /// Files with values, from the chart's folder.
    pub(super) files: Vec<PathBuf>,
    /// Texts with values, which replace those of the files.
    pub(super) values: Vec<String>,
    /// The arguments of `--set`.
    pub(super) parameters: Vec<String>,
}

impl Release {
    /// For a remote chart, those of its files that are in the repository. The others are in the chart.
    pub(super) fn own_files(&self) -> impl Iterator<Item = &PathBuf> {
        self.files.iter().filter(|file| file.is_absolute())
    }
}

/// Runs `helm template`, and adds what it leaves out to `unseen`.
pub(super) fn render(
    tree: &Tree<'_>,
    folder: &Path,
    (release, namespace): (&Release, &str),
    unseen: &mut BTreeSet<String>,
) -> Result<Vec<Manifest>, String> {
    let copy = tempfile::tempdir().map_err(|error| error.to_string())?;
    Copier { tree, unseen, open: Vec::new() }.copy(folder, &copy.path().join("chart"))?;
    let files = release.files.iter().map(|file| tree.text(&tree.resolve(folder, file)?));
    let text = template(copy.path(), (release, namespace), files.collect::<Result<_, _>>()?, &[])?;
    let manifests = text.split("\n---\n# Source: ").skip(1).filter_map(|part| {
        let (source, objects) = part.split_once('\n')?;
        let template = source.split_once('/').and_then(|(_, path)| tree.resolve(folder, path).ok());
        let file = tree.shown(&template.unwrap_or_else(|| folder.join(CHART)));
        Some(Manifest::new(file, Some(format!("{objects}\n"))))
    });
    Ok(manifests.collect())
}

/// The objects of a chart that was downloaded.
pub(super) fn render_archive(
    tree: &Tree<'_>,
    archive: &Path,
    (release, namespace): (&Release, &str),
) -> Result<String, String> {
    let copy = tempfile::tempdir().map_err(|error| error.to_string())?;
    std::fs::copy(archive, copy.path().join("chart")).map_err(|error| error.to_string())?;
    let files = release.files.iter().map(|file| {
        // Those that were found in the repository are absolute.
        if file.is_relative() {
            return Err(format!("its values in {} are not in the repository", file.display()));
        }
        tree.text(&tree.resolve(&tree.root, file)?)
    });
    // The schema may refer to URLs.
    template(
        copy.path(),
        (release, namespace),
        files.collect::<Result<_, _>>()?,
        &["--skip-schema-validation"],
    )
}

/// Helm without its plugins, which could be run for a URL or as a post-renderer.
pub(super) fn helm(temporary: &Path) -> Command {
    let mut helm = Command::new("helm");
    helm.env("HELM_PLUGINS", temporary.join("plugins"));
    helm
}

/// Renders `chart` in `folder`. `files` has the texts of the release's files.
fn template(
    folder: &Path,
    (release, namespace): (&Release, &str),
    files: Vec<String>,
    flags: &[&str],
) -> Result<String, String> {
    let mut helm = helm(folder);
    helm.args(["template", "--skip-tests", &format!("--namespace={namespace}")]).args(flags);
    for (number, text) in files.into_iter().chain(release.values.iter().cloned()).enumerate() {
        write_file(&folder.join(format!("values-{number}")), text)?;
        helm.arg(format!("--values=values-{number}"));
    }
    helm.args(release.parameters.iter().map(|parameter| format!("--set={parameter}")));
    Ok(format!("\n{}", run_quietly(helm.args(["--", &release.name, "./chart"]), folder)?))
}

/// The folders of the repository that a chart depends on.
pub(super) fn local_dependencies(tree: &Tree<'_>, folder: &Path) -> Vec<PathBuf> {
    let chart = tree.fields(&folder.join(CHART)).unwrap_or_default();
    items(&chart["dependencies"])
        .iter()
        .filter_map(|dependency| tree.resolve(folder, local_path(dependency)?).ok())
        .collect()
}

/// The files such as `values-prod.yaml` and `values/prod.yaml` in a chart, each with the name of its environment.
pub(super) fn variants(tree: &Tree<'_>, folder: &Path) -> Vec<(String, PathBuf)> {
    let inner = VALUES_FOLDERS.iter().flat_map(|name| tree.below(&folder.join(name), &|_| true));
    let files = tree
        .entries(folder)
        .unwrap_or_default()
        .into_iter()
        .chain(inner)
        .filter(|path| path.is_file());
    let named = files.filter_map(|file| {
        let stem = file.file_stem()?.to_str()?;
        let inner = file.parent().filter(|parent| *parent != folder);
        let name =
            stem.strip_prefix("values").or(stem.strip_suffix("values")).or(inner.map(|_| stem))?;
        let name = match name.trim_matches(['-', '.', '_']) {
            "" => inner?.file_name()?.to_str()?,
            name => name,
        }
        .to_owned();
        (name != "schema").then_some((name, file))
    });
    named.collect()
}

fn local_path(dependency: &Value) -> Option<&str> {
    dependency["repository"].as_str()?.strip_prefix("file://")
}

struct Copier<'a> {
    tree: &'a Tree<'a>,
    unseen: &'a mut BTreeSet<String>,
    /// The folders that are being copied.
    open: Vec<PathBuf>,
}

impl Copier<'_> {
    fn copy(&mut self, source: &Path, target: &Path) -> Result<(), String> {
        let (tree, shown) = (self.tree, self.tree.shown(source));
        let failed = |error| format!("cannot read {}: {error}", shown.display());
        let source = tree.resolve(&tree.root, source)?;
        if source.is_file() {
            return write_file(target, std::fs::read(&source).map_err(failed)?);
        }
        if self.open.contains(&source) {
            return Err(format!("{} includes itself", shown.display()));
        }
        self.open.push(source.clone());
        for entry in source.read_dir().map_err(failed)? {
            let entry = entry.map_err(failed)?;
            if !tree.is_excluded(&entry.path())
                && !LEFT_OUT.iter().any(|name| entry.file_name() == *name)
            {
                self.copy(&entry.path(), &target.join(entry.file_name()))?;
            }
        }
        for list in [CHART, "requirements.yaml"] {
            if source.join(CHART).is_file() && source.join(list).is_file() {
                self.copy_dependencies(&source, target, list)?;
            }
        }
        self.open.pop();
        Ok(())
    }

    fn copy_dependencies(
        &mut self,
        source: &Path,
        target: &Path,
        list: &str,
    ) -> Result<(), String> {
        let mut fields = self.tree.fields(&source.join(list))?;
        let entries = target.join("charts").read_dir().into_iter().flatten().flatten();
        let present: Vec<String> =
            entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
        let mut kept = Vec::new();
        for (number, dependency) in items(&fields["dependencies"]).iter().enumerate() {
            let name = dependency["name"].as_str().unwrap_or_default();
            let is_version = |rest: &str| {
                rest.trim_start_matches(['-', 'v'])
                    .starts_with(|letter: char| letter.is_ascii_digit())
            };
            let is_present = present
                .iter()
                .filter_map(|file| file.strip_prefix(name))
                .any(|rest| rest.is_empty() || is_version(rest));
            match local_path(dependency) {
                _ if is_present => {}
                Some(path) => {
                    self.copy(&source.join(path), &target.join(format!("charts/{number}")))?;
                }
                None => {
                    self.unseen.insert(format!("the chart {name}"));
                    continue;
                }
            }
            kept.push(dependency.clone());
        }
        if kept.len() == items(&fields["dependencies"]).len() {
            return Ok(());
        }
        fields["dependencies"] = kept.into();
        write_file(&target.join(list), fields.to_string())
    }
}

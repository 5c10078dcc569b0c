//! Renders a copy of a chart, without the dependencies that would have to be downloaded.

use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use super::part::{Manifest, Part};
use super::release::{MISSING_DEPENDENCY, Release};
use super::templates::Templates;
use super::tree::{Tree, VALUES_FOLDERS, items};
use crate::capabilities::{Capabilities, Destination};
use crate::template::{CHART, run_quietly, write_file};

/// The schema may refer to URLs, and the locks to what is left out.
const LEFT_OUT: [&str; 4] = [".git", "Chart.lock", "requirements.lock", "values.schema.json"];

/// Renders the charts of a repository for its cluster.
pub(super) struct Helm<'a> {
    tree: &'a Tree<'a>,
    destination: &'a Destination,
    /// Finding them reads every file, so it waits until a chart is rendered.
    capabilities: OnceCell<Capabilities>,
}

/// A temporary folder that has a chart as `chart`.
#[derive(Clone, Copy)]
struct Workspace<'a> {
    folder: &'a Path,
    /// Where the paths of files with values begin.
    origin: &'a Path,
    flags: &'a [&'a str],
}

impl<'a> Helm<'a> {
    pub(super) const fn new(tree: &'a Tree<'a>, destination: &'a Destination) -> Self {
        Self { tree, destination, capabilities: OnceCell::new() }
    }

    /// Renders the chart in `folder`, and notes in `part` what is left out or uncertain.
    pub(super) fn render(
        &self,
        folder: &Path,
        (release, namespace): (&Release, &str),
        part: &mut Part,
    ) -> Result<Vec<Manifest>, String> {
        let (tree, copy) = (self.tree, tempfile::tempdir().map_err(|error| error.to_string())?);
        let mut copier =
            Copier { tree, unseen: &mut part.unseen, open: Vec::new(), lacks_dependency: false };
        copier.copy(folder, &copy.path().join("chart"))?;
        let mut release = release.clone();
        if copier.lacks_dependency {
            release.doubt(MISSING_DEPENDENCY);
        }
        if release.replaces_defaults {
            write_file(&copy.path().join("chart/values.yaml"), "")?;
        }
        let workspace = Workspace { folder: copy.path(), origin: folder, flags: &[] };
        let text = self.template(workspace, (&release, namespace), part)?;
        let manifests = text.split("\n---\n# Source: ").skip(1).filter_map(|section| {
            let (source, objects) = section.split_once('\n')?;
            let template =
                source.split_once('/').and_then(|(_, path)| tree.resolve(folder, path).ok());
            let file = tree.shown(&template.unwrap_or_else(|| folder.join(CHART)));
            Some(Manifest::new(file, Some(format!("{objects}\n"))))
        });
        Ok(manifests.collect())
    }

    /// The objects of a chart that was downloaded.
    pub(super) fn render_archive(
        &self,
        archive: &Path,
        release: (&Release, &str),
        part: &mut Part,
    ) -> Result<String, String> {
        let copy = tempfile::tempdir().map_err(|error| error.to_string())?;
        std::fs::copy(archive, copy.path().join("chart")).map_err(|error| error.to_string())?;
        // The schema may refer to URLs.
        let flags = &["--skip-schema-validation"];
        let workspace = Workspace { folder: copy.path(), origin: &self.tree.root, flags };
        self.template(workspace, release, part)
    }

    fn template(
        &self,
        workspace: Workspace<'_>,
        (release, namespace): (&Release, &str),
        part: &mut Part,
    ) -> Result<String, String> {
        let Workspace { folder, origin, flags } = workspace;
        let files =
            release.files.iter().map(|file| self.tree.text(&self.tree.resolve(origin, file)?));
        let values: Vec<String> =
            files.chain(release.values.iter().cloned().map(Ok)).collect::<Result<_, _>>()?;
        let mut arguments = vec![format!("--namespace={namespace}")];
        for (number, text) in values.iter().enumerate() {
            write_file(&folder.join(format!("values-{number}")), text)?;
            arguments.push(format!("--values=values-{number}"));
        }
        arguments.extend(release.parameter_flags());
        let run = |capabilities: &Capabilities| {
            let mut helm = helm(folder);
            helm.args(["template", "--skip-tests"]).args(flags).args(capabilities.flags());
            run_quietly(helm.args(&arguments).args(["--", &release.name, "./chart"]), folder)
        };
        let capabilities = self.capabilities(release, &values);
        let text = run(&capabilities)?;
        let templates = Templates::read(&folder.join("chart"));
        let others = templates.alternatives(&capabilities);
        let others: Vec<_> =
            others.iter().filter_map(|(other, doubt)| Some((run(other).ok()?, *doubt))).collect();
        part.uncertain.extend(release.uncertain(&templates, namespace, &text, &others));
        Ok(format!("\n{text}"))
    }

    /// Those of the cluster, the files and the release.
    fn capabilities(&self, release: &Release, values: &[String]) -> Capabilities {
        let common = self.capabilities.get_or_init(|| {
            let mut all = self.destination.capabilities().clone();
            let definitions = self
                .tree
                .charts
                .iter()
                .flat_map(|chart| self.tree.below(&chart.join("crds"), &|_| true));
            for file in
                self.tree.files.iter().cloned().chain(definitions).filter(|path| path.is_file())
            {
                all.add_files(&file);
            }
            all
        });
        let mut all = release.capabilities.clone();
        all.apis.extend(common.apis.iter().cloned());
        all.version = all.version.or_else(|| common.version.clone());
        all.is_complete |= common.is_complete;
        // Values configure a monitor only for a cluster that has its kind.
        let mut texts = values
            .iter()
            .cloned()
            .chain(release.parameter_flags())
            .map(|text| text.to_ascii_lowercase());
        if !all.is_complete
            && texts.any(|text| text.contains("servicemonitor") || text.contains("podmonitor"))
        {
            all.add_monitoring();
        }
        all
    }
}

/// Helm without its plugins, which could be run for a URL or as a post-renderer.
pub(super) fn helm(temporary: &Path) -> Command {
    let mut helm = Command::new("helm");
    helm.env("HELM_PLUGINS", temporary.join("plugins"));
    helm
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
    /// Whether a chart was left out that would have to be downloaded.
    lacks_dependency: bool,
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
                    self.lacks_dependency = true;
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

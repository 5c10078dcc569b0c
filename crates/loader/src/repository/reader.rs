//! Reads or renders a folder, and follows its objects of Flux and Argo CD to further ones.

use std::collections::{BTreeSet, VecDeque};
use std::path::{Path, PathBuf};

use glob::Pattern;
use netenf_learn::name::short_hash;
use netenf_overview::Releases;
use serde_json::{Value, json};

use super::chart::Helm;
use super::gitops::{self, Method, Target};
use super::kustomization::Build;
use super::part::{Manifest, Part};
use super::remote_chart::Fetcher;
use super::tree::{Tree, documents, kustomization_file};
use super::values_from::{self, Shared};
use super::variables::{Settings, Variables};
use crate::error::LoadError;
use crate::template::{CHART, Template, needs_rendering};

/// How often one folder may lead to itself, which it does for the bootstrap of a cluster.
const MAX_REPEATS: usize = 2;

pub(super) struct Reader<'a> {
    pub(super) tree: &'a Tree<'a>,
    /// Set if charts and kustomizations may be rendered.
    pub(super) helm: Option<&'a Helm<'a>>,
    pub(super) shared: &'a Shared,
    /// Set if remote charts may be downloaded.
    pub(super) fetcher: Option<&'a Fetcher<'a>>,
    /// The namespace where nothing names one.
    pub(super) namespace: &'a str,
    /// Whether there may be alternatives. Otherwise most files need no parsing here.
    pub(super) has_choice: bool,
}

/// A part with all that it deploys.
#[derive(Default)]
pub(super) struct Family {
    pub(super) parts: Vec<Part>,
    /// The files and folders of all parts but the first.
    pub(super) reached: BTreeSet<PathBuf>,
}

impl Reader<'_> {
    /// `first` says how the target is reached.
    pub(super) fn load(&self, target: Target, first: Part) -> Result<Family, LoadError> {
        let (mut family, mut seen) = (Family::default(), BTreeSet::new());
        let mut waiting = VecDeque::from([(target, first, Vec::new())]);
        let mut settings = Settings::new();
        while let Some((target, mut part, mut outer)) = waiting.pop_front() {
            let Some(folder) =
                target.folder.as_ref().filter(|folder| !self.tree.is_excluded(folder))
            else {
                continue;
            };
            if outer.iter().filter(|other| *other == folder).count() > MAX_REPEATS {
                continue;
            }
            let used = self.read(&target, folder, &mut part)?;
            if !outer.is_empty() {
                family.reached.extend(used.into_iter().chain([folder.clone()]));
            }
            let next = self.inspect(&mut part, &target, &mut settings, outer.is_empty());
            outer.push(folder.clone());
            for next in
                next.into_iter().filter(|next| seen.insert(format!("{next:?} {:?}", part.variants)))
            {
                let folders = next.folder.iter().flat_map(|folder| self.tree.names(folder));
                let route =
                    part.route.iter().cloned().chain(folders).chain([next.name.clone()]).collect();
                let variants = part.variants.iter().chain(&next.cluster).cloned().collect();
                let cluster = next.cluster.clone().or(part.cluster.clone());
                waiting.push_back((
                    next,
                    Part { route, variants, cluster, is_aside: part.is_aside, ..Part::default() },
                    outer.clone(),
                ));
            }
            family.parts.push(part);
        }
        Ok(family)
    }

    /// Gives the part its manifests, and returns the files and folders that they are from.
    fn read(
        &self,
        target: &Target,
        folder: &Path,
        part: &mut Part,
    ) -> Result<BTreeSet<PathBuf>, LoadError> {
        let tree = self.tree;
        (part.folder, part.namespace) = (tree.shown(folder), target.namespace.clone());
        if target.is_guessed {
            let (name, folder) = (&target.name, part.folder.display());
            part.notes.insert(format!("guessed: the Kustomization {name} deploys {folder}, since its path is not at the top"));
        }
        let build = match &target.method {
            Method::Files(files) => {
                part.manifests = self.unchanged(files);
                return Ok(BTreeSet::new());
            }
            Method::Chart(release) => {
                let helm = self
                    .helm
                    .ok_or_else(|| needs_rendering(Template::Chart, &part.folder, None))?;
                let namespace = target.namespace.as_deref().unwrap_or(self.namespace);
                match helm.render(folder, (release, namespace), part) {
                    Ok(manifests) => part.manifests = manifests,
                    Err(problem) => part.failure = Some(problem),
                }
                return Ok(BTreeSet::new());
            }
            Method::Kustomization => Build::of_folder(tree, folder),
            Method::Overlay(fields) => {
                let mut fields = fields.clone();
                fields["resources"] = paths(&self.resources(folder));
                Build::of_fields(tree, folder, &fields)
            }
            Method::Directory(settings) => Build::of_fields(
                tree,
                folder,
                &json!({"resources": paths(&self.selected_files(folder, settings))}),
            ),
        };
        let manifests = match &build.failure {
            _ if build.changes_objects && self.helm.is_none() => {
                return Err(needs_rendering(Template::Kustomization, &part.folder, None));
            }
            Some(problem) => Err(problem.clone()),
            None if build.changes_objects => build.render(tree, folder),
            None => Ok(self.unchanged(&build.resources)),
        };
        match manifests {
            Ok(manifests) => part.manifests = manifests,
            Err(problem) => part.failure = Some(problem),
        }
        part.unseen.extend(build.unseen);
        if !part.unseen.is_empty() || part.failure.is_some() {
            part.unrendered.extend(build.namespaces);
        }
        Ok(build.used)
    }

    fn unchanged(&self, files: &[PathBuf]) -> Vec<Manifest> {
        files
            .iter()
            .map(|file| Manifest::new(self.tree.shown(file), self.tree.replacement(file)))
            .collect()
    }

    /// The folder's kustomization, or else what Flux lists in the one that it generates.
    fn resources(&self, folder: &Path) -> Vec<PathBuf> {
        if kustomization_file(folder).is_some() {
            return vec![folder.to_owned()];
        }
        let mut found = self.tree.below(folder, &|inner| {
            kustomization_file(inner).is_none() && !inner.join(CHART).exists()
        });
        found.retain(|path| {
            if path.is_dir() {
                kustomization_file(path).is_some()
            } else {
                self.tree.has_objects(path)
            }
        });
        found
    }

    fn selected_files(&self, folder: &Path, settings: &Value) -> Vec<PathBuf> {
        let matches = |field: &str, file: &Path| {
            let patterns = settings[field]
                .as_str()
                .filter(|text| !text.is_empty())?
                .trim_matches(['{', '}'])
                .split(',');
            let name = file.strip_prefix(folder).ok()?;
            Some(
                patterns
                    .filter_map(|pattern| Pattern::new(pattern).ok())
                    .any(|pattern| pattern.matches_path(name)),
            )
        };
        let mut found = self.tree.below(folder, &|_| settings["recurse"] == true);
        found.retain(|path| {
            !path.is_dir()
                && matches("include", path) != Some(false)
                && matches("exclude", path) != Some(true)
                && self.tree.has_objects(path)
        });
        found
    }

    /// Replaces variables, notes what the objects claim, and returns what they deploy from the repository.
    fn inspect(
        &self,
        part: &mut Part,
        target: &Target,
        settings: &mut Settings,
        is_first: bool,
    ) -> Vec<Target> {
        let variables = Variables::of(&target.post_build, settings);
        let default = target.namespace.as_deref().unwrap_or(self.namespace);
        let lacks_pods = !part.unseen.is_empty() || part.failure.is_some();
        let (mut manifests, mut next) = (std::mem::take(&mut part.manifests), Vec::new());
        let mut namespaces = BTreeSet::from([default.to_owned()]);
        let (mut of_charts, mut objects) = (Vec::new(), Vec::new());
        let is_needed = self.has_choice || lacks_pods;
        for manifest in &mut manifests {
            let Some(text) = self.substitute(manifest, variables.as_ref()) else { continue };
            let may_have_values = self.helm.is_some() && text.contains("ConfigMap");
            if is_needed
                || may_have_values
                || gitops::GROUPS.iter().any(|group| text.contains(group))
            {
                objects.extend(
                    documents(&text).into_iter().map(|object| (manifest.file.clone(), object)),
                );
            }
        }
        for (_, object) in objects.iter().filter(|(_, object)| object["kind"] == "ConfigMap") {
            add_config_map(object, default, part, settings);
        }
        for (file, object) in &objects {
            let namespace = object["metadata"]["namespace"].as_str().unwrap_or(default);
            let targets = self.targets(object, (namespace, file), part);
            let mut missing = Vec::new();
            for remote in targets.iter().filter(|target| target.folder.is_none()) {
                if let Method::Chart(release) = &remote.method {
                    part.files_of_values.extend(release.files.iter().cloned());
                }
                match self.render_remote(remote, file, part) {
                    Some(rendered) => of_charts.push(rendered),
                    None => missing.push(remote),
                }
            }
            // Overlays of one base may differ only in a prefix of the names.
            if is_first && has_pods(object) {
                part.claims.insert(format!("{namespace} {}", file.display()), None);
            }
            if object["kind"] != "HelmRelease" {
                for remote in &missing {
                    self.add_values(remote, namespace, part);
                }
            }
            note(part, object, namespace, (&targets, &missing));
            namespaces.insert(namespace.to_owned());
            next.extend(targets.into_iter().filter(|target| target.folder.is_some()));
        }
        if lacks_pods {
            part.unrendered.extend(namespaces);
        }
        manifests.append(&mut of_charts);
        (part.manifests, part.lacks_pods) = (manifests, lacks_pods);
        next
    }

    /// What an object deploys. The charts that will be rendered get the values of their ConfigMaps.
    fn targets(
        &self,
        object: &Value,
        (namespace, file): (&str, &Path),
        part: &mut Part,
    ) -> Vec<Target> {
        let mut targets = gitops::targets(self.tree, object, (namespace, file));
        for target in &mut targets {
            part.unfollowed.extend(target.unfollowed.clone());
            if let Method::Chart(release) = &mut target.method
                && (target.folder.is_some() || self.fetcher.is_some())
            {
                values_from::add(
                    release,
                    (&object["spec"]["valuesFrom"], namespace),
                    part,
                    self.shared,
                );
            }
        }
        targets
    }

    /// Keeps the values of an Application in `namespace` whose chart is not rendered.
    fn add_values(&self, target: &Target, namespace: &str, part: &mut Part) {
        match gitops::with_values(self.tree, target, namespace) {
            Ok(application) => part.applications.extend(application),
            Err(problem) => drop(
                part.notes.insert(format!("not read: the values of {}: {problem}", target.name)),
            ),
        }
    }

    /// The objects of a remote chart that a release in `file` installs, if charts may be fetched.
    fn render_remote(&self, target: &Target, file: &Path, part: &mut Part) -> Option<Manifest> {
        let (fetcher, remote) = self.fetcher.zip(target.remote_chart.as_ref())?;
        let Method::Chart(release) = &target.method else { return None };
        let namespace = target.namespace.as_deref().unwrap_or(self.namespace);
        let (step, text) = match fetcher.fetch(remote, file) {
            Ok(archive) => {
                ("rendered", self.helm?.render_archive(&archive, (release, namespace), part))
            }
            Err(problem) => ("fetched", Err(problem)),
        };
        if let Err(problem) = &text {
            part.notes.insert(format!("not {step}: the chart of {}: {problem}", target.name));
        }
        Some(Manifest {
            file: file.to_owned(),
            rendered: Some(text.ok()?),
            namespace: Some(namespace.to_owned()),
        })
    }

    /// Returns the text. One that cannot be read is left to the reader of the objects.
    fn substitute(&self, manifest: &mut Manifest, variables: Option<&Variables>) -> Option<String> {
        let text = manifest.rendered.clone().or_else(|| self.tree.text(&manifest.file).ok())?;
        match variables.filter(|_| text.contains("${")) {
            Some(variables) => Some(manifest.rendered.insert(variables.replace_in(&text)).clone()),
            None => Some(text),
        }
    }
}

/// Keeps the data of a `ConfigMap` for values and variables, unless it is encrypted.
fn add_config_map(object: &Value, default: &str, part: &mut Part, settings: &mut Settings) {
    let Some(name) = object["metadata"]["name"].as_str() else { return };
    let namespace = object["metadata"]["namespace"].as_str().unwrap_or(default);
    let data = if object["sops"].is_null() { &object["data"] } else { &Value::Null };
    for entry in
        [settings.entry(name.to_owned()), part.config_maps.entry(format!("{namespace}/{name}"))]
    {
        let known = entry.or_insert_with(|| data.clone());
        // It is unknown which of two is meant.
        if known != data {
            *known = Value::Null;
        }
    }
}

/// `missing` has those of the object's `targets` that are not rendered.
fn note(
    part: &mut Part,
    object: &Value,
    namespace: &str,
    (targets, missing): (&[Target], &[&Target]),
) {
    let [kind, name] = [&object["kind"], &object["metadata"]["name"]]
        .map(|field| field.as_str().unwrap_or_default());
    let claim = format!("{namespace}/{kind}/{name} {}", object["apiVersion"]);
    if has_pods(object) && !name.is_empty() {
        part.claims.insert(claim, None);
    } else if kind.ends_with("Policy") || !targets.is_empty() {
        part.claims.insert(claim, Some(short_hash(&object["spec"].to_string())));
    }
    if kind != "Kustomization" {
        let is_release =
            |target: &&Target| target.folder.is_none() || matches!(target.method, Method::Chart(_));
        let total = targets.iter().filter(is_release).count();
        part.releases += Releases { total, rendered: total - missing.len() };
    }
    for remote in missing {
        part.unseen.insert(format!("{kind} {name}"));
        part.unrendered.extend(remote.namespace.clone());
    }
    if !targets.is_empty() {
        part.followed.insert(format!("{kind}/{name}"));
    }
}

fn has_pods(object: &Value) -> bool {
    let spec = &object["spec"];
    spec["jobTemplate"].is_object()
        || spec["containers"].is_array()
        || spec["template"]["spec"]["containers"].is_array()
}

fn paths(paths: &[PathBuf]) -> Value {
    paths.iter().map(|path| path.to_string_lossy()).collect()
}

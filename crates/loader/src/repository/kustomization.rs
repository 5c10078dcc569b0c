//! Follows a kustomization to its files, and renders a copy that refers to nothing else.
//!
//! In the copy each kustomization is a numbered folder, with its files in numbered subfolders.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::{Map, Value, json};

use super::part::Manifest;
use super::tree::{Tree, documents, items, kustomization_file};
use crate::template::{KUSTOMIZATIONS, run_quietly, write_file};

/// The most kustomizations that include each other.
const MAX_DEPTH: usize = 64;

/// A kustomization with all that it includes.
#[derive(Default)]
pub(super) struct Build {
    /// The files that it lists as resources.
    pub(super) resources: Vec<PathBuf>,
    /// All files and folders that it uses.
    pub(super) used: BTreeSet<PathBuf>,
    /// What was left out, since it is remote or needs a plugin.
    pub(super) unseen: BTreeSet<String>,
    /// The namespaces that it sets.
    pub(super) namespaces: BTreeSet<String>,
    pub(super) failure: Option<String>,
    /// Whether it does more than list files.
    pub(super) changes_objects: bool,
    /// The fields of each kustomization of the copy.
    copies: Vec<Map<String, Value>>,
    numbers: BTreeMap<PathBuf, usize>,
    /// The files of the copy: the number of their kustomization, their name there, and their origin.
    files: Vec<(usize, String, PathBuf)>,
    /// The kustomizations that are being read.
    open: Vec<PathBuf>,
}

/// The kustomization that is being read.
#[derive(Clone, Copy)]
struct Place<'a> {
    tree: &'a Tree<'a>,
    folder: &'a Path,
    number: usize,
}

impl Build {
    /// Reads the kustomization of a folder.
    pub(super) fn of_folder(tree: &Tree<'_>, folder: &Path) -> Self {
        let mut build = Self::default();
        if let Err(problem) = build.include(tree, folder) {
            build.failure = Some(problem);
        }
        build
    }

    /// Reads a kustomization that Flux or Argo CD would write into a folder.
    pub(super) fn of_fields(tree: &Tree<'_>, folder: &Path, fields: &Value) -> Self {
        let mut build = Self::default();
        build.add(tree, folder, fields);
        build
    }

    /// Runs `kubectl kustomize`. Generated objects count as those of `folder`.
    pub(super) fn render(&self, tree: &Tree<'_>, folder: &Path) -> Result<Vec<Manifest>, String> {
        let copy = tempfile::tempdir().map_err(|error| error.to_string())?;
        for (number, name, origin) in &self.files {
            write_file(&copy.path().join(format!("{number}/{name}")), tree.text(origin)?)?;
        }
        for (number, mut fields) in self.copies.iter().cloned().enumerate() {
            if !self.unseen.is_empty() {
                self.make_patches_optional(tree, &mut fields)?;
            }
            fields.entry("resources").or_insert_with(|| json!([]));
            if number == 0 {
                fields.insert("buildMetadata".to_owned(), json!(["originAnnotations"]));
            }
            write_file(
                &copy.path().join(format!("{number}/{}", KUSTOMIZATIONS[0])),
                Value::Object(fields).to_string(),
            )?;
        }
        let text = run_quietly(Command::new("kubectl").args(["kustomize", "0"]), copy.path())?;
        let manifests = text.split("\n---\n").map(|object| {
            let annotation = object
                .split_once("config.kubernetes.io/origin: |\n")
                .and_then(|(_, rest)| rest.lines().next());
            let origin =
                annotation.and_then(|line| self.origin(line.trim().strip_prefix("path: ")?));
            Manifest {
                namespace: None,
                file: tree.shown(origin.unwrap_or(folder)),
                rendered: Some(format!("{object}\n")),
            }
        });
        Ok(manifests.collect())
    }

    fn origin(&self, name: &str) -> Option<&Path> {
        let (.., origin) = self.files.get(name.rsplit('/').nth(1)?.parse::<usize>().ok()?)?;
        Some(origin)
    }

    /// Gives each patch a target. Without one, it fails if its object is in a remote resource.
    fn make_patches_optional(
        &self,
        tree: &Tree<'_>,
        fields: &mut Map<String, Value>,
    ) -> Result<(), String> {
        let lists = ["patchesstrategicmerge", "patches"]
            .map(|name| fields.remove(name).unwrap_or_default());
        let mut patches = Vec::new();
        for patch in lists.iter().flat_map(items) {
            let source = patch.as_str().or(patch["path"].as_str()).or(patch["patch"].as_str());
            let Some(source) = source.filter(|_| patch["target"].is_null()) else {
                patches.push(patch.clone());
                continue;
            };
            let text = self
                .origin(source)
                .map_or_else(|| Ok(source.to_owned()), |file| tree.text(file))?;
            patches.extend(documents(&text).iter().map(|object| {
                json!({"patch": object.to_string(), "target": {"kind": object["kind"], "name": object["metadata"]["name"]}})
            }));
        }
        fields.insert("patches".to_owned(), patches.into());
        Ok(())
    }

    fn include(&mut self, tree: &Tree<'_>, folder: &Path) -> Result<usize, String> {
        let shown = tree.shown(folder);
        if self.open.len() >= MAX_DEPTH || self.open.iter().any(|outer| outer == folder) {
            return Err(format!(
                "{} includes itself, or more than {MAX_DEPTH} levels",
                shown.display()
            ));
        }
        if let Some(number) = self.numbers.get(folder) {
            return Ok(*number);
        }
        let file = kustomization_file(folder)
            .ok_or_else(|| format!("{} has no kustomization", shown.display()))?;
        let fields = tree.fields(&file)?;
        self.open.push(folder.to_owned());
        let number = self.add(tree, folder, &fields);
        self.open.pop();
        self.numbers.insert(folder.to_owned(), number);
        Ok(number)
    }

    fn add(&mut self, tree: &Tree<'_>, folder: &Path, fields: &Value) -> usize {
        let place = Place { tree, folder, number: self.copies.len() };
        self.copies.push(Map::new());
        for (name, value) in
            fields.as_object().into_iter().flatten().filter(|(_, value)| !value.is_null())
        {
            let name = folded(name);
            let is_plain =
                ["apiversion", "bases", "kind", "metadata", "resources"].contains(&&*name);
            self.changes_objects |= !is_plain;
            if let Some(value) = self.copy_field(place, &name, value.clone()) {
                self.copies[place.number].insert(name, value);
            }
        }
        place.number
    }

    /// The field in the copy; `None` if it is left out.
    fn copy_field(&mut self, place: Place<'_>, name: &str, mut value: Value) -> Option<Value> {
        match name {
            "bases" | "components" | "resources" => {
                value = self.copy_list(place, &value, Self::copy_resource);
            }
            "patchesstrategicmerge" => value = self.copy_list(place, &value, Self::copy_patch),
            "configurations" | "crds" => {
                value = self.copy_list(place, &value, Self::copy_file);
            }
            "transformers" => value = self.copy_list(place, &value, Self::copy_transformer),
            "configmapgenerator" | "openapi" | "patches" | "patchesjson6902" | "replacements" => {
                self.copy_paths(place, &mut value);
            }
            "secretgenerator" => {
                // These files are often kept out of Git.
                let failure = self.failure.take();
                self.copy_paths(place, &mut value);
                self.failure = failure;
            }
            "generators" | "helmcharts" | "helmchartinflationgenerator" => {
                let what = if name == "generators" { name } else { "helmCharts" };
                self.unseen
                    .insert(format!("the {what} of {}", place.tree.shown(place.folder).display()));
                self.namespaces.extend(
                    items(&value)
                        .iter()
                        .filter_map(|chart| Some(chart["namespace"].as_str()?.to_owned())),
                );
                return None;
            }
            "buildmetadata" | "helmglobals" | "validators" => return None,
            "namespace" => self.namespaces.extend(value.as_str().map(str::to_owned)),
            _ => {}
        }
        Some(value)
    }

    fn copy_list(
        &mut self,
        place: Place<'_>,
        list: &Value,
        copy: fn(&mut Self, Place<'_>, &str) -> Result<Option<String>, String>,
    ) -> Value {
        let invalid = || {
            format!(
                "the kustomization of {} lacks a list of paths",
                place.tree.shown(place.folder).display()
            )
        };
        if !list.is_array() {
            self.failure.get_or_insert_with(invalid);
        }
        let mut copies = Vec::new();
        for entry in items(list) {
            match entry.as_str().ok_or_else(invalid).and_then(|name| copy(self, place, name)) {
                Ok(name) => copies.extend(name),
                Err(problem) => drop(self.failure.get_or_insert(problem)),
            }
        }
        copies.into()
    }

    fn copy_resource(&mut self, place: Place<'_>, name: &str) -> Result<Option<String>, String> {
        let path = match place.tree.resolve(place.folder, name) {
            Err(_) if is_remote(name) => {
                // A URL may have a token.
                self.unseen.insert(format!(
                    "a remote resource of {}",
                    place.tree.shown(place.folder).display()
                ));
                return Ok(None);
            }
            other => other?,
        };
        if place.tree.is_excluded(&path) {
            return Ok(None);
        }
        self.used.insert(path.clone());
        if path.is_dir() {
            return Ok(Some(format!("../{}", self.include(place.tree, &path)?)));
        }
        self.resources.push(path.clone());
        Ok(Some(self.add_file(place, path)))
    }

    /// Takes a path, or a patch that stands in place of one. No URL begins with a line break.
    fn copy_patch(&mut self, place: Place<'_>, name: &str) -> Result<Option<String>, String> {
        if name.contains('\n') || name.starts_with('{') {
            return Ok(Some(format!("\n{name}")));
        }
        self.copy_file(place, name)
    }

    /// Takes a path or `KEY=PATH`.
    fn copy_file(&mut self, place: Place<'_>, name: &str) -> Result<Option<String>, String> {
        if name.contains("://") {
            return Err("a patch or a value is in a remote file".to_owned());
        }
        let (key, name) = name.split_at(name.find('=').map_or(0, |position| position + 1));
        let path = place.tree.resolve(place.folder, name)?;
        Ok(Some(format!("{key}{}", self.add_file(place, path))))
    }

    /// Returns the transformers of a file as text, with the paths of the copy.
    fn copy_transformer(&mut self, place: Place<'_>, name: &str) -> Result<Option<String>, String> {
        let mut all = if name.contains('\n') {
            documents(name)
        } else {
            let file = place.tree.resolve(place.folder, name)?;
            self.used.insert(file.clone());
            documents(&place.tree.text(&file)?)
        };
        if all.is_empty() || all.iter().any(|transformer| transformer["apiVersion"] != "builtin") {
            return Err("a transformer is not built in, and plugins are not run".to_owned());
        }
        let texts = all.iter_mut().map(|transformer| {
            self.copy_paths(place, transformer);
            format!("---\n{transformer}\n")
        });
        Ok(Some(texts.collect()))
    }

    /// Replaces the paths in a patch, generator or transformer, or in a list of them.
    fn copy_paths(&mut self, place: Place<'_>, value: &mut Value) {
        if let Value::Array(list) = value {
            for entry in list {
                // Old versions list the files of patches.
                if entry.is_string() {
                    *entry = json!({"path": entry.take()});
                }
                self.copy_paths(place, entry);
            }
        }
        for (name, value) in
            value.as_object_mut().into_iter().flatten().filter(|(_, value)| !value.is_null())
        {
            match &*folded(name) {
                "paths" => *value = self.copy_list(place, value, Self::copy_patch),
                "envs" | "files" => {
                    *value = self.copy_list(place, value, Self::copy_file);
                }
                "env" | "path" | "targetfilepath" => {
                    *value = self.copy_list(place, &json!([value]), Self::copy_file)[0].clone();
                }
                "replacements" => self.copy_paths(place, value),
                _ => {}
            }
        }
    }

    fn add_file(&mut self, place: Place<'_>, path: PathBuf) -> String {
        let name =
            format!("{}/{}", self.files.len(), path.file_name().unwrap_or_default().display());
        self.used.insert(path.clone());
        self.files.push((place.number, name.clone(), path));
        name
    }
}

/// The name of a field as kustomize compares it: in any letter case, also that of `ſ`.
fn folded(name: &str) -> String {
    name.to_uppercase().to_lowercase()
}

fn is_remote(name: &str) -> bool {
    name.contains("://")
        || name.starts_with("git@")
        || name.starts_with("github.com")
        || name.contains("?ref=")
}

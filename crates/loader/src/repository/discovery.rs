//! Finds the folders that are deployed as a whole, which are those that nothing else includes.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use netenf_learn::wording::{list_some, pluralize};

use super::chart::{self, Helm};
use super::environment;
use super::gitops::{self, Method, Target};
use super::kustomization::Build;
use super::part::Part;
use super::reader::{Family, Reader};
use super::release::Release;
use super::remote_chart::Fetcher;
use super::tree::{Tree, kustomization_file};
use super::values_from::Shared;
use crate::error::LoadError;
use crate::template::CHART;

/// Folders whose objects are not deployed with the others.
const EXAMPLE_FOLDERS: [&str; 8] =
    ["docs", "e2e", "example", "examples", "fixtures", "samples", "testdata", "tests"];

pub(super) struct Found {
    pub(super) parts: Vec<Part>,
    pub(super) is_plain: bool,
    pub(super) notes: Vec<String>,
}

/// A folder that no kustomization or chart includes.
struct Candidate {
    folder: PathBuf,
    method: Method,
    /// The name of a chart's file of values.
    variant: Option<String>,
    /// Whether it may have objects of Flux or Argo CD.
    may_deploy: bool,
}

pub(super) fn discover(
    tree: &Tree<'_>,
    (helm, fetcher): (Option<&Helm<'_>>, Option<&Fetcher<'_>>),
    namespace: &str,
    shared: &Shared,
) -> Result<Found, LoadError> {
    let (mut candidates, mut used) = kustomizations(tree);
    let unused = tree.files.iter().filter(|file| !used.contains(*file));
    let (objects, mut others): (Vec<_>, Vec<_>) = unused.partition(|file| tree.has_objects(file));
    let (mut unlisted, loose): (Vec<_>, Vec<_>) =
        objects.into_iter().partition(|file| is_in_kustomization(tree, file));
    candidates.extend(folders(tree, &loose).chain(charts(tree)));
    let reader = Reader {
        tree,
        helm,
        shared,
        fetcher,
        namespace,
        has_choice: candidates.len() > 1 || !tree.kustomizations.is_empty(),
    };
    let families = load(&reader, candidates)?;
    let has_gitops = families.iter().any(|family| !family.reached.is_empty());
    let is_plain = !has_gitops && tree.kustomizations.is_empty() && tree.charts.is_empty();
    let mut parts = Vec::new();
    for family in families {
        let is_deployed = !has_gitops || !family.reached.is_empty();
        used.extend(family.reached);
        parts.extend(family.parts.into_iter().map(|mut part| {
            part.is_aside |= !is_deployed
                && part.followed.is_empty()
                && !part.route.iter().any(|name| name == "clusters");
            part
        }));
    }
    // Folders of loose files are often named after their namespaces.
    if is_plain && !environment::share_a_namespace(&parts) {
        for part in &mut parts {
            (part.is_aside, part.variants) = Default::default();
        }
    }
    environment::join_synonyms(&mut parts);
    unlisted.retain(|file| !used.contains(*file));
    let of_values: BTreeSet<_> = parts.iter().flat_map(|part| &part.files_of_values).collect();
    others.retain(|file| !of_values.contains(file));
    let skipped =
        [(others, "without Kubernetes objects"), (unlisted, "that no kustomization lists")];
    let notes = skipped.iter().filter(|(files, _)| !files.is_empty()).map(|(files, why)| {
        let names = list_some(files.iter().map(|file| tree.shown(file).display().to_string()), 3);
        format!("skipped: {} {why}: {names}", pluralize(files.len(), "file"))
    });
    Ok(Found { parts, is_plain, notes: notes.collect() })
}

/// Loads the candidates that no other one deploys.
fn load(reader: &Reader<'_>, mut candidates: Vec<Candidate>) -> Result<Vec<Family>, LoadError> {
    let tree = reader.tree;
    // What these deploy need not be rendered by itself.
    candidates.sort_by_key(|candidate| !candidate.may_deploy);
    let (mut families, mut reached) = (Vec::new(), BTreeMap::new());
    let mut unfollowed = BTreeSet::new();
    for Candidate { folder, mut method, variant, .. } in candidates {
        let own = if let Method::Files(files) = &mut method {
            files.retain(|file| !reached.contains_key(file));
            files.clone()
        } else {
            vec![folder.clone()]
        };
        if own.iter().all(|path| reached.contains_key(path)) {
            continue;
        }
        if let Method::Chart(release) = &mut method
            && unfollowed.contains(&folder)
        {
            release.doubt("Argo CD installs it with a plugin or with unknown parameters");
        }
        let route: Vec<String> = tree.names(&folder).into_iter().chain(variant).collect();
        let is_aside = is_in_kustomization(tree, &folder)
            || route.iter().any(|name| EXAMPLE_FOLDERS.contains(&&**name));
        let first = Part {
            variants: environment::known_variants(&route),
            route,
            is_aside,
            ..Part::default()
        };
        let mut family =
            reader.load(Target { folder: Some(folder), method, ..Target::default() }, first)?;
        reached.extend(family.reached.iter().map(|path| (path.clone(), families.len())));
        unfollowed.extend(family.parts.iter().flat_map(|part| part.unfollowed.iter().cloned()));
        // The bootstrap of a cluster deploys its own files.
        if own.iter().all(|path| family.reached.contains(path)) {
            family.parts.remove(0);
        }
        families.push((own, family));
    }
    let is_outermost = |position, own: &[PathBuf]| {
        own.iter().any(|path| reached.get(path).is_none_or(|by| *by == position))
    };
    let outermost = families
        .into_iter()
        .enumerate()
        .filter(|(position, (own, _))| is_outermost(*position, own));
    Ok(outermost.map(|(_, (_, family))| family).collect())
}

/// The outermost kustomizations, and what all of them use.
fn kustomizations(tree: &Tree<'_>) -> (Vec<Candidate>, BTreeSet<PathBuf>) {
    let builds: Vec<_> =
        tree.kustomizations.iter().map(|folder| (folder, Build::of_folder(tree, folder))).collect();
    let used: BTreeSet<PathBuf> =
        builds.iter().flat_map(|(_, build)| build.used.iter().cloned()).collect();
    let is_component = |folder: &Path| {
        kustomization_file(folder)
            .and_then(|file| tree.fields(&file).ok())
            .is_some_and(|fields| fields["kind"] == "Component")
    };
    // Staging may be written as a change of production.
    let is_inherited = |folder: &Path| {
        let names = tree.names(folder);
        let own = environment::known_variants(&names);
        let mut users = builds.iter().filter(|(_, build)| build.used.contains(folder));
        names.last().is_some_and(|name| own.contains(name))
            && users.all(|(user, _)| user.parent() == folder.parent())
    };
    // Those in a loop have to report it.
    let outermost = builds.iter().filter(|(folder, build)| {
        (!used.contains(*folder) || build.used.contains(*folder) || is_inherited(folder))
            && !is_component(folder)
    });
    let candidates = outermost.map(|(folder, build)| Candidate {
        folder: (*folder).clone(),
        method: Method::Kustomization,
        variant: None,
        may_deploy: may_deploy(tree, &build.resources),
    });
    (candidates.collect(), used)
}

fn folders<'a>(
    tree: &'a Tree<'a>,
    files: &[&PathBuf],
) -> impl Iterator<Item = Candidate> + use<'a> {
    let mut folders = BTreeMap::<PathBuf, Vec<PathBuf>>::new();
    for file in files {
        folders
            .entry(file.parent().unwrap_or(&tree.root).to_owned())
            .or_default()
            .push((*file).clone());
    }
    folders.into_iter().map(|(folder, files)| Candidate {
        folder,
        may_deploy: may_deploy(tree, &files),
        method: Method::Files(files),
        variant: None,
    })
}

/// A release for each file such as `values-prod.yaml`, and one with the default values unless several may replace it.
fn charts(tree: &Tree<'_>) -> Vec<Candidate> {
    let included: BTreeSet<_> =
        tree.charts.iter().flat_map(|folder| chart::local_dependencies(tree, folder)).collect();
    let mut candidates = Vec::new();
    for folder in tree.charts.difference(&included) {
        let fields = tree.fields(&folder.join(CHART)).unwrap_or_default();
        let mut variants: Vec<_> = chart::variants(tree, folder)
            .into_iter()
            .map(|(name, file)| (Some(name), vec![file]))
            .collect();
        if variants.len() < 2
            || variants
                .iter()
                .all(|(name, _)| name.as_deref().is_some_and(environment::is_for_testing))
        {
            variants.push((variants.first().map(|_| "default".to_owned()), Vec::new()));
        }
        let name = fields["name"].as_str().unwrap_or("release").to_lowercase().replace('_', "-");
        candidates.extend(variants.into_iter().filter(|_| fields["type"] != "library").map(
            |(variant, files)| Candidate {
                folder: folder.clone(),
                method: Method::Chart(Release { name: name.clone(), files, ..Release::default() }),
                variant,
                may_deploy: false,
            },
        ));
    }
    candidates
}

fn may_deploy(tree: &Tree<'_>, files: &[PathBuf]) -> bool {
    files
        .iter()
        .filter_map(|file| tree.text(file).ok())
        .any(|text| gitops::GROUPS.iter().any(|group| text.contains(group)))
}

fn is_in_kustomization(tree: &Tree<'_>, path: &Path) -> bool {
    path.ancestors().skip(1).any(|folder| tree.kustomizations.contains(folder))
}

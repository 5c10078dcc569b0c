//! Downloads the charts that Flux and Argo CD install from repositories of charts, and keeps them in
//! the user's cache. Only a pinned version is fetched, so the cache never gets stale.

use std::cell::{OnceCell, RefCell};
use std::collections::BTreeMap;
use std::env;
use std::path::{Path, PathBuf};

use serde_json::Value;

use super::chart::helm;
use super::tree::{Tree, documents};
use crate::template::run_quietly;

/// A text without this has no source of Flux.
const SOURCE_GROUP: &str = "source.toolkit.fluxcd.io/";

/// A chart as a release names it.
#[derive(Debug, Clone)]
pub(super) struct RemoteChart {
    source: Source,
    /// Empty if the source is the chart itself, and has the version.
    name: String,
    version: String,
}

#[derive(Debug, Clone)]
enum Source {
    Url(String),
    /// A `HelmRepository` or an `OCIRepository`.
    Flux {
        kind: String,
        namespace: String,
        name: String,
    },
}

/// The sources of Flux by kind and name, each with its file.
type FluxSources = BTreeMap<(String, String), Vec<(PathBuf, Value)>>;

/// Finds and downloads charts.
pub(super) struct Fetcher<'a> {
    tree: &'a Tree<'a>,
    /// Finding them reads every file, so it waits until a release names one.
    sources: OnceCell<FluxSources>,
    /// Why a chart could not be downloaded, so that it is tried once.
    failures: RefCell<BTreeMap<PathBuf, String>>,
}

impl RemoteChart {
    /// The chart of a `HelmRelease` in `namespace`.
    pub(super) fn of_flux(spec: &Value, namespace: &str) -> Option<Self> {
        let chart = &spec["chart"]["spec"];
        let reference = spec.get("chartRef").unwrap_or(&chart["sourceRef"]);
        let kind = reference["kind"]
            .as_str()
            .filter(|kind| ["HelmRepository", "OCIRepository"].contains(kind))?;
        let source = Source::Flux {
            kind: kind.to_owned(),
            namespace: reference["namespace"].as_str().unwrap_or(namespace).to_owned(),
            name: text(&reference["name"]),
        };
        Some(Self { source, name: text(&chart["chart"]), version: text(&chart["version"]) })
    }

    /// The chart of a source of an Application.
    pub(super) fn of_argo(source: &Value) -> Option<Self> {
        let url = source["repoURL"].as_str().filter(|_| source["plugin"].is_null())?;
        let is_whole_image = url.starts_with("oci://") && source["path"] == ".";
        let name = source["chart"].as_str().or(is_whole_image.then_some(""))?;
        let url = if url.contains("://") { url.to_owned() } else { format!("oci://{url}") };
        Some(Self {
            source: Source::Url(url),
            name: name.to_owned(),
            version: text(&source["targetRevision"]),
        })
    }
}

impl<'a> Fetcher<'a> {
    pub(super) fn new(tree: &'a Tree<'a>) -> Self {
        Self { tree, sources: OnceCell::new(), failures: RefCell::default() }
    }

    /// The archive of a chart that a release in `file` names.
    pub(super) fn fetch(&self, chart: &RemoteChart, file: &Path) -> Result<PathBuf, String> {
        let (url, version) = self.locate(chart, file)?;
        // Messages have the URL, and it must not lead to a file or a plugin.
        if url.contains(['@', '?'])
            || !["https://", "http://", "oci://"].iter().any(|scheme| url.starts_with(scheme))
        {
            return Err("its URL is not of HTTP or OCI, or has credentials".to_owned());
        }
        if !is_pinned(&version) {
            return Err(format!("its version {version:?} is not pinned"));
        }
        let steps = url.split('/').chain([&*chart.name, &*version]).filter(|step| !step.is_empty());
        let archive = cache()?.join(steps.map(file_name).collect::<PathBuf>()).join("chart.tgz");
        if let Some(problem) = self.failures.borrow().get(&archive) {
            return Err(problem.clone());
        }
        if !archive.is_file() {
            download([&url, &chart.name, &version], &archive).inspect_err(|problem| {
                self.failures.borrow_mut().insert(archive.clone(), problem.clone());
            })?;
        }
        Ok(archive)
    }

    /// The URL of the source, and the version.
    fn locate(&self, chart: &RemoteChart, file: &Path) -> Result<(String, String), String> {
        let (kind, namespace, name) = match &chart.source {
            Source::Url(url) => return Ok((url.clone(), chart.version.clone())),
            Source::Flux { kind, namespace, name } => (kind, namespace, name),
        };
        let sources = self.sources.get_or_init(|| flux_sources(self.tree));
        let named = sources.get(&(kind.clone(), name.clone())).into_iter().flatten();
        // A kustomization may set the namespace, and then the source is usually beside its release.
        let rank = |(own, object): &&(PathBuf, Value)| {
            (object["metadata"]["namespace"] == **namespace, own.parent() == file.parent())
        };
        let best = named.clone().map(|source| rank(&source)).max();
        let mut places = named.filter(|source| Some(rank(source)) == best).map(|(_, object)| {
            let spec = &object["spec"];
            let pinned = spec["ref"].get("semver").unwrap_or(&spec["ref"]["tag"]);
            (
                text(&spec["url"]),
                if chart.name.is_empty() { text(pinned) } else { chart.version.clone() },
            )
        });
        let first = places.next().ok_or_else(|| format!("the files have no {kind} {name}"))?;
        if places.any(|other| other != first) {
            return Err(format!("the files have several different {kind} {name}"));
        }
        Ok(first)
    }
}

/// The specs of the `HelmChart` objects of this name.
pub(super) fn helm_charts(tree: &Tree<'_>, name: &Value) -> Vec<Value> {
    let found = flux_sources(tree).remove(&("HelmChart".to_owned(), text(name)));
    found.into_iter().flatten().map(|(_, mut object)| object["spec"].take()).collect()
}

fn flux_sources(tree: &Tree<'_>) -> FluxSources {
    let mut sources = FluxSources::new();
    for file in &tree.files {
        let content = tree.text(file).ok().filter(|content| content.contains(SOURCE_GROUP));
        for object in documents(&content.unwrap_or_default()) {
            let key = (text(&object["kind"]), text(&object["metadata"]["name"]));
            sources.entry(key).or_default().push((tree.shown(file), object));
        }
    }
    sources
}

fn download([url, name, version]: [&str; 3], archive: &Path) -> Result<(), String> {
    let failed = |error| format!("cannot write {}: {error}", archive.display());
    let folder = archive.parent().unwrap_or(archive);
    std::fs::create_dir_all(folder).map_err(failed)?;
    let temporary = tempfile::tempdir_in(folder).map_err(failed)?;
    let mut helm = helm(temporary.path());
    helm.env("HELM_CACHE_HOME", temporary.path().join("cache"))
        .args(["pull", &format!("--version={version}")]);
    if url.starts_with("oci://") {
        helm.args(["--", format!("{}/{name}", url.trim_end_matches('/')).trim_end_matches('/')]);
    } else {
        helm.args([&format!("--repo={url}"), "--", name]);
    }
    run_quietly(&mut helm, temporary.path())?;
    let files = temporary.path().read_dir().map_err(failed)?.flatten().map(|entry| entry.path());
    let pulled = files.into_iter().find(|file| file.is_file()).ok_or("helm has saved no chart")?;
    std::fs::rename(pulled, archive).map_err(failed)
}

/// Whether it is one version, such as `v1.2.3-rc.1`, and no range.
fn is_pinned(version: &str) -> bool {
    let numbers =
        version.trim_start_matches('v').split(['-', '+']).next().unwrap_or_default().split('.');
    numbers.map(|number| number.parse::<u64>().is_ok()).eq([true; 3])
        && version.chars().all(|letter| letter.is_ascii_alphanumeric() || ".-+".contains(letter))
}

/// A name that differs for different texts, and leads to no other folder.
fn file_name(text: &str) -> String {
    let escape = |(position, byte): (usize, u8)| match byte {
        b'a'..=b'z' | b'0'..=b'9' | b'-' => char::from(byte).to_string(),
        b'.' if position > 0 => ".".to_owned(),
        _ => format!("%{byte:02x}"),
    };
    text.bytes().enumerate().map(escape).collect()
}

fn cache() -> Result<PathBuf, String> {
    let folder = |name| env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let base = folder("XDG_CACHE_HOME").or_else(|| Some(env::home_dir()?.join(".cache")));
    Ok(base.ok_or("there is no folder for the cache; set XDG_CACHE_HOME")?.join("netenf/charts"))
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

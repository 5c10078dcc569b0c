//! Reads which folders the objects of Flux and Argo CD deploy, and how.
//!
//! A source counts as this repository if its path exists here.

use std::path::{Path, PathBuf};

use netenf_objects::object::from_yaml;
use serde_json::{Value, json};

use super::application_set;
use super::release::Release;
use super::remote_chart::{RemoteChart, helm_charts};
use super::tree::{Tree, items, kustomization_file, text};
use crate::template::CHART;

/// A text without one of these has no such object.
pub(super) const GROUPS: [&str; 2] = [".toolkit.fluxcd.io/v", "argoproj.io/v1"];

/// The fields that both pass on to kustomize.
const KUSTOMIZE_FIELDS: [&str; 6] =
    ["commonAnnotations", "commonLabels", "components", "namePrefix", "nameSuffix", "patches"];

/// How Argo CD names its own cluster.
const OWN_CLUSTER: [&str; 2] = ["in-cluster", "kubernetes.default.svc"];

/// A folder that is deployed.
#[derive(Debug, Clone, Default)]
pub(super) struct Target {
    /// The name of the object that deploys it.
    pub(super) name: String,
    /// `None` if it is not in the repository.
    pub(super) folder: Option<PathBuf>,
    /// Whether the folder was found only from another start than the top of the repository.
    pub(super) is_guessed: bool,
    /// The chart, if it is in a repository of charts.
    pub(super) remote_chart: Option<RemoteChart>,
    pub(super) method: Method,
    /// The namespace of objects that name none.
    pub(super) namespace: Option<String>,
    /// The cluster, unless it is that of the object.
    pub(super) cluster: Option<String>,
    /// The `postBuild` of Flux.
    pub(super) post_build: Value,
    /// The folder, if it is deployed with a plugin or with unknown parameters.
    pub(super) unfollowed: Option<PathBuf>,
}

#[derive(Debug, Clone, Default)]
pub(super) enum Method {
    /// The folder's kustomization.
    #[default]
    Kustomization,
    /// These files.
    Files(Vec<PathBuf>),
    /// The folder's kustomization or else all below it, with these fields of a kustomization.
    Overlay(Value),
    /// The files that this `directory` of Argo CD selects.
    Directory(Value),
    Chart(Release),
}

/// What an object deploys; nothing for other kinds. `namespace` and `file` are its own.
pub(super) fn targets(
    tree: &Tree<'_>,
    object: &Value,
    (namespace, file): (&str, &Path),
) -> Vec<Target> {
    let group = object["apiVersion"].as_str().and_then(|version| version.split('/').next());
    let named =
        Target { name: text(&object["metadata"]["name"]).unwrap_or_default(), ..Target::default() };
    match group.zip(object["kind"].as_str()) {
        Some(("kustomize.toolkit.fluxcd.io", "Kustomization")) => {
            vec![of_kustomization(tree, &object["spec"], file, named)]
        }
        Some(("helm.toolkit.fluxcd.io", "HelmRelease")) => {
            vec![of_release(tree, &object["spec"], namespace, named)]
        }
        Some(("argoproj.io", "Application")) => of_application(tree, object),
        Some(("argoproj.io", "ApplicationSet")) => {
            let applications = application_set::generate(tree, &object["spec"]);
            applications.iter().flat_map(|application| of_application(tree, application)).collect()
        }
        _ => Vec::new(),
    }
}

/// An Application in `namespace` for a remote chart, with all its values inside. These declare calls, also
/// if they are in files or an `ApplicationSet` has filled them in.
pub(super) fn with_values(
    tree: &Tree<'_>,
    target: &Target,
    namespace: &str,
) -> Result<Option<Value>, String> {
    let Method::Chart(release) = &target.method else { return Ok(None) };
    let mut values = json!({});
    for file in &release.files {
        merge(&mut values, tree.fields(file)?);
    }
    for text in &release.values {
        // The parser's message would quote them.
        merge(&mut values, from_yaml(text).map_err(|_| "helm.values is not valid YAML")?);
    }
    Ok(Some(json!({
        "apiVersion": "argoproj.io/v1alpha1",
        "kind": "Application",
        "metadata": {"name": target.name, "namespace": namespace},
        "spec": {"destination": {"namespace": target.namespace}, "source": {"helm": {"values": values, "parameters": release.parameters}}},
    })))
}

/// Adds later values as Helm does.
fn merge(values: &mut Value, later: Value) {
    match (values, later) {
        (Value::Object(fields), Value::Object(later)) => {
            for (key, value) in later {
                merge(fields.entry(key).or_insert(Value::Null), value);
            }
        }
        (_, Value::Null) => {}
        (values, later) => *values = later,
    }
}

fn of_kustomization(tree: &Tree<'_>, spec: &Value, file: &Path, named: Target) -> Target {
    let path = spec["path"].as_str().unwrap_or_default();
    let is_own = !is_top(path) || spec["sourceRef"]["name"] == "flux-system";
    let found = tree.find(path).filter(|_| is_own);
    // An artifact may be made of a subfolder. Another Git repository may have a path like one of ours.
    let may_be_subfolder =
        spec["sourceRef"]["kind"] != "GitRepository" || spec["sourceRef"]["name"] == "flux-system";
    let guessed = if found.is_none() && may_be_subfolder && !is_top(path) {
        tree.find_near(file, path)
    } else {
        None
    };
    Target {
        is_guessed: guessed.is_some(),
        folder: found.or(guessed),
        method: overlay(spec, &spec["targetNamespace"]),
        namespace: text(&spec["targetNamespace"]),
        cluster: text(&spec["kubeConfig"]["secretRef"]["name"]),
        post_build: spec["postBuild"].clone(),
        ..named
    }
}

fn of_release(tree: &Tree<'_>, spec: &Value, namespace: &str, named: Target) -> Target {
    let is_referenced = spec["chartRef"]["kind"] == "HelmChart";
    let charts =
        if is_referenced { helm_charts(tree, &spec["chartRef"]["name"]) } else { Vec::new() };
    let mut spec = spec.clone();
    if let Some((chart, fields)) = charts.first().zip(spec.as_object_mut()) {
        fields.remove("chartRef");
        fields.insert("chart".to_owned(), json!({"spec": chart}));
    }
    let (chart, target) = (&spec["chart"]["spec"], text(&spec["targetNamespace"]));
    let path = chart["chart"].as_str().filter(|_| chart["sourceRef"]["kind"] != "HelmRepository");
    let folder =
        path.and_then(|path| tree.find(path)).filter(|folder| folder.join(CHART).is_file());
    let mut release = Release::of_flux(tree, folder.as_deref(), &spec, &named.name);
    if charts.iter().any(|other| other != chart) {
        release.doubt("several objects have the name of its HelmChart");
    }
    Target {
        method: Method::Chart(release),
        folder,
        remote_chart: RemoteChart::of_flux(&spec, namespace),
        namespace: target.or(Some(namespace.to_owned())),
        ..named
    }
}

fn of_application(tree: &Tree<'_>, application: &Value) -> Vec<Target> {
    let (spec, name) =
        (&application["spec"], text(&application["metadata"]["name"]).unwrap_or_default());
    let namespace = text(&spec["destination"]["namespace"]);
    let cluster = text(&spec["destination"]["name"]).or(text(&spec["destination"]["server"]));
    let cluster = cluster.map(|url| url.trim_start_matches("https://").to_owned());
    let cluster = cluster.filter(|name| {
        !name.contains("{{") && !OWN_CLUSTER.iter().any(|own| name.starts_with(own))
    });
    let is_complete = namespace.as_ref().is_none_or(|name| !name.contains("{{"));
    let sources = items(&spec["sources"]).iter().chain(spec.get("source"));
    let targets = sources
        .filter(|source| source["ref"].is_null() || source["path"].is_string())
        .map(|source| {
            let places = [
                &source["helm"]["valueFiles"],
                &source["helm"]["releaseName"],
                &source["kustomize"],
            ];
            let is_complete =
                is_complete && !places.iter().any(|field| field.to_string().contains("{{"));
            let remote_chart = RemoteChart::of_argo(source);
            let path = source["path"]
                .as_str()
                .filter(|_| source["chart"].is_null() && remote_chart.is_none());
            let found = path.and_then(|path| {
                tree.find(path).filter(|folder| !is_top(path) || folder.join(CHART).is_file())
            });
            let is_followed = is_complete && source["plugin"].is_null();
            let (folder, unfollowed) = if is_followed { (found, None) } else { (None, found) };
            let remote_chart = remote_chart.filter(|_| is_complete);
            let method = match &folder {
                None if remote_chart.is_some() => {
                    Method::Chart(Release::of_argo(tree, None, &source["helm"], &name))
                }
                Some(folder) if folder.join(CHART).is_file() => {
                    Method::Chart(Release::of_argo(tree, Some(folder), &source["helm"], &name))
                }
                Some(folder) if kustomization_file(folder).is_some() => {
                    overlay(&source["kustomize"], &source["kustomize"]["namespace"])
                }
                Some(_) | None => Method::Directory(source["directory"].clone()),
            };
            Target {
                name: name.clone(),
                folder,
                unfollowed,
                remote_chart,
                method,
                namespace: namespace.clone(),
                cluster: cluster.clone(),
                ..Target::default()
            }
        });
    targets.collect()
}

fn overlay(settings: &Value, namespace: &Value) -> Method {
    let mut fields = json!({"namespace": namespace});
    for name in KUSTOMIZE_FIELDS {
        fields[name] = settings[name].clone();
    }
    Method::Overlay(fields)
}

/// Every repository has this path, so it does not show which one is meant.
fn is_top(path: &str) -> bool {
    path.trim_matches(['.', '/']).is_empty()
}

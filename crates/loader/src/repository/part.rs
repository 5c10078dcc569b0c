//! What is deployed as a whole: a folder of files, a kustomization, or a release of a chart.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use netenf_objects::Object;
use netenf_objects::index::UncertainRelease;
use netenf_overview::Releases;

/// The objects of a part, and what is unknown about it.
#[derive(Debug, Default)]
pub(crate) struct Part {
    /// Its folder, for messages.
    pub(crate) folder: PathBuf,
    pub(crate) manifests: Vec<Manifest>,
    /// The namespace of its objects that name none.
    pub(crate) namespace: Option<String>,
    /// Why it cannot be rendered.
    pub(crate) failure: Option<String>,
    /// What it takes from outside the repository.
    pub(super) unseen: BTreeSet<String>,
    /// The namespaces that may get pods from that.
    pub(crate) unrendered: BTreeSet<String>,
    /// Whether it has failed or has remote resources, so that no object shows what is missing.
    pub(super) lacks_pods: bool,
    /// Its releases of Flux and Argo CD.
    pub(crate) releases: Releases,
    /// The releases that were rendered without some of their inputs.
    pub(crate) uncertain: Vec<UncertainRelease>,
    /// The data of its ConfigMaps, by `NAMESPACE/NAME`.
    pub(super) config_maps: BTreeMap<String, serde_json::Value>,
    /// The others that its releases take values from.
    pub(super) missing_config_maps: BTreeSet<String>,
    /// The folders that its Applications deploy with a plugin or with unknown parameters.
    pub(super) unfollowed: BTreeSet<PathBuf>,
    /// The Applications of its remote charts that are not rendered, with the values of their files inside.
    pub(crate) applications: Vec<serde_json::Value>,
    /// The real paths of the files with values for its remote charts.
    pub(super) files_of_values: BTreeSet<PathBuf>,
    /// What was guessed, or could not be fetched or read.
    pub(super) notes: BTreeSet<String>,
    /// Its objects of Flux and Argo CD whose effect is in other parts or in `unrendered`, as `KIND/NAME`.
    pub(super) followed: BTreeSet<String>,
    /// The folders and objects through which it is reached.
    pub(super) route: Vec<String>,
    /// Those of them that are known to name an environment.
    pub(super) variants: BTreeSet<String>,
    /// Its cluster, if Flux or Argo CD deploy it from another one.
    pub(super) cluster: Option<String>,
    /// Whether nothing deploys it together with the rest.
    pub(super) is_aside: bool,
    /// What a cluster has only once, each with a hash if equal copies are usual.
    pub(super) claims: BTreeMap<String, Option<String>>,
}

/// A file, or the objects that were rendered from it.
#[derive(Debug)]
pub(crate) struct Manifest {
    /// Its path, from the folder that the user wrote.
    pub(crate) file: PathBuf,
    pub(super) rendered: Option<String>,
    /// For the objects of a remote chart, the namespace of its release.
    pub(super) namespace: Option<String>,
}

impl Manifest {
    pub(super) const fn new(file: PathBuf, rendered: Option<String>) -> Self {
        Self { file, rendered, namespace: None }
    }
}

impl Part {
    /// The namespace of the objects in one of its manifests that name none.
    pub(crate) fn namespace_of<'a>(&'a self, manifest: &'a Manifest) -> Option<&'a str> {
        manifest.namespace.as_deref().or(self.namespace.as_deref())
    }

    /// Whether all that this object of Flux or Argo CD deploys is in `parts`.
    pub(crate) fn has_rendered(&self, (kind, name): (&str, &str), parts: &[&Self]) -> bool {
        self.followed.contains(&format!("{kind}/{name}"))
            && !self.unseen.contains(&format!("{kind} {name}"))
            && !parts
                .iter()
                .any(|part| part.lacks_pods && part.route.iter().any(|step| step == name))
    }

    /// Whether it is one of its objects of Flux and Argo CD.
    pub(crate) fn accounts_for(&self, object: &Object) -> bool {
        let Object::Other(document) = object else { return false };
        let [kind, name] = [&document["kind"], &document["metadata"]["name"]]
            .map(|field| field.as_str().unwrap_or_default());
        self.followed.contains(&format!("{kind}/{name}"))
    }
}

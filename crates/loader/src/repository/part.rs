//! What is deployed as a whole: a folder of files, a kustomization, or a release of a chart.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use netenf_objects::Object;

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
}

impl Part {
    /// Whether all that this object of Flux or Argo CD deploys is in other parts.
    pub(crate) fn has_rendered(&self, kind: &str, name: &str) -> bool {
        self.followed.contains(&format!("{kind}/{name}")) && self.unseen.is_empty()
    }

    /// Whether it is one of its objects of Flux and Argo CD.
    pub(crate) fn accounts_for(&self, object: &Object) -> bool {
        let Object::Other(document) = object else { return false };
        let [kind, name] = [&document["kind"], &document["metadata"]["name"]]
            .map(|field| field.as_str().unwrap_or_default());
        self.followed.contains(&format!("{kind}/{name}"))
    }
}

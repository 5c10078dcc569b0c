//! Recognizes the objects that Argo CD or Flux keep as they are in Git.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

/// Labels and annotations whose values begin with the name of such a tool's object.
const MARKS: [(&str, &str); 4] = [
    ("argocd.argoproj.io/tracking-id", "Argo CD's Application"),
    ("argocd.argoproj.io/instance", "Argo CD's Application"),
    ("kustomize.toolkit.fluxcd.io/name", "Flux's Kustomization"),
    ("helm.toolkit.fluxcd.io/name", "Flux's HelmRelease"),
];

/// Names what applies an object from Git.
pub fn delivered_by(metadata: &ObjectMeta) -> Option<String> {
    MARKS.into_iter().find_map(|(key, tool)| {
        let value =
            metadata.annotations.iter().chain(&metadata.labels).find_map(|all| all.get(key))?;
        Some(format!("{tool} {}", value.split(':').next()?))
    })
}

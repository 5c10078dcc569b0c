//! What the objects show about Istio, and which workloads its policies select.

use std::collections::{BTreeMap, BTreeSet};

use netenf_learn::Workload;
use netenf_policy::Selector;

use super::{Index, ObjectKey};
use crate::istio::{self, Component, ComponentKind, DryRunSupport};
use crate::mesh_settings::{MeshConfig, MeshSettings};
use crate::object::{Kind, Object};

/// The objects of an Istio installation.
#[derive(Debug, Default)]
#[cfg_attr(test, derive(PartialEq))]
pub(super) struct IstioObjects {
    components: BTreeMap<(Kind, ObjectKey), Component>,
    configs: BTreeMap<(Kind, ObjectKey), MeshConfig>,
    revisions: BTreeMap<(Kind, ObjectKey), String>,
    /// The root namespace, if it is given instead of the mesh configuration.
    given_root_namespace: Option<String>,
}

impl IstioObjects {
    /// Adds an object or replaces its older version.
    pub(super) fn apply(&mut self, key: ObjectKey, object: &Object) {
        let key = (object.kind(), key);
        match istio::detect_component(object) {
            Some(component) => drop(self.components.insert(key.clone(), component)),
            None => drop(self.components.remove(&key)),
        }
        match istio::revision(object) {
            Some(revision) => drop(self.revisions.insert(key.clone(), revision)),
            None => drop(self.revisions.remove(&key)),
        }
        match istio::mesh_config(object) {
            Some(config) => drop(self.configs.insert(key, config)),
            None => drop(self.configs.remove(&key)),
        }
    }

    pub(super) fn remove(&mut self, kind: &Kind, key: &ObjectKey) {
        let key = (kind.clone(), key.clone());
        self.components.remove(&key);
        self.configs.remove(&key);
        self.revisions.remove(&key);
    }

    pub(super) fn settings(&self) -> MeshSettings {
        MeshSettings {
            config: self.config().cloned(),
            revisions: self.revisions.values().cloned().collect(),
        }
    }

    /// A mesh configuration, if all have the same trust domain.
    fn config(&self) -> Option<&MeshConfig> {
        let first = self.configs.values().next()?;
        self.configs
            .values()
            .all(|config| config.trust_domain == first.trust_domain)
            .then_some(first)
    }
}

impl Index {
    /// An empty index of a cluster with this root namespace of Istio; `None` if the objects show it.
    pub fn with_istio_root_namespace(namespace: Option<String>) -> Self {
        let istio = IstioObjects { given_root_namespace: namespace, ..IstioObjects::default() };
        Self { istio, ..Self::default() }
    }

    /// What Istio does with an `AuthorizationPolicy` that is marked as a dry run.
    pub fn dry_run_support(&self) -> DryRunSupport {
        istio::dry_run_support(self.istio.components.values().copied())
    }

    /// Whether this is Istio's root namespace, whose policies select pods of all namespaces. Without
    /// the mesh configuration it is `istio-system`, or the namespace of istiod.
    pub fn is_istio_root_namespace(&self, namespace: &str) -> bool {
        let IstioObjects { components, configs, given_root_namespace, .. } = &self.istio;
        if let Some(given) = given_root_namespace {
            return given == namespace;
        }
        if !configs.is_empty() {
            return configs.values().any(|config| config.root_namespace == namespace);
        }
        let is_of_istiod = |((_, key), component): (&(Kind, ObjectKey), &Component)| {
            component.kind == ComponentKind::Istiod && *key.0 == *namespace
        };
        namespace == istio::DEFAULT_ROOT_NAMESPACE || components.iter().any(is_of_istiod)
    }

    /// The trust domain in Istio's mesh configuration, if that is among the objects.
    pub fn trust_domain(&self) -> Option<&str> {
        Some(&self.istio.config()?.trust_domain)
    }

    /// The namespaces in which istiod runs, and so has its mesh configuration.
    pub fn istiod_namespaces(&self) -> BTreeSet<&str> {
        let components = self.istio.components.iter();
        let istiods = components.filter(|(_, component)| component.kind == ComponentKind::Istiod);
        istiods.map(|((_, (namespace, _)), _)| &**namespace).collect()
    }

    /// The workloads of namespaces other than `namespace` with pods that `selector` selects.
    pub fn selected_in_other_namespaces(
        &self,
        namespace: &str,
        selector: &Selector,
    ) -> BTreeSet<Workload> {
        let workloads = self
            .workloads
            .iter()
            .filter(|(workload, entry)| self.is_top(workload) && selector.matches(&entry.labels));
        let workloads = workloads.map(|(workload, _)| workload.clone());
        let pods = self.pods.values().filter(|pod| selector.matches(&pod.labels));
        let all = workloads.chain(pods.map(|pod| self.top_owner(&pod.owner)));
        all.filter(|workload| *workload.namespace != *namespace).collect()
    }
}

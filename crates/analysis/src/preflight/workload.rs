//! The workloads that selectors match, by namespace.

use std::collections::BTreeMap;
use std::ops::Bound::{Included, Unbounded};
use std::sync::Arc;

use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use netenf_policy::{Labels, Namespaces, PodSet};

/// All workloads, by namespace, with the labels of the namespace.
#[derive(Debug)]
pub(super) struct Workloads<'a> {
    namespaces: BTreeMap<Arc<str>, (Labels, Vec<KnownWorkload<'a>>)>,
    has_ambient_pods: bool,
}

/// A workload with what decides which rules match its pods.
#[derive(Debug)]
pub(super) struct KnownWorkload<'a> {
    pub(super) workload: &'a Workload,
    /// Labels of its pods.
    pub(super) labels: Labels,
    pub(super) is_on_host_network: bool,
    /// Whether Istio tunnels connections to its pods.
    pub(super) is_ambient: bool,
    /// The namespace of Linkerd's control plane, if its pods have the proxy.
    pub(super) linkerd: Option<Arc<str>>,
}

impl<'a> Workloads<'a> {
    pub(super) fn new(index: &'a Index) -> Self {
        let mut namespaces: BTreeMap<Arc<str>, (Labels, Vec<KnownWorkload<'_>>)> = BTreeMap::new();
        for workload in index.top_workloads() {
            let Some(labels) = index.labels(workload) else { continue };
            let namespace = &*workload.namespace;
            let is_on_host_network = index.is_host_network(workload);
            let is_ambient = index.is_ambient(namespace, &labels) == Some(true);
            let (_, workloads) = namespaces
                .entry(Arc::clone(&workload.namespace))
                .or_insert_with(|| (index.namespace_labels(namespace), Vec::new()));
            workloads.push(KnownWorkload {
                workload,
                labels,
                is_on_host_network,
                is_ambient: is_ambient && !is_on_host_network,
                linkerd: index.linkerd_namespace(workload),
            });
        }
        let mut all = namespaces.values().flat_map(|(_, workloads)| workloads);
        Self { has_ambient_pods: all.any(|known| known.is_ambient), namespaces }
    }

    /// Whether any of them is in Istio's ambient mode.
    pub(super) fn has_ambient_pods(&self) -> bool {
        self.has_ambient_pods
    }

    /// The workloads of a namespace.
    pub(super) fn in_namespace(&self, name: &str) -> impl Iterator<Item = &KnownWorkload<'a>> {
        self.namespaces.get(name).into_iter().flat_map(|(_, workloads)| workloads)
    }

    /// The workloads that would be in `set` if none was on the host's network.
    pub(super) fn selected(&self, set: &PodSet) -> impl Iterator<Item = &KnownWorkload<'a>> {
        let only = set.only_namespace().map_or(Unbounded, Included);
        let namespaces = self.namespaces.range::<str, _>((only, only));
        let namespaces = namespaces.filter(move |(_, (labels, _))| match &set.namespaces {
            Namespaces::Named(_) => true,
            Namespaces::Labels(selector) => selector.matches(labels),
        });
        let workloads = namespaces.flat_map(|(_, (_, workloads))| workloads);
        workloads.filter(move |workload| set.pods.matches(&workload.labels))
    }
}

impl KnownWorkload<'_> {
    pub(super) fn is(&self, workload: &Workload) -> bool {
        self.workload == workload
    }

    /// `namespace/kind/name`.
    pub(super) fn name(&self) -> String {
        crate::query::qualified_name(self.workload)
    }
}

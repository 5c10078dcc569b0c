//! What policies of network plugins and meshes refer to in a cluster.
//!
//! A translation keeps the answers that it got, so that it is only made again if one changes.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

use netenf_policy::{Labels, Port, Protocol};

use crate::mesh_settings::MeshSettings;

/// Answers questions about the objects of a cluster.
pub(crate) trait Lookup {
    /// The network plugin.
    fn running_plugin(&self) -> RunningPlugin;
    /// The Services with this namespace and name; an empty one stands for any.
    fn services_named(&self, namespace: &str, name: &str) -> Vec<ServiceView>;
    /// Whether the objects have a cluster's Services of this namespace, or of any if it is empty. Otherwise a
    /// missing one may exist.
    fn has_services(&self, namespace: &str) -> bool;
    /// The addresses of the API server, each with the name of its node if it has one.
    fn api_server_addresses(&self) -> Vec<(IpAddr, Option<Arc<str>>)>;
    /// The labels of a namespace.
    fn labels_of_namespace(&self, namespace: &str) -> Labels;
    /// Istio's trust domain and revisions.
    fn mesh_settings(&self) -> MeshSettings;

    /// Whether this is Istio's root namespace.
    fn is_root_namespace(&self, namespace: &str) -> bool;
}

/// The network plugin of a cluster, as far as its language depends on it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) enum RunningPlugin {
    /// The objects show none, or both Cilium and Calico.
    #[default]
    Unknown,
    /// Cilium, with the namespace of its `DaemonSet`.
    Cilium(Arc<str>),
    /// GKE's Cilium, which has no namespaced policies of its own.
    DataplaneV2,
    Calico,
    Other,
}

/// A Service.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ServiceView {
    pub(crate) namespace: Arc<str>,
    pub(crate) labels: Labels,
    pub(crate) selector: Labels,
    /// The addresses of those of its endpoints that the selector does not stand for.
    pub(crate) addresses: Vec<IpAddr>,
    /// The ports of its endpoints.
    pub(crate) ports: Vec<Port>,
    /// The numbers of those that it declares as something else than HTTP.
    pub(crate) opaque_ports: Vec<(Protocol, u16)>,
}

/// Which answers a changed object may have changed.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Topic<'a> {
    /// The Services of a namespace, or their endpoints.
    Services(&'a str),
    Namespace(&'a str),
    /// Nodes, and what shows the network plugin and the mesh.
    Installation,
}

/// The answers that a translation got.
#[derive(Debug, Default)]
pub(crate) struct Answers {
    plugin: Option<RunningPlugin>,
    services: BTreeMap<(String, String), Vec<ServiceView>>,
    has_services: BTreeMap<String, bool>,
    api_server: Option<Vec<(IpAddr, Option<Arc<str>>)>>,
    namespaces: BTreeMap<String, Labels>,
    mesh: Option<MeshSettings>,
    roots: BTreeMap<String, bool>,
}

/// A [`Lookup`] that keeps its answers.
pub(super) struct RecordingLookup<'a> {
    cluster: &'a dyn Lookup,
    answers: RefCell<Answers>,
}

impl Answers {
    /// Whether `cluster` still gives the same answers about a topic.
    pub(crate) fn are_current(&self, cluster: &dyn Lookup, topic: Topic<'_>) -> bool {
        let has_same_api_server = || {
            self.api_server.as_ref().is_none_or(|known| *known == cluster.api_server_addresses())
        };
        match topic {
            Topic::Services(changed) => {
                let mut asked = self
                    .services
                    .iter()
                    .filter(|((namespace, _), _)| namespace.is_empty() || namespace == changed);
                asked.all(|((namespace, name), known)| {
                    *known == cluster.services_named(namespace, name)
                }) && ["", changed].into_iter().all(|namespace| {
                    self.has_services
                        .get(namespace)
                        .is_none_or(|known| *known == cluster.has_services(namespace))
                }) && has_same_api_server()
            }
            Topic::Namespace(name) => self
                .namespaces
                .get(name)
                .is_none_or(|known| *known == cluster.labels_of_namespace(name)),
            Topic::Installation => {
                self.plugin.as_ref().is_none_or(|known| *known == cluster.running_plugin())
                    && self.mesh.as_ref().is_none_or(|known| *known == cluster.mesh_settings())
                    && self
                        .roots
                        .iter()
                        .all(|(name, known)| *known == cluster.is_root_namespace(name))
                    && has_same_api_server()
            }
        }
    }
}

impl<'a> RecordingLookup<'a> {
    pub(super) fn new(cluster: &'a dyn Lookup) -> Self {
        Self { cluster, answers: RefCell::default() }
    }

    pub(super) fn into_answers(self) -> Answers {
        self.answers.into_inner()
    }
}

impl Lookup for RecordingLookup<'_> {
    fn running_plugin(&self) -> RunningPlugin {
        self.answers
            .borrow_mut()
            .plugin
            .get_or_insert_with(|| self.cluster.running_plugin())
            .clone()
    }

    fn services_named(&self, namespace: &str, name: &str) -> Vec<ServiceView> {
        let ask = || self.cluster.services_named(namespace, name);
        self.answers
            .borrow_mut()
            .services
            .entry((namespace.into(), name.into()))
            .or_insert_with(ask)
            .clone()
    }

    fn has_services(&self, namespace: &str) -> bool {
        let ask = || self.cluster.has_services(namespace);
        *self.answers.borrow_mut().has_services.entry(namespace.into()).or_insert_with(ask)
    }

    fn api_server_addresses(&self) -> Vec<(IpAddr, Option<Arc<str>>)> {
        self.answers
            .borrow_mut()
            .api_server
            .get_or_insert_with(|| self.cluster.api_server_addresses())
            .clone()
    }

    fn labels_of_namespace(&self, namespace: &str) -> Labels {
        let ask = || self.cluster.labels_of_namespace(namespace);
        self.answers.borrow_mut().namespaces.entry(namespace.into()).or_insert_with(ask).clone()
    }

    fn mesh_settings(&self) -> MeshSettings {
        self.answers.borrow_mut().mesh.get_or_insert_with(|| self.cluster.mesh_settings()).clone()
    }

    fn is_root_namespace(&self, namespace: &str) -> bool {
        let ask = || self.cluster.is_root_namespace(namespace);
        *self.answers.borrow_mut().roots.entry(namespace.into()).or_insert_with(ask)
    }
}

//! The workloads, Services and other objects of the manifests and the cluster, by name.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use netenf_api::GROUP;
use netenf_learn::name::{is_namespace_name, is_object_name};
use netenf_objects::object::parse_object;
use netenf_objects::platform::AUTO_MODE_SETTINGS;
use netenf_objects::{Index, NAMESPACE_NAME};
use netenf_policy::Labels;

use crate::document::Document;
use crate::finding::{Finding, FindingKind};
use crate::json::Fields as _;
use crate::operand::OperandTable;
use crate::options::Options;
use crate::peer::WorkloadId;
use crate::service::{ManualEndpoints, Service};
use crate::workload::{Origin, Workload};

mod workloads;

/// They get policies only if they are named.
const SYSTEM_NAMESPACES: [&str; 3] = ["kube-system", "kube-public", "kube-node-lease"];

/// The kinds that show the cluster's DNS, API server, nodes, network plugin and mesh.
const INDEXED_KINDS: [&str; 12] = [
    "CronJob",
    "DaemonSet",
    "Deployment",
    "EndpointSlice",
    "Endpoints",
    "Job",
    "Namespace",
    "Node",
    "Pod",
    "ReplicaSet",
    "Service",
    "StatefulSet",
];

/// Kind, namespace, name and API group.
type Key<'a> = (&'a str, &'a str, &'a str, &'a str);

#[derive(Default)]
pub(crate) struct Inventory<'a> {
    manifests: BTreeMap<Key<'a>, &'a Document>,
    cluster: BTreeMap<Key<'a>, &'a Document>,
    pub(crate) index: Index,
    pub(crate) operands: OperandTable,
    pub(crate) workloads: BTreeMap<WorkloadId, Workload<'a>>,
    /// By namespace and name.
    pub(crate) services: BTreeMap<Arc<str>, BTreeMap<String, Service<'a>>>,
    /// The labels of all known namespaces.
    pub(crate) namespaces: BTreeMap<Arc<str>, Labels>,
    pub(crate) namespace_annotations: BTreeMap<Arc<str>, Labels>,
    /// The namespaces that get policies.
    pub(crate) managed: BTreeSet<Arc<str>>,
    pub(crate) findings: BTreeSet<Finding>,
}

// === impl Inventory ===

impl<'a> Inventory<'a> {
    /// An object of the manifests replaces the one of the cluster, as applying it would.
    pub(crate) fn new(
        manifests: &'a [Document],
        cluster: &'a [Document],
        options: &Options,
    ) -> Self {
        let mut inventory = Self {
            cluster: cluster.iter().map(|document| (key(document), document)).collect(),
            operands: OperandTable::built_in(),
            ..Self::default()
        };
        for document in cluster {
            inventory.add_to_index(document);
        }
        for document in manifests {
            inventory.add_manifest(document);
        }
        inventory.operands.find_referenced(manifests);
        inventory.add_workloads();
        inventory.add_services();
        inventory.add_namespaces(options);
        inventory.link_services();
        for workload in inventory.workloads.values_mut() {
            workload.is_managed = workload.origin != Origin::Cluster
                && inventory.managed.contains(&workload.id.namespace)
                && !workload.is_host_network
                && !workload.selector.is_empty();
        }
        inventory
    }

    /// All objects of the manifests, sorted.
    pub(crate) fn manifests(&self) -> impl Iterator<Item = &'a Document> {
        self.manifests.values().copied()
    }

    /// The objects of a kind in the manifests, sorted.
    pub(crate) fn of_kind(&self, kind: &'a str) -> impl Iterator<Item = &'a Document> {
        of_kind(&self.manifests, kind)
    }

    /// The objects of a kind in the manifests, then those in the cluster.
    pub(crate) fn known(&self, kind: &'a str) -> impl Iterator<Item = &'a Document> {
        let others =
            of_kind(&self.cluster, kind).filter(|it| !self.manifests.contains_key(&key(it)));
        self.of_kind(kind).chain(others)
    }

    /// An object of the core API group in the manifests.
    pub(crate) fn find(
        &self,
        kind: &'a str,
        namespace: &'a str,
        name: &'a str,
    ) -> Option<&'a Document> {
        self.manifests.get(&(kind, namespace, name, "")).copied()
    }

    pub(crate) fn service(&self, namespace: &str, name: &str) -> Option<&Service<'a>> {
        self.services.get(namespace)?.get(name)
    }

    pub(crate) fn all_services(&self) -> impl Iterator<Item = &Service<'a>> {
        self.services.values().flat_map(BTreeMap::values)
    }

    pub(crate) fn workloads_in(
        &self,
        namespace: &Arc<str>,
    ) -> impl Iterator<Item = &Workload<'a>> + use<'a, '_> {
        workloads_in(&self.workloads, namespace)
    }

    /// The workloads that the manifests describe.
    pub(crate) fn declared_workloads(&self) -> impl Iterator<Item = &Workload<'a>> {
        self.workloads.values().filter(|workload| workload.origin != Origin::Cluster)
    }

    fn add_manifest(&mut self, document: &'a Document) {
        let mut report = |kind, message| {
            self.findings.insert(Finding::new(kind, document.place(), message));
        };
        let has_names = is_namespace_name(&document.namespace) && is_object_name(document.name());
        if !has_names && INDEXED_KINDS.contains(&document.kind()) {
            let message = format!("{document} has an invalid name or namespace and was left out");
            return report(FindingKind::Invalid, message);
        }
        let earlier = self.manifests.insert(key(document), document);
        if let Some(earlier) = earlier.filter(|earlier| earlier.value != document.value) {
            let message =
                format!("{document} replaces the one in {}; keep one of them", earlier.place());
            report(FindingKind::Ambiguous, message);
        }
        let problem = if document.is(GROUP, "OperandTable") {
            self.operands.extend(document).err().map(|error| error.to_string())
        } else {
            self.add_to_index(document)
        };
        self.findings.extend(problem.map(|problem| {
            let message = format!("{document} is not valid: {problem}");
            Finding::new(FindingKind::Invalid, document.place(), message)
        }));
    }

    /// Returns what is wrong with the object.
    fn add_to_index(&mut self, document: &Document) -> Option<String> {
        if !INDEXED_KINDS.contains(&document.kind()) && document.name() != AUTO_MODE_SETTINGS {
            return None;
        }
        let mut object = match parse_object(document.kind(), document.value.clone()) {
            Ok(object) => object,
            Err(problem) => return Some(problem),
        };
        object.set_default_namespace(&document.namespace);
        self.index.apply(object);
        None
    }

    fn add_services(&mut self) {
        let cluster = self.cluster.values().map(|document| (*document, Origin::Cluster));
        let all: Vec<_> =
            self.of_kind("Service").map(|it| (it, Origin::Manifest)).chain(cluster).collect();
        for (document, origin) in all.into_iter().filter(|(document, _)| document.is("", "Service"))
        {
            if origin == Origin::Manifest
                || self.service(&document.namespace, document.name()).is_none()
            {
                insert_service(&mut self.services, Service::read(document, origin));
            }
        }
    }

    fn add_namespaces(&mut self, options: &Options) {
        let declared = self.declared_workloads().filter(|it| {
            it.origin == Origin::Manifest || self.operands.find(it.document).is_some()
        });
        let declared = declared.map(|workload| workload.id.namespace.clone());
        let declared = declared.chain(self.of_kind("Namespace").map(|it| it.name().into()));
        let declared = declared.filter(|name| !SYSTEM_NAMESPACES.contains(&&**name)).collect();
        self.managed = if options.namespaces.is_empty() {
            declared
        } else {
            options.namespaces.iter().map(|name| name.as_str().into()).collect()
        };
        let used = self.workloads.keys().map(|id| &id.namespace).chain(self.services.keys());
        let used = used.chain(&self.managed).map(|name| (name.clone(), Labels::default()));
        let objects = self
            .known("Namespace")
            .map(|it| (it.name().into(), it.value.labels("metadata.labels")));
        let with_name = |(name, labels): (Arc<str>, Labels)| {
            let labels = labels.iter().chain([(NAMESPACE_NAME, &*name)]).collect();
            (name, labels)
        };
        self.namespaces = used.chain(objects).map(with_name).collect();
        self.namespace_annotations = self
            .known("Namespace")
            .map(|object| (object.name().into(), object.value.labels("metadata.annotations")))
            .collect();
    }

    /// Finds the backends of each Service. Its selector stands for those that nothing describes.
    fn link_services(&mut self) {
        let endpoints: Vec<&Document> =
            self.known("EndpointSlice").chain(self.of_kind("Endpoints")).collect();
        for document in endpoints {
            let Some((name, endpoints)) = ManualEndpoints::read(document) else { continue };
            let services = self.services.get_mut(&document.namespace);
            if let Some(service) = services.and_then(|services| services.get_mut(name)) {
                service.endpoints.extend(endpoints);
            }
        }
        let mut unknown = Vec::new();
        let services = self.services.values_mut().flat_map(BTreeMap::values_mut);
        for service in services.filter(|service| !service.selector.is_empty()) {
            let all = workloads_in(&self.workloads, &service.namespace);
            let selected = all.filter(|workload| {
                workload.is_selected_by(&service.selector) && !workload.document.is_test()
            });
            service.backends = selected.map(|workload| workload.id.clone()).collect();
            if service.backends.is_empty() {
                let origin = if service.origin == Origin::Cluster {
                    Origin::Cluster
                } else {
                    Origin::Service
                };
                let workload =
                    Workload::of_labels(service.document, origin, service.selector.clone());
                service.backends.push(workload.id.clone());
                unknown.push((workload.id.clone(), Workload { is_running: false, ..workload }));
            }
        }
        self.workloads.extend(unknown);
    }
}

pub(crate) fn workloads_in<'a, 'b>(
    workloads: &'b BTreeMap<WorkloadId, Workload<'a>>,
    namespace: &Arc<str>,
) -> impl Iterator<Item = &'b Workload<'a>> + use<'a, 'b> {
    let namespace = Arc::clone(namespace);
    let first = WorkloadId { namespace: Arc::clone(&namespace), kind: "".into(), name: "".into() };
    let rest = workloads.range(first..).map(|(_, workload)| workload);
    rest.take_while(move |workload| workload.id.namespace == namespace)
}

fn key(document: &Document) -> Key<'_> {
    (document.kind(), &document.namespace, document.name(), document.group())
}

fn of_kind<'a>(
    documents: &BTreeMap<Key<'a>, &'a Document>,
    kind: &'a str,
) -> impl Iterator<Item = &'a Document> {
    let rest = documents.range((kind, "", "", "")..);
    rest.take_while(move |(key, _)| key.0 == kind).map(|(_, document)| *document)
}

fn insert_service<'a>(
    services: &mut BTreeMap<Arc<str>, BTreeMap<String, Service<'a>>>,
    service: Service<'a>,
) {
    services.entry(service.namespace.clone()).or_default().insert(service.name.clone(), service);
}

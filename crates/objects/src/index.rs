//! An index of the cluster's objects: which workload a pod belongs to, which object has an address,
//! and which pods are behind a service.
//!
//! Objects are applied one by one in any order, each in place of its older version, and deleted
//! again. **Deleting an object removes everything that came from it**: the index always equals, map
//! by map, a new index of the remaining objects. Only deleted pods, and the owners of deleted
//! controllers, are kept for five minutes, so that flows that arrive late can still be resolved.
//! The names of the policies that changed last are kept too, for [`Index::policy_changes`].
//!
//! Owners are followed through `ownerReferences` to the workload, from a `ReplicaSet` to its
//! Deployment or from a Job to its `CronJob`, and never guessed from names. An owner of an unknown
//! kind, such as a `Rollout`, is kept with that kind. The resource of an operator that owns a
//! Deployment or a Job is not followed.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::net::IpAddr;
use std::sync::Arc;

use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use netenf_learn::cluster_lookup::AddressMatching;
use netenf_learn::label::{Keys, LabelRules};
use netenf_learn::{Timestamp, Workload};
use netenf_policy::cluster::{self, Phase};
use netenf_policy::{Labels, PolicyObject, Protocol, Selector};

use crate::NAMESPACE_NAME;
use crate::enforcer::DetectedPlugin;
use crate::object::{Kind, Object};
use crate::translation::UnsupportedPolicy;

mod ambient;
mod application;
mod apply;
mod change_log;
mod cluster_dns;
mod cluster_lookup;
mod cluster_model;
mod connection_endpoint;
mod coverage;
mod deleted_pod;
mod deleted_workload;
mod enforcement;
mod engine_feed;
mod extended_rules;
mod hidden_client;
mod istio;
mod languages;
mod missing_endpoints;
mod namespace_contents;
mod native_policy;
mod node;
mod outline;
mod platform;
mod pod;
mod pod_age;
mod pod_group;
mod pod_networks;
mod pod_traits;
mod policy;
mod probe;
mod proxy_annotations;
mod rollout;
mod route;
mod schedule;
mod service;
mod service_endpoint;
mod small_set;
mod socket;
mod uncertain_release;
mod unevaluated;
mod workload;

pub use application::without_promoted;
pub use apply::ObjectNames;
pub use change_log::Revision;
use deleted_pod::DeletedPods;
pub use enforcement::Enforcement;
pub use engine_feed::{EngineFeed, ModelChange};
use istio::IstioObjects;
pub use missing_endpoints::UnavailableService;
pub use native_policy::is_written_by_us;
pub use platform::Served;
pub use pod_traits::ServedPort;
use probe::ProbePorts;
use proxy_annotations::ProxyAnnotations;
pub use rollout::Deployed;
pub use route::{ExternalClients, NoRoute, NoRouteReason, Route, RouteKind, Server};
use service_endpoint::{EndpointState, ServiceEndpoint};
use small_set::SmallSet;
pub use uncertain_release::UncertainRelease;
pub use unevaluated::is_unevaluated;

/// The namespace of objects that have none set.
const DEFAULT_NAMESPACE: &str = "default";

/// The most owners that are followed upwards, so that a loop of owners ends.
const MAX_OWNER_DEPTH: usize = 8;

/// The cluster's objects, indexed.
#[derive(Debug, Default)]
#[cfg_attr(test, derive(PartialEq))]
pub struct Index {
    change_count: ChangeCount,
    /// The labels in the rules of NetworkPolicies.
    shared_labels: crate::shared_labels::SharedLabels,
    namespaces: BTreeMap<Arc<str>, Labels>,
    /// Their annotations for proxies, if they have any.
    namespace_proxies: BTreeMap<Arc<str>, ProxyAnnotations>,
    /// When they were created, if they state it.
    namespace_creations: BTreeMap<Arc<str>, Timestamp>,
    /// Kinds and names of the objects of each namespace that has any.
    objects_by_namespace: BTreeMap<Arc<str>, BTreeSet<KindAndName>>,
    pods: HashMap<ObjectKey, Pod>,
    deleted_pods: DeletedPods,
    pod_networks: pod_networks::PodNetworks,
    by_generate_name: HashMap<ObjectKey, SmallSet<ObjectKey>>,
    by_address: HashMap<IpAddr, SmallSet<ObjectKey>>,
    label_rules: LabelRules,
    /// The controller of each object that is a revision or run of it.
    owners: HashMap<Workload, Owner>,
    /// The objects that each controller controls.
    dependents: HashMap<Workload, SmallSet<Workload>>,
    /// Pods by their direct controller.
    pods_by_owner: HashMap<Workload, SmallSet<ObjectKey>>,
    /// Pods by their service account.
    pods_by_service_account: HashMap<ObjectKey, BTreeSet<ObjectKey>>,
    workloads: BTreeMap<Workload, WorkloadEntry>,
    /// Those of them with annotations for a proxy.
    annotated_workloads: BTreeSet<Workload>,
    /// Those of them that are Linkerd's destination controller.
    linkerd_controllers: BTreeSet<Workload>,
    deleted_workloads: HashMap<Workload, deleted_workload::Deletion>,
    /// The group of each pod that a command expects more of.
    pod_groups: BTreeMap<Workload, Workload>,
    services: BTreeMap<ObjectKey, Service>,
    services_by_address: HashMap<IpAddr, SmallSet<ObjectKey>>,
    node_ports: HashMap<(u16, Protocol), BTreeSet<ObjectKey>>,
    /// Endpoints of services by the object that lists them, whether they are ready or not.
    endpoints: BTreeMap<ObjectKey, BTreeMap<KindAndName, Vec<ServiceEndpoint>>>,
    /// The service whose endpoints an object lists.
    service_by_listing: HashMap<(Kind, ObjectKey), Arc<str>>,
    nodes: BTreeMap<Arc<str>, IndexedNode>,
    node_addresses: HashMap<IpAddr, BTreeSet<(NodeAddress, Arc<str>)>>,
    /// Ports and addresses of the API server by the object that lists them.
    api_server: BTreeMap<KindAndName, Vec<PortsAndAddresses>>,
    policies: BTreeMap<PolicyObject, policy::IndexedPolicy>,
    /// The NetworkPolicies for applications.
    applications: BTreeMap<PolicyObject, NetworkPolicy>,
    changed_policies: change_log::ChangeLog,
    /// Network plugins by the object that shows them.
    detected_plugins: BTreeMap<(Kind, ObjectKey), DetectedPlugin>,
    signs: platform::Signs,
    /// The `nodeSelector` of each `DaemonSet`.
    node_selectors: BTreeMap<ObjectKey, Labels>,
    /// The number of nodes of each `DaemonSet`.
    node_counts: BTreeMap<ObjectKey, usize>,
    /// The addresses on which each `DaemonSet` answers DNS queries.
    dns_caches: BTreeMap<ObjectKey, Vec<IpAddr>>,
    /// The addresses at which nodes report that they answer DNS queries themselves.
    node_resolvers: Vec<IpAddr>,
    /// The platform's resolvers that recorded traffic shows.
    seen_resolvers: BTreeSet<IpAddr>,
    cron_periods: BTreeMap<Workload, i64>,
    /// Which pods and nodes these plugins match by address; `None` if none enforces policies.
    address_matching: Option<AddressMatching>,
    istio: IstioObjects,
    languages: languages::Languages,
    /// Policies that decide about connections and are not evaluated, by their objects.
    unsupported_policies: BTreeMap<(Kind, ObjectKey), UnsupportedPolicy>,
    /// What stands for the policies with a variable.
    variable_policies: BTreeMap<netenf_policy::PolicyObject, Arc<netenf_policy::Policy>>,
    uncertain_releases: BTreeMap<netenf_policy::PolicyObject, UncertainRelease>,
}

/// Why an address belongs to a node, the most certain reason first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum NodeAddress {
    /// The address is in the node's status.
    Own,
    /// The network plugin annotated it as the node's router or tunnel.
    Router,
    /// It is one of the first addresses of the node's pod range, which bridges and tunnels use.
    Likely,
}

/// Namespace and name.
type ObjectKey = (Arc<str>, Arc<str>);
/// Kind and name of an object within a namespace.
type KindAndName = (Kind, Arc<str>);
/// TCP ports and the addresses that have them.
type PortsAndAddresses = (Vec<u16>, Vec<IpAddr>);

#[derive(Debug)]
#[cfg_attr(test, derive(PartialEq))]
struct IndexedNode {
    /// The addresses that pods on other nodes may see of it, if it has a tunnel.
    tunnel_sources: Vec<IpAddr>,
    model: cluster::Node,
    /// Every address that belongs to it, with the reason.
    claims: Vec<(IpAddr, NodeAddress)>,
    /// The addresses that it gives to pods.
    pod_ranges: BTreeSet<ipnet::IpNet>,
}

#[derive(Debug, Clone)]
#[cfg_attr(test, derive(PartialEq))]
struct Pod {
    uid: Option<Arc<str>>,
    created: Option<Timestamp>,
    labels: Labels,
    /// Its name, if a label repeats it.
    repeated_name: Option<Arc<str>>,
    /// The direct controller, or the pod itself.
    owner: Workload,
    host_network: bool,
    has_own_resolver: bool,
    proxy: ProxyAnnotations,
    node: Option<Arc<str>>,
    phase: Phase,
    addresses: Vec<IpAddr>,
    ports: Vec<NamedPort>,
    probe_ports: ProbePorts,
    host_ports: Vec<HostPort>,
    /// Its host name, if that is not its name.
    hostname: Option<Arc<str>>,
    state: EndpointState,
    generate_name: Option<Arc<str>>,
    account: Arc<str>,
    /// When the kubelet accepted it, shortly before it got its addresses.
    start: Option<Timestamp>,
    /// When one of its containers last started.
    container_start: Option<Timestamp>,
    /// How Istio has added it to the mesh, if it has.
    mesh: Option<netenf_policy::MeshMode>,
    /// When it released them.
    end: Option<Timestamp>,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct NamedPort {
    name: Option<Arc<str>>,
    protocol: Protocol,
    number: u16,
}

/// A port of the node that leads to a container of a pod.
#[derive(Debug, Clone, PartialEq, Eq)]
struct HostPort {
    /// The only address of the node that has it; `None` for all.
    address: Option<IpAddr>,
    protocol: Protocol,
    number: u16,
    container_port: u16,
}

/// The controller of an object.
#[derive(Debug, PartialEq)]
struct Owner {
    workload: Workload,
    dependent: Dependent,
}

/// The state of a controlled object.
#[derive(Debug, PartialEq)]
enum Dependent {
    /// It exists; this is what follows from it for its controller.
    Present(WorkloadEntry),
    /// It was deleted at this time. Its pods may outlive it and still belong to its controller.
    Deleted(Timestamp),
}

#[derive(Debug, Clone, Default, PartialEq)]
struct WorkloadEntry {
    /// The UID of the workload's object, if that was read.
    uid: Option<Box<str>>,
    selector: Selector,
    /// The labels that the selector leaves out because they change.
    left_out: Keys,
    /// The labels of its pods.
    labels: Labels,
    ports: Vec<NamedPort>,
    probe_ports: ProbePorts,
    /// The service account of its pods; `None` if they have several.
    account: Option<Arc<str>>,
    host_network: bool,
    has_own_resolver: bool,
    proxy: ProxyAnnotations,
    origin: Origin,
}

/// Which objects a workload is known from. A more reliable origin replaces a less reliable one.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Origin {
    #[default]
    Nothing,
    /// Its pods.
    Pods,
    /// Objects that it controls, such as a Rollout's `ReplicaSets`.
    Dependents,
    /// Its own object.
    Object,
}

#[derive(Debug, Clone)]
#[cfg_attr(test, derive(PartialEq))]
struct Service {
    labels: Labels,
    selector: Labels,
    /// All addresses: those in the cluster, external ones and those of load balancers.
    addresses: BTreeSet<IpAddr>,
    /// The addresses in the cluster.
    cluster_addresses: BTreeSet<IpAddr>,
    ports: Vec<ServicePort>,
    /// Whether a node's address replaces that of clients outside the cluster
    /// (`externalTrafficPolicy: Cluster`).
    hides_clients: bool,
    resolution: ServiceResolution,
    /// Whether pods that are not ready count as ready (`publishNotReadyAddresses`).
    has_unready_endpoints: bool,
    /// Whether a manifest has changed it or its pods since its endpoints were listed.
    has_outdated_endpoints: bool,
}

/// What the DNS name of a service leads to.
#[derive(Debug, Clone, PartialEq, Eq)]
enum ServiceResolution {
    /// An address whose ports are translated.
    ClusterAddress,
    /// The endpoints themselves: the service is headless.
    Endpoints,
    /// Another name.
    Name(Arc<str>),
}

#[derive(Debug, Clone, PartialEq)]
struct ServicePort {
    name: Option<Arc<str>>,
    protocol: Protocol,
    port: u16,
    target: Target,
    node_port: Option<u16>,
    /// Whether it declares another protocol than HTTP.
    is_opaque: bool,
}

#[derive(Debug, Clone, PartialEq)]
enum Target {
    Number(u16),
    Name(Arc<str>),
}

// === impl Index ===

impl Index {
    /// Creates an index of `objects`.
    pub fn of(objects: impl IntoIterator<Item = Object>) -> Self {
        let mut index = Self::default();
        for object in objects {
            index.apply(object);
        }
        index
    }

    /// Sets the user's rules for the labels in selectors. Call it before objects are applied.
    #[must_use]
    pub fn with_label_rules(self, label_rules: LabelRules) -> Self {
        Self { label_rules, ..self }
    }

    /// Whether there is no object other than policies.
    pub fn is_empty(&self) -> bool {
        !self.objects_by_namespace.values().any(has_more_than_policies)
            && self.nodes.is_empty()
            && self.namespaces.is_empty()
    }

    /// The policies that decide about connections and are not evaluated.
    pub fn unsupported_policies(&self) -> impl Iterator<Item = &UnsupportedPolicy> {
        self.unsupported_policies.values().chain(self.partly_evaluated_policies())
    }

    /// When the namespace that has this name now was created, rounded down to seconds.
    pub fn namespace_creation(&self, namespace: &str) -> Option<Timestamp> {
        self.namespace_creations.get(namespace).copied()
    }

    /// Labels of a namespace, always with the label of its own name.
    pub fn namespace_labels(&self, namespace: &str) -> Labels {
        let own = (NAMESPACE_NAME, namespace);
        let known = self.namespaces.get(namespace);
        known.into_iter().flat_map(Labels::iter).chain([own]).collect()
    }

    /// Assumes that a namespace exists although the objects lack it.
    pub fn expect_namespace(&mut self, namespace: &Arc<str>) {
        self.namespaces.entry(Arc::clone(namespace)).or_default();
    }

    /// Every workload whose own object is known, sorted.
    pub fn workloads(&self) -> impl Iterator<Item = &Workload> {
        self.workloads
            .iter()
            .filter(|(_, entry)| entry.origin == Origin::Object)
            .map(|(workload, _)| workload)
    }

    /// Kinds of owners that pods refer to and whose objects are missing, so that their own owners
    /// are unknown.
    pub fn missing_owners(&self) -> BTreeSet<Arc<str>> {
        const KINDS: [&str; 6] =
            ["CronJob", "DaemonSet", "Deployment", "Job", "ReplicaSet", "StatefulSet"];
        let owners = self.pods.values().map(|pod| self.top_owner(&pod.owner));
        let missing = owners.filter(|owner| {
            let entry = self.workloads.get(owner);
            KINDS.contains(&&*owner.kind)
                && entry.is_none_or(|entry| entry.origin != Origin::Object)
        });
        missing.map(|owner| owner.kind).collect()
    }

    /// The workload that `part` belongs to. In a loop of owners each object is its own workload.
    pub fn top_owner(&self, part: &Workload) -> Workload {
        self.last_owner(part).unwrap_or(part).clone()
    }

    /// The objects whose owners form a loop, sorted.
    pub fn owner_loops(&self) -> BTreeSet<&Workload> {
        self.owners.keys().filter(|part| self.last_owner(part).is_none()).collect()
    }

    /// The end of the chain of owners; `None` if it has none.
    fn last_owner<'a>(&'a self, part: &'a Workload) -> Option<&'a Workload> {
        let mut top = part;
        for _ in 0..MAX_OWNER_DEPTH {
            let Some(owner) = self.owners.get(top) else { return Some(top) };
            top = &owner.workload;
        }
        None
    }

    /// Whether the object is a workload, and not a part of one.
    fn is_top(&self, object: &Workload) -> bool {
        self.last_owner(object).is_none_or(|top| std::ptr::eq(top, object))
    }

    fn workloads_in(
        &self,
        namespace: &Arc<str>,
    ) -> impl Iterator<Item = (&Workload, &WorkloadEntry)> {
        let first = Workload::new(namespace.clone(), "", "");
        let near = self.workloads.range(first..);
        near.take_while(move |(workload, _)| workload.namespace == *namespace)
    }

    /// Workloads that are not part of another.
    fn top_workloads_in(
        &self,
        namespace: &Arc<str>,
    ) -> impl Iterator<Item = (&Workload, &WorkloadEntry)> {
        self.workloads_in(namespace).filter(|(workload, _)| self.is_top(workload))
    }
}

/// Whether there are objects other than policies, which do not show what runs in their namespace.
fn has_more_than_policies(objects: &BTreeSet<KindAndName>) -> bool {
    objects.iter().any(|(kind, _)| *kind != Kind::NetworkPolicy)
}

fn key(metadata: &ObjectMeta) -> ObjectKey {
    let namespace = metadata.namespace.as_deref().unwrap_or(DEFAULT_NAMESPACE);
    // The manifest of a hook may have only the start of its name.
    let prefix = metadata.generate_name.as_deref().map(|prefix| prefix.trim_end_matches('-'));
    (namespace.into(), metadata.name.as_deref().or(prefix).unwrap_or_default().into())
}

fn controller(metadata: &ObjectMeta) -> Option<&OwnerReference> {
    let owners = metadata.owner_references.as_deref().unwrap_or_default();
    // The API requires a kind; an owner without one cannot be looked up.
    owners.iter().find(|owner| owner.controller == Some(true) && !owner.kind.is_empty())
}

/// Counts the changes of the objects that proposals depend on.
#[derive(Debug, Default)]
struct ChangeCount(u64);

/// Indexes with the same objects are equal, however they got them.
#[cfg(test)]
impl PartialEq for ChangeCount {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

#[cfg(test)]
mod tests;

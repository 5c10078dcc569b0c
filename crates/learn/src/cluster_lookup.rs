//! Queries about the cluster's objects that the learner needs.
//!
//! `netenf-objects` implements [`ClusterLookup`] on its index of Kubernetes objects. [`NoObjects`]
//! is for recordings without cluster objects.

use std::net::IpAddr;
use std::sync::{Arc, PoisonError, RwLock};

use netenf_policy::{ExtendedSupport, Labels, Protocol, Selector};

use crate::identity::{DeletedWorkload, Workload};
use crate::label::{Keys, LabelRules};
use crate::observation::PodName;
use crate::time::Timestamp;

mod address_matching;

pub use address_matching::AddressMatching;

/// Answers queries about the cluster's objects.
pub trait ClusterLookup {
    /// A number that grows when an answer may have changed.
    fn revision(&self) -> u64 {
        0
    }

    /// Whether there are no objects at all. Then the names and labels in flows are trusted.
    fn is_empty(&self) -> bool;

    /// Whether `namespace` has any object.
    fn has_objects_in(&self, namespace: &str) -> bool;

    /// The pod of this name, or one of the pods with this `generateName`.
    fn pod(&self, namespace: &str, name: &PodName) -> Option<PodEntry>;

    /// Whether the workload has an object, or pods or objects that it controls.
    fn has_workload(&self, workload: &Workload) -> bool;

    /// Whether the workload's own object is known.
    fn has_object(&self, workload: &Workload) -> bool {
        self.has_workload(workload)
    }

    /// The user's rules for the labels in selectors.
    fn label_rules(&self) -> LabelRules {
        LabelRules::default()
    }

    /// The labels that the workload's selector leaves out because they change.
    fn left_out_labels(&self, _workload: &Workload) -> Keys {
        Keys::new()
    }

    /// The node whose range of pod addresses has this one.
    fn node_of_pod_range(&self, _address: IpAddr) -> Option<Arc<str>> {
        None
    }

    /// The names of the Services of a namespace that have this port.
    fn services_with_port(&self, _namespace: &str, _port: (Protocol, u16)) -> Vec<Arc<str>> {
        Vec::new()
    }

    /// A Service, as `namespace/name`, whose node ports lead to this port of the workload from any node.
    fn exposing_service(
        &self,
        _workload: &Workload,
        _port: u16,
        _protocol: Protocol,
    ) -> Option<String> {
        None
    }

    /// Whether the address is in a range from which pods and the routers of nodes get theirs.
    fn is_in_pod_network(&self, _address: IpAddr) -> bool {
        false
    }

    /// What rules need on the cluster's platform.
    fn platform(&self) -> PlatformNetwork {
        PlatformNetwork::default()
    }

    /// Whether the workload is known to ask the DNS server that the kubelet gives to pods.
    fn has_default_resolver(&self, _workload: &Workload) -> bool {
        false
    }

    /// The selectors of the Services with an address that lead to this port of the workload.
    fn service_selectors(&self, _workload: &Workload, _port: (Protocol, u16)) -> Vec<Labels> {
        Vec::new()
    }

    /// The addresses of a Service, if its `called` port is not the first that leads to this port of the workload.
    fn addresses_for_further_port(
        &self,
        _workload: &Workload,
        _port: (Protocol, u16),
        _called: (&str, u16),
    ) -> Vec<IpAddr> {
        Vec::new()
    }

    /// Istio's control plane, if the workload's pods have its sidecar.
    fn istiod_of(&self, _workload: &Workload) -> Option<Workload> {
        None
    }

    /// The principal of the workload's service account, if its pods are in Istio's mesh.
    fn mesh_identity(&self, _workload: &Workload) -> Option<Arc<str>> {
        None
    }

    /// The namespace of Linkerd's control plane, if the workload's pods have its proxy.
    fn linkerd_namespace(&self, _workload: &Workload) -> Option<Arc<str>> {
        None
    }

    /// The workload, if it was deleted in the last minutes.
    fn deleted_workload(&self, _workload: &Workload) -> Option<Arc<DeletedWorkload>> {
        None
    }

    /// The workload of an object that a source named: the `Deployment` of a `ReplicaSet`, the
    /// `CronJob` of a `Job`, or else the object itself.
    fn topmost_owner(&self, workload: &Workload) -> Workload;

    /// The workloads whose selectors match these labels, sorted.
    fn workloads_by_labels(&self, namespace: &str, labels: &Labels) -> Vec<Workload>;

    /// The workload whose pods have these labels, if there is exactly one.
    fn workload_by_labels(&self, namespace: &str, labels: &Labels) -> Option<Workload> {
        let mut workloads = self.workloads_by_labels(namespace, labels);
        workloads.pop().filter(|_| workloads.is_empty())
    }

    /// The owner of an address, at `time` if it is given.
    fn address_owner(&self, address: IpAddr, time: Option<Timestamp>) -> Option<AddressOwner>;

    /// Whether several pods have had the address, so that its owner depends on the time.
    fn is_address_reused(&self, address: IpAddr) -> bool;

    /// The workloads behind a service's address and port, or behind a node port.
    fn service_at(&self, address: IpAddr, port: u16, protocol: Protocol) -> Option<ServiceTarget>;

    /// The selector in the workload's object.
    fn selector(&self, workload: &Workload) -> Option<Selector>;

    /// Whether the workload's containers or a service in front of it declare the port.
    fn declares_port(&self, workload: &Workload, port: u16, protocol: Protocol) -> bool;

    /// The node of the pod with this address, at `time` if it is given.
    fn node_of_address(&self, address: IpAddr, time: Option<Timestamp>) -> Option<Arc<str>>;

    /// The cluster's DNS service.
    fn dns(&self) -> Option<DnsTarget>;

    /// The API server's endpoints.
    fn api_server(&self) -> Option<ApiServerTarget>;

    /// Addresses of a node, or of all nodes, sorted: those in the status, and of routers and
    /// tunnels.
    fn node_addresses(&self, _node: Option<&str>) -> Vec<IpAddr> {
        Vec::new()
    }

    /// Whether the workload's pods use the host network. Policies treat them as nodes.
    fn is_host_network(&self, _workload: &Workload) -> bool {
        false
    }

    /// The workloads of a namespace whose pods `selector` selects, sorted.
    fn selected_by(&self, _namespace: &Arc<str>, _selector: &Selector) -> Vec<Workload> {
        Vec::new()
    }

    /// The workloads whose pods run under a service account, sorted.
    fn workloads_of_account(&self, _namespace: &str, _account: &str) -> Vec<Workload> {
        Vec::new()
    }

    /// The names that the workload's containers give a port, sorted.
    fn port_names(&self, _workload: &Workload, _port: u16, _protocol: Protocol) -> Vec<Arc<str>> {
        Vec::new()
    }

    /// The nodes on which the workload has pods.
    fn nodes_of(&self, workload: &Workload) -> Vec<Arc<str>>;

    /// The labels of the workload's pods.
    fn labels(&self, workload: &Workload) -> Option<Labels>;

    /// Which pods and nodes an `ipBlock` matches; `None` if no network plugin is known.
    fn address_matching(&self) -> Option<AddressMatching> {
        None
    }

    /// Which extended rules the network plugin enforces; `None` if no plugin is known.
    fn extended_support(&self) -> Option<ExtendedSupport> {
        None
    }

    /// Whether Istio's ambient mode tunnels connections to pods with these labels. `None` if that
    /// depends on the namespace, and its object is missing.
    fn is_ambient(&self, _namespace: &str, _pod_labels: &Labels) -> Option<bool> {
        None
    }

    /// The TCP ports of the workload's pods that the kubelet probes, sorted.
    fn probe_ports(&self, _workload: &Workload) -> Vec<u16> {
        Vec::new()
    }

    /// Whether the kubelet connects to this TCP port of any of the workload's pods, for a probe or a
    /// lifecycle hook. `None` if their containers are unknown.
    fn is_probe_port(&self, _workload: &Workload, _port: u16) -> Option<bool> {
        None
    }
}

/// The details of a pod that the learner needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PodEntry {
    /// The pod's workload.
    pub workload: Workload,
    /// Whether the pod uses the host network.
    pub host_network: bool,
    /// The pod's node.
    pub node: Option<Arc<str>>,
    /// Whether the pod is an Istio waypoint. The callers behind it are hidden.
    pub is_waypoint: bool,
}

/// The owner of an address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AddressOwner {
    /// A pod.
    Pod(PodEntry),
    /// A node, by one of its status addresses or its router or tunnel address.
    Node {
        /// Name of the node.
        name: Arc<str>,
        /// Whether it is the node's router or tunnel address, which hides the original client.
        router: bool,
    },
    /// The API server's endpoint.
    ApiServer,
}

/// The workloads behind a service port.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServiceTarget {
    /// The service, as `namespace/name`.
    pub service: Arc<str>,
    /// Whether the address was a node port.
    pub node_port: bool,
    /// The workloads behind the service, with the ports of their pods.
    pub backends: Vec<(Workload, u16)>,
}

/// The cluster's DNS pods.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct DnsTarget {
    /// Namespace.
    pub namespace: Arc<str>,
    /// Selects the DNS pods.
    pub selector: Selector,
    /// The port on which the pods serve DNS.
    pub port: u16,
    /// The addresses of the Service in front of the pods, sorted.
    pub addresses: Vec<IpAddr>,
    /// The addresses on which a cache on each node answers instead of the pods, sorted.
    pub caches: Vec<IpAddr>,
}

/// What rules need on a managed platform.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PlatformNetwork {
    /// The addresses of the API server's Service, if egress is checked before their translation.
    pub api_service: Vec<IpAddr>,
    /// The pods in `kube-system` to which the network plugin redirects DNS queries.
    pub dns_cache_pods: Option<Selector>,
    /// The addresses at which nodes answer DNS queries themselves.
    pub resolvers: Vec<IpAddr>,
    /// The platform's resolvers that earlier traffic shows.
    pub seen_resolvers: Vec<IpAddr>,
    /// The namespace by which an ingress rule selects the nodes.
    pub host_namespace: Option<Arc<str>>,
}

/// The endpoints of the API server.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct ApiServerTarget {
    /// Addresses, sorted.
    pub addresses: Vec<IpAddr>,
    /// Port of the endpoints.
    pub port: u16,
}

/// Implements each query of [`ClusterLookup`] for the types that share an implementation.
macro_rules! forward_queries {
    ($($name:ident($($argument:ident: $type:ty),*) -> $result:ty;)*) => {
        impl<D: ClusterLookup + ?Sized> ClusterLookup for Arc<D> {
            $(fn $name(&self, $($argument: $type),*) -> $result {
                (**self).$name($($argument),*)
            })*
        }

        /// Allows the objects to change while learning reads them. A lock that a panicked writer left
        /// poisoned is still used: each object is added completely or not at all.
        impl<D: ClusterLookup> ClusterLookup for RwLock<D> {
            $(fn $name(&self, $($argument: $type),*) -> $result {
                self.read().unwrap_or_else(PoisonError::into_inner).$name($($argument),*)
            })*
        }
    };
}

forward_queries! {
    revision() -> u64;
    is_empty() -> bool;
    has_objects_in(namespace: &str) -> bool;
    pod(namespace: &str, name: &PodName) -> Option<PodEntry>;
    has_workload(workload: &Workload) -> bool;
    node_of_pod_range(address: IpAddr) -> Option<Arc<str>>;
    services_with_port(namespace: &str, port: (Protocol, u16)) -> Vec<Arc<str>>;
    deleted_workload(workload: &Workload) -> Option<Arc<DeletedWorkload>>;
    topmost_owner(workload: &Workload) -> Workload;
    workloads_by_labels(namespace: &str, labels: &Labels) -> Vec<Workload>;
    has_object(workload: &Workload) -> bool;
    label_rules() -> LabelRules;
    left_out_labels(workload: &Workload) -> Keys;
    exposing_service(workload: &Workload, port: u16, protocol: Protocol) -> Option<String>;
    is_in_pod_network(address: IpAddr) -> bool;
    platform() -> PlatformNetwork;
    has_default_resolver(workload: &Workload) -> bool;
    service_selectors(workload: &Workload, port: (Protocol, u16)) -> Vec<Labels>;
    addresses_for_further_port(workload: &Workload, port: (Protocol, u16), called: (&str, u16)) -> Vec<IpAddr>;
    istiod_of(workload: &Workload) -> Option<Workload>;
    mesh_identity(workload: &Workload) -> Option<Arc<str>>;
    linkerd_namespace(workload: &Workload) -> Option<Arc<str>>;
    address_owner(address: IpAddr, time: Option<Timestamp>) -> Option<AddressOwner>;
    is_address_reused(address: IpAddr) -> bool;
    service_at(address: IpAddr, port: u16, protocol: Protocol) -> Option<ServiceTarget>;
    selector(workload: &Workload) -> Option<Selector>;
    declares_port(workload: &Workload, port: u16, protocol: Protocol) -> bool;
    node_of_address(address: IpAddr, time: Option<Timestamp>) -> Option<Arc<str>>;
    dns() -> Option<DnsTarget>;
    api_server() -> Option<ApiServerTarget>;
    node_addresses(node: Option<&str>) -> Vec<IpAddr>;
    is_host_network(workload: &Workload) -> bool;
    workloads_of_account(namespace: &str, account: &str) -> Vec<Workload>;
    selected_by(namespace: &Arc<str>, selector: &Selector) -> Vec<Workload>;
    port_names(workload: &Workload, port: u16, protocol: Protocol) -> Vec<Arc<str>>;
    nodes_of(workload: &Workload) -> Vec<Arc<str>>;
    labels(workload: &Workload) -> Option<Labels>;
    address_matching() -> Option<AddressMatching>;
    extended_support() -> Option<ExtendedSupport>;
    is_ambient(namespace: &str, pod_labels: &Labels) -> Option<bool>;
    probe_ports(workload: &Workload) -> Vec<u16>;
    is_probe_port(workload: &Workload, port: u16) -> Option<bool>;
}

/// A cluster without objects: everything is inferred from flows.
#[derive(Debug, Clone, Copy, Default)]
pub struct NoObjects;

impl ClusterLookup for NoObjects {
    fn is_empty(&self) -> bool {
        true
    }
    fn has_objects_in(&self, _: &str) -> bool {
        false
    }
    fn pod(&self, _: &str, _: &PodName) -> Option<PodEntry> {
        None
    }
    fn has_workload(&self, _: &Workload) -> bool {
        false
    }
    fn topmost_owner(&self, workload: &Workload) -> Workload {
        workload.clone()
    }
    fn workloads_by_labels(&self, _: &str, _: &Labels) -> Vec<Workload> {
        Vec::new()
    }
    fn address_owner(&self, _: IpAddr, _: Option<Timestamp>) -> Option<AddressOwner> {
        None
    }
    fn is_address_reused(&self, _: IpAddr) -> bool {
        false
    }
    fn service_at(&self, _: IpAddr, _: u16, _: Protocol) -> Option<ServiceTarget> {
        None
    }
    fn selector(&self, _: &Workload) -> Option<Selector> {
        None
    }
    fn declares_port(&self, _: &Workload, _: u16, _: Protocol) -> bool {
        false
    }
    fn node_of_address(&self, _: IpAddr, _: Option<Timestamp>) -> Option<Arc<str>> {
        None
    }
    fn dns(&self) -> Option<DnsTarget> {
        None
    }
    fn api_server(&self) -> Option<ApiServerTarget> {
        None
    }
    fn nodes_of(&self, _: &Workload) -> Vec<Arc<str>> {
        Vec::new()
    }
    fn labels(&self, _: &Workload) -> Option<Labels> {
        None
    }
}

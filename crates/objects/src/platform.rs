//! The managed platforms, and the signs by which objects show them and their settings.
//!
//! The rows follow the vendors' documents.

use std::sync::Arc;

use k8s_openapi::api::apps::v1::DaemonSet;
use k8s_openapi::api::core::v1::{Container, EnvVar, Node, Pod};
use netenf_learn::cluster_dns::NAMESPACE as SYSTEM;
use netenf_learn::mesh::LINKERD_LABEL;
use serde_json::Value;

use crate::mesh_settings::LINKERD_DEFAULT_POLICY;

/// The `ConfigMap` in `kube-system` that turns on policies in EKS Auto Mode.
pub const AUTO_MODE_SETTINGS: &str = "amazon-vpc-cni";

/// The namespace as which policies on `OpenShift` see the nodes.
pub const HOST_NAMESPACE: &str = "openshift-host-network";

/// Its labels, if its object is missing.
pub(crate) const HOST_NAMESPACE_LABELS: [&str; 2] =
    ["policy-group.network.openshift.io/host-network", "policy-group.network.openshift.io/ingress"];

/// What an object shows.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Sign {
    Aks,
    Eks,
    Gke,
    OpenShift,
    /// A node of EKS Auto Mode, whose network plugin and DNS are no pods.
    AutoMode,
    /// Whether policies are turned on for such nodes.
    AutoModePolicies(bool),
    /// Amazon's plugin denies the traffic of pods without a policy.
    StrictMode,
    /// A node that runs no `DaemonSet`.
    Serverless,
    Windows,
    /// A `DaemonSet` that enforces policies on Windows.
    WindowsPlugin,
    /// Retina serves Hubble's API, and enforces nothing.
    Retina,
    /// A DNS cache on each node that is an ordinary pod.
    DnsCachePods,
    /// The system's `DaemonSets` are among the objects, so a network plugin would be.
    SystemDaemonSet,
    /// The cluster serves this kind of a platform.
    Serves(&'static str),
    /// Proxies of Linkerd in this namespace deny these clients by default.
    LinkerdDenies(Arc<str>, Clients),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Clients {
    All,
    OutsideMesh,
}

/// The names of the signs that are shown to people.
pub(crate) const TITLES: [(Sign, &str); 7] = [
    (Sign::Aks, "AKS"),
    (Sign::Eks, "EKS"),
    (Sign::Gke, "GKE"),
    (Sign::OpenShift, "OpenShift"),
    (Sign::AutoMode, "Auto Mode"),
    (Sign::StrictMode, "strict mode"),
    (Sign::Retina, "Retina"),
];

/// The platforms whose engines are all among the known plugins, and what it means if none runs.
pub(crate) const WITHOUT_ENGINE: [(Sign, &str); 2] = [
    (Sign::Aks, "this AKS cluster has no network policy engine"),
    (Sign::Gke, "this GKE cluster has neither Dataplane V2 nor the network policy add-on"),
];

/// Labels of nodes. An empty value stands for any.
const NODE_LABELS: [(&str, &str, Sign); 8] = [
    ("cloud.google.com/gke-nodepool", "", Sign::Gke),
    ("eks.amazonaws.com/compute-type", "", Sign::Eks),
    ("eks.amazonaws.com/compute-type", "auto", Sign::AutoMode),
    ("eks.amazonaws.com/compute-type", "fargate", Sign::Serverless),
    ("eks.amazonaws.com/nodegroup", "", Sign::Eks),
    ("kubernetes.azure.com/cluster", "", Sign::Aks),
    ("kubernetes.io/os", "windows", Sign::Windows),
    ("type", "virtual-kubelet", Sign::Serverless),
];

/// Namespaces and names of `DaemonSets`. Tenants cannot write to these namespaces.
const DAEMON_SETS: [(&str, &str, Sign); 6] = [
    ("calico-system", "calico-node-windows", Sign::WindowsPlugin),
    ("openshift-ovn-kubernetes", "ovnkube-node", Sign::OpenShift),
    (SYSTEM, "antrea-agent-windows", Sign::WindowsPlugin),
    (SYSTEM, "azure-npm-win", Sign::WindowsPlugin),
    (SYSTEM, "calico-node-windows", Sign::WindowsPlugin),
    (SYSTEM, "retina-agent", Sign::Retina),
];

/// The variable of Amazon's plugin that turns on strict mode, if a container has it.
pub fn enforcing_mode(container: &Container) -> Option<&EnvVar> {
    container.env.iter().flatten().find(|variable| variable.name == "NETWORK_POLICY_ENFORCING_MODE")
}

pub(crate) fn of_node(node: &Node) -> Vec<Sign> {
    let value = |key: &str| node.metadata.labels.as_ref()?.get(key);
    let found = NODE_LABELS.into_iter().filter(|(key, wanted, _)| {
        value(key).is_some_and(|own| wanted.is_empty() || own == wanted)
    });
    found.map(|(.., sign)| sign).collect()
}

pub(crate) fn of_daemon_set(set: &DaemonSet) -> Vec<Sign> {
    let [namespace, name] = [&set.metadata.namespace, &set.metadata.name]
        .map(|text| text.as_deref().unwrap_or_default());
    let named = DAEMON_SETS
        .into_iter()
        .filter(|(known_namespace, known, _)| (*known_namespace, *known) == (namespace, name));
    let mut signs: Vec<Sign> = named.map(|(.., sign)| sign).collect();
    let Some(pod) = set
        .spec
        .as_ref()
        .and_then(|spec| spec.template.spec.as_ref())
        .filter(|_| namespace == SYSTEM)
    else {
        return signs;
    };
    signs.push(Sign::SystemDaemonSet);
    if pod
        .containers
        .iter()
        .filter_map(|container| enforcing_mode(container)?.value.as_ref())
        .any(|mode| mode.eq_ignore_ascii_case("strict"))
    {
        signs.push(Sign::StrictMode);
    }
    let is_idle = set.status.as_ref().is_some_and(|status| status.desired_number_scheduled == 0);
    if name == "node-local-dns" && pod.host_network != Some(true) && !is_idle {
        signs.push(Sign::DnsCachePods);
    }
    signs
}

pub(crate) fn of_pod(pod: &Pod) -> Option<Sign> {
    pod.metadata.labels.as_ref()?.get(LINKERD_LABEL)?;
    let annotated =
        || pod.metadata.annotations.as_ref()?.get("config.linkerd.io/default-inbound-policy");
    let containers = pod
        .spec
        .iter()
        .flat_map(|spec| spec.containers.iter().chain(spec.init_containers.iter().flatten()));
    let mut variables = containers.flat_map(|container| container.env.iter().flatten());
    let injected = variables.find(|variable| variable.name == LINKERD_DEFAULT_POLICY);
    let clients = match &**annotated().or_else(|| injected?.value.as_ref())? {
        "deny" => Clients::All,
        "all-authenticated" | "cluster-authenticated" => Clients::OutsideMesh,
        _ => return None,
    };
    Some(Sign::LinkerdDenies(
        pod.metadata.namespace.as_deref().unwrap_or("default").into(),
        clients,
    ))
}

pub(crate) fn of_document(document: &Value) -> Option<Sign> {
    if document["apiVersion"] == "route.openshift.io/v1" {
        return Some(Sign::OpenShift);
    }
    let metadata = &document["metadata"];
    (document["kind"] == "ConfigMap"
        && metadata["namespace"] == SYSTEM
        && metadata["name"] == AUTO_MODE_SETTINGS)
        .then(|| {
            Sign::AutoModePolicies(document["data"]["enable-network-policy-controller"] == "true")
        })
}

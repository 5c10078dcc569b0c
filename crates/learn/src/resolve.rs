//! Resolves the identity of an endpoint.
//!
//! With cluster objects the order is: the pod's name, the owner of the address at that time, the
//! workload that the source names. The objects only add to what the source reports: for a pod that
//! they lack the source is trusted, and labels that Kubernetes' controllers set identify the
//! workload. A workload's name is never guessed by cutting a pod's name.

use std::net::IpAddr;
use std::sync::Arc;

use crate::classify::SkipReason;
use crate::cluster_lookup::{AddressOwner, ClusterLookup, PodEntry};
use crate::identity::{Identity, Workload};
use crate::label::StableLabels;
use crate::mesh::AMBIENT_PROBES;
use crate::name::{is_label, is_namespace_name, is_object_name};
use crate::observation::{Entities, FlowEndpoint, Network, PodName, ReportedIdentity};
use crate::time::Timestamp;

pub(crate) mod hidden_client;
mod owner;
mod reported;

use reported::{from_labels, from_workload, reported_workload, stable_labels};

/// A note on a peer that hides its callers.
pub(crate) const WAYPOINT: &str = "waypoint: callers are hidden here, limit them on the waypoint";
/// A note on a pod that Cilium does not manage.
pub(crate) const UNMANAGED: &str =
    "not managed by Cilium: restart the pod, or the policy will not match";
/// A note on a router address.
pub(crate) const ROUTER: &str = "router address, original client unknown: on the network of that node, or came through a NodePort or LoadBalancer with externalTrafficPolicy Cluster";

/// The identity of an endpoint, with details that flows report about it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ResolvedIdentity {
    pub(crate) identity: Identity,
    /// The labels that the source reports for the pod.
    pub(crate) labels: Option<StableLabels>,
    /// A note for the reviewer.
    pub(crate) note: Option<&'static str>,
}

// === impl ResolvedIdentity ===

impl ResolvedIdentity {
    /// An identity without details.
    pub(crate) fn new(identity: Identity) -> Self {
        Self { identity, labels: None, note: None }
    }

    /// A pod of another cluster, with its labels if a rule can have them.
    pub(crate) fn remote(
        identity: Identity,
        cluster: &dyn ClusterLookup,
        reported: &ReportedIdentity,
    ) -> Self {
        let stable = stable_labels(&cluster.label_rules(), reported);
        let is_valid = !stable.labels.is_empty() && has_valid_names(reported, &stable);
        Self { labels: is_valid.then_some(stable), ..Self::new(identity) }
    }
}

/// Resolves `endpoint` as it was at `time`.
pub(crate) fn resolve(
    cluster: &dyn ClusterLookup,
    endpoint: &FlowEndpoint,
    time: Option<Timestamp>,
) -> Result<ResolvedIdentity, SkipReason> {
    let reported = &*endpoint.identity;
    let Some(namespace) = &reported.namespace else {
        return resolve_address(cluster, endpoint, time)
            .map_or_else(|| resolve_outside_pods(endpoint), Ok);
    };
    let labels = stable_labels(&cluster.label_rules(), reported);
    if !has_valid_names(reported, &labels) {
        return Ok(invalid_pod(namespace, reported));
    }
    if let Some(pod) = &reported.pod {
        return resolve_pod(cluster, endpoint, (namespace, pod), labels, time);
    }
    if let Some(named) = &reported.workload {
        let named = Workload::new(namespace.clone(), named.kind.clone(), named.name.clone());
        return Ok(resolve_workload(cluster, cluster.topmost_owner(&named), labels));
    }
    match resolve_address(cluster, endpoint, time) {
        Some(resolved) => Ok(resolved),
        None if reported.labels.is_empty() => resolve_outside_pods(endpoint),
        None => Ok(from_labels(namespace, labels)),
    }
}

/// Whether the endpoint's identity can be different at another time.
pub(crate) fn depends_on_time(cluster: &dyn ClusterLookup, endpoint: &FlowEndpoint) -> bool {
    let reported = &*endpoint.identity;
    let is_resolved_by_name = match (&reported.namespace, &reported.pod, &reported.workload) {
        (Some(namespace), Some(pod), _) => cluster.pod(namespace, pod).is_some(),
        (Some(_), None, Some(_)) => true,
        (Some(_) | None, ..) => false,
    };
    !is_resolved_by_name
        && endpoint.address.is_some_and(|address| cluster.is_address_reused(address))
}

/// The pod's identity, if it is in another cluster than the reporting node. Cilium names nodes
/// `cluster/node`.
pub(crate) fn remote_identity(node: Option<&str>, reported: &ReportedIdentity) -> Option<Identity> {
    let cluster = reported.cluster.as_ref().filter(|_| is_remote(node, reported))?;
    Some(Identity::RemotePod {
        cluster: cluster.clone(),
        namespace: reported.namespace.clone(),
        name: workload_or_pod_name(reported),
    })
}

/// Whether the endpoint is in another cluster than the reporting node.
pub(crate) fn is_remote(node: Option<&str>, reported: &ReportedIdentity) -> bool {
    let (Some(cluster), Some(node)) = (&reported.cluster, node) else { return false };
    node.split_once('/').is_some_and(|(own, _)| own != &**cluster)
}

/// Whether the name of a node is a link-local address, which only pods of that node reach.
pub fn is_own_node_address(name: &str) -> bool {
    name.parse().is_ok_and(is_link_local)
}

/// Whether a DNS name is all that is known about the endpoint.
pub(crate) fn has_only_dns_name(endpoint: &FlowEndpoint) -> bool {
    let reported = &*endpoint.identity;
    endpoint.address.is_none()
        && !endpoint.names.is_empty()
        && reported.pod.is_none()
        && reported.workload.is_none()
}

/// Whether Istio ambient uses this address for kubelet probes.
pub(crate) fn is_ambient_probe(address: IpAddr) -> bool {
    AMBIENT_PROBES.contains(&address)
}

/// Whether the address is link-local.
pub fn is_link_local(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(v4) => v4.is_link_local(),
        IpAddr::V6(v6) => v6.is_unicast_link_local(),
    }
}

/// The identity of a workload on the host network: its node, or all of its nodes under the
/// workload's name.
pub(crate) fn host_network_identity(
    cluster: &dyn ClusterLookup,
    workload: &Workload,
) -> Option<Identity> {
    if !cluster.is_host_network(workload) {
        return None;
    }
    let nodes = cluster.nodes_of(workload);
    let name = match nodes.as_slice() {
        [node] => node.clone(),
        _ => workload.name.clone(),
    };
    Some(Identity::Node { name, workload: Some(workload.clone()) })
}

/// Whether Kubernetes accepts these names and labels.
fn has_valid_names(reported: &ReportedIdentity, stable: &StableLabels) -> bool {
    let is_kind = |kind: &str| !kind.is_empty() && kind.chars().all(|c| c.is_ascii_alphanumeric());
    reported.namespace.as_deref().is_none_or(is_namespace_name)
        && reported.workload.as_ref().is_none_or(|it| is_kind(&it.kind) && is_object_name(&it.name))
        && stable.labels.iter().all(|(key, value)| is_label(key, value))
}

/// A pod with a name or label that Kubernetes does not accept. It is listed but gets no rule or
/// proposal, which the API server would reject.
fn invalid_pod(namespace: &Arc<str>, reported: &ReportedIdentity) -> ResolvedIdentity {
    let name = workload_or_pod_name(reported).unwrap_or_default();
    ResolvedIdentity::new(Identity::Pod { namespace: namespace.clone(), name })
}

fn workload_or_pod_name(reported: &ReportedIdentity) -> Option<Arc<str>> {
    let workload = reported.workload.as_ref().map(|workload| workload.name.clone());
    workload.or_else(|| reported.pod.as_ref().map(pod_name))
}

fn resolve_pod(
    cluster: &dyn ClusterLookup,
    endpoint: &FlowEndpoint,
    (namespace, pod): (&Arc<str>, &PodName),
    labels: StableLabels,
    time: Option<Timestamp>,
) -> Result<ResolvedIdentity, SkipReason> {
    let reported = &*endpoint.identity;
    let named = || reported_workload(namespace, pod, reported);
    let find_workload = || {
        // The selector of a workload's object may have labels that are volatile elsewhere.
        let labels = reported.labels.iter().cloned().collect();
        owner::find(cluster, (namespace, &pod_name(pod)), named(), &labels)
    };
    if let Some(entry) = cluster.pod(namespace, pod) {
        if !owner::is_missing(cluster, &entry.workload) || entry.host_network {
            return Ok(from_pod_entry(&entry, reported));
        }
        let owner = find_workload().filter(|owner| entry.workload.is_part_of(&owner.kind));
        let resolved = from_workload(owner.unwrap_or(entry.workload.clone()), labels);
        return Ok(ResolvedIdentity { note: from_pod_entry(&entry, reported).note, ..resolved });
    }
    let workload = find_workload();
    let owner = endpoint.address.and_then(|address| cluster.address_owner(address, time));
    match (owner, workload) {
        // Another pod has the address, so the report contradicts itself.
        (Some(AddressOwner::Pod(owner)), workload)
            if workload.as_ref() != Some(&owner.workload) =>
        {
            Err(SkipReason::InconsistentEndpoint)
        }
        (_, Some(workload)) => Ok(resolve_workload(cluster, workload, labels)),
        (_, None) if labels.labels.is_empty() => {
            let (namespace, name) = (namespace.clone(), pod_name(pod));
            Ok(ResolvedIdentity::new(Identity::Pod { namespace, name }))
        }
        (_, None) => Ok(from_labels(namespace, labels)),
    }
}

/// Resolves a workload. The cluster's objects show whether it uses the host network.
fn resolve_workload(
    cluster: &dyn ClusterLookup,
    workload: Workload,
    labels: StableLabels,
) -> ResolvedIdentity {
    match host_network_identity(cluster, &workload) {
        Some(node) => ResolvedIdentity::new(node),
        None => from_workload(workload, labels),
    }
}

/// Resolves an endpoint by the owner of its address, unless the source reports another identity.
fn resolve_address(
    cluster: &dyn ClusterLookup,
    endpoint: &FlowEndpoint,
    time: Option<Timestamp>,
) -> Option<ResolvedIdentity> {
    let has_entity = |entity| endpoint.identity.entities.contains(entity);
    // These have addresses among those of pods and routers.
    if has_entity(Entities::INGRESS) || has_entity(Entities::HEALTH) {
        return None;
    }
    Some(match cluster.address_owner(endpoint.address?, time)? {
        AddressOwner::Pod(_) if has_entity(Entities::HOST) || has_entity(Entities::REMOTE_NODE) => {
            return None;
        }
        AddressOwner::Pod(entry) => from_pod_entry(&entry, &endpoint.identity),
        AddressOwner::Node { name, router: false } => {
            ResolvedIdentity::new(Identity::Node { name, workload: None })
        }
        AddressOwner::Node { name: node, router: true } => ResolvedIdentity {
            note: Some(ROUTER),
            ..ResolvedIdentity::new(Identity::Router { node })
        },
        AddressOwner::ApiServer => ResolvedIdentity::new(Identity::ApiServer),
    })
}

/// Resolves an endpoint that is not a known pod, by its reserved identities or its network.
fn resolve_outside_pods(endpoint: &FlowEndpoint) -> Result<ResolvedIdentity, SkipReason> {
    let reported = &*endpoint.identity;
    let has_entity = |entity| reported.entities.contains(entity);
    if let Some(network) = &reported.network {
        return Ok(ResolvedIdentity::new(match network {
            Network::Host(name) => Identity::Node { name: name.clone(), workload: None },
            network => Identity::Network(network.clone()),
        }));
    }
    if has_entity(Entities::HEALTH) {
        return Err(SkipReason::Health);
    }
    if has_entity(Entities::INIT) {
        return Err(SkipReason::TransientIdentity);
    }
    if has_entity(Entities::INGRESS) {
        return Ok(ResolvedIdentity::new(Identity::IngressProxy));
    }
    if has_entity(Entities::KUBE_APISERVER) {
        return Ok(ResolvedIdentity::new(Identity::ApiServer));
    }
    let is_node = has_entity(Entities::HOST) || has_entity(Entities::REMOTE_NODE);
    Ok(ResolvedIdentity::new(match (endpoint.address, endpoint.names.first()) {
        (Some(address), _) if is_node => {
            Identity::Node { name: address.to_string().into(), workload: None }
        }
        (Some(address), _) if has_entity(Entities::UNMANAGED) => Identity::Unmanaged(address),
        (Some(address), _) => Identity::External(address),
        (None, Some(name)) => Identity::DnsName(name.clone()),
        (None, None) => Identity::Unknown,
    }))
}

fn from_pod_entry(entry: &PodEntry, reported: &ReportedIdentity) -> ResolvedIdentity {
    if entry.host_network {
        let name = entry.node.clone().unwrap_or_else(|| entry.workload.name.clone());
        let workload = Some(entry.workload.clone());
        return ResolvedIdentity::new(Identity::Node { name, workload });
    }
    let note = if entry.is_waypoint {
        Some(WAYPOINT)
    } else if reported.entities.contains(Entities::UNMANAGED) {
        Some(UNMANAGED)
    } else {
        None
    };
    let identity = Identity::Workload(entry.workload.clone());
    ResolvedIdentity { note, ..ResolvedIdentity::new(identity) }
}

fn pod_name(pod: &PodName) -> Arc<str> {
    match pod {
        PodName::Exact(name) => name.clone(),
        PodName::Generated(prefix) => format!("{prefix}*").into(),
    }
}

#[cfg(test)]
mod tests;

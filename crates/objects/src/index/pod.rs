//! Pods: what is stored of them, and the maps by which they are found.

use std::net::IpAddr;
use std::sync::Arc;

use k8s_openapi::api::core::v1::{self as core, PodSpec, PodStatus};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use netenf_learn::{Timestamp, Workload};
use netenf_policy::cluster::Phase;

use super::apply::{named_port, protocol_of, remove_value, timestamp};
use super::service_endpoint::EndpointState;
use super::{HostPort, Index, NamedPort, ObjectKey, Pod, ProbePorts, controller, key};
use crate::label::labels;
use crate::object::Kind;

impl Index {
    pub(super) fn apply_pod(&mut self, pod: core::Pod) {
        let key = self.register_object(Kind::Pod, &pod.metadata);
        let pod = Pod::read(&key, pod);
        match self
            .pods
            .get(&key)
            .filter(|known| known.was_created_after(&pod))
            .map(Pod::creation_time)
        {
            Some(end) => self.deleted_pods.insert(key, pod, end),
            None => self.insert_pod(key, pod),
        }
    }

    /// Whether a different pod has this name now.
    pub(super) fn is_replaced(&self, metadata: &ObjectMeta) -> bool {
        let known = self.pods.get(&key(metadata));
        known.is_some_and(|known| known.is_another(metadata.uid.as_deref()))
    }

    /// Moves a pod to the deleted ones.
    pub(super) fn delete_pod(&mut self, key: &ObjectKey, at: Timestamp) {
        self.unregister_object(&Kind::Pod, key);
        if let Some(pod) = self.unlink_pod(key) {
            self.keep_owner_of(&pod.owner, at);
            self.update_former_owner_of(&pod);
            self.deleted_pods.insert(key.clone(), pod, at);
        }
    }

    fn insert_pod(&mut self, key: ObjectKey, mut pod: Pod) {
        let old = self.unlink_pod(&key);
        self.share_texts(&mut pod);
        for address in pod.own_addresses() {
            self.pod_networks.insert(*address);
            self.by_address.entry(*address).or_default().insert(key.clone());
        }
        if let Some(generated) = pod.generate_name_key(&key) {
            self.by_generate_name.entry(generated).or_default().insert(key.clone());
        }
        let account = (key.0.clone(), pod.account.clone());
        self.pods_by_service_account.entry(account).or_default().insert(key.clone());
        self.pods_by_owner.entry(pod.owner.clone()).or_default().insert(key.clone());
        self.update_owner_of(&pod);
        let (uid, began) = (pod.uid.clone(), pod.creation_time());
        self.pods.insert(key.clone(), pod);
        let Some(old) = old else { return };
        self.update_former_owner_of(&old);
        // A StatefulSet creates its pods again under the same names.
        if old.is_another(uid.as_deref()) {
            self.deleted_pods.insert(key, old, began);
        }
    }

    /// Uses the texts of other objects that are the same: most pods of a workload differ only in
    /// their names and addresses.
    fn share_texts(&self, pod: &mut Pod) {
        if let Some(node) = &mut pod.node
            && let Some((known, _)) = self.nodes.get_key_value(node)
        {
            *node = known.clone();
        }
        let Some((owner, siblings)) = self.pods_by_owner.get_key_value(&pod.owner) else { return };
        pod.owner = owner.clone();
        let Some(sibling) = siblings.into_iter().next().and_then(|key| self.pods.get(key)) else {
            return;
        };
        if pod.labels == sibling.labels {
            pod.labels = sibling.labels.clone();
        }
        if pod.ports == sibling.ports {
            pod.ports.clone_from(&sibling.ports);
        }
        if pod.probe_ports == sibling.probe_ports {
            pod.probe_ports.clone_from(&sibling.probe_ports);
        }
        if pod.account == sibling.account {
            pod.account = sibling.account.clone();
        }
        if pod.generate_name == sibling.generate_name {
            pod.generate_name.clone_from(&sibling.generate_name);
        }
    }

    /// Removes a pod from every map.
    fn unlink_pod(&mut self, key: &ObjectKey) -> Option<Pod> {
        let old = self.pods.remove(key)?;
        for address in old.own_addresses() {
            self.pod_networks.remove(*address);
            remove_value(&mut self.by_address, address, key);
        }
        if let Some(generated) = old.generate_name_key(key) {
            remove_value(&mut self.by_generate_name, &generated, key);
        }
        remove_value(&mut self.pods_by_service_account, &(key.0.clone(), old.account.clone()), key);
        remove_value(&mut self.pods_by_owner, &old.owner, key);
        Some(old)
    }
}

// === impl Pod ===

impl Pod {
    pub(super) fn read(key: &ObjectKey, pod: core::Pod) -> Self {
        let spec = pod.spec.unwrap_or_default();
        let status = pod.status.unwrap_or_default();
        let phase = match status.phase.as_deref() {
            Some("Running") => Phase::Running,
            Some("Succeeded" | "Failed") => Phase::Finished,
            // An unknown phase or a missing status counts as pending: the pod may already have its
            // address.
            _ => Phase::Pending,
        };
        let is_name_repeated =
            pod.metadata.labels.iter().flatten().any(|(_, value)| **value == *key.1);
        Self {
            uid: pod.metadata.uid.as_deref().map(Arc::from),
            created: pod.metadata.creation_timestamp.as_ref().map(timestamp),
            labels: labels(pod.metadata.labels.as_ref()),
            repeated_name: is_name_repeated.then(|| key.1.clone()),
            owner: owner(key, &pod.metadata),
            host_network: spec.host_network == Some(true),
            has_own_resolver: has_own_resolver(&spec),
            proxy: super::ProxyAnnotations::of(&pod.metadata),
            node: spec.node_name.as_deref().map(Arc::from),
            ports: ports(&spec),
            probe_ports: ProbePorts::of(&spec),
            host_ports: host_ports(&spec),
            hostname: spec.hostname.as_deref().filter(|name| *name != &*key.1).map(Arc::from),
            state: EndpointState::new(is_ready(&status), pod.metadata.deletion_timestamp.is_some()),
            generate_name: pod.metadata.generate_name.as_deref().map(Arc::from),
            account: account(&spec),
            mesh: super::pod_traits::enrolled_mode(&pod.metadata, &spec),
            start: status.start_time.as_ref().map(timestamp),
            container_start: container_start(&status),
            // A finished pod has released its addresses. If the time is missing, it counts as
            // released from the start.
            end: (phase == Phase::Finished).then(|| end(&status).unwrap_or(Timestamp(i64::MIN))),
            phase,
            addresses: addresses(&status),
        }
    }

    /// Whether both UIDs are known and differ.
    fn is_another(&self, uid: Option<&str>) -> bool {
        self.uid.as_deref().zip(uid).is_some_and(|(own, uid)| own != uid)
    }

    /// Whether this is a different pod that was created later.
    fn was_created_after(&self, other: &Self) -> bool {
        let created = self.created.zip(other.created);
        self.is_another(other.uid.as_deref()) && created.is_some_and(|(own, other)| own > other)
    }

    /// When it was created, or started if that is unknown.
    fn creation_time(&self) -> Timestamp {
        self.created.or(self.start).unwrap_or(Timestamp(i64::MIN))
    }

    /// The time before which it cannot have had its addresses.
    pub(super) fn address_since(&self) -> Option<Timestamp> {
        self.start.or(self.created)
    }

    /// Its addresses; none on the host's network, where they belong to the node.
    pub(super) fn own_addresses(&self) -> &[IpAddr] {
        if self.host_network { &[] } else { &self.addresses }
    }

    /// Its namespace and the prefix of its name, if the name was generated.
    pub(super) fn generate_name_key(&self, key: &ObjectKey) -> Option<ObjectKey> {
        Some((key.0.clone(), self.generate_name.clone()?))
    }
}

/// The direct controller, or the pod itself.
fn owner((namespace, name): &ObjectKey, metadata: &ObjectMeta) -> Workload {
    // The mirror of a static pod is controlled by its node, which is not a workload.
    let controller = controller(metadata)
        .filter(|owner| owner.kind != "Node")
        .map_or(("Pod", &**name), |owner| (&owner.kind, &owner.name));
    Workload::of_controller(namespace.clone(), controller, name)
}

fn container_start(status: &PodStatus) -> Option<Timestamp> {
    let states =
        status.container_statuses.iter().flatten().filter_map(|container| container.state.as_ref());
    states.filter_map(|state| state.running.as_ref()?.started_at.as_ref().map(timestamp)).max()
}

fn end(status: &PodStatus) -> Option<Timestamp> {
    let containers = status.container_statuses.iter().flatten();
    let ends = containers.filter_map(|container| {
        container.state.as_ref()?.terminated.as_ref()?.finished_at.as_ref().map(timestamp)
    });
    ends.max()
}

fn addresses(status: &PodStatus) -> Vec<IpAddr> {
    let all = status.pod_ips.iter().flatten().map(|ip| &ip.ip).chain(&status.pod_ip);
    let mut addresses: Vec<IpAddr> = all.filter_map(|ip| ip.parse().ok()).collect();
    addresses.sort_unstable();
    addresses.dedup();
    addresses.shrink_to_fit();
    addresses
}

/// Whether a pod may ask another server than the cluster's DNS.
pub(super) fn has_own_resolver(spec: &PodSpec) -> bool {
    let servers = spec.dns_config.as_ref().and_then(|config| config.nameservers.as_ref());
    matches!(spec.dns_policy.as_deref(), Some("Default" | "None"))
        || servers.is_some_and(|servers| !servers.is_empty())
}

/// The service account of a pod.
pub(super) fn account(spec: &PodSpec) -> Arc<str> {
    spec.service_account_name.as_deref().unwrap_or("default").into()
}

/// Whether the pod is ready. Without the condition, it counts as ready.
fn is_ready(status: &PodStatus) -> bool {
    let conditions = status.conditions.iter().flatten();
    conditions.filter(|one| one.type_ == "Ready").all(|one| one.status == "True")
}

/// Ports that containers and sidecars declare.
pub(super) fn ports(spec: &PodSpec) -> Vec<NamedPort> {
    container_ports(spec)
        .filter_map(|port| {
            named_port(port.name.as_deref(), port.protocol.as_deref(), port.container_port)
        })
        .collect()
}

/// Ports of the node that lead to the pod; none on the host's network, where no port is translated.
fn host_ports(spec: &PodSpec) -> Vec<HostPort> {
    if spec.host_network == Some(true) {
        return Vec::new();
    }
    let number = |value: i32| u16::try_from(value).ok().filter(|number| *number > 0);
    let ports = container_ports(spec).filter_map(|port| {
        let address = port.host_ip.as_deref().and_then(|address| address.parse::<IpAddr>().ok());
        Some(HostPort {
            address: address.filter(|address| !address.is_unspecified()),
            protocol: protocol_of(port.protocol.as_deref())?,
            number: number(port.host_port?)?,
            container_port: number(port.container_port)?,
        })
    });
    ports.collect()
}

/// A sidecar is an init container that is always restarted.
fn container_ports(spec: &PodSpec) -> impl Iterator<Item = &core::ContainerPort> {
    let sidecars = spec.init_containers.iter().flatten();
    let sidecars = sidecars.filter(|it| it.restart_policy.as_deref() == Some("Always"));
    spec.containers.iter().chain(sidecars).flat_map(|it| it.ports.iter().flatten())
}

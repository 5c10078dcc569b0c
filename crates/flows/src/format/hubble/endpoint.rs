//! The identity of an endpoint in a Hubble flow: pod, workload, labels and reserved identities.

use std::sync::Arc;

use netenf_learn::{Entities, PodName, ReportedIdentity, WorkloadName};

use super::wire;
use crate::cache::Interner;
use crate::proto_json::Text;

/// The label that holds a pod's namespace.
const NAMESPACE_LABEL: &str = "io.kubernetes.pod.namespace";

/// An endpoint that was parsed before.
#[derive(Debug, Clone, Default)]
pub(super) struct CachedEndpoint {
    pub(super) identity: Arc<ReportedIdentity>,
    /// The name in its `fqdn:` labels, if there is exactly one. They are the selectors of any policy
    /// with `toFQDNs`, so a pattern or several names do not show what a pod asked for.
    pub(super) domains: Vec<Arc<str>>,
}

/// Labels of an endpoint by their source.
#[derive(Default)]
struct Labels<'a> {
    kubernetes: Vec<(Arc<str>, Arc<str>)>,
    domains: Vec<Arc<str>>,
    entities: Entities,
    namespace: Option<&'a str>,
}

/// Converts an endpoint.
pub(super) fn parse(endpoint: &wire::Endpoint<'_>, names: &mut Interner) -> CachedEndpoint {
    let mut labels = Labels::default();
    for label in endpoint.labels.iter().flatten() {
        labels.add(label.as_str(), names);
    }
    labels.kubernetes.sort_unstable();
    labels.kubernetes.shrink_to_fit();
    if labels.domains.len() > 1 {
        labels.domains.clear();
    }
    let number = endpoint.identity.map_or(0, |identity| identity.0);
    let namespace = Text::non_empty(endpoint.namespace.as_ref()).or(labels.namespace);
    let pod = Text::non_empty(endpoint.pod_name.as_ref());
    let cluster = Text::non_empty(endpoint.cluster_name.as_ref());
    let identity = ReportedIdentity {
        cluster: cluster.map(|cluster| names.intern(cluster)),
        namespace: namespace.map(|namespace| names.intern(namespace)),
        pod: pod.map(|pod| PodName::Exact(names.intern(pod))),
        workload: endpoint.workloads.iter().flatten().find_map(|one| workload(one, names)),
        labels: labels.kubernetes,
        entities: labels.entities.with(entity_by_number(number)),
        network: None,
        mesh_identity: None,
    };
    CachedEndpoint { identity: Arc::new(identity), domains: labels.domains }
}

/// The workload, if the source gives both kind and name.
fn workload(workload: &wire::Workload<'_>, names: &mut Interner) -> Option<WorkloadName> {
    let kind = Text::non_empty(workload.kind.as_ref())?;
    let name = Text::non_empty(workload.name.as_ref())?;
    Some(WorkloadName { kind: names.intern(kind), name: names.intern(name) })
}

impl<'a> Labels<'a> {
    /// Adds a label of Cilium, `source:key=value`.
    fn add(&mut self, label: &'a str, names: &mut Interner) {
        let (source, label) = split_source(label);
        let (key, value) = label.split_once('=').unwrap_or((label, ""));
        match source {
            "reserved" => self.entities = self.entities.with(entity_by_name(key)),
            "fqdn" if !key.contains('*') => self.domains.push(names.intern(key)),
            "k8s" | "any" | "unspec" if key == NAMESPACE_LABEL => self.namespace = Some(value),
            "k8s" | "any" | "unspec" if !key.starts_with("io.cilium.") => {
                self.kubernetes.push((names.intern(key), names.intern(value)));
            }
            _ => {}
        }
    }
}

/// Splits the source off a label. A label without a source is a Kubernetes label.
fn split_source(label: &str) -> (&str, &str) {
    match label.split_once(':') {
        Some((source, rest)) if !source.contains('=') => (source, rest),
        _ => ("k8s", label),
    }
}

/// The reserved identity with this name.
fn entity_by_name(name: &str) -> Entities {
    match name {
        "host" => Entities::HOST,
        "world" | "world-ipv4" | "world-ipv6" => Entities::WORLD,
        "unmanaged" => Entities::UNMANAGED,
        "health" => Entities::HEALTH,
        "init" => Entities::INIT,
        "remote-node" => Entities::REMOTE_NODE,
        "kube-apiserver" => Entities::KUBE_APISERVER,
        "ingress" => Entities::INGRESS,
        _ => Entities::default(),
    }
}

/// The reserved identity with this number.
fn entity_by_number(identity: u32) -> Entities {
    match identity {
        1 => Entities::HOST,
        2 | 9 | 10 => Entities::WORLD,
        3 => Entities::UNMANAGED,
        4 => Entities::HEALTH,
        5 => Entities::INIT,
        6 => Entities::REMOTE_NODE,
        7 => Entities::KUBE_APISERVER,
        8 => Entities::INGRESS,
        _ => Entities::default(),
    }
}

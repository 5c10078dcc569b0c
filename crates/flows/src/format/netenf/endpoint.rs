//! An endpoint in the agent's JSON.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

use netenf_learn::{Entities, FlowEndpoint, Network, PodName, ReportedIdentity, WorkloadName};
use serde::{Deserialize, Serialize};

use super::word::{Word, flags};

#[derive(Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct JsonEndpoint {
    address: Option<IpAddr>,
    names: Vec<Arc<str>>,
    cluster: Option<Arc<str>>,
    namespace: Option<Arc<str>>,
    pod: Option<Arc<str>>,
    pod_prefix: Option<Arc<str>>,
    workload: Option<Workload>,
    labels: BTreeMap<Arc<str>, Arc<str>>,
    entities: Vec<Word<Entities>>,
    network: Option<JsonNetwork>,
    mesh_identity: Option<Arc<str>>,
}

#[derive(Serialize, Deserialize)]
struct Workload {
    kind: Arc<str>,
    name: Arc<str>,
}

#[derive(Serialize, Deserialize)]
struct JsonNetwork(#[serde(with = "NetworkFields")] Network);

#[derive(Serialize, Deserialize)]
#[serde(remote = "Network", rename_all = "camelCase")]
enum NetworkFields {
    Public,
    Private,
    Set { namespace: Option<Arc<str>>, name: Arc<str> },
    Host(Arc<str>),
}

impl From<FlowEndpoint> for JsonEndpoint {
    fn from(FlowEndpoint { identity, address, names }: FlowEndpoint) -> Self {
        let identity = Arc::unwrap_or_clone(identity);
        let (pod, pod_prefix) = match identity.pod {
            Some(PodName::Exact(name)) => (Some(name), None),
            Some(PodName::Generated(prefix)) => (None, Some(prefix)),
            None => (None, None),
        };
        Self {
            address,
            names,
            cluster: identity.cluster,
            namespace: identity.namespace,
            pod,
            pod_prefix,
            workload: identity.workload.map(|WorkloadName { kind, name }| Workload { kind, name }),
            labels: identity.labels.into_iter().collect(),
            entities: flags(|entity| identity.entities.contains(entity)),
            network: identity.network.map(JsonNetwork),
            mesh_identity: identity.mesh_identity,
        }
    }
}

impl From<JsonEndpoint> for FlowEndpoint {
    fn from(json: JsonEndpoint) -> Self {
        let identity = ReportedIdentity {
            cluster: json.cluster,
            namespace: json.namespace,
            pod: json.pod.map(PodName::Exact).or(json.pod_prefix.map(PodName::Generated)),
            workload: json.workload.map(|Workload { kind, name }| WorkloadName { kind, name }),
            labels: json.labels.into_iter().collect(),
            entities: json.entities.iter().fold(Entities::default(), |all, one| all.with(one.0)),
            network: json.network.map(|network| network.0),
            mesh_identity: json.mesh_identity,
        };
        Self { identity: identity.into(), address: json.address, names: json.names }
    }
}

//! Finds the leading agent by its Lease. That needs no right to list pods.

use std::fmt::Debug;
use std::time::{Duration, Instant};

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::coordination::v1::Lease;
use kube::api::ListParams;
use kube::{Api, Resource, ResourceExt as _};
use netenf_api::leader::{self, LeaderDetails};
use netenf_api::{FlowSource, FlowSourceStatus, flow_source};
use serde::de::DeserializeOwned;

use crate::connection::Connection;
use crate::error::ClientError;

/// Where the agent is looked for by users who may not search all namespaces.
const DEFAULT_NAMESPACE: &str = "netenf";

/// The gRPC port of agents that do not publish theirs.
const DEFAULT_PORT: u16 = 9443;

/// For this long after the last renewal of the Lease, another replica or a new pod may be taking over.
const HANDOVER: SignedDuration = SignedDuration::from_mins(1);

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The replica of the agent that learns and writes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Leader {
    /// The agent's namespace.
    pub namespace: String,
    /// The name of the pod.
    pub pod: String,
    /// Its version, if it publishes it.
    pub version: Option<String>,
    /// Whether it removes our scheduling gate from pods.
    pub removes_gates: bool,
    /// The port of its gRPC service; `None` if that is turned off.
    pub(crate) port: Option<u16>,
}

// === impl Connection ===

impl Connection {
    /// Finds the leading agent. Fails with [`ClientError::Agent`] if none leads.
    pub fn leader(&self) -> Result<Leader, ClientError> {
        self.block_on(self.find_leader())
    }

    /// Like [`Self::leader`], but waits up to `limit` if an agent has led within the last minute.
    /// `on_wait` is called when the wait begins.
    pub fn await_leader(
        &self,
        limit: Duration,
        on_wait: impl FnOnce(),
    ) -> Result<Leader, ClientError> {
        let (started, mut on_wait) = (Instant::now(), Some(on_wait));
        loop {
            let leases = self.block_on(self.find_named(leader::LEASE, self.agent_namespace()))?;
            let now = self.server_time();
            let is_recent =
                leases.iter().filter_map(renewal).any(|time| now.duration_since(time) < HANDOVER);
            match only_leader(&leases, now) {
                Err(ClientError::Agent { .. }) if is_recent && started.elapsed() < limit => {}
                result => return result,
            }
            if let Some(on_wait) = on_wait.take() {
                on_wait();
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// One sentence with the next step if no agent leads; `None` if one does, or if that is unknown.
    pub fn agent_problem(&self) -> Option<String> {
        let Err(ClientError::Agent { problem, next_step }) = self.leader() else { return None };
        Some(format!("{problem}; {next_step}"))
    }

    /// Fails if an agent has led, and none does now. One that was killed could not report that in its
    /// `FlowSource`.
    pub fn require_lease_held(&self) -> Result<(), ClientError> {
        let leases = self.block_on(self.find_named(leader::LEASE, self.agent_namespace()));
        // A user may lack the right to read it, and an agent without an election has none.
        let leases: Vec<Lease> = leases.unwrap_or_default();
        if leases.iter().any(|lease| holder(lease, self.server_time()).is_some()) {
            return Ok(());
        }
        leases.iter().max_by_key(|lease| renewal(lease)).map_or(Ok(()), |lease| Err(stopped(lease)))
    }

    /// The state of the source as the agent last wrote it, if the user may read it.
    pub fn flow_source(&self, leader: Option<&Leader>) -> Option<FlowSourceStatus> {
        self.read_flow_source(leader).ok()?
    }

    /// The same, or why it cannot be read. An agent without a live source writes none.
    pub fn read_flow_source(
        &self,
        leader: Option<&Leader>,
    ) -> Result<Option<FlowSourceStatus>, ClientError> {
        let namespace = leader.map(|it| it.namespace.as_str()).or(self.agent_namespace());
        let found = self.block_on(self.find_named::<FlowSource>(flow_source::NAME, namespace));
        Ok(<[FlowSource; 1]>::try_from(found?).ok().and_then(|[source]| source.status))
    }

    /// The addresses at which nodes answer DNS queries, as far as node agents have reported them.
    pub fn node_resolvers(&self) -> Vec<std::net::IpAddr> {
        let reported = self.flow_source(None).unwrap_or_default().node_resolvers;
        reported.iter().filter_map(|address| address.parse().ok()).collect()
    }

    pub(super) async fn find_leader(&self) -> Result<Leader, ClientError> {
        let leases: Vec<Lease> = self.find_named(leader::LEASE, self.agent_namespace()).await?;
        only_leader(&leases, self.server_time())
    }

    /// The objects with this name in a namespace, or else in all that the user may read.
    async fn find_named<K>(
        &self,
        name: &str,
        namespace: Option<&str>,
    ) -> Result<Vec<K>, ClientError>
    where
        K: Resource<DynamicType = (), Scope = NamespaceResourceScope>
            + Clone
            + Debug
            + DeserializeOwned,
    {
        const OPERATION: &str = "find the agent";
        if namespace.is_none() {
            // With this selector, a role that is limited to the name is enough.
            let parameters = ListParams::default().fields(&format!("metadata.name={name}"));
            match self.request(OPERATION, Api::<K>::all(self.client()).list(&parameters)).await {
                Err(error) if error.code() == Some(403) => {}
                result => return Ok(result?.items),
            }
        }
        let api = Api::<K>::namespaced(self.client(), namespace.unwrap_or(DEFAULT_NAMESPACE));
        Ok(self.request(OPERATION, api.get_opt(name)).await?.into_iter().collect())
    }
}

/// Fails unless exactly one of the Leases is held.
fn only_leader(leases: &[Lease], now: Timestamp) -> Result<Leader, ClientError> {
    let leaders: Vec<Leader> = leases.iter().filter_map(|lease| holder(lease, now)).collect();
    match leaders.as_slice() {
        [leader] => Ok(leader.clone()),
        [] => Err(leases.iter().max_by_key(|it| renewal(it)).map_or_else(not_installed, stopped)),
        // Anyone who may create a Lease somewhere could otherwise pose as the agent.
        [first, second, ..] => Err(ClientError::config(
            format!("agents lead in the namespaces {} and {}", first.namespace, second.namespace),
            "choose one with --agent-namespace NAMESPACE",
        )),
    }
}

/// The holder of a Lease that has not expired.
fn holder(lease: &Lease, now: Timestamp) -> Option<Leader> {
    let spec = lease.spec.as_ref()?;
    let pod = spec.holder_identity.clone().filter(|name| is_pod_name(name))?;
    if now.duration_since(renewal(lease)?).as_secs() > i64::from(spec.lease_duration_seconds?) {
        return None;
    }
    let details = lease.annotations().get(leader::ANNOTATION);
    let details = details.and_then(|text| serde_json::from_str::<LeaderDetails>(text).ok());
    let details = details.filter(|details| details.pod == pod);
    Some(Leader {
        namespace: lease.namespace()?,
        pod,
        port: details.as_ref().map_or(Some(DEFAULT_PORT), |details| details.grpc_port),
        removes_gates: details.as_ref().is_some_and(|details| details.removes_gates),
        version: details.map(|details| details.version),
    })
}

/// The name becomes a part of a URL.
fn is_pod_name(name: &str) -> bool {
    name.starts_with(|first: char| first.is_ascii_alphanumeric())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-.".contains(&byte))
}

fn renewal(lease: &Lease) -> Option<Timestamp> {
    Some(lease.spec.as_ref()?.renew_time.as_ref()?.0)
}

fn not_installed() -> ClientError {
    ClientError::agent(
        format!("no agent is running: there is no Lease {}", leader::LEASE),
        "run kubectl netenf install, or check its pods with \
         kubectl get pods -A -l app.kubernetes.io/name=network-enforcer",
    )
}

fn stopped(lease: &Lease) -> ClientError {
    let namespace = lease.namespace().unwrap_or_default();
    let time = renewal(lease).map_or_default(|time| format!(" at {time:.0}"));
    let cause = match lease.spec.as_ref().and_then(|spec| spec.holder_identity.as_deref()) {
        None | Some("") => format!("the last one was stopped or scaled to 0{time}"),
        Some(pod) => format!("the Lease expired after the pod {pod} last renewed it{time}"),
    };
    ClientError::agent(
        format!("no agent is running: {cause}"),
        format!("check it with kubectl get deployments,pods -n {namespace}"),
    )
}

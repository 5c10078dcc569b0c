//! The settings and the errors of the enforcer.

use std::collections::BTreeSet;
use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use netenf_policy::Cluster;
use netenf_policy::cluster::Phase;

use super::mark::MarkMask;

/// Kubernetes cuts the prefix of a generated name to this length.
const MAX_PREFIX: usize = 58;

/// The settings of an [`Enforcer`](super::Enforcer).
#[derive(Debug, Clone)]
pub struct Config {
    /// The name of this node. Only the policies of its pods are enforced.
    pub node: Arc<str>,
    /// What happens to packets that get no verdict.
    pub failure: FailureMode,
    /// Whether a change also applies to connections that are open.
    pub is_strict: bool,
    /// The lowest number of a queue. Those that other programs read are skipped.
    pub first_queue: u16,
    /// The number of queues for packets; without it, each core has its own.
    pub queues: Option<u16>,
    /// The bits of marks that are used.
    pub marks: MarkMask,
    /// The namespace and the name of the `DaemonSet` of this agent.
    pub daemon_set: Option<(Arc<str>, Arc<str>)>,
    /// The longest time that a packet waits for the address of a starting pod.
    pub new_pod_timeout: Duration,
    /// The DNS servers whose answers count for rules with domain names.
    pub resolvers: Vec<IpAddr>,
}

/// What happens to a packet while no agent runs, or while its pod is unknown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FailureMode {
    /// It passes.
    Open,
    /// It is dropped.
    Closed,
}

/// Why policies cannot be enforced.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The process may not change rules.
    #[error("cannot change the node's rules; the agent needs the capability NET_ADMIN")]
    Privilege,
    /// The self-test failed.
    #[error("the kernel lacks {0}; load its module, or use another kernel")]
    MissingFeature(&'static str),
    /// Too few numbers are left for the queues.
    #[error("cannot find free queues; set a lower --nfqueue-id")]
    NoFreeQueues,
    /// A queue cannot be opened.
    #[error(
        "cannot read the queue {number}; if another program reads it, set another --nfqueue-id"
    )]
    Queue {
        /// The number of the queue.
        number: u16,
        /// The kernel's answer.
        source: io::Error,
    },
    /// The kernel refused a request.
    #[error("cannot update the nftables table netenf")]
    Table(#[source] io::Error),
    /// A thread that reads a queue cannot start, or has ended.
    #[error("cannot read packets")]
    Worker(#[source] io::Error),
}

impl Config {
    /// This node, and those with a running pod of its `DaemonSet`.
    pub(super) fn enforcing_nodes(&self, cluster: &Cluster) -> BTreeSet<Arc<str>> {
        let mut nodes = BTreeSet::from([self.node.clone()]);
        if let Some((namespace, name)) = &self.daemon_set {
            let prefix: String = name.chars().chain(['-']).take(MAX_PREFIX).collect();
            let pods = cluster
                .pods
                .range((namespace.clone(), prefix.as_str().into())..)
                .map(|(_, pod)| pod);
            let agents =
                pods.take_while(|pod| pod.namespace == *namespace && pod.name.starts_with(&prefix));
            nodes.extend(
                agents.filter(|pod| pod.phase == Phase::Running).filter_map(|pod| pod.node.clone()),
            );
        }
        nodes
    }
}

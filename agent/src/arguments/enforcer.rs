//! The flags of `netenf-agent node --enforce`. Those that kube-network-policies also has keep their
//! names.

use std::net::IpAddr;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

use clap::{ArgAction, Args, value_parser};
use netenf_node::enforcer::{Config, FailureMode, MarkMask};

use crate::duration;
use crate::listen_address::{BusyPort, ListenAddress};

#[derive(Debug, Args)]
#[command(next_help_heading = "Enforcing")]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub(crate) struct EnforcerArguments {
    /// Enforce NetworkPolicies and cluster-wide policies on the pods of this node
    #[arg(long, env = "NETENF_ENFORCE")]
    pub(crate) enforce: bool,

    /// Let the new connections of selected pods pass while the agent does not run
    #[arg(long, env = "NETENF_FAIL_OPEN", action = ArgAction::Set, num_args = 0..=1, require_equals = true)]
    #[arg(default_value_t = false, default_missing_value = "true")]
    fail_open: bool,

    /// Apply each change also to connections that are open
    #[arg(long, env = "NETENF_STRICT_MODE", action = ArgAction::Set, num_args = 0..=1, require_equals = true)]
    #[arg(default_value_t = true, default_missing_value = "true")]
    strict_mode: bool,

    /// Lowest number of a queue; those that other programs read are skipped
    #[arg(long, env = "NETENF_NFQUEUE_ID", default_value = "28000")]
    nfqueue_id: u16,

    /// How many queues there are, each with a thread that may run on any core [default: a queue and
    /// a thread for each core]
    #[arg(long, env = "NETENF_QUEUES", value_parser = value_parser!(u16).range(1..=64))]
    queues: Option<u16>,

    /// The twelve bits that are used in the marks of packets and connections
    #[arg(long, env = "NETENF_MARK_MASK", default_value = "0xfff00000")]
    mark_mask: MarkMask,

    /// Where the node's /proc is, in which the addresses of pods are found before the kubelet
    /// publishes them
    #[arg(long, value_name = "FOLDER", env = "NETENF_PROC_ROOT")]
    pub(crate) proc_root: Option<PathBuf>,

    /// Start beside the last agent: wait for its ports, and write the answer of /readyz to this file; see
    /// `is-ready`
    #[arg(long, value_name = "FILE", env = "NETENF_READINESS_FILE")]
    pub(crate) readiness_file: Option<PathBuf>,

    /// Longest time that a packet waits for the address of a starting pod
    #[arg(long, env = "NETENF_NEW_POD_TIMEOUT", default_value = "30s", value_parser = duration::parse)]
    new_pod_timeout: Duration,

    /// File in which the domain names that pods have looked up outlast a restart of the agent
    #[arg(long, value_name = "FILE", env = "NETENF_NAMES_FILE")]
    pub(crate) names_file: Option<PathBuf>,

    /// Start although the cluster has another enforcer of NetworkPolicies
    #[arg(long, env = "NETENF_ALLOW_OTHER_ENFORCER")]
    pub(crate) allow_other_enforcer: bool,

    /// The `DaemonSet` of this agent. If it no longer enforces on this node, the agent removes its
    /// rules when it stops. Without --enforce, it removes the rules that a crashed agent has left
    #[arg(long, value_name = "NAMESPACE/NAME", env = "NETENF_DAEMON_SET")]
    pub(crate) daemon_set: Option<DaemonSetName>,

    /// Address that serves /metrics over HTTP; 0 turns it off
    #[arg(long, env = "NETENF_METRICS_BIND_ADDRESS", default_value = ":9080")]
    pub(crate) metrics_bind_address: ListenAddress,
}

/// The namespace and the name of a `DaemonSet`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct DaemonSetName {
    pub(crate) namespace: String,
    pub(crate) name: String,
}

impl EnforcerArguments {
    pub(crate) fn config(&self, node: &str, resolvers: Vec<IpAddr>) -> Config {
        Config {
            node: node.into(),
            failure: if self.fail_open { FailureMode::Open } else { FailureMode::Closed },
            is_strict: self.strict_mode,
            first_queue: self.nfqueue_id,
            queues: self.queues,
            marks: self.mark_mask,
            daemon_set: self
                .daemon_set
                .as_ref()
                .map(|set| (set.namespace.as_str().into(), set.name.as_str().into())),
            new_pod_timeout: self.new_pod_timeout,
            resolvers,
        }
    }

    pub(crate) fn busy_port(&self) -> BusyPort {
        if self.readiness_file.is_some() { BusyPort::Wait } else { BusyPort::Fail }
    }
}

impl FromStr for DaemonSetName {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (namespace, name) = text.split_once('/').ok_or("use NAMESPACE/NAME")?;
        Ok(Self { namespace: namespace.to_owned(), name: name.to_owned() })
    }
}

//! The command line of `netenf-agent`. Each flag has an environment variable, which a pod can take
//! from a Secret or a `ConfigMap`.
//!
//! Flags about one topic have their own module, which also builds the configuration from them.

use std::time::Duration;

use clap::{Args, Parser, Subcommand};
use netenf_api::Backend;

use crate::duration;
use crate::listen_address::{ListenAddress, LoopbackAddress};
use crate::log::Level;
use export::ExportArguments;
use learning::LearningArguments;
use metrics::MetricsArguments;
use provider::ProviderArguments;

mod enforcer;
mod export;
mod learning;
mod metrics;
mod node;
mod provider;

pub(crate) use enforcer::{DaemonSetName, EnforcerArguments};
pub(crate) use node::{Destination, NodeArguments};

/// Learns network policies from the traffic of a cluster and manages them.
#[derive(Debug, Parser)]
#[command(name = "netenf-agent", version)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Run the controller
    Controller(Box<ControllerArguments>),
    /// Observe the connections of this node, or enforce policies on its pods
    Node(Box<NodeArguments>),
    /// Remove the rules that `node --enforce` left on this node
    RemoveRules,
    /// Fail unless `node --enforce` of this pod is ready; for a readiness probe
    IsReady {
        /// Its --readiness-file
        #[arg(env = "NETENF_READINESS_FILE")]
        file: std::path::PathBuf,
    },
}

#[derive(Debug, Args)]
pub(crate) struct ControllerArguments {
    #[command(flatten)]
    pub(crate) provider: ProviderArguments,
    #[command(flatten)]
    pub(crate) learning: LearningArguments,
    #[command(flatten)]
    export: ExportArguments,
    #[command(flatten)]
    pub(crate) metrics: MetricsArguments,

    /// Backend of the policies, kubernetes or istio [default: istio for the provider istio, else
    /// kubernetes]
    #[arg(long, env = "NETENF_BACKEND")]
    backend: Option<Backend>,

    /// Root namespace of Istio, whose policies apply to all namespaces [default: that of istiod, and
    /// istio-system]
    #[arg(long, env = "NETENF_ISTIO_ROOT_NAMESPACE")]
    pub(crate) istio_root_namespace: Option<String>,

    /// Elect one of several replicas as the leader; only the leader learns and writes
    #[arg(long, env = "NETENF_LEADER_ELECT")]
    pub(crate) leader_elect: bool,

    /// Namespace of the agent and of its Lease [default: the service account's namespace]
    #[arg(long, env = "POD_NAMESPACE")]
    pub(crate) namespace: Option<String>,

    /// Name of this replica's pod; must differ between replicas
    #[arg(long, env = "POD_NAME", required_if_eq("leader_elect", "true"))]
    pub(crate) pod_name: Option<String>,

    /// Address that serves /healthz and /readyz; 0 turns it off
    #[arg(long, env = "NETENF_HEALTH_PROBE_BIND_ADDRESS", default_value = ":8081")]
    pub(crate) health_probe_bind_address: ListenAddress,

    /// Loopback address that serves the gRPC API to port-forwards; 0 turns it off
    #[arg(long, env = "NETENF_GRPC_BIND_ADDRESS", default_value = "127.0.0.1:9443")]
    pub(crate) grpc_bind_address: LoopbackAddress,

    /// How often undecided violations are written to the status of policies
    #[arg(long, env = "NETENF_WNP_STATUS_UPDATE_INTERVAL", default_value = "30s", value_parser = duration::parse)]
    pub(crate) wnp_status_update_interval: Duration,

    /// Remove the scheduling gate networkenforcer.kubewarden.io/policy-ready from pods whose policies
    /// are in force; needs the right to patch pods
    #[arg(long, env = "NETENF_SCHEDULING_GATES")]
    pub(crate) scheduling_gates: bool,

    /// Log level, or levels by module such as `info,netenf_cluster=debug`
    #[arg(long, env = "NETENF_LOG_LEVEL", default_value = "info")]
    pub(crate) log_level: Level,
}

// === impl ControllerArguments ===

impl ControllerArguments {
    /// The backend that the policies are for. Unless it is given, it is the provider's.
    pub(crate) fn backend(&self) -> Backend {
        self.backend.unwrap_or_else(|| self.provider.backend())
    }

    /// What is learned by an agent in `own_namespace`; `None` if the agent runs outside of the
    /// cluster.
    pub(crate) fn learning_config(&self, own_namespace: Option<&str>) -> netenf_learn::Config {
        self.learning.config(self.backend(), own_namespace)
    }

    /// Where violations are sent.
    pub(crate) fn telemetry_config(&self) -> netenf_telemetry::Config {
        self.export.config(self.pod_name.clone())
    }
}

#[cfg(test)]
mod tests;

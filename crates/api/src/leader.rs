//! What the leading agent publishes on its Lease, where the command line finds it.

use serde::{Deserialize, Serialize};

/// The name of the Lease that the replicas compete for, in the agent's namespace.
pub const LEASE: &str = "netenf-controller";

/// Annotation on the Lease: [`LeaderDetails`] as JSON.
pub const ANNOTATION: &str = "networkenforcer.kubewarden.io/leader";

/// Details of a replica. They are outdated if another pod holds the Lease.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct LeaderDetails {
    /// The name of its pod.
    pub pod: String,
    /// Its version.
    pub version: String,
    /// The loopback port of its gRPC service; `None` if that is turned off.
    pub grpc_port: Option<u16>,
    /// Whether it removes our scheduling gate from pods.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub removes_gates: bool,
}

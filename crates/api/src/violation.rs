//! Connections that a policy does not allow, and their acknowledgement.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::backend::Mode;
use crate::reference::{Direction, PeerRef, Protocol};
use crate::string_enum::words;

/// The maximum length of each list of violations; the oldest are removed first.
pub const MAX_VIOLATIONS: usize = 100;

/// The maximum length of an acknowledgement's reason, in characters; the `note` of a Kubernetes
/// Event has the same limit in bytes. A full list of such reasons fits into an object, which 100
/// annotations of 256 KiB each would not.
pub const MAX_REASON_LENGTH: usize = 1024;

words! {
    /// Why a connection is a violation.
    "reason"
    pub enum ViolationReason {
        /// The policy applies to the workload and has no rule for the connection.
        NoRule = "NoRule",
        /// Another policy denies it.
        DeniedByPolicy = "DeniedByPolicy",
        /// The enforcer denied it, although a rule of the policy allows it.
        // Stored violations have this word.
        Unexpected = "Unknown",
    }
}

words! {
    /// The tier of a policy.
    "tier"
    pub enum Tier {
        /// Cluster-wide policies that are evaluated first.
        Admin = "Admin",
        /// `NetworkPolicy` objects, and the policies of this API group.
        NetworkPolicy = "NetworkPolicy",
        /// Cluster-wide policies that are evaluated last.
        Baseline = "Baseline",
    }
}

/// The policy that denied a connection.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = crate::schema::without_null)]
pub struct DecidingPolicy {
    /// The tier of the policy.
    pub tier: Tier,
    /// The kind of the policy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<String>,
    /// The namespace of the policy; absent if cluster-wide or the same as that of this object.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
    /// The name of the policy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The index of the rule that denied the connection, from 0; absent if no rule allowed it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<i32>", range(min = 0))]
    pub rule: Option<u32>,
}

/// Similar connections that the policy does not allow.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = crate::schema::without_null)]
pub struct Violation {
    /// A short hash of what identifies the violation; if it recurs, the ID stays the same.
    pub id: String,
    /// The direction of the connections, as seen from the policy's workload.
    pub direction: Direction,
    /// The side that opened the connections.
    pub source: PeerRef,
    /// The side that the connections were opened to.
    pub dest: PeerRef,
    /// The protocol of the connections.
    pub protocol: Protocol,
    /// The port of the destination; absent if it is unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<i32>", range(min = 1, max = 65535))]
    pub dst_port: Option<u16>,
    /// The mode of the policy when the violation was last seen: monitor reports, protect blocks.
    pub action: Mode,
    /// Why the connections are a violation.
    pub reason: ViolationReason,
    /// The policy that denied the connections; absent if it is unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub decided_by: Option<DecidingPolicy>,
    /// The number of connections.
    #[serde(default)]
    #[schemars(range(min = 0))]
    pub count: i64,
    /// With the action protect: how many of them the network let pass, such as those that were open
    /// already.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<i64>", range(min = 0))]
    pub passed_count: Option<i64>,
    /// When the violation was first seen.
    pub first_seen: Time,
    /// When the violation was last seen.
    pub last_seen: Time,
}

/// A violation that a person acknowledged; it stays denied and is not reported again.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = crate::schema::without_null)]
pub struct AcknowledgedViolation {
    /// The violation; connections after the acknowledgement are counted too.
    pub violation: Violation,
    /// The reason that the person gave.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = 1024))]
    pub reason: String,
    /// When the violation was acknowledged.
    pub acknowledged_at: Time,
    /// Who acknowledged the violation; absent if it is unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub acknowledged_by: Option<String>,
    /// The earlier mode of the policy, if the mode was changed after the acknowledgement.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous_mode: Option<Mode>,
}

impl Violation {
    /// Whether it is an attempt that a node has stopped, although no known policy denies it. No
    /// policy lists such a drop.
    pub fn is_unexplained(&self) -> bool {
        self.reason == ViolationReason::Unexpected && self.is_of_others()
    }

    /// Whether it is such an attempt, and its server is a Service that had no endpoints.
    pub fn lacks_endpoints(&self) -> bool {
        self.is_unexplained() && self.dest.kind.as_deref() == Some("Service")
    }

    /// Whether it is a drop that no policy of this API group has caused. Its ID has a form of its own.
    pub fn is_of_others(&self) -> bool {
        self.reason != ViolationReason::NoRule && self.id.starts_with('d')
    }

    /// Whether the enforcer denied what a rule allows.
    pub fn is_unexpected(&self) -> bool {
        self.reason == ViolationReason::Unexpected && !self.is_of_others()
    }

    /// How many of its connections a policy has blocked.
    pub fn blocked_count(&self) -> i64 {
        match self.action {
            Mode::Protect => self.count.saturating_sub(self.passed_count.unwrap_or(0)).max(0),
            Mode::Monitor => 0,
        }
    }

    /// Its place in lists: unexpected denials first, then the latest.
    pub fn sort_key(&self) -> impl Ord {
        (!self.is_unexpected(), std::cmp::Reverse(self.last_seen.0), &self.id)
    }
}

//! The state of the agent's connection to Hubble, Goldmane, the logs of ztunnel or the node agents.

use std::time::Duration;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use kube::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::schema::without_null;

/// The name of the only `FlowSource`, which is in the agent's namespace.
pub const NAME: &str = "netenf";

/// How old the newest flow may be while flows count as arriving.
pub const MAX_SILENCE: Duration = Duration::from_mins(5);

/// The condition that says whether node agents report blocked connections.
pub const DROPS_VISIBLE: &str = "DropsVisible";

/// Its reason if none of them does.
pub const ON_NO_NODE: &str = "OnNoNode";

/// The condition that names a connection which should have been blocked.
pub const NOT_ENFORCED: &str = "NotEnforced";

/// The most nodes in a list of the status.
pub const MAX_NODES: usize = 100;

/// Empty: the flags of the agent configure the source.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, CustomResource, JsonSchema)]
#[expect(clippy::duplicated_attributes, reason = "several print columns have one type")]
#[kube(
    group = "networkenforcer.kubewarden.io",
    version = "v1alpha1",
    kind = "FlowSource",
    namespaced,
    status = "FlowSourceStatus",
    derive = "PartialEq",
    doc = "Reports whether the agent receives flows, and what is missing. Only the agent writes it.",
    annotation("helm.sh/resource-policy", "keep"),
    annotation("argocd.argoproj.io/sync-options", "Prune=false,Delete=false"),
    annotation("kustomize.toolkit.fluxcd.io/prune", "disabled"),
    printcolumn(name = "Provider", type_ = "string", json_path = ".status.provider"),
    printcolumn(
        name = "Ready",
        type_ = "string",
        json_path = ".status.conditions[?(@.type==\"Ready\")].status"
    ),
    printcolumn(
        name = "Reason",
        type_ = "string",
        json_path = ".status.conditions[?(@.type==\"Ready\")].reason"
    ),
    printcolumn(name = "Received", type_ = "integer", json_path = ".status.received"),
    printcolumn(name = "Lost", type_ = "integer", json_path = ".status.lost"),
    printcolumn(name = "Unreadable", type_ = "integer", json_path = ".status.unreadable"),
    printcolumn(name = "Last Flow", type_ = "date", json_path = ".status.lastFlow"),
    printcolumn(
        name = "Message",
        type_ = "string",
        priority = 1,
        json_path = ".status.conditions[?(@.type==\"Ready\")].message"
    )
)]
pub struct FlowSourceSpec {}

/// The state of the source. Counts restart at 0 when a replica becomes the leader.
// Empty lists and texts are serialized, so that a merge patch clears them.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, rename_all = "camelCase")]
#[schemars(transform = without_null)]
pub struct FlowSourceStatus {
    /// The provider: cilium, calico, istio or node.
    pub provider: String,
    /// The kind of policies that the agent learns and enforces.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub backend: Option<crate::Backend>,
    /// The address that the agent connects to, or listens on for istio and node.
    pub endpoint: String,
    /// Ready: flows can arrive. Otherwise the message names the cause and the fix.
    /// Receiving: the newest flow is less than five minutes old.
    /// `DropsVisible`, with node agents: blocked connections are reported on all nodes.
    /// `NotEnforced`, if present: a connection succeeded although a policy denies it.
    #[schemars(extend(
        "x-kubernetes-list-type" = "map",
        "x-kubernetes-list-map-keys" = ["type"]
    ))]
    pub conditions: Vec<Condition>,
    /// The time of the newest flow.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_flow: Option<Time>,
    /// The time of the newest flow that was neither denied nor failed, or else of the first flow.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_successful_flow: Option<Time>,
    /// The number of flows received, including unreadable ones.
    pub received: i64,
    /// The number of events that the source reports as lost.
    pub lost: i64,
    /// The number of records that arrived again, as after a reconnection, and were left out.
    pub repeated: i64,
    /// The number of flows whose time was in the future, and was replaced by that of their arrival.
    pub future_times: i64,
    /// The number of records that could not be understood.
    pub unreadable: i64,
    /// What is wrong with the latest unreadable record.
    pub unreadable_sample: String,
    /// When the source last sent a record that may have been a flow, and could not be understood.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_unreadable: Option<Time>,
    /// The first 100 nodes whose flows are missing.
    pub unavailable_nodes: Vec<String>,
    /// Whether node agents list the open connections of pods, beside the provider.
    pub lists_sockets: bool,
    /// The first 100 nodes whose list is missing or incomplete. The log of their agent says why.
    pub nodes_without_sockets: Vec<String>,
    /// Whether a log shipper has sent a heartbeat in the last 15 seconds.
    pub has_heartbeats: bool,
    /// The first 100 nodes without a recent heartbeat; empty if no node has one.
    pub nodes_without_heartbeat: Vec<String>,
    /// The first 100 addresses at which nodes answer the DNS queries of their pods themselves.
    pub node_resolvers: Vec<String>,
    /// Flows that passed only because a policy is in audit mode (Cilium), staged (Calico) or a dry
    /// run (Istio), for the first 100 such policies.
    pub audited: Vec<AuditedPolicy>,
}

/// A policy that is not enforced, and would have denied flows.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct AuditedPolicy {
    /// Its kind and name; empty if the source names none, or the list is full.
    pub policy: String,
    /// The number of flows.
    pub count: i64,
    /// The latest of them.
    pub example: String,
}

impl FlowSourceStatus {
    /// The condition of this type.
    pub fn condition(&self, name: &str) -> Option<&Condition> {
        self.conditions.iter().find(|condition| condition.type_ == name)
    }
}

//! The names of the preflight's checks.

use std::fmt;

/// What a check is about, in alphabetical order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum CheckName {
    /// Peers that the network plugin does not match by address.
    Addresses,
    /// The port of Istio's tunnel is allowed.
    Ambient,
    /// Connections of the workload that other policies deny.
    Blocked,
    /// Services that hide the addresses of clients.
    Clients,
    /// Connections that manifests declare and that would be denied.
    Declared,
    /// DNS is allowed.
    Dns,
    /// The current endpoints of Services, nodes and the API server are allowed.
    Endpoints,
    /// The cluster enforces policies.
    Enforcer,
    /// The enforcer can enforce the extended rules.
    ExtendedRules,
    /// The files of the policies have no unknown field.
    Fields,
    /// Scrapers and ingress controllers can reach later targets.
    FutureTargets,
    /// Selected workloads on the host's network.
    HostNetwork,
    /// The ports that Linkerd's proxy needs are allowed.
    Linkerd,
    /// The policy has been in monitor mode.
    Monitor,
    /// No NetworkPolicy of somebody else has the name of the policy.
    Name,
    /// A policy in the root namespace of Istio applies to its own pods only.
    Namespaces,
    /// A release has new custom resources whose pods are unknown.
    NewKinds,
    /// Other policies that allow more than this one.
    Open,
    /// Policies of other APIs that are not evaluated.
    Policies,
    /// No rule is new.
    Quiet,
    /// Pods whose open connections the source may have missed.
    Restart,
    /// Addresses in Secrets, which are not read.
    Secrets,
    /// The selectors match the intended pods.
    Selectors,
    /// The proxy of a mesh can reach its control plane.
    Sidecar,
    /// The source still sends flows.
    Source,
    /// Selectors that match no pod.
    Stale,
    /// No recorded connection would be denied.
    Traffic,
    /// Connections of pods whose workload is unknown.
    Unattributed,
    /// No uncovered item is open.
    Uncovered,
    /// The enforcer has denied nothing that a rule allows.
    Unexpected,
    /// Connections whose verdict depends on something that is not known.
    Unknown,
    /// All objects could be read.
    Unread,
    /// Workloads that did not run while flows were recorded.
    Unseen,
    /// Rules for addresses that the source hides.
    Unverified,
    /// Waypoints that no rule allows.
    Waypoint,
    /// Flows were recorded for long enough.
    Window,
}

impl CheckName {
    /// The checks that `--accept` accepts if they fail. The others have flags of their own, or
    /// cannot be accepted.
    pub const ACCEPTED_BY_NAME: [Self; 29] = [
        Self::Window,
        Self::Quiet,
        Self::Traffic,
        Self::Enforcer,
        Self::Dns,
        Self::Ambient,
        Self::Linkerd,
        Self::Selectors,
        Self::Endpoints,
        Self::Sidecar,
        Self::Declared,
        Self::Unseen,
        Self::Stale,
        Self::Open,
        Self::Blocked,
        Self::Unattributed,
        Self::Source,
        Self::Restart,
        Self::Unverified,
        Self::Clients,
        Self::Unread,
        Self::NewKinds,
        Self::Monitor,
        Self::FutureTargets,
        Self::Secrets,
        Self::Unknown,
        Self::Policies,
        Self::HostNetwork,
        Self::Waypoint,
    ];

    /// Whether it asks about a doubt that a person has answered by protecting the policy. The other
    /// checks find a cut or unreadable input, and also stop a policy that protects already.
    pub const fn is_asked_once(self) -> bool {
        matches!(
            self,
            Self::Window
                | Self::Quiet
                | Self::Enforcer
                | Self::Restart
                | Self::Unseen
                | Self::Secrets
                | Self::Open
                | Self::Blocked
                | Self::Policies
                | Self::Unknown
                | Self::Unattributed
                | Self::Unverified
                | Self::Stale
                | Self::HostNetwork
                | Self::Monitor
                | Self::FutureTargets
        )
    }

    /// The name in flags and messages.
    pub const fn label(self) -> &'static str {
        if matches!(self, Self::Quiet) { "new-rules" } else { self.as_str() }
    }

    /// The name in JSON.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Addresses => "addresses",
            Self::Ambient => "ambient",
            Self::Blocked => "blocked",
            Self::Clients => "clients",
            Self::Declared => "declared",
            Self::Dns => "dns",
            Self::Endpoints => "endpoints",
            Self::Enforcer => "enforcer",
            Self::ExtendedRules => "extended-rules",
            Self::Fields => "fields",
            Self::FutureTargets => "future-targets",
            Self::HostNetwork => "host-network",
            Self::Linkerd => "linkerd",
            Self::Monitor => "monitor",
            Self::Name => "name",
            Self::Namespaces => "namespaces",
            Self::NewKinds => "new-kinds",
            Self::Open => "open",
            Self::Policies => "policies",
            Self::Quiet => "quiet",
            Self::Restart => "restart",
            Self::Secrets => "secrets",
            Self::Selectors => "selectors",
            Self::Sidecar => "sidecar",
            Self::Source => "source",
            Self::Stale => "stale",
            Self::Traffic => "traffic",
            Self::Unattributed => "unattributed",
            Self::Uncovered => "uncovered",
            Self::Unexpected => "unexpected",
            Self::Unknown => "unknown",
            Self::Unread => "unread",
            Self::Unseen => "unseen",
            Self::Unverified => "unverified",
            Self::Waypoint => "waypoint",
            Self::Window => "window",
        }
    }
}

impl fmt::Display for CheckName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.pad(self.label())
    }
}

//! The names of the preflight's checks.

use std::fmt;

/// What a check is about, in alphabetical order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum CheckName {
    /// Peers that the network plugin does not match by address.
    Addresses,
    /// The port of Istio's tunnel is allowed.
    Ambient,
    /// Services that hide the addresses of clients.
    Clients,
    /// DNS is allowed.
    Dns,
    /// The cluster enforces policies.
    Enforcer,
    /// Selected workloads on the host's network.
    HostNetwork,
    /// The ports that Linkerd's proxy needs are allowed.
    Linkerd,
    /// A policy in the root namespace of Istio applies to its own pods only.
    Namespaces,
    /// Policies of other APIs that are not evaluated.
    Policies,
    /// No rule is new.
    Quiet,
    /// The policy has a rule.
    Rules,
    /// The selectors match the intended pods.
    Selectors,
    /// No recorded connection would be denied.
    Traffic,
    /// No uncovered item is open.
    Uncovered,
    /// Waypoints that no rule allows.
    Waypoint,
    /// Flows were recorded for long enough.
    Window,
}

impl CheckName {
    /// The checks that `--accept` accepts if they fail. The others have flags of their own, or
    /// cannot be accepted.
    pub const ACCEPTED_BY_NAME: [Self; 8] = [
        Self::Window,
        Self::Quiet,
        Self::Traffic,
        Self::Enforcer,
        Self::Dns,
        Self::Ambient,
        Self::Linkerd,
        Self::Selectors,
    ];

    /// The name in flags and in the output.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Addresses => "addresses",
            Self::Ambient => "ambient",
            Self::Clients => "clients",
            Self::Dns => "dns",
            Self::Enforcer => "enforcer",
            Self::HostNetwork => "host-network",
            Self::Linkerd => "linkerd",
            Self::Namespaces => "namespaces",
            Self::Policies => "policies",
            Self::Quiet => "quiet",
            Self::Rules => "rules",
            Self::Selectors => "selectors",
            Self::Traffic => "traffic",
            Self::Uncovered => "uncovered",
            Self::Waypoint => "waypoint",
            Self::Window => "window",
        }
    }
}

impl fmt::Display for CheckName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.pad(self.as_str())
    }
}

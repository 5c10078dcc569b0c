//! The enums of Goldmane's protobuf messages, by name or number.

use std::borrow::Cow;

use netenf_learn::{Direction, Network, Reporter};

use crate::proto_json::{OpenEnum, ProtoEnum};

/// `goldmane.EndpointType`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum EndpointType {
    Unknown,
    Workload,
    Host,
    NetworkSet,
    Network,
}

/// `goldmane.Action`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Action {
    Allow,
    Deny,
    Pass,
    Unknown,
}

/// `goldmane.Reporter`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct ReportedBy(pub(super) Option<Reporter>);

// === impl EndpointType ===

impl EndpointType {
    /// The number of the proto.
    pub(super) const fn number(self) -> u8 {
        match self {
            Self::Unknown => 0,
            Self::Workload => 1,
            Self::Host => 2,
            Self::NetworkSet => 3,
            Self::Network => 4,
        }
    }
}

impl ProtoEnum for EndpointType {
    fn from_name(name: &str) -> Self {
        match name {
            "WorkloadEndpoint" => Self::Workload,
            "HostEndpoint" => Self::Host,
            "NetworkSet" => Self::NetworkSet,
            "Network" => Self::Network,
            _ => Self::Unknown,
        }
    }

    fn from_number(number: i64) -> Self {
        match number {
            1 => Self::Workload,
            2 => Self::Host,
            3 => Self::NetworkSet,
            4 => Self::Network,
            _ => Self::Unknown,
        }
    }
}

/// The network with this name. Goldmane only distinguishes public and private networks, which
/// Whisker spells out.
pub(super) fn network(name: &str) -> Option<Network> {
    match name {
        "pub" | "PUBLIC NETWORK" => Some(Network::Public),
        "pvt" | "PRIVATE NETWORK" => Some(Network::Private),
        _ => None,
    }
}

// === impl Action ===

impl ProtoEnum for Action {
    fn from_name(name: &str) -> Self {
        match name {
            "Allow" => Self::Allow,
            "Deny" => Self::Deny,
            "Pass" => Self::Pass,
            _ => Self::Unknown,
        }
    }

    fn from_number(number: i64) -> Self {
        match number {
            1 => Self::Allow,
            2 => Self::Deny,
            3 => Self::Pass,
            _ => Self::Unknown,
        }
    }
}

// === impl ReportedBy ===

impl ProtoEnum for ReportedBy {
    fn from_name(name: &str) -> Self {
        Self(match name {
            "Src" => Some(Reporter::Source),
            "Dst" => Some(Reporter::Destination),
            _ => None,
        })
    }

    fn from_number(number: i64) -> Self {
        Self(match number {
            1 => Some(Reporter::Source),
            2 => Some(Reporter::Destination),
            _ => None,
        })
    }
}

/// The direction in which the reporting node sees the connection.
pub(super) const fn direction(reporter: Reporter) -> Direction {
    match reporter {
        Reporter::Source => Direction::Egress,
        Reporter::Destination => Direction::Ingress,
    }
}

/// The name of a `goldmane.PolicyKind`. An unknown one is kept, since Calico adds and removes
/// kinds.
pub(super) fn policy_kind<'a>(kind: &'a OpenEnum<'_>) -> Cow<'a, str> {
    match kind {
        OpenEnum::Name(name) => (&**name).into(),
        OpenEnum::Number(number) => {
            let index = usize::try_from(*number).ok();
            match index.and_then(|index| POLICY_KINDS.get(index)) {
                Some(name) => (*name).into(),
                None => number.to_string().into(),
            }
        }
    }
}

/// The names of `goldmane.PolicyKind` by number. 7 and 8 exist only before Calico 3.32.
const POLICY_KINDS: [&str; 12] = [
    "",
    "CalicoNetworkPolicy",
    "GlobalNetworkPolicy",
    "StagedNetworkPolicy",
    "StagedGlobalNetworkPolicy",
    "StagedKubernetesNetworkPolicy",
    "NetworkPolicy",
    "AdminNetworkPolicy",
    "BaselineAdminNetworkPolicy",
    "Profile",
    "EndOfTier",
    "ClusterNetworkPolicy",
];

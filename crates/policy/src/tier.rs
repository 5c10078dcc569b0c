//! Layers and tiers, which order the policies.

use std::borrow::Cow;

use crate::packet::Transport;
use crate::port::Protocol;
use crate::transport_set::TransportSet;

/// What enforces a policy. A connection needs the permission of every layer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Layer {
    /// The network plugin, which sees packets.
    Network,
    /// A service mesh, which sees TCP connections and the identities of their clients.
    Mesh,
}

/// A group of policies that are evaluated together. Tiers sort in the order of evaluation.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Tier {
    /// The layer that it belongs to.
    pub layer: Layer,
    /// The tier with the lowest order is evaluated first; tiers of equal order by their names.
    pub order: i32,
    /// Name.
    pub name: Cow<'static, str>,
    /// What happens if one of its policies selects the pod, and no rule matches.
    pub default_action: DefaultAction,
}

/// What a tier does with a connection that none of its rules matches.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum DefaultAction {
    /// The next tier decides.
    Pass,
    /// The connection is denied: the policies of the tier isolate the pods that they select.
    Deny,
    /// The same, unless a later tier of the layer allows the connection.
    DenyLast,
}

impl Layer {
    /// All layers, in the order in which their decisions are reported.
    pub const ALL: [Self; 2] = [Self::Network, Self::Mesh];

    /// Whether the policies of the layer apply to `transport`.
    pub fn restricts(self, transport: Transport) -> bool {
        match self {
            Self::Network => true,
            Self::Mesh => transport.protocol() == Some(Protocol::Tcp),
        }
    }

    /// All transports that the policies of the layer apply to.
    pub(crate) fn transports(self) -> TransportSet {
        match self {
            Self::Network => TransportSet::all(),
            Self::Mesh => {
                let mut tcp = TransportSet::default();
                tcp.insert(Protocol::Tcp, 0..=u16::MAX);
                tcp
            }
        }
    }
}

impl Tier {
    /// Cluster-wide policies that are evaluated before NetworkPolicies.
    pub const ADMIN: Self = Self::named(Layer::Network, 1_000, "Admin", DefaultAction::Pass);
    /// NetworkPolicies (networking.k8s.io/v1).
    pub const NETWORK_POLICY: Self =
        Self::named(Layer::Network, 1_000_000, "NetworkPolicy", DefaultAction::Deny);
    /// Cluster-wide policies for pods that no NetworkPolicy isolates in this direction.
    pub const BASELINE: Self =
        Self::named(Layer::Network, 10_000_000, "Baseline", DefaultAction::Pass);
    /// Istio's policies with the action ALLOW.
    pub const MESH_ALLOW: Self = Self::named(Layer::Mesh, 1_000_000, "Allow", DefaultAction::Deny);

    /// A tier that every cluster of some kind has.
    pub const fn named(
        layer: Layer,
        order: i32,
        name: &'static str,
        default_action: DefaultAction,
    ) -> Self {
        Self { layer, order, name: Cow::Borrowed(name), default_action }
    }

    /// Whether its policies deny all connections of their pods that no rule matches.
    pub fn isolates(&self) -> bool {
        self.default_action != DefaultAction::Pass
    }
}

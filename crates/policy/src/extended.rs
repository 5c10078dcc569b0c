//! The peers that a NetworkPolicy cannot name, and which enforcers can.

use std::fmt;

use crate::condition::Condition;
use crate::dns::DomainPattern;
use crate::endpoint::API_SERVER_NODE;
use crate::foreign::RemotePods;
use crate::peer::Peer;
use crate::selector::Selector;

/// The most labels below a domain that a pattern matches where a star stands for one label.
const MAX_DEPTH: usize = 4;

/// The peer of an extended rule.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ExtendedTarget {
    /// The API server, wherever it runs.
    ApiServer,
    /// Every node, with the pods on its network.
    Nodes,
    /// The node of the pod whose policy it is.
    OwnNode,
    /// The network plugin's own proxy for Ingress and Gateway API.
    IngressProxy,
    /// Pods of another cluster of the mesh.
    RemotePods(RemotePods),
    /// The addresses that DNS returned for a name.
    Name(DomainPattern),
}

/// Which extended rules an enforcer can enforce.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ExtendedSupport {
    /// None.
    Unsupported,
    /// Those for names, the API server and all nodes.
    NodeAgent,
    /// All.
    Cilium,
    /// Those for names, with the `FQDNNetworkPolicy` of GKE.
    Gke,
    /// Those for names, with the `ApplicationNetworkPolicy` of EKS Auto Mode.
    Eks,
}

impl ExtendedTarget {
    /// Its peer in the model. That of the API server matches only the endpoint without an address;
    /// whoever knows the addresses adds them.
    pub fn peer(&self) -> Peer {
        let condition = match self {
            Self::Name(pattern) => return Peer::Domains(vec![pattern.clone()]),
            Self::Nodes => return Peer::Nodes(Selector::default()),
            Self::ApiServer => Condition::NodeNamed(API_SERVER_NODE.into()),
            Self::OwnNode => Condition::OwnNode,
            Self::IngressProxy => Condition::IngressProxy,
            Self::RemotePods(pods) => Condition::RemotePods(pods.clone()),
        };
        Peer::Matching(condition.into())
    }

    /// Whether a rule for it allows all that a rule for `other` allows.
    pub fn contains(&self, other: &Self) -> bool {
        self == other
            || match (self, other) {
                (Self::Nodes, Self::OwnNode) => true,
                (Self::Name(wide), Self::Name(narrow)) => {
                    wide.is_wildcard && wide.matches(&narrow.name)
                }
                (Self::RemotePods(wide), Self::RemotePods(narrow)) => {
                    wide.pods.requirements.is_empty()
                        && wide.selects(&narrow.cluster, &narrow.namespace, &narrow.pods.labels)
                }
                _ => false,
            }
    }
}

impl fmt::Display for ExtendedTarget {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ApiServer => formatter.write_str("the API server"),
            Self::Nodes => formatter.write_str("the nodes"),
            Self::OwnNode => formatter.write_str("the own node"),
            Self::IngressProxy => formatter.write_str("the ingress proxy"),
            Self::RemotePods(RemotePods { cluster, namespace, .. }) => {
                write!(formatter, "pods in {namespace} of the cluster {cluster}")
            }
            Self::Name(pattern) => pattern.fmt(formatter),
        }
    }
}

impl ExtendedSupport {
    /// Whether a rule for `target` is enforced.
    pub const fn enforces(self, target: &ExtendedTarget) -> bool {
        match self {
            Self::Unsupported => false,
            Self::NodeAgent => matches!(
                target,
                ExtendedTarget::Name(_) | ExtendedTarget::ApiServer | ExtendedTarget::Nodes
            ),
            Self::Cilium => true,
            Self::Gke | Self::Eks => matches!(target, ExtendedTarget::Name(_)),
        }
    }

    /// The kind of the object that holds the rules beside the NetworkPolicy.
    pub const fn companion_kind(self) -> Option<&'static str> {
        match self {
            Self::Unsupported | Self::NodeAgent => None,
            Self::Cilium => Some("CiliumNetworkPolicy"),
            Self::Gke => Some("FQDNNetworkPolicy"),
            Self::Eks => Some("ApplicationNetworkPolicy"),
        }
    }
}

impl DomainPattern {
    /// One pattern for each depth below its name, for an enforcer whose star stands for one label.
    pub fn by_depth(&self) -> impl Iterator<Item = String> {
        (1..=MAX_DEPTH).map(|depth| format!("{}{}", "*.".repeat(depth), self.name.as_str()))
    }
}

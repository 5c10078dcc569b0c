//! The endpoints of connections, described by what policies can match.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;

use ipnet::IpNet;

use crate::address_range::split_at_blocks;
use crate::condition::Truth;
use crate::direction::Direction;
use crate::dns::DomainName;
use crate::explanation::DecisionReason;
use crate::foreign::ForeignEndpoint;
use crate::label::Labels;
use crate::mesh::MeshMode;
use crate::peer::Peer;
use crate::pod_set::PodLabels;
use crate::port::{NamedPort, Protocol};
use crate::unproxied::ProxySettings;

/// The name of [`Endpoint::api_server`]. No node can have it.
pub const API_SERVER_NODE: &str = "_apiserver";

/// A connection between two endpoints.
#[derive(Debug, Clone)]
pub struct Connection {
    /// The endpoint that opens the connection.
    pub source: Endpoint,
    /// The endpoint that accepts the connection.
    pub destination: Endpoint,
    /// Protocol.
    pub protocol: Protocol,
    /// Port of the destination pod, not of a Service.
    pub port: u16,
}

/// One side of a connection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Endpoint {
    /// A pod.
    Pod(PodEndpoint),
    /// An address that does not belong to a pod.
    Address(IpAddr),
    /// A node. NetworkPolicies match its addresses only, cluster-wide policies also its labels.
    Node {
        /// Name of the node.
        name: Arc<str>,
        /// Labels of the node.
        labels: Labels,
        /// Addresses of the node, of one family.
        addresses: Vec<IpAddr>,
    },
    /// A destination outside the cluster that is known by name; its address is unknown.
    DomainName(DomainName),
    /// An endpoint that only the network plugin can name.
    Foreign(ForeignEndpoint),
    /// An endpoint of which nothing is known: only rules for every peer match it.
    Unknown,
}

/// The properties of a pod that policies match.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PodEndpoint {
    /// Namespace.
    pub namespace: Arc<str>,
    /// Name; `None` stands for any pod of a workload.
    pub name: Option<Arc<str>>,
    /// The node that the pod runs on, if it is known.
    pub node: Option<Arc<str>>,
    /// Labels of the namespace; `kubernetes.io/metadata.name` is among them.
    pub namespace_labels: Labels,
    /// Labels of the pod.
    pub labels: Labels,
    /// Addresses of one family, as they appear in packets. If the list is empty, the pod may have
    /// any address.
    pub addresses: Vec<IpAddr>,
    /// Named container ports.
    pub ports: Vec<NamedPort>,
    /// Its identity in a mesh, without `spiffe://`, if it has one.
    pub identity: Option<Arc<str>>,
    /// What only conditions ask about.
    pub traits: PodTraits,
}

/// The properties of a pod that the policies of network plugins and meshes match.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct PodTraits {
    /// The name of its service account, if it is known.
    pub account: Option<Arc<str>>,
    /// The labels of its service account, if they are known.
    pub account_labels: Option<Labels>,
    /// Whether and how it is in the mesh, if that is known.
    pub mesh: Option<MeshMode>,
    /// Set if it changes what its proxy carries.
    pub proxy_settings: Option<Arc<ProxySettings>>,
    /// Set if the endpoint stands for the waypoint in front of the pod.
    pub waypoint: Option<Waypoint>,
    /// Whether policies also decide about connections from its own node.
    pub restricts_own_node: bool,
    /// Whether the network plugin that enforces policies does not run on its node.
    pub lacks_enforcer: bool,
    /// The networks that its address may be in, if that is not known and IP blocks would match it.
    pub possible_networks: Option<Arc<[IpNet]>>,
}

/// A proxy that connections pass on their way to a pod.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Waypoint {
    /// Its Gateway, as `NAMESPACE/NAME`.
    pub gateway: Arc<str>,
    /// The Service that the client calls, as `NAMESPACE/NAME`.
    pub service: Option<Arc<str>>,
}

impl Endpoint {
    /// A client of which only its identity in a mesh is known. An empty one stands for none.
    pub fn mesh_client(identity: &str) -> Self {
        let traits = PodTraits { mesh: Some(MeshMode::Ambient), ..PodTraits::default() };
        Self::Pod(PodEndpoint { identity: Some(identity.into()), traits, ..PodEndpoint::default() })
    }

    /// The API server, where neither its address nor its node is known.
    pub fn api_server() -> Self {
        Self::Node {
            name: API_SERVER_NODE.into(),
            labels: Labels::default(),
            addresses: Vec::new(),
        }
    }

    /// The name of the node that it is or runs on, if that is known.
    pub fn node(&self) -> Option<&Arc<str>> {
        match self {
            Self::Pod(pod) => pod.node.as_ref(),
            Self::Node { name, .. } => Some(name).filter(|name| !name.is_empty()),
            Self::Address(_) | Self::DomainName(_) | Self::Foreign(_) | Self::Unknown => None,
        }
    }

    /// The pod, if the endpoint is one.
    pub fn as_pod(&self) -> Option<&PodEndpoint> {
        if let Self::Pod(pod) = self { Some(pod) } else { None }
    }

    /// Its known addresses.
    pub fn addresses(&self) -> &[IpAddr] {
        match self {
            Self::Pod(PodEndpoint { addresses, .. }) | Self::Node { addresses, .. } => addresses,
            Self::Address(address) => std::slice::from_ref(address),
            Self::DomainName(_) | Self::Foreign(_) | Self::Unknown => &[],
        }
    }

    /// Whether it is a pod whose address is not known, and that IP blocks may match.
    pub fn lacks_address(&self) -> bool {
        self.as_pod().is_some_and(|pod| pod.traits.possible_networks.is_some())
    }

    /// Whether a pod without a known address is in the networks among `peers`. It is certain only
    /// for blocks of all addresses. Blocks of fewer than 256 addresses name single hosts.
    pub fn may_be_in(&self, peers: &[Peer]) -> Truth<'static> {
        let Some(networks) = self.as_pod().and_then(|pod| pod.traits.possible_networks.as_deref())
        else {
            return Truth::No;
        };
        let lists = peers.iter().filter_map(|peer| {
            let Peer::Networks { blocks, except } = peer else { return None };
            Some((blocks, except))
        });
        let is_covered = |network: &IpNet| {
            lists.clone().any(|(blocks, except)| {
                blocks.iter().any(|block| block.prefix_len() == 0 && block.contains(network))
                    && !except.iter().any(|gap| gap.contains(network) || network.contains(gap))
            })
        };
        if networks.iter().all(is_covered) {
            Truth::Yes
        } else if lists
            .into_iter()
            .any(|(blocks, except)| has_wide_overlap(networks, blocks, except))
        {
            Truth::Maybe("its blocks may contain a pod whose address is not known")
        } else {
            Truth::No
        }
    }

    /// The named ports of a pod.
    pub fn named_ports(&self) -> &[NamedPort] {
        self.as_pod().map_or(&[], |pod| &pod.ports)
    }

    /// The identity of a pod in a mesh.
    pub(crate) fn identity(&self) -> Option<&str> {
        self.as_pod()?.identity.as_deref()
    }
}

impl PodEndpoint {
    /// What selectors match.
    pub fn selectable(&self) -> PodLabels<'_> {
        let Self { namespace, namespace_labels, labels, .. } = self;
        PodLabels { namespace, namespace_labels, labels }
    }
}

/// The reason why no policy applies to a direction of a connection, if there is one.
///
/// "A Pod cannot block access to itself", and "traffic to and from the node where a Pod is running
/// is always allowed" (Kubernetes documentation, Network Policies). Cluster-wide policies keep the
/// second exception for connections from a node to its pods only, and so does this function.
pub fn unrestricted_reason(
    direction: Direction,
    source: &Endpoint,
    destination: &Endpoint,
) -> Option<DecisionReason> {
    match (direction, source, destination) {
        (_, Endpoint::Pod(source), Endpoint::Pod(destination)) => {
            let is_same =
                (&source.namespace, &source.name) == (&destination.namespace, &destination.name);
            (is_same && source.name.is_some()).then_some(DecisionReason::SamePod)
        }
        (Direction::Ingress, Endpoint::Node { name, .. }, Endpoint::Pod(pod)) => {
            let is_own = pod.node.as_ref() == Some(name);
            (is_own && !pod.traits.restricts_own_node).then_some(DecisionReason::OwnNode)
        }
        _ => None,
    }
}

/// Whether a block of at least 256 addresses has some in `networks` that are in no exception.
fn has_wide_overlap(networks: &[IpNet], blocks: &[IpNet], except: &[IpNet]) -> bool {
    let wide = blocks.iter().filter(|block| block.max_prefix_len() - block.prefix_len() >= 8);
    let overlaps = wide.flat_map(|block| {
        networks.iter().filter_map(move |network| {
            if block.contains(network) {
                Some(network)
            } else {
                network.contains(block).then_some(block)
            }
        })
    });
    let mut ranges = overlaps.flat_map(|overlap| {
        let parts =
            split_at_blocks(&except.iter().chain([overlap]).copied().collect::<BTreeSet<_>>());
        parts.into_iter().filter(|range| overlap.contains(&range.first))
    });
    ranges.any(|range| !except.iter().any(|gap| gap.contains(&range.first)))
}

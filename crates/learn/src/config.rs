//! Settings of the learner: scope, limits and time windows.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use netenf_policy::Protocol;

use crate::identity::Workload;
use crate::observation::Direction;
use crate::peer_type::PeerType;

/// Settings of a learner. [`Config::default`] holds the product's defaults.
#[derive(Debug, Clone)]
pub struct Config {
    /// What the policies to write can express.
    pub backend: Capabilities,
    /// The workloads that get proposals.
    pub scope: Scope,
    /// The kinds of workloads that get proposals.
    pub subjects: Subjects,
    /// How addresses outside the cluster are handled.
    pub external: ExternalPeers,
    /// Which pods the rule for a peer allows.
    pub peer_scope: PeerScope,
    /// Limits.
    pub limits: Limits,
    /// Reports of one 5-tuple within this time belong to one connection.
    pub pairing_window: Duration,
    /// An answer counts only within this time.
    pub answer_timeout: Duration,
    /// How many distinct client ports are needed to infer the direction of ambiguous packets.
    pub min_client_ports: usize,
    /// The cluster's DNS domain.
    pub cluster_domain: Arc<str>,
    /// Prefix length of the address of IPv6 probes under Istio ambient. Istio's documents disagree
    /// on it.
    pub ambient_probe_v6_prefix: u8,
    /// Known deviations of the network plugin from Kubernetes' rules.
    pub compat: Compat,
}

/// What the policies of a backend can express.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Capabilities {
    /// The backend that has them, which the learner only passes on.
    pub kind: BackendKind,
    /// The directions that it enforces.
    pub directions: &'static [Direction],
    /// The protocols that it enforces.
    pub protocols: &'static [Protocol],
    /// How its rules name peers.
    pub peers: PeerKind,
}

/// Identifies a backend. The learner decides by its [`Capabilities`], never by this.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum BackendKind {
    /// NetworkPolicies.
    Kubernetes,
    /// Istio's policies.
    Istio,
}

/// How rules name their peers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum PeerKind {
    /// By the labels of pods, and by addresses. Such rules apply to every packet, also to those of
    /// kubelet probes and of a mesh's tunnel.
    Network,
    /// By mesh identities.
    Identity,
}

/// The workloads that get proposals. Any workload can be a peer.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Scope {
    /// If not empty, only these namespaces.
    pub namespaces: BTreeSet<Arc<str>>,
    /// Excluded namespaces.
    pub exclude_namespaces: BTreeSet<Arc<str>>,
    /// If not empty, only these workloads, and all of `namespaces`.
    pub workloads: BTreeSet<Workload>,
    /// Excluded workloads.
    pub exclude_workloads: BTreeSet<Workload>,
}

/// The kinds of workloads that get proposals.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Subjects {
    /// Deployment, `StatefulSet`, `DaemonSet`.
    Standard,
    /// Also `ReplicaSet`, Job, `CronJob`, Pod, and any other kind that controls pods.
    All,
}

/// How addresses outside the cluster are handled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ExternalPeers {
    /// They are uncovered until a user allows them.
    Uncovered,
    /// Each address becomes a rule.
    Addresses,
    /// Each domain name that a workload connects to becomes a rule. Other addresses are uncovered.
    Names,
}

/// Which pods the rule for a peer allows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PeerScope {
    /// Those of its workload.
    Workload,
    /// All pods of its namespace. Rules for DNS and for mesh identities are not widened.
    Namespace,
}

/// Deviations of network plugins from Kubernetes' rules. Proposals are adapted to them on request.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Compat {
    /// The plugin checks the address and port of a Service, before translation.
    pub service_ports: bool,
    /// The plugin denies traffic from a pod's own node, such as kubelet probes, unless a rule
    /// allows it.
    pub node_probes: bool,
}

/// Limits on proposals and memory, for example against port scans. Whatever exceeds one is
/// reported.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// Peers in a proposal.
    pub peers: usize,
    /// Ports per peer.
    pub ports: usize,
    /// Ports of all peers in a proposal. It keeps the object below the size limits of the API
    /// server (1.5 MiB) and of the folder store (4 MiB).
    pub total_ports: usize,
    /// Uncovered entries in a proposal.
    pub uncovered: usize,
    /// Proposals.
    pub proposals: usize,
    /// Distinct edges in memory.
    pub edges: usize,
    /// Public addresses without a domain name that are kept apart, and as many private ones.
    pub addresses: usize,
    /// Connections in memory that can still receive reports.
    pub connections: usize,
    /// A port range is suggested for a peer with at least this many ports.
    pub suggest_range: usize,
}

impl Capabilities {
    /// Those of Kubernetes' own policies, which are the default.
    pub const NETWORK_POLICY: Self = Self {
        kind: BackendKind::Kubernetes,
        directions: &[Direction::Ingress, Direction::Egress],
        protocols: &Protocol::ALL,
        peers: PeerKind::Network,
    };
}

impl Default for Config {
    fn default() -> Self {
        Self {
            backend: Capabilities::NETWORK_POLICY,
            scope: Scope::default(),
            subjects: Subjects::Standard,
            external: ExternalPeers::Uncovered,
            peer_scope: PeerScope::Workload,
            limits: Limits::default(),
            pairing_window: Duration::from_mins(1),
            answer_timeout: Duration::from_secs(30),
            min_client_ports: 10,
            cluster_domain: "cluster.local".into(),
            ambient_probe_v6_prefix: 128,
            compat: Compat::default(),
        }
    }
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            peers: 250,
            ports: 100,
            total_ports: 1_500,
            uncovered: 250,
            proposals: 10_000,
            edges: 1_000_000,
            addresses: 100_000,
            connections: 1 << 17,
            suggest_range: 20,
        }
    }
}

// === impl Scope ===

impl Scope {
    /// Whether `workload` gets proposals.
    pub fn covers(&self, workload: &Workload) -> bool {
        if self.exclude_namespaces.contains(&workload.namespace)
            || self.exclude_workloads.contains(workload)
        {
            return false;
        }
        let named =
            self.namespaces.contains(&workload.namespace) || self.workloads.contains(workload);
        let open = self.namespaces.is_empty() && self.workloads.is_empty();
        named || (open && !is_system_namespace(&workload.namespace))
    }

    /// Whether workloads of `namespace` can get proposals.
    pub fn covers_namespace(&self, namespace: &str) -> bool {
        let named = self.namespaces.contains(namespace)
            || self.workloads.iter().any(|workload| *workload.namespace == *namespace);
        let open = self.namespaces.is_empty() && self.workloads.is_empty();
        !self.exclude_namespaces.contains(namespace)
            && (named || (open && !is_system_namespace(namespace)))
    }
}

/// Whether a namespace gets proposals only if it is named explicitly: everybody needs its workloads,
/// also those that were not seen, such as the cluster's DNS.
fn is_system_namespace(namespace: &str) -> bool {
    ["kube-system", "calico-system", "calico-apiserver"].contains(&namespace)
        || namespace.starts_with("openshift-")
}

// === impl Subjects ===

impl Subjects {
    /// Whether workloads of `kind` get proposals.
    pub fn cover(self, kind: &str) -> bool {
        match kind {
            "Deployment" | "StatefulSet" | "DaemonSet" => true,
            _ => {
                self == Self::All
                    && matches!(PeerType::from(&Some(kind)), PeerType::Pod | PeerType::Workload)
            }
        }
    }
}

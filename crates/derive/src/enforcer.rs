//! The network plugins that enforce policies, and what each of them can do.

use netenf_api::Backend;
use netenf_objects::{self as objects, Index};

/// A network plugin and what it can do with its default settings.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Enforcer {
    /// Its name on the command line.
    pub name: &'static str,
    /// The kind of policies that is written for it.
    pub language: Language,
    /// Whether it enforces `endPort`.
    pub has_port_ranges: bool,
    /// Whether it enforces rules for SCTP.
    pub has_sctp: bool,
    /// Whether an `ipBlock` matches the addresses of nodes.
    pub blocks_match_nodes: bool,
    /// The names under which it is found in a cluster.
    found_as: &'static [&'static str],
}

/// A kind of policies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Language {
    /// NetworkPolicy: pods and addresses.
    NetworkPolicy,
    /// CiliumNetworkPolicy: also entities and domain names, and a status.
    Cilium,
}

/// Why no policies are derived: nothing would enforce them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum NoEnforcer {
    /// No network plugin is named or found.
    #[error("no network plugin that enforces policies was found")]
    NotFound,
    /// The plugin that was found enforces nothing.
    #[error("nothing would enforce the policies: {0}")]
    Absent(&'static str),
}

// === impl Enforcer ===

impl Enforcer {
    /// All known plugins, and [`Self::OTHER`].
    pub const ALL: [Self; 13] = [
        Self::standard("antrea", &["Antrea"]),
        Self::standard("aws-vpc-cni", &["Amazon VPC CNI"]),
        Self::standard("azure-npm", &["Azure Network Policy Manager"]),
        Self::standard("calico", &["Calico", "Calico (Canal)"]),
        Self { language: Language::Cilium, ..Self::cilium("cilium", &["Cilium"]) },
        Self::cilium("gke-dataplane-v2", &["Cilium (GKE Dataplane V2)"]),
        Self::standard("k3s", &["k3s"]),
        Self::standard("kindnet", &["kindnet"]),
        Self::standard("kube-network-policies", &["kube-network-policies"]),
        Self::standard("kube-router", &["kube-router"]),
        Self::standard("ovn-kubernetes", &["OVN-Kubernetes"]),
        Self { has_port_ranges: false, has_sctp: false, ..Self::standard("weave", &["Weave Net"]) },
        Self::OTHER,
    ];

    /// Any plugin that implements the whole NetworkPolicy API.
    pub const OTHER: Self = Self::standard("other", &[]);

    /// The plugin of this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|enforcer| enforcer.name.eq_ignore_ascii_case(name))
    }

    /// Finds the plugin among the objects.
    pub(crate) fn find(index: &Index) -> Result<Self, NoEnforcer> {
        match index.enforcer(None, Backend::Kubernetes) {
            objects::Enforcer::Present { name } => {
                let known = Self::ALL.into_iter().find(|known| known.found_as.contains(&name));
                Ok(known.unwrap_or(Self::OTHER))
            }
            objects::Enforcer::Absent { why } => Err(NoEnforcer::Absent(why)),
            objects::Enforcer::Unknown => Err(NoEnforcer::NotFound),
        }
    }

    const fn standard(name: &'static str, found_as: &'static [&'static str]) -> Self {
        Self {
            name,
            language: Language::NetworkPolicy,
            has_port_ranges: true,
            has_sctp: true,
            blocks_match_nodes: true,
            found_as,
        }
    }

    const fn cilium(name: &'static str, found_as: &'static [&'static str]) -> Self {
        Self { has_sctp: false, blocks_match_nodes: false, ..Self::standard(name, found_as) }
    }
}

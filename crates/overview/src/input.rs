//! What an overview is made from.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use netenf_analysis::preflight::DeclaredConnection;
use netenf_analysis::query::QueryContext;
use netenf_analysis::recorded_traffic::Timeline;
use netenf_api::Violation;
use netenf_learn::Workload;
use netenf_learn::proposal::ObservedEdge;
use netenf_policy::{Peer, PodEndpoint, Policy, PolicyObject};

/// Followed by the name of a check, the annotation that accepts its findings about an object. Its
/// value is the reason.
pub const ACCEPT_ANNOTATION_PREFIX: &str = "networkenforcer.kubewarden.io/accept-";

/// The objects, policies and traffic of a cluster.
#[derive(Debug)]
pub struct Input<'a> {
    /// The objects. Its namespace limits what is reported, not what is evaluated.
    pub context: QueryContext<'a>,
    /// The policies as the network plugin evaluates them. Those in monitor mode are staged.
    pub policies: Vec<Arc<Policy>>,
    /// How much of the cluster the objects are.
    pub completeness: Completeness,
    /// The namespaces that get more objects from a chart that is not rendered.
    pub unrendered: BTreeSet<String>,
    /// The pods that operators create for custom resources among the objects.
    pub operands: &'a [(Workload, PodEndpoint)],
    /// The pods that the objects had before a change; none unless two versions are compared.
    pub former_pods: &'a [(Workload, PodEndpoint)],
    /// Where policies and Namespaces were read.
    pub sources: &'a BTreeMap<PolicyObject, Source>,
    /// The policies that decide nothing, in whole or in part, each with the reason.
    pub idle: Vec<(netenf_objects::diagnostic::Subject, String)>,
    /// What could not be read or evaluated.
    pub unread: Vec<String>,
    /// The recorded connections.
    pub edges: &'a [ObservedEdge],
    /// The attempts that were denied, except those that a cluster lists as violations.
    pub attempts: &'a [ObservedEdge],
    /// When they were recorded.
    pub timeline: &'a Timeline,
    /// Whether no connection was dropped at a limit.
    pub has_all_edges: bool,
    /// What shows which rules are no longer used; `None` if that is not asked.
    pub usage: Option<netenf_analysis::unused::Usage<'a>>,
    /// Whether rules that no manifest declares are findings. Manifests miss many needed connections.
    pub lists_undeclared: bool,
    /// Reported denials. Those by policies of others have the reason `DeniedByPolicy`.
    pub denials: &'a [Violation],
    /// Names a connection that succeeded, although a policy denies it.
    pub unenforced: Option<&'a str>,
    /// The connections that the objects declare.
    pub declared: &'a [DeclaredConnection],
    /// Those of which too little is known for a verdict.
    pub unchecked: &'a [netenf_analysis::unchecked::UncheckedConnection],
    /// What the objects declare about pods that they do not show.
    pub unseen: &'a netenf_analysis::unchecked::Unseen,
    /// Whether the objects are those of a cluster on which netenf is installed.
    pub is_installed: bool,
    /// The flags that name the store in a suggested command.
    pub store_flags: Vec<String>,
    /// The flags that name the recordings in a suggested command.
    pub recording_flags: Vec<String>,
    /// The files of objects, each with the flag that names it in a suggested command.
    pub object_files: Vec<(&'static str, String)>,
    /// The flags that name a kustomization, a chart or the enforcer in a suggested command.
    pub other_flags: Vec<String>,
    /// Describes a peer of a rule.
    pub describe: fn(&Peer) -> String,
}

impl Input<'_> {
    /// The files of objects for a suggested command, each after `flag` or else after its own.
    pub(crate) fn object_flags(&self, flag: Option<&str>) -> Vec<String> {
        let words = self.object_files.iter().flat_map(|(own, file)| [flag.unwrap_or(own), file]);
        words.map(str::to_owned).chain(self.other_flags.iter().cloned()).collect()
    }
}

/// How much of a cluster is known, and so whether a selector without a match is a fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Completeness {
    /// All namespaces and their pods.
    Cluster,
    /// The pods that run in some namespaces.
    Namespaces,
    /// Files, which never show all pods.
    Manifests,
    /// Files with a role that may create pods, so that any namespace is likely to get more.
    WithOperator,
}

impl Completeness {
    /// Whether only files are known, and no running pods.
    pub const fn is_of_files(self) -> bool {
        matches!(self, Self::Manifests | Self::WithOperator)
    }
}

/// What an object has besides its spec.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Source {
    /// Its file, unless it was read from a cluster or from standard input.
    pub file: Option<String>,
    /// The reasons in its annotations, by the name of the check that they accept.
    pub accepted: BTreeMap<String, String>,
    /// Whether it has a variable such as `${CIDR}`, which is replaced before it is applied.
    pub has_variable: bool,
    /// Whether the platform writes it, and reverts changes.
    pub is_managed: bool,
}

impl Input<'_> {
    /// Whether the objects of a namespace are reported. Cluster-wide ones always are.
    pub(crate) fn reports(&self, namespace: Option<&str>) -> bool {
        self.context.namespace.zip(namespace).is_none_or(|(wanted, own)| wanted == own)
    }
}

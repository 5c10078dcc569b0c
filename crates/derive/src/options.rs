//! The choices that manifests do not make.

use std::collections::{BTreeMap, BTreeSet};

use netenf_api::Direction;
use netenf_objects::Plugin;

use crate::edge::Edge;
use crate::finding::Risk;
use crate::peer::{Binding, Symbol};

/// How policies are derived.
#[derive(Debug, Clone)]
pub struct Options {
    /// What enforces them; without it, it has to be among the objects.
    pub enforcer: Option<Plugin>,
    /// What a policy protects.
    pub scope: Scope,
    /// For applications, who may reach the internet: `[[NAMESPACE/]KIND/]NAME`, `all` or `none`.
    pub internet: Vec<String>,
    /// The names of releases and kustomizations, by the [file](crate::Document::file) of their objects.
    pub sources: BTreeMap<String, String>,
    /// The directions that are denied by default.
    pub default_deny: DefaultDeny,
    /// Who may connect to a Service without a declared client.
    pub unknown_clients: UnknownClients,
    /// What is done with guesses.
    pub hints: Hints,
    /// The namespaces that get policies; if empty, those of the manifests without the system's.
    pub namespaces: BTreeSet<String>,
    /// The DNS domain of the cluster. If it is empty, the name of a known Service may have any.
    pub cluster_domain: String,
    /// Who the symbols are. They replace what the objects show.
    pub bindings: BTreeMap<Symbol, Vec<Binding>>,
    /// The addresses at which nodes report that they answer DNS queries themselves.
    pub node_resolvers: Vec<std::net::IpAddr>,
    /// The calls that the objects of the cluster declare. Those to the manifests get rules.
    pub existing_calls: Vec<Edge>,
    /// Whether the values of releases that are not rendered declare calls. These get no rules.
    pub reads_releases: bool,
}

/// What a policy protects.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Scope {
    /// Each workload.
    #[default]
    Workload,
    /// The boundary of each [application](crate::Application).
    Application,
}

/// The directions that are denied for all pods of a namespace.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum DefaultDeny {
    /// Ingress and egress.
    #[default]
    Both,
    /// Ingress. There are no egress policies.
    Ingress,
    /// Egress. There are no ingress policies.
    Egress,
    /// Neither. Each workload still has policies for both directions.
    None,
}

/// Who may connect to a Service without a declared client.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum UnknownClients {
    /// Nobody.
    #[default]
    Closed,
    /// The pods of its namespace.
    Namespace,
    /// All pods.
    Cluster,
}

/// What is done with edges that are guesses.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Hints {
    /// They are listed as uncovered.
    #[default]
    List,
    /// They get rules.
    Accept,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            node_resolvers: Vec::new(),
            existing_calls: Vec::new(),
            reads_releases: false,
            enforcer: None,
            scope: Scope::default(),
            internet: Vec::new(),
            sources: BTreeMap::new(),
            default_deny: DefaultDeny::default(),
            unknown_clients: UnknownClients::default(),
            hints: Hints::default(),
            namespaces: BTreeSet::new(),
            cluster_domain: "cluster.local".to_owned(),
            bindings: BTreeMap::new(),
        }
    }
}

impl Options {
    /// Whether egress gets policies.
    pub fn closes_egress(&self) -> bool {
        self.default_deny.directions().contains(&Direction::Egress)
    }

    /// Whether the policies of this scope and these directions decide about the connections at
    /// `risk`, if the manifests have that number of `applications`.
    pub(crate) fn is_affected_by(&self, risk: Risk, applications: usize) -> bool {
        let is_narrow = self.scope == Scope::Workload;
        match risk {
            Risk::None => false,
            Risk::Inside | Risk::Opening => is_narrow,
            Risk::Egress => self.closes_egress(),
            Risk::UnknownServer => is_narrow || self.closes_egress() || applications > 1,
            Risk::Any => true,
        }
    }
}

// === impl DefaultDeny ===

impl DefaultDeny {
    /// The directions for which policies are written.
    pub const fn directions(self) -> &'static [Direction] {
        match self {
            Self::Both | Self::None => &[Direction::Ingress, Direction::Egress],
            Self::Ingress => &[Direction::Ingress],
            Self::Egress => &[Direction::Egress],
        }
    }
}

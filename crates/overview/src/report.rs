//! The result of the analysis. Its fields are those of `-o json`.

use netenf_learn::wording::pluralize;
use netenf_policy::PolicyObject;
use netenf_proposals::text::format_duration;
use serde::Serialize;

mod comparison;
mod environments;
mod exposure;
mod finding;
mod group;

pub use comparison::{Base, Change, Changes, NotJudged};
pub use exposure::Exposure;
pub(crate) use finding::DID_YOU_MEAN;
pub use finding::{Check, Finding, Severity};
pub use group::{Group, Listing};

/// How exposed a cluster is, what is wrong with its policies, and who talks to whom.
#[derive(Debug, Clone, Default, PartialEq, Serialize)]
pub struct Overview {
    /// The platform and the enforcer that the objects show.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub platform: Option<String>,
    /// The releases in the files; `None` if only a cluster's objects were read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub releases: Option<Releases>,
    /// The time in which traffic was recorded; `None` without any.
    pub window: Option<Window>,
    /// What could not be read or evaluated, so that the rest may be wrong.
    pub unread: Vec<String>,
    /// What was not checked, and why.
    pub notes: Vec<String>,
    /// The namespaces with workloads, sorted.
    pub namespaces: Vec<NamespaceSummary>,
    /// The findings, the most severe first.
    pub findings: Vec<Finding>,
    /// Set if `findings` has only those that a change adds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub base: Option<Base>,
    /// The workloads and their peers, sorted; empty in an audit.
    pub nodes: Vec<Node>,
    /// The connections between the nodes, sorted; empty in an audit.
    pub edges: Vec<Edge>,
    /// How each reported workload is protected, to compare two versions.
    #[serde(skip)]
    pub exposures: Vec<Exposure>,
}

/// How many charts and remote sources the files install.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct Releases {
    /// All of them.
    pub total: usize,
    /// Those whose objects were read.
    pub rendered: usize,
}

impl std::ops::AddAssign for Releases {
    fn add_assign(&mut self, other: Self) {
        self.total += other.total;
        self.rendered += other.rendered;
    }
}

/// A time in which traffic was recorded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Window {
    /// Its length without the gaps.
    pub seconds: i64,
    /// The length of the gaps.
    pub gap_seconds: i64,
}

/// The workloads of a namespace by how they are protected.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct NamespaceSummary {
    /// Its name.
    pub name: String,
    /// Its environment, if several are audited.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub environment: Option<String>,
    /// The number of its workloads.
    pub workloads: usize,
    /// How their ingress is protected.
    pub ingress: Counts,
    /// How their egress is protected.
    pub egress: Counts,
    /// The scopes that a person has chosen for it, such as `namespace (ingress)`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scope: Option<String>,
    /// The workload to protect next.
    pub next: Option<NextStep>,
}

/// The number of workloads with each [`Posture`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct Counts {
    /// Those that are isolated.
    pub protected: usize,
    /// Those that a policy in monitor mode would isolate.
    pub monitored: usize,
    /// The others, including those on the host's network and those of which it is unknown.
    pub open: usize,
    /// Those among the open ones of which it is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unknown: Option<usize>,
}

/// What to do next about a workload.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct NextStep {
    /// The workload, as `KIND/NAME`.
    pub workload: String,
    /// Why this step is next.
    pub reason: String,
    /// The command.
    pub command: String,
    /// The lowest is closest to being protected.
    #[serde(skip)]
    pub rank: u8,
}

/// How one direction of a workload is protected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Posture {
    /// Its pods use the network of their nodes, where policies do not apply.
    HostNetwork,
    /// A stranger may connect on any port.
    Open,
    /// That depends on something that is not known.
    Unknown,
    /// It is open, and a policy in monitor mode would isolate it.
    Monitored,
    /// Only what rules allow can connect.
    Protected,
}

/// How both directions of a workload are protected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Postures {
    /// For connections to it.
    pub ingress: Posture,
    /// For connections from it.
    pub egress: Posture,
}

/// The kind, namespace and name of an object.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct ObjectName {
    /// Its namespace, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
    /// Its kind.
    pub kind: String,
    /// Its name.
    pub name: String,
}

/// A workload or another peer on the map.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Node {
    /// What it stands for.
    #[serde(rename = "type")]
    pub category: NodeKind,
    /// The namespace of a workload.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
    /// The kind of a workload in lower case, or a few words about another peer.
    pub kind: String,
    /// Its name.
    pub name: String,
    /// How a workload is protected; `None` if its pods are not known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub posture: Option<Postures>,
    /// The policies that select it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub policies: Vec<String>,
    /// The positions of the findings about it that are not accepted.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<usize>,
    /// What to do next about it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next: Option<NextStep>,
}

/// What a [`Node`] stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeKind {
    /// Pods in a namespace.
    Workload,
    /// The nodes or the API server.
    Cluster,
    /// A name or addresses outside the cluster.
    Outside,
    /// A peer of a rule that is no single workload.
    Rule,
}

/// The connections from one node to another.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Edge {
    /// The position of the client among the nodes.
    pub from: usize,
    /// The position of the server.
    pub to: usize,
    /// The gravest state of its connections.
    pub state: EdgeState,
    /// Whether it is allowed DNS or a probe, which the picture leaves out.
    pub folded: bool,
    /// Its connections, the gravest first.
    pub connections: Vec<Connection>,
}

/// What is known about a connection, the gravest last.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum EdgeState {
    /// A rule allows it, and it was not seen.
    Unused,
    /// The objects declare it and policies allow it, and it was not seen.
    Declared,
    /// It was seen, and is allowed.
    Allowed,
    /// The verdict depends on something that is not known.
    Unknown,
    /// It was seen or is declared, and a policy in force or in monitor mode does not allow it.
    WouldDeny,
    /// It was denied.
    Denied,
}

/// Connections on the same ports, with their evidence.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Connection {
    /// The ports, such as `80/TCP`.
    pub ports: String,
    /// What is known about them.
    pub state: EdgeState,
    /// How many were seen.
    pub count: u64,
    /// When the first was seen.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_seen: Option<String>,
    /// When the last was seen.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_seen: Option<String>,
    /// The first addresses or nodes, if one end is no workload.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub peers: Vec<String>,
    /// The object and the field that declare them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub declared_by: Option<String>,
    /// What decides at the client, if it is a pod.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub egress: Option<Decision>,
    /// What decides at the server, if it is a pod.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ingress: Option<Decision>,
    /// What the verdict depends on, if it is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub doubt: Option<String>,
    /// The rules that would allow them, as YAML.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub proposal: Option<String>,
    /// The commands to run next.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub commands: Vec<String>,
}

/// What decides about one direction of a connection.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Decision {
    /// Whether it allows the connection.
    pub allowed: bool,
    /// The policies that decide; empty if none does.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub policy: String,
    /// The path of the rule, or why there is none.
    pub reason: String,
}

impl Overview {
    /// The findings that no annotation accepts.
    pub fn open_findings(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(|finding| finding.accepted.is_none())
    }

    /// How much of what the files deploy was seen, such as `seen: 3 workloads, and 1 of 4 releases`.
    pub fn seen(&self) -> Option<String> {
        let Releases { total, rendered } = self.releases?;
        let workloads = pluralize(
            self.namespaces.iter().map(|namespace| namespace.workloads).sum(),
            "workload",
        );
        Some(match total {
            0 => format!("seen: {workloads}"),
            _ => format!(
                "seen: {workloads}, and the pods of {rendered} of {}",
                pluralize(total, "release")
            ),
        })
    }

    /// The number of findings by severity, such as `3 findings: 1 high, 2 low; 1 accepted`.
    pub fn findings_summary(&self) -> String {
        let open = self.open_findings().count();
        let parts = [Severity::High, Severity::Medium, Severity::Low].map(|severity| {
            let count = self.open_findings().filter(|found| found.severity == severity).count();
            (count > 0).then(|| format!("{count} {}", severity.name()))
        });
        let parts: Vec<String> = parts.into_iter().flatten().collect();
        let new = if self.base.is_some() { "new " } else { "" };
        let mut text = match open {
            0 => format!("no {new}findings"),
            1 => format!("1 {new}finding: {}", parts.join(", ")),
            _ => format!("{open} {new}findings: {}", parts.join(", ")),
        };
        if open < self.findings.len() {
            text.push_str(&format!("; {} accepted", self.findings.len() - open));
        }
        if let Some(Base { fixed, unchanged, changes }) = &self.base {
            text.push_str(&format!("; {} fixed, {} unchanged", fixed.len(), unchanged.len()));
            for (title, lines) in changes.sections() {
                text.push_str(&format!("; {} {title}", lines.len()));
            }
        }
        if !self.unread.is_empty() {
            text.push_str("; the audit is incomplete");
        }
        text
    }
}

impl std::fmt::Display for Window {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{} of traffic recorded", format_duration(self.seconds))?;
        match self.gap_seconds {
            0 => formatter.write_str(", without gaps"),
            gaps => write!(formatter, ", {} missing", format_duration(gaps)),
        }
    }
}

/// Writes the counts that are not zero, such as `2 protected, 1 open`.
impl std::fmt::Display for Counts {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let unknown = self.unknown.unwrap_or(0);
        let all = [
            (self.protected, "protected"),
            (self.monitored, "monitored"),
            (self.open - unknown, "open"),
            (unknown, "unknown"),
        ];
        let parts = all
            .iter()
            .filter(|(count, _)| *count > 0)
            .map(|(count, name)| format!("{count} {name}"));
        formatter.write_str(&parts.collect::<Vec<_>>().join(", "))
    }
}

impl NamespaceSummary {
    /// Its name with its environment.
    pub fn title(&self) -> String {
        self.environment.as_ref().map_or_else(
            || self.name.clone(),
            |environment| format!("{} ({environment})", self.name),
        )
    }
}

impl Posture {
    /// Its name in JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::HostNetwork => "host-network",
            Self::Open => "open",
            Self::Unknown => "unknown",
            Self::Monitored => "monitored",
            Self::Protected => "protected",
        }
    }
}

impl EdgeState {
    /// All states, the gravest last.
    pub const ALL: [Self; 6] =
        [Self::Unused, Self::Declared, Self::Allowed, Self::Unknown, Self::WouldDeny, Self::Denied];

    /// Its name in JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Unused => "unused",
            Self::Declared => "declared",
            Self::Allowed => "allowed",
            Self::Unknown => "unknown",
            Self::WouldDeny => "would-deny",
            Self::Denied => "denied",
        }
    }

    /// Whether the connection fails, or may.
    pub fn is_problem(self) -> bool {
        self > Self::Allowed
    }
}

impl From<&PolicyObject> for ObjectName {
    fn from(object: &PolicyObject) -> Self {
        Self {
            namespace: object.namespace.as_deref().map(str::to_owned),
            kind: object.kind.to_string(),
            name: object.name.to_string(),
        }
    }
}

impl std::fmt::Display for ObjectName {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.namespace {
            Some(namespace) => write!(formatter, "{} {namespace}/{}", self.kind, self.name),
            None => write!(formatter, "{} {}", self.kind, self.name),
        }
    }
}

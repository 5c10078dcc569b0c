//! What the manifests leave open.

use std::fmt;

use serde::Serialize;

use crate::peer::{Symbol, WorkloadId};

/// Something that a person should check before the policies are enforced.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Finding {
    /// What it is about.
    pub kind: FindingKind,
    /// The object, or the file and line.
    pub subject: String,
    /// The cause and the next step.
    pub message: String,
    /// What sets it apart from findings with the same next step, such as a host or a port; empty if
    /// only the message does.
    #[serde(skip)]
    pub item: String,
    /// Whether it is about a port that no declared client calls.
    #[serde(skip)]
    pub lacks_client: bool,
    /// The end of the message, if it has an item.
    #[serde(skip)]
    pub next_step: Option<String>,
    /// What policies may get wrong because of it.
    #[serde(skip)]
    pub risk: Risk,
    /// It is settled once an intent of this workload names this peer.
    #[serde(skip)]
    pub(crate) answer: Option<(WorkloadId, Symbol)>,
}

/// The connections that are at risk because of a finding.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Risk {
    /// None that a policy decides.
    None,
    /// Those within one application.
    Inside,
    /// Those to a server that gets no policy.
    Egress,
    /// Those to an unknown server, which may be any workload of the manifests.
    UnknownServer,
    /// Any, also those from outside an application.
    Any,
    /// Another policy allows what the rules of a workload deny.
    Opening,
}

/// The kinds of findings, the most severe first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum FindingKind {
    /// A document cannot be read, so the result is incomplete.
    Invalid,
    /// A controller creates workloads from a source that is not rendered.
    Unrendered,
    /// Pods get no rules, and default-deny would block all of their traffic.
    Isolated,
    /// A workload has no labels that could select it.
    #[strum(serialize = "no selector")]
    NoSelector,
    /// A port has no declared client, or an address has no known reader.
    Undeclared,
    /// A workload connects to pods that it finds or creates while it runs.
    Dynamic,
    /// An address names a Service or port that does not exist.
    Dangling,
    /// A workload reads a ConfigMap or Secret that is not in the manifests.
    Unreadable,
    /// The enforcer or this program cannot do what a manifest needs.
    Unsupported,
    /// A name has several meanings.
    Ambiguous,
    /// A Service selects no known workload.
    #[strum(serialize = "no backend")]
    NoBackend,
    /// One end of an edge gets no policy, since it belongs to somebody else.
    Foreign,
    /// A rule allows more than one workload or port.
    Broad,
    /// A workload has a token for the API server, and no role.
    #[strum(serialize = "unused token")]
    UnusedToken,
}

// === impl Finding ===

impl Finding {
    /// A finding about `subject`.
    pub fn new(kind: FindingKind, subject: impl fmt::Display, message: impl Into<String>) -> Self {
        Self {
            kind,
            subject: subject.to_string(),
            message: message.into(),
            item: String::new(),
            lacks_client: false,
            next_step: None,
            risk: if kind.is_grave() { Risk::Any } else { Risk::None },
            answer: None,
        }
    }

    pub(crate) fn with_risk(self, risk: Risk) -> Self {
        Self { risk, ..self }
    }

    pub(crate) fn answered_by(self, workload: &WorkloadId, peer: Symbol) -> Self {
        Self { answer: Some((workload.clone(), peer)), ..self }
    }

    pub(crate) fn about(self, item: impl Into<String>, next_step: &str) -> Self {
        let message = format!("{}; {next_step}", self.message);
        Self { message, item: item.into(), next_step: Some(next_step.to_owned()), ..self }
    }

    /// The text that it shares with its repeats.
    pub fn common_text(&self) -> &str {
        self.next_step.as_deref().unwrap_or(&self.message)
    }
}

// === impl FindingKind ===

impl FindingKind {
    /// The name in text output.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Whether the policies may block traffic that is needed.
    pub fn is_grave(self) -> bool {
        self <= Self::Unsupported
    }
}

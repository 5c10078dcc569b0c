//! What the manifests leave open.

use serde::Serialize;

/// Something that a person should check before the policies are enforced.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Finding {
    /// What it is about.
    pub kind: FindingKind,
    /// The object, or the file and line.
    pub subject: String,
    /// The cause and the next step.
    pub message: String,
}

/// The kinds of findings, the most severe first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum FindingKind {
    /// A document cannot be read, so the result is incomplete.
    Invalid,
    /// Pods get no rules, and default-deny would block all of their traffic.
    Isolated,
    /// A workload has no labels that could select it.
    #[strum(serialize = "no selector")]
    NoSelector,
    /// A name has several meanings.
    Ambiguous,
    /// An address names a Service or port that does not exist.
    Dangling,
    /// A workload reads a ConfigMap or Secret that is not in the manifests.
    Unreadable,
    /// A Service has no declared client, or an address has no known reader.
    Undeclared,
    /// A Service selects no known workload.
    #[strum(serialize = "no backend")]
    NoBackend,
    /// One end of an edge gets no policy, since it belongs to somebody else.
    Foreign,
    /// A rule allows more than one workload or port.
    Broad,
    /// The enforcer or this program cannot do what a manifest needs.
    Unsupported,
    /// A workload has a token for the API server, and no role.
    #[strum(serialize = "unused token")]
    UnusedToken,
}

// === impl FindingKind ===

impl FindingKind {
    /// The name in text output.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

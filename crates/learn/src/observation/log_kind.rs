//! The logs of connections that platforms write, and what each of them misses.

/// A log with one line for a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum LogKind {
    /// GKE's network policy log.
    Gke,
    /// The log of Amazon's network policy agent.
    Aws,
    /// The access log of Istio's sidecars.
    Envoy,
    /// The plain format.
    Plain,
    /// The plain format, from a source that keeps only a sample.
    Sampled,
}

impl LogKind {
    /// What the log leaves out without reporting a loss.
    pub(crate) const fn omissions(self) -> Option<&'static str> {
        match self {
            Self::Gke => {
                Some("GKE logs only pods with a policy, and 500 connections a second on each node")
            }
            Self::Aws => Some(
                "Amazon's agent logs accepted connections only at the level debug, and may drop lines",
            ),
            Self::Envoy => Some("Envoy logs no UDP, and a TCP connection only when it ends"),
            Self::Plain => None,
            Self::Sampled => Some("the flows are sampled, so rare connections may be missing"),
        }
    }
}

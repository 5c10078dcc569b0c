//! What every boundary decides alike, whether it is built from traffic or from manifests: how widely
//! it admits a peer, and which pods it must not open.

use std::sync::Arc;

use netenf_policy::{Direction, Policy};

/// The rule that a boundary has for a peer of one of its workloads.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Admission<'a> {
    /// The peer is in the namespace of the boundary.
    Inside,
    /// The peer's pods may use all ports of all pods.
    AllPorts,
    /// All pods of this namespace may use the port, at all pods.
    Namespace(&'a str),
    /// The peer may use the port, only at that workload.
    Exception,
}

impl<'a> Admission<'a> {
    /// Decides for a boundary in `namespace`. A peer has a namespace if it is pods of only one.
    /// `is_discovering` says whether these are scrapers or ingress controllers.
    pub fn of(
        namespace: &str,
        direction: Direction,
        peer_namespace: Option<&'a str>,
        is_discovering: impl FnOnce() -> bool,
    ) -> Self {
        match peer_namespace {
            None => Self::Exception,
            Some(name) if name == namespace => Self::Inside,
            // A scraper or an ingress controller finds new targets and ports by itself.
            Some(_) if direction == Direction::Ingress && is_discovering() => Self::AllPorts,
            Some(name) => Self::Namespace(name),
        }
    }
}

/// The policies of `namespace` that close their pods in `direction`. Policies add up, so a boundary
/// that selects these pods would open them to the inside.
pub fn closing_policies<'a>(
    policies: &'a [Arc<Policy>],
    namespace: &'a str,
    direction: Direction,
) -> impl Iterator<Item = &'a Policy> {
    policies.iter().map(|policy| &**policy).filter(move |policy| {
        policy.object.namespace.as_deref() == Some(namespace)
            && !policy.is_staged
            && policy.tier.isolates()
            && policy.rules(direction).is_some()
    })
}

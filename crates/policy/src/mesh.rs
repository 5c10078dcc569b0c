//! What a mesh knows about a pod.

use std::sync::Arc;

/// The trust domain of a mesh that has no other. In a principal, it also stands for the mesh's own.
pub const DEFAULT_TRUST_DOMAIN: &str = "cluster.local";

/// A SPIFFE identity without `spiffe://`, or a pattern of them: `prefix*`, `*suffix` or `*`.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Principal(pub Arc<str>);

/// What enforces the policies of a mesh for a pod.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum MeshMode {
    /// Nothing: the pod is not in the mesh.
    Outside,
    /// The proxy of its node.
    Ambient,
    /// A proxy in the pod.
    Sidecar,
    /// Nothing: the pod is a waypoint, which has an identity and enforces the policies of others.
    Waypoint,
}

impl Principal {
    /// Whether it matches an identity, as Istio does. A client without an identity matches no
    /// principal, not even `*`.
    pub fn matches(&self, identity: &str) -> bool {
        !identity.is_empty()
            && match (self.0.strip_prefix('*'), self.0.strip_suffix('*')) {
                (Some(suffix), _) => identity.ends_with(suffix),
                (None, Some(prefix)) => identity.starts_with(prefix),
                (None, None) => *self.0 == *identity,
            }
    }

    /// Whether it can match more than one identity.
    pub(crate) fn is_pattern(&self) -> bool {
        self.0.starts_with('*') || self.0.ends_with('*')
    }
}

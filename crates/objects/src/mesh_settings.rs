//! The settings of Istio that its policies depend on.

use std::collections::BTreeSet;

/// The variable in which Linkerd's proxy has its default policy, also that of the installation.
pub(crate) const LINKERD_DEFAULT_POLICY: &str = "LINKERD2_PROXY_INBOUND_DEFAULT_POLICY";

/// The label with the revision of an istiod, or of the one that reads an object.
pub(crate) const REVISION_LABEL: &str = "istio.io/rev";

/// The fields of a mesh configuration that policies depend on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct MeshConfig {
    pub(crate) root_namespace: String,
    pub(crate) trust_domain: String,
    pub(crate) trust_domain_aliases: Vec<String>,
}

/// What the objects show about all of Istio's control planes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct MeshSettings {
    /// The configuration, unless there are several with different trust domains.
    pub(crate) config: Option<MeshConfig>,
    /// The revisions that run; empty if they are not known.
    pub(crate) revisions: BTreeSet<String>,
}

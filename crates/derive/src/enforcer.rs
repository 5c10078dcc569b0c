//! Finds the network plugin that policies are derived for.

use netenf_api::Backend;
use netenf_objects::{Enforcer, Index, Plugin};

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

/// Finds the plugin among the objects.
pub(crate) fn find_plugin(index: &Index) -> Result<Plugin, NoEnforcer> {
    index.network_plugin().ok_or_else(|| match index.enforcer(None, Backend::Kubernetes) {
        Enforcer::Absent { why } => NoEnforcer::Absent(why),
        Enforcer::Present { .. } | Enforcer::Unknown => NoEnforcer::NotFound,
    })
}

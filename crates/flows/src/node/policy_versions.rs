//! What the node agents that enforce have put in force.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// For each node, the `resourceVersion` up to which its agent enforces NetworkPolicies. Clones share
/// them. A node is left out once it is unavailable.
#[derive(Debug, Clone, Default)]
pub struct PolicyVersions(Arc<Mutex<BTreeMap<Arc<str>, u64>>>);

impl PolicyVersions {
    /// The versions at this moment.
    pub fn by_node(&self) -> BTreeMap<Arc<str>, u64> {
        self.lock().clone()
    }

    pub(super) fn set(&self, node: &str, version: u64) {
        self.lock().insert(node.into(), version);
    }

    pub(super) fn remove(&self, node: &str) {
        self.lock().remove(node);
    }

    pub(super) fn clear(&self) {
        self.lock().clear();
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<Arc<str>, u64>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

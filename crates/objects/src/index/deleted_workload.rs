//! Deleted workloads, kept for a while so that their connections still become rules.

use std::sync::Arc;

use netenf_learn::{DeletedWorkload, Timestamp, Workload};

use super::{Index, NamedPort, Origin};

/// A workload as it was before a deletion.
#[derive(Debug)]
#[cfg_attr(test, derive(PartialEq))]
pub(super) struct Deletion {
    pub(super) at: Timestamp,
    pub(super) ports: Vec<NamedPort>,
    origin: Origin,
    workload: Arc<DeletedWorkload>,
}

impl Index {
    /// Keeps the topmost owner of `part` if that owner is inferred and has no object.
    pub(super) fn keep_owner_of(&mut self, part: &Workload, at: Timestamp) {
        let owner = self.top_owner(part);
        if self.workloads.get(&owner).is_some_and(|entry| entry.origin != Origin::Object) {
            self.keep_workload(&owner, at);
        }
    }

    /// Keeps a workload that is about to be deleted.
    pub(super) fn keep_workload(&mut self, workload: &Workload, at: Timestamp) {
        // The remaining pods of a deleted object give a less exact selector than it had.
        if let Some(deletion) = self.deleted_workloads.get_mut(workload)
            && deletion.origin == Origin::Object
        {
            deletion.at = at;
        } else if let Some(entry) = self.workloads.get(workload) {
            let last =
                DeletedWorkload { selector: entry.selector.clone(), labels: entry.labels.clone() };
            let deletion = Deletion {
                at,
                ports: entry.ports.clone(),
                origin: entry.origin,
                workload: Arc::new(last),
            };
            self.deleted_workloads.insert(workload.clone(), deletion);
        }
    }

    /// A workload counts as deleted with its object or, if it has none, with its last pod.
    pub(super) fn find_deleted(&self, workload: &Workload) -> Option<Arc<DeletedWorkload>> {
        let deletion = self.deleted_workloads.get(workload)?;
        (deletion.origin == Origin::Object || !self.workloads.contains_key(workload))
            .then(|| deletion.workload.clone())
    }
}

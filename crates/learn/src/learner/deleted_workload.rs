//! Keeps deleted workloads, so that the rules for them stay: a Job or a Helm hook needs them again.

use std::sync::Arc;

use super::Learner;
use crate::cluster_lookup::ClusterLookup;
use crate::identity::DeletedWorkload;

impl<D: ClusterLookup> Learner<D> {
    /// Copies the observed workloads that were deleted. Call this before the index expires them.
    pub fn keep_deleted_workloads(&mut self) {
        for id in 0..self.identities.len() {
            let record = &self.identities[id];
            let deleted =
                record.identity.workload().and_then(|it| self.cluster.deleted_workload(it));
            if deleted.is_some() && deleted != record.deleted {
                self.identities[id].deleted = deleted;
            }
        }
    }

    /// The identity `id` before its deletion, if it is a workload that no longer exists.
    pub(crate) fn deleted_workload(&self, id: u32) -> Option<Arc<DeletedWorkload>> {
        let record = &self.identities[id as usize];
        let workload = record.identity.workload()?;
        let kept = || record.deleted.clone().filter(|_| !self.cluster.has_workload(workload));
        self.cluster.deleted_workload(workload).or_else(kept)
    }
}

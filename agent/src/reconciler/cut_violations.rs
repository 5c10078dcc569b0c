//! Reads the connection table for a policy whose status has room for violations that it has cut.

use netenf_analysis::recorded_traffic::SavedTable;
use netenf_api::connection_table::NAME;
use netenf_api::{ConnectionTable, WorkloadNetworkPolicy};
use netenf_cluster::queue::Outcome;
use netenf_proposals::lifecycle::Resource;
use netenf_reconcile::{Step, has_room_for_cut_violations};
use tokio::task::block_in_place;

use super::{Reconciler, UNAVAILABLE_PAUSE};
use crate::object_key::ObjectKey;

impl Reconciler {
    /// The policy, if its status can list cut violations now.
    pub(super) fn policy_with_room(&self, key: &ObjectKey) -> Option<WorkloadNetworkPolicy> {
        let cache = self.cache.lock();
        if !has_room_for_cut_violations(cache.outline(key)?)
            || cache.pending.tables.is_given_up(&key.namespace)
        {
            return None;
        }
        cache.policy(key)
    }

    /// Without a readable table there are no steps: the status keeps its count until the next resync.
    pub(super) async fn plan_cut_violations(
        &self,
        namespace: &str,
        policy: &WorkloadNetworkPolicy,
    ) -> Result<Vec<Step>, Outcome> {
        if self.cache.lock().pending.tables.has_new_rows(namespace) {
            return Err(Outcome::Postponed { after: UNAVAILABLE_PAUSE });
        }
        let stored: Option<ConnectionTable> =
            self.writer.read(namespace, NAME).await.ok().flatten();
        let steps = block_in_place(|| {
            let table = SavedTable::decode(&stored?.spec).ok()?;
            Some(self.enforcement.restore_cut_violations(
                policy,
                &self.policies_in(namespace),
                &table,
            ))
        });
        Ok(steps.unwrap_or_default())
    }

    fn policies_in(&self, namespace: &str) -> Vec<Resource> {
        let cache = self.cache.lock();
        cache
            .outlines_in(namespace)
            .filter_map(|(key, _)| cache.policy(key))
            .map(Resource::from)
            .collect()
    }
}

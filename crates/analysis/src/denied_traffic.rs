//! Finds recorded connections that proposals and policies would deny.

use std::collections::{BTreeMap, BTreeSet};

use netenf_api::Mode;
use netenf_learn::proposal::ObservedEdge;
use netenf_objects::{Diagnostic, Index};
use netenf_proposals::lifecycle::{Resource, ResourceKey, Stored};

use crate::evaluator::monitor::{self, DeniedTraffic, MonitoredPolicy};
use crate::recorded_traffic::RecordedTraffic;

/// The policies among the stored objects, ready to be evaluated.
pub fn monitored_policies<'a>(
    stored: impl IntoIterator<Item = &'a Stored>,
) -> Vec<MonitoredPolicy> {
    stored.into_iter().filter_map(|stored| monitored_policy(&stored.object)).collect()
}

/// The object ready to be evaluated, if it is a policy.
pub fn monitored_policy(object: &Resource) -> Option<MonitoredPolicy> {
    MonitoredPolicy::of(object.as_policy()?)
}

/// Finds the connections that `objects` would deny if all of them protected, together with the
/// policies in force: those of the cluster, and other `stored` ones in protect mode. Also returns a
/// warning for each policy of the cluster with the same name.
pub fn find_denied(
    stored: &[Stored],
    objects: &[&Resource],
    traffic: &RecordedTraffic,
) -> (Vec<DeniedTraffic>, Vec<Diagnostic>) {
    find_denied_among(
        stored.iter().map(|stored| &stored.object),
        objects,
        &traffic.index,
        &traffic.edges,
    )
}

/// The same for other `edges` than those that passed.
pub fn find_denied_among<'a>(
    stored: impl IntoIterator<Item = &'a Resource>,
    objects: &[&Resource],
    index: &Index,
    edges: &[ObservedEdge],
) -> (Vec<DeniedTraffic>, Vec<Diagnostic>) {
    let protecting = |object: &&Resource| MonitoredPolicy::in_mode(object, Mode::Protect);
    let mut policies: Vec<MonitoredPolicy> = objects.iter().filter_map(protecting).collect();
    let conflicts = monitor::name_conflicts(index, &policies).collect();
    let names: BTreeSet<(String, String)> =
        policies.iter().map(|policy| (policy.namespace.clone(), policy.name.clone())).collect();
    let others = stored.into_iter().filter(|other| {
        let key = other.key();
        !names.contains(&(key.namespace, key.name))
    });
    policies.extend(others.filter_map(monitored_policy));
    let mut denied = monitor::find_denied_traffic(index, &policies, edges);
    denied.retain(|traffic| names.contains(&traffic.policy));
    (denied, conflicts)
}

/// For each policy of `after`, the number of recorded connections that it denies, and did not deny
/// among the policies of `before`.
pub fn count_newly_denied(
    before: &[MonitoredPolicy],
    after: &[MonitoredPolicy],
    traffic: &RecordedTraffic,
) -> BTreeMap<ResourceKey, u64> {
    let count = |policies: &[MonitoredPolicy]| {
        let mut counts: BTreeMap<ResourceKey, u64> = BTreeMap::new();
        for denied in monitor::find_denied_traffic(&traffic.index, policies, &traffic.edges) {
            let (namespace, name) = denied.policy;
            *counts.entry(ResourceKey::policy(namespace, name)).or_default() += denied.edge.count;
        }
        counts
    };
    let (before, mut denied) = (count(before), count(after));
    denied.retain(|key, count| {
        *count = count.saturating_sub(before.get(key).copied().unwrap_or_default());
        *count > 0
    });
    denied
}

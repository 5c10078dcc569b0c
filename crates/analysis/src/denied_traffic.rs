//! Finds recorded connections that proposals and policies would deny.

use std::collections::{BTreeMap, BTreeSet};

use netenf_api::{Direction, Mode, WorkloadNetworkPolicySpec};
use netenf_learn::proposal::ObservedEdge;
use netenf_objects::{Diagnostic, Index, translation};
use netenf_proposals::lifecycle::{Resource, ResourceKey, Stored};

use crate::monitor::{self, DeniedTraffic, MonitoredPolicy};
use crate::recorded_traffic::RecordedTraffic;

/// The policies among the stored objects, ready to be evaluated.
pub fn monitored_policies(stored: &[Stored]) -> Vec<MonitoredPolicy> {
    stored.iter().filter_map(|stored| monitored_policy(&stored.object)).collect()
}

/// The object ready to be evaluated, if it is a policy.
pub fn monitored_policy(object: &Resource) -> Option<MonitoredPolicy> {
    let key = object.key();
    MonitoredPolicy::new(key.kind.as_str(), &key.namespace, &key.name, &object.as_policy()?.spec)
        .map(|policy| policy.with_evidence(object.evidence()))
}

/// Finds the connections that `objects` would deny if all of them protected, together with the
/// policies in force: those of the cluster, and other `stored` ones in protect mode. Also returns a
/// warning for each policy of the cluster with the same name.
pub fn find_denied(
    stored: &[Stored],
    objects: &[&Resource],
    traffic: &RecordedTraffic,
) -> (Vec<DeniedTraffic>, Vec<Diagnostic>) {
    let policies: Vec<MonitoredPolicy> =
        objects.iter().filter_map(|object| protecting(object)).collect();
    let conflicts = monitor::name_conflicts(&traffic.index, &policies).collect();
    (evaluate(stored, policies, &traffic.index, &traffic.edges), conflicts)
}

/// The `stored` policies in monitor mode that are not among `objects`.
pub fn other_monitoring<'a>(stored: &'a [Stored], objects: &[&Resource]) -> Vec<&'a Resource> {
    let keys: BTreeSet<ResourceKey> = objects.iter().map(|object| object.key()).collect();
    let all = stored.iter().map(|stored| &stored.object);
    all.filter(|object| object.mode() == Some(Mode::Monitor) && !keys.contains(&object.key()))
        .collect()
}

/// Those of the [`other_monitoring`] policies that would allow some of `denied`, if they protected
/// together with `objects`.
pub fn find_allowing(
    stored: &[Stored],
    (objects, monitoring): (&[&Resource], &[&Resource]),
    index: &Index,
    denied: &[DeniedTraffic],
) -> Vec<ResourceKey> {
    if denied.is_empty() {
        return Vec::new();
    }
    let mut candidates = monitoring.to_vec();
    candidates.retain(|object| selects_subject(object, denied));
    // Each evaluation compiles all policies.
    if candidates.is_empty() {
        return Vec::new();
    }
    let edges: Vec<ObservedEdge> = denied.iter().map(|traffic| traffic.edge.clone()).collect();
    let count_denied = |policies| {
        let found = evaluate(stored, policies, index, &edges);
        found.iter().filter(|new| denied.iter().any(|old| old.policy == new.policy)).count()
    };
    let policies = || objects.iter().filter_map(|object| protecting(object));
    let before = count_denied(policies().collect());
    let allows =
        |object: &&Resource| count_denied(policies().chain(protecting(object)).collect()) < before;
    candidates.into_iter().filter(allows).map(Resource::key).collect()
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

/// Whether `policy` selects the pods of one of the denied connections, on the side that denies it.
fn selects_subject(policy: &Resource, denied: &[DeniedTraffic]) -> bool {
    let Some(selector) = policy.selector() else { return false };
    let selector = translation::selector(selector).0;
    denied.iter().any(|traffic| {
        let subject = match traffic.direction {
            Direction::Egress => &traffic.edge.source,
            Direction::Ingress => &traffic.edge.destination,
        };
        subject.labels.as_ref().is_some_and(|labels| selector.matches(labels))
    })
}

/// The object as if it were in protect mode.
fn protecting(object: &Resource) -> Option<MonitoredPolicy> {
    let key = object.key();
    let spec = match object {
        Resource::Proposal(proposal) => proposal.spec.to_policy_spec(Mode::Protect),
        Resource::Policy(policy) => {
            WorkloadNetworkPolicySpec { mode: Mode::Protect, ..policy.spec.clone() }
        }
    };
    MonitoredPolicy::new(key.kind.as_str(), &key.namespace, &key.name, &spec)
        .map(|policy| policy.with_evidence(object.evidence()))
}

/// The connections that `policies` deny together with those in force.
fn evaluate(
    stored: &[Stored],
    mut policies: Vec<MonitoredPolicy>,
    index: &Index,
    edges: &[ObservedEdge],
) -> Vec<DeniedTraffic> {
    let name = |policy: &MonitoredPolicy| (policy.namespace.clone(), policy.name.clone());
    let names: BTreeSet<(String, String)> = policies.iter().map(name).collect();
    let others = monitored_policies(stored).into_iter();
    policies.extend(others.filter(|policy| !names.contains(&name(policy))));
    let mut denied = monitor::find_denied_traffic(index, &policies, edges);
    denied.retain(|traffic| names.contains(&traffic.policy));
    denied
}

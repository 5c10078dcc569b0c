//! The policies that a draft changes, and the workloads that they apply to.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use netenf_analysis::connection::waypoint;
use netenf_learn::Workload;
use netenf_objects::Index;
use netenf_policy::{Action, Direction, Endpoint, Layer, Policy, PolicyObject};

/// What a draft can have an effect on.
#[derive(Default)]
pub(super) struct Scope<'a> {
    /// Whether a policy in force differs.
    pub(super) changes_policies: bool,
    /// Whether a changed policy selects a workload, or the draft changes the pods of one.
    pub(super) has_workloads: bool,
    /// The workloads for which more may be allowed. Comparing one with all others is
    /// slow, and a new policy that only denies allows nothing.
    pub(super) may_allow_more: BTreeSet<&'a Workload>,
    /// The changed objects that select no workload, neither before nor after the change.
    pub(super) selecting_nothing: BTreeSet<PolicyObject>,
    /// The changed objects that the waypoint of a workload enforces.
    pub(super) at_waypoints: BTreeSet<PolicyObject>,
}

impl<'a> Scope<'a> {
    /// Compares the policies and the workloads before and after a draft.
    pub(super) fn new(
        index: &Index,
        [before, after]: [&[Arc<Policy>]; 2],
        [old, new]: [&'a [(Workload, Vec<Endpoint>)]; 2],
    ) -> Self {
        let removed = missing_from(before, after).map(|policy| (policy, true));
        let added = missing_from(after, before).map(|policy| (policy, !only_denies(policy)));
        let changed: Vec<(&Policy, bool)> = removed.chain(added).collect();
        let has_mesh = changed.iter().any(|(policy, _)| policy.tier.layer == Layer::Mesh);
        let old: BTreeMap<_, _> = old.iter().map(|(workload, pods)| (workload, pods)).collect();
        let mut scope = Self {
            changes_policies: !changed.is_empty(),
            selecting_nothing: changed.iter().map(|(policy, _)| policy.object.whole()).collect(),
            ..Self::default()
        };
        for (workload, pods) in new {
            if old.get(workload) != Some(&pods) {
                scope.has_workloads = true;
                scope.may_allow_more.insert(workload);
            }
            let waypoint_endpoints =
                if has_mesh { seen_by_waypoints(index, pods) } else { Vec::new() };
            for (policy, may_open) in &changed {
                let selects = |pods: &[Endpoint]| pods.iter().any(|pod| policy.selects(pod));
                if !selects(pods) {
                    if !selects(&waypoint_endpoints) {
                        continue;
                    }
                    scope.at_waypoints.insert(policy.object.whole());
                }
                scope.has_workloads = true;
                scope.selecting_nothing.remove(&policy.object.whole());
                if *may_open {
                    scope.may_allow_more.insert(workload);
                }
            }
        }
        scope
    }
}

/// The policies of one layer that apply to a pod in one direction.
pub(super) fn selecting_policies<'a>(
    policies: &'a [Arc<Policy>],
    pod: &Endpoint,
    layer: Layer,
    direction: Direction,
) -> Vec<&'a Policy> {
    let applies = |policy: &&Policy| {
        policy.tier.layer == layer && policy.rules(direction).is_some() && policy.selects(pod)
    };
    policies.iter().map(|policy| &**policy).filter(applies).collect()
}

/// The policies that `others` lacks, or has in another version.
fn missing_from<'a>(
    policies: &'a [Arc<Policy>],
    others: &'a [Arc<Policy>],
) -> impl Iterator<Item = &'a Policy> {
    let others: BTreeMap<_, _> = others.iter().map(|policy| (&policy.object, policy)).collect();
    let missing = policies.iter().filter(move |policy| others.get(&policy.object) != Some(policy));
    missing.map(|policy| &**policy)
}

fn only_denies(policy: &Policy) -> bool {
    policy.ingress.iter().chain(&policy.egress).flatten().all(|rule| rule.action == Action::Deny)
}

/// The pods as each of their waypoints sees them.
fn seen_by_waypoints(index: &Index, pods: &[Endpoint]) -> Vec<Endpoint> {
    let waypoint_endpoints = pods.iter().flat_map(|endpoint| {
        let waypoints = endpoint.as_pod().into_iter().flat_map(|pod| index.waypoints(pod));
        waypoints.map(|(waypoint, _)| waypoint::at(&waypoint, endpoint))
    });
    waypoint_endpoints.collect()
}

//! The policies that apply to the pods of a workload, in the order of evaluation.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use netenf_objects::Index;
use netenf_policy::{
    Action, DefaultAction, Direction, Endpoint, Layer, Policy, PolicyObject, Tier,
};

use super::Reachability;
use super::firewall::Firewall;
use crate::route::waypoint;

/// The policies of one layer that apply to a workload in one direction.
#[derive(Debug, Clone)]
pub struct ApplyingPolicies {
    /// The policies, in the order of evaluation.
    pub policies: Vec<ApplyingPolicy>,
    /// Whether they isolate its pods.
    pub isolation: Isolation,
}

/// A policy that selects pods of a workload.
#[derive(Debug, Clone)]
pub struct ApplyingPolicy {
    /// The policy.
    pub policy: Arc<Policy>,
    /// Whether it selects all pods of the workload.
    pub selects_all: bool,
    /// Whether its rules can decide. They cannot if an earlier tier isolates all pods that it
    /// selects.
    pub is_evaluated: bool,
}

/// Whether policies isolate the pods of a workload.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Isolation {
    /// All pods are on the host network, and no policy for nodes is known to isolate them.
    HostNetwork,
    /// No pod is isolated.
    NoPod,
    /// Some of the pods are isolated.
    SomePods,
    /// All pods are isolated.
    AllPods,
}

impl Reachability {
    /// The policies of the mesh for the `endpoints` of a workload, and then those of their waypoints.
    pub fn applying_in_mesh(&self, index: &Index, endpoints: &[Endpoint]) -> Vec<ApplyingPolicy> {
        let applying = |endpoints: &[Endpoint]| {
            self.applying(Layer::Mesh, Direction::Ingress, endpoints).policies
        };
        let mut all = applying(endpoints);
        let pod = endpoints.iter().find_map(Endpoint::as_pod);
        for (waypoint, _) in pod.into_iter().flat_map(|pod| index.waypoints(pod)) {
            let fronts: Vec<_> =
                endpoints.iter().map(|server| waypoint::at(&waypoint, server)).collect();
            all.extend(applying(&fronts));
        }
        let mut listed = BTreeSet::new();
        all.retain(|applying| listed.insert(applying.policy.object.clone()));
        all
    }

    /// The policies that apply to the `endpoints` of a workload, of which there is at least one. On the
    /// host network, these are the policies for nodes.
    pub fn applying(
        &self,
        layer: Layer,
        direction: Direction,
        endpoints: &[Endpoint],
    ) -> ApplyingPolicies {
        // For each policy: how many endpoints it selects, and whether it is evaluated for one.
        let mut found: BTreeMap<_, (&Arc<Policy>, usize, bool)> = BTreeMap::new();
        let mut isolated = 0;
        for endpoint in endpoints {
            let selecting = self.engine.selecting(direction, &self.compile(endpoint));
            let mut selecting: Vec<_> =
                selecting.filter(|policy| policy.tier.layer == layer).collect();
            isolated += usize::from(selecting.iter().any(|policy| policy.tier.isolates()));
            if layer == Layer::Network
                && let Some(Firewall { policies: [certain, possible], .. }) =
                    Firewall::of(&self.node_policies, endpoint, direction)
            {
                isolated += usize::from(certain.iter().any(|policy| policy.tier.isolates()));
                selecting = possible;
                selecting.sort_by_key(|policy| policy.precedence());
            }
            let last_tier = last_evaluated_tier(&selecting, direction);
            for policy in &selecting {
                let (_, selected, is_evaluated) =
                    found.entry(policy.precedence()).or_insert((policy, 0, false));
                *selected += 1;
                *is_evaluated |= last_tier.is_none_or(|last| policy.tier.order <= last.order);
            }
        }
        let isolation = match isolated {
            0 if endpoints.iter().all(|endpoint| endpoint.as_pod().is_none()) => {
                Isolation::HostNetwork
            }
            0 => Isolation::NoPod,
            _ if isolated == endpoints.len() => Isolation::AllPods,
            _ => Isolation::SomePods,
        };
        let policies = found.into_values().map(|(policy, selected, is_evaluated)| ApplyingPolicy {
            policy: Arc::clone(policy),
            selects_all: selected == endpoints.len(),
            is_evaluated,
        });
        ApplyingPolicies { policies: policies.collect(), isolation }
    }
}

impl ApplyingPolicies {
    /// The policies that isolate pods.
    pub fn isolating(&self) -> impl Iterator<Item = &PolicyObject> {
        let policies = self.policies.iter().map(|applying| &applying.policy);
        let mut objects: Vec<&PolicyObject> =
            policies.filter(|policy| policy.tier.isolates()).map(|policy| &policy.object).collect();
        objects.dedup_by_key(|object| object.whole());
        objects.into_iter()
    }
}

/// The first tier that passes no connection on to later ones. The policies are in their order.
fn last_evaluated_tier<'p>(policies: &[&'p Arc<Policy>], direction: Direction) -> Option<&'p Tier> {
    let mut tiers = policies.chunk_by(|policy, next| policy.tier == next.tier);
    let last = tiers.find(|tier| {
        let mut rules = tier.iter().filter_map(|policy| policy.rules(direction)).flatten();
        tier[0].tier.default_action == DefaultAction::Deny
            && !rules.any(|rule| rule.action == Action::Pass)
    });
    last.map(|tier| &tier[0].tier)
}

//! Compares what a flow source reports with what the policies of network plugins and meshes decide.

use std::collections::HashSet;

use netenf_learn::proposal::{Denial, LearningResult, ObservedEdge};
use netenf_learn::{DenialKind, PolicyRef};
use netenf_objects::Index;
use netenf_policy::{DecisionReason, Direction, RuleId};

use super::traffic::TrafficEvaluator;
use super::{EndpointCache, Monitor, attempted};

/// The result of the comparison.
#[derive(Debug, Default)]
pub struct Comparison {
    /// The connections that the source reports as denied, and that the policies allow.
    pub only_reported: Vec<ObservedEdge>,
    /// The connections that the source reports as allowed, and that policies of others deny.
    pub only_evaluated: Vec<ObservedEdge>,
}

/// The policy that denies a connection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DenyingPolicy {
    /// The side that it denies.
    pub direction: Direction,
    /// The policy; of several that isolate the pod, the first.
    pub policy: PolicyRef,
    /// Its rule that denies; `None` if no rule allows.
    pub rule: Option<RuleId>,
}

impl Monitor {
    /// Compares the traffic in `learned`. The result is empty unless the cluster has policies of a
    /// network plugin or mesh, since only then its objects are taken to have all that decide. A
    /// verdict that is unknown differs from none.
    pub(crate) fn compare_with_source(
        &self,
        index: &Index,
        learned: &LearningResult,
        cache: &mut EndpointCache,
    ) -> Comparison {
        let mut comparison = Comparison::default();
        if index.plugin_policies().is_empty() {
            return comparison;
        }
        let mut evaluator = TrafficEvaluator::resume(self, index, cache);
        for denial in
            learned.denials.iter().filter(|denial| denial.kind != Some(DenialKind::Unknown))
        {
            let Some(edge) = attempted(index, denial) else { continue };
            if evaluator.denial_in_force(&edge, &sides(denial.direction)).is_none() {
                comparison.only_reported.push(edge);
            }
        }
        for edge in learned.edges.iter().filter(|edge| edge.is_learned) {
            let denial = evaluator.denial_in_force(edge, &Direction::BOTH);
            if denial.is_some_and(|(_, reason)| self.is_of_others(&reason))
                && !evaluator.is_doubtful(edge)
            {
                comparison.only_evaluated.push(edge.clone());
            }
        }
        if !comparison.only_evaluated.is_empty() {
            // In an audit mode, the source agrees that the policies deny.
            let audited: HashSet<u64> =
                learned.audited.iter().filter_map(Denial::edge_key).collect();
            comparison.only_evaluated.retain(|edge| !audited.contains(&edge.key()));
        }
        evaluator.finish(cache);
        comparison
    }

    /// Whether no monitored policy has a part in a denial.
    pub(super) fn is_of_others(&self, reason: &DecisionReason) -> bool {
        let DecisionReason::Isolated(policies) = reason else { return true };
        policies.iter().all(|policy| self.named(policy.key().0, &policy.name).next().is_none())
    }

    /// The policy in force that certainly denies `edge` on the `reported` side, or else on any.
    pub(crate) fn denying_policy(
        &self,
        index: &Index,
        edge: &ObservedEdge,
        reported: Option<Direction>,
    ) -> Option<DenyingPolicy> {
        let mut evaluator = TrafficEvaluator::new(self, index);
        let (direction, reason) = evaluator.denial_in_force(edge, &sides(reported))?;
        DenyingPolicy::new(direction, reason).filter(|_| !evaluator.is_doubtful(edge))
    }
}

impl DenyingPolicy {
    pub(super) fn new(direction: Direction, reason: DecisionReason) -> Option<Self> {
        let (object, rule) = match reason {
            DecisionReason::Rule(rule) => (rule.policy.clone(), Some(rule)),
            DecisionReason::Isolated(policies) => (policies.into_iter().next()?, None),
            DecisionReason::NotAPod
            | DecisionReason::SamePod
            | DecisionReason::OwnNode
            | DecisionReason::Default => return None,
        };
        let policy =
            PolicyRef { kind: object.kind, namespace: object.namespace, name: object.name };
        Some(Self { direction, policy, rule })
    }
}

/// A connection in a few words, such as `web -> api 80/TCP`.
pub fn describe_edge(edge: &ObservedEdge) -> String {
    let [source, destination] = [&edge.source.peer, &edge.destination.peer].map(|peer| {
        let address = || peer.address.map(|address| address.to_string());
        peer.name.as_deref().map(str::to_owned).or_else(address).unwrap_or_else(|| "?".to_owned())
    });
    format!("{source} -> {destination} {}/{}", edge.port, edge.protocol.name())
}

pub(super) fn sides(reported: Option<Direction>) -> Vec<Direction> {
    reported.map_or(Direction::BOTH.to_vec(), |direction| vec![direction])
}

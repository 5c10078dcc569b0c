//! Compares what a flow source reports with what the policies of network plugins and meshes decide.

use netenf_api::{DecidingPolicy, Mode, Violation};
use netenf_learn::PolicyRef;
use netenf_learn::proposal::{Denial, LearningResult, ObservedEdge};
use netenf_objects::Index;
use netenf_objects::translation::api_tier;
use netenf_policy::{DecisionReason, Direction, RuleId};
use netenf_proposals::render;

use super::traffic::TrafficEvaluator;
use super::{EndpointCache, Monitor, attempted, denial_by_others};

/// The result of the comparison.
#[derive(Debug, Default)]
pub struct Comparison {
    /// The denials for which the source names no policy, with the one of others that denies them.
    pub attributed: Vec<Violation>,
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
        let is_of_others = |reason: &DecisionReason| match reason {
            DecisionReason::Isolated(policies) => policies
                .iter()
                .all(|policy| self.named(policy.key().0, &policy.name).next().is_none()),
            _ => true,
        };
        for denial in &learned.denials {
            let Some(edge) = attempted(index, denial) else { continue };
            match evaluator.denial_in_force(&edge, &sides(denial.direction)) {
                None => comparison.only_reported.push(edge),
                Some((direction, reason)) if denial.by.is_none() && is_of_others(&reason) => {
                    let by = DenyingPolicy::new(direction, reason);
                    // The violation of a protecting policy names the same rule.
                    let is_listed = evaluator.violations_of(index, denial).iter().any(|denied| {
                        denied.mode == Mode::Protect
                            && (denied.rule.is_some() || denied.isolated_by.is_some())
                    });
                    let by = by.filter(|_| !is_listed && !evaluator.is_doubtful(&edge));
                    comparison.attributed.extend(by.and_then(|by| attribute(denial, &by)));
                }
                Some(_) => {}
            }
        }
        for edge in learned.edges.iter().filter(|edge| edge.is_learned) {
            let denial = evaluator.denial_in_force(edge, &Direction::BOTH);
            if denial.is_some_and(|(_, reason)| is_of_others(&reason))
                && !evaluator.is_doubtful(edge)
            {
                comparison.only_evaluated.push(edge.clone());
            }
        }
        evaluator.finish(cache);
        comparison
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
    fn new(direction: Direction, reason: DecisionReason) -> Option<Self> {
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

fn sides(reported: Option<Direction>) -> Vec<Direction> {
    reported.map_or(Direction::BOTH.to_vec(), |direction| vec![direction])
}

fn attribute(denial: &Denial, by: &DenyingPolicy) -> Option<Violation> {
    let violation = denial_by_others::to_violation(denial, Some(&by.policy))?;
    let decided_by = violation.decided_by.clone().map(|named| match &by.rule {
        Some(rule) => DecidingPolicy {
            tier: api_tier(&rule.tier),
            rule: u32::try_from(rule.index).ok(),
            ..named
        },
        None => named,
    });
    Some(Violation { direction: render::direction(by.direction), decided_by, ..violation })
}

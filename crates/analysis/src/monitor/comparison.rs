//! Compares what a flow source reports with what the policies of network plugins and meshes decide.

use netenf_api::{DecidingPolicy, Violation};
use netenf_learn::PolicyRef;
use netenf_learn::proposal::{Denial, LearningResult, ObservedEdge};
use netenf_objects::Index;
use netenf_objects::translation::api_tier;
use netenf_policy::{DecisionReason, Direction};
use netenf_proposals::render;

use super::traffic::TrafficEvaluator;
use super::{Monitor, MonitoredPolicy, attempted, denial_by_others};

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

/// Compares the traffic in `learned`. The result is empty unless the cluster has policies of a
/// network plugin or mesh, since only then its objects are taken to have all that decide.
pub fn compare_with_source(
    index: &Index,
    monitored: &[MonitoredPolicy],
    learned: &LearningResult,
) -> Comparison {
    let mut comparison = Comparison::default();
    if index.plugin_policies().is_empty() {
        return comparison;
    }
    let monitor = Monitor::new(index, monitored);
    let mut evaluator = TrafficEvaluator::new(&monitor, index);
    let is_of_others = |reason: &DecisionReason| match reason {
        DecisionReason::Isolated(policies) => policies
            .iter()
            .all(|policy| monitor.named(policy.key().0, &policy.name).next().is_none()),
        _ => true,
    };
    for denial in &learned.denials {
        let Some(edge) = attempted(denial) else { continue };
        let directions =
            denial.direction.map_or(Direction::BOTH.to_vec(), |direction| vec![direction]);
        match evaluator.denial_in_force(&edge, &directions) {
            None => comparison.only_reported.push(edge),
            Some((direction, reason)) if denial.by.is_none() && is_of_others(&reason) => {
                comparison.attributed.extend(attribute(denial, direction, &reason));
            }
            Some(_) => {}
        }
    }
    for edge in learned.edges.iter().filter(|edge| edge.is_learned) {
        if evaluator
            .denial_in_force(edge, &Direction::BOTH)
            .is_some_and(|(_, reason)| is_of_others(&reason))
        {
            comparison.only_evaluated.push(edge.clone());
        }
    }
    comparison
}

/// A connection in a few words, such as `web -> api 80/TCP`.
pub fn describe_edge(edge: &ObservedEdge) -> String {
    let [source, destination] = [&edge.source.peer, &edge.destination.peer].map(|peer| {
        let address = || peer.address.map(|address| address.to_string());
        peer.name.as_deref().map(str::to_owned).or_else(address).unwrap_or_else(|| "?".to_owned())
    });
    format!("{source} -> {destination} {}/{}", edge.port, edge.protocol.name())
}

fn attribute(denial: &Denial, direction: Direction, reason: &DecisionReason) -> Option<Violation> {
    let (policy, rule) = match reason {
        DecisionReason::Rule(rule) => (&rule.policy, Some(rule)),
        DecisionReason::Isolated(policies) => (policies.first()?, None),
        DecisionReason::NotAPod
        | DecisionReason::SamePod
        | DecisionReason::OwnNode
        | DecisionReason::Default => return None,
    };
    let by = PolicyRef {
        kind: policy.kind.clone(),
        namespace: policy.namespace.clone(),
        name: policy.name.clone(),
    };
    let violation = denial_by_others::to_violation(denial, &by)?;
    let decided_by = violation.decided_by.clone().map(|named| match rule {
        Some(rule) => DecidingPolicy {
            tier: api_tier(&rule.tier),
            rule: u32::try_from(rule.index).ok(),
            ..named
        },
        None => named,
    });
    Some(Violation { direction: render::direction(direction), decided_by, ..violation })
}

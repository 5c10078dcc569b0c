//! Denied connections that the flow source attributes to policies of others.

use netenf_api::{DecidingPolicy, Direction, Mode, Protocol, Tier, Violation, ViolationReason};
use netenf_learn as learn;
use netenf_learn::proposal::Denial;
use netenf_objects::Index;
use netenf_proposals::render;

use super::traffic::TrafficEvaluator;
use super::violation::{seen_at, without_details};
use super::{Monitor, MonitoredPolicy};

/// The denials that the flow source attributes to a policy that is not one of
/// `monitored_policies` and that violate none, in the form of violations.
/// `decidedBy` names that policy; it is absent for a deny rule that nothing names.
pub fn denials_by_others(
    index: &Index,
    monitored_policies: &[MonitoredPolicy],
    denials: &[Denial],
) -> Vec<Violation> {
    let has_cause =
        |denial: &&Denial| denial.by.is_some() || denial.kind == Some(learn::DenialKind::Rule);
    if !denials.iter().any(|denial| has_cause(&denial)) {
        return Vec::new();
    }
    let monitor = Monitor::new(index, monitored_policies);
    let mut evaluator = TrafficEvaluator::new(&monitor, index);
    let by_others = denials.iter().filter(has_cause).filter_map(|denial| {
        let is_listed = match denial.by.as_deref() {
            Some(by) => monitored_policies.iter().any(|policy| policy.is_enforced_by(by)),
            // The comparison with the source names the policy.
            None => {
                !index.plugin_policies().is_empty()
                    && super::attempted(index, denial)
                        .and_then(|edge| monitor.denying_policy(index, &edge, denial.direction))
                        .is_some()
            }
        };
        if is_listed || !evaluator.violations_of(index, denial).is_empty() {
            None
        } else {
            denial_to_violation(denial)
        }
    });
    by_others.collect()
}

/// A reported denial in the form of a violation, whichever policy caused it.
pub fn denial_to_violation(denial: &Denial) -> Option<Violation> {
    to_violation(denial, denial.by.as_deref())
}

pub(super) fn to_violation(denial: &Denial, by: Option<&learn::PolicyRef>) -> Option<Violation> {
    let Denial { source, destination, protocol, port, count, first, last, .. } = denial;
    // Without a reported side, the policy counts as one of the server.
    let direction = denial.direction.map_or(Direction::Ingress, render::direction);
    let peers = [&source.peer, &destination.peer].map(without_details);
    let policy = by.map(ToString::to_string).unwrap_or_default();
    let key = format!("{policy} {direction} {peers:?} {protocol:?} {port:?}");
    Some(Violation {
        id: format!("d{}", learn::name::short_hash(&key)),
        direction,
        source: render::peer(&source.peer),
        dest: render::peer(&destination.peer),
        protocol: protocol.map_or(Protocol::Other, render::protocol),
        dst_port: port.filter(|port| *port > 0),
        action: Mode::Protect,
        reason: ViolationReason::DeniedByPolicy,
        decided_by: by.map(|by| DecidingPolicy {
            tier: tier(&by.kind),
            kind: Some(by.kind.to_string()).filter(|kind| !kind.is_empty()),
            namespace: by.namespace.as_ref().map(ToString::to_string),
            name: Some(by.name.to_string()),
            rule: None,
        }),
        count: i64::try_from(*count).unwrap_or(i64::MAX),
        first_seen: seen_at(*first)?,
        last_seen: seen_at(*last)?,
    })
}

/// The tier of a policy of this kind. A `ClusterNetworkPolicy` may be of either outer tier, and
/// counts as Admin.
fn tier(kind: &str) -> Tier {
    match kind {
        "AdminNetworkPolicy" | "ClusterNetworkPolicy" => Tier::Admin,
        "BaselineAdminNetworkPolicy" => Tier::Baseline,
        _ => Tier::NetworkPolicy,
    }
}

#[cfg(test)]
mod tests;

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
/// `decidedBy` names that policy.
pub fn denials_by_others(
    index: &Index,
    monitored_policies: &[MonitoredPolicy],
    denials: &[Denial],
) -> Vec<Violation> {
    if denials.iter().all(|denial| denial.by.is_none()) {
        return Vec::new();
    }
    let monitor = Monitor::new(index, monitored_policies);
    let mut evaluator = TrafficEvaluator::new(&monitor, index);
    let by_others = denials.iter().filter_map(|denial| {
        let by = denial.by.as_deref()?;
        let is_ours = monitored_policies.iter().any(|policy| policy.is_enforced_by(by))
            || !evaluator.violations_of(index, denial).is_empty();
        if is_ours { None } else { to_violation(denial, Some(by)) }
    });
    by_others.collect()
}

/// A reported denial in the form of a violation, whichever policy caused it.
pub fn reported_denial(denial: &Denial) -> Option<Violation> {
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

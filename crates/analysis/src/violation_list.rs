//! Violations of stored policies: those in their status, and those that a recording shows.

use std::borrow::Cow;
use std::collections::{BTreeMap, HashMap};

use netenf_api::{AcknowledgedViolation, Mode, PeerRef, Violation, ViolationReason};
use netenf_learn::proposal::LearningResult;
use netenf_learn::proposal::ObservedEndpoint;
use netenf_learn::{PeerType, cluster_dns};
use netenf_objects::{Diagnostic, Index};
use netenf_proposals::lifecycle::{ResourceKey, Stored};

use crate::endpoint::EndpointPattern;
use crate::evaluator::connection::recorded;
use crate::evaluator::monitor::{self, MonitoredPolicy};

/// A violation and its policy.
#[derive(Debug, Clone)]
pub struct ListedViolation<'a> {
    /// The policy.
    pub policy: &'a Stored,
    /// The violation.
    pub violation: Cow<'a, Violation>,
    /// Who acknowledged the violation, and when.
    pub acknowledged: Option<&'a AcknowledgedViolation>,
}

/// Selects violations. An empty field selects all.
#[derive(Debug, Default)]
pub struct ViolationFilter<'a> {
    /// The namespace that the policy or an endpoint must be in.
    pub within: Option<&'a str>,
    /// The source must match one of these.
    pub from: Vec<EndpointPattern>,
    /// The destination must match one of these.
    pub to: Vec<EndpointPattern>,
}

impl ViolationFilter<'_> {
    /// Whether the filter selects `entry`.
    pub fn matches(&self, entry: &ListedViolation<'_>) -> bool {
        self.matches_violation(&entry.violation, Some(&entry.policy.object.key().namespace))
    }

    /// Whether the filter selects a violation of a policy in the namespace `policy`.
    pub fn matches_violation(&self, violation: &Violation, policy: Option<&str>) -> bool {
        let matches = |patterns: &[EndpointPattern], peer: &PeerRef| {
            patterns.is_empty() || patterns.iter().any(|pattern| pattern.matches_peer(peer))
        };
        let Violation { source, dest, .. } = violation;
        let namespaces = [policy, source.namespace.as_deref(), dest.namespace.as_deref()];
        self.within.is_none_or(|namespace| namespaces.contains(&Some(namespace)))
            && matches(&self.from, source)
            && matches(&self.to, dest)
    }
}

/// The violations that are stored in the policies among `objects`, the latest first.
pub fn stored_violations<'a>(objects: &[&'a Stored]) -> Vec<ListedViolation<'a>> {
    let mut entries = Vec::new();
    for &policy in objects {
        let active = policy.object.violations().iter().map(|violation| (violation, None));
        let acknowledged =
            policy.object.acknowledged().iter().map(|entry| (&entry.violation, Some(entry)));
        entries.extend(active.chain(acknowledged).map(|(violation, acknowledged)| {
            ListedViolation { policy, violation: Cow::Borrowed(violation), acknowledged }
        }));
    }
    sort(&mut entries);
    entries
}

/// The violations of the policies among `objects` in a result of [`evaluate`], the latest first.
/// Stored violations are not counted.
pub fn recorded_violations<'a>(
    objects: &[&'a Stored],
    mut by_policy: BTreeMap<ResourceKey, Vec<Violation>>,
) -> Vec<ListedViolation<'a>> {
    let mut entries = Vec::new();
    for &policy in objects {
        let Some(violations) = by_policy.remove(&policy.object.key()) else { continue };
        let acknowledged: HashMap<&str, &AcknowledgedViolation> = policy
            .object
            .acknowledged()
            .iter()
            .map(|entry| (&*entry.violation.id, entry))
            .collect();
        entries.extend(monitor::merge_violations(violations).into_iter().map(|violation| {
            ListedViolation {
                policy,
                acknowledged: acknowledged.get(violation.id.as_str()).copied(),
                violation: Cow::Owned(violation),
            }
        }));
    }
    sort(&mut entries);
    entries
}

/// Finds the connections that `policies` deny together, or that the source reports as
/// denied by them, and counts them as violations in the funnel of `learned`. Also returns a warning
/// for each policy of the cluster with the same name.
pub fn evaluate(
    policies: &[MonitoredPolicy],
    learned: &mut LearningResult,
    index: &Index,
) -> (BTreeMap<ResourceKey, Vec<Violation>>, Vec<Diagnostic>) {
    let mut violations: BTreeMap<ResourceKey, Vec<Violation>> = BTreeMap::new();
    for denied in &monitor::find_violations(index, policies, learned) {
        let key = ResourceKey::policy(&*denied.policy.0, &*denied.policy.1);
        violations.entry(key).or_default().extend(monitor::to_violation(denied, denied.mode));
    }
    (violations, monitor::name_conflicts(index, policies).collect())
}

/// The connections that other policies than `policies` drop or would drop, the latest first; see
/// [`monitor::Monitor::drops_by_others`]. Also returns a warning for each way in which the source and
/// the policies of the cluster disagree.
pub fn denials_by_others(
    policies: &[MonitoredPolicy],
    learned: &LearningResult,
    index: &Index,
) -> (Vec<Violation>, Vec<Diagnostic>) {
    if learned.denials.is_empty()
        && learned.audited.is_empty()
        && index.plugin_policies().is_empty()
    {
        return (Vec::new(), Vec::new());
    }
    let monitor = monitor::Monitor::new(index, policies);
    let cache = &mut monitor::EndpointCache::default();
    let drops = monitor.drops_by_others(index, learned, cache);
    let monitor::Comparison { only_reported, only_evaluated } =
        recorded::compare_with_source(&monitor, index, learned, cache);
    let differences = [
        (only_reported, "denied, and the policies allow"),
        (only_evaluated, "allowed, and policies of the cluster deny"),
    ];
    let warnings = differences.into_iter().filter_map(|(edges, what)| {
        let example = monitor::describe_edge(edges.first()?);
        let count = edges.len();
        let message = format!(
            "connections that it reports as {what}: {count}, such as {example}; the objects may be from another time"
        );
        Some(Diagnostic::new( "the flow source", message ))
    });
    (monitor::merge_violations(drops), warnings.collect())
}

/// All denials that the source reports. Only those by policies of others have the reason
/// `DeniedByPolicy`. Those that `policies` should not cause are listed once more, as their violations.
pub fn all_denials(
    policies: &[MonitoredPolicy],
    learned: &mut LearningResult,
    index: &Index,
) -> Vec<Violation> {
    if learned.denials.is_empty() && learned.audited.is_empty() {
        return Vec::new();
    }
    let (ours, _) = evaluate(policies, learned, index);
    let mut all: Vec<_> = ours.into_values().flatten().filter(Violation::is_unexpected).collect();
    let monitor = monitor::Monitor::new(index, policies);
    let cache = &mut monitor::EndpointCache::default();
    let drops = monitor.attribute_drops(index, &learned.denials, Mode::Protect, cache);
    for (denial, drop) in learned.denials.iter().zip(drops) {
        all.extend(drop.or_else(|| {
            let reason = ViolationReason::NoRule;
            Some(Violation { reason, ..monitor::denial_to_violation(denial)? })
        }));
    }
    let audited = monitor.attribute_drops(index, &learned.audited, Mode::Monitor, cache);
    all.extend(audited.into_iter().flatten());
    monitor::merge_violations(all)
}

/// The policy that denied the connections, as `KIND/NAMESPACE/NAME`.
pub fn deciding_policy(violation: &Violation) -> String {
    if violation.is_unexplained() {
        return "no-known-policy".to_owned();
    }
    let Some(by) = &violation.decided_by else { return "unknown-policy".to_owned() };
    let parts = [by.kind.as_deref(), by.namespace.as_deref(), by.name.as_deref()];
    parts.into_iter().flatten().collect::<Vec<_>>().join("/")
}

/// The index of the rule that denied the connections; `None` if no rule is known to deny them.
pub fn deciding_rule(violation: &Violation) -> Option<u32> {
    violation.decided_by.as_ref()?.rule
}

/// Sorts as the status of a policy does, then by policy.
fn sort(entries: &mut [ListedViolation<'_>]) {
    entries.sort_by(|left, right| {
        left.violation
            .sort_key()
            .cmp(&right.violation.sort_key())
            .then_with(|| left.policy.object.key().cmp(&right.policy.object.key()))
    });
}

/// The number of distinct connections to which none of `policies` applies.
pub fn count_without_policy(policies: &[MonitoredPolicy], learned: &LearningResult) -> usize {
    let mut by_namespace = BTreeMap::<&str, Vec<_>>::new();
    for policy in policies {
        by_namespace.entry(&policy.namespace).or_default().push(policy);
    }
    let has_policy = |(direction, end): (netenf_policy::Direction, &ObservedEndpoint)| {
        let own = end.peer.namespace.as_deref().and_then(|name| by_namespace.get(name));
        own.is_some_and(|own| own.iter().any(|policy| policy.may_select(direction, end)))
    };
    learned
        .edges
        .iter()
        .filter(|edge| {
            !has_policy((netenf_policy::Direction::Egress, &edge.source))
                && !has_policy((netenf_policy::Direction::Ingress, &edge.destination))
        })
        .count()
}

/// Whether it is a refused lookup, which is listed as a call to the name alone on the port of DNS.
pub fn is_refused_lookup(drop: &Violation) -> bool {
    let PeerRef { kind, address, addresses, names, .. } = &drop.dest;
    let is_only_name = address.is_none() && addresses.is_empty() && !names.is_empty();
    PeerType::from(kind) == PeerType::External
        && is_only_name
        && drop.dst_port == Some(cluster_dns::PORT)
}

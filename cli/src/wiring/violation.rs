//! Violations of the folder's policies, both stored ones and those that a recording shows.

use std::borrow::Cow;
use std::collections::{BTreeMap, HashMap};

use netenf_analysis::endpoint::EndpointPattern;
use netenf_analysis::monitor;
use netenf_analysis::monitor::MonitoredPolicy;
use netenf_api::{AcknowledgedViolation, Mode, PeerRef, Violation};
use netenf_learn::proposal::LearningResult;
use netenf_objects::Index;
use netenf_proposals::lifecycle::is_id_match;
use netenf_store::{ResourceKey, Stored};

use super::cluster_state::report_diagnostics;
use super::session::Session;
use crate::args::GlobalArgs;
use crate::error::CommandError;

/// A violation and its policy.
#[derive(Debug, Clone)]
pub(crate) struct Entry<'a> {
    pub(crate) policy: &'a Stored,
    pub(crate) violation: Cow<'a, Violation>,
    /// Who acknowledged the violation, and when.
    pub(crate) acknowledged: Option<&'a AcknowledgedViolation>,
}

/// The flags that select violations by endpoint.
#[derive(Debug, Clone, Default, clap::Args)]
pub(crate) struct EndpointFilter {
    /// Select connections from this endpoint: KIND/NAME, pod/NAME, node/NAME, namespace/NAME, an
    /// address, CIDR or DNS name, world, host or apiserver (repeatable)
    #[arg(long, value_name = "ENDPOINT")]
    from: Vec<String>,
    /// Select connections to this endpoint, written as for --from (repeatable)
    #[arg(long, value_name = "ENDPOINT")]
    to: Vec<String>,
}

/// The parsed endpoints of the flags, and the namespace that the policy or an endpoint must be in.
#[derive(Debug)]
pub(crate) struct EndpointPatterns<'a> {
    within: Option<&'a str>,
    from: Vec<EndpointPattern>,
    to: Vec<EndpointPattern>,
}

// === impl EndpointFilter ===

impl EndpointFilter {
    /// Parses the endpoints. With `within`, only violations in that namespace match.
    pub(crate) fn patterns<'a>(
        &self,
        global: &GlobalArgs,
        within: Option<&'a str>,
    ) -> Result<EndpointPatterns<'a>, CommandError> {
        let namespace = global.selected_namespace();
        let parse = |texts: &[String]| -> Result<Vec<EndpointPattern>, CommandError> {
            texts.iter().map(|text| Ok(EndpointPattern::parse(text, namespace)?)).collect()
        };
        Ok(EndpointPatterns { within, from: parse(&self.from)?, to: parse(&self.to)? })
    }
}

// === impl EndpointPatterns ===

impl EndpointPatterns<'_> {
    /// Whether the flags select `entry`.
    pub(crate) fn matches(&self, entry: &Entry<'_>) -> bool {
        self.matches_violation(&entry.violation, Some(&entry.policy.object.key().namespace))
    }

    /// Whether the flags select a violation of a policy in the namespace `policy`.
    pub(crate) fn matches_violation(&self, violation: &Violation, policy: Option<&str>) -> bool {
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

/// The id in `text`, which is `ID` or `violation/ID`.
pub(crate) fn parse_id(text: &str) -> &str {
    text.strip_prefix("violation/").unwrap_or(text)
}

/// The violations that are stored in the policies among `objects`, the latest first.
pub(crate) fn stored_violations<'a>(objects: &[&'a Stored]) -> Vec<Entry<'a>> {
    let mut entries = Vec::new();
    for &policy in objects {
        let status = policy.object.as_policy().and_then(|policy| policy.status.as_ref());
        let Some(status) = status else { continue };
        let active = status.violations.iter().map(|one| (one, None));
        let acknowledged =
            status.acknowledged_violations.iter().map(|one| (&one.violation, Some(one)));
        entries.extend(active.chain(acknowledged).map(|(violation, acknowledged)| Entry {
            policy,
            violation: Cow::Borrowed(violation),
            acknowledged,
        }));
    }
    sort(&mut entries);
    entries
}

/// The violations of a recording by the policies among `objects`, the latest first. All policies of
/// the folder are evaluated together, and stored violations are not counted.
pub(crate) fn recorded_violations<'a>(
    session: &Session,
    objects: &[&'a Stored],
    learned: &mut LearningResult,
    index: &Index,
) -> Vec<Entry<'a>> {
    let mut by_policy = evaluate(session, learned, index);
    let mut entries = Vec::new();
    for stored in objects {
        let Some(violations) = by_policy.remove(&stored.object.key()) else { continue };
        let status = stored.object.as_policy().and_then(|policy| policy.status.as_ref());
        let acknowledged = status.map(|status| status.acknowledged_violations.as_slice());
        let acknowledged: HashMap<&str, &AcknowledgedViolation> = acknowledged
            .unwrap_or_default()
            .iter()
            .map(|one| (one.violation.id.as_str(), one))
            .collect();
        entries.extend(monitor::merge_violations(violations).into_iter().map(|violation| Entry {
            policy: stored,
            acknowledged: acknowledged.get(violation.id.as_str()).copied(),
            violation: Cow::Owned(violation),
        }));
    }
    sort(&mut entries);
    entries
}

/// Finds the connections that the folder's policies deny, or that the source reports as denied by
/// them, and counts them as violations in the funnel of `learned`.
pub(crate) fn evaluate(
    session: &Session,
    learned: &mut LearningResult,
    index: &Index,
) -> BTreeMap<ResourceKey, Vec<Violation>> {
    let policies: Vec<MonitoredPolicy> = session.monitored_policies(|_| true);
    let conflicts: Vec<_> = monitor::name_conflicts(index, &policies).collect();
    report_diagnostics(conflicts.iter());
    let denied = monitor::find_violations(index, &policies, learned);
    let modes: BTreeMap<ResourceKey, Mode> = policies
        .iter()
        .map(|policy| (ResourceKey::policy(&*policy.namespace, &*policy.name), policy.mode))
        .collect();
    let mut violations: BTreeMap<ResourceKey, Vec<Violation>> = BTreeMap::new();
    for one in &denied {
        let key = ResourceKey::policy(&*one.policy.0, &*one.policy.1);
        if let Some(&mode) = modes.get(&key) {
            violations.entry(key).or_default().extend(monitor::to_violation(one, mode));
        }
    }
    violations
}

/// The connections that the source of a recording reports as denied by policies of others, the
/// latest first.
pub(crate) fn denials_by_others(session: &Session, learned: &LearningResult) -> Vec<Violation> {
    let policies = session.monitored_policies(|_| true);
    monitor::merge_violations(monitor::denials_by_others(&policies, &learned.denials))
}

/// The error for a change of a denial by a policy of others; `None` if `id` is not one.
pub(crate) fn denied_by_others(session: &Session, id: &str) -> Option<CommandError> {
    let denials = session.denied_by_others().ok()?;
    let denial = denials.iter().find(|one| is_id_match(&one.id, parse_id(id)))?;
    let policy = deciding_policy(denial);
    Some(
        CommandError::negative(format!("{} is denied by {policy}, which is not ours", denial.id))
            .with_hint("change that policy, or ask its owner"),
    )
}

/// The policy that denied the connections, as `KIND/NAMESPACE/NAME`.
pub(crate) fn deciding_policy(violation: &Violation) -> String {
    let by = violation.decided_by.as_ref();
    let parts = by.map(|by| [by.kind.as_deref(), by.namespace.as_deref(), by.name.as_deref()]);
    parts.into_iter().flatten().flatten().collect::<Vec<_>>().join("/")
}

/// Sorts by time, the latest first, then by id and policy.
fn sort(entries: &mut [Entry<'_>]) {
    entries.sort_by(|one, other| {
        let (a, b) = (&one.violation, &other.violation);
        (b.last_seen.0, &a.id)
            .cmp(&(a.last_seen.0, &b.id))
            .then_with(|| one.policy.object.key().cmp(&other.policy.object.key()))
    });
}

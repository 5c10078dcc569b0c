//! Checks whether a policy is safe to enforce, and shows what it would block.

use netenf_api::{Mode, PeerRef, Provenance, UncoveredPeer, UncoveredReason};
use netenf_learn as learn;
use netenf_learn::wording::pluralize;

use crate::monitor::{DeniedTraffic, to_violation};
use crate::root_policy::Reach;
use netenf_learn::PeerKind;
use netenf_objects::Index;
use netenf_objects::enforcer::Enforcer;
use netenf_policy::{Layer, Policy};
use netenf_proposals::lifecycle::{Resource, ResourceKey};
use netenf_proposals::render;

mod check_name;
mod cluster;
mod dns;
mod recorded_time;
mod recorded_workloads;
mod selectors;

pub use check_name::CheckName;
pub use cluster::ClusterChecks;
pub use recorded_time::RecordedTime;
pub use recorded_workloads::RecordedWorkloads;
pub use selectors::find_missed_pods;

/// The result of one check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Check {
    /// What it is about.
    pub name: CheckName,
    /// The result.
    pub result: CheckResult,
    /// The finding in one sentence.
    pub message: String,
    /// The next step for the user.
    pub hint: Option<String>,
    /// The entries that are accepted, one per line.
    pub details: Vec<String>,
}

/// The result of a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CheckResult {
    /// It passed.
    Pass,
    /// It could not be decided, or there is something to know.
    Warn,
    /// It failed.
    Fail,
    /// It failed, and the user accepted it by name.
    Accepted,
}

/// Everything that the checks need.
#[derive(Debug, Clone)]
pub struct PreflightInput<'a> {
    /// The object.
    pub object: &'a Resource,
    /// The time in which flows were recorded.
    pub recorded: &'a RecordedTime,
    /// Recorded traffic that enforcing would block; `None` if no traffic was recorded.
    pub denied: Option<&'a [DeniedTraffic]>,
    /// Whether connections of the object's workload were recorded.
    pub is_recorded: bool,
    /// The cluster's objects.
    pub index: &'a Index,
    /// The values of `--cluster-state`, which hints repeat.
    pub cluster_state: &'a [String],
    /// Whether an agent learned the traffic, so that hints do not ask for recordings.
    pub is_live: bool,
    /// The enforcer of the cluster, which a folder alone does not show.
    pub enforcer: Enforcer,
    /// What it selects in other namespaces, if it is an Istio policy in the root namespace.
    pub reach: Option<&'a Reach>,
    /// Policies in monitor mode that would allow some of the denied traffic if they protected too.
    pub allowing: &'a [ResourceKey],
}

/// The limits that the user set.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Requirements {
    /// Seconds of flows that must have been recorded.
    pub min_window: i64,
    /// Recorded seconds before the last flow during which no rule may be new.
    pub quiet_period: i64,
    /// The checks that are accepted if they fail, as far as [`CheckName::ACCEPTED_BY_NAME`] has them.
    pub accept: Vec<CheckName>,
}

impl Default for Requirements {
    fn default() -> Self {
        Self { min_window: 86_400, quiet_period: 3_600, accept: Vec::new() }
    }
}

/// Runs all checks.
pub fn run_checks(input: &PreflightInput<'_>, requirements: &Requirements) -> Vec<Check> {
    let mut items = vec![
        window(input, requirements),
        quiet(input, requirements),
        uncovered(input),
        traffic(input),
        enforcer(input),
    ];
    items.extend(dns::check(input));
    items.extend(input.reach.map(namespaces));
    let mut failed = items.iter_mut().filter(|item| item.result == CheckResult::Fail);
    if let Some(item) = failed.find(|item| item.name == CheckName::Traffic)
        && requirements.accept.contains(&item.name)
    {
        item.details = input.denied.unwrap_or_default().iter().map(connection).collect();
    }
    accept_failures(&mut items, requirements);
    items
}

/// Marks the failed checks that the user accepts.
pub fn accept_failures(items: &mut [Check], requirements: &Requirements) {
    for item in items {
        let is_accepted = requirements.accept.contains(&item.name)
            && CheckName::ACCEPTED_BY_NAME.contains(&item.name);
        if item.result == CheckResult::Fail && is_accepted {
            item.result = CheckResult::Accepted;
        }
    }
}

/// The model of an object whose rules the network plugin enforces.
fn network_policy(object: &Resource) -> Option<Policy> {
    let (policy, _) = object.translate()?;
    (policy.tier.layer == Layer::Network).then_some(policy)
}

fn item(name: CheckName, result: CheckResult, message: String) -> Check {
    Check { name, result, message, hint: None, details: Vec::new() }
}

/// Compares the recorded time with the required one. Lost flows are always shown, since traffic
/// during a gap is unknown.
fn window(input: &PreflightInput<'_>, requirements: &Requirements) -> Check {
    let least = format_duration(requirements.min_window);
    let gaps = gaps(input.object);
    let pauses = match input.recorded.pauses() {
        0 => String::new(),
        pauses => format!(", not counting {} without any flow", format_duration(pauses)),
    };
    let with_gaps = |message: String, link: &str| match &gaps {
        Some(gaps) => format!("{message}{pauses}, {link}with {gaps}"),
        None => message + &pauses,
    };
    let hint = |for_recordings: &str| {
        let next = if input.is_live { "let the agent learn longer" } else { for_recordings };
        Some(format!("{next}, or accept with --accept window"))
    };
    match input.recorded.window() {
        None => Check {
            hint: hint("learn from a recording with times"),
            ..item(
                CheckName::Window,
                CheckResult::Fail,
                with_gaps(format!("window unknown, at least {least} needed"), "and "),
            )
        },
        Some(window) if window >= requirements.min_window - tolerance(requirements.min_window) => {
            let result = if gaps.is_some() { CheckResult::Warn } else { CheckResult::Pass };
            let message = if window < requirements.min_window {
                format!("window {}, which counts as {least}", format_exactly(window))
            } else {
                format!("window {} >= {least}", format_duration(window))
            };
            item(CheckName::Window, result, with_gaps(message, "but "))
        }
        Some(window) => Check {
            hint: hint("record longer"),
            ..item(
                CheckName::Window,
                CheckResult::Fail,
                with_gaps(format!("window {} < {least}", format_duration(window)), "and "),
            )
        },
    }
}

/// How much shorter than required a window may be, in seconds. It lasts from the first flow to the
/// last one, so a recording that was requested for exactly the required time is always a little
/// shorter.
const fn tolerance(min_window: i64) -> i64 {
    min_window / 100
}

/// Describes the times for which flows of the object's pods are missing.
fn gaps(object: &Resource) -> Option<String> {
    let gaps = object.gaps();
    let lost: i64 = gaps.iter().filter_map(|gap| gap.lost).fold(0, i64::saturating_add);
    let lost = if lost > 0 { format!(" ({lost} events lost)") } else { String::new() };
    (!gaps.is_empty()).then(|| format!("{}{lost}", pluralize(gaps.len(), "gap")))
}

fn quiet(input: &PreflightInput<'_>, requirements: &Requirements) -> Check {
    let period = format_duration(requirements.quiet_period);
    // Rules that the cluster itself needs exist from the start.
    let evidence = input
        .object
        .evidence()
        .iter()
        .filter(|rule| !rule.refused && rule.provenance != Provenance::Infrastructure);
    let firsts =
        evidence.filter_map(|rule| rule.first_seen.as_ref()).map(|time| time.0.as_second());
    if input.recorded.window().is_none() {
        return item(
            CheckName::Quiet,
            CheckResult::Warn,
            format!("new rules in the last {period}: unknown"),
        );
    }
    // The period counts recorded time: a pause between recordings would always be quiet.
    let new =
        firsts.filter(|first| input.recorded.since(*first) < requirements.quiet_period).count();
    let message = format!("new rules in the last {period}: {new}");
    if new == 0 {
        return item(CheckName::Quiet, CheckResult::Pass, message);
    }
    Check {
        hint: Some("wait until no new rules appear, or accept with --accept quiet".to_owned()),
        ..item(CheckName::Quiet, CheckResult::Fail, message)
    }
}

fn uncovered(input: &PreflightInput<'_>) -> Check {
    let (accepted, open): (Vec<_>, Vec<_>) =
        input.object.uncovered().iter().partition(|item| item.accepted);
    let entries = |items: &[&UncoveredPeer]| -> Vec<String> {
        items.iter().map(|item| entry(item)).collect()
    };
    match (open.is_empty(), accepted.is_empty()) {
        (true, true) => item(CheckName::Uncovered, CheckResult::Pass, "uncovered: 0".to_owned()),
        (true, false) => {
            let ids: Vec<&str> = accepted.iter().map(|item| item.id.as_str()).collect();
            let message = format!("uncovered: 0, accepted: {} ({})", ids.len(), ids.join(", "));
            Check {
                details: entries(&accepted),
                ..item(CheckName::Uncovered, CheckResult::Accepted, message)
            }
        }
        (false, _) => {
            let shown = entries(&open[..open.len().min(5)]).join(", ");
            let more = open.len().saturating_sub(5);
            let rest = if more > 0 { format!(" and {more} more") } else { String::new() };
            let also = match accepted.len() {
                0 => String::new(),
                count => format!(", accepted: {count}"),
            };
            // Rules of Istio cannot name a caller outside the mesh.
            let names_identities = input.object.capabilities().peers == PeerKind::Identity;
            let mut reasons = open.iter().map(|item| item.reason);
            let any = if names_identities && reasons.any(|it| it == UncoveredReason::Unmanaged) {
                " (with --any for callers outside the mesh)"
            } else {
                ""
            };
            Check {
                hint: Some(format!(
                    "allow them with kubectl netenf allow ID{any}, or accept that they are denied with --accept-uncovered ID,… or all"
                )),
                ..item(
                    CheckName::Uncovered,
                    CheckResult::Fail,
                    format!("uncovered: {} ({shown}{rest}){also}", open.len()),
                )
            }
        }
    }
}

/// An uncovered item with its id, on one line.
fn entry(item: &UncoveredPeer) -> String {
    let peer = &item.peer;
    let name =
        peer.name.as_deref().or(peer.names.first().map(String::as_str)).or(peer.address.as_deref());
    let port = item.port.map(|port| format!(" {port}/{}", item.protocol)).unwrap_or_default();
    format!("{} {}{port} [{}]", item.reason, name.unwrap_or_default(), item.id)
}

/// Counts recorded connections that would be denied, and how many of them are listed as uncovered.
fn traffic(input: &PreflightInput<'_>) -> Check {
    let Some(denied) = input.denied else {
        let message =
            "recorded connections that would be denied: unknown, none recorded".to_owned();
        return item(CheckName::Traffic, CheckResult::Warn, message);
    };
    if !input.is_recorded && denied.is_empty() && has_observed_rule(input.object) {
        return not_recorded(input.object);
    }
    let uncovered = input.object.uncovered();
    let denied: Vec<(&DeniedTraffic, Option<&UncoveredPeer>)> =
        denied.iter().map(|one| (one, find_uncovered(uncovered, one))).collect();
    let count: u64 = denied.iter().map(|(one, _)| one.edge.count).sum();
    let message = format!("recorded connections that would be denied: {count}");
    if denied.is_empty() {
        return item(CheckName::Traffic, CheckResult::Pass, message);
    }
    let known = denied.iter().filter(|(_, item)| item.is_some());
    let known: u64 = known.map(|(one, _)| one.edge.count).sum();
    let message = format!("{message}, listed as uncovered: {known}");
    let accepted = denied.iter().map(|(one, _)| Some((one, find_accepted(input.object, one)?)));
    let accepted: Vec<Option<(&&DeniedTraffic, &str)>> = accepted.collect();
    if accepted.iter().all(Option::is_some) {
        let accepted = accepted.iter().flatten();
        let details = accepted.map(|(one, id)| format!("{} [{id}]", connection(one))).collect();
        return Check { details, ..item(CheckName::Traffic, CheckResult::Accepted, message) };
    }
    let mut known = denied.iter().zip(&accepted);
    let hint = if known.all(|((_, item), accepted)| item.is_some() || accepted.is_some()) {
        "allow or accept what is listed as uncovered".to_owned()
    } else {
        let state: String =
            input.cluster_state.iter().map(|place| format!(" --cluster-state {place}")).collect();
        let key = input.object.key();
        format!(
            "kubectl netenf diff --against-traffic {} -n {}{state} lists them; accept with --accept traffic",
            key.name, key.namespace
        )
    };
    let hint = match input.allowing {
        [] => hint,
        allowing => {
            let names: Vec<&str> = allowing.iter().map(|key| key.name.as_str()).collect();
            let names = names.join(" and ");
            format!("promote {names} together with it, which allows some of them; {hint}")
        }
    };
    Check { hint: Some(hint), ..item(CheckName::Traffic, CheckResult::Fail, message) }
}

/// Whether a rule was learned from connections.
fn has_observed_rule(object: &Resource) -> bool {
    let mut rules = object.evidence().iter();
    rules.any(|rule| rule.provenance == Provenance::Observed && rule.count > 0)
}

/// The object has evidence, but nothing was recorded for its workload: somebody copied the object,
/// or learned other recordings with `--fresh`.
fn not_recorded(object: &Resource) -> Check {
    let target = object.target_ref();
    let workload = target.map_or_else(String::new, |target| {
        format!(" {}/{}", target.kind.as_str().to_lowercase(), target.name)
    });
    let namespace = object.key().namespace;
    Check {
        hint: Some("learn flows of this workload, or accept with --accept traffic".to_owned()),
        ..item(
            CheckName::Traffic,
            CheckResult::Fail,
            format!("nothing was recorded for{workload} in the namespace {namespace}"),
        )
    }
}

/// The id of the accepted uncovered item or the acknowledged violation that lists the connection.
pub fn find_accepted<'a>(object: &'a Resource, denied: &DeniedTraffic) -> Option<&'a str> {
    let item = find_uncovered(object.uncovered(), denied).filter(|item| item.accepted);
    if let Some(item) = item {
        return Some(&item.id);
    }
    let status = object.as_policy()?.status.as_ref()?;
    let id = to_violation(denied, Mode::Protect)?.id;
    let mut acknowledged = status.acknowledged_violations.iter().map(|one| &one.violation);
    acknowledged.find(|violation| violation.id == id).map(|violation| violation.id.as_str())
}

/// The uncovered item that lists the connection.
pub fn find_uncovered<'a>(
    uncovered: &'a [UncoveredPeer],
    denied: &DeniedTraffic,
) -> Option<&'a UncoveredPeer> {
    let edge = &denied.edge;
    let peer = render::peer(denied.peer());
    let protocol = render::protocol(edge.protocol);
    uncovered.iter().find(|item| {
        (item.port, item.protocol) == (Some(edge.port), protocol)
            && is_listed_peer(&item.peer, &peer)
    })
}

fn is_listed_peer(item: &PeerRef, seen: &PeerRef) -> bool {
    let has_address = seen.address.as_ref().is_some_and(|address| {
        item.address.as_ref() == Some(address) || item.addresses.contains(address)
    });
    let has_name = (&item.kind, &item.namespace, &item.name)
        == (&seen.kind, &seen.namespace, &seen.name)
        && item.name.is_some();
    let is_api_server = |peer: &PeerRef| peer.kind.as_deref() == Some("ApiServer");
    has_address || has_name || (is_api_server(item) && is_api_server(seen))
}

/// A connection on one line.
fn connection(denied: &DeniedTraffic) -> String {
    let edge = &denied.edge;
    let endpoint = |peer: &learn::proposal::Peer| {
        let peer = render::peer(peer);
        let name = match (peer.name.or(peer.names.into_iter().next()), peer.address) {
            (Some(name), Some(address)) => Some(format!("{name}({address})")),
            (name, address) => name.or(address),
        };
        [peer.namespace, name].into_iter().flatten().collect::<Vec<_>>().join("/")
    };
    let (source, destination) = (endpoint(&edge.source.peer), endpoint(&edge.destination.peer));
    let protocol = render::protocol(edge.protocol);
    format!("{source} -> {destination} {}/{protocol} {}x", edge.port, edge.count)
}

fn enforcer(input: &PreflightInput<'_>) -> Check {
    match input.enforcer {
        Enforcer::Present { name } => {
            item(CheckName::Enforcer, CheckResult::Pass, format!("enforcer: {name}"))
        }
        Enforcer::Absent { why } => Check {
            hint: Some(
                "install a network plugin that enforces policies, or accept with --accept enforcer"
                    .to_owned(),
            ),
            ..item(CheckName::Enforcer, CheckResult::Fail, format!("no enforcer: {why}"))
        },
        Enforcer::Unknown
            if !input.is_live && input.cluster_state.is_empty() && input.index.is_empty() =>
        {
            item(
                CheckName::Enforcer,
                CheckResult::Warn,
                "enforcer: unknown, because --cluster-state is not specified".to_owned(),
            )
        }
        Enforcer::Unknown => item(
            CheckName::Enforcer,
            CheckResult::Warn,
            "enforcer: the objects contain no network plugin known to enforce policies".to_owned(),
        ),
    }
}

/// Whether an Istio policy in the root namespace applies to its own pods only. This cannot be
/// accepted: the traffic of the other pods was not evaluated when the policy was learned.
fn namespaces(reach: &Reach) -> Check {
    if reach.is_contained() {
        return item(CheckName::Namespaces, CheckResult::Pass, reach.describe());
    }
    Check {
        hint: Some(reach.next_step()),
        ..item(CheckName::Namespaces, CheckResult::Fail, reach.describe())
    }
}

/// Formats a duration to the second, or to the minute from an hour on.
fn format_exactly(seconds: i64) -> String {
    match seconds {
        ..3_600 => format!("{}m{}s", seconds / 60, seconds % 60),
        _ => format!("{}h{}m", seconds / 3_600, seconds % 3_600 / 60),
    }
}

/// Formats a duration, exactly if it is a whole number of units.
fn format_duration(seconds: i64) -> String {
    match seconds {
        // One day is shown as 24h, like the default of its flag.
        3_600..172_800 if seconds % 3_600 == 0 => format!("{}h", seconds / 3_600),
        60..3_600 if seconds % 60 == 0 => format!("{}m", seconds / 60),
        ..120 => format!("{seconds}s"),
        120..7_200 => format!("{}m", seconds / 60),
        7_200..172_800 => format!("{}h", seconds / 3_600),
        _ => format!("{}d", seconds / 86_400),
    }
}

#[cfg(test)]
mod tests;

//! Checks the traffic that a policy would deny: uncovered items and recorded connections.

use std::collections::BTreeSet;

use netenf_api::{Mode, Provenance, UncoveredPeer, UncoveredReason};
use netenf_learn::{self as learn, PeerKind};
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::lifecycle::peer::is_listed_peer;
use netenf_proposals::text::{Subcommand, describe_unexpected_denials, times, uncovered_reason};
use netenf_proposals::{advice, render};

use super::cluster::first_details;
use super::{Check, CheckName, CheckResult, PreflightInput, failure, item};
use crate::evaluator::monitor::{DeniedTraffic, to_violation};

pub(super) fn uncovered(input: &PreflightInput<'_>) -> Check {
    let (accepted, open): (Vec<_>, Vec<_>) =
        input.object.uncovered().iter().partition(|item| item.accepted);
    let entries = |items: &[&UncoveredPeer]| -> Vec<String> {
        items.iter().map(|item| entry(item)).collect()
    };
    match (open.is_empty(), accepted.is_empty()) {
        (true, true) => item(CheckName::Uncovered, CheckResult::Pass, "uncovered: 0".to_owned()),
        (true, false) => {
            let ids: Vec<&str> = accepted.iter().map(|item| item.id.as_str()).collect();
            let message = format!("uncovered: 0, kept blocked: {} ({})", ids.len(), ids.join(", "));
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
                count => format!(", kept blocked: {count}"),
            };
            // Rules of Istio cannot name a caller outside the mesh.
            let names_identities = input.object.capabilities().peers == PeerKind::Identity;
            let mut reasons = open.iter().map(|item| item.reason);
            let any =
                if names_identities && reasons.any(|reason| reason == UncoveredReason::Unmanaged) {
                    " (with --any for callers outside the mesh)"
                } else {
                    ""
                };
            let hint = advice![
                "allow them with ",
                Subcommand::Allow.with(["ID"]),
                format!("{any} or as "),
                Subcommand::Diff,
                " shows, or keep them blocked with --deny-uncovered ID,… or all"
            ];
            let message = format!("uncovered: {} ({shown}{rest}){also}", open.len());
            failure(CheckName::Uncovered, message, hint)
        }
    }
}

/// An uncovered item with its id, on one line.
fn entry(item: &UncoveredPeer) -> String {
    let peer = &item.peer;
    let name =
        peer.name.as_deref().or(peer.names.first().map(String::as_str)).or(peer.address.as_deref());
    let port = item.port.map(|port| format!(" {port}/{}", item.protocol)).unwrap_or_default();
    format!("{}{port} {} [{}]", name.unwrap_or_default(), uncovered_reason(item.reason), item.id)
}

/// Counts recorded connections that would be denied, and how many of them are listed as uncovered.
pub(super) fn traffic(input: &PreflightInput<'_>) -> Check {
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
        denied.iter().map(|traffic| (traffic, find_uncovered(uncovered, traffic))).collect();
    let count: u64 = denied.iter().map(|(traffic, _)| traffic.edge.count).sum();
    let message = format!("recorded connections that would be denied: {count}");
    if denied.is_empty() {
        return item(CheckName::Traffic, CheckResult::Pass, message);
    }
    let known = denied.iter().filter(|(_, item)| item.is_some());
    let known: u64 = known.map(|(traffic, _)| traffic.edge.count).sum();
    let message = match known {
        0 => message,
        _ if known == count => format!("{message}, all of them listed as uncovered"),
        _ => format!("{message}, {known} of them listed as uncovered"),
    };
    let accepted =
        denied.iter().map(|(traffic, _)| Some((traffic, find_accepted(input.object, traffic)?)));
    let accepted: Vec<Option<(&&DeniedTraffic, &str)>> = accepted.collect();
    if accepted.iter().all(Option::is_some) {
        let accepted = accepted.iter().flatten();
        let details =
            accepted.map(|(traffic, id)| format!("{} [{id}]", connection(traffic))).collect();
        return Check { details, ..item(CheckName::Traffic, CheckResult::Accepted, message) };
    }
    let mut known = denied.iter().zip(&accepted);
    let hint = if known.all(|((_, item), accepted)| item.is_some() || accepted.is_some()) {
        "allow what is listed as uncovered, or keep it blocked".into()
    } else {
        let key = input.object.key();
        let command = Subcommand::Diff
            .with(["--against-traffic", &key.name])
            .with(input.cluster_state.iter().flat_map(|path| ["--cluster-state", path]))
            .with(input.other_flags)
            .in_namespace(&key.namespace);
        advice![command, " lists them; accept with --accept traffic"]
    };
    let allowing = denied.iter().flat_map(|(traffic, _)| &traffic.allowed_by);
    let names: BTreeSet<&str> = allowing.map(|policy| &*policy.name).collect();
    let namespace = input.object.key().namespace;
    let open = denied.iter().zip(&accepted).filter(|(_, accepted)| accepted.is_none());
    let details = first_details(open.map(|((traffic, _), _)| connection(traffic)).collect());
    if names.is_empty() {
        return Check { details, ..failure(CheckName::Traffic, message, hint) };
    }
    let names = Vec::from_iter(names).join(" ");
    let hint = advice![
        format!("promote {names} -n {namespace} together with it, which allows some of them; "),
        hint
    ];
    Check { details, ..failure(CheckName::Traffic, message, hint) }
}

/// Fails for denials of an earlier time in protect mode, which an evaluation does not show.
pub(super) fn unexpected_denials(object: &Resource) -> Option<Check> {
    let hint = advice![
        "correct the rule, and then run ",
        Subcommand::Ack.with(["ID", "--reason", "TEXT"])
    ];
    Some(failure(CheckName::Unexpected, describe_unexpected_denials(object.violations())?, hint))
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
        format!(" {}/{}", target.workload_kind().to_lowercase(), target.name)
    });
    let namespace = object.key().namespace;
    let message = format!("nothing was recorded for{workload} in the namespace {namespace}");
    let hint = "learn flows of this workload, or accept with --accept traffic";
    failure(CheckName::Traffic, message, hint)
}

/// The id of the accepted uncovered item or the acknowledged violation that lists the connection.
pub fn find_accepted<'a>(object: &'a Resource, denied: &DeniedTraffic) -> Option<&'a str> {
    let item = find_uncovered(object.uncovered(), denied).filter(|item| item.accepted);
    if let Some(item) = item {
        return Some(&item.id);
    }
    let status = object.as_policy()?.status.as_ref()?;
    let id = to_violation(denied, Mode::Protect)?.id;
    let mut acknowledged = status.acknowledged_violations.iter().map(|entry| &entry.violation);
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

/// A connection on one line.
pub(super) fn connection(denied: &DeniedTraffic) -> String {
    let edge = &denied.edge;
    let endpoint = |peer: &learn::proposal::Peer| {
        let peer = render::peer(peer);
        let name = match (peer.name.or(peer.names.into_iter().next()), peer.address) {
            (Some(name), Some(address)) => Some(format!("{name}({address})")),
            (name, address) => name.or(address).or(peer.kind),
        };
        [peer.namespace, name].into_iter().flatten().collect::<Vec<_>>().join("/")
    };
    let (source, destination) = (endpoint(&edge.source.peer), endpoint(&edge.destination.peer));
    let protocol = render::protocol(edge.protocol);
    format!("{source} -> {destination} {}/{protocol}, {}", edge.port, times(edge.count))
}

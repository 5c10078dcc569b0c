//! Checks the traffic that a policy would deny: uncovered items and recorded connections.

use std::collections::BTreeSet;

use netenf_api::{Mode, Provenance, UncoveredPeer, UncoveredReason};
use netenf_learn::{self as learn, PeerKind};
use netenf_proposals::connection::{ConnectionKey, KeptBlocked, shown_id};
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::lifecycle::peer::is_listed_peer;
use netenf_proposals::text::{Subcommand, describe_unexpected_denials, times, uncovered_reason};
use netenf_proposals::{advice, boundary, render};

use super::{Check, CheckName, CheckResult, PreflightInput, failure, item};
use crate::evaluator::monitor::{DeniedTraffic, to_violation};

pub(super) fn uncovered(input: &PreflightInput<'_>) -> Check {
    let (accepted, open): (Vec<_>, Vec<_>) = input.object.uncovered().iter().partition(|item| {
        let key = ConnectionKey::of_item(input.object, item);
        item.accepted || key.is_some_and(|key| input.kept_blocked.contains(&key))
    });
    let entries = |items: &[&UncoveredPeer]| -> Vec<String> {
        items.iter().map(|item| entry(input.object, item)).collect()
    };
    match (open.is_empty(), accepted.is_empty()) {
        (true, true) => item(CheckName::Uncovered, CheckResult::Pass, "uncovered: 0".to_owned()),
        (true, false) => {
            let ids: Vec<_> = accepted.iter().map(|item| shown_id(input.object, item)).collect();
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
fn entry(object: &Resource, item: &UncoveredPeer) -> String {
    let peer = &item.peer;
    let name =
        peer.name.as_deref().or(peer.names.first().map(String::as_str)).or(peer.address.as_deref());
    let port = item.port.map_or_default(|port| format!(" {port}/{}", item.protocol));
    format!(
        "{}{port} {} [{}]",
        name.unwrap_or_default(),
        uncovered_reason(item.reason),
        shown_id(object, item)
    )
}

/// Counts recorded connections that would be denied, and how many of them are listed as uncovered.
pub(super) fn traffic(input: &PreflightInput<'_>) -> Check {
    let Some(denied) = input.denied else {
        let message =
            "recorded connections that would be denied: unknown, none recorded".to_owned();
        return item(CheckName::Traffic, CheckResult::Note, message);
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
    let open: Vec<_> = denied
        .iter()
        .filter(|(traffic, _)| !is_kept_blocked(input.kept_blocked, input.object, traffic))
        .collect();
    if open.is_empty() {
        let line = |traffic| {
            format!("{} [{}]", connection(traffic), key_of_denied(input.object, traffic).id())
        };
        let details = denied.iter().map(|(traffic, _)| line(traffic)).collect();
        return Check { details, ..item(CheckName::Traffic, CheckResult::Accepted, message) };
    }
    let hint = advice![
        "decide about each with ",
        Subcommand::Allow.with(["ID"]),
        " or ",
        Subcommand::Ack.with(["ID", "--reason", "TEXT"])
    ];
    let details = open.iter().map(|(traffic, _)| connection(traffic)).collect();
    Check { details, ..failure(CheckName::Traffic, message, hint) }
}

/// Fails if the policy also selects pods whose own policies only monitor, and denies what these allow.
pub(super) fn allowed_by_others(input: &PreflightInput<'_>) -> Option<Check> {
    let open = input.denied?.iter();
    let open = open.filter(|traffic| !is_kept_blocked(input.kept_blocked, input.object, traffic));
    let names: BTreeSet<&str> =
        open.flat_map(|traffic| &traffic.allowed_by).map(|policy| &*policy.name).collect();
    names.first()?;

    let message = "it denies connections that policies in monitor mode allow for the same pods";
    let names = Vec::from_iter(names).join(" ");
    Some(Check::failed(CheckName::Selectors, message, format!("promote {names} together with it")))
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

/// Whether a person has decided that what `object` denies stays blocked.
pub fn is_kept_blocked(all: &KeptBlocked, object: &Resource, denied: &DeniedTraffic) -> bool {
    find_uncovered(object.uncovered(), denied).is_some_and(|item| item.accepted)
        || all.contains(&key_of_denied(object, denied))
        || (boundary::is_member(object) && all.contains(&ConnectionKey::of_edge(&denied.edge)))
}

/// The connection of what `object` denies. Its status may know more about the peer than the edge.
fn key_of_denied(object: &Resource, denied: &DeniedTraffic) -> ConnectionKey {
    let Some(new) = to_violation(denied, Mode::Protect) else {
        return ConnectionKey::of_edge(&denied.edge);
    };
    let listed = object.listed_violations().find(|known| known.id == new.id);
    ConnectionKey::of_violation(object, listed.unwrap_or(&new))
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

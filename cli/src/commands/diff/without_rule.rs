//! Lines for items without a rule: uncovered traffic, violations, refused rules and suggestions.

use netenf_api::{Direction, PeerRef, RuleEvidence, Suggestion, UncoveredPeer, Violation};
use netenf_store::Resource;

use super::line::{Change, Evidence, Line};
use crate::output;

/// The items of `object` that have no rule. Uncovered items that `old` also lists are unchanged.
pub(super) fn lines(old: Option<&Resource>, object: &Resource, direction: Direction) -> Vec<Line> {
    let is_in_old = |item: &UncoveredPeer| {
        let mut items = old.iter().flat_map(|old| old.uncovered());
        items.any(|other| other.id == item.id && !other.accepted)
    };
    let status = object.as_policy().and_then(|policy| policy.status.as_ref());
    let violations = status.into_iter().flat_map(|status| &status.violations);
    let uncovered = object.uncovered().iter().map(|item| {
        let is_known = item.accepted || is_in_old(item);
        uncovered(item, direction, if is_known { Change::Same } else { Change::Uncovered })
    });
    uncovered
        .chain(violations.map(violation))
        .chain(object.evidence().iter().filter(|rule| rule.refused).map(|r| refused(r, direction)))
        .chain(object.suggestions().iter().map(|suggestion| suggested(suggestion, direction)))
        .collect()
}

fn uncovered(item: &UncoveredPeer, direction: Direction, change: Change) -> Line {
    Line {
        change,
        kind: if item.accepted { "accepted" } else { "uncovered" },
        direction,
        peer: peer_text(&item.peer),
        port: item
            .port
            .map_or_else(|| item.protocol.to_string(), |port| format!("{port}/{}", item.protocol)),
        rule: None,
        evidence: Evidence {
            id: Some(item.id.clone()),
            reason: Some(item.reason.to_string()),
            count: Some(item.count),
            last_seen: item.last_seen.clone(),
            provenance: None,
            declared_by: Vec::new(),
            is_derived: false,
            notes: item.notes.iter().map(ToString::to_string).collect(),
        },
    }
}

fn violation(violation: &Violation) -> Line {
    let peer = match violation.direction {
        Direction::Egress => &violation.dest,
        Direction::Ingress => &violation.source,
    };
    let port = violation.dst_port.map(|port| format!("{port}/")).unwrap_or_default();
    Line {
        change: Change::Uncovered,
        kind: "violation",
        direction: violation.direction,
        peer: output::peer(peer),
        port: format!("{port}{}", violation.protocol),
        rule: None,
        evidence: Evidence {
            id: Some(violation.id.clone()),
            reason: Some(violation.reason.to_string()),
            count: Some(violation.count),
            last_seen: Some(violation.last_seen.clone()),
            ..Evidence::default()
        },
    }
}

fn refused(rule: &RuleEvidence, direction: Direction) -> Line {
    let port = match (rule.port, rule.end_port) {
        (Some(first), Some(last)) => format!("{first}-{last}/{}", rule.protocol),
        (Some(port), None) => format!("{port}/{}", rule.protocol),
        (None, _) => format!("all {}", rule.protocol),
    };
    Line {
        change: Change::Same,
        kind: "refused",
        direction,
        peer: output::peer(&rule.peer),
        port,
        rule: None,
        evidence: Evidence::merge(&[rule]),
    }
}

fn suggested(suggestion: &Suggestion, direction: Direction) -> Line {
    let (first, last) =
        (suggestion.port.unwrap_or_default(), suggestion.end_port.unwrap_or_default());
    Line {
        change: Change::Same,
        kind: "suggest",
        direction,
        peer: output::peer(&suggestion.peer),
        port: format!("{first}-{last}/{}", suggestion.protocol),
        rule: None,
        evidence: Evidence {
            id: Some(suggestion.id.clone()),
            reason: Some(suggestion.reason.clone()),
            ..Evidence::default()
        },
    }
}

/// A peer with the number of its addresses, if there are several.
fn peer_text(peer: &PeerRef) -> String {
    let name = output::peer(peer);
    match peer.addresses.len() {
        0 | 1 => name,
        count => format!("{name} ({count} addresses)"),
    }
}

//! Accepts a suggested port range, which replaces the single ports of a peer.

use std::sync::Arc;

use netenf_api::{Direction, Provenance, RuleEvidence, Suggestion};
use netenf_learn::PeerKind;
use netenf_objects::time::{earlier, later};

use super::RuleKey;
use super::allowed::Allowed;
use super::candidate::Candidate;
use super::locate;
use super::peer::is_same_peer;
use super::refusal::RefusalReason;
use super::resource::Resource;
use crate::backend::{extended, rule};
use crate::convert::port_protocol;

/// Replaces the ports of a peer with the range of the suggestion.
pub(super) fn accept(resource: &Resource, candidate: &Candidate) -> Result<Allowed, RefusalReason> {
    let unknown = || RefusalReason::NoSuggestion { id: candidate.id.clone() };
    let suggestion = resource.suggestions().iter().find(|entry| entry.id == candidate.id);
    let suggestion = suggestion.ok_or_else(unknown)?.clone();
    if resource.capabilities().peers == PeerKind::Identity {
        return Err(RefusalReason::NamesIdentities);
    }
    let protocol = suggestion.protocol;
    port_protocol(protocol).ok_or(RefusalReason::ProtocolWithoutRule { protocol })?;
    let direction = resource.direction().ok_or(RefusalReason::NoDirection)?;
    let mut object = resource.clone();
    widen_spec(&mut object, direction, &suggestion)?;
    let evidence = object.evidence_mut();
    let position = evidence.iter().position(|rule| is_within(rule, &suggestion));
    let merged = merge(evidence, &suggestion);
    evidence.insert(position.unwrap_or(evidence.len()), merged);
    if let Resource::Proposal(proposal) = &mut object {
        let status = Arc::make_mut(proposal).status.get_or_insert_default();
        status.suggestions.retain(|entry| entry.id != suggestion.id);
        crate::condition::update_stable(status);
    }
    object.recount();
    object.increment_revision();
    let (cleared, warnings) = (Vec::new(), Vec::new());
    Ok(Allowed { object, id: suggestion.id, cleared, warnings })
}

fn widen_spec(
    object: &mut Resource,
    direction: Direction,
    suggestion: &Suggestion,
) -> Result<(), RefusalReason> {
    let range = rule::port(suggestion.protocol, suggestion.port, suggestion.end_port);
    if let Some((target, rules)) =
        extended::of_rule(&suggestion.peer, None).zip(object.extended_rules_mut())
    {
        extended::remove_contained(rules, &target, &range);
        extended::add(rules, &target, range);
        return Ok(());
    }
    let listed: Vec<_> = object
        .evidence()
        .iter()
        .filter(|rule| is_within(rule, suggestion) && !rule.refused)
        .map(|rule| rule::port(rule.protocol, rule.port, rule.end_port))
        .collect();
    let Suggestion { peer, protocol, port, end_port, .. } = suggestion.clone();
    let key = RuleKey { peer, protocol, port, end_port };
    let own = locate::find_rules(object, direction, &suggestion.peer, &listed);
    let positions = locate::only_rule(&own, || key.to_string())?.clone();
    object.edit_network_rules(direction, |rules| {
        for (number, position) in positions.iter().enumerate() {
            let ports = &mut rules[*position].ports;
            ports.retain(|port| !rule::contains(&range, port));
            if number == 0 {
                let place = ports.iter().position(|port| rule::is_after(port, &range));
                ports.insert(place.unwrap_or(ports.len()), range.clone());
            }
        }
        rule::drop_emptied(rules, &positions);
    });
    Ok(())
}

/// Merges the evidence of the ports in the range into one entry.
fn merge(evidence: &mut Vec<RuleEvidence>, suggestion: &Suggestion) -> RuleEvidence {
    let is_listed = |rule: &mut RuleEvidence| is_within(rule, suggestion);
    let listed: Vec<RuleEvidence> = evidence.extract_if(.., is_listed).collect();
    let (peer, protocol) = (suggestion.peer.clone(), suggestion.protocol);
    let mut merged = RuleEvidence {
        end_port: suggestion.end_port,
        selector: listed.iter().find_map(|rule| rule.selector.clone()),
        notes: vec![format!("a range in place of {} ports", listed.len())],
        ..RuleEvidence::new(peer, suggestion.port, protocol, Provenance::Manual)
    };
    for rule in listed {
        merged.count = merged.count.saturating_add(rule.count);
        merged.first_seen = earlier(merged.first_seen.take(), rule.first_seen);
        merged.last_seen = later(merged.last_seen.take(), rule.last_seen);
        merged.example = merged.example.take().or(rule.example);
        for service in rule.services {
            if !merged.services.contains(&service) {
                merged.services.push(service);
            }
        }
    }
    merged
}

fn is_within(rule: &RuleEvidence, suggestion: &Suggestion) -> bool {
    let range = rule::port(suggestion.protocol, suggestion.port, suggestion.end_port);
    let port = rule::port(rule.protocol, rule.port, rule.end_port);
    is_same_peer(&rule.peer, &suggestion.peer) && rule::contains(&range, &port)
}

#[cfg(test)]
mod tests;

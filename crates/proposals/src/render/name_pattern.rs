//! Suggests a pattern for several names under one domain. A person decides whether to use it.

use std::collections::{BTreeMap, BTreeSet};

use netenf_api::{PeerRef, Protocol, RuleEvidence, Suggestion, UncoveredPeer};
use netenf_learn::domain::common_patterns;
use netenf_learn::name::short_hash;
use netenf_learn::wording::list_some;
use netenf_policy::ExtendedTarget;
use netenf_policy::dns::DomainName;

use crate::backend::extended;

/// How many names the reason of a suggestion lists.
const MAX_NAMES_IN_REASON: usize = 3;

/// The patterns for the names that have a rule or can get one. None is suggested that would allow
/// what a person refused or left denied, or that was accepted before. `identity` names the object.
pub(crate) fn suggest_patterns(
    identity: &str,
    rules: &[RuleEvidence],
    uncovered: &[UncoveredPeer],
) -> Vec<Suggestion> {
    let of_rules = rules.iter().filter(|rule| rule.end_port.is_none()).filter_map(|rule| {
        Some((extended::of_evidence(rule)?, (rule.protocol, rule.port), rule.refused))
    });
    let of_items = uncovered.iter().filter(|item| item.extended_peer.is_some()).flat_map(|item| {
        let targets = extended::for_peer(&item.peer, None).into_iter();
        targets.map(|target| (target, (item.protocol, item.port), item.accepted))
    });
    let mut names: BTreeMap<(Protocol, Option<u16>), BTreeSet<DomainName>> = BTreeMap::new();
    let mut decided = Vec::new();
    for (target, port, is_denied) in of_rules.chain(of_items) {
        match target {
            ExtendedTarget::Name(own) if !own.is_wildcard && !is_denied => {
                names.entry(port).or_default().insert(own.name);
            }
            target => decided.push((target, port)),
        }
    }
    let mut suggestions = Vec::new();
    for (&(protocol, port), names) in names.iter().filter(|((_, port), _)| port.is_some()) {
        for (pattern, names) in common_patterns(names) {
            let target = ExtendedTarget::Name(pattern);
            let overlaps = |(other, at): &(ExtendedTarget, _)| {
                *at == (protocol, port) && (target.contains(other) || other.contains(&target))
            };
            if decided.iter().any(overlaps) {
                continue;
            }
            let listed = list_some(names.iter().map(ToString::to_string), MAX_NAMES_IN_REASON);
            suggestions.push(Suggestion {
                id: format!(
                    "s{}",
                    &short_hash(&format!("{identity} {target} {protocol} {port:?}"))[..6]
                ),
                peer: extended::evidence_peer(&target, &PeerRef::default()),
                protocol,
                port,
                end_port: None,
                port_count: 1,
                reason: format!(
                    "suggested pattern for {listed}: it allows every name below the domain"
                ),
            });
        }
    }
    suggestions
}

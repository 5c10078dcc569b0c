//! Refuses a rule: removes it from the spec, so that learning does not add it again.

use std::fmt;

use netenf_api::{PeerRef, Protocol, RuleEvidence};
use netenf_learn::PeerKind;
use netenf_policy::ExtendedTarget;
use serde::{Deserialize, Serialize};

use super::locate;
use super::peer::{display_name, is_same_peer};
use super::refusal::{Refusal, RefusalReason};
use super::resource::Resource;
use crate::backend::{extended, rule};

/// Identifies an evidence entry.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RuleKey {
    /// The peer of the connections.
    pub peer: PeerRef,
    /// Protocol of the connections.
    pub protocol: Protocol,
    /// The first or only port; `None` for every port.
    pub port: Option<u16>,
    /// The last port of a range.
    pub end_port: Option<u16>,
}

/// Removes the rule for the evidence entry `key` of `resource`, and marks the entry as refused.
pub fn refuse(resource: &Resource, key: &RuleKey) -> Result<Resource, Refusal> {
    let mut object = resource.clone();
    remove_rule(&mut object, key)
        .map_err(|reason| Refusal::new("refuse a rule of", resource.key(), reason))?;
    object.recount();
    object.increment_revision();
    Ok(object)
}

// === impl RuleKey ===

impl RuleKey {
    /// The key of `evidence`.
    pub fn of(evidence: &RuleEvidence) -> Self {
        Self {
            peer: evidence.peer.clone(),
            protocol: evidence.protocol,
            port: evidence.port,
            end_port: evidence.end_port,
        }
    }

    /// The position of its entry. A workload can have one for each of its identities.
    pub(super) fn position(&self, evidence: &[RuleEvidence]) -> Option<usize> {
        let exact = evidence.iter().position(|entry| self.names(entry) && entry.peer == self.peer);
        exact.or_else(|| evidence.iter().position(|entry| self.names(entry)))
    }

    /// Whether this is the key of `evidence`.
    pub fn names(&self, evidence: &RuleEvidence) -> bool {
        is_same_peer(&self.peer, &evidence.peer)
            && (self.protocol, self.port, self.end_port)
                == (evidence.protocol, evidence.port, evidence.end_port)
    }
}

impl fmt::Display for RuleKey {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} ", display_name(&self.peer))?;
        match (self.port, self.end_port) {
            (Some(first), Some(last)) => write!(formatter, "{first}-{last}")?,
            (Some(port), None) => write!(formatter, "{port}")?,
            (None, _) => write!(formatter, "*")?,
        }
        write!(formatter, "/{}", self.protocol)
    }
}

pub(crate) fn remove_rule(object: &mut Resource, key: &RuleKey) -> Result<(), RefusalReason> {
    let unknown = || RefusalReason::UnknownRule { rule: key.to_string() };
    let position = key.position(object.evidence()).ok_or_else(unknown)?;
    if object.evidence()[position].refused {
        return Err(RefusalReason::AlreadyRefused { rule: key.to_string() });
    }
    match (object.capabilities().peers, extended::of_evidence(&object.evidence()[position])) {
        (PeerKind::Network, Some(target)) => remove_extended(object, key, &target)?,
        (PeerKind::Network, None) => match remove_port(object, key) {
            Err(RefusalReason::UnknownRule { .. }) if shares_refused_rule(object, position) => {}
            result => result?,
        },
        (PeerKind::Identity, _) => remove_principal(object, key)?,
    }
    object.evidence_mut()[position].refused = true;
    Ok(())
}

/// Whether the entry's rule was refused for another peer with the same selector.
fn shares_refused_rule(object: &Resource, position: usize) -> bool {
    let entry = &object.evidence()[position];
    let ports = |entry: &RuleEvidence| (entry.protocol, entry.port, entry.end_port);
    entry.selector.is_some()
        && object.evidence().iter().filter(|other| other.refused).any(|other| {
            (&other.selector, &other.peer.namespace) == (&entry.selector, &entry.peer.namespace)
                && ports(other) == ports(entry)
        })
}

fn remove_port(object: &mut Resource, key: &RuleKey) -> Result<(), RefusalReason> {
    let direction = object.direction().ok_or(RefusalReason::NoDirection)?;
    let port = rule::port(key.protocol, key.port, key.end_port);
    let own = locate::find_rules(object, direction, &key.peer, std::slice::from_ref(&port));
    let positions = locate::only_rule(&own, || key.to_string())?.clone();
    let has_wider_rule = object.edit_network_rules(direction, |rules| {
        for position in &positions {
            rules[*position].ports.retain(|known| !rule::is_equal(known, &port));
        }
        let mut remaining = positions.iter().flat_map(|position| &rules[*position].ports);
        let has_wider_rule = remaining.any(|known| rule::contains(known, &port));
        rule::drop_emptied(rules, &positions);
        has_wider_rule
    });
    if has_wider_rule == Some(true) {
        return Err(RefusalReason::WiderRule { rule: key.to_string() });
    }
    Ok(())
}

fn remove_extended(
    object: &mut Resource,
    key: &RuleKey,
    target: &ExtendedTarget,
) -> Result<(), RefusalReason> {
    let port = rule::port(key.protocol, key.port, key.end_port);
    let rules = object.extended_rules_mut().filter(|rules| extended::allows(rules, target, &port));
    let rules = rules.ok_or_else(|| RefusalReason::UnknownRule { rule: key.to_string() })?;
    extended::remove(rules, target, &port);
    if extended::allows(rules, target, &port) {
        return Err(RefusalReason::WiderRule { rule: key.to_string() });
    }
    Ok(())
}

fn remove_principal(object: &mut Resource, key: &RuleKey) -> Result<(), RefusalReason> {
    let unknown = || RefusalReason::UnknownRule { rule: key.to_string() };
    let (Some(identity), Some(port)) = (&key.peer.identity, key.port) else {
        return Err(unknown());
    };
    let no_body = RefusalReason::NoBody { backend: object.backend() };
    let is_removed = object.body_mut().ok_or(no_body)?.remove_identity(identity, port);
    if is_removed { Ok(()) } else { Err(unknown()) }
}

#[cfg(test)]
mod tests;

//! Refuses a rule: removes it from the spec, so that learning does not add it again.

use std::fmt;

use netenf_api::{Backend, PeerRef, Protocol, RuleEvidence};
use serde::{Deserialize, Serialize};

use super::locate;
use super::peer::{display_name, is_same_peer};
use super::refusal::{Refusal, RefusalReason};
use super::resource::Resource;
use crate::backend::authorization_policy;
use crate::backend::rule;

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

pub(super) fn remove_rule(object: &mut Resource, key: &RuleKey) -> Result<(), RefusalReason> {
    let unknown = || RefusalReason::UnknownRule { rule: key.to_string() };
    let position = key.position(object.evidence()).ok_or_else(unknown)?;
    if object.evidence()[position].refused {
        return Err(RefusalReason::AlreadyRefused { rule: key.to_string() });
    }
    match object.backend() {
        Backend::Kubernetes => remove_port(object, key)?,
        Backend::Istio => remove_principal(object, key)?,
    }
    object.evidence_mut()[position].refused = true;
    Ok(())
}

fn remove_port(object: &mut Resource, key: &RuleKey) -> Result<(), RefusalReason> {
    let direction = object.direction().ok_or(RefusalReason::NoDirection)?;
    let port = rule::port(key.protocol, key.port, key.end_port);
    let own = locate::find_rules(object, direction, &key.peer, std::slice::from_ref(&port));
    let positions = locate::only_rule(&own, || key.to_string())?.clone();
    let Some(policy) = object.kubernetes_mut() else { return Ok(()) };
    let mut rules = rule::take_rules(policy, direction);
    for position in &positions {
        rules[*position].ports.retain(|known| !rule::is_equal(known, &port));
    }
    let is_wider =
        |position: &usize| rules[*position].ports.iter().any(|known| rule::contains(known, &port));
    if positions.iter().any(is_wider) {
        return Err(RefusalReason::WiderRule { rule: key.to_string() });
    }
    rule::drop_emptied(&mut rules, &positions);
    rule::put_rules(policy, direction, rules);
    Ok(())
}

fn remove_principal(object: &mut Resource, key: &RuleKey) -> Result<(), RefusalReason> {
    let unknown = || RefusalReason::UnknownRule { rule: key.to_string() };
    let (Some(identity), Some(port)) = (&key.peer.identity, key.port) else {
        return Err(unknown());
    };
    let Some(body) = object.istio_mut() else { return Ok(()) };
    let is_removed = authorization_policy::remove_principal(body, identity, port);
    if is_removed { Ok(()) } else { Err(unknown()) }
}

#[cfg(test)]
mod tests;

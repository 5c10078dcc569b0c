//! What the rule of an evidence entry allows.
//!
//! A person's decision applies to this and not to the name of the peer: the same pods may be known
//! first by their labels and later by their workload, and a range includes each of its ports.

use std::sync::Arc;

use ipnet::IpNet;
use netenf_api::RuleEvidence;
use netenf_learn::proposal::{self as learned, RulePeer};

use crate::backend::extended;
use crate::convert::port_protocol;
use crate::lifecycle::peer::address_blocks;
use crate::policy_body::{self, PolicyBody};
use netenf_objects::translation;

/// The peers, the protocol and the ports of a rule.
pub(super) struct RuleMatch {
    peers: Vec<RulePeer>,
    protocol: netenf_policy::Protocol,
    ports: (u16, u16),
}

// === impl RuleMatch ===

impl RuleMatch {
    /// What the rule of an entry allows; `None` if the entry does not contain enough to know it.
    pub(super) fn of(rule: &RuleEvidence) -> Option<Self> {
        let peers = peers(rule);
        let ports = match (rule.port, rule.end_port) {
            (Some(first), last) => (first, last.unwrap_or(first)),
            (None, _) => (1, u16::MAX),
        };
        let protocol = port_protocol(rule.protocol)?;
        (!peers.is_empty()).then_some(Self { peers, protocol, ports })
    }

    /// Whether the body allows all of it; `None` if the body cannot express it.
    pub(super) fn is_allowed_by(&self, body: &PolicyBody) -> Option<bool> {
        let is_allowed = |peer: &RulePeer| body.may_allow(peer, self.protocol, self.ports);
        self.peers
            .iter()
            .all(|peer| body.can_express(peer))
            .then(|| self.peers.iter().all(is_allowed))
    }

    /// Whether a learned rule would allow some of it.
    pub(super) fn overlaps(&self, rule: &learned::Evidence) -> bool {
        self.protocol == rule.protocol
            && (self.ports.0..=self.ports.1).contains(&rule.port)
            && self.peers.iter().any(|peer| peers_overlap(peer, &rule.rule))
    }

    /// Whether it includes exactly these pods, addresses or this identity.
    pub(super) fn has_peer(&self, peer: &RulePeer) -> bool {
        self.peers.contains(peer)
    }

    /// Its peer, if there is only one.
    pub(super) fn only_peer(&self) -> Option<&RulePeer> {
        match self.peers.as_slice() {
            [only] => Some(only),
            _ => None,
        }
    }
}

/// Whether one peer is a part of the other. `0.0.0.0/0` overlaps only with itself: a person who
/// removes it wants narrower rules, and does not refuse every address.
fn peers_overlap(decided: &RulePeer, learned: &RulePeer) -> bool {
    match (decided, learned) {
        (
            RulePeer::Pods { namespace, selector },
            RulePeer::Pods { namespace: other, selector: pods },
        ) => {
            namespace == other
                && (policy_body::selects_all(selector, pods)
                    || policy_body::selects_all(pods, selector))
        }
        (RulePeer::Block(one), RulePeer::Block(other)) => {
            one == other || (one.prefix_len() > 0 && one.contains(other))
        }
        (RulePeer::Account(one), RulePeer::Account(other)) => one == other,
        // A person who removes a pattern wants narrower rules too.
        (RulePeer::Extended(one), RulePeer::Extended(other)) => one == other,
        (
            RulePeer::Pods { .. }
            | RulePeer::Block(_)
            | RulePeer::Account(_)
            | RulePeer::Extended(_),
            _,
        ) => false,
    }
}

fn peers(rule: &RuleEvidence) -> Vec<RulePeer> {
    if let Some(target) = extended::of_evidence(rule) {
        return vec![RulePeer::Extended(target)];
    }
    let peer = &rule.peer;
    if let (Some(namespace), Some(selector)) = (&peer.namespace, &rule.selector) {
        let namespace = Arc::from(namespace.as_str());
        return vec![RulePeer::Pods { namespace, selector: translation::selector(selector).0 }];
    }
    if let Some(identity) = &peer.identity {
        return vec![RulePeer::Account(identity.as_str().into())];
    }
    address_blocks(peer).into_iter().map(|block: IpNet| RulePeer::Block(block)).collect()
}

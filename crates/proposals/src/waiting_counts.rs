//! Connections that are counted for an object but not written to it yet, as the agent reports
//! them to the plugin.
//!
//! An entry is identified by a short hash, which is part of the protocol and must not change.

use std::collections::HashSet;
use std::sync::Arc;

use netenf_api::{PeerRef, Protocol, RuleEvidence, UncoveredPeer};
use netenf_learn::proposal::{ConnectionCounts, Evidence, Proposal};
use sha2::{Digest as _, Sha256};

use crate::render;

/// Number of connections by rule and by uncovered item of one object.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct WaitingCounts(pub Arc<[(u32, u64)]>);

// === impl WaitingCounts ===

impl WaitingCounts {
    /// What `fresh` counted since `written`.
    pub fn new(fresh: &Proposal, written: &ConnectionCounts) -> Self {
        let rules = fresh.evidence.iter().filter_map(|evidence| {
            let count = written.new_connections_of_rule(evidence);
            (count > 0).then(|| (key_of_learned(evidence), count))
        });
        let uncovered = fresh.uncovered.iter().filter_map(|item| {
            let count = written.new_connections_of_uncovered(item);
            (count > 0).then(|| (uncovered_key(&item.id), count))
        });
        Self(rules.chain(uncovered).collect())
    }

    /// These counts together with later ones.
    #[must_use]
    pub fn plus(&self, later: &Self) -> Self {
        let (mut sum, mut is_raised) = (self.0.to_vec(), vec![false; self.0.len()]);
        for &(key, count) in later.0.iter() {
            // A peer with several rules has an entry for each, and all have the same key.
            match (0..is_raised.len()).find(|at| sum[*at].0 == key && !is_raised[*at]) {
                Some(at) => (sum[at].1, is_raised[at]) = (sum[at].1.saturating_add(count), true),
                None => sum.push((key, count)),
            }
        }
        Self(sum.into())
    }

    /// Whether there are no connections.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The keys of the rules of `unwritten` that have no new connection, and that the `stored` rules
    /// lack. A person has pruned these.
    pub fn keys_of_pruned(unwritten: &Proposal, stored: &[RuleEvidence]) -> Vec<u32> {
        let known: HashSet<u32> =
            stored.iter().map(|rule| rule_key(&rule.peer, rule.port, rule.protocol)).collect();
        let unused = unwritten.evidence.iter().filter(|evidence| evidence.count == 0);
        unused.map(key_of_learned).filter(|key| !known.contains(key)).collect()
    }

    /// Adds the connections to the entries of a status. An entry that somebody removed or changed
    /// gets none.
    pub fn add_to(&self, rules: &mut [RuleEvidence], uncovered: &mut [UncoveredPeer]) {
        let mut counts = self.0.to_vec();
        let mut add = |key: u32, count: &mut i64| {
            let Some(position) = counts.iter().position(|(own, _)| *own == key) else { return };
            *count = count.saturating_add_unsigned(counts.swap_remove(position).1);
        };
        for rule in rules.iter_mut().filter(|rule| rule.end_port.is_none()) {
            add(rule_key(&rule.peer, rule.port, rule.protocol), &mut rule.count);
        }
        for item in uncovered {
            add(uncovered_key(&item.id), &mut item.count);
        }
    }
}

/// The key of a learned rule in [`WaitingCounts`].
pub fn key_of_learned(evidence: &Evidence) -> u32 {
    let protocol = render::protocol(evidence.protocol);
    rule_key(&render::peer(&evidence.peer), Some(evidence.port), protocol)
}

/// Hashes what identifies a rule: its peer, without what may be learned later, and its port.
fn rule_key(peer: &PeerRef, port: Option<u16>, protocol: Protocol) -> u32 {
    let mut hasher = Sha256::new();
    for part in [&peer.kind, &peer.namespace, &peer.name, &peer.identity, &peer.address] {
        hasher.update(part.as_deref().unwrap_or_default());
        hasher.update([0]);
    }
    hasher.update(port.unwrap_or_default().to_le_bytes());
    hasher.update(protocol.as_str());
    short(hasher)
}

fn uncovered_key(id: &str) -> u32 {
    short(Sha256::new().chain_update("uncovered").chain_update([0]).chain_update(id))
}

fn short(hasher: Sha256) -> u32 {
    let [a, b, c, d, ..]: [u8; 32] = hasher.finalize().into();
    u32::from_le_bytes([a, b, c, d])
}

#[cfg(test)]
mod tests;

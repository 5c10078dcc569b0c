//! Hashes that identify proposals, rules, edges and denials, whatever was counted for them.

use std::hash::{BuildHasher as _, Hash, Hasher as _};

use foldhash::fast::FixedState;

use super::{Denial, Evidence, ObservedEdge, Peer, Proposal, Uncovered};

const NANOSECONDS_PER_DAY: i64 = 86_400 * 1_000_000_000;

// === impl Proposal ===

impl Proposal {
    /// A hash of the content without counts and last times. It changes when the proposal has new
    /// information.
    pub fn content_hash(&self) -> u64 {
        let mut hasher = FixedState::default().build_hasher();
        (&self.subject, self.direction, self.backend, &self.selector).hash(&mut hasher);
        self.rules.hash(&mut hasher);
        for evidence in &self.evidence {
            (rule_key(evidence), &evidence.peer, evidence.provenance).hash(&mut hasher);
            (&evidence.services, &evidence.notes, &evidence.example, evidence.first)
                .hash(&mut hasher);
        }
        for entry in &self.uncovered {
            (uncovered_key(entry), &entry.peer, &entry.rule, entry.reason).hash(&mut hasher);
            (&entry.notes, entry.first).hash(&mut hasher);
        }
        for suggestion in &self.suggestions {
            let range = (suggestion.port, suggestion.end_port);
            (&suggestion.id, range, suggestion.ports).hash(&mut hasher);
        }
        for denial in &self.denials {
            (&denial.source, &denial.destination, &denial.by).hash(&mut hasher);
            (denial.direction, denial.protocol, denial.port).hash(&mut hasher);
        }
        for gap in &self.gaps {
            (&gap.node, &gap.reason, gap.since).hash(&mut hasher);
            // The end of a loss changes with its count, so only its day is news.
            let precision = if gap.lost.is_some() { NANOSECONDS_PER_DAY } else { 1 };
            gap.until.map(|until| until.0 / precision).hash(&mut hasher);
        }
        // A node that reports again ends a stored gap.
        for (node, _) in self.reporting.iter() {
            node.hash(&mut hasher);
        }
        (&self.truncated, self.learned_since).hash(&mut hasher);
        hasher.finish()
    }
}

// === impl ObservedEdge ===

impl ObservedEdge {
    /// A stable hash of the edge's endpoints, protocol and port.
    pub fn key(&self) -> u64 {
        let endpoints = [&self.source.peer, &self.destination.peer].map(peer_key);
        hash(&(endpoints, self.protocol, self.port))
    }
}

// === impl Denial ===

impl Denial {
    /// The [`ObservedEdge::key`] of its connections; `None` without a port.
    pub fn edge_key(&self) -> Option<u64> {
        let endpoints = [&self.source.peer, &self.destination.peer].map(peer_key);
        Some(hash(&(endpoints, self.protocol?, self.port?)))
    }

    /// A stable hash of the denied edge, the side and the policy.
    pub fn key(&self) -> u64 {
        let endpoints = [&self.source.peer, &self.destination.peer].map(peer_key);
        hash(&(
            endpoints,
            self.protocol,
            self.port,
            self.direction,
            &self.by,
            self.kind,
            &self.other_protocol,
        ))
    }
}

/// One rule may allow several peers, which are counted separately.
pub(super) fn rule_key(evidence: &Evidence) -> u64 {
    let peer = peer_key(&evidence.peer);
    hash(&(&evidence.rule, peer, evidence.protocol, evidence.port))
}

pub(super) fn uncovered_key(entry: &Uncovered) -> u64 {
    hash(&entry.id)
}

/// Hashes only what identifies the peer, so that details learned later do not change the key.
pub(crate) fn peer_key(peer: &Peer) -> u64 {
    let address = peer.address.filter(|_| peer.name.is_none());
    hash(&(&peer.kind, &peer.namespace, &peer.name, &peer.identity, address))
}

fn hash(value: &impl Hash) -> u64 {
    FixedState::default().hash_one(value)
}

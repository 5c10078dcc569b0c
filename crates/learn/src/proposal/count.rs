//! The difference between two results of one learner.
//!
//! A learner's counts include everything since its start. To add them to stored objects repeatedly,
//! a caller keeps the [`ConnectionCounts`] of its last write and adds only the difference.

use std::collections::BTreeMap;
use std::sync::Arc;

use netenf_policy::Protocol;

use super::key::{rule_key, uncovered_key};
use super::{Evidence, Proposal, Provenance, RulePeer, Uncovered};
use crate::time::Timestamp;

/// Number of connections by rule and by uncovered entry of one proposal. Copies share
/// the entries, which are sorted by their keys.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ConnectionCounts(Arc<[(u64, u64)]>);

// === impl ConnectionCounts ===

impl ConnectionCounts {
    /// How many connections of the rule are new.
    pub fn new_connections_of_rule(&self, evidence: &Evidence) -> u64 {
        self.added(rule_key(evidence), evidence.count)
    }

    /// How many connections of the uncovered entry are new.
    pub fn new_connections_of_uncovered(&self, entry: &Uncovered) -> u64 {
        self.added(uncovered_key(entry), entry.count)
    }

    /// Takes the counts of `later` for the entries that are here already. Returns the new total.
    pub fn update_known(&mut self, later: &Self) -> u64 {
        for (key, count) in Arc::make_mut(&mut self.0) {
            *count = later.count(*key).unwrap_or(*count);
        }
        self.0.iter().map(|(_, count)| *count).fold(0, u64::saturating_add)
    }

    /// Adds the counts of `added` to the entries that are here already.
    pub fn add_to_known(&mut self, added: &Self) {
        for (key, count) in Arc::make_mut(&mut self.0) {
            *count = count.saturating_add(added.count(*key).unwrap_or_default());
        }
    }

    /// Removes the entries that `later` lacks, so that they count from 0 if they return.
    pub fn retain_known(&mut self, later: &Self) {
        self.0 = self.0.iter().copied().filter(|(key, _)| later.count(*key).is_some()).collect();
    }

    fn count(&self, key: u64) -> Option<u64> {
        Some(self.0[self.0.binary_search_by_key(&key, |entry| entry.0).ok()?].1)
    }

    /// How many of `count` connections are new.
    fn added(&self, key: u64, count: u64) -> u64 {
        count.saturating_sub(self.count(key).unwrap_or_default())
    }
}

// === impl Proposal ===

impl Proposal {
    /// The current counts of this proposal.
    pub fn counts(&self) -> ConnectionCounts {
        let rules = self.evidence.iter().map(|evidence| (rule_key(evidence), evidence.count));
        let uncovered = self.uncovered.iter().map(|entry| (uncovered_key(entry), entry.count));
        ConnectionCounts(rules.chain(uncovered).collect::<BTreeMap<_, _>>().into_iter().collect())
    }

    /// The number of all connections. If it is unchanged, nothing was counted since.
    pub fn connection_count(&self) -> u64 {
        let rules = self.evidence.iter().map(|evidence| evidence.count);
        let uncovered = self.uncovered.iter().map(|entry| entry.count);
        rules.chain(uncovered).fold(0, u64::saturating_add)
    }

    /// A number that changes when a connection is counted, or an open one is seen again.
    pub fn activity(&self) -> u64 {
        let times = self
            .evidence
            .iter()
            .map(|evidence| evidence.last)
            .chain(self.uncovered.iter().map(|entry| entry.last));
        times
            .flatten()
            .map(|time| time.0.cast_unsigned())
            .fold(self.connection_count(), u64::wrapping_add)
    }

    /// Counts one connection for each rule and entry that has none, and was still open after `time`.
    pub fn count_open_after(&mut self, time: Option<Timestamp>) {
        let rules = self.evidence.iter_mut().map(|evidence| (&mut evidence.count, evidence.last));
        for (count, last) in
            rules.chain(self.uncovered.iter_mut().map(|entry| (&mut entry.count, entry.last)))
        {
            *count = (*count).max((time.is_some() && last > time).into());
        }
    }

    /// The same proposal with only the connections that were counted since `before`. Rules and
    /// entries without new connections stay, with a count of 0.
    #[must_use]
    pub fn since(&self, before: &ConnectionCounts) -> Self {
        let mut proposal = self.clone();
        for evidence in &mut proposal.evidence {
            evidence.count = before.new_connections_of_rule(evidence);
        }
        for entry in &mut proposal.uncovered {
            entry.count = before.new_connections_of_uncovered(entry);
        }
        proposal
    }

    /// Removes rules and uncovered entries without connections. Rules that the cluster needs stay
    /// if anything else does. Returns `None` if nothing is left.
    pub fn without_unseen(mut self) -> Option<Self> {
        let is_needed = |evidence: &Evidence| evidence.provenance == Provenance::Infrastructure;
        self.uncovered.retain(|entry| entry.count > 0);
        if self.uncovered.is_empty() && self.evidence.iter().all(|evidence| evidence.count == 0) {
            return None;
        }
        self.evidence.retain(|evidence| evidence.count > 0 || is_needed(evidence));
        self.remove_rules_without_evidence();
        Some(self)
    }

    /// Removes the rules and uncovered entries of `before` that have no new connection, and no open
    /// one after `time`. Rules that the cluster needs stay.
    pub fn remove_unseen_since(&mut self, before: &ConnectionCounts, time: Option<Timestamp>) {
        let is_seen = |key, count, last| {
            before.count(key).is_none_or(|old| count > old) || (time.is_some() && last > time)
        };
        self.uncovered.retain(|entry| is_seen(uncovered_key(entry), entry.count, entry.last));
        self.evidence.retain(|evidence| {
            evidence.provenance == Provenance::Infrastructure
                || is_seen(rule_key(evidence), evidence.count, evidence.last)
        });
        self.remove_rules_without_evidence();
    }

    /// Removes the rules that were last used by `end`, and returns them. Rules that the cluster needs
    /// only lose their connections.
    pub fn remove_rules_until(&mut self, end: Timestamp) -> Vec<Evidence> {
        let is_removed = |evidence: &mut Evidence| {
            let is_old = evidence.last.is_some_and(|last| last <= end);
            if is_old {
                evidence.count = 0;
            }
            is_old && evidence.provenance != Provenance::Infrastructure
        };
        let removed: Vec<_> = self.evidence.extract_if(.., is_removed).collect();
        if !removed.is_empty() {
            self.remove_rules_without_evidence();
        }
        removed
    }

    /// Moves the start of learning and of each rule to `start`, if they are earlier.
    pub fn start_at(&mut self, start: Option<Timestamp>) {
        self.learned_since = self.learned_since.max(start);
        for evidence in &mut self.evidence {
            evidence.first = evidence.first.max(start.min(evidence.last));
        }
        self.last_new_rule = self.newest_rule();
    }

    fn remove_rules_without_evidence(&mut self) {
        self.last_new_rule = self.newest_rule();
        let has_evidence = |peer: &RulePeer, protocol: Protocol, port: u16| {
            self.evidence.iter().any(|evidence| {
                (&evidence.rule, evidence.protocol, evidence.port) == (peer, protocol, port)
            })
        };
        self.rules.retain(|peer, ports| {
            ports.retain(|(protocol, port)| has_evidence(peer, *protocol, *port));
            !ports.is_empty()
        });
    }

    /// When the newest observed rule was first seen.
    pub(crate) fn newest_rule(&self) -> Option<Timestamp> {
        let observed = self
            .evidence
            .iter()
            .filter(|evidence| evidence.provenance != Provenance::Infrastructure);
        observed.filter_map(|evidence| evidence.first).max()
    }
}

#[cfg(test)]
mod tests;

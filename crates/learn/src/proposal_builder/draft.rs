//! The content of one proposal while it is built.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

use netenf_policy::Protocol;

use crate::config::Config;
use crate::identity::{Workload, WorkloadSelector};
use crate::observation::Direction;
use crate::peer_type::PeerType;
use crate::proposal::{
    Evidence, LimitKind, Peer, Proposal, Provenance, Reason, RulePeer, Uncovered,
};
use crate::proposal_builder::entry_id::{proposal_prefix, uncovered_id};
use crate::proposal_builder::small_map::SmallMap;
use crate::proposal_builder::{Sorted, sorted_list, to_timestamp};

mod limit;
mod suggestion;

use suggestion::suggest_ranges;

/// How many addresses of a DNS name are listed.
const MAX_ADDRESSES: usize = 64;

/// Protocol and port of a rule.
pub(super) type RulePort = (Protocol, u16);

/// The traffic that one rule port allows, by peer.
type TrafficByPeer = SmallMap<Peer, TrafficDetails>;

/// The ports of one rule.
type RulePorts = SmallMap<RulePort, TrafficByPeer>;

/// The content of one proposal while it is built.
pub(super) struct Draft {
    selector: WorkloadSelector,
    rules: Sorted<RulePeer, RulePorts>,
    uncovered: Sorted<UncoveredKey, TrafficDetails>,
    /// Rules that the limits removed.
    removed_rules: BTreeSet<(RulePeer, RulePort)>,
    /// Describes what the limits removed.
    truncated: Vec<String>,
}

/// Identifies an uncovered entry.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct UncoveredKey {
    /// The peer. Outside peers with a DNS name have no address here, so that a name has one entry.
    pub(super) peer: Peer,
    pub(super) protocol: Arc<str>,
    pub(super) port: Option<u16>,
}

/// What the traffic of a rule or an uncovered entry adds up to.
#[derive(Debug, Clone, Default)]
pub(super) struct TrafficDetails {
    /// Why there is no rule; the first of several reasons.
    pub(super) reason: Option<Reason>,
    pub(super) count: u64,
    pub(super) first: Option<i64>,
    pub(super) last: Option<i64>,
    pub(super) provenance: Option<Provenance>,
    pub(super) services: BTreeSet<Arc<str>>,
    pub(super) notes: BTreeSet<Arc<str>>,
    pub(super) example: Option<(Arc<str>, Arc<str>)>,
    pub(super) addresses: BTreeSet<IpAddr>,
    pub(super) names: BTreeSet<Arc<str>>,
    /// The rule that would allow the peer of an uncovered entry.
    pub(super) rule: Option<RulePeer>,
    /// Whether the port is an ephemeral one that the server does not declare.
    pub(super) is_ephemeral: bool,
}

// === impl Draft ===

impl Draft {
    pub(super) fn new(selector: WorkloadSelector) -> Self {
        Self {
            selector,
            rules: Sorted::new(),
            uncovered: Sorted::new(),
            removed_rules: BTreeSet::new(),
            truncated: Vec::new(),
        }
    }

    pub(super) fn add_rule(
        &mut self,
        rule: RulePeer,
        peer: Peer,
        port: RulePort,
        details: TrafficDetails,
    ) {
        self.rules.entry(rule).or_default().entry(port).entry(peer).add(details);
    }

    /// Adds a rule that the cluster needs, unless observed traffic already led to it.
    pub(super) fn add_infrastructure(
        &mut self,
        rule: RulePeer,
        peer: Peer,
        port: RulePort,
        note: Option<&str>,
    ) {
        let peers = self.rules.entry(rule).or_default().entry(port);
        if peers.is_empty() {
            *peers.entry(peer) = TrafficDetails {
                provenance: Some(Provenance::Infrastructure),
                notes: note.into_iter().map(Arc::from).collect(),
                ..TrafficDetails::default()
            };
        }
    }

    pub(super) fn add_uncovered(&mut self, key: UncoveredKey, details: TrafficDetails) {
        self.uncovered.entry(key).or_default().add(details);
    }

    /// Whether `rule` is left after applying the limits. It is only computed if necessary.
    pub(super) fn has_rule(&self, rule: impl FnOnce() -> Option<RulePeer>, port: RulePort) -> bool {
        self.removed_rules.is_empty()
            || rule().is_some_and(|rule| !self.removed_rules.contains(&(rule, port)))
    }

    fn is_removed(&self, rule: &RulePeer, port: RulePort) -> bool {
        !self.removed_rules.is_empty() && self.removed_rules.contains(&(rule.clone(), port))
    }

    /// Builds the proposal, without denials and gaps.
    pub(super) fn build_proposal(
        &self,
        subject: &Workload,
        direction: Direction,
        config: &Config,
    ) -> Proposal {
        let id_prefix = proposal_prefix(subject, direction);
        let mut rules: BTreeMap<RulePeer, Vec<RulePort>> = BTreeMap::new();
        let mut evidence = Vec::new();
        let mut suggestions = Vec::new();
        for (rule, ports) in &self.rules {
            let kept = ports.iter().filter(|(port, _)| !self.is_removed(rule, **port));
            let kept: Vec<(&RulePort, &TrafficByPeer)> = kept.collect();
            if kept.is_empty() {
                continue;
            }
            rules.insert(rule.clone(), kept.iter().map(|(port, _)| **port).collect());
            let min_ports = config.limits.suggest_range;
            suggestions.extend(suggest_ranges(&id_prefix, rule, &kept, min_ports));
            for (port, peers) in kept {
                let build = |(peer, details)| build_evidence(rule, peer, *port, details);
                evidence.extend(peers.iter().map(build));
            }
        }
        let mut truncated = self.truncated.clone();
        let limit = config.limits.uncovered;
        let uncovered = self.build_uncovered_list(&id_prefix, limit, &mut truncated);
        let mut proposal = Proposal {
            subject: subject.clone(),
            direction,
            backend: config.backend,
            selector: self.selector.clone(),
            rules,
            evidence,
            uncovered,
            suggestions,
            denials: Vec::new(),
            gaps: Vec::new(),
            reporting: Arc::default(),
            truncated: (!truncated.is_empty()).then(|| truncated.join("; ")),
            learned_since: None,
            last_new_rule: None,
        };
        proposal.last_new_rule = proposal.newest_rule();
        proposal
    }

    /// The uncovered entries, sorted. Over the limit the entries with the fewest connections are
    /// removed.
    fn build_uncovered_list(
        &self,
        id_prefix: &str,
        limit: usize,
        truncated: &mut Vec<String>,
    ) -> Vec<Uncovered> {
        let entries = self.uncovered.iter();
        let mut entries: Vec<Uncovered> =
            entries.map(|(key, details)| build_uncovered(id_prefix, key, details)).collect();
        if entries.len() > limit {
            truncated.push(LimitKind::Uncovered.message(entries.len() - limit, limit));
            entries.sort_by_key(|entry| {
                let is_truncation = entry.reason == Reason::Truncated;
                (!is_truncation, Reverse(entry.count), entry.id.clone())
            });
            entries.truncate(limit);
        }
        entries.sort_by(|a, b| {
            (a.reason, &a.peer, a.port, &a.id).cmp(&(b.reason, &b.peer, b.port, &b.id))
        });
        entries
    }
}

fn build_evidence(
    rule: &RulePeer,
    peer: &Peer,
    (protocol, port): RulePort,
    details: &TrafficDetails,
) -> Evidence {
    let mut peer = peer.clone();
    if matches!(rule, RulePeer::Extended(_)) {
        peer.addresses = details.addresses.iter().copied().take(MAX_ADDRESSES).collect();
    }
    Evidence {
        rule: rule.clone(),
        peer,
        protocol,
        port,
        provenance: details.provenance.unwrap_or(Provenance::Observed),
        count: details.count,
        first: details.first.and_then(to_timestamp),
        last: details.last.and_then(to_timestamp),
        services: sorted_list(&details.services),
        notes: sorted_list(&details.notes),
        example: details.example.clone(),
    }
}

/// Builds an uncovered entry. Its id starts with `id_prefix` before hashing.
pub(super) fn build_uncovered(
    id_prefix: &str,
    key: &UncoveredKey,
    details: &TrafficDetails,
) -> Uncovered {
    let mut peer = key.peer.clone();
    peer.address = peer.address.or_else(|| details.addresses.first().copied());
    if details.addresses.len() > 1 {
        peer.addresses = details.addresses.iter().copied().take(MAX_ADDRESSES).collect();
    }
    if PeerType::from(&peer.kind) == PeerType::External {
        let others = details.names.iter().filter(|name| !key.peer.names.contains(name));
        peer.names.extend(others.cloned());
    }
    let service = details.services.iter().find(|service| &***service != "direct");
    peer.service = peer.service.or_else(|| service.cloned());
    Uncovered {
        id: uncovered_id(id_prefix, key),
        peer,
        protocol: key.protocol.clone(),
        port: key.port,
        reason: details.reason.unwrap_or(Reason::Truncated),
        rule: details.rule.clone(),
        count: details.count,
        first: details.first.and_then(to_timestamp),
        last: details.last.and_then(to_timestamp),
        notes: sorted_list(&details.notes),
    }
}

// === impl UncoveredKey ===

impl UncoveredKey {
    /// The key of an entry that summarizes several peers.
    pub(super) fn without_peer() -> Self {
        Self { peer: Peer::default(), protocol: "".into(), port: None }
    }
}

// === impl TrafficDetails ===

impl TrafficDetails {
    pub(super) fn add(&mut self, other: Self) {
        self.count += other.count;
        self.is_ephemeral |= other.is_ephemeral;
        self.reason = [self.reason, other.reason].into_iter().flatten().min();
        self.first = [self.first, other.first].into_iter().flatten().min();
        self.last = [self.last, other.last].into_iter().flatten().max();
        self.provenance = [self.provenance, other.provenance].into_iter().flatten().min();
        self.services.extend(other.services);
        self.notes.extend(other.notes);
        self.addresses.extend(other.addresses);
        self.names.extend(other.names);
        self.rule = [self.rule.take(), other.rule].into_iter().flatten().min();
        self.example = [self.example.take(), other.example].into_iter().flatten().min();
    }
}

//! The limits of a proposal's size, over all runs of learning.
//!
//! Nothing is removed from a stored object because of a limit; only new rules and entries are left
//! out. The learner applies the same limits within one run.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::networking::v1::NetworkPolicyPeer;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_api::{
    PeerRef, Protocol, UncoveredPeer, UncoveredReason, WorkloadNetworkPolicyProposalSpec,
};
use netenf_learn::proposal::{Evidence, LimitKind, Provenance, RulePeer};
use netenf_learn::wording::pluralize;
use netenf_learn::{Direction, Limits, name};
use netenf_objects::time::{api_time, earlier, later};

use crate::backend::{Body, extended, network_policy};
use crate::render;

/// What can still be added to a proposal, and what was left out.
#[derive(Default)]
pub(super) struct Capacity {
    limits: Limits,
    /// Number of ports of each peer in the spec.
    ports: BTreeMap<String, usize>,
    /// Number of evidence entries.
    entries: usize,
    added: BTreeSet<(RulePeer, netenf_policy::Protocol, u16)>,
    peers_over_limit: OverLimit,
    ports_over_limit: BTreeMap<PeerRef, OverLimit>,
    entries_over_limit: OverLimit,
    /// Number of entries left out whose traffic needs no new rule.
    missing_evidence: usize,
}

/// Everything that is over one limit.
#[derive(Default)]
struct OverLimit {
    rules: BTreeSet<(RulePeer, Option<(netenf_policy::Protocol, u16)>)>,
    connections: u64,
    first: Option<Time>,
    last: Option<Time>,
}

// === impl Capacity ===

impl Capacity {
    pub(super) fn of(
        spec: &WorkloadNetworkPolicyProposalSpec,
        direction: Direction,
        entries: usize,
        limits: Limits,
    ) -> Self {
        Self { limits, ports: count_ports(spec, direction), entries, ..Self::default() }
    }

    /// Reserves space for a rule and its evidence, and returns whether there was any. Rules that
    /// the cluster itself needs, such as the one for DNS, always get it.
    pub(super) fn reserve_rule(&mut self, learned: &Evidence) -> bool {
        let Some(peer) = peer_key(&learned.rule) else { return false };
        let port = (learned.protocol, learned.port);
        let rule = (learned.rule.clone(), learned.protocol, learned.port);
        let is_added = self.added.contains(&rule);
        let is_needed = learned.provenance == Provenance::Infrastructure;
        let known = self.ports.get(&peer).copied();
        if !is_needed && self.entries >= self.limits.total_ports {
            self.entries_over_limit.add(learned, Some(port));
            return false;
        }
        if !is_needed && !is_added {
            match known {
                None if self.ports.len() >= self.limits.peers => {
                    self.peers_over_limit.add(learned, None);
                    return false;
                }
                Some(ports) if ports >= self.limits.ports => {
                    let peer = render::peer_key(&render::peer(&learned.peer));
                    self.ports_over_limit.entry(peer).or_default().add(learned, Some(port));
                    return false;
                }
                None | Some(_) => {}
            }
        }
        self.entries += 1;
        if self.added.insert(rule) {
            *self.ports.entry(peer).or_default() += 1;
        }
        true
    }

    /// Reserves space for an evidence entry whose traffic needs no new rule, and returns whether
    /// there was any.
    pub(super) fn reserve_entry(&mut self) -> bool {
        let has_space = self.entries < self.limits.total_ports;
        if has_space {
            self.entries += 1;
        } else {
            self.missing_evidence += 1;
        }
        has_space
    }

    /// A message for each limit that was exceeded.
    pub(super) fn messages(&self) -> Vec<String> {
        let (limits, mut messages) = (&self.limits, Vec::new());
        let mut add = |kind: LimitKind, number: usize, limit: usize| {
            if number > 0 {
                messages.push(kind.message(number, limit));
            }
        };
        add(LimitKind::Peers, self.peers_over_limit.len(), limits.peers);
        for ports in self.ports_over_limit.values() {
            add(LimitKind::PortsOfPeer, ports.len(), limits.ports);
        }
        add(LimitKind::AllPorts, self.entries_over_limit.len(), limits.total_ports);
        add(LimitKind::Evidence, self.missing_evidence, limits.total_ports);
        messages
    }

    /// An uncovered item for each limit that was exceeded.
    pub(super) fn uncovered(&self, identity: &str) -> Vec<UncoveredPeer> {
        let mut items = Vec::new();
        if self.peers_over_limit.len() > 0 {
            let peers = pluralize(self.peers_over_limit.len(), "peer");
            let note = format!(
                "no rule for {peers}, the rarest: raise the limit or exclude what is not needed"
            );
            items.push(self.peers_over_limit.item(identity, PeerRef::default(), note));
        }
        for (peer, ports) in &self.ports_over_limit {
            let note = format!("no rule for {}, the rarest", pluralize(ports.len(), "port"));
            items.push(ports.item(identity, peer.clone(), note));
        }
        if self.entries_over_limit.len() > 0 {
            let ports = pluralize(self.entries_over_limit.len(), "port");
            let note = format!("no rule for {ports} of all peers, the rarest");
            items.push(self.entries_over_limit.item(identity, PeerRef::default(), note));
        }
        items
    }
}

// === impl OverLimit ===

impl OverLimit {
    fn add(&mut self, learned: &Evidence, port: Option<(netenf_policy::Protocol, u16)>) {
        self.rules.insert((learned.rule.clone(), port));
        self.connections = self.connections.saturating_add(learned.count);
        self.first = earlier(self.first.take(), learned.first.and_then(api_time));
        self.last = later(self.last.take(), learned.last.and_then(api_time));
    }

    fn len(&self) -> usize {
        self.rules.len()
    }

    fn item(&self, identity: &str, peer: PeerRef, note: String) -> UncoveredPeer {
        UncoveredPeer {
            count: i64::try_from(self.connections).unwrap_or(i64::MAX),
            first_seen: self.first.clone(),
            last_seen: self.last.clone(),
            ..over_limit_item(identity, peer, note)
        }
    }
}

/// An uncovered item for an exceeded limit. Its id is a hash of text that contains the `Debug` text
/// of the peer.
pub(super) fn over_limit_item(identity: &str, peer: PeerRef, note: String) -> UncoveredPeer {
    UncoveredPeer {
        id: format!("u{}", name::short_hash(&format!("{identity} {peer:?} over a limit"))),
        peer,
        port: None,
        selector: None,
        extended_peer: None,
        protocol: Protocol::Other,
        reason: UncoveredReason::Truncated,
        count: 0,
        first_seen: None,
        last_seen: None,
        notes: vec![note],
        accepted: false,
    }
}

/// Counts the ports of each peer in the spec.
fn count_ports(
    spec: &WorkloadNetworkPolicyProposalSpec,
    direction: Direction,
) -> BTreeMap<String, usize> {
    let mut ports = BTreeMap::new();
    let Some(body) = Body::of_proposal(spec) else { return ports };
    let mut add = |peer: String, number: usize| *ports.entry(peer).or_default() += number;
    for rule in body.network_rules(render::direction(direction)) {
        for peer in &rule.peers {
            add(peer_text(peer), rule.ports.len());
        }
    }
    for (target, ports) in extended::targets(body.extended_rules()) {
        add(format!("{target:?}"), ports.len());
    }
    for (identity, number) in body.identities() {
        add(identity.clone(), number);
    }
    ports
}

/// The key of a rule's peer in [`Capacity::ports`].
fn peer_key(rule: &RulePeer) -> Option<String> {
    match rule {
        RulePeer::Account(account) => Some(account.to_string()),
        RulePeer::Extended(target) => Some(format!("{target:?}")),
        RulePeer::Pods { .. } | RulePeer::Block(_) => {
            network_policy::render_peer(rule).as_ref().map(peer_text)
        }
    }
}

fn peer_text(peer: &NetworkPolicyPeer) -> String {
    serde_json::to_string(peer).unwrap_or_default()
}

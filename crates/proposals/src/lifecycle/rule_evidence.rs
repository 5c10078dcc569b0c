//! The rules of a spec, each with the evidence for it.
//!
//! Evidence names a workload, and a rule selects labels. If the evidence contains the selector, it
//! belongs to the rule with this selector, or else to one that selects the same pods and more.
//! Otherwise it is possible evidence for every rule that fits: nothing is guessed from names,
//! because a label may have the name of another workload.

use ipnet::IpNet;
use k8s_openapi::api::networking::v1::NetworkPolicyPort;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_api::{Direction, PeerRef, RuleEvidence};
use netenf_learn::PeerType;
use netenf_objects::translation;

use super::peer::{address_blocks, is_same_peer};
use super::resource::Resource;
use crate::backend::network_policy::{named_namespace, normalize_peer, pod_peer};
use crate::backend::{AllowedPeer, PeerAndPorts, extended, rule};
use crate::policy_body::selects_all;

/// One peer and port that a spec allows, with the evidence.
#[derive(Debug, Clone, PartialEq)]
pub struct RuleWithEvidence<'a> {
    /// The direction of the rule.
    pub direction: Direction,
    /// The allowed peer.
    pub peer: AllowedPeer,
    /// The allowed port; `None` for every port of every protocol.
    pub port: Option<NetworkPolicyPort>,
    /// The evidence for it.
    pub evidence: MatchedEvidence<'a>,
}

/// The evidence for a rule.
#[derive(Debug, Clone, PartialEq)]
pub enum MatchedEvidence<'a> {
    /// There is none.
    None,
    /// These entries are for this rule.
    Certain(Vec<&'a RuleEvidence>),
    /// Each of these entries is for this rule or for another one.
    Possible(Vec<&'a RuleEvidence>),
}

/// All peers and ports that the spec of `object` allows, each once, in the order of the spec.
pub fn rules_with_evidence(object: &Resource) -> Vec<RuleWithEvidence<'_>> {
    let mut found = Vec::new();
    let Some(body) = object.body() else { return found };
    let namespace = object.metadata().namespace.as_deref().unwrap_or_default();
    for direction in [Direction::Ingress, Direction::Egress] {
        let evidence = evidence_by_peer(object, direction);
        let peers = group_by_peer(&body.allowed_peers(namespace, direction));
        let matches: Vec<Vec<usize>> = evidence.iter().map(|one| one.matching(&peers)).collect();
        let matches = disambiguate(&evidence, &peers, matches);
        for (position, (peer, ports)) in peers.iter().enumerate() {
            found.extend(ports.iter().map(|port| RuleWithEvidence {
                direction,
                peer: peer.clone(),
                port: port.clone(),
                evidence: evidence_for(&evidence, &matches, position, port.as_ref()),
            }));
        }
    }
    found
}

/// The number of rules that lists show: those with evidence, and those that a person has written.
pub fn count_rules(object: &Resource) -> usize {
    let rules = rules_with_evidence(object);
    let written = rules.iter().filter(|rule| rule.evidence == MatchedEvidence::None);
    object.evidence().iter().filter(|rule| !rule.refused).count() + written.count()
}

impl RuleWithEvidence<'_> {
    /// Whether one of `rules` has the same direction, peer and port.
    pub fn is_in(&self, rules: &[RuleWithEvidence<'_>]) -> bool {
        let own = (self.direction, &self.peer, &self.port);
        rules.iter().any(|other| (other.direction, &other.peer, &other.port) == own)
    }
}

/// Merges the ports of equal peers, without duplicates.
fn group_by_peer(rules: &[PeerAndPorts]) -> Vec<PeerAndPorts> {
    let mut peers: Vec<PeerAndPorts> = Vec::new();
    for (peer, ports) in rules {
        let at = peers.iter().position(|(known, _)| known == peer).unwrap_or_else(|| {
            peers.push((peer.clone(), Vec::new()));
            peers.len() - 1
        });
        for port in ports {
            if !peers[at].1.contains(port) {
                peers[at].1.push(port.clone());
            }
        }
    }
    peers
}

/// All entries of one peer with one selector that are not refused.
struct PeerEvidence<'a> {
    peer: &'a PeerRef,
    entries: Vec<&'a RuleEvidence>,
}

/// Groups the evidence by peer and selector. An object with a direction has evidence for that
/// direction only.
fn evidence_by_peer(object: &Resource, direction: Direction) -> Vec<PeerEvidence<'_>> {
    let mut peers: Vec<PeerEvidence<'_>> = Vec::new();
    if object.direction().is_some_and(|own| own != direction) {
        return peers;
    }
    for entry in object.evidence().iter().filter(|entry| !entry.refused) {
        let is_known = |known: &&mut PeerEvidence<'_>| {
            is_same_peer(known.peer, &entry.peer) && known.entries[0].selector == entry.selector
        };
        match peers.iter_mut().find(is_known) {
            Some(known) => known.entries.push(entry),
            None => peers.push(PeerEvidence { peer: &entry.peer, entries: vec![entry] }),
        }
    }
    peers
}

// === impl PeerEvidence ===

impl PeerEvidence<'_> {
    /// Positions of the peers in the spec that the evidence may be for.
    fn matching(&self, peers: &[PeerAndPorts]) -> Vec<usize> {
        let selector = self.entries.iter().find_map(|entry| entry.selector.as_ref());
        if let Some(target) = extended::of_rule(self.peer, selector) {
            let exact = self.fitting(
                peers,
                |peer| matches!(peer, AllowedPeer::Extended(own) if *own == target),
            );
            let is_wider = |peer: &AllowedPeer| {
                matches!(peer, AllowedPeer::Extended(own) if own.contains(&target))
                    || *peer == AllowedPeer::Any
            };
            return if exact.is_empty() {
                self.fitting(peers, is_wider).into_iter().take(1).collect()
            } else {
                exact
            };
        }
        let Some((namespace, selector)) = self.peer.namespace.as_deref().zip(selector) else {
            return self.fitting(peers, |peer| peer.may_include(self.peer));
        };
        let written =
            AllowedPeer::Peer(normalize_peer(&pod_peer(namespace, selector.clone()), namespace));
        let exact = self.fitting(peers, |peer| *peer == written);
        if !exact.is_empty() {
            return exact;
        }
        // A person widened the rule. If several peers include the pods, the first one is taken.
        let wider =
            self.fitting(peers, |peer| peer.may_include(self.peer) && peer.selects(selector));
        wider.into_iter().take(1).collect()
    }

    /// Positions of the wanted peers that have all ports of the evidence, or else some of them.
    fn fitting(&self, peers: &[PeerAndPorts], wanted: impl Fn(&AllowedPeer) -> bool) -> Vec<usize> {
        let fits = |(peer, ports): &PeerAndPorts, entry: &RuleEvidence| {
            wanted(peer) && ports.iter().any(|port| allows_port(port.as_ref(), entry))
        };
        let positions = |wanted: &dyn Fn(&PeerAndPorts) -> bool| -> Vec<usize> {
            (0..peers.len()).filter(|position| wanted(&peers[*position])).collect()
        };
        let all = positions(&|one| self.entries.iter().all(|entry| fits(one, entry)));
        if !all.is_empty() {
            return all;
        }
        positions(&|one| self.entries.iter().any(|entry| fits(one, entry)))
    }

    /// Whether the evidence has exactly these ports.
    fn has_ports(&self, ports: &[Option<NetworkPolicyPort>]) -> bool {
        let is_equal = |port: &Option<NetworkPolicyPort>, entry: &&RuleEvidence| {
            port.as_ref().is_some_and(|port| rule::is_equal(port, &port_of(entry)))
        };
        ports.len() == self.entries.len()
            && ports.iter().all(|port| self.entries.iter().any(|entry| is_equal(port, entry)))
    }
}

/// Chooses one of several matching peers: the one with exactly the same ports, unless other
/// evidence matches it too.
fn disambiguate(
    evidence: &[PeerEvidence<'_>],
    peers: &[PeerAndPorts],
    matches: Vec<Vec<usize>>,
) -> Vec<Vec<usize>> {
    let narrowed: Vec<Vec<usize>> = evidence
        .iter()
        .zip(&matches)
        .map(|(one, positions)| match positions.as_slice() {
            [] | [_] => positions.clone(),
            several => {
                let exact = several.iter().filter(|at| one.has_ports(&peers[**at].1));
                exact.copied().collect()
            }
        })
        .collect();
    let matching = |position: usize| narrowed.iter().filter(|one| **one == [position]).count();
    let decide = |(before, after): (Vec<usize>, &Vec<usize>)| match after.as_slice() {
        [only] if matching(*only) == 1 => vec![*only],
        _ => before,
    };
    matches.into_iter().zip(&narrowed).map(decide).collect()
}

/// The evidence for one peer and port.
fn evidence_for<'a>(
    evidence: &[PeerEvidence<'a>],
    matches: &[Vec<usize>],
    position: usize,
    port: Option<&NetworkPolicyPort>,
) -> MatchedEvidence<'a> {
    let (mut certain, mut possible) = (Vec::new(), Vec::new());
    for (peer, positions) in evidence.iter().zip(matches) {
        let own = peer.entries.iter().copied().filter(|entry| allows_port(port, entry));
        match positions.as_slice() {
            [only] if *only == position => certain.extend(own),
            several if several.contains(&position) => possible.extend(own),
            _ => {}
        }
    }
    match (certain.is_empty(), possible.is_empty()) {
        (false, _) => MatchedEvidence::Certain(certain),
        (true, false) => MatchedEvidence::Possible(possible),
        (true, true) => MatchedEvidence::None,
    }
}

fn allows_port(port: Option<&NetworkPolicyPort>, entry: &RuleEvidence) -> bool {
    port.is_none_or(|port| rule::contains(port, &port_of(entry)))
}

/// The port or the range of an entry, as a rule has it.
pub(crate) fn port_of(entry: &RuleEvidence) -> NetworkPolicyPort {
    rule::port(entry.protocol, entry.port, entry.end_port)
}

// === impl AllowedPeer ===

impl AllowedPeer {
    /// Whether it includes all pods that the selector selects, in whatever namespace.
    fn selects(&self, pods: &LabelSelector) -> bool {
        match self {
            Self::Any => true,
            Self::Principal(_) | Self::Extended(_) => false,
            Self::Peer(peer) => {
                peer.ip_block.is_none()
                    && peer.pod_selector.as_ref().is_none_or(|own| {
                        selects_all(&translation::selector(own).0, &translation::selector(pods).0)
                    })
            }
        }
    }

    /// Whether it may include the peer.
    fn may_include(&self, other: &PeerRef) -> bool {
        match self {
            Self::Any => true,
            Self::Extended(own) => {
                other.address.is_none()
                    && extended::for_peer(other, None).iter().any(|target| own.contains(target))
            }
            Self::Principal(pattern) => other
                .identity
                .as_ref()
                .is_some_and(|own| netenf_policy::Principal(pattern.as_str().into()).matches(own)),
            Self::Peer(peer) => match &peer.ip_block {
                Some(block) => is_in_block(&block.cidr, block.except.as_deref(), other),
                None => is_in_namespaces(peer.namespace_selector.as_ref(), other),
            },
        }
    }
}

fn is_in_block(cidr: &str, except: Option<&[String]>, peer: &PeerRef) -> bool {
    let addresses = address_blocks(peer);
    if addresses.is_empty() {
        // Sources do not always report the address of the API server.
        return PeerType::from(&peer.kind) == PeerType::ApiServer;
    }
    let excluded: Vec<IpNet> =
        except.unwrap_or_default().iter().filter_map(|range| range.parse().ok()).collect();
    let is_allowed = |block: &IpNet| {
        cidr.parse::<IpNet>().is_ok_and(|cidr| cidr.contains(block))
            && !excluded.iter().any(|range| range.contains(block))
    };
    peer.namespace.is_none() && addresses.iter().any(is_allowed)
}

fn is_in_namespaces(selector: Option<&LabelSelector>, peer: &PeerRef) -> bool {
    let Some(namespace) = &peer.namespace else {
        return peer.address.is_none() && peer.identity.is_none();
    };
    selector.and_then(named_namespace).is_none_or(|named| named == namespace)
}

#[cfg(test)]
mod tests;

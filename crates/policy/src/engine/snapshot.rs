//! Finds the verdict on a packet, without locks and allocations.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use crate::cluster::ObjectKey;
use crate::direction::Direction;
use crate::dns::DnsClient;
use crate::explanation::RuleId;
use crate::packet::Packet;
use crate::port::NamedPort;
use crate::tier::Layer;

use super::copy_on_write::{AddressMap, ChunkedVec};
use super::identity::RulesByRole;
use super::rule_set::{RuleSet, RuleSetView};
use super::rule_table::{RuleTable, direction_index};
use super::search::{Decision, Names, PeerRules, ResolvedName, Search};

/// The compiled policies at one moment. It is cheap to copy, and can be used from any thread.
#[derive(Debug, Clone, Default)]
pub struct Snapshot {
    pub(super) addresses: AddressMap<AddressOwners>,
    pub(super) identities: ChunkedVec<[Arc<RulesByRole>; 2]>,
    pub(super) tables: [Arc<RuleTable>; 2],
    /// The egress rules for each class of names.
    pub(super) name_classes: ChunkedVec<Arc<RuleSet>>,
    /// The pods that wait for an address, by node.
    pub(super) starting: Arc<BTreeMap<Arc<str>, Vec<PodAtAddress>>>,
}

/// A pod that has a node and no address yet.
#[derive(Debug, Clone, Copy)]
pub struct StartingPod<'a> {
    snapshot: &'a Snapshot,
    pod: &'a PodAtAddress,
}

/// The pod, the nodes and the domain names at an address. The fields are small, so that a lookup
/// reads little memory.
#[derive(Debug, Clone, Default)]
pub(super) struct AddressOwners {
    pub(super) pod: Option<PodAtAddress>,
    pub(super) nodes: Option<Arc<NodesAtAddress>>,
    /// Sorted by client.
    pub(super) names: Option<Arc<Vec<ResolvedName>>>,
}

/// The pod that owns an address.
#[derive(Debug, Clone)]
pub(super) struct PodAtAddress {
    pub(super) identity: u32,
    pub(super) details: Arc<PodDetails>,
}

/// What few verdicts need of a pod.
#[derive(Debug)]
pub(super) struct PodDetails {
    pub(super) key: ObjectKey,
    pub(super) ports: Arc<[NamedPort]>,
    pub(super) node: Option<Arc<str>>,
}

/// The nodes at an address, and the rules whose peers select them, for egress and ingress.
#[derive(Debug)]
pub(super) struct NodesAtAddress {
    pub(super) names: Vec<Arc<str>>,
    pub(super) peer: [RuleSet; 2],
}

/// The peer of a pod whose policies are evaluated.
struct PacketPeer<'a> {
    address: IpAddr,
    owners: Option<&'a AddressOwners>,
    /// The names that count for every pod, and those that count for this pod only.
    resolved_names: [&'a [ResolvedName]; 2],
}

/// The pod that owns an address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PodLocation<'a> {
    /// Its namespace and name.
    pub key: &'a ObjectKey,
    /// The node that it runs on.
    pub node: Option<&'a Arc<str>>,
}

/// The verdict on a packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Verdict {
    /// The decision of the source's egress rules.
    pub egress: Decision,
    /// The decision of the destination's ingress rules.
    pub ingress: Decision,
}

impl Verdict {
    /// Whether both directions allow the packet.
    pub fn is_allowed(self) -> bool {
        self.egress.is_allowed() && self.ingress.is_allowed()
    }
}

impl Snapshot {
    /// Finds the verdict of the network layer on a packet. Only resolved domain names depend on
    /// `now`.
    pub fn verdict(&self, packet: &Packet, now: Duration) -> Verdict {
        self.verdict_from(self.addresses.value(&packet.source), packet, now)
    }

    /// The pods of a node that have no address yet.
    pub fn starting_pods(&self, node: &str) -> impl Iterator<Item = StartingPod<'_>> {
        self.starting.get(node).into_iter().flatten().map(|pod| StartingPod { snapshot: self, pod })
    }

    #[inline]
    fn verdict_from(
        &self,
        source: Option<&AddressOwners>,
        packet: &Packet,
        now: Duration,
    ) -> Verdict {
        let destination = self.addresses.value(&packet.destination);
        let source_pod = source.and_then(|owners| owners.pod.as_ref());
        let destination_pod = destination.and_then(|owners| owners.pod.as_ref());
        if let (Some(from), Some(to)) = (source_pod, destination_pod)
            && from.is_same(to)
        {
            return Verdict { egress: Decision::SamePod, ingress: Decision::SamePod };
        }
        let egress = source_pod.map_or(Decision::NotAPod, |subject| {
            let names = destination.and_then(|owners| owners.names.as_ref());
            let resolved_names = names.map_or([&[][..]; 2], |names| names_for_pod(names, subject));
            let peer =
                PacketPeer { address: packet.destination, owners: destination, resolved_names };
            self.decide(Direction::Egress, subject, &peer, packet, destination_pod, now)
        });
        let ingress = destination_pod.map_or(Decision::NotAPod, |subject| {
            let nodes = source.and_then(|owners| owners.nodes.as_ref());
            let is_own_node = |nodes: &Arc<NodesAtAddress>| {
                nodes.names.iter().any(|name| Some(name) == subject.details.node.as_ref())
            };
            if nodes.is_some_and(is_own_node) {
                return Decision::OwnNode;
            }
            let peer =
                PacketPeer { address: packet.source, owners: source, resolved_names: [&[], &[]] };
            self.decide(Direction::Ingress, subject, &peer, packet, destination_pod, now)
        });
        Verdict { egress, ingress }
    }

    /// The pod that owns an address.
    pub fn pod_at(&self, address: IpAddr) -> Option<PodLocation<'_>> {
        let details = &self.addresses.value(&address)?.pod.as_ref()?.details;
        Some(PodLocation { key: &details.key, node: details.node.as_ref() })
    }

    /// Whether the source of a packet has a domain name for its destination, also an expired one.
    pub fn has_name(&self, packet: &Packet) -> bool {
        let pod = self.addresses.value(&packet.source).and_then(|owners| owners.pod.as_ref());
        let owners = self.addresses.value(&packet.destination);
        let names = owners.and_then(|owners| owners.names.as_ref());
        pod.zip(names).is_some_and(|(pod, names)| {
            names_for_pod(names, pod).iter().any(|names| !names.is_empty())
        })
    }

    /// The rule at the position in a [`Decision`].
    pub fn rule(&self, direction: Direction, position: u32) -> Option<RuleId> {
        let table = &self.tables[direction_index(direction)];
        Some(RuleId::applied(
            table.rule(direction, position)?,
            table.rules[position as usize].action,
        ))
    }

    fn decide(
        &self,
        direction: Direction,
        subject: &PodAtAddress,
        peer: &PacketPeer<'_>,
        packet: &Packet,
        destination: Option<&PodAtAddress>,
        now: Duration,
    ) -> Decision {
        let index = direction_index(direction);
        let table = &*self.tables[index];
        // Every pod with an address has rules. Should they be missing, deny rather than allow
        // everything.
        let Some(rules) = self.identities.value(subject.identity) else {
            return Decision::Isolated(u32::MAX);
        };
        let pod = peer.owners.and_then(|owners| owners.pod.as_ref());
        let pod = pod.and_then(|pod| self.identities.value(pod.identity));
        let nodes = peer.owners.and_then(|owners| owners.nodes.as_ref());
        let nothing = RuleSetView::default();
        let [by_entity, pod] = match (pod, nodes) {
            (Some(rules), _) => [table.every_peer.view(), rules[index].peer.view()],
            (None, Some(_)) => [nothing; 2],
            (None, None) => [table.world.view(), nothing],
        };
        let nodes = nodes.map_or(nothing, |nodes| nodes.peer[index].view());
        let search = Search {
            table,
            subject: [table.every_subject.view(), rules[index].subject.view(), nothing],
            peer: PeerRules {
                rule_sets: [table.any_peer.view(), by_entity, pod, nodes],
                prefixes: Some(table.prefixes.matching_rules(peer.address)),
                names: Some(Names {
                    resolved: peer.resolved_names,
                    classes: &self.name_classes,
                    now,
                }),
            },
            ports: table.ports.matching_rules(packet.transport, || {
                destination.map_or(&[], |pod| &*pod.details.ports)
            }),
        };
        search.decide(Layer::Network)
    }
}

impl<'a> StartingPod<'a> {
    /// Its name and its node.
    pub fn location(self) -> PodLocation<'a> {
        PodLocation { key: &self.pod.details.key, node: self.pod.details.node.as_ref() }
    }

    /// What [`Snapshot::verdict`] would find if this pod had the source address of the packet.
    pub fn verdict(self, packet: &Packet, now: Duration) -> Verdict {
        let source = AddressOwners { pod: Some(self.pod.clone()), ..AddressOwners::default() };
        self.snapshot.verdict_from(Some(&source), packet, now)
    }
}

impl PodAtAddress {
    /// Whether both are the same pod, which can have several addresses.
    fn is_same(&self, other: &Self) -> bool {
        let (details, others) = (&self.details, &other.details);
        self.identity == other.identity
            && (Arc::ptr_eq(details, others) || details.key == others.key)
    }
}

/// The domain names of an address that count for a pod: those that count for every pod, and those
/// that count for this pod only.
fn names_for_pod<'a>(all: &'a [ResolvedName], pod: &PodAtAddress) -> [&'a [ResolvedName]; 2] {
    let (shared, by_pod) = all.split_at(all.partition_point(|name| name.client == DnsClient::Node));
    let compare = |resolved: &ResolvedName| match &resolved.client {
        DnsClient::Node => Ordering::Less,
        DnsClient::Pod(namespace, name) => {
            let (own_namespace, own_name) = &pod.details.key;
            (namespace, name).cmp(&(own_namespace, own_name))
        }
    };
    let start = by_pod.partition_point(|name| compare(name).is_lt());
    let end = by_pod.partition_point(|name| compare(name).is_le());
    [shared, &by_pod[start..end]]
}

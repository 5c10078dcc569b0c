//! Joins Goldmane's `pub` and `pvt` with the peers that node agents find or manifests declare in them.
//!
//! All of these report the same connection. It keeps the ID of the network, and is shown and allowed as
//! those peers. That there are no others stays unverified, which the preflight says.

use std::collections::BTreeSet;

use ipnet::IpNet;
use netenf_analysis::preflight::end_name;
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::{Direction, Mode, PeerRef, Protocol};
use netenf_learn::PeerType;
use netenf_proposals::lifecycle::peer::{address_blocks, violation_peer};
use netenf_proposals::lifecycle::{Resource, ResourceKey};

use super::peer::certain_calls;
use super::{Call, Calls, Entry, Listing, Opening};

/// The network under which `object` also lists the outside address `peer`.
pub(super) fn of_address<'a>(
    object: &'a Resource,
    peer: &PeerRef,
    transport: (Protocol, Option<u16>),
) -> Option<&'a PeerRef> {
    // A policy without a workload has the entries of many.
    if PeerType::from(&peer.kind) != PeerType::External || object.target_ref().is_none() {
        return None;
    }
    let items = object.uncovered().iter().map(|item| (&item.peer, (item.protocol, item.port)));
    let violations = object
        .listed_violations()
        .map(|violation| (violation_peer(violation), (violation.protocol, violation.dst_port)));
    let mut others = items.chain(violations);
    Some(others.find(|(other, own)| *own == transport && may_hide(other, peer))?.0)
}

/// Adds the declared calls to the calls with a hidden network that may stand for them.
pub(super) fn join_declared<'a>(
    calls: &mut Calls,
    traffic: &RecordedTraffic,
    find: impl Fn(&ResourceKey) -> Option<&'a Resource>,
) {
    // What a policy has dropped may be any other peer.
    let is_open = |call: &&Call| {
        !call.is_blocked_on_purpose()
            && call.entries.iter().all(|entry| entry.listing != Listing::Violation(Mode::Protect))
    };
    let hidden = calls.iter().filter(|call| hidden_end(call).is_some()).filter(is_open);
    let hidden: Vec<Call> = hidden.cloned().collect();
    if hidden.is_empty() {
        return;
    }
    let declared = certain_calls(traffic);
    for mut call in hidden {
        let Some(direction) = hidden_end(&call) else { continue };
        let Some(object) = call.entries.first().and_then(|entry| find(&entry.object)) else {
            continue;
        };
        for other in &declared {
            let [(own, network), (subject, peer)] =
                [&call, other].map(|call| call.subject_and_peer(direction));
            let is_same = (other.port, other.protocol) == (call.port, call.protocol)
                && end_name(own, direction) == end_name(subject, direction)
                && may_hide(network, peer);
            if !is_same {
                continue;
            }
            let known = calls.get_or_insert(other.clone());
            let is_joined = call.entries.iter().any(|entry| entry.item.id == other.id());
            if is_joined || known.entries.iter().any(|entry| entry.listing != Listing::Missing) {
                continue;
            }
            known.entries.clear();
            call.declared_in = call.declared_in.or(other.declared_in.clone());
            call.entries.extend(Entry::unlisted(object, other, &traffic.index));
        }
        use_known_peers(&mut call);
        let known = calls.get_or_insert(call.clone());
        *known = call;
    }
}

/// Lets the entries for a network be allowed as the peers of the call's other entries.
pub(super) fn use_known_peers(call: &mut Call) {
    let Some(direction) = hidden_end(call) else { return };
    // The rules for those peers come first, and may leave nothing to do for the network.
    call.entries.sort_by_key(|entry| is_hidden(&entry.item.peer));
    let count = call.entries.partition_point(|entry| !is_hidden(&entry.item.peer));
    let (known, hidden) = call.entries.split_at_mut(count);
    if known.is_empty() {
        return;
    }
    let blocks: BTreeSet<IpNet> =
        known.iter().flat_map(|entry| address_blocks(&entry.item.peer)).collect();
    for entry in hidden.iter_mut().filter(|entry| !matches!(entry.opening, Opening::Impossible(_)))
    {
        entry.opening = Opening::Addresses(blocks.iter().copied().collect());
    }
    call.known_peers = known.iter().map(|entry| end_name(&entry.item.peer, direction)).collect();
}

/// The direction of the policy whose peer is a hidden network.
pub(super) fn hidden_end(call: &Call) -> Option<Direction> {
    let mut directions = [Direction::Egress, Direction::Ingress].into_iter();
    directions.find(|direction| is_hidden(call.subject_and_peer(*direction).1))
}

/// Whether it is a network in which the source hides the addresses.
pub(super) fn is_hidden(peer: &PeerRef) -> bool {
    PeerType::from(&peer.kind) == PeerType::Network
}

/// Whether the source may report `peer` as `network`.
fn may_hide(network: &PeerRef, peer: &PeerRef) -> bool {
    let is_inside = |block: &IpNet| network.name.as_deref() == Some(network_of(*block));
    // The clients of a node port are anywhere.
    let is_anyone = PeerType::from(&peer.kind) == PeerType::NodePort && peer.service.is_none();
    is_hidden(network) && (is_anyone || address_blocks(peer).iter().any(is_inside))
}

/// Calico takes everything but the networks of RFC 1918 to be public, also all of IPv6.
fn network_of(block: IpNet) -> &'static str {
    match block {
        IpNet::V4(block) if block.addr().is_private() => "pvt",
        IpNet::V4(_) | IpNet::V6(_) => "pub",
    }
}

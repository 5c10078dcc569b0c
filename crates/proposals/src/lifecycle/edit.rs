//! Changes one rule: its ports or CIDR, its notes, or an earlier refusal.

use std::num::NonZeroU16;
use std::str::FromStr;

use ipnet::IpNet;
use k8s_openapi::api::networking::v1::{IPBlock, NetworkPolicyPeer};
use netenf_api::{PeerRef, Provenance, RuleEvidence};
use netenf_learn::PeerKind;
use netenf_objects::time::{earlier, later};

use super::locate;
use super::peer::{address_blocks, is_same_peer};
use super::refusal::{Refusal, RefusalReason};
use super::refuse::{RuleKey, remove_rule};
use super::resource::Resource;
use crate::backend::network_policy::{block_peer, pod_peer};
use crate::backend::{extended, rule};
use crate::lifecycle::port_of;
use crate::render::MAX_SERVICES_AND_NOTES;

/// The most characters of a note.
const MAX_NOTE_LENGTH: usize = 256;

/// A new value for a part of a rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RuleEdit {
    /// The first and the last port.
    Ports(u16, u16),
    /// The addresses of the peer.
    Network(IpNet),
}

/// Text that is not a [`RuleEdit`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a port (443), a port range (8000-8100) or a CIDR (203.0.113.0/24)")]
pub struct InvalidEdit(String);

/// Replaces the rule `key` with an edited one, which also takes the place of all rules that it
/// contains. If it does not contain the old rule, that one counts as refused.
pub fn edit_rule(resource: &Resource, key: &RuleKey, edit: RuleEdit) -> Result<Resource, Refusal> {
    change(resource, "edit a rule of", key, |object, position| {
        let old = object.evidence()[position].clone();
        let peer = match extended::of_evidence(&old) {
            // A CIDR takes the place of an extended rule.
            Some(_) => block_peer(&IpNet::default()),
            None => written_peer(object, &old)?,
        };
        let (peer, mut new) = edited(peer, &old, edit)?;
        remove_rule(object, key)?;
        absorb_contained(object, &mut new)?;
        add_rules(object, &new, Some(vec![peer]))?;
        let evidence = object.evidence_mut();
        evidence.insert(position.min(evidence.len()), new);
        Ok(())
    })
}

/// Adds the rule for the evidence entry `key` again, after it was refused.
pub fn restore(resource: &Resource, key: &RuleKey) -> Result<Resource, Refusal> {
    change(resource, "allow a rule of", key, |object, position| {
        let unknown = || RefusalReason::UnknownPeer { rule: key.to_string() };
        let entry = object.evidence()[position].clone();
        match object.capabilities().peers {
            PeerKind::Network => {
                add_rules(object, &entry, learned_peers(&entry))?;
            }
            PeerKind::Identity => {
                let (identity, port) = entry.peer.identity.zip(entry.port).ok_or_else(unknown)?;
                let no_body = RefusalReason::NoBody { backend: object.backend() };
                object.body_mut().ok_or(no_body)?.add_identity(&identity, port);
            }
        }
        object.evidence_mut()[position].refused = false;
        Ok(())
    })
}

/// Adds a note to the evidence entry `key`, unless it has that note.
pub fn add_note(resource: &Resource, key: &RuleKey, note: &str) -> Result<Resource, Refusal> {
    change(resource, "add a note to", key, |object, position| {
        let notes = &mut object.evidence_mut()[position].notes;
        notes.retain(|known| known != note);
        let (count, length) = (MAX_SERVICES_AND_NOTES, MAX_NOTE_LENGTH);
        if notes.len() >= count || !(1..=length).contains(&note.chars().count()) {
            return Err(RefusalReason::NoteLimit { count, length });
        }
        notes.push(note.to_owned());
        Ok(())
    })
}

// === impl RuleEdit ===

impl FromStr for RuleEdit {
    type Err = InvalidEdit;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if let Ok(network) = text.parse::<IpNet>() {
            return Ok(Self::Network(network.trunc()));
        }
        let (first, last) = text.split_once('-').unwrap_or((text, text));
        match [first, last].map(|port| port.trim().parse::<NonZeroU16>()) {
            [Ok(first), Ok(last)] if first <= last => Ok(Self::Ports(first.get(), last.get())),
            _ => Err(InvalidEdit(text.to_owned())),
        }
    }
}

/// Calls `apply` with a copy of the object and the position of the evidence entry `key`.
fn change(
    resource: &Resource,
    operation: &'static str,
    key: &RuleKey,
    apply: impl FnOnce(&mut Resource, usize) -> Result<(), RefusalReason>,
) -> Result<Resource, Refusal> {
    let mut object = resource.clone();
    key.position(resource.evidence())
        .ok_or_else(|| RefusalReason::UnknownRule { rule: key.to_string() })
        .and_then(|position| apply(&mut object, position))
        .map_err(|reason| Refusal::new(operation, resource.key(), reason))?;
    object.recount();
    if object.body() != resource.body() {
        object.increment_revision();
    }
    Ok(object)
}

/// The peer and the evidence of the new rule, without connections yet.
fn edited(
    mut peer: NetworkPolicyPeer,
    old: &RuleEvidence,
    edit: RuleEdit,
) -> Result<(NetworkPolicyPeer, RuleEvidence), RefusalReason> {
    let provenance = Provenance::Manual;
    let mut new =
        RuleEvidence { provenance, count: 0, first_seen: None, last_seen: None, ..old.clone() };
    match edit {
        RuleEdit::Ports(first, last) => {
            (new.port, new.end_port) = (Some(first), (last > first).then_some(last));
        }
        RuleEdit::Network(network) => {
            let selects_pods = || RefusalReason::SelectsPods { rule: RuleKey::of(old).to_string() };
            set_network(peer.ip_block.as_mut().ok_or_else(selects_pods)?, network);
            let (kind, address) = (Some("External".to_owned()), Some(network.to_string()));
            new.peer = PeerRef { kind, address, ..PeerRef::default() };
            new.selector = None;
        }
    }
    Ok((peer, new))
}

/// Keeps the exceptions inside `network`; the API server refuses others.
fn set_network(block: &mut IPBlock, network: IpNet) {
    let mut except = block.except.take().unwrap_or_default();
    except.retain(|text| {
        text.parse::<IpNet>().is_ok_and(|it| it != network && network.contains(&it))
    });
    *block = IPBlock { cidr: network.to_string(), except: (!except.is_empty()).then_some(except) };
}

/// Removes the rules that `wide` contains, and adds their connections to it.
fn absorb_contained(object: &mut Resource, wide: &mut RuleEvidence) -> Result<(), RefusalReason> {
    let is_contained = |entry: &&RuleEvidence| {
        contains_peer(&wide.peer, entry) && rule::contains(&port_of(wide), &port_of(entry))
    };
    let contained: Vec<_> = object.evidence().iter().filter(is_contained).cloned().collect();
    for entry in contained {
        let key = RuleKey::of(&entry);
        if !entry.refused {
            remove_rule(object, &key)?;
        }
        object.evidence_mut().retain(|other| !key.names(other));
        wide.count = wide.count.saturating_add(entry.count);
        wide.first_seen = earlier(wide.first_seen.take(), entry.first_seen);
        wide.last_seen = later(wide.last_seen.take(), entry.last_seen);
    }
    Ok(())
}

/// Whether `wide` is the entry's peer, or a network with all addresses of the entry's rule.
fn contains_peer(wide: &PeerRef, entry: &RuleEvidence) -> bool {
    let (networks, blocks) = (address_blocks(wide), address_blocks(&entry.peer));
    let are_addresses = wide.name.is_none()
        && extended::of_evidence(entry).is_none()
        && entry.selector.is_none()
        && !blocks.is_empty();
    is_same_peer(wide, &entry.peer)
        || (are_addresses && blocks.iter().all(|it| networks.iter().any(|net| net.contains(it))))
}

/// The peer of the entry's rule in the spec.
fn written_peer(
    object: &Resource,
    entry: &RuleEvidence,
) -> Result<NetworkPolicyPeer, RefusalReason> {
    let name = || RuleKey::of(entry).to_string();
    if object.capabilities().peers == PeerKind::Identity {
        return Err(RefusalReason::NoRanges);
    }
    let direction = object.direction().ok_or(RefusalReason::NoDirection)?;
    let found = locate::find_rules(object, direction, &entry.peer, &[port_of(entry)]);
    let rules = object.network_rules(direction);
    let peer = locate::only_rule(&found, name)?.iter().find_map(|at| rules[*at].peers.first());
    peer.cloned().ok_or_else(|| RefusalReason::UnknownPeer { rule: name() })
}

/// The peers that the entry shows. Those of a rule for all addresses are unknown, because evidence
/// does not have its exceptions.
fn learned_peers(entry: &RuleEvidence) -> Option<Vec<NetworkPolicyPeer>> {
    if let (Some(namespace), Some(selector)) = (&entry.peer.namespace, &entry.selector) {
        return Some(vec![pod_peer(namespace, selector.clone())]);
    }
    let blocks = address_blocks(&entry.peer);
    let is_known = !blocks.is_empty() && blocks.iter().all(|block| block.prefix_len() > 0);
    is_known.then(|| blocks.iter().map(block_peer).collect())
}

/// Adds the extended rule of `entry`, or else rules for `peers` with its port.
fn add_rules(
    object: &mut Resource,
    entry: &RuleEvidence,
    peers: Option<Vec<NetworkPolicyPeer>>,
) -> Result<(), RefusalReason> {
    let port = port_of(entry);
    if let Some((target, rules)) = extended::of_evidence(entry).zip(object.extended_rules_mut()) {
        extended::add(rules, &target, port);
        return Ok(());
    }
    let peers =
        peers.ok_or_else(|| RefusalReason::UnknownPeer { rule: RuleKey::of(entry).to_string() })?;
    let direction = object.direction().ok_or(RefusalReason::NoDirection)?;
    let added = object.edit_network_rules(direction, |rules| {
        for peer in peers {
            rule::add(rules, peer, port.clone());
        }
    });
    added.ok_or(RefusalReason::NoBody { backend: object.backend() })
}

#[cfg(test)]
mod tests;

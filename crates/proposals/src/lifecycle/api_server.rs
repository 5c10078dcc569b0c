//! Moves the rules for the API server to its current addresses.
//!
//! A `NetworkPolicy` can name the API server by address only, and managed control planes change
//! theirs. The evidence shows which rules are for it. Spec and status are separate writes, so each
//! call makes one change, in an order that can be interrupted: new addresses get rules and then
//! evidence, and old ones lose their rules and then their evidence.

use std::collections::BTreeSet;
use std::net::IpAddr;

use ipnet::IpNet;
use k8s_openapi::api::networking::v1::{IPBlock, NetworkPolicyPeer};
use netenf_api::{Direction, PeerRef, Protocol, Provenance, RuleEvidence};
use netenf_learn::PeerType;

use super::resource::Resource;
use crate::backend::rule::{self, Addition, Rule};
use crate::render::evidence_key;

/// The next change that moves the rules.
#[derive(Debug, Clone, PartialEq)]
pub enum ApiServerChange {
    /// The object with other rules, and what changed.
    Spec(Resource, String),
    /// The object with other evidence.
    Status(Resource),
}

/// Whether it is the evidence of a rule that was written for the API server itself, and not for
/// another port of its node or for a network.
pub fn is_rule_for_api_server(object: &Resource, rule: &RuleEvidence) -> bool {
    object.direction() == Some(Direction::Egress)
        && rule.provenance == Provenance::Infrastructure
        && !rule.refused
        && address(rule).is_some()
}

/// The next change towards the `current` addresses; `None` if there is none. An address whose rule a
/// person removed gets none again.
pub fn follow_api_server(object: &Resource, current: &[IpAddr]) -> Option<ApiServerChange> {
    let own = || object.evidence().iter().filter(|rule| is_rule_for_api_server(object, rule));
    // Without any endpoint the API server is restarting, and will come back.
    own().next().filter(|_| !current.is_empty())?;
    let rules = object.network_rules(Direction::Egress);
    let in_spec = || own().filter(|evidence| rules.iter().any(|rule| is_rule_of(rule, evidence)));
    let ports: BTreeSet<u16> = in_spec().filter_map(|evidence| evidence.port).collect();
    let template = in_spec().next()?;
    let is_known = |new: &IpAddr| object.evidence().iter().any(|rule| address(rule) == Some(*new));
    let new: Vec<IpAddr> = current.iter().copied().filter(|new| !is_known(new)).collect();
    if !new.is_empty() {
        return Some(add(object, &new, &ports, template));
    }
    let is_gone = |rule: &RuleEvidence| {
        is_rule_for_api_server(object, rule)
            && address(rule).is_some_and(|own| !current.contains(&own))
    };
    let gone: Vec<&RuleEvidence> = in_spec().filter(|rule| is_gone(rule)).collect();
    if !gone.is_empty() {
        // The last rules stay: a person may have removed those for the current addresses.
        return (gone.len() < in_spec().count()).then(|| remove(object, &gone));
    }
    let mut changed = own().any(is_gone).then(|| object.clone())?;
    changed.evidence_mut().retain(|rule| !is_gone(rule));
    Some(ApiServerChange::Status(changed))
}

fn add(
    object: &Resource,
    new: &[IpAddr],
    ports: &BTreeSet<u16>,
    template: &RuleEvidence,
) -> ApiServerChange {
    let pairs = || new.iter().flat_map(|address| ports.iter().map(move |port| (*address, *port)));
    let mut changed = object.clone();
    let additions = changed.edit_network_rules(Direction::Egress, |rules| {
        let add = |(address, port)| {
            rule::add(rules, block(address), rule::port(Protocol::Tcp, Some(port), None))
        };
        pairs().map(add).collect::<Vec<_>>()
    });
    if additions.is_some_and(|additions| additions.contains(&Addition::Added)) {
        let message =
            format!("added rules for {}, where the API server is now", list(new.iter().copied()));
        return ApiServerChange::Spec(changed, message);
    }
    let mut changed = object.clone();
    changed.evidence_mut().extend(pairs().map(|(address, port)| {
        let peer = PeerRef { address: Some(address.to_string()), ..template.peer.clone() };
        RuleEvidence { peer, port: Some(port), ..template.clone() }
    }));
    changed.evidence_mut().sort_by_cached_key(evidence_key);
    ApiServerChange::Status(changed)
}

fn remove(object: &Resource, gone: &[&RuleEvidence]) -> ApiServerChange {
    let mut changed = object.clone();
    changed.edit_network_rules(Direction::Egress, |rules| {
        for evidence in gone {
            // A rule without ports would allow all.
            rules.retain_mut(|rule| {
                if !is_rule_of(rule, evidence) {
                    return true;
                }
                let port = rule::port(evidence.protocol, evidence.port, None);
                rule.ports.retain(|own| !rule::is_equal(own, &port));
                !rule.ports.is_empty()
            });
        }
    });
    let addresses = list(gone.iter().filter_map(|rule| address(rule)));
    ApiServerChange::Spec(
        changed,
        format!("removed the rules for {addresses}, which the API server has left"),
    )
}

/// Whether the rule is for just the address of the evidence, and has its port.
fn is_rule_of(rule: &Rule, evidence: &RuleEvidence) -> bool {
    let port = rule::port(evidence.protocol, evidence.port, None);
    address(evidence).is_some_and(|address| rule.peers == [block(address)])
        && rule.ports.iter().any(|own| rule::is_equal(own, &port))
}

fn address(rule: &RuleEvidence) -> Option<IpAddr> {
    let is_api_server = PeerType::from(&rule.peer.kind) == PeerType::ApiServer;
    rule.peer.address.as_deref().filter(|_| is_api_server)?.parse().ok()
}

fn block(address: IpAddr) -> NetworkPolicyPeer {
    let block = IPBlock { cidr: IpNet::from(address).to_string(), except: None };
    NetworkPolicyPeer { ip_block: Some(block), ..NetworkPolicyPeer::default() }
}

fn list(addresses: impl Iterator<Item = IpAddr>) -> String {
    let addresses: BTreeSet<IpAddr> = addresses.collect();
    addresses.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

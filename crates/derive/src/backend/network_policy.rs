//! The spec of a NetworkPolicy (networking.k8s.io/v1).

use k8s_openapi::api::networking::v1::{IPBlock, NetworkPolicyPeer};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_proposals::render;
use serde_json::{Value, json};

use super::{chunks, fields};
use crate::policy::{Policy, Target};
use crate::port::Port;

pub(super) fn spec(policy: &Policy<'_>) -> Value {
    let (rules_field, peers_field) = fields(policy.direction);
    let mut rules = Vec::new();
    for (target, ports) in policy.rules() {
        for ports in chunks(&ports) {
            let mut rule = json!({});
            if let Some(peer) = peer(target) {
                rule[peers_field] = json!([peer]);
            }
            if !ports.is_empty() {
                rule["ports"] = ports.iter().map(port).collect();
            }
            rules.push(rule);
        }
    }
    let mut spec = json!({"podSelector": render::selector(&policy.workload.selector), "policyTypes": [policy.direction]});
    if !rules.is_empty() {
        spec[rules_field] = rules.into();
    }
    spec
}

/// The peer of a rule; `None` for a rule without peers.
pub(super) fn peer(target: &Target) -> Option<NetworkPolicyPeer> {
    let mut peer = NetworkPolicyPeer::default();
    match target {
        Target::Pods(namespace, selector) => {
            peer = render::pod_peer(namespace, render::selector(selector));
        }
        Target::AllPods => peer.namespace_selector = Some(LabelSelector::default()),
        Target::Block(block) => {
            peer.ip_block = Some(IPBlock { cidr: block.to_string(), except: None });
        }
        Target::Anywhere => return None,
        Target::Entity(_) | Target::DomainName(_) => {
            unreachable!("only policies for Cilium have {target:?}")
        }
    }
    Some(peer)
}

fn port(port: &Port) -> Value {
    let mut entry = json!({"protocol": render::protocol(port.protocol), "port": port.first});
    if let Some(end) = port.end() {
        entry["endPort"] = end.into();
    }
    entry
}

//! The rules of a `NetworkPolicy` in one type for both directions, and how a port is added to them.

use k8s_openapi::api::networking::v1::{
    NetworkPolicyEgressRule, NetworkPolicyIngressRule, NetworkPolicyPeer, NetworkPolicyPort,
    NetworkPolicySpec,
};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use netenf_api::{Direction, Protocol};

use super::order::{peer_order, port_order};

/// The most ports in one rule; Cilium refuses more.
pub const MAX_PORTS_PER_RULE: usize = 40;

/// A rule for ingress or egress.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Rule {
    /// The allowed peers; empty for everyone.
    pub(crate) peers: Vec<NetworkPolicyPeer>,
    /// The allowed ports; empty for every port.
    pub(crate) ports: Vec<NetworkPolicyPort>,
}

/// Whether a rule was added.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Addition {
    Added,
    Present,
}

/// Removes the rules from `policy` and returns them.
pub(crate) fn take_rules(policy: &mut NetworkPolicySpec, direction: Direction) -> Vec<Rule> {
    match direction {
        Direction::Ingress => policy
            .ingress
            .take()
            .unwrap_or_default()
            .into_iter()
            .map(|rule| Rule {
                peers: rule.from.unwrap_or_default(),
                ports: rule.ports.unwrap_or_default(),
            })
            .collect(),
        Direction::Egress => policy
            .egress
            .take()
            .unwrap_or_default()
            .into_iter()
            .map(|rule| Rule {
                peers: rule.to.unwrap_or_default(),
                ports: rule.ports.unwrap_or_default(),
            })
            .collect(),
    }
}

/// Writes rules to `policy`; without any, its list stays absent.
pub(crate) fn put_rules(policy: &mut NetworkPolicySpec, direction: Direction, rules: Vec<Rule>) {
    let ports = |ports: Vec<NetworkPolicyPort>| (!ports.is_empty()).then_some(ports);
    let peers = |peers: Vec<NetworkPolicyPeer>| (!peers.is_empty()).then_some(peers);
    if rules.is_empty() {
        return;
    }
    match direction {
        Direction::Ingress => {
            let rules = rules.into_iter().map(|rule| NetworkPolicyIngressRule {
                from: peers(rule.peers),
                ports: ports(rule.ports),
            });
            policy.ingress = Some(rules.collect());
        }
        Direction::Egress => {
            let rules = rules.into_iter().map(|rule| NetworkPolicyEgressRule {
                to: peers(rule.peers),
                ports: ports(rule.ports),
            });
            policy.egress = Some(rules.collect());
        }
    }
}

/// Removes the rules at `positions` that have no ports left, since they would allow every port.
pub(crate) fn drop_emptied(rules: &mut Vec<Rule>, positions: &[usize]) {
    let mut position = 0;
    rules.retain(|rule| {
        let is_emptied = rule.ports.is_empty() && positions.contains(&position);
        position += 1;
        !is_emptied
    });
}

/// Allows `port` for `peer`, and inserts it in order; existing rules are not moved.
///
/// A peer may have several rules, since a rule has at most [`MAX_PORTS_PER_RULE`] ports.
pub(crate) fn add(
    rules: &mut Vec<Rule>,
    peer: NetworkPolicyPeer,
    port: NetworkPolicyPort,
) -> Addition {
    let is_own = |rule: &Rule| rule.peers.as_slice() == std::slice::from_ref(&peer);
    if rules.iter().any(|rule| is_own(rule) && allows(&rule.ports, &port)) {
        return Addition::Present;
    }
    let has_room = |rule: &&mut Rule| is_own(rule) && rule.ports.len() < MAX_PORTS_PER_RULE;
    if let Some(rule) = rules.iter_mut().find(has_room) {
        let position = rule.ports.iter().position(|known| is_after(known, &port));
        rule.ports.insert(position.unwrap_or(rule.ports.len()), port);
        return Addition::Added;
    }
    let is_later =
        |rule: &Rule| rule.peers.first().is_some_and(|first| peer_order(first) > peer_order(&peer));
    let after_own = rules.iter().rposition(is_own).map(|last| last + 1);
    let position = after_own.or_else(|| rules.iter().position(is_later)).unwrap_or(rules.len());
    rules.insert(position, Rule { peers: vec![peer], ports: vec![port] });
    Addition::Added
}

/// The ports of each rule for one peer; one rule without ports if all are allowed.
pub(super) fn port_chunks(
    ports: &[NetworkPolicyPort],
) -> impl Iterator<Item = &[NetworkPolicyPort]> {
    ports.chunks(MAX_PORTS_PER_RULE).chain(ports.is_empty().then_some(ports))
}

/// Creates a port of a rule.
pub fn port(protocol: Protocol, port: Option<u16>, end: Option<u16>) -> NetworkPolicyPort {
    NetworkPolicyPort {
        protocol: Some(protocol.to_string()),
        port: port.map(|port| IntOrString::Int(port.into())),
        end_port: end.map(Into::into),
    }
}

/// The first and last number of a port; `None` if it is a name.
fn span(port: &NetworkPolicyPort) -> Option<(i32, i32)> {
    match &port.port {
        None => Some((0, i32::MAX)),
        Some(IntOrString::Int(first)) => Some((*first, port.end_port.unwrap_or(*first))),
        Some(IntOrString::String(_)) => None,
    }
}

/// Whether both ports have the same protocol, which defaults to TCP.
fn same_protocol(one: &NetworkPolicyPort, other: &NetworkPolicyPort) -> bool {
    let protocol = |port: &NetworkPolicyPort| port.protocol.clone().unwrap_or_else(|| "TCP".into());
    protocol(one) == protocol(other)
}

/// Whether `wide` allows everything that `port` allows.
pub(crate) fn contains(wide: &NetworkPolicyPort, port: &NetworkPolicyPort) -> bool {
    same_protocol(wide, port)
        && match (span(wide), span(port)) {
            (Some((first, last)), Some((low, high))) => first <= low && high <= last,
            _ => wide.port == port.port || wide.port.is_none(),
        }
}

/// Whether both ports allow the same.
pub(crate) fn is_equal(one: &NetworkPolicyPort, other: &NetworkPolicyPort) -> bool {
    contains(one, other) && contains(other, one)
}

/// Whether `port` comes after `other` in the order of a rule.
pub(crate) fn is_after(port: &NetworkPolicyPort, other: &NetworkPolicyPort) -> bool {
    port_order(port) > port_order(other)
}

/// Whether `ports` allow `wanted`; an empty list allows every port.
fn allows(ports: &[NetworkPolicyPort], wanted: &NetworkPolicyPort) -> bool {
    ports.is_empty() || ports.iter().any(|port| contains(port, wanted))
}

#[cfg(test)]
mod tests;

//! Adds a rule for an uncovered item, a violation or a suggestion.

use std::sync::Arc;

use ipnet::IpNet;
use k8s_openapi::api::networking::v1::NetworkPolicyPort;
use netenf_api::{Direction, Protocol, Provenance, RuleEvidence};
use netenf_learn::PeerKind;
use netenf_learn::mesh::Tunnel;

use super::allow_scope::{self, AllowScope, NewPeer};
use super::allowed::{Allowed, Warning};
use super::body;
use super::candidate::{self, Candidate};
use super::clear::{self, RemovedEntry};
use super::node_port::{self, ServerBehindPort};
use super::peer::is_same_peer;
use super::refusal::{Refusal, RefusalReason};
use super::resource::Resource;
use super::suggested_range;
use crate::backend::rule::{self, Addition, Rule};
use crate::backend::{Body, extended};

/// Adds a rule to `resource` for the entry `id` of its uncovered items, violations or suggestions.
/// The id may be shortened as long as it is unique.
pub fn allow(resource: &Resource, id: &str, scope: &AllowScope) -> Result<Allowed, Refusal> {
    check(resource, id)
        .and_then(|candidate| add(resource, &candidate, scope))
        .map_err(|reason| Refusal::new("allow traffic in", resource.key(), reason))
}

fn check(resource: &Resource, id: &str) -> Result<Candidate, RefusalReason> {
    body::check(resource)?;
    candidate::find(resource, id)
}

fn add(
    resource: &Resource,
    candidate: &Candidate,
    scope: &AllowScope,
) -> Result<Allowed, RefusalReason> {
    match (scope, candidate.is_suggestion(), resource.capabilities().peers) {
        (AllowScope::Range | AllowScope::Name, true, _)
            if candidate.peer.name.as_ref().is_some_and(|name| name.starts_with("*.")) =>
        {
            add_extended(resource, candidate, &AllowScope::Name)
        }
        (AllowScope::Range, true, _) => suggested_range::accept(resource, candidate),
        (_, true, _) => Err(RefusalReason::IsSuggestion { id: candidate.id.clone() }),
        (AllowScope::NodePort(servers), false, PeerKind::Network) => {
            add_node_port(resource, candidate, servers)
        }
        (AllowScope::Name | AllowScope::Entity { .. }, false, PeerKind::Network) => {
            add_extended(resource, candidate, scope)
        }
        (_, false, PeerKind::Network) => add_peer(resource, candidate, scope),
        (_, false, PeerKind::Identity) => add_principal(resource, candidate, scope),
    }
}

fn add_peer(
    resource: &Resource,
    candidate: &Candidate,
    scope: &AllowScope,
) -> Result<Allowed, RefusalReason> {
    let port = candidate.port()?;
    let direction = candidate.direction.or_else(|| resource.direction());
    let direction = direction.ok_or(RefusalReason::NoDirection)?;
    if candidate.is_node_port() && direction == Direction::Egress {
        return Err(RefusalReason::NodePort);
    }
    let peers = allow_scope::new_peers(scope, candidate)?;
    let mut object = resource.clone();
    let mut additions = Vec::new();
    let is_tcp = candidate.protocol == Protocol::Tcp;
    let pods = || peers.iter().filter(|peer| is_tcp && peer.block.is_none());
    let tunnelled: Vec<(&NewPeer, Tunnel)> =
        pods().filter_map(|peer| Some((peer, candidate.tunnel?))).collect();
    let lacking = object.edit_network_rules(direction, |rules| {
        for new in &peers {
            let port = rule::port(candidate.protocol, Some(port), None);
            additions.push(rule::add(rules, new.rule_peer.clone(), port));
        }
        for (new, tunnel) in &tunnelled {
            additions.push(rule::add(rules, new.rule_peer.clone(), tunnel_port(*tunnel)));
        }
        // Violations do not say whether a mesh tunnels them. Other rules of the workload show it.
        [Tunnel::Ambient, Tunnel::Linkerd].into_iter().find(|tunnel| {
            let has_port = |rule: &&Rule| {
                rule.ports.iter().any(|port| rule::is_equal(port, &tunnel_port(*tunnel)))
            };
            let tunnels: Vec<&Rule> = rules.iter().filter(has_port).collect();
            candidate.is_violation()
                && !tunnels.is_empty()
                && pods()
                    .any(|peer| tunnels.iter().all(|rule| !rule.peers.contains(&peer.rule_peer)))
        })
    });
    let mut allowed = finish(object, candidate, &peers, &additions);
    // Whoever gave the networks has chosen them over the name.
    if matches!(scope, AllowScope::Networks(_)) {
        allowed.warnings.retain(|warning| !matches!(warning, Warning::DomainName { .. }));
    }
    allowed.warnings.extend(lacking.flatten().map(|tunnel| match tunnel {
        Tunnel::Ambient => Warning::Tunnel,
        Tunnel::Linkerd => Warning::LinkerdProxy,
    }));
    for (peer, tunnel) in tunnelled {
        add_tunnel_evidence(allowed.object.evidence_mut(), candidate, peer, tunnel);
    }
    Ok(allowed)
}

/// Adds extended rules. They replace those that they contain, as a pattern does its names.
fn add_extended(
    resource: &Resource,
    candidate: &Candidate,
    scope: &AllowScope,
) -> Result<Allowed, RefusalReason> {
    let port = rule::port(candidate.protocol, Some(candidate.port()?), None);
    let direction = resource.body().and_then(Body::direction).ok_or(RefusalReason::NoDirection)?;
    if *scope == AllowScope::Name && direction == Direction::Ingress {
        return Err(RefusalReason::NameOfClient);
    }
    let peers = allow_scope::new_peers(scope, candidate)?;
    let mut object = resource.clone();
    let rules = object.extended_rules_mut().ok_or(RefusalReason::NamesIdentities)?;
    let mut additions = Vec::new();
    for target in peers.iter().filter_map(|peer| peer.extended.as_ref()) {
        if !extended::allows(rules, target, &port) {
            extended::remove_contained(rules, target, &port);
            additions.push(extended::add(rules, target, port.clone()));
        }
    }
    if let Resource::Proposal(proposal) = &mut object {
        let status = Arc::make_mut(proposal).status.get_or_insert_default();
        status.suggestions.retain(|suggestion| suggestion.id != candidate.id);
    }
    Ok(finish(object, candidate, &peers, &additions))
}

fn add_node_port(
    resource: &Resource,
    candidate: &Candidate,
    servers: &[ServerBehindPort],
) -> Result<Allowed, RefusalReason> {
    let direction = candidate.direction.or_else(|| resource.direction());
    let direction = direction.ok_or(RefusalReason::NoDirection)?;
    let (mut object, port) = (resource.clone(), candidate.port()?);
    let additions = node_port::add_rules(&mut object, candidate, direction, servers)?;
    let mut allowed = finish(object, candidate, &[NewPeer::everyone(&candidate.peer)], &additions);
    allowed.warnings.push(match direction {
        Direction::Ingress => Warning::OpenPort { port },
        Direction::Egress => Warning::AnyAddress { port },
    });
    let has_one_port = servers.windows(2).all(|pair| pair[0].port == pair[1].port);
    allowed.warnings.extend((!has_one_port).then_some(Warning::SeveralServerPorts));
    Ok(allowed)
}

fn tunnel_port(tunnel: Tunnel) -> NetworkPolicyPort {
    rule::port(Protocol::Tcp, Some(tunnel.port()), None)
}

fn add_principal(
    resource: &Resource,
    candidate: &Candidate,
    scope: &AllowScope,
) -> Result<Allowed, RefusalReason> {
    match scope {
        AllowScope::Peer { .. } => {}
        AllowScope::Range => return Err(RefusalReason::NoSuggestion { id: candidate.id.clone() }),
        AllowScope::Any { except } if except.is_empty() => {
            return add_everyone(resource, candidate);
        }
        AllowScope::Name
        | AllowScope::Entity { .. }
        | AllowScope::Addresses
        | AllowScope::Networks(_)
        | AllowScope::Any { .. }
        | AllowScope::NodePort(_) => {
            return Err(RefusalReason::NamesIdentities);
        }
    }
    let port = candidate.port()?;
    let principal = candidate.peer.identity.as_deref();
    let principal =
        principal.ok_or_else(|| RefusalReason::NoIdentity { id: candidate.id.clone() })?;
    let mut object = resource.clone();
    let addition = object.body_mut().and_then(|body| body.add_identity(principal, port));
    Ok(finish(object, candidate, &[NewPeer::identity(&candidate.peer)], addition.as_slice()))
}

/// Allows the port from everyone, as no rule of Istio can name a caller outside the mesh.
fn add_everyone(resource: &Resource, candidate: &Candidate) -> Result<Allowed, RefusalReason> {
    let port = candidate.port()?;
    let mut object = resource.clone();
    let addition = object.body_mut().and_then(|body| body.add_everyone(port));
    let mut allowed =
        finish(object, candidate, &[NewPeer::everyone(&candidate.peer)], addition.as_slice());
    allowed.warnings.push(Warning::Everyone { port });
    Ok(allowed)
}

/// Moves everything that the new rule allows from the lists to the evidence.
fn finish(
    mut object: Resource,
    candidate: &Candidate,
    peers: &[NewPeer],
    additions: &[Addition],
) -> Allowed {
    let removed = clear::remove_allowed(&mut object, candidate, peers);
    for (position, peer) in peers.iter().enumerate() {
        let own = removed.iter().filter(|entry| entry.allowed_by == position);
        add_evidence(object.evidence_mut(), candidate, peer, own);
    }
    let is_changed = additions.contains(&Addition::Added);
    object.recount();
    if is_changed {
        object.increment_revision();
    }
    let mut warnings = warnings(candidate, peers);
    if !is_changed {
        warnings.push(Warning::AllowedBefore);
    }
    let others = removed.into_iter().map(|entry| entry.id).filter(|id| *id != candidate.id);
    Allowed { object, id: candidate.id.clone(), cleared: others.collect(), warnings }
}

fn add_evidence<'a>(
    evidence: &mut Vec<RuleEvidence>,
    candidate: &Candidate,
    peer: &NewPeer,
    removed: impl Iterator<Item = &'a RemovedEntry>,
) {
    let known = evidence.iter().position(|rule| {
        is_same_peer(&rule.peer, &peer.evidence_peer)
            && rule.protocol == candidate.protocol
            && rule.port == candidate.port
            && rule.end_port.is_none()
    });
    let mut rule = match known {
        Some(position) => evidence.remove(position),
        None => new_evidence(candidate, peer),
    };
    rule.provenance = Provenance::Manual;
    rule.refused = false;
    rule.selector.clone_from(&peer.rule_peer.pod_selector);
    for entry in removed {
        entry.add_to(&mut rule);
    }
    let last = evidence.iter().rposition(|other| is_same_peer(&other.peer, &peer.evidence_peer));
    let position = known.or(last.map(|last| last + 1)).unwrap_or(evidence.len());
    evidence.insert(position, rule);
}

/// Adds the evidence that learning gives to the port of a tunnel, after that of the allowed
/// port.
fn add_tunnel_evidence(
    evidence: &mut Vec<RuleEvidence>,
    candidate: &Candidate,
    peer: &NewPeer,
    tunnel: Tunnel,
) {
    let own = |port: u16| {
        evidence.iter().position(|rule| {
            is_same_peer(&rule.peer, &peer.evidence_peer)
                && (rule.protocol, rule.port) == (Protocol::Tcp, Some(port))
        })
    };
    let allowed = candidate.port.and_then(own);
    let Some(allowed) = allowed.filter(|_| own(tunnel.port()).is_none()) else { return };
    let tunnel = RuleEvidence {
        port: Some(tunnel.port()),
        provenance: Provenance::Infrastructure,
        notes: vec![tunnel.note().to_owned()],
        ..evidence[allowed].clone()
    };
    evidence.insert(allowed + 1, tunnel);
}

fn new_evidence(candidate: &Candidate, peer: &NewPeer) -> RuleEvidence {
    RuleEvidence {
        selector: peer.rule_peer.pod_selector.clone(),
        ..RuleEvidence::new(
            peer.evidence_peer.clone(),
            candidate.port,
            candidate.protocol,
            Provenance::Manual,
        )
    }
}

fn warnings(candidate: &Candidate, peers: &[NewPeer]) -> Vec<Warning> {
    let mut warnings = Vec::new();
    if let [NewPeer { block: Some(cidr), .. }] = peers
        && cidr.prefix_len() == 0
    {
        warnings.push(Warning::OneFamily { cidr: *cidr });
    }
    let is_address = |block: IpNet| block.prefix_len() == block.max_prefix_len();
    if let Some(name) = candidate.peer.names.first()
        && !candidate.is_node()
        && peers.iter().any(|peer| peer.block.is_some_and(is_address))
    {
        warnings.push(Warning::DomainName { name: name.clone() });
    }
    if candidate.is_node() && peers.iter().any(|peer| peer.block.is_some()) {
        warnings.push(Warning::Node);
    }
    if candidate.is_node_port() && peers.iter().any(|peer| peer.block.is_some()) {
        warnings.push(Warning::HiddenClients);
    }
    let networks: Vec<IpNet> = peers.iter().filter_map(|peer| peer.block).collect();
    let is_any = networks.iter().any(|network| network.prefix_len() == 0);
    if !networks.is_empty() && !is_any && allow_scope::seen_addresses(candidate).is_empty() {
        warnings.push(Warning::Unchecked { networks: networks.clone() });
    }
    if !networks.is_empty() && candidate.peer.namespace.is_some() && !candidate.is_node() {
        warnings.push(Warning::Pods);
    }
    warnings
}

#[cfg(test)]
mod tests;

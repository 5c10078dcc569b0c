//! Rules for connections through a node port.
//!
//! The server sees the address of the client or that of any node, and every pod may call a node port
//! too. So its rule opens the port to everyone. The client's policy is evaluated before or after the
//! translation, depending on the network plugin, so it gets the node port and the pods behind it.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_api::{Direction, PeerRef, Provenance, RuleEvidence};

use super::candidate::Candidate;
use super::peer::is_same_peer;
use super::refusal::RefusalReason;
use super::resource::Resource;
use crate::backend::network_policy::pod_peer;
use crate::backend::rule::{self, Addition, Rule};

/// Pods to which a node port forwards.
#[derive(Debug, Clone, PartialEq)]
pub struct ServerBehindPort {
    /// Their workload.
    pub peer: PeerRef,
    /// Selects them.
    pub selector: LabelSelector,
    /// Their port.
    pub port: u16,
}

/// Allows the port of `candidate` for every peer, and the `servers` of a client.
pub(super) fn add_rules(
    object: &mut Resource,
    candidate: &Candidate,
    direction: Direction,
    servers: &[ServerBehindPort],
) -> Result<Vec<Addition>, RefusalReason> {
    if direction == Direction::Egress && servers.is_empty() {
        return Err(RefusalReason::NodePort);
    }
    let port = |number| rule::port(candidate.protocol, Some(number), None);
    let open = port(candidate.port()?);
    let mut additions = Vec::new();
    object.edit_network_rules(direction, |rules| {
        let is_open = |rule: &Rule| {
            rule.peers.is_empty() && rule.ports.iter().any(|own| rule::contains(own, &open))
        };
        if rules.iter().any(is_open) {
            additions.push(Addition::Present);
        } else {
            rules.push(Rule { peers: Vec::new(), ports: vec![open.clone()] });
            additions.push(Addition::Added);
        }
        for server in servers {
            let namespace = server.peer.namespace.as_deref().unwrap_or_default();
            additions.push(rule::add(
                rules,
                pod_peer(namespace, server.selector.clone()),
                port(server.port),
            ));
        }
    });
    for ServerBehindPort { peer, selector, port } in servers {
        let is_known = |rule: &RuleEvidence| {
            is_same_peer(&rule.peer, peer)
                && (rule.protocol, rule.port) == (candidate.protocol, Some(*port))
        };
        match object.evidence_mut().iter_mut().find(|rule| is_known(rule)) {
            Some(known) => known.refused = false,
            None => object.evidence_mut().push(RuleEvidence {
                selector: Some(selector.clone()),
                notes: vec!["behind a node port".to_owned()],
                ..RuleEvidence::new(
                    peer.clone(),
                    Some(*port),
                    candidate.protocol,
                    Provenance::Manual,
                )
            }),
        }
    }
    Ok(additions)
}

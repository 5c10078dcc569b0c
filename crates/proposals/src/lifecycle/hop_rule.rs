//! Adds a rule that the network needs besides one that a person allowed.

use netenf_api::RuleEvidence;

use super::peer::address_blocks;
use super::resource::Resource;
use crate::backend::network_policy::{block_peer, pod_peer};
use crate::backend::rule::{self, Addition};

/// Adds the rule for the pods or the address in `evidence`. Returns whether it was missing.
pub fn add_hop_rule(object: &mut Resource, evidence: RuleEvidence) -> bool {
    let pods = evidence.peer.namespace.as_ref().zip(evidence.selector.clone());
    let peer = match pods {
        Some((namespace, selector)) => Some(pod_peer(namespace, selector)),
        None => address_blocks(&evidence.peer).first().map(block_peer),
    };
    let Some((peer, direction)) = peer.zip(object.direction()) else { return false };
    let port = rule::port(evidence.protocol, evidence.port, None);
    let is_added = object.edit_network_rules(direction, |rules| rule::add(rules, peer, port))
        == Some(Addition::Added);
    if is_added {
        object.evidence_mut().push(evidence);
        object.recount();
    }
    is_added
}

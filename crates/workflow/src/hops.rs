//! Completes new rules with what the network needs on their routes.

use netenf_analysis::connection::{CallEnds, HopEnd, NeededRule, Via};
use netenf_analysis::fit::workload_of;
use netenf_analysis::recorded_traffic::subject;
use netenf_api::{Backend, Direction, PeerRef, Provenance, RuleEvidence};
use netenf_objects::{Index, translation};
use netenf_policy::{Endpoint, Selector};
use netenf_proposals::lifecycle::peer::address_blocks;
use netenf_proposals::lifecycle::{self, Resource};
use netenf_proposals::{render, text};

/// Adds the missing rules for the routes of the rules that `before` lacks, and returns a line about
/// each. `None` if no route is known.
pub(crate) fn complete<'a, Error>(
    read_index: impl FnOnce() -> Result<Option<&'a Index>, Error>,
    before: &Resource,
    object: &mut Resource,
) -> Result<Option<Vec<String>>, Error> {
    let new = object.evidence().iter().filter(|rule| {
        let may_have_hops =
            rule.selector.is_some() || object.direction() == Some(Direction::Ingress);
        may_have_hops && rule.provenance == Provenance::Manual && !before.evidence().contains(rule)
    });
    let new: Vec<_> = new.cloned().collect();
    if new.is_empty() || object.backend() != Backend::Kubernetes {
        return Ok(None);
    }
    let Some(index) = read_index()? else { return Ok(None) };
    let mut lines = None;
    for allowed in &new {
        for needed in needed_rules(index, object, allowed).unwrap_or_default() {
            let lines: &mut Vec<String> = lines.get_or_insert_default();
            let Some(rule) = further_rule(allowed, needed) else { continue };
            let port = text::port_name(rule.port, None, rule.protocol);
            let line = format!(
                "also allows {} on {port}: {}",
                text::peer(&rule.peer),
                rule.notes.concat()
            );
            if lifecycle::add_hop_rule(object, rule) {
                lines.push(line);
            }
        }
    }
    Ok(lines)
}

fn needed_rules(
    index: &Index,
    object: &Resource,
    allowed: &RuleEvidence,
) -> Option<Vec<NeededRule>> {
    let own = index.endpoints_of(&workload_of(&subject(object))?)?;
    let peers = endpoints(index, &allowed.peer)?;
    let direction = render::learned_direction(object.direction()?);
    let (clients, servers) = direction.subject_and_peer(&own[..], &peers[..]);
    let transport = (render::port_protocol(allowed.protocol)?, allowed.port?);
    let ways = Via::declared(index, CallEnds { clients, servers }, transport, &[]);
    let rules =
        NeededRule::on_ways(index, CallEnds { clients, servers }, transport, &ways).into_iter();
    Some(rules.filter(|rule| rule.direction == direction && rule.subject == HopEnd::Own).collect())
}

/// The pods of a workload, or the nodes among addresses.
fn endpoints(index: &Index, peer: &PeerRef) -> Option<Vec<Endpoint>> {
    let blocks = address_blocks(peer);
    if blocks.is_empty() {
        return index.endpoints_of(&workload_of(peer)?);
    }
    if !index.has_node_tunnels() {
        return None;
    }
    // A rule for all outside addresses excepts those of the nodes.
    let is_allowed =
        |address| blocks.iter().any(|block| block.prefix_len() > 0 && block.contains(&address));
    let mut nodes = index.node_endpoints();
    nodes.retain(|node| node.addresses().iter().copied().any(is_allowed));
    Some(nodes)
}

/// The evidence for a needed rule; `None` if the `allowed` one is enough.
fn further_rule(allowed: &RuleEvidence, needed: NeededRule) -> Option<RuleEvidence> {
    let selects = |labels| {
        allowed.selector.as_ref().is_some_and(|own| translation::selector(own).0.matches(labels))
    };
    let (peer, selector) = match &needed.peer {
        HopEnd::Own if allowed.port == Some(needed.port) => return None,
        HopEnd::Own => (allowed.peer.clone(), allowed.selector.clone()),
        HopEnd::Service(_, labels) if selects(labels) => return None,
        HopEnd::Service(namespace, labels) | HopEnd::Proxy(namespace, labels) => {
            let name: Vec<_> = labels.iter().map(|(key, value)| format!("{key}={value}")).collect();
            let peer = PeerRef {
                kind: Some("Pods".to_owned()),
                namespace: Some(namespace.to_string()),
                name: Some(name.join(",")),
                ..PeerRef::default()
            };
            (peer, Some(render::selector(&Selector::of_labels(labels.clone()))))
        }
        HopEnd::Address(address)
            if address_blocks(&allowed.peer).iter().any(|block| block.contains(address)) =>
        {
            return None;
        }
        HopEnd::Address(address) => (
            PeerRef {
                kind: Some("External".to_owned()),
                address: Some(address.to_string()),
                ..PeerRef::default()
            },
            None,
        ),
    };
    let note = needed.detour.map_or_else(
        || "an allowed node calls the pods of other nodes from this address".to_owned(),
        |detour| detour.to_string(),
    );
    Some(RuleEvidence {
        selector,
        notes: vec![note],
        ..RuleEvidence::new(peer, Some(needed.port), allowed.protocol, Provenance::Manual)
    })
}

//! Adds the firewalls of nodes to the verdicts on recorded connections.

use netenf_learn::PeerType;
use netenf_learn::proposal::{LearningResult, ObservedEdge, ObservedEndpoint};
use netenf_objects::Index;
use netenf_policy::{Direction, Endpoint};

use super::node_firewall::{NodeFirewalls, to_verdict};
use super::{Call, Via, doubt_about};
use crate::monitor::{Comparison, EdgeVerdict, EndpointCache, Monitor};

/// The verdict of all policies on each of `edges`.
pub fn verdicts<'a>(
    monitor: &'a Monitor,
    index: &'a Index,
    edges: &[&ObservedEdge],
) -> impl Iterator<Item = EdgeVerdict<'a>> {
    monitor.verdicts(index, edges.iter().copied()).zip(edges).map(move |(verdict, edge)| {
        let is_stricter = |denial: &EdgeVerdict<'_>| {
            !verdict.is_denied() || (verdict.doubt.is_some() && denial.doubt.is_none())
        };
        match denial_by_nodes(monitor, index, edge).filter(is_stricter) {
            Some(EdgeVerdict { egress, ingress, doubt, .. }) => EdgeVerdict {
                egress: egress.or(verdict.egress),
                ingress: ingress.or(verdict.ingress),
                doubt,
                matching: verdict.matching,
            },
            None => verdict,
        }
    })
}

/// Where the source of the traffic in `learned` and all policies disagree.
pub fn compare_with_source(
    monitor: &Monitor,
    index: &Index,
    learned: &LearningResult,
    cache: &mut EndpointCache,
) -> Comparison {
    let mut comparison = monitor.compare_with_source(index, learned, cache);
    comparison.only_reported.retain(|edge| denial_by_nodes(monitor, index, edge).is_none());
    comparison
}

fn denial_by_nodes(
    monitor: &Monitor,
    index: &Index,
    edge: &ObservedEdge,
) -> Option<EdgeVerdict<'static>> {
    if !may_pass_node_firewall(index, edge) {
        return None;
    }
    // The running pods show on which nodes the ends are.
    let [clients, servers] = [&edge.source, &edge.destination].map(|end| {
        let running = end.peer.workload().and_then(|workload| index.endpoints_of(&workload));
        running.filter(|pods| !pods.is_empty()).unwrap_or_else(|| monitor.candidates(index, end))
    });
    let denial = |clients: &[Endpoint], servers: &[Endpoint]| {
        let call =
            Call { clients, servers, transport: (edge.protocol, edge.port), via: &Via::Recording };
        Some(NodeFirewalls::of(index, call)?.denial(&Direction::BOTH)?.1)
    };
    let (mut verdict, _) = to_verdict(denial(&clients, &servers)?);
    let is_missing = |end: &Endpoint| matches!(end, Endpoint::Node { name, .. } if index.endpoint_of_node(name).is_none());
    let reason = if verdict.doubt.is_some() {
        return Some(verdict);
    } else if clients.iter().chain(&servers).any(is_missing) {
        "the node is not among the objects"
    } else if alternatives(&clients).any(|client| denial(client, &servers).is_none())
        || alternatives(&servers).any(|server| denial(&clients, server).is_none())
    {
        "it denies only some of the nodes or addresses that may have been used"
    } else {
        return Some(verdict);
    };
    let doubt = verdict.denials().find_map(|(_, side)| doubt_about(&side.decision, reason));
    verdict.doubt = doubt;
    Some(verdict)
}

/// An edge stands for all pods of a workload, but for only one of several other endpoints.
fn alternatives(endpoints: &[Endpoint]) -> impl Iterator<Item = &[Endpoint]> {
    endpoints.chunks(1).filter(|single| endpoints.len() > 1 && single[0].as_pod().is_none())
}

/// Whether a policy for nodes may decide about the edge too.
fn may_pass_node_firewall(index: &Index, edge: &ObservedEdge) -> bool {
    let may_be_node = |end: &ObservedEndpoint| {
        end.labels.is_none() && PeerType::from(&end.peer.kind) != PeerType::External
    };
    !index.forward_policies().is_empty()
        || (!index.node_policies().is_empty()
            && (may_be_node(&edge.source) || may_be_node(&edge.destination)))
}

//! What the firewalls of the nodes at its ends decide about a call.

use std::collections::BTreeMap;
use std::sync::Arc;

use netenf_objects::Index;
use netenf_policy::{Connection, Direction, Endpoint, Layer, Policies, Protocol, Truth};

use super::{Call, Route, Via, doubt_about};
use crate::hop::Ports;
use crate::monitor::{EdgeVerdict, SideVerdict};
use crate::reachability::firewall::Firewall;
use crate::reachability::{Answer, Reachability};

/// The firewalls at the ends of a call.
#[derive(Debug)]
pub(super) struct NodeFirewalls<'a> {
    index: &'a Index,
    call: Call<'a>,
}

impl<'a> NodeFirewalls<'a> {
    /// `None` if the cluster has no policy for nodes.
    pub(super) fn of(index: &'a Index, call: Call<'a>) -> Option<Self> {
        let is_empty = index.node_policies().is_empty() && index.forward_policies().is_empty();
        (!is_empty).then_some(Self { index, call })
    }

    /// The most certain denial, with its direction.
    pub(super) fn denial(&self, directions: &[Direction]) -> Option<(Direction, Answer)> {
        let Call { clients, servers, transport, .. } = self.call;
        let denials = directions.iter().flat_map(|&direction| {
            let (subjects, peers) = direction.subject_and_peer(clients, servers);
            let mut by_node: BTreeMap<_, Vec<Endpoint>> = BTreeMap::new();
            for subject in subjects.iter().filter(|subject| {
                subject.as_pod().is_none() || !self.index.forward_policies().is_empty()
            }) {
                by_node
                    .entry((subject.node(), subject.as_pod().is_some()))
                    .or_default()
                    .push(subject.clone());
            }
            by_node.into_values().filter_map(move |subjects| {
                let denial = if let node @ Endpoint::Node { .. } = &subjects[0] {
                    denial_by(self.index, direction, (node, peers), transport)
                } else {
                    denial_on_forward(self.index, direction, (&subjects, peers), transport)
                };
                Some((direction, denial?))
            })
        });
        denials.min_by_key(|(_, denial)| denial.doubt.is_some())
    }
}

/// A denial as a verdict, with its ports.
pub(super) fn to_verdict(
    Answer { explanation, doubt, ports, .. }: Answer,
) -> (EdgeVerdict<'static>, Ports) {
    let [egress, ingress] = [explanation.egress, explanation.ingress].map(|decision| {
        (!decision.is_allowed).then_some(SideVerdict {
            decision,
            layer: Layer::Network,
            is_staged: false,
        })
    });
    (EdgeVerdict { egress, ingress, doubt, matching: Vec::new() }, ports)
}

/// The denial by the node of some pods. It is never certain: the objects do not show the node's routes.
fn denial_on_forward(
    index: &Index,
    direction: Direction,
    (pods, peers): (&[Endpoint], &[Endpoint]),
    transport: (Protocol, u16),
) -> Option<Answer> {
    let pod = pods.first().filter(|pod| pod.as_pod().is_some())?;
    let node = pod.node().and_then(|name| index.endpoint_of_node(name));
    let of_node = index
        .forward_policies()
        .iter()
        .filter(|(nodes, _)| node.as_ref().is_none_or(|node| nodes.evaluate(node) != Truth::No));
    let policies: Vec<_> = of_node.map(|(_, policy)| Arc::clone(policy)).collect();
    let is_remote = |peer: &&Endpoint| pod.node().is_none() || peer.node() != pod.node();
    let peers: Vec<Endpoint> = peers.iter().filter(is_remote).cloned().collect();
    let (sources, destinations) = direction.subject_and_peer(pods, &peers);
    // Most calls pass, and compiling the policies takes much longer than this.
    let interpreter = Policies::new(policies.iter().map(|policy| &**policy));
    let passes = |source: &Endpoint, destination: &Endpoint| {
        let (protocol, port) = transport;
        let connection =
            Connection { source: source.clone(), destination: destination.clone(), protocol, port };
        [source, destination].iter().all(|end| end.addresses().len() == 1)
            && interpreter.explain_direction(direction, &connection).is_allowed
    };
    if sources
        .iter()
        .all(|source| destinations.iter().all(|destination| passes(source, destination)))
    {
        return None;
    }
    let reach = Reachability::of_direction(&policies, direction);
    let answer = check(index, reach, [sources, destinations], transport)?;
    let (side, _) =
        direction.subject_and_peer(&answer.explanation.egress, &answer.explanation.ingress);
    let doubt =
        doubt_about(side, "it has applyOnForward, and the packets may pass its HostEndpoint")?;
    Some(Answer { doubt: Some(doubt), ..answer })
}

fn denial_by(
    index: &Index,
    direction: Direction,
    (node, peers): (&Endpoint, &[Endpoint]),
    transport: (Protocol, u16),
) -> Option<Answer> {
    let Firewall { policies, doubt, stand_in } =
        Firewall::of(index.node_policies(), node, direction)?;
    let is_itself = |peer: &&Endpoint| peer.as_pod().is_none() && peer.node() == node.node();
    let peers: Vec<Endpoint> = peers.iter().filter(|peer| !is_itself(peer)).cloned().collect();
    let stand_in = [stand_in];
    let (sources, destinations) = direction.subject_and_peer(&stand_in[..], &peers[..]);
    let [with_certain, with_possible] = policies.map(|policies| {
        let policies: Vec<_> = policies.into_iter().cloned().collect();
        let answer = check(
            index,
            Reachability::of_direction(&policies, direction),
            [sources, destinations],
            transport,
        );
        answer.filter(|answer| answer.denied > 0)
    });
    let mut answer = match (with_certain, with_possible) {
        (None, None) => return None,
        (Some(_), Some(answer)) => answer,
        (Some(answer), None) | (None, Some(answer)) => Answer { doubt, ..answer },
    };
    let (source, destination) = &mut answer.endpoints;
    *direction.subject_and_peer(source, destination).0 = node.clone();
    Some(answer)
}

fn check(
    index: &Index,
    reach: Reachability,
    [clients, servers]: [&[Endpoint]; 2],
    transport: (Protocol, u16),
) -> Option<Answer> {
    Route::new(index, None, Call { clients, servers, transport, via: &Via::Recording })
        .evaluate(&reach.without_node_firewalls())
}

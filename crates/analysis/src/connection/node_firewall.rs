//! The policies of network plugins for nodes themselves, which include pods on the host's network.
//!
//! Policies of the model apply to pods, so a pod on the node stands for it.

use std::collections::BTreeMap;
use std::sync::Arc;

use netenf_objects::Index;
use netenf_policy::{Direction, Doubt, Endpoint, PodEndpoint, Protocol, Truth};

use super::{Call, Route, Via, doubt_about};
use crate::reachability::{Answer, Reachability, in_direction};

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
    pub(super) fn denial(&self, reach: &Reachability) -> Option<(Direction, Answer)> {
        let Call { clients, servers, transport, .. } = self.call;
        let denials = reach.node_firewalls.iter().flat_map(|&direction| {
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
    let (mut certain, mut possible, mut doubt) = (Vec::new(), Vec::new(), None);
    for (nodes, policy) in index.node_policies() {
        let Some(policy) = in_direction(policy, direction) else { continue };
        match nodes.evaluate(node) {
            Truth::No => continue,
            Truth::Maybe(reason) => {
                let (policy, reason) = (policy.object.whole(), reason.to_owned());
                doubt.get_or_insert(Doubt { policy, rule: None, reason });
            }
            Truth::Yes => certain.push(Arc::clone(&policy)),
        }
        possible.push(policy);
    }
    if possible.is_empty() {
        return None;
    }
    let is_itself = |peer: &&Endpoint| peer.as_pod().is_none() && peer.node() == node.node();
    let peers: Vec<Endpoint> = peers.iter().filter(|peer| !is_itself(peer)).cloned().collect();
    let stand_in =
        [Endpoint::Pod(PodEndpoint { node: node.node().cloned(), ..PodEndpoint::default() })];
    let (sources, destinations) = direction.subject_and_peer(&stand_in[..], &peers[..]);
    let [with_certain, with_possible] = [certain, possible].map(|policies| {
        let answer = check(index, Reachability::new(&policies), [sources, destinations], transport);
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

//! Finds other policies that allow more for the same pods. Policies add up, so protect mode does not
//! deny what they allow.

use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;

use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use netenf_policy::{Direction, Endpoint, Layer, Peer, PodEndpoint, Policy, TransportSet};
use netenf_proposals::text::transports_text;

use super::cluster::warning;
use super::{Check, CheckName};
use crate::query::qualified_name;
use crate::reachability::Reachability;

/// Stands for the internet. It is reserved for documentation, so no cluster has it.
const PUBLIC_ADDRESS: IpAddr = IpAddr::V4(Ipv4Addr::new(198, 51, 100, 201));

/// Warns about each of the `others` that allows a connection which `policy` would deny.
pub(super) fn check(index: &Index, others: &Reachability, policy: &Arc<Policy>) -> Option<Check> {
    // The tier of a policy depends on the network plugin.
    let policy = &index.as_evaluated(policy)?;
    let namespace =
        policy.object.namespace.as_ref().filter(|_| policy.tier.layer == Layer::Network)?;
    let workloads = index.workload_labels(namespace);
    let workloads = workloads.filter(|(_, labels)| policy.subject.pods.matches(labels));
    let mut pods: Vec<Endpoint> =
        workloads.filter_map(|(workload, _)| index.endpoints_of(workload)).flatten().collect();
    pods.retain(|endpoint| policy.selects(endpoint));
    if pods.is_empty() {
        let labels = policy.subject.pods.labels.clone();
        pods.push(Endpoint::Pod(PodEndpoint { labels, ..index.any_pod_in(namespace) }));
    }
    let mut details = Vec::new();
    for direction in Direction::BOTH {
        let Some(own) = in_direction(policy, direction) else { continue };
        for other in others.applying(Layer::Network, direction, &pods).policies {
            let other = in_direction(&other.policy, direction);
            details
                .extend(other.and_then(|other| describe(index, [&own, &other], direction, &pods)));
        }
    }
    let check = warning(CheckName::Open, "other policies that allow more for its pods", details)?;
    let hint = "narrow or delete them after the promotion, or accept with --accept open";
    Some(Check { hint: Some(hint.to_owned()), ..check })
}

/// The policy without its rules for the other direction; `None` if it has none for this one.
pub(super) fn in_direction(policy: &Policy, direction: Direction) -> Option<Arc<Policy>> {
    policy.rules(direction)?;
    Some(Arc::new(match direction {
        Direction::Ingress => Policy { egress: None, ..policy.clone() },
        Direction::Egress => Policy { ingress: None, ..policy.clone() },
    }))
}

/// Names the first peer for which `other` allows more than `own`.
fn describe(
    index: &Index,
    [own, other]: [&Arc<Policy>; 2],
    direction: Direction,
    pods: &[Endpoint],
) -> Option<String> {
    other.peers(direction).next()?;
    let (alone, together) = (Reachability::new([own]), Reachability::new([own, other]));
    let added = |peers: &[Endpoint]| -> TransportSet {
        let (sources, destinations) = direction.subject_and_peer(pods, peers);
        let allowed =
            |reach: &Reachability| reach.allowed_transports(sources, destinations).any_pair;
        allowed(&together).difference(&allowed(&alone))
    };
    let is_named = |workload: &&Workload| {
        let labels = index.labels(workload).unwrap_or_default();
        let pod = PodEndpoint { labels, ..index.any_pod_in(&workload.namespace) };
        let mut peers = other.peers(direction);
        peers.any(|peer| matches!(peer, Peer::Pods(set) if set.contains(pod.selectable())))
    };
    let blocks = other.blocks().flat_map(|block| [block.network(), block.broadcast()]);
    let outside = [PUBLIC_ADDRESS].into_iter().chain(blocks).map(|address| {
        let name = if address == PUBLIC_ADDRESS {
            "addresses outside the cluster".to_owned()
        } else {
            format!("addresses such as {address}")
        };
        (name, vec![Endpoint::Address(address)])
    });
    let workloads = index.top_workloads().filter(is_named);
    let workloads = workloads
        .filter_map(|workload| Some((qualified_name(workload), index.endpoints_of(workload)?)));
    let (peer, transports) = outside
        .chain(workloads)
        .map(|(name, peers)| (name, added(&peers)))
        .find(|(_, transports)| !transports.is_empty())?;
    let preposition = if direction == Direction::Ingress { "from" } else { "to" };
    let effect = if other.tier.isolates() {
        "; it isolates the pods already, so protecting denies nothing more"
    } else {
        ""
    };
    let transports = transports_text(&transports);
    Some(format!("{} allows {transports} {preposition} {peer}{effect}", other.object))
}

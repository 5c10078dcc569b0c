//! Compares the selectors of a policy with the pods that exist. Labels may have changed since the
//! policy was learned, or may have been inferred from flows.

use std::collections::BTreeSet;

use netenf_api::{Direction, RuleEvidence};
use netenf_learn as learn;
use netenf_learn::Workload;
use netenf_objects::{Index, translation};
use netenf_policy::{Endpoint, Peer, PodEndpoint, Policy, Transport};
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::render::port_protocol;

use super::network_policy;
use crate::query::qualified_name;

/// How many pods of a workload are named.
const MAX_NAMED: usize = 3;

/// Describes the pods that the selectors of `object` miss: of its own workload, and of the peers
/// that its rules were learned from. There is one sentence for each workload. Workloads that the
/// index does not know are left out, and so are pods on the host's network, which no selector
/// matches.
pub fn find_missed_pods(index: &Index, object: &Resource) -> Vec<String> {
    missed_pods(index, object, network_policy(object).as_ref())
}

/// The same, with the model of an object whose rules the network plugin enforces.
pub(super) fn missed_pods(
    index: &Index,
    object: &Resource,
    policy: Option<&Policy>,
) -> Vec<String> {
    let mut missed: Vec<String> = own_pods(index, object).into_iter().collect();
    if let (Some(policy), Some(direction)) = (policy, object.direction()) {
        let rules = object.evidence().iter().filter(|rule| !rule.refused);
        let peers = rules.filter_map(|rule| peer_pods(index, policy, direction, rule));
        missed.extend(peers.collect::<BTreeSet<_>>());
        missed.extend(ignored_labels(index, policy));
    }
    missed
}

/// Names the labels in selectors that the network plugin does not see.
fn ignored_labels(index: &Index, policy: &Policy) -> BTreeSet<String> {
    let peers = policy
        .all_peers()
        .filter_map(|peer| if let Peer::Pods(pods) = peer { Some(pods) } else { None });
    let keys = peers.chain([&policy.subject]).filter_map(|set| index.ignored_label(&set.pods));
    keys.map(|key| {
        format!("the network plugin ignores the label {key}, so its selector matches no pod")
    })
    .collect()
}

/// The workload that the object is for.
pub(super) fn target(object: &Resource) -> Option<Workload> {
    let target = object.target_ref()?;
    Some(Workload::new(object.key().namespace, target.workload_kind(), target.name.as_str()))
}

/// The pods of the object's workload that its selector does not match.
fn own_pods(index: &Index, object: &Resource) -> Option<String> {
    let workload = target(object)?;
    let selector = translation::selector(object.selector()?).0;
    let pods = pods_of(index, &workload);
    let missed: Vec<&PodEndpoint> =
        pods.iter().filter(|pod| !selector.matches(&pod.labels)).collect();
    describe(&missed, pods.len(), &workload)
        .map(|missed| format!("the policy does not apply to {missed}"))
}

/// The pods of a rule's peer that the policy does not match any more: it would if they had the
/// labels that were learned. A rule that a person changed is theirs.
fn peer_pods(
    index: &Index,
    policy: &Policy,
    direction: Direction,
    rule: &RuleEvidence,
) -> Option<String> {
    let (peer, port) = (&rule.peer, rule.port?);
    let (kind, name) = (peer.kind.as_deref()?, peer.name.as_deref()?);
    let workload = Workload::new(peer.namespace.as_deref()?, kind, name);
    let pods = Some(pods_of(index, &workload)).filter(|pods| !pods.is_empty())?;
    let learned = translation::selector(rule.selector.as_ref()?).0;
    let protocol = port_protocol(rule.protocol)?;
    let (side, word) = match direction {
        Direction::Ingress => (learn::Direction::Ingress, "ingress"),
        Direction::Egress => (learn::Direction::Egress, "egress"),
    };
    let allows = |pod: PodEndpoint| {
        policy.allows(side, &Endpoint::Pod(pod), Transport::Port(protocol, port))
    };
    let is_missed = |pod: &&PodEndpoint| {
        !learned.matches(&pod.labels)
            && allows(PodEndpoint { labels: learned.labels.clone(), ..(*pod).clone() })
            && !allows((*pod).clone())
    };
    let missed: Vec<&PodEndpoint> = pods.iter().filter(is_missed).collect();
    describe(&missed, pods.len(), &workload)
        .map(|missed| format!("the {word} rules do not match {missed}"))
}

/// The pods of a workload, or one with the labels of its template if none runs.
fn pods_of(index: &Index, workload: &Workload) -> Vec<PodEndpoint> {
    let endpoints = index.endpoints_of(workload).into_iter().flatten();
    let pods = endpoints.filter_map(|endpoint| match endpoint {
        Endpoint::Pod(pod) => Some(pod),
        _ => None,
    });
    pods.collect()
}

/// Names the missed ones of `all` pods; `None` if there are none.
fn describe(missed: &[&PodEndpoint], all: usize, workload: &Workload) -> Option<String> {
    let workload = qualified_name(workload);
    if missed.is_empty() {
        return None;
    }
    if missed.len() == all {
        return Some(format!("any pod of {workload}"));
    }
    let mut names: Vec<&str> = missed.iter().filter_map(|pod| pod.name.as_deref()).collect();
    names.sort_unstable();
    let more = match names.len().saturating_sub(MAX_NAMED) {
        0 => String::new(),
        more => format!(" and {more} more"),
    };
    names.truncate(MAX_NAMED);
    Some(format!("{}{more} of {workload}", names.join(", ")))
}

#[cfg(test)]
mod tests;

//! A rule that policies lack, before it is written in their language.

use std::sync::Arc;

use netenf_learn::Workload;
use netenf_policy::{
    Direction, Endpoint, Labels, Layer, Peer, Policy, PolicyObject, Protocol, Selector, Tier,
};
use netenf_proposals::backend::Target;

use crate::reachability::Reachability;

/// A rule that one end of a connection lacks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MissingRule {
    /// Whether the network plugin or the mesh lacks it.
    pub layer: Layer,
    /// The direction of the policy.
    pub direction: Direction,
    /// The pods whose policy lacks it.
    pub subject: Subject,
    /// The other end.
    pub peer: Target,
    /// For the mesh, the client's identity; `None` if it has none.
    pub identity: Option<Arc<str>>,
    /// Never empty.
    pub ports: Vec<(Protocol, u16)>,
    /// For Cilium's DNS proxy, the name that may be looked up, or `*`.
    pub lookups: Option<String>,
    /// The policies of this layer and direction that select the subject.
    pub policies: Vec<SelectingPolicy>,
    /// Those of the other direction.
    pub opposite_policies: Vec<SelectingPolicy>,
}

/// The pods of a workload, a proxy or a namespace.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Subject {
    /// Their namespace.
    pub namespace: Arc<str>,
    /// The name of the workload, without its kind.
    pub name: Arc<str>,
    /// Their name in messages.
    pub title: String,
    /// Empty for a namespace.
    pub selector: Selector,
}

/// A policy that selects a subject.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SelectingPolicy {
    /// The whole object.
    pub object: PolicyObject,
    /// The path of one of its rules, such as `specs[1].ingress[0]`, if its kind can have several specs.
    pub rule_path: Option<Arc<str>>,
    /// Its tier.
    pub tier: Tier,
    /// Whether it is also for other workloads, or is a default-deny.
    pub is_shared: bool,
}

impl MissingRule {
    /// Whether `other` is for the same policy and the same peer.
    pub fn has_same_ends(&self, other: &Self) -> bool {
        (self.layer, self.direction, &self.subject)
            == (other.layer, other.direction, &other.subject)
            && (&self.peer, &self.identity) == (&other.peer, &other.identity)
            && self.is_staged() == other.is_staged()
    }

    /// Whether only staged policies of Calico lack it.
    pub fn is_staged(&self) -> bool {
        !self.policies.is_empty()
            && self.policies.iter().all(|policy| policy.object.kind.starts_with("Staged"))
    }

    /// Whether it admits every client, since the mesh cannot tell this one from others.
    pub fn is_for_every_client(&self) -> bool {
        self.layer == Layer::Mesh && self.identity.is_none()
    }
}

impl SelectingPolicy {
    /// The policies in force for `pods`, which belong to `subject`.
    pub(super) fn of_subject(
        reach: &Reachability,
        workloads: &[(Workload, Vec<Endpoint>)],
        layer: Layer,
        direction: Direction,
        subject: &Subject,
        pods: &[Endpoint],
    ) -> Vec<Self> {
        let Some(first) = pods.iter().find_map(Endpoint::as_pod) else { return Vec::new() };
        let selects = |policy: &Policy, endpoint: &Endpoint| {
            endpoint.as_pod().is_some_and(|pod| policy.subject.pods.matches(&pod.labels))
                && reach
                    .in_force(direction, &reach.prepare(endpoint.clone()))
                    .any(|other| other.object == policy.object)
        };
        let is_subject = |endpoint: &Endpoint| {
            let pod = endpoint.as_pod();
            pod.is_some_and(|pod| {
                pod.namespace == first.namespace && subject.selector.matches(&pod.labels)
            })
        };
        let is_shared = |policy: &Policy| {
            let is_specific = if subject.selector.is_empty() {
                let mut rules = policy.rules(direction).into_iter().flatten();
                policy.subject.pods.is_empty()
                    && policy.object.namespace.is_some()
                    && rules.any(|rule| !rule.peers.is_empty())
            } else {
                !policy.subject.pods.matches(&Labels::default())
            };
            let others =
                workloads.iter().filter(|(_, endpoints)| !endpoints.iter().any(is_subject));
            !is_specific
                || !pods.iter().all(|pod| selects(policy, pod))
                || others.flat_map(|(_, endpoints)| endpoints).any(|pod| selects(policy, pod))
        };
        let pod = reach.prepare(Endpoint::Pod(first.clone()));
        let policies = reach.in_force(direction, &pod).filter(|policy| policy.tier.layer == layer);
        let describe = |policy: &Arc<Policy>| Self {
            object: policy.object.whole(),
            rule_path: policy
                .rules(direction)
                .into_iter()
                .flatten()
                .find_map(|rule| rule.name.clone()),
            tier: policy.tier.clone(),
            is_shared: is_shared(policy),
        };
        policies.map(describe).collect()
    }
}

/// The peer as the `policies` of the subject name it already, or else without the label of its shard.
pub(super) fn usual_peer<'a>(
    peer: Target,
    policies: impl Iterator<Item = &'a Arc<Policy>>,
    workloads: &[(Workload, Vec<Endpoint>)],
) -> Target {
    let Target::Pods(namespace, mut selector) = peer else { return peer };
    let of_all_shards = selector.labels.filtered(|key| !key.ends_with("/shard"));
    if !of_all_shards.is_empty() {
        selector.labels = of_all_shards;
    }
    let is_same = |known: &&Selector| {
        let near = workloads.iter().filter(|(workload, _)| workload.namespace == namespace);
        let mut pods = near.flat_map(|(_, pods)| pods).filter_map(Endpoint::as_pod);
        !known.labels.is_empty()
            && known.requirements.is_empty()
            && selector.labels.contains_all(&known.labels)
            && pods.all(|pod| known.matches(&pod.labels) == selector.matches(&pod.labels))
    };
    let rules = policies.flat_map(|policy| policy.ingress.iter().chain(&policy.egress).flatten());
    let mut known = rules.flat_map(|rule| &rule.peers).filter_map(|peer| {
        let Peer::Pods(set) = peer else { return None };
        (set.only_namespace() == Some(&*namespace)).then_some(&set.pods)
    });
    let known = known.find(is_same).cloned();
    Target::Pods(namespace.clone(), known.unwrap_or(selector))
}

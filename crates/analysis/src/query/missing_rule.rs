//! A rule that policies lack, before it is written in their language.

use std::sync::Arc;

use netenf_learn::Workload;
use netenf_policy::{Direction, Endpoint, Layer, Policy, PolicyObject, Protocol, Selector};
use netenf_proposals::backend::Target;

use crate::reachability::Reachability;

/// The labels that usually name an application.
const NAME_LABELS: [&str; 4] = ["app", "app.kubernetes.io/name", "k8s-app", "name"];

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
}

/// The pods of a workload or of a proxy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Subject {
    /// Their namespace.
    pub namespace: Arc<str>,
    /// The name of the workload, without its kind.
    pub name: Arc<str>,
    /// Their name in messages.
    pub title: String,
    /// Never empty.
    pub selector: Selector,
}

/// A policy that selects a subject.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SelectingPolicy {
    /// The whole object.
    pub object: PolicyObject,
    /// The path of one of its rules, such as `specs[1].ingress[0]`, if its kind can have several specs.
    pub rule_path: Option<Arc<str>>,
    /// Whether it is also for other workloads, known or not.
    pub is_shared: bool,
}

impl MissingRule {
    /// Whether `other` is for the same policy and the same peer.
    pub fn has_same_ends(&self, other: &Self) -> bool {
        (self.layer, self.direction, &self.subject)
            == (other.layer, other.direction, &other.subject)
            && (&self.peer, &self.identity) == (&other.peer, &other.identity)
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
            pod.is_some_and(|pod| pod.namespace == first.namespace && pod.labels == first.labels)
        };
        let is_shared = |policy: &Policy| {
            // A policy is meant for other pods too, unless it asks for the name or the whole selector.
            let requires = |key: &str| {
                !policy.subject.pods.matches(&first.labels.filtered(|other| other != key))
            };
            let keys = || subject.selector.labels.iter().map(|(key, _)| key);
            let is_specific = keys().filter(|key| NAME_LABELS.contains(key)).any(requires)
                || (keys().len() > 0 && keys().all(requires));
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
            is_shared: is_shared(policy),
        };
        policies.map(describe).collect()
    }
}

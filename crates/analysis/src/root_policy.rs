//! Istio policies in the root namespace, which select pods of all namespaces.
//!
//! A policy is learned for one workload. In the root namespace, an `AuthorizationPolicy` with its
//! selector also applies to the pods of other namespaces that have the same labels, and denies
//! their traffic.

use std::collections::BTreeSet;

use netenf_api::Backend;
use netenf_learn::label::is_volatile;
use netenf_learn::proposal::{ObservedEdge, ObservedEndpoint};
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::index::Index;
use netenf_objects::translation;
use netenf_policy::{Labels, Selector};
use netenf_proposals::lifecycle::Resource;

/// The most workloads that a message lists.
const MAX_LISTED: usize = 5;

/// What a policy of the root namespace selects in other namespaces.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reach {
    /// The workloads of other namespaces that it selects, as far as they are known.
    pub workloads: BTreeSet<Workload>,
    /// Whether the objects of the cluster are known, so that no workload is missing.
    pub is_complete: bool,
    /// Labels that select the policy's own pods and none of `workloads`, if there are such labels.
    pub narrower: Option<Labels>,
}

/// Whether the policies of `backend` select pods of all namespaces if they are in a certain one.
pub const fn has_root_namespace(backend: Backend) -> bool {
    match backend {
        Backend::Kubernetes => false,
        Backend::Istio => true,
    }
}

/// What `object` selects in other namespaces; `None` if it is not an Istio policy in the root
/// namespace. Workloads are known from the index, and from `edges`.
pub fn find_reach(index: &Index, object: &Resource, edges: &[ObservedEdge]) -> Option<Reach> {
    let namespace = object.key().namespace;
    if !has_root_namespace(object.backend()) || !index.is_istio_root_namespace(&namespace) {
        return None;
    }
    let selector = translation::selector(object.selector()?).0;
    let indexed = index.selected_in_other_namespaces(&namespace, &selector);
    let mut others: Vec<(Workload, Labels)> = indexed
        .into_iter()
        .map(|workload| (workload.clone(), index.labels(&workload).unwrap_or_default()))
        .collect();
    let endpoints = edges.iter().flat_map(|edge| [&*edge.source, &*edge.destination]);
    others.extend(endpoints.filter_map(observed_workload).filter(|(workload, labels)| {
        *workload.namespace != *namespace && selector.matches(labels)
    }));
    let labels: Vec<&Labels> = others.iter().map(|(_, labels)| labels).collect();
    let narrower =
        own_labels(index, object, &selector).and_then(|own| narrow(&selector, &own, labels));
    Some(Reach {
        narrower,
        workloads: others.into_iter().map(|(workload, _)| workload).collect(),
        // The objects of one namespace show nothing about the others.
        is_complete: index.top_workloads().any(|workload| *workload.namespace != *namespace),
    })
}

impl Reach {
    /// Whether the policy certainly selects no pods of other namespaces.
    pub fn is_contained(&self) -> bool {
        self.is_complete && self.workloads.is_empty()
    }

    /// The workloads in one sentence.
    pub fn describe(&self) -> String {
        let names: Vec<String> = self
            .workloads
            .iter()
            .take(MAX_LISTED)
            .map(|it| format!("{}/{}/{}", it.namespace, it.kind.to_lowercase(), it.name))
            .collect();
        let more = match self.workloads.len().saturating_sub(MAX_LISTED) {
            0 => String::new(),
            more => format!(" and {more} more"),
        };
        match (names.is_empty(), self.is_complete) {
            (false, _) => {
                format!("it also selects pods of other namespaces: {}{more}", names.join(", "))
            }
            (true, true) => "it selects no pods of other namespaces".to_owned(),
            (true, false) => "whether it selects pods of other namespaces is not known".to_owned(),
        }
    }

    /// What a person can do if the policy reaches further than its namespace.
    pub fn next_step(&self) -> String {
        let reason = "policies in Istio's root namespace apply to all namespaces";
        match &self.narrower {
            _ if self.workloads.is_empty() => {
                format!("{reason}; give the objects of the cluster with --cluster-state")
            }
            Some(labels) => {
                let labels: Vec<String> =
                    labels.iter().map(|(key, value)| format!("{key}: {value}")).collect();
                format!(
                    "{reason}; select only its own pods with spec.istio.selector.matchLabels: {{{}}}",
                    labels.join(", ")
                )
            }
            None => format!(
                "{reason}; give its pods a label that no others have, and add it to spec.istio.selector"
            ),
        }
    }
}

fn observed_workload(endpoint: &ObservedEndpoint) -> Option<(Workload, Labels)> {
    let peer = &endpoint.peer;
    let (namespace, kind, name) = (peer.namespace.clone()?, peer.kind.clone()?, peer.name.clone()?);
    Some((Workload::new(namespace, kind, name), endpoint.labels.clone()?))
}

/// The labels that the policy's own pods have in common: those of its workload, or else of all
/// workloads of its namespace that it selects.
fn own_labels(index: &Index, object: &Resource, selector: &Selector) -> Option<Labels> {
    let namespace = object.key().namespace;
    let target = object
        .target_ref()
        .map(|it| Workload::new(namespace.as_str(), it.kind.to_string(), it.name.as_str()));
    if let Some(labels) = target.and_then(|workload| index.labels(&workload)) {
        return Some(labels);
    }
    let own = index.workloads().filter(|workload| *workload.namespace == *namespace);
    let own = own.filter_map(|workload| index.labels(workload));
    own.filter(|labels| selector.matches(labels)).reduce(|one, other| one.intersection(&other))
}

/// Adds labels of `own` to the selector until it selects none of `others`.
fn narrow(selector: &Selector, own: &Labels, mut others: Vec<&Labels>) -> Option<Labels> {
    // A requirement cannot be written to an AuthorizationPolicy.
    if !selector.requirements.is_empty() {
        return None;
    }
    let mut labels: Vec<(&str, &str)> = selector.labels.iter().collect();
    while !others.is_empty() {
        let candidates = own.iter().filter(|(key, _)| !is_volatile(key, own));
        let excluded = |(key, value): (&str, &str)| {
            others.iter().filter(|other| other.value(key) != Some(value)).count()
        };
        // Of equally good labels the first, so that the result is always the same.
        let best = candidates.max_by_key(|label| (excluded(*label), std::cmp::Reverse(*label)))?;
        if excluded(best) == 0 {
            return None;
        }
        others.retain(|other| other.value(best.0) == Some(best.1));
        labels.push(best);
    }
    Some(labels.into_iter().collect())
}

#[cfg(test)]
mod tests;

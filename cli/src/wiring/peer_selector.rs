//! Finds the label selector for the pods of a peer.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_api::PeerRef;
use netenf_learn::label;
use netenf_learn::proposal::{ObservedEdge, ObservedEndpoint};
use netenf_policy::Selector;
use netenf_proposals::render;
use netenf_store::Stored;

use super::session::Session;
use crate::error::CommandError;

/// The selector of the peer's own proposal or policy, else one from the labels of recorded
/// connections.
pub(crate) fn resolve(
    session: &Session,
    peer: &PeerRef,
) -> Result<Option<LabelSelector>, CommandError> {
    let is_own = |stored: &&Stored| {
        peer.namespace.as_ref() == Some(&stored.object.key().namespace)
            && stored.object.target_ref().is_some_and(|one| {
                Some(one.kind.to_string()) == peer.kind && Some(&one.name) == peer.name.as_ref()
            })
    };
    let mut objects = session.listing().objects.iter().filter(is_own);
    let selector = objects.find_map(|stored| stored.object.kubernetes()?.pod_selector.clone());
    match selector {
        Some(selector) => Ok(Some(selector)),
        None => Ok(from_edges(session.edges()?, peer)),
    }
}

/// The labels that all pods of the peer had, without those that change with each rollout. `None` if
/// another workload also has them.
pub(super) fn from_edges(edges: &[ObservedEdge], peer: &PeerRef) -> Option<LabelSelector> {
    let endpoints = || edges.iter().flat_map(|edge| [&edge.source, &edge.destination]);
    let is_own = |endpoint: &ObservedEndpoint| {
        (
            endpoint.peer.kind.as_deref(),
            endpoint.peer.namespace.as_deref(),
            endpoint.peer.name.as_deref(),
        ) == (peer.kind.as_deref(), peer.namespace.as_deref(), peer.name.as_deref())
    };
    let own = endpoints()
        .filter(|endpoint| is_own(endpoint))
        .filter_map(|endpoint| endpoint.labels.clone());
    let common = label::stable(&own.reduce(|one, other| one.intersection(&other))?);
    let is_shared = endpoints().any(|endpoint| {
        endpoint.peer.namespace.as_deref() == peer.namespace.as_deref()
            && !is_own(endpoint)
            && endpoint.labels.as_ref().is_some_and(|labels| labels.contains_all(&common))
    });
    let is_usable = !common.is_empty() && !is_shared;
    is_usable.then(|| render::selector(&Selector::of_labels(common)))
}

//! Connections through a waypoint. They are checked twice: the waypoint sees the client, and the
//! pod sees the waypoint.

use std::sync::Arc;

use netenf_objects::Index;
use netenf_policy::{Endpoint, Labels, PodEndpoint, Waypoint};

const GATEWAY_NAME: &str = "gateway.networking.k8s.io/gateway-name";

/// The identity with which a waypoint calls pods.
pub(super) fn identity(waypoint: &Waypoint, trust_domain: &str) -> Arc<str> {
    // Istio runs a waypoint as a ServiceAccount with the name of its Gateway.
    format!("{trust_domain}/ns/{}", waypoint.gateway.replacen('/', "/sa/", 1)).into()
}

/// The server as its waypoint sees it.
pub fn at(waypoint: &Waypoint, server: &Endpoint) -> Endpoint {
    let mut server = server.clone();
    if let Endpoint::Pod(pod) = &mut server {
        pod.traits.waypoint = Some(waypoint.clone());
    }
    server
}

/// The pods of a waypoint. Manifests have only its Gateway, so one with Istio's labels stands for
/// them.
pub(super) fn pods_of(index: &Index, waypoint: &Waypoint) -> Vec<Endpoint> {
    let (namespace, selector) = selector_of(waypoint);
    let running = index.endpoints_with_labels(&namespace, selector.clone());
    if !running.is_empty() {
        return running;
    }
    let name = selector.value(GATEWAY_NAME).unwrap_or_default();
    let labels = Labels::from_iter([
        (GATEWAY_NAME, name),
        ("gateway.istio.io/managed", "istio.io-mesh-controller"),
        ("istio.io/dataplane-mode", "none"),
    ]);
    let pod = PodEndpoint { labels, ..index.pod_in(&namespace) };
    vec![Endpoint::Pod(index.with_traits(pod, Some(name.into())))]
}

/// The namespace of a waypoint, and the labels that select its pods.
pub(super) fn selector_of(waypoint: &Waypoint) -> (Arc<str>, Labels) {
    let (namespace, name) = waypoint.gateway.split_once('/').unwrap_or_default();
    (namespace.into(), Labels::from_iter([(GATEWAY_NAME, name)]))
}

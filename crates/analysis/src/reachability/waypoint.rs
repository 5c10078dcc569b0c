//! Connections through a waypoint. They are checked twice: the waypoint sees the client, and the
//! pod sees the waypoint.

use std::sync::Arc;

use netenf_objects::Index;
use netenf_policy::{
    DEFAULT_TRUST_DOMAIN, Endpoint, Labels, Layer, PodEndpoint, TransportSet, Waypoint,
};

use super::equivalence::EquivalenceClass;
use super::{AllowedTransports, Reachability};
use crate::hop::Proxy;

const GATEWAY_NAME: &str = "gateway.networking.k8s.io/gateway-name";

/// The part of a way through a waypoint that does not depend on the client.
pub(crate) struct Way {
    waypoint: Waypoint,
    trust_domain: Arc<str>,
    ports: AllowedTransports,
    /// Those of them that the network allows from the waypoint to the servers.
    open: AllowedTransports,
    pods: Vec<EquivalenceClass>,
    /// The servers as the waypoint sees them; `None` if no policy is for waypoints.
    fronts: Option<Vec<EquivalenceClass>>,
}

/// The client as the pods behind a waypoint see it.
pub(crate) fn behind(waypoint: &Waypoint, trust_domain: &str, client: &Endpoint) -> Endpoint {
    let Endpoint::Pod(pod) = client else { return client.clone() };
    // Istio runs a waypoint as a ServiceAccount with the name of its Gateway.
    let identity = format!("{trust_domain}/ns/{}", waypoint.gateway.replacen('/', "/sa/", 1));
    Endpoint::Pod(PodEndpoint { identity: Some(identity.into()), ..pod.clone() })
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
pub(crate) fn pods_of(index: &Index, waypoint: &Waypoint) -> Vec<Endpoint> {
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

impl Reachability {
    /// The ways through waypoints to `servers`.
    pub(crate) fn ways_to(
        &self,
        index: &Index,
        trust_domain: Option<&str>,
        servers: &[EquivalenceClass],
    ) -> Vec<Way> {
        let waypoints =
            representatives(servers).find_map(Endpoint::as_pod).map(|pod| index.waypoints(pod));
        let way = |(waypoint, ports): (Waypoint, TransportSet)| {
            let (ports, pods) = (
                AllowedTransports::from(ports),
                self.equivalence_classes(&pods_of(index, &waypoint)),
            );
            let fronts: Vec<_> = representatives(servers).map(|pod| at(&waypoint, pod)).collect();
            Way {
                open: self
                    .allowed_by(&[Layer::Network], &pods, servers)
                    .combine(&ports, TransportSet::intersection),
                fronts: self.has_waypoint_policies.then(|| self.equivalence_classes(&fronts)),
                trust_domain: trust_domain.unwrap_or(DEFAULT_TRUST_DOMAIN).into(),
                waypoint,
                ports,
                pods,
            }
        };
        waypoints.into_iter().flatten().map(way).collect()
    }

    /// What is allowed directly or on one of the `ways` to the servers.
    pub(crate) fn allowed_on_any_way(
        &self,
        [clients, servers]: [&[EquivalenceClass]; 2],
        ways: &[Way],
    ) -> AllowedTransports {
        let (mut direct, mut through) =
            (self.allowed_between(clients, servers), AllowedTransports::default());
        for way in
            ways.iter().filter(|_| clients.iter().all(|client| client.proxy == Proxy::Ztunnel))
        {
            let mut allowed = self
                .allowed_by(&[Layer::Network], clients, &way.pods)
                .combine(&way.open, TransportSet::intersection);
            if let Some(fronts) = &way.fronts {
                allowed = allowed.combine(
                    &self.allowed_by(&[Layer::Mesh], clients, fronts),
                    TransportSet::intersection,
                );
            }
            if !allowed.is_empty() {
                let proxied: Vec<_> = representatives(clients)
                    .map(|client| behind(&way.waypoint, &way.trust_domain, client))
                    .collect();
                let at_pods =
                    self.allowed_by(&[Layer::Mesh], &self.equivalence_classes(&proxied), servers);
                through = through.combine(
                    &allowed.combine(&at_pods, TransportSet::intersection),
                    TransportSet::union,
                );
            }
            // The waypoint of a pod leaves no direct way.
            if way.waypoint.service.is_none() {
                direct = direct.combine(&way.ports, TransportSet::difference);
            }
        }
        direct.combine(&through, TransportSet::union)
    }
}

fn representatives(classes: &[EquivalenceClass]) -> impl Iterator<Item = &Endpoint> {
    classes.iter().map(|class| &class.endpoints()[0])
}

/// The namespace of a waypoint, and the labels that select its pods.
pub(crate) fn selector_of(waypoint: &Waypoint) -> (std::sync::Arc<str>, Labels) {
    let (namespace, name) = waypoint.gateway.split_once('/').unwrap_or_default();
    (namespace.into(), Labels::from_iter([(GATEWAY_NAME, name)]))
}

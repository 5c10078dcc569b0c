//! Evaluates connections between pods that do not run yet, such as those of manifests.
//!
//! They get what a mesh and a network plugin would know about them from the cluster's objects.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_objects::Index;
use netenf_policy::{
    Direction, Doubt, Endpoint, PodEndpoint, PodTraits, Policy, Protocol, TransportSet,
};

use crate::connection::{Call, Route, lookup};
use crate::preflight::Host;
use crate::query::QueryContext;
use crate::reachability::waypoint::Way;
use crate::reachability::{Answer, EquivalenceClass, Reachability};

/// Policies, and the objects that they refer to.
#[derive(Debug, Clone)]
pub struct ExpectedPods<'a> {
    context: QueryContext<'a>,
    /// The compiled policies for egress, and those for ingress.
    sides: [Reachability; 2],
}

/// An endpoint, prepared for the policies of one direction.
pub struct Prepared {
    direction: Direction,
    classes: Vec<EquivalenceClass>,
    ways: Vec<Way>,
}

impl<'a> ExpectedPods<'a> {
    /// Prepares `policies`.
    pub fn new(index: &'a Index, policies: &'a [Arc<Policy>]) -> Self {
        let sides =
            Direction::BOTH.map(|direction| Reachability::of_direction(policies, direction));
        Self { context: QueryContext::new(index, policies), sides }
    }

    /// Prepares an endpoint for [`Self::allowed_between`].
    pub fn prepare(&self, direction: Direction, endpoint: &Endpoint) -> Prepared {
        let reach = self.side(direction);
        let classes = reach.equivalence_classes(&[self.complete(endpoint)]);
        Prepared {
            direction,
            ways: reach.ways_to(self.context.index, self.context.trust_domain, &classes),
            classes,
        }
    }

    /// What their direction allows between two endpoints, directly or through a waypoint.
    pub fn allowed_between(&self, client: &Prepared, server: &Prepared) -> TransportSet {
        self.side(server.direction)
            .allowed_on_any_way([&client.classes, &server.classes], &server.ways)
            .any_pair
    }

    /// The same for endpoints that are asked about once.
    pub fn allowed(&self, direction: Direction, [client, server]: [&Endpoint; 2]) -> TransportSet {
        self.allowed_between(&self.prepare(direction, client), &self.prepare(direction, server))
    }

    /// What one direction allows to a client that calls the server as `host`. Fails if one
    /// of the `wanted` ports is not allowed, and may be.
    pub fn allowed_by_service(
        &self,
        direction: Direction,
        ends: [&Endpoint; 2],
        wanted: &TransportSet,
        host: &Host,
    ) -> Result<TransportSet, Doubt> {
        let QueryContext { index, trust_domain, .. } = self.context;
        let reach = self.side(direction);
        let [clients, servers] = &ends.map(|end| self.as_running(end));
        if direction == Direction::Egress
            && let Host::Names(names, _) = host
            && lookup::refusal(index, reach, [clients, servers], names).is_some()
        {
            return Ok(TransportSet::default());
        }
        let mut allowed = reach.allowed_transports(clients, servers).every_pair;
        // A range is checked at its first port, its first denied one, and those of waypoints.
        let waypoints = servers[0].as_pod().into_iter().flat_map(|pod| index.waypoints(pod));
        let of_waypoints = waypoints.map(|(_, ports)| wanted.intersection(&ports));
        let parts = of_waypoints.chain([wanted.clone(), wanted.difference(&allowed)]);
        let ports: BTreeSet<_> = parts.flat_map(|ports| first_ports(&ports)).collect();
        for transport @ (protocol, number) in ports {
            let ways = host.ways(index, [clients, servers], transport);
            let denials = ways.iter().filter_map(|via| {
                Route::new(index, trust_domain, Call { clients, servers, transport, via })
                    .denial(reach)
            });
            let mut port = TransportSet::default();
            port.insert(protocol, number..=number);
            allowed = match denials.reduce(Answer::stricter) {
                None => allowed.union(&port),
                Some(Answer { doubt: None, .. }) => allowed.difference(&port),
                Some(Answer { doubt: Some(doubt), .. }) => return Err(doubt),
            };
        }
        Ok(allowed)
    }

    /// The nodes of a workload on the host's network, if they are known.
    pub fn nodes_of(&self, workload: &netenf_learn::Workload) -> Option<Vec<Endpoint>> {
        self.context.index.endpoints_of(workload).filter(|nodes| {
            !nodes.is_empty()
                && nodes.iter().all(|node| node.as_pod().is_none() && node.node().is_some())
        })
    }

    /// The pod of a template, with the addresses and the injected proxies of those that run.
    pub fn as_running(&self, endpoint: &Endpoint) -> Vec<Endpoint> {
        let endpoint = self.complete(endpoint);
        let Some(template) = endpoint.as_pod().filter(|pod| !pod.labels.is_empty()) else {
            return vec![endpoint];
        };
        let index = self.context.index;
        let running = index.endpoints_with_labels(&template.namespace, template.labels.clone());
        let pods = running.iter().filter_map(Endpoint::as_pod).map(|pod| {
            let injected = pod.labels.iter().filter(|(key, _)| key.starts_with("linkerd.io/"));
            let labels = injected.chain(template.labels.iter()).collect();
            Endpoint::Pod(PodEndpoint {
                labels,
                addresses: pod.addresses.clone(),
                node: pod.node.clone(),
                traits: PodTraits {
                    lacks_enforcer: pod.traits.lacks_enforcer,
                    proxy_settings: pod.traits.proxy_settings.clone(),
                    possible_networks: pod.traits.possible_networks.clone(),
                    ..template.traits.clone()
                },
                ..template.clone()
            })
        });
        let pods: Vec<Endpoint> = pods.collect();
        if pods.is_empty() { vec![index.at_unknown_address(template.clone())] } else { pods }
    }

    fn side(&self, direction: Direction) -> &Reachability {
        direction.subject_and_peer(&self.sides[0], &self.sides[1]).0
    }

    /// The endpoint with its traits and its identity.
    fn complete(&self, endpoint: &Endpoint) -> Endpoint {
        let Endpoint::Pod(pod) = endpoint else { return endpoint.clone() };
        let pod = self.context.index.with_traits(pod.clone(), pod.traits.account.clone());
        self.context.with_identities(vec![Endpoint::Pod(pod)]).remove(0)
    }
}

/// The first port of each range.
fn first_ports(ports: &TransportSet) -> Vec<(Protocol, u16)> {
    let firsts = |protocol| ports.ports(protocol).map(move |range| (protocol, *range.start()));
    Protocol::ALL.into_iter().flat_map(firsts).collect()
}

//! Evaluates connections between pods that do not run yet, such as those of manifests.
//!
//! They get what a mesh and a network plugin would know about them from the cluster's objects.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_objects::Index;
use netenf_policy::connectivity::allowed_transports;
use netenf_policy::{
    Direction, Doubt, Endpoint, PodEndpoint, Policies, Policy, Protocol, TransportSet,
};

use crate::connection::{Call, Route, Via, lookup};
use crate::query::{NoRecordedSelectors, QueryContext, trust_domain};
use crate::reachability::waypoint::{at, behind, passes_waypoints};
use crate::reachability::{Answer, Reachability};

/// Policies, and the objects that they refer to.
#[derive(Debug, Clone)]
pub struct ExpectedPods<'a> {
    context: QueryContext<'a>,
    policies: Policies<'a>,
    /// The compiled policies for egress, and those for ingress.
    sides: Arc<[Reachability; 2]>,
    /// Whether a policy asks for more than labels and addresses.
    has_conditions: bool,
}

/// One way from a client to a server.
struct Way {
    ports: TransportSet,
    /// The pairs of endpoints that policies are asked about. All must be allowed.
    checks: Vec<[Endpoint; 2]>,
}

impl<'a> ExpectedPods<'a> {
    /// Prepares `policies`.
    pub fn new(index: &'a Index, policies: &'a [Arc<Policy>]) -> Self {
        let context = QueryContext {
            index,
            resources: &[],
            namespace: None,
            recorded_selectors: &NoRecordedSelectors,
            trust_domain: trust_domain(index, policies),
        };
        Self {
            has_conditions: context.trust_domain.is_some()
                || policies.iter().any(|policy| policy.conditions().next().is_some()),
            policies: Policies::new(policies.iter().map(|policy| &**policy)),
            sides: Arc::new(
                Direction::BOTH.map(|direction| Reachability::of_direction(policies, direction)),
            ),
            context,
        }
    }

    /// The same, for the ingress of `server` only.
    #[must_use]
    pub fn for_server(&self, server: &Endpoint) -> Self {
        // A policy for a waypoint selects no pod.
        if self.context.index.has_waypoint_policies() {
            return self.clone();
        }
        let policies = self.policies.selecting(&self.complete(server));
        Self { policies, sides: Arc::clone(&self.sides), ..*self }
    }

    /// What one direction allows, directly or through a waypoint.
    pub fn allowed(&self, direction: Direction, ends: [&Endpoint; 2]) -> TransportSet {
        if !self.has_conditions {
            return self.allowed_between(direction, ends);
        }
        let ways = self.ways(ends);
        self.allowed_on(direction, &ways)
    }

    /// What one direction allows to a client that calls the server by these host `names`. Fails if one
    /// of the `wanted` ports is not allowed, and may be.
    pub fn allowed_by_service(
        &self,
        direction: Direction,
        ends: [&Endpoint; 2],
        (wanted, names): (&TransportSet, &[String]),
    ) -> Result<TransportSet, Doubt> {
        let QueryContext { index, trust_domain, .. } = self.context;
        let reach = match direction {
            Direction::Egress => &self.sides[0],
            Direction::Ingress => &self.sides[1],
        };
        let [clients, servers] = &ends.map(|end| self.as_running(end));
        if direction == Direction::Egress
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
            let ways = Via::declared(index, [clients, servers], transport, names);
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

    /// The pod of a template, with the addresses and the injected proxies of those that run.
    fn as_running(&self, endpoint: &Endpoint) -> Vec<Endpoint> {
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
                ..template.clone()
            })
        });
        let pods: Vec<Endpoint> = pods.collect();
        if pods.is_empty() { vec![endpoint] } else { pods }
    }

    /// The direct way, without the ports of the pod's own waypoint, and those through waypoints.
    fn ways(&self, ends: [&Endpoint; 2]) -> Vec<Way> {
        let QueryContext { index, trust_domain, .. } = self.context;
        let [client, server] = ends.map(|end| self.complete(end));
        let (mut ways, mut direct) = (Vec::new(), TransportSet::all());
        if let Some((domain, pod)) = trust_domain.zip(server.as_pod())
            && passes_waypoints(index, &client)
        {
            for (waypoint, ports) in index.waypoints(pod) {
                if waypoint.service.is_none() {
                    direct = direct.difference(&ports);
                }
                let mut checks = vec![[behind(&waypoint, domain, &client), server.clone()]];
                if index.has_waypoint_policies() {
                    checks.push([client.clone(), at(&waypoint, &server)]);
                }
                ways.push(Way { ports, checks });
            }
        }
        ways.push(Way { ports: direct, checks: vec![[client, server]] });
        ways
    }

    fn allowed_on(&self, direction: Direction, ways: &[Way]) -> TransportSet {
        let on_way = |Way { ports, checks }: &Way| {
            let allowed =
                checks.iter().map(|ends| self.allowed_between(direction, ends.each_ref()));
            allowed.fold(ports.clone(), |all, allowed| all.intersection(&allowed))
        };
        ways.iter().map(on_way).fold(TransportSet::default(), |all, way| all.union(&way))
    }

    fn allowed_between(&self, direction: Direction, [from, to]: [&Endpoint; 2]) -> TransportSet {
        allowed_transports(&self.policies.transport_decisions(direction, from, to))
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

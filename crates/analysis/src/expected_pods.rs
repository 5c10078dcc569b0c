//! Evaluates connections between pods that do not run yet, such as those of manifests.
//!
//! They get what a mesh and a network plugin would know about them from the cluster's objects.

use std::sync::Arc;

use netenf_objects::Index;
use netenf_policy::{Direction, Doubt, Endpoint, PodEndpoint, PodTraits, Policy, TransportSet};

use crate::evaluator::connection::{CallEnds, allows_ports, lookup};
use crate::evaluator::reachability::Reachability;
use crate::evaluator::reachability::side::Compiled;
use crate::preflight::Host;
use crate::query::QueryContext;

/// Policies, and the objects that they refer to.
#[derive(Debug, Clone)]
pub struct ExpectedPods<'a> {
    context: QueryContext<'a>,
    /// The compiled policies for egress, and those for ingress.
    sides: [Reachability; 2],
}

impl<'a> ExpectedPods<'a> {
    /// Prepares `policies`.
    pub fn new(index: &'a Index, policies: &'a [Arc<Policy>]) -> Self {
        let sides =
            Direction::BOTH.map(|direction| Reachability::of_direction(policies, direction));
        Self { context: QueryContext::new(index, policies), sides }
    }

    /// Prepares an endpoint for [`Self::allowed_between`].
    fn prepare(&self, direction: Direction, endpoint: &Endpoint) -> Compiled {
        self.side(direction).prepare(self.complete(endpoint))
    }

    /// What one direction allows between two endpoints that are prepared for it, on any route.
    fn allowed_between(
        &self,
        direction: Direction,
        [client, server]: [&Compiled; 2],
    ) -> TransportSet {
        let ends = direction.subject_and_peer(client, server);
        self.side(direction).allowed(self.context.index, direction, ends)
    }

    /// The same for endpoints that are asked about once.
    pub fn allowed(&self, direction: Direction, ends: [&Endpoint; 2]) -> TransportSet {
        self.allowed_between(direction, ends.map(|end| self.prepare(direction, end)).each_ref())
    }

    /// Whether one direction allows all `ports` to a client that calls the server as `host`.
    ///
    /// # Errors
    /// If that depends on something that is not known.
    pub fn allows(
        &self,
        direction: Direction,
        ends: [&Endpoint; 2],
        ports: &TransportSet,
        host: &Host,
    ) -> Result<bool, Doubt> {
        let QueryContext { index, trust_domain, .. } = self.context;
        let reach = self.side(direction);
        let [clients, servers] = &ends.map(|end| self.as_running(end));
        if direction == Direction::Egress
            && let Host::Names(names, _) = host
            && lookup::refusal(index, reach, [clients, servers], names).is_some()
        {
            return Ok(false);
        }
        let ends = CallEnds { clients, servers };
        allows_ports(index, reach, trust_domain, ends, ports, |transport| {
            host.ways(index, ends, transport)
        })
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

//! Evaluates connections between pods that do not run yet, such as those of manifests.
//!
//! They get what a mesh and a network plugin would know about them from the cluster's objects.

use std::sync::Arc;

use netenf_objects::Index;
use netenf_policy::connectivity::allowed_transports;
use netenf_policy::{
    Connection, Direction, Doubt, Endpoint, Policies, Policy, Protocol, TransportSet, Waypoint,
};

use crate::query::{NoRecordedSelectors, QueryContext, trust_domain};
use crate::reachability::waypoint::{at, behind, passes_waypoints};

/// Policies, and the objects that they refer to.
#[derive(Debug, Clone)]
pub struct ExpectedPods<'a> {
    context: QueryContext<'a>,
    policies: Policies<'a>,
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
            trust_domain: trust_domain(policies),
        };
        Self {
            has_conditions: context.trust_domain.is_some()
                || policies.iter().any(|policy| policy.conditions().next().is_some()),
            policies: Policies::new(policies.iter().map(|policy| &**policy)),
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
        Self { policies, context: self.context, has_conditions: self.has_conditions }
    }

    /// What one direction allows, directly or through a waypoint.
    pub fn allowed(&self, direction: Direction, ends: [&Endpoint; 2]) -> TransportSet {
        if !self.has_conditions {
            return self.allowed_between(direction, ends);
        }
        let ways = self.ways(ends, |waypoint| waypoint.service.is_none());
        self.allowed_on(direction, &ways)
    }

    /// What one direction allows to a client that calls the Services of the server. Fails if one of
    /// the `wanted` ports is not allowed, and may be.
    pub fn allowed_by_service(
        &self,
        direction: Direction,
        ends: [&Endpoint; 2],
        wanted: &TransportSet,
    ) -> Result<TransportSet, Doubt> {
        if !self.has_conditions {
            return Ok(self.allowed_between(direction, ends));
        }
        let ways = self.ways(ends, |_| true);
        let allowed = self.allowed_on(direction, &ways);
        let denied = wanted.difference(&allowed);
        let mut doubts = ways.iter().filter_map(|way| {
            let denied = denied.intersection(&way.ports);
            let (protocol, port) = Protocol::ALL
                .into_iter()
                .find_map(|protocol| Some((protocol, *denied.ports(protocol).next()?.start())))?;
            let mut first = None;
            for [source, destination] in way.checks.iter().cloned() {
                let connection = Connection { source, destination, protocol, port };
                if !self.policies.explain_direction(direction, &connection).is_allowed {
                    first = first.or(Some(self.policies.doubt_in(&[direction], &connection)?));
                }
            }
            first
        });
        doubts.next().map_or(Ok(allowed), Err)
    }

    /// The direct way, without the ports of the waypoints that `replace` it, and those through
    /// waypoints.
    fn ways(&self, ends: [&Endpoint; 2], replace: fn(&Waypoint) -> bool) -> Vec<Way> {
        let QueryContext { index, trust_domain, .. } = self.context;
        let [client, server] = ends.map(|end| self.complete(end));
        let (mut ways, mut direct) = (Vec::new(), TransportSet::all());
        if let Some((domain, pod)) = trust_domain.zip(server.as_pod())
            && passes_waypoints(index, &client)
        {
            for (waypoint, ports) in index.waypoints(pod) {
                if replace(&waypoint) {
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

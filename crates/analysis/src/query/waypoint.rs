//! Checks a connection on its way, which for some clients leads through a waypoint.

use netenf_policy::{Endpoint, Protocol, Waypoint};

use super::QueryContext;
use crate::reachability::waypoint::{at, behind, passes_waypoints};
use crate::reachability::{Answer, Reachability};

/// A connection, with the way that its clients take.
#[derive(Clone, Copy)]
pub(crate) struct Route<'r> {
    pub(crate) clients: &'r [Endpoint],
    pub(crate) servers: &'r [Endpoint],
    /// The name of the Service that the clients call, if they call one.
    pub(crate) service: Option<&'r str>,
    pub(crate) transport: (Protocol, u16),
}

impl Route<'_> {
    /// The waypoint that some clients pass, if the mesh has policies.
    pub(super) fn waypoint(&self, context: &QueryContext<'_>) -> Option<Waypoint> {
        context.trust_domain.filter(|_| self.transport.0 == Protocol::Tcp)?;
        let waypoint = context.index.waypoint(self.servers.first()?.as_pod()?, self.service)?;
        self.clients
            .iter()
            .any(|client| passes_waypoints(context.index, client))
            .then_some(waypoint)
    }

    /// The answer if it denies a pair.
    pub(crate) fn denial(
        &self,
        context: &QueryContext<'_>,
        reach: &Reachability,
    ) -> Option<Answer> {
        let is_direct = self.waypoint(context).is_none();
        if is_direct && reach.allows([self.clients, self.servers], self.transport) {
            return None;
        }
        self.check(context, reach).filter(|answer| answer.denied > 0)
    }

    /// The answer for all clients; `None` if no pair has addresses of the same family.
    pub(crate) fn check(&self, context: &QueryContext<'_>, reach: &Reachability) -> Option<Answer> {
        let Self { clients, servers, transport, .. } = *self;
        let Some((waypoint, domain)) = self.waypoint(context).zip(context.trust_domain) else {
            return reach.check(clients, servers, transport);
        };
        let (passing, direct): (Vec<Endpoint>, Vec<Endpoint>) =
            clients.iter().cloned().partition(|client| passes_waypoints(context.index, client));
        let proxied: Vec<_> = passing.iter().map(|pod| behind(&waypoint, domain, pod)).collect();
        let through = reach.check(&proxied, servers, transport).and_then(|at_pods| {
            let is_denied = at_pods.denied > 0 && at_pods.doubt.is_none();
            if is_denied || !context.index.has_waypoint_policies() {
                return Some(at_pods);
            }
            let fronts: Vec<_> = servers.iter().map(|pod| at(&waypoint, pod)).collect();
            let at_waypoint = reach.check(&passing, &fronts, transport)?;
            Some(at_waypoint.stricter(at_pods))
        });
        [reach.check(&direct, servers, transport), through]
            .into_iter()
            .flatten()
            .reduce(Answer::plus)
    }
}

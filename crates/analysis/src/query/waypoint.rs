//! Connections through a waypoint. They are checked twice: the waypoint sees the client, and the
//! pod sees the waypoint.

use netenf_policy::{Endpoint, MeshMode, PodEndpoint, Protocol, Waypoint};

use super::QueryContext;
use crate::reachability::{Answer, Reachability};

/// The waypoint in front of some pods, and the clients that pass it and that do not.
pub(super) struct WaypointRoute {
    waypoint: Waypoint,
    passing: Vec<PodEndpoint>,
    pub(super) direct: Vec<Endpoint>,
}

impl WaypointRoute {
    /// The route to `servers`, which are called as `service` if that is set. `None` if no client
    /// passes a waypoint, or the mesh has no policies.
    pub(super) fn find(
        context: &QueryContext<'_>,
        (clients, servers): (&[Endpoint], &[Endpoint]),
        service: Option<&str>,
    ) -> Option<Self> {
        context.trust_domain?;
        let waypoint = context.index.waypoint(servers.first()?.as_pod()?, service)?;
        let (mut passing, mut direct) = (Vec::new(), Vec::new());
        for client in clients {
            match client
                .as_pod()
                .filter(|pod| context.index.mesh_mode(pod) == Some(MeshMode::Ambient))
            {
                Some(pod) => passing.push(pod.clone()),
                None => direct.push(client.clone()),
            }
        }
        (!passing.is_empty()).then_some(Self { waypoint, passing, direct })
    }

    pub(super) fn note(&self) -> String {
        format!(
            "the connection passes the waypoint {}, whose identity the pods see; network policies are evaluated without it",
            self.waypoint.gateway
        )
    }

    /// The answer for the clients that pass the waypoint.
    pub(super) fn check(
        &self,
        context: &QueryContext<'_>,
        reach: &Reachability,
        (servers, port): (&[Endpoint], u16),
    ) -> Option<Answer> {
        // Istio runs a waypoint as a ServiceAccount with the name of its Gateway.
        let identity = format!(
            "{}/ns/{}",
            context.trust_domain?,
            self.waypoint.gateway.replacen('/', "/sa/", 1)
        );
        let as_waypoint = |pod: &PodEndpoint| {
            Endpoint::Pod(PodEndpoint { identity: Some(identity.as_str().into()), ..pod.clone() })
        };
        let proxied: Vec<Endpoint> = self.passing.iter().map(as_waypoint).collect();
        let at_pods = reach.check(&proxied, servers, (Protocol::Tcp, port))?;
        if at_pods.denied > 0 || !context.index.has_waypoint_policies() {
            return Some(at_pods);
        }
        let mut fronts = servers.to_vec();
        for front in &mut fronts {
            if let Endpoint::Pod(pod) = front {
                pod.traits.waypoint = Some(self.waypoint.clone());
            }
        }
        let clients: Vec<Endpoint> = self.passing.iter().cloned().map(Endpoint::Pod).collect();
        reach.check(&clients, &fronts, (Protocol::Tcp, port))
    }
}

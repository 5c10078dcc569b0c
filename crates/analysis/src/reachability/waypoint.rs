//! Connections through a waypoint. They are checked twice: the waypoint sees the client, and the
//! pod sees the waypoint.

use std::collections::HashMap;
use std::sync::Arc;

use netenf_objects::Index;
use netenf_policy::{Condition, Endpoint, MeshMode, PodEndpoint, TransportSet, Waypoint};

use super::equivalence::EquivalenceClass;
use super::{AllowedTransports, ClassifiedWorkload, Reachability};

/// What is allowed between workloads on the ways through waypoints.
pub(super) struct WaypointRoutes<'e> {
    reach: &'e Reachability,
    workloads: &'e [ClassifiedWorkload<'e>],
    trust_domain: &'e str,
    /// For each workload, whether its pods pass waypoints.
    is_passing: Vec<bool>,
    /// For each workload, the ways to its pods.
    routes: Vec<Vec<Route>>,
    /// Cache: the pods of a workload with the identity of a waypoint.
    proxied: HashMap<(usize, Arc<str>), Vec<EquivalenceClass>>,
}

struct Route {
    waypoint: Waypoint,
    ports: TransportSet,
    /// The pods as the waypoint sees them; `None` if no policy is for waypoints.
    fronts: Option<Vec<EquivalenceClass>>,
}

/// Whether the connections of a client pass waypoints.
pub(crate) fn passes_waypoints(index: &Index, client: &Endpoint) -> bool {
    client.as_pod().is_some_and(|pod| index.mesh_mode(pod) == Some(MeshMode::Ambient))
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

impl<'e> WaypointRoutes<'e> {
    /// `None` if the mesh has no policies, or no workload has a waypoint.
    pub(super) fn new(
        reach: &'e Reachability,
        index: &'e Index,
        workloads: &'e [ClassifiedWorkload<'e>],
    ) -> Option<Self> {
        let policies = &reach.engine.cluster().policies;
        let trust_domain = super::trust_domain(index, policies.values())?;
        // In a comparison, the index may have the policies of the other side.
        let has_waypoint_policies = policies
            .values()
            .flat_map(|policy| policy.conditions())
            .any(|leaf| matches!(leaf, Condition::Waypoint(_) | Condition::WaypointService(_)));
        let routes_to = |(_, classes): &ClassifiedWorkload<'_>| {
            let pod = representatives(classes).find_map(Endpoint::as_pod);
            let route = |(waypoint, ports): (Waypoint, TransportSet)| {
                let fronts = has_waypoint_policies.then(|| {
                    let fronts = representatives(classes).map(|pod| at(&waypoint, pod));
                    reach.equivalence_classes(&fronts.collect::<Vec<_>>())
                });
                Route { waypoint, ports, fronts }
            };
            pod.into_iter().flat_map(|pod| index.waypoints(pod)).map(route).collect::<Vec<_>>()
        };
        let routes: Vec<Vec<Route>> = workloads.iter().map(routes_to).collect();
        let is_passing = workloads.iter().map(|(_, classes)| {
            representatives(classes).all(|client| passes_waypoints(index, client))
        });
        routes.iter().any(|own| !own.is_empty()).then(|| Self {
            reach,
            workloads,
            trust_domain,
            is_passing: is_passing.collect(),
            routes,
            proxied: HashMap::new(),
        })
    }

    /// Whether connections between the workloads with these numbers may pass a waypoint.
    pub(super) fn is_between(&self, source: usize, destination: usize) -> bool {
        self.is_passing[source] && !self.routes[destination].is_empty()
    }

    /// What is allowed on any way, if `direct` is allowed without a waypoint.
    pub(super) fn allowed(
        &mut self,
        (source, destination): (usize, usize),
        mut direct: AllowedTransports,
    ) -> AllowedTransports {
        let (clients, servers) = (&self.workloads[source].1, &self.workloads[destination].1);
        let mut through = AllowedTransports::default();
        for Route { waypoint, ports, fronts } in &self.routes[destination] {
            let proxied = self.proxied.entry((source, waypoint.gateway.clone()));
            let proxied = proxied.or_insert_with(|| {
                let proxied = representatives(clients)
                    .map(|client| behind(waypoint, self.trust_domain, client));
                self.reach.equivalence_classes(&proxied.collect::<Vec<_>>())
            });
            let mut allowed = self.reach.allowed_between(proxied, servers);
            if let Some(fronts) = fronts {
                let at_waypoint = self.reach.allowed_between(clients, fronts);
                allowed = allowed.combine(&at_waypoint, TransportSet::intersection);
            }
            let ports = AllowedTransports::from(ports.clone());
            allowed = allowed.combine(&ports, TransportSet::intersection);
            through = through.combine(&allowed, TransportSet::union);
            // The waypoint of a pod leaves no direct way.
            if waypoint.service.is_none() {
                direct = direct.combine(&ports, TransportSet::difference);
            }
        }
        direct.combine(&through, TransportSet::union)
    }
}

fn representatives(classes: &[EquivalenceClass]) -> impl Iterator<Item = &Endpoint> {
    classes.iter().map(|class| &class.endpoints()[0])
}

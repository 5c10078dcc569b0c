//! What the manifests of a release add to the known connections.
//!
//! Manifests do not declare every connection. So the recorded and allowed ones are expected of a workload
//! that replaces another, and of the new pods and ports behind a Service.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use netenf_api::{PeerRef, Provenance, RuleEvidence};
use netenf_learn::proposal::{ObservedEdge, ObservedEndpoint, Peer};
use netenf_learn::{ClusterLookup as _, PeerType, Workload, label};
use netenf_objects::Index;
use netenf_objects::index::ServedPort;
use netenf_policy::{Labels, Protocol};
use netenf_proposals::connection::ConnectionKey;
use netenf_proposals::lifecycle::peer::{address_blocks, subject};
use netenf_proposals::lifecycle::{Resource, Stored};
use netenf_proposals::render;

use super::RecordedTraffic;
use crate::endpoint::EndpointPattern;
use crate::fit::workload_of;
use crate::preflight::{Certainty, DeclaredConnection, Host};
use crate::unchecked::UncheckedConnection;

/// What is new in the manifests for a namespace.
#[derive(Debug, Default)]
pub struct Release {
    /// The namespace.
    pub namespace: String,
    /// Their workloads, each with the labels of its pods so far if it is deployed.
    pub workloads: BTreeMap<Workload, Option<Labels>>,
    /// The other namespaces in which the manifests have workloads.
    pub other_namespaces: BTreeSet<Arc<str>>,
    /// The connections that their workloads declare, and those that only the manifests give to others.
    pub declared: Vec<DeclaredConnection>,
    /// The new ones of which too little is known for a verdict.
    pub unchecked: Vec<UncheckedConnection>,
    /// The connections that are expected because of a recorded one, each with that one.
    pub inherited: BTreeMap<ConnectionKey, ConnectionKey>,
}

/// The result of laying manifests over the objects.
#[derive(Debug, Default)]
pub struct Overlay {
    /// The workloads in the manifests.
    pub workloads: BTreeSet<Workload>,
    /// The old and the new workload, if only their names and labels differ.
    pub renamed: BTreeSet<(Workload, Workload)>,
    /// All declared connections.
    pub declared: Vec<DeclaredConnection>,
    /// All of which too little is known for a verdict.
    pub unchecked: Vec<UncheckedConnection>,
}

/// The workloads and their ports behind each port of a Service.
type Backends = BTreeMap<(String, Protocol, u16), BTreeSet<(Workload, u16)>>;

/// What takes the place of deployed workloads.
#[derive(Default)]
struct Successors {
    workloads: BTreeMap<Workload, BTreeSet<Workload>>,
    ports: BTreeMap<(Workload, Protocol, u16), BTreeSet<(Workload, u16)>>,
}

impl RecordedTraffic {
    /// Changes the objects by `lay_over`, and sets [`Self::release`].
    pub fn add_release(
        &mut self,
        namespace: &str,
        stored: &[Stored],
        lay_over: impl FnOnce(&mut Index) -> Overlay,
    ) {
        let name = Arc::from(namespace);
        let labels =
            self.index.workload_labels(&name).map(|(own, labels)| (own.clone(), labels.clone()));
        let (mut labels, before): (BTreeMap<_, _>, _) =
            (labels.collect(), backends(&self.index, &name));
        let mut overlay = lay_over(&mut self.index);
        let own: Vec<_> = overlay.workloads.iter().map(EndpointPattern::from_workload).collect();
        let mut release = Release { namespace: namespace.to_owned(), ..Release::default() };
        for workload in &overlay.workloads {
            if workload.namespace == name {
                release.workloads.insert(workload.clone(), labels.remove(workload));
            } else {
                release.other_namespaces.insert(workload.namespace.clone());
            }
        }

        let key = |call: &DeclaredConnection| {
            (call.client.to_string(), call.server.to_string(), call.transport)
        };
        let known: BTreeSet<_> = self.declared.iter().map(key).collect();
        self.declared = std::mem::take(&mut overlay.declared);
        let new = self
            .declared
            .iter()
            .filter(|call| own.contains(&call.client) || !known.contains(&key(call)));
        release.declared = new.cloned().collect();
        let known: BTreeSet<_> = self.unchecked.iter().map(|call| call.text.clone()).collect();
        self.unchecked = std::mem::take(&mut overlay.unchecked);
        release.unchecked =
            self.unchecked.iter().filter(|call| !known.contains(&call.text)).cloned().collect();

        let mut successors =
            Successors::behind_services(before, &backends(&self.index, &name), &release);
        let relabeled = release.workloads.iter().filter(|(workload, old)| {
            old.as_ref().is_some_and(|old| has_other_labels(&self.index, workload, old))
        });
        for (old, new) in relabeled
            .map(|(workload, _)| (workload.clone(), workload.clone()))
            .chain(overlay.renamed)
        {
            successors.workloads.entry(old).or_default().insert(new);
        }
        let mut inherited = Vec::new();
        for edge in &self.edges {
            for new in successors.of_edge(edge, &self.index) {
                release
                    .inherited
                    .insert(ConnectionKey::of_edge(&new), ConnectionKey::of_edge(edge));
                inherited.push(new);
            }
        }
        self.edges.extend(inherited);
        for Stored { object, .. } in stored {
            for rule in object.evidence().iter().filter(|rule| {
                rule.provenance == Provenance::Manual && rule.count == 0 && !rule.refused
            }) {
                let calls = successors.of_rule(object, rule).unwrap_or_default();
                self.declared.extend_from_slice(&calls);
                release.declared.extend(calls);
            }
        }
        self.release = Some(release);
    }
}

impl Successors {
    fn behind_services(before: Backends, after: &Backends, release: &Release) -> Self {
        let mut found = Self::default();
        for (service, old_servers) in before {
            let Some(servers) = after.get(&service) else { continue };
            for new in servers.difference(&old_servers) {
                for (old, port) in &old_servers {
                    found
                        .ports
                        .entry((old.clone(), service.1, *port))
                        .or_default()
                        .insert(new.clone());
                    let is_replaced = !release.workloads.contains_key(old)
                        && servers.iter().all(|(server, _)| server != old);
                    if is_replaced && release.workloads.get(&new.0) == Some(&None) {
                        found.workloads.entry(old.clone()).or_default().insert(new.0.clone());
                    }
                }
            }
        }
        found
    }

    /// The other versions of a connection, since they run side by side in a rollout. `None` is the end
    /// as it was.
    fn versions(
        &self,
        [client, server]: [Option<Workload>; 2],
        (protocol, port): (Protocol, u16),
    ) -> Vec<([Option<&Workload>; 2], u16)> {
        let replacing = |old: Option<Workload>| {
            old.and_then(|old| self.workloads.get(&old)).into_iter().flatten().map(Some)
        };
        let mut servers = vec![(None, port)];
        match server.clone().and_then(|old| self.ports.get(&(old, protocol, port))) {
            Some(moved) => servers.extend(moved.iter().map(|(new, port)| (Some(new), *port))),
            None => servers.extend(replacing(server).map(|new| (new, port))),
        }
        let clients = [None].into_iter().chain(replacing(client));
        clients
            .flat_map(|client| servers.iter().map(move |&(server, port)| ([client, server], port)))
            .skip(1)
            .collect()
    }

    fn of_edge(&self, edge: &ObservedEdge, index: &Index) -> Vec<ObservedEdge> {
        let ends = [&edge.source, &edge.destination]
            .map(|end| end.peer.workload().filter(|_| end.labels.is_some()));
        let is_gone =
            |own: &Workload| index.has_objects_in(&own.namespace) && !index.has_workload(own);
        if ends.iter().flatten().any(is_gone) {
            return Vec::new();
        }
        let end = |new: Option<&Workload>, old| {
            new.map_or_else(|| Arc::clone(old), |new| endpoint(index, new))
        };
        let edges = self.versions(ends, (edge.protocol, edge.port)).into_iter().map(
            |([client, server], port)| ObservedEdge {
                source: end(client, &edge.source),
                destination: end(server, &edge.destination),
                port,
                count: 0,
                ..edge.clone()
            },
        );
        edges.collect()
    }

    /// For a rule that a person added before any traffic.
    fn of_rule(&self, policy: &Resource, rule: &RuleEvidence) -> Option<Vec<DeclaredConnection>> {
        let own = subject(policy);
        let (client, server) =
            render::learned_direction(policy.direction()?).subject_and_peer(&own, &rule.peer);
        let (protocol, port) = render::port_protocol(rule.protocol).zip(rule.port)?;
        let end = |new: Option<&Workload>, old| {
            new.map(EndpointPattern::from_workload).or_else(|| pattern(old))
        };
        let calls = self
            .versions([client, server].map(workload_of), (protocol, port))
            .into_iter()
            .map(|(new, port)| {
                Some(DeclaredConnection {
                    client: end(new[0], client)?,
                    server: end(new[1], server)?,
                    transport: (protocol, port),
                    host: Host::Unknown,
                    place: format!("a rule of the {}", policy.key()),
                    certainty: Certainty::Likely,
                    is_port_guessed: false,
                })
            });
        calls.collect()
    }
}

/// Whether more has changed than the labels of a version.
fn has_other_labels(index: &Index, workload: &Workload, old: &Labels) -> bool {
    index.selector(workload).is_some_and(|pods| !pods.matches(old))
        || index.labels(workload).is_some_and(|new| label::stable(&new) != label::stable(old))
}

/// The peer of a rule; `None` for one with all addresses, which may have exceptions.
fn pattern(peer: &PeerRef) -> Option<EndpointPattern> {
    match (PeerType::from(&peer.kind), address_blocks(peer).first()) {
        (PeerType::ApiServer, _) => Some(EndpointPattern::ApiServer),
        (PeerType::NodePort, None) => Some(EndpointPattern::World),
        (PeerType::External, None) => {
            Some(EndpointPattern::DomainName(peer.name.as_ref().or(peer.names.first())?.clone()))
        }
        (_, Some(block)) if block.prefix_len() > 0 => Some(EndpointPattern::IpBlock(*block)),
        (_, _) => workload_of(peer).as_ref().map(EndpointPattern::from_workload),
    }
}

fn endpoint(index: &Index, workload: &Workload) -> Arc<ObservedEndpoint> {
    let Workload { namespace, kind, name } = workload.clone();
    let peer = Peer {
        kind: Some(kind),
        namespace: Some(namespace),
        name: Some(name),
        identity: index.mesh_identity(workload),
        ..Peer::default()
    };
    Arc::new(ObservedEndpoint { peer, labels: index.labels(workload) })
}

fn backends(index: &Index, namespace: &Arc<str>) -> Backends {
    let mut all = Backends::new();
    // A Service selects the pods of a hook only by accident.
    for (workload, _) in index.workload_labels(namespace).filter(|(own, _)| !own.is_short_lived()) {
        for ServedPort { service, protocol, port, target, .. } in index.served_ports(workload) {
            all.entry((service, protocol, port)).or_default().insert((workload.clone(), target));
        }
    }
    all
}

//! Asks the evaluator what the network needs besides the ends and the port of each connection: the
//! port of a mesh's tunnel, a waypoint, a node's tunnel address, or a Service's selector or address.

use std::collections::{BTreeMap, BTreeSet};

use netenf_analysis::connection::{CallEnds, HopEnd, NeededRule, UNUSUAL_PORT, restricted_probes};
use netenf_analysis::expected_pods::ExpectedPods;
use netenf_analysis::hop::Detour;
use netenf_api::Direction;
use netenf_objects::Index;
use netenf_policy::{Endpoint, Protocol};
use netenf_proposals::render;

use crate::derivation::Derivation;
use crate::edge::{Edge, Evidence, Rule};
use crate::finding::{Finding, FindingKind};
use crate::peer::{EdgeEnd, Symbol};
use crate::port::Port;
use crate::verdicts::endpoints;

/// Collects the hops of all connections.
struct Hops<'a> {
    derivation: &'a Derivation<'a>,
    index: &'a Index,
    pods: ExpectedPods<'a>,
    endpoints: BTreeMap<&'a EdgeEnd, Vec<Endpoint>>,
    found: BTreeMap<(Direction, EdgeEnd, EdgeEnd, Option<Port>), BTreeSet<Evidence>>,
    findings: BTreeSet<Finding>,
}

/// Adds the hops to `derivation`, and a finding for each tunnel.
pub(crate) fn add(derivation: &mut Derivation<'_>, index: &Index) {
    let mut hops = Hops {
        derivation,
        index,
        pods: ExpectedPods::new(index, &[]),
        endpoints: BTreeMap::new(),
        found: BTreeMap::new(),
        findings: BTreeSet::new(),
    };
    let accepted = derivation.edges.iter().filter(|edge| derivation.is_accepted(edge));
    for edge in accepted.clone().filter(|edge| !edge.is_dns()) {
        hops.add_edge(edge);
    }
    hops.add_probes();
    let Hops { found, mut findings, .. } = hops;
    let declared: BTreeSet<_> =
        accepted.map(|edge| (&edge.source, &edge.destination, edge.port)).collect();
    let further = found.into_iter().filter(|((_, source, destination, port), _)| {
        !declared.contains(&(source, destination, *port))
    });
    let edges = further.map(|((direction, source, destination, port), evidence)| {
        (direction, Edge { source, destination, port, evidence: evidence.into_iter().collect() })
    });
    derivation.hops = edges.collect();
    findings.extend(derivation.findings.drain(..));
    derivation.findings.extend(findings);
}

impl<'a> Hops<'a> {
    fn add_edge(&mut self, edge: &'a Edge) {
        let servers = self.endpoints_of(&edge.destination);
        let Some(server) = servers.first().and_then(Endpoint::as_pod) else { return };
        let mut clients = self.endpoints_of(&edge.source);
        if edge.source == EdgeEnd::AllPods {
            // Some of them are in the server's mesh.
            clients.extend_from_slice(&servers);
        }
        let transports: Vec<_> = match edge.port {
            Some(port) => vec![(port.protocol, port.first)],
            None => {
                let of_services = |protocol| {
                    self.index
                        .service_ports(server, protocol)
                        .map(move |(.., target)| (protocol, target))
                };
                Protocol::ALL.into_iter().flat_map(of_services).chain([UNUSUAL_PORT]).collect()
            }
        };
        let host = edge.host();
        for transport in transports {
            let ends = CallEnds { clients: &clients, servers: &servers };
            let ways = host.ways(self.index, ends, transport);
            for rule in NeededRule::on_ways(self.index, ends, transport, &ways) {
                self.add_rule(edge, transport.0, &rule);
            }
        }
    }

    fn add_rule(&mut self, edge: &Edge, protocol: Protocol, rule: &NeededRule) {
        let (client, server) = rule.direction.subject_and_peer(&rule.subject, &rule.peer);
        let (source, destination) =
            (self.end(client, &edge.source), self.end(server, &edge.destination));
        let port = Port::new(protocol, rule.port);
        let has_port = edge.port.is_none_or(|declared| declared.contains(port));
        let port = if has_port { edge.port } else { Some(port) };
        if let Some(detour @ (Detour::Tunnel(_) | Detour::Waypoint(_))) = &rule.detour
            && !has_port
            && !self.derivation.needs_no_boundary_rule(edge)
        {
            let message = format!(
                "{detour}, so its clients get that port, which leads to all others; restrict them in the mesh"
            );
            self.findings.insert(Finding::new(FindingKind::Broad, &edge.destination, message));
        }
        if (&source, &destination, port) != (&edge.source, &edge.destination, edge.port) {
            let key = (render::direction(rule.direction), source, destination, port);
            self.found.entry(key).or_default().extend(edge.evidence.iter().cloned());
        }
    }

    fn add_probes(&mut self) {
        for workload in self.derivation.workloads.values().filter(|workload| workload.is_managed) {
            for (client, port) in restricted_probes(self.index, &workload.id) {
                let Endpoint::Address(address) = client else { continue };
                let key = (
                    Direction::Ingress,
                    EdgeEnd::Block(address.into()),
                    EdgeEnd::Workload(workload.id.clone()),
                    Some(Port::tcp(port)),
                );
                let evidence = Evidence::new(
                    Rule::Sidecar,
                    workload.document,
                    workload.path("spec.containers"),
                );
                self.found.entry(key).or_default().insert(evidence.matching("probes"));
            }
        }
    }

    /// The end of a hop, or the `declared` end of its connection if a rule for that is enough.
    fn end(&self, end: &HopEnd, declared: &EdgeEnd) -> EdgeEnd {
        match end {
            HopEnd::Own => declared.clone(),
            HopEnd::Service(_, labels) if matches!(declared, EdgeEnd::Workload(id) if self.derivation.workloads[id].selector.matches(labels)) => {
                declared.clone()
            }
            HopEnd::Service(namespace, labels) | HopEnd::Proxy(namespace, labels) => {
                EdgeEnd::Pods(namespace.clone(), labels.clone())
            }
            HopEnd::Address(address) => {
                let block = EdgeEnd::Block((*address).into());
                let is_listed =
                    self.derivation.bind(&EdgeEnd::Symbol(Symbol::Nodes)).contains(&&block);
                if is_listed { declared.clone() } else { block }
            }
        }
    }

    fn endpoints_of(&mut self, end: &'a EdgeEnd) -> Vec<Endpoint> {
        let derivation = self.derivation;
        let is_on_nodes = *end == EdgeEnd::Symbol(Symbol::Nodes)
            || matches!(end, EdgeEnd::Workload(id) if derivation.workloads[id].is_host_network);
        let are_nodes_given =
            derivation.options.bindings.get(&Symbol::Nodes).is_some_and(|peers| !peers.is_empty());
        if is_on_nodes
            && !are_nodes_given
            && derivation.host_namespace.is_none()
            && self.index.has_node_tunnels()
        {
            return self.index.node_endpoints();
        }
        let find = || {
            endpoints(derivation, end)
                .iter()
                .flatten()
                .flat_map(|endpoint| self.pods.as_running(endpoint))
                .collect()
        };
        self.endpoints.entry(end).or_insert_with(find).clone()
    }
}

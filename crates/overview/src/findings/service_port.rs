//! Finds rules with the port of a Service. Policies see the port of the pod.

use std::collections::BTreeSet;

use foldhash::HashMap;
use netenf_learn::ClusterLookup as _;
use netenf_policy::{Action, Direction, Peer, Port, PortMatch, PortRange, Protocol, Transport};

use super::Audit;
use crate::cluster::Cluster;
use crate::report::{Check, Severity};
use crate::rule::WrittenRule;

/// A port of a Service that leads to another port of a workload's pods.
struct Translation {
    service: String,
    workload: usize,
    target: u16,
}

pub(super) fn check(audit: &mut Audit<'_>) {
    if audit.rules().next().is_none() {
        return;
    }
    let translations = translations(audit.cluster);
    let ports: BTreeSet<(Protocol, u16)> = translations.keys().map(|(_, port)| *port).collect();
    for rule in audit.rules().filter(|rule| rule.accepts()) {
        let listed = rule.parts.iter().flat_map(|part| part.ports.iter().flatten());
        let numbers: BTreeSet<(Protocol, u16)> =
            listed.filter_map(number).filter(|port| ports.contains(port)).collect();
        let servers = if numbers.is_empty() { Vec::new() } else { servers(audit.cluster, rule) };
        for port in numbers {
            let found = servers.iter().find_map(|server| translations.get(&(*server, port)));
            if let Some(translation) =
                found.filter(|found| is_mistake(audit, rule, &servers, port, found))
            {
                let (Translation { service, workload, target }, (protocol, port)) =
                    (translation, port);
                let message = format!(
                    "{port}/{} is the port of Service {service}; the pods of {} listen on {target}",
                    protocol.name(),
                    audit.cluster.names(&[*workload])
                );
                let fix = format!(
                    "allow port {target}: policies see a connection after the Service has translated it"
                );
                audit.add_for_rule((Check::ServicePort, Severity::High), rule, (message, fix));
            }
        }
    }
}

/// Whether nothing listens on the port, and the policy does not allow the Service's target either.
fn is_mistake(
    audit: &Audit<'_>,
    rule: &WrittenRule<'_>,
    servers: &[usize],
    (protocol, port): (Protocol, u16),
    translation: &Translation,
) -> bool {
    let cluster = audit.cluster;
    let is_declared = servers
        .iter()
        .any(|server| cluster.index.declares_port(&cluster.members[*server].id, port, protocol));
    let is_used = audit.traffic.using(rule).any(|link| link.is_seen() && link.edge.port == port);
    let named = cluster.members[translation.workload].pods[0].endpoint.named_ports();
    let target = Transport::Port(protocol, translation.target);
    let mut related = rule.policy.rules(rule.direction).into_iter().flatten().filter(|other| {
        other.action == Action::Accept
            && other.peers.iter().any(|peer| rule.peers().any(|own| own == peer))
    });
    !is_declared && !is_used && !related.any(|other| other.transports(named).contains(target))
}

/// The workloads that accept the connections of a rule; none if others may too.
fn servers(cluster: &Cluster<'_>, rule: &WrittenRule<'_>) -> Vec<usize> {
    if rule.direction == Direction::Ingress {
        return cluster.subjects(rule.policy).map(|(position, _)| position).collect();
    }
    let of_peer = |peer: &Peer| match peer {
        Peer::Pods(pods) => Some(cluster.select(pods).to_vec()).filter(|found| !found.is_empty()),
        _ => None,
    };
    rule.peers().map(of_peer).collect::<Option<Vec<_>>>().unwrap_or_default().concat()
}

fn number(port: &Port) -> Option<(Protocol, u16)> {
    let Port::Protocol(PortMatch { protocol, range: PortRange::Numbers(first, last) }) = port
    else {
        return None;
    };
    (first == last).then_some((*protocol, *first))
}

/// The translations by workload and port of the Service.
fn translations(cluster: &Cluster<'_>) -> HashMap<(usize, (Protocol, u16)), Translation> {
    let mut found = HashMap::default();
    for service @ (namespace, name) in cluster.index.services() {
        for protocol in Protocol::ALL {
            for port in cluster.index.ports_of_service(service, protocol) {
                let route = cluster.index.route_to_service(service, (protocol, port));
                let servers =
                    route.and_then(Result::ok).into_iter().flat_map(|route| route.servers);
                for server in servers.filter(|server| server.port != port) {
                    let Some(workload) =
                        server.workload.and_then(|workload| cluster.position(&workload))
                    else {
                        continue;
                    };
                    found.entry((workload, (protocol, port))).or_insert_with(|| Translation {
                        service: format!("{namespace}/{name}"),
                        workload,
                        target: server.port,
                    });
                }
            }
        }
    }
    found
}

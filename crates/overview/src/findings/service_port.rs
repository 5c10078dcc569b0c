//! Finds rules with the port of a Service. Policies see the port of the pod.

use std::collections::BTreeSet;

use foldhash::HashMap;
use netenf_learn::ClusterLookup as _;
use netenf_policy::{Action, Direction, Peer, Port, PortMatch, PortRange, Protocol, Transport};

use super::Audit;
use crate::cluster::Cluster;
use crate::report::{Check, Severity};
use crate::rule::WrittenRule;

/// The port of a workload's pods to which a port of a Service leads.
struct Translation {
    service: String,
    workload: usize,
    protocol: Protocol,
    target: u16,
}

pub(super) fn check(audit: &mut Audit<'_>) {
    if audit.rules().next().is_none() {
        return;
    }
    check_names(audit);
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
                let (Translation { service, workload, protocol, target }, (_, port)) =
                    (translation, port);
                let message = format!(
                    "{port}/{} is the port of Service {service}; the pods of {} listen on {target}",
                    protocol.name(),
                    audit.cluster.names(&[*workload])
                );
                let fix = format!(
                    "allow port {target}: policies see a connection after the Service has translated it"
                );
                report(audit, rule, *target, (message, fix));
            }
        }
    }
}

fn report<'a>(
    audit: &mut Audit<'a>,
    rule: &'a WrittenRule<'a>,
    target: u16,
    (message, fix): (String, String),
) {
    let cluster = audit.cluster;
    let is_certain = match rule.direction {
        Direction::Ingress => cluster.shows_all(&rule.policy.subject),
        Direction::Egress => {
            rule.peers().all(|peer| matches!(peer, Peer::Pods(pods) if cluster.shows_all(pods)))
        }
    };
    if is_certain {
        audit.misnumbered.push((rule, target));
        audit.add_for_rule((Check::ServicePort, Severity::High), rule, (message, fix));
    } else {
        let message = format!("{message}; assuming that the rule is not for other pods");
        audit.add_doubt(Check::ServicePort, rule, (message, fix));
    }
}

/// Reports a name that a port of the Service has, and no port of its pods.
fn check_names(audit: &mut Audit<'_>) {
    let cluster = audit.cluster;
    let mut of_services = None;
    for rule in audit.rules().filter(|rule| rule.accepts()) {
        let listed = rule.parts.iter().flat_map(|part| part.ports.iter().flatten());
        for name in listed.filter_map(name) {
            let servers = servers(cluster, rule);
            let mut pods = servers.iter().flat_map(|server| &cluster.members[*server].pods);
            if pods.any(|pod| pod.endpoint.named_ports().iter().any(|port| *port.name == *name)) {
                continue;
            }
            let known: &HashMap<_, _> = of_services.get_or_insert_with(|| named_ports(cluster));
            let found = servers.iter().find_map(|server| known.get(&(*server, name)));
            let found = found.filter(|found| !allows_target(cluster, rule, found));
            if let Some(Translation { service, workload, target, .. }) = found {
                let message = format!(
                    "{name} is a port of Service {service}; the pods of {} have no port of that name",
                    cluster.names(&[*workload])
                );
                let fix = format!("allow port {target}, or use the name of the container's port");
                report(audit, rule, *target, (message, fix));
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
    !is_declared && !is_used && !allows_target(cluster, rule, translation)
}

/// Whether the policy allows the Service's target for a peer of the rule.
fn allows_target(cluster: &Cluster<'_>, rule: &WrittenRule<'_>, translation: &Translation) -> bool {
    let named = cluster.members[translation.workload].pods[0].endpoint.named_ports();
    let target = Transport::Port(translation.protocol, translation.target);
    let mut related = rule.policy.rules(rule.direction).into_iter().flatten().filter(|other| {
        other.action == Action::Accept
            && other.peers.iter().any(|peer| rule.peers().any(|own| own == peer))
    });
    related.any(|other| other.transports(named).contains(target))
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

fn name(port: &Port) -> Option<&str> {
    match port {
        Port::Protocol(PortMatch { range: PortRange::Named(name), .. }) | Port::Named(name) => {
            Some(name)
        }
        Port::Protocol(_) | Port::Other(_) | Port::Unknown => None,
    }
}

/// Where the ports of Services lead, by workload and name of the port.
fn named_ports<'c>(cluster: &Cluster<'c>) -> HashMap<(usize, &'c str), Translation> {
    let mut found = HashMap::default();
    for service in cluster.index.services() {
        for (name, port) in cluster.index.named_ports_of_service(service) {
            for target in targets(cluster, service, port) {
                found.entry((target.workload, &**name)).or_insert(target);
            }
        }
    }
    found
}

/// The translations by workload and port of the Service.
fn translations(cluster: &Cluster<'_>) -> HashMap<(usize, (Protocol, u16)), Translation> {
    let mut found = HashMap::default();
    for service in cluster.index.services() {
        for protocol in Protocol::ALL {
            for port in cluster.index.ports_of_service(service, protocol) {
                let all = targets(cluster, service, (protocol, port)).into_iter();
                for translation in all.filter(|translation| translation.target != port) {
                    found.entry((translation.workload, (protocol, port))).or_insert(translation);
                }
            }
        }
    }
    found
}

/// The workloads behind a port of a Service.
fn targets(
    cluster: &Cluster<'_>,
    service: (&str, &str),
    port: (Protocol, u16),
) -> Vec<Translation> {
    let route = cluster.index.route_to_service(service, port);
    let servers = route.and_then(Result::ok).into_iter().flat_map(|route| route.servers);
    let translations = servers.filter_map(|server| {
        let workload = cluster.position(&server.workload?)?;
        let service = format!("{}/{}", service.0, service.1);
        Some(Translation { service, workload, protocol: port.0, target: server.port })
    });
    translations.collect()
}

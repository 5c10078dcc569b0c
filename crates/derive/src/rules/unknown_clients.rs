//! Ports whose clients no manifest declares: their addresses are defaults in a program, or the
//! clients are in another repository.

use std::collections::{BTreeMap, BTreeSet};

use netenf_policy::Labels;

use crate::compiler::Compiler;
use crate::edge::{Confidence, Evidence, Rule};
use crate::finding::{Finding, FindingKind};
use crate::key::Key;
use crate::options::{Hints, UnknownClients};
use crate::peer::{EdgeEnd, Unknown, WorkloadId};
use crate::port::Port;
use crate::service::Service;
use crate::workload::{Origin, Workload};

/// The clients of each workload, with their ports and evidence.
type Clients<'a> = BTreeMap<&'a WorkloadId, Vec<(&'a EdgeEnd, Option<Port>, &'a Evidence)>>;

/// A port of the pods behind a Service.
struct Target<'a, 'b> {
    backend: &'b Workload<'a>,
    port: Port,
    /// The names that the Service and the container give it.
    names: Key,
}

pub(super) fn add(compiler: &mut Compiler<'_, '_>) {
    let clients = clients(compiler);
    let services =
        compiler.inventory.all_services().filter(|service| service.origin != Origin::Cluster);
    let unused: Vec<_> =
        services.map(|service| (service, unused_ports(compiler, &clients, service))).collect();
    for (service, targets) in unused.into_iter().filter(|(_, targets)| !targets.is_empty()) {
        add_service(compiler, service, &targets);
    }
}

fn add_service(
    compiler: &mut Compiler<'_, '_>,
    service: &Service<'_>,
    targets: &[(WorkloadId, Port)],
) {
    let has_hint = |(backend, port): &(WorkloadId, Port)| {
        let wanted = (&EdgeEnd::Workload(backend.clone()), &Some(*port));
        compiler.edges.iter().any(|((_, server, port), evidence)| {
            (server, port) == wanted
                && evidence.iter().any(|place| place.confidence == Confidence::Hint)
        })
    };
    let (client, result) = match compiler.options.unknown_clients {
        UnknownClients::Closed
            if compiler.options.hints == Hints::Accept && targets.iter().any(has_hint) =>
        {
            (
                None,
                "at most guessed clients reach it; declare its clients in an intent, or learn them",
            )
        }
        UnknownClients::Closed => (
            None,
            "it stays closed; declare its clients in an intent, learn them, or use --unknown-clients",
        ),
        UnknownClients::Namespace => (
            Some(EdgeEnd::Pods(service.namespace.clone(), Labels::default())),
            "it admits its whole namespace; narrow that with an intent",
        ),
        UnknownClients::Cluster => {
            (Some(EdgeEnd::AllPods), "it admits all pods; name its clients in an intent")
        }
    };
    let ports: BTreeSet<Port> = targets.iter().map(|(_, port)| *port).collect();
    let ports = ports.iter().map(Port::to_string).collect::<Vec<_>>().join(", ");
    let message = format!("no client found for {ports}, so {result}");
    let finding = Finding::new(FindingKind::Undeclared, service.describe(), message).about(ports);
    let evidence = Evidence::new(Rule::UnknownClients, service.document, "spec.ports");
    for (backend, port) in targets {
        let server = EdgeEnd::Workload(backend.clone());
        match &client {
            Some(client) => {
                compiler.add(client, &server, Some(*port), &evidence);
                compiler.findings.insert(finding.clone());
            }
            None => {
                compiler.add_gap(
                    &server,
                    Unknown::Clients,
                    Some(*port),
                    &evidence,
                    finding.clone(),
                );
            }
        }
    }
}

/// A hint is no client, accepted or not, and neither is a pod of `helm test`.
fn clients<'a>(compiler: &'a Compiler<'_, '_>) -> Clients<'a> {
    let mut clients = Clients::new();
    for ((client, server, port), evidence) in &compiler.edges {
        let EdgeEnd::Workload(server) = server else { continue };
        if matches!(client, EdgeEnd::Workload(id) if compiler.inventory.workloads[id].document.is_test())
        {
            continue;
        }
        let certain = evidence.iter().filter(|place| place.confidence != Confidence::Hint);
        clients.entry(server).or_default().extend(certain.map(|place| (client, *port, place)));
    }
    clients
}

fn unused_ports(
    compiler: &Compiler<'_, '_>,
    clients: &Clients<'_>,
    service: &Service<'_>,
) -> Vec<(WorkloadId, Port)> {
    let backends = service.backends.iter().map(|id| &compiler.inventory.workloads[id]);
    let mut unused = Vec::new();
    for backend in backends.filter(|backend| backend.is_managed) {
        // The table lists all ports that an operand can have, so one client is enough.
        let own = EdgeEnd::Workload(backend.id.clone());
        let is_user = |(client, _, evidence): &(&EdgeEnd, _, &Evidence)| {
            **client != own && !matches!(evidence.rule, Rule::Scrape | Rule::Operand)
        };
        if service.origin == Origin::Operand
            && clients.get(&backend.id).is_some_and(|all| all.iter().any(is_user))
        {
            continue;
        }
        for listed in &service.ports {
            let Some(port) = listed.pod_port(backend) else { continue };
            let declared = backend.ports.iter().find(|(_, declared)| *declared == port);
            let names = format!("{} {}", listed.name, declared.map_or("", |(name, _)| name));
            let target = Target { backend, port, names: Key::new(&names) };
            let is_ignored = compiler.ignored.contains(&(backend.id.clone(), port.to_string()));
            if !is_ignored && !has_client(clients, service, &target) {
                unused.push((backend.id.clone(), port));
            }
        }
    }
    unused
}

fn has_client(clients: &Clients<'_>, service: &Service<'_>, target: &Target<'_, '_>) -> bool {
    let Target { backend, port, names } = target;
    let own = EdgeEnd::Workload(backend.id.clone());
    let mut all = clients.get(&backend.id).into_iter().flatten();
    all.any(|(client, allowed, evidence)| {
        let is_for_port = allowed.is_none_or(|allowed| allowed.contains(*port));
        is_for_port
            && match evidence.rule {
                Rule::Intent => true,
                // Programs often serve metrics on the port that their clients use.
                Rule::Scrape => names.is_for_metrics() || Key::new(&service.name).is_for_metrics(),
                // Replicas are the only clients of a port that they have besides the one for others.
                _ if **client == own => {
                    backend.ports.len().max(service.ports.len()) > 1
                        && (names.is_for_members() || Key::new(&evidence.key).is_for_members())
                }
                _ => true,
            }
    })
}

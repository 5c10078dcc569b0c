//! Ports whose clients no manifest declares: their addresses are defaults in a program, or the
//! clients are in another repository.

use std::collections::{BTreeMap, BTreeSet};

use netenf_policy::Labels;

use crate::compiler::Compiler;
use crate::document::Document;
use crate::edge::{Confidence, Evidence, Rule};
use crate::finding::{Finding, FindingKind, Risk};
use crate::json::Fields as _;
use crate::key::Key;
use crate::options::{Hints, UnknownClients};
use crate::peer::{EdgeEnd, Unknown, WorkloadId};
use crate::port::Port;
use crate::service::Service;
use crate::workload::{Origin, Workload};

/// The clients of each workload, with their ports and evidence.
type Clients<'a> = BTreeMap<&'a WorkloadId, Vec<(&'a EdgeEnd, Option<Port>, &'a Evidence)>>;

/// How certain the edges to each port of a workload are.
type Confidences = BTreeMap<(WorkloadId, Port), BTreeSet<Confidence>>;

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
    let of_services = services.map(|service| {
        (
            service.describe(),
            service.document,
            "spec.ports".to_owned(),
            unused_ports(compiler, &clients, service),
        )
    });
    let workloads = compiler.inventory.declared_workloads();
    let workloads =
        workloads.filter(|workload| workload.is_managed && workload.origin == Origin::Manifest);
    let of_containers = workloads.map(|workload| {
        (
            workload.document.describe(),
            workload.document,
            workload.path("spec.containers"),
            unused_container_ports(compiler, &clients, workload),
        )
    });
    let unused: Vec<_> =
        of_services.chain(of_containers).filter(|(.., targets)| !targets.is_empty()).collect();
    let confidences = confidences(compiler);
    for (subject, document, path, targets) in unused {
        add_ports(compiler, &subject, (document, &path), &targets, &confidences);
    }
}

fn add_ports(
    compiler: &mut Compiler<'_, '_>,
    subject: &str,
    (document, path): (&Document, &str),
    targets: &[(WorkloadId, Port)],
    confidences: &Confidences,
) {
    let known = targets.iter().filter_map(|target| confidences.get(target)).flatten();
    let (hints, others): (Vec<Confidence>, Vec<Confidence>) =
        known.copied().partition(|confidence| *confidence == Confidence::Hint);
    let (client, result, next_step) = match compiler.options.unknown_clients {
        UnknownClients::Closed if compiler.options.hints == Hints::Accept && !hints.is_empty() => (
            None,
            "at most guessed clients reach it",
            "declare its clients in an intent, or learn them",
        ),
        UnknownClients::Closed if !others.is_empty() => (
            None,
            "at most replicas, scrapers and tests reach it",
            "declare its clients in an intent, list the port there under ignore, or use --unknown-clients namespace",
        ),
        UnknownClients::Closed => (
            None,
            "it stays closed",
            "declare its clients in an intent, list the port there under ignore, or use --unknown-clients namespace",
        ),
        UnknownClients::Namespace => (
            Some(EdgeEnd::Pods(document.namespace.clone(), Labels::default())),
            "it admits its whole namespace",
            "narrow that with an intent",
        ),
        UnknownClients::Cluster => {
            (Some(EdgeEnd::AllPods), "it admits all pods", "name its clients in an intent")
        }
    };
    let ports: BTreeSet<Port> = targets.iter().map(|(_, port)| *port).collect();
    let ports = ports.iter().map(Port::to_string).collect::<Vec<_>>().join(", ");
    let message = format!("no client found for {ports}, so {result}");
    let finding = Finding {
        lacks_client: true,
        ..Finding::new(FindingKind::Undeclared, subject, message).about(ports, next_step)
    };
    let evidence = Evidence::new(Rule::UnknownClients, document, path);
    for (backend, port) in targets {
        let server = EdgeEnd::Workload(backend.clone());
        match &client {
            Some(client) => {
                compiler.add(client, &server, Some(*port), &evidence);
                compiler.findings.insert(finding.clone().with_risk(Risk::None));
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

fn confidences(compiler: &Compiler<'_, '_>) -> Confidences {
    let mut confidences = Confidences::new();
    for ((_, server, port), evidence) in &compiler.edges {
        if let (EdgeEnd::Workload(server), Some(port)) = (server, port) {
            let known = confidences.entry((server.clone(), *port)).or_default();
            known.extend(evidence.iter().map(|place| place.confidence));
        }
    }
    confidences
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

/// The ports that no Service has, which clients may find in a registry.
fn unused_container_ports(
    compiler: &Compiler<'_, '_>,
    clients: &Clients<'_>,
    workload: &Workload<'_>,
) -> Vec<(WorkloadId, Port)> {
    let services = compiler
        .inventory
        .services
        .get(&workload.id.namespace)
        .into_iter()
        .flat_map(BTreeMap::values);
    let listed = services
        .filter(|service| service.backends.contains(&workload.id))
        .flat_map(|service| &service.ports);
    let listed: Vec<Port> = listed.filter_map(|port| port.pod_port(workload)).collect();
    let unused = workload.ports.iter().filter(|(name, port)| {
        let mut known = clients.get(&workload.id).into_iter().flatten();
        !listed.contains(port)
            && !known.any(|(_, allowed, _)| allowed.is_none_or(|allowed| allowed.contains(*port)))
            && !compiler.ignored.contains(&(workload.id.clone(), port.to_string()))
            && !needs_no_client(workload, name, *port)
    });
    unused.map(|(_, port)| (workload.id.clone(), *port)).collect()
}

/// Whether a port seems to be only for probes, metrics or the pod's other containers.
fn needs_no_client(workload: &Workload<'_>, name: &str, port: Port) -> bool {
    let (key, pod) = (Key::new(name), &workload.template()["spec"]);
    let probes = ["liveness", "readiness", "startup"]
        .map(|kind| pod.all(&format!("containers[].{kind}Probe.httpGet.port")));
    let is_probed =
        probes.iter().flatten().any(|(_, probed)| **probed == *name || **probed == port.first);
    let text = pod.to_string();
    key.is_for_metrics()
        || key.is_for_diagnostics()
        || is_probed
        || ["localhost", "127.0.0.1"]
            .iter()
            .any(|host| text.contains(&format!("{host}:{}", port.first)))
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

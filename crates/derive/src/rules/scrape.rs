//! Monitoring servers connect to the metrics ports of their targets.

use std::sync::Arc;

use netenf_policy::{Labels, Protocol};
use serde_json::Value;

use super::connection::{self, Reader};
use crate::compiler::Compiler;
use crate::document::Document;
use crate::edge::{Evidence, Rule};
use crate::finding::{FindingKind, Risk};
use crate::inventory::Inventory;
use crate::json::{Fields as _, to_text};
use crate::peer::{EdgeEnd, Symbol};
use crate::port::Port;
use crate::service::{PortChoice, Service};
use crate::workload::{Origin, Workload};

const SCRAPE: &str = "prometheus.io/scrape";

/// The port that Istio puts into `prometheus.io/port` when it injects a sidecar.
const MERGED_METRICS: u16 = 15020;

const MONITORING: EdgeEnd = EdgeEnd::Symbol(Symbol::Monitoring);

/// A kind of object that says what is scraped.
struct MonitorKind {
    kind: &'static str,
    /// The kinds of servers that select it, each with the prefix of its two selectors.
    servers: &'static [(&'static str, &'static str)],
    targets: Targets,
}

enum Targets {
    Services,
    Pods,
    /// The addresses in this field.
    Addresses(&'static str),
}

const MONITORS: [MonitorKind; 6] = [
    MonitorKind {
        kind: "Probe",
        servers: &[("Prometheus", "probe"), ("PrometheusAgent", "probe")],
        targets: Targets::Addresses("spec.prober.url"),
    },
    MonitorKind {
        kind: "ScrapeConfig",
        servers: &[("Prometheus", "scrapeConfig"), ("PrometheusAgent", "scrapeConfig")],
        targets: Targets::Addresses("spec.staticConfigs[].targets"),
    },
    MonitorKind {
        kind: "ServiceMonitor",
        servers: &[
            ("Prometheus", "serviceMonitor"),
            ("PrometheusAgent", "serviceMonitor"),
            ("VMAgent", "serviceScrape"),
        ],
        targets: Targets::Services,
    },
    MonitorKind {
        kind: "PodMonitor",
        servers: &[
            ("Prometheus", "podMonitor"),
            ("PrometheusAgent", "podMonitor"),
            ("VMAgent", "podScrape"),
        ],
        targets: Targets::Pods,
    },
    MonitorKind {
        kind: "VMServiceScrape",
        servers: &[("VMAgent", "serviceScrape")],
        targets: Targets::Services,
    },
    MonitorKind {
        kind: "VMPodScrape",
        servers: &[("VMAgent", "podScrape")],
        targets: Targets::Pods,
    },
];

pub(super) fn is_monitor(document: &Document) -> bool {
    MONITORS.iter().any(|monitor| monitor.kind == document.kind())
}

pub(super) fn add(compiler: &mut Compiler<'_, '_>) {
    let inventory = compiler.inventory;
    for kind in &MONITORS {
        for monitor in inventory.of_kind(kind.kind) {
            for server in servers(inventory, kind, monitor) {
                match kind.targets {
                    Targets::Services => add_services(compiler, &server, monitor),
                    Targets::Pods => add_pods(compiler, &server, monitor),
                    Targets::Addresses(field) => add_addresses(compiler, &server, monitor, field),
                }
            }
        }
    }
    for workload in inventory.declared_workloads() {
        let annotations = workload.template().at("metadata.annotations");
        let evidence = || {
            Evidence::new(Rule::Scrape, workload.document, workload.path("metadata.annotations"))
        };
        let is_merged = to_text(&annotations[SCRAPE]).as_deref() == Some("true")
            && to_text(&annotations["prometheus.istio.io/merge-metrics"]).as_deref()
                != Some("false")
            && super::sidecar::has_istio_sidecar(compiler, workload);
        if is_merged {
            let target = EdgeEnd::Workload(workload.id.clone());
            compiler.add(
                &MONITORING,
                &target,
                Some(Port::tcp(MERGED_METRICS)),
                &evidence().matching(SCRAPE),
            );
        }
        // The configuration of the mesh may turn merging off.
        let evidence = || if is_merged { evidence().into_hint() } else { evidence() };
        add_annotated(
            compiler,
            annotations,
            workload,
            workload.ports.iter().map(|(_, port)| *port),
            evidence,
        );
    }
    for service in inventory.all_services().filter(|service| service.origin == Origin::Manifest) {
        let annotations = service.document.value.at("metadata.annotations");
        for backend in service.backends.iter().map(|id| &inventory.workloads[id]) {
            let ports = service.ports.iter().filter_map(|port| port.pod_port(backend));
            let evidence = || Evidence::new(Rule::Scrape, service.document, "metadata.annotations");
            add_annotated(compiler, annotations, backend, ports, evidence);
        }
    }
}

/// The servers that select a monitor. If the manifests have no server, it is the cluster's.
fn servers(inventory: &Inventory<'_>, kind: &MonitorKind, monitor: &Document) -> Vec<EdgeEnd> {
    let known = inventory.workloads.values().filter(|workload| workload.origin == Origin::Operand);
    let with_prefix = |workload| {
        let server: &Workload<'_> = workload;
        kind.servers
            .iter()
            .find(|(kind, _)| **kind == *server.id.kind)
            .map(|(_, prefix)| (server, *prefix))
    };
    let known: Vec<_> = known.filter_map(with_prefix).collect();
    if known.is_empty() {
        return vec![MONITORING];
    }
    let selecting = known
        .into_iter()
        .filter(|(server, prefix)| selects(inventory, server.document, prefix, monitor));
    selecting.map(|(server, _)| EdgeEnd::Workload(server.id.clone())).collect()
}

/// Without a selector a server selects no monitor, and without one for namespaces only its own.
fn selects(inventory: &Inventory<'_>, server: &Document, prefix: &str, monitor: &Document) -> bool {
    let objects = server.value.selector(&format!("spec.{prefix}Selector"));
    let namespaces = server.value.selector(&format!("spec.{prefix}NamespaceSelector"));
    // A VMAgent selects every monitor of the namespaces that it names.
    let is_default = server.kind() == "VMAgent" && objects.is_none();
    if is_default && namespaces.is_none() {
        return server.value.at("spec.selectAllByDefault") == true;
    }
    let own = || Labels::from_iter([(netenf_objects::NAMESPACE_NAME, &*monitor.namespace)]);
    let labels = inventory.namespaces.get(&monitor.namespace).cloned().unwrap_or_else(own);
    objects
        .map_or(is_default, |selector| selector.matches(&monitor.value.labels("metadata.labels")))
        && namespaces
            .map_or(server.namespace == monitor.namespace, |selector| selector.matches(&labels))
}

fn is_target(monitor: &Document, namespace: &Arc<str>, labels: &Labels) -> bool {
    let namespaces = monitor.value.at("spec.namespaceSelector");
    let is_in_namespace = match namespaces.items("matchNames") {
        _ if namespaces["any"] == true => true,
        [] => monitor.namespace == *namespace,
        names => names.iter().any(|name| *name == **namespace),
    };
    is_in_namespace && monitor.value.selector("spec.selector").is_some_and(|it| it.matches(labels))
}

fn add_services<'a>(compiler: &mut Compiler<'a, '_>, server: &EdgeEnd, monitor: &'a Document) {
    let inventory = compiler.inventory;
    let services: Vec<&Service<'_>> = inventory
        .all_services()
        .filter(|it| is_target(monitor, &it.namespace, &it.labels))
        .collect();
    for (path, endpoint) in monitor.value.all("spec.endpoints[]") {
        let lacks = |name: &&str| {
            services.iter().all(|it| it.chosen_ports(PortChoice::Name(name)).is_empty())
        };
        if let Some(name) = endpoint.text("port").filter(|name| !services.is_empty() && lacks(name))
        {
            let message = format!("none of its Services has a port named {name}");
            compiler.report_risk(Risk::None, FindingKind::Dangling, monitor.describe(), message);
        }
        for service in &services {
            let evidence = Evidence::new(Rule::Scrape, monitor, &path).matching(service.describe());
            match endpoint.text("port").map(PortChoice::Name) {
                Some(port) if service.chosen_ports(port).is_empty() => {}
                _ if (&*service.namespace, &*service.name) == ("default", "kubernetes") => {
                    compiler.add(server, &EdgeEnd::Symbol(Symbol::ApiServer), None, &evidence);
                }
                Some(port) => compiler.connect(server, service, port, &evidence),
                None => {
                    for backend in service.backends.iter().map(|id| &inventory.workloads[id]) {
                        add_target(compiler, server, backend, &endpoint["targetPort"], &evidence);
                    }
                }
            }
        }
    }
    if services.is_empty() {
        let message = "it selects no known Service; add the cluster's objects, or declare its targets in an intent";
        compiler.report_risk(Risk::Egress, FindingKind::Dangling, monitor.describe(), message);
    }
}

fn add_addresses<'a>(
    compiler: &mut Compiler<'a, '_>,
    server: &EdgeEnd,
    monitor: &'a Document,
    field: &str,
) {
    let EdgeEnd::Workload(id) = server else {
        let message = "its Prometheus is not in the manifests, so its targets get no rule; declare them in an intent";
        return compiler.report(FindingKind::Undeclared, monitor.describe(), message);
    };
    let reader = Reader::new(&compiler.inventory.workloads[id], &[]);
    for (path, value) in monitor.value.all(field) {
        for setting in connection::all_texts(monitor, &path, value) {
            connection::add_setting(compiler, reader, &setting);
        }
    }
    if monitor.kind() == "Probe" {
        let message = "the connections of its prober get no rule; declare them in an intent";
        compiler.report_risk(
            Risk::UnknownServer,
            FindingKind::Undeclared,
            monitor.describe(),
            message,
        );
    }
}

fn add_pods(compiler: &mut Compiler<'_, '_>, server: &EdgeEnd, monitor: &Document) {
    for target in compiler
        .inventory
        .workloads
        .values()
        .filter(|it| is_target(monitor, &it.id.namespace, &it.labels))
    {
        for (path, endpoint) in monitor.value.all("spec.podMetricsEndpoints[]") {
            let port = ["port", "portNumber", "targetPort"]
                .map(|field| &endpoint[field])
                .into_iter()
                .find(|it| !it.is_null());
            add_target(
                compiler,
                server,
                target,
                port.unwrap_or(&Value::Null),
                &Evidence::new(Rule::Scrape, monitor, path),
            );
        }
    }
}

/// `port` is the name or number of a pod's port. Without it, every declared port is scraped.
fn add_target(
    compiler: &mut Compiler<'_, '_>,
    server: &EdgeEnd,
    target: &Workload<'_>,
    port: &Value,
    evidence: &Evidence,
) {
    let ports: Vec<Port> = match (port.port(""), port.text("")) {
        (Some(number), _) => vec![Port::tcp(number)],
        (None, Some(name)) => target.named_port(name, Protocol::Tcp).into_iter().collect(),
        (None, None) => target.ports.iter().map(|(_, port)| *port).collect(),
    };
    for port in ports {
        compiler.add(server, &EdgeEnd::Workload(target.id.clone()), Some(port), evidence);
    }
}

/// Adds the edges for `prometheus.io/scrape`. Without `prometheus.io/port`, `ports` are scraped.
fn add_annotated(
    compiler: &mut Compiler<'_, '_>,
    annotations: &Value,
    target: &Workload<'_>,
    ports: impl Iterator<Item = Port>,
    evidence: impl Fn() -> Evidence,
) {
    if to_text(&annotations[SCRAPE]).as_deref() != Some("true") {
        return;
    }
    let named = annotations["prometheus.io/port"].port("").map(Port::tcp);
    let ports = named.map_or_else(
        || ports.filter(|port| port.protocol == Protocol::Tcp).collect(),
        |port| vec![port],
    );
    for port in ports {
        compiler.add(
            &MONITORING,
            &EdgeEnd::Workload(target.id.clone()),
            Some(port),
            &evidence().matching(SCRAPE),
        );
    }
}

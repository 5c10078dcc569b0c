//! Ingress controllers and gateways connect to the backends of their routes.

use std::collections::BTreeSet;

use serde_json::Value;

use super::ingress_controller;
use crate::address;
use crate::compiler::{Compiler, Host};
use crate::document::Document;
use crate::edge::{Evidence, Rule};
use crate::finding::{Finding, FindingKind, Risk};
use crate::inventory::Inventory;
use crate::json::{Fields as _, to_text};
use crate::peer::EdgeEnd;
use crate::service::PortChoice;
use crate::setting::{self, Setting};
use crate::workload::Workload;

pub(super) const GATEWAY_API: &str = "gateway.networking.k8s.io";

/// The APIs that send requests to Services.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RouteApi {
    Ingress,
    Gateway,
    OpenShift,
    Istio,
    Traefik,
    Contour,
}

/// A Service that a route names.
struct Backend<'a> {
    path: String,
    namespace: &'a str,
    name: &'a str,
    port: PortChoice<'a>,
}

pub(super) fn is_route(document: &Document) -> bool {
    RouteApi::of(document).is_some()
}

/// The hosts under which the routes are reached.
pub(super) fn public_hosts<'a>(inventory: &Inventory<'a>) -> BTreeSet<&'a str> {
    const FIELDS: [&str; 5] = [
        "spec.host",
        "spec.hostnames[]",
        "spec.hosts[]",
        "spec.rules[].host",
        "spec.virtualhost.fqdn",
    ];
    let routes = inventory.manifests().filter(|document| is_route(document));
    // The hosts of a route for the mesh are those that its clients connect to.
    let routes = routes.filter(|route| {
        route.kind() != "VirtualService" || route.value.at("spec.gateways").is_array()
    });
    let hosts = routes.flat_map(|route| FIELDS.iter().flat_map(|field| route.value.all(field)));
    hosts.filter_map(|(_, host)| host.as_str()).collect()
}

pub(super) fn add(compiler: &mut Compiler<'_, '_>) {
    for route in compiler.inventory.manifests() {
        let Some(api) = RouteApi::of(route) else { continue };
        let clients = ingress_controller::find(compiler, api, route);
        if clients.is_empty() {
            report_mesh_route(compiler, route);
        }
        if matches!(api, RouteApi::Ingress) {
            let finding = ingress_controller::find_misnamed(compiler, route);
            compiler.findings.extend(finding);
        }

        let backends = backends(compiler, api, route);
        for client in &clients {
            for Backend { path, namespace, name, port } in &backends {
                compiler.connect_by_name(
                    client,
                    (namespace, name),
                    *port,
                    &Evidence::new(Rule::Route, route, path),
                );
            }
            add_hosts(compiler, client, route);
        }
    }
}

/// Reports the calls to a host of the routes. The internet, which a boundary can open, has neither
/// the controller's pods nor a private address.
pub(super) fn report_own_hosts(compiler: &mut Compiler<'_, '_>) {
    if !compiler.options.closes_egress() {
        return;
    }
    for (client, host) in std::mem::take(&mut compiler.own_host_clients) {
        if !compiler.inventory.workloads[&client].is_managed
            || compiler.ignored.contains(&(client.clone(), host.clone()))
        {
            continue;
        }
        let message = format!(
            "it names {host}, which the application's own route serves; a call is blocked if it ends at the ingress controller's pods or at a private address"
        );
        let finding = Finding::new(FindingKind::Undeclared, EdgeEnd::Workload(client), message);
        compiler.findings.insert(finding.about(host, "if it calls that host, add ingress or the address to its intent; then add the host to ignore"));
    }
}

/// ingress-nginx forwards TCP and UDP to the Services in ConfigMaps that its flags name.
pub(super) fn add_streams<'a>(
    compiler: &mut Compiler<'a, '_>,
    workload: &Workload<'a>,
    settings: &[Setting<'a>],
) {
    let client = EdgeEnd::Workload(workload.id.clone());
    for flag in settings.iter().filter(|it| it.key.ends_with("-services-configmap")) {
        let mut maps = compiler.inventory.of_kind("ConfigMap");
        let map = maps.find(|it| format!("{}/{}", it.namespace, it.name()) == flag.text);
        for entry in map.map_or_default(setting::values) {
            let mut parts = entry.text.split(['/', ':']);
            let (Some(namespace), Some(name), Some(port)) =
                (parts.next(), parts.next(), parts.next())
            else {
                continue;
            };
            let port = port.parse().map_or(PortChoice::Name(port), PortChoice::Number);
            compiler.connect_by_name(
                &client,
                (namespace, name),
                port,
                &Evidence::new(Rule::Route, entry.document, &entry.path),
            );
        }
    }
}

// === impl RouteApi ===

impl RouteApi {
    fn of(document: &Document) -> Option<Self> {
        Some(match (document.group(), document.kind()) {
            ("networking.k8s.io" | "extensions" | "", "Ingress") => Self::Ingress,
            (GATEWAY_API, "HTTPRoute" | "GRPCRoute" | "TLSRoute" | "TCPRoute" | "UDPRoute") => {
                Self::Gateway
            }
            ("route.openshift.io" | "", "Route") => Self::OpenShift,
            ("networking.istio.io", "VirtualService") => Self::Istio,
            (
                "traefik.io" | "traefik.containo.us",
                "IngressRoute" | "IngressRouteTCP" | "IngressRouteUDP",
            ) => Self::Traefik,
            ("projectcontour.io", "HTTPProxy") => Self::Contour,
            _ => return None,
        })
    }

    /// The fields with references to Services.
    const fn fields(self) -> &'static [&'static str] {
        match self {
            Self::Ingress => &[
                "spec.rules[].http.paths[].backend.service",
                "spec.defaultBackend.service",
                "spec.rules[].http.paths[].backend",
                "spec.backend",
            ],
            Self::Gateway => &[
                "spec.rules[].backendRefs[]",
                "spec.rules[].filters[].requestMirror.backendRef",
                "spec.rules[].backendRefs[].filters[].requestMirror.backendRef",
            ],
            Self::OpenShift => &["spec.to", "spec.alternateBackends[]"],
            Self::Traefik | Self::Contour => {
                &["spec.routes[].services[]", "spec.tcpproxy.services[]"]
            }
            Self::Istio => &[],
        }
    }
}

fn backends<'a>(
    compiler: &mut Compiler<'a, '_>,
    api: RouteApi,
    route: &'a Document,
) -> Vec<Backend<'a>> {
    let mut backends = Vec::new();
    for (path, entry) in api.fields().iter().flat_map(|field| route.value.all(field)) {
        let is_service = entry.text("kind").is_none_or(|kind| kind == "Service");
        let Some(name) = entry.text("name").or(entry.text("serviceName")).filter(|_| is_service)
        else {
            continue;
        };
        let namespace = entry.text("namespace").unwrap_or(&route.namespace);
        if api == RouteApi::Gateway && !is_granted(compiler, route, namespace, name) {
            let message = format!(
                "no ReferenceGrant in {namespace} lets it use the Service {name}, so it gets no rule"
            );
            compiler.report(FindingKind::Dangling, route.describe(), message);
            continue;
        }
        let ports =
            ["port.number", "port.name", "port", "servicePort"].map(|field| entry.at(field));
        let port = match ports.into_iter().find(|port| !port.is_null()) {
            Some(port) => PortChoice::of(port),
            None => target_port(compiler, route, name),
        };
        backends.push(Backend { path, namespace, name, port });
    }
    backends
}

/// The port of an OpenShift Route, which is the name of a Service's port or the number of the pods'.
fn target_port<'a>(compiler: &Compiler<'a, '_>, route: &'a Document, name: &str) -> PortChoice<'a> {
    let target = route.value.at("spec.port.targetPort");
    let ports = compiler.inventory.service(&route.namespace, name).map(|it| it.ports.as_slice());
    let port = ports
        .unwrap_or_default()
        .iter()
        .find(|port| Some(&port.target) == to_text(target).as_ref());
    port.map_or(PortChoice::of(target), |port| PortChoice::Exact(port.port))
}

fn is_granted(compiler: &Compiler<'_, '_>, route: &Document, namespace: &str, name: &str) -> bool {
    let is_from =
        |from: &Value| from["kind"] == route.kind() && from["namespace"] == *route.namespace;
    let is_to =
        |to: &Value| to["kind"] == "Service" && to.text("name").is_none_or(|own| own == name);
    let mut grants =
        compiler.inventory.known("ReferenceGrant").filter(|it| *it.namespace == *namespace);
    *route.namespace == *namespace
        || grants.any(|it| {
            it.value.items("spec.from").iter().any(is_from)
                && it.value.items("spec.to").iter().any(is_to)
        })
}

/// Adds the backends that a route names by their hosts.
fn add_hosts(compiler: &mut Compiler<'_, '_>, client: &EdgeEnd, route: &Document) {
    const AUTH_URL: &str = "nginx.ingress.kubernetes.io/auth-url";
    let mut hosts = destinations(route);
    for address in address::scan("", route.annotation(AUTH_URL).unwrap_or_default()) {
        let port = address.port.or(address.default_port());
        hosts.push((format!("metadata.annotations.{AUTH_URL}"), address.host, port));
    }
    for (path, host, port) in hosts {
        let evidence = Evidence::new(Rule::Route, route, path).matching(&host);
        match compiler.resolve(&host, &route.namespace) {
            Host::Service { service, .. } => {
                compiler.connect(
                    client,
                    service,
                    port.map_or(PortChoice::All, PortChoice::Number),
                    &evidence,
                );
            }
            Host::Outside(peer) => {
                compiler.add(client, &peer, Some(crate::Port::tcp(port.unwrap_or(443))), &evidence);
            }
            Host::ApiServer | Host::UnknownService | Host::Other => {
                compiler.add_unknown_host(client, &host, port.map(crate::Port::tcp), &evidence);
            }
        }
    }
}

/// The paths, hosts and ports of the destinations of a `VirtualService`.
fn destinations(route: &Document) -> Vec<(String, String, Option<u16>)> {
    const FIELDS: [&str; 5] = [
        "spec.http[].route[].destination",
        "spec.http[].mirror",
        "spec.http[].mirrors[].destination",
        "spec.tcp[].route[].destination",
        "spec.tls[].route[].destination",
    ];
    let all = FIELDS.iter().flat_map(|field| route.value.all(field));
    all.filter_map(|(path, it)| Some((path, it.text("host")?.to_owned(), it.port("port.number"))))
        .collect()
}

/// In a mesh the clients themselves follow a route, and it does not say who they are.
fn report_mesh_route(compiler: &mut Compiler<'_, '_>, route: &Document) {
    let first_part = |host: &str| host.split('.').next().unwrap_or_default().to_owned();
    let parents =
        route.value.items("spec.parentRefs").iter().filter_map(|parent| parent.text("name"));
    let own: Vec<String> = route.value.texts("spec.hosts").chain(parents).map(first_part).collect();
    let backends = route.value.all("spec.rules[].backendRefs[].name");
    let backends = backends.iter().filter_map(|(_, name)| Some(name.as_str()?.to_owned()));
    let hosts =
        destinations(route).into_iter().map(|(_, host, _)| first_part(&host)).chain(backends);
    for host in hosts.filter(|host| !own.contains(host)) {
        let message = format!("it sends clients in the mesh to {host}; declare them in an intent");
        compiler.report_risk(Risk::Inside, FindingKind::Undeclared, route.describe(), message);
    }
}

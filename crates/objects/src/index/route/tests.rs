use std::net::IpAddr;

use netenf_policy::{Endpoint, Protocol};
use rstest::rstest;

use crate::Index;
use crate::index::{NoRoute, NoRouteReason, Route, RouteKind, Server};
use crate::object::parse_objects;

/// A pod of `shop` with the label `app`, an address, and fields of its metadata, spec and status.
fn pod(
    name: &str,
    app: &str,
    address: &str,
    (metadata, spec, status): (&str, &str, &str),
) -> String {
    format!(
        "{{kind: Pod, metadata: {{name: {name}, namespace: shop, labels: {{app: {app}}}, {metadata}}}, \
         spec: {{nodeName: n1, {spec}}}, status: {{phase: Running, podIP: {address}, {status}}}}}"
    )
}

/// A Service of `shop`.
fn service(name: &str, spec: &str) -> String {
    format!(
        "{{apiVersion: v1, kind: Service, metadata: {{name: {name}, namespace: shop}}, spec: {{{spec}}}}}"
    )
}

/// An `EndpointSlice` of a Service of `shop`.
fn slice(service: &str, endpoints: &str, ports: &str) -> String {
    format!(
        "{{kind: EndpointSlice, addressType: IPv4, metadata: {{name: {service}-x, namespace: shop, labels: \
         {{kubernetes.io/service-name: {service}}}}}, endpoints: [{endpoints}], ports: [{ports}]}}"
    )
}

const NODE: &str = "{kind: Node, metadata: {name: n1}, status: {addresses: [{type: InternalIP, address: 192.168.7.11}]}}";
const NOT_READY: &str = "conditions: [{type: Ready, status: 'False'}]";
const DELETED: &str = "deletionTimestamp: '2026-01-01T00:00:00Z'";
const HTTP: &str = "containers: [{name: c, ports: [{name: http, containerPort: 8080}]}]";
const OTHER_HTTP: &str = "containers: [{name: c, ports: [{name: http, containerPort: 9090}]}]";

fn index(objects: &[String]) -> Index {
    let (objects, diagnostics) = parse_objects("test", &objects.join("\n---\n"));
    assert_eq!(diagnostics, []);
    Index::of(objects)
}

/// Each server as `pod:port`, or the reason why there is none.
fn describe(route: Option<Result<Route, NoRoute>>) -> String {
    let server = |server: &Server| match &server.endpoint {
        Endpoint::Pod(pod) => format!("{}:{}", pod.name.as_deref().unwrap_or("any"), server.port),
        Endpoint::Node { name, .. } => format!("{name}:{}", server.port),
        Endpoint::Address(address) => format!("{address}:{}", server.port),
        Endpoint::DomainName(_) | Endpoint::Foreign(_) | Endpoint::Unknown => {
            panic!("not a server")
        }
    };
    match route {
        None => "not forwarded".to_owned(),
        Some(Ok(route)) => route.servers.iter().map(server).collect::<Vec<_>>().join(" "),
        Some(Err(no_route)) => format!("{:?}", no_route.reason),
    }
}

const CLUSTER_IP: &str =
    "clusterIP: 10.96.0.5, selector: {app: db}, ports: [{port: 80, targetPort: http}]";
const HEADLESS: &str =
    "clusterIP: None, selector: {app: db}, ports: [{port: 80, targetPort: http}]";

#[rstest]
#[case::ready_pods_with_their_own_number_of_a_named_port(
    CLUSTER_IP,
    &[pod("a", "db", "10.1.0.1", ("", HTTP, "")), pod("b", "db", "10.1.0.2", ("", OTHER_HTTP, ""))],
    "a:8080 b:9090"
)]
#[case::no_pods_without_the_named_port(
    CLUSTER_IP,
    &[pod("a", "db", "10.1.0.1", ("", HTTP, "")), pod("b", "db", "10.1.0.2", ("", "containers: []", ""))],
    "a:8080"
)]
#[case::no_pods_that_are_not_ready(
    CLUSTER_IP,
    &[pod("a", "db", "10.1.0.1", ("", HTTP, "")), pod("b", "db", "10.1.0.2", ("", HTTP, NOT_READY))],
    "a:8080"
)]
#[case::no_terminating_pods_beside_ready_ones(
    CLUSTER_IP,
    &[pod("a", "db", "10.1.0.1", ("", HTTP, "")), pod("b", "db", "10.1.0.2", (DELETED, HTTP, ""))],
    "a:8080"
)]
#[case::terminating_pods_if_none_is_ready(
    CLUSTER_IP,
    &[pod("a", "db", "10.1.0.1", ("", HTTP, NOT_READY)), pod("b", "db", "10.1.0.2", (DELETED, HTTP, ""))],
    "b:8080"
)]
#[case::nothing_if_no_pod_is_ready(
    CLUSTER_IP,
    &[pod("a", "db", "10.1.0.1", ("", HTTP, NOT_READY))],
    "NotReady"
)]
#[case::pods_that_are_not_ready_if_they_are_published(
    "publishNotReadyAddresses: true, clusterIP: 10.96.0.5, selector: {app: db}, ports: [{port: 80}]",
    &[pod("a", "db", "10.1.0.1", ("", HTTP, NOT_READY))],
    "a:80"
)]
#[case::the_same_port_of_a_headless_service(
    HEADLESS,
    &[pod("a", "db", "10.1.0.1", ("", HTTP, ""))],
    "a:80"
)]
#[case::no_terminating_pods_of_a_headless_service(
    HEADLESS,
    &[pod("a", "db", "10.1.0.1", (DELETED, HTTP, ""))],
    "NotReady"
)]
#[case::pods_of_a_workload_that_has_none_yet(
    CLUSTER_IP,
    &["{kind: Deployment, metadata: {name: db, namespace: shop}, spec: {selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: {containers: [{name: c, ports: [{name: http, containerPort: 8080}]}]}}}}".to_owned()],
    "any:8080"
)]
#[case::nothing_without_pods(CLUSTER_IP, &[], "NoEndpoints")]
#[case::nothing_known_without_selector("clusterIP: 10.96.0.5, ports: [{port: 80}]", &[], "NoEndpointObjects")]
#[case::another_port("clusterIP: 10.96.0.5, selector: {app: db}, ports: [{port: 81}]", &[], "Port")]
#[case::the_family_of_its_address(
    "clusterIP: 10.96.0.5, selector: {app: db}, ports: [{port: 80}]",
    &[pod("a", "db", "'fd00::7'", ("", HTTP, ""))],
    "NoEndpoints"
)]
#[case::addresses_outside_the_cluster(
    "clusterIP: 10.96.0.5, ports: [{name: https, port: 80, targetPort: 1}]",
    &[slice("db", "{addresses: [192.168.7.201]}", "{name: https, port: 6443, protocol: TCP}")],
    "192.168.7.201:6443"
)]
#[case::listed_endpoints_by_their_conditions(
    CLUSTER_IP,
    &[slice(
        "db",
        "{addresses: [10.9.0.1], conditions: {ready: false}}, {addresses: [10.9.0.2], conditions: {ready: true}}, \
         {addresses: [10.9.0.3], conditions: {ready: false, serving: true, terminating: true}}",
        "{name: '', port: 8080, protocol: TCP}",
    )],
    "10.9.0.2:8080"
)]
#[case::listed_terminating_endpoints_if_none_is_ready(
    CLUSTER_IP,
    &[slice(
        "db",
        "{addresses: [10.9.0.1], conditions: {ready: false}}, \
         {addresses: [10.9.0.3], conditions: {ready: false, serving: true, terminating: true}}",
        "{name: '', port: 8080, protocol: TCP}",
    )],
    "10.9.0.3:8080"
)]
#[case::pods_of_older_endpoints_objects(
    CLUSTER_IP,
    &[
        pod("a", "db", "10.1.0.1", ("", HTTP, "")),
        pod("b", "db", "10.1.0.2", ("", HTTP, "")),
        "{kind: Endpoints, metadata: {name: db, namespace: shop}, subsets: [{addresses: [{ip: 10.1.0.1, targetRef: {kind: Pod, name: a}}], notReadyAddresses: [{ip: 10.1.0.2, targetRef: {kind: Pod, name: b}}], ports: [{port: 7070}]}]}".to_owned(),
    ],
    "a:7070"
)]
#[case::selected_pods_if_a_listed_one_is_unknown(
    CLUSTER_IP,
    &[
        pod("a", "db", "10.1.0.1", ("", HTTP, "")),
        slice("db", "{addresses: [10.1.0.9], targetRef: {kind: Pod, name: z}}", "{name: '', port: 8080}"),
    ],
    "a:8080"
)]
fn a_service_leads_to(#[case] spec: &str, #[case] others: &[String], #[case] expected: &str) {
    let objects: Vec<String> = [service("db", spec)].into_iter().chain(others.to_vec()).collect();
    let index = index(&objects);
    assert_eq!(describe(index.route_to_service(("shop", "db"), (Protocol::Tcp, 80))), expected);
}

/// A Service with a node port, a pod with a host port, and a pod on the host's network.
fn nodes() -> Index {
    let node_port = "clusterIP: 10.96.0.5, externalIPs: [192.168.7.11], selector: {app: db}, ports: [{port: 80, targetPort: 8080, nodePort: 30080}]";
    let ports = |fields: &str| {
        format!("containers: [{{name: c, ports: [{{containerPort: 80, {fields}}}]}}]")
    };
    index(&[
        NODE.to_owned(),
        NODE.replace("n1", "n2").replace("7.11", "7.12"),
        service("db", node_port),
        pod("db-0", "db", "10.1.0.1", ("", "containers: []", "")),
        pod("web", "web", "10.1.0.2", ("", &ports("hostPort: 8000"), "")),
        pod("local", "web", "10.1.0.3", ("", &ports("hostPort: 8001, hostIP: 127.0.0.1"), "")),
        pod(
            "host",
            "web",
            "192.168.7.11",
            ("", &format!("hostNetwork: true, {}", ports("hostPort: 80")), ""),
        ),
    ])
}

#[rstest]
#[case::node_port("192.168.7.11", 30080, "db-0:8080")]
#[case::node_port_of_a_node_without_its_pods("192.168.7.12", 30080, "db-0:8080")]
#[case::external_address_of_the_service("192.168.7.11", 80, "db-0:8080")]
#[case::host_port("192.168.7.11", 8000, "web:80")]
#[case::host_port_of_another_address("192.168.7.11", 8001, "not forwarded")]
#[case::host_port_of_another_node("192.168.7.12", 8000, "not forwarded")]
#[case::other_port_of_a_node("192.168.7.11", 22, "not forwarded")]
#[case::other_port_of_a_service("10.96.0.5", 81, "Port")]
#[case::pod("10.1.0.1", 80, "not forwarded")]
fn an_address_leads_to(#[case] address: &str, #[case] port: u16, #[case] expected: &str) {
    let address: IpAddr = address.parse().unwrap();
    assert_eq!(describe(nodes().route_to_address(address, (Protocol::Tcp, port))), expected);
}

#[rstest]
#[case::node_port(Some("n1"), 30080, "db-0:8080")]
#[case::node_port_of_any_node(None, 30080, "db-0:8080")]
#[case::host_port(Some("n1"), 8000, "web:80")]
#[case::host_port_of_any_node(None, 8000, "web:80")]
#[case::host_port_elsewhere(Some("n2"), 8000, "not forwarded")]
#[case::port_of_the_node_itself(Some("n1"), 80, "not forwarded")]
fn a_node_leads_to(#[case] node: Option<&str>, #[case] port: u16, #[case] expected: &str) {
    assert_eq!(describe(nodes().route_to_node(node, (Protocol::Tcp, port))), expected);
}

#[test]
fn a_route_names_what_forwards() {
    let index = nodes();
    let kind = |route: Option<Result<Route, NoRoute>>| route.unwrap().unwrap().kind;
    let service = || "shop/db".into();
    let at = |port| index.route_to_node(None, (Protocol::Tcp, port));
    assert_eq!(kind(at(30080)), RouteKind::NodePort(service()));
    assert_eq!(kind(at(8000)), RouteKind::HostPort);
    assert_eq!(
        kind(index.route_to_service(("shop", "db"), (Protocol::Tcp, 80))),
        RouteKind::Service(service())
    );
    assert_eq!(
        index.route_to_service(("shop", "db"), (Protocol::Udp, 80)),
        Some(Err(NoRoute { service: service(), reason: NoRouteReason::Port }))
    );
}

#[rstest]
#[case::by_its_name("db-0", Some("db-0"))]
#[case::by_its_host_name("first", Some("db-1"))]
#[case::by_its_address("10-1-0-1", Some("db-0"))]
#[case::of_another_service("web", None)]
fn finds_a_pod_by_its_dns_name(#[case] hostname: &str, #[case] expected: Option<&str>) {
    let pods = [
        pod("db-0", "db", "10.1.0.1", ("", HTTP, "")),
        pod("db-1", "db", "10.1.0.2", ("", &format!("hostname: first, {HTTP}"), "")),
        pod("web", "web", "10.1.0.3", ("", HTTP, "")),
    ];
    let listed = slice(
        "db",
        "{addresses: [10.1.0.1], hostname: db-0, targetRef: {kind: Pod, name: db-0}}, \
         {addresses: [10.1.0.2], hostname: first, targetRef: {kind: Pod, name: db-1}}",
        "",
    );
    for others in [&[][..], &[listed]] {
        let objects = [&[service("db", HEADLESS)], &pods[..], others].concat();
        let found = index(&objects).endpoints_by_hostname(("shop", "db"), hostname);
        let names = found.iter().map(|endpoint| match endpoint {
            Endpoint::Pod(pod) => pod.name.as_deref().unwrap(),
            _ => panic!("not a pod"),
        });
        assert_eq!(names.collect::<Vec<_>>(), expected.into_iter().collect::<Vec<_>>());
    }
}

//! Load balancers, routes and scrapes.

use netenf_derive::Symbol;
use rstest::rstest;

use crate::manifest::*;

const INGRESS: &str = "networking.k8s.io/v1 Ingress i";
const HTTP_ROUTE: &str = "gateway.networking.k8s.io/v1 HTTPRoute r";
const MONITOR: &str = "monitoring.coreos.com/v1 ServiceMonitor m";

fn labelled(name: &str, labels: &str) -> String {
    let app = name.rsplit('/').next().unwrap();
    deployment(name, "")
        .replace(&format!("{{labels: {{app: {app}"), &format!("{{labels: {{{labels}, app: {app}"))
}

#[rstest]
#[case::world("", "type: LoadBalancer", "0.0.0.0/0 8080, ::/0 8080")]
#[case::ranges(
    "",
    "type: LoadBalancer, loadBalancerSourceRanges: [192.0.2.0/24]",
    "192.0.2.0/24 8080"
)]
#[case::annotated_ranges(
    "service.beta.kubernetes.io/load-balancer-source-ranges: '192.0.2.0/24, 10.0.0.0/8'",
    "type: LoadBalancer",
    "10.0.0.0/8 8080, 192.0.2.0/24 8080"
)]
#[case::invalid_range("", "type: LoadBalancer, loadBalancerSourceRanges: [office]", "")]
#[case::internal(
    "networking.gke.io/load-balancer-type: Internal",
    "type: LoadBalancer",
    "!External"
)]
#[case::internal_class(
    "",
    "type: LoadBalancer, loadBalancerClass: example.com/internal",
    "!External"
)]
#[case::node_port("", "type: NodePort", "!NodePort")]
#[case::external_ip("", "externalIPs: [192.0.2.1]", "!NodePort")]
#[case::cluster_ip("", "type: ClusterIP", "")]
fn only_a_public_load_balancer_admits_the_world(
    #[case] annotations: &str,
    #[case] fields: &str,
    #[case] expected: &str,
) {
    let service = service("web", &format!("{fields}, ports: [{{port: 80, targetPort: 8080}}]"));
    let manifests = with_metadata(&service, &format!("annotations: {{{annotations}}}"))
        + &deployment("web", "");
    assert_eq!(with(&manifests, "", &CALICO, |it| rules(it, "deployment-web-ingress")), expected);
}

#[rstest]
#[case::class(
    INGRESS,
    "ingressClassName: public, rules: [{http: {paths: [{backend: {service: {name: db, port: {number: 80}}}}]}}]",
    "edge/nginx > db 8080, !dynamic"
)]
#[case::default_class(
    INGRESS,
    "defaultBackend: {service: {name: db, port: {name: sql}}}",
    "edge/nginx > db 5432, !dynamic"
)]
#[case::name_of_the_class(
    INGRESS,
    "ingressClassName: traefik, backend: {serviceName: db, servicePort: http}",
    "edge/traefik > db 8080, !dynamic"
)]
#[case::unknown_class(
    INGRESS,
    "ingressClassName: alb, defaultBackend: {service: {name: db, port: {number: 80}}}",
    "ingress > db 8080"
)]
#[case::resource(INGRESS, "defaultBackend: {resource: {kind: Bucket, name: db}}", "")]
#[case::unknown_backend(
    INGRESS,
    "defaultBackend: {service: {name: gone, port: {number: 80}}}",
    "!dangling"
)]
#[case::gateway(
    HTTP_ROUTE,
    "parentRefs: [{name: g, namespace: edge}], rules: [{backendRefs: [{name: db, port: 80}], filters: [{requestMirror: {backendRef: {name: db, port: 5432}}}]}]",
    "edge/envoy > db 5432, edge/envoy > db 8080, !dynamic"
)]
#[case::granted(
    "gateway.networking.k8s.io/v1 GRPCRoute edge/r",
    "parentRefs: [{name: g}], rules: [{backendRefs: [{name: db, namespace: shop, port: 80}]}]",
    "edge/envoy > db 8080, !dynamic"
)]
#[case::not_granted(
    "gateway.networking.k8s.io/v1 TCPRoute edge/r",
    "parentRefs: [{name: g}], rules: [{backendRefs: [{name: db, namespace: shop, port: 80}]}]",
    "!dangling"
)]
#[case::open_shift(
    "route.openshift.io/v1 Route r",
    "to: {kind: Service, name: db}, port: {targetPort: 5432}",
    "ingress > db 5432"
)]
#[case::istio(
    "networking.istio.io/v1 VirtualService v",
    "gateways: [edge/mesh-edge], http: [{route: [{destination: {host: db, port: {number: 80}}}]}]",
    "edge/istio > db 8080"
)]
#[case::inside_the_mesh(
    "networking.istio.io/v1 VirtualService v",
    "hosts: [old], http: [{route: [{destination: {host: db}}]}]",
    "!undeclared"
)]
#[case::traefik(
    "traefik.io/v1alpha1 IngressRoute r",
    "routes: [{services: [{name: db, port: http}]}]",
    "edge/traefik > db 8080, !dynamic"
)]
#[case::contour(
    "projectcontour.io/v1 HTTPProxy r",
    "tcpproxy: {services: [{name: db, port: 5432}]}",
    "edge/envoy > db 5432, !dynamic"
)]
fn the_controller_of_a_route_is_the_client(
    #[case] head: &str,
    #[case] spec: &str,
    #[case] expected: &str,
) {
    let class = object(
        "networking.k8s.io/v1 IngressClass public",
        "spec: {controller: k8s.io/ingress-nginx}",
    );
    let others = [
        with_metadata(&class, "annotations: {ingressclass.kubernetes.io/is-default-class: 'true'}"),
        labelled("edge/nginx", "app.kubernetes.io/name: ingress-nginx"),
        labelled("edge/traefik", "app.kubernetes.io/name: traefik"),
        labelled("edge/envoy", "gateway.envoyproxy.io/owning-gateway-name: g"),
        labelled("edge/istio", "istio: edge"),
        object("gateway.networking.k8s.io/v1 Gateway edge/g", "spec: {gatewayClassName: eg}"),
        object("networking.istio.io/v1 Gateway edge/mesh-edge", "spec: {selector: {istio: edge}}"),
        object(
            "gateway.networking.k8s.io/v1beta1 ReferenceGrant g",
            "spec: {from: [{kind: GRPCRoute, namespace: edge}], to: [{kind: Service}]}",
        ),
    ];
    // A controller without a route would have a finding of its own.
    let intents = ["nginx", "traefik", "envoy", "istio"].map(|name| {
        object(
            &format!("networkenforcer.kubewarden.io/v1alpha1 NetworkIntent edge/{name}"),
            &format!("spec: {{workload: deployment/{name}, ignore: [backends]}}"),
        )
    });
    let route = object(head, &format!("spec: {{{spec}}}"));
    assert_eq!(derived(&(route + &others.concat() + &intents.concat() + &DB)), expected);
}

#[test]
fn an_unknown_controller_is_uncovered_until_it_is_named() {
    let ingress =
        object(INGRESS, "spec: {defaultBackend: {service: {name: db, port: {number: 80}}}}");
    let ingress = with_metadata(
        &ingress,
        "annotations: {nginx.ingress.kubernetes.io/auth-url: 'http://db.shop.svc:5432/auth'}",
    );
    let manifests = ingress + &DB + &deployment("edge/proxy", "");
    assert_eq!(
        with(&manifests, "", &CALICO, |it| rules(it, "deployment-db-ingress")),
        "!UnknownOwner, !UnknownOwner"
    );
    with(&manifests, "", &bound(Symbol::IngressController, "edge/app=proxy"), |it| {
        assert_eq!(
            [rules(it, "deployment-db-ingress"), rules(it, "deployment-proxy-egress")],
            ["edge/proxy 5432 8080", "shop/db 5432 8080"]
        );
    });
}

#[rstest]
#[case::port_of_the_service(
    "serviceMonitorSelector: {}",
    MONITOR,
    "selector: {}, endpoints: [{port: http}]",
    "prometheus/p > db 8080"
)]
#[case::port_of_the_pod(
    "serviceMonitorSelector: {}",
    MONITOR,
    "selector: {}, endpoints: [{targetPort: sql}]",
    "prometheus/p > db 5432"
)]
#[case::no_selector("replicas: 1", MONITOR, "selector: {}, endpoints: [{port: http}]", "")]
#[case::other_labels(
    "serviceMonitorSelector: {matchLabels: {team: a}}",
    MONITOR,
    "selector: {}, endpoints: [{port: http}]",
    ""
)]
#[case::only_the_own_namespace(
    "serviceMonitorSelector: {}",
    "monitoring.coreos.com/v1 ServiceMonitor other/m",
    "namespaceSelector: {any: true}, selector: {}, endpoints: [{port: http}]",
    ""
)]
#[case::all_namespaces(
    "serviceMonitorSelector: {}, serviceMonitorNamespaceSelector: {}",
    "monitoring.coreos.com/v1 ServiceMonitor other/m",
    "namespaceSelector: {matchNames: [shop]}, selector: {}, endpoints: [{port: http}]",
    "prometheus/p > db 8080"
)]
#[case::no_service(
    "serviceMonitorSelector: {}",
    MONITOR,
    "selector: {matchLabels: {a: b}}, endpoints: [{port: http}]",
    "!dangling"
)]
#[case::unknown_port(
    "serviceMonitorSelector: {}",
    MONITOR,
    "selector: {}, endpoints: [{port: gone}]",
    "!dangling"
)]
#[case::static_targets(
    "scrapeConfigSelector: {}",
    "monitoring.coreos.com/v1alpha1 ScrapeConfig c",
    "staticConfigs: [{targets: ['db:80']}]",
    "prometheus/p > db 8080"
)]
#[case::probe(
    "probeSelector: {}",
    "monitoring.coreos.com/v1 Probe c",
    "prober: {url: 'db:80'}",
    "prometheus/p > db 8080, !undeclared"
)]
#[case::pod_monitor(
    "podMonitorSelector: {}",
    "monitoring.coreos.com/v1 PodMonitor m",
    "selector: {matchLabels: {app: db}}, podMetricsEndpoints: [{port: sql}, {portNumber: 9187}]",
    "prometheus/p > db 5432, prometheus/p > db 9187"
)]
fn a_server_scrapes_what_its_monitors_select(
    #[case] server: &str,
    #[case] head: &str,
    #[case] spec: &str,
    #[case] expected: &str,
) {
    let server = object("monitoring.coreos.com/v1 Prometheus p", &format!("spec: {{{server}}}"));
    assert_eq!(derived(&(server + &object(head, &format!("spec: {{{spec}}}")) + &DB)), expected);
}

#[test]
fn a_vm_agent_selects_all_by_default() {
    let server = object(
        "operator.victoriametrics.com/v1beta1 VMAgent v",
        "spec: {selectAllByDefault: true}",
    );
    let scrape = object(
        "operator.victoriametrics.com/v1beta1 VMServiceScrape m",
        "spec: {selector: {}, endpoints: [{port: sql}]}",
    );
    assert_eq!(derived(&(server + &scrape + &DB)), "vmagent/v > db 5432, vmagent/v > apiserver");
}

#[rstest]
#[case::unknown("", "!Monitoring")]
#[case::in_the_cluster(&deployment("monitoring/prometheus", ""), "monitoring/prometheus 9102")]
fn an_annotation_admits_the_monitoring_and_nobody_else(
    #[case] cluster: &str,
    #[case] expected: &str,
) {
    let annotations =
        "{annotations: {prometheus.io/scrape: 'true', prometheus.io/port: '9102'}, labels";
    let manifests =
        deployment("web", "ports: [{containerPort: 80}]").replace("{labels", annotations);
    assert_eq!(
        with(&manifests, cluster, &CALICO, |it| rules(it, "deployment-web-ingress")),
        expected
    );
}

#[test]
fn a_host_port_has_the_clients_of_node_ports() {
    let web =
        deployment("web", "ports: [{containerPort: 8080, hostPort: 80}, {containerPort: 9090}]");
    assert_eq!(derived(&web), "node-port-clients > web 8080");
}

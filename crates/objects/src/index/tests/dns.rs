//! The cluster's DNS, as distributions and Helm charts install it.

use netenf_learn::cluster_lookup::DnsTarget;
use rstest::rstest;

use super::*;

#[rstest]
#[case::number("targetPort: 5353", 5353)]
#[case::name("targetPort: dns", 1053)]
#[case::same("protocol: UDP", 53)]
fn resolves_dns_to_its_pod_port(#[case] target: &str, #[case] port: u16) {
    let index = index(&format!(
        "{{apiVersion: v1, kind: Service, metadata: {{name: kube-dns, namespace: kube-system}}, spec: {{selector: {{k8s-app: kube-dns}}, ports: [{{port: 53, {target}}}, {{name: metrics, port: 9153}}]}}}}
---
{{kind: Deployment, metadata: {{name: coredns, namespace: kube-system}}, spec: {{selector: {{matchLabels: {{k8s-app: kube-dns}}}}, template: {{metadata: {{labels: {{k8s-app: kube-dns}}}}, spec: {{containers: [{{name: c, ports: [{{name: dns, containerPort: 1053}}]}}]}}}}}}}}"
    ));
    let dns = index.dns().unwrap();
    assert_eq!((&*dns.namespace, dns.port), ("kube-system", port));
    assert_eq!(dns.selector, Selector::of_labels(labels("k8s-app=kube-dns")));
}

/// A Service on 53/UDP and 53/TCP, and the workload behind it.
fn dns_server(service: &str, address: &str, label: (&str, &str), port: u16) -> String {
    let ((namespace, name), (key, value)) = (service.split_once('/').unwrap(), label);
    format!("
---
{{apiVersion: v1, kind: Service, metadata: {{name: {name}, namespace: {namespace}}}, spec: {{clusterIP: {address}, selector: {{{key}: {value}}}, ports: [{{name: dns, port: 53, targetPort: dns, protocol: UDP}}, {{name: dns-tcp, port: 53, targetPort: dns-tcp, protocol: TCP}}, {{name: metrics, port: 9154}}]}}}}
---
{{kind: DaemonSet, metadata: {{name: {name}, namespace: {namespace}}}, spec: {{selector: {{matchLabels: {{{key}: {value}}}}}, template: {{metadata: {{labels: {{{key}: {value}}}}}, spec: {{containers: [{{name: c, ports: [{{name: metrics, containerPort: 9154}}, {{name: dns, containerPort: {port}, protocol: UDP}}, {{name: dns-tcp, containerPort: {port}, protocol: TCP}}]}}]}}}}}}}}")
}

const API_SERVICE: &str = "{apiVersion: v1, kind: Service, metadata: {name: kubernetes, namespace: default}, spec: {clusterIP: 10.96.0.1, ports: [{port: 443}]}}";

#[rstest]
#[case::kubeadm(&[dns_server("kube-system/kube-dns", "10.96.0.10", ("k8s-app", "kube-dns"), 53)], "kube-system k8s-app=kube-dns 53")]
#[case::openshift(
    &[dns_server("openshift-dns/dns-default", "172.30.0.10", ("dns.operator.openshift.io/daemonset-dns", "default"), 5353)],
    "openshift-dns dns.operator.openshift.io/daemonset-dns=default 5353"
)]
#[case::helm_chart(&[dns_server("kube-system/coredns", "10.96.0.7", ("k8s-app", "coredns"), 53)], "kube-system k8s-app=coredns 53")]
#[case::helm_chart_elsewhere(
    &[dns_server("dns/cluster-coredns", "10.96.0.7", ("app.kubernetes.io/name", "coredns"), 1053)],
    "dns app.kubernetes.io/name=coredns 1053"
)]
#[case::by_its_name(&[dns_server("dns/coredns", "10.96.0.7", ("app", "names"), 53)], "dns app=names 53")]
#[case::by_its_address(&[dns_server("infra/resolver", "10.96.0.10", ("app", "unbound"), 53)], "infra app=unbound 53")]
#[case::by_its_namespace(&[dns_server("kube-system/resolver", "10.96.0.7", ("app", "unbound"), 53)], "kube-system app=unbound 53")]
#[case::of_somebody_else(&[dns_server("shop/pihole", "10.96.0.7", ("app", "pihole"), 53)], "")]
#[case::beside_one_of_somebody_else(
    &[
        dns_server("a/coredns", "10.96.0.7", ("k8s-app", "kube-dns"), 53),
        dns_server("kube-system/rke2-coredns-rke2-coredns", "10.96.0.10", ("k8s-app", "kube-dns"), 53),
    ],
    "kube-system k8s-app=kube-dns 53"
)]
#[case::replaced_kube_dns(
    &[
        dns_server("kube-system/kube-dns", "10.96.0.7", ("k8s-app", "kube-dns"), 53),
        dns_server("dns/cluster-coredns", "10.96.0.10", ("k8s-app", "coredns"), 53),
    ],
    "dns k8s-app=coredns 53"
)]
fn finds_the_dns_of_every_distribution(#[case] servers: &[String], #[case] expected: &str) {
    let dns = index(&format!("{API_SERVICE}{}", servers.concat())).dns();
    let text = dns.map_or(String::new(), |dns| {
        let labels = dns.selector.labels.iter().map(|(key, value)| format!("{key}={value}"));
        format!("{} {} {}", dns.namespace, labels.collect::<Vec<_>>().join(","), dns.port)
    });
    assert_eq!(text, expected);
}

/// Somebody may manage the endpoints of the Service.
#[test]
fn finds_dns_behind_a_service_without_a_selector() {
    let index = index("
{apiVersion: v1, kind: Service, metadata: {name: kube-dns, namespace: kube-system}, spec: {clusterIP: 10.96.0.10, ports: [{name: dns, port: 53, protocol: UDP}, {name: dns-tcp, port: 53, protocol: TCP}]}}
---
{kind: EndpointSlice, addressType: IPv4, metadata: {name: kube-dns-x, namespace: kube-system, labels: {kubernetes.io/service-name: kube-dns}}, endpoints: [{addresses: [10.1.0.1], targetRef: {kind: Pod, name: names-0}}], ports: [{name: dns, port: 5300, protocol: UDP}]}
---
{kind: Pod, metadata: {name: names-0, namespace: kube-system, labels: {app: names}}, spec: {containers: []}}");
    let expected = DnsTarget {
        namespace: "kube-system".into(),
        selector: Selector::of_labels(labels("app=names")),
        port: 5300,
        addresses: vec!["10.96.0.10".parse().unwrap()],
        caches: Vec::new(),
    };
    assert_eq!(index.dns(), Some(expected));
}

#[rstest]
#[case::kubeadm("kube-system", "k8s-app: kube-dns", 53, Some(53))]
#[case::openshift(
    "openshift-dns",
    "dns.operator.openshift.io/daemonset-dns: default",
    5353,
    Some(5353)
)]
#[case::helm_chart("kube-system", "app.kubernetes.io/name: coredns", 53, Some(53))]
#[case::of_somebody_else("shop", "k8s-app: kube-dns", 53, None)]
#[case::another_workload("kube-system", "app: web", 53, None)]
fn finds_dns_by_its_pods_without_a_service(
    #[case] namespace: &str,
    #[case] label: &str,
    #[case] port: u16,
    #[case] expected: Option<u16>,
) {
    let pods = format!(
        "{{kind: Deployment, metadata: {{name: dns, namespace: {namespace}}}, spec: {{selector: {{matchLabels: {{{label}}}}}, template: {{metadata: {{labels: {{{label}}}}}, spec: {{containers: [{{name: c, ports: [{{name: metrics, containerPort: 9153}}, {{containerPort: {port}, protocol: UDP}}]}}]}}}}}}}}"
    );
    assert_eq!(index(&pods).dns().map(|dns| dns.port), expected);
    let on_host = pods.replace("spec: {containers", "spec: {hostNetwork: true, containers");
    assert_eq!(index(&on_host).dns(), None, "no selector matches pods on the host's network");
}

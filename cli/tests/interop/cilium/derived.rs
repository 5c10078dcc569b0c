//! Judges what `derive` writes for Cilium by Cilium's own evaluator.

use rstest::rstest;
use serde_json::{Value, json};

use super::Oracle;
use crate::folder::run_without_folder;

/// A Deployment, and the Service in front of it.
fn server(variables: &str, service: &str) -> String {
    format!(
        "{{apiVersion: apps/v1, kind: Deployment, metadata: {{name: front}}, spec: {{selector: {{matchLabels: {{app: front}}}},
          template: {{metadata: {{labels: {{app: front}}}}, spec: {{containers: [{{name: a, image: a, ports: [{{containerPort: 8080}}], env: [{variables}]}}]}}}}}}}}
---
{{apiVersion: v1, kind: Service, metadata: {{name: front}}, spec: {{selector: {{app: front}}, ports: [{{port: 443, targetPort: 8080}}], {service}}}}}
---
"
    )
}

fn balancer(more: &str) -> String {
    server("", &format!("type: LoadBalancer, {more}"))
}

fn with(variables: &str, objects: &str) -> String {
    server(variables, "") + objects
}

const WEBHOOK: &str = "{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: a},
  webhooks: [{name: a.example.com, clientConfig: {service: {name: front, namespace: shop, port: 443}}}]}";

const INGRESS: &str = "{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: front},
  spec: {ingressClassName: cilium, defaultBackend: {service: {name: front, port: {number: 443}}}}}";

const EXTERNAL_NAME: &str = "{apiVersion: v1, kind: Service, metadata: {name: books}, spec: {type: ExternalName, externalName: books.example.com}}";

const ONE_REPLICA: &str =
    "{apiVersion: v1, kind: Service, metadata: {name: books}, spec: {ports: [{port: 5432}],
  selector: {app: db, statefulset.kubernetes.io/pod-name: db-0}}}";

const BOOKS: &str = "{name: DB_URL, value: 'postgres://books:5432'}";

/// The pods that run, and their namespaces.
fn running() -> Vec<Value> {
    let pods = [
        ("shop", "front", json!({"app": "front", "pod-template-hash": "abc"})),
        ("shop", "db", json!({"app": "db", "statefulset.kubernetes.io/pod-name": "db-0"})),
        ("shop", "other", json!({"app": "other"})),
        ("kube-system", "tunnel", json!({"k8s-app": "konnectivity-agent"})),
        ("kube-system", "dns", json!({"k8s-app": "kube-dns"})),
    ];
    let pods = pods.map(|(namespace, name, labels)| json!({"kind": "Pod", "metadata": {"namespace": namespace, "name": name, "labels": labels}}));
    let namespaces = ["shop", "kube-system"].map(|name| json!({"kind": "Namespace", "metadata": {"name": name, "labels": {"kubernetes.io/metadata.name": name}}}));
    pods.into_iter().chain(namespaces).collect()
}

/// A claim is `SOURCE DESTINATION PORT VERDICT`.
#[rstest]
#[case::a_balancer_by_any_node(
    balancer(""),
    "cilium",
    "8.8.8.8 shop/front 8080 allow, remote-node shop/front 8080 allow, remote-node shop/front 22 deny, shop/other shop/front 8080 deny"
)]
#[case::a_balancer_by_the_own_node(
    balancer("externalTrafficPolicy: Local"),
    "cilium",
    "8.8.8.8 shop/front 8080 allow, remote-node shop/front 8080 deny"
)]
#[case::a_balancer_in_a_network_policy(
    balancer(""),
    "gke-dataplane-v2",
    "8.8.8.8 shop/front 8080 allow, remote-node shop/front 8080 allow, remote-node shop/front 22 deny"
)]
#[case::a_webhook(
    with("", WEBHOOK),
    "cilium",
    "kube-system/tunnel shop/front 8080 allow, kube-apiserver shop/front 8080 allow, 10.9.9.9 shop/front 8080 allow, kube-system/tunnel shop/front 22 deny"
)]
#[case::a_webhook_in_a_network_policy(
    with("", WEBHOOK),
    "gke-dataplane-v2",
    "kube-system/tunnel shop/front 8080 allow, kube-apiserver shop/front 8080 allow"
)]
#[case::a_webhook_with_known_clients(
    with("", WEBHOOK),
    "cilium --webhook-clients kube-system/k8s-app=konnectivity-agent",
    "kube-system/tunnel shop/front 8080 allow, kube-apiserver shop/front 8080 allow, kube-system/dns shop/front 8080 deny, 8.8.8.8 shop/front 8080 deny"
)]
#[case::its_own_ingress(
    with("", INGRESS),
    "cilium",
    "ingress shop/front 8080 allow, ingress shop/front 22 deny, 8.8.8.8 shop/front 8080 deny, remote-node shop/front 8080 deny"
)]
#[case::an_external_name(
    with(BOOKS, EXTERNAL_NAME),
    "cilium",
    "shop/front books.shop.svc.cluster.local=9.9.9.1 5432 allow, shop/front books.example.com=9.9.9.2 5432 allow, shop/front example.com=9.9.9.3 5432 deny, shop/front kube-system/dns 53 allow"
)]
#[case::a_label_that_it_ignores(
    with(BOOKS, ONE_REPLICA),
    "cilium",
    "shop/front shop/db 5432 allow, shop/other shop/db 5432 deny, shop/front shop/other 5432 deny"
)]
#[case::the_same_in_a_network_policy(
    with(BOOKS, ONE_REPLICA),
    "gke-dataplane-v2",
    "shop/front shop/db 5432 allow, shop/other shop/db 5432 deny"
)]
fn cilium_allows_what_is_declared(
    #[case] manifests: String,
    #[case] enforcer: &str,
    #[case] claims: &str,
) {
    let file = tempfile::NamedTempFile::with_suffix(".yaml").unwrap();
    std::fs::write(&file, manifests).unwrap();
    let mut arguments = vec![
        "derive",
        "-n=shop",
        "-o=json",
        "--scope=workload",
        "--accept=uncovered",
        "-f",
        file.path().to_str().unwrap(),
        "--enforcer",
    ];
    arguments.extend(enforcer.split(' '));
    let derived: Value = serde_json::from_str(&run_without_folder(&arguments)).unwrap();
    let objects = [running(), derived["items"].as_array().unwrap().clone()].concat();
    let connections: Vec<&str> =
        claims.split(", ").map(|claim| claim.rsplit_once(' ').unwrap().0).collect();
    let flow = |connection: &&str| {
        let [source, destination, port]: [&str; 3] =
            connection.split(' ').collect::<Vec<_>>().try_into().unwrap();
        json!({"source": source, "destination": destination, "protocol": "TCP", "port": port.parse::<u16>().unwrap()})
    };
    let answer = Oracle::start().judge(&objects, &connections.iter().map(flow).collect::<Vec<_>>());
    assert_eq!(answer["rejected"], json!({}));
    let found = connections.iter().zip(answer["verdicts"].as_array().unwrap()).map(
        |(connection, verdict)| {
            let is_allowed = verdict["egress"] == true && verdict["ingress"] == true;
            format!("{connection} {}", if is_allowed { "allow" } else { "deny" })
        },
    );
    assert_eq!(found.collect::<Vec<_>>().join(", "), claims, "{derived}");
}

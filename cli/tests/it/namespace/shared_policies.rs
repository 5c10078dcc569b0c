//! A policy of others that allows DNS or scrapes for all pods gets no advice to narrow or delete it.

use rstest::rstest;
use serde_json::{Value, json};

use super::{Environment, PROTECT, add_objects, monitored, protect, protected, workload};

const DNS: &str = "ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]";
const SYSTEM: &str = "namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}";
const MONITORING: &str =
    "namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}";
const TOOLS: &str = "namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: tools}}";
const PROMETHEUS: &str = "podSelector: {matchLabels: {app: prometheus}}";

/// A NetworkPolicy for all pods of the shop.
fn policy(rules: &str) -> String {
    let direction = if rules.starts_with("egress") { "Egress" } else { "Ingress" };
    format!(
        "{{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {{name: platform, namespace: shop}}, \
         spec: {{podSelector: {{}}, policyTypes: [{direction}], {rules}}}}}"
    )
}

fn cluster_wide() -> String {
    "{apiVersion: cilium.io/v2, kind: CiliumClusterwideNetworkPolicy, metadata: {name: platform}, spec: {\
     endpointSelector: {matchExpressions: [{key: io.kubernetes.pod.namespace, operator: NotIn, values: [kube-system]}]}, \
     ingress: [{fromEndpoints: [{matchLabels: {io.kubernetes.pod.namespace: monitoring, app: prometheus}}], \
       toPorts: [{ports: [{port: '9102', protocol: TCP}]}]}], \
     egress: [{toEndpoints: [{matchLabels: {io.kubernetes.pod.namespace: kube-system, k8s-app: kube-dns}}], \
       toPorts: [{ports: [{port: '53', protocol: ANY}]}]}]}}"
        .to_owned()
}

/// Adds `policy`, and the workloads that it may admit.
fn add(environment: &Environment, policy: &str) {
    let others = [
        ("monitoring", "prometheus"),
        ("monitoring", "grafana"),
        ("tools", "prometheus"),
        ("tools", "shell"),
    ];
    let others = others.map(|(namespace, name)| {
        let mut object = workload("Deployment", name, &json!({"app": name}), &[]);
        object["metadata"]["namespace"] = namespace.into();
        object
    });
    add_objects(environment, &others);
    environment.write("state.yaml", environment.read("state.yaml") + "\n---\n" + policy);
}

#[rstest]
#[case::dns(policy(&format!("egress: [{{to: [{{{SYSTEM}}}], {DNS}}}]")), false)]
#[case::dns_in_any_namespace(policy(&format!("egress: [{{to: [{{namespaceSelector: {{}}}}], {DNS}}}]")), false)]
#[case::dns_on_the_node(policy(&format!("egress: [{{to: [{{ipBlock: {{cidr: 169.254.20.10/32}}}}], {DNS}}}]")), false)]
#[case::a_scraper(policy(&format!("ingress: [{{from: [{{{TOOLS}, {PROMETHEUS}}}]}}]")), false)]
#[case::the_namespace_for_monitoring(policy(&format!("ingress: [{{from: [{{{MONITORING}}}]}}]")), false)]
#[case::both_for_the_cluster(cluster_wide(), false)]
#[case::dns_of_the_internet(policy(&format!("egress: [{{{DNS}}}]")), true)]
#[case::dns_and_another_port(policy(&format!("egress: [{{to: [{{{TOOLS}}}], ports: [{{port: 53}}, {{port: 22}}]}}]")), true)]
#[case::dns_and_another_rule(policy(&format!("egress: [{{to: [{{{SYSTEM}}}], {DNS}}}, {{to: [{{{TOOLS}}}]}}]")), true)]
#[case::the_neighbors_of_a_scraper(policy(&format!("ingress: [{{from: [{{{TOOLS}}}]}}]")), true)]
#[case::a_dashboard(policy(&format!("ingress: [{{from: [{{{MONITORING}, podSelector: {{matchLabels: {{app: grafana}}}}}}]}}]")), true)]
#[case::a_scraper_and_another_peer(policy(&format!("ingress: [{{from: [{{{MONITORING}}}, {{{TOOLS}}}]}}]")), true)]
#[ignore = "slow; `make test-slow` runs it"]
fn the_preflight_and_a_release_report_only_what_opens_more(
    #[case] policy: String,
    #[case] opens_more: bool,
) {
    let environment = monitored();
    let release = environment.copy();
    add(&environment, &policy);
    let run = environment.run(&format!("{PROTECT} --dry-run"));
    assert_eq!(run.stderr.contains("narrow or delete"), opens_more, "{run}");

    protect(&release, "");
    add(&release, &policy);
    release
        .write("next.json", workload("Deployment", "new", &json!({"app": "new"}), &[]).to_string());
    let run = release.run(&format!("{PROTECT} --dry-run -f next.json"));
    assert_eq!(run.stderr.contains("narrow or remove"), opens_more, "{run}");
}

#[rstest]
#[case::dns(policy(&format!("egress: [{{to: [{{{SYSTEM}}}], {DNS}}}]")), false)]
#[case::a_scraper(policy(&format!("ingress: [{{from: [{{{TOOLS}, {PROMETHEUS}}}]}}]")), false)]
#[case::the_namespace_for_monitoring(policy(&format!("ingress: [{{from: [{{{MONITORING}}}]}}]")), false)]
#[case::both_for_the_cluster(cluster_wide(), false)]
#[case::another_namespace(policy(&format!("ingress: [{{from: [{{{TOOLS}}}]}}]")), true)]
fn the_audit_reports_only_what_opens_more(#[case] policy: String, #[case] opens_more: bool) {
    let environment = protected();
    add(&environment, &policy);

    let run = environment.run("audit --all -o json --cluster-state state.yaml --dir policies");

    let report: Value = run.stdout.parse().unwrap();
    let findings = report["findings"].as_array().unwrap().iter().map(Value::to_string);
    let mut about_it = findings.filter(|finding| finding.contains("platform"));
    let words = ["narrow the other", "wide-rule", "unused-rule"];
    let advice = about_it.find(|finding| words.iter().any(|word| finding.contains(word)));
    assert_eq!(advice.is_some(), opens_more, "{advice:?}");
}

#[rstest]
#[case::dns(policy(&format!("egress: [{{to: [{{{SYSTEM}}}], {DNS}}}]")), false)]
#[case::the_namespace_for_monitoring(policy(&format!("ingress: [{{from: [{{{MONITORING}}}]}}]")), false)]
#[case::another_namespace(policy(&format!("ingress: [{{from: [{{{TOOLS}}}]}}]")), true)]
fn derive_reports_only_what_opens_more(#[case] policy: String, #[case] opens_more: bool) {
    let environment = Environment::new();
    let web = workload("Deployment", "web", &json!({"app": "web"}), &[]);
    environment.write("shop.yaml", format!("---\n{web}\n---\n{policy}"));

    let run = environment.run("derive -f shop.yaml --enforcer cilium --scope workload -o json");

    assert_eq!(run.to_string().contains("whatever is derived"), opens_more, "{run}");
}

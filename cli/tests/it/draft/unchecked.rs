//! Drafts whose effect no connection and no pair of workloads shows.

use rstest::rstest;

use super::cilium;
use crate::audit::policy;
use crate::environment::Environment;
use crate::map::MAILER;

const WORLD: &str = "{fromEntities: [world]}";
const AUTHENTICATED: &str = "{fromEntities: [world], authentication: {mode: required}}";
const DEV: &str = "{namespaceSelector: {matchLabels: {env: dev}}}";
const LOST: Option<&str> = Some("allows less for a peer that is not among the objects");
const PEER: Option<&str> = Some("may allow more for a peer that is not compared");

fn from(peers: &str) -> String {
    policy("api", &format!("ingress: [{{from: [{{ipBlock: {{cidr: 192.0.2.0/24}}}}, {peers}]}}]"))
}

fn from_dev(ports: &str) -> String {
    policy("api", &format!("ingress: [{{from: [{DEV}], ports: [{ports}]}}]"))
}

fn from_env(operator: &str, values: &str) -> String {
    let expression = format!("{{key: env, operator: {operator}, values: [{values}]}}");
    from(&format!("{{namespaceSelector: {{matchExpressions: [{expression}]}}}}"))
}

fn from_entity(entity: &str) -> String {
    cilium(&format!("{WORLD}, {{fromEntities: [{entity}]}}"))
}

fn istio(domain: &str) -> String {
    format!(
        "{{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {{name: api, namespace: shop}},
          spec: {{rules: [{{from: [{{source: {{principals: [{domain}/ns/shop/sa/default]}}}}]}}]}}}}"
    )
}

fn from_accounts(names: &str) -> String {
    let namespace = "{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {istio.io/dataplane-mode: ambient}}}";
    let policy = istio("cluster.local")
        .replace("default", &names.replace(' ', ", cluster.local/ns/shop/sa/"));
    format!("{namespace}\n---\n{policy}")
}

fn denying(environments: &str) -> String {
    format!(
        "{{apiVersion: policy.networking.k8s.io/v1alpha1, kind: AdminNetworkPolicy, metadata: {{name: closed}}, spec: {{priority: 1, subject: {{namespaces: {{}}}},
          ingress: [{{action: Deny, from: [{{namespaces: {{matchExpressions: [{{key: env, operator: In, values: [{environments}]}}]}}}}]}}]}}}}"
    )
}

#[rstest]
#[case::another_trust_domain(
    istio("cluster.local"),
    istio("cluster.locl"),
    Some("trust domain is cluster.locl")
)]
#[case::the_same_trust_domain(istio("example.org"), istio("example.org"), None)]
#[case::new_authentication(cilium(WORLD), cilium(AUTHENTICATED), Some("mutual authentication"))]
#[case::the_same_authentication(cilium(AUTHENTICATED), cilium(AUTHENTICATED), None)]
#[case::the_api_server(cilium(WORLD), from_entity("kube-apiserver"), PEER)]
#[case::the_ingress_of_cilium(cilium(WORLD), from_entity("ingress"), PEER)]
#[case::later_namespaces(from(""), from(DEV), PEER)]
#[case::other_namespaces(from(DEV), from(&DEV.replace("dev", "test")), PEER)]
#[case::fewer_namespaces(from(DEV), from(&DEV.replace("dev", "dev, team: a")), LOST)]
#[case::more_namespaces(from(&DEV.replace("dev", "dev, team: a")), from(DEV), PEER)]
#[case::fewer_values(from_env("In", "a, b"), from_env("In", "a"), LOST)]
#[case::more_values(from_env("In", "a"), from_env("In", "a, b"), PEER)]
#[case::one_value_of_all(from_env("Exists", ""), from_env("In", "a"), LOST)]
#[case::more_exceptions(from_env("NotIn", "a"), from_env("NotIn", "a, b"), None)]
#[case::fewer_exceptions(from_env("NotIn", "a, b"), from_env("NotIn", "a"), PEER)]
#[case::pods_for_addresses(from(""), from_dev(""), PEER)]
#[case::another_port(from_dev("{port: 80}"), from_dev("{port: 80}, {port: 22}"), PEER)]
#[case::another_protocol(from_dev("{port: 80}"), from_dev("{port: 80, protocol: UDP}"), PEER)]
#[case::a_longer_range(from_dev("{port: 80}"), from_dev("{port: 80, endPort: 90}"), PEER)]
#[case::every_port(from_dev("{port: 80}"), from_dev(""), PEER)]
#[case::a_shorter_range(from_dev("{port: 80, endPort: 90}"), from_dev("{port: 85}"), LOST)]
#[case::one_port_of_all(from_dev(""), from_dev("{port: 80}"), LOST)]
#[case::a_later_pod(
    format!("{}\n{}", MAILER.replace("mailer", "admin"), from("")),
    from(DEV).replace("{matchLabels: {app: api}}", "{}"),
    PEER
)]
#[case::its_own_replicas(from(""), from("{podSelector: {matchLabels: {app: api}}}"), PEER)]
#[case::a_narrower_peer(
    from("{podSelector: {}}"),
    from("{podSelector: {matchLabels: {app: api}}}"),
    None
)]
#[case::a_redundant_peer(
    from("{podSelector: {}}"),
    from("{podSelector: {}}, {podSelector: {matchLabels: {app: api}}}"),
    None
)]
#[case::no_principal_is_left(istio("example.org"), istio("").replace("principals: [/ns/shop/sa/default]", "namespaces: [shop]"), PEER)]
#[case::another_principal(from_accounts("a"), from_accounts("b"), PEER)]
#[case::more_principals(from_accounts("a"), from_accounts("a b"), PEER)]
#[case::fewer_principals(from_accounts("a b"), from_accounts("a"), None)]
#[case::fewer_denials(denying("a, b"), denying("a"), PEER)]
#[case::more_denials(denying("a"), denying("a, b"), None)]
#[case::a_denial_above_isolation(format!("{}\n---\n{}", from(""), denying("a, b")), denying("a"), None)]
#[case::a_denial_above_a_narrower_rule(format!("{}\n---\n{}", from("{namespaceSelector: {}, podSelector: {matchLabels: {app: x}}}"), denying("a, b")), denying("a"), PEER)]
#[case::the_first_policy(String::new(), from("{podSelector: {matchLabels: {app: api}}}"), None)]
fn such_a_change_is_named_and_does_not_pass(
    #[case] current: String,
    #[case] draft: String,
    #[case] warning: Option<&str>,
) {
    let environment = Environment::new();
    environment.write("api.yaml", format!("{}\n---\n{current}", MAILER.replace("mailer", "api")));
    environment.write("draft.yaml", draft);
    let run = environment.run("diff --cluster-state api.yaml --draft draft.yaml");
    assert_eq!(run.code, i32::from(warning.is_some()), "{run}");
    assert!(warning.is_none_or(|warning| run.stderr.contains(warning)), "{run}");
}

#[test]
fn a_warning_does_not_hide_a_mistyped_namespace() {
    let environment = Environment::new();
    environment.write("api.yaml", MAILER.replace("mailer", "api"));
    environment.write("draft.yaml", cilium(AUTHENTICATED).replace(", namespace: shop", ""));
    let run = environment.run("diff --cluster-state api.yaml --draft draft.yaml -n shpo");
    assert!(run.code == 3 && run.stderr.contains("did you mean shop?"), "{run}");
}

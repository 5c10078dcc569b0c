//! Declared connections of which only one end is a known workload.

use rstest::rstest;

use super::{cilium, guardrail};
use crate::audit::policy;
use crate::environment::Environment;

const API: &str = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: api, namespace: shop},
 spec: {selector: {matchLabels: {app: api}}, template: {metadata: {labels: {app: api}},
  spec: {containers: [{name: api, image: api, ports: [{name: http, containerPort: 8080}]}]}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: api, namespace: shop, labels: {app: api}},
 spec: {selector: {app: api}, ports: [{name: http, port: 443, targetPort: 8080}]}}";
const INGRESS: &str =
    "{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: api, namespace: shop},
 spec: {defaultBackend: {service: {name: api, port: {number: 443}}}}}";
const WEBHOOK: &str = "{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration,
 metadata: {name: api}, webhooks: [{name: api.example.com, clientConfig: {service: {namespace: shop, name: api}}}]}";
const SCRAPE: &str = "{apiVersion: monitoring.coreos.com/v1, kind: ServiceMonitor, metadata: {name: api, namespace: shop},
 spec: {selector: {matchLabels: {app: api}}, endpoints: [{port: http}]}}";
const CONNECTION: &str = "-> shop/deployment/api 8080/TCP";

fn with_objects(declaring: &str, policies: &str) -> Environment {
    let environment = Environment::new();
    environment.write("api.yaml", format!("{API}\n---\n{declaring}\n---\n{policies}"));
    environment
}

fn assert_warning(environment: &Environment, draft: &str, connection: &str, is_expected: bool) {
    environment.write("draft.yaml", draft);
    let run = environment.run("diff --cluster-state api.yaml --draft draft.yaml");
    assert_eq!(run.stderr.contains(connection), is_expected, "{run}");
    assert_eq!(run.code, i32::from(is_expected), "{run}");
}

fn from_edge(ports: &str) -> String {
    let peer = "{namespaceSelector: {matchLabels: {zone: edge}}}";
    policy("api", &format!("ingress: [{{from: [{peer}], ports: [{ports}]}}]"))
}

#[rstest]
#[case::isolation(String::new(), policy("api", "ingress: [{from: [{podSelector: {}}]}]"), true)]
#[case::a_lost_peer(from_edge(""), policy("api", "ingress: []"), true)]
#[case::a_lost_port(from_edge("{port: http}, {port: 22}"), from_edge("{port: 22}"), true)]
#[case::another_lost_port(from_edge("{port: http}, {port: 22}"), from_edge("{port: http}"), false)]
#[case::the_port_stays_open(
    String::new(),
    policy("api", "ingress: [{ports: [{port: http}]}]"),
    false
)]
#[case::the_other_direction(String::new(), policy("api", "policyTypes: [Egress]"), false)]
#[case::no_change(from_edge(""), from_edge(""), false)]
fn a_draft_that_may_deny_one_does_not_pass(
    #[case] current: String,
    #[case] draft: String,
    #[case] may_deny: bool,
    #[values(INGRESS, WEBHOOK, SCRAPE)] declaring: &str,
) {
    assert_warning(&with_objects(declaring, &current), &draft, CONNECTION, may_deny);
}

#[rstest]
#[case::a_denial(&[], &["Deny"], true)]
#[case::an_exception(&["Deny"], &["Allow", "Deny"], false)]
#[case::another_order(&["Allow", "Deny"], &["Deny", "Allow"], true)]
#[case::a_denial_for_a_pass(&["Pass"], &["Deny"], true)]
#[case::a_lost_pass(&["Pass", "Deny"], &["Deny"], true)]
#[case::a_lost_denial(&["Pass", "Deny"], &["Pass"], false)]
fn the_order_of_rules_counts(
    #[case] current: &[&str],
    #[case] draft: &[&str],
    #[case] may_deny: bool,
) {
    let admin = |actions: &[&str]| {
        let rule = |action| {
            format!("{{action: {action}, from: [{{namespaces: {{matchLabels: {{zone: edge}}}}}}]}}")
        };
        format!("{{apiVersion: policy.networking.k8s.io/v1alpha1, kind: AdminNetworkPolicy, metadata: {{name: edge}},
              spec: {{priority: 1, subject: {{namespaces: {{}}}}, ingress: [{}]}}}}", actions.iter().map(rule).collect::<Vec<_>>().join(", "))
    };
    assert_warning(&with_objects(INGRESS, &admin(current)), &admin(draft), CONNECTION, may_deny);
}

#[rstest]
#[case::its_entity(cilium("{fromEntities: [kube-apiserver]}"), false)]
#[case::only_pods(cilium("{fromEndpoints: [{}]}"), true)]
#[case::a_denial_of_pods(guardrail(1, "Deny", "proxy"), false)]
fn the_api_server_stands_for_the_clients_of_a_webhook(
    #[case] draft: String,
    #[case] may_deny: bool,
) {
    assert_warning(&with_objects(WEBHOOK, ""), &draft, CONNECTION, may_deny);
}

#[rstest]
#[case::no_rule("db", "", true)]
#[case::its_selector("db", "{to: [{podSelector: {matchLabels: {app: db}}}]}", false)]
#[case::another_selector("db", "{to: [{podSelector: {matchLabels: {app: bd}}}]}", true)]
#[case::no_service("db.data.svc", "", true)]
#[case::no_service_but_its_port("db.data.svc", "{ports: [{port: 5432}]}", false)]
fn a_service_without_known_pods_counts(
    #[case] host: &str,
    #[case] rule: &str,
    #[case] may_deny: bool,
) {
    let database = "{apiVersion: v1, kind: Service, metadata: {name: db, namespace: shop},
      spec: {selector: {app: db}, ports: [{port: 5432}]}}";
    let environment = with_objects(database, "");
    let with_url = format!("image: api, env: [{{name: DB_URL, value: 'postgres://{host}:5432'}}]");
    environment.write("api.yaml", environment.read("api.yaml").replace("image: api", &with_url));
    let spec = format!(
        "policyTypes: [Egress], egress: [{{ports: [{{port: 53, protocol: UDP}}]}}, {rule}]"
    );
    assert_warning(&environment, &policy("api", &spec), &format!("{host} 5432/TCP"), may_deny);
}

#[test]
fn the_map_says_that_they_are_not_drawn() {
    let run = with_objects(INGRESS, "").run("map --cluster-state api.yaml -o json");
    assert!(
        run.stdout.contains("not drawn: 1 declared connection") && run.stdout.contains(CONNECTION),
        "{run}"
    );
}

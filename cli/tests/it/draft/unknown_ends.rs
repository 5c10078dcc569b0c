//! Declared connections that have no verdict, mostly because only one end is known.

use rstest::rstest;

use super::{LOOKUPS, cilium, guardrail};
use crate::audit::policy;
use crate::environment::Environment;
use crate::map::MAILER;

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
const ALLOW: &str = "{action: Allow}";
const DENY: &str = "{action: Deny}";
const PASS: &str = "{action: Pass}";
const AMBIENT: &str = "istio.io/dataplane-mode: ambient";
const WAYPOINT: &str = "istio.io/dataplane-mode: ambient, istio.io/use-waypoint: waypoint";
const FOR_SERVICE: &str = "targetRefs: [{kind: Service, name: api}]";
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

/// `api` has this address of a database. The Service `db` has no pods.
fn with_database(address: &str) -> Environment {
    let database = "{apiVersion: v1, kind: Service, metadata: {name: db, namespace: shop},
      spec: {selector: {app: db}, ports: [{port: 5432}]}}";
    let environment = with_objects(database, "");
    let container = format!("image: api, env: [{{name: DB_HOST, value: '{address}'}}]");
    environment.write("api.yaml", environment.read("api.yaml").replace("image: api", &container));
    environment
}

fn namespace(name: &str, labels: &str) -> String {
    format!(
        "---\n{{apiVersion: v1, kind: Namespace, metadata: {{name: {name}, labels: {{{labels}}}}}}}\n"
    )
}

fn istio(spec: &str) -> String {
    format!(
        "---\n{{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {{name: api, namespace: shop}},
          spec: {{{spec}}}}}\n"
    )
}

fn calico(tier: &str, rules: &str) -> String {
    format!(
        "---\n{{apiVersion: projectcalico.org/v3, kind: NetworkPolicy, metadata: {{name: {tier}.api, namespace: shop}},
          spec: {{tier: {tier}, selector: all(), types: [Ingress], ingress: [{rules}]}}}}\n"
    )
}

fn tier(name: &str, spec: &str) -> String {
    format!(
        "---\n{{apiVersion: projectcalico.org/v3, kind: Tier, metadata: {{name: {name}}}, spec: {{{spec}}}}}\n"
    )
}

/// A policy of Calico that denies connections to pods in `block`, and allows the rest.
fn except_to(block: &str) -> String {
    calico("default", &format!("{{action: Deny, destination: {{nets: [{block}]}}}}, {ALLOW}"))
}

/// `api`, with one more label on its pods.
fn labeled(label: &str) -> String {
    API.replace("{labels: {app: api}}", &format!("{{labels: {{app: api, {label}}}}}"))
}

fn from_edge(ports: &str) -> String {
    let peer = "{namespaceSelector: {matchLabels: {zone: edge}}}";
    policy("api", &format!("ingress: [{{from: [{peer}], ports: [{ports}]}}]"))
}

#[rstest]
#[case::isolation(String::new(), policy("api", "ingress: [{from: [{podSelector: {}}]}]"), true)]
#[case::a_lost_peer(from_edge(""), policy("api", "ingress: []"), true)]
#[case::a_lost_port(from_edge("{port: http}, {port: 22}"), from_edge("{port: 22}"), true)]
#[case::another_lost_port(
    policy("api", "ingress: [{from: [{podSelector: {}}], ports: [{port: http}, {port: 22}]}]"),
    policy("api", "ingress: [{from: [{podSelector: {}}], ports: [{port: http}]}]"),
    false
)]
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
    let environment = with_objects(INGRESS, &admin(current));
    environment.write("draft.yaml", admin(draft));
    let run = environment.run("diff --cluster-state api.yaml --draft draft.yaml");
    let allows_more = draft[0] == "Allow";
    assert_eq!(
        [CONNECTION, "may allow more"].map(|text| run.stderr.contains(text)),
        [may_deny, allows_more],
        "{run}"
    );
    assert_eq!(run.code, i32::from(may_deny || allows_more), "{run}");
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
#[case::no_service_but_its_port("db.data.svc", "{ports: [{port: 5432}]}", true)]
#[case::no_service_but_all_ports("db.data.svc", "{ports: [{protocol: TCP}]}", false)]
fn a_service_without_known_pods_counts(
    #[case] host: &str,
    #[case] rule: &str,
    #[case] may_deny: bool,
) {
    let environment = with_database(&format!("postgres://{host}:5432"));
    let spec = format!(
        "policyTypes: [Egress], egress: [{{ports: [{{port: 53, protocol: UDP}}]}}, {rule}]"
    );
    assert_warning(&environment, &policy("api", &spec), &format!("{host} 5432/TCP"), may_deny);
}

#[rstest]
#[case::an_isolating_label(policy("api", "").replace("app: api", "locked: a"), labeled("locked: a"), true)]
#[case::another_pod_label(from_edge(""), labeled("team: a"), false)]
#[case::joining_the_mesh(namespace("shop", "") + &istio(""), namespace("shop", AMBIENT), true)]
#[case::a_mesh_without_policies(namespace("shop", ""), namespace("shop", AMBIENT), false)]
#[case::the_peer_loses_its_label(namespace("edge", "zone: edge") + &from_edge(""), namespace("edge", ""), true)]
#[case::the_peer_keeps_its_label(namespace("edge", "zone: edge") + &from_edge(""), namespace("edge", "zone: edge, team: a"), false)]
#[case::a_label_that_calico_selects(
    namespace("edge", "zone: edge") + &calico("default", "{action: Allow, source: {namespaceSelector: zone starts with 'e'}}"),
    namespace("edge", "zone: core"),
    true
)]
#[case::a_denied_label_on_an_unknown_namespace(
    calico("default", "{action: Deny, source: {namespaceSelector: has(locked)}}, {action: Allow}"),
    namespace("edge", "locked: a"),
    true
)]
#[case::another_rule_allows_all(
    namespace("edge", "zone: edge") + &from_edge("").replace("ingress: [", "ingress: [{}, "),
    namespace("edge", ""),
    false
)]
#[case::a_denying_waypoint(namespace("shop", WAYPOINT), istio(FOR_SERVICE), true)]
#[case::an_open_waypoint(namespace("shop", WAYPOINT), istio(&format!("{FOR_SERVICE}, rules: [{{}}]")), false)]
#[case::a_new_waypoint(namespace("shop", AMBIENT) + &istio(FOR_SERVICE), namespace("shop", WAYPOINT), true)]
fn labels_and_waypoints_count(
    #[case] current: String,
    #[case] draft: String,
    #[case] may_deny: bool,
) {
    assert_warning(&with_objects(INGRESS, &current), &draft, CONNECTION, may_deny);
}

#[rstest]
#[case::a_narrower_rule(
    calico("default", ALLOW),
    calico("default", "{action: Allow, destination: {nets: [10.9.0.0/24]}}"),
    true
)]
#[case::a_wider_denial(except_to("10.9.0.0/24"), except_to("10.0.0.0/8"), true)]
#[case::the_same_denial(except_to("10.9.0.0/24"), except_to("10.9.0.0/24"), false)]
#[case::in_the_mesh(
    namespace("shop", AMBIENT),
    istio("rules: [{when: [{key: destination.ip, values: [10.9.0.1]}]}]"),
    true
)]
fn a_condition_on_an_unknown_address_may_fail(
    #[case] current: String,
    #[case] draft: String,
    #[case] may_deny: bool,
) {
    assert_warning(&with_objects(INGRESS, &current), &draft, CONNECTION, may_deny);
}

#[rstest]
#[case::a_pass_to_an_open_tier(calico("second", ALLOW), calico("first", PASS), false)]
#[case::a_pass_to_a_denial(calico("first", ALLOW) + &calico("second", DENY), calico("first", PASS), true)]
#[case::a_pass_of_another_protocol(
    calico("second", ALLOW),
    calico("first", "{action: Pass, protocol: UDP}"),
    true
)]
#[case::another_order(calico("first", ALLOW) + &calico("second", DENY), tier("first", "order: 3"), true)]
#[case::another_default(calico("second", ""), tier("second", "order: 2"), true)]
fn tiers_count(#[case] current: String, #[case] draft: String, #[case] may_deny: bool) {
    let tiers = tier("first", "order: 1") + &tier("second", "order: 2, defaultAction: Pass");
    assert_warning(&with_objects(INGRESS, &(tiers + &current)), &draft, CONNECTION, may_deny);
}

#[rstest]
#[case::no_rule_for_dns(
    policy("api", "policyTypes: [Egress], egress: [{ports: [{protocol: TCP}]}]"),
    "53/UDP"
)]
#[case::no_rule_for_the_name(
    cilium("{toEntities: [all]}, {toEntities: [cluster], toPorts: [{ports: [{port: '53'}], rules: {dns: [{matchName: example.com}]}}]}")
        .replace("ingress", "egress"),
    "looking up db."
)]
fn a_service_without_known_pods_needs_its_lookup(
    #[case] draft: String,
    #[case] expected: &str,
    #[values("db:5432", "db.data.svc:5432")] address: &str,
) {
    let environment = with_database(address);
    environment.write("draft.yaml", draft);
    let run = environment.run("diff --cluster-state api.yaml --draft draft.yaml");
    assert!(run.code == 1 && run.stdout.contains(expected), "{run}");
}

#[rstest]
#[case::one_port("{ports: [{port: 53, protocol: UDP}]}", true)]
#[case::all_ports("{}", false)]
fn a_host_without_a_port_may_have_any(
    #[case] rule: &str,
    #[case] may_deny: bool,
    #[values("db.data.svc", "db.acme.io")] host: &str,
) {
    let draft = policy("api", &format!("policyTypes: [Egress], egress: [{rule}]"));
    assert_warning(&with_database(host), &draft, host, may_deny);
}

#[rstest]
#[case::only_dns("", true)]
#[case::its_port("{ports: [{port: 15012}]}", false)]
#[case::its_namespace(
    "{to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: istio-system}}}]}",
    false
)]
fn a_sidecar_needs_istiod(#[case] rule: &str, #[case] may_deny: bool) {
    let environment = with_objects(&namespace("shop", "istio-injection: enabled"), "");
    let draft = policy("api", &format!("policyTypes: [Egress], egress: [{LOOKUPS}, {rule}]"));
    assert_warning(&environment, &draft, "15012/TCP", may_deny);
}

#[rstest]
#[case::only_the_pods_port(AMBIENT, policy("api", "ingress: [{ports: [{port: 8080}]}]"), true)]
#[case::both_ports(
    AMBIENT,
    policy("api", "ingress: [{from: [{podSelector: {}}], ports: [{port: 8080}, {port: 15008}]}]"),
    false
)]
#[case::a_policy_of_the_mesh(
    AMBIENT,
    istio("rules: [{to: [{operation: {ports: ['8080']}}]}]"),
    false
)]
#[case::no_mesh("", policy("api", "ingress: [{ports: [{port: 8080}]}]"), false)]
fn ambient_mode_needs_its_tunnel(
    #[case] labels: &str,
    #[case] draft: String,
    #[case] may_deny: bool,
) {
    let client = MAILER.replace("api.mailgun.net", "api");
    let environment = with_objects(&client, &namespace("shop", labels));
    environment.write("draft.yaml", draft);
    let run = environment.run("diff --cluster-state api.yaml --draft draft.yaml");
    assert_eq!((run.code, run.stdout.contains("port 15008")), (may_deny.into(), may_deny), "{run}");
}

#[rstest]
#[case::a_secret("env: [{name: DB_URL, valueFrom: {secretKeyRef: {name: db, key: url}}}]")]
#[case::a_config_map("env: [{name: DB_URL, valueFrom: {configMapKeyRef: {name: db, key: url}}}]")]
#[case::a_hint("command: [pg_dump, -h, db]")]
fn a_guess_is_named_and_passes(#[case] setting: &str, #[values(LOOKUPS, "{}")] rule: &str) {
    let environment = with_database("");
    let objects =
        environment.read("api.yaml").replace("env: [{name: DB_HOST, value: ''}]", setting);
    environment.write("api.yaml", objects);
    environment
        .write("draft.yaml", policy("api", &format!("policyTypes: [Egress], egress: [{rule}]")));
    let run = environment.run("diff --cluster-state api.yaml --draft draft.yaml");
    assert_eq!((run.code, run.stderr.contains("this is a guess")), (0, rule == LOOKUPS), "{run}");
}

#[test]
fn pods_that_an_operator_will_create_count() {
    let operand = "{apiVersion: monitoring.coreos.com/v1, kind: Alertmanager, metadata: {name: main, namespace: shop}, spec: {}}
---
{apiVersion: v1, kind: Service, metadata: {name: alerts, namespace: shop},
 spec: {selector: {alertmanager: main}, ports: [{port: 443, targetPort: 9093}]}}";
    let environment = with_objects(&INGRESS.replace("name: api", "name: alerts"), operand);
    assert_warning(&environment, &policy("api", "").replace("app: api", ""), "9093/TCP", true);
}

#[test]
fn the_map_says_that_they_are_not_drawn() {
    let run = with_objects(INGRESS, "").run("map --cluster-state api.yaml -o json");
    assert!(
        run.stdout.contains("not drawn: 1 declared connection") && run.stdout.contains(CONNECTION),
        "{run}"
    );
}

#[rstest]
#[case::only_the_tunnel(AMBIENT, "", true)]
#[case::with_the_address(AMBIENT, "{from: [{ipBlock: {cidr: 169.254.7.127/32}}]}", false)]
#[case::no_mesh("", "", false)]
fn ambient_mode_needs_a_rule_for_probes(
    #[case] labels: &str,
    #[case] rule: &str,
    #[case] may_deny: bool,
) {
    let environment = with_objects("", &namespace("shop", labels));
    let probed = "image: api, readinessProbe: {tcpSocket: {port: 8080}}";
    environment.write("api.yaml", environment.read("api.yaml").replace("image: api", probed));
    let draft = policy("api", &format!("ingress: [{{ports: [{{port: 15008}}]}}, {rule}]"));
    assert_warning(&environment, &draft, "169.254.7.127", may_deny);
}

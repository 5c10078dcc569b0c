//! Ports without a client, and peers that manifests do not show.

use netenf_derive::backend::intent::templates;
use netenf_derive::{Options, UnknownClients};
use rstest::rstest;

use crate::manifest::*;

fn intent(workload: &str, fields: &str) -> String {
    object(
        &format!("networkenforcer.kubewarden.io/v1alpha1 NetworkIntent {workload}"),
        &format!("spec: {{workload: deployment/{workload}, {fields}}}"),
    )
}

/// Binds the account of all workloads to a role with this rule.
fn role(rule: &str) -> String {
    object("rbac.authorization.k8s.io/v1 ClusterRole r", &format!("rules: [{{{rule}}}]"))
        + &object(
            "rbac.authorization.k8s.io/v1 RoleBinding b",
            "roleRef: {kind: ClusterRole, name: r}, subjects: [{kind: ServiceAccount, name: default}]",
        )
}

fn test_pod(labels: &str) -> String {
    let pod = object("v1 Pod check", "spec: {containers: [{name: c, args: ['db:80']}]}");
    with_metadata(&pod, &format!("labels: {{{labels}}}, annotations: {{helm.sh/hook: test}}"))
}

#[rstest]
#[case::no_client("", "? > db 5432, ? > db 8080")]
#[case::one_port(&web("X", "db:80"), "? > db 5432")]
#[case::hint(&web("CALLBACK_URL", "db:80"), "? > db 5432, ? > db 8080")]
#[case::test(&test_pod("app: check"), "? > db 5432, ? > db 8080")]
#[case::intent(&intent("db", "from: ['all-pods:5000-6000']"), "? > db 8080")]
#[case::ignored(&intent("db", "ignore: [5432, 8080/tcp]"), "")]
#[case::other_protocol(&intent("db", "ignore: [5432/UDP, 8080]"), "? > db 5432")]
fn each_port_needs_a_client(#[case] others: &str, #[case] expected: &str) {
    assert_eq!(with(&(DB.clone() + others), "", &CALICO, gaps), expected);
}

#[rstest]
#[case::scraped_metrics("metrics", "")]
#[case::scraped_and_served("http", "? > web 9090")]
fn a_scraper_is_the_client_of_a_port_for_metrics_only(#[case] name: &str, #[case] expected: &str) {
    let service = service("web", &format!("ports: [{{name: {name}, port: 9090}}]"));
    let service = with_metadata(&service, "annotations: {prometheus.io/scrape: 'true'}");
    assert_eq!(with(&(service + &deployment("web", "")), "", &CALICO, gaps), expected);
}

#[test]
fn replicas_are_the_clients_of_their_own_port_only() {
    let ports = "ports: [{name: client, containerPort: 2379}, {name: peer, containerPort: 2380}]";
    let manifests = workload("StatefulSet", "kv", ports, "")
        + &service("kv", "ports: [{port: 2379}, {port: 2380}]");
    assert_eq!(with(&manifests, "", &CALICO, gaps), "? > statefulset/kv 2379");
}

#[test]
fn only_the_ports_without_a_client_are_opened_on_request() {
    let options = Options { unknown_clients: UnknownClients::Namespace, ..CALICO.clone() };
    with(&(web("X", "db:80") + &DB), "", &options, |derivation| {
        assert_eq!(
            [rules(derivation, "deployment-db-ingress"), gaps(derivation)],
            ["shop/ 5432, shop/web 8080", ""]
        );
    });
}

#[rstest]
#[case::unknown_service(&web("X", "pg.data.svc:5432"), "web > pg.data.svc 5432")]
#[case::no_port(&web("DB_HOST", "db.example.com"), "web > db.example.com")]
#[case::no_endpoints(&(web("X", "db:80") + &object("v1 Service db", "spec: {ports: [{port: 80}]}")), "web > service/db")]
#[case::missing_secret(&deployment("web", "env: [{name: DB_URL, valueFrom: {secretKeyRef: {name: s, key: a}}}]"), "web > DB_URL")]
#[case::missing_token(&deployment("web", "env: [{name: TOKEN, valueFrom: {secretKeyRef: {name: s, key: a}}}]"), "")]
#[case::agent_on_the_node(&deployment("web", "env: [{name: AGENT_HOST, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}]"), "web > AGENT_HOST")]
#[case::intent_for_the_port(&(web("X", "pg.data.svc:5432") + &intent("web", "to: ['data/app=pg:5432']")), "")]
#[case::intent_with_the_missing_port(&(web("DB_HOST", "db.example.com") + &intent("web", "to: ['db.example.com:5432']")), "")]
#[case::intent_for_another_name(&(web("X", "pg.data.svc:443") + &intent("web", "to: ['api.example.com:443']")), "web > pg.data.svc 443")]
#[case::intent_for_a_known_server(&(web("X", "pg.data.svc:80,api:80") + &deployment("api", "") + &service("api", "ports: [{port: 80}]") + &intent("web", "to: ['svc/api:80']")), "web > pg.data.svc 80")]
#[case::pod_of_a_missing_service(&web("X", "pg-0.pg:5432"), "web > pg-0.pg 5432")]
#[case::pod_in_another_namespace(&web("X", "pg-0.pg-headless.data:5432"), "web > pg-0.pg-headless.data 5432")]
#[case::numbered_outside_host(&web("X", "example-1.example.io:5432"), "")]
#[case::intent_for_one_of_two(&(web("X", "a.data.svc:1,b.data.svc:1") + &intent("web", "to: ['data/app=a:1'], ignore: [a.data.svc]")), "web > b.data.svc 1")]
#[case::creates_jobs(&(deployment("web", "") + &role("apiGroups: [batch], resources: [jobs], verbs: ['*']")), "web > created-pods")]
#[case::reads_pods(&(deployment("web", "") + &role("apiGroups: [''], resources: [pods], verbs: [list]")), "")]
#[case::creates_its_own_kinds(&(deployment("web", "") + &role("apiGroups: [example.com], resources: ['*'], verbs: ['*']")), "")]
#[case::controller_by_its_role(&(controller()), "web > backends")]
#[case::controller_for_all_pods(&(controller() + &intent("web", "to: [all-pods]")), "")]
#[case::scraper(&scraper("- role: pod"), "web > scrape-targets")]
fn a_peer_that_cannot_be_seen_is_uncovered(#[case] manifests: &str, #[case] expected: &str) {
    with(manifests, "", &CALICO, |derivation| {
        assert_eq!(gaps(derivation), expected);
        assert!(expected.is_empty() || derivation.findings[0].kind.is_grave());
    });
}

fn controller() -> String {
    deployment("web", "")
        + &service("web", "type: LoadBalancer, ports: [{port: 80}]")
        + &role("resources: [ingresses/status], verbs: [update]")
}

fn scraper(discovery: &str) -> String {
    let file =
        format!("scrape_configs:\\n- job_name: a\\n  kubernetes_sd_configs:\\n  {discovery}");
    workload("Deployment", "web", "", "volumes: [{name: v, configMap: {name: c}}]")
        + &object("v1 ConfigMap c", &format!("data: {{a.yml: \"{file}\"}}"))
}

#[test]
fn a_job_that_uses_the_proxy_of_the_api_server_needs_no_node() {
    let job = "- role: node\\n  relabel_configs:\\n  - replacement: kubernetes.default.svc:443";
    assert_eq!(derived(&scraper(job)), "web > apiserver");
}

#[test]
fn the_printed_intents_change_nothing_until_they_are_completed() {
    let manifests =
        web("X", "cache:6379") + &deployment("job", "args: [--callback-url=db:80]") + &DB;
    let (text, before) =
        with(&manifests, "", &CALICO, |derivation| (templates(derivation), gaps(derivation)));
    let result = |intents: &str| {
        with(&format!("{manifests}---\n{intents}"), "", &CALICO, |derivation| {
            [summary(derivation), gaps(derivation)]
        })
    };
    assert_eq!(result(&text), ["job > db 8080?, !dangling", &before]);
    assert_eq!(
        result(&text.replace("# - ", "- ").replace("\"PEER", "\"edge/a=b")),
        ["job > db 8080, web > edge/a=b 6379, edge/a=b > db 5432, edge/a=b > db 8080", ""]
    );
}

#[rstest]
#[case::own_label("app: db, role: test", "pod/check > db 8080")]
#[case::labels_of_a_server("app: db", "!foreign")]
#[case::no_label("", "!foreign")]
fn a_test_pod_gives_its_rules_to_no_other_pod(#[case] labels: &str, #[case] expected: &str) {
    let db = deployment("db", "") + &service("db", "ports: [{port: 80, targetPort: 8080}]");
    assert_eq!(derived(&(test_pod(labels) + &db)), expected);
}

#[test]
fn an_intent_that_is_taken_for_an_unknown_host_is_named_until_it_is_confirmed() {
    let result = |fields| derived(&(web("X", "pg.data.svc:5432") + &intent("web", fields)));
    assert_eq!(result("to: ['data/app=pg:5432']"), "web > data/app=pg 5432, !ambiguous");
    assert_eq!(result("to: ['data/app=pg:5432'], ignore: [pg.data.svc]"), "web > data/app=pg 5432");
}

#[rstest]
#[case::none("to: []", 2)]
#[case::world("to: ['world:443']", 0)]
#[case::another_port("to: ['world:80']", 2)]
#[case::network_of_either("to: ['192.0.2.0/24:443']", 2)]
#[case::network_of_one("to: ['192.0.2.0/24:443'], ignore: [a.example.com]", 1)]
fn an_intent_gives_a_domain_name_its_addresses(#[case] fields: &str, #[case] open: usize) {
    let manifests = web("URLS", "a.example.com:443,b.example.com:443") + &intent("web", fields);
    with(&manifests, "", &CALICO, |derivation| {
        let policies = derivation.policies(netenf_derive::Language::NetworkPolicy);
        assert_eq!(policies.iter().map(|policy| policy.uncovered.len()).sum::<usize>(), open);
        assert_eq!(templates(derivation).matches("CIDR:443").count(), open);
    });
}

#[test]
fn an_intent_dismisses_a_wrong_guess() {
    let manifests = web("CALLBACK_URL", "db:80") + &DB;
    let text = with(&manifests, "", &CALICO, templates);
    assert!(text.contains("  ignore:\n  # - \"shop/deployment/db\""), "{text}");
    assert_eq!(derived(&(manifests + &intent("web", "ignore: [shop/deployment/db]"))), "");
}

#[rstest]
#[case::open("from: []", "helmrelease/r > db")]
#[case::its_namespace("from: [namespace/shop]", "")]
#[case::ignored("ignore: [shop/helmrelease/r]", "")]
fn workloads_that_are_not_rendered_may_call_each_server(#[case] fields: &str, #[case] open: &str) {
    let manifests = web("X", "db:80,db:5432")
        + &DB
        + &object("helm.toolkit.fluxcd.io/v2 HelmRelease r", "spec: {}")
        + &intent("db", fields);
    assert_eq!(with(&manifests, "", &CALICO, gaps), open);
}

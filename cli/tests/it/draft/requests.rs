//! Drafts that allow a connection, and may refuse its DNS lookup or its HTTP requests.

use rstest::rstest;
use serde_json::{Value, json};

use super::{DIFF, cilium, effect};
use crate::environment::Environment;
use crate::map::MAILER;

/// A server for the mailer, and the Services of it and of other pods.
pub(super) const RELAY: &str = "
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: relay, namespace: shop}, spec: {selector: {matchLabels: {app: relay}},
 template: {metadata: {labels: {app: relay}}, spec: {containers: [{name: relay, image: relay}]}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: smtp, namespace: shop}, spec: {clusterIP: 10.96.0.5, selector: {app: relay}, ports: [{port: 25}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: cache, namespace: shop}, spec: {selector: {app: cache}, ports: [{port: 25}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: mail, namespace: shop}, spec: {type: ExternalName, externalName: smtp.shop.svc.cluster.local}}
";
const SMTP: &str = "smtp.shop.svc.cluster.local";

/// A policy that allows the pods of `app` to look up these names, and to connect to `entity`.
fn lookups(app: &str, patterns: &[&str], entity: &str) -> String {
    let rules: Value = patterns.iter().map(|pattern| json!({"matchPattern": pattern})).collect();
    let egress = json!([
        {"toEntities": [entity]},
        {"toEntities": ["cluster"], "toPorts": [{"ports": [{"port": "53"}], "rules": {"dns": rules}}]},
    ]);
    let policy = json!({
        "apiVersion": "cilium.io/v2", "kind": "CiliumNetworkPolicy",
        "metadata": {"name": app, "namespace": "shop"},
        "spec": {"endpointSelector": {"matchLabels": {"app": app}}, "egress": egress},
    });
    policy.to_string()
}

fn assert_refused_names(environment: &Environment, line: &str, names: &[&str]) {
    let run = environment.run(&format!("{line} --draft draft.yaml"));
    let listed = run.stdout.lines().filter_map(|line| Some(line.split_once("looking up ")?.1));
    let mut listed: Vec<&str> = listed.collect();
    listed.dedup();
    assert_eq!(listed, names, "{run}");
    assert_eq!(run.code, i32::from(!names.is_empty()), "{run}");
}

#[rstest]
#[case::every_name("smtp", &["*"], &[])]
#[case::only_outside("smtp", &["*.mailgun.net"], &[SMTP])]
#[case::only_inside("smtp", &["*.*.svc.cluster.local"], &["api.mailgun.net"])]
#[case::both("smtp", &["*.mailgun.net", SMTP], &[])]
#[case::another_service("smtp", &["*.mailgun.net", "cache.shop.svc.cluster.local"], &[SMTP])]
#[case::with_its_namespace("smtp.shop", &["*.mailgun.net"], &[SMTP])]
#[case::in_full("smtp.shop.svc.cluster.local", &["*.mailgun.net"], &[SMTP])]
#[case::an_alias("mail", &["*.mailgun.net", "mail.shop.svc.cluster.local"], &[])]
#[case::an_address("10.96.0.5", &["*.mailgun.net"], &[])]
#[case::the_first_of_two("smtp mail", &["*.mailgun.net", "mail.shop.svc.cluster.local"], &[SMTP])]
#[case::the_second_of_two("smtp mail", &["*.mailgun.net", SMTP], &["mail.shop.svc.cluster.local"])]
fn a_declared_name_that_the_dns_rules_leave_out_is_listed(
    #[case] hosts: &str,
    #[case] patterns: &[&str],
    #[case] names: &[&str],
) {
    let environment = Environment::new();
    let variable =
        |(number, host)| format!("{{name: RELAY{number}_URL, value: 'http://{host}:25'}}, ");
    let variables: String = hosts.split(' ').enumerate().map(variable).collect();
    environment
        .write("mailer.yaml", MAILER.replace("env: [", &format!("env: [{variables}")) + RELAY);
    environment.write("draft.yaml", lookups("mailer", patterns, "all"));
    assert_refused_names(&environment, "diff --cluster-state mailer.yaml", names);
}

#[rstest]
#[case::both(&["*.example.com", "*.*.svc.cluster.local"], &[])]
#[case::only_inside(&["*.*.svc.cluster.local"], &["api.example.com"])]
#[case::only_outside(&["*.example.com"], &["api.shop.svc.cluster.local"])]
fn a_recorded_name_that_the_dns_rules_leave_out_is_listed(
    #[case] patterns: &[&str],
    #[case] names: &[&str],
) {
    let environment = Environment::with_proposals();
    environment.write("draft.yaml", lookups("web", patterns, "all"));
    assert_refused_names(&environment, DIFF, names);
}

#[test]
fn a_recorded_connection_that_is_declared_by_address_needs_no_lookup() {
    let environment = Environment::with_proposals();
    let state = environment.read("state.yaml");
    let variable = "image: web, env: [{name: API_URL, value: 'http://10.96.0.20'}]";
    environment.write("state.yaml", state.replace("image: web", variable));
    environment.write("draft.yaml", lookups("web", &["*.example.com"], "all"));
    assert_refused_names(&environment, DIFF, &[]);
}

#[rstest]
#[case::discovered("monitoring.coreos.com/v1, kind: PodMonitor", "selector: {matchLabels: {app: relay}}, podMetricsEndpoints: [{portNumber: 25}]", &[])]
#[case::by_name("monitoring.coreos.com/v1alpha1, kind: ScrapeConfig", "staticConfigs: [{targets: ['smtp.shop.svc:25']}]", &[SMTP])]
fn only_a_scrape_by_name_needs_a_lookup(
    #[case] kind: &str,
    #[case] spec: &str,
    #[case] names: &[&str],
) {
    let environment = Environment::new();
    let scraper = "{apiVersion: monitoring.coreos.com/v1, kind: Prometheus, metadata: {name: main, namespace: shop},
        spec: {podMonitorSelector: {}, scrapeConfigSelector: {}}}";
    let scrape = format!(
        "{{apiVersion: {kind}, metadata: {{name: relay, namespace: shop}}, spec: {{{spec}}}}}"
    );
    environment.write("objects.yaml", format!("{scraper}{RELAY}---\n{scrape}"));
    let for_all_pods = lookups("all", &["example.com"], "all").replace(r#"{"app":"all"}"#, "{}");
    environment.write("draft.yaml", for_all_pods);
    assert_refused_names(&environment, "diff --cluster-state objects.yaml", names);
}

#[rstest]
#[case::the_same("all", false)]
#[case::now_denied("cluster", true)]
fn a_name_that_was_left_out_before_hides_no_denial(#[case] entity: &str, #[case] is_listed: bool) {
    let environment = Environment::new();
    environment.write(
        "mailer.yaml",
        [MAILER, &lookups("mailer", &["example.com"], "all")].join("\n---\n"),
    );
    environment.write("draft.yaml", lookups("mailer", &["example.com"], entity));
    let run = environment.run("diff --cluster-state mailer.yaml --draft draft.yaml");
    assert_eq!(run.stdout.contains("api.mailgun.net"), is_listed, "{run}");
}

/// A policy that allows everyone to call the API with this method, or else with any.
fn with_method(method: &str) -> String {
    let rules = if method.is_empty() {
        String::new()
    } else {
        format!(", rules: {{http: [{{method: {method}}}]}}")
    };
    cilium(&format!("{{toPorts: [{{ports: [{{port: '8080', protocol: TCP}}]{rules}}}]}}"))
}

#[rstest]
#[case::narrowed("", "GET", &["unknown web > api"])]
#[case::another_method("GET", "POST", &["unknown web > api"])]
#[case::the_same("GET", "GET", &[])]
#[case::widened("GET", "", &[])]
fn new_rules_for_http_may_deny_requests(
    #[case] current: &str,
    #[case] draft: &str,
    #[case] expected: &[&str],
) {
    let environment = Environment::with_proposals();
    environment.write("current.yaml", with_method(current));
    environment.write("draft.yaml", with_method(draft));
    assert_eq!(effect(&environment, "--cluster-state current.yaml --draft draft.yaml"), expected);
}

#[rstest]
#[case::the_first_is_deleted("--delete cnp/api", &["unknown web > api"])]
#[case::the_second_is_deleted("--delete cnp/post", &["unknown web > api"])]
#[case::a_third_is_added("--draft put.yaml", &[])]
fn each_policy_with_http_rules_counts(#[case] change: &str, #[case] expected: &[&str]) {
    let environment = Environment::with_proposals();
    let named = |method: &str| {
        with_method(method).replace("name: api", &format!("name: {}", method.to_lowercase()))
    };
    environment.write("current.yaml", [with_method("GET"), named("POST")].join("\n---\n"));
    environment.write("put.yaml", named("PUT"));
    let flags = format!("--cluster-state current.yaml {change}");
    assert_eq!(effect(&environment, &flags), expected);

    let run = environment.run(&format!("{DIFF} {flags}"));
    assert!(
        run.code == 1 && run.stdout.contains("more or fewer requests: CiliumNetworkPolicy shop/"),
        "{run}"
    );
}

#[rstest]
#[case::the_server_begins_to_filter(&["get", "any", "egress"], "--delete cnp/any")]
#[case::the_client_begins_to_filter(&["get"], "--draft egress.yaml")]
fn rules_for_http_count_at_each_end(#[case] in_force: &[&str], #[case] change: &str) {
    let environment = Environment::with_proposals();
    environment.write("get.yaml", with_method("GET"));
    environment.write("any.yaml", with_method("").replace("name: api", "name: any"));
    let egress = with_method("POST").replace(": api", ": web").replace("ingress", "egress");
    environment.write("egress.yaml", egress);
    let files = in_force.iter().map(|name| format!("--cluster-state {name}.yaml"));
    let flags = files.chain([change.to_owned()]).collect::<Vec<_>>().join(" ");
    assert!(effect(&environment, &flags).contains(&"unknown web > api".to_owned()));
}

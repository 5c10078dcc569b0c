//! Outages and false alarms from public reports.

use rstest::rstest;

use super::{audit, findings};
use crate::environment::Environment;

fn of_case(name: &str) -> Environment {
    Environment::with_testdata(&format!("audit/{name}"))
}

#[rstest]
#[case("migration-job", "high denied-connection", "5432/TCP")]
#[case("other-namespace", "high denied-connection", "declared in")]
#[case("api-443", "medium denied-connection", "the API server on 6443/TCP")]
#[case("api-cluster-ip", "medium denied-connection", "the API server on 6443/TCP")]
#[case("ingress-closed", "high denied-connection", "1880/TCP")]
#[case("cilium-no-namespace", "high denied-connection", "declared in")]
#[case("istio-account", "high denied-connection", "declared in")]
#[case("webhook-port", "high denied-connection", "9443/TCP")]
#[case("scrape-port", "medium denied-connection", "9464/TCP")]
#[case("scrape-cilium", "medium denied-connection", "9464/TCP")]
#[case("srv-name", "high denied-connection", "10901/TCP")]
#[case("database-open", "low open-port", "shop/deployment/api")]
#[case("null-port", "low open-port", "has no port")]
#[case("dns-udp-only", "low dns-tcp", "only by UDP")]
#[case("namespace-key", "high not-enforced", "io.kubernetes.podNamespace")]
fn only_the_faulty_policy_has_a_finding(
    #[case] name: &str,
    #[case] kind: &str,
    #[case] text: &str,
) {
    let environment = of_case(name);
    let [bad, good] = ["bad", "good"]
        .map(|file| audit(&environment, &format!("audit -f app.yaml -f {file}.yaml")));
    assert!(
        findings(&bad).iter().any(|finding| finding.starts_with(kind))
            && bad["findings"].to_string().contains(text),
        "{bad}"
    );
    assert_eq!(findings(&good), [""; 0], "{good}");
}

#[rstest]
#[case("pr-new-client", "audit -f head.yaml --base base.yaml --fail-on high", 1)]
#[case("pr-new-client", "audit -f base.yaml --base head.yaml --fail-on high", 0)]
#[case("helm-release", "audit -f app.yaml --fail-on medium", 0)]
#[case("operator-labels", "audit -f app.yaml --fail-on medium", 0)]
#[case("variable-cidr", "audit -f shop -f sync.yaml --fail-on medium", 3)]
#[case(
    "operator-labels",
    "check -f app.yaml --from shop/deployment/api --to shop/cluster/pg:5432",
    0
)]
#[case("operator-labels", "explain -f app.yaml cluster/pg -n shop", 0)]
#[case("api-only", "audit -f app.yaml --fail-on medium", 0)]
#[case("api-only", "diff --fail-on breaks", 2)]
#[case("api-only", "audit --cluster-state app.yaml --base app.yaml", 2)]
fn has_the_right_exit_code(#[case] name: &str, #[case] line: &str, #[case] code: i32) {
    let run = of_case(name).run(line);
    assert_eq!(run.code, code, "{run}");
}

#[rstest]
#[case("runtime-pods", "--cluster-state good.yaml", 1)]
#[case("any-namespace", "--cluster-state good.yaml", 0)]
#[case("null-port", "--cluster-state good.yaml", 0)]
#[case("scrape-cilium", "", 1)]
#[case("srv-name", "", 1)]
fn only_the_faulty_draft_fails(#[case] name: &str, #[case] before: &str, #[case] breaks: i32) {
    let environment = of_case(name);
    for (draft, code) in [("good.yaml", 0), ("bad.yaml", 1), ("bad.yaml --fail-on breaks", breaks)]
    {
        let run =
            environment.run(&format!("diff --cluster-state app.yaml --draft {draft} {before}"));
        assert_eq!(run.code, code, "{draft}: {run}");
    }
}

#[test]
fn a_draft_may_break_pods_that_the_application_creates() {
    let environment = of_case("runtime-pods");
    environment
        .write("old.yaml", super::policy("workflow-run", "ingress: [{ports: [{port: 80}]}]"));
    environment.write("new.yaml", super::policy("workflow-run", "ingress: []"));
    let line = "diff --cluster-state app.yaml --cluster-state old.yaml --fail-on breaks --draft";
    assert_eq!(
        ["old", "new"].map(|file| environment.run(&format!("{line} {file}.yaml")).code),
        [0, 1]
    );
}

#[test]
fn the_proposed_rule_allows_the_connection() {
    let environment = of_case("migration-job");
    let line = "audit -f app.yaml -f bad.yaml --fail-on medium";
    let report = audit(&environment, "audit -f app.yaml -f bad.yaml");
    let rules: serde_json::Value =
        serde_saphyr::from_str(report["findings"][0]["proposal"].as_str().unwrap()).unwrap();
    environment.write(
        "fix.yaml",
        super::policy("db", &format!("ingress: {}", rules["ingress"]))
            .replace("name: db", "name: fix"),
    );
    assert_eq!(
        [line, &format!("{line} -f fix.yaml")].map(|line| environment.run(line).code),
        [1, 0]
    );
}

#[rstest]
#[case::nobody("ingress: []", 1)]
#[case::one_reader("ingress: [{from: [{podSelector: {matchLabels: {app: one}}}]}]", 0)]
fn a_shared_address_needs_one_allowed_reader(#[case] rules: &str, #[case] code: i32) {
    let environment = of_case("any-namespace");
    let pod = |name| {
        format!(
            "---\n{{apiVersion: v1, kind: Pod, metadata: {{name: {name}, namespace: shop, labels: {{app: {name}}}}}, spec: {{containers: [{{name: main, envFrom: [{{configMapRef: {{name: all}}}}]}}]}}}}\n"
        )
    };
    let settings = "{apiVersion: v1, kind: ConfigMap, metadata: {name: all, namespace: shop}, data: {API_URL: 'http://api:8080'}}\n";
    environment.write(
        "more.yaml",
        [settings, &pod("one"), &pod("two"), &super::policy("api", rules)].concat(),
    );
    let run = environment.run("audit -f app.yaml -f more.yaml --fail-on medium");
    assert_eq!(run.code, code, "{run}");
}

#[rstest]
#[case::called("{name: MAIL_URL, value: 'https://mail.example.com'}", 1)]
#[case::link("{name: PRIVACY_POLICY_URL, value: 'https://example.com'}", 0)]
#[case::for_browsers("{name: NEXT_PUBLIC_API_URL, value: 'https://example.com'}", 0)]
#[case::turned_off(
    "{name: MAIL_URL, value: 'https://example.com'}, {name: MAIL_ENABLED, value: 'false'}",
    0
)]
#[case::another_is_off(
    "{name: MAIL_URL, value: 'https://example.com'}, {name: MAIL_TLS_ENABLED, value: 'false'}",
    1
)]
fn only_an_address_that_is_called_fails(#[case] variables: &str, #[case] code: i32) {
    let pod = format!(
        "{{apiVersion: v1, kind: Pod, metadata: {{name: web, namespace: shop, labels: {{app: web}}}}, spec: {{containers: [{{name: main, env: [{variables}]}}]}}}}\n"
    );
    let policy = super::policy(
        "web",
        "policyTypes: [Egress], egress: [{ports: [{port: 53, protocol: UDP}, {port: 53}]}]",
    );
    let run = super::with_policy(&(pod + &policy)).run("audit -f policy.yaml --fail-on medium");
    assert_eq!(run.code, code, "{run}");
}

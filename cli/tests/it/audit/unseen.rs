//! Repositories that do not show all pods: what is found, and how severe it is.

use rstest::rstest;
use serde_json::Value;

use super::{audit, findings, policy, with_policy};
use crate::environment::Environment;

/// A reported case in `repo`, without the file of the version that is not asked for.
pub(super) fn case(name: &str, without: &str) -> Environment {
    let environment = Environment::new();
    copy(&environment, name, ("repo", without));
    environment
}

pub(super) fn copy(environment: &Environment, name: &str, (folder, without): (&str, &str)) {
    let source = netenf_testkit::testdata(&format!("audit/{name}"));
    let mut open = vec![source.clone()];
    while let Some(path) = open.pop() {
        if path.is_dir() {
            open.extend(path.read_dir().unwrap().map(|entry| entry.unwrap().path()));
        } else if path.file_stem().unwrap() != without {
            let relative = path.strip_prefix(&source).unwrap().display();
            environment.write(&format!("{folder}/{relative}"), std::fs::read(&path).unwrap());
        }
    }
}

#[rstest]
#[case("chart-one-sided", "medium one-sided notes spec.egress[1]")]
#[case("chart-server", "medium denied-connection bot")]
#[case("chart-client", "medium denied-connection db")]
#[case("chart-ingress", "medium denied-connection inside")]
#[case("renamed-port", "medium denied-connection edge")]
#[case("acme-solver", "low denied-connection inside")]
#[case("openshift-dns", "high no-dns web")]
#[case("name-label", "low empty-peer web spec.ingress[0]")]
fn only_the_faulty_policy_has_a_finding(#[case] name: &str, #[case] expected: &str) {
    let found =
        ["good", "bad"].map(|without| findings(&audit(&case(name, without), "audit -f repo")));
    assert_eq!(found, [vec![expected], vec![]]);
}

#[rstest]
#[case("unknown-set", &["low no-pod dashboards"], "unless something else creates them")]
#[case("private-block", &["low denied-connection private"; 2], "outside the allowed IP blocks")]
#[case("workflow-labels", &[], "")]
#[case("script-address", &["low denied-connection db"], "connection_url")]
#[case("api-pods-only", &["low no-dns api"], "assuming that they use names")]
#[case("other-tool-file", &[], "1 file without Kubernetes objects")]
#[case("policies-aside", &[], "the effect of the policies in repo/addons/policies")]
#[case("generated-deny", &[], "created from ClusterPolicy closed")]
fn what_is_not_certain_is_low_or_a_note(
    #[case] name: &str,
    #[case] expected: &[&str],
    #[case] text: &str,
) {
    let report = audit(&case(name, "good"), "audit -f repo --fail-on medium");
    assert_eq!(findings(&report), expected, "{report:#}");
    let printed = report.to_string();
    assert!(printed.contains(text) && !printed.contains("remove it"), "{report:#}");
}

#[rstest]
#[case("private-block", "--enforcer k3s", 0)]
#[case("private-block", "--enforcer cilium", 1)]
fn a_known_plugin_decides_whether_blocks_match_pods(
    #[case] name: &str,
    #[case] flags: &str,
    #[case] code: i32,
) {
    let run = case(name, "").run(&format!("audit -f repo --fail-on medium {flags}"));
    assert_eq!(run.code, code, "{run}");
}

fn release(name: &str, values: &str) -> String {
    format!(
        "---\n{{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {{name: {name}, namespace: shop}}, spec: {{values: {{{values}}}}}}}\n"
    )
}

fn for_all(spec: &str) -> String {
    policy("all", spec).replace("{matchLabels: {app: all}}", "{}")
}

const ROUTE: &str = "---\n{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: wiki, namespace: shop},
    spec: {parentRefs: [{name: public, namespace: edge}], rules: [{backendRefs: [{name: wiki, port: 80}]}]}}\n";
const WEBHOOK: &str = "---\n{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: wiki},
    webhooks: [{clientConfig: {service: {name: wiki, namespace: shop}}}]}\n";
const SERVICE: &str = "---\n{apiVersion: v1, kind: Service, metadata: {name: wiki, namespace: shop}, spec: {selector: {app: wiki}, ports: [{port: 80, targetPort: 8080}]}}\n";
const APPLICATION: &str = "---\n{apiVersion: argoproj.io/v1alpha1, kind: Application, metadata: {name: wiki, namespace: argocd},
    spec: {destination: {namespace: shop}, source: {chart: wiki, helm: {values: 'db: {url: \"postgres://db.data.svc:5432\"}'}}}}\n";
const INSIDE: &str = "ingress: [{from: [{podSelector: {}}]}]";
const ONLY_DNS: &str =
    "policyTypes: [Egress], egress: [{ports: [{port: 53, protocol: UDP}, {port: 53}]}]";
const CALL: &str = "db: {url: 'postgres://db.data.svc:5432'}";

fn from_edge(ports: &str) -> String {
    format!(
        "ingress: [{{from: [{{namespaceSelector: {{matchLabels: {{team: edge}}}}}}], ports: [{ports}]}}]"
    )
}

#[rstest]
#[case::a_backend_by_its_name(policy("wiki", INSIDE) + ROUTE, &["medium denied-connection wiki"])]
#[case::another_program(policy("blog", INSIDE) + ROUTE, &[])]
#[case::a_backend_in_a_closed_namespace(for_all(INSIDE) + ROUTE, &["medium denied-connection all"])]
#[case::a_policy_that_may_select_it(for_all(INSIDE) + &policy("front", &from_edge("")) + ROUTE, &[])]
#[case::a_gateway_in_the_namespace(for_all(INSIDE) + &ROUTE.replace(", namespace: edge", ""), &[])]
#[case::a_chart_with_policies(for_all(INSIDE) + ROUTE + &release("wiki", "networkPolicy: {enabled: true}"), &["low denied-connection all"])]
#[case::the_port_of_its_service(policy("wiki", &from_edge("{port: 80}")) + ROUTE + SERVICE, &["medium denied-connection wiki"])]
#[case::the_port_of_its_pods(policy("wiki", &from_edge("{port: 8080}")) + ROUTE + SERVICE, &[])]
#[case::a_port_name_that_it_may_have(policy("wiki", &from_edge("{port: http}")) + ROUTE + SERVICE, &[])]
#[case::a_neighbor_that_may_be_the_controller(policy("wiki", "ingress: [{from: [{podSelector: {matchLabels: {app: caddy}}}]}]") + ROUTE, &["low denied-connection wiki"])]
#[case::a_word_within_the_name(policy("hello-world", "ingress: [{}]"), &["high allows-everything hello-world spec.ingress[0]"])]
#[case::an_unknown_target_port(policy("wiki", &from_edge("{port: 3000}")) + ROUTE, &[])]
#[case::a_webhook(policy("wiki", INSIDE) + WEBHOOK, &["medium denied-connection wiki"])]
#[case::a_webhook_with_a_block(policy("wiki", "ingress: [{from: [{ipBlock: {cidr: 10.0.0.1/32}}]}]") + WEBHOOK, &[])]
#[case::an_ingress_in_the_values(policy("wiki", INSIDE) + &release("wiki", "ingress: {enabled: true}"), &["medium denied-connection wiki"])]
#[case::a_call_in_the_values(policy("wiki", ONLY_DNS) + &release("wiki", CALL), &["medium denied-connection wiki"])]
#[case::values_as_text(policy("wiki", ONLY_DNS) + APPLICATION, &["medium denied-connection wiki"])]
#[case::values_in_a_config_map(
    policy("wiki", ONLY_DNS) + &release("wiki", "").replace("values: {}", "valuesFrom: [{kind: ConfigMap, name: wiki}]")
        + &format!("---\n{{apiVersion: v1, kind: ConfigMap, metadata: {{name: wiki, namespace: shop}}, data: {{values.yaml: \"{CALL}\"}}}}"),
    &["medium denied-connection wiki"]
)]
#[case::a_further_label_with_its_name(policy("wiki", ONLY_DNS).replace("app: wiki", "app: wiki, controller: wiki") + &release("wiki", CALL), &["medium denied-connection wiki"])]
#[case::values_that_are_off(policy("wiki", ONLY_DNS) + &release("wiki", &CALL.replace("{url", "{enabled: false, url")), &[])]
#[case::values_for_another_object(policy("wiki", ONLY_DNS) + &release("wiki", &format!("ingress: {{{CALL}}}")), &[])]
#[case::no_dns_for_a_selector(policy("wiki", "policyTypes: [Egress], egress: [{to: [{podSelector: {}}]}]"), &["medium no-dns wiki"])]
#[case::dns_by_another_label(
    policy("wiki", "policyTypes: [Egress], egress: [{to: [{podSelector: {}}]}]") + &policy("dns", ONLY_DNS).replace("app: dns", "dns: allowed"),
    &[]
)]
#[case::dns_for_another_program(
    policy("wiki", "policyTypes: [Egress], egress: [{to: [{podSelector: {}}]}]") + &policy("blog", ONLY_DNS),
    &["medium no-dns wiki"]
)]
#[case::wide_by_its_name(policy("allow-all", "ingress: [{}]"), &["low allows-everything allow-all spec.ingress[0]"])]
#[case::an_entry_point(for_all(INSIDE) + &policy("gateway", "ingress: [{}]"), &["low allows-everything gateway spec.ingress[0]"])]
#[case::a_database(for_all(INSIDE) + &policy("db", "ingress: [{}]"), &["high allows-everything db spec.ingress[0]"])]
#[case::wide_against_its_name(for_all(INSIDE) + &policy("deny", "ingress: [{}]"), &["high allows-everything deny spec.ingress[0]"])]
fn pods_that_no_file_shows_are_judged_by_what_holds_for_all(
    #[case] objects: String,
    #[case] expected: &[&str],
) {
    let report = audit(&with_policy(&objects), "audit -f policy.yaml");
    assert_eq!(findings(&report), expected, "{report:#}");
}

#[rstest]
#[case("rollout-namespace", "")]
#[case("flux-subfolder", "guessed: the Kustomization apps deploys")]
#[ignore = "needs kubectl and Helm; `make test-all` runs it"]
fn a_workload_is_in_the_namespace_that_deploys_it(#[case] name: &str, #[case] note: &str) {
    let run = super::repository::render(&case(name, ""), &["-f=repo", "-o=json"]);
    assert_eq!(super::repository::summary(&run), "0, shop 1/1", "{run}");
    assert!(run.stdout.contains(note), "{run}");
}

#[rstest]
fn a_rule_for_the_service_of_a_chart_is_no_fault(#[values("", SERVICE)] other_service: &str) {
    let objects = "{apiVersion: cilium.io/v2, kind: CiliumNetworkPolicy, metadata: {name: web, namespace: shop},
        spec: {endpointSelector: {}, egress: [{toServices: [{k8sService: {serviceName: db, namespace: shop}}]}]}}\n";
    let text = with_policy(&[objects, other_service].concat())
        .run_ok("audit -f policy.yaml --fail-on high");
    assert!(
        text.contains("not checked: the rules for Services that the files do not show"),
        "{text}"
    );
}

#[rstest]
#[case::in_the_file("", CALL, 1, "cannot reach data/service/db")]
#[case::damaged(
    "",
    "db:\n\turl: [",
    0,
    "not read: the values of wiki: repo/wiki.yaml is not valid"
)]
#[case::replaced(", valuesObject: {db: {enabled: false}}", CALL, 0, "no findings")]
fn the_files_of_an_application_declare_calls(
    #[case] inline: &str,
    #[case] values: &str,
    #[case] code: i32,
    #[case] text: &str,
) {
    let environment = Environment::new();
    let application = format!(
        "{{apiVersion: argoproj.io/v1alpha1, kind: Application, metadata: {{name: wiki}}, spec: {{destination: {{namespace: shop}},
          sources: [{{repoURL: 'https://charts.invalid', chart: wiki, helm: {{valueFiles: [$values/wiki.yaml]{inline}}}}}, {{ref: values}}]}}}}\n"
    );
    environment.write("repo/all.yaml", application + &policy("wiki", ONLY_DNS));
    environment.write("repo/wiki.yaml", values);
    let run = environment.run("audit -f repo --fail-on medium");
    assert!(
        run.code == code && run.stdout.contains(text) && !run.stdout.contains("skipped"),
        "{run}"
    );
}

#[rstest]
#[case::its_own_policy(policy("wiki", ONLY_DNS), 1)]
#[case::that_of_another_program(policy("blog", ONLY_DNS).replace("app:", "app.kubernetes.io/name:"), 0)]
#[case::a_policy_that_may_select_it(policy("back", ONLY_DNS).replace("app:", "tier:"), 3)]
#[case::a_rule_that_may_be_for_it(policy("wiki", ONLY_DNS) + &policy("open", "policyTypes: [Egress], egress: [{}]").replace("app:", "internet:"), 3)]
fn check_is_unknown_if_further_labels_decide(#[case] policies: String, #[case] code: i32) {
    let run = with_policy(&(policies + &release("wiki", "")))
        .run("check -f policy.yaml --from shop/helmrelease/wiki --to 8.8.8.8:443");
    assert_eq!(run.code, code, "{run}");
}

#[test]
fn the_first_line_says_what_was_seen() {
    let text = case("chart-server", "bad").run_ok("audit -f repo");
    assert_eq!(text.lines().next(), Some("seen: 1 workload, and the pods of 0 of 1 release"));
}

#[test]
fn the_objects_of_a_cluster_make_a_doubt_certain() {
    let environment = with_policy(&policy("apii", "ingress: []"));
    let found = ["-f manifests", "--cluster-state state.yaml"]
        .map(|objects| findings(&audit(&environment, &format!("audit {objects} -f policy.yaml"))));
    assert_eq!(found, [["low no-pod apii"], ["medium no-pod apii"]]);
}

#[rstest]
#[case::releases(
    "chart-one-sided",
    "--from shop/helmrelease/notes --to data/helmrelease/search:7700"
)]
#[case::a_release_and_a_service(
    "chart-client",
    "--from wiki/helmrelease/wiki --to shop/svc/db:5432"
)]
fn check_answers_for_a_release(#[case] name: &str, #[case] ends: &str) {
    let runs =
        ["good", "bad"].map(|without| case(name, without).run(&format!("check -f repo {ends}")));
    assert_eq!(runs.each_ref().map(|run| run.code), [1, 0], "{}", runs[1]);
    assert!(runs[1].stderr.contains("the files show no pod of"), "{}", runs[1]);
}

#[rstest]
#[case("{port: 8080}", 0)]
#[case("{port: 80}", 1)]
fn check_answers_for_a_service_without_pods(#[case] ports: &str, #[case] code: i32) {
    let environment =
        with_policy(&(policy("wiki", &format!("ingress: [{{ports: [{ports}]}}]")) + SERVICE));
    let run = environment
        .run("check -f manifests -f policy.yaml -n shop --from deploy/web --to svc/wiki:80");
    assert_eq!(run.code, code, "{run}");
}

const DERIVE: &str = "derive -f repo -n shop --direction egress --enforcer calico --api-server 10.0.0.1:6443 \
    --ingress-controller ingress-nginx/app.kubernetes.io/name=ingress-nginx";

#[rstest]
#[case("outside-clients", "all", "No client from outside is declared for shop/deployment/secrets")]
#[case(
    "own-ingress",
    "all",
    "it names login.example.org, which the application's own route serves"
)]
#[case("created-pods", "runner", "may create reach no other address")]
#[case("split-application", "all", "Ingress of shop/chat has a boundary")]
fn a_boundary_says_what_it_may_block(
    #[case] name: &str,
    #[case] internet: &str,
    #[case] text: &str,
) {
    let run = case(name, "").run(&format!("{DERIVE} --internet {internet}"));
    assert!(run.stderr.contains(text), "{run}");
}

#[rstest]
#[case("created-pods", "--from pod/job --to 1.1.1.1:443")]
#[case("split-application", "--from deploy/proxy --to deploy/home:8080")]
fn a_boundary_allows_what_belongs_to_the_application(#[case] name: &str, #[case] ends: &str) {
    let environment = case(name, "");
    environment.write("derived.yaml", environment.run_ok(&format!("{DERIVE} --internet all")));
    environment.write("job.yaml", "{apiVersion: v1, kind: Pod, metadata: {name: job, namespace: shop}, spec: {containers: [{name: main}]}}");
    environment.run_ok(&format!("check -n shop -f repo -f derived.yaml -f job.yaml {ends}"));
}

#[test]
fn only_the_remote_application_is_unrendered() {
    let run = case("rendered-application", "").run(&format!("{DERIVE} --render --explain -o json"));
    let report: Value = serde_json::from_str(&run.stdout).unwrap();
    let all = report["findings"].as_array().unwrap().iter();
    let subjects: Vec<_> = all
        .filter(|finding| finding["kind"] == "Unrendered")
        .map(|finding| &finding["subject"])
        .collect();
    assert_eq!(subjects, ["argocd/application/logs"], "{report:#}");
}

#[rstest]
#[case::no_port(3, "", "", true)]
#[case::one_replica(1, "", "", false)]
#[case::a_port(3, ", ports: [{containerPort: 7000}]", "", false)]
#[case::answered(3, "", "to: ['statefulset/ring:7000']", false)]
#[case::ignored(3, "", "ignore: [replicas]", false)]
fn replicas_without_a_port_are_a_question(
    #[case] replicas: u8,
    #[case] ports: &str,
    #[case] answer: &str,
    #[case] is_asked: bool,
) {
    let objects = format!(
        "{{apiVersion: apps/v1, kind: StatefulSet, metadata: {{name: ring}}, spec: {{replicas: {replicas}, selector: {{matchLabels: {{app: ring}}}},
           template: {{metadata: {{labels: {{app: ring}}}}, spec: {{containers: [{{name: main{ports}}}]}}}}}}}}
---
{{apiVersion: networkenforcer.kubewarden.io/v1alpha1, kind: NetworkIntent, metadata: {{name: ring}}, spec: {{workload: statefulset/ring, {answer}}}}}"
    );
    let run = with_policy(&objects)
        .run("derive -f policy.yaml --enforcer calico --scope workload --form intent");
    assert_eq!(run.stdout.contains("# for \"replicas\""), is_asked, "{run}");
}

//! What people type first works, or points to what works.

use rstest::rstest;
use serde_json::Value;

use crate::environment::Environment;

const OBJECTS: &str = "--cluster-state state.yaml -f deploy";

/// A second `db` in `shop`, an `api` in another namespace, and a workload named like `world`.
const NAMESAKES: &str = "
apiVersion: apps/v1
kind: Deployment
metadata: {name: db, namespace: shop}
spec:
  selector: {matchLabels: {app: pooler}}
  template: {metadata: {labels: {app: pooler}}, spec: {containers: [{name: a, image: a}]}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: api, namespace: monitoring}
spec:
  selector: {matchLabels: {app: api}}
  template: {metadata: {labels: {app: api}}, spec: {containers: [{name: a, image: a}]}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: external, namespace: shop}
spec:
  selector: {matchLabels: {app: external}}
  template: {metadata: {labels: {app: external}}, spec: {containers: [{name: a, image: a}]}}
";

/// Each answer of `check` as `FROM TO PORT VERDICT`.
fn answers(environment: &Environment, flags: &str) -> (i32, Vec<String>) {
    let run = environment.run(&format!("check {flags} {OBJECTS} -o json"));
    assert!(run.code <= 1, "{run}");

    let json: Value = run.stdout.parse().unwrap();
    let items = json["items"].as_array().cloned().unwrap_or_else(|| vec![json]);
    let lines = items.iter().map(|item| {
        ["from", "to", "port", "verdict"].map(|field| item[field].to_string()).join(" ")
    });
    (run.code, lines.map(|line| line.replace('"', "")).collect())
}

#[rstest]
#[case::in_the_namespace(
    "--from web --to cache:6379 -n shop",
    "--from deploy/web --to deploy/cache:6379 -n shop"
)]
#[case::in_any_namespace(
    "--from report --to web:8080",
    "--from shop/cj/report --to shop/deploy/web:8080"
)]
#[case::with_a_namespace(
    "--from monitoring/prometheus --to shop/api:80 -n shop",
    "--from monitoring/sts/prometheus --to svc/api:80 -n shop"
)]
#[case::port_of_the_service(
    "--from web --to api:80",
    "--from shop/deploy/web --to shop/svc/api:80"
)]
#[case::port_of_the_pods(
    "--from web --to api:9102",
    "--from shop/deploy/web --to shop/deploy/api:9102"
)]
fn a_name_without_its_kind_gets_the_answer_for_the_full_name(
    #[case] short: &str,
    #[case] full: &str,
) {
    let environment = Environment::of_whole_demo();
    assert_eq!(answers(&environment, short), answers(&environment, full));
}

#[rstest]
#[case::service_and_pods("api", 1, &["shop/service/api 80 allow", "shop/deployment/api 9102 deny"])]
#[case::workload("deploy/api", 1, &["shop/deployment/api 8080 allow", "shop/deployment/api 9102 deny"])]
#[case::service("svc/api", 0, &["shop/service/api 80 allow"])]
#[case::dns_name("db.shop.svc.cluster.local", 0, &["shop/service/db 5432 allow"])]
fn check_without_a_port_answers_for_the_ports_of_the_server(
    #[case] server: &str,
    #[case] code: i32,
    #[case] expected: &[&str],
) {
    let found =
        answers(&Environment::of_whole_demo(), &format!("--from web --to {server} -n shop"));
    let expected = expected.iter().map(|answer| format!("shop/deployment/web {answer}"));
    assert_eq!(found, (code, expected.collect()));
}

#[rstest]
#[case::two_kinds(
    "check --from db --to web:8080 -n shop",
    "shop/deployment/db, shop/statefulset/db"
)]
#[case::two_namespaces(
    "check --from web --to api",
    "monitoring/deployment/api, shop/deployment/api, shop/service/api"
)]
#[case::kind_in_two_namespaces(
    "check --from web --to deployment/api:80",
    "monitoring/deployment/api, shop/deployment/api"
)]
#[case::service_and_two_kinds(
    "check --from web --to db -n shop",
    "shop/deployment/db, shop/statefulset/db, shop/service/db"
)]
#[case::word_for_an_entity(
    "allow --from external --to web:8080 -n shop",
    "shop/deployment/external, world"
)]
#[case::explain("explain db -n shop", "shop/deployment/db, shop/statefulset/db")]
#[case::allow("allow --from db --to web:8080 -n shop", "shop/deployment/db, shop/statefulset/db")]
fn an_ambiguous_name_lists_its_candidates_and_changes_nothing(
    #[case] command: &str,
    #[case] candidates: &str,
) {
    let environment = Environment::with_proposals();
    environment.write("namesakes.yaml", NAMESAKES);
    let before = environment.files("policies");

    let objects = "--cluster-state state.yaml --cluster-state namesakes.yaml";
    let run = environment.run(&format!("{command} {objects} --dir policies"));

    assert_eq!(run.code, 2, "{run}");
    assert!(run.stderr.contains(&format!("is ambiguous: it can be {candidates}\n")), "{run}");
    assert_eq!(environment.files("policies"), before);
}

#[rstest]
#[case::generate("generate", "kubectl netenf derive -f DIR")]
#[case::why("why web db", "kubectl netenf check --from")]
#[case::undo("undo", "kubectl netenf rollback")]
#[case::protect("protect shop", "namespace/NAME --protect")]
#[case::path_without_flag("audit manifests", "-f PATH")]
#[case::check_without_flags("check web db", "--from CLIENT --to SERVER")]
#[case::audit_without_cluster("audit", "for manifests, add -f DIR")]
#[case::own_files("allow c7e1eb683 -f deploy", "--into PATH")]
#[case::misspelt_name(
    "check --from webb --to db --cluster-state state.yaml",
    "did you mean shop/deployment/web?"
)]
#[case::other_namespace(
    "check --from web --to world:443 -n monitoring --cluster-state state.yaml",
    "did you mean shop/deployment/web?"
)]
#[case::ipv6_without_port(
    "check --from web --to [fd00::1] --cluster-state state.yaml",
    "--to [fd00::1]:443"
)]
#[case::server_without_ports(
    "check --from web --to cache --cluster-state state.yaml",
    "--to cache:443"
)]
#[case::address_without_port(
    "check --from web --to 192.0.2.1 --cluster-state state.yaml",
    "--to 192.0.2.1:443"
)]
fn a_wrong_guess_points_to_what_works(#[case] command: &str, #[case] hint: &str) {
    let run = Environment::of_whole_demo().run(command);
    assert_eq!(run.code, 2, "{run}");
    assert!(run.stderr.contains(hint), "{run}");
}

#[rstest]
fn the_commands_that_derive_suggests_work(
    #[values("", "--form compact", "--scope workload")] flags: &str,
) {
    let environment = Environment::new();
    let suggested = |errors: &str| {
        let (_, command) = errors.split_once("run: kubectl netenf ").expect(errors);
        environment.run(command.lines().next().unwrap())
    };

    let refused = environment.run(&format!("derive -f manifests {flags}"));
    assert_eq!((refused.code, &*refused.stdout), (1, ""));

    let derived = suggested(&refused.stderr);
    assert_eq!(derived.code, 0, "{derived}");
    assert_eq!(derived.stdout.contains("name: default-deny"), flags.contains("workload"));
}

#[test]
fn a_misspelt_label_is_listed_without_all() {
    let environment = Environment::of_whole_demo();
    environment
        .write("typo.yaml", environment.read("deploy/api.yaml").replace("app: api", "app: apii"));

    let report = environment.run_ok("audit -f manifests -f typo.yaml");

    assert!(report.contains("low  no-pod"), "{report}");
    assert!(report.contains("did you mean app=api?"), "{report}");
    assert!(!report.contains("low  metadata"), "{report}");
}

#[test]
fn a_note_is_printed_once() {
    let environment = Environment::of_whole_demo();
    let learn = "learn --input-file flows.jsonl --cluster-state state.yaml --dir policies";
    let notes = |command: &str| {
        let errors = environment.run(command).stderr;
        errors.lines().filter(|line| line.starts_with("note: ")).count()
    };

    assert_eq!(notes(learn), 1);
    assert_eq!(notes(learn), 0);
    assert_eq!(notes("promote namespace/shop --scope workload --dir policies"), 0);
    // The note that the client uses the host's network belongs to the answer for each port.
    assert_eq!(notes("check --from cilium --to shop/deploy/api --cluster-state state.yaml"), 1);
}

#[test]
fn a_port_of_the_pods_is_checked_although_the_service_has_the_same_number() {
    let environment = Environment::of_whole_demo();
    environment.write(
        "state.yaml",
        environment.read("state.yaml").replace("containerPort: 9102", "containerPort: 80"),
    );

    let (code, found) = answers(&environment, "--from web --to api -n shop");

    let expected = ["shop/service/api 80 allow", "shop/deployment/api 80 deny"];
    assert_eq!(found, expected.map(|answer| format!("shop/deployment/web {answer}")));
    assert_eq!(code, 1);
}

#[test]
fn an_expected_denial_covers_the_ports_that_the_service_lacks() {
    let environment = Environment::of_whole_demo();
    environment
        .write("deploy/api.yaml", environment.read("deploy/api.yaml").replace("8080", "9102"));
    environment.write("expect.yaml", "deny: [{from: web, to: api}]");

    let run = environment.run(&format!("check --expect expect.yaml -n shop {OBJECTS}"));

    assert_eq!(run.code, 1, "{run}");
    assert!(run.stdout.contains("9102"), "{run}");
}

#[test]
fn the_fix_for_a_denied_server_has_a_rule_for_each_client() {
    let environment = Environment::of_whole_demo();
    environment.write(
        "deploy/api.yaml",
        environment.read("deploy/api.yaml").replace("app: api", "app: db"),
    );

    let report = environment.run_ok(&format!("audit {OBJECTS} --input-file flows.jsonl"));

    for client in ["api", "report"] {
        assert!(report.contains(&format!("            app: {client}\n")), "{report}");
    }
}

#[test]
fn a_branch_as_the_base_gets_the_command_that_checks_it_out() {
    let run = Environment::of_whole_demo().run("audit -f deploy --base origin/main");

    assert_eq!(run.code, 3, "{run}");
    assert!(run.stderr.contains("git worktree add --detach ../base BRANCH"), "{run}");
}

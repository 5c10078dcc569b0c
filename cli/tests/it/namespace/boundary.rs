//! The boundary of a namespace in a folder, and the ways to and from the scope `workload`.

use rstest::rstest;
use serde_json::{Value, json};

use super::successors::of_report;
use super::{Environment, PROTECT, add_objects, run_printed, undecided, workload, works};

const LEARN: &str = "learn --input-file flows.jsonl --cluster-state state.yaml --dir policies";
const BOUNDARY: &str =
    "promote namespace/shop --scope namespace --direction ingress --dir policies";
const TIGHTEN: &str = "promote namespace/shop --scope workload --dir policies";
const ANYWAY: &str = "--accept window,new-rules,restart";

/// The demo, with `partner/billing` beside the shop.
fn with_partner() -> Environment {
    let environment = Environment::of_demo();
    let mut billing = workload("Deployment", "billing", &json!({"app": "billing"}), &[]);
    billing["metadata"]["namespace"] = "partner".into();
    add_objects(&environment, &[billing]);
    environment
}

/// That shop behind an ingress boundary.
fn protected() -> Environment {
    Environment::shared((), || {
        let environment = with_partner();
        environment.run_ok(LEARN);
        environment.run_ok(BOUNDARY);
        protect(&environment, PROTECT, "allow");
        environment
    })
}

/// Gives each question this answer, and protects the namespace.
fn protect(environment: &Environment, command: &str, answer: &str) {
    for row in undecided(environment, command) {
        run_printed(environment, &row[answer]);
    }
    environment.run_ok(&format!("{command} {ANYWAY}"));
}

/// The exported policies, each as `KIND/NAME`.
fn exported(environment: &Environment, namespace: &str) -> Vec<String> {
    let text = environment.run_ok(&format!("export --form native -n {namespace} --dir policies"));
    let objects: Vec<Value> = serde_saphyr::from_multiple(&text).unwrap();
    let name = |object: &Value| {
        let [kind, name] = [&object["kind"], &object["metadata"]["name"]].map(Value::as_str);
        format!("{}/{}", kind.unwrap(), name.unwrap())
    };
    objects.iter().map(name).collect()
}

/// Learns calls of `partner/billing` to `api` on this port, in the form of the scraper's flows.
pub(super) fn learn_partner(environment: &Environment, port: u16) {
    learn_client(environment, ("partner", "billing"), port);
}

/// The same for the Deployment with this namespace and name.
fn learn_client(environment: &Environment, (namespace, name): (&str, &str), port: u16) {
    let recorded = environment.read("flows.jsonl");
    let of_scraper =
        recorded.lines().filter(|line| line.contains("prometheus-0") && line.contains(":9102"));
    let flows: Vec<_> = of_scraper.take(4).collect();
    let flows = flows
        .join("\n")
        .replace("2026-09-01T08", "2026-09-02T10")
        .replace("prometheus-0", &format!("{name}-6f5d9c7d8-4tsvd"))
        .replace("prometheus", name)
        .replace("monitoring", namespace)
        .replace("StatefulSet", "Deployment")
        .replace("10.244.2.40", "10.244.2.77")
        .replace("12006", "12077")
        .replace(":9102", &format!(":{port}"));
    environment.write("partner.jsonl", flows + "\n");
    environment
        .run_ok("learn --input-file partner.jsonl --cluster-state state.yaml --dir policies");
}

#[test]
fn the_shop_gets_one_policy_and_one_for_its_outside_clients() {
    let environment = Environment::of_demo();
    environment.run_ok(LEARN);
    let monitored = environment.run(BOUNDARY);
    let asked = environment.run(PROTECT);
    run_printed(&environment, &undecided(&environment, PROTECT)[0]["allow"]);
    insta::assert_snapshot!(format!("{monitored}\n{asked}\n{}", environment.run(PROTECT)));

    let mut policies = exported(&environment, "shop");
    policies.retain(|name| name.starts_with("NetworkPolicy/"));
    assert_eq!(
        policies,
        [
            "NetworkPolicy/namespace-boundary-deployment-web-ingress",
            "NetworkPolicy/namespace-boundary-ingress"
        ]
    );
}

#[rstest]
#[case::inside("deployment/cache", "statefulset/db:22", true)]
#[case::inside_to_an_exception("statefulset/db", "deployment/web:22", true)]
#[case::scraper_on_another_port("monitoring/statefulset/prometheus", "statefulset/db:9187", true)]
#[case::other_namespace("partner/deployment/billing", "deployment/api:8080", false)]
#[case::outside_client("203.0.113.7", "deployment/api:8080", false)]
#[case::egress("deployment/api", "203.0.113.7:443", true)]
fn a_boundary_decides(#[case] from: &str, #[case] to: &str, #[case] expected: bool) {
    assert_eq!(works(&protected(), from, to), expected);
}

#[test]
fn a_boundary_is_no_finding_and_no_unfinished_work() {
    let environment = protected();
    let objects = "--cluster-state state.yaml -n shop --dir policies";

    let audit: Value = environment.run_ok(&format!("audit -o json {objects}")).parse().unwrap();
    let shop = &audit["namespaces"][0];
    assert_eq!((&shop["scope"], &shop["next"]), (&json!("namespace (ingress)"), &Value::Null));
    let mut findings = audit["findings"].as_array().unwrap().iter();
    assert_eq!(findings.find(|finding| finding.to_string().contains("boundary")), None);
    assert!(environment.run_ok(&format!("map -o json {objects}")).contains("namespace (ingress)"));

    let status = environment.run_ok("status -n shop --dir policies");
    let row: Vec<_> = status.lines().nth(1).unwrap().split_whitespace().collect();
    assert_eq!(row, ["shop", "protected", "0", "0", "-", "namespace", "(ingress)"]);
}

#[rstest]
#[case::allowed("allow", true)]
#[case::kept_blocked("ack --reason unwanted", false)]
fn an_answer_about_a_namespace_outlasts_the_boundary(#[case] verb: &str, #[case] is_open: bool) {
    let environment = protected();
    learn_partner(&environment, 8080);
    let partner = "partner/deployment/billing";

    let rows = environment.run_ok("violations -n shop --no-headers --dir policies");
    let cells: Vec<_> = rows.split_whitespace().collect();
    assert_eq!(cells[3..6], ["namespace/partner", "namespace/shop", "8080/TCP"], "{rows}");
    assert_eq!(cells[9..], [format!("{partner}->shop/deployment/api")]);
    environment.run_ok(&format!("{verb} {} --dir policies", cells[0]));
    assert_eq!(works(&environment, partner, "deployment/cache:8080"), is_open);
    assert!(!works(&environment, partner, "deployment/api:9102"));

    environment.run_ok(TIGHTEN);
    assert!(works(&environment, "deployment/cache", "statefulset/db:22"));
    protect(&environment, PROTECT, "ack");
    assert_eq!(works(&environment, partner, "deployment/api:8080"), is_open);
    assert!(!works(&environment, partner, "deployment/cache:8080"));
    assert!(!works(&environment, "deployment/cache", "statefulset/db:22"));
    assert!(!exported(&environment, "shop").concat().contains("boundary"));
}

/// The protected shop after a neighbor of the scraper has called its port, and the ID of that row.
fn with_stray_call() -> (Environment, String) {
    let environment = protected();
    for name in ["dashboard", "exporter"] {
        let mut neighbor = workload("Deployment", name, &json!({"app": name}), &[]);
        neighbor["metadata"]["namespace"] = "monitoring".into();
        add_objects(&environment, &[neighbor]);
    }
    learn_client(&environment, ("monitoring", "dashboard"), 9102);

    let row = &undecided(&environment, PROTECT)[0];
    assert_eq!(row["client"], "namespace/monitoring");
    let id = row["id"].as_str().unwrap().to_owned();
    (environment, id)
}

#[test]
fn an_ack_removes_no_rule_of_another_client() {
    let (environment, id) = with_stray_call();
    let run = environment.run(&format!("ack {id} --reason unwanted --dir policies"));
    let covered = "covers only monitoring/deployment/dashboard -> shop/deployment/api;";
    assert!(run.code == 0 && run.stderr.contains(covered), "{run}");

    environment.run_ok(TIGHTEN);
    assert!(!json!(undecided(&environment, PROTECT)).to_string().contains("monitoring"));
    protect(&environment, PROTECT, "ack");
    assert!(works(&environment, "monitoring/statefulset/prometheus", "deployment/api:9102"));
    assert!(!works(&environment, "monitoring/deployment/dashboard", "deployment/api:9102"));
}

#[test]
fn an_ack_hides_no_other_client_and_can_be_undone() {
    let (environment, id) = with_stray_call();
    let calls = || {
        let rows = environment.run_ok("violations -n shop --no-headers --dir policies");
        rows.split_whitespace().last().unwrap_or_default().to_owned()
    };
    environment.run_ok(&format!("ack {id} --reason unwanted --dir policies"));
    environment.run_ok(&format!("ack {id} --reason unwanted --dir policies"));
    assert_eq!(calls(), "");

    learn_client(&environment, ("monitoring", "exporter"), 9102);
    assert_eq!(calls(), "monitoring/deployment/exporter->shop/deployment/api");

    environment.run_ok(&format!("ack {id} --undo --dir policies"));
    assert!(calls().starts_with("monitoring/deployment/dashboard->"), "{}", calls());
}

#[test]
fn an_ack_can_be_undone_after_the_boundary_is_gone() {
    let (environment, id) = with_stray_call();
    environment.run_ok(&format!("ack {id} --reason unwanted --dir policies"));
    environment.run_ok(TIGHTEN);
    protect(&environment, PROTECT, "ack");
    learn_client(&environment, ("monitoring", "dashboard"), 9102);

    let rows = environment.run_ok("violations -n shop --acknowledged --dir policies");
    let row = rows.lines().find(|row| row.contains("dashboard")).unwrap();
    environment.run_ok(&format!("ack {} --undo --dir policies", &row[..9]));
    let asked = undecided(&environment, PROTECT);
    assert_eq!(asked[0]["client"], "monitoring/deployment/dashboard");
}

#[test]
fn tightening_keeps_an_undecided_neighbor_of_an_allowed_client_out() {
    let (environment, _) = with_stray_call();
    environment.run_ok(TIGHTEN);

    protect(&environment, PROTECT, "ack");
    assert!(works(&environment, "monitoring/statefulset/prometheus", "deployment/api:9102"));
    assert!(!works(&environment, "monitoring/deployment/dashboard", "deployment/api:9102"));
}

#[test]
fn tightening_does_not_bring_back_a_rule_that_was_rolled_back() {
    let environment = protected();
    let partner = "partner/deployment/billing";
    let allow = format!("allow --from {partner} --to deployment/api:9000 -n shop --dir policies");
    environment.run_ok(&allow);
    assert!(works(&environment, partner, "deployment/api:9000"));
    environment.run_ok("rollback namespace-boundary-ingress -n shop --dir policies");

    environment.run_ok(TIGHTEN);
    protect(&environment, PROTECT, "ack");
    assert!(!works(&environment, partner, "deployment/api:9000"));
    assert!(works(&environment, "deployment/web", "deployment/api:8080"));
}

#[test]
fn one_command_goes_back_to_the_boundary() {
    let environment = protected();
    environment.run_ok(TIGHTEN);
    protect(&environment, PROTECT, "ack");

    let refusal = environment.run(BOUNDARY);
    assert!(refusal.code == 1 && refusal.stderr.contains("would open its inside"), "{refusal}");
    environment.run_ok(&format!("{PROTECT} --scope namespace"));
    assert!(works(&environment, "deployment/cache", "statefulset/db:22"));
    assert!(!works(&environment, "partner/deployment/billing", "statefulset/db:5432"));
    assert!(exported(&environment, "shop").iter().all(|name| name.contains("boundary")));
}

#[test]
fn a_database_is_protected_inside_the_boundary_and_returns_to_it() {
    let environment = protected();
    let database = "statefulset/db -n shop --direction ingress --dir policies";
    environment.run_ok(&format!(
        "promote {database} --protect --accept monitor,unseen --deny-uncovered=all {ANYWAY}"
    ));
    assert!(works(&environment, "deployment/api", "statefulset/db:5432"));
    assert!(!works(&environment, "deployment/cache", "statefulset/db:5432"));
    assert!(works(&environment, "statefulset/db", "deployment/cache:22"));

    environment.run_ok(&format!("demote {database}"));
    assert!(works(&environment, "deployment/cache", "statefulset/db:5432"));
    assert!(!works(&environment, "partner/deployment/billing", "statefulset/db:5432"));
}

#[test]
fn egress_is_added_later_with_outside_servers_for_one_workload() {
    let environment = protected();
    environment.run_ok("promote namespace/shop --direction egress --dir policies");
    assert!(!works(&environment, "partner/deployment/billing", "deployment/api:8080"));
    protect(&environment, PROTECT, "allow");

    assert!(works(&environment, "deployment/web", "api.example.com:443"));
    assert!(!works(&environment, "deployment/api", "203.0.113.7:443"));
    assert!(works(&environment, "deployment/cache", "kube-system/deployment/coredns:53/UDP"));
    assert!(works(&environment, "deployment/cache", "statefulset/db:22"));
}

#[rstest]
#[case::one_client(json!([{"podSelector": {"matchLabels": {"app": "api"}}}]), "shop/statefulset/db, for example for")]
#[case::every_pod(json!([{"namespaceSelector": {}}]), "db-only allows everything from")]
fn a_boundary_opens_no_workload_that_others_have_closed(#[case] peers: Value, #[case] cause: &str) {
    let environment = Environment::of_demo();
    let spec = json!({"podSelector": {"matchLabels": {"app": "db"}}, "ingress": [{"from": peers}]});
    let metadata = json!({"namespace": "shop", "name": "db-only"});
    let policy = json!({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": metadata, "spec": spec});
    add_objects(&environment, &[policy]);
    environment.run_ok(LEARN);
    environment.run_ok(BOUNDARY);
    run_printed(&environment, &undecided(&environment, PROTECT)[0]["ack"]);

    let run = environment.run(&format!("{PROTECT} --dry-run"));
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains(cause), "{run}");
    environment.run_ok(&format!("{PROTECT} --accept open"));
}

#[test]
fn a_new_boundary_asks_about_what_the_deleted_one_kept_blocked() {
    let environment = protected();
    learn_partner(&environment, 8080);
    run_printed(&environment, &undecided(&environment, PROTECT)[0]["ack"]);

    environment.run_ok("demote namespace/shop --dir policies");
    environment.run_ok("demote namespace/shop --to proposal --dir policies");
    assert!(!environment.run_ok(BOUNDARY).contains("partner"));
    let row = &undecided(&environment, PROTECT)[0];
    assert_eq!(row["client"], "namespace/partner");

    // No status lists this call, so an annotation has the decision.
    run_printed(&environment, &row["ack"]);
    let run = environment.run(&format!("allow {} --dir policies", row["id"].as_str().unwrap()));
    let ended = "allowed by the new rules: partner/deployment/billing -> shop/deployment/api";
    assert!(run.stderr.contains(ended), "{run}");
}

#[test]
fn tightening_asks_about_an_undecided_call_once() {
    let environment = protected();
    learn_partner(&environment, 8080);
    environment.run_ok(TIGHTEN);

    let mut rows = undecided(&environment, PROTECT);
    rows.retain(|row| row["client"].as_str().unwrap().contains("partner"));
    assert_eq!(
        rows.iter().map(|row| &row["client"]).collect::<Vec<_>>(),
        ["partner/deployment/billing"]
    );
}

#[test]
fn prune_removes_a_namespace_that_no_longer_calls() {
    let environment = with_partner();
    environment.run_ok(LEARN);
    learn_partner(&environment, 8080);
    environment.run_ok(BOUNDARY);
    protect(&environment, PROTECT, "ack");
    assert!(works(&environment, "partner/deployment/billing", "deployment/api:8080"));

    let later = environment.read("flows.jsonl").replace("2026-09-0", "2026-09-1");
    environment.write("later.jsonl", later);
    environment.run_ok("learn --input-file later.jsonl --cluster-state state.yaml --dir policies");
    let run =
        environment.run("prune namespace/shop --unused-for 20h --accept unseen --dir policies");
    assert!(!works(&environment, "partner/deployment/billing", "deployment/api:8080"), "{run}");
    assert!(works(&environment, "deployment/cache", "statefulset/db:22"));
}

#[test]
fn the_first_release_is_asked_about_at_the_boundaries_of_others() {
    let environment = protected();
    let mut web = workload("Deployment", "web", &json!({"app": "web"}), &["db.shop:5432"]);
    web["metadata"]["namespace"] = "blog".into();
    environment.write("blog.yaml", web.to_string());

    let promote = "promote namespace/blog -f blog.yaml --dir policies";
    environment.run_ok(&format!("{promote} --scope namespace --direction ingress"));
    let rows = undecided(&environment, &format!("{promote} --protect"));
    assert_eq!([&rows[0]["client"], &rows[0]["server"]], ["namespace/blog", "namespace/shop"]);
    run_printed(&environment, &rows[0]["allow"]);
    environment.run_ok(&format!("{promote} --protect"));
}

#[test]
fn files_for_git_follow_each_step() {
    let environment = Environment::of_demo();
    environment.run_ok(LEARN);
    environment.run_ok(BOUNDARY);
    protect(&environment, PROTECT, "ack");
    let files = || {
        environment
            .run_ok("export --form native namespace/shop --output-dir deploy --dir policies");
        environment.files("deploy").into_keys().collect::<Vec<_>>().join(" ")
    };
    assert!(files().contains("namespace-boundary-ingress"));

    environment.run_ok(TIGHTEN);
    protect(&environment, PROTECT, "ack");
    let files = files();
    assert!(files.contains("new-workloads-ingress") && !files.contains("boundary"), "{files}");
}

#[test]
fn a_namespace_without_workloads_gets_a_boundary_from_manifests() {
    let environment = Environment::of_demo();
    environment.run_ok(LEARN);
    let mut web = workload("Deployment", "web", &json!({"app": "web"}), &[]);
    web["metadata"]["namespace"] = "blog".into();
    environment.write("blog.yaml", web.to_string());

    let promote = "promote namespace/blog --cluster-state blog.yaml --dir policies";
    environment.run_ok(&format!("{promote} --scope namespace --direction ingress"));
    environment.run_ok(&format!("{promote} --protect --accept source"));
    assert_eq!(exported(&environment, "blog"), ["NetworkPolicy/namespace-boundary-ingress"]);
}

#[rstest]
#[case::single_workload("promote deployment/web -n shop --scope namespace", 2, "whole namespace")]
#[case::other_verb(
    "confirm namespace/shop --direction ingress",
    2,
    "--all -n NAMESPACE --direction"
)]
#[case::never_monitored("promote namespace/shop --scope namespace --protect", 1, "no boundary in")]
#[case::dns("promote namespace/kube-system --scope namespace", 1, "depend on the DNS")]
fn a_refusal_writes_nothing(#[case] command: &str, #[case] code: i32, #[case] cause: &str) {
    let environment = Environment::of_demo();
    environment.run_ok(LEARN);
    let before = environment.files("policies");

    let run = environment.run(&format!("{command} --dir policies"));
    assert!(run.code == code && run.stderr.contains(cause), "{run}");
    assert_eq!(environment.files("policies"), before);
}

#[test]
#[ignore = "needs ../shared; `make test-all` runs it"]
fn a_real_mesh_gets_both_scopes() {
    let Some(environment) = of_report("istio-4") else { return };
    let run = |words: &str| environment.run(&format!("{words} --dir policies"));
    let is_allowed = |from: &str, to: &str| {
        let run = run(&format!("check --from {from} --to {to} -n tix --cluster-state state.json"));
        assert!(run.code <= 1, "{run}");
        run.code == 0
    };
    let protect_all = "promote namespace/tix --protect --dir policies";
    run("learn --input-file ztunnel.log --cluster-state state.json");

    let refusal = run("promote namespace/tix --scope namespace --direction egress");
    assert!(refusal.code == 1 && refusal.stderr.contains("cannot restrict egress"), "{refusal}");
    run("promote namespace/tix --scope namespace");
    protect(&environment, protect_all, "allow");
    assert!(is_allowed("deployment/t-web", "statefulset/t-db:5432"));
    assert!(is_allowed("partner/deployment/kiosk", "deployment/t-web:8080"));
    assert!(!is_allowed("partner/deployment/kiosk", "deployment/t-api:8080"));

    let refusal =
        run(&format!("promote statefulset/t-db -n tix --protect --accept monitor,unseen {ANYWAY}"));
    assert!(refusal.code == 1 && refusal.stderr.contains("Istio cannot leave"), "{refusal}");

    run("promote namespace/tix --scope workload");
    protect(&environment, protect_all, "allow");
    assert!(!is_allowed("deployment/t-web", "statefulset/t-db:5432"));
    let closing = "AuthorizationPolicy/new-workloads-ingress".to_owned();
    assert!(exported(&environment, "tix").contains(&closing));

    assert_eq!(run("demote namespace/tix --suspend").code, 0);
    assert!(is_allowed("deployment/t-web", "statefulset/t-db:5432"));
}

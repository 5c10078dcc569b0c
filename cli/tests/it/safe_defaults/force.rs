//! Every way into force has the same preflight, and no way back goes further than asked.

use std::fs;
use std::path::Path;

use rstest::rstest;

use crate::environment::{Environment, Files, Run};

const FOLDER: &str = "--dir p --cluster-state state";
const DATABASE_POLICY: &str = "p/desk/deployment-db-ingress.policy.yaml";

/// The time of the first flow in `flows.csv`.
const START: i64 = 1_796_860_800;

/// The help desk, whose monthly CronJob has not run.
fn desk() -> Environment {
    let desk = Environment::from_files(&Files::new());
    let data = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/desk");
    for (name, content) in desk.files(data.to_str().unwrap()) {
        desk.write(&name, content);
    }
    for name in ["app.yaml", "cluster.yaml"] {
        desk.write(&format!("state/{name}"), desk.read(name));
    }
    desk
}

fn run(desk: &Environment, line: &str) -> Run {
    desk.run(&format!("{line} {FOLDER}"))
}

fn run_ok(desk: &Environment, line: &str) -> String {
    desk.run_ok(&format!("{line} {FOLDER}"))
}

fn learn(desk: &Environment, file: &str) {
    run_ok(desk, &format!("learn --input-file {file} --enforcer calico"));
}

fn protect_each_workload(desk: &Environment, file: &str) {
    learn(desk, file);
    run_ok(desk, "promote namespace/desk --scope workload");
    run_ok(desk, "promote namespace/desk --protect --accept unseen");
}

fn protected() -> Environment {
    Environment::shared((), || {
        let desk = desk();
        protect_each_workload(&desk, "flows.csv");
        desk
    })
}

fn is_allowed(desk: &Environment, call: &str) -> bool {
    desk.is_allowed(&format!("{call} -n desk {FOLDER}"))
}

/// Asserts that the command exits with 1 and names the `cause`, and that it prints and writes nothing.
#[track_caller]
fn assert_refused(desk: &Environment, line: &str, cause: &str) {
    let before = desk.files(".");
    let run = run(desk, line);
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains(cause), "{run}");
    assert_eq!(run.stdout, "");

    let mut after = desk.files(".");
    after.retain(|name, _| before.contains_key(name) || !name.ends_with("lock"));
    assert!(after == before, "{line} has changed files");
}

#[test]
fn a_namespace_gets_the_ingress_boundary_and_later_workloads_work() {
    let desk = desk();
    learn(&desk, "flows.csv");
    run_ok(&desk, "promote namespace/desk");
    run_ok(&desk, "promote namespace/desk --protect");

    assert!(is_allowed(&desk, "--from cronjob/invoice --to db:5432"));
    assert!(is_allowed(&desk, "--from search --to api:8080 --cluster-state search.yaml"));
    assert!(is_allowed(&desk, "--from api --to sales/crm:80"));
    assert!(!is_allowed(&desk, "--from sales/crm --to db:5432"));

    run_ok(&desk, "promote namespace/desk --direction egress");
    assert_refused(&desk, "promote namespace/desk --protect", "- desk/cronjob/invoice");
    run_ok(&desk, "promote namespace/desk --protect --accept unseen");
    assert!(is_allowed(&desk, "--from cronjob/invoice --to db:5432"));
    assert!(!is_allowed(&desk, "--from api --to sales/crm:80"));
}

#[test]
fn a_namespace_with_policies_keeps_its_scope() {
    let desk = protected();
    run_ok(&desk, "demote namespace/desk");
    run_ok(&desk, "promote namespace/desk");
    run_ok(&desk, "promote namespace/desk --protect --accept unseen");
    assert!(!is_allowed(&desk, "--from web --to db:5432"));
}

#[test]
fn a_job_that_never_ran_is_a_question_until_it_has_run() {
    let desk = desk();
    learn(&desk, "flows.csv");
    run_ok(&desk, "promote namespace/desk --scope workload");
    assert_refused(&desk, "promote namespace/desk --protect", "- desk/cronjob/invoice");

    desk.write("job.csv", desk.read("later.csv").replace("deployment/web", "cronjob/invoice"));
    learn(&desk, "job.csv");
    run_ok(&desk, "allow --from cronjob/invoice --to db:5432 -n desk");
    run_ok(&desk, "promote namespace/desk --protect --accept new-rules");
    assert!(is_allowed(&desk, "--from cronjob/invoice --to db:5432"));
}

#[rstest]
fn each_target_is_monitored_first_and_checked_for_pools(
    #[values("deployment/api -n desk", "--all -n desk", "namespace/desk", "namespaces -A")]
    target: &str,
) {
    let desk = desk();
    desk.write("state/old-pod.yaml", desk.read("old-pod.yaml"));
    let lookups = "kube-system/deployment/kube-dns,53,UDP";
    desk.write("flows.csv", desk.read("flows.csv").replace("desk/deployment/db,5432,TCP", lookups));
    learn(&desk, "flows.csv");

    let protect = format!("promote {target} --protect --accept unseen");
    assert_refused(&desk, &protect, "first");
    let scope = if target.contains("namespace") { "--scope workload" } else { "" };
    run_ok(&desk, &format!("promote {target} {scope}"));

    let refusal = run(&desk, &protect);
    assert_eq!(refusal.code, 1, "{refusal}");
    assert!(refusal.stderr.contains("kubectl rollout restart deployment/api"), "{refusal}");
    assert!(is_allowed(&desk, "--from api --to db:5432"));
}

#[rstest]
#[case::export("", "export")]
#[case::export_to_a_folder("", "export --output-dir out")]
#[case::export_for_the_agent("", "export --form wnp")]
#[case::export_with_every_override("", "export --accept traffic,declared")]
#[case::resume("demote namespace/desk --suspend", "promote namespace/desk --resume")]
#[case::resume_a_workload(
    "demote deploy/db -n desk --suspend",
    "promote deploy/db -n desk --resume"
)]
#[case::protect_a_workload(
    "demote deploy/db -n desk",
    "promote deploy/db -n desk --protect --accept unseen,traffic"
)]
#[case::check_a_release("", "promote namespace/desk --protect -f app.yaml")]
fn an_undecided_connection_stops(#[case] before: &str, #[case] command: &str) {
    let desk = protected();
    learn(&desk, "later.csv");
    if !before.is_empty() {
        run_ok(&desk, before);
    }
    assert_refused(&desk, command, "c3eb7a3c2  desk/deployment/web -> desk/deployment/db");

    run_ok(&desk, "ack c3eb7a3c2 --reason unwanted");
    run_ok(&desk, command);
}

#[test]
fn a_policy_that_admits_everyone_stops_the_protection() {
    let desk = desk();
    desk.write(
        "state/legacy.yaml",
        "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: legacy, namespace: desk}, \
         spec: {podSelector: {}, ingress: [{}]}}",
    );
    learn(&desk, "flows.csv");
    run_ok(&desk, "promote namespace/desk");
    assert_refused(&desk, "promote namespace/desk --protect", "NetworkPolicy desk/legacy");
    assert!(!desk.run_ok("status -n desk --dir p").contains("protected"));
}

#[test]
fn a_repeated_demotion_stays_in_monitor_mode() {
    let desk = protected();
    learn(&desk, "later.csv");
    run_ok(&desk, "demote namespace/desk");
    let monitoring = desk.files("p/desk");
    for target in ["namespace/desk", "deployment/db -n desk", "--all -n desk"] {
        run_ok(&desk, &format!("demote {target}"));
    }
    assert_eq!(desk.files("p/desk"), monitoring);

    desk.write("later.csv", desk.read("later.csv").replace("02:10", "02:40"));
    learn(&desk, "later.csv");
    assert!(!is_allowed(&desk, "--from web --to db:5432 --assume-protect"));
}

/// Protects the desk with a recording in which `api` calls `db` only at the start.
fn with_idle_days(desk: &Environment, days: i64) {
    let mut flows: String = desk.read("flows.csv").split_inclusive('\n').take(3).collect();
    for time in (1..=days * 24 + 10).map(|hour| START + hour * 3_600) {
        flows += &format!("{time},desk/deployment/web,desk/deployment/api,8080,TCP\n");
        flows += &format!("{time},desk/deployment/api,kube-system/deployment/kube-dns,53,UDP\n");
    }
    desk.write("long.csv", flows);
    protect_each_workload(desk, "long.csv");
}

#[test]
fn a_monthly_call_is_not_pruned() {
    let desk = desk();
    with_idle_days(&desk, 31);
    run_ok(&desk, "prune --all -n desk");
    assert!(is_allowed(&desk, "--from api --to db:5432"));
}

#[rstest]
fn the_rollback_of_a_prune_restores_both_ends(
    #[values("deployment-db-ingress", "deployment-api-egress")] policy: &str,
) {
    let desk = desk();
    with_idle_days(&desk, 36);
    run_ok(&desk, "prune namespaces -A");
    assert!(!is_allowed(&desk, "--from api --to db:5432"));

    desk.run_ok(&format!("rollback {policy} -n desk --dir p"));
    assert!(is_allowed(&desk, "--from api --to db:5432"));
}

#[test]
fn the_rule_of_a_pool_that_may_be_open_is_not_pruned() {
    let desk = desk();
    with_idle_days(&desk, 36);

    // Both pods have run since the recording began.
    let pod = desk.read("old-pod.yaml").replace("2026-11-01", "2026-12-10");
    desk.write(
        "state/db-pod.yaml",
        pod.replace("api", "db").replace("dbVersion", "apiVersion").replace("1.5", "1.6"),
    );
    desk.write("state/api-pod.yaml", pod);
    assert_refused(&desk, "prune --all -n desk", "--accept restart");
}

#[test]
fn a_misspelt_field_stops_pruning() {
    let desk = desk();
    with_idle_days(&desk, 36);
    let policy = "p/desk/deployment-api-ingress.policy.yaml";
    desk.write(policy, desk.read(policy).replacen("- from:", "- form:", 1));
    assert_refused(&desk, "prune --all -n desk", "unknown fields in rules");
}

#[rstest]
fn the_check_of_a_release_changes_no_mode(
    #[values("namespace/desk", "deployment/api -n desk")] target: &str,
) {
    let desk = desk();
    learn(&desk, "flows.csv");
    run_ok(&desk, "promote namespace/desk --scope workload");
    let before = desk.files("p/desk");

    run_ok(&desk, &format!("promote {target} --protect -f app.yaml --accept unseen"));
    assert_eq!(desk.files("p/desk"), before);
}

#[test]
fn an_address_in_a_secret_is_a_question() {
    let setting = "env: [{name: DATABASE_URL, valueFrom: {secretKeyRef: {name: web, key: url}}}, {name: API_URL";
    let desk = protected();
    desk.write("next.yaml", desk.read("app.yaml").replace("env: [{name: API_URL", setting));
    assert_refused(&desk, "promote namespace/desk --protect -f next.yaml", "--accept secrets");

    desk.write("state/app.yaml", desk.read("next.yaml"));
    run_ok(&desk, "demote deployment/web -n desk");
    let protect = "promote deployment/web -n desk --protect --accept unseen";
    assert_refused(&desk, protect, "--accept secrets");
}

#[test]
fn an_export_leaves_the_name_of_a_hand_written_policy() {
    let desk = protected();
    desk.write("state/own.yaml", desk.read("own.yaml"));
    let exported = desk.run_ok("export namespace/desk --dir p");
    assert!(!exported.contains("  name: db\n"), "{exported}");

    // Its own names are free, also when their rules change.
    desk.write("state/applied.yaml", &exported);
    run_ok(&desk, "allow --from web --to db:5432 -n desk");
    let names =
        |text: &str| text.lines().filter(|line| line.starts_with("  name: ")).collect::<String>();
    assert_eq!(names(&run_ok(&desk, "export namespace/desk")), names(&exported));
}

#[rstest]
fn the_native_form_does_not_replace_a_hand_written_policy(
    #[values("deployment-api-egress", "deployment-db-ingress")] name: &str,
) {
    let desk = protected();
    let renamed = desk.read("own.yaml").replacen("name: db", &format!("name: {name}"), 1);
    desk.write("state/own.yaml", renamed);
    assert_refused(&desk, "export --form native", "1 failed check (name)");
}

#[test]
fn an_export_stops_while_the_boundary_of_an_application_keeps_its_workload_open() {
    let desk = desk();
    desk.write("state/boundary.yaml", desk.run_ok("derive -f app.yaml --enforcer calico"));
    learn(&desk, "flows.csv");
    run_ok(&desk, "promote deployment-db-ingress -n desk");
    run_ok(&desk, "promote deployment-db-ingress -n desk --protect --accept unseen");

    assert_refused(&desk, "export", "application-desk-ingress keeps these workloads open");
    assert!(run_ok(&desk, "export --accept open").contains("app: db"));
}

#[rstest]
fn a_workload_that_returns_to_the_boundary_stops_the_export_if_that_opens_it(
    #[values("demote", "demote --to proposal", "rollback")] way_back: &str,
) {
    let desk = desk();
    desk.write("state/own.yaml", desk.read("own.yaml"));
    learn(&desk, "flows.csv");
    run_ok(&desk, "promote namespace/desk");
    let advice = "promote KIND/NAME --direction ingress";
    assert_refused(&desk, "promote namespace/desk --protect", advice);

    let promote = "promote deployment/db --direction ingress -n desk";
    run_ok(&desk, promote);
    let next = run(&desk, &format!("{promote} --protect --accept unseen,open")).stderr;
    assert!(
        next.contains("does not block yet; run kubectl netenf promote namespace/desk"),
        "{next}"
    );
    run_ok(&desk, "promote namespace/desk --protect");
    run_ok(&desk, "export");

    desk.run_ok(&format!("{way_back} deployment-db-ingress -n desk --dir p"));
    assert_refused(&desk, "export", "that the boundary would open");
    run_ok(&desk, "export --accept open");
}

#[test]
fn a_demotion_says_that_the_boundary_opens_its_workload() {
    let desk = desk();
    desk.write("state/own.yaml", desk.read("own.yaml"));
    learn(&desk, "flows.csv");
    for target in ["deployment-db-ingress -n desk", "namespace/desk --scope namespace"] {
        run_ok(&desk, &format!("promote {target}"));
        run_ok(&desk, &format!("promote {target} --protect --accept unseen,open"));
    }

    let run = run(&desk, "demote deployment-db-ingress -n desk");
    assert!(run.stderr.contains("allows what NetworkPolicy desk/db does not"), "{run}");
}

#[rstest]
fn a_misspelt_boundary_keeps_no_other_boundary_in_force(#[values("", "--suspend")] flag: &str) {
    let desk = desk();
    learn(&desk, "flows.csv");
    for direction in ["ingress", "egress"] {
        run_ok(&desk, &format!("promote namespace/desk --direction {direction}"));
    }
    run_ok(&desk, "promote namespace/desk --protect --accept unseen");
    let egress = "p/desk/namespace-boundary-egress.policy.yaml";
    desk.write(egress, desk.read(egress).replacen("- to:", "- too:", 1));

    let run = desk.run(&format!("demote namespace/desk --dir p {flag}"));

    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains("namespace-boundary-egress still protects"), "{run}");
    assert!(is_allowed(&desk, "--from sales/crm --to api:8080"));
}

#[rstest]
fn a_misspelt_field_keeps_no_other_policy_in_force(
    #[values("", "--suspend")] flag: &str,
    #[values(("- from:", "- form:"), ("  labels:", "  lables:"))] typo: (&str, &str),
) {
    let desk = protected();
    let misspelt = desk.read(DATABASE_POLICY).replacen(typo.0, typo.1, 1);
    desk.write(DATABASE_POLICY, &misspelt);

    let run = desk.run(&format!("demote namespace/desk --dir p {flag}"));

    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains("deployment-db-ingress still protects"), "{run}");
    assert_eq!(desk.read(DATABASE_POLICY), misspelt);
    assert!(is_allowed(&desk, "--from sales/crm --to api:8080"));
}

#[rstest]
fn a_misspelt_field_stops(
    #[values("export", "export --form wnp", "promote namespace/desk --protect --dry-run")]
    command: &str,
) {
    let desk = protected();
    desk.write(DATABASE_POLICY, desk.read(DATABASE_POLICY).replacen("- from:", "- form:", 1));
    assert_refused(&desk, command, "unknown fields in rules");
}

#[rstest]
fn a_lost_policy_file_stops(
    #[values(true, false)] is_emptied: bool,
    #[values("export", "promote namespace/desk --protect --dry-run")] command: &str,
) {
    let desk = protected();
    if is_emptied {
        desk.write(DATABASE_POLICY, "");
    } else {
        fs::remove_file(desk.path(DATABASE_POLICY)).unwrap();
    }
    assert_refused(&desk, command, "deployment-db-ingress");
}

#[test]
fn a_lost_namespace_stops_the_export() {
    let desk = protected();
    run_ok(&desk, "export --output-dir out");
    fs::remove_dir_all(desk.path("p/desk")).unwrap();

    assert_refused(&desk, "export --output-dir out", "files are empty or gone");
    run_ok(&desk, "export -n sales");
}

#[test]
fn a_lost_boundary_stops_the_export_and_a_deleted_one_does_not() {
    let desk = desk();
    learn(&desk, "flows.csv");
    run_ok(&desk, "promote namespace/desk");
    run_ok(&desk, "promote namespace/desk --protect");

    let demoted = desk.copy();
    run_ok(&demoted, "demote namespace/desk --to proposal");
    run_ok(&demoted, "export");

    fs::remove_file(desk.path("p/desk/namespace-boundary-ingress.policy.yaml")).unwrap();
    assert_refused(&desk, "export", "namespace-boundary-ingress");
}

#[test]
fn an_export_ignores_and_removes_what_a_killed_export_left() {
    let desk = protected();
    run_ok(&desk, "export --output-dir out");
    let clean = desk.files("out");

    desk.write("out/.netenf-a1b2c3.tmp", desk.read("out/desk.network-policies.yaml"));
    run_ok(&desk, "export --output-dir out");
    assert_eq!(desk.files("out"), clean);
}

#[test]
fn a_scraper_is_asked_about_its_later_targets() {
    let demo = Environment::of_demo();
    demo.run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --dir p");
    demo.run_ok("promote namespace/monitoring --direction egress --dir p");

    let protect = "promote namespace/monitoring --protect --dir p";
    let refusal = demo.run(protect);
    assert_eq!(refusal.code, 1, "{refusal}");
    assert!(refusal.stderr.contains("--future-targets"), "{refusal}");

    demo.run_ok("promote namespace/monitoring --future-targets --dir p");
    demo.run_ok(protect);
}

#[test]
fn the_boundary_of_the_shop_needs_one_answer_and_no_override() {
    let demo = Environment::of_demo();
    demo.run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --dir p");
    demo.run_ok("promote namespace/shop --dir p");

    let refusal = demo.run("promote namespace/shop --protect --dir p");
    assert!(refusal.stderr.contains("shop: 1 undecided connection\n"), "{refusal}");
    demo.run_ok("allow c439ee66b --dir p");
    demo.run_ok("promote namespace/shop --protect --dir p");
    demo.run_ok("export --dir p");
}

#[test]
fn learning_without_labels_asks_for_the_objects() {
    let run = desk().run("learn --input-file flows.csv --dir p");
    assert!(run.stderr.contains("learn again with --cluster-state"), "{run}");
}

//! The path of a namespace with `--output-dir`.

use std::collections::BTreeMap;

use rstest::rstest;
use serde_json::{Value, json};

use super::{MONITOR, PROTECT, run_printed, undecided, workload};
use crate::environment::Environment;

const TO_FILES: &str = "--output-dir git";
const ANY_TIME: &str = "--min-window 0s --quiet-period 0s --accept restart,unverified";
const INTO: &str = "-n shop --into git --cluster-state state.yaml";

fn learned(network: &str) -> Environment {
    Environment::shared(network, || {
        let (environment, input) = match network {
            "demo" => (Environment::of_demo(), "flows.jsonl --cluster-state state.yaml"),
            _ => (
                Environment::with_testdata(&format!("real/{network}")),
                "flows.gz --cluster-state state.gz",
            ),
        };
        environment.run_ok(&format!("learn --dir policies --input-file {input}"));
        environment
    })
}

/// Gives each question the printed `answer`, and protects the shop. Returns the IDs of the questions.
fn protect(environment: &Environment, answer: &str, flags: &str) -> Vec<Value> {
    let scope = if flags.contains("--scope") { "" } else { "--scope workload" };
    environment.run_ok(&format!("promote namespace/shop --dir policies {scope} {flags}"));
    let protect = format!("{PROTECT} {ANY_TIME} {flags}");
    let rows = undecided(environment, &protect);
    for row in &rows {
        let command = row[answer].as_str().or(row["ack"].as_str()).unwrap();
        let network = if row["ports"] == "443/TCP" { "198.51.100.0/24" } else { "172.30.0.0/24" };
        run_printed(environment, &json!(command.replace("NETWORK", network)));
    }
    environment.run_ok(&protect);
    rows.iter().map(|row| row["id"].clone()).collect()
}

fn policies(environment: &Environment, folder: &str) -> BTreeMap<String, Value> {
    let files =
        environment.files(folder).into_iter().filter(|(name, _)| name.ends_with(".policy.yaml"));
    files.map(|(name, text)| (name, serde_saphyr::from_slice(&text).unwrap())).collect()
}

#[rstest]
#[case("demo", "allow")]
#[case("demo", "ack")]
#[case("calico", "allow")]
#[ignore = "slow; `make test-slow` runs it"]
fn files_get_the_same_questions_and_policies(#[case] network: &str, #[case] answer: &str) {
    let [direct, by_git] = [network; 2].map(learned);
    let store = by_git.files("policies");
    assert_eq!(protect(&direct, answer, ""), protect(&by_git, answer, TO_FILES));
    assert!(by_git.files("policies") == store, "the store was changed");

    let (expected, written) = (policies(&direct, "policies"), policies(&by_git, "git"));
    assert!(by_git.files("git").keys().eq(expected.keys()), "{:?}", written.keys());
    for (name, manifest) in &written {
        assert_eq!(
            (&manifest["spec"], manifest.get("status")),
            (&expected[name]["spec"], None),
            "{name}"
        );
    }
    by_git.run_ok(&format!("{PROTECT} {ANY_TIME} {TO_FILES}"));
    assert_eq!(policies(&by_git, "git"), written);
}

#[test]
fn files_get_a_boundary_and_lose_it_to_the_scope_workload() {
    let [direct, by_git] = ["demo"; 2].map(learned);
    let specs = |environment, folder| {
        let all = policies(environment, folder).into_iter();
        all.map(|(name, policy)| (name, policy["spec"].clone())).collect::<BTreeMap<_, _>>()
    };

    for (scope, has_boundary) in [("namespace --direction ingress", true), ("workload", false)] {
        let flags = format!("--scope {scope}");
        let asked = protect(&direct, "allow", &flags);
        assert_eq!(protect(&by_git, "allow", &format!("{flags} {TO_FILES}")), asked);

        let written = specs(&by_git, "git");
        assert_eq!(written, specs(&direct, "policies"));
        assert_eq!(written.keys().any(|name| name.contains("boundary")), has_boundary);
    }
}

#[test]
fn one_more_connection_changes_two_files_and_few_lines() {
    let environment = learned("demo");
    protect(&environment, "ack", TO_FILES);
    let before = environment.files("git");
    environment.run_ok(&format!("allow --from deployment/web --to statefulset/db:5432 {INTO}"));
    let mut changed = environment.files("git");
    changed.retain(|name, text| before[name] != *text);
    let lines = |text: &[u8]| String::from_utf8_lossy(text).lines().count();
    let added: usize = changed.iter().map(|(name, text)| lines(text) - lines(&before[name])).sum();
    assert!(changed.len() == 2 && added <= 30, "{added} lines in {:?}", changed.keys());
}

#[rstest]
#[case::argo_cd("argocd.argoproj.io/hook", "PreSync", 2)]
#[case::helm("helm.sh/hook", "pre-upgrade", 2)]
#[case::after_the_sync("argocd.argoproj.io/hook", "PostSync", 0)]
fn the_rules_of_a_hook_are_applied_before_it(
    #[case] key: &str,
    #[case] event: &str,
    #[case] copies: usize,
) {
    let environment = learned("demo");
    environment.write("git/kustomization.yaml", "# The shop.\nresources:\n  - hook.yaml\n");
    let mut hook = workload("Job", "migrate", &json!({"app": "migrate"}), &["db:5432"]);
    hook["metadata"]["annotations"] = json!({key: event});
    environment.write("git/hook.yaml", hook.to_string());
    protect(&environment, "ack", TO_FILES);
    environment.run_ok(&format!("allow --from job/migrate --to statefulset/db:5432 {INTO}"));

    let (all, list) = (policies(&environment, "git"), environment.read("git/kustomization.yaml"));
    assert!(
        list.starts_with("# The shop.") && all.keys().all(|name| list.contains(name)),
        "{list}"
    );
    let early: Vec<_> = all
        .iter()
        .filter(|(_, policy)| policy["metadata"]["annotations"][key].is_string())
        .collect();
    assert_eq!(early.len(), copies);
    for (name, copy) in early {
        assert_eq!(copy["spec"], all[&name.replace("-hook", "")]["spec"]);
    }
    assert!(environment.read("git/shop/job-migrate-egress.policy.yaml").contains("port: 53"));
}

#[test]
fn a_repository_alone_is_enough_for_a_new_hook() {
    let environment = Environment::with_testdata("allow/new-hook");
    environment.run_ok("allow --from job/migrate --to deployment/db:6379 -n shop --into shop");
    let copy = environment.read("shop/policies/shop/job-migrate-egress-hook.policy.yaml");
    assert!(["PreSync", "port: 53", "port: 6379"].iter().all(|part| copy.contains(part)), "{copy}");
    assert!(environment.files("shop").keys().all(|name| !name.contains(".netenf")));
}

#[test]
fn a_decision_in_a_manifest_can_be_changed() {
    let environment = learned("demo");
    let ids = protect(&environment, "ack", TO_FILES);
    let mut ids = ids.iter().map(|id| id.as_str().unwrap());
    let undone = ids.next().unwrap();
    environment.run_ok(&format!("ack {undone} --undo -n shop --dir policies {TO_FILES}"));
    for id in ids {
        environment.run_ok(&format!("allow {id} -n shop --dir policies {TO_FILES}"));
    }
    let rows = undecided(&environment, &format!("{PROTECT} {TO_FILES}"));
    assert!(rows.len() == 1 && rows[0]["id"] == undone, "{rows:?}");
    assert!(!json!(policies(&environment, "git")).to_string().contains("kept-blocked"));
}

#[test]
fn a_hand_written_policy_at_the_other_end_is_changed_too() {
    let environment = learned("demo");
    environment.run_ok(&format!(
        "promote sts/db -n shop --protect --accept monitor,unseen --deny-uncovered all --dir policies {TO_FILES}"
    ));
    let spec = "spec:\n  podSelector: {matchLabels: {app: web}}\n  policyTypes: [Egress]\n";
    environment.write("git/web.yaml", format!("apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {{name: web, namespace: shop}}\n{spec}"));
    let call = "--from deployment/web --to statefulset/db:5432";
    environment.run_ok(&format!("allow {call} {INTO}"));
    environment.run_ok(&format!("check {call} -n shop -f git --cluster-state state.yaml"));
}

#[rstest]
#[case("", true)]
#[case("namespace: shop\n", true)]
#[case("namespace: web\n", false)]
#[case("namePrefix: test-\n", false)]
fn a_kustomization_gets_only_the_manifests_that_it_leaves_unchanged(
    #[case] fields: &str,
    #[case] is_listed: bool,
) {
    let environment = learned("demo");
    environment.write("kustomization.yaml", format!("{fields}resources:\n  - app.yaml\n"));
    let run = environment.run(&format!("{MONITOR} {TO_FILES}"));
    assert!(run.code == 0 && run.stderr.contains("kustomization.yaml"), "{run}");
    assert_eq!(environment.read("kustomization.yaml").contains("git/shop/"), is_listed);
}

#[test]
fn a_release_is_prepared_in_the_files() {
    let environment = learned("demo");
    protect(&environment, "ack", TO_FILES);
    let store = environment.files("policies");
    let mut hook = workload("Job", "migrate", &json!({"app": "migrate"}), &["db:5432"]);
    hook["metadata"]["annotations"] = json!({"argocd.argoproj.io/hook": "PreSync"});
    environment.write("next.yaml", hook.to_string());
    let prepare = format!("{PROTECT} -f next.yaml {TO_FILES}");
    let [row] = &undecided(&environment, &prepare)[..] else { panic!("one question") };
    run_printed(&environment, &row["allow"]);
    environment.run_ok(&prepare);
    environment.run_ok(
        "check --from job/migrate --to sts/db:5432 -n shop -f git -f next.yaml --cluster-state state.yaml",
    );
    assert!(environment.read("git/shop/job-migrate-egress-hook.policy.yaml").contains("PreSync"));
    assert!(environment.files("policies") == store, "the store was changed");
}

#[test]
fn the_advice_of_an_audit_changes_the_files() {
    let environment = learned("demo");
    protect(&environment, "ack", TO_FILES);
    let client = workload("Deployment", "search", &json!({"app": "search"}), &["db:5432"]);
    environment.write("git/search.yaml", client.to_string());
    let db = json!({"app": "db"});
    environment.write("git/db.yaml", workload("StatefulSet", "db", &db, &[]).to_string());
    environment.write("git/service.yaml", super::service("db", &db, 5432, 5432).to_string());
    let report: Value = environment.run_ok("audit -f git -o json").parse().unwrap();
    let mut fixes =
        report["findings"].as_array().unwrap().iter().filter_map(|finding| finding["fix"].as_str());
    let (_, command) = fixes.find_map(|fix| fix.split_once("kubectl netenf allow ")).unwrap();
    environment.run_ok(&format!("allow {command} --dry-run"));
    environment.run_ok(&format!("allow {command} --render"));
    environment.run_ok("check --from deploy/search --to sts/db:5432 -n shop -f git");
}

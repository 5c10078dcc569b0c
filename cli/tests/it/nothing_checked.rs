//! A check that has compared nothing does not pass.

use rstest::rstest;

use crate::environment::Environment;

const DENY: &str = "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: deny}, spec: {podSelector: {}}}";

/// The demo with its proposals in `policies`, and inputs that are valid but have nothing to compare.
fn with_wrong_inputs() -> Environment {
    Environment::shared((), || {
        let environment = Environment::of_whole_demo();
        environment
            .run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --dir policies");
        environment.write("empty/.keep", "");
        environment
            .write("settings.yaml", "{apiVersion: v1, kind: ConfigMap, metadata: {name: x}}");
        environment.write("deny.yaml", DENY);
        environment.write("typo.yaml", "deny: [{from: namespace/shpo, to: shop/deploy/api}]");
        environment
            .write("right.yaml", "allow: [{from: namespace/shop, to: 'shop/deploy/api:8080'}]");
        environment.block_undecided("--all -A --dir policies");
        let export = "export --dir policies --form wnp --assume-protect --accept future-targets";
        environment.run_ok(&format!("{export} --output-dir unlearned"));
        environment
    })
}

/// Each command passes, and fails once the words `right` are replaced by `wrong`.
#[rstest]
#[case::audit("audit --fail-on high -f manifests", "manifests", "settings.yaml", 3)]
#[case::audit_of_a_folder("audit --fail-on high --dir policies", "policies", "empty", 3)]
#[case::audit_of_a_change(
    "audit --fail-on low -f deploy --base deploy",
    "deploy",
    "settings.yaml",
    3
)]
#[case::all_cases("check --all -f state.yaml", "state", "settings", 3)]
#[case::expectation("check --expect right.yaml -f state.yaml", "right", "typo", 1)]
#[case::diff_of_a_namespace("diff -n shop --dir unlearned", "shop", "shpo", 3)]
#[case::diff_by_labels("diff -l app=db --dir unlearned", "db", "none", 3)]
#[case::diff_of_manifests("diff --base policies --dir policies", "policies", "deploy", 3)]
#[case::diff_of_empty_folders("diff --base policies --dir policies", "policies", "empty", 3)]
#[case::connectivity(
    "diff --connectivity --base policies --dir policies -n shop",
    "shop",
    "shpo",
    3
)]
#[case::connectivity_of_policies(
    "diff --connectivity --base manifests --dir manifests",
    "manifests",
    "deploy",
    3
)]
#[case::draft_without_a_namespace(DRAFT, "-n kube-system", "", 3)]
#[case::draft_without_workloads(
    DRAFT,
    "-n kube-system --cluster-state state.yaml",
    "--dir empty",
    3
)]
#[case::export_for_other_objects(EXPORT, "state", "settings", 1)]
#[case::export_for_another_namespace(
    EXPORT,
    "--portable -f state.yaml",
    "--map-namespace shop=prod -f manifests",
    1
)]
#[case::preflight(PREFLIGHT, "-n shop", "-n shpo", 3)]
#[case::preflight_by_labels(PREFLIGHT, "app=db", "app=none", 3)]
#[case::status("status --exit-code -n shop --dir policies", "shop", "shpo", 1)]
fn a_check_fails_without_anything_to_compare(
    #[case] command: &str,
    #[case] right: &str,
    #[case] wrong: &str,
    #[case] code: i32,
) {
    let environment = with_wrong_inputs();
    environment.run_ok(command);

    let run = environment.run(&command.replace(right, wrong));

    assert_eq!(run.code, code, "{run}");
    assert_eq!(run.stderr.contains("nothing was checked"), code == 3, "{run}");
}

const DRAFT: &str =
    "diff --draft deny.yaml --fail-on breaks -n kube-system --cluster-state state.yaml";
const EXPORT: &str =
    "export --form native -n shop --assume-protect --dir policies --portable -f state.yaml";
const PREFLIGHT: &str = "promote -l app=db -n shop --protect --accept monitor --deny-uncovered all --dry-run --dir policies";

/// Two copies of the demo's manifests and of its hand-written policy, in `main` and `pr`.
fn with_two_versions() -> Environment {
    let environment = Environment::of_whole_demo();
    for folder in ["main", "pr"] {
        environment.write(&format!("{folder}/shop.yaml"), environment.read("manifests/shop.yaml"));
        environment.write(&format!("{folder}/api.yaml"), environment.read("deploy/api.yaml"));
    }
    environment
}

fn change_port(environment: &Environment) {
    environment.write("pr/api.yaml", environment.read("pr/api.yaml").replace("8080", "8081"));
}

#[rstest]
#[case::folders("diff --base main --dir pr", 3, "audit -f pr --base main")]
#[case::folder_as_file("diff --base main -f pr", 2, "audit -f NEW --base OLD")]
#[case::file("diff -f pr/api.yaml --base main", 2, "audit -f NEW --base OLD")]
fn diff_names_the_command_for_manifests(#[case] line: &str, #[case] code: i32, #[case] hint: &str) {
    let environment = with_two_versions();
    change_port(&environment);

    let run = environment.run(line);

    assert_eq!(run.code, code, "{run}");
    assert!(run.stderr.contains(hint), "{run}");
}

#[test]
fn diff_names_a_changed_policy_beside_those_of_netenf() {
    let environment = with_two_versions();
    for folder in ["main", "pr"] {
        environment.run_ok(&format!("learn --input-file flows.jsonl --dir {folder}"));
    }
    environment.write("pr/api.yaml", environment.read("pr/api.yaml") + "# Only a comment.\n");
    environment.run_ok("diff --base main --dir pr");

    change_port(&environment);

    let run = environment.run("diff --base main --dir pr");
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stdout.contains("other policies differ: NetworkPolicy shop/api; "), "{run}");
    environment.run_ok("diff --base main --dir pr -n monitoring");
}

#[test]
fn connectivity_reads_the_manifests_of_both_folders() {
    let environment = with_two_versions();
    environment.run_ok("diff --connectivity --base main --dir pr");

    change_port(&environment);

    insta::assert_snapshot!(environment.run("diff --connectivity --base main --dir pr"), @"
    exit 1
    ----- stdout -----
    ~ shop/deployment/web -> shop/deployment/api  8080/TCP to 8081/TCP
    ");
}

//! What Argo CD, Helm and kustomize do with the files that we write.

use std::process::Command;

use netenf_testkit::binary::peer_program;
use rstest::rstest;
use serde_json::{Value, json};

use super::{
    Environment, MONITOR, PROTECT, monitored, protected, run_printed, undecided, workload,
};

const ARGO: &str = "argocd.argoproj.io/hook";
const WAVE: &str = "argocd.argoproj.io/sync-wave";
const HELM: &str = "helm.sh/hook";
const WEIGHT: &str = "helm.sh/hook-weight";

fn client(name: &str, annotations: &Value) -> Value {
    let mut job = workload("Job", name, &json!({"app": name}), &["db:5432"]);
    job["metadata"]["annotations"] = annotations.clone();
    job
}

/// Allows the calls of a release in `git`. Returns the wave and the weight of the database's copy.
fn prepare(environment: &Environment, release: &[Value]) -> Value {
    let texts: Vec<_> = release.iter().map(Value::to_string).collect();
    environment.write("next.yaml", texts.join("\n---\n"));
    let check = format!("{PROTECT} -f next.yaml --output-dir git");
    for row in undecided(environment, &check) {
        run_printed(environment, &row["allow"]);
    }
    environment.run_ok(&check);

    let file = "git/shop/statefulset-db-ingress-hook.policy.yaml";
    if !environment.path(file).exists() {
        return Value::Null;
    }
    let copy: Value = serde_saphyr::from_str(&environment.read(file)).unwrap();
    let annotations = &copy["metadata"]["annotations"];
    assert_eq!(annotations[ARGO] == "PreSync", annotations[WAVE].is_string());
    assert_eq!(annotations[HELM].is_string(), annotations[WEIGHT].is_string());
    json!([annotations[WAVE], annotations[WEIGHT]])
}

#[rstest]
#[case::no_hook(json!({WAVE: "-1"}), json!(["-1000", null]))]
#[case::two_phases(json!({ARGO: "Sync, PostSync", WAVE: "-1"}), json!(["-1000", null]))]
#[case::weight_as_wave(json!({ARGO: "Sync", WEIGHT: "-5"}), json!(["-1000", null]))]
#[case::both_tools(json!({ARGO: "PreSync", HELM: "pre-upgrade"}), json!(["-1000", "-1000"]))]
#[case::low_weight(json!({HELM: "pre-upgrade", WEIGHT: "-5000"}), json!([null, "-5001"]))]
#[case::same_weight(json!({HELM: "pre-upgrade", WEIGHT: "-1000"}), json!([null, "-1001"]))]
#[case::low_wave_of_helms_hook(json!({HELM: "pre-install", WAVE: "-2000"}), json!([null, "-2001"]))]
#[case::later_wave(json!({WAVE: "1", WEIGHT: "-1"}), Value::Null)]
#[case::after_the_sync(json!({ARGO: "PostSync", WAVE: "-1"}), Value::Null)]
#[case::after_the_upgrade(json!({HELM: "post-upgrade", WEIGHT: "-1"}), Value::Null)]
fn the_rules_precede_an_early_workload(#[case] annotations: Value, #[case] expected: Value) {
    assert_eq!(prepare(&protected(), &[client("migrate", &annotations)]), expected);
}

#[test]
fn one_copy_precedes_all_early_workloads_also_if_one_moves() {
    let environment = protected();
    let seed = client("seed", &json!({WAVE: "-1"}));
    for (weight, expected) in [("0", "-1000"), ("-3000", "-3001")] {
        let migrate = client("migrate", &json!({HELM: "pre-upgrade", WEIGHT: weight}));
        assert_eq!(prepare(&environment, &[seed.clone(), migrate]), json!([expected, expected]));
    }
}

#[test]
fn derived_policies_precede_the_earliest_wave() {
    let environment = Environment::of_demo();
    environment.write("manifests/job.yaml", client("migrate", &json!({WAVE: "-2000"})).to_string());
    let run = environment.run("derive -f manifests -n shop --enforcer calico --order-for argo-cd");
    assert!(run.stdout.contains("-2001"), "{run}");
    assert!(!run.stdout.contains("-1000"), "{run}");
}

#[rstest]
#[case::same_namespace("resources: [../../base]\nnamespace: shop", true)]
#[case::of_another_base("resources: [../../other]\nnamePrefix: prod-", true)]
#[case::prefix("resources: [../../base]\nnamePrefix: prod-", false)]
#[case::namespace("bases: [../../base/]\nnamespace: staging", false)]
#[case::two_levels("resources: [../../middle]\nnameSuffix: -prod", false)]
#[case::component("resources: [../../base]\ncomponents: [../../prefix]", false)]
fn a_base_gets_no_manifest_that_an_overlay_moves_or_renames(
    #[case] overlay: &str,
    #[case] is_listed: bool,
) {
    let environment = monitored();
    environment.write("base/kustomization.yaml", "resources:\n- app.yaml\n");
    environment.write("other/kustomization.yaml", "resources: []");
    environment.write("middle/kustomization.yaml", "resources: [../base]");
    environment.write("prefix/kustomization.yaml", "kind: Component\nnamePrefix: prod-");
    environment.write("overlays/prod/kustomization.yaml", overlay);

    let run = environment.run(&format!("{MONITOR} --output-dir base/policies"));
    assert_eq!(
        environment.read("base/kustomization.yaml").contains("policies/shop/"),
        is_listed,
        "{run}"
    );
    assert_eq!(run.stderr.contains("would change a name or namespace"), !is_listed, "{run}");
}

#[test]
fn no_policy_is_left_out_beside_a_listed_default_deny() {
    let environment = protected();
    environment.write("git/kustomization.yaml", "resources:\n- app.yaml\n");
    prepare(&environment, &[client("seed", &json!({}))]);
    environment.write("prod/kustomization.yaml", "resources: [../git]\nnamespace: prod");
    environment.write(
        "next.yaml",
        workload("Deployment", "idle", &json!({"app": "idle"}), &[]).to_string(),
    );

    let files = environment.files("git");
    let run = environment.run(&format!("{PROTECT} -f next.yaml --output-dir git"));
    assert!(run.stderr.contains("prod/kustomization.yaml changes its name or namespace"), "{run}");
    assert_eq!(run.code, 1);
    assert!(environment.files("git") == files, "the folder was changed");
}

#[rstest]
#[case::above(".", "commonLabels: {team: shop}\nresources: [network]")]
#[case::beside(
    "prod",
    "labels: [{pairs: {team: shop}, includeSelectors: true}]\nresources: [../network]"
)]
#[ignore = "needs kubectl; `make test-all` runs it"]
fn an_export_gives_the_same_verdicts_after_kustomize(#[case] folder: &str, #[case] fields: &str) {
    let environment = protected();
    environment.write(&format!("{folder}/kustomization.yaml"), fields);
    environment.run_ok("export --form native -n shop --dir policies --output-dir network");
    let mut kustomize = Command::new(peer_program("kubectl"));
    let rendered =
        environment.run_command(kustomize.arg("kustomize").arg(environment.path(folder)), b"");
    environment.write("rendered.yaml", rendered.stdout);

    for (server, code) in
        [("kube-system/svc/kube-dns:53/UDP", 0), ("deploy/api:8080", 0), ("sts/db:5432", 1)]
    {
        let flags = "-n shop --cluster-state state.yaml -f rendered.yaml";
        let run = environment.run(&format!("check --from deploy/web --to {server} {flags}"));
        assert_eq!(run.code, code, "{run}");
    }
}

#[rstest]
#[case("commonLabels: {team: shop}", false)]
#[case("labels: [{pairs: {team: shop}}]", true)]
fn an_export_avoids_match_labels_only_where_kustomize_adds_to_them(
    #[case] fields: &str,
    #[case] has_labels: bool,
) {
    let environment = protected();
    environment.write("prod/kustomization.yaml", fields);
    environment.run_ok("export --form native -n shop --dir policies --output-dir apps/network");
    let policy = environment.read("apps/network/shop.deployment-web-egress.networkpolicy.yaml");
    assert_eq!(policy.contains("k8s-app: kube-dns"), has_labels, "{policy}");
}

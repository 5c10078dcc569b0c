//! `--form compact` of `export` and `derive`. `chart` has `--form helm`.

use rstest::rstest;
use serde_json::{Value, json};

use crate::environment::Environment;

mod chart;

const COMPACT: &str = "export namespace/shop --form compact --dir policies";
const FILE: &str = "deploy/shop.network-policies.yaml";

/// A reason that would add a rule, or run in a template, unless it stays text.
const REASON: &str = "ticket #7\n- {} {{ fail \"ran\" }} {{{ `x`\u{2028}---";

/// The demo's shop with policies for each workload. `web` may call its outside server.
fn protected() -> Environment {
    Environment::shared((), || {
        let environment = Environment::of_demo();
        for command in [
            "learn --input-file flows.jsonl --cluster-state state.yaml",
            "promote namespace/shop --scope workload",
            "allow c7e1eb683",
            "ack c439ee66b cc51c3553 --reason unwanted",
            "promote namespace/shop --protect",
        ] {
            environment.run_ok(&format!("{command} --dir policies"));
        }
        environment
    })
}

fn documents(text: &str) -> Vec<Value> {
    let objects = netenf_patch::yaml::objects(text).unwrap();
    objects.into_iter().map(|(_, document)| document).collect()
}

/// Writes a policy of `shop` in protect mode into the folder `own`.
fn write_policy(environment: &Environment, name: &str, mut spec: Value, rules: &Value) {
    spec["mode"] = "protect".into();
    let policy = json!({
        "apiVersion": "networkenforcer.kubewarden.io/v1alpha1",
        "kind": "WorkloadNetworkPolicy",
        "metadata": {"name": name, "namespace": "shop"},
        "spec": spec,
        "status": {"rules": rules},
    });
    environment.write(&format!("own/shop/{name}.policy.yaml"), policy.to_string());
}

/// A policy whose only rule has [`REASON`] as its note, and as the name of its peer.
fn with_strange_texts(environment: &Environment) {
    let spec = json!({
        "backend": "kubernetes",
        "targetRef": {"kind": "Deployment", "name": "web"},
        "kubernetes": {
            "podSelector": {"matchLabels": {"release": "shop", "app": "no"}},
            "policyTypes": ["Egress"],
            "egress": [{"to": [{"ipBlock": {"cidr": "192.0.2.7/32"}}], "ports": [{"port": 443}]}],
        },
    });
    let peer = json!({"kind": "External", "address": "192.0.2.7", "names": [REASON]});
    let rule = json!({"peer": peer, "port": 443, "protocol": "TCP", "provenance": "manual", "notes": [REASON]});
    write_policy(environment, "deployment-web-egress", spec, &json!([rule]));
}

/// Both policies of a Job that may call a domain name.
fn with_names(environment: &Environment) {
    let peer = json!({"kind": "External", "name": "example.org", "names": ["example.org"]});
    let seen = json!({"peer": peer, "port": 443, "protocol": "TCP", "provenance": "observed"});
    for direction in ["Ingress", "Egress"] {
        let mut spec = json!({
            "backend": "kubernetes",
            "targetRef": {"kind": "Job", "name": "sync"},
            "direction": direction,
            "kubernetes": {"podSelector": {"matchLabels": {"release": "shop"}}, "policyTypes": [direction]},
        });
        if direction == "Egress" {
            let rule = |name| json!({"peer": {"domainName": name}, "ports": [{"protocol": "TCP", "port": 443}]});
            spec["extendedRules"] = json!([rule("*.example.com"), rule("example.org")]);
        }
        write_policy(
            environment,
            &format!("job-sync-{}", direction.to_lowercase()),
            spec,
            &json!([seen]),
        );
    }
}

/// The lines that are no comments, in the native and in the compact form.
fn count_lines(environment: &Environment, command: &str) -> [usize; 2] {
    ["native", "compact"].map(|form| {
        let text = environment.run_ok(&format!("{command} --form {form}"));
        text.lines().filter(|line| !line.trim_start().starts_with('#')).count()
    })
}

#[test]
fn the_demo_reads_as_if_written_by_hand() {
    let environment = protected();
    insta::assert_snapshot!(environment.run(COMPACT));

    let [native, compact] = count_lines(&environment, "export namespace/shop --dir policies");
    assert!(compact * 2 <= native, "{compact} of {native} lines");
}

#[test]
#[ignore = "needs ../shared; `make test-all` runs it"]
fn reported_policies_have_at_most_half_the_lines() {
    let Some(shared) = netenf_testkit::shared() else { return };
    let environment = Environment::new();
    for (folder, from) in [("ledger", "kube-router/policies"), ("replay", "teams/replay")] {
        let files = environment.files(shared.join("reports").join(from).to_str().unwrap());
        for (name, content) in files {
            environment.write(&format!("{folder}/{name}"), content);
        }
    }
    environment.run_ok(
        "learn --input-file replay/flows.jsonl --cluster-state replay/state.yaml --dir teams",
    );

    environment.block_undecided("--all -A --dir teams");
    let assumed = "export --dir teams --assume-protect --accept window,new-rules,restart,declared";
    for command in ["export --dir ledger", assumed] {
        let [native, compact] = count_lines(&environment, command);
        assert!(compact > 0 && compact * 2 <= native, "{command}: {compact} of {native} lines");
    }
}

#[test]
fn more_of_the_same_traffic_changes_no_file() {
    let environment = protected();
    environment.run_ok(&format!("{COMPACT} --output-dir deploy"));
    let (exported, policies) = (environment.files("deploy"), environment.files("policies"));

    environment
        .write("next.jsonl", environment.read("flows.jsonl").replace("2026-09-01", "2026-09-03"));
    environment.run_ok("learn --input-file next.jsonl --cluster-state state.yaml --dir policies");
    environment.block_undecided("namespace/shop --dir policies");
    environment.run_ok(&format!("{COMPACT} --output-dir deploy"));

    assert_ne!(environment.files("policies"), policies);
    assert_eq!(environment.files("deploy"), exported);
}

#[rstest]
#[case::network_policy("network_policy", "--enforcer calico --scope workload")]
#[case::cilium("cilium", "--enforcer cilium --scope workload")]
#[case::application("application", "--enforcer calico --direction egress")]
fn derived_rules_name_their_settings(#[case] name: &str, #[case] flags: &str) {
    let text = Environment::new().run_ok(&format!("derive -f manifests --form compact {flags}"));
    insta::assert_snapshot!(format!("derived_{name}"), text);
}

#[test]
fn a_boundary_is_one_policy_and_its_exceptions_do_not_repeat_it() {
    let environment = Environment::of_demo();
    environment.run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --dir policies");
    environment
        .run_ok("promote namespace/shop --scope namespace --direction ingress --dir policies");
    environment.run_ok("allow --from 192.0.2.7 --to deployment/web:8080 -n shop --dir policies");
    environment.block_undecided("namespace/shop --dir policies");

    insta::assert_snapshot!(environment.run_ok(&format!("{COMPACT} --assume-protect")));
}

#[test]
fn principals_with_the_same_ports_share_a_rule() {
    let environment = Environment::new();
    let rule = |account: &str| {
        let source = json!({"principals": [format!("cluster.local/ns/shop/sa/{account}")]});
        json!({"from": [{"source": source}], "to": [{"operation": {"ports": ["5432"]}}]})
    };
    let spec = json!({
        "backend": "istio",
        "targetRef": {"kind": "StatefulSet", "name": "db"},
        "istio": {"selector": {"matchLabels": {"app": "db"}}, "rules": [rule("api"), rule("report")]},
    });
    let peer = json!({"kind": "Deployment", "namespace": "shop", "name": "api", "identity": "cluster.local/ns/shop/sa/api"});
    let seen = json!([{"peer": peer, "port": 5432, "protocol": "TCP", "provenance": "observed"}]);
    write_policy(&environment, "statefulset-db-ingress", spec, &seen);

    insta::assert_snapshot!(environment.run_ok("export --accept dns --dir own"));
}

/// An unknown enforcer gets a companion and an annotation, which is for one direction.
#[test]
fn a_policy_with_an_annotation_for_node_agents_is_not_merged() {
    let environment = Environment::new();
    with_names(&environment);
    insta::assert_snapshot!(environment.run_ok("export --accept dns --dir own"));
}

#[test]
fn names_and_reasons_stay_text() {
    let environment = Environment::new();
    with_strange_texts(&environment);
    insta::assert_snapshot!(environment.run_ok("export --accept dns --dir own"));
}

#[test]
fn changing_from_the_native_form_lists_what_to_delete() {
    let environment = protected();
    environment.run_ok("export --form native namespace/shop --output-dir deploy --dir policies");

    insta::assert_snapshot!(environment.run(&format!("{COMPACT} --output-dir deploy")));
    assert_eq!(
        environment.files("deploy").into_keys().collect::<Vec<_>>(),
        ["kustomization.yaml", "shop.network-policies.yaml"]
    );
}

#[test]
fn derived_objects_in_the_cluster_are_listed_unless_their_names_stay() {
    let environment = Environment::new();
    let derive = "derive -f manifests --enforcer calico --scope workload --direction ingress";
    environment.write("applied.yaml", environment.run_ok(&format!("{derive} --form native")));

    let run = environment.run(&format!("{derive} --form compact --cluster-state applied.yaml"));
    assert_eq!(
        run.stderr.lines().filter(|line| line.contains("delete")).collect::<Vec<_>>(),
        [
            "first apply the new policies; then delete the old objects, in this order:",
            "  kubectl delete -n shop --ignore-not-found networkpolicy deployment-api-ingress deployment-web-ingress statefulset-db-ingress",
        ]
    );
}

#[test]
fn a_name_in_the_files_of_the_user_is_not_used_again() {
    let environment = protected();
    environment.write("deploy/api.yaml", Environment::of_whole_demo().read("deploy/api.yaml"));
    environment.run_ok(&format!("{COMPACT} --output-dir deploy"));

    assert_eq!(documents(&environment.read(FILE))[0]["metadata"]["name"], "api-deployment");
}

#[test]
fn the_export_of_one_direction_does_not_replace_the_other() {
    let environment = protected();
    let names = ["ingress", "egress"].map(|direction| {
        let export = "export deployment/api -n shop --form compact --dir policies";
        let text = environment.run_ok(&format!("{export} --direction {direction}"));
        documents(&text)[0]["metadata"]["name"].clone()
    });
    assert_eq!(names, ["api-ingress", "api-egress"]);
}

#[test]
fn only_a_policy_of_the_user_in_the_cluster_keeps_its_name() {
    let environment = protected();
    environment.write("own.yaml", Environment::of_whole_demo().read("deploy/api.yaml"));
    environment.write("exported.yaml", environment.run_ok(COMPACT));
    let name_beside = |file: &str| {
        let text = environment.run_ok(&format!("{COMPACT} --accept open -f state.yaml -f {file}"));
        documents(&text)[0]["metadata"]["name"].clone()
    };

    assert_eq!(["own.yaml", "exported.yaml"].map(name_beside), ["api-deployment", "api"]);
}

#[test]
fn allow_keeps_the_comments_and_the_next_export_keeps_its_rules() {
    let environment = protected();
    environment.run_ok(&format!("{COMPACT} --output-dir deploy"));
    let exported = environment.read(FILE);

    environment.run_ok(
        "allow --from deployment/web --to statefulset/db:5432 -n shop --into deploy --cluster-state state.yaml",
    );
    let edited = environment.read(FILE);
    let changes = similar::TextDiff::from_lines(&exported, &edited);
    insta::assert_snapshot!(changes.unified_diff().context_radius(2));

    let run = environment.run(&format!("{COMPACT} --output-dir deploy"));
    assert_eq!(run.code, 1);
    assert!(run.stderr.contains(&format!("{FILE} was edited after its export")), "{run}");
    assert_eq!(environment.read(FILE), edited);
}

#[rstest]
#[case(
    "export deployment/web -n shop --form compact --output-dir deploy --dir policies",
    "holds a whole namespace"
)]
#[case(
    "export -n shop --direction egress --form compact --output-dir deploy --dir policies",
    "holds a whole namespace"
)]
#[case(
    "export --form compact --release shop --dir policies",
    "--release needs --chart or --form helm"
)]
#[case("export --form helm --dir policies", "name the release with --release")]
#[case(
    "export --form helm --release shop --output-dir deploy --dir policies",
    "deploy has no Chart.yaml"
)]
#[case(
    "derive -f manifests --enforcer calico --release shop",
    "--release needs --chart or --form helm"
)]
#[case("derive -f manifests --enforcer calico --form compact -o json", "only print YAML")]
fn wrong_flags_write_nothing(#[case] command: &str, #[case] message: &str) {
    let environment = protected();
    let run = environment.run(command);

    assert_eq!((run.code, run.stdout.as_str()), (2, ""), "{run}");
    assert!(run.stderr.contains(message), "{run}");
    assert!(!environment.path("deploy").exists());
}

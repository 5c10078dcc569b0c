//! `--form helm`. Most tests render the template with the real Helm.

use std::process::Command;

use netenf_testkit::binary::peer_program;
use rstest::rstest;
use serde_json::{Value, json};

use super::{documents, protected, with_names, with_strange_texts, write_policy};
use crate::environment::Environment;

const TEMPLATE: &str = "notes/templates/network-policies.yaml";
const DERIVE: &str =
    "derive --enforcer calico --scope workload --accept uncovered --cluster-state platform.yaml";

fn helm(environment: &Environment, words: &str) -> String {
    let mut command = Command::new(peer_program("helm"));
    command.args(words.split(' ')).current_dir(environment.path("."));
    let run = environment.run_command(&mut command, b"");
    assert_eq!(run.code, 0, "helm {words}\n{run}");
    run.stdout
}

/// The policies of the chart for the release `prod` in the namespace `live`.
fn rendered(environment: &Environment, flags: &str) -> Vec<Value> {
    let text = helm(environment, format!("template prod notes -n live {flags}").trim_end());
    let mut objects = documents(&text);
    objects.retain(|object| object["kind"].as_str().unwrap().ends_with("Policy"));
    objects
}

/// The chart with the template that was derived for the release `staging`.
fn derived() -> Environment {
    let environment = Environment::with_testdata("forms");
    environment.write("staging.yaml", helm(&environment, "template staging notes"));
    let template = environment.run_ok(&format!("{DERIVE} -n staging -f staging.yaml --form helm"));
    environment.write(TEMPLATE, template);
    environment
}

/// An empty chart, and a folder with the files of the demo.
fn with_empty_chart(environment: Environment) -> Environment {
    environment.write("notes/Chart.yaml", "{apiVersion: v2, name: notes, version: 1.0.0}");
    environment
}

#[test]
#[ignore = "needs Helm; `make test-all` runs it"]
fn another_release_gets_exactly_its_declared_connections() {
    let environment = derived();
    insta::assert_snapshot!(environment.read(TEMPLATE));
    helm(&environment, "lint --strict notes");

    environment.write("prod.yaml", helm(&environment, "template prod notes -n live"));
    let audit =
        environment.run_ok("audit -n live -f prod.yaml --cluster-state platform.yaml --all");
    assert!(!audit.contains("denied-connection"), "{audit}");
    assert!(!audit.contains("undeclared-rule"), "{audit}");
}

#[test]
#[ignore = "needs Helm; `make test-all` runs it"]
fn each_policy_has_a_copy_that_precedes_the_hooks() {
    let (copies, policies): (Vec<_>, Vec<_>) = rendered(&derived(), "")
        .into_iter()
        .partition(|object| object["metadata"]["annotations"]["helm.sh/hook"].is_string());

    let copy = |policy: &Value| {
        let mut copy = policy.clone();
        copy["metadata"]["name"] =
            format!("{}-hook", policy["metadata"]["name"].as_str().unwrap()).into();
        copy["metadata"]["annotations"] = json!({
            "helm.sh/hook": "pre-install,pre-upgrade,pre-rollback",
            "helm.sh/hook-delete-policy": "before-hook-creation,hook-succeeded,hook-failed",
            "helm.sh/hook-weight": "-1000",
        });
        copy
    };
    assert_eq!(policies.len(), 5);
    assert_eq!(copies, policies.iter().map(copy).collect::<Vec<_>>());
}

#[rstest]
#[case::replaced(
    "--set-json networkPolicy.peers.registry=[{\"ipBlock\":{\"cidr\":\"192.0.2.0/24\"}}]",
    Some(json!([{"to": [{"ipBlock": {"cidr": "192.0.2.0/24"}}], "ports": [{"protocol": "TCP", "port": 8080}]}]))
)]
#[case::no_peer_is_not_everyone("--set-json networkPolicy.peers.registry=[]", Some(Value::Null))]
#[case::turned_off("--set networkPolicy.enabled=false", None)]
#[ignore = "needs Helm; `make test-all` runs it"]
fn values_replace_the_learned_peers(#[case] flags: &str, #[case] expected: Option<Value>) {
    let policies = rendered(&derived(), flags);
    let hook = policies.iter().find(|policy| policy["metadata"]["name"] == "prod-register");
    assert_eq!(hook.map(|policy| policy["spec"]["egress"].clone()), expected);
}

/// The demo has no label for a release, and a policy of Cilium.
#[test]
#[ignore = "needs Helm; `make test-all` runs it"]
fn the_rendered_demo_has_the_same_connections_with_and_without_the_printed_values() {
    let environment = with_empty_chart(protected());
    let run = environment
        .run("export namespace/shop --form helm --release shop --output-dir notes --dir policies");
    let values = &run.stderr[run.stderr.find("networkPolicy:").unwrap()..];
    environment.write("printed.yaml", values);
    assert_eq!(rendered(&environment, "-f printed.yaml"), rendered(&environment, ""));

    environment.write("chart.yaml", helm(&environment, "template shop notes -n shop"));
    environment.write("compact.yaml", environment.run_ok(super::COMPACT));
    let [chart, compact] = ["chart.yaml", "compact.yaml"].map(|file| {
        environment.run_ok(&format!("explain -A -f {file} --cluster-state state.yaml"))
    });
    assert_eq!(chart, compact);
}

#[test]
#[ignore = "needs Helm; `make test-all` runs it"]
fn a_principal_follows_the_release() {
    let environment = with_empty_chart(Environment::new());
    let principals = ["cluster.local/ns/shop/sa/shop-api", "cluster.local/ns/edge/sa/{{ x }}`"];
    let spec = json!({
        "backend": "istio",
        "targetRef": {"kind": "StatefulSet", "name": "shop-db"},
        "istio": {"selector": {"matchLabels": {"release": "shop"}}, "rules": [{"from": [{"source": {"principals": principals}}]}]},
    });
    write_policy(&environment, "statefulset-shop-db-ingress", spec, &json!([]));
    environment
        .run_ok("export --form helm --release shop --output-dir notes --accept dns --dir own");

    let rule = |principal: &str| json!({"from": [{"source": {"principals": [principal]}}]});
    assert_eq!(
        rendered(&environment, "")[0]["spec"],
        json!({
            "selector": {"matchLabels": {"release": "prod"}},
            "action": "ALLOW",
            "rules": [rule("cluster.local/ns/live/sa/prod-api"), rule(principals[1])],
        })
    );
}

#[test]
#[ignore = "needs Helm; `make test-all` runs it"]
fn names_and_reasons_stay_text() {
    let environment = with_empty_chart(Environment::new());
    with_strange_texts(&environment);
    environment
        .run_ok("export --form helm --release shop --output-dir notes --accept dns --dir own");

    insta::assert_snapshot!(helm(&environment, "template 123 notes -n live"));
}

#[test]
#[ignore = "needs Helm; `make test-all` runs it"]
fn a_copy_keeps_the_annotation_for_node_agents() {
    let environment = with_empty_chart(Environment::new());
    with_names(&environment);
    environment
        .run_ok("export --form helm --release shop --output-dir notes --accept dns --dir own");

    let rules = |objects: Vec<Value>| -> Vec<Value> {
        let path = "/metadata/annotations/networkenforcer.kubewarden.io~1extended-rules";
        let texts = objects.iter().filter_map(|object| object.pointer(path)?.as_str());
        texts.map(|text| serde_json::from_str(text).unwrap()).collect()
    };
    let native =
        rules(documents(&environment.run_ok("export --form native --accept dns --dir own")));
    assert_eq!(rules(rendered(&environment, "")), [native[0].clone(), native[0].clone()]);
}

#[test]
fn only_its_own_unedited_template_is_replaced() {
    let environment = Environment::with_testdata("forms");
    with_strange_texts(&environment);
    environment.write("notes/values.yaml", "networkPolicy: {enabled: false}");
    let export = "export --form helm --release shop --output-dir notes --accept dns --dir own";

    let run = environment.run(export);
    assert!(
        run.code == 1 && run.stderr.contains("values.yaml sets networkPolicy.enabled to false"),
        "{run}"
    );

    environment.write("notes/values.yaml", "networkPolicy: {enabled: true}");
    let mut expected = environment.files("notes");
    environment.run_ok(export);
    let template = environment.read(TEMPLATE);
    environment.run_ok(&export.replace("notes", "notes/templates"));
    expected.insert("templates/network-policies.yaml".to_owned(), template.clone().into());
    assert_eq!(environment.files("notes"), expected);

    for text in [template.replace("443", "8443"), "kind: NetworkPolicy\n".to_owned()] {
        environment.write(TEMPLATE, &text);
        assert_eq!(environment.run(export).code, 1);
        assert_eq!(environment.read(TEMPLATE), text);
    }
}

#[test]
fn a_policy_of_another_namespace_is_named_and_nothing_is_written() {
    let environment = with_empty_chart(Environment::with_proposals());
    environment.block_undecided("--all -A --dir policies");
    let run =
        environment.run("export --accept future-targets --assume-protect --form helm --output-dir notes --dir policies");

    assert_eq!(run.code, 1);
    insta::assert_snapshot!(run.stderr[run.stderr.find("error:").unwrap()..], @r"
    error: nothing was written: a chart cannot hold both NetworkPolicy monitoring/statefulset-prometheus-egress and NetworkPolicy shop/deployment-api-egress, since a release has one namespace
    hint: select one namespace
    ");
    assert!(!environment.path(TEMPLATE).exists());
}

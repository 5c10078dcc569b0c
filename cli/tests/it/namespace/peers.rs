//! Whole namespaces as peers, and namespaces that are deleted.

use std::fs::File;
use std::time::{Duration, UNIX_EPOCH};

use rstest::rstest;
use serde_json::{Value, json};

use super::boundary::learn_partner;
use super::{Environment, MONITOR, PROTECT, run_printed, undecided, workload, works};

const LEARN: &str = "learn --input-file flows.jsonl --cluster-state state.yaml --dir policies";
const IN_SHOP: &str = "-n shop --cluster-state state.yaml --dir policies";

/// How the shop is protected.
const WORKLOADS: &str = "--scope workload";
const BOUNDARY: &str = "--scope namespace";

/// Replaces the namespaces beside the demo. Each has its label `env`, and these Deployments.
fn set_namespaces(environment: &Environment, namespaces: &[(&str, &str, &[&str])]) {
    let mut objects = Vec::new();
    for (name, label, deployments) in [("kube-system", "system", &[][..])].iter().chain(namespaces)
    {
        let metadata = json!({"name": name, "labels": {"env": label}});
        objects.push(json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}));
        for deployment in *deployments {
            let mut object = workload("Deployment", deployment, &json!({"app": deployment}), &[]);
            object["metadata"]["namespace"] = json!(name);
            objects.push(object);
        }
    }

    let added: Vec<_> = objects.iter().map(|object| format!("\n---\n{object}\n")).collect();
    environment.write("state.yaml", Environment::of_demo().read("state.yaml") + &added.concat());
}

/// The demo's shop beside `partner/billing`, protected in both directions.
fn protected(scope: &str) -> Environment {
    Environment::shared(scope, || {
        let environment = Environment::of_demo();
        set_namespaces(&environment, &[("partner", "preview", &["billing"])]);
        environment.run_ok(LEARN);
        environment.run_ok(&MONITOR.replace(WORKLOADS, scope));
        for row in undecided(&environment, PROTECT) {
            run_printed(&environment, &row["ack"]);
        }
        environment.run_ok(&format!("{PROTECT} --accept window,new-rules,restart"));
        environment
    })
}

/// Adds a workload to `partner`, a namespace with the same label, and one with another.
fn add_later_pods(environment: &Environment) {
    set_namespaces(
        environment,
        &[
            ("partner", "preview", &["billing", "later"]),
            ("pr-2", "preview", &["later"]),
            ("live", "production", &["later"]),
        ],
    );
}

fn questions(environment: &Environment) -> Vec<Value> {
    undecided(environment, &format!("{PROTECT} --cluster-state state.yaml"))
}

#[rstest]
#[case::by_name("--from namespace/partner", [true, false, false])]
#[case::by_label("--from-namespaces env=preview", [true, true, false])]
#[case::by_expression("--from-namespaces env,env!=preview", [false, false, true])]
fn later_clients_of_admitted_namespaces_get_in(
    #[case] clients: &str,
    #[case] expected: [bool; 3],
    #[values(WORKLOADS, BOUNDARY)] scope: &str,
) {
    let environment = protected(scope);
    environment.run_ok(&format!("allow {clients} --to statefulset/db:5432 {IN_SHOP}"));
    add_later_pods(&environment);

    let calls = |port: u16| {
        ["partner", "pr-2", "live"].map(|namespace| {
            let client = format!("{namespace}/deployment/later");
            works(&environment, &client, &format!("statefulset/db:{port}"))
        })
    };
    assert_eq!(calls(5432), expected);
    assert_eq!(calls(22), [false; 3]);

    // Only a boundary admits its peers to every pod.
    let reaches_other = works(&environment, "partner/deployment/later", "deployment/api:5432");
    assert_eq!(reaches_other, expected[0] && scope == BOUNDARY);
}

#[rstest]
#[case::by_name("--to namespace/partner:8080", [true, false, false])]
#[case::by_label("--to-namespaces env=preview:8080", [true, true, false])]
fn later_servers_of_admitted_namespaces_are_reached(
    #[case] servers: &str,
    #[case] expected: [bool; 3],
    #[values(WORKLOADS, BOUNDARY)] scope: &str,
) {
    let environment = protected(scope);
    environment.run_ok(&format!("allow --from deployment/api {servers} {IN_SHOP}"));
    add_later_pods(&environment);

    let calls = ["partner", "pr-2", "live"].map(|namespace| {
        works(&environment, "deployment/api", &format!("{namespace}/deployment/later:8080"))
    });
    assert_eq!(calls, expected);
}

#[test]
fn the_output_says_who_can_get_in_and_a_repetition_changes_nothing() {
    let environment = protected(WORKLOADS);
    let commands =
        ["--from-namespaces env=preview", "--from namespace/partner", "--from namespace/pr-9"]
            .map(|clients| format!("allow {clients} --to statefulset/db:5432 {IN_SHOP}"));

    let runs = commands.each_ref().map(|command| environment.run(command).to_string());
    insta::assert_snapshot!(runs.join("\n"));

    let before = environment.files("policies/shop");
    for command in &commands {
        environment.run_ok(command);
    }
    assert_eq!(environment.files("policies/shop"), before);
}

#[rstest]
fn a_rule_for_namespaces_answers_the_questions_about_their_pods(
    #[values("--from namespace/partner", "--from-namespaces env=preview")] clients: &str,
    #[values(WORKLOADS, BOUNDARY)] scope: &str,
) {
    let environment = protected(scope);
    learn_partner(&environment, 8080);
    assert_eq!(questions(&environment).len(), 1);

    environment.run_ok(&format!("allow {clients} --to deployment/api:8080 {IN_SHOP}"));
    assert_eq!(questions(&environment), [Value::Null; 0]);
    assert!(!environment.run_ok("violations -n shop --dir policies").contains("partner"));
}

#[rstest]
#[case::unanswered("")]
#[case::allowed_by_label("--from-namespaces env=preview")]
#[case::allowed_by_name("--from namespace/partner")]
#[case::allowed_twice("--from namespace/partner;--from-namespaces env=preview")]
#[case::allowed_by_workload("--from partner/deployment/billing")]
fn a_deleted_namespace_asks_nothing_and_is_pruned(
    #[case] clients: &str,
    #[values(WORKLOADS, BOUNDARY)] scope: &str,
) {
    let environment = protected(scope);
    learn_partner(&environment, 8080);
    for clients in clients.split_terminator(';') {
        environment.run_ok(&format!("allow {clients} --to deployment/api:8080 {IN_SHOP}"));
    }

    set_namespaces(&environment, &[]);
    assert_eq!(questions(&environment), [Value::Null; 0]);

    environment.run_ok(&format!("prune --all {IN_SHOP}"));
    for command in ["export", "violations"] {
        let text = environment.run_ok(&format!("{command} -n shop --dir policies"));
        assert!(!text.contains("partner"), "{text}");
    }
    assert!(works(&environment, "deployment/api", "statefulset/db:5432"));
}

#[test]
fn a_namespace_that_is_newer_than_the_objects_is_not_deleted() {
    let environment = protected(WORKLOADS);
    learn_partner(&environment, 8080);
    set_namespaces(&environment, &[]);

    let state = File::options().write(true).open(environment.path("state.yaml")).unwrap();
    state.set_modified(UNIX_EPOCH + Duration::from_secs(1)).unwrap();
    assert_eq!(questions(&environment).len(), 1);
}

#[rstest]
#[case::empty("--from-namespaces= --to sts/db:5432", 2, "is not a requirement")]
#[case::no_port("--from deploy/api --to-namespaces env=preview", 2, "has no port")]
#[case::both("--from-namespaces a=b --to-namespaces a=b:80", 2, "cannot be used with")]
#[case::negative("--from-namespaces env!=a --to sts/db:5432", 1, "without labels")]
#[case::by_address("--from namespace/partner --to sts/db:5432 --any", 1, "no address or name")]
#[case::misspelled("--from-namespaces a=b --to sts/bd:5432", 1, "statefulset/bd is not known")]
fn a_wrong_command_changes_nothing(#[case] flags: &str, #[case] code: i32, #[case] message: &str) {
    let environment = protected(WORKLOADS);
    let before = environment.files("policies");

    let run = environment.run(&format!("allow {flags} {IN_SHOP}"));
    assert_eq!(run.code, code, "{run}");
    assert!(run.stderr.contains(message), "{run}");
    assert_eq!(environment.files("policies"), before);
}

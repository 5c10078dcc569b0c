//! Each view has one row and one ID for both ends of a connection.

use serde_json::{Value, json};

use super::{Environment, MONITOR, PROTECT, id, is_allowed, monitored, run_printed, undecided};

/// The shop with a call from `web` to `cache` that both ends would deny.
fn with_violation() -> Environment {
    Environment::shared((), || {
        let environment = monitored();
        environment
            .run_ok("learn --input-file later.jsonl --cluster-state state.yaml --dir policies");
        environment
    })
}

#[rstest::rstest]
fn each_view_lists_a_connection_once(
    #[values("violations -n shop", "diff -n shop", "diff namespace/shop")] view: &str,
) {
    let environment = with_violation();
    let output = environment.run(&format!("{view} --dir policies")).stdout;
    let rows: Vec<_> = output.lines().filter(|line| line.contains("6379/TCP")).collect();
    assert!(rows.len() == 1 && rows[0].contains(&id(&environment, "6379/TCP")), "{output}");
}

#[test]
fn json_keeps_the_violation_of_each_end() {
    let environment = with_violation();
    let output: Value =
        environment.run_ok("violations -n shop -o json --dir policies").parse().unwrap();
    let ends = output["items"].as_array().unwrap();
    assert!(ends.len() == 2 && ends[0]["id"] != ends[1]["id"], "{output}");
    assert!(ends.iter().all(|end| end["connection"] == id(&environment, "6379/TCP")), "{output}");
}

#[test]
fn the_diff_of_a_namespace_lists_connections() {
    let environment = Environment::of_demo();
    environment.run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --dir policies");
    insta::assert_snapshot!("diff", environment.run("diff namespace/shop --dir policies"));

    environment.run_ok(MONITOR);
    for row in undecided(&environment, PROTECT) {
        run_printed(&environment, &row["ack"]);
    }
    let run = environment.run("diff namespace/shop --dir policies");
    assert_eq!((run.code, run.stderr.as_str()), (0, "no differences\n"), "{run}");
}

#[test]
fn accepting_a_connection_accepts_its_uncovered_items() {
    let environment = monitored();
    let ids = ["443/TCP", "9999/TCP"].map(|ports| id(&environment, ports)).join(",");
    let protect =
        "promote deployment-web-egress -n shop --protect --accept monitor,unseen --dir policies";
    assert_eq!(environment.run(protect).code, 1);
    environment.run_ok(&format!("{protect} --deny-uncovered {ids}"));
}

/// The monitored shop with one more object, and more flows.
fn monitored_with(object: &Value, flows: impl Fn(&Environment) -> String) -> Environment {
    let environment = Environment::of_demo();
    environment.write("state.yaml", format!("{}\n---\n{object}\n", environment.read("state.yaml")));
    environment.write("flows.jsonl", environment.read("flows.jsonl") + &flows(&environment));
    environment.run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --dir policies");
    environment.run_ok(MONITOR);
    environment
}

#[test]
fn the_clients_of_a_node_port_are_one_question() {
    let service = json!({"apiVersion": "v1", "kind": "Service", "metadata": {"namespace": "shop", "name": "public"},
        "spec": {"type": "NodePort", "selector": {"app": "db"}, "ports": [{"port": 7000, "nodePort": 30700}]}});
    let environment = monitored_with(&service, |environment| {
        let recorded = environment.read("flows.jsonl");
        let mut flow: Value =
            recorded.lines().find(|line| line.contains(":9999")).unwrap().parse().unwrap();
        flow["flow"]["l4"]["TCP"]["destination_port"] = 7000.into();
        flow["flow"]["source"] = json!({"identity": 2, "labels": ["reserved:world"]});
        let from = |client| {
            flow["flow"]["IP"]["source"] = format!("198.51.100.{client}").into();
            flow.to_string() + "\n"
        };
        (1..=5).map(from).collect()
    });
    let id = id(&environment, "7000/TCP");
    let output = environment.run(PROTECT).stderr;
    assert!(output.contains("seen 5 times, from external/198.51.100.1, "), "{output}");

    let diff = environment.run("diff -n shop --dir policies").stdout;
    let line = diff.lines().find(|line| line.contains("198.51.100.1 ")).unwrap();
    let one = line.split(['[', ']']).nth(1).unwrap();
    environment.run_ok(&format!("ack {one} --reason scan --dir policies"));
    let run = environment.run(&format!("allow {id} --dir policies"));
    let reversed =
        "kept blocked until now, and allowed by the new rules: external/198.51.100.1 -> ";
    assert!(run.code == 0 && run.stderr.contains(reversed), "{run}");
    assert!(is_allowed(&environment, "198.51.100.5", "sts/db:7000"));
    assert!(undecided(&environment, PROTECT).iter().all(|row| row["ports"] != "7000/TCP"));
}

#[test]
fn the_audit_does_not_advise_a_rule_for_a_declared_connection_that_stays_blocked() {
    let labels = json!({"app": "mailer"});
    let env = json!([{"name": "DATABASE_URL", "value": "postgres://db:5432/mail"}]);
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [{"name": "main", "env": env}]}});
    let mailer = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"namespace": "shop", "name": "mailer"},
        "spec": {"selector": {"matchLabels": labels}, "template": template}});
    let environment = monitored_with(&mailer, |_| String::new());
    for row in undecided(&environment, PROTECT) {
        run_printed(&environment, &row["ack"]);
    }
    environment.run_ok(PROTECT);
    assert!(!is_allowed(&environment, "deploy/mailer", "sts/db:5432"));
    environment.run_ok("audit -n shop --cluster-state state.yaml --dir policies --fail-on medium");
}

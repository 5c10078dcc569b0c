//! Each view has one row and one ID for both ends of a connection.

use super::{Environment, PROTECT, id, monitored, run_printed, undecided};

/// The shop with a call from `web` to `cache` that both ends would deny.
fn with_violation() -> Environment {
    let environment = monitored();
    environment.run_ok("learn --input-file later.jsonl --cluster-state state.yaml --dir policies");
    environment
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
    let output: serde_json::Value =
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

    environment.run_ok(super::MONITOR);
    for row in undecided(&environment, PROTECT) {
        run_printed(&environment, &row["ack"]);
    }
    assert_eq!(environment.run_ok("diff namespace/shop --dir policies"), "");
}

#[test]
fn accepting_a_connection_accepts_its_uncovered_items() {
    let environment = monitored();
    let ids = ["443/TCP", "9999/TCP"].map(|ports| id(&environment, ports)).join(",");
    let protect = "promote deployment-web-egress -n shop --protect --dir policies";
    assert_eq!(environment.run(protect).code, 1);
    environment.run_ok(&format!("{protect} --accept-uncovered {ids}"));
}

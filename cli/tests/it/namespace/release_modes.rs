//! A release changes no mode and no scope, and leaves the other workloads of its namespace alone.

use std::collections::BTreeMap;

use rstest::rstest;
use serde_json::{Value, json};

use super::{
    Environment, MONITOR, PROTECT, Run, add_objects, monitored, protect, protected, run_printed,
    service, undecided, workload, works,
};

fn deployment(name: &str, servers: &[&str]) -> Value {
    workload("Deployment", name, &json!({"app": name}), servers)
}

fn release(environment: &Environment, manifests: &[Value]) -> Run {
    let documents: Vec<_> = manifests.iter().map(|object| format!("---\n{object}\n")).collect();
    environment.write("next.yaml", documents.concat());
    environment.run(&format!("{PROTECT} -f next.yaml"))
}

/// The mode of each policy, and null for each proposal.
fn modes(environment: &Environment) -> BTreeMap<String, Value> {
    let list: Value = environment.run_ok("get -n shop -o json --dir policies").parse().unwrap();
    let mode = |object: &Value| {
        (object["metadata"]["name"].as_str().unwrap().to_owned(), object["spec"]["mode"].clone())
    };
    list["items"].as_array().unwrap().iter().map(mode).collect()
}

fn state(environment: &Environment) -> String {
    let status = environment.run_ok("status -n shop --dir policies");
    let row = status.lines().find(|line| line.starts_with("shop ")).expect(&status);
    row.split_whitespace().nth(1).unwrap().to_owned()
}

#[rstest]
fn a_release_undoes_no_demotion(
    #[values("", "--no-default-deny")] flags: &str,
    #[values(
        "namespace/shop --to monitor",
        "namespace/shop --to proposal",
        "deploy/web --to monitor",
        "deploy/web --to proposal"
    )]
    demotion: &str,
) {
    let environment = monitored();
    protect(&environment, flags);
    environment.run_ok(&format!("demote {demotion} -n shop --dir policies"));
    let before = modes(&environment);

    let run = release(&environment, &[deployment("idle", &[])]);

    assert_eq!(run.code, 0, "{run}");
    let mut after = modes(&environment);
    let new = after.remove("deployment-idle-ingress");
    after.remove("deployment-idle-egress");
    assert_eq!(after, before);
    let expected = if demotion.starts_with("namespace") { "monitor" } else { "protect" };
    assert_eq!(new, Some(json!(expected)));
    assert!(run.stdout.contains("deployment/web") || run.stdout.contains("block nothing"), "{run}");
}

#[test]
fn a_release_adds_no_default_deny_and_prints_the_command_that_does() {
    let environment = monitored();
    protect(&environment, "--no-default-deny");

    let run = release(&environment, &[deployment("idle", &[])]);

    assert_eq!(modes(&environment)["new-workloads-ingress"], "monitor", "{run}");
    let (_, advice) = run.stdout.split_once("run kubectl netenf ").expect(&run.stdout);
    environment.run_ok(advice.lines().next().unwrap());
    assert_eq!(modes(&environment)["new-workloads-ingress"], "protect");
}

#[rstest]
fn another_workload_neither_stops_a_release_nor_is_cut(#[values(false, true)] is_monitored: bool) {
    let environment = monitored();
    protect(&environment, "--no-default-deny");
    add_objects(&environment, &[deployment("stats", &[])]);
    if is_monitored {
        environment.run_ok(MONITOR);
    }

    let run = release(&environment, &[deployment("idle", &[])]);

    assert_eq!(run.code, 0, "{run}");
    assert!(run.stdout.contains("stats"), "{run}");
    assert!(works(&environment, "deploy/stats", "203.0.113.9:443"));
    assert_eq!(modes(&environment)["deployment-idle-egress"], "protect");
}

#[test]
fn a_new_policy_never_selects_an_open_workload_outside_the_release() {
    let environment = monitored();
    protect(&environment, "--no-default-deny");
    add_objects(&environment, &[workload("Deployment", "stats", &json!({"app": "idle"}), &[])]);

    let run = release(&environment, &[deployment("idle", &[])]);

    assert!(run.stderr.contains("would also block shop/deployment/stats"), "{run}");
    assert!(works(&environment, "deploy/stats", "203.0.113.9:443"));
}

#[test]
fn a_release_in_monitor_mode_lays_manifests_over_the_known_objects() {
    let environment = monitored();
    for row in undecided(&environment, PROTECT) {
        run_printed(&environment, &row["ack"]);
    }
    add_objects(&environment, &[deployment("ledger", &["db:5432"])]);

    let run = release(&environment, &[deployment("idle", &[])]);

    assert!(run.stdout.contains("are open: shop/deployment/ledger"), "{run}");
    assert!(works(&environment, "deploy/ledger", "sts/db:5432"));
}

#[test]
fn a_workload_that_is_left_open_stays_visible_without_its_proposal() {
    let environment = protected();
    environment.run_ok("demote deploy/web --to proposal -n shop --dir policies");
    environment.run_ok("relearn deploy/web --yes -n shop --dir policies");

    let run = release(&environment, &[deployment("idle", &[])]);

    assert_eq!(state(&environment), "partly-protected");
    assert!(run.stdout.contains("have no policy, and are open: shop/deployment/web"), "{run}");
}

#[test]
fn a_release_is_not_compared_with_objects_that_are_gone() {
    let environment = protected();
    std::fs::remove_file(environment.path("state.yaml")).unwrap();

    let run = release(&environment, &[deployment("idle", &[])]);

    assert_eq!(run.code, 3, "{run}");
    assert!(run.stderr.contains("state.yaml, which is gone"), "{run}");
}

#[rstest]
#[case::protected(None, "", 0)]
#[case::demoted(Some("namespace/shop --to monitor"), "", 1)]
#[case::suspended(Some("namespace/shop --suspend"), "", 1)]
#[case::one_proposal(Some("deploy/api --to proposal"), "", 1)]
#[case::accepted(Some("namespace/shop --to monitor"), "--accept blocked", 0)]
fn a_policy_of_the_chart_must_not_cut_what_ours_no_longer_keep_open(
    #[case] demotion: Option<&str>,
    #[case] flags: &str,
    #[case] code: i32,
) {
    let environment = protected();
    if let Some(demotion) = demotion {
        environment.run_ok(&format!("demote {demotion} -n shop --dir policies"));
    }
    let deny_all = json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "deny"},
        "spec": {"podSelector": {}, "policyTypes": ["Ingress"]},
    });
    environment.write("next.yaml", format!("{deny_all}\n"));

    let run = environment.run(&format!("{PROTECT} -f next.yaml {flags}"));

    assert_eq!(run.code, code, "{run}");
    assert_eq!(run.stderr.contains("the manifests would deny"), code == 1, "{run}");
}

#[test]
fn a_second_check_still_names_a_new_port_without_a_client() {
    let environment = protected();
    let labels = json!({"app": "valkey"});
    let manifests = [deployment("valkey", &[]), service("valkey", &labels, 6380, 6380)];
    release(&environment, &manifests);

    let second = release(&environment, &manifests);

    assert!(
        second.code == 1 && second.stderr.contains("- shop/deployment/valkey 6380/TCP"),
        "{second}"
    );
}

#[rstest]
fn a_new_workload_shares_the_suspension_of_its_namespace(
    #[values("", "--no-default-deny")] flags: &str,
) {
    let environment = monitored();
    protect(&environment, flags);
    environment.run_ok("demote namespace/shop --suspend --dir policies");

    let run = release(&environment, &[deployment("idle", &[])]);
    add_objects(&environment, &[deployment("idle", &[])]);

    assert_eq!(run.code, 0, "{run}");
    assert!(works(&environment, "deploy/idle", "203.0.113.9:443"));
    environment.run_ok("promote namespace/shop --resume --dir policies");
    assert!(!works(&environment, "deploy/idle", "203.0.113.9:443"));
}

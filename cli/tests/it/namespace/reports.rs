//! Recordings of real Cilium and Calico in which a question or an alarm would be false.

use rstest::rstest;
use serde_json::Value;

use super::{Environment, MONITOR, PROTECT, run_printed, undecided};

const LEARN: &str = "learn --cluster-state state.gz --dir policies --input-file";

/// The shop on Calico in monitor mode.
fn on_calico() -> Environment {
    Environment::shared((), || {
        let environment = Environment::with_testdata("real/calico-vxlan");
        environment.run_ok(&format!("{LEARN} flows.gz"));
        environment.run_ok(MONITOR);
        environment
    })
}

#[test]
fn a_deleted_pod_is_no_outside_server() {
    let environment = Environment::with_testdata("real/cilium-shop");
    environment.run_ok("derive -f shop.yaml --enforcer cilium --dir policies");
    environment.run_ok("promote --all -A --dir policies");
    let run = environment.run(
        "violations -A --dir policies --input-file gone-pods.jsonl --cluster-state shop.yaml --cluster-state nodes.yaml",
    );
    assert!(run.stdout.is_empty() && run.stderr.contains("with a deleted pod (8)"), "{run}");
}

#[test]
fn incomplete_policies_are_not_printed() {
    let environment = Environment::with_testdata("real/cilium-shop");
    let run = environment.run("derive -f shop.yaml --direction egress --enforcer cilium");
    assert_eq!((run.code, &*run.stdout), (1, ""), "{run}");
}

#[test]
fn an_attempt_that_another_node_denied_earns_no_rule() {
    let environment = Environment::with_testdata("real/calico-vxlan");
    let output = environment.run_ok(&format!("{LEARN} across-nodes.gz -o json"));
    let funnel: Value = output.parse().unwrap();
    assert_eq!([&funnel["received"], &funnel["learned"], &funnel["uncovered"]], [33, 0, 0]);
}

#[test]
fn a_hidden_address_and_the_peer_that_is_declared_there_are_one_question() {
    let environment = on_calico();
    let rows = undecided(&environment, PROTECT);
    let ends: Vec<_> = rows
        .iter()
        .map(|row| {
            ["client", "server", "ports"].map(|field| row[field].as_str().unwrap()).join(" ")
        })
        .collect();
    let expected = [
        "node shop/deployment/api 9090/TCP",
        "shop/deployment/api external/198.51.100.10 443/TCP",
        "shop/deployment/operator apiserver 6443/TCP",
        "world shop/deployment/web 8080/TCP",
    ];
    assert_eq!(ends, expected);
}

#[rstest]
fn the_printed_commands_keep_what_is_needed_and_a_stranger_ends_no_trial(
    #[values("allow", "ack")] decision: &str,
) {
    let environment = on_calico();
    for row in undecided(&environment, PROTECT) {
        run_printed(&environment, &row[decision]);
    }
    environment.run_ok(&format!("{PROTECT} --min-window 30s --quiet-period 0s"));
    let check = |from: &str, to: &str| {
        let flags = "-n shop --cluster-state state.gz --dir policies";
        environment.is_allowed(&format!("--from {from} --to {to} {flags}"))
    };
    // Pods see the address of the tunnel of another node.
    for (from, to) in [
        ("10.244.84.128", "deploy/web:8080"),
        ("10.244.247.0", "deploy/api:9090"),
        ("deploy/api", "198.51.100.10:443"),
    ] {
        assert_eq!(check(from, to), decision == "allow", "{from} -> {to}");
    }
    assert!(!check("deploy/api", "198.51.100.11:443") && !check("10.1.2.3", "deploy/api:9090"));
    let listed = environment.run_ok(
        "violations -n shop --input-file denied.gz --cluster-state state.gz --dir policies --acknowledged",
    );
    assert!(listed.contains("no-rule") && !listed.contains("unexpected"), "{listed}");
}

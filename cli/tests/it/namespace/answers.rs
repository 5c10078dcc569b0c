//! An answer ends its question, and hides nothing else.

use std::path::Path;

use netenf_testkit::tmux::Tmux;
use rstest::rstest;
use serde_json::{Value, json};

use super::{Environment, MONITOR, PROTECT, id, is_allowed, monitored, run_printed, undecided};

const CLINIC: &str = "-n clinic --cluster-state state.gz --dir policies";
const PROTECT_CLINIC: &str = "promote namespace/clinic --protect --min-window 0s --quiet-period 0s --accept restart --dir policies";

/// `booking` calls a private address on port 636.
const DIRECTORY: &str = "ce0500cbc";

/// `notifier` declares `sms.example.test`, and Calico has no rules for names.
const DECLARED_NAME: &str = "cae9a2088";

fn monitored_clinic() -> Environment {
    Environment::shared((), || {
        let environment = Environment::with_testdata("real/calico-clinic");
        environment.run_ok(&format!("learn --input-file flows.gz {CLINIC}"));
        environment.run_ok(&format!("promote namespace/clinic --scope workload {CLINIC}"));
        environment
    })
}

/// The clinic in protect mode, with the declared name allowed by `scope`.
fn protected_clinic(scope: &str) -> Environment {
    Environment::shared(scope, || {
        let environment = monitored_clinic();
        environment.run_ok(&format!("allow {DIRECTORY} --cidr 192.168.50.10/32 {CLINIC}"));
        environment.run_ok(&format!("allow {DECLARED_NAME} c3dae2273 {scope} {CLINIC}"));
        environment.run_ok(&format!("allow c62938d3b c6d1fd295 c75b0a745 {CLINIC}"));
        environment.run_ok(PROTECT_CLINIC);
        environment
    })
}

fn lists_directory(environment: &Environment, flags: &str) -> bool {
    environment.run_ok(&format!("violations {flags} {CLINIC}")).contains(DIRECTORY)
}

/// Learns a call of `db` in the demo's shop from each of `clients`, which are an address and an endpoint.
fn learn_clients(
    environment: &Environment,
    minute: u8,
    clients: impl IntoIterator<Item = (String, Value)>,
) {
    let recorded = environment.read("flows.jsonl");
    let mut flow: Value =
        recorded.lines().find(|line| line.contains(":9999")).unwrap().parse().unwrap();
    flow["time"] = format!("2026-09-02T12:{minute}:00Z").into();
    flow["flow"]["time"] = flow["time"].clone();
    flow["flow"]["l4"]["TCP"]["destination_port"] = 7000.into();
    flow["flow"]["traffic_direction"] = "INGRESS".into();
    let lines = clients.into_iter().map(|(address, endpoint)| {
        flow["flow"]["IP"]["source"] = address.into();
        flow["flow"]["source"] = endpoint;
        flow.to_string() + "\n"
    });
    environment.write("clients.jsonl", lines.collect::<String>());
    environment
        .run_ok("learn --input-file clients.jsonl --cluster-state state.yaml --dir policies");
}

fn visitors(numbers: std::ops::Range<u8>) -> impl Iterator<Item = (String, Value)> {
    numbers.map(|number| {
        (format!("198.51.100.{number}"), json!({"identity": 2, "labels": ["reserved:world"]}))
    })
}

fn questions_about_clients(environment: &Environment) -> Vec<Value> {
    let mut rows = undecided(environment, PROTECT);
    rows.retain(|row| row["ports"] == "7000/TCP");
    rows
}

#[rstest]
fn addresses_answer_a_declared_name(
    #[values("--cidr 198.51.100.10/32", "--cidr 198.51.100.0/24", "--any")] scope: &str,
) {
    let environment = protected_clinic(scope);
    assert_eq!(undecided(&environment, PROTECT_CLINIC), Vec::<Value>::new());
    environment.run_ok(&format!("check --from deploy/notifier --to 198.51.100.10:443 {CLINIC}"));
}

#[test]
fn an_ack_for_a_hidden_address_does_not_hide_the_outage_of_the_allowed_one() {
    let environment = protected_clinic("--any");
    environment.run_ok(&format!("learn --input-file stranger.gz {CLINIC}"));
    environment.run_ok(&format!("ack {DIRECTORY} --reason unwanted {CLINIC}"));
    assert!(!lists_directory(&environment, "--input-file stranger.gz"));
    assert!(lists_directory(&environment, "--input-file outage.gz"));
    environment.run_ok(&format!("learn --input-file outage.gz {CLINIC}"));
    assert!(lists_directory(&environment, ""));
}

#[test]
fn only_a_drop_after_the_answer_is_asked_about_again() {
    let environment = protected_clinic("--any");
    environment.run_ok(&format!("learn --input-file stranger.gz {CLINIC}"));
    environment.run_ok(&format!("allow {DIRECTORY} --cidr 192.168.50.11/32 {CLINIC}"));
    for (recording, is_listed) in [("stranger", false), ("outage", true)] {
        environment.run_ok(&format!("learn --input-file {recording}.gz {CLINIC}"));
        assert_eq!(lists_directory(&environment, ""), is_listed, "{recording}");
    }
}

#[test]
fn a_later_success_clears_the_drops_of_a_rule_that_was_loaded_late() {
    let environment = protected_clinic("--any");
    environment.run_ok(&format!("allow --from deploy/portal --to deploy/queue:6379 {CLINIC}"));
    let recorded = environment.read("late-rule.jsonl");
    let (drops, successes): (Vec<_>, Vec<_>) =
        recorded.lines().partition(|line| line.contains("Deny"));
    for (lines, is_listed) in [(drops, true), (successes, false)] {
        environment.write("part.jsonl", lines.join("\n"));
        environment.run_ok(&format!("learn --input-file part.jsonl {CLINIC}"));
        let listed = environment.run_ok(&format!("violations {CLINIC}"));
        assert_eq!(listed.contains("unexpected-denial"), is_listed, "{listed}");
    }
}

#[rstest]
fn many_outside_clients_are_one_question(
    #[values(10, 120)] count: u8,
    #[values("allow", "ack")] decision: &str,
) {
    let environment = monitored();
    learn_clients(&environment, 10, visitors(0..count));
    let [row] = &questions_about_clients(&environment)[..] else { panic!("not one row") };
    let listed = environment.run_ok("violations -n shop --no-headers --dir policies");
    assert!(
        listed.lines().count() == 1
            && listed.starts_with(row["id"].as_str().unwrap())
            && listed.contains(" world "),
        "{listed}"
    );

    run_printed(&environment, &row[decision]);
    learn_clients(&environment, 20, visitors(200..203));
    assert_eq!(questions_about_clients(&environment), Vec::<Value>::new());
    assert_eq!(environment.run_ok("violations -n shop --dir policies"), "");
    assert_eq!(is_allowed(&environment, "198.51.100.1", "sts/db:7000"), decision == "allow");
}

#[test]
fn a_network_answers_only_the_clients_in_it() {
    let environment = monitored();
    learn_clients(&environment, 10, visitors(0..17));
    environment.run_ok(&format!(
        "allow {} --cidr 198.51.100.0/28 --dir policies",
        id(&environment, "7000/TCP")
    ));
    let rows = questions_about_clients(&environment);
    assert!(rows.len() == 1 && rows[0]["client"] == "external/198.51.100.16", "{rows:#?}");
}

#[test]
fn a_job_can_be_allowed_once_it_has_the_advised_label() {
    let job = |label: &str| {
        let labels = ["k8s:io.kubernetes.pod.namespace=shop", label];
        let pod = json!({"namespace": "shop", "pod_name": "seed-x7k2p", "labels": labels, "workloads": [{"kind": "Job", "name": "seed"}]});
        [("10.244.1.99".to_owned(), pod)]
    };
    let environment = Environment::of_demo();
    environment.run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --dir policies");
    learn_clients(&environment, 10, job("k8s:controller-uid=4e1f"));
    environment.run_ok(MONITOR);
    assert_eq!(questions_about_clients(&environment)[0]["allow"], Value::Null);

    learn_clients(&environment, 20, job("k8s:app.kubernetes.io/name=seed"));
    run_printed(&environment, &questions_about_clients(&environment)[0]["allow"]);
    assert_eq!(questions_about_clients(&environment), Vec::<Value>::new());
}

#[test]
fn a_namespace_is_not_confirmed_while_a_part_of_it_monitors() {
    let environment = protected_clinic("--any");
    environment.run_ok("demote deploy/booking --to monitor -n clinic --dir policies");
    let run = environment.run("confirm namespace/clinic --dir policies");
    assert!(
        run.code == 1 && run.stderr.contains("monitor mode: deployment-booking-egress"),
        "{run}"
    );
    environment.run_ok(PROTECT_CLINIC);
    environment.run_ok("confirm namespace/clinic --dir policies");
}

#[test]
#[ignore = "needs tmux; `make test-all` runs it"]
fn the_prompt_takes_a_network() {
    let environment = monitored_clinic();
    environment.run_ok(&format!("allow {DECLARED_NAME} c3dae2273 --any {CLINIC}"));
    environment.run_ok(&format!("allow c62938d3b c6d1fd295 c75b0a745 {CLINIC}"));
    let Some(tmux) = Tmux::start(160, 50) else { return };
    tmux.install(Path::new(env!("CARGO_BIN_EXE_kubectl-netenf")));
    tmux.run(&format!("cd {} && netenf {PROTECT_CLINIC}", environment.path(".").display()));
    for (question, answer) in [
        ("[CIDR] allow that network", "192.168.50.10"),
        ("write 192.168.50.10/32", "192.168.50.10/32"),
    ] {
        tmux.await_text(question);
        tmux.enter(answer);
    }
    tmux.await_text("policies promoted (protect)");
    let check = |address| {
        environment.run(&format!("check --from deploy/booking --to {address}:636 {CLINIC}")).code
    };
    assert_eq!(["192.168.50.10", "192.168.50.11"].map(check), [0, 1]);
}

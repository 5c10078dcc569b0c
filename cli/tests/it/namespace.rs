//! `namespace/NAME`, and the decisions about connections, in a folder.

use std::fmt::Write as _;
use std::path::Path;

use netenf_testkit::tmux::Tmux;
use rstest::rstest;
use serde_json::{Value, json};

use crate::environment::{Environment, NOW, Run};

mod ambient;
mod answers;
mod boundary;
mod delivery;
mod dry_run;
mod job_names;
mod jobs;
mod later_pods;
mod manifests;
mod new_workloads;
mod peers;
mod quiet_day;
mod release;
mod release_changes;
mod release_modes;
mod reports;
mod rollback;
mod rows;
mod scale;
mod several;
mod shared_policies;
mod successors;

const MONITOR: &str = "promote namespace/shop --scope workload --dir policies";
const PROTECT: &str = "promote namespace/shop --protect --dir policies";

/// The demo's shop in monitor mode.
fn monitored() -> Environment {
    Environment::shared((), || {
        let environment = Environment::of_demo();
        environment
            .run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --dir policies");
        environment.run_ok(MONITOR);
        environment
    })
}

/// The demo's shop in protect mode, with each undecided connection kept blocked.
fn protected() -> Environment {
    Environment::shared((), || {
        let environment = monitored();
        protect(&environment, "");
        environment
    })
}

/// Keeps each undecided connection blocked, and protects the shop.
fn protect(environment: &Environment, flags: &str) -> Run {
    for row in undecided(environment, PROTECT) {
        run_printed(environment, &row["ack"]);
    }
    let run = environment.run(&format!("{PROTECT} {flags}"));
    assert_eq!(run.code, 0, "{run}");
    run
}

/// A workload of the shop whose settings name these `servers`.
fn workload(kind: &str, name: &str, labels: &Value, servers: &[&str]) -> Value {
    let variable = |(number, server)| json!({"name": format!("SERVER{number}_URL"), "value": format!("tcp://{server}")});
    let env: Vec<_> = servers.iter().enumerate().map(variable).collect();
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [{"name": "main", "image": name, "env": env}]}});
    let version = if kind == "Job" { "batch/v1" } else { "apps/v1" };
    json!({"apiVersion": version, "kind": kind, "metadata": {"namespace": "shop", "name": name},
        "spec": {"selector": {"matchLabels": labels}, "template": template}})
}

fn service(name: &str, labels: &Value, port: u16, target: u16) -> Value {
    let spec = json!({"selector": labels, "ports": [{"port": port, "targetPort": target}]});
    json!({"apiVersion": "v1", "kind": "Service", "metadata": {"namespace": "shop", "name": name}, "spec": spec})
}

fn add_objects(environment: &Environment, objects: &[Value]) {
    let added: Vec<_> = objects.iter().map(|object| format!("\n---\n{object}\n")).collect();
    environment.write("state.yaml", environment.read("state.yaml") + &added.concat());
}

/// Saves `objects` and `flows`, and learns from them.
fn learn_from(environment: &Environment, objects: &[Value], flows: &[Value]) {
    let lines =
        |values: &[Value]| values.iter().map(Value::to_string).collect::<Vec<_>>().join("\n");
    environment.write("state.json", lines(objects));
    environment.write("flows.jsonl", lines(flows));
    environment.run_ok("learn --input-file flows.jsonl --cluster-state state.json --dir policies");
}

/// Whether the policies in force allow the connection.
fn works(environment: &Environment, from: &str, to: &str) -> bool {
    let flags = "-n shop --cluster-state state.yaml --dir policies";
    environment.is_allowed(&format!("--from {from} --to {to} {flags}"))
}

/// The shop of a real network's recording in monitor mode.
fn monitored_network(network: &str) -> Environment {
    Environment::shared(network, || {
        let environment = Environment::with_testdata(&format!("real/{network}"));
        environment.run_ok("learn --input-file flows.gz --cluster-state state.gz --dir policies");
        environment.run_ok(MONITOR);
        environment
    })
}

/// The rows that the preflight of `command` lists.
fn undecided(environment: &Environment, command: &str) -> Vec<Value> {
    let run = environment.run(&format!("{command} --dry-run -o json"));
    assert!(!run.stdout.is_empty(), "{run}");
    let report: Value = run.stdout.parse().unwrap();
    report["connections"].as_array().unwrap().clone()
}

/// The ID of the row with these ports.
fn id(environment: &Environment, ports: &str) -> String {
    let rows = undecided(environment, PROTECT);
    let found: Vec<_> = rows.iter().filter(|row| row["ports"] == ports).collect();
    assert_eq!(found.len(), 1, "{rows:#?}");
    found[0]["id"].as_str().unwrap().to_owned()
}

/// Runs a command as the plugin has printed it.
fn run_printed(environment: &Environment, command: &Value) {
    environment.run_ok(command.as_str().unwrap().strip_prefix("kubectl netenf ").unwrap());
}

/// Whether the policies would allow the connection in protect mode.
fn is_allowed(environment: &Environment, from: &str, to: &str) -> bool {
    let flags = "-n shop --assume-protect --cluster-state state.yaml --dir policies";
    environment.is_allowed(&format!("--from {from} --to {to} {flags}"))
}

/// Learns that `web` has called these ports of `db`, in the form of the demo's later flows.
fn learn_calls_of_db(environment: &Environment, ports: std::ops::Range<u16>) {
    let recorded = environment.read("flows.jsonl");
    let line = recorded.lines().find(|line| line.contains(":9999")).unwrap();
    let mut flow: Value = line.parse().unwrap();
    flow["time"] = "2026-09-02T12:10:00Z".into();
    flow["flow"]["time"] = flow["time"].clone();
    let mut text = String::new();
    for port in ports {
        flow["flow"]["l4"]["TCP"]["destination_port"] = port.into();
        writeln!(text, "{flow}").unwrap();
    }
    environment.write("scan.jsonl", text);
    environment.run_ok("learn --input-file scan.jsonl --cluster-state state.yaml --dir policies");
}

#[test]
fn closes_both_directions_of_every_workload_after_a_decision_for_each_connection() {
    let environment = monitored();
    let before = environment.files("policies");
    insta::assert_snapshot!("preflight", environment.run(PROTECT));
    assert_eq!(environment.files("policies"), before);

    environment.run_ok(&format!("allow {} --dir policies", id(&environment, "443/TCP")));
    let unwanted = ["8080/TCP", "9999/TCP"].map(|ports| id(&environment, ports)).join(" ");
    environment.run_ok(&format!("ack {unwanted} --reason unwanted --dir policies"));
    assert!(environment.run_ok(PROTECT).contains("namespace/shop: 10 policies promoted (protect)"));

    let audit = environment
        .run_ok("audit -n shop --cluster-state state.yaml --dir policies --fail-on medium");
    assert!(audit.contains("5 protected   5 protected"), "{audit}");
    for (from, to, expected) in [
        ("deploy/web", "deploy/api:8080", true),
        ("deploy/api", "sts/db:5432", true),
        ("cronjob/report", "sts/db:5432", true),
        ("deploy/web", "api.example.com:443", true),
        ("sts/db", "kube-system/svc/kube-dns:53/UDP", true),
        ("deploy/web", "sts/db:5432", false),
        ("deploy/web", "sts/db:9999", false),
        ("sts/db", "203.0.113.9:443", false),
        ("deploy/api", "deploy/cache:6379", false),
    ] {
        assert_eq!(is_allowed(&environment, from, to), expected, "{from} -> {to}");
    }
    let exported = environment.run_ok("export --form native namespace/shop --dir policies");
    assert_eq!(exported.matches("\nkind: NetworkPolicy").count(), 12);
    assert!(!exported.contains("Prune=false"));
}

#[test]
fn violations_lists_more_than_a_status_holds() {
    let environment = monitored();
    learn_calls_of_db(&environment, 1_000..1_150);
    let run = environment.run("violations --dir policies");
    assert!(run.stdout.contains(" 150-ports ") && !run.stderr.contains("is full"), "{run}");
}

#[test]
fn a_blocked_scan_hides_no_other_drop() {
    let environment = protected();
    let dropped = |(client, number, port): (&str, u8, u16)| {
        let end = |kind, name| {
            json!({"namespace": "shop", "pod_name": format!("{name}-0"),
            "labels": [format!("k8s:app={name}")], "workloads": [{"name": name, "kind": kind}]})
        };
        json!({"flow": {
            "time": format!("2026-09-02T12:1{number}:00Z"), "verdict": "DROPPED", "node_name": "n1",
            "drop_reason": 133, "drop_reason_desc": "POLICY_DENIED", "traffic_direction": "INGRESS",
            "IP": {"source": format!("10.244.9.{number}"), "destination": "10.244.9.9"},
            "l4": {"TCP": {"source_port": 40_000, "destination_port": port, "flags": {"SYN": true}}},
            "source": end("Deployment", client), "destination": end("StatefulSet", "db"),
            "Type": "L3_L4", "event_type": {"type": 1, "sub_type": 133},
        }}).to_string()
    };
    let calls = (1_000..1_130).map(|port| ("web", 2, port)).chain([("cache", 1, 5432)]);
    environment.write("drops.jsonl", calls.map(dropped).collect::<Vec<_>>().join("\n"));
    environment.run_ok("learn --input-file drops.jsonl --cluster-state state.yaml --dir policies");

    let listed = environment.run_ok("violations -n shop --dir policies");
    for (ports, answer) in [(" 130-ports ", "ack --reason scan"), (" 5432/TCP ", "allow")] {
        let row = listed.lines().find(|row| row.contains(ports)).expect(&listed);
        environment.run_ok(&format!("{answer} {} --dir policies", row.split(' ').next().unwrap()));
    }
    assert!(is_allowed(&environment, "deploy/cache", "sts/db:5432"));
    let run = environment.run("violations -n shop --dir policies");
    assert!(run.stdout.is_empty() && !run.stderr.contains("is full"), "{run}");
}

#[test]
fn repeating_a_step_changes_nothing() {
    let environment = monitored();
    let before = environment.files("policies");
    assert!(!environment.run_ok(MONITOR).contains("promoted"));
    assert_eq!(environment.files("policies"), before);
}

#[test]
fn the_same_command_finishes_a_partial_promotion() {
    let environment = Environment::of_demo();
    environment.run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --dir policies");
    environment.run_ok("promote deploy/web -n shop --dir policies");
    environment.run_ok(MONITOR);
    for row in undecided(&environment, PROTECT) {
        run_printed(&environment, &row["ack"]);
    }
    environment.run_ok("promote deploy/api -n shop --protect --dir policies");
    assert!(environment.run_ok(PROTECT).contains("8 policies promoted (protect)"));
    assert!(is_allowed(&environment, "deploy/web", "deploy/api:8080"));
}

#[test]
fn one_decision_changes_both_ends() {
    let environment = monitored();
    environment.run_ok("learn --input-file later.jsonl --cluster-state state.yaml --dir policies");
    let id = id(&environment, "6379/TCP");
    assert!(!is_allowed(&environment, "deploy/web", "deploy/cache:6379"));

    environment.run_ok(&format!("ack {id} --reason unwanted --dir policies"));
    environment.run_ok("violations -n shop --exit-code --dir policies");
    assert!(undecided(&environment, PROTECT).iter().all(|row| row["id"] != *id));
    environment.run_ok(&format!("ack {id} --undo --dir policies"));
    assert_eq!(self::id(&environment, "6379/TCP"), id);

    environment.run_ok(&format!("allow {} --dir policies", &id[..5]));
    assert!(is_allowed(&environment, "deploy/web", "deploy/cache:6379"));
    environment.run_ok("violations -n shop --exit-code --dir policies");
}

#[rstest]
#[case::workloads("deploy/cache", "sts/db:5432", "sts/db:5433")]
#[case::udp("deploy/api", "deploy/cache:8125/UDP", "deploy/cache:8125")]
#[case::other_namespace("monitoring/sts/prometheus", "sts/db:9187", "sts/db:5432")]
#[case::address("sts/db", "203.0.113.9:443", "203.0.113.10:443")]
#[case::domain_name("sts/db", "backup.example.com:443", "backup.example.com:80")]
fn allows_a_connection_before_it_is_made(
    #[case] from: &str,
    #[case] to: &str,
    #[case] other: &str,
) {
    let environment = monitored();
    assert!(!is_allowed(&environment, from, to));
    let command = format!("allow --from {from} --to {to} -n shop --dir policies");
    environment.run_ok(&command);
    assert!(is_allowed(&environment, from, to));
    assert!(!is_allowed(&environment, from, other));

    let before = environment.files("policies");
    assert!(environment.run(&command).stderr.contains("already allowed"));
    assert_eq!(environment.files("policies"), before);
}

#[test]
fn later_attempts_of_a_connection_that_is_blocked_on_purpose_are_acknowledged() {
    let environment = monitored();
    let id = id(&environment, "9999/TCP");
    environment.run_ok(&format!("ack {id} --reason obsolete --dir policies"));
    learn_calls_of_db(&environment, 9999..10_000);
    environment.run_ok("violations -n shop --exit-code --dir policies");
    let listed = environment.run_ok("violations -n shop --acknowledged --dir policies");
    assert!(listed.contains(&id) && listed.contains("both"), "{listed}");

    environment.run_ok(&format!("ack {id} --undo --dir policies"));
    assert_eq!(environment.run("violations -n shop --exit-code --dir policies").code, 1);
}

#[test]
#[ignore = "slow; `make test-slow` runs it"]
fn a_scan_is_one_row() {
    let environment = monitored();
    learn_calls_of_db(&environment, 1000..2000);
    let rows = undecided(&environment, PROTECT);
    let scans: Vec<_> = rows.iter().filter(|row| row["server"] == "shop/statefulset/db").collect();
    assert_eq!(scans.len(), 1, "{rows:#?}");
    assert_eq!(scans[0]["allow"], Value::Null);
    let listed = environment.run_ok("violations -n shop --no-headers --dir policies");
    assert!(listed.lines().count() == 1 && listed.starts_with(scans[0]["id"].as_str().unwrap()));
    let refused =
        environment.run(&format!("allow {} --dir policies", scans[0]["id"].as_str().unwrap()));
    assert!(refused.code == 1 && refused.stderr.contains("as a scan does"), "{refused}");
    run_printed(&environment, &scans[0]["ack"]);
    assert_eq!(undecided(&environment, PROTECT).len(), rows.len() - 1);
}

#[rstest]
#[case::no_namespace("promote namespace/none", 1, "no workload of namespace none is known")]
#[case::dns("promote namespace/kube-system", 1, "is not closed as a whole")]
#[case::with_workload("promote namespace/shop deploy/web", 2, "name only namespaces")]
#[case::one_direction(
    "demote namespace/shop --direction egress",
    2,
    "--all -n NAMESPACE --direction"
)]
#[case::unmonitored(
    "promote namespace/monitoring --protect",
    1,
    "promote namespace/monitoring --dir policies first"
)]
#[case::dns_proxy("promote namespace/shop --dns-proxy", 2, "needs the agent")]
#[case::not_a_namespace("promote deploy/web -n shop --dns-proxy", 2, "is for a whole namespace")]
#[case::unknown_id("allow c0000000", 1, "no connection has the id")]
#[case::mixed_ids("allow c7e1eb683 u0000000", 1, "has the id \"u0000000")]
#[case::misspelled(
    "allow --from deploy/wbe --to sts/db:5432 -n shop",
    1,
    "shop/deployment/wbe is not known"
)]
#[case::all_servers("allow --from deploy/web --to world:443 -n shop", 1, "no rule can be written")]
fn a_wrong_command_changes_nothing(
    #[case] command: &str,
    #[case] code: i32,
    #[case] message: &str,
) {
    let environment = monitored();
    let before = environment.files("policies");
    let run = environment.run(&format!("{command} --dir policies"));
    assert!(run.code == code && run.stderr.contains(message), "{run}");
    assert_eq!(environment.files("policies"), before);
}

#[rstest]
#[case::node("172.30.0.2:10250", "node/node-2")]
#[case::node_of_the_api_server("172.30.0.1:10250", "node/node-1")]
#[case::node_port("172.30.0.2:30080", "nodeport/shop/web")]
fn an_address_of_the_cluster_is_no_outside_server(#[case] address: &str, #[case] name: &str) {
    let environment = monitored_network("cilium");
    let rows = undecided(&environment, PROTECT);
    assert!(
        rows.iter().all(|row| !row["server"].as_str().unwrap().contains("172.30.")),
        "{rows:#?}"
    );
    let ends = format!("--from deploy/worker --to {address} -n shop --dir policies");
    let run = environment.run(&format!("allow {ends}"));
    let sentence = format!("the new rules let shop/deployment/worker call {name} on ");
    assert!(run.stderr.contains(&sentence), "{run}");
    let run =
        environment.run(&format!("check {ends} --assume-protect --cluster-state state.gz -o json"));
    assert_eq!(run.stdout.parse::<Value>().unwrap()["egress"]["verdict"], "allow", "{run}");
}

#[rstest]
fn an_allowed_connection_is_not_reported_as_kept_blocked(
    #[values("cilium", "calico", "istio")] network: &str,
) {
    let environment = monitored_network(network);
    let rows = undecided(&environment, PROTECT);
    let is_complete =
        |row: &&Value| row["allow"].as_str().is_some_and(|command| !command.contains("NETWORK"));
    for row in rows.iter().rev().filter(is_complete).take(3) {
        run_printed(&environment, &row["allow"]);
        let run = environment
            .run(&format!("ack {} --reason late --dir policies", row["id"].as_str().unwrap()));
        assert_eq!(run.code, 1, "{row}\n{run}");
    }
}

#[rstest]
#[case::node("cilium", "scraper -> node/node-1 10250", "allow it for all nodes:")]
#[case::node_port("cilium", "scraper -> nodeport/shop/web", "allow the port at every address:")]
#[case::caller_in_the_mesh("istio", "deployment/api -> shop/statefulset/db 5432", "allow it:")]
fn a_row_says_how_wide_its_rule_is(#[case] network: &str, #[case] row: &str, #[case] advice: &str) {
    let printed = monitored_network(network).run(PROTECT).stderr;
    let next = printed.lines().skip_while(|line| !line.contains(row)).nth(1);
    assert!(next.is_some_and(|line| line.contains(advice)), "{printed}");
}

#[test]
fn a_suspended_namespace_is_not_reported_as_protected() {
    let environment = protected();
    environment.run_ok("demote namespace/shop --suspend --dir policies");
    let run = environment.run(PROTECT);
    let resume = "promote namespace/shop --resume --dir policies";
    assert!(run.code == 1 && run.stderr.contains(resume), "{run}");
    environment.run_ok(resume);
    environment.run_ok(PROTECT);
}

#[test]
fn resuming_counts_each_undecided_connection_once() {
    let environment = protected();
    environment.run_ok("demote namespace/shop --suspend --dir policies");
    learn_calls_of_db(&environment, 7000..7002);
    let run = environment.run("promote namespace/shop --resume --dir policies");
    let counts: Vec<_> = run.stderr.lines().filter(|line| line.contains("undecided")).collect();
    assert!(matches!(counts[..], [line] if line.ends_with(": 2 undecided connections")), "{run}");
    assert_eq!((run.code, run.stderr.matches("7001/TCP").count()), (1, 1), "{run}");
}

#[test]
fn the_port_of_a_service_is_refused_for_that_of_its_pods() {
    let command = "allow --from sts/db --to deploy/api:80 -n shop --dir policies";
    let run = monitored_network("cilium").run(command);
    assert!(run.code == 1 && run.stderr.contains("give the port 8080"), "{run}");
}

#[test]
fn one_command_restarts_all_pods_whose_connections_are_older_than_the_flows() {
    let environment = monitored_network("cilium");
    let printed = environment.run(PROTECT).stderr;
    assert_eq!(printed.matches("kubectl rollout restart").count(), 1, "{printed}");
    assert!(printed.contains("deployment/worker statefulset/db -n shop"), "{printed}");
}

#[rstest]
#[ignore = "slow; `make test-slow` runs it"]
fn the_printed_commands_decide_every_connection_of_a_real_network(
    #[values("cilium", "calico", "calico-vxlan", "istio")] network: &str,
    #[values("allow", "ack")] decision: &str,
) {
    let environment = monitored_network(network);
    let rows = undecided(&environment, PROTECT);
    assert_ne!(rows.len(), 0);
    for row in &rows {
        // One rule may cover several rows.
        if undecided(&environment, PROTECT).iter().any(|other| other["id"] == row["id"]) {
            let is_complete =
                row[decision].as_str().is_some_and(|command| !command.contains("NETWORK"));
            run_printed(&environment, &row[if is_complete { decision } else { "ack" }]);
        }
    }
    assert_eq!(undecided(&environment, PROTECT), [""; 0]);
    // The recordings are short, and began after their pods.
    environment.run_ok(&format!("{PROTECT} --accept window,new-rules,restart"));
}

#[test]
#[ignore = "needs tmux; `make test-all` runs it"]
fn a_terminal_asks_about_each_connection() {
    let environment = monitored();
    let Some(tmux) = Tmux::start(160, 50) else { return };
    tmux.install(Path::new(env!("CARGO_BIN_EXE_kubectl-netenf")));
    let folder = environment.path(".");
    tmux.run(&format!("cd {} && NETENF_TEST_NOW={NOW} netenf {PROTECT}", folder.display()));
    for (question, answer) in
        [("(1/3) node/n2", "b"), ("(2/3) shop/deployment/web -> external", "a"), ("(3/3)", "b")]
    {
        tmux.await_text(question);
        tmux.enter(answer);
    }
    tmux.await_text("namespace/shop: 10 policies promoted (protect)");
    assert!(is_allowed(&environment, "deploy/web", "api.example.com:443"));
    assert!(!is_allowed(&environment, "deploy/web", "sts/db:9999"));
}

#[test]
#[ignore = "needs tmux; `make test-all` runs it"]
fn a_terminal_is_asked_before_a_namespace_becomes_proposals() {
    let environment = monitored();
    let before = environment.files("policies");
    let Some(tmux) = Tmux::start(160, 50) else { return };
    tmux.install(Path::new(env!("CARGO_BIN_EXE_kubectl-netenf")));
    let demote = "demote namespace/shop --to proposal --dir policies";
    tmux.run(&format!("cd {} && netenf {demote}", environment.path(".").display()));
    tmux.await_text("turn policies back into 12 proposals? [y/N]");
    tmux.enter("n");
    tmux.await_text("nothing was changed");
    assert_eq!(environment.files("policies"), before);
    assert!(environment.run_ok(demote).contains("12 policies demoted (proposal)"));
}

#[test]
fn a_policy_without_a_proposal_has_no_unknown_age() {
    let table = monitored().run_ok("get -n shop --dir policies");
    assert!(table.contains("statefulset-db-egress") && !table.contains("<unknown>"), "{table}");
}

#[rstest]
fn both_directions_of_a_workload_need_the_same_restart(
    #[values("cilium", "calico")] network: &str,
    #[values("namespace/shop", "--all -n shop")] selection: &str,
) {
    let command = format!("promote {selection} --protect --dir policies --dry-run -o json");
    let report: Value = monitored_network(network).run(&command).stdout.parse().unwrap();
    let items = report["items"].as_array().unwrap();
    let workloads = |direction: &str| -> Vec<&str> {
        let with_restart = items.iter().filter(|item| item.to_string().contains("\"restart\""));
        with_restart.filter_map(|item| item["name"].as_str()?.strip_suffix(direction)).collect()
    };
    assert!(!workloads("-ingress").is_empty(), "{report}");
    assert_eq!(workloads("-egress").len(), workloads("-ingress").len(), "{report}");
}

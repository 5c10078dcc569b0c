//! Learning from the logs of platforms. In each, web calls api, api calls db, and db denies web.

use std::fmt::Write as _;
use std::process::Command;

use rstest::rstest;
use serde_json::Value;

use crate::environment::{Environment, repository};

const STATE: &str = "--cluster-state app.yaml --cluster-state states/gke.yaml --dir learned";

const RULES: [&str; 4] = [
    "deployment-api-egress db 5432 1",
    "deployment-api-ingress web 8080 1",
    "deployment-web-egress api 8080 1",
    "statefulset-db-ingress api 5432 1",
];

/// The observed rules, as `PROPOSAL PEER PORT CONNECTIONS`.
fn rules(environment: &Environment) -> Vec<String> {
    let mut rules = Vec::new();
    for file in environment.files("learned/shop").values() {
        let proposal: Value = serde_saphyr::from_slice(file).unwrap();
        let all = proposal["status"]["rules"].as_array().into_iter().flatten();
        for rule in all.filter(|rule| rule["provenance"] == "observed") {
            let (name, peer) = (&proposal["metadata"]["name"], &rule["peer"]["name"]);
            rules
                .push(format!("{name} {peer} {} {}", rule["port"], rule["count"]).replace('"', ""));
        }
    }
    rules
}

/// Learns from a log after `edit` has changed it.
fn learn(file: &str, edit: impl Fn(String) -> String) -> Environment {
    let environment = Environment::with_testdata("platforms");
    environment.write("log", edit(environment.read(&format!("logs/{file}"))));
    environment.run_ok(&format!("learn --strict --external addresses --input-file log {STATE}"));
    environment
}

fn preflight(environment: &Environment) -> String {
    environment.run_ok("promote --all -A --dir learned");
    let flags = "--protect --dry-run --all-checks --min-window 0s --quiet-period 0s";
    environment.run(&format!("promote --all -A {flags} {STATE}")).to_string()
}

#[rstest]
#[case("gke.jsonl", "app", "gke")]
#[case("gke-logging.json", "app", "gke")]
#[case("aws.log", "app", "eks")]
#[case("aws-old.log", "app", "eks")]
#[case("aws-tail.log", "app", "eks")]
#[case("aws-events.json", "app", "eks")]
#[case("envoy.log", "app-istio", "rke2")]
#[case("envoy.jsonl", "app-istio", "rke2")]
#[case("plain.csv", "app", "openshift")]
#[case("plain.jsonl", "app", "openshift")]
fn a_log_and_its_json_give_four_rules(#[case] file: &str, #[case] app: &str, #[case] state: &str) {
    let environment = Environment::with_testdata("platforms");
    let log = format!("logs/{file}");
    environment.write("json", environment.run_ok(&format!("flows -A -o json --input-file {log}")));
    let state = format!("--cluster-state {app}.yaml --cluster-state states/{state}.yaml");
    for input in [&log, "json"] {
        environment.run_ok(&format!("learn --strict --input-file {input} {state} --dir learned"));
        assert_eq!(rules(&environment), RULES);
        std::fs::remove_dir_all(environment.path("learned")).unwrap();
    }
}

#[rstest]
fn the_order_of_lines_does_not_matter(
    #[values("aws.log", "aws-old.log", "envoy.jsonl")] file: &str,
) {
    assert_eq!(rules(&learn(file, |log| log.split_inclusive('\n').rev().collect())), RULES);
}

#[test]
fn the_log_of_aks_has_sums_of_connections() {
    assert_eq!(rules(&learn("acns.jsonl", |log| log)), RULES.map(|rule| rule.replace(" 1", " 4")));
}

#[test]
fn a_denial_counts_after_more_connections_than_are_remembered() {
    let environment = learn("aws-tail.log", |log| {
        let (before, denial) = log.trim_end().rsplit_once('\n').unwrap();
        let mut log = format!("{before}\n");
        for number in 0..140_000 {
            let (time, port) = (1_796_112_100 + number, 40_000 + number % 20_000);
            writeln!(log, "{time} Node: n1;SIP: 192.0.2.1;SPORT: {port};DIP: 192.0.2.2;DPORT: 80;PROTOCOL: TCP;PolicyVerdict: ACCEPT").unwrap();
        }
        log + denial
    });
    assert_eq!(rules(&environment), RULES);
}

#[test]
fn a_denial_at_the_client_names_the_workload_behind_the_service() {
    let environment = learn("plain.csv", |log| log.replace("10.244.2.20", "10.96.1.3"));
    assert_eq!(
        environment.files("learned/shop"),
        learn("plain.csv", |log| log).files("learned/shop")
    );
}

#[test]
fn an_address_before_its_pod_started_is_uncovered() {
    let environment = Environment::with_testdata("platforms");
    let later = "startTime: '2026-12-01T09:00:00Z', podIP: 10.244.1.10";
    environment
        .write("app.yaml", environment.read("app.yaml").replace("podIP: 10.244.1.10", later));
    environment.run_ok(&format!("learn --external addresses --input-file logs/aws.log {STATE}"));
    assert_eq!(rules(&environment), [RULES[0], RULES[3]]);
    let proposal = environment.run_ok("get deployment/api -n shop --dir learned -o json");
    assert!(proposal.contains("the address of a pod that is gone"), "{proposal}");
}

#[test]
fn addresses_need_the_objects() {
    let run = Environment::with_testdata("platforms").run("learn --input-file logs/envoy.log");
    assert!(run.code == 2 && run.stderr.contains("add --cluster-state"), "{run}");
}

#[test]
fn a_table_with_ambiguous_dates_is_refused() {
    let environment = Environment::with_testdata("platforms");
    environment.write("log", environment.read("logs/plain.csv").replace("2026-12-01T", "1/12/26 "));
    let run = environment.run(&format!("learn --input-file log {STATE}"));
    assert!(run.code == 3 && run.stderr.contains("line 2: time is \"1/12/26"), "{run}");
}

#[rstest]
#[case("gke.jsonl", "1 gap: GKE logs only")]
#[case("aws.log", "1 gap: Amazon's agent")]
#[case("envoy.log", "1 gap: Envoy logs no UDP")]
#[case("plain.jsonl", "1 gap: the flows are sampled")]
fn the_preflight_says_what_a_log_misses(#[case] file: &str, #[case] expected: &str) {
    let output = preflight(&learn(file, |log| log.replace("\"port\"", "\"sampling\":50,\"port\"")));
    assert!(output.contains(expected), "{output}");
}

#[rstest]
#[case::as_stored("", "")]
#[case::commas("\n", ",\n")]
#[case::names_of_flags("\"Flags\":18", "\"Flags\":[\"SYN\",\"ACK\"]")]
#[ignore = "needs jq; `make test-all` runs it"]
fn the_documented_line_converts_netobserv(#[case] old: &str, #[case] new: &str) {
    if Command::new("jq").arg("--version").output().is_err() {
        return netenf_testkit::skip("needs jq; run make deps as root");
    }
    let page = std::fs::read_to_string(repository().join("docs/reference/sources.md")).unwrap();
    let line = page.lines().find(|line| line.starts_with("jq ")).unwrap();
    let environment = Environment::with_testdata("platforms");
    environment
        .write("netobserv.jsonl", environment.read("logs/netobserv.jsonl").replace(old, new));
    let status = Command::new("sh").args(["-c", line]).current_dir(environment.path(".")).status();
    assert!(status.unwrap().success());
    environment.run_ok(&format!("learn --strict --input-file connections.jsonl {STATE}"));
    assert_eq!(rules(&environment), RULES);
    assert!(preflight(&environment).contains("the flows are sampled"));
}

#[rstest]
#[case("time,client,server,port,protocol\n", "a CSV header\nhint: write a row")]
#[case(
    "Time;Client;Target;Port;Protocol\n",
    "a CSV header: line 1: the header lacks the column server"
)]
fn a_table_without_flows_is_named_as_one(#[case] text: &str, #[case] expected: &str) {
    let environment = Environment::with_testdata("platforms");
    environment.write("log", text);
    let output = environment.run("learn --input-file log").to_string();
    assert!(output.starts_with("exit 3") && output.contains(expected), "{output}");
}

#[rstest]
fn each_truncated_file_is_named_once(#[values("", "no,row,of,this,table\n")] bad_line: &str) {
    let environment = Environment::with_testdata("platforms");
    environment.write("log", environment.read("logs/plain.csv") + bad_line);
    let files = ["one.gz", "two.gz"];
    for file in files {
        environment.write(file, [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 3, 0xab]);
    }
    let output = environment
        .run(&format!("learn --input-file log --input-file one.gz --input-file two.gz {STATE}"))
        .to_string();
    let mentions = files
        .map(|file| output.matches(&format!("{file}: the compressed data is cut off")).count());
    assert_eq!(mentions, [1, 1], "{output}");
}

/// A line in which `db` sends a packet from its own port to `port` of `api`.
fn from_the_port_of_db(file: &str, is_allowed: bool, port: u16) -> String {
    let db = "10.244.2.20";
    let api = "10.244.2.15";
    let time = "2026-12-01T08:00:09Z";
    let line = if file.starts_with("gke") {
        serde_json::json!({
            "timestamp": time,
            "disposition": if is_allowed { "allow" } else { "deny" },
            "connection": {"src_ip": db, "src_port": 5432, "dest_ip": api, "dest_port": port,
                "protocol": "tcp", "direction": "ingress"},
        })
    } else {
        serde_json::json!({
            "ts": time, "msg": "Flow Info:", "Verdict": if is_allowed { "ACCEPT" } else { "DENY" },
            "Src IP": db, "Src Port": 5432, "Dest IP": api, "Dest Port": port, "Proto": "TCP",
        })
    };
    format!("{line}\n")
}

#[rstest]
fn a_late_answer_earns_no_rule(#[values("gke.jsonl", "aws.log")] file: &str) {
    let environment = learn(file, |log| log + &from_the_port_of_db(file, true, 42330));
    let mut rules = rules(&environment);
    rules.retain(|rule| rule.contains("42330"));
    assert_eq!(rules, [""; 0]);
}

#[rstest]
#[case::late_answer(42330, false)]
#[case::call_to_a_server(9000, true)]
fn a_denied_line_is_listed_unless_it_is_a_late_answer(
    #[values("gke.jsonl", "aws.log")] file: &str,
    #[case] port: u16,
    #[case] is_listed: bool,
) {
    let environment = Environment::with_testdata("platforms");
    environment.write("log", from_the_port_of_db(file, false, port));
    let objects = "--cluster-state app.yaml --cluster-state states/gke.yaml";
    let run = environment.run(&format!("violations --input-file log -n shop {objects}"));
    assert!(run.code <= 1, "{run}");
    assert_eq!(run.stdout.contains(&format!("{port}/TCP")), is_listed, "{run}");
}

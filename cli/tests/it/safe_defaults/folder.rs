//! A folder remembers unreadable flows, and is never taken for a cluster.

use std::fs;
use std::path::Path;

use rstest::rstest;

use crate::environment::{Environment, Files, Run};

const FOLDER: &str = "--dir p --cluster-state state";
const PROTECT: &str = "promote namespace/desk --protect --dir p --cluster-state state";

/// A row whose time is in no known format.
const UNREADABLE: &str = "11/12/2026 01:00,desk/cronjob/invoice,desk/deployment/db,5432,TCP\n";

fn desk() -> Environment {
    let data = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/desk");
    let environment = Environment::from_files(&Files::new());
    for path in ["flows.csv", "later.csv", "state/app.yaml", "state/cluster.yaml"] {
        environment.write(path, fs::read(data.join(path.trim_start_matches("state/"))).unwrap());
    }
    environment
}

fn learn(desk: &Environment, arguments: &str) -> Run {
    desk.run(&format!("learn --enforcer calico {FOLDER} --input-file {arguments}"))
}

fn monitor(desk: &Environment) {
    desk.run_ok(&format!("promote namespace/desk --scope namespace --direction ingress {FOLDER}"));
}

/// Learns the recording with 50 unreadable rows, and then corrects the file.
fn with_unreadable_flows() -> Environment {
    let desk = desk();
    let flows = desk.read("flows.csv");
    desk.write("flows.csv", flows.clone() + &UNREADABLE.repeat(50));

    let run = learn(&desk, "flows.csv");
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stdout.contains("deployment-db-ingress created"), "{run}");
    assert!(run.stderr.contains("not read: flows.csv: 50 lines, such as line"), "{run}");

    desk.write("flows.csv", flows);
    monitor(&desk);
    desk
}

#[track_caller]
fn assert_source_fails(desk: &Environment) {
    let before = desk.files("p");
    let run = desk.run(PROTECT);
    let output = run.to_string();
    assert_eq!(run.code, 1, "{run}");
    assert!(output.contains("recordings with flows that could not be read"), "{run}");
    assert!(output.contains("--accept source"), "{run}");
    assert_eq!(desk.files("p"), before);
}

#[test]
fn unreadable_flows_stop_the_preflight_until_they_are_accepted() {
    let desk = with_unreadable_flows();
    assert_source_fails(&desk);

    let refusal = desk.run(PROTECT).to_string();
    assert!(refusal.contains("flows.csv: 50 lines"), "{refusal}");
    assert!(refusal.contains("learn it again under the same name"), "{refusal}");
    desk.run_ok(&format!("{PROTECT} --accept source"));
}

#[rstest]
#[case::corrected("flows.csv")]
#[case::same_path("./flows.csv")]
#[case::starting_over("copy.csv --fresh")]
fn the_corrected_recording_ends_the_failure(#[case] arguments: &str) {
    let desk = with_unreadable_flows();
    desk.write("copy.csv", desk.read("flows.csv"));

    let run = learn(&desk, arguments);

    assert_eq!(run.code, 0, "{run}");
    desk.run_ok(PROTECT);
}

#[rstest]
#[case::another_file("copy.csv")]
#[case::a_part_of_its_time("flows.csv --since 2026-12-10T12:00:00Z")]
#[case::another_namespace("flows.csv -n sales")]
#[case::one_workload("flows.csv desk/deployment/web")]
fn other_flows_do_not_end_the_failure(#[case] arguments: &str) {
    let desk = with_unreadable_flows();
    desk.write("copy.csv", desk.read("flows.csv"));

    let run = learn(&desk, arguments);

    assert_eq!(run.code, 0, "{run}");
    assert_source_fails(&desk);
}

#[rstest]
#[case::second_header("time,client,server,port,protocol\n")]
#[case::empty_row(",,,,\n")]
#[case::still_written("2026-12-12T03:00:00Z,desk/deployment/web,desk/depl")]
fn a_line_that_is_no_flow_stops_nothing(#[case] line: &str) {
    let desk = desk();
    desk.write("flows.csv", desk.read("flows.csv") + line);

    let run = learn(&desk, "flows.csv");

    assert_eq!(run.code, 0, "{run}");
    monitor(&desk);
    desk.run_ok(PROTECT);
}

#[test]
fn a_file_that_was_not_read_at_all_stops_the_preflight() {
    let desk = desk();
    desk.write("other.csv", UNREADABLE.repeat(3));

    let run = learn(&desk, "flows.csv --input-file other.csv");

    assert_eq!(run.code, 1, "{run}");
    monitor(&desk);
    assert_source_fails(&desk);
}

#[rstest]
#[case::listed("", 0)]
#[case::judged(" --exit-code", 3)]
fn violations_cannot_judge_unreadable_flows(#[case] flag: &str, #[case] code: i32) {
    let desk = desk();
    learn(&desk, "flows.csv");
    monitor(&desk);
    let line = format!("violations --input-file flows.csv {FOLDER}{flag}");
    desk.run_ok(&line);
    desk.write("flows.csv", desk.read("flows.csv") + UNREADABLE);

    let run = desk.run(&line);

    assert_eq!(run.code, code, "{run}");
    assert!(run.stderr.contains("not read: flows.csv"), "{run}");
}

#[test]
fn a_context_does_not_suspend_the_folder_of_the_environment() {
    let desk = desk();
    learn(&desk, "flows.csv");
    monitor(&desk);
    desk.run_ok(PROTECT);
    let before = desk.files("p");
    let suspend = |flags: &[&str]| {
        let mut command =
            desk.command(&[&["demote", "namespace/desk", "--suspend"], flags].concat());
        desk.run_command(command.env("NETENF_DIR", "p"), b"")
    };

    insta::assert_snapshot!(suspend(&["--context", "prod"]), @"
    exit 2
    ----- stderr -----
    error: --context is for a cluster, but NETENF_DIR selects the folder p
    hint: for the cluster, run unset NETENF_DIR; for the folder, leave out --context
    ");
    assert_eq!(desk.files("p"), before);

    let run = suspend(&[]);
    assert_eq!(run.code, 0, "{run}");
    assert!(run.stdout.contains("suspended"), "{run}");
}

#[rstest]
#[case("get --dir p --kubeconfig missing", "--kubeconfig")]
#[case("--dir p --cluster prod status", "--cluster")]
#[case("export --dir p --as jane", "--as")]
#[case("learn --dir p --input-file flows.csv --context prod", "--context")]
#[case("audit --dir p --user jane", "--user")]
#[case("derive --dir p -f state --enforcer calico --context prod", "--context")]
fn a_flag_for_a_cluster_is_refused_beside_a_folder(#[case] line: &str, #[case] flag: &str) {
    let desk = desk();

    let run = desk.run(line);

    let expected = format!("error: {flag} is for a cluster, but --dir selects the folder p\n");
    assert_eq!(run.code, 2, "{run}");
    assert!(run.stderr.starts_with(&expected), "{run}");
    assert_eq!(run.stdout, "");
    assert!(!desk.path("p").exists());
}

#[rstest]
#[case("learn --from-cluster")]
#[case("audit -f state --from-cluster")]
#[case("check --all -f state --from-cluster")]
#[case("derive --running")]
#[case("derive -f state/app.yaml")]
#[case("version --agent")]
fn a_command_that_uses_the_cluster_takes_its_flags(#[case] line: &str) {
    let run = desk().run(&format!("{line} --dir p --kubeconfig missing"));

    assert!(run.stderr.contains("cannot read the kubeconfig missing"), "{run}");
}

#[test]
fn unreadable_flows_fail_an_audit_that_judges() {
    let desk = desk();
    let audit = "audit --cluster-state state --input-file flows.csv --fail-on high";
    desk.run_ok(audit);

    desk.write("flows.csv", desk.read("flows.csv") + &UNREADABLE.repeat(50));
    let run = desk.run(audit);
    assert_eq!(run.code, 3, "{run}");
    assert!(run.stdout.contains("flows.csv: 50 lines"), "{run}");
}

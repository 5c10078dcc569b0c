//! Names and labels in a recording may contain control characters; all output escapes them.

use crate::environment::{Environment, Run};
use crate::recording;

/// An escape sequence, a bell, a C1 control character and a right-to-left override.
const HOSTILE: &str = "\u{1b}[31mred\u{7}\u{9b}2J\u{202e}";

fn is_raw(c: char) -> bool {
    (c.is_control() && c != '\n') || c == '\u{202e}'
}

fn assert_escaped(what: &str, run: &Run) {
    assert!(!run.stdout.contains(is_raw), "{what} prints {:?} on stdout", run.stdout);
    assert!(!run.stderr.contains(is_raw), "{what} prints {:?} on stderr", run.stderr);
}

/// A flow from web to api in which every name that a source can choose contains `hostile`.
fn recording(hostile: &str) -> String {
    let mut flow = recording::first_flow();
    let source = &mut flow["flow"]["source"];
    source["pod_name"] = format!("web{hostile}-7d9f8b6c5-abcde").into();
    source["labels"] = serde_json::json!([format!("k8s:app=web{hostile}")]);
    source["workloads"] =
        serde_json::json!([{"name": format!("web{hostile}"), "kind": "Deployment"}]);
    flow["flow"]["destination_service"]["name"] = format!("api{hostile}").into();
    flow["node_name"] = format!("n1{hostile}").into();
    flow["flow"]["node_name"] = flow["node_name"].clone();
    flow["flow"]["drop_reason_desc"] = hostile.into();
    format!("{flow}\n")
}

#[test]
fn escapes_control_characters_in_all_output() {
    for hostile in [HOSTILE, "\u{202e}", "\u{9b}2J", "\u{7}"] {
        let environment = Environment::new();
        environment.write("flows.jsonl", recording(hostile));
        for line in [
            "learn --input-file flows.jsonl",
            "learn --input-file flows.jsonl -o name",
            "learn --input-file flows.jsonl --dir policies",
            "learn --input-file flows.jsonl --dir policies -o yaml",
            "get --dir policies",
            "get --dir policies -o wide",
            "get --dir policies -o json",
            "get --dir policies -o yaml",
            "diff --dir policies",
            "diff --dir policies -o json",
            "diff --dir policies -o markdown",
            "diff --dir policies -o yaml",
            "promote --all --protect --accept monitor --dry-run --dir policies",
            "export --form native --assume-protect --dir policies",
            "history --dir policies -o json",
            "status --dir policies",
            "status --dir policies -o json",
            "flows --input-file flows.jsonl",
            "flows --input-file flows.jsonl -o wide",
            "flows --input-file flows.jsonl -o json",
            "flows --input-file flows.jsonl --group",
            "flows --input-file flows.jsonl --group -o json",
            "__complete get --dir policies x",
        ] {
            let run = environment.run(line);
            assert!(run.code < 2, "{line}: {run}");
            assert_escaped(line, &run);
        }
    }
}

#[test]
fn escaped_json_keeps_its_values() {
    let environment = Environment::new();
    environment.write("flows.jsonl", recording(HOSTILE));
    let again = environment.run_ok("flows --input-file flows.jsonl -o json");
    let value = |text: &str| serde_json::from_str::<serde_json::Value>(text).unwrap();
    assert_eq!(value(&again), value(&environment.read("flows.jsonl")));
    environment.write("again.jsonl", again);
    let learn = |file: &str| environment.run_ok(&format!("learn --input-file {file}"));
    assert_eq!(learn("again.jsonl"), learn("flows.jsonl"));
    assert!(learn("flows.jsonl").contains("\\u202e"));
}

#[test]
fn an_invalid_name_does_not_affect_other_proposals() {
    let environment = Environment::new();
    environment.write("flows.jsonl", recording::demo() + &recording(HOSTILE));
    let run = environment.run("learn --input-file flows.jsonl --dir policies");
    assert_eq!(run.code, 0, "{run}");
    assert!(run.stdout.contains("deployment-api-ingress created"), "{run}");
    assert!(run.stderr.contains("without a proposal: "), "{run}");
}

#[test]
fn escapes_control_characters_in_errors() {
    let environment = Environment::new();
    let first = recording::first_flow().to_string();
    environment.write("bad.jsonl", format!("{first}\n{HOSTILE}\n"));
    let run = environment.run("learn --input-file bad.jsonl --strict");
    assert_eq!(run.code, 3, "{run}");
    assert_escaped("strict", &run);
    environment.write("state.yaml", format!("kind: [{HOSTILE}"));
    let run = environment.run("learn --input-file flows.jsonl --cluster-state state.yaml");
    assert_eq!(run.code, 3, "{run}");
    assert_escaped("state", &run);
}

//! Policies after their first day. In staging, web calls api, and api calls pay, a database and the API server.

use std::ops::Range;

use crate::environment::{Environment, Run};

mod merge;
mod namespaces;
mod portable;
mod prune;

const STAGING: &str = "--dir policies --cluster-state staging.yaml";
const PROTECT: &str = "promote --protect --accept monitor,unseen --min-window 0s --quiet-period 0s";

fn learned() -> Environment {
    Environment::shared((), || {
        let environment = Environment::with_testdata("gitops");
        learn(&environment, "staging.jsonl");
        environment
    })
}

fn protected() -> Environment {
    Environment::shared((), || {
        let environment = learned();
        environment.run_ok(&format!("{PROTECT} --all -A {STAGING}"));
        environment
    })
}

fn learn(environment: &Environment, input: &str) {
    environment.run_ok(&format!("learn --external addresses --input-file {input} {STAGING}"));
}

/// Learns all calls but that to pay, for each hour of these days after the first recording.
fn learn_days(environment: &Environment, days: Range<i64>, flags: &str) {
    let (flows, start) = (
        environment.read("staging-later.jsonl"),
        "2026-10-01T09:00:00Z".parse::<jiff::Timestamp>().unwrap(),
    );
    let at = |hour: i64| {
        flows
            .replace(
                "2026-11-10T08:00:00Z",
                &(start + jiff::SignedDuration::from_hours(hour)).to_string(),
            )
            .replace(":578", &format!(":1{hour}"))
    };
    environment.write("days.jsonl", (days.start * 24..days.end * 24).map(at).collect::<String>());
    learn(environment, &format!("days.jsonl {flags}"));
}

#[track_caller]
fn edit(environment: &Environment, file: &str, old: &str, new: &str) {
    let text = environment.read(file);
    assert!(text.contains(old), "{text}");
    environment.write(file, text.replace(old, new));
}

/// Runs a command, and checks its exit code and a part of its output.
#[track_caller]
fn expect(environment: &Environment, command: &str, code: i32, part: &str) -> Run {
    let run = environment.run(command);
    assert!(run.code == code && run.to_string().contains(part), "{run}");
    run
}

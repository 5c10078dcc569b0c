//! The filter of Fluent Bit, in `LuaJIT`.

use rstest::rstest;
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::fluent_bit::{Filter, FluentBit};
use crate::pod::Pod;
use crate::sandbox::sandboxed;
use crate::{read, text, wait};

fn filter() -> Filter {
    let script = read("charts/network-enforcer/files/ztunnel.lua");
    Filter::load(&script, "select_line", [("NODE_NAME", "node-0")].into())
}

/// Lines that a real ztunnel wrote.
fn recorded_lines() -> Option<Vec<String>> {
    let log = read(netenf_testkit::shared()?.join("corpora/flows/ztunnel.cri.log"));
    Some(log.lines().map(|line| line.split_once(" F ").unwrap().1.to_owned()).collect())
}

#[rstest]
#[case::error("2026-04-01T14:01:02Z\terror\taccess\tconnection complete\terror=\"reset\"")]
#[case::policy("2026-04-01T14:01:02Z\tinfo\tstate\tdeny policy match\t")]
#[case::spans("2026-04-01T14:01:02Z\tinfo\tstate:proxy{wl=a/b}:inbound{peer=[fd00::1]:4}\tnew\t")]
#[case::unknown_message(r#"{"scope": "ztunnel::state", "message": "new"}"#)]
#[case::unknown_json(r#"{"target":"access"}"#)]
#[case::unknown_text("2026-04-01 INFO access: connection complete")]
#[case::forged_origin(r#"{"scope":"access","log.file.path":"x","k8s.namespace.name":"x"}"#)]
fn passes_a_line_unchanged_with_its_origin(#[case] line: &str) {
    let record = filter().apply(&[("log", line), ("path", "/a.log"), ("stream", "stdout")]);
    let expected = json!({"log": line, "log.file.path": "/a.log", "k8s.node.name": "node-0"});
    assert_eq!(json!(record), expected);
}

#[rstest]
#[case::other_scope("log", "2026-04-01T14:01:02Z\tinfo\txds::client:xds{id=1}\taccess\t")]
#[case::longer_scope("log", "2026-04-01T14:01:02Z\tinfo\tstate::workload\tadded\t")]
#[case::scope_in_text("log", "2026-04-01T14:01:02Z\twarn\tdns\t{\"scope\":\"access\"}")]
#[case::continued_entry("log", "dnsProxy: true")]
#[case::empty("log", "")]
#[case::no_line("stream", "stdout")]
fn drops_other_records(#[case] key: &str, #[case] value: &str) {
    assert_eq!(filter().apply(&[(key, value)]), None);
}

#[test]
fn passes_exactly_the_recorded_lines_about_connections_and_policies() {
    let Some(lines) = recorded_lines() else { return };
    let filter = filter();
    for line in lines {
        let parsed: Value = serde_json::from_str(&line).unwrap();
        let is_wanted = ["access", "ztunnel::state"].contains(&text(&parsed["scope"]));
        let passed = filter.apply(&[("log", &line)]).map(|record| record["log"].clone());
        assert_eq!(passed, is_wanted.then_some(line));
    }
}

#[test]
fn the_agent_understands_the_recorded_lines_and_counts_a_damaged_one() {
    let Some(mut lines) = recorded_lines() else { return };
    lines.push(r#"{"scope":"access","mess"#.to_owned());
    sandboxed(|| {
        let cluster = Cluster::start();
        cluster.install("controller.wnpStatusUpdateInterval=1s").unwrap();
        let (_agent, fluent_bit) = (Pod::agent(&cluster), FluentBit::create(&cluster));
        fluent_bit.write_log("istio-system", &lines);
        wait("the agent accepts logs", || fluent_bit.flush().is_ok());
        let status = || cluster.get("flowsources")["items"][0]["status"].clone();
        // 58 access lines, 27 policy lines and the damaged one, which may be counted first.
        wait("all lines are counted", || status()["received"].as_u64() >= Some(86));
        let status = status();
        assert_eq!([&status["received"], &status["unreadable"]], [86, 1], "{status}");
    });
}

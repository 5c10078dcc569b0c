//! `cargo run -p xtask -- bench verdicts`: `violations` and the preflight, beside few and beside
//! many cluster-wide policies.

use std::fmt::Write as _;
use std::fs::{self, File};
use std::io::Write as _;
use std::path::Path;
use std::process::Command;

use anyhow::Context as _;
use serde_json::{Value, json};

use super::measure::{self, Measurement, median};
use super::{build_release, check_tools, describe_machine, output, print_progress, target_folder};

/// How often each command runs, in turn.
const ROUNDS: usize = 5;

/// The numbers of workloads. Each opens ten connections.
const WORKLOADS: [usize; 2] = [1_000, 10_000];

/// The numbers of `ClusterNetworkPolicy` objects that are compared.
const POLICIES: [usize; 2] = [10, 1_000];

/// The commands. The first only reads the cluster-wide policies.
const COMMANDS: [(&str, &str); 3] = [
    ("reading", "learn --input-file {work}/one-flow.jsonl"),
    ("`violations`", "violations -A --dir {work}/folder --input-file {work}/flows.jsonl"),
    (
        "preflight",
        "promote --all -A --protect --dry-run --dir {work}/folder \
         --accept window,quiet,enforcer,dns,traffic --accept-uncovered all",
    ),
];

/// Runs the benchmark, and prints a table.
pub fn run() -> anyhow::Result<()> {
    check_tools()?;
    print_progress("building kubectl-netenf and generate-flows (release)");
    let release = build_release(&["-p", "kubectl-netenf", "-p", "netenf-testkit", "--bins"])?;
    let work = target_folder()?.join("bench/verdicts");
    let work = work.to_str().context("the target folder is not UTF-8")?;
    let mut report = describe_machine()?;
    let [few, many] = POLICIES;
    write!(
        report,
        "\nCPU seconds, medians of {ROUNDS} runs in turn, without reading the policies:\n\n\
         | command | workloads | beside {few} | beside {many} | ratio |\n|---|---|---|---|---|\n"
    )?;
    for workloads in WORKLOADS {
        print_progress(&format!("{workloads} workloads"));
        prepare(&release, work, workloads)?;
        let seconds = measure_commands(&release.join("kubectl-netenf"), work)?;
        for ((name, _), [few, many]) in COMMANDS.iter().zip(&seconds).skip(1) {
            let (few, many) = (few - seconds[0][0], many - seconds[0][1]);
            writeln!(
                report,
                "| {name} | {workloads} | {few:.2} | {many:.2} | {:.2} |",
                many / few
            )?;
        }
        let [few, many] = seconds[0];
        writeln!(report, "| reading the policies | | {few:.2} | {many:.2} | |")?;
    }
    std::io::stdout().write_all(report.as_bytes()).context("cannot print the results")
}

/// Writes a recording, a folder with its policies in monitor mode, and the cluster-wide policies.
fn prepare(release: &Path, work: &str, workloads: usize) -> anyhow::Result<()> {
    if Path::new(work).exists() {
        fs::remove_dir_all(work)?;
    }
    fs::create_dir_all(work)?;
    let (edges, flows) = (workloads * 10, workloads * 100);
    for (file, options) in [
        ("flows", format!("--workloads {workloads} --edges {edges} --flows {flows}")),
        ("one-flow", "--flows 1".to_owned()),
    ] {
        let recording = File::create(format!("{work}/{file}.jsonl"))?;
        output(
            Command::new(release.join("generate-flows")).args(options.split(' ')).stdout(recording),
        )?;
    }
    for command in [
        "learn -A --dir {work}/folder --input-file {work}/flows.jsonl",
        "promote --all -A --monitor --yes --dir {work}/folder",
    ] {
        output(Command::new(release.join("kubectl-netenf")).args(arguments(command, work)))?;
    }
    for count in POLICIES {
        let items: Vec<Value> = (0..count).map(cluster_policy).collect();
        let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
        fs::write(format!("{work}/{count}.json"), list.to_string())?;
    }
    Ok(())
}

/// The median CPU seconds of each command, beside each number of policies.
fn measure_commands(plugin: &Path, work: &str) -> anyhow::Result<[[f64; 2]; 3]> {
    let mut runs: [[Vec<Measurement>; 2]; 3] = Default::default();
    for _ in 0..ROUNDS {
        for ((_, command), runs) in COMMANDS.iter().zip(&mut runs) {
            for (count, runs) in POLICIES.iter().zip(runs) {
                let words =
                    arguments(&format!("{command} --cluster-state {{work}}/{count}.json"), work);
                runs.push(measure::run(
                    plugin,
                    &words.iter().map(String::as_str).collect::<Vec<_>>(),
                )?);
            }
        }
    }
    Ok(runs.map(|runs| runs.map(|runs| median(&runs)).map(|median| median.user + median.system)))
}

fn arguments(command: &str, work: &str) -> Vec<String> {
    command.split(' ').map(|word| word.replace("{work}", work)).collect()
}

/// A policy for every pod with 25 rules in each direction. Each rule has a peer of its own, and
/// none matches.
fn cluster_policy(number: usize) -> Value {
    let peer = |index: usize, has_networks: bool| {
        let rule = number * 25 + index;
        let selector = json!({"matchLabels": {"unused": format!("value-{rule}")}});
        match index % 3 {
            0 if has_networks => {
                json!({"networks": [format!("240.{}.{}.0/24", rule / 256, rule % 256)]})
            }
            1 => json!({"namespaces": selector}),
            _ => json!({"pods": {"namespaceSelector": {}, "podSelector": selector}}),
        }
    };
    let rules = |field: &str| -> Vec<Value> {
        (0..25)
            .map(|index| json!({"action": "Deny", field: [peer(index, field == "to")]}))
            .collect()
    };
    json!({
        "apiVersion": "policy.networking.k8s.io/v1alpha2",
        "kind": "ClusterNetworkPolicy",
        "metadata": {"name": format!("policy-{number}")},
        "spec": {"tier": "Admin", "priority": number, "subject": {"namespaces": {}}, "ingress": rules("from"), "egress": rules("to")},
    })
}

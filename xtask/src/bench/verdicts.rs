//! The section `verdicts`: `violations` and the preflight, beside few and beside many cluster-wide
//! policies.

use std::fs;

use netenf_testkit::benchmark::{at_most, grouped, scaled, table, targets};
use netenf_testkit::generate::{Traffic, unmatched_cluster_policy, with_policies};
use serde_json::{Value, json};

use super::{Setup, measure, output};

const RUNS: usize = 3;

/// The numbers of workloads. Each opens ten connections.
pub(super) const WORKLOADS: [usize; 2] = [1_000, 10_000];

/// The files of `ClusterNetworkPolicy` objects that are compared, with the number of objects.
const POLICIES: [(&str, usize); 2] = [("few.json", 10), ("many.json", 1_000)];

const PREFLIGHT: &str = "promote --all -A --protect --dry-run \
    --accept window,new-rules,enforcer,dns,traffic,monitor,open,blocked,restart,unseen \
    --deny-uncovered all";

/// The commands, in two parts. The first command only reads the cluster-wide policies.
pub(super) const COMMANDS: [(&str, [&str; 2]); 4] = [
    ("reading the policies", ["learn", "--input-file one-flow.jsonl"]),
    ("`violations`", ["violations -A", "--dir folder --input-file flows.jsonl"]),
    ("preflight", [PREFLIGHT, "--dir folder"]),
    ("preflight with objects", [PREFLIGHT, "--dir with-objects --cluster-state state.json"]),
];

pub(super) fn run(setup: &Setup) -> anyhow::Result<String> {
    let one_flow = Traffic { flows: 1, ..Traffic::default() };
    setup.write_file("one-flow.jsonl", setup.generate_flows(&one_flow))?;
    for (file, count) in POLICIES {
        let items: Vec<Value> = (0..scaled(count)).map(unmatched_cluster_policy).collect();
        let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
        fs::write(setup.work.join(file), list.to_string())?;
    }
    let commands = COMMANDS.iter().flat_map(|(_, [verb, input])| {
        POLICIES.map(|(file, _)| setup.plugin(&format!("{verb} {input} --cluster-state {file}")))
    });
    let commands: Vec<_> = commands.collect();
    let (mut rows, mut target_rows) = (Vec::new(), Vec::new());
    for workloads in WORKLOADS.map(scaled) {
        write_folder_with_objects(setup, workloads)?;
        write_folder(setup, workloads)?;
        let medians = measure::in_turn(RUNS, &commands)?;
        fs::remove_dir_all(setup.work.join("folder"))?;
        fs::remove_dir_all(setup.work.join("with-objects"))?;
        let (reading, workloads) = (&medians[..2], grouped(workloads));
        for ((name, _), pair) in COMMANDS.iter().zip(medians.chunks(2)).skip(1) {
            let [few, many] = [0, 1].map(|side| pair[side].cpu - reading[side].cpu);
            rows.push(format!("{name} | {workloads} | {few:.2} | {many:.2}"));
            let figure = format!("{name}, {workloads} workloads: ratio");
            target_rows.push(at_most(&figure, many / few, 2.0));
        }
        let (name, few, many) = (COMMANDS[0].0, reading[0].cpu, reading[1].cpu);
        rows.push(format!("{name} | {workloads} | {few:.2} | {many:.2}"));
    }
    Ok(table("command | workloads | CPU s beside few | beside many", rows) + &targets(target_rows))
}

/// Writes a recording, and a folder with its policies in monitor mode.
pub(super) fn write_folder(setup: &Setup, workloads: usize) -> anyhow::Result<()> {
    let (edges, flows) = (workloads * 10, workloads as u64 * 100);
    let traffic = Traffic { flows, workloads, edges, ..Traffic::default() };
    setup.write_file("flows.jsonl", setup.generate_flows(&traffic))?;
    output(&mut setup.plugin("learn -A --dir folder --input-file flows.jsonl"))?;
    output(&mut setup.plugin("promote --all -A --monitor --yes --dir folder"))?;
    Ok(())
}

/// Writes the objects of a cluster that has NetworkPolicies, and a folder with monitored policies
/// for it.
pub(super) fn write_folder_with_objects(setup: &Setup, workloads: usize) -> anyhow::Result<()> {
    fs::write(setup.work.join("state.json"), with_policies::objects(workloads))?;
    fs::write(setup.work.join("flows.jsonl"), with_policies::flows(workloads))?;
    let learn = "learn -A --dir with-objects --input-file flows.jsonl --cluster-state state.json";
    output(&mut setup.plugin(learn))?;
    output(&mut setup.plugin("promote --all -A --monitor --yes --dir with-objects"))?;
    Ok(())
}

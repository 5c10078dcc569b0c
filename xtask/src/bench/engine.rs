//! `cargo run --release -p xtask -- bench engine`: compares the policy engine with that of
//! kube-network-policies.
//!
//! ```text
//! cluster -> objects, packets, changes ─┬─ crates/analysis/examples/measure ─┬─> tables
//!            as JSON lines              └─ tests/peers/knp-oracle ───────────┘
//! ```

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, ensure};
use serde::Deserialize;

use self::cluster::Size;
use super::measure::megabytes;
use super::{
    build_release, describe_machine, load_average, output, peer_program, print_progress,
    target_folder,
};

mod cluster;

/// How often each program runs on each cluster. The programs run in turn.
const ROUNDS: usize = 3;

/// The numbers of pods, `NetworkPolicy` and `ClusterNetworkPolicy` objects of each cluster.
const SIZES: [(u32, u32, u32); 11] = [
    (1_000, 0, 0),
    (1_000, 1, 0),
    (1_000, 100, 0),
    (1_000, 1_000, 0),
    (1_000, 0, 1),
    (1_000, 0, 10),
    (1_000, 0, 100),
    (1_000, 0, 1_000),
    (15_000, 10, 10),
    (100_000, 10, 10),
    (100_000, 100, 1_000),
];

/// Clusters with at least this many pods are in the tables of memory and updates.
const LARGE: u32 = 15_000;

/// The output of a program. Times are in nanoseconds, and memory is in bytes.
#[derive(Debug, Clone, Deserialize)]
struct Measurement {
    resident: u64,
    verdicts: Vec<String>,
    verdict: Times,
    updates: BTreeMap<String, Times>,
}

#[derive(Debug, Clone, Copy, Deserialize)]
struct Times {
    least: u64,
    median: u64,
    p99: u64,
}

/// The results of one cluster.
struct Row {
    size: Size,
    ours: Measurement,
    reference: Measurement,
}

/// Runs the benchmark.
pub fn run() -> anyhow::Result<()> {
    let ours = build()?;
    let reference = peer_program("knp-oracle")?;
    let mut report = describe_machine()?;
    let rows: Vec<Row> = SIZES
        .into_iter()
        .map(|(pods, network_policies, cluster_policies)| {
            measure(&ours, &reference, Size { pods, network_policies, cluster_policies })
        })
        .collect::<anyhow::Result<_>>()?;
    write_verdicts(&rows, &mut report);
    write_memory(&rows, &mut report);
    write_updates(&rows, &mut report);
    let _ = writeln!(report, "\nLoad average at the end: {}.", load_average()?);
    std::io::stdout().write_all(report.as_bytes()).context("cannot print the results")
}

fn build() -> anyhow::Result<PathBuf> {
    print_progress("building the example measure (release)");
    let release = build_release(&["-p", "netenf-analysis", "--example", "measure"])?;
    Ok(release.join("examples/measure"))
}

fn measure(ours: &Path, reference: &Path, size: Size) -> anyhow::Result<Row> {
    let folder = target_folder()?.join("bench");
    std::fs::create_dir_all(&folder)?;
    let cluster = folder.join("cluster.jsonl");
    let file = File::create(&cluster).context("cannot write the cluster")?;
    let mut file = BufWriter::new(file);
    cluster::write(size, &mut file)?;
    file.flush()?;
    let (mut our_runs, mut reference_runs) = (Vec::new(), Vec::new());
    for round in 1..=ROUNDS {
        print_progress(&format!(
            "{size:?}, round {round} of {ROUNDS}, load average {}",
            load_average()?
        ));
        our_runs.push(run_on(ours, &[], &cluster)?);
        reference_runs.push(run_on(reference, &["measure"], &cluster)?);
    }
    let (ours, reference) = (median(&our_runs), median(&reference_runs));
    // The reference may have too little time for all packets.
    let common = reference.verdicts.len();
    ensure!(ours.verdicts[..common] == reference.verdicts, "{size:?}: the verdicts differ");
    Ok(Row { size, ours, reference })
}

/// Runs a program, pinned to the last core.
fn run_on(program: &Path, arguments: &[&str], cluster: &Path) -> anyhow::Result<Measurement> {
    let cores = std::thread::available_parallelism()?.get();
    let mut taskset = Command::new("taskset");
    taskset.args(["--cpu-list", &(cores - 1).to_string()]).arg(program).args(arguments);
    let printed = output(taskset.stdin(File::open(cluster)?))?;
    serde_json::from_str(&printed)
        .with_context(|| format!("the output of {} is not valid", program.display()))
}

/// The median of each value.
fn median(runs: &[Measurement]) -> Measurement {
    let value = |of: &dyn Fn(&Measurement) -> u64| {
        let mut all: Vec<u64> = runs.iter().map(of).collect();
        all.sort_unstable();
        all[all.len() / 2]
    };
    let times = |of: &dyn Fn(&Measurement) -> Times| Times {
        least: value(&|run| of(run).least),
        median: value(&|run| of(run).median),
        p99: value(&|run| of(run).p99),
    };
    let update = |what: &String| (what.clone(), times(&|run| run.updates[what]));
    Measurement {
        resident: value(&|run| run.resident),
        verdict: times(&|run| run.verdict),
        updates: runs[0].updates.keys().map(update).collect(),
        // The shortest list: all runs have these verdicts.
        verdicts: runs
            .iter()
            .map(|run| run.verdicts.clone())
            .min_by_key(Vec::len)
            .unwrap_or_default(),
    }
}

fn write_verdicts(rows: &[Row], report: &mut String) {
    let _ = write!(
        report,
        "\nOne verdict, medians of {ROUNDS} interleaved runs:\n\n\
         | pods | NetworkPolicies | ClusterNetworkPolicies × 25 rules | ours p50 | ours p99 | reference least | reference p50 | × p50 |\n\
         |---|---|---|---|---|---|---|---|\n"
    );
    for Row { size, ours, reference } in rows {
        let _ = writeln!(
            report,
            "| {} | {} | {} | {} | {} | {} | {} | {} |",
            size.pods,
            size.network_policies,
            size.cluster_policies,
            format_time(ours.verdict.median),
            format_time(ours.verdict.p99),
            format_time(reference.verdict.least),
            format_time(reference.verdict.median),
            reference.verdict.median / ours.verdict.median.max(1),
        );
    }
}

fn write_memory(rows: &[Row], report: &mut String) {
    let _ = write!(
        report,
        "\nResident memory after the whole cluster was read, before the first packet:\n\n\
         | pods | NetworkPolicies | ClusterNetworkPolicies | ours MB | reference MB |\n|---|---|---|---|---|\n"
    );
    for Row { size, ours, reference } in rows.iter().filter(|row| row.size.pods >= LARGE) {
        let _ = writeln!(
            report,
            "| {} | {} | {} | {:.0} | {:.0} |",
            size.pods,
            size.network_policies,
            size.cluster_policies,
            megabytes(ours.resident),
            megabytes(reference.resident),
        );
    }
}

fn write_updates(rows: &[Row], report: &mut String) {
    let _ = write!(
        report,
        "\nTime from a change until verdicts use it (p50, p99):\n\n\
         | pods | NetworkPolicies | ClusterNetworkPolicies | change | ours | reference |\n|---|---|---|---|---|---|\n"
    );
    for Row { size, ours, reference } in rows.iter().filter(|row| row.size.pods >= LARGE) {
        for (change, own) in &ours.updates {
            let other = reference.updates[change];
            let _ = writeln!(
                report,
                "| {} | {} | {} | {change} | {}, {} | {}, {} |",
                size.pods,
                size.network_policies,
                size.cluster_policies,
                format_time(own.median),
                format_time(own.p99),
                format_time(other.median),
                format_time(other.p99),
            );
        }
    }
}

/// Formats a time with about three digits.
fn format_time(nanoseconds: u64) -> String {
    match nanoseconds {
        0..1_000 => format!("{nanoseconds} ns"),
        1_000..1_000_000 => format!("{}.{} µs", nanoseconds / 1_000, nanoseconds / 100 % 10),
        _ => format!("{}.{} ms", nanoseconds / 1_000_000, nanoseconds / 100_000 % 10),
    }
}

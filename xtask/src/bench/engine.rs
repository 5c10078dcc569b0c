//! The section `engine`: compares the policy engine, a library, with that of kube-network-policies.
//!
//! ```text
//! cluster -> objects, packets, changes ─┬─ xtask/measure-engine ───┬─> tables
//!            as JSON lines              └─ tests/peers/knp-oracle ─┘
//! ```

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufWriter, Write as _};
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use netenf_testkit::benchmark::{self, at_most, grouped, median, scaled, table, targets};
use serde::Deserialize;

use self::cluster::Size;
use super::{Setup, measure, output, peer_program};

mod cluster;

const RUNS: usize = 3;

/// The numbers of pods, `NetworkPolicy` and `ClusterNetworkPolicy` objects of each cluster. The
/// targets and the times of changes are those of the last one.
const SIZES: [[usize; 3]; 3] = [[1_000, 1_000, 0], [100_000, 10, 10], [100_000, 100, 1_000]];

/// The output of a program.
#[derive(Debug, Deserialize)]
struct Measurement {
    /// In bytes.
    resident: u64,
    verdicts: Vec<String>,
    verdict: Times,
    updates: BTreeMap<String, Times>,
}

/// In nanoseconds.
#[derive(Debug, Deserialize)]
struct Times {
    median: f64,
    p99: f64,
}

/// Our runs on one cluster, and those of the peer.
type Runs = [Vec<Measurement>; 2];

pub(super) fn run(setup: &Setup) -> anyhow::Result<String> {
    let peer = peer_program("knp-oracle")?;
    let (mut rows, mut runs) = (Vec::new(), Runs::default());
    for size in SIZES {
        let size = size.map(scaled);
        let [pods, network_policies, cluster_policies] = size.map(u32::try_from);
        let (network_policies, cluster_policies) = (network_policies?, cluster_policies?);
        // Each namespace needs a pod.
        let pods = pods?.max(cluster::NAMESPACES);
        runs = measure_both(setup, &peer, Size { pods, network_policies, cluster_policies })?;
        let [verdict, peer_verdict] = medians(&runs, |run| run.verdict.median).map(format_time);
        let p99 = format_time(medians(&runs, |run| run.verdict.p99)[0]);
        let memory = medians(&runs, |run| measure::megabytes(run.resident)).map(grouped);
        let (size, memory) = (size.map(grouped).join(" | "), memory.join(" | "));
        rows.push(format!("{size} | {verdict} | {p99} | {peer_verdict} | {memory}"));
    }
    let header = "pods | NetworkPolicies | ClusterNetworkPolicies | verdict, median | p99 | \
        peer's median | memory MB | peer's memory MB";
    Ok(table(header, rows) + &changes_and_targets(&runs))
}

fn changes_and_targets(runs: &Runs) -> String {
    let change = |name: &str| medians(runs, |run| run.updates[name].median);
    let row = |name: &String| format!("{name} | {}", change(name).map(format_time).join(" | "));
    let changes = table("change of | median | peer's median", runs[0][0].updates.keys().map(row));
    let targets = targets([
        at_most("verdict, median: µs", medians(runs, |run| run.verdict.median)[0] / 1e3, 1.0),
        at_most("verdict, p99: µs", medians(runs, |run| run.verdict.p99)[0] / 1e3, 5.0),
        at_most("change of a pod: µs", change("a pod's labels")[0] / 1e3, 50.0),
        at_most("change of a policy: ms", change("a ClusterNetworkPolicy")[0] / 1e6, 50.0),
    ]);
    changes + &targets
}

/// Runs both programs in turn, each on one core, and checks that their verdicts are equal.
fn measure_both(setup: &Setup, peer: &Path, size: Size) -> anyhow::Result<Runs> {
    let path = setup.work.join("cluster.jsonl");
    let mut file = BufWriter::new(File::create(&path)?);
    cluster::write(size, &mut file)?;
    file.flush()?;
    let run = |program: &Path, arguments: &[&str]| -> anyhow::Result<Measurement> {
        let mut command = measure::on_one_core()?;
        let printed = output(command.arg(program).args(arguments).stdin(File::open(&path)?))?;
        serde_json::from_str(&printed)
            .with_context(|| format!("the output of {} is not valid", program.display()))
    };
    let mut runs = Runs::default();
    for _ in 0..benchmark::runs(RUNS) {
        let ours = run(&setup.programs.join("measure-engine"), &[])?;
        let theirs = run(peer, &["measure"])?;
        // The peer may have too little time for all packets.
        ensure!(ours.verdicts.starts_with(&theirs.verdicts), "{size:?}: the verdicts differ");
        runs[0].push(ours);
        runs[1].push(theirs);
    }
    Ok(runs)
}

/// Our median of a value, and that of the peer.
fn medians(runs: &Runs, value: impl Fn(&Measurement) -> f64) -> [f64; 2] {
    runs.each_ref().map(|runs| median(runs.iter().map(&value)))
}

fn format_time(nanoseconds: f64) -> String {
    let decimals = usize::from(nanoseconds >= 1e3);
    format!("{:.decimals$?}", Duration::from_secs_f64(nanoseconds / 1e9))
}

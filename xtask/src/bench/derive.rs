//! `cargo run -p xtask -- bench derive`: derives the policies of Kubeflow, beside np-guard.

use std::fmt::Write as _;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;

use super::measure::{self, Measurement, median};
use super::{
    build_release, check_tools, describe_machine, peer_program, print_progress, target_folder,
};
use crate::root;

/// How often each program runs, in turn.
const ROUNDS: usize = 11;

/// The length of Kubeflow's rendered manifests with their CRDs.
const LINES_WITH_CRDS: usize = 215_000;

/// Runs the benchmark, and prints a table.
pub fn run() -> anyhow::Result<()> {
    check_tools()?;
    print_progress("building kubectl-netenf (release) and nettop");
    let release = build_release(&["-p", "kubectl-netenf"])?;
    let programs = [release.join("kubectl-netenf"), peer_program("nettop")?];
    let plain = root().join("../shared/corpora/manifests/kubeflow/input/kubeflow.yaml");
    anyhow::ensure!(
        plain.exists(),
        "the benchmark needs the shared test data at {}",
        plain.display()
    );
    let mut report = describe_machine()?;
    report.push_str(
        "\n| lines | program | wall s (range) | user s | peak RSS MB |\n|---|---|---|---|---|\n",
    );
    for file in [plain.clone(), with_definitions(&plain)?] {
        let path = file.to_str().context("the path is not UTF-8")?;
        let arguments: [&[&str]; 2] = [
            &["derive", "--enforcer", "calico", "-f", path],
            &["-q", "-netpols", "-format", "yaml", "-dirpath", path],
        ];
        let mut runs: [Vec<Measurement>; 2] = Default::default();
        for index in (0..2 * ROUNDS).map(|run| run % 2) {
            runs[index].push(measure::run(&programs[index], arguments[index])?);
        }
        let lines = std::fs::read_to_string(&file)?.lines().count();
        for (name, runs) in ["derive", "nettop"].iter().zip(&runs) {
            let median = median(runs);
            let wall = measure::range(runs, &median);
            writeln!(
                report,
                "| {lines} | `{name}` | {wall} | {:.2} | {:.0} |",
                median.user, median.peak
            )?;
        }
    }
    std::io::stdout().write_all(report.as_bytes()).context("cannot print the results")
}

/// Writes the manifests with as many lines of CRDs as Kubeflow has. The test data lacks its own, so
/// they are renamed copies of Cilium's.
fn with_definitions(manifests: &Path) -> anyhow::Result<PathBuf> {
    let definition = std::fs::read_to_string(
        peer_program("hubble")?.with_file_name("data/ciliumnetworkpolicies.yaml"),
    )?;
    let mut text = std::fs::read_to_string(manifests)?;
    for number in 0..(LINES_WITH_CRDS - text.lines().count()).div_ceil(definition.lines().count()) {
        write!(
            text,
            "\n---\n{}",
            definition.replace("cilium.io", &format!("copy{number}.example.com"))
        )?;
    }
    let folder = target_folder()?.join("bench");
    std::fs::create_dir_all(&folder)?;
    let file = folder.join("kubeflow-with-crds.yaml");
    std::fs::write(&file, text)?;
    Ok(file)
}

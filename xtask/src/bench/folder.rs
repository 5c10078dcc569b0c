//! `cargo run -p xtask -- bench folder`: learns into a folder of 2,000 objects, learns the same
//! recording again, and reads the folder with `check`.

use std::fmt::Write as _;
use std::fs::{self, File};
use std::io::Write as _;
use std::path::Path;
use std::process::Command;

use anyhow::Context as _;

use super::measure::{self, Measurement, median};
use super::{build_release, check_tools, describe_machine, output, print_progress, target_folder};

/// How often each command runs, in turn.
const ROUNDS: usize = 5;

/// The options of `generate-flows`.
const RECORDING: &str = "--workloads 1000 --edges 10000 --flows 250000";

const PROMOTE: &str = "promote --all --yes";

/// Checks a connection of the recording.
const CHECK: &str = "check --assume-protect -n orders \
    --from statefulset/token-admin-2 --to deployment/token-store:9092";

/// The rows of the table, in the order of [`measure_round`].
const STEPS: [&str; 4] = [
    "`learn` into an empty folder",
    "`learn` again, into the proposals",
    "`check` with the promoted policies",
    "`learn` again, beside the promoted policies",
];

/// Runs the benchmark, and prints a table.
pub fn run() -> anyhow::Result<()> {
    check_tools()?;
    print_progress("building kubectl-netenf and generate-flows (release)");
    let release = build_release(&["-p", "kubectl-netenf", "-p", "netenf-testkit", "--bins"])?;
    let work = target_folder()?.join("bench");
    fs::create_dir_all(&work)?;
    let flows = work.join("folder-flows.jsonl");
    let mut generate = Command::new(release.join("generate-flows"));
    output(generate.args(RECORDING.split(' ')).stdout(File::create(&flows)?))?;
    let mut report = describe_machine()?;
    let mut rounds = Vec::new();
    for round in 1..=ROUNDS {
        print_progress(&format!("round {round} of {ROUNDS}"));
        rounds.push(measure_round(&release.join("kubectl-netenf"), &flows, &work.join("folder"))?);
    }
    write!(
        report,
        "\n`generate-flows {RECORDING}`, medians of {ROUNDS} runs in turn:\n\n\
         | command | CPU s | wall s (range) | peak RSS MB |\n|---|---|---|---|\n"
    )?;
    for (index, step) in STEPS.iter().enumerate() {
        let runs: Vec<Measurement> = rounds.iter().map(|round| round[index]).collect();
        let median = median(&runs);
        let (cpu, wall) = (median.user + median.system, measure::range(&runs, &median));
        writeln!(report, "| {step} | {cpu:.2} | {wall} | {:.0} |", median.peak)?;
    }
    std::io::stdout().write_all(report.as_bytes()).context("cannot print the results")
}

/// Measures each of the [`STEPS`] once, in a new folder.
fn measure_round(plugin: &Path, flows: &Path, folder: &Path) -> anyhow::Result<[Measurement; 4]> {
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    let folder = folder.to_str().context("the target folder is not UTF-8")?;
    let arguments = |words: &'static str| words.split(' ').chain(["--dir", folder]).collect();
    let [learn, promote, check]: [Vec<&str>; 3] = ["learn", PROMOTE, CHECK].map(arguments);
    let first = measure::run_with_file(plugin, &learn, flows)?;
    let again = measure::run_with_file(plugin, &learn, flows)?;
    measure::run(plugin, &promote)?;
    let checked = measure::run(plugin, &check)?;
    Ok([first, again, checked, measure::run_with_file(plugin, &learn, flows)?])
}

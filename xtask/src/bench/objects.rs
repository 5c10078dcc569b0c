//! `cargo run -p xtask -- bench objects`: reads the objects of large clusters with `check` and
//! `explain`.

use std::fmt::Write as _;
use std::fs::File;
use std::io::Write as _;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use anyhow::{Context as _, ensure};

use super::measure::{self, Measurement, median};
use super::{build_release, check_tools, describe_machine, print_progress, target_folder};

/// How often each command runs.
const ROUNDS: usize = 3;

/// Numbers of pods, the format in which kubectl prints them, and the command.
const RUNS: [(&str, &str, &[&str]); 6] = [
    ("10000", "yaml", &CHECK),
    ("100000", "yaml", &CHECK),
    ("10000", "json", &CHECK),
    ("100000", "json", &CHECK),
    ("8000", "yaml", &["explain"]),
    ("80000", "yaml", &["explain"]),
];

const CHECK: [&str; 5] =
    ["check", "--from", "team-0/deployment/service-0", "--to", "team-0/deployment/service-1:8080"];

/// Runs the benchmark, and prints a table.
pub fn run() -> anyhow::Result<()> {
    check_tools()?;
    print_progress("building kubectl-netenf and generate-objects (release)");
    let release = build_release(&["-p", "kubectl-netenf", "-p", "netenf-testkit", "--bins"])?;
    let folder = target_folder()?.join("bench");
    std::fs::create_dir_all(&folder)?;
    let mut report = describe_machine()?;
    report.push_str(
        "\n| command | pods | format | MB | wall s (range) | user s | peak RSS MB |\n|---|---|---|---|---|---|---|\n",
    );
    for (pods, format, command) in RUNS {
        let file = folder.join(format!("state-{pods}.{format}"));
        if !file.exists() {
            write_objects(&release.join("generate-objects"), pods, format, &file)?;
        }
        print_progress(&format!("{} with {pods} pods as {format}", command[0]));
        let path = file.to_str().context("the target folder is not UTF-8")?;
        let arguments = [command, &["--cluster-state", path]].concat();
        let runs: Vec<Measurement> = (0..ROUNDS)
            .map(|_| measure::run(&release.join("kubectl-netenf"), &arguments))
            .collect::<anyhow::Result<_>>()?;
        let median = median(&runs);
        let _ = writeln!(
            report,
            "| `{}` | {pods} | {format} | {:.0} | {} | {:.2} | {:.0} |",
            command[0],
            measure::megabytes(std::fs::metadata(&file)?.len()),
            measure::range(&runs, &median),
            median.user,
            median.peak,
        );
    }
    std::io::stdout().write_all(report.as_bytes()).context("cannot print the results")
}

fn write_objects(
    generator: &std::path::Path,
    pods: &str,
    format: &str,
    file: &PathBuf,
) -> anyhow::Result<()> {
    print_progress(&format!("writing {}", file.display()));
    let out = File::create(file).with_context(|| format!("cannot write {}", file.display()))?;
    let mut generate = Command::new(generator);
    let status = generate.args([pods, format]).stdout(out).stdin(Stdio::null()).status()?;
    ensure!(status.success(), "generate-objects failed: {status}");
    Ok(())
}

//! `cargo run -p xtask -- bench`: compares `kubectl-netenf` with `hubble` on the same recording.
//!
//! ```text
//! generate-flows -> synthetic recording -> netenf learn and hubble observe, in turn, on one core
//!                -> long pipe           -> netenf learn: peak memory
//! ```
//!
//! The results are printed to standard output, as the tables of docs/performance.md, and the
//! progress to standard error. Missing tools are an error that names their Debian packages.

use std::fmt::Write as _;
use std::fs::File;
use std::io::{BufRead, BufReader, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, bail, ensure};

use self::measure::{Measurement, median};
use crate::root;

pub mod derive;
pub mod engine;
pub mod folder;
mod measure;
pub mod objects;
pub mod verdicts;

/// The measuring tools, and their Debian packages.
const TOOLS: [(&str, &str); 3] =
    [("/usr/bin/time", "time"), ("taskset", "util-linux"), ("hyperfine", "hyperfine")];

/// How often each command runs. The commands run in turn.
const ROUNDS: usize = 5;

/// How many lines of the recording are checked for hubble's exact format.
const CHECKED_LINES: usize = 5_000;

/// Options of `generate-flows` for a cluster with 5,000 workloads.
const LARGE_CLUSTER: &str = "--workloads 5000 --namespaces 100 --nodes 100";

/// The numbers of edges and flows in the recordings of that cluster.
const RECORDINGS: [(u64, u64); 4] =
    [(50_000, 1_000_000), (50_000, 10_000_000), (100_000, 1_000_000), (100_000, 10_000_000)];

/// The paths of the measured programs.
struct Programs {
    netenf: PathBuf,
    generator: PathBuf,
    hubble: PathBuf,
}

/// Runs the benchmark.
pub fn run() -> anyhow::Result<()> {
    check_tools()?;
    let programs = Programs::build()?;
    let folder = target_folder()?.join("bench");
    std::fs::create_dir_all(&folder)?;
    let flows = folder.join("flows.jsonl");
    programs.record(&flows)?;
    programs.check_format(&flows)?;
    let mut report = describe_machine()?;
    programs.compare(&flows, &mut report)?;
    programs.measure_memory(&mut report)?;
    programs.measure_start(&folder, &mut report)?;
    let _ = writeln!(report, "\nLoad average at the end: {}.", load_average()?);
    std::io::stdout().write_all(report.as_bytes()).context("cannot print the results")
}

fn check_tools() -> anyhow::Result<()> {
    let is_missing = |tool: &str| {
        let mut version = Command::new(tool);
        version.arg("--version").stdout(Stdio::null()).stderr(Stdio::null());
        !version.status().is_ok_and(|status| status.success())
    };
    let missing: Vec<&str> =
        TOOLS.iter().filter(|(tool, _)| is_missing(tool)).map(|(_, package)| *package).collect();
    ensure!(missing.is_empty(), "missing tools: apt-get install {}", missing.join(" "));
    Ok(())
}

/// Builds what `selection` names with optimizations, and returns the folder of the programs.
fn build_release(selection: &[&str]) -> anyhow::Result<PathBuf> {
    let mut build = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    build.args(["build", "--locked", "--quiet", "--release"]).args(selection).current_dir(root());
    output(build.env("CARGO_TARGET_DIR", target_folder()?))?;
    Ok(target_folder()?.join("release"))
}

/// Builds a peer of `tests/peers`, and returns its path.
fn peer_program(name: &str) -> anyhow::Result<PathBuf> {
    Ok(output(Command::new(root().join("tests/peers/build.sh")).arg(name))?.trim().into())
}

/// The target folder of cargo, which contains this program in the folder of a profile.
fn target_folder() -> anyhow::Result<PathBuf> {
    let program = std::env::current_exe()?;
    let target = program.parent().and_then(Path::parent).context("xtask was not built by cargo")?;
    Ok(target.to_owned())
}

fn print_progress(progress: &str) {
    let _ = writeln!(std::io::stderr(), "bench: {progress}");
}

fn load_average() -> anyhow::Result<String> {
    let load = std::fs::read_to_string("/proc/loadavg").context("cannot read the load average")?;
    Ok(load.split(' ').next().unwrap_or_default().to_owned())
}

/// Describes the machine, with the date.
fn describe_machine() -> anyhow::Result<String> {
    let processors =
        std::fs::read_to_string("/proc/cpuinfo").context("cannot read /proc/cpuinfo")?;
    let models = processors.lines().filter_map(|line| line.strip_prefix("model name"));
    let models: Vec<&str> =
        models.map(|model| model.trim_start_matches([':', ' ', '\t'])).collect();
    let model = models.first().unwrap_or(&"unknown");
    let date = output(Command::new("date").args(["-u", "+%F"]))?;
    let kernel = output(Command::new("uname").arg("-sr"))?;
    Ok(format!(
        "{}, {} × {model}, {}, load average {} at the start.\n",
        date.trim(),
        models.len(),
        kernel.trim(),
        load_average()?
    ))
}

fn output(command: &mut Command) -> anyhow::Result<String> {
    let name = command.get_program().to_string_lossy().into_owned();
    let output =
        command.stderr(Stdio::inherit()).output().with_context(|| format!("cannot run {name}"))?;
    ensure!(output.status.success(), "{name} failed: {}", output.status);
    String::from_utf8(output.stdout).with_context(|| format!("{name} printed no text"))
}

// === impl Programs ===

impl Programs {
    fn build() -> anyhow::Result<Self> {
        print_progress("building kubectl-netenf and generate-flows (release)");
        let release = build_release(&["-p", "kubectl-netenf", "-p", "netenf-testkit", "--bins"])?;
        Ok(Self {
            netenf: release.join("kubectl-netenf"),
            generator: release.join("generate-flows"),
            hubble: peer_program("hubble")?,
        })
    }

    /// Writes the recording for the comparison.
    fn record(&self, flows: &Path) -> anyhow::Result<()> {
        print_progress(&format!("writing {}", flows.display()));
        let file =
            File::create(flows).with_context(|| format!("cannot write {}", flows.display()))?;
        let status = Command::new(&self.generator).stdout(file).status()?;
        ensure!(status.success(), "generate-flows failed: {status}");
        Ok(())
    }

    /// Checks that hubble prints every line of the recording unchanged, so that the recording has
    /// exactly hubble's format.
    fn check_format(&self, flows: &Path) -> anyhow::Result<()> {
        print_progress("checking that the recording has hubble's format");
        let mut expected = Vec::new();
        let mut reader = BufReader::new(File::open(flows)?);
        for _ in 0..CHECKED_LINES {
            reader.read_until(b'\n', &mut expected)?;
        }
        let part = flows.with_extension("part.jsonl");
        std::fs::write(&part, &expected)?;
        let mut observe = Command::new(&self.hubble);
        observe.args(["observe", "-o", "json", "--input-file"]).arg(&part);
        let printed = output(&mut observe)?;
        ensure!(printed.as_bytes() == expected, "the recording does not have hubble's format");
        Ok(())
    }

    /// Measures both programs on the same file, in turn.
    fn compare(&self, flows: &Path, report: &mut String) -> anyhow::Result<()> {
        let size = std::fs::metadata(flows)?.len();
        let lines = measure::count_lines(flows)?;
        let netenf: [&[&str]; 2] = [&["learn", "-o", "json"], &["learn"]];
        let hubble: [&[&str]; 2] = [&["observe", "-o", "json"], &["observe"]];
        let commands: Vec<(&Path, &[&str])> = netenf
            .iter()
            .map(|arguments| (self.netenf.as_path(), *arguments))
            .chain(hubble.iter().map(|arguments| (self.hubble.as_path(), *arguments)))
            .collect();
        let mut runs: Vec<Vec<Measurement>> = vec![Vec::new(); commands.len()];
        for round in 1..=ROUNDS {
            print_progress(&format!("round {round} of {ROUNDS}, load average {}", load_average()?));
            for (runs, (program, arguments)) in runs.iter_mut().zip(&commands) {
                runs.push(measure::run_with_file(program, arguments, flows)?);
            }
        }
        let medians: Vec<Measurement> = runs.iter().map(|runs| median(runs)).collect();
        let _ = write!(
            report,
            "\n{:.0} MB, {lines} flows, one core, medians of {ROUNDS} interleaved runs:\n\n\
             | program | wall s (range) | user s | MB/s | flows/s | peak RSS MB | × json | × compact |\n\
             |---|---|---|---|---|---|---|---|\n",
            measure::megabytes(size)
        );
        for ((runs, median), (program, arguments)) in runs.iter().zip(&medians).zip(&commands) {
            let name = program.file_name().unwrap_or_default().to_string_lossy();
            let _ = writeln!(
                report,
                "| `{name} {}` | {} | {:.2} | {:.0} | {:.0} | {:.0} | {:.1} | {:.1} |",
                arguments.join(" "),
                measure::range(runs, median),
                median.user,
                measure::megabytes(size) / median.wall,
                measure::to_float(lines) / median.wall,
                median.peak,
                medians[2].wall / median.wall,
                medians[3].wall / median.wall,
            );
        }
        Ok(())
    }

    /// Measures the peak memory, which should depend on the edges and not on the flows.
    fn measure_memory(&self, report: &mut String) -> anyhow::Result<()> {
        let _ = write!(
            report,
            "\n`generate-flows {LARGE_CLUSTER} --edges E --flows N | kubectl-netenf learn --input-file - -o json`:\n\n\
             | edges | flows | GB | wall s | user s | MB/s | peak RSS MB |\n|---|---|---|---|---|---|---|\n"
        );
        for (edges, flows) in RECORDINGS {
            print_progress(&format!("piping {flows} flows of a cluster with {edges} edges"));
            let mut generate = Command::new(&self.generator);
            generate.args(LARGE_CLUSTER.split(' ')).args(["--edges", &edges.to_string()]);
            generate.args(["--flows", &flows.to_string()]);
            let mut generator = generate.stdout(Stdio::piped()).spawn()?;
            let mut pipe = generator.stdout.take().context("generate-flows has no output")?;
            let (measured, size) = measure::run_with_pipe(&self.netenf, &mut pipe)?;
            ensure!(generator.wait()?.success(), "generate-flows failed");
            let megabytes = measure::megabytes(size);
            let _ = writeln!(
                report,
                "| {edges} | {flows} | {:.2} | {:.1} | {:.1} | {:.0} | {:.0} |",
                megabytes / 1000.0,
                measured.wall,
                measured.user,
                megabytes / measured.wall,
                measured.peak
            );
        }
        Ok(())
    }

    /// Measures the start time of both programs.
    fn measure_start(&self, folder: &Path, report: &mut String) -> anyhow::Result<()> {
        print_progress("starting the command line");
        let table = folder.join("start.md");
        let mut hyperfine = Command::new("hyperfine");
        hyperfine.args([
            "--shell=none",
            "--warmup=20",
            "--runs=200",
            "--style=none",
            "--export-markdown",
        ]);
        hyperfine.arg(&table).args(["--command-name", "kubectl-netenf version"]);
        hyperfine.arg(format!("{} version", self.netenf.display()));
        hyperfine.args(["--command-name", "hubble version"]);
        hyperfine.arg(format!("{} version", self.hubble.display()));
        output(&mut hyperfine)?;
        let mut text = String::new();
        File::open(&table)?.read_to_string(&mut text)?;
        if text.is_empty() {
            bail!("hyperfine wrote no table");
        }
        let _ = write!(report, "\n`hyperfine --shell=none`:\n\n{text}");
        Ok(())
    }
}

//! `xtask bench [SECTION]...`: measures the programs, and writes the tables of docs/benchmarks.md.
//!
//! ```text
//! one release build -> for each section: benchmark -> tables -> docs/benchmarks.md -> quoted figures
//! ```
//!
//! A benchmark that needs an API server or nodes is a test. It is built without optimizations, and
//! starts the measured programs.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Instant;
use std::{env, fs};

use anyhow::{Context, ensure};
use netenf_testkit::benchmark::{PROGRAMS_VARIABLE, TABLES_VARIABLE, trial_divisor};
use netenf_testkit::command::run as output;
use netenf_testkit::generate::Traffic;
use serde_json::Value;

use self::Benchmark::{Function, ImageTest, Test};
use crate::root;

mod decoders;
mod derive;
mod engine;
mod folder;
mod languages;
mod measure;
mod names;
mod namespaces;
mod objects;
mod overview;
mod page;
mod recording;
mod release;
mod repository;
mod verdicts;

/// The name of a section, and what measures it.
type Section = (&'static str, Benchmark);

/// The sections of a run that names none.
const DEFAULT_SECTIONS: [Section; 16] = [
    ("recording", Function(recording::compare)),
    ("decoders", Function(decoders::run)),
    ("memory", Function(recording::measure_memory)),
    ("folder", Function(folder::run)),
    ("objects", Function(objects::run)),
    ("overview", Function(overview::run)),
    ("repository", Function(repository::run)),
    ("namespaces", Function(namespaces::run)),
    ("derive", Function(derive::run)),
    ("verdicts", Function(verdicts::run)),
    ("languages", Function(languages::run)),
    ("names", Function(names::run)),
    ("monitor", Test("cluster", "scale::monitor_benchmark::figures")),
    ("sources", Test("cluster", "live::benchmark::figures")),
    ("plugin", Test("cluster", "store::benchmark::figures")),
    ("engine", Function(engine::run)),
];

/// The sections that need root, many minutes or an earlier release.
const OTHER_SECTIONS: [Section; 11] = [
    (RELEASE_SECTION, Function(release::run)),
    ("agent", Test("cluster", "scale::benchmark::figures")),
    ("review", Test("cluster", "review::benchmark::figures")),
    ("node", Test("kernel", "benchmark::figures")),
    ("sockets", Test("kernel", "sockets::figures")),
    ("enforcer", Test("kernel", "enforcing::benchmark::figures")),
    ("enforcer-scale", Test("kernel", "enforcing::scale_benchmark::figures")),
    ("new-pods", Test("e2e", "new_pods::figures")),
    ("cluster", ImageTest("benchmark::start_times")),
    ("soak", ImageTest("soak::the_agent_stays_flat_under_churn")),
    ("soak-enforcing", ImageTest("soak::enforcing::the_agents_stay_flat_under_churn")),
];

/// The section that only compares with an earlier release. It is printed, and is on no page.
const RELEASE_SECTION: &str = "release";

/// The arguments of cargo that build all measured programs and the generators of their input.
const BUILD: &str = "build --locked --profile release-lto --bins \
    -p kubectl-netenf -p netenf-agent -p netenf-testkit -p measure-engine";

/// The arguments of cargo that build the tests, as the Makefile does. With other targets, cargo
/// compiles libraries again.
const BUILD_TESTS: &str = "build --locked --workspace --bins \
    --test cluster --test kernel --test e2e --message-format json-render-diagnostics";

/// The measuring tools, and their Debian packages.
const TOOLS: [(&str, &str); 2] = [("/usr/bin/time", "time"), ("taskset", "util-linux")];

/// The start of the last line of a section that a trial wrote.
const TRIAL: &str = "A trial";

#[derive(Clone, Copy)]
enum Benchmark {
    /// Returns the tables.
    Function(fn(&Setup) -> anyhow::Result<String>),
    /// A test program, and the test in it that publishes the tables.
    Test(&'static str, &'static str),
    /// A test of `tests/e2e`, which measures the image in `NETENF_TEST_IMAGE`.
    ImageTest(&'static str),
}

/// The folders of a benchmark.
struct Setup {
    /// Has the measured programs and the generators.
    programs: PathBuf,
    /// The measured plugin.
    plugin: PathBuf,
    /// Is empty at the start, and removed at the end.
    work: PathBuf,
}

/// Measures and writes the sections with these names, or the default ones.
///
/// # Errors
/// If a section fails. It keeps its old tables, and the others are still written.
pub fn run(names: &[&str]) -> anyhow::Result<()> {
    let sections = select(names)?;
    check_tools()?;
    let (target, last_line) = (target_folder()?, describe_run()?);
    let programs = match env::var_os(PROGRAMS_VARIABLE) {
        Some(folder) => fs::canonicalize(folder)
            .with_context(|| format!("cannot open the folder in {PROGRAMS_VARIABLE}"))?,
        None => {
            if !sections.iter().all(|(_, benchmark)| matches!(benchmark, ImageTest(_))) {
                wait_for(cargo().args(BUILD.split(' ')).env("CARGO_TARGET_DIR", &target))?;
            }
            target.join("release-lto")
        }
    };
    run_each(&sections, |name, benchmark| {
        let work = tempfile::Builder::new().prefix("bench-").tempdir_in(&target)?;
        let setup = Setup {
            programs: programs.clone(),
            plugin: programs.join("kubectl-netenf"),
            work: work.path().to_owned(),
        };
        let tables = format!("{}\n\n{last_line}", setup.measure(benchmark)?.trim_end());
        let _ = writeln!(std::io::stdout(), "{tables}\n");
        if name == RELEASE_SECTION {
            return Ok(());
        }
        page::write_section(root(), name, &tables)
    })
}

fn select(names: &[&str]) -> anyhow::Result<Vec<Section>> {
    if names.is_empty() {
        return Ok(DEFAULT_SECTIONS.to_vec());
    }
    let all = || DEFAULT_SECTIONS.into_iter().chain(OTHER_SECTIONS);
    let find = |name: &&str| {
        all().find(|(known, _)| known == name).with_context(|| {
            let known: Vec<&str> = all().map(|(known, _)| known).collect();
            format!("there is no section {name:?}; choose from {}", known.join(", "))
        })
    };
    names.iter().map(find).collect()
}

/// Runs all sections, also after one has failed.
fn run_each(
    sections: &[Section],
    mut run: impl FnMut(&str, Benchmark) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let mut failed = Vec::new();
    for (name, benchmark) in sections {
        print_progress(&format!("measuring {name}"));
        let start = Instant::now();
        match run(name, *benchmark) {
            Ok(()) => print_progress(&format!("{name} took {:.0?}", start.elapsed())),
            Err(error) => {
                print_progress(&format!("{name} failed: {error:#}"));
                failed.push(*name);
            }
        }
    }
    ensure!(failed.is_empty(), "these sections failed: {}", failed.join(" "));
    Ok(())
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

/// Cargo, without the variables that `cargo run` sets: build scripts would run again for them.
fn cargo() -> Command {
    let mut cargo = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    for (name, _) in env::vars() {
        if name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_") {
            cargo.env_remove(name);
        }
    }
    cargo.current_dir(root());
    cargo
}

/// Builds the tests, and returns the command that runs those of one program.
fn test_program(name: &str) -> anyhow::Result<Command> {
    let messages = output(cargo().args(BUILD_TESTS.split(' ')).stderr(Stdio::inherit()))?;
    let executable = |line: &str| {
        let message: Value = serde_json::from_str(line).ok()?;
        let path = message["executable"].as_str().filter(|_| message["target"]["name"] == name)?;
        Some(Command::new(path))
    };
    let mut program = messages.lines().find_map(executable).context("cargo built no such test")?;
    program.current_dir(root().join("tests/cluster"));
    Ok(program)
}

/// Builds a peer of `tests/peers`, and returns its path.
fn peer_program(name: &str) -> anyhow::Result<PathBuf> {
    let mut build = Command::new(root().join("tests/peers/build.sh"));
    Ok(output(build.arg(name).stderr(Stdio::inherit()))?.trim().into())
}

/// The target folder of cargo, which contains this program in the folder of a profile.
fn target_folder() -> anyhow::Result<PathBuf> {
    let program = env::current_exe()?;
    let target = program.parent().and_then(Path::parent).context("xtask was not built by cargo")?;
    Ok(target.to_owned())
}

fn print_progress(progress: &str) {
    let _ = writeln!(std::io::stderr(), "bench: {progress}");
}

/// The last line of each section. It names the machine and the compiler, since sections can be
/// measured apart.
fn describe_run() -> anyhow::Result<String> {
    if let Some(divisor) = trial_divisor() {
        return Ok(format!("{TRIAL} with sizes divided by {divisor}. Do not commit it."));
    }
    let field = |path: &str, name: &str| {
        let text = fs::read_to_string(path).ok()?;
        let value = text.lines().find_map(|line| line.strip_prefix(name))?;
        Some(value.trim_start_matches([':', ' ', '\t']).to_owned())
    };
    let model = field("/proc/cpuinfo", "model name").unwrap_or_else(|| env::consts::ARCH.into());
    let memory = field("/proc/meminfo", "MemTotal").context("cannot read /proc/meminfo")?;
    let gibibytes = memory.trim_end_matches(" kB").parse::<u64>()?.div_ceil(1 << 20);
    let kernel = output(Command::new("uname").arg("-sr"))?;
    let kernel: Vec<&str> = kernel.trim().split(['.', '-']).take(2).collect();
    let cores = std::thread::available_parallelism()?;
    let machine = format!("{cores} cores of {model}, {gibibytes} GiB, {}", kernel.join("."));

    let compiler = output(Command::new("rustc").arg("--version"))?;
    let version = compiler.split(' ').nth(1).context("rustc printed no version")?;
    let version = version.rsplit_once('.').map_or(version, |(minor, _)| minor);
    Ok(format!("Machine: {machine}. Compiler: Rust {version}."))
}

/// Runs a command that prints to the terminal.
fn wait_for(command: &mut Command) -> anyhow::Result<()> {
    let name = command.get_program().display().to_string();
    let status = command.status().with_context(|| format!("cannot start {name}"))?;
    ensure!(status.success(), "{name} failed: {status}");
    Ok(())
}

impl Setup {
    /// Runs a benchmark, and returns its tables.
    fn measure(&self, benchmark: Benchmark) -> anyhow::Result<String> {
        match benchmark {
            Function(run) => run(self),
            Test(program, test) => {
                self.run_test(test_program(program)?.env(PROGRAMS_VARIABLE, &self.programs), test)
            }
            ImageTest(test) => {
                ensure!(
                    env::var_os("NETENF_TEST_IMAGE").is_some() || trial_divisor().is_some(),
                    "NETENF_TEST_IMAGE names no image; run make bench-cluster or make soak"
                );
                self.run_test(test_program("e2e")?.env_remove(PROGRAMS_VARIABLE), test)
            }
        }
    }

    fn run_test(&self, program: &mut Command, test: &str) -> anyhow::Result<String> {
        let tables = self.work.join("tables.md");
        program.args(["--include-ignored", "--nocapture", "--exact", test]);
        // With `CI`, a test that lacks a privilege fails and says so.
        wait_for(program.env(TABLES_VARIABLE, &tables).env("CI", "1"))?;
        fs::read_to_string(tables).with_context(|| format!("the test {test} published no tables"))
    }

    /// The command `kubectl-netenf WORDS` in the folder for the work.
    fn plugin(&self, words: &str) -> Command {
        self.command(&self.plugin, words)
    }

    fn command(&self, program: &Path, words: &str) -> Command {
        let mut command = Command::new(program);
        command.args(words.split(' ')).current_dir(&self.work);
        command
    }

    /// The command that prints a recording.
    fn generate_flows(&self, traffic: &Traffic) -> Command {
        self.command(&self.programs.join("generate-flows"), &traffic.options())
    }

    /// Writes what a command prints to a file in the folder for the work. Returns its size in MB.
    fn write_file(&self, name: &str, mut generator: Command) -> anyhow::Result<f64> {
        let file = fs::File::create(self.work.join(name))?;
        wait_for(generator.stdout(file.try_clone()?))?;
        Ok(measure::megabytes(file.metadata()?.len()))
    }
}

#[cfg(test)]
mod tests;

//! Measures a program with GNU time, and with the clock of bash, which counts milliseconds.

use std::process::{Command, Stdio};

use anyhow::{Context, bail, ensure};
use netenf_testkit::benchmark;

/// The columns of [`Measurement::cells`].
pub(super) const COLUMNS: &str = "CPU s | wall s | peak memory MB";

/// The time and memory of one run.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Measurement {
    /// The seconds from start to end.
    pub(super) wall: f64,
    /// The seconds of processor time, in the program and in the kernel.
    pub(super) cpu: f64,
    /// The peak memory, in MB.
    pub(super) peak: f64,
}

/// Runs the commands in turn, `runs` times. Returns the medians of each.
pub(super) fn in_turn(runs: usize, commands: &[Command]) -> anyhow::Result<Vec<Measurement>> {
    medians(runs, || commands.iter().map(run).collect())
}

/// Repeats a round of measurements `runs` times. Returns the medians of each measurement.
pub(super) fn medians(
    runs: usize,
    round: impl Fn() -> anyhow::Result<Vec<Measurement>>,
) -> anyhow::Result<Vec<Measurement>> {
    let rounds = (0..benchmark::runs(runs)).map(|_| round()).collect::<Result<Vec<_>, _>>()?;
    let medians_of = |index: usize| {
        let median = |value: fn(&Measurement) -> f64| {
            benchmark::median(rounds.iter().map(|round| value(&round[index])))
        };
        Measurement {
            wall: median(|run| run.wall),
            cpu: median(|run| run.cpu),
            peak: median(|run| run.peak),
        }
    };
    Ok((0..rounds[0].len()).map(medians_of).collect())
}

/// Runs a command on one core.
pub(super) fn run(command: &Command) -> anyhow::Result<Measurement> {
    run_with_input(command, Stdio::null())
}

/// Runs a command on one core, with this standard input.
pub(super) fn run_with_input(command: &Command, input: Stdio) -> anyhow::Result<Measurement> {
    run_under(on_one_core()?, command, input)
}

/// Runs a command on all cores.
pub(super) fn run_on_all_cores(command: &Command) -> anyhow::Result<Measurement> {
    run_under(Command::new("env"), command, Stdio::null())
}

fn run_under(mut timed: Command, command: &Command, input: Stdio) -> anyhow::Result<Measurement> {
    timed.envs(command.get_envs().filter_map(|(name, value)| Some((name, value?))));
    timed.args([
        "/usr/bin/time",
        "--format",
        "%M",
        "bash",
        "-c",
        r#"LC_NUMERIC=C TIMEFORMAT="%3R %3U %3S"; time "$0" "$@""#,
    ]);
    timed.arg(command.get_program()).args(command.get_args());
    if let Some(folder) = command.get_current_dir() {
        timed.current_dir(folder);
    }
    let output = timed.stdin(input).stdout(Stdio::null()).output()?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{} failed: {errors}", command.get_program().display());
    // They write the last two lines.
    let figures = errors.split_whitespace().rev().take(4).map(str::parse);
    let figures: Vec<f64> = figures
        .collect::<Result<_, _>>()
        .with_context(|| format!("the output of GNU time is not numbers: {errors}"))?;
    let [kibibytes, system, user, wall] = figures[..] else {
        bail!("the output of GNU time is not four numbers: {errors}");
    };
    Ok(Measurement { wall, cpu: user + system, peak: kibibytes * 1024.0 / 1e6 })
}

/// The start of a command that runs its arguments on the last core.
pub(super) fn on_one_core() -> anyhow::Result<Command> {
    let cores = std::thread::available_parallelism()?.get();
    let mut taskset = Command::new("taskset");
    taskset.args(["--cpu-list", &(cores - 1).to_string()]);
    Ok(taskset)
}

/// Converts bytes to MB.
#[expect(clippy::cast_precision_loss, reason = "results are printed with three digits")]
pub(super) fn megabytes(bytes: u64) -> f64 {
    bytes as f64 / 1e6
}

impl Measurement {
    /// The cells of a table for the [`COLUMNS`].
    pub(super) fn cells(&self) -> String {
        format!("{:.2} | {:.2} | {}", self.cpu, self.wall, benchmark::grouped(self.peak))
    }
}

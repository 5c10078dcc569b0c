//! Measures a program with GNU time.

use std::fs::File;
use std::io::{BufRead, BufReader, Read, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};

use anyhow::{Context, ensure};

/// The size of the buffers, in bytes.
const BUFFER_SIZE: usize = 1 << 20;

/// The time and memory of one run.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Measurement {
    /// The seconds from start to end.
    pub(super) wall: f64,
    /// The seconds of processor time in user mode.
    pub(super) user: f64,
    /// The seconds of processor time in the kernel.
    pub(super) system: f64,
    /// The peak memory, in MB.
    pub(super) peak: f64,
}

/// Runs `program` on the recording at `input`, pinned to the last core.
pub(super) fn run_with_file(
    program: &Path,
    arguments: &[&str],
    input: &Path,
) -> anyhow::Result<Measurement> {
    let input = input.to_str().context("the path of the recording is not UTF-8")?;
    run(program, &[arguments, &["--input-file", input]].concat())
}

/// Runs `program`, pinned to the last core.
pub(super) fn run(program: &Path, arguments: &[&str]) -> anyhow::Result<Measurement> {
    let cores = std::thread::available_parallelism()?.get();
    let mut taskset = Command::new("taskset");
    taskset.args(["--cpu-list", &(cores - 1).to_string()]);
    let mut command = with_time(taskset, program)?;
    command.args(arguments);
    let child =
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn()?;
    finish(child, program)
}

/// Runs `netenf learn` on the data of `pipe`. Also returns the number of bytes.
pub(super) fn run_with_pipe(
    program: &Path,
    pipe: &mut impl Read,
) -> anyhow::Result<(Measurement, u64)> {
    let mut command = with_time(Command::new("env"), program)?;
    command.args(["learn", "-o", "json", "--input-file", "-"]);
    let mut child =
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn()?;
    let mut input = child.stdin.take().context("the program has no standard input")?;
    let mut buffer = vec![0; BUFFER_SIZE];
    let mut size = 0;
    loop {
        let length = pipe.read(&mut buffer)?;
        if length == 0 {
            break;
        }
        size += u64::try_from(length)?;
        input.write_all(&buffer[..length]).context("the program stopped reading")?;
    }
    drop(input);
    Ok((finish(child, program)?, size))
}

/// Adds GNU time and `program` to the command `launcher`.
fn with_time(mut launcher: Command, program: &Path) -> anyhow::Result<Command> {
    ensure!(program.is_file(), "{} not found", program.display());
    launcher.args(["/usr/bin/time", "--format", "%e %U %S %M"]).arg(program);
    Ok(launcher)
}

/// Waits for the program, and parses the last line of its standard error, which GNU time wrote.
fn finish(child: Child, program: &Path) -> anyhow::Result<Measurement> {
    let output = child.wait_with_output()?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{} failed: {errors}", program.display());
    let figures: Vec<f64> = errors
        .lines()
        .last()
        .unwrap_or_default()
        .split(' ')
        .map(str::parse)
        .collect::<Result<_, _>>()
        .with_context(|| format!("the output of GNU time is not numbers: {errors}"))?;
    match figures[..] {
        [wall, user, system, peak] => {
            Ok(Measurement { wall, user, system, peak: peak * 1024.0 / 1e6 })
        }
        _ => Err(anyhow::anyhow!("the output of GNU time is not four numbers: {errors}")),
    }
}

/// The median of each value.
pub(super) fn median(runs: &[Measurement]) -> Measurement {
    let median = |value: fn(&Measurement) -> f64| {
        let mut all: Vec<f64> = runs.iter().map(value).collect();
        all.sort_by(f64::total_cmp);
        all.get(all.len() / 2).copied().unwrap_or_default()
    };
    Measurement {
        wall: median(|run| run.wall),
        user: median(|run| run.user),
        system: median(|run| run.system),
        peak: median(|run| run.peak),
    }
}

/// Formats the median time with the shortest and the longest.
pub(super) fn range(runs: &[Measurement], median: &Measurement) -> String {
    let walls = || runs.iter().map(|run| run.wall);
    let shortest = walls().fold(f64::INFINITY, f64::min);
    let longest = walls().fold(0.0, f64::max);
    format!("{:.2} ({shortest:.2} to {longest:.2})", median.wall)
}

/// Counts the lines of a file.
pub(super) fn count_lines(path: &Path) -> anyhow::Result<u64> {
    let reader = BufReader::with_capacity(BUFFER_SIZE, File::open(path)?);
    Ok(u64::try_from(reader.split(b'\n').count())?)
}

/// Converts bytes to MB.
pub(super) fn megabytes(bytes: u64) -> f64 {
    to_float(bytes) / 1e6
}

/// Converts a count to a float.
#[expect(clippy::cast_precision_loss, reason = "results are printed with three digits")]
pub(super) fn to_float(number: u64) -> f64 {
    number as f64
}

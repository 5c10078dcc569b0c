//! The sections `recording` and `memory`: `learn` reads synthetic recordings.

use std::fs::{self, File};
use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::Stdio;

use anyhow::{Context as _, ensure};
use netenf_testkit::benchmark::{at_least, at_most, grouped, scaled, table, targets};
use netenf_testkit::generate::Traffic;

use super::measure::{self, COLUMNS};
use super::{Setup, output, peer_program};

const RUNS: usize = 3;

/// Wall time on shared cores varies by half from one run to the next.
const RUNS_ON_ALL_CORES: usize = 15;

const FLOWS: usize = 250_000;

/// How many lines of the recording are checked for hubble's exact format.
const CHECKED_LINES: usize = 5_000;

/// The numbers of pairs of workloads and of flows in the recordings of a large cluster.
const LARGE_RECORDINGS: [(usize, usize); 3] =
    [(50_000, 1_000_000), (50_000, 5_000_000), (100_000, 5_000_000)];

/// Measures `learn` and `hubble observe` on the same file.
pub(super) fn compare(setup: &Setup) -> anyhow::Result<String> {
    let hubble = peer_program("hubble")?;
    let traffic = Traffic { flows: scaled(FLOWS) as u64, ..Traffic::default() };
    let megabytes = setup.write_file("flows.jsonl", setup.generate_flows(&traffic))?;
    check_format(setup, &hubble)?;
    let plugin = setup.programs.join("kubectl-netenf");
    let commands = [
        (&plugin, "learn -o json"),
        (&plugin, "learn"),
        (&hubble, "observe -o json"),
        (&hubble, "observe"),
    ];
    let with_file = commands.map(|(program, words)| {
        setup.command(program, &format!("{words} --input-file flows.jsonl"))
    });
    let medians = measure::in_turn(RUNS, &with_file)?;
    let cores = measure::medians(RUNS_ON_ALL_CORES, || {
        Ok(vec![measure::run(&with_file[0])?, measure::run_on_all_cores(&with_file[0])?])
    })?;
    let rows = commands.iter().zip(&medians).map(|((program, words), median)| {
        let name = program.file_name().unwrap_or_default().display();
        format!("`{name} {words}` | {}", median.cells())
    });
    let (ours, theirs) = (medians[0].cpu, medians[2].cpu);
    let targets = targets([
        at_least("`learn -o json`: MB per CPU second", megabytes / ours, 300.0),
        at_least(
            "`learn -o json`: speed on all cores, relative to one",
            cores[0].wall / cores[1].wall,
            1.6,
        ),
        at_least(
            "`learn -o json`: speed, relative to `hubble observe -o json`",
            theirs / ours,
            20.0,
        ),
    ]);
    Ok(table(&format!("command | {COLUMNS}"), rows) + &targets)
}

/// Measures the peak memory of `learn`, which should depend on the edges and not on the flows.
pub(super) fn measure_memory(setup: &Setup) -> anyhow::Result<String> {
    let (mut rows, mut peaks) = (Vec::new(), Vec::new());
    for (pairs, flows) in LARGE_RECORDINGS {
        let traffic = Traffic {
            flows: scaled(flows) as u64,
            edges: scaled(pairs),
            workloads: scaled(5_000),
            namespaces: 100,
            nodes: 100,
            ..Traffic::default()
        };
        let mut generator = setup.generate_flows(&traffic).stdout(Stdio::piped()).spawn()?;
        let pipe = generator.stdout.take().context("generate-flows has no output")?;
        let learn = setup.plugin("learn -o json --input-file -");
        let measured = measure::run_with_input(&learn, pipe.into());
        ensure!(generator.wait()?.success(), "generate-flows failed");
        let measured = measured?;
        let (pairs, flows) = (grouped(traffic.edges), grouped(traffic.flows));
        rows.push(format!("{pairs} | {flows} | {:.1} | {:.0}", measured.cpu, measured.peak));
        peaks.push(measured.peak);
    }
    let targets = targets([at_most("peak memory with 50,000 pairs: MB", peaks[1], 100.0)]);
    Ok(table("pairs | flows | CPU s | peak memory MB", rows) + &targets)
}

/// Checks that hubble prints the first lines of the recording unchanged, so that the recording has
/// exactly hubble's format.
fn check_format(setup: &Setup, hubble: &Path) -> anyhow::Result<()> {
    let mut expected = String::new();
    let mut reader = BufReader::new(File::open(setup.work.join("flows.jsonl"))?);
    for _ in 0..CHECKED_LINES {
        reader.read_line(&mut expected)?;
    }
    fs::write(setup.work.join("part.jsonl"), &expected)?;
    let printed = output(&mut setup.command(hubble, "observe -o json --input-file part.jsonl"))?;
    ensure!(printed == expected, "the recording does not have hubble's format");
    Ok(())
}

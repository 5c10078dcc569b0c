//! The section `decoders`: the time for a byte of each log, beside that of Hubble's flows.

use std::fs;

use netenf_testkit::benchmark::{at_most, scaled, table, targets};
use netenf_testkit::generate::Traffic;
use netenf_testkit::testdata;

use super::{Setup, measure};

const RUNS: usize = 3;
const HUBBLE_FLOWS: usize = 150_000;
const BYTES: usize = 200_000_000;

/// The name of a format, its sample, and the number of lines before the first connection.
const LOGS: [(&str, &str, usize); 8] = [
    ("GKE", "gke.jsonl", 0),
    ("Amazon", "aws.log", 1),
    ("Amazon, old", "aws-old.log", 0),
    ("Amazon, CloudWatch", "aws-tail.log", 0),
    ("Envoy, text", "envoy.log", 0),
    ("Envoy, JSON", "envoy.jsonl", 1),
    ("plain, JSON", "plain.jsonl", 0),
    ("plain, CSV", "plain.csv", 1),
];

pub(super) fn run(setup: &Setup) -> anyhow::Result<String> {
    // No flow has this port, so all are decoded and none is printed.
    let decode =
        |file: &str| setup.plugin(&format!("flows -A --strict --port 1 --input-file {file}"));
    let traffic = Traffic { flows: scaled(HUBBLE_FLOWS) as u64, ..Traffic::default() };
    let mut megabytes = vec![setup.write_file("hubble", setup.generate_flows(&traffic))?];
    let mut commands = vec![decode("hubble")];
    for (_, file, skipped) in LOGS {
        let sample = fs::read_to_string(testdata("platforms/logs").join(file))?;
        let lines: String = sample.split_inclusive('\n').skip(skipped).collect();
        let log = sample + &lines.repeat(scaled(BYTES) / lines.len());
        fs::write(setup.work.join(file), &log)?;
        megabytes.push(measure::megabytes(log.len() as u64));
        commands.push(decode(file));
    }
    let runs = measure::in_turn(RUNS, &commands)?;
    let times: Vec<f64> =
        runs.iter().zip(megabytes).map(|(run, size)| run.cpu * 1e3 / size).collect();
    let (mut rows, mut ratios) = (vec![format!("Hubble | {:.2}", times[0])], Vec::new());
    for ((name, ..), time) in LOGS.iter().zip(&times[1..]) {
        rows.push(format!("{name} | {time:.2}"));
        ratios.push(at_most(&format!("{name}: relative to Hubble"), time / times[0], 2.0));
    }
    Ok(table("format | CPU ns for a byte", rows) + &targets(ratios))
}

//! The section `folder`: learns into a folder of 2,000 objects, learns the same recording again,
//! and reads the folder with `check`.

use std::fs;

use netenf_testkit::benchmark::{at_most, table, targets};
use netenf_testkit::generate::Traffic;

use super::measure::{self, COLUMNS, Measurement};
use super::{Setup, output};

const RUNS: usize = 5;

/// Checks a connection of the recording. A trial therefore keeps the recording's size.
const CHECK: &str = "check --dir folder --assume-protect -n orders \
    --from statefulset/token-admin-2 --to deployment/token-store:9092";

/// The rows of the table, in the order of [`measure_round`].
const STEPS: [&str; 4] = [
    "`learn` into an empty folder",
    "`learn` again, into the proposals",
    "`learn` again, beside the promoted policies",
    "`check` with the promoted policies",
];

pub(super) fn run(setup: &Setup) -> anyhow::Result<String> {
    let traffic = Traffic { workloads: 1_000, edges: 10_000, ..Traffic::default() };
    setup.write_file("flows.jsonl", setup.generate_flows(&traffic))?;
    let medians = measure::medians(RUNS, || measure_round(setup))?;
    let rows = STEPS.iter().zip(&medians).map(|(step, run)| format!("{step} | {}", run.cells()));
    let mut target_rows = Vec::new();
    let first = medians[0];
    for (step, again) in STEPS.iter().zip(&medians).skip(1).take(2) {
        let ratios = [("CPU time", again.cpu / first.cpu), ("memory", again.peak / first.peak)];
        for (name, ratio) in ratios {
            target_rows.push(at_most(
                &format!("{step}: {name}, relative to the first"),
                ratio,
                1.5,
            ));
        }
    }
    target_rows.push(at_most("`check`: CPU s", medians[3].cpu, 0.4));
    Ok(table(&format!("command | {COLUMNS}"), rows) + &targets(target_rows))
}

/// Measures each of the [`STEPS`] once, in a new folder.
fn measure_round(setup: &Setup) -> anyhow::Result<Vec<Measurement>> {
    let learn = || measure::run(&setup.plugin("learn --dir folder --input-file flows.jsonl"));
    let (first, again) = (learn()?, learn()?);
    output(&mut setup.plugin("promote --dir folder --all --yes"))?;
    let checked = measure::run(&setup.plugin(CHECK))?;
    let beside_policies = learn()?;
    fs::remove_dir_all(setup.work.join("folder"))?;
    Ok(vec![first, again, beside_policies, checked])
}

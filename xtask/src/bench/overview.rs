//! The section `overview`: audits and maps a cluster of 2,000 workloads, and one of ten times that.

use std::fs;
use std::process::Command;

use anyhow::Context as _;
use netenf_testkit::benchmark::{at_most, grouped, median, runs, scaled, table, targets};
use netenf_testkit::browser::Browser;
use netenf_testkit::generate::with_policies::{self, EDGES_PER_WORKLOAD};

use super::measure::{self, COLUMNS, Measurement};
use super::{Setup, output};

const RUNS: usize = 3;
pub(super) const WORKLOADS: usize = 2_000;
pub(super) const VERBS: [&str; 2] = ["audit", "map"];

/// The figures of one cluster.
struct Figures {
    /// For each of the [`VERBS`].
    runs: Vec<Measurement>,
    /// The size of the page in MB.
    size: f64,
    /// The seconds until Chromium has drawn the page.
    drawn: f64,
}

pub(super) fn run(setup: &Setup) -> anyhow::Result<String> {
    let sizes = [scaled(WORKLOADS), 10 * scaled(WORKLOADS)];
    let mut commands = prepare(setup, sizes[0])?;
    commands.extend(prepare(setup, sizes[1])?);
    // The sizes alternate, so a change in the machine's speed does not count as growth.
    let mut small = measure::in_turn(RUNS, &commands)?;
    let large = small.split_off(VERBS.len());
    let (small, large) =
        (measure_page(setup, sizes[0], small)?, measure_page(setup, sizes[1], large)?);
    let (mut rows, mut pages) = (Vec::new(), Vec::new());
    for (workloads, figures) in sizes.into_iter().zip([&small, &large]) {
        let size = format!("{} | {}", grouped(workloads), grouped(workloads * EDGES_PER_WORKLOAD));
        let row =
            |(verb, run): (&&str, &Measurement)| format!("`{verb}` | {size} | {}", run.cells());
        rows.extend(VERBS.iter().zip(&figures.runs).map(row));
        pages.push(format!("{size} | {:.1} | {:.2}", figures.size, figures.drawn));
    }
    let growth = |verb: usize| {
        let name = format!("`{}` of ten times the size: CPU time, relative", VERBS[verb]);
        at_most(&name, large.runs[verb].cpu / small.runs[verb].cpu, 12.0)
    };
    let limits = [
        at_most("`audit`: wall s", small.runs[0].wall, 2.0),
        at_most("`map`: wall s", small.runs[1].wall, 3.0),
        at_most("the page: MB", small.size, 5.0),
        at_most("the page is drawn: s", small.drawn, 2.0),
        growth(0),
        growth(1),
    ];
    Ok(table(&format!("command | workloads | edges | {COLUMNS}"), rows)
        + &table("workloads | edges | page MB | drawn after s", pages)
        + &targets(limits))
}

/// Writes a cluster and its folder, and returns the command of each of the [`VERBS`].
pub(super) fn prepare(setup: &Setup, workloads: usize) -> anyhow::Result<Vec<Command>> {
    let state = format!("state-{workloads}.json");
    fs::write(setup.work.join(&state), with_policies::objects(workloads))?;
    fs::write(setup.work.join("flows.jsonl"), with_policies::flows(workloads))?;
    let input = format!("--cluster-state {state} --dir folder-{workloads}");
    output(&mut setup.plugin(&format!("learn --input-file flows.jsonl {input}")))?;
    Ok(vec![
        setup.plugin(&format!("audit {input}")),
        setup.plugin(&format!("map {input} --output-file map-{workloads}.html")),
    ])
}

fn measure_page(
    setup: &Setup,
    workloads: usize,
    measured: Vec<Measurement>,
) -> anyhow::Result<Figures> {
    let page = setup.work.join(format!("map-{workloads}.html"));
    let mut browser = Browser::start().context("Chromium is missing: apt-get install chromium")?;
    let drawn = median((0..runs(RUNS)).map(|_| browser.open(&page)));
    Ok(Figures { runs: measured, size: measure::megabytes(fs::metadata(page)?.len()), drawn })
}

//! The section `release`: the plugin beside that of an earlier release.

use std::fs;
use std::process::Command;

use anyhow::Context as _;
use netenf_testkit::benchmark::{self, at_most, scaled, table, targets};

use super::{Setup, measure, output, overview, verdicts};

const RUNS: usize = 7;

/// A generated namespace without NetworkPolicies, and where its objects are.
const NAMESPACE: &str = "namespace/catalog-1 --dir with-objects --cluster-state state.json";

/// How much more than the release a command may need.
const MAX_RATIO: f64 = 1.2;

pub(super) fn run(setup: &Setup) -> anyhow::Result<String> {
    let folder = benchmark::release_folder()
        .context("set NETENF_BENCH_RELEASE to the folder with the programs of a release")?;
    // Each plugin reads a folder in the format that it writes.
    let release = Setup {
        programs: setup.programs.clone(),
        plugin: folder.join("kubectl-netenf"),
        work: setup.work.join("release"),
    };
    fs::create_dir(&release.work)?;
    let (mut rows, mut target_rows) = (Vec::new(), Vec::new());
    for (old, new) in prepare(&release)?.into_iter().zip(prepare(setup)?) {
        let Case { name, command, time_target, memory_target } = new;
        let medians = measure::in_turn(RUNS, &[old.command, command])?;
        let (old, new) = (medians[0], medians[1]);
        rows.push(format!(
            "{name} | {:.2} | {:.2} | {:.0} | {:.0}",
            old.cpu, new.cpu, old.peak, new.peak
        ));
        let relative = |figure| format!("{name}: {figure}, relative");
        target_rows.push(at_most(&relative("CPU time"), new.cpu / old.cpu, time_target));
        let memory = |target| at_most(&relative("memory"), new.peak / old.peak, target);
        target_rows.extend(memory_target.map(memory));
    }
    let header = "command | CPU s of the release | now | peak MB of the release | now";
    Ok(table(header, rows) + &targets(target_rows))
}

/// A command, and the highest ratios to the release that are wanted.
struct Case {
    name: String,
    command: Command,
    time_target: f64,
    memory_target: Option<f64>,
}

/// Writes the inputs, and returns what is measured on them.
fn prepare(setup: &Setup) -> anyhow::Result<Vec<Case>> {
    let commands = overview::prepare(setup, scaled(overview::WORKLOADS))?;
    let overviews = overview::VERBS.into_iter().zip(commands).map(|(verb, command)| Case {
        name: format!("`{verb}`"),
        command,
        time_target: MAX_RATIO,
        memory_target: Some(MAX_RATIO),
    });
    verdicts::write_folder_with_objects(setup, scaled(verdicts::WORKLOADS[0]))?;
    verdicts::write_folder(setup, scaled(verdicts::WORKLOADS[0]))?;
    let verdicts = verdicts::COMMANDS[1..].iter().map(|&(name, words)| Case {
        name: name.to_owned(),
        command: setup.plugin(&words.join(" ")),
        time_target: MAX_RATIO,
        memory_target: None,
    });
    output(&mut setup.plugin(&format!("promote {NAMESPACE} --scope workload")))?;
    let of_namespace = Case {
        name: "preflight of a namespace".to_owned(),
        command: setup.plugin(&format!(
            "promote {NAMESPACE} --protect --dry-run --accept window,new-rules,enforcer,dns,restart"
        )),
        time_target: MAX_RATIO,
        memory_target: None,
    };
    Ok(verdicts.chain([of_namespace]).chain(overviews).collect())
}

//! The section `objects`: reads the objects of large clusters with `check` and `explain`.

use netenf_testkit::benchmark::{grouped, scaled, table};

use super::Setup;
use super::measure::{self, COLUMNS};

const CHECK: &str =
    "check --from team-0/deployment/service-0 --to team-0/deployment/service-1:8080";

/// The command, the number of pods, the format in which kubectl prints them, and the runs.
const CASES: [(&str, usize, &str, usize); 5] = [
    (CHECK, 10_000, "yaml", 3),
    (CHECK, 100_000, "yaml", 1),
    (CHECK, 10_000, "json", 3),
    ("explain", 8_000, "yaml", 3),
    ("explain", 80_000, "yaml", 1),
];

pub(super) fn run(setup: &Setup) -> anyhow::Result<String> {
    let generator = setup.programs.join("generate-objects");
    let mut rows = Vec::new();
    for (command, pods, format, runs) in CASES {
        let (pods, file) = (scaled(pods), format!("state.{format}"));
        let size =
            setup.write_file(&file, setup.command(&generator, &format!("{pods} {format}")))?;
        let read = setup.plugin(&format!("{command} --cluster-state {file}"));
        rows.push(format!(
            "`{}` | {} | {} | {} | {}",
            command.split(' ').next().unwrap_or_default(),
            grouped(pods),
            format.to_uppercase(),
            grouped(size),
            measure::in_turn(runs, &[read])?[0].cells(),
        ));
    }
    Ok(table(&format!("command | pods | format | MB | {COLUMNS}"), rows))
}

//! The section `derive`: derives the policies of Kubeflow, beside np-guard.

use std::fmt::Write as _;
use std::fs;

use anyhow::Context as _;
use netenf_testkit::benchmark::{at_most, grouped, table, targets};

use super::measure::{self, COLUMNS};
use super::{Setup, peer_program};
use crate::root;

const RUNS: usize = 7;

/// The length of Kubeflow's rendered manifests with their CRDs.
const LINES_WITH_CRDS: usize = 215_000;

pub(super) fn run(setup: &Setup) -> anyhow::Result<String> {
    let path = root().join("../shared/corpora/manifests/kubeflow/input/kubeflow.yaml");
    let plain = fs::read_to_string(&path)
        .with_context(|| format!("cannot read the shared test data at {}", path.display()))?;
    let commands = [
        setup.plugin(concat!(
            "derive --enforcer calico -f kubeflow.yaml --scope workload --form native ",
            "--accept unrendered,isolated,uncovered,open"
        )),
        setup.command(&peer_program("nettop")?, "-q -netpols -format yaml -dirpath kubeflow.yaml"),
    ];
    let (mut rows, mut target_rows) = (Vec::new(), Vec::new());
    for (manifests, limit) in [(&plain, 0.15), (&with_definitions(&plain)?, 1.0)] {
        fs::write(setup.work.join("kubeflow.yaml"), manifests)?;
        let medians = measure::in_turn(RUNS, &commands)?;
        let lines = grouped(manifests.lines().count());
        for (name, median) in ["kubectl-netenf derive", "nettop"].iter().zip(&medians) {
            rows.push(format!("{lines} | `{name}` | {}", median.cells()));
        }
        target_rows.push(at_most(&format!("{lines} lines: wall s"), medians[0].wall, limit));
    }
    Ok(table(&format!("lines | command | {COLUMNS}"), rows) + &targets(target_rows))
}

/// The manifests with as many lines of CRDs as Kubeflow has. The test data lacks its own, so they
/// are renamed copies of Cilium's.
fn with_definitions(manifests: &str) -> anyhow::Result<String> {
    let path = peer_program("hubble")?.with_file_name("data/ciliumnetworkpolicies.yaml");
    let definition = fs::read_to_string(path)?;
    let missing_lines = LINES_WITH_CRDS - manifests.lines().count();
    let mut text = manifests.to_owned();
    for number in 0..missing_lines.div_ceil(definition.lines().count()) {
        let copy = definition.replace("cilium.io", &format!("copy{number}.example.com"));
        write!(text, "\n---\n{copy}")?;
    }
    Ok(text)
}

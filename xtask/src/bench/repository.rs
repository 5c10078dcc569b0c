//! The section `repository`: audits a repository of 30 applications, and one of ten times that.

use std::fs;
use std::process::Command;

use netenf_testkit::benchmark::{at_most, grouped, scaled, table, targets};
use netenf_testkit::binary::peer_program;

use super::Setup;
use super::measure::{self, COLUMNS};

const RUNS: usize = 3;
const APPLICATIONS: usize = 30;

const WORKLOADS: &str = include_str!("../../../docs/demo/shop.yaml");
const POLICY: &str = "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: inside}, spec: {ingress: [{from: [{podSelector: {}}]}]}}";

pub(super) fn run(setup: &Setup) -> anyhow::Result<String> {
    let sizes = [scaled(APPLICATIONS), 10 * scaled(APPLICATIONS)];
    let commands: Vec<Command> =
        [prepare(setup, sizes[0])?, prepare(setup, sizes[1])?].into_iter().flatten().collect();
    let runs = measure::in_turn(RUNS, &commands)?;
    let names = sizes.iter().flat_map(|size| {
        ["`audit --render`", "`kubectl kustomize` alone"]
            .map(|name| format!("{name} | {}", grouped(*size)))
    });
    let rows = names.zip(&runs).map(|(name, run)| format!("{name} | {}", run.cells()));
    Ok(table(&format!("command | applications | {COLUMNS}"), rows)
        + &targets([at_most(
            "ten times the files: CPU time, relative",
            runs[2].cpu / runs[0].cpu,
            12.0,
        )]))
}

/// Writes the repository, and returns the audit and a loop that only renders.
fn prepare(setup: &Setup, applications: usize) -> anyhow::Result<[Command; 2]> {
    let root = format!("repository-{applications}");
    for number in 0..applications {
        let overlay = format!("{{namespace: shop-{number}, resources: [../base]}}");
        let base = "resources: [shop.yaml, policy.yaml]";
        let files = [
            ("base", "shop", WORKLOADS),
            ("base", "policy", POLICY),
            ("base", "kustomization", base),
            ("prod", "kustomization", &overlay),
            ("staging", "kustomization", &overlay),
        ];
        for (folder, name, text) in files {
            let folder = setup.work.join(format!("{root}/{number}/{folder}"));
            fs::create_dir_all(&folder)?;
            fs::write(folder.join(format!("{name}.yaml")), format!("---\n{text}"))?;
        }
    }
    let mut render = Command::new("/bin/sh");
    render.current_dir(&setup.work).arg("-ec").arg(format!(
        "for folder in {root}/*/prod {root}/*/staging; do kubectl kustomize $folder; done"
    ));
    Ok([setup.plugin(&format!("audit -f {root} --render")), render].map(|mut command| {
        command.env(
            "PATH",
            format!("{}:/usr/bin:/bin", peer_program("kubectl").with_file_name("").display()),
        );
        command
    }))
}

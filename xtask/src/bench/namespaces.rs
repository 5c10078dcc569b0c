//! The section `namespaces`: the commands of a team's folder for 20 namespaces, and for ten times that.

use std::fmt::Write as _;
use std::fs;

use netenf_testkit::benchmark::{at_most, scaled, table, targets};
use serde_json::json;

use super::{Setup, measure};

const RUNS: usize = 5;
const NAMESPACES: usize = 20;
const WORKLOADS: usize = 5;

const COMMANDS: [(&str, &str); 5] = [
    ("learn", "--input-file FLOWS"),
    ("promote --protect", "--all -A --min-window 0s"),
    ("prune --dry-run", "--all -A --unused-for 3h"),
    ("export --portable", "-A"),
    ("audit", "--unused-for 3h"),
];

pub(super) fn run(setup: &Setup) -> anyhow::Result<String> {
    let sizes = [scaled(NAMESPACES), 10 * scaled(NAMESPACES)];
    let command = |size, words: &str| {
        setup.plugin(&format!(
            "{} --dir teams-{size} --cluster-state teams-{size}.yaml",
            words.replace("FLOWS", &format!("teams-{size}.csv"))
        ))
    };
    for size in sizes {
        prepare(setup, size)?;
        for words in [
            "learn --input-file FLOWS",
            "promote --all -A --protect --accept monitor,unseen --min-window 0s",
        ] {
            netenf_testkit::command::run(&mut command(size, words))?;
        }
    }
    let (mut rows, mut worst) = (Vec::new(), 0.0_f64);
    for (name, flags) in COMMANDS {
        let runs =
            measure::in_turn(RUNS, &sizes.map(|size| command(size, &format!("{name} {flags}"))))?;
        let (few, many) = (runs[0].cpu, runs[1].cpu);
        worst = worst.max(many / few);
        rows.push(format!("`{name}` | {few:.3} | {many:.3} | {:.1}", many / few));
    }
    Ok(table(
        &format!("command | CPU s, {} namespaces | CPU s, {} | ratio", sizes[0], sizes[1]),
        rows,
    ) + &targets([at_most("ten times the namespaces: the highest ratio", worst, 12.0)]))
}

/// Each workload calls the next one for six hours, and one more port only at the start.
fn prepare(setup: &Setup, size: usize) -> anyhow::Result<()> {
    let mut objects = vec![deployment("kube-system", "kube-dns")];
    let mut flows = "time,client,server,port,protocol\n".to_owned();
    for namespace in (0..size).map(|number| format!("team-{number}")) {
        for number in 0..WORKLOADS {
            objects.push(deployment(&namespace, &format!("app-{number}")));
            let [client, server] = [number, (number + 1) % WORKLOADS]
                .map(|own| format!("{namespace}/deployment/app-{own}"));
            for (hour, port) in (0..=6).map(|hour| (hour, 8080)).chain([(0, 9090)]) {
                writeln!(flows, "2026-10-01T0{hour}:00:00Z,{client},{server},{port},TCP")?;
            }
        }
    }
    fs::write(setup.work.join(format!("teams-{size}.yaml")), objects.join("\n---\n"))?;
    Ok(fs::write(setup.work.join(format!("teams-{size}.csv")), flows)?)
}

fn deployment(namespace: &str, name: &str) -> String {
    let labels = json!({"k8s-app": name});
    let template =
        json!({"metadata": {"labels": labels}, "spec": {"containers": [{"name": name}]}});
    let spec = json!({"selector": {"matchLabels": labels}, "template": template});
    let metadata = json!({"namespace": namespace, "name": name});
    json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec})
        .to_string()
}

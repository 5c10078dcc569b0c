//! An unchanged release asks nothing, for the charts and the manifests of other projects.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

use netenf_testkit::binary::peer_program;
use netenf_testkit::command::run;
use serde_json::{Value, json};

use super::super::{undecided, workload};
use super::NOTHING_NEW;
use crate::environment::Environment;

/// No flow of these applications was recorded.
const ACCEPT: &str = "--accept window,new-rules,traffic,source,restart,declared,clients,dns,sidecar,\
    unseen,unknown,open,secrets,future-targets,blocked,host-network,policies";

/// The kinds that show the namespaces of an application.
const WORKLOADS: [&str; 3] = ["DaemonSet", "Deployment", "StatefulSet"];

#[test]
#[ignore = "needs ../shared and helm; `make test-all` runs it"]
fn an_unchanged_chart_needs_nothing() {
    let Some(shared) = netenf_testkit::shared() else { return };
    let charts = files_below(&shared).into_iter().filter(|file| file.ends_with("Chart.yaml"));
    let charts: Vec<_> = charts.collect();
    assert_ne!(charts.len(), 0);

    for chart in charts {
        let mut helm = Command::new(peer_program("helm"));
        helm.args(["template", "app", "--namespace=app"]).arg(chart.parent().unwrap());
        // One chart has no values of its own.
        let values = chart.with_file_name("../team-a.yaml");
        if values.exists() {
            helm.arg("--values").arg(values);
        }

        // Some charts render no workload, and only a namespace with one can be protected.
        let mut neighbor = workload("Deployment", "neighbor", &json!({"app": "neighbor"}), &[]);
        neighbor["metadata"] = json!({"name": "neighbor"});
        assert_needs_nothing(&chart, &format!("{}\n---\n{neighbor}\n", run(&mut helm).unwrap()));
    }
}

#[test]
#[ignore = "needs ../shared; `make test-all` runs it"]
fn unchanged_manifests_need_nothing() {
    let Some(shared) = netenf_testkit::shared() else { return };
    let corpora = shared.join("corpora");
    let mut applications = files_below(&corpora.join("applications"));
    applications.retain(|file| is_yaml(file) && !file.ends_with("edges.yaml"));
    for name in ["argo-cd-ha", "kube-prometheus", "longhorn", "rook"] {
        applications.push(corpora.join("manifests").join(name).join("input"));
    }

    for application in applications {
        let files = files_below(&application).into_iter().filter(|file| is_yaml(file));
        let texts: Vec<_> = files.map(|file| std::fs::read_to_string(file).unwrap()).collect();
        assert_needs_nothing(&application, &texts.join("\n---\n"));
    }
}

/// Deploys the manifests, protects their namespace, and checks them as its next release.
fn assert_needs_nothing(source: &Path, manifests: &str) {
    let mut objects: Vec<Value> = serde_saphyr::from_multiple(manifests).unwrap();
    objects.retain(|object| object["kind"].is_string());
    let workloads =
        objects.iter().filter(|object| WORKLOADS.iter().any(|kind| object["kind"] == *kind));
    let namespaces: BTreeSet<_> =
        workloads.filter_map(|object| object["metadata"]["namespace"].as_str()).collect();
    let namespace = namespaces.first().copied().unwrap_or("app");

    let environment = Environment::of_demo();
    let release = json!({"apiVersion": "v1", "kind": "List", "items": objects});
    environment.write("next.yaml", release.to_string());
    environment.run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --dir policies");
    let flags = "--cluster-state state.yaml --cluster-state next.yaml --dir policies";
    environment.run_ok(&format!("promote namespace/{namespace} --scope workload {flags}"));

    let protect = format!("promote namespace/{namespace} --protect {flags}");
    let rows = undecided(&environment, &protect);
    let ids: Vec<_> = rows.iter().map(|row| row["id"].as_str().unwrap()).collect();
    if !ids.is_empty() {
        environment
            .run_ok(&format!("ack {} --reason unused -n {namespace} {flags}", ids.join(" ")));
    }
    environment.run_ok(&format!("{protect} {ACCEPT}"));

    let run = environment.run(&format!("{protect} -f next.yaml"));
    assert_eq!(run.code, 0, "{}: {run}", source.display());
    assert!(run.stderr.contains(NOTHING_NEW), "{}: {run}", source.display());
}

fn is_yaml(file: &Path) -> bool {
    file.extension().is_some_and(|ending| ending == "yaml")
}

/// The files in a folder and its subfolders, or the file itself.
fn files_below(path: &Path) -> Vec<PathBuf> {
    let Ok(entries) = path.read_dir() else { return vec![path.to_owned()] };
    let mut files: Vec<_> = entries.flat_map(|entry| files_below(&entry.unwrap().path())).collect();
    files.sort();
    files
}

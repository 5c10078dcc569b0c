//! `check` and `explain` on manifests of other projects (`corpora/manifests`).

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::environment::{Environment, Run};

/// Parts of the warnings that these manifests may cause, each with its reason.
const EXPECTED_WARNINGS: [(&str, &str); 8] = [
    ("asks an external service", "Kubeflow has a policy of Istio with the action CUSTOM"),
    ("are not supported", "Kubeflow has policies of its service mesh"),
    ("without Kubernetes objects", "the output of np-guard is stored beside its input"),
    (
        "is read as an empty selector",
        "a field is missing that the schema of AdminNetworkPolicy requires",
    ),
    ("are not a range: the port matches nothing", "the range ends before it begins"),
    (
        "no connection is allowed, or no workload is known",
        "OpenShift templates contain no workloads",
    ),
    ("not shown", "only the first problems are printed"),
    ("is on the host's network", "policies treat such a workload as its node"),
];

/// How many workloads of a set are checked.
const WORKLOADS_PER_SET: usize = 3;

/// The sets of folders that each describe one cluster: its objects, and policies for them.
fn manifest_sets(manifests: &Path) -> Vec<Vec<PathBuf>> {
    let mut sets = Vec::new();
    for folder in folders(manifests) {
        let name = folder.file_name().unwrap().to_str().unwrap();
        let input = folder.join("input");
        if input.is_dir() {
            let truths = folders(&folder).into_iter().filter(|path| *path != input);
            sets.extend(truths.map(|truth| vec![input.clone(), truth]));
        } else if ["_oracle", "_np-guard-synth"].contains(&name) {
            let own = folders(&folder).into_iter().filter(|path| !path.ends_with("_expected"));
            sets.extend(own.map(|own| vec![own]));
        } else if name != "_recipes" {
            sets.push(vec![folder]);
        }
    }
    sets
}

fn folders(folder: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let mut folders: Vec<PathBuf> = entries.filter(|path| path.is_dir()).collect();
    folders.sort();
    folders
}

/// Some of the workloads that have an allowed connection, as `NAMESPACE/KIND/NAME`.
fn workloads(links: &Value) -> Vec<String> {
    let ends =
        links["items"].as_array().unwrap().iter().flat_map(|link| [&link["from"], &link["to"]]);
    let text = |end: &Value, field: &str| end[field].as_str().unwrap_or_default().to_lowercase();
    let all: BTreeSet<String> = ends
        .filter(|end| end["namespace"].is_string())
        .map(|end| ["namespace", "kind", "name"].map(|field| text(end, field)).join("/"))
        .collect();
    let step = (all.len() / WORKLOADS_PER_SET).max(1);
    all.into_iter().step_by(step).take(WORKLOADS_PER_SET).collect()
}

/// Sources and destinations: from the world through all workloads and back.
fn pairs(workloads: &[String]) -> Vec<(String, String)> {
    let world = "world".to_owned();
    let path: Vec<&String> = [&world].into_iter().chain(workloads).chain([&world]).collect();
    path.windows(2).map(|two| (two[0].clone(), two[1].clone())).collect()
}

/// Runs a command on a set; it must exit with 0 or 1 and print only expected warnings.
fn run_on_set(environment: &Environment, words: &[&str], set: &[PathBuf]) -> Run {
    let folders = set.iter().flat_map(|folder| ["-f", folder.to_str().unwrap()]);
    let line: Vec<&str> = words.iter().copied().chain(folders).collect();
    let run = environment.run_args(&line);
    assert!(run.code == 0 || run.code == 1, "{line:?}: {run}");
    let expected = |line: &&str| EXPECTED_WARNINGS.iter().any(|(part, _)| line.contains(part));
    let unexpected: Vec<&str> = run.stderr.lines().filter(|line| !expected(line)).collect();
    assert!(unexpected.is_empty(), "{line:?} prints {unexpected:?}");
    run
}

#[test]
#[ignore = "needs ../shared; `make test-all` runs it"]
fn checks_and_explains_every_set_of_manifests() {
    let Some(shared) = netenf_testkit::shared() else { return };
    let environment = Environment::new();
    let mut checked = 0;
    for set in manifest_sets(&shared.join("corpora/manifests")) {
        let map = run_on_set(&environment, &["explain", "-o", "json"], &set).stdout;
        let workloads = workloads(&serde_json::from_str(&map).unwrap());
        for (source, destination) in pairs(&workloads) {
            let to = format!("{destination}:80");
            let run = run_on_set(&environment, &["check", "--from", &source, "--to", &to], &set);
            let verdicts: Vec<&str> =
                run.stdout.lines().filter(|line| !line.starts_with(' ')).collect();
            let denial = if run.stdout.starts_with("partly") { "partly allowed" } else { "denied" };
            let word = if run.code == 0 { "allowed" } else { denial };
            let verdict = format!("{word}  {source} -> {destination} 80/TCP");
            assert_eq!(verdicts, [verdict], "{set:?}: {run}");
            checked += 1;
        }
        for workload in &workloads {
            let run = run_on_set(&environment, &["explain", workload], &set);
            assert_eq!(run.stdout.lines().next(), Some(workload.as_str()), "{set:?}: {run}");
        }
    }
    assert!(checked > 100, "only {checked} connections were checked");
}

//! The findings on the policies of other projects. Each one of medium or high severity was read.

use std::collections::BTreeMap;

use super::findings;

mod removal;

use crate::environment::Environment;

const PROJECTS: [&str; 10] = [
    "acs-security-demos",
    "argo-cd",
    "argo-cd-ha",
    "flux",
    "kube-prometheus",
    "kubeflow",
    "longhorn",
    "online-boutique",
    "rook",
    "sock-shop",
];

/// The number of findings of each check.
fn counts(environment: &Environment, arguments: &[&str]) -> String {
    let run = environment.run_args(&[&["audit", "-o", "json"], arguments].concat());
    let text = environment.run_args(&[&["audit"], arguments].concat()).stdout;
    assert!(text.lines().count() <= 60, "{text}");
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for finding in findings(&serde_json::from_str(&run.stdout).unwrap()) {
        *counts.entry(finding.split(' ').nth(1).unwrap().to_owned()).or_default() += 1;
    }
    format!("exit {} {counts:?}", run.code)
}

#[test]
#[ignore = "needs ../shared; `make test-all` runs it"]
fn the_findings_on_projects_and_examples_are_known() {
    let Some(shared) = netenf_testkit::shared() else { return };
    let environment = Environment::new();
    let path = |name: &str| shared.join("corpora").join(name).display().to_string();
    let projects = PROJECTS.map(|name| {
        let [input, truth] =
            ["input", "truth"].map(|part| path(&format!("manifests/{name}/{part}")));
        format!("{name}: {}\n", counts(&environment, &["-f", &input, "-f", &truth]))
    });
    let examples = ["calico", "cilium", "istio"].map(|name| {
        format!("{name}: {}\n", counts(&environment, &["-f", &path(&format!("policies/{name}"))]))
    });
    insta::assert_snapshot!(projects.concat() + &examples.concat());
}

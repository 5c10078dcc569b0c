//! What the audit says about other projects once a part of their files is removed.
#![expect(clippy::print_stdout, reason = "`make test-audit` shows how much was removed")]

use std::collections::{BTreeMap, BTreeSet};

use netenf_objects::object::{Detail, RawEntry, read_documents, take_items};
use serde_json::{Value, json};

use super::PROJECTS;
use crate::audit::changes::changes;
use crate::audit::{audit, findings};
use crate::environment::Environment;

/// The labels that name an application, the widest first.
const NAMES: [&str; 4] = ["app.kubernetes.io/part-of", "app.kubernetes.io/name", "app", "name"];

/// The workloads, policies and other objects of a project.
struct Project {
    workloads: Vec<Value>,
    policies: Vec<Value>,
    others: Vec<Value>,
    environment: Environment,
}

impl Project {
    fn read(name: &str) -> Self {
        let folder = netenf_testkit::shared().unwrap().join("corpora/manifests").join(name);
        let files =
            ["input", "truth"].into_iter().flat_map(|part| folder.join(part).read_dir().unwrap());
        let texts = files.map(|file| std::fs::read_to_string(file.unwrap().path()).unwrap());
        let mut others = Vec::new();
        for text in texts {
            let sink = &mut |entry| {
                if let RawEntry::Document { mut value, .. } = entry {
                    others.extend(take_items(&mut value).unwrap_or_else(|| vec![value]));
                }
            };
            read_documents(name, text.as_bytes(), Detail::Declared, sink).unwrap();
        }
        let workloads = others
            .extract_if(.., |object| template(object)["spec"]["containers"].is_array())
            .collect();
        let policies = others.extract_if(.., |object| object["kind"] == "NetworkPolicy").collect();
        let project = Self { workloads, policies, others, environment: Environment::new() };
        project.write("others.json", &project.others);
        project.write("workloads.json", &project.workloads);
        project.write("policies.json", &project.policies);
        project
    }

    fn write(&self, file: &str, objects: &[Value]) {
        self.environment
            .write(file, json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string());
    }

    /// The medium and high findings, without their severity.
    fn grave_findings(&self, workloads: &str) -> BTreeSet<String> {
        let report = audit(
            &self.environment,
            &format!("audit -f others.json -f policies.json -f {workloads}"),
        );
        let grave = findings(&report).into_iter().filter(|finding| !finding.starts_with("low"));
        grave.map(|finding| finding.split_once(' ').unwrap().1.to_owned()).collect()
    }
}

/// Runs `test` for all projects at once. A failure names its project, as the name of the thread.
fn for_each_project(test: fn(&str)) {
    if netenf_testkit::shared().is_none() {
        return;
    }
    std::thread::scope(|scope| {
        for name in PROJECTS {
            std::thread::Builder::new()
                .name(name.to_owned())
                .spawn_scoped(scope, move || test(name))
                .unwrap();
        }
    });
}

fn template(object: &Value) -> &Value {
    &object["spec"].get("jobTemplate").unwrap_or(object)["spec"]["template"]
}

/// Each label of [`NAMES`] is a way to group the workloads, and so are their namespaces.
fn applications(workloads: &[Value]) -> BTreeSet<BTreeSet<usize>> {
    let mut groups = BTreeMap::<String, BTreeSet<usize>>::new();
    for (position, workload) in workloads.iter().enumerate() {
        let labels = &template(workload)["metadata"]["labels"];
        let names = NAMES.iter().filter_map(|key| Some(format!("{key}={}", labels.get(key)?)));
        for name in names.chain([workload["metadata"]["namespace"].to_string()]) {
            groups.entry(name).or_default().insert(position);
        }
    }
    groups.into_values().collect()
}

#[test]
#[ignore = "takes minutes, and needs ../shared; run `make test-audit`"]
fn without_an_application_nothing_grave_is_new() {
    for_each_project(remove_applications);
}

fn remove_applications(name: &str) {
    let project = Project::read(name);
    let known = project.grave_findings("workloads.json");
    let all = applications(&project.workloads);
    assert!(!all.is_empty());
    for removed in &all {
        let rest = project
            .workloads
            .iter()
            .enumerate()
            .filter(|(position, _)| !removed.contains(position));
        let namespace =
            json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "unused"}});
        project.write(
            "rest.json",
            &rest.map(|(_, workload)| workload.clone()).chain([namespace]).collect::<Vec<_>>(),
        );
        let names: Vec<_> = removed
            .iter()
            .map(|position| &project.workloads[*position]["metadata"]["name"])
            .collect();
        assert_eq!(
            &project.grave_findings("rest.json") - &known,
            BTreeSet::new(),
            "without {names:?}"
        );
    }
    println!("{name}: {} applications", all.len());
}

/// A rule is needed if fewer pairs of workloads, or of workloads and addresses, can connect without it.
#[test]
#[ignore = "takes minutes, and needs ../shared; run `make test-audit`"]
fn a_needed_rule_that_is_removed_is_named() {
    for_each_project(remove_rules);
}

fn remove_rules(name: &str) {
    let project = Project::read(name);
    let (environment, mut count) = (&project.environment, 0);
    let namespaces: Vec<_> =
        project.others.iter().filter(|object| object["kind"] == "Namespace").cloned().collect();
    project.write(
        "namespaces.json",
        &[
            namespaces,
            vec![json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "unused"}})],
        ]
        .concat(),
    );
    for (position, policy) in project.policies.iter().enumerate() {
        for direction in ["ingress", "egress"] {
            for rule in 0..policy["spec"][direction].as_array().map_or(0, Vec::len) {
                let mut policies = project.policies.clone();
                let spec = &mut policies[position]["spec"];
                if spec["policyTypes"].is_null() && direction == "egress" {
                    spec["policyTypes"] = json!(["Ingress", "Egress"]);
                }
                spec[direction].as_array_mut().unwrap().remove(rule);
                project.write("changed.json", &policies);
                let is_named = ["-f workloads.json --base workloads.json", ""].map(|workloads| {
                    let line = format!("audit -f namespaces.json --base namespaces.json {workloads} -f changed.json --base policies.json");
                    changes(&audit(environment, &line)).iter().any(|change| change.starts_with('-'))
                });
                if is_named == [true; 2] {
                    count += 1;
                    continue;
                }
                let run = environment.run("diff -o json --cluster-state namespaces.json --cluster-state workloads.json --cluster-state changed.json --draft policies.json");
                let regained = &serde_json::from_str::<Value>(&run.stdout).unwrap()["allowed"];
                assert_eq!(
                    *regained,
                    json!([]),
                    "{is_named:?} for {direction}[{rule}] of {}",
                    policy["metadata"]["name"]
                );
            }
        }
    }
    println!("{name}: {count} rules");
    assert!(count > 0);
}

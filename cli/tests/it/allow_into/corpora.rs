//! Each public policy that denies a connection of a pod that it selects gets a rule for it.

use std::collections::BTreeMap;
use std::fs;

use serde_json::{Value, json};

use super::layouts::has_only_new_lines;
use super::{allow, deployment};
use crate::environment::Environment;

const NAMESPACE: &str = "io.kubernetes.pod.namespace";

/// The namespace and the labels of a pod that the first spec of a policy of Cilium selects.
fn selected_pod(policy: &Value) -> (String, String) {
    let spec = if policy["spec"].is_null() { &policy["specs"][0] } else { &policy["spec"] };
    let selector = &spec["endpointSelector"];
    let mut labels: BTreeMap<&str, Value> = BTreeMap::new();
    labels.extend(
        selector["matchLabels"]
            .as_object()
            .into_iter()
            .flatten()
            .map(|(key, value)| (key.as_str(), value.clone())),
    );
    for requirement in selector["matchExpressions"].as_array().into_iter().flatten() {
        let value = match requirement["operator"].as_str().unwrap() {
            "In" => requirement["values"][0].clone(),
            "Exists" => json!("yes"),
            _ => continue,
        };
        labels.insert(requirement["key"].as_str().unwrap(), value);
    }
    let mut labels: BTreeMap<&str, Value> =
        labels.into_iter().map(|(key, value)| (key.rsplit(':').next().unwrap(), value)).collect();
    let namespace =
        labels.remove(NAMESPACE).unwrap_or_else(|| policy["metadata"]["namespace"].clone());
    labels.insert("test", json!("own"));
    let text = json!(labels).to_string();
    (namespace.as_str().unwrap_or("default").to_owned(), text[1..text.len() - 1].to_owned())
}

/// The pairs and ports that `new.yaml` allows and `old.yaml` does not, by the comparison of drafts.
fn newly_allowed(environment: &Environment) -> Vec<String> {
    let run = environment.run("diff --draft new.yaml --cluster-state state.yaml --cluster-state old.yaml --enforcer cilium -o json");
    let effect: Value = run.stdout.parse().unwrap();
    let pairs = effect["allowed"].as_array().unwrap().iter().map(|change| {
        let old = change["before"].as_array().unwrap();
        let ports = change["after"].as_array().unwrap().iter().filter(|port| !old.contains(port));
        let ports: Vec<String> =
            ports.map(|port| format!("{}/{}", port["port"], port["protocol"])).collect();
        format!("{} -> {} {}", change["from"]["name"], change["to"]["name"], ports.join(","))
            .replace('"', "")
    });
    pairs.collect()
}

#[test]
#[ignore = "needs ../shared; `make test-all` runs it"]
fn each_policy_of_cilium_takes_one_connection_and_no_other() {
    let Some(shared) = netenf_testkit::shared() else { return };
    let (environment, mut outcomes) = (Environment::new(), BTreeMap::<&str, Vec<String>>::new());
    for entry in fs::read_dir(shared.join("corpora/policies/cilium")).unwrap() {
        let path = entry.unwrap().path();
        if path.extension().is_some_and(|extension| extension == "yaml") {
            let outcome = add_connection(&environment, &fs::read_to_string(&path).unwrap());
            outcomes
                .entry(outcome)
                .or_default()
                .push(path.file_name().unwrap().display().to_string());
        }
    }
    println!("{outcomes:#?}");
    assert!(outcomes["changed"].len() >= 60, "{outcomes:#?}");
}

fn add_connection(environment: &Environment, old: &str) -> &'static str {
    let policies: Vec<Value> = serde_saphyr::from_multiple(old).unwrap();
    let (namespace, labels) = selected_pod(&policies[0]);
    let others = [("other", "peer"), ("other", "stranger"), (&*namespace, "neighbour")];
    let others =
        others.map(|(namespace, name)| deployment(namespace, name, &format!("test: {name}")));
    environment.write("state.yaml", deployment(&namespace, "own", &labels) + &others.concat());
    environment.write("old.yaml", old);
    environment.write("new.yaml", old);
    let connection = |[from, to]: [&str; 2]| {
        let [from, to] = [from, to].map(|name| {
            format!("{}/deploy/{name}", if name == "own" { &namespace } else { "other" })
        });
        format!("--from {from} --to {to}:4321 --enforcer cilium")
    };
    let check = |ends| {
        environment
            .run(&format!("check {} -f new.yaml --cluster-state state.yaml", connection(ends)))
    };
    let Some(ends) =
        [["peer", "own"], ["own", "peer"]].into_iter().find(|ends| check(*ends).code == 1)
    else {
        return "denies neither direction";
    };
    let (run, new) =
        (allow(environment, &connection(ends), "new.yaml"), environment.read("new.yaml"));
    if run.code != 0 {
        assert!(
            new == old && run.stderr.contains("an added rule cannot change that"),
            "{old}{run}"
        );
        return "has a deny rule for it";
    }
    assert_eq!(check(ends).code, 0, "{new}");
    assert!(has_only_new_lines(&old.replace(": []", ":"), &new.replace(": []", ":")), "{old}{run}");
    assert_eq!(
        newly_allowed(environment),
        [format!("{} -> {} 4321/TCP", ends[0], ends[1])],
        "{new}"
    );
    assert!(run.stdout.ends_with("this allows nothing else\n"), "{run}");
    "changed"
}

//! Each verb gives the same answer from files and from an API server with the same objects.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use netenf_objects::resource::GetState;
use netenf_testkit::compatibility::recorded;
use netenf_testkit::control_plane::{Client, ControlPlane, Options};
use netenf_testkit::testdata;
use serde_json::{Value, json};

use crate::kubectl::Kubectl;
use crate::{new_plane, repository};

/// The workloads of the case `declared` that have a call.
const DECLARED: [&str; 10] = [
    "address",
    "exposure",
    "intent",
    "operand",
    "replicas",
    "role-binding",
    "route",
    "scrape",
    "unknown-route",
    "webhook",
];

/// The rules of `derive`.
const RULES: [&str; 14] = [
    "address",
    "dns",
    "exposure",
    "forwarding",
    "intent",
    "operand",
    "replicas",
    "role-binding",
    "route",
    "scrape",
    "shipped-policy",
    "sidecar",
    "unknown-clients",
    "webhook",
];

const PREFLIGHT: &str = "promote --all -n shop --protect --accept monitor --dry-run";

/// What the plugin has printed.
#[derive(Debug)]
struct Answer {
    code: i32,
    output: Value,
    messages: String,
}

#[test]
#[ignore = "slow; `make test-all` runs it"]
fn the_cases_have_the_same_answers() {
    let plane = start();
    let (admin, mut count) = (plane.admin(), 0);
    for entry in testdata("agreement").read_dir().unwrap() {
        let folder = &entry.unwrap().path();
        if !folder.join("case.yaml").exists() {
            continue;
        }
        let (case, policy) = (read(&folder.join("case.yaml")), read(&folder.join("policy.yaml")));
        let mut objects = read(&folder.join("objects.yaml"))["items"].as_array().unwrap().clone();
        create(admin, &objects);
        let flags = case["flags"].as_str().unwrap_or_default();
        let compare = |command: &str, files: &str, fields: &[&str]| {
            let [live, saved] = ["", files]
                .map(|source| ask(admin, folder, &format!("{command} {source} {flags}")));
            assert_eq!(
                live.summary(fields),
                saved.summary(fields),
                "{}: {command}\n{live:?}\n{saved:?}",
                folder.display()
            );
        };
        compare("diff -A --draft policy.yaml", "--cluster-state objects.yaml", &["verdict"]);
        if policy["kind"] == "NetworkPolicy" && policy["metadata"]["namespace"] == "shop" {
            create(admin, &[monitored(&policy)]);
            compare(PREFLIGHT, "--cluster-state objects.yaml", &["item", "result", "details"]);
            send(admin, "delete", &[monitored(&policy)]);
        }
        send(admin, "apply", std::slice::from_ref(&policy));
        let files = "--cluster-state objects.yaml -f policy.yaml";
        compare(
            &format!("check --from shop/sts/web --to {}", case["to"].as_str().unwrap()),
            files,
            &["verdict"],
        );
        compare("explain shop/sts/web", files, &["name", "port"]);
        compare("map --output-file -", files, &["state"]);
        compare("audit -n shop", files, &["check", "severity"]);
        objects.retain(|object| object["kind"] != "Namespace");
        objects.push(policy);
        send(admin, "delete --force --ignore-not-found --wait=false", &objects);
        count += 1;
    }
    assert!(count >= 20, "{count} cases");
}

#[test]
fn every_verb_knows_each_kind_of_declared_call() {
    let (plane, folder) = (start(), tempfile::tempdir().unwrap());
    let (admin, folder) = (plane.admin(), folder.path());
    fs::copy(testdata("agreement/declared/objects.yaml"), folder.join("objects.yaml")).unwrap();
    create(admin, read(&folder.join("objects.yaml"))["items"].as_array().unwrap());
    let policies = ["Ingress", "Egress"].map(closing_policy);
    fs::write(folder.join("policy.json"), list(&policies)).unwrap();
    let check = |command: &str, files: &str, fields: &[&str]| {
        for source in ["", files] {
            let answer = ask(admin, folder, &format!("{command} {source}"));
            assert_eq!(
                answer.workloads(fields),
                DECLARED.into(),
                "{command} {source}\n{}\n{}",
                answer.output,
                answer.messages
            );
        }
    };
    check(
        "diff -A --draft policy.json",
        "--cluster-state objects.yaml",
        &["declared", "unchecked", "warnings"],
    );
    create(admin, &policies.each_ref().map(monitored));
    check(PREFLIGHT, "--cluster-state objects.yaml", &["details"]);
    create(admin, &policies);
    check("audit --all -n shop", "--cluster-state objects.yaml -f policy.json", &["message"]);
    let derived = ask(admin, folder, "derive -n shop --explain").output.to_string();
    assert!(derived.contains("other/deployment/caller"), "{derived}");

    // The suggested command saves all but custom resources.
    let command = GetState.to_string();
    let saved = admin.kubectl(&command.split(' ').skip(1).collect::<Vec<_>>()).unwrap();
    fs::write(folder.join("saved.yaml"), saved).unwrap();
    let named = ask(admin, folder, "audit --all -n shop --cluster-state saved.yaml")
        .workloads(&["message"]);
    assert_eq!(&BTreeSet::from(DECLARED) - &named, ["operand", "scrape"].into());
}

#[test]
fn each_rule_of_derive_has_the_same_effect_in_every_verb() {
    let (plane, folder) = (start(), tempfile::tempdir().unwrap());
    let (admin, folder) = (plane.admin(), folder.path());
    let files =
        ["objects", "more"].map(|name| read(&testdata(&format!("agreement/declared/{name}.yaml"))));
    let mut objects: Vec<Value> =
        files.iter().flat_map(|file| file["items"].as_array().unwrap().clone()).collect();
    let add = |objects: &[Value]| fs::write(folder.join("objects.json"), list(objects)).unwrap();
    create(admin, &objects);
    add(&objects);
    // The order of objects differs, and so does that of lists.
    let compare = |command: &str, files: &str, fields: &[&str]| {
        let [live, saved] = ["", files].map(|source| {
            let mut summary = ask(admin, folder, &format!("{command} {source} --enforcer cilium"))
                .summary(fields);
            summary.1.sort();
            summary
        });
        assert_eq!(live, saved, "{command}");
        assert!(!live.1.is_empty(), "{command}");
    };
    let [live, saved] = ["", "-f objects.json"].map(|source| {
        let flags = "--explain --unknown-clients namespace --enforcer cilium";
        derived_for_shop(&ask(admin, folder, &format!("derive -n shop {flags} {source}")).output)
    });
    assert_eq!(saved.iter().map(|[rule, ..]| &**rule).collect::<BTreeSet<_>>(), RULES.into());
    // A cluster has the workloads of operators in place of their custom resources, and ships no policy.
    let only_in_files = ["operand", "shipped-policy"];
    let [live, saved] = [live, saved].map(|mut edges| {
        edges.retain(|[rule, workload, _]| {
            !only_in_files.contains(&&**rule) && !workload.contains("alertmanager")
        });
        edges
    });
    assert_eq!(live, saved);

    let (policies, state) =
        (["Ingress", "Egress"].map(closing_policy), "--cluster-state objects.json");
    fs::write(folder.join("policy.json"), list(&policies)).unwrap();
    compare("diff -A --draft policy.json", state, &["from", "to", "port", "verdict"]);
    create(admin, &policies.each_ref().map(monitored));
    compare(PREFLIGHT, state, &["item", "result"]);
    send(admin, "delete", &policies.each_ref().map(monitored));
    create(admin, &policies);
    objects.extend(policies);
    add(&objects);
    compare("audit --all -n shop", state, &["check", "severity", "message"]);
    compare("check --all -n shop", state, &["from", "to", "port", "verdict"]);
    compare("explain shop/deploy/control", state, &["name", "port"]);
    compare("map --output-file -", state, &["state"]);
}

#[test]
fn what_is_not_read_or_not_evaluated_is_named() {
    let plane = start();
    let (admin, folder) = (plane.admin(), &testdata("agreement/control-allowed"));
    create(admin, read(&folder.join("objects.yaml"))["items"].as_array().unwrap());
    let mut role = read(&recorded("4e282a9f").join("cluster/cluster-reader.yaml"));
    let shop = Kubectl::new(admin, "shop");
    shop.apply(&role);
    shop.run(
        "create clusterrolebinding dev --user=dev --clusterrole=network-enforcer-cluster-reader",
    );
    let user = plane.user("dev", None).unwrap();
    let missing_rights = |allowed| {
        shop.wait("the role is in force", |_| user.kubectl(&["get", allowed, "-A"]).is_ok());
        let answer = ask(&user, folder, "audit --fail-on high");
        assert_eq!(answer.code, 0, "{answer:?}");
        let notes = answer.output["notes"].as_array().unwrap().iter().map(Value::to_string);
        let lines: Vec<_> = notes.filter(|note| note.contains("you may not list")).collect();
        assert_eq!(lines.len(), 1, "{answer:?}");
        lines.concat()
    };
    let line = missing_rights("pods");
    let names = ["ingresses.networking.k8s.io", "servers.policy.linkerd.io", "httproutes"];
    assert_eq!(names.map(|name| line.contains(name)), [true, true, false], "{line}");

    let mut rules =
        read(&repository().join("charts/network-enforcer/generated/cluster-reader-rules.yaml"));
    role["rules"].as_array_mut().unwrap().append(rules.as_array_mut().unwrap());
    shop.apply(&role);
    assert!(missing_rights("ingresses").contains("you may not list configmaps, so"));

    shop.apply(&json!({"apiVersion": "policy.linkerd.io/v1beta3", "kind": "Server", "metadata": {"name": "api"}}));
    assert_eq!(ask(&user, folder, "audit --fail-on high").code, 3);
    let answer = ask(&user, folder, "check --from shop/sts/web --to shop/sts/api:8080");
    assert!(answer.messages.contains("Server shop/api"), "{answer:?}");
}

impl Answer {
    /// The exit code, and the values of these fields at any depth.
    fn summary(&self, names: &[&str]) -> (i32, Vec<String>) {
        let (mut found, mut waiting) = (Vec::new(), vec![&self.output]);
        while let Some(value) = waiting.pop() {
            // These checks name workloads that have no call.
            if value["item"] == "unseen" || value["check"] == "no-dns" {
                found.push("other".to_owned());
                continue;
            }
            found.extend(names.iter().filter_map(|name| value.get(name)).map(Value::to_string));
            waiting.extend(value.as_array().into_iter().flatten());
            waiting.extend(value.as_object().into_iter().flat_map(|fields| fields.values()));
        }
        (self.code, found)
    }

    /// The workloads of the case `declared` that these fields name.
    fn workloads(&self, fields: &[&str]) -> BTreeSet<&'static str> {
        let text = self.summary(fields).1.concat();
        let is_named = |name: &&str| {
            ["deployment/", "statefulset/", r#""name":""#]
                .iter()
                .any(|prefix| text.contains(&format!("{prefix}{name}")))
        };
        DECLARED.into_iter().chain(["control"]).filter(is_named).collect()
    }
}

/// The rule, the workload and the port of each end of a derived connection that is in the shop.
fn derived_for_shop(explained: &Value) -> BTreeSet<[String; 3]> {
    let mut found = BTreeSet::new();
    for edge in explained["edges"].as_array().unwrap() {
        let ends = ["source", "destination"].map(|end| edge[end].as_str().unwrap());
        for workload in ends.into_iter().filter(|end| end.starts_with("shop/")) {
            for evidence in edge["evidence"].as_array().unwrap() {
                found.insert([
                    evidence["rule"].as_str().unwrap().to_owned(),
                    workload.to_owned(),
                    edge["port"].to_string(),
                ]);
            }
        }
    }
    found
}

fn start() -> ControlPlane {
    let schemaless_kinds = vec![
        "Alertmanager",
        "AuthorizationPolicy",
        "CiliumNetworkPolicy",
        "Gateway",
        "Prometheus",
        "Server",
        "ServiceMonitor",
    ];
    new_plane(Options { schemaless_kinds, ..Options::default() })
}

fn ask(client: &Client, folder: &Path, words: &str) -> Answer {
    let words: Vec<_> = words.split_whitespace().chain(["-o", "json"]).collect();
    let output = client.plugin(&words.join(" ")).current_dir(folder).output().unwrap();
    let messages = String::from_utf8(output.stderr).unwrap();
    assert!(!output.stdout.is_empty(), "{words:?}: {messages}");
    Answer {
        code: output.status.code().unwrap(),
        output: serde_json::from_slice(&output.stdout).unwrap(),
        messages,
    }
}

fn read(path: &Path) -> Value {
    serde_saphyr::from_str(&fs::read_to_string(path).unwrap()).unwrap()
}

fn list(objects: &[Value]) -> String {
    json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string()
}

fn send(client: &Client, words: &str, objects: &[Value]) -> String {
    let words: Vec<_> = words.split(' ').chain(["--filename=-"]).collect();
    client.kubectl_with_input(&list(objects), &words).unwrap()
}

/// Creates the objects with their status, owners first, and the accounts of their pods.
fn create(client: &Client, objects: &[Value]) {
    let (mut owned, mut others): (Vec<_>, Vec<_>) = objects
        .iter()
        .cloned()
        .partition(|object| object["metadata"]["ownerReferences"].is_array());
    others.sort_by_key(|object| object["kind"] != "Namespace");
    for object in &mut others {
        object["metadata"].as_object_mut().unwrap().remove("uid");
    }
    others.extend(owned.iter().map(|pod| {
        let name = pod["spec"]["serviceAccountName"].as_str().unwrap_or("default");
        json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name, "namespace": pod["metadata"]["namespace"]}})
    }));
    let created: Value =
        send(client, "apply --server-side --validate=false -o json", &others).parse().unwrap();
    for object in &mut owned {
        let reference = &mut object["metadata"]["ownerReferences"][0];
        let mut all = created["items"].as_array().unwrap().iter();
        let owner = all.find(|owner| {
            owner["kind"] == reference["kind"] && owner["metadata"]["name"] == reference["name"]
        });
        reference["uid"] = owner.unwrap()["metadata"]["uid"].clone();
    }
    if !owned.is_empty() {
        send(client, "create --validate=false", &owned);
        send(client, "replace --subresource=status --validate=false", &owned);
    }
}

/// Allows the shop nothing but lookups.
fn closing_policy(direction: &str) -> Value {
    let (name, dns) =
        (direction.to_lowercase(), json!([{"port": 53, "protocol": "UDP"}, {"port": 53}]));
    json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": name, "namespace": "shop"},
        "spec": {"podSelector": {"matchExpressions": [{"key": "app", "operator": "Exists"}]}, "policyTypes": [direction], name.clone(): [{"ports": dns}]},
    })
}

fn monitored(native: &Value) -> Value {
    json!({
        "apiVersion": "networkenforcer.kubewarden.io/v1alpha1", "kind": "WorkloadNetworkPolicy", "metadata": native["metadata"],
        "spec": {"backend": "kubernetes", "mode": "monitor", "kubernetes": native["spec"], "direction": native["spec"]["policyTypes"][0]},
    })
}

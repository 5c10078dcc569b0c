//! Tests with original Kubernetes programs.
//!
//! - The code of the API server validates our CRDs, proposals, policies and exported objects.
//! - kubectl runs the plugin.
//! - kube-network-policies and Cilium give the verdicts that we compare ours with.
#![expect(clippy::unwrap_used, clippy::panic, reason = "test helpers may panic")]
#![expect(clippy::disallowed_types, reason = "the engine itself is compared with other evaluators")]

#[path = "../it/candidates.rs"]
mod candidates;
mod cilium;
#[path = "../it/cilium_recording.rs"]
mod cilium_recording;
mod extended_rules;
mod folder;
mod invalid_fields;
mod invalid_objects;
mod kubectl;
mod oracle;
mod validation;

use std::path::{Path, PathBuf};

use folder::Folder;

/// Protects everything, and accepts every item of the preflight.
const PROTECT: [&str; 8] = [
    "promote",
    "--all",
    "--protect",
    "--accept",
    "window,new-rules,traffic,enforcer,dns,monitor,unseen,restart,source",
    "--deny-uncovered",
    "all",
    "--output=json",
];

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

/// The arguments of `learn` for a recording and the cluster's objects; paths start at the
/// repository.
fn recording(flows: &str, state: &str) -> Vec<String> {
    let path = |name: &str| root().join(name).to_str().unwrap().to_owned();
    vec!["--input-file".into(), path(flows), "--cluster-state".into(), path(state)]
}

fn demo() -> Vec<String> {
    recording("docs/demo/flows.jsonl", "docs/demo/state.yaml")
}

fn ztunnel() -> Vec<String> {
    recording("cli/tests/testdata/ztunnel/flows.jsonl", "cli/tests/testdata/ztunnel/state.yaml")
}

/// The arguments of `learn` for a recording that a real server made.
fn sample(flows: &str) -> Vec<String> {
    let path = root().join("crates/flows/tests/testdata").join(flows);
    vec!["--input-file".into(), path.to_str().unwrap().to_owned()]
}

fn learned(recording: &[String], more: &[&str]) -> Folder {
    let folder = Folder::new();
    let arguments = recording.iter().map(String::as_str);
    folder.run(
        &["learn"].into_iter().chain(arguments).chain(more.iter().copied()).collect::<Vec<_>>(),
    );
    folder
}

/// The names of objects without their kind.
fn names(keys: &[String]) -> Vec<&str> {
    keys.iter().map(|key| key.split_once(' ').unwrap().1).collect()
}

/// Learns from a recording, promotes to monitor and to protect, and exports at each step.
///
/// Kubernetes must accept every stored and exported object, as a new object and as an update.
/// Returns the exported objects in monitor and in protect mode.
#[track_caller]
fn assert_accepted_at_every_step(recording: &[String], more: &[&str]) -> (String, String) {
    let folder = learned(recording, more);
    let proposals = validation::create(&folder.proposals()).all_accepted();
    assert!(!proposals.is_empty(), "nothing was learned from the recording");

    folder.run(&["promote", "--all"]);
    let monitored = folder.policies();
    let policies = validation::create(&monitored).all_accepted();
    assert_eq!(names(&policies), names(&proposals));
    let monitoring = folder.run(&["export"]);

    let assumed = folder.run(&["export", "--assume-protect"]);
    assert_eq!(names(&validation::create(&assumed).all_accepted()), names(&proposals));

    folder.run(&PROTECT);
    let protected = folder.policies();
    assert_eq!(validation::create(&protected).all_accepted(), policies);
    assert_eq!(validation::update(&monitored, &protected).all_accepted(), policies);
    assert_eq!(
        validation::create(&folder.run(&["export", "--as", "wnp"])).all_accepted(),
        policies
    );

    let protecting = folder.run(&["export"]);
    assert_eq!(names(&validation::create(&protecting).all_accepted()), names(&proposals));
    validation::update(&assumed, &protecting).all_accepted();
    (monitoring, protecting)
}

#[test]
fn accepts_the_demo() {
    let (monitoring, protecting) = assert_accepted_at_every_step(&demo(), &[]);
    assert_eq!(monitoring, "", "a NetworkPolicy has no dry run");
    let kinds: Vec<String> = validation::create(&protecting).all_accepted();
    assert!(kinds.iter().all(|key| key.starts_with("NetworkPolicy ")), "{kinds:?}");
}

#[test]
fn accepts_the_demo_with_addresses_and_all_kinds() {
    assert_accepted_at_every_step(&demo(), &["--external", "addresses", "--subjects", "all"]);
}

#[test]
fn accepts_policies_from_goldmane() {
    let recording = sample("goldmane.jsonl");
    assert_accepted_at_every_step(&recording, &[]);
    assert_accepted_at_every_step(&recording, &["--external", "addresses", "--subjects", "all"]);
}

#[test]
fn accepts_policies_from_hubble() {
    let recording = sample("hubble.jsonl");
    assert_accepted_at_every_step(&recording, &[]);
    assert_accepted_at_every_step(&recording, &["--external", "addresses", "--subjects", "all"]);
}

#[test]
fn accepts_policies_from_ztunnel() {
    let Some(_) = validation::istio_definition() else { return };
    let (monitoring, protecting) = assert_accepted_at_every_step(&ztunnel(), &[]);
    let policies = [
        "AuthorizationPolicy shop/deployment-api-ingress",
        "AuthorizationPolicy shop/deployment-web-ingress",
        "AuthorizationPolicy shop/statefulset-db-ingress",
    ];
    assert_eq!(monitoring, "", "Istio may enforce a dry run");
    assert_eq!(validation::create(&protecting).all_accepted(), policies);
    assert!(!protecting.contains("dry-run"), "{protecting}");
    for caller in ["edge/sa/gateway", "shop/sa/web", "shop/sa/api", "monitoring/sa/prometheus"] {
        assert!(protecting.contains(&format!("cluster.local/ns/{caller}\n")), "{protecting}");
    }
}

#[test]
fn accepts_network_policies_from_ztunnel() {
    assert_accepted_at_every_step(&ztunnel(), &["--backend", "kubernetes"]);
}

#[test]
fn accepts_updates_from_learning_again() {
    let folder = learned(&demo(), &[]);
    let first = folder.proposals();
    let later = recording("docs/demo/later.jsonl", "docs/demo/state.yaml");
    let later: Vec<&str> = ["learn"].into_iter().chain(later.iter().map(String::as_str)).collect();
    folder.run(&later);
    let second = folder.proposals();
    assert_ne!(second, first);
    validation::update(&first, &second).all_accepted();

    folder.run(&["promote", "--all"]);
    let promoted = folder.policies();
    folder.run(&later);
    validation::update(&promoted, &folder.policies()).all_accepted();
}

#[test]
fn accepts_rules_added_with_allow() {
    let folder = learned(&demo(), &[]);
    let shown = folder.run(&["get", "deployment-web-egress", "-n", "shop", "-o", "json"]);
    let shown: serde_json::Value = serde_json::from_str(&shown).unwrap();
    let uncovered = shown["items"][0]["status"]["uncovered"].as_array().unwrap();
    let external = uncovered.iter().find(|item| item["peer"]["kind"] == "External").unwrap();
    folder.run(&["allow", external["id"].as_str().unwrap(), "-n", "shop"]);
    validation::create(&folder.proposals()).all_accepted();
    let exported = folder.run(&["export", "--assume-protect"]);
    assert!(exported.contains("cidr: "), "{exported}");
    validation::create(&exported).all_accepted();
}

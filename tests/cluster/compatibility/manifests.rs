//! Manifests that a release wrote with `--output-dir`, in a cluster where their trial runs.

use std::fs;
use std::process::Command;

use netenf_api::metadata::{
    REVERT_AT_ANNOTATION, SUSPENDED_ANNOTATION, TRIAL_ANNOTATION, TRIAL_STARTED_ANNOTATION,
};
use netenf_testkit::command::run;
use netenf_testkit::compatibility::{Release, recorded};
use netenf_testkit::control_plane::Client;
use rstest::rstest;
use serde_json::{Value, json};

use super::namespace::create_deployments;
use super::{changes, load, path, saved};
use crate::agent::{Agent, account};
use crate::feed::Feed;
use crate::kubectl::Kubectl;
use crate::plane;

const ORIGINAL: &str = "wnp/job-migrate-egress";
const HOOK_COPY: &str = "wnp/job-migrate-egress-hook";
const WITH_EVIDENCE: &str = "wnp/deployment-db-egress";
const DEFAULT_DENY: &str = "wnp/new-workloads-egress";

/// The manifests of the next release of the shop.
const RELEASE: &str = "-f migrate.yaml -f unlabeled.yaml";

/// Protects the shop in the folder `git`, with a trial of a hundred years.
const PROTECT: &str = "promote namespace/shop --protect --output-dir git --revert-after 876000h \
                       --accept window,new-rules,enforcer,dns,restart";

/// Writes the folder `git`, and applies it after each step.
#[test]
#[ignore = "writes the files of a new release"]
fn record_a_release() {
    let release = Release::from_environment().unwrap();
    let folder = release.recorded();
    let plane = plane();
    let (admin, account) = (plane.admin(), account(&plane));
    let shop = create_shop(admin);
    let feed = Feed::new(&account, "flows");
    let agent = feed.start(&account, "released");
    let plugin = |words: &str| {
        let mut command = Command::new(release.program("kubectl-netenf"));
        command.args(words.split(' ')).args(["-n", "shop"]).env_clear().current_dir(&folder);
        command.env("KUBECONFIG", admin.kubeconfig());
        command
    };
    let sync = || {
        let manifests = folder.join("git/shop").display().to_string();
        admin.kubectl(&["apply", "--server-side", "-f", &manifests]).unwrap();
        wait_for_policies(&shop, &agent);
    };
    feed.connect("shop/web > shop/db:5432");
    feed.connect("shop/web > shop/cache:6379");
    feed.wait(&agent);
    run(&mut plugin("ignore deployment-cache-ingress")).unwrap();
    run(&mut plugin("promote namespace/shop --output-dir git")).unwrap();
    sync();
    run(&mut plugin(PROTECT)).unwrap();
    sync();

    // The rule for an address does not show its name, so the manifest keeps that as evidence.
    let mut named = feed.denied("shop/db > 203.0.113.9:443");
    named["destination_names"] = json!(["backup.example.com"]);
    feed.send(&named);
    let violations = || run(&mut plugin("violations -o name")).unwrap();
    shop.wait("it is a violation", |_| !violations().is_empty());
    let allow = format!("allow {} --addresses --output-dir git", violations().trim());
    run(&mut plugin(&allow)).unwrap();

    // A release has a hook that is allowed, and a Job without labels that stays blocked.
    feed.deny("shop/Job/migrate > shop/db:5432");
    feed.wait(&agent);
    let prepare = format!("{PROTECT} {RELEASE}");
    let report = plugin(&format!("{prepare} -o json")).output().unwrap();
    let report: Value = serde_json::from_slice(&report.stdout).unwrap();
    for row in report["connections"].as_array().unwrap() {
        let verb = if row["allow"].is_string() { "allow" } else { "ack --reason unwanted" };
        let id = row["id"].as_str().unwrap();
        run(&mut plugin(&format!("{verb} {id} {RELEASE} --output-dir git"))).unwrap();
    }
    run(&mut plugin(&prepare)).unwrap();
    sync();
    agent.stop();

    let objects = shop.run("get wnpp,wnp,networkpolicies --output=yaml");
    fs::create_dir_all(folder.join("cluster")).unwrap();
    fs::write(folder.join("cluster/manifests.yaml"), objects).unwrap();
}

#[rstest]
fn the_annotations_of_released_manifests_keep_their_meaning(
    #[values("937b6311", "8bb0f1ed")] release: &str,
) {
    let plane = plane();
    let admin = plane.admin();
    let shop = create_shop(admin);
    let objects = load(admin, &saved(release, "manifests.yaml"));
    assert_eq!(changes(admin, &objects, &[]), [""; 0], "the API server keeps all fields");

    // The agent must write the same NetworkPolicies and evidence again, and keep the deadlines.
    shop.run("delete networkpolicies --all");
    for policy in objects.iter().filter(|object| object["kind"] == "WorkloadNetworkPolicy") {
        shop.patch_status(&path(policy), &json!({"status": {"conditions": null}}));
    }
    shop.patch_status(WITH_EVIDENCE, &json!({"status": {"rules": null}}));
    let agent = Agent::start(&account(&plane), "today");
    wait_for_policies(&shop, &agent);
    assert_eq!(changes(admin, &objects, &["conditions", "observedGeneration"]), [""; 0]);
    let rules = shop.get(WITH_EVIDENCE).unwrap()["status"]["rules"].take();
    assert_eq!(rules[0]["peer"]["names"], json!(["backup.example.com"]));

    // The preflight exits with 1 if it has lost a decision.
    let mut preflight = admin.plugin(&format!("{PROTECT} {RELEASE} -n shop --dry-run"));
    run(preflight.current_dir(recorded(release))).unwrap();

    let is_annotated = |object: &str, name: &str| {
        shop.get(object).unwrap()["metadata"]["annotations"][name].is_string()
    };
    assert!(is_annotated(DEFAULT_DENY, REVERT_AT_ANNOTATION));
    shop.run(&format!("annotate {DEFAULT_DENY} {TRIAL_ANNOTATION}-"));
    shop.wait("the trial is confirmed", |_| !is_annotated(DEFAULT_DENY, REVERT_AT_ANNOTATION));

    assert!(!is_annotated(HOOK_COPY, SUSPENDED_ANNOTATION));
    shop.run(&format!("annotate {ORIGINAL} {SUSPENDED_ANNOTATION}=now"));
    shop.wait("the copy is suspended too", |_| is_annotated(HOOK_COPY, SUSPENDED_ANNOTATION));
}

fn create_shop(client: &Client) -> Kubectl<'_> {
    let shop = Kubectl::in_new_namespace(client, "shop");
    create_deployments(&shop, &["web", "db", "cache"]);
    shop.run("expose deployment db --port=5432");
    shop
}

/// Waits until the agent has handled each policy, and each trial has begun.
fn wait_for_policies(shop: &Kubectl<'_>, agent: &Agent) {
    let is_done = |policy: &Value| {
        let name = policy["metadata"]["name"].as_str().unwrap();
        let has = |annotation: &str| policy["metadata"]["annotations"][annotation].is_string();
        let is_enforced = shop.get(&format!("networkpolicy/{name}")).is_some();
        policy["status"]["conditions"].is_array()
            && policy["status"]["observedGeneration"] == policy["metadata"]["generation"]
            && has(TRIAL_ANNOTATION) == has(TRIAL_STARTED_ANNOTATION)
            && is_enforced == (policy["spec"]["mode"] == "protect")
    };
    shop.wait("the policies are in force", |shop| {
        shop.get("wnp").unwrap()["items"].as_array().unwrap().iter().all(is_done) && agent.is_idle()
    });
}

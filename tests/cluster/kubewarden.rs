//! Policies whose status another controller wrote: Kubewarden's Network Enforcer, or a newer version.

use std::fs;

use netenf_testkit::background::Background;
use netenf_testkit::control_plane::{ControlPlane, Options};
use serde_json::{Value, json};

use crate::agent::{Agent, account};
use crate::extended_rules::{NAME, NATIVE, POLICY};
use crate::kubectl::Kubectl;
use crate::new_plane;
use crate::objects::{policy, violation};

/// A status in the form of Kubewarden's `v1alpha1`.
fn their_status() -> Value {
    let workload = |name: &str| json!({"namespace": "shop", "ownerKind": "Deployment", "ownerName": name, "selector": {}});
    let record = |id: u8| {
        json!({
            "id": id, "timestamp": "2026-09-01T10:00:00Z", "source": workload("web"), "dest": workload("cache"),
            "protocol": "TCP", "dstPort": 6379, "action": "protect",
            "denyingPolicyNamespace": "shop", "denyingPolicyName": NAME,
        })
    };
    json!({
        "observedGeneration": 1, "violationCount": 14, "activeViolationCount": 1, "violations": [record(2)],
        "acknowledgedViolations": [{"violation": record(1), "reason": "known", "acknowledgedAt": "2026-09-01T11:00:00Z"}],
    })
}

/// Stores a policy in protect mode, and its native policy, as under a definition with another status.
fn store<'a>(plane: &'a ControlPlane, status: &Value) -> Kubectl<'a> {
    let shop = Kubectl::in_new_namespace(plane.admin(), "shop");
    let mut object = policy(NAME, "protect");
    let uid = "6f1c1f0e-0000-4000-8000-000000000001";
    object["metadata"] = json!({"name": NAME, "namespace": "shop", "uid": uid, "generation": 1,
        "creationTimestamp": "2026-09-01T09:00:00Z"});
    object["status"] = status.clone();
    let key =
        format!("/registry/networkenforcer.kubewarden.io/workloadnetworkpolicies/shop/{NAME}");
    plane.store([[key, object.to_string()]].into_iter()).unwrap();
    let owner = json!({"apiVersion": object["apiVersion"], "kind": object["kind"], "name": NAME, "uid": uid, "controller": true});
    shop.apply(&json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy",
        "metadata": {"name": NAME, "ownerReferences": [owner]}, "spec": object["spec"]["kubernetes"],
    }));
    shop.wait("the policy is listed", |shop| shop.run("get wnp -o name").contains(NAME));
    shop
}

#[track_caller]
fn run(plane: &ControlPlane, words: &str, parts: &[&str]) -> String {
    Background::start(plane.admin().plugin(words)).ends(0, parts)
}

#[test]
fn their_policy_is_demoted_before_our_agent_runs() {
    let plane = &new_plane(Options::default());
    let shop = store(plane, &their_status());
    run(plane, "get -n shop", &["protect", "a part of its status is ignored"]);
    let demote = Background::start(plane.admin().plugin("demote deployment/web -n shop"));
    shop.wait("the mode has changed", |shop| {
        shop.get(POLICY).unwrap()["spec"]["mode"] == "monitor"
    });
    assert_eq!(shop.get(POLICY).unwrap()["status"]["violations"][0]["id"], 2);
    let _agent = Agent::start(&account(plane), "one");
    demote.ends(0, &["demoted (monitor)"]);
    shop.wait("nothing is blocked", |shop| shop.get(NATIVE).is_none());
}

#[test]
fn the_agent_keeps_their_protection_and_what_it_can_read_of_the_status() {
    let plane = &new_plane(Options::default());
    let mut status = their_status();
    status["violations"].as_array_mut().unwrap().push(violation(443));
    status["learnedSince"] = json!("last week");
    let shop = store(plane, &status);
    let native = shop.get(NATIVE).unwrap();
    let _agent = Agent::start(&account(plane), "one");
    shop.wait_for_condition(POLICY, "Ready", "True", "Valid");
    let (status, adopted) = (&shop.get(POLICY).unwrap()["status"], shop.get(NATIVE).unwrap());
    assert_eq!(status["violations"], json!([violation(443)]));
    assert_eq!([&status["violationCount"], &status["activeViolationCount"]], [14, 1]);
    assert_eq!(adopted["metadata"]["uid"], native["metadata"]["uid"]);
    assert_eq!(adopted["spec"], native["spec"]);
    run(plane, "demote deployment/web -n shop", &["demoted (monitor)"]);
    assert_eq!(shop.get(NATIVE), None);
}

#[test]
fn their_policy_is_read_from_files() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("web.yaml");
    let plugin = |words: &str| {
        let mut command =
            std::process::Command::new(netenf_testkit::binary::workspace_program("kubectl-netenf"));
        command.env_clear().current_dir(folder.path()).args(words.split(' '));
        Background::start(command)
    };
    for status in [their_status(), json!({"conditions": {"Ready": true}}), json!("none")] {
        let mut object = policy(NAME, "protect");
        object["metadata"]["namespace"] = json!("shop");
        object["status"] = status;
        fs::write(&file, serde_saphyr::to_string(&object).unwrap()).unwrap();
        let text = plugin("audit --cluster-state web.yaml").ends(0, &[]);
        assert!(!text.contains("cannot be read"), "{text}");
        plugin("demote deployment/web -n shop --dir .").ends(0, &["demoted (monitor)"]);
        plugin("get -n shop --dir . -o yaml").ends(0, &["mode: monitor"]);
    }
}

//! A policy with extended rules, and the objects that the agent of a release wrote for Cilium.

use std::fs;

use netenf_testkit::binary::peer_program;
use netenf_testkit::compatibility::Release;
use netenf_testkit::control_plane::{ControlPlane, Options};
use rstest::rstest;
use serde_json::json;

use super::{changes, load, saved};
use crate::agent::{Agent, account};
use crate::enforcer::plugin;
use crate::extended_rules::{COMPANION, NAME, NATIVE, POLICY, with_rules};
use crate::kubectl::Kubectl;
use crate::objects::policy;
use crate::with_definitions;

#[test]
#[ignore = "writes the files of a new release"]
fn record_a_release() {
    let folder = Release::from_environment().unwrap().recorded().join("cluster");
    let plane = plane_with_cilium();
    let shop = Kubectl::in_new_namespace(plane.admin(), "shop");
    let agent = Agent::start(&account(&plane), "released");
    shop.apply(&with_rules(policy(NAME, "protect")));
    shop.wait_for_condition(POLICY, "Enforced", "True", "Protecting");
    shop.wait("both objects own the companion", |shop| {
        shop.get(COMPANION).unwrap()["metadata"]["ownerReferences"][1].is_object()
    });
    agent.stop();
    let objects = shop.run(&format!("get {POLICY} {NATIVE} {COMPANION} --output=yaml"));
    fs::create_dir_all(&folder).unwrap();
    fs::write(folder.join("companion.yaml"), objects).unwrap();
}

#[rstest]
fn the_agent_keeps_a_released_companion_until_the_policy_is_demoted(
    #[values("02cbc483", "4e282a9f", "66b274b9", "937b6311", "8bb0f1ed")] release: &str,
) {
    let plane = plane_with_cilium();
    let shop = Kubectl::in_new_namespace(plane.admin(), "shop");
    let objects = load(plane.admin(), &saved(release, "companion.yaml"));
    let rewritten = ["kubectl.kubernetes.io/last-applied-configuration"];
    assert_eq!(
        changes(plane.admin(), &objects, &rewritten),
        [""; 0],
        "the API server keeps all fields"
    );
    let versions = || {
        let metadata = [NATIVE, COMPANION].map(|path| shop.get(path).unwrap()["metadata"].take());
        metadata.map(|metadata| json!([metadata["uid"], metadata["generation"]]))
    };
    let before = versions();

    shop.patch_status(POLICY, &json!({"status": {"conditions": null}}));
    let _agent = Agent::start(&account(&plane), "today");
    shop.wait_for_condition(POLICY, "Enforced", "True", "Protecting");
    assert_eq!(versions(), before, "the native objects were neither replaced nor changed");

    shop.patch(POLICY, &json!({"spec": {"mode": "monitor"}}));
    shop.wait("both are deleted", |shop| shop.get(NATIVE).or(shop.get(COMPANION)).is_none());
}

fn plane_with_cilium() -> ControlPlane {
    let definition = peer_program("hubble").with_file_name("data/ciliumnetworkpolicies.yaml");
    let mut options = with_definitions(Options::default());
    options.definitions.push(definition);
    let plane = ControlPlane::start(&options).unwrap();
    Kubectl::new(plane.admin(), "kube-system").apply(&plugin("cilium"));
    plane
}

//! The ways back for policies that are kept in Git, restored from a backup, or pruned.

use netenf_testkit::background::Background;
use netenf_testkit::control_plane::{ControlPlane, Options};
use serde_json::json;

use crate::agent::{Agent, account};
use crate::extended_rules::{NAME, NATIVE, POLICY};
use crate::kubectl::Kubectl;
use crate::new_plane;
use crate::objects::{evidence, policy};

#[track_caller]
fn run(plane: &ControlPlane, words: &str, parts: &[&str]) -> String {
    Background::start(plane.admin().plugin(words)).ends(0, parts)
}

#[test]
fn a_suspension_survives_a_sync() {
    let plane = &new_plane(Options::default());
    let agent = Agent::start(&account(plane), "one");
    let shop = Kubectl::in_new_namespace(plane.admin(), "shop");
    let mut manifest = policy(NAME, "protect");
    manifest["metadata"]["labels"] = json!({"kustomize.toolkit.fluxcd.io/name": "apps"});
    let sync = || {
        shop.run_with_input(
            &manifest,
            "apply --server-side --force-conflicts --field-manager=kustomize-controller -f -",
        )
        .unwrap()
    };
    sync();
    shop.wait("it protects", |shop| shop.get(NATIVE).is_some());
    run(
        plane,
        "demote deployment/web -n shop",
        &["Kustomization apps", "set spec.mode to monitor", "demote --suspend"],
    );
    sync();
    shop.wait("the sync undoes that", |shop| shop.get(NATIVE).is_some());

    shop.run("create deployment web --image=web");
    let spec = json!({"podSelector": {}, "policyTypes": ["Egress"]});
    shop.apply(&json!({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "closed"}, "spec": spec}));
    let suspend = "demote --suspend namespaces -l kubernetes.io/metadata.name=shop";
    Background::start(plane.admin().plugin(suspend)).ends(1, &["stays in force", "shop/closed"]);
    shop.run("delete networkpolicy closed");
    run(plane, suspend, &["suspended"]);
    assert_eq!(shop.get(NATIVE), None);
    assert!(
        shop.run(&format!("get {POLICY} -o jsonpath={{..manager}}")).contains("netenf-suspend")
    );
    sync();
    run(plane, "status -A --timeout 1s", &["SUSPENDED"]);
    shop.wait("it is counted", |_| {
        agent.lines("netenf_policies").iter().any(|line| line.ends_with("\"suspended\"} 1"))
    });
    assert_eq!(shop.get(NATIVE), None);
    run(plane, "promote --resume --all -A --accept dns", &["resumed (protect)"]);
    assert!(shop.get(NATIVE).is_some());
    run(plane, "promote namespace/shop", &[]);
    let unwatched = "--accept window,new-rules,source,unseen,enforcer --revert-after 0";
    run(plane, &format!("promote namespace/shop --protect {unwatched}"), &[]);
    assert!(shop.get("networkpolicy/new-workloads-egress").is_some());

    let text = run(plane, "demote --suspend --all -n shop", &["new-workloads-egress"]);
    assert_eq!(text.matches("suspended at").count(), 1, "{text}");
}

#[test]
fn a_restored_namespace_can_be_demoted() {
    let plane = &new_plane(Options::default());
    let _agent = Agent::start(&account(plane), "one");
    let shop = Kubectl::in_new_namespace(plane.admin(), "shop");
    shop.apply(&policy(NAME, "protect"));
    shop.wait("it protects", |shop| shop.get(NATIVE).is_some());
    let saved = [NATIVE, POLICY].map(|name| shop.get(name).unwrap());
    // No namespace controller runs here.
    shop.run(&format!("delete {POLICY} {NATIVE} namespace/shop --wait=false --ignore-not-found"));
    let mut namespace = shop.get("namespace/shop").unwrap();
    namespace["spec"] = json!({});
    shop.run_with_input(&namespace, "replace --raw /api/v1/namespaces/shop/finalize -f -").unwrap();
    let shop = Kubectl::in_new_namespace(plane.admin(), "shop");
    for mut object in saved {
        object["metadata"] = json!({"name": NAME, "labels": object["metadata"]["labels"]});
        object.as_object_mut().unwrap().remove("status");
        shop.apply(&object);
    }
    let uid = &shop.get(POLICY).unwrap()["metadata"]["uid"];
    shop.wait("it is adopted", |shop| {
        shop.get(NATIVE).unwrap()["metadata"]["ownerReferences"][0]["uid"] == *uid
    });
    run(plane, "demote --all -n shop", &["demoted (monitor)"]);
    assert_eq!(shop.get(NATIVE), None);
}

#[test]
fn pruned_rules_return_unless_that_is_confirmed() {
    let plane = &new_plane(Options::default());
    let _agent = Agent::start(&account(plane), "one");
    let shop = Kubectl::in_new_namespace(plane.admin(), "shop");
    shop.run("create deployment web --image=web");
    shop.apply(&policy(NAME, "protect"));
    let mut rule = evidence("db");
    rule["lastSeen"] = json!("2026-09-01T00:00:00Z");
    let status = json!({"rules": [rule], "learnedSince": "2026-09-01T00:00:00Z", "learnedUntil": "2026-10-11T00:00:00.000000Z"});
    shop.patch_status(POLICY, &json!({"status": status}));
    let has_rule = |shop: &Kubectl<'_>| {
        shop.get(NATIVE).is_some_and(|native| native["spec"]["egress"].is_array())
    };
    let prune = "prune --all -n shop";
    run(plane, prune, &["unused for 39d", "and the rules return"]);
    assert!(!has_rule(&shop));
    shop.run(&format!(
        "annotate --overwrite {POLICY} networkenforcer.kubewarden.io/revert-at=2020-01-01T00:00:00Z"
    ));
    shop.wait("the rule is back", has_rule);
    run(plane, prune, &["unused for 39d"]);
    run(plane, "confirm --all -n shop --wait 0s", &["confirmed"]);
    assert!(
        !has_rule(&shop) && !shop.get(POLICY).unwrap()["metadata"].to_string().contains("revert-")
    );
}

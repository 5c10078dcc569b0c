//! `kubectl netenf` as a viewer, a reviewer and a promoter of one namespace.

use netenf_testkit::background::Background;
use netenf_testkit::cluster::Cluster;

use crate::namespace::{Namespace, POLICY};
use crate::release::Release;
use crate::{await_equal, kubectl, wait};

const ROLES: [&str; 3] = ["viewer", "reviewer", "promoter"];

#[test]
fn each_step_needs_its_role_and_protection_ends_without_a_confirmation() {
    let Some(_release) = Release::shared() else { return };
    let shop = Namespace::monitored("roles");
    for role in ROLES {
        shop.kubectl(&format!(
            "create rolebinding {role} --user=roles-{role} --clusterrole=network-enforcer-{role}"
        ));
    }
    kubectl(
        "create clusterrolebinding roles --user=roles-promoter --clusterrole=network-enforcer-cluster-reader",
    );
    assert!(shop.connects("guest", "db:8080"));
    await_equal(|| shop.violations(), &["guest > db:8080 x1"]);

    run_from("viewer", "violations", "roles/deployment/guest");
    run_from("viewer", "get --timeout=1m", "needs the role flow-reader");
    run_from("reviewer", "ack --all --yes --reason known", "acknowledged");
    run_from("viewer", &format!("history {POLICY}"), "roles-reviewer");
    run_from("promoter", "promote deployment/web", "promoted (monitor)");
    run_from("promoter", "demote deployment/web --to proposal", "demoted (proposal)");

    let protect = format!(
        "promote {POLICY} --protect --accept window,new-rules,monitor,unseen --revert-after"
    );
    run_from("promoter", &format!("{protect} 1h"), "promoted (protect)");
    wait("guest is blocked", || !shop.connects("guest", "db:8080"));
    run_from("promoter", "check --from deployment/web --to deployment/db:8080", POLICY);
    run_from("promoter", "confirm --all --wait 0s", "confirmed");
    run_from("promoter", "demote --all", "demoted (monitor)");

    run_from("promoter", &format!("{protect} 5s"), "promoted (protect)");
    await_equal(|| shop.get(&format!("wnp/{POLICY}"))["spec"]["mode"].take(), &"monitor");
    wait("nothing is blocked", || shop.connects("guest", "db:8080"));
    kubectl("delete clusterrolebinding roles");
}

/// Checks that the command fails for each role before `first`, and prints `expected` for that one.
#[track_caller]
fn run_from(first: &str, words: &str, expected: &str) {
    let start = |role: &str, words: &str| {
        Background::start(
            Cluster::shared().admin().plugin(&format!("--as roles-{role} -n roles {words}")),
        )
    };

    // These roles cannot read the FlowSource. That check would stop them before they write.
    let is_checked = words.contains("--protect") || words.starts_with("confirm");
    let unchecked = if is_checked { &format!("{words} --accept source") } else { words };
    for role in ROLES.into_iter().take_while(|role| *role != first) {
        start(role, unchecked).ends(3, &["Role"]);
    }
    start(first, words).ends(0, &[expected]);
}

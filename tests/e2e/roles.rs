//! `kubectl netenf` as a viewer, a reviewer and a promoter of one namespace.

use std::process::Command;

use netenf_testkit::binary::workspace_program;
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
    run_from("reviewer", "ack --all --yes --reason known", "acknowledged");
    run_from("viewer", &format!("history {POLICY}"), "roles-reviewer");
    run_from("promoter", "promote deployment/web", "promoted (monitor)");
    run_from("promoter", "demote deployment/web", "demoted (proposal)");

    let protect = format!("promote {POLICY} --protect --accept window,quiet --revert-after");
    run_from("promoter", &format!("{protect} 1h"), "promoted (protect)");
    wait("guest is blocked", || !shop.connects("guest", "db:8080"));
    run_from("promoter", "check --from deployment/web --to deployment/db:8080", POLICY);
    run_from("promoter", "confirm --all", "confirmed");
    run_from("promoter", "demote --all", "demoted (monitor)");

    run_from("promoter", &format!("{protect} 5s"), "promoted (protect)");
    await_equal(|| shop.get(&format!("wnp/{POLICY}"))["spec"]["mode"].take(), &"monitor");
    wait("nothing is blocked", || shop.connects("guest", "db:8080"));
    kubectl("delete clusterrolebinding roles");
}

/// Checks that the command fails for each role before `first`, and prints `expected` for that one.
#[track_caller]
fn run_from(first: &str, words: &str, expected: &str) {
    let run = |role: &str| {
        let mut command = Command::new(workspace_program("kubectl-netenf"));
        command.env_clear().env("KUBECONFIG", Cluster::shared().admin().kubeconfig());
        command.args(format!("--as roles-{role} -n roles {words}").split(' ')).output().unwrap()
    };
    for role in ROLES.into_iter().take_while(|role| *role != first) {
        let output = run(role);
        let names_a_role = String::from_utf8_lossy(&output.stderr).contains("Role");
        assert!(output.status.code() == Some(3) && names_a_role, "{role}: {words}: {output:?}");
    }
    let output = run(first);
    let is_printed = String::from_utf8_lossy(&output.stdout).contains(expected);
    assert!(output.status.success() && is_printed, "{first}: {words}: {output:?}");
}

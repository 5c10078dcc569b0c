//! What viewers, reviewers and promoters may do.

use serde_json::json;

use crate::cluster::Cluster;
use crate::{items, shop, wait};

const ROLES: [&str; 3] = ["viewer", "reviewer", "promoter"];

/// The first of [`ROLES`] that may run a command; the later ones may too.
const COMMANDS: [(&str, &str); 21] = [
    ("viewer", "get wnp,wnpp,wnpr,flowsources"),
    ("reviewer", "patch wnpp/learned ADD_RULE"),
    ("reviewer", "delete wnpp/learned"),
    ("reviewer", "patch wnp/monitored ADD_RULE"),
    ("reviewer", "annotate wnp/protected networkenforcer.kubewarden.io/acknowledge-v1=known"),
    ("reviewer", "annotate wnpp/promoted note=seen"),
    ("promoter", "label wnpp/learned PROMOTE=monitor"),
    ("promoter", "label wnpp/learned PROMOTE=protect"),
    ("promoter", "label wnpp/promoted PROMOTE=protect --overwrite"),
    ("promoter", "patch wnpp/promoted ADD_RULE"),
    ("promoter", r#"patch wnp/monitored -p={"spec":{"mode":"protect"}}"#),
    ("promoter", r#"patch wnp/protected -p={"spec":{"mode":"monitor"}}"#),
    ("promoter", r#"patch wnp/protected -p={"spec":{"mode":null}}"#),
    ("promoter", "patch wnp/protected ADD_RULE"),
    (
        "promoter",
        r#"patch wnp/protected -p={"metadata":{"ownerReferences":[{"apiVersion":"v1","kind":"Pod","name":"gone","uid":"1"}]}}"#,
    ),
    ("promoter", "annotate wnp/protected networkenforcer.kubewarden.io/revert-after=1s"),
    ("promoter", "annotate wnp/protected networkenforcer.kubewarden.io/revert-at=now"),
    ("promoter", "delete wnp/protected"),
    ("nobody", r#"patch wnp/protected --subresource=status -p={"status":{}}"#),
    ("nobody", "get wnp -n=default"),
    ("nobody", "get secrets"),
];

#[test]
fn each_role_allows_more_than_the_one_before() {
    let cluster = Cluster::start();
    cluster.install("").unwrap();
    create_objects(&cluster);
    cluster.follow("Roles");
    for role in ["viewer", "promoter"] {
        cluster.kubectl(&format!(
            "-n=shop create rolebinding {role} --user={role} --clusterrole=network-enforcer-{role}"
        ));
    }
    wait("the admission policies are in force", || {
        let is_refused = |role, value: &str, message: &str| {
            let result = dry_run(&cluster, role, &format!("label wnpp/learned PROMOTE={value}"));
            result.is_err_and(|error| error.to_string().contains(message))
        };
        is_refused("promoter", "block", "set it to monitor")
            && is_refused(
                "reviewer",
                "monitor",
                "ask for the ClusterRole network-enforcer-promoter",
            )
    });

    for (first, command) in COMMANDS {
        let mut is_allowed = false;
        for role in ROLES {
            is_allowed |= role == first;
            let error = dry_run(&cluster, role, command).err().map(|error| error.to_string());
            assert_eq!(error.is_none(), is_allowed, "{role}: {command}: {error:?}");
            assert!(error.as_ref().is_none_or(|it| it.contains("(Forbidden)")), "{error:?}");
        }
    }
    for policy in items(&cluster.get("validatingadmissionpolicies")["items"]) {
        assert_eq!(policy["status"]["typeChecking"]["expressionWarnings"], json!(null));
    }
}

fn create_objects(cluster: &Cluster) {
    cluster.kubectl("create namespace shop");
    cluster.plane.admin().await_definitions().unwrap();
    for (proposal, policy) in [("learned", "monitored"), ("promoted", "protected")] {
        cluster.apply(&shop::deny_all("WorkloadNetworkPolicyProposal", proposal));
        cluster.apply(&shop::deny_all("WorkloadNetworkPolicy", policy));
    }
    cluster.kubectl("-n=shop label wnpp/promoted networkenforcer.kubewarden.io/promote=monitor");
    cluster.kubectl(r#"-n=shop patch wnp/protected --type=merge -p={"spec":{"mode":"protect"}}"#);
}

fn dry_run(cluster: &Cluster, role: &str, command: &str) -> anyhow::Result<String> {
    let command = format!("-n=shop --as={role} {command}")
        .replace("--as=reviewer", "--as=reviewer --as-group=shop-team")
        .replace("PROMOTE", "networkenforcer.kubewarden.io/promote")
        .replace("ADD_RULE", r#"-p={"spec":{"kubernetes":{"ingress":[{}]}}}"#)
        .replace(" -p=", " --type=merge -p=");
    let mut words: Vec<&str> = command.split(' ').collect();
    if !words.contains(&"get") {
        words.push("--dry-run=server");
    }
    cluster.plane.admin().kubectl(&words)
}

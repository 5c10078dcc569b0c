//! The plugin refuses to write for an older agent, except for the way back.

use std::fs;

use netenf_api::RELEASE_PREFIX;
use netenf_api::metadata::{AGENT_VERSION_ANNOTATION, SUSPENDED_ANNOTATION};
use netenf_testkit::control_plane::{Client, ControlPlane, Options};
use netenf_testkit::tmux::Tmux;
use rstest::rstest;
use serde_json::{Value, json};

use super::user::User;
use crate::agent::{Agent, account};
use crate::kubectl::Kubectl;
use crate::namespace::{NAME, POLICY};
use crate::new_plane;
use crate::objects::{policy, proposal};

const OWN_VERSION: &str = env!("CARGO_PKG_VERSION");

const TABLE: &str = "connectiontable/neighbors";

const PROMOTE: &str = "promote other --timeout 0s";

/// Where an installation shows its version. Releases up to 0.5.0 name it only on the Lease.
#[derive(Debug, Clone, Copy)]
enum Sign {
    Lease(&'static str),
    Table(Option<&'static str>),
    Definition(Option<&'static str>),
}

#[rstest]
#[case::administrator(Sign::Lease("0.4.9"), "the agent has the older version 0.4.9")]
#[case::team(Sign::Table(Some("0.4.9")), "the agent has the older version 0.4.9")]
#[case::team_with_a_silent_agent(Sign::Table(None), "the agent has an older version")]
#[case::older_crds(Sign::Definition(Some("0.4.9")), "CRDs have the older version 0.4.9")]
#[case::crds_without_a_version(Sign::Definition(None), "CRDs have an older version")]
fn only_reading_and_the_way_back_work_with_an_older_agent(#[case] sign: Sign, #[case] cause: &str) {
    let plane = new_plane(Options::default());
    let (shop, team) = create_shop(&plane);
    show(&plane, sign);
    let client = if matches!(sign, Sign::Lease(_)) { plane.admin() } else { &team };
    let user = User { client, namespace: "shop" };
    let stored = || shop.run("get wnp,wnpp,workloadnetworkpolicyrevisions,deployments -o json");
    let before = stored();

    let folder = tempfile::tempdir().unwrap();
    let (manifest, output) = (folder.path().join("api.yaml"), folder.path().join("output"));
    fs::write(&manifest, deployment("api").to_string()).unwrap();
    let manifests = format!("-f {} --enforcer other", manifest.display());
    for words in [
        PROMOTE,
        "promote namespace/shop --scope workload",
        &format!("promote other --output-dir {}", output.display()),
        &format!("promote namespace/shop --scope workload --output-dir {}", output.display()),
        "allow --from deployment/web --to 203.0.113.7:443",
        "ignore other",
        "relearn --all --yes",
        &format!("derive {manifests} --save"),
        &format!("apply {manifests} --scope workload --form protect --accept unread,isolated"),
    ] {
        user.expect(words, 3, cause);
    }
    user.expect(PROMOTE, 3, "with kubectl netenf install");

    for words in
        ["get", "export --accept dns", "promote other --dry-run", "promote other --dry-run=server"]
    {
        user.run(words);
    }
    assert_eq!(stored(), before);
    assert!(!output.exists());

    user.run("demote namespace/shop --suspend --timeout 0s");
    assert!(is_suspended(&shop));
    user.expect("promote namespace/shop --resume --accept dns", 3, cause);

    user.run("demote namespace/shop --to monitor --timeout 0s");
    assert_eq!(shop.get(POLICY).unwrap()["spec"]["mode"], "monitor");
    user.run(&format!("demote {NAME} --to proposal --timeout 0s"));
    assert_eq!(shop.get(POLICY), None);
}

#[test]
fn the_review_suspends_and_demotes_with_an_older_agent() {
    let plane = new_plane(Options::default());
    let (shop, team) = create_shop(&plane);
    show(&plane, Sign::Table(None));
    let Some(tmux) = Tmux::with_plugin(&team, 140, 30) else { return };
    tmux.run("netenf review -n shop --timeout=0s");
    tmux.await_text("[ namespaces ]");

    tmux.press_until("X", "Confirm (y)");
    tmux.press_until("y", ": done");
    assert!(is_suspended(&shop));

    tmux.press_until("2", "deployment/web");
    tmux.press_until("x", "Confirm");
    tmux.press_until("y", "Demote: done");
    assert_eq!(shop.get(POLICY).unwrap()["spec"]["mode"], "monitor");

    tmux.press_until("1", "deployment/other");
    tmux.press_until("p m", "Confirm");
    tmux.press_until("y", "the agent has an older version");
    assert_eq!(shop.get("wnp/other"), None);
}

/// The numbers are compared as numbers, and the patch version does not count.
#[rstest]
#[case::same_minor_version(concat!(env!("CARGO_PKG_VERSION_MAJOR"), ".", env!("CARGO_PKG_VERSION_MINOR"), ".99"))]
#[case::newer("0.100.0")]
fn an_agent_that_is_not_older_gets_the_write(#[case] version: &'static str) {
    let plane = new_plane(Options::default());
    create_shop(&plane);
    show(&plane, Sign::Lease(version));

    User { client: plane.admin(), namespace: "shop" }.run(PROMOTE);
}

#[test]
fn a_team_reads_the_new_version_and_writes_after_an_upgrade() {
    let plane = new_plane(Options::default());
    let (shop, team) = create_shop(&plane);
    let user = User { client: &team, namespace: "shop" };
    let account = account(&plane);
    let await_version = || {
        shop.wait("the agent names its version", |shop| {
            let table = shop.get(TABLE).unwrap_or_default();
            table["metadata"]["annotations"][AGENT_VERSION_ANNOTATION] == OWN_VERSION
        });
    };

    // The table of the older agent differs only in its version.
    let agent = Agent::start(&account, "one");
    await_version();
    agent.stop();
    shop.run(&format!("annotate --overwrite {TABLE} {AGENT_VERSION_ANNOTATION}=0.4.9"));
    user.expect("version --agent", 0, "netenf-agent 0.4.9");
    user.expect(PROMOTE, 3, "the agent has the older version 0.4.9");

    let _agent = Agent::start(&account, "two");
    await_version();
    user.expect("version --agent", 0, &format!("netenf-agent {OWN_VERSION}"));
    user.run(PROMOTE);
}

#[test]
fn a_table_that_the_agent_no_longer_writes_does_not_count() {
    let plane = new_plane(Options::default());
    let (shop, team) = create_shop(&plane);
    show(&plane, Sign::Table(None));
    shop.run("delete wnp,wnpp --all");
    let manifest = tempfile::NamedTempFile::new().unwrap();
    fs::write(&manifest, deployment("api").to_string()).unwrap();

    let derive = format!("derive -f {} --enforcer other --save", manifest.path().display());
    User { client: &team, namespace: "shop" }.run(&derive);
}

/// Creates a policy that protects, a proposal, and a user who has rights only in their namespace.
fn create_shop(plane: &ControlPlane) -> (Kubectl<'_>, Client) {
    let shop = Kubectl::in_new_namespace(plane.admin(), "shop");
    shop.apply(&deployment("web"));
    shop.apply(&policy(NAME, "protect"));
    let mut other = proposal("other");
    other["spec"]["targetRef"]["name"] = json!("other");
    other["spec"]["kubernetes"]["podSelector"]["matchLabels"]["app"] = json!("other");
    shop.apply(&other);

    shop.run("create rolebinding team --user=team --clusterrole=cluster-admin");
    let team = plane.user("team", None).unwrap();
    Kubectl::new(&team, "shop").wait("the role applies", |own| own.try_run("get wnp").is_ok());
    (shop, team)
}

fn deployment(name: &str) -> Value {
    let labels = json!({"app": name});
    let containers = json!([{"name": name, "image": name}]);
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": containers}});
    json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name},
        "spec": {"selector": {"matchLabels": labels}, "template": template}})
}

fn show(plane: &ControlPlane, sign: Sign) {
    let shop = Kubectl::new(plane.admin(), "shop");
    match sign {
        Sign::Lease(version) => {
            let details = json!({"pod": "one", "version": version}).to_string();
            Kubectl::in_new_namespace(plane.admin(), "netenf").apply(&json!({
                "apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
                "metadata": {"name": "netenf-controller", "annotations": {netenf_api::leader::ANNOTATION: details}},
                "spec": {"holderIdentity": "one", "leaseDurationSeconds": 15, "renewTime": "2999-01-01T00:00:00.000000Z"},
            }));
        }
        Sign::Table(version) => shop.apply(&json!({
            "apiVersion": "networkenforcer.kubewarden.io/v1alpha1", "kind": "ConnectionTable",
            "metadata": {"name": "neighbors", "annotations": version.map(|version| json!({AGENT_VERSION_ANNOTATION: version}))},
            "spec": netenf_analysis::neighbors::Neighbors::default().encode(),
        })),
        Sign::Definition(version) => {
            let release = version.map_or_default(|version| format!(" {RELEASE_PREFIX}{version}."));
            let description = format!("An earlier policy.{release}");
            let path = "/spec/versions/0/schema/openAPIV3Schema/description";
            let patch = json!([{"op": "replace", "path": path, "value": description}]).to_string();
            let name = "crd/workloadnetworkpolicies.networkenforcer.kubewarden.io";
            plane.admin().kubectl(&["patch", name, "--type=json", "-p", &patch]).unwrap();

            let read = "get --raw /openapi/v3/apis/networkenforcer.kubewarden.io/v1alpha1";
            shop.wait("the description is published", |shop| {
                shop.try_run(read).is_ok_and(|text| text.contains(&description))
            });
        }
    }
}

fn is_suspended(shop: &Kubectl<'_>) -> bool {
    shop.get(POLICY).unwrap()["metadata"]["annotations"][SUSPENDED_ANNOTATION].is_string()
}

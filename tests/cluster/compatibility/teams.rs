//! Two teams of a release: one with the scope `workload`, one with a boundary, and a request between
//! them.

use std::fs;
use std::process::Command;

use netenf_analysis::neighbors::Neighbors;
use netenf_api::ConnectionTable;
use netenf_api::metadata::AGENT_VERSION_ANNOTATION;
use netenf_testkit::command::run;
use netenf_testkit::compatibility::Release;
use netenf_testkit::control_plane::{Client, ControlPlane};
use rstest::rstest;
use serde_json::{Value, json};

use super::namespace::create_deployments;
use super::{changes, load, saved};
use crate::agent::account;
use crate::feed::Feed;
use crate::kubectl::Kubectl;
use crate::plane;

const WORKLOADS: [(&str, &[&str]); 3] =
    [("shop", &["web"]), ("billing", &["payments", "ledger"]), ("ads", &["crawler"])];

/// The connection that billing keeps blocked.
const STRANGER: &str = "ads/crawler > billing/ledger:22";

#[test]
#[ignore = "writes the files of a new release"]
fn record_a_release() {
    let release = Release::from_environment().unwrap();
    let plane = plane();
    let (admin, account) = (plane.admin(), account(&plane));
    let [shop, billing, _] = create_namespaces(admin);
    let plugin_as = |client: &Client, words: &str| {
        let mut command = Command::new(release.program("kubectl-netenf"));
        command.args(words.split(' ')).env_clear();
        run(command.env("KUBECONFIG", client.kubeconfig())).unwrap()
    };
    let plugin = |words: &str| plugin_as(admin, words);
    let feed = Feed::new(&account, "flows");
    let agent = feed.start(&account, "released");
    feed.connect("shop/web > billing/payments:8080");
    feed.connect("billing/payments > billing/ledger:8080");
    feed.wait(&agent);
    plugin("promote namespace/shop --scope workload");
    plugin("promote namespace/billing --scope namespace");

    feed.connect(STRANGER);
    feed.wait(&agent);
    let violations = || plugin("violations -n billing -o name");
    billing.wait("it is a violation", |_| !violations().is_empty());
    plugin(&format!("ack {} --reason unwanted -n billing", violations().trim()));
    for name in ["shop", "billing"] {
        plugin(&format!(
            "promote namespace/{name} --protect --accept window,new-rules,enforcer,dns"
        ));
        plugin(&format!("confirm namespace/{name} --wait 0s"));
    }

    // An administrator would allow both ends.
    shop.wait("the shop knows its server", |shop| neighbors(shop).contains(r#""mode":"protect""#));
    let allow = "allow --from deployment/web --to billing/deployment/payments:9090";
    plugin_as(&create_team(&plane, "shop"), &format!("{allow} --reason refunds -n shop"));
    billing.wait("the request has arrived", |billing| neighbors(billing).contains("refunds"));
    shop.wait("the agent has written all", |_| agent.is_idle());
    agent.stop();
    let folder = release.recorded().join("cluster");
    fs::create_dir_all(&folder).unwrap();
    let objects = ["get", "wnpp,wnp,networkpolicies,connectiontables", "-A", "--output=yaml"];
    fs::write(folder.join("teams.yaml"), admin.kubectl(&objects).unwrap()).unwrap();
}

#[rstest]
fn scopes_and_a_request_between_teams_stay(#[values("8bb0f1ed")] release: &str) {
    let plane = plane();
    let (admin, account) = (plane.admin(), account(&plane));
    let [shop, billing, _] = create_namespaces(admin);
    let mut objects = load(admin, &saved(release, "teams.yaml"));
    assert_eq!(changes(admin, &objects, &[]), [""; 0], "the API server keeps all fields");

    // No agent has run yet, so the team knows the request only from the released table.
    let team = create_team(&plane, "billing");
    let plugin = |words: &str| run(&mut team.plugin(&format!("{words} -n billing"))).unwrap();
    let request = || {
        let status = team.plugin("status -o json -n billing").output().unwrap();
        serde_json::from_slice::<Value>(&status.stdout).unwrap()["requests"][0].take()
    };
    let waiting = request();
    assert_eq!([&waiting["answer"], &waiting["reason"]], ["waiting", "refunds"], "{waiting}");

    // The agent must write the same NetworkPolicies again.
    admin.kubectl(&["delete", "networkpolicies", "--all", "-A"]).unwrap();
    objects.retain(|object| object["kind"] == "NetworkPolicy");
    let feed = Feed::new(&account, "flows");
    let agent = feed.start(&account, "today");
    shop.wait("the same rules are in force", |_| changes(admin, &objects, &[]).is_empty());
    feed.connect(STRANGER);
    feed.wait(&agent);
    assert_eq!(plugin("violations -o name"), "", "the stranger stays acknowledged");
    assert_eq!(request()["id"], waiting["id"]);

    billing.wait("the agent has told the team its version", |billing| {
        let table = billing.get("connectiontable/neighbors").unwrap();
        table["metadata"]["annotations"][AGENT_VERSION_ANNOTATION].is_string()
    });
    plugin(&format!("allow {}", waiting["id"].as_str().unwrap()));
    let check = |from: &str, to: &str| {
        let mut command = admin.plugin(&format!("check --from {from} --to {to} -o json"));
        serde_json::from_slice::<Value>(&command.output().unwrap().stdout).unwrap()["verdict"]
            .take()
    };
    let verdicts = [
        check("shop/deployment/web", "billing/deployment/payments:9090"),
        check("billing/deployment/ledger", "billing/deployment/payments:22"),
        check("shop/deployment/web", "billing/deployment/ledger:8080"),
        check("ads/deployment/crawler", "billing/deployment/ledger:22"),
    ];
    assert_eq!(json!(verdicts), json!(["allow", "allow", "deny", "deny"]));
}

fn create_namespaces(client: &Client) -> [Kubectl<'_>; 3] {
    WORKLOADS.map(|(namespace, names)| {
        let kubectl = Kubectl::in_new_namespace(client, namespace);
        create_deployments(&kubectl, names);
        kubectl
    })
}

/// A user who may do everything in the namespace, and nothing elsewhere.
pub(super) fn create_team(plane: &ControlPlane, namespace: &str) -> Client {
    let binding = format!("create rolebinding team --user={namespace} --clusterrole=cluster-admin");
    Kubectl::new(plane.admin(), namespace).run(&binding);
    let team = plane.user(namespace, None).unwrap();
    Kubectl::new(&team, namespace).wait("the role applies", |own| own.try_run("get wnp").is_ok());
    team
}

/// All that the agent tells a namespace, as JSON.
fn neighbors(kubectl: &Kubectl<'_>) -> String {
    let Some(stored) = kubectl.get("connectiontable/neighbors") else { return String::new() };
    let stored: ConnectionTable = serde_json::from_value(stored).unwrap();
    json!(Neighbors::decode(&stored.spec).unwrap()).to_string()
}

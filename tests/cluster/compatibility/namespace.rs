//! A namespace that a release has protected, with its decisions and the IDs of its connections.

use std::fs;
use std::process::Command;

use netenf_testkit::background::Background;
use netenf_testkit::command::run;
use netenf_testkit::compatibility::{LAST_RELEASE, Release, recorded};
use netenf_testkit::control_plane::Client;
use rstest::rstest;
use serde_json::{Value, json};

use super::{changes, load, saved};
use crate::agent::account;
use crate::feed::Feed;
use crate::kubectl::Kubectl;
use crate::plane;

#[test]
#[ignore = "writes the files of a new release"]
fn record_a_release() {
    let release = Release::from_environment().unwrap();
    let plane = plane();
    let (admin, account) = (plane.admin(), account(&plane));
    let shop = Kubectl::in_new_namespace(admin, "shop");
    let plugin = |words: &str| {
        let mut command = Command::new(release.program("kubectl-netenf"));
        command.args(words.split(' ')).args(["-n", "shop"]).env_clear();
        run(command.env("KUBECONFIG", admin.kubeconfig())).unwrap()
    };
    let id = |port: &str| {
        let find = || {
            let table = plugin("violations");
            let row = table.lines().find(|row| row.contains(&format!(" {port}/TCP")))?;
            row.split(' ').next().map(str::to_owned)
        };
        shop.wait("the connection is listed", |_| find().is_some());
        find().unwrap()
    };
    create_deployments(&shop, &["web", "db", "cache"]);
    let feed = Feed::new(&account, "flows");
    let agent = feed.start(&account, "released");
    feed.connect("shop/web > shop/db:5432");
    feed.wait(&agent);
    plugin("promote namespace/shop");
    feed.connect("shop/web > shop/cache:6379");
    feed.connect("shop/db > shop/web:22");
    feed.wait(&agent);
    let (allowed, blocked) = (id("6379"), id("22"));
    plugin(&format!("allow {allowed}"));
    plugin(&format!("ack {blocked} --reason unwanted"));
    plugin("promote namespace/shop --protect --accept window,new-rules,enforcer,dns");
    plugin("confirm namespace/shop --wait 0s");

    create_deployments(&shop, &["mailer"]);
    feed.deny("shop/mailer > shop/db:5432");
    feed.deny("shop/web > shop/db:9187");
    feed.wait(&agent);
    let ids = json!({"allowed": allowed, "blocked": blocked, "needed": id("5432"), "unwanted": id("9187")});
    agent.stop();
    let folder = release.recorded().join("cluster");
    fs::create_dir_all(&folder).unwrap();
    let objects = shop.run("get wnpp,wnp,networkpolicies --output=yaml");
    fs::write(folder.join("namespace.yaml"), objects).unwrap();
    fs::write(folder.join("connections.json"), format!("{ids:#}\n")).unwrap();
}

#[rstest]
fn a_protected_namespace_keeps_its_decisions_and_ids_with_released_roles(
    #[values("66b274b9", "937b6311", "8bb0f1ed")] release: &str,
) {
    let plane = plane();
    let (admin, account) = (plane.admin(), account(&plane));
    let shop = Kubectl::in_new_namespace(admin, "shop");
    let file = |release, name| recorded(release).join("cluster").join(name).display().to_string();
    for name in ["rbac.yaml", "user-roles.yaml"] {
        let roles = file(LAST_RELEASE, name);
        admin.kubectl(&["apply", "--server-side", "--force-conflicts", "-f", &roles]).unwrap();
    }
    let user = plane.user("dev", None).unwrap();
    grant_roles(&shop, &user);
    create_deployments(&shop, &["web", "db", "cache", "mailer"]);
    let mut objects = load(admin, &saved(release, "namespace.yaml"));
    assert_eq!(changes(admin, &objects, &[]), [""; 0], "the API server keeps all fields");

    let feed = Feed::new(&account, "flows");
    let agent = feed.start(&account, "today");
    feed.connect("shop/web > shop/cache:6379");
    feed.deny("shop/db > shop/web:22");
    feed.wait(&agent);
    objects.retain(|object| object["kind"] == "NetworkPolicy");
    assert_eq!(changes(admin, &objects, &[]), [""; 0], "the same rules are in force");

    let plugin = |words: &str| user.plugin(&format!("{words} -n shop"));
    let ids: Value = saved(release, "connections.json").parse().unwrap();
    let id = |name: &str| ids[name].as_str().unwrap();
    let listed = run(&mut plugin("violations")).unwrap();
    let is_listed =
        ["allowed", "blocked", "needed", "unwanted"].map(|name| listed.contains(id(name)));
    assert_eq!(is_listed, [false, false, true, true], "{listed}");
    let check = format!("check --expect {}", file(release, "expect.yaml"));
    Background::start(plugin(&check)).ends(1, &["new-workloads-egress"]);
    run(&mut plugin(&format!("allow {}", id("needed")))).unwrap();
    run(&mut plugin(&format!("ack {} --reason unwanted", id("unwanted")))).unwrap();
    run(&mut plugin(&check)).unwrap();
    assert_eq!(run(&mut plugin("violations")).unwrap(), "");

    run(&mut plugin("demote namespace/shop --to monitor")).unwrap();
    assert_eq!(shop.run("get networkpolicies -o name"), "");
}

pub(super) fn create_deployments(kubectl: &Kubectl<'_>, names: &[&str]) {
    for name in names {
        kubectl.run(&format!("create deployment {name} --image=example.com/shop:1"));
    }
}

/// Lets `dev` read the cluster, and promote in the namespace.
fn grant_roles(kubectl: &Kubectl<'_>, user: &Client) {
    for (binding, role) in [("clusterrolebinding", "cluster-reader"), ("rolebinding", "promoter")] {
        kubectl
            .run(&format!("create {binding} dev --user=dev --clusterrole=network-enforcer-{role}"));
    }
    kubectl.wait("the roles are in force", |_| {
        [["get", "pods", "-A"], ["get", "wnpr", "-n=shop"]]
            .iter()
            .all(|words| user.kubectl(words).is_ok())
    });
}

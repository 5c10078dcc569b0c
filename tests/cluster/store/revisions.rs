//! The size of revisions, and their number in the whole cluster.

use netenf_api::GROUP;
use netenf_testkit::background::Background;
use netenf_testkit::control_plane::{Client, Options};
use rstest::rstest;
use serde_json::{Value, json};

use super::user::User;
use crate::kubectl::Kubectl;
use crate::namespace::{NAME, POLICY};
use crate::objects::{evidence, policy};
use crate::{admin, new_plane, plane};

const DEMOTE: &str = "demote --timeout 0s";

fn path(namespace: &str) -> String {
    format!("/apis/{GROUP}/v1alpha1/namespaces/{namespace}/workloadnetworkpolicyrevisions")
}

/// A policy in protect mode with 50 peers, and its status.
fn large_policy() -> (Value, Value) {
    let mut policy = policy(NAME, "protect");
    let template = policy["spec"]["kubernetes"]["egress"][0].to_string();
    let (mut rules, mut seen) = (Vec::new(), Vec::new());
    for index in 1..=50_u64 {
        // Names, counts and times differ as in a cluster, so that they do not compress too well.
        let noise = index.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let peer = format!("service-{:06x}", noise >> 40);
        rules.push(template.replace("\"db\"", &format!("\"{peer}\"")).parse::<Value>().unwrap());
        let time = |day, noise: u64| {
            format!("2026-09-{day}T{:02}:{:02}:{:02}Z", noise % 24, noise % 59, noise % 53)
        };
        let mut rule = evidence(&peer);
        rule["count"] = json!(noise % 99_991);
        rule["firstSeen"] = json!(time(10, noise));
        rule["lastSeen"] = json!(time(20, noise >> 9));
        rule["services"] = json!([peer]);
        rule["example"] = json!({
            "source": "web-7d9f8b6c5-abcde",
            "destination": format!("{peer}-{:09x}-{:05x}", noise % (1 << 36), noise % 999_983),
        });
        seen.push(rule);
    }
    policy["spec"]["kubernetes"]["egress"] = json!(rules);
    (policy, json!({"status": {"rules": seen}}))
}

#[test]
fn a_revision_is_small_and_restores_rules_with_their_evidence() {
    let namespace = "small-revisions";
    let kubectl = Kubectl::in_new_namespace(admin(), namespace);
    let user = User { client: admin(), namespace };
    let (large, status) = large_policy();
    kubectl.run_with_input(&large, "create -f -").unwrap();
    kubectl.patch_status(POLICY, &status);
    user.run(&format!("{DEMOTE} {NAME}"));

    let mut history: Value = user.run(&format!("history {NAME} -o json")).parse().unwrap();
    let spec = history["items"][1]["revision"].take();
    assert_eq!(spec["object"]["status"]["rules"], status["status"]["rules"]);
    let compressed =
        admin().request("GET", &format!("{}/{NAME}-2", path(namespace)), &Value::Null).unwrap();
    // Versions up to 0.3 store what `history` prints.
    let plain = json!({
        "apiVersion": compressed["apiVersion"], "kind": compressed["kind"], "spec": spec,
        "metadata": {"name": "plain", "labels": compressed["metadata"]["labels"]},
    });
    let plain = admin().request("POST", &format!("{}?dryRun=All", path(namespace)), &plain);
    let [before, after] = [plain.unwrap(), compressed].map(|stored| stored.to_string().len());
    println!("a revision with 50 peers: {before} bytes plain, {after} bytes compressed");
    assert!(after < 6000 && after * 5 < before, "{before} and {after} bytes");

    kubectl.patch(POLICY, &json!({"spec": {"kubernetes": {"egress": []}}}));
    kubectl.patch_status(POLICY, &json!({"status": {"rules": []}}));
    user.run(&format!("rollback {NAME} --timeout 0s"));
    assert_eq!(kubectl.get(POLICY).unwrap()["spec"]["kubernetes"], large["spec"]["kubernetes"]);
    let shown = user.run(&format!("get {NAME} -o json"));
    let example = &status["status"]["rules"][49]["example"]["destination"];
    assert!(shown.contains(example.as_str().unwrap()), "{shown}");
}

#[rstest]
#[case::newer("newer-revision", json!({"format": 2}), "its format 2 is unknown")]
#[case::damaged("damaged-revision", json!({"data": "AAAA"}), "cannot be decompressed")]
fn an_unreadable_revision_is_named(
    #[case] namespace: &str,
    #[case] change: Value,
    #[case] message: &str,
) {
    let kubectl = Kubectl::in_new_namespace(admin(), namespace);
    let user = User { client: admin(), namespace };
    kubectl.apply(&policy(NAME, "protect"));
    user.run(&format!("{DEMOTE} {NAME}"));
    kubectl.run(&format!(
        "patch wnpr/{NAME}-1 --type=merge -p {}",
        json!({"spec": {"object": change}})
    ));
    let output = user.command(&format!("history {NAME}")).output().unwrap();
    let [table, errors] =
        [output.stdout, output.stderr].map(|text| String::from_utf8(text).unwrap());
    assert!(table.contains("demote") && errors.contains(message), "{table}{errors}");

    let unreadable = kubectl.get(&format!("wnpr/{NAME}-1"));
    kubectl.apply(&policy(NAME, "protect"));
    user.run(&format!("{DEMOTE} {NAME}"));
    assert_eq!(kubectl.get(&format!("wnpr/{NAME}-1")), unreadable);
}

/// Gives the policy two more revisions: one as kubectl applied it, and one in monitor mode.
fn change(client: &Client, namespace: &str, name: &str, flags: &str, limit: &str) -> String {
    Kubectl::new(client, namespace).apply(&policy(name, "protect"));
    let mut command = client.plugin(&format!("{DEMOTE} {name} -n {namespace}{flags}"));
    command.env("NETENF_MAX_REVISIONS", limit);
    Background::start(command).ends(0, &["demoted"])
}

fn names(client: &Client, namespace: &str) -> String {
    Kubectl::new(client, namespace).run("get wnpr -o=jsonpath={.items[*].metadata.name}")
}

#[test]
fn the_longest_histories_of_the_cluster_are_shortened_first() {
    let plane = plane();
    let admin = plane.admin();
    let [shop, _] = ["shop", "blog"].map(|name| Kubectl::in_new_namespace(admin, name));
    let output = change(admin, "shop", "db", "", "many");
    assert!(output.contains("NETENF_MAX_REVISIONS is not a number"), "{output}");
    for name in ["web", "web", "web", "gone"] {
        change(admin, "shop", name, "", "10");
    }
    shop.run("delete wnp/gone");
    assert_eq!(names(admin, "shop"), "db-1 db-2 gone-1 gone-2 web-1 web-2 web-3 web-4 web-5 web-6");

    change(admin, "blog", "wiki", "", "8");
    assert_eq!(names(admin, "shop"), "db-1 db-2 web-3 web-4 web-5 web-6");
    change(admin, "blog", "wiki", "", "0");
    assert_eq!(names(admin, "shop"), "db-1 db-2 web-5 web-6");
    assert_eq!(names(admin, "blog"), "wiki-3 wiki-4");
    User { client: admin, namespace: "shop" }.expect("rollback web --timeout 0s", 0, "revision 5");
}

#[test]
fn the_rollback_target_of_an_older_plugin_stays() {
    let plane = plane();
    let admin = plane.admin();
    let shop = Kubectl::in_new_namespace(admin, "shop");
    let user = User { client: admin, namespace: "shop" };
    change(admin, "shop", "web", "", "");
    // Versions up to 0.3 store what `history` prints, without a hash of the spec.
    shop.run("label wnpr --all networkenforcer.kubewarden.io/spec-");
    let mut revision = shop.get("wnpr/web-2").unwrap();
    let mut history: Value = user.run("history web -o json").parse().unwrap();
    revision["spec"] = history["items"][1]["revision"].take();
    for number in [3, 4] {
        let labels = &revision["metadata"]["labels"];
        revision["metadata"] = json!({"name": format!("web-{number}"), "labels": labels});
        revision["spec"]["revision"] = json!(number);
        admin.request("POST", &path("shop"), &revision).unwrap();
    }

    change(admin, "shop", "db", "", "0");

    assert_eq!(names(admin, "shop"), "db-1 db-2 web-1 web-4");
    user.expect("rollback web --timeout 0s", 0, "revision 1");
}

#[rstest]
#[case::one_of_three_policies(true, "12", "web-3 web-4 web-5 web-6")]
#[case::one_of_200_namespaces(false, "600", "web-4 web-5 web-6")]
fn a_user_of_one_namespace_keeps_it_within_its_share(
    #[case] reads_cluster: bool,
    #[case] limit: &str,
    #[case] expected: &str,
) {
    let plane = plane();
    let admin = plane.admin();
    let [shop, _] = ["shop", "blog"].map(|name| Kubectl::in_new_namespace(admin, name));
    for name in ["wiki", "wiki", "db"] {
        change(admin, "blog", name, "", "");
    }
    shop.run("create role own --verb=* --resource=wnp,wnpp,wnpr");
    shop.run("create rolebinding own --role=own --user=kim");
    if reads_cluster {
        shop.run("create clusterrole reader --verb=list --resource=wnp,wnpp");
        shop.run("create clusterrolebinding reader --clusterrole=reader --user=kim");
    }
    shop.wait("the roles apply", |shop| {
        let scope = if reads_cluster { " -A" } else { "" };
        shop.try_run("get wnpr --as=kim").is_ok()
            && shop.try_run(&format!("get wnp --as=kim{scope}")).is_ok()
    });
    for _ in 0..3 {
        let output = change(admin, "shop", "web", " --as kim", limit);
        assert!(!output.contains("revisions are kept"), "{output}");
    }
    assert_eq!(names(admin, "shop"), expected);
    assert_eq!(names(admin, "blog"), "db-1 db-2 wiki-1 wiki-2 wiki-3 wiki-4");
}

#[test]
#[ignore = "keeps an API server busy for a minute; run `make test-scale`"]
fn a_cluster_keeps_20_000_revisions_by_default() {
    let plane = new_plane(Options::default());
    let admin = plane.admin();
    Kubectl::in_new_namespace(admin, "shop");
    let stored = |number| {
        let name = format!("gone-{number}");
        let revision = json!({
            "apiVersion": format!("{GROUP}/v1alpha1"), "kind": "WorkloadNetworkPolicyRevision",
            "metadata": {"name": name, "namespace": "shop"},
        });
        let key = format!("/registry/{GROUP}/workloadnetworkpolicyrevisions/shop/{name}");
        [key, revision.to_string()]
    };
    plane.store((0..19_998).map(stored)).unwrap();
    let count = || {
        let page = admin.request("GET", &format!("{}?limit=1", path("shop")), &Value::Null);
        page.unwrap()["metadata"]["remainingItemCount"].as_u64().unwrap() + 1
    };
    change(admin, "shop", "web", "", "");
    assert_eq!(count(), 20_000);
    change(admin, "shop", "web", "", "");
    assert_eq!(count(), 19_800, "there is room for the next commands");
}

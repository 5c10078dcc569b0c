//! The agent keeps the connections of a namespace in a table, also those that no status lists.

use std::fs;

use k8s_openapi::jiff::{SignedDuration, Timestamp};
use netenf_testkit::control_plane::Client;
use netenf_testkit::control_plane::proxy::{Action, Proxy};
use serde_json::{Value, json};

use super::user::User;
use crate::agent::{Agent, RULES, account};
use crate::feed::Feed;
use crate::kubectl::Kubectl;
use crate::namespace::Environment;
use crate::{plane, plane_with_istio};

const MONITOR: &str = "promote namespace/shop --scope workload";
const PROTECT: &str =
    "promote namespace/shop --protect --quiet-period 0s --accept enforcer,dns,window";
const CONFIRM: &str = "confirm namespace/shop --wait 0s";
const DIFF: &str = "diff namespace/shop";

const TABLE: &str = "connectiontable/netenf";
const WEB_CALL: &str = "shop/web > shop/db:5432";
const JOB_CALL: &str = "shop/CronJob/backup > 203.0.113.9:443";

#[test]
fn a_folder_and_the_agent_ask_the_same_questions() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let (shop, user) = create_shop(plane.admin());
    create_job(shop);
    let calls = [
        WEB_CALL,
        JOB_CALL,
        "shop/CronJob/backup > shop/db:5432",
        "shop/web > 203.0.113.10:443",
        "198.51.100.1 > shop/web:8080",
    ];
    let recording = recording(&feed, &calls);
    feed.send_text(&recording);
    feed.wait(&agent);
    user.run(MONITOR);

    let [flows, state, folder] =
        ["jsonl", "json", "store"].map(|end| feed.path().with_extension(end));
    fs::write(&flows, recording).unwrap();
    fs::write(&state, shop.run("get namespaces,deployments,cronjobs -o json")).unwrap();
    let flags = format!("--dir {} --cluster-state {}", folder.display(), state.display());
    user.run(&format!("learn --input-file {} {flags}", flows.display()));
    user.run(&format!("{MONITOR} {flags}"));
    let asked = questions(user, "");
    assert_eq!(asked, questions(user, &flags));
    assert!(asked.to_string().contains("203.0.113.9"), "{asked}");
    assert!(!user.expect(PROTECT, 1, "").contains("connection table"));
    assert_eq!(agent.warnings(), [""; 0]);
}

#[test]
fn an_agent_for_another_backend_starts_the_table_again() {
    let plane = plane_with_istio();
    let account = account(&plane);
    let feed = Feed::new(&account, "flows");
    let agent = feed.start(&account, "one");
    let (shop, _) = create_shop(plane.admin());
    learn(&feed, &agent, WEB_CALL);
    let has_rows = |rows: i64| shop.get(TABLE).is_some_and(|table| table["spec"]["rows"] == rows);
    shop.wait("the call is stored", |_| has_rows(1));
    agent.stop();

    let later = Feed::new(&account, "later");
    let _agent = later.start_with(&account, "two", &["--backend=istio"]);

    shop.wait("the call is removed", |_| has_rows(0));
}

#[test]
fn many_outside_clients_need_no_override() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let (shop, user) = create_shop(plane.admin());
    learn(&feed, &agent, WEB_CALL);
    user.run(MONITOR);
    // Newer violations push this one out of the status.
    learn(&feed, &agent, "192.0.2.1 > shop/web:22");
    (1..=120).for_each(|host| feed.connect(&format!("198.51.100.{host} > shop/web:8080")));
    feed.wait(&agent);
    shop.wait("the list is cut", |shop| {
        shop.run("get wnp -o json").contains("violationsTruncated")
    });
    user.run("allow --from world --to deployment/web:8080");
    user.expect(PROTECT, 1, "22/TCP");
    user.run("allow --from world --to deployment/web:22");
    user.run(PROTECT);
    user.run(CONFIRM);
}

#[test]
fn a_status_lists_what_it_has_cut_when_it_has_room() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let (shop, user) = create_shop(plane.admin());
    learn(&feed, &agent, WEB_CALL);
    user.run(MONITOR);
    let status = || shop.get("wnp/deployment-web-ingress").unwrap()["status"].take();
    // A status cuts outside clients first.
    learn(&feed, &agent, "192.0.2.1 > shop/web:22");
    (1..=120).for_each(|number| feed.connect(&format!("shop/db > shop/web:{}", 1_000 + number)));
    feed.wait(&agent);
    shop.wait("the list is cut", |_| status()["violationsTruncated"] == 21);
    assert_eq!(user.column("violations", "PORT"), ["120-ports", "22/TCP"]);

    let rule = json!({"ports": [{"protocol": "TCP", "port": 1_001, "endPort": 1_120}]});
    shop.patch("wnp/deployment-web-ingress", &json!({"spec": {"kubernetes": {"ingress": [rule]}}}));
    shop.wait("nothing is cut", |_| status()["violationsTruncated"].is_null());
    let status = status();
    let numbers = [
        &status["violations"][0]["dstPort"],
        &status["activeViolationCount"],
        &status["violationCount"],
    ];
    assert_eq!(numbers, [22, 1, 121]);
}

#[test]
fn a_deleted_or_damaged_table_is_a_gap_that_ends() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let (shop, user) = create_shop(plane.admin());
    learn(&feed, &agent, WEB_CALL);
    shop.run(&format!("delete {TABLE}"));
    user.expect(DIFF, 1, "the connection table of shop is missing");
    learn(&feed, &agent, "shop/web > shop/db:9187");
    user.run(MONITOR);
    user.expect(PROTECT, 1, "was deleted: connections to any port may be unknown until 20");
    let protect = format!("{PROTECT} --min-window 0s");
    shop.wait("the gap is before the window", |_| {
        user.command(&format!("{protect} --dry-run")).output().unwrap().status.success()
    });
    user.expect(&protect, 0, "was deleted");
    user.expect(&format!("{CONFIRM} --dry-run"), 0, "was deleted");

    shop.patch(TABLE, &json!({"spec": {"data": "not a table"}}));
    user.expect(CONFIRM, 1, "the connection table of shop is damaged");
    learn(&feed, &agent, WEB_CALL);
    user.expect(CONFIRM, 1, "was damaged");
}

#[test]
fn a_call_outlasts_a_kill_and_is_counted_once() {
    let plane = plane();
    let (account, proxy) = (account(&plane), Proxy::start(&plane).unwrap());
    let (shop, user) = create_shop(plane.admin());
    create_job(shop);
    let feed = Feed::new(&account, "flows");
    let file = feed.path().with_extension("jsonl");
    fs::write(&file, recording(&feed, &[JOB_CALL, WEB_CALL])).unwrap();
    let endpoint = format!("--provider-endpoint={}", file.display());
    let flags = ["--provider-name=replay", &endpoint, "--learning-flush-interval=200ms"];
    proxy.decide(|request, _| {
        if request.path.contains("/connectiontables") { Action::Cut } else { Action::Pass }
    });
    let killed = Agent::start_with(&proxy.client(&account).unwrap(), "one", &flags);
    shop.wait("the rules are written", |shop| {
        shop.run("get wnpp -o json").contains("learnedUntil")
    });
    let lease = || Kubectl::new(plane.admin(), "netenf").run("get lease/netenf-controller -o json");
    for _ in 0..2 {
        let before = lease();
        shop.wait("the Lease is renewed", |_| lease() != before);
    }
    assert!(lease().contains("1970-01-01"), "the progress waits for the table: {}", lease());
    drop(killed);

    let tables = [(); 2].map(|()| {
        let agent = Agent::start_with(&account, "one", &flags);
        shop.wait("the recording is learned", |_| agent.has_learned());
        agent.stop();
        shop.get(TABLE).unwrap()
    });
    assert_eq!(tables[0], tables[1]);
    let _agent = Agent::start_with(&account, "one", &flags);
    user.run(MONITOR);
    user.expect(PROTECT, 1, "203.0.113.9");
}

#[test]
fn a_team_needs_only_its_own_table_and_works_without_it() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let (shop, admin) = create_shop(plane.admin());
    create_job(shop);
    learn(&feed, &agent, WEB_CALL);
    learn(&feed, &agent, JOB_CALL);
    admin.run(MONITOR);
    for (name, more, code, expected, is_counted) in [
        ("current", ",connectiontables", 1, "203.0.113.9", true),
        ("released", "", 0, "cannot be read (you may not list connectiontables)", false),
    ] {
        let resources = format!(
            "workloadnetworkpolicies,workloadnetworkpolicyproposals,pods,deployments,cronjobs{more}"
        );
        shop.run(&format!("create role {name} --verb=get,list --resource={resources}"));
        shop.run(&format!("create rolebinding {name} --role={name} --user={name}"));
        let client = plane.user(name, None).unwrap();
        shop.wait("the role is in force", |_| client.kubectl(&["get", "wnp", "-n=shop"]).is_ok());
        let user = User { client: &client, ..admin };
        user.expect(DIFF, code, expected);
        let status: serde_json::Value = user.run("status -o json").parse().unwrap();
        assert_eq!(status["namespaces"][0]["name"], "shop");
        assert_eq!(status["namespaces"][0]["undecided"].is_number(), is_counted, "{status}");
    }
}

#[test]
fn an_agent_without_the_right_warns_once_and_an_upgrade_leaves_a_warning() {
    let plane = plane();
    let account = account(&plane);
    let (shop, user) = create_shop(plane.admin());
    let grant = |rules: &str, is_allowed: bool| {
        plane.admin().kubectl_with_input(rules, &["apply", "--server-side", "-f", "-"]).unwrap();
        let question = ["auth", "can-i", "create", "connectiontables"];
        shop.wait("the role is in force", |_| account.kubectl(&question).is_ok() == is_allowed);
    };
    grant(&RULES.replace("[connectiontables]", "[others]"), false);
    let feed = Feed::new(&account, "flows");
    let agent = feed.start(&account, "one");
    learn(&feed, &agent, WEB_CALL);
    learn(&feed, &agent, "shop/web > shop/db:9187");
    user.run(MONITOR);
    user.expect(&format!("{PROTECT} --dry-run"), 0, "the connection table of shop is missing");
    assert_eq!((agent.warnings().len(), agent.metric("tables_refused")), (1, Some(1)));
    agent.stop();

    grant(RULES, true);
    let _agent = feed.start(&account, "one");
    shop.wait("the table exists", |shop| shop.get(TABLE).is_some());
    user.expect(PROTECT, 0, "the connection table of shop was missing");
}

#[test]
fn prune_and_relearn_forget_their_rows() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let (shop, user) = create_shop(plane.admin());
    let mut old = feed.flow("shop/web > shop/db:9187");
    old["time"] = json!((Timestamp::now() - SignedDuration::from_hours(40 * 24)).to_string());
    feed.send(&old);
    learn(&feed, &agent, WEB_CALL);
    let rows = || shop.run(&format!("get {TABLE} -o=jsonpath={{.spec.rows}}"));
    user.expect("prune --all --dry-run", 0, "pruned");
    assert_eq!(rows(), "2");
    user.expect("prune --all", 0, "pruned");
    assert_eq!(rows(), "1");
    // A new rule makes the agent merge all that it remembers.
    learn(&feed, &agent, "shop/web > shop/db:6432");
    let diff = user.expect(DIFF, 1, "6432");
    assert!(!diff.contains("9187"), "{diff}");
    learn(&feed, &agent, "shop/web > shop/db:9187");
    learn(&feed, &agent, "shop/web > shop/db:7432");
    user.expect(DIFF, 1, "9187/TCP  1 time");
    user.run("relearn --all --yes");
    assert_eq!(rows(), "0");
}

#[test]
fn a_deleted_job_keeps_its_labels_and_is_no_finding() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let (shop, user) = create_shop(plane.admin());
    learn(&feed, &agent, WEB_CALL);
    learn(&feed, &agent, "shop/Job/migrate > 203.0.113.9:443");
    user.run(MONITOR);
    shop.apply(&json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "deny"},
        "spec": {"podSelector": {}, "policyTypes": ["Egress"]},
    }));
    let audit = String::from_utf8(user.command("audit -o json").output().unwrap().stdout).unwrap();
    assert!(audit.contains("cannot reach") && !audit.contains("203.0.113.9"), "{audit}");
    shop.run("delete networkpolicy deny");

    learn(&feed, &agent, "shop/Job/migrate > shop/db:5432");
    let policy = || shop.get("wnp/deployment-db-ingress").unwrap();
    shop.wait("the call is a violation", |_| policy()["status"]["violations"].is_array());
    user.run(&format!("allow {}", policy()["status"]["violations"][0]["id"].as_str().unwrap()));
    assert!(policy()["spec"].to_string().contains(r#"{"app":"migrate"}"#), "{}", policy());
}

pub(super) fn create_shop(client: &Client) -> (Kubectl<'_>, User<'_>) {
    let shop = Kubectl::in_new_namespace(client, "shop");
    for name in ["web", "db"] {
        shop.run(&format!("create deployment {name} --image=example.com/shop:1"));
    }
    (shop, User { client, namespace: "shop" })
}

pub(crate) fn create_job(shop: Kubectl<'_>) {
    let pod = json!({
        "metadata": {"labels": {"app": "backup"}},
        "spec": {"restartPolicy": "Never", "containers": [{"name": "job", "image": "example.com/shop:1"}]},
    });
    shop.apply(&json!({
        "apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "backup"},
        "spec": {"schedule": "@weekly", "jobTemplate": {"spec": {"template": pod}}},
    }));
}

pub(super) fn learn(feed: &Feed, agent: &Agent, call: &str) {
    feed.connect(call);
    feed.wait(agent);
}

fn recording(feed: &Feed, calls: &[&str]) -> String {
    calls.iter().map(|call| Feed::line(&feed.flow(call)).to_string() + "\n").collect()
}

/// The connections that the preflight asks about.
fn questions(user: User<'_>, flags: &str) -> Value {
    let report = user.expect(format!("{PROTECT} -o json {flags}").trim_end(), 1, "");
    let report: Value = report.parse().unwrap();
    let rows = report["connections"].as_array().unwrap().iter();
    rows.map(|row| json!([row["id"], row["client"], row["server"], row["ports"]])).collect()
}

//! The connection table that the agent of a release wrote.

use std::fs;
use std::path::Path;
use std::process::Command;

use k8s_openapi::jiff::Timestamp;
use netenf_testkit::binary::workspace_program;
use netenf_testkit::command::run;
use netenf_testkit::compatibility::Release;
use netenf_testkit::control_plane::Client;
use rstest::rstest;
use serde_json::{Value, json};

use super::namespace::create_deployments;
use super::{changes, load, saved};
use crate::agent::account;
use crate::feed::Feed;
use crate::kubectl::Kubectl;
use crate::plane;
use crate::store::table::create_job;

const TABLE: &str = "connectiontable/netenf";

/// What the preflight says about the recorded gap.
const GAP: &str = "the connection table of shop was deleted";

#[test]
#[ignore = "writes the files of a new release"]
fn record_a_release() {
    let release = Release::from_environment().unwrap();
    let plugin = release.program("kubectl-netenf");
    let plane = plane();
    let (admin, account) = (plane.admin(), account(&plane));
    let shop = create_shop(admin);
    let feed = Feed::new(&account, "flows");
    let agent = feed.start(&account, "released");
    feed.connect("shop/web > shop/db:5432");
    feed.wait(&agent);

    // The next table begins with a gap. No status lists the call of the Job.
    shop.run(&format!("delete {TABLE}"));
    feed.connect("shop/CronJob/backup > 203.0.113.9:443");
    feed.wait(&agent);
    run(&mut command(&plugin, admin, "promote namespace/shop")).unwrap();
    feed.connect("198.51.100.1 > shop/web:8080");
    feed.deny("shop/web > shop/db:9187");
    feed.wait(&agent);
    agent.stop();

    let time = Timestamp::now().to_string();
    let questions = questions(&preflight(&plugin, admin, &time));
    let answer = json!({"time": time, "questions": questions});
    let folder = release.recorded().join("cluster");
    fs::create_dir_all(&folder).unwrap();
    let objects = shop.run("get wnpp,wnp,connectiontables --output=yaml");
    fs::write(folder.join("table.yaml"), objects).unwrap();
    fs::write(folder.join("questions.json"), format!("{answer:#}\n")).unwrap();
}

#[rstest]
fn a_released_table_keeps_its_rows_and_gaps(#[values("937b6311", "8bb0f1ed")] release: &str) {
    let plane = plane();
    let (admin, account) = (plane.admin(), account(&plane));
    let shop = create_shop(admin);
    let objects = load(admin, &saved(release, "table.yaml"));
    assert_eq!(changes(admin, &objects, &[]), [""; 0], "the API server keeps all fields");

    // Gaps expire, so the plugin runs at the time of the recording.
    let recorded: Value = saved(release, "questions.json").parse().unwrap();
    let plugin = workspace_program("kubectl-netenf");
    let report = || preflight(&plugin, admin, recorded["time"].as_str().unwrap());
    let before = report();
    assert_eq!(questions(&before), recorded["questions"]);
    assert!(before.to_string().contains(GAP), "{before}");

    let rows = || shop.get(TABLE).unwrap()["spec"]["rows"].as_u64().unwrap();
    let recorded_rows = rows();
    let feed = Feed::new(&account, "flows");
    let agent = feed.start(&account, "today");
    feed.connect("shop/db > shop/web:22");
    feed.wait(&agent);
    assert_eq!(agent.warnings(), [""; 0]);
    agent.stop();
    assert_eq!(rows(), recorded_rows + 1);
    let after = questions(&report());
    for question in recorded["questions"].as_array().unwrap() {
        assert!(after.as_array().unwrap().contains(question), "{question} is not in {after}");
    }
}

fn create_shop(client: &Client) -> Kubectl<'_> {
    let shop = Kubectl::in_new_namespace(client, "shop");
    create_deployments(&shop, &["web", "db"]);
    create_job(shop);
    shop
}

fn command(plugin: &Path, client: &Client, words: &str) -> Command {
    let mut command = Command::new(plugin);
    command.args(words.split(' ')).env_clear().env("KUBECONFIG", client.kubeconfig());
    command
}

/// The report of the preflight at `time`.
fn preflight(plugin: &Path, client: &Client, time: &str) -> Value {
    let mut command = command(plugin, client, "promote namespace/shop --protect -o json");
    let output = command.env("NETENF_TEST_NOW", time).output().unwrap();
    assert_eq!(output.status.code(), Some(1), "{}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice(&output.stdout).unwrap()
}

/// The ID, the client, the server and the ports of each undecided connection.
fn questions(report: &Value) -> Value {
    let rows = report["connections"].as_array().unwrap().iter();
    rows.map(|row| json!([row["id"], row["client"], row["server"], row["ports"]])).collect()
}

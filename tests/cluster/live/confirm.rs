//! A trial is confirmed while its application is quiet, and not while its source has stopped.

use std::thread;

use netenf_testkit::tmux::Tmux;
use opentelemetry_proto::tonic::collector::logs::v1::ExportLogsServiceRequest;
use opentelemetry_proto::tonic::collector::logs::v1::logs_service_client::LogsServiceClient;
use opentelemetry_proto::tonic::common::v1::{AnyValue, KeyValue, any_value};
use opentelemetry_proto::tonic::logs::v1::{LogRecord, ResourceLogs, ScopeLogs};
use serde_json::json;

use super::api::{RUNTIME, await_that};
use super::flow::{time, with};
use super::scenario::{Scenario, provider};
use super::source::{Provider, Source};
use crate::agent::Agent;

const PROTECT: &str =
    "promote --protect --accept window,new-rules,enforcer,dns,restart,source,unseen";
const CONFIRM: &str = "confirm --wait 0s";
const CHECK: &str = "confirm --dry-run";

/// Runs a verb for the namespace. Returns its exit code, and both outputs.
fn run(scenario: &Scenario, words: &str) -> (Option<i32>, String) {
    let Scenario { namespace, agent_namespace, .. } = scenario;
    let words = format!("{words} namespace/{namespace} --agent-namespace {agent_namespace}");
    let output = Scenario::admin().plugin(&words).output().unwrap();
    (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[track_caller]
fn expect(scenario: &Scenario, words: &str, code: i32, part: &str) {
    let (actual, text) = run(scenario, words);
    assert_eq!(actual, Some(code), "{text}");
    assert!(text.contains(part), "{text}");
}

/// Starts the trial once the only flow is learned, and is in the status of the source.
fn start_trial(scenario: &Scenario) {
    scenario.await_counts(&[(80, 1)]);
    await_that("the source has the flow", || scenario.counter("received") > 0);
    expect(scenario, "promote", 0, "");
    expect(scenario, PROTECT, 0, "the trial ends");
}

/// Sends one record to the agent, as a log shipper does.
fn ship(agent: &Agent, body: &str, attributes: &[(&str, &str)]) {
    let string =
        |text: &str| Some(AnyValue { value: Some(any_value::Value::StringValue(text.into())) });
    let attributes = attributes.iter().chain(&[("k8s.namespace.name", "istio-system")]);
    let attributes = attributes
        .map(|(key, text)| KeyValue {
            key: (*key).into(),
            value: string(text),
            ..KeyValue::default()
        })
        .collect();
    let log_records = vec![LogRecord { body: string(body), attributes, ..LogRecord::default() }];
    let scope_logs = vec![ScopeLogs { log_records, ..ScopeLogs::default() }];
    let resource_logs = vec![ResourceLogs { scope_logs, ..ResourceLogs::default() }];

    let url = format!("http://{}", agent.address("otlp"));
    let mut client = RUNTIME.block_on(LogsServiceClient::connect(url)).unwrap();
    RUNTIME.block_on(client.export(ExportLogsServiceRequest { resource_logs })).unwrap();
}

#[test]
fn a_quiet_mesh_is_confirmed_only_while_its_shipper_runs() {
    let scenario = Scenario::create();
    let mut arguments = provider("istio", "127.0.0.1:0");
    arguments.push("--provider-tls-mode=insecure".to_owned());
    let agent = scenario.start("one", &arguments);
    let last_flow = with(scenario.flows.ztunnel(80), &json!({"time": time(-70)}));
    ship(&agent, &last_flow.to_string(), &[]);
    start_trial(&scenario);
    let send_heartbeat = || ship(&agent, "", &[("netenf.heartbeat", "n1")]);
    let confirm_with_shipper = |words: &str| {
        await_that("the heartbeat is reported", || {
            send_heartbeat();
            scenario.source()["hasHeartbeats"] == true
        });
        // On a busy machine, the command takes longer than one heartbeat lasts.
        thread::scope(|scope| {
            let command = scope.spawn(|| expect(&scenario, words, 0, "confirmed"));
            await_that("the command ends", || {
                send_heartbeat();
                command.is_finished()
            });
        });
    };

    confirm_with_shipper(CHECK);

    await_that("the shipper is missed", || scenario.source()["hasHeartbeats"] == false);
    expect(&scenario, CONFIRM, 1, "the log shippers send no heartbeat");
    if let Some(tmux) = Tmux::with_plugin(Scenario::admin(), 160, 30) {
        let Scenario { namespace, agent_namespace, .. } = &scenario;
        tmux.run(&format!("netenf review -n {namespace} --agent-namespace {agent_namespace}"));
        tmux.await_text("Then press p.");
        let screen = tmux.press_until("p", "the log shippers send no heartbeat");
        assert!(!screen.contains("Confirm (y)"), "{screen}");
    }

    confirm_with_shipper(CONFIRM);
}

#[test]
fn a_quiet_cluster_is_confirmed_only_while_its_source_and_its_agent_run() {
    let scenario = Scenario::create();
    let mut source = Source::start(Provider::Calico);
    let agent = scenario.start("one", &source.arguments());
    source.connect(&scenario.flows, &[80]);
    start_trial(&scenario);

    source.kill();
    scenario.await_reason(&agent, "Unreachable");
    expect(&scenario, CONFIRM, 1, "the source is not ready");

    source.restart();
    scenario.await_reason(&agent, "Streaming");
    expect(&scenario, CHECK, 0, "confirmed");

    // An agent that is killed leaves its source ready.
    drop(agent);
    await_that("the Lease expires", || run(&scenario, CHECK).0 != Some(0));
    expect(&scenario, CONFIRM, 1, "no agent is running");
}

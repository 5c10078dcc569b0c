//! The agent as a client of the stand-in for Goldmane.

use netenf_testkit::goldmane::{Call, Goldmane, Window, window_start};
use netenf_testkit::pki::Pki;
use rstest::rstest;
use serde_json::{Value, json};

use super::api::{await_eq, await_that, columns};
use super::flow::{time, with, with_key};
use super::scenario::{DB_INGRESS, Scenario};
use super::source::provider_with_tls;
use crate::agent::Agent;
use crate::scale::usage::Usage;

struct Calico {
    scenario: Scenario,
    goldmane: Goldmane,
    arguments: Vec<String>,
    _pki: Pki,
}

impl Calico {
    fn start() -> Self {
        let pki = Pki::create().unwrap();
        let goldmane = Goldmane::start(&pki).unwrap();
        let arguments = provider_with_tls("calico", &goldmane.address(), &pki.client());
        Self { scenario: Scenario::create(), goldmane, arguments, _pki: pki }
    }

    /// Starts an agent, and waits until its stream is open.
    fn agent(&self) -> Agent {
        let before = self.streams();
        let agent = self.scenario.start("one", &self.arguments);
        await_that("the stream is open", || self.streams() > before);
        agent
    }

    fn streams(&self) -> usize {
        self.goldmane.calls().iter().filter(|call| matches!(call, Call::Stream(_))).count()
    }

    /// Completes the window from `start` with a connection to each port.
    fn connect(&self, start: i64, ports: &[u16]) {
        let flows: Vec<_> = ports.iter().map(|port| self.scenario.flows.goldmane(*port)).collect();
        self.goldmane.roll_over(&Window::new(start, &flows).unwrap());
    }
}

#[rstest]
fn reads_each_window_of_the_last_hour_once(#[values(0, 7)] phase: i64) {
    let calico = Calico::start();
    let now = window_start(0) + phase;
    for age in 3..=230 {
        calico.connect(now - 15 * age, &[80]);
    }
    let _agent = calico.agent();
    calico.connect(now - 30, &[81]);
    calico.scenario.await_counts(&[(80, 228), (81, 1)]);
    assert!(calico.goldmane.calls().contains(&Call::List(now - 600, now - 585)));
}

#[test]
fn learns_flows_that_are_added_after_their_window_was_streamed() {
    let calico = Calico::start();
    calico.connect(window_start(-100), &[79]);
    let _agent = calico.agent();
    // The window is complete after 15 to 30 seconds.
    let start = window_start(-3);
    calico.connect(start, &[80]);
    let late = Window::new(start, &[calico.scenario.flows.goldmane(81)]).unwrap();
    calico.goldmane.add_late(&late);
    calico.scenario.await_counts(&[(79, 1), (80, 1), (81, 1)]);
    assert!(!calico.scenario.has_gap("Interrupted"), "nothing was lost");
}

#[test]
fn without_a_lease_no_old_window_is_learned() {
    let calico = Calico::start();
    calico.connect(window_start(-20), &[78]);
    calico.connect(window_start(-3), &[79]);
    let _agent = calico.scenario.start_alone(&calico.arguments);
    await_eq(|| calico.streams(), &1);
    calico.connect(window_start(0), &[80]);
    calico.scenario.await_counts(&[(80, 1)]);
}

#[test]
fn lists_the_windows_of_a_long_outage() {
    let mut calico = Calico::start();
    calico.connect(window_start(-100), &[80]);
    let _agent = calico.agent();
    calico.scenario.await_counts(&[(80, 1)]);
    calico.goldmane.kill();
    calico.connect(window_start(-50), &[80]);
    calico.connect(window_start(-2), &[81]);
    calico.goldmane.resume().unwrap();
    calico.scenario.await_counts(&[(80, 2), (81, 1)]);
    assert!(!calico.scenario.has_gap("Interrupted"), "nothing was lost");
}

#[test]
fn reports_a_gap_if_goldmane_lost_its_history() {
    let mut calico = Calico::start();
    calico.connect(window_start(-100), &[80]);
    let _agent = calico.agent();
    calico.scenario.await_counts(&[(80, 1)]);
    calico.goldmane.kill();
    calico.connect(window_start(-50), &[80]);
    calico.connect(window_start(-2), &[81]);
    calico.goldmane.restart().unwrap();
    calico.scenario.await_counts(&[(80, 1), (81, 1)]);
    await_that("the proposal has a gap", || calico.scenario.has_gap("Interrupted"));
}

#[test]
fn a_clock_that_jumps_does_not_hide_later_windows() {
    let mut calico = Calico::start();
    let _agent = calico.agent();
    calico.connect(window_start(5_000), &[80]);
    calico.connect(window_start(-5_000), &[81]);
    calico.scenario.await_counts(&[(80, 1), (81, 1)]);
    let last_seen = calico.scenario.rules(&["port", "lastSeen"]);
    assert!(last_seen[0][1].as_str().unwrap() < time(30).as_str(), "{last_seen}");

    calico.goldmane.kill();
    calico.connect(window_start(-2), &[82]);
    calico.goldmane.resume().unwrap();
    calico.scenario.await_counts(&[(80, 1), (81, 1), (82, 1)]);
}

/// One window is larger than the 4 MiB that gRPC clients accept by default.
#[test]
fn receives_a_flood_by_list_and_by_stream() {
    const FLOWS: u64 = 5_000;
    let calico = Calico::start();
    let labels = (0..20).map(|index| format!("example.com/label-{index:02}={index:032}"));
    let labels: Vec<_> = ["app=web".to_owned()].into_iter().chain(labels).collect();
    let flow =
        with(calico.scenario.flows.goldmane(80), &json!({"flow": {"source_labels": labels}}));
    let flow = |index| with_key(flow.clone(), &json!({"dest_service_port": index}));
    let flows: Vec<Value> = (0..FLOWS).map(flow).collect();
    let now = window_start(0);
    let send = |age: i64| calico.goldmane.roll_over(&Window::new(now - 15 * age, &flows).unwrap());
    send(20);
    let agent = calico.agent();
    agent.wait_for_flows(FLOWS);
    let before = Usage::of(agent.id());

    (2..8).rev().for_each(send);
    agent.wait_for_flows(7 * FLOWS);
    let growth = Usage::of(agent.id()).peak - before.peak;
    assert!(growth < 32.0, "the agent grew by {growth} MB");
}

#[test]
fn both_reporters_count_as_one_connection() {
    let calico = Calico::start();
    let (scenario, _agent) = (&calico.scenario, calico.agent());
    let at_source = with_key(scenario.flows.goldmane(80), &json!({"reporter": "Src"}));
    calico.goldmane.send(&[at_source, scenario.flows.goldmane(80)]).unwrap();
    calico.goldmane.send(&[scenario.flows.goldmane(81)]).unwrap();
    scenario.await_counts(&[(80, 1), (81, 1)]);
    await_eq(|| ["received", "repeated"].map(|name| scenario.counter(name)), &[3, 0]);
}

/// The pods of the `StatefulSet` `web-db` have names like those of a `ReplicaSet` of `web`. Pods that
/// are gone keep the labels of their flows.
#[test]
fn never_resolves_a_workload_by_a_prefix_of_its_name() {
    let calico = Calico::start();
    let scenario = &calico.scenario;
    scenario.create_workload("StatefulSet/web-db", "web-db-0", &json!({"app": "web-db"}));
    let _agent = calico.agent();
    let from = |name: &str, port| {
        let key = json!({"source_name": format!("{name}-*")});
        let patch = json!({"flow": {"Key": key, "source_labels": [format!("app={name}")]}});
        with(scenario.flows.goldmane(port), &patch)
    };
    calico.goldmane.send(&[from("web-gone", 82)]).unwrap();
    calico.goldmane.send(&[scenario.flows.goldmane(80), from("web-db", 81)]).unwrap();
    let rules = || scenario.rules(&["port", "peer/kind", "peer/name", "selector/matchLabels/app"]);
    await_eq(
        rules,
        &json!([
            [80, "Deployment", "web", "web"],
            [81, "StatefulSet", "web-db", "web-db"],
            [82, "Pods", "app=web-gone", "web-gone"]
        ]),
    );
}

#[test]
fn a_denial_is_a_violation_only_of_the_deciding_policy() {
    let calico = Calico::start();
    let (scenario, agent) = (&calico.scenario, calico.agent());
    calico.goldmane.send(&[scenario.flows.goldmane(80)]).unwrap();
    scenario.promote(DB_INGRESS, "protect");

    // Goldmane does not sort the policies.
    let hits = json!([
        {"kind": "GlobalNetworkPolicy", "name": "quarantine", "tier": "security", "action": "Deny", "policy_index": 1},
        {"kind": "GlobalNetworkPolicy", "name": "delegate", "tier": "platform", "action": "Pass"},
    ]);
    let by_other = json!({"policies": {"enforced_policies": hits, "pending_policies": hits}});
    let public = json!({"source_name": "pub", "source_namespace": "-", "source_type": "Network"});
    let public = json!({"flow": {"Key": public, "source_labels": null}});
    let denied = |port| scenario.flows.goldmane_denied(port);
    calico
        .goldmane
        .send(&[denied(81), with_key(denied(82), &by_other), with(denied(83), &public)])
        .unwrap();
    let expected = json!([[81, "Deployment", DB_INGRESS], [83, "Network", DB_INGRESS],]);
    await_eq(
        || scenario.violations(DB_INGRESS, &["dstPort", "source/kind", "decidedBy/name"]),
        &expected,
    );
    let skipped = r#"flows{source="calico",outcome="Skipped",reason="Denied"}"#;
    await_eq(|| agent.metric(skipped), &Some(1));
}

#[test]
fn learns_and_lists_what_a_staged_policy_would_deny() {
    let calico = Calico::start();
    let (scenario, _agent) = (&calico.scenario, calico.agent());
    let pending = [scenario.flows.end_of_tier("StagedNetworkPolicy", "lockdown")];
    let staged =
        with_key(scenario.flows.goldmane(81), &json!({"policies": {"pending_policies": pending}}));
    calico.goldmane.send(&[scenario.flows.goldmane(80), staged]).unwrap();
    scenario.await_counts(&[(80, 1), (81, 1)]);
    let policy = format!("StagedNetworkPolicy {}/lockdown", scenario.namespace);
    await_eq(
        || columns(&scenario.source()["audited"], &["policy", "count"]),
        &json!([[policy, 1]]),
    );
}

#[test]
fn counts_a_flow_without_a_key_and_continues() {
    let calico = Calico::start();
    let (scenario, _agent) = (&calico.scenario, calico.agent());
    calico.goldmane.send(&[json!({"flow": {"packets_in": 1}})]).unwrap();
    calico.goldmane.send(&[scenario.flows.goldmane(80)]).unwrap();
    scenario.await_counts(&[(80, 1)]);
    await_eq(|| scenario.counter("unreadable"), &1);
    assert!(scenario.source()["unreadableSample"].is_string());
    assert_eq!(calico.streams(), 1);
}

#[test]
fn an_open_connection_counts_once_and_stays_evidence() {
    let calico = Calico::start();
    let (scenario, _agent) = (&calico.scenario, calico.agent());
    let open = |port| {
        with(
            scenario.flows.goldmane(port),
            &json!({"flow": {"num_connections_started": 0, "num_connections_live": 1}}),
        )
    };
    let start = std::cell::Cell::new(window_start(-2));
    let send = |ports: &[u16]| {
        let flows: Vec<_> = ports.iter().copied().map(open).collect();
        calico.goldmane.roll_over(&Window::new(start.replace(start.get() + 15), &flows).unwrap());
    };
    send(&[80]);
    send(&[80, 81]);
    scenario.await_counts(&[(80, 1), (81, 1)]);

    scenario.kubectl().run(&format!("delete wnpp/{DB_INGRESS}"));
    // The agent sees this promotion after the deletion.
    scenario.promote("deployment-web-egress", "monitor");
    send(&[80]);
    scenario.await_counts(&[(80, 1)]);

    scenario.promote(DB_INGRESS, "monitor");
    send(&[80, 81]);
    await_eq(|| scenario.violations(DB_INGRESS, &["dstPort"]), &json!([[81]]));
}

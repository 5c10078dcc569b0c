//! No connection is lost, whichever side ends in the middle of a stream.

use std::sync::{Mutex, mpsc};
use std::time::Duration;

use netenf_testkit::control_plane::proxy::{Action, Stage};
use netenf_testkit::hubble::{Hubble, Options};
use rstest::rstest;
use serde_json::json;

use super::api::{await_eq, await_that};
use super::flow::{time, with};
use super::scenario::{Scenario, provider};
use super::source::Provider::{self, Calico, Cilium, Istio};
use super::source::Source;

#[rstest]
fn counts_exactly_when_the_peer_is_killed(#[values(Cilium, Calico, Istio)] provider: Provider) {
    let (scenario, mut source) = (Scenario::create(), Source::start(provider));
    let agent = scenario.start("one", &source.arguments());
    source.connect(&scenario.flows, &[80, 80, 81]);
    scenario.await_counts(&[(80, 2), (81, 1)]);

    // These flows are on their way when the peer ends.
    source.connect(&scenario.flows, &[80; 500]);
    source.kill();
    if provider != Istio {
        scenario.await_reason(&agent, "Unreachable");
    }
    source.connect(&scenario.flows, &[80, 81, 82]);
    source.restart();

    scenario.await_counts(&[(80, 503), (81, 2), (82, 1)]);
    scenario.await_reason(&agent, "Streaming");
    assert!(!scenario.has_gap("Interrupted"), "nothing was lost");
    if provider != Istio {
        await_that("the overlap is counted", || scenario.counter("repeated") > 0);
    }
}

#[rstest]
fn loses_no_count_when_the_agent_is_stopped(#[values(Cilium, Calico, Istio)] provider: Provider) {
    let (scenario, source) = (Scenario::create(), Source::start(provider));
    let agent = scenario.start("one", &source.arguments());
    source.connect(&scenario.flows, &[80, 80, 81]);
    scenario.await_counts(&[(80, 2), (81, 1)]);

    source.connect(&scenario.flows, &[80; 500]);
    agent.stop();
    assert_eq!(scenario.condition("Ready")["reason"], "Stopped");
    source.connect(&scenario.flows, &[80, 81, 82]);
    let _agent = scenario.start("two", &source.arguments());

    // The last flows are read again.
    await_counts_between(&scenario, [(503, 1005), (2, 3), (1, 1)]);
    assert!(!scenario.has_gap("Interrupted"), "nothing was lost");
}

#[test]
fn a_new_leader_learns_nothing_from_an_earlier_namespace_with_the_same_name() {
    let (scenario, hubble) = (Scenario::create(), Hubble::start(&Options::default()).unwrap());
    let arguments = provider("cilium", hubble.address());
    let agent = scenario.start("one", &arguments);
    scenario.await_reason(&agent, "Streaming");
    let earlier = json!({"time": time(-3600)});
    hubble.node(0).send(&[with(scenario.flows.hubble(80), &earlier)]).unwrap();
    scenario.await_counts(&[(80, 1)]);
    agent.stop();
    // They end with their namespace.
    scenario.kubectl().run("delete wnpp,connectiontables --all");

    hubble.node(0).send(&[scenario.flows.hubble(81)]).unwrap();
    let _agent = scenario.start("two", &arguments);

    scenario.await_counts(&[(81, 1)]);
}

/// Waits until the ports 80, 81 and 82 have from the first to the second number of connections.
#[track_caller]
pub(super) fn await_counts_between(scenario: &Scenario, limits: [(u64, u64); 3]) {
    await_eq(|| scenario.rules(&["port"]), &json!([[80], [81], [82]]));
    let counts = scenario.rules(&["port", "count"]);
    for (position, (least, most)) in limits.into_iter().enumerate() {
        assert!((least..=most).contains(&counts[position][1].as_u64().unwrap()), "{counts}");
    }
}

#[test]
fn a_slow_write_does_not_replace_the_last_status() {
    let (scenario, source) = (Scenario::create(), Source::start(Istio));
    let agent = scenario.start("one", &source.arguments());
    scenario.await_reason(&agent, "Streaming");
    let (arrived, arrivals) = mpsc::channel();
    let (answered, answers) = mpsc::channel();
    let first = Mutex::new(Some(answers));
    scenario.proxy.decide(move |request, stage| {
        if request.method == "PATCH" && request.path.contains("/flowsources/") {
            let held = first.lock().unwrap().take_if(|_| stage == Stage::Request);
            if let Some(answers) = held {
                // Answers to earlier writes do not count.
                answers.try_iter().for_each(drop);
                arrived.send("held").unwrap();
                // The write is slower than the next one, if that is sent within this time.
                let next = answers.recv_timeout(Duration::from_secs(2));
                arrived.send(if next.is_ok() { "overtaken" } else { "in order" }).unwrap();
            } else if stage != Stage::Request {
                let _ = answered.send(());
            }
        }
        Action::Pass
    });
    let next_event = || arrivals.recv_timeout(Duration::from_mins(1)).unwrap();
    source.connect(&scenario.flows, &[80]);
    assert_eq!(next_event(), "held");

    agent.stop();
    assert_eq!(next_event(), "in order");
    assert_eq!(scenario.condition("Ready")["reason"], "Stopped");
}

/// A log shipper does not send accepted lines again, so only the servers have flows on their way.
#[rstest]
#[case::cilium(Cilium, 500)]
#[case::calico(Calico, 500)]
#[case::istio(Istio, 0)]
fn loses_no_rule_when_the_agent_is_killed(#[case] provider: Provider, #[case] on_the_way: u16) {
    let (scenario, source) = (Scenario::create(), Source::start(provider));
    let agent = scenario.start("one", &source.arguments());
    source.connect(&scenario.flows, &[80, 80, 81]);
    scenario.await_counts(&[(80, 2), (81, 1)]);

    let lease = || scenario.agent_kubectl().run("get lease/netenf-controller -o json");
    await_that("the Lease has the progress", || !lease().contains("1970-01-01"));

    source.connect(&scenario.flows, &vec![80; on_the_way.into()]);
    drop(agent);
    source.connect(&scenario.flows, &[80, 81, 82]);
    // The next leader would wait 15 seconds for the Lease to expire.
    let released = json!({"spec": {"holderIdentity": null}});
    scenario.agent_kubectl().patch("lease/netenf-controller", &released);
    let _agent = scenario.start("two", &source.arguments());

    await_counts_between(&scenario, [(3, 5 + u64::from(on_the_way)), (2, 3), (1, 1)]);
    assert_eq!(scenario.has_gap("Interrupted"), provider == Istio);
}

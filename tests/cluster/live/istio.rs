//! The agent as the receiver of ztunnel's log, which a real OpenTelemetry Collector reads from files.

use netenf_testkit::log_shipper::LogShipper;
use serde_json::{Value, json};

use super::api::{await_eq, await_that, columns};
use super::flow::{pod, time, with};
use super::scenario::{DB_INGRESS, Scenario, provider};
use super::source::{Provider, Source};
use crate::agent::Agent;
use crate::scale::usage::Usage;

fn start(scenario: &Scenario, more: &[&str]) -> (Agent, LogShipper) {
    let mut arguments = provider("istio", "127.0.0.1:0");
    arguments.extend(more.iter().chain(&["--provider-tls-mode=insecure"]).map(ToString::to_string));
    let agent = scenario.start("one", &arguments);
    let shipper = LogShipper::start(&agent.address("otlp"), None).unwrap();
    (agent, shipper)
}

#[test]
fn learns_only_accepted_inbound_connections() {
    let scenario = Scenario::create();
    let (_agent, shipper) = start(&scenario, &[]);
    let line = |port, patch| with(scenario.flows.ztunnel(port), &patch);
    let refused = "io error: Connection refused (os error 111)";
    shipper.write(&scenario.flows.ztunnel_denied(70)).unwrap();
    let lines = [
        line(71, json!({"level": "error", "error": refused, "bytes_sent": 0, "bytes_recv": 0})),
        line(72, json!({"direction": "outbound"})),
        scenario.flows.ztunnel(80),
    ];
    shipper.write(&lines).unwrap();
    scenario.await_counts(&[(80, 1)]);
    let expected = json!([{
        "from": [{"source": {"principals": [scenario.flows.principal("web")]}}],
        "to": [{"operation": {"ports": ["80"]}}],
    }]);
    assert_eq!(scenario.proposal(DB_INGRESS)["spec"]["istio"]["rules"], expected);
}

#[test]
fn reads_the_default_text_format() {
    let scenario = Scenario::create();
    let (_agent, shipper) = start(&scenario, &[]);
    let head = json!({"time": null, "level": null, "scope": null, "message": null});
    let fields = with(scenario.flows.ztunnel(80), &head);
    let field = |(name, value): (&String, &Value)| match value.as_str() {
        Some(address) if name.ends_with("addr") => format!("{name}={address}"),
        _ => format!("{name}={value}"),
    };
    let fields: Vec<_> = fields.as_object().unwrap().iter().map(field).collect();
    let line = format!("{}\tinfo\taccess\tconnection complete\t{}", time(0), fields.join(" "));
    shipper.write(&[line]).unwrap();
    scenario.await_counts(&[(80, 1)]);
}

#[test]
fn learns_the_port_inside_the_tunnel_and_marks_a_waypoint() {
    let scenario = Scenario::create();
    let labels = json!({"gateway.networking.k8s.io/gateway-class-name": "istio-waypoint"});
    scenario.create_workload("Deployment/waypoint", &pod("waypoint"), &labels);
    let (_agent, shipper) = start(&scenario, &[]);
    let [web, waypoint] = ["web", "waypoint"].map(|name| scenario.flows.principal(name));
    let by_name =
        json!({"dst.hbone_addr": format!("db.{}.svc.cluster.local:80", scenario.namespace)});
    let proxied =
        json!({"src.workload": pod("waypoint"), "src.identity": format!("spiffe://{waypoint}")});
    let line = |port, patch| with(scenario.flows.ztunnel(port), patch);
    shipper.write(&[line(80, &by_name), line(81, &proxied)]).unwrap();
    await_eq(|| scenario.rules(&["port", "peer/identity"]), &json!([[80, web], [81, waypoint]]));
    let status = scenario.proposal(DB_INGRESS)["status"].to_string();
    assert_eq!(status.matches("callers are hidden").count(), 1);
}

/// The policy line has no port and no identity, and the access line comes in a later request.
#[test]
fn joins_a_dry_run_line_with_its_access_line() {
    let scenario = Scenario::create();
    let (_agent, shipper) = start(&scenario, &[]);
    let (access, policy) =
        (scenario.flows.ztunnel(8081), format!("{}/lockdown", scenario.namespace));
    let decision = scenario.flows.policy_line("dry-run: deny policy match", &access);
    shipper
        .write(&[with(decision, &json!({"policy": policy})), scenario.flows.ztunnel(8080)])
        .unwrap();
    scenario.await_counts(&[(8080, 1)]);
    shipper.write(&[access]).unwrap();
    scenario.await_counts(&[(8080, 1), (8081, 1)]);

    let expected = json!([[format!("AuthorizationPolicy {policy}"), 1]]);
    await_eq(|| columns(&scenario.source()["audited"], &["policy", "count"]), &expected);
    // The status may still have the example of the dry-run line alone.
    let example = || scenario.source()["audited"][0]["example"].to_string();
    await_eq(|| json!(["8081", "web"].map(|it| example().contains(it))), &json!([true, true]));
}

#[test]
fn the_three_lines_of_a_rejection_are_one_violation() {
    let scenario = Scenario::create();
    let (_agent, shipper) = start(&scenario, &[]);
    shipper.write(&[scenario.flows.ztunnel(80)]).unwrap();
    scenario.promote(DB_INGRESS, "protect");
    let [decision, access] = scenario.flows.ztunnel_denied(81);
    let at_client = json!({"direction": "outbound", "error": "http status: 401 Unauthorized"});
    shipper.write(&[decision, access.clone(), with(access, &at_client)]).unwrap();
    shipper.write(&scenario.flows.ztunnel_denied(82)).unwrap();
    let web = scenario.flows.principal("web");
    let violations = || scenario.violations(DB_INGRESS, &["dstPort", "source/identity", "count"]);
    await_eq(violations, &json!([[81, web, 1], [82, web, 1]]));
}

#[test]
fn refuses_lines_from_other_namespaces() {
    let scenario = Scenario::create();
    let (_agent, shipper) = start(&scenario, &["--ztunnel-namespace=mesh"]);
    shipper.write_in("mesh-tenant", &[scenario.flows.ztunnel(70)]).unwrap();
    await_eq(|| scenario.counter("unreadable"), &1);
    assert!(scenario.source()["unreadableSample"].to_string().contains("--ztunnel-namespace"));
    assert!(scenario.source()["lastUnreadable"].is_null());
    shipper.write_in("istio-system", &[scenario.flows.ztunnel(71)]).unwrap();
    await_eq(|| scenario.counter("unreadable"), &2);
    shipper.write_in("mesh", &[scenario.flows.ztunnel(80)]).unwrap();
    scenario.await_counts(&[(80, 1)]);
}

#[test]
fn counts_unknown_and_repeated_lines() {
    let scenario = Scenario::create();
    let (agent, shipper) = start(&scenario, &[]);
    let other =
        json!({"level": "info", "time": time(0), "scope": "xds::client", "message": "connected"});
    let renamed = with(scenario.flows.ztunnel(70), &json!({"message": "connection surprising"}));
    let line = scenario.flows.ztunnel(80);
    shipper.write(&["a surprising line", r#"{"scope":"access","message":"surprising"#]).unwrap();
    shipper.write(&[other, renamed, line.clone(), line, scenario.flows.ztunnel(81)]).unwrap();
    scenario.await_counts(&[(80, 1), (81, 1)]);
    await_eq(|| ["unreadable", "repeated"].map(|name| scenario.counter(name)), &[3, 1]);
    assert!(scenario.source()["unreadableSample"].to_string().contains("surprising"));
    assert!(scenario.source()["lastUnreadable"].is_string());
    scenario.await_reason(&agent, "Streaming");
}

#[test]
fn only_the_leader_listens_and_the_next_one_continues() {
    let (scenario, source) = (Scenario::create(), Source::start(Provider::Istio));
    let one = scenario.start("one", &source.arguments());
    source.connect(&scenario.flows, &[80]);
    scenario.await_counts(&[(80, 1)]);
    // The address is in use, which would be a fault of a replica that listens.
    let two = scenario.start("two", &source.arguments());
    await_that("the second replica is ready", || two.is_ready());
    assert!(!two.leads());

    one.stop();
    source.connect(&scenario.flows, &[80, 81]);
    scenario.await_counts(&[(80, 2), (81, 1)]);
    scenario.await_reason(&two, "Streaming");
}

/// Old lines also come from a shipper that could not send for some time.
#[test]
fn learns_lines_of_the_future_and_the_past_across_a_restart() {
    let (scenario, source) = (Scenario::create(), Source::start(Provider::Istio));
    let line = |port, seconds| with(scenario.flows.ztunnel(port), &json!({"time": time(seconds)}));
    let agent = scenario.start("one", &source.arguments());
    source.send(&[line(80, 86_400), line(81, -600)]);
    scenario.await_counts(&[(80, 1), (81, 1)]);
    assert!(scenario.rules(&["port", "lastSeen"])[0][1].as_str().unwrap() < time(10).as_str());

    agent.stop();
    let _agent = scenario.start("two", &source.arguments());
    source.send(&[line(82, -600), line(83, 0)]);
    scenario.await_counts(&[(80, 1), (81, 1), (82, 1), (83, 1)]);
}

#[test]
fn a_flood_loses_no_line() {
    let scenario = Scenario::create();
    let (agent, shipper) = start(&scenario, &[]);
    shipper.write(&[scenario.flows.ztunnel(79)]).unwrap();
    scenario.await_counts(&[(79, 1)]);
    let before = Usage::of(agent.id());
    shipper.write(&(0..20_000).map(|_| scenario.flows.ztunnel(80)).collect::<Vec<_>>()).unwrap();
    agent.wait_for_flows(20_001);
    shipper.write(&[scenario.flows.ztunnel(81)]).unwrap();
    scenario.await_counts(&[(79, 1), (80, 20_000), (81, 1)]);
    let growth = Usage::of(agent.id()).peak - before.peak;
    assert!(growth < 32.0, "the agent grew by {growth} MB");
}

//! From the first flow of each provider to the records at a real OpenTelemetry Collector.

use netenf_testkit::collector::{Collector, Security};
use rstest::rstest;
use serde_json::json;

use super::api::{await_eq, columns};
use super::scenario::{DB_INGRESS, Scenario};
use super::source::Provider::{self, Calico, Cilium, Istio};
use super::source::Source;

#[rstest]
fn exports_observed_and_acknowledged_violations(
    #[values(Cilium, Calico, Istio)] provider: Provider,
    #[values("monitor", "protect")] mode: &str,
) {
    let (scenario, source) = (Scenario::create(), Source::start(provider));
    let collector = Collector::start(Security::Mutual).unwrap();
    let (certificate, key) = collector.client();
    let mut arguments = source.arguments();
    arguments.extend([
        format!("--otlp-log-endpoint={}", collector.grpc()),
        format!("--otlp-log-ca-cert={}", collector.authority().display()),
        format!("--otlp-log-client-cert={}", certificate.display()),
        format!("--otlp-log-client-key={}", key.display()),
    ]);
    let _agent = scenario.start("one", &arguments);
    source.connect(&scenario.flows, &[80]);
    scenario.promote(DB_INGRESS, mode);
    let (backend, native) = match provider {
        Cilium | Calico => ("kubernetes", "networkpolicy"),
        Istio => ("istio", "authorizationpolicy"),
    };
    if mode == "protect" {
        scenario.kubectl().run(&format!("get {native}/{DB_INGRESS}"));
        source.deny(&scenario.flows, 81);
    } else {
        source.connect(&scenario.flows, &[80, 81]);
    }
    let violations = || scenario.violations(DB_INGRESS, &["dstPort", "action", "count"]);
    await_eq(violations, &json!([[81, mode, 1]]));
    let id = scenario.violations(DB_INGRESS, &["id"])[0][0].take();
    let annotation = format!("networkenforcer.kubewarden.io/acknowledge-{}", id.as_str().unwrap());
    scenario.kubectl().run(&format!("annotate wnp/{DB_INGRESS} {annotation}=scan"));

    let events = || {
        let records = collector.records().unwrap().into();
        columns(&records, &["event", "attributes/acknowledgement.reason"])
    };
    let both =
        json!([["policy_violation_acknowledged", "scan"], ["policy_violation_observed", null]]);
    await_eq(events, &both);
    let expected = json!({
        "violation.id": id, "action": mode, "enforcement.provider": backend,
        "policy.ref.namespace": scenario.namespace, "policy.ref.name": DB_INGRESS,
        "destination.workload.name": "db", "destination.port": 81, "network.transport": "TCP",
        "source.workload.name": "web", "violation.direction": "Ingress", "violation.count": 1,
        "source.workload.identity": (provider == Istio).then(|| scenario.flows.principal("web")),
    });
    for record in collector.records().unwrap() {
        for (name, value) in expected.as_object().unwrap() {
            assert_eq!(&record["attributes"][name], value, "{name} of {record}");
        }
    }
}

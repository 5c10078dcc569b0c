//! TLS with and without client certificates, and new certificates without a restart of the agent.

use std::fs;

use netenf_testkit::hubble::{Hubble, Options, Tls};
use netenf_testkit::log_shipper::LogShipper;
use netenf_testkit::pki::Pki;
use rstest::rstest;
use serde_json::json;

use super::scenario::{self, Scenario, grant};
use super::source::Provider::{self, Calico, Cilium, Istio};
use super::source::{Source, provider_with_tls};

#[rstest]
fn uses_rotated_files(#[values(Cilium, Calico, Istio)] provider: Provider) {
    let (scenario, mut source) = (Scenario::create(), Source::start(provider));
    let agent = scenario.start("one", &source.arguments());
    source.connect(&scenario.flows, &[80]);
    scenario.await_counts(&[(80, 1)]);

    source.pki.rotate().unwrap();
    source.restart();
    source.connect(&scenario.flows, &[81]);
    scenario.await_counts(&[(80, 1), (81, 1)]);
    scenario.await_reason(&agent, "Streaming");
}

#[rstest]
fn uses_a_late_and_then_rotated_secret(#[values(Cilium, Calico, Istio)] provider: Provider) {
    let (scenario, mut source) = (Scenario::create(), Source::start(provider));
    let namespace = &scenario.agent_namespace;
    grant(namespace, include_str!("../../../agent/provider-tls.yaml"));
    let mut arguments = scenario::provider(provider.name(), &source.endpoint);
    arguments.extend([
        "--provider-tls-mode=existingSecret".to_owned(),
        format!("--provider-tls-cert-secret={namespace}/netenf-provider-tls"),
        format!("--provider-tls-ca-configmap={namespace}/netenf-provider-ca"),
        "--provider-tls-ca-bundle-key=bundle.crt".to_owned(),
    ]);
    let agent = scenario.start("one", &arguments);
    scenario.await_reason(&agent, "Certificate");

    store_certificates(&scenario, &source);
    source.connect(&scenario.flows, &[80]);
    scenario.await_counts(&[(80, 1)]);

    source.pki.rotate().unwrap();
    store_certificates(&scenario, &source);
    source.restart();
    source.connect(&scenario.flows, &[81]);
    scenario.await_counts(&[(80, 1), (81, 1)]);
    scenario.await_reason(&agent, "Streaming");
}

#[test]
fn verifies_relay_by_its_wildcard_name_without_a_client_certificate() {
    let (scenario, pki) =
        (Scenario::create(), Pki::with_names(&["*.hubble-relay.cilium.io"]).unwrap());
    let hubble = Hubble::start(&Options { tls: Tls::Server(&pki), ..Options::default() }).unwrap();
    let mut arguments = provider_with_tls("cilium", hubble.address(), &pki.authority_only());
    arguments.push("--provider-tls-server-name=ui.hubble-relay.cilium.io".to_owned());
    let _agent = scenario.start("one", &arguments);
    hubble.node(0).send(&[scenario.flows.hubble(80)]).unwrap();
    scenario.await_counts(&[(80, 1)]);
}

#[test]
fn accepts_shippers_without_certificates_if_configured() {
    let (scenario, pki) = (Scenario::create(), Pki::create().unwrap());
    let mut arguments = provider_with_tls("istio", "127.0.0.1:0", &pki.server());
    arguments.push("--provider-tls-client-auth=none".to_owned());
    let agent = scenario.start("one", &arguments);
    let shipper = LogShipper::start(&agent.address("otlp"), Some(&pki.authority_only())).unwrap();
    shipper.write(&[scenario.flows.ztunnel(80)]).unwrap();
    scenario.await_counts(&[(80, 1)]);
}

fn store_certificates(scenario: &Scenario, source: &Source) {
    let read = |name| fs::read_to_string(source.certificates().join(name)).unwrap();
    let secret = json!({
        "apiVersion": "v1", "kind": "Secret", "metadata": {"name": "netenf-provider-tls"},
        "stringData": {"tls.crt": read("tls.crt"), "tls.key": read("tls.key")},
    });
    let bundle = json!({
        "apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "netenf-provider-ca"},
        "data": {"bundle.crt": read("ca.crt")},
    });
    scenario.agent_kubectl().apply(&secret);
    scenario.agent_kubectl().apply(&bundle);
}

//! A wrong endpoint or certificate gives a condition, a log line with the fix, and `/readyz` false.
//! The agent keeps trying, and recovers if the cause is outside its flags.

use std::fs;
use std::net::TcpListener;
use std::path::Path;

use netenf_testkit::hubble::{Hubble, Options};
use netenf_testkit::log_shipper::LogShipper;
use netenf_testkit::pki::{Pki, mount};
use rstest::rstest;
use serde_json::Value;

use super::api::{await_eq, await_that};
use super::scenario::{self, Scenario};
use super::source::Provider::{self, Calico, Cilium, Istio};
use super::source::{Source, provider_with_tls};
use crate::agent::{Agent, get};

#[rstest]
fn nothing_listens(#[values(Cilium, Calico)] provider: Provider) {
    let (scenario, mut source) = (Scenario::create(), Source::start(provider));
    source.kill();
    let agent = scenario.start("one", &source.arguments());
    assert_reported(&scenario, &agent, "Unreachable", "--provider-endpoint");
    let status = scenario.source();
    assert_eq!([&status["provider"], &status["endpoint"]], [provider.name(), &source.endpoint]);
    source.restart();
    assert_recovers(&scenario, &agent, &source);
}

#[test]
fn the_listen_address_is_in_use() {
    let (scenario, source) = (Scenario::create(), Source::start(Istio));
    let other = TcpListener::bind(&source.endpoint).unwrap();
    let agent = scenario.start("one", &source.arguments());
    assert_reported(&scenario, &agent, "Unreachable", "--provider-endpoint");
    drop(other);
    assert_recovers(&scenario, &agent, &source);
}

/// The files in `wrong` belong to another authority.
#[rstest]
#[case::authority(&["ca.crt"], "CA")]
#[case::client_certificate(&["tls.crt", "tls.key"], "client certificate")]
#[case::key(&["tls.key"], "key")]
fn wrong_files(
    #[values(Cilium, Calico)] provider: Provider,
    #[case] wrong: &[&str],
    #[case] hint: &str,
) {
    let (scenario, source) = (Scenario::create(), Source::start(provider));
    let folder = tempfile::tempdir().unwrap();
    mount_client(folder.path(), &source.pki, wrong);
    let arguments = provider_with_tls(provider.name(), &source.endpoint, folder.path());
    let agent = scenario.start("one", &arguments);
    assert_reported(&scenario, &agent, "Certificate", hint);
    mount_client(folder.path(), &source.pki, &[]);
    assert_recovers(&scenario, &agent, &source);
}

#[test]
fn relay_needs_a_client_certificate() {
    let (scenario, source) = (Scenario::create(), Source::start(Cilium));
    let folder = source.pki.authority_only();
    let agent = scenario.start("one", &provider_with_tls("cilium", &source.endpoint, &folder));
    assert_reported(&scenario, &agent, "Certificate", "client certificate");
    mount_client(&folder, &source.pki, &[]);
    assert_recovers(&scenario, &agent, &source);
}

#[rstest]
fn the_certificate_is_not_pem(#[values(Calico, Istio)] provider: Provider) {
    let (scenario, source) = (Scenario::create(), Source::start(provider));
    let file = source.certificates().join("tls.crt");
    let correct = fs::read(&file).unwrap();
    fs::write(&file, "not a certificate").unwrap();
    let agent = scenario.start("one", &source.arguments());
    assert_reported(&scenario, &agent, "Certificate", "tls.crt");
    fs::write(&file, correct).unwrap();
    assert_recovers(&scenario, &agent, &source);
}

#[rstest]
fn wrong_server_name(#[values(Cilium, Calico)] provider: Provider) {
    let (scenario, source) = (Scenario::create(), Source::start(provider));
    let mut arguments = source.arguments();
    arguments.push("--provider-tls-server-name=other.example".to_owned());
    let agent = scenario.start("one", &arguments);
    assert_reported(&scenario, &agent, "Certificate", "--provider-tls-server-name");
}

#[test]
fn plain_text_to_a_server_with_tls() {
    let (scenario, source) = (Scenario::create(), Source::start(Cilium));
    let agent = scenario.start("one", &scenario::provider("cilium", &source.endpoint));
    assert_reported(&scenario, &agent, "Protocol", "TLS");
}

#[test]
fn tls_to_a_server_with_plain_text() {
    let (scenario, pki) = (Scenario::create(), Pki::create().unwrap());
    let hubble = Hubble::start(&Options::default()).unwrap();
    let agent =
        scenario.start("one", &provider_with_tls("cilium", hubble.address(), &pki.client()));
    assert_reported(&scenario, &agent, "Protocol", "TLS");
}

#[rstest]
#[case::goldmane_as_hubble(Calico, "cilium")]
#[case::hubble_as_goldmane(Cilium, "calico")]
fn wrong_service(#[case] actual: Provider, #[case] configured: &str) {
    let (scenario, source) = (Scenario::create(), Source::start(actual));
    let arguments = provider_with_tls(configured, &source.endpoint, &source.certificates());
    let agent = scenario.start("one", &arguments);
    assert_reported(&scenario, &agent, "Protocol", "--provider-name");
}

#[test]
fn refuses_shippers_without_a_trusted_certificate() {
    let (scenario, source) = (Scenario::create(), Source::start(Istio));
    let agent = scenario.start("one", &source.arguments());
    let (untrusted, anonymous) = (tempfile::tempdir().unwrap(), source.pki.authority_only());
    mount_client(untrusted.path(), &source.pki, &["tls.crt", "tls.key"]);
    let refused = |folder| {
        let shipper = LogShipper::start(&agent.address("otlp"), folder).unwrap();
        shipper.write(&[scenario.flows.ztunnel(79)]).unwrap();
        await_that("the request fails", || shipper.log().contains("Exporting failed"));
    };
    for (folder, reason, hint) in [
        (Some(untrusted.path()), "Certificate", "certificate"),
        (None, "Protocol", "TLS"),
        (Some(&anonymous), "Certificate", "certificate"),
    ] {
        refused(folder);
        assert_reported(&scenario, &agent, reason, hint);
    }
    source.connect(&scenario.flows, &[80]);
    scenario.await_counts(&[(80, 1)]);
    scenario.await_reason(&agent, "Streaming");

    refused(None);
    assert!(agent.is_ready(), "one wrong shipper must not stop the others");
}

/// Checks the condition, the probes and the log. Each message must contain `hint`.
#[track_caller]
fn assert_reported(scenario: &Scenario, agent: &Agent, reason: &str, hint: &str) {
    scenario.await_reason(agent, reason);
    let or_hint = |text: String| if text.contains(hint) { hint.to_owned() } else { text };
    await_eq(|| or_hint(scenario.condition("Ready")["message"].to_string()), &hint);
    await_eq(|| or_hint(agent.report()["faults"]["source"].to_string()), &hint);
    await_eq(|| or_hint(agent.warnings().concat()), &hint);
    assert_eq!(get(&agent.health, "/healthz").0, 200);
}

#[track_caller]
fn assert_recovers(scenario: &Scenario, agent: &Agent, source: &Source) {
    // The agent must be ready without a flow: Goldmane sends no headers before the first one.
    scenario.await_reason(agent, "Streaming");
    assert_eq!(agent.report()["faults"]["source"], Value::Null);
    assert_eq!(scenario.condition("Receiving")["status"], "False");
    source.connect(&scenario.flows, &[80]);
    scenario.await_counts(&[(80, 1)]);
    await_eq(|| scenario.condition("Receiving")["status"].take(), &"True");
}

/// Writes the files of a client to `folder`; those in `wrong` are from another authority.
fn mount_client(folder: &Path, pki: &Pki, wrong: &[&str]) {
    let other = Pki::create().unwrap();
    let file = |name| (name, if wrong.contains(&name) { &other } else { pki }.client().join(name));
    let files = ["ca.crt", "tls.crt", "tls.key"].map(file);
    mount(folder, &files.each_ref().map(|(name, path)| (*name, path.as_path()))).unwrap();
}

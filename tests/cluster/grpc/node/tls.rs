//! Reports over TLS, with certificates that are created after the agent starts.

use std::fs;
use std::path::Path;

use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, ExtendedKeyUsagePurpose, IsCa, KeyPair,
};
use tonic::transport::{Certificate, ClientTlsConfig, Identity};

use super::*;

type Authority = CertifiedIssuer<'static, KeyPair>;

fn authority() -> Authority {
    let mut params = CertificateParams::default();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap()
}

/// Creates a certificate for `purpose`, and its key.
fn sign(authority: &Authority, purpose: ExtendedKeyUsagePurpose) -> (String, String) {
    let mut params = CertificateParams::new(["netenf-controller".to_owned()]).unwrap();
    params.extended_key_usages = vec![purpose];
    let key = KeyPair::generate().unwrap();
    (params.signed_by(&key, authority).unwrap().pem(), key.serialize_pem())
}

fn write(authority: &Authority, folder: &Path) {
    let (certificate, key) = sign(authority, ExtendedKeyUsagePurpose::ServerAuth);
    fs::write(folder.join("ca.crt"), authority.pem()).unwrap();
    fs::write(folder.join("tls.key"), key).unwrap();
    fs::write(folder.join("tls.crt"), certificate).unwrap();
}

/// Sends a report, with a client certificate from the authority `client_authority`.
async fn report(
    agent: &Agent,
    authority: &Authority,
    client_authority: &Authority,
) -> Result<(), Status> {
    let (certificate, key) = sign(client_authority, ExtendedKeyUsagePurpose::ClientAuth);
    let tls = ClientTlsConfig::new()
        .ca_certificate(Certificate::from_pem(authority.pem()))
        .identity(Identity::from_pem(certificate, key))
        .domain_name("netenf-controller");
    let endpoint = Endpoint::from_shared(format!("https://{}", agent.address("node"))).unwrap();
    let channel = endpoint.tls_config(tls).unwrap().connect_lazy();
    let mut node = Node::connect_with(channel).await?;
    node.send(vec![edge(5432)]).await;
    timeout(TIMEOUT, node.responses.message()).await.unwrap()?;
    Ok(())
}

/// Without certificates, the agent is not ready and reports the cause. With them, it accepts only
/// clients with a certificate from its authority.
#[tokio::test(flavor = "multi_thread")]
async fn accepts_reports_once_it_has_certificates() {
    let (_plane, account) = demo_cluster();
    let folder = tempfile::tempdir().unwrap();
    let certificates = format!("--provider-tls-cert-dir={}", folder.path().display());
    let source = ["--provider-name=node", "--provider-endpoint=127.0.0.1:0", &certificates];
    let quick = [&source[..], &["--learning-flush-interval=200ms"]].concat();
    let agent = Agent::start_with(&account, "one", &quick);
    let missing = || {
        let fault = agent.report()["faults"]["source"].as_str().unwrap_or_default().to_owned();
        Ok(fault.starts_with("node agents cannot report: cannot read ").then_some(()))
    };
    wait_for(TIMEOUT, "the agent reports the missing certificate", missing).unwrap();
    assert!(!agent.is_ready());

    let known = authority();
    write(&known, folder.path());
    wait_for(TIMEOUT, "the agent is ready", || Ok(agent.is_ready().then_some(()))).unwrap();
    report(&agent, &known, &known).await.unwrap();
    assert!(report(&agent, &known, &authority()).await.is_err());
}

const RULES: &str = include_str!("../../../../agent/provider-tls.yaml");

/// The agent may read only this Secret and this `ConfigMap`, and follows their changes.
#[tokio::test(flavor = "multi_thread")]
async fn follows_certificates_in_objects_of_the_cluster() {
    let (plane, account) = demo_cluster();
    let apply = |text: &str| {
        plane.admin().kubectl_with_input(text, &["apply", "--server-side", "-f", "-"]).unwrap();
    };
    apply(RULES);
    let source = [
        "--provider-name=node",
        "--provider-endpoint=127.0.0.1:0",
        "--provider-tls-cert-secret=netenf/netenf-provider-tls",
        "--provider-tls-ca-configmap=netenf/netenf-provider-ca",
        "--learning-flush-interval=200ms",
    ];
    let agent = Agent::start_with(&account, "one", &source);
    let missing = || {
        let fault = agent.report()["faults"]["source"].as_str().unwrap_or_default().to_owned();
        Ok(fault.contains("the Secret netenf/netenf-provider-tls").then_some(()))
    };
    wait_for(TIMEOUT, "the agent reports the missing Secret", missing).unwrap();

    let store = |authority: &Authority| {
        let (certificate, key) = sign(authority, ExtendedKeyUsagePurpose::ServerAuth);
        let metadata = |name: &str| serde_json::json!({"name": name, "namespace": "netenf"});
        let secret = serde_json::json!({"apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/tls",
            "metadata": metadata("netenf-provider-tls"), "stringData": {"tls.crt": certificate, "tls.key": key}});
        let map = serde_json::json!({"apiVersion": "v1", "kind": "ConfigMap",
            "metadata": metadata("netenf-provider-ca"), "data": {"ca.crt": authority.pem()}});
        apply(&format!("{secret}\n---\n{map}"));
    };
    let (old, new) = (authority(), authority());
    store(&old);
    wait_for(TIMEOUT, "the agent is ready", || Ok(agent.is_ready().then_some(()))).unwrap();
    report(&agent, &old, &old).await.unwrap();
    store(&new);
    let rotated = async {
        while report(&agent, &new, &new).await.is_err() {
            tokio::time::sleep(std::time::Duration::from_millis(50)).await;
        }
    };
    timeout(TIMEOUT, rotated).await.unwrap();
}

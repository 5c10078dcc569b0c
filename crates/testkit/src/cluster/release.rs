//! Installs the Helm chart in a cluster, with Hubble as the source of flows.

use std::fs;

use super::{Cluster, image};
use crate::binary::peer_program;
use crate::command::run;
use crate::pki::Pki;

const COLLECTOR: &str = "network-enforcer-otel-collector";

/// Installs what the chart needs besides the agent's image: Hubble, the collector's image, and
/// cert-manager's definitions and Secrets. It can be repeated.
pub fn prepare(cluster: &Cluster) -> anyhow::Result<()> {
    for definition in cert_manager_definitions()? {
        cluster.apply(&definition)?;
    }
    cluster.apply(include_str!("files/csi-driver.yaml"))?;
    let hubble = peer_program("hubble");
    cluster.load(&image::of_program("hubble", &hubble.with_file_name("node"))?)?;
    cluster.load(&image::of_program("hubble-relay", &hubble.with_file_name("hubble-relay"))?)?;
    cluster.apply(include_str!("files/hubble.yaml"))?;
    cluster.load(&image::of_program("otelcol", &peer_program("otelcol"))?)?;
    cluster.apply(
        "{apiVersion: v1, kind: Namespace, metadata: {name: netenf, labels: {pod-security.kubernetes.io/enforce: restricted}}}",
    )?;
    create_secrets(cluster)?;
    cluster.admin().await_definitions()?;
    cluster.await_workloads("kube-system")
}

/// Installs or upgrades the release `network-enforcer` in the namespace `netenf`, with more
/// `arguments` for Helm. Returns when its pods are ready.
pub fn install(cluster: &Cluster, arguments: &[&str]) -> anyhow::Result<()> {
    let mut helm = cluster.command("helm");
    helm.current_dir(env!("CARGO_MANIFEST_DIR"));
    helm.args(["upgrade", "--install", "network-enforcer", "../../charts/network-enforcer"]);
    run(helm.args(["-n=netenf", "-f=src/cluster/files/values.yaml"]).args(arguments))?;
    cluster.await_workloads("netenf")
}

/// The definitions, without the labels that cert-manager's files leave to Helm.
fn cert_manager_definitions() -> anyhow::Result<Vec<String>> {
    let folder = peer_program("helm").with_file_name("data");
    let read = |name| {
        let yaml = fs::read_to_string(folder.join(name))?;
        Ok(yaml.split_inclusive('\n').filter(|line| !line.contains(": '{{")).collect())
    };
    ["crd-certificates.yaml", "crd-issuers.yaml"].into_iter().map(read).collect()
}

/// Creates the certificates of the chart's CA and of the collector, unless they exist.
fn create_secrets(cluster: &Cluster) -> anyhow::Result<()> {
    if cluster.admin().kubectl(&["get", "secret", "-n=netenf", COLLECTOR]).is_ok() {
        return Ok(());
    }
    let pki = Pki::with_names(&[&format!("{COLLECTOR}.netenf.svc.cluster.local")])?;
    for (name, files) in [("network-enforcer-ca", "ca.crt"), (COLLECTOR, "ca.crt,tls.crt,tls.key")]
    {
        let create = ["create", "secret", "generic", "-n=netenf", name, "--from-file", files];
        run(cluster.command("kubectl").args(create).current_dir(pki.server()))?;
    }
    Ok(())
}

//! Installs the Helm chart in a cluster, with Hubble as the source of flows.

use super::{Cluster, Enforcer, features, image};
use crate::binary::peer_program;
use crate::command::run;
use crate::foreign_crds;
use crate::pki::Pki;

const COLLECTOR: &str = "network-enforcer-otel-collector";

/// Installs what the chart needs besides the agent's image: Hubble, the collector's image, and
/// cert-manager's definitions and Secrets. It can be repeated.
pub fn prepare(cluster: &Cluster) -> anyhow::Result<()> {
    anyhow::ensure!(
        cluster.options().enforcer != Enforcer::Cilium,
        "this cluster has its own Hubble; run kubectl netenf install"
    );
    for kind in ["Certificate", "Issuer"] {
        cluster.apply(&foreign_crds::schemaless(kind).to_string())?;
    }
    if features::has_mutating_admission_policies() {
        cluster.apply(include_str!("files/csi-driver.yaml"))?;
    }
    let hubble = peer_program("hubble");
    cluster.load(&image::of_program("hubble", &hubble.with_file_name("node"))?)?;
    cluster.load(&image::of_program("hubble-relay", &hubble.with_file_name("hubble-relay"))?)?;
    cluster.apply(include_str!("files/hubble.yaml"))?;
    cluster.load(&image::of_program("otelcol", &peer_program("otelcol"))?)?;
    cluster.apply(
        "apiVersion: v1\nkind: Namespace\nmetadata: {name: netenf, labels: {pod-security.kubernetes.io/enforce: restricted}}",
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
    if !features::has_mutating_admission_policies() {
        // The collector needs a volume of cert-manager's CSI driver, for which nothing stands in.
        helm.arg("--set=telemetry.collectorStrategy=none");
    }
    run(helm.args(["-n=netenf", "-f=src/cluster/files/values.yaml"]).args(arguments))?;
    cluster.await_workloads("netenf")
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

//! Managed platforms: their Relays and security constraints, and the provider `logs`.

use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::helm::{self, CHART};
use crate::plugin::start;
use crate::{documents, run};

const DRY_RUN: &str = "install --image agent --dry-run=server";

fn create_daemon_set(cluster: &Cluster, name: &str) {
    let labels = json!({"app": name});
    cluster.apply(&json!({
        "apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"namespace": "kube-system", "name": name},
        "spec": {"selector": {"matchLabels": labels}, "template": {
            "metadata": {"labels": labels}, "spec": {"containers": [{"name": "a", "image": "a"}]},
        }},
    }));
}

fn create_relay(cluster: &Cluster, namespace: &str) {
    cluster.kubectl(&format!("-n={namespace} create service clusterip hubble-relay --tcp=443"));
    cluster.kubectl(&format!("-n={namespace} create secret generic hubble-relay-client-certs"));
}

fn assert_flags(cluster: &Cluster, expected: &[&str]) {
    let flags = cluster.kubectl("get deployments -n=netenf -o=jsonpath={..args}");
    for flag in expected {
        assert!(flags.contains(&format!("\"--provider-{flag}\"")), "{flag}: {flags}");
    }
}

#[test]
fn install_uses_the_relay_of_gke_or_says_how_to_get_it() {
    let cluster = Cluster::empty();
    create_daemon_set(&cluster, "anetd");
    start(&cluster, DRY_RUN).ends(3, &["--enable-dataplane-v2-flow-observability"]);
    start(&cluster, &format!("{DRY_RUN} --provider node"))
        .ends(1, &["error: node agents do not see"]);

    cluster.kubectl("create namespace gke-managed-dpv2-observability");
    create_relay(&cluster, "gke-managed-dpv2-observability");
    start(&cluster, &format!("{DRY_RUN} --timeout 0s")).ends(0, &["cannot read this Relay yet"]);
    start(&cluster, "install --image agent --yes --timeout 0s").ends(0, &["from cilium"]);
    assert_flags(
        &cluster,
        &[
            "endpoint=hubble-relay.gke-managed-dpv2-observability.svc:443",
            "tls-cert-secret=gke-managed-dpv2-observability/hubble-relay-client-certs",
            "tls-server-name=relay.gke-managed-dpv2-observability.svc.cluster.local",
        ],
    );
}

#[test]
fn install_uses_the_relay_of_aks_or_says_how_to_get_it() {
    let cluster = Cluster::empty();
    create_daemon_set(&cluster, "cilium");
    start(&cluster, DRY_RUN).ends(3, &["hubble.relay.enabled=true"]);
    create_daemon_set(&cluster, "azure-cns");
    start(&cluster, DRY_RUN).ends(3, &["--enable-acns"]);

    create_relay(&cluster, "kube-system");
    start(&cluster, "install --image agent --yes --timeout 0s").ends(0, &["from cilium"]);
    assert_flags(
        &cluster,
        &[
            "tls-cert-secret=kube-system/hubble-relay-client-certs",
            "tls-server-name=instance.hubble-relay.cilium.io",
        ],
    );
}

#[test]
fn eks_needs_a_node_outside_fargate_or_a_log() {
    let cluster = Cluster::empty();
    let create_node = |name: &str| {
        let metadata = json!({"name": name, "labels": {"eks.amazonaws.com/compute-type": name}});
        cluster.apply(&json!({"apiVersion": "v1", "kind": "Node", "metadata": metadata}));
    };
    create_node("fargate");
    start(&cluster, DRY_RUN).ends(3, &["EKS Fargate"]);
    create_node("auto");
    start(&cluster, DRY_RUN).ends(0, &["from node"]);

    start(&cluster, &format!("{DRY_RUN} --provider logs")).ends(3, &["logFormat is empty"]);
    cluster.follow("Logs of a platform");
    assert_flags(&cluster, &["name=logs", "log-format=aws", "endpoint=:4317"]);
    assert_eq!(cluster.get("service/network-enforcer-logs-otlp")["spec"]["ports"][0]["port"], 4317);
    assert!(cluster.get("secret/network-enforcer-log-shipper")["data"]["tls.key"].is_string());
}

#[test]
fn on_openshift_only_pods_of_nodes_get_a_constraint() {
    let template = [
        "template",
        "network-enforcer",
        CHART,
        "--kube-version=1.30.0",
        "--api-versions=security.openshift.io/v1",
        "--set=crds.enabled=false",
    ];
    let fields = [
        "users",
        "allowHostNetwork",
        "allowHostPID",
        "allowHostDirVolumePlugin",
        "allowedCapabilities",
    ];
    let [agent, fluent_bit] = ["node-agent", "istio-fluent-bit"]
        .map(|name| [format!("system:serviceaccount:netenf:network-enforcer-{name}")]);
    for (provider, expected) in [
        ("cilium", json!([])),
        ("node", json!([[agent, true, false, false, ["NET_ADMIN"]]])),
        (
            "istio nodeAgent.sockets=true",
            json!([[fluent_bit, false, false, true, []], [agent, true, true, false, []]]),
        ),
    ] {
        let values = format!("controller.provider.name={provider}");
        let manifest = run(&mut helm::command(&template, &values)).unwrap();
        assert!(!manifest.contains("65532"), "{provider} has a fixed user or group");
        let constraints: Value = documents(&manifest)
            .iter()
            .filter(|object| object["kind"] == "SecurityContextConstraints")
            .map(|object| json!(fields.map(|field| &object[field])))
            .collect();
        assert_eq!(constraints, expected);
    }
}

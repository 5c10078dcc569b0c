//! The provider `auto`, and the certificates that the chart makes for node agents.

use serde_json::json;

use crate::cluster::Cluster;

const AUTO: &str = "controller.provider.name=auto telemetry.collectorStrategy=none";

#[test]
fn takes_the_first_source_that_the_cluster_has_and_says_why() {
    let cluster = Cluster::start();
    let assert_chosen = |expected: &str| {
        let notes = cluster.install(AUTO).unwrap();
        assert!(notes.contains(&format!("learns from {expected}")), "{notes}");
    };
    cluster.follow("Any other cluster");
    let keys = || {
        cluster.kubectl(
            "get secrets -n=netenf --field-selector=type=kubernetes.io/tls -o=jsonpath={..data}",
        )
    };
    let first = keys();
    assert_chosen("node agents, because the cluster has no Hubble Relay, Goldmane or ztunnel");
    assert!(first.contains("tls.key") && keys() == first, "an upgrade keeps the certificates");

    cluster.kubectl("create service clusterip hubble-relay -n=default --tcp=80");
    cluster.kubectl(
        "create clusterrolebinding cilium --clusterrole=view --serviceaccount=default:cilium",
    );
    assert_chosen("cilium, because the cluster has the Service default/hubble-relay");
    assert!(
        cluster
            .kubectl("get deployments -n=netenf -o=yaml")
            .contains("hubble-relay.default.svc:80")
    );

    for namespace in ["istio-system", "calico-system"] {
        cluster.kubectl(&format!("create namespace {namespace}"));
    }
    let labels = json!({"app": "ztunnel"});
    cluster.apply(&json!({
        "apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"namespace": "istio-system", "name": "ztunnel"},
        "spec": {"selector": {"matchLabels": labels}, "template": {
            "metadata": {"labels": labels}, "spec": {"containers": [{"name": "a", "image": "a"}]},
        }},
    }));
    assert_chosen("istio, because the cluster has the DaemonSet istio-system/ztunnel");
    cluster.kubectl("create service clusterip goldmane -n=calico-system --tcp=7443");
    assert_chosen("calico, because the cluster has the Service calico-system/goldmane");
    cluster.kubectl("create service clusterip hubble-relay -n=kube-system --tcp=80");
    assert_chosen("cilium, because the cluster has the Service kube-system/hubble-relay");
}

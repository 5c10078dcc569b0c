//! The workloads of `docs/reference/helm.md`, and a connection from `web` to `db` as each provider
//! reports it.

use k8s_openapi::jiff::Timestamp;
use netenf_testkit::hubble::{Hubble, Options};
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::network;
use crate::pod::NODE;

/// Creates the Deployments `web` and `db`, each with a `ReplicaSet` and a running pod.
pub(crate) fn create(cluster: &Cluster) {
    cluster.kubectl("create namespace shop");
    for (name, address) in [("web", "10.1.0.1"), ("db", "10.1.0.2")] {
        cluster.kubectl(&format!("-n=shop create serviceaccount {name}"));
        let pod = json!({"nodeName": NODE, "serviceAccountName": name, "containers": [{"name": name, "image": name}]});
        let labels = json!({"app": name});
        let template = json!({"metadata": {"labels": labels}, "spec": pod});
        let workload = json!({"selector": {"matchLabels": labels}, "template": template});
        let mut metadata = json!({
            "namespace": "shop", "labels": {"app": name, "pod-template-hash": "7d9f8b6c5"},
            "annotations": {"ambient.istio.io/redirection": "enabled"},
        });
        for (version, kind, suffix, spec) in [
            ("apps/v1", "Deployment", "", &workload),
            ("apps/v1", "ReplicaSet", "-7d9f8b6c5", &workload),
            ("v1", "Pod", "-7d9f8b6c5-x7k2p", &pod),
        ] {
            let name = format!("{name}{suffix}");
            metadata["name"] = json!(name);
            cluster.apply(
                &json!({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec}),
            );
            let uid = &cluster.get(&format!("-n=shop {kind}/{name}"))["metadata"]["uid"];
            metadata["ownerReferences"] = json!([
                {"apiVersion": version, "kind": kind, "name": name, "uid": uid, "controller": true},
            ]);
        }
        let status = json!({"status": {"phase": "Running", "podIP": address}});
        cluster.kubectl(&format!(
            "-n=shop patch pod/{name}-7d9f8b6c5-x7k2p --subresource=status -p={status}"
        ));
    }
}

/// Creates the `DaemonSet` by which netenf recognizes an ambient mesh.
pub(crate) fn create_ztunnel(cluster: &Cluster) {
    let labels = json!({"app": "ztunnel"});
    cluster.apply(
        &json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "istio-system"}}),
    );
    cluster.apply(&json!({
        "apiVersion": "apps/v1", "kind": "DaemonSet",
        "metadata": {"name": "ztunnel", "namespace": "istio-system"},
        "spec": {"selector": {"matchLabels": labels}, "template": {
            "metadata": {"labels": labels},
            "spec": {"containers": [{"name": "istio-proxy", "image": "ztunnel"}]},
        }},
    }));
}

/// A policy or proposal that allows no connection to `db`.
pub(crate) fn deny_all(kind: &str, name: &str) -> Value {
    json!({
        "apiVersion": "networkenforcer.kubewarden.io/v1alpha1", "kind": kind,
        "metadata": {"namespace": "shop", "name": name},
        "spec": {
            "backend": "kubernetes",
            "kubernetes": {"podSelector": {"matchLabels": {"app": "db"}}, "policyTypes": ["Ingress"]},
        },
    })
}

/// Starts Hubble Relay without TLS, at its usual address.
pub(crate) fn start_hubble() -> Hubble {
    let hubble = Hubble::start(&Options::default()).unwrap();
    network::expose("hubble-relay.kube-system", 80, hubble.address());
    hubble
}

pub(crate) fn hubble_flow(port: u16) -> Value {
    let endpoint = |name: &str| {
        json!({
            "identity": 12_000, "namespace": "shop", "pod_name": format!("{name}-7d9f8b6c5-x7k2p"),
            "labels": [format!("k8s:app={name}"), "k8s:io.kubernetes.pod.namespace=shop"],
        })
    };
    json!({
        "verdict": "FORWARDED", "source": endpoint("web"), "destination": endpoint("db"),
        "IP": {"source": "10.1.0.1", "destination": "10.1.0.2", "ipVersion": "IPv4"},
        "l4": {"TCP": {"source_port": 40_000, "destination_port": port, "flags": {"SYN": true}}},
        "Type": "L3_L4", "event_type": {"type": 4}, "is_reply": false, "trace_reason": "NEW",
        "traffic_direction": "INGRESS", "trace_observation_point": "TO_ENDPOINT",
    })
}

pub(crate) fn goldmane_flow() -> Value {
    json!({"flow": {
        "Key": {
            "source_name": "web-7d9f8b6c5-*", "source_namespace": "shop", "source_type": "WorkloadEndpoint",
            "dest_name": "db-7d9f8b6c5-*", "dest_namespace": "shop", "dest_type": "WorkloadEndpoint",
            "dest_port": "5432", "proto": "tcp", "reporter": "Dst", "action": "Allow",
        },
        "source_labels": ["app=web", "pod-template-hash=7d9f8b6c5"],
        "dest_labels": ["app=db", "pod-template-hash=7d9f8b6c5"],
        "packets_in": "5", "packets_out": "6", "bytes_in": "500", "bytes_out": "700",
        "num_connections_started": "1",
    }})
}

/// A line in ztunnel's default format.
pub(crate) fn ztunnel_line(port: u16) -> String {
    ztunnel_line_at(port, Timestamp::now())
}

/// The same for a connection at another time.
pub(crate) fn ztunnel_line_at(port: u16, time: Timestamp) -> String {
    let [source, destination] = [("src", "web"), ("dst", "db")].map(|(side, name)| {
        format!(
            "{side}.workload=\"{name}-7d9f8b6c5-x7k2p\" {side}.namespace=\"shop\" \
             {side}.identity=\"spiffe://cluster.local/ns/shop/sa/{name}\""
        )
    });
    format!(
        "{time:.6}\tinfo\taccess\tconnection complete\tsrc.addr=10.1.0.1:40000 {source} \
         dst.addr=10.1.0.2:15008 dst.hbone_addr=10.1.0.2:{port} {destination} \
         direction=\"inbound\" bytes_sent=564 bytes_recv=156 duration=\"5ms\""
    )
}

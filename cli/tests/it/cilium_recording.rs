//! A recording of a Cilium cluster whose workload `web` has peers that no NetworkPolicy can name.

use std::fmt::Write as _;

use serde_json::{Value, json};

/// The names that `web` connects to on port 443, with their addresses.
pub(crate) const NAMES: [(&str, &str); 3] = [
    ("api.example.com", "203.0.113.7"),
    ("cdn.example.com", "203.0.113.8"),
    ("files.example.com", "203.0.113.9"),
];

/// Egress of `web` to DNS, three names, the API server, a node and another cluster, and ingress from
/// Cilium's proxy.
pub(crate) fn flows() -> String {
    let reserved = |labels: &[&str]| json!({"identity": 6, "labels": labels.iter().map(|label| format!("reserved:{label}")).collect::<Value>()});
    let mut dns = pod("default", "kube-system", "coredns");
    dns["labels"][0] = json!("k8s:k8s-app=kube-dns");
    let mut from_proxy = flow("web", &pod("default", "shop", "web"), ("10.244.1.10", 8080));
    (from_proxy["source"], from_proxy["IP"]["source"]) =
        (reserved(&["ingress"]), json!("10.244.1.99"));
    from_proxy["traffic_direction"] = json!("INGRESS");
    let others = [
        flow("web", &dns, ("10.244.1.53", 53)),
        flow("web", &reserved(&["kube-apiserver", "remote-node"]), ("172.18.0.2", 6443)),
        flow("web", &reserved(&["remote-node"]), ("172.18.0.3", 9100)),
        flow("web", &pod("east", "data", "db"), ("10.245.0.5", 5432)),
        from_proxy,
    ];
    lines(NAMES.map(|(name, address)| to_name("web", &[name], address)).into_iter().chain(others))
}

/// A connection to port 443 of an outside address.
pub(crate) fn to_name(client: &str, names: &[&str], address: &str) -> Value {
    let mut flow =
        flow(client, &json!({"identity": 2, "labels": ["reserved:world"]}), (address, 443));
    flow["destination_names"] = json!(names);
    flow
}

/// A recording of these flows.
pub(crate) fn lines(flows: impl IntoIterator<Item = Value>) -> String {
    let mut text = String::new();
    for flow in flows {
        let _ = writeln!(text, "{}", json!({"flow": flow}));
    }
    text
}

/// The objects of the cluster, whose network plugin has the `DaemonSet` of this name.
pub(crate) fn state(plugin: &str) -> String {
    let workload = |kind: &str, namespace: &str, name: &str| {
        let labels = json!({"app": name});
        let pod = json!({"hostNetwork": kind == "DaemonSet", "containers": [{"name": "main"}]});
        let spec = json!({"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}});
        json!({"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": name, "namespace": namespace}, "spec": spec})
    };
    let node = |name: &str, address: &str| {
        let status = json!({"addresses": [{"type": "InternalIP", "address": address}]});
        json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}, "status": status})
    };
    let api_server = json!({
        "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4",
        "metadata": {"name": "kubernetes", "namespace": "default", "labels": {"kubernetes.io/service-name": "kubernetes"}},
        "endpoints": [{"addresses": ["172.18.0.2"]}], "ports": [{"name": "https", "port": 6443, "protocol": "TCP"}],
    });
    let items = [
        workload("DaemonSet", "kube-system", plugin),
        workload("Deployment", "shop", "web"),
        node("control-plane", "172.18.0.2"),
        node("n2", "172.18.0.3"),
        api_server,
    ];
    json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string()
}

fn flow(client: &str, server: &Value, (address, port): (&str, u16)) -> Value {
    json!({
        "time": "2026-09-01T08:00:00Z", "verdict": "FORWARDED", "Type": "L3_L4", "node_name": "default/n1",
        "IP": {"source": format!("10.244.1.{}", 7 + client.len()), "destination": address, "ipVersion": "IPv4"},
        "l4": {"TCP": {"source_port": 50_000, "destination_port": port, "flags": {"SYN": true}}},
        "source": pod("default", "shop", client), "destination": server,
        "event_type": {"type": 4}, "traffic_direction": "EGRESS", "is_reply": false,
    })
}

fn pod(cluster: &str, namespace: &str, name: &str) -> Value {
    json!({
        "identity": 12_000 + name.len(), "cluster_name": cluster, "namespace": namespace, "pod_name": format!("{name}-7d9f8b6c5-abcde"),
        "labels": [
            format!("k8s:app={name}"), format!("k8s:io.kubernetes.pod.namespace={namespace}"),
            format!("k8s:io.cilium.k8s.policy.cluster={cluster}"),
        ],
        "workloads": [{"name": name, "kind": "Deployment"}],
    })
}

//! Generates clusters of any size as Kubernetes objects, one JSON line each.
//!
//! No rule matches any packet. So an engine that evaluates rules one by one must evaluate all of
//! them for every packet, which is its slowest case.

use std::io::{self, Write};

use serde_json::{Value, json};

/// The size of a cluster.
#[derive(Debug, Clone, Copy)]
pub(super) struct Size {
    pub(super) pods: u32,
    /// All are in one namespace. Every tenth selects all of its pods.
    pub(super) network_policies: u32,
    /// Each selects all pods, and has [`RULES`] rules.
    pub(super) cluster_policies: u32,
}

/// The number of rules of a `ClusterNetworkPolicy`: the limit of its API.
const RULES: u32 = 25;
pub(super) const NAMESPACES: u32 = 50;
/// The namespace of the NetworkPolicies, to whose pods all packets are sent.
const POLICY_NAMESPACE: u32 = 1;
const PACKETS: u32 = 2_000;
/// The number of changes for each kind of object.
const CHANGES: u32 = 50;

/// Writes the objects of the cluster, then the packets and the changes.
pub(super) fn write(size: Size, out: &mut impl Write) -> io::Result<()> {
    let namespaces = (0..NAMESPACES).map(|index| namespace(index, 0));
    let pods = (0..size.pods).map(|index| pod(index, 0));
    let network_policies = (0..size.network_policies).map(|index| network_policy(index, 0));
    let cluster_policies = (0..size.cluster_policies).map(|index| cluster_policy(index, 0));
    let objects = namespaces.chain(pods).chain(network_policies).chain(cluster_policies);
    for object in objects {
        writeln!(out, "{object}")?;
    }
    let packets: Vec<Value> = (0..PACKETS).map(|index| packet(index, size.pods)).collect();
    writeln!(out, "{}", json!({"packets": packets}))?;
    for (kind, objects) in updates(size) {
        writeln!(out, "{}", json!({"update": kind, "objects": objects}))?;
    }
    Ok(())
}

/// The kinds of changes, with the changed objects. Policies are only changed if the cluster has
/// some.
fn updates(size: Size) -> Vec<(&'static str, Vec<Value>)> {
    let changed = |change: &dyn Fn(u32) -> Value| (1..=CHANGES).map(change).collect();
    let mut updates = vec![
        ("a pod's labels", changed(&|nth| pod(nth * 97 % size.pods, nth))),
        ("a namespace's labels", changed(&|nth| namespace(nth % NAMESPACES, nth))),
    ];
    if size.network_policies > 0 {
        let change = |nth| network_policy(nth % size.network_policies, nth);
        updates.push(("a NetworkPolicy", changed(&change)));
    }
    if size.cluster_policies > 0 {
        let change = |nth| cluster_policy(nth % size.cluster_policies, nth);
        updates.push(("a ClusterNetworkPolicy", changed(&change)));
    }
    updates
}

fn address(pod: u32) -> String {
    std::net::Ipv4Addr::from_bits(0x0A00_0000 + pod).to_string()
}

fn namespace(index: u32, revision: u32) -> Value {
    let name = format!("namespace-{index}");
    json!({
        "apiVersion": "v1",
        "kind": "Namespace",
        "metadata": {
            "name": name,
            "labels": {"kubernetes.io/metadata.name": name, "revision": format!("r{revision}")},
        },
    })
}

fn pod(index: u32, revision: u32) -> Value {
    let app = format!("app-{}", (index + revision) % 500);
    let address = address(index);
    json!({
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {
            "name": format!("pod-{index}"),
            "namespace": format!("namespace-{}", index % NAMESPACES),
            "labels": {"app": app, "tier": "web"},
        },
        "spec": {"containers": [{"name": "main", "ports": [
            {"name": "web", "containerPort": 8_080, "protocol": "TCP"},
        ]}]},
        "status": {"phase": "Running", "podIP": address, "podIPs": [{"ip": address}]},
    })
}

/// A unique selector that matches no pod.
fn unmatched_selector(number: u32, revision: u32) -> Value {
    json!({"matchLabels": {"app": format!("nobody-{number}-{revision}")}})
}

fn network_policy(index: u32, revision: u32) -> Value {
    let pods = if index.is_multiple_of(10) { json!({}) } else { unmatched_selector(index, 0) };
    json!({
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": {
            "name": format!("policy-{index}"),
            "namespace": format!("namespace-{POLICY_NAMESPACE}"),
        },
        "spec": {
            "podSelector": pods,
            "policyTypes": ["Ingress"],
            "ingress": [{"from": [
                {"namespaceSelector": {}, "podSelector": unmatched_selector(index, revision)},
            ]}],
        },
    })
}

fn cluster_policy(index: u32, revision: u32) -> Value {
    let rule = |rule| {
        let pods = unmatched_selector(index * RULES + rule, revision);
        let peer = json!({"pods": {"namespaceSelector": {}, "podSelector": pods}});
        json!({"action": "Deny", "from": [peer]})
    };
    json!({
        "apiVersion": "policy.networking.k8s.io/v1alpha2",
        "kind": "ClusterNetworkPolicy",
        "metadata": {"name": format!("policy-{index}")},
        "spec": {
            "tier": "Admin",
            "priority": index % 1_000,
            "subject": {"namespaces": {}},
            "ingress": (0..RULES).map(rule).collect::<Vec<_>>(),
        },
    })
}

/// A packet from the next namespace to [`POLICY_NAMESPACE`].
fn packet(index: u32, pods: u32) -> Value {
    let random = index.wrapping_mul(2_654_435_761);
    let source = random % (pods / NAMESPACES) * NAMESPACES + POLICY_NAMESPACE + 1;
    let destination = random / NAMESPACES % (pods / NAMESPACES) * NAMESPACES + POLICY_NAMESPACE;
    json!({
        "source": address(source),
        "destination": address(destination),
        "protocol": "TCP",
        "port": 8_080,
    })
}

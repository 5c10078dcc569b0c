//! Tests the memory of an index with an allocator that counts.

#![allow(missing_docs, clippy::unwrap_used, reason = "a test")]

use netenf_objects::object::parse_objects;
use netenf_objects::{Index, Object};
use serde_json::{Value, json};

const WORKLOADS: usize = 2_000;
const REPLICAS: usize = 5;

fn metadata(name: &str, workload: usize, owner: Option<(&str, &str)>) -> Value {
    let app = format!("checkout-api-{workload}");
    let labels = json!({"app": app, "app.kubernetes.io/name": app, "app.kubernetes.io/instance": app,
        "team": "payments", "pod-template-hash": "7d9f8b6c5"});
    let owners = owner.map(|(kind, name)| {
        json!([{"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": "1", "controller": true}])
    });
    json!({
        "name": name, "namespace": format!("team-{}", workload % 50), "labels": labels,
        "uid": format!("8d9f8b6c-51aa-4d3e-9c5e-{name:>12.12}"),
        "creationTimestamp": "2026-01-01T00:00:00Z", "ownerReferences": owners,
    })
}

fn spec(node: Option<usize>) -> Value {
    let ports = json!([{"name": "http", "containerPort": 8080, "protocol": "TCP"}]);
    json!({
        "nodeName": node.map(|node| format!("worker-{node:03}")), "serviceAccountName": "default",
        "containers": [{"name": "main", "ports": ports, "readinessProbe": {"httpGet": {"port": "http"}}}],
    })
}

fn address(workload: usize, replica: usize) -> String {
    let number = workload * REPLICAS + replica + 1;
    format!("10.0.{}.{}", number / 256, number % 256)
}

/// A Deployment, its `ReplicaSet` and its pods, with a Service for every second one.
fn objects(workload: usize) -> Vec<Object> {
    let name = format!("checkout-api-{workload}");
    let set = format!("{name}-7d9f8b6c5");
    let own = metadata(&name, workload, None);
    let (namespace, labels) = (own["namespace"].clone(), own["labels"].clone());
    let template = json!({"metadata": {"labels": labels}, "spec": spec(None)});
    let workload_spec = json!({"selector": {"matchLabels": {"app": name}}, "template": template});
    let mut documents = vec![
        json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": own, "spec": workload_spec}),
        json!({"apiVersion": "apps/v1", "kind": "ReplicaSet", "spec": workload_spec,
            "metadata": metadata(&set, workload, Some(("Deployment", &name)))}),
    ];
    let mut endpoints = Vec::new();
    for replica in 0..REPLICAS {
        let pod = format!("{set}-abcd{replica}");
        let mut metadata = metadata(&pod, workload, Some(("ReplicaSet", &set)));
        metadata["generateName"] = json!(format!("{set}-"));
        let address = address(workload, replica);
        let status = json!({"phase": "Running", "podIPs": [{"ip": address}], "startTime": "2026-01-01T00:00:00Z"});
        let spec = spec(Some((workload + replica) % 100));
        documents.push(json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec, "status": status}));
        let pod = json!({"kind": "Pod", "namespace": namespace, "name": pod});
        endpoints.push(json!({"addresses": [address], "targetRef": pod}));
    }
    if workload.is_multiple_of(2) {
        let address = format!("10.96.{}.{}", workload / 256, workload % 256);
        let ports = json!([{"name": "http", "port": 80, "targetPort": "http"}]);
        documents.push(json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name, "namespace": namespace},
            "spec": {"clusterIP": address, "selector": {"app": name}, "ports": ports}}));
        let labels = json!({"kubernetes.io/service-name": name});
        documents.push(json!({"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4",
            "metadata": {"name": format!("{name}-x"), "namespace": namespace, "labels": labels},
            "endpoints": endpoints, "ports": [{"name": "http", "port": 8080}]}));
    }
    let text = documents.iter().map(Value::to_string).collect::<Vec<_>>().join("\n---\n");
    let (objects, diagnostics) = parse_objects("test", &text);
    assert_eq!(diagnostics, []);
    objects
}

/// The agent holds this index all the time.
#[test]
#[ignore = "slow; `make test-slow` runs it"]
fn ten_thousand_pods_need_little_memory() {
    let mut index = Index::default();
    let mut used = std::collections::BTreeMap::<String, i64>::new();
    for object in (0..WORKLOADS).flat_map(objects) {
        let kind = format!("{:?}", object.kind());
        // The copy is freed within the measurement.
        let own = allocation_counter::measure(|| index.apply(object.clone()));
        *used.entry(kind).or_default() += own.bytes_current;
    }
    let total: i64 = used.values().sum();
    assert!(total < 24_500_000, "{total} bytes: {used:?}");
}

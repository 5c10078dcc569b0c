//! A cluster of any size with NetworkPolicies and a recording, for the audit and the map.
//!
//! A namespace has 20 workloads. Each calls seven of its own namespace and three of others. Two of
//! three namespaces have policies for these connections. A few rules are missing, and a few unused.

use serde_json::{Value, json};

/// The servers that each workload calls.
pub const EDGES_PER_WORKLOAD: usize = 10;

const NAMESPACE_SIZE: usize = 20;
const TEAMS: [&str; 10] = [
    "ads", "billing", "catalog", "checkout", "identity", "media", "orders", "search", "shipping",
    "support",
];
const ROLES: [&str; NAMESPACE_SIZE] = [
    "gateway",
    "web",
    "admin",
    "api",
    "graphql",
    "auth",
    "scheduler",
    "worker",
    "importer",
    "exporter",
    "mailer",
    "indexer",
    "reports",
    "audit-log",
    "queue",
    "cache",
    "sessions",
    "blob-store",
    "db",
    "db-replica",
];

/// The objects, one JSON document on each line.
pub fn objects(workloads: usize) -> String {
    let mut clients = vec![Vec::new(); workloads];
    for client in 0..workloads {
        servers(client, workloads).for_each(|server| clients[server].push(client));
    }
    let mut objects = Vec::new();
    for (number, clients) in clients.iter().enumerate() {
        let (namespace, name) = names(number);
        let (metadata, labels) =
            (json!({"namespace": namespace, "name": name}), json!({"app": name}));
        if number % NAMESPACE_SIZE == 0 {
            objects.push(
                json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}}),
            );
        }
        let containers =
            json!([{"name": name, "image": name, "ports": [{"containerPort": port(number)}]}]);
        let template = json!({"metadata": {"labels": labels}, "spec": {"containers": containers}});
        let spec = json!({"selector": {"matchLabels": labels}, "template": template});
        objects.push(json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec}));
        let spec = json!({"selector": labels, "ports": [{"port": 80, "targetPort": port(number)}]});
        objects.push(
            json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": spec}),
        );
        if number / NAMESPACE_SIZE % 3 != 2 {
            let spec = policy(number, clients, workloads);
            objects.push(json!({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": metadata, "spec": spec}));
        }
    }
    objects.iter().map(|object| format!("{object}\n")).collect()
}

/// A recording of Hubble with one connection for each edge, within two days.
pub fn flows(workloads: usize) -> String {
    let address = |number: usize| {
        format!("10.{}.{}.{}", 64 + number / 62_500, number / 250 % 250, number % 250 + 2)
    };
    let endpoint = |number: usize| {
        let (namespace, name) = names(number);
        json!({
            "namespace": namespace, "pod_name": format!("{name}-0"), "labels": [format!("k8s:app={name}")],
            "workloads": [{"kind": "Deployment", "name": name}],
        })
    };
    let flow = |(client, server): (usize, usize)| {
        let minute = client * 2_880 / workloads;
        let time = format!(
            "2026-09-{:02}T{:02}:{:02}:00Z",
            1 + minute / 1_440,
            minute / 60 % 24,
            minute % 60
        );
        let flow = json!({
            "time": time, "verdict": "FORWARDED", "is_reply": false, "traffic_direction": "EGRESS",
            "IP": {"source": address(client), "destination": address(server)},
            "l4": {"TCP": {"source_port": 40_000, "destination_port": port(server), "flags": {"SYN": true}}},
            "source": endpoint(client), "destination": endpoint(server), "Type": "L3_L4", "node_name": "n1",
        });
        format!("{}\n", json!({"flow": flow, "node_name": "n1", "time": time}))
    };
    (0..workloads)
        .flat_map(|client| servers(client, workloads).map(move |server| (client, server)))
        .map(flow)
        .collect()
}

fn names(number: usize) -> (String, &'static str) {
    let namespace = number / NAMESPACE_SIZE;
    (
        format!("{}-{}", TEAMS[namespace % TEAMS.len()], namespace / TEAMS.len() + 1),
        ROLES[number % NAMESPACE_SIZE],
    )
}

fn port(number: usize) -> usize {
    8_000 + number % NAMESPACE_SIZE
}

fn servers(client: usize, workloads: usize) -> impl Iterator<Item = usize> {
    let first = client - client % NAMESPACE_SIZE;
    let near = [1, 2, 3, 5, 8, 11, 14].map(|step| first + (client + step) % NAMESPACE_SIZE);
    let others = (workloads / NAMESPACE_SIZE).saturating_sub(1).max(1);
    let far = [1, 2, 3].map(|step| {
        (first + (1 + (client * 7 + step * 31) % others) * NAMESPACE_SIZE + 2 + step) % workloads
    });
    near.into_iter().chain(far).filter(move |server| *server < workloads)
}

fn policy(number: usize, clients: &[usize], workloads: usize) -> Value {
    let peer = |namespace: &str, labels: Value| {
        let namespaces = json!({"matchLabels": {"kubernetes.io/metadata.name": namespace}});
        json!([{"namespaceSelector": namespaces, "podSelector": {"matchLabels": labels}}])
    };
    let rule = |side: &str, other: usize, server: usize| {
        let (namespace, name) = names(other);
        json!({side: peer(&namespace, json!({"app": name})), "ports": [{"port": port(server)}]})
    };
    let allowed = clients.iter().skip(usize::from(number % 131 == 7));
    let mut ingress: Vec<Value> = allowed.map(|client| rule("from", *client, number)).collect();
    if number % 47 == 9 {
        ingress.push(
            json!({"from": [{"ipBlock": {"cidr": "203.0.113.0/24"}}], "ports": [{"port": 22}]}),
        );
    }
    let dns = json!({"to": peer("kube-system", json!({"k8s-app": "kube-dns"})), "ports": [{"port": 53, "protocol": "UDP"}]});
    let egress: Vec<Value> =
        servers(number, workloads).map(|server| rule("to", server, server)).chain([dns]).collect();
    json!({"podSelector": {"matchLabels": {"app": names(number).1}}, "ingress": ingress, "egress": egress})
}

//! Today's agent continues in a cluster where the agent of a release worked.

use std::collections::BTreeMap;
use std::fs;

use netenf_testkit::compatibility::{LAST_RELEASE, missing_values, recorded};
use netenf_testkit::control_plane::{Client, ControlPlane, Options};
use rstest::rstest;
use serde_json::{Value, json};

use crate::agent::account;
use crate::feed::Feed;
use crate::kubectl::Kubectl;
use crate::repository;

mod companion;
mod manifests;
mod namespace;
mod newer;
mod record;
mod revisions;
mod table;
mod teams;

const NAMESPACES: [&str; 2] = ["shop", "monitoring"];

const PROMETHEUS: &str = "statefulset-prometheus-egress";

/// The path of the recording in the saved Lease.
const RECORDING: &str = "/recordings/flows";

/// Fields that change with each flow, with the time, or with the wording of messages.
const VARIABLE_FIELDS: [&str; 3] = ["conditions", "lastSeen", "learnedUntil"];

/// Connections after those that the release recorded.
const NEW_CONNECTIONS: [&str; 9] = [
    "shop/web > shop/api:8080",
    "shop/web > shop/Cluster/pg:5432",
    "shop/api > shop/db:5432",
    "shop/api > shop/web:5432",
    "shop/api > 203.0.113.9:443",
    "198.51.100.4 > shop/web:80",
    "monitoring/StatefulSet/prometheus > shop/db:9187",
    "monitoring/StatefulSet/prometheus > shop/Cluster/pg:8008",
    "monitoring/StatefulSet/prometheus > shop/Cluster/pg:9188",
];

/// Counts after the new connections, each one higher than recorded: the object, the path in its
/// status, and the value.
const COUNTS: [(&str, &str, u64); 14] = [
    ("deployment-api-ingress", "/rules/0/count", 4),
    ("deployment-db-ingress", "/rules/0/count", 4),
    ("deployment-db-ingress", "/rules/1/count", 3),
    ("deployment-web-ingress", "/rules/0/count", 3),
    ("deployment-web-ingress", "/uncovered/0/count", 2),
    (PROMETHEUS, "/rules/0/count", 2),
    (PROMETHEUS, "/rules/1/count", 3),
    (PROMETHEUS, "/rules/4/count", 3),
    (PROMETHEUS, "/rules/7/count", 2),
    ("deployment-api-egress", "/violationCount", 5),
    ("deployment-api-egress", "/violations/0/count", 2),
    ("deployment-api-egress", "/acknowledgedViolations/0/violation/count", 3),
    ("deployment-web-egress", "/violationCount", 4),
    ("deployment-web-egress", "/acknowledgedViolations/0/violation/count", 3),
];

/// The cluster in which the objects of a release are created.
enum Setup {
    /// It has today's definitions and rights.
    NewCluster,
    /// Today's definitions are applied over those of the release, and the rights stay.
    Update,
}

#[rstest]
#[case("8909e62", Setup::NewCluster)]
#[case("42a0bf9a", Setup::NewCluster)]
#[case("02cbc483", Setup::NewCluster)]
#[case("4e282a9f", Setup::NewCluster)]
#[case("66b274b9", Setup::NewCluster)]
#[case("937b6311", Setup::NewCluster)]
#[case("8bb0f1ed", Setup::NewCluster)]
#[case(LAST_RELEASE, Setup::Update)]
fn the_agent_continues_after_a_release(#[case] release: &str, #[case] setup: Setup) {
    let (definitions, rights) = match setup {
        Setup::NewCluster => (repository().join("crds"), repository().join("agent/rbac.yaml")),
        Setup::Update => {
            (recorded(release).join("cluster/crds"), recorded(release).join("cluster/rbac.yaml"))
        }
    };
    let options = Options { definitions: vec![definitions], ..Options::default() };
    let plane = ControlPlane::borrow(&options).unwrap();
    let (admin, account) = (plane.admin(), account(&plane));
    let [shop, monitoring] = NAMESPACES.map(|namespace| Kubectl::new(admin, namespace));
    let feed = Feed::new(&account, "flows");
    create_workloads(admin);
    let mut objects = load(admin, &saved(release, "objects.yaml"));
    load(admin, &saved(release, "agent.yaml").replace(RECORDING, feed.path().to_str().unwrap()));
    for path in [repository().join("crds"), rights] {
        admin.kubectl(&["apply", "--server-side", "-f", path.to_str().unwrap()]).unwrap();
    }
    assert_eq!(changes(admin, &objects, &[]), [""; 0], "the API server keeps all fields");
    let native = || {
        let native = shop.get("networkpolicy/deployment-web-egress").unwrap();
        ["uid", "generation"].map(|field| native["metadata"][field].clone())
    };
    let native_before = native();

    let agent = feed.start(&account, "today");
    // The agent reads the recording again, of which the first flow was deleted in the meantime.
    for line in saved(release, "flows.jsonl").lines().skip(1) {
        feed.send_line(&serde_json::from_str(line).unwrap());
    }
    for connection in NEW_CONNECTIONS {
        feed.connect(connection);
    }
    feed.deny("shop/web > 203.0.113.9:443");
    feed.send(&dns_query(&feed, "monitoring/StatefulSet/prometheus"));
    feed.connect("shop/cache > shop/queue:5672");
    shop.wait("the agent learns", |it| it.get("wnpp/deployment-queue-ingress").is_some());
    assert_eq!(agent.metric("flows_before_resume"), Some(1), "the time in the Lease is used");
    assert_eq!(agent.warnings(), [""; 0]);
    agent.stop();
    expect_changes(&mut objects);
    let mut found = changes(admin, &objects, &VARIABLE_FIELDS);
    found.retain(|change| !is_counted_again(change));
    assert_eq!(found, [""; 0]);
    assert_eq!(native(), native_before, "the native policy was neither replaced nor changed");
    let reasons = |kind| {
        let path = "-o=jsonpath={.items[*].status.conditions[*].reason}";
        admin.kubectl(&["get", kind, "--all-namespaces", path]).unwrap()
    };
    assert_eq!(
        reasons("wnp"),
        "NameFree Monitoring Valid ActiveViolations NameFree EnforcerUnknown Valid"
    );
    assert!(!reasons("wnpp").contains("Unreadable"), "{}", reasons("wnpp"));

    let agent = feed.start(&account, "today");
    feed.connect("monitoring/StatefulSet/prometheus > shop/db:9189");
    shop.wait("a rule is added, and the removed one is not", |it| {
        ports(it, "wnpp/deployment-db-ingress", "ingress") == [5432, 9189]
    });
    monitoring.wait("a rule is added, and the manual one is kept", |it| {
        ports(it, &format!("wnpp/{PROMETHEUS}"), "egress")
            == [53, 53, 8008, 9090, 9090, 9100, 9121, 9187, 9189]
    });
    assert_eq!(agent.warnings(), [""; 0]);
}

/// Whether the change is only that flows were read again, and so counted twice.
fn is_counted_again(change: &str) -> bool {
    let numbers = change.split_once("ount: ").and_then(|(_, text)| text.split_once(" is now "));
    let Some((Ok(expected), Ok(found))) =
        numbers.map(|(expected, found)| (expected.parse::<u64>(), found.parse::<u64>()))
    else {
        return false;
    };
    let is_of_flows = change.contains(".count: ") || change.contains(".violationCount: ");
    is_of_flows && (expected..=2 * expected).contains(&found)
}

/// Changes the objects as today's agent does after the flows of the test.
fn expect_changes(objects: &mut [Value]) {
    let mut change = |name: &str, path: &str, change: &dyn Fn(&mut Value)| {
        let object = objects.iter_mut().find(|it| it["metadata"]["name"] == name).unwrap();
        change(object.pointer_mut(path).unwrap());
    };
    for (name, path, count) in COUNTS {
        change(name, &format!("/status{path}"), &|value| *value = json!(count));
    }
    // A failover changes the label `role`, so today's agent leaves it out of selectors.
    let remove_role = |labels: &mut Value| drop(labels.as_object_mut().unwrap().remove("role"));
    for selector in ["/spec/kubernetes/egress/5/to/0/podSelector", "/status/rules/0/selector"] {
        change(PROMETHEUS, &format!("{selector}/matchLabels"), &remove_role);
    }
}

/// The ports that a proposal allows, sorted.
fn ports(kubectl: &Kubectl<'_>, proposal: &str, direction: &str) -> Vec<u64> {
    let proposal = kubectl.get(proposal).unwrap();
    let rules = proposal["spec"]["kubernetes"][direction].as_array().unwrap().iter();
    let ports = rules.flat_map(|rule| rule["ports"].as_array().unwrap());
    let mut ports: Vec<u64> = ports.map(|port| port["port"].as_u64().unwrap()).collect();
    ports.sort_unstable();
    ports
}

/// The text of a file that was recorded with a release.
fn saved(release: &str, file: &str) -> String {
    fs::read_to_string(recorded(release).join("cluster").join(file)).unwrap()
}

/// Creates the objects of a List with their status, and returns them. The API server chooses a new
/// UID for each, so owner references are changed to the new ones.
fn load(client: &Client, list: &str) -> Vec<Value> {
    let mut list: Value = serde_saphyr::from_str(list).unwrap();
    let objects = list["items"].as_array_mut().unwrap();
    let mut uids: BTreeMap<String, Value> = BTreeMap::new();
    for object in &mut *objects {
        let metadata = object["metadata"].as_object_mut().unwrap();
        let uid = metadata.remove("uid").unwrap().to_string();
        for field in ["creationTimestamp", "generation", "resourceVersion"] {
            metadata.remove(field);
        }
        let owners = metadata.get_mut("ownerReferences").and_then(Value::as_array_mut);
        for owner in owners.into_iter().flatten() {
            owner["uid"] = uids[&owner["uid"].to_string()].clone();
        }
        let kubectl = Kubectl::new(client, object["metadata"]["namespace"].as_str().unwrap());
        let created = kubectl.run_with_input(object, "create -o json -f -").unwrap();
        let created: Value = serde_json::from_str(&created).unwrap();
        uids.insert(uid, created["metadata"]["uid"].clone());
        if let Some(status) = object.get("status") {
            kubectl.patch_status(&path(object), &json!({"status": status}));
        }
    }
    std::mem::take(objects)
}

/// The object's kind and name, for kubectl.
fn path(object: &Value) -> String {
    let name = object["metadata"]["name"].as_str().unwrap();
    format!("{}/{name}", object["kind"].as_str().unwrap().to_lowercase())
}

/// What the objects in the cluster lack of `objects`.
fn changes(client: &Client, objects: &[Value], ignored: &[&str]) -> Vec<String> {
    let changes = objects.iter().flat_map(|object| {
        let namespace = object["metadata"]["namespace"].as_str().unwrap();
        let current = Kubectl::new(client, namespace).get(&path(object)).unwrap_or_default();
        let changes = missing_values(object, &current, ignored);
        changes.into_iter().map(|change| format!("{}{change}", path(object)))
    });
    changes.collect()
}

/// Creates the namespaces, and the workloads that the recorded flows name.
fn create_workloads(client: &Client) {
    for namespace in NAMESPACES {
        client.kubectl(&["create", "namespace", namespace]).unwrap();
    }
    let workload = |namespace, kind, name, labels: Value| {
        let container = json!({"name": name, "image": format!("example.com/{name}:1")});
        json!({
            "apiVersion": "apps/v1", "kind": kind, "metadata": {"namespace": namespace, "name": name},
            "spec": {
                "selector": {"matchLabels": labels},
                "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}},
            },
        })
    };
    let deployment = |name| workload("shop", "Deployment", name, json!({"app": name}));
    let mut workloads = ["web", "api", "db", "cache", "queue"].map(deployment).to_vec();
    let labels = json!({"app": "prometheus"});
    workloads.push(workload("monitoring", "StatefulSet", "prometheus", labels));
    let labels = json!({"k8s-app": "kube-dns"});
    workloads.push(workload("kube-system", "Deployment", "coredns", labels));
    // The agent does not know this owner, so it selects the pod by some of its labels. Which of them
    // depends on the version.
    workloads.push(json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {
            "namespace": "shop", "name": "pg-0", "labels": {"cnpg.io/cluster": "pg", "role": "primary"},
            "ownerReferences": [{
                "apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster", "name": "pg",
                "uid": "8c1bb4cb-8f28-4a3a-9c5e-5d2a4c0f3f10", "controller": true,
            }],
        },
        "spec": {"containers": [{"name": "postgres", "image": "example.com/postgres:1"}]},
    }));
    client.kubectl(&["wait", "--for=create", "-n=shop", "serviceaccount/default"]).unwrap();
    let list = json!({"apiVersion": "v1", "kind": "List", "items": workloads});
    client.kubectl_with_input(&list.to_string(), &["create", "-f", "-"]).unwrap();
}

/// The flow of a query to the cluster's DNS.
fn dns_query(feed: &Feed, source: &str) -> Value {
    let mut flow = feed.flow(&format!("{source} > kube-system/coredns:53"));
    let source_port = flow["l4"]["TCP"]["source_port"].clone();
    flow["l4"] = json!({"UDP": {"source_port": source_port, "destination_port": 53}});
    flow
}

//! An application goes from learning to protect mode by the plugin's hints, and survives rollouts.

use netenf_testkit::cluster::Cluster;
use serde_json::{Value, json};

use crate::namespace::{Namespace, connect_once, pod};
use crate::release::Release;
use crate::{await_equal, get, items, text, wait};

const NAMESPACE: &str = "lasting";

const POLICIES: [&str; 7] = [
    "cronjob-backup-egress",
    "deployment-front-egress",
    "deployment-web-canary-egress",
    "deployment-web-canary-ingress",
    "deployment-web-egress",
    "deployment-web-ingress",
    "statefulset-db-ingress",
];

#[test]
fn an_application_is_protected_by_the_hints_and_works_after_rollouts() {
    let Some(_release) = Release::shared() else { return };
    let shop = Namespace::create(NAMESPACE);
    let node_port = deploy(&shop);
    run_backup(&shop, "first");
    await_equal(|| names(&shop, "wnpp"), &POLICIES);
    wait("both ends list the node port, for both versions", || {
        plugin("diff").1.lines().filter(|line| line.contains("  node port  ")).count() == 3
    });

    wait("diff counts connections that the agent has not written yet", || {
        let diff = plugin("diff deployment-front-egress --timeout=2m").1;
        let rule = diff.lines().find(|line| line.contains("deployment/web ")).unwrap_or_default();
        let shown = rule.split(' ').find_map(|word| word.parse::<u64>().ok());
        let proposal = shop.get("wnpp/deployment-front-egress");
        let stored = items(&proposal["status"]["rules"]).find(|rule| rule["peer"]["name"] == "web");
        shown > stored.and_then(|rule| rule["count"].as_u64())
    });

    // Nothing but the short time of learning is accepted.
    wait("the hints lead to protect mode", || {
        let diff = plugin("diff").1;
        let commands = diff.lines().filter_map(|line| line.split_once(": kubectl netenf "));
        for (_, command) in commands {
            assert!(command.starts_with("allow "), "{diff}");
            plugin(command);
        }
        plugin("promote --all");
        plugin("promote --all --protect --accept window,new-rules,restart --revert-after=0").0
    });
    await_equal(|| names(&shop, "networkpolicies"), &POLICIES);

    shop.kubectl(
        "rollout restart statefulset/db deployment/web deployment/web-canary deployment/front",
    );
    shop.await_workloads();
    run_backup(&shop, "second");
    for from in ["web", "web-canary"] {
        wait("db answers", || shop.connects(from, "db:8080"));
    }
    // With one version scaled to zero, the other one must answer.
    for (stopped, started) in [("web-canary", "web"), ("web", "web-canary")] {
        shop.kubectl(&format!("scale deployment/{started} --replicas=1"));
        shop.kubectl(&format!("scale deployment/{stopped} --replicas=0"));
        shop.await_workloads();
        wait("one version is left", || items(&shop.get("pods -l=app=web")["items"]).count() == 1);
        wait("the Service answers", || shop.connects("front", "web:8080"));
        wait("the node port answers", || shop.connects("front", &node_port));
    }
    assert!(!shop.connects("front", "db:8080"));
}

/// Creates the application, and returns the address of its node port.
fn deploy(shop: &Namespace) -> String {
    let service =
        json!({"type": "NodePort", "selector": {"app": "web"}, "ports": [{"port": 8080}]});
    apply("v1", "Service", "web", &service);
    let node = get("node/node-2");
    let address = text(&node["status"]["addresses"][0]["address"]);
    let port = shop.get("service/web")["spec"]["ports"][0]["nodePort"].take();

    shop.add_server("StatefulSet", "db", "node-1");
    give_to_operator(shop);
    for (name, track) in [("web", "stable"), ("web-canary", "canary")] {
        let labels = json!({"app": "web", "track": track});
        let script = format!("httpd -p 8080; {}; exec /agnhost pause", connect_once("db 8080"));
        let template = json!({"metadata": {"labels": labels}, "spec": pod("node-1", &script)});
        apply(
            "apps/v1",
            "Deployment",
            name,
            &json!({"selector": {"matchLabels": labels}, "template": template}),
        );
    }
    let calls = format!("nc -w 1 web 8080 -e true; nc -w 1 {address} {port} -e true");
    shop.add("Deployment", "front", pod("node-1", &format!("while sleep 0.3; do {calls}; done")));
    let mut backup = pod("node-2", &connect_once("db 8080"));
    backup["restartPolicy"] = json!("Never");
    let template = json!({"metadata": {"labels": {"app": "backup"}}, "spec": backup});
    let job = json!({"spec": {"template": template}});
    apply(
        "batch/v1",
        "CronJob",
        "backup",
        &json!({"schedule": "0 3 * * 0", "suspend": true, "jobTemplate": job}),
    );
    format!("{address}:{port}")
}

/// Makes a custom resource the controller of the `StatefulSet`, as an operator does.
fn give_to_operator(shop: &Namespace) {
    let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
    let definition = json!({
        "group": "example.com", "scope": "Namespaced", "names": {"kind": "Database", "plural": "databases"},
        "versions": [{"name": "v1", "served": true, "storage": true, "schema": schema}],
    });
    apply(
        "apiextensions.k8s.io/v1",
        "CustomResourceDefinition",
        "databases.example.com",
        &definition,
    );
    Cluster::shared().admin().await_definitions().unwrap();
    apply("example.com/v1", "Database", "main", &json!({}));
    let uid = shop.get("databases.example.com/main")["metadata"]["uid"].take();
    let owner = json!({"apiVersion": "example.com/v1", "kind": "Database", "name": "main", "uid": uid, "controller": true});
    shop.kubectl(&format!(
        "patch statefulset/db -p={}",
        json!({"metadata": {"ownerReferences": [owner]}})
    ));
}

fn apply(version: &str, kind: &str, name: &str, spec: &Value) {
    let metadata = json!({"namespace": NAMESPACE, "name": name});
    let object = json!({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec});
    Cluster::shared().apply(&object.to_string()).unwrap();
}

/// Runs the `CronJob` once. It ends when it has reached the database.
fn run_backup(shop: &Namespace, name: &str) {
    shop.kubectl(&format!("create job {name} --from=cronjob/backup"));
    shop.kubectl(&format!("wait job/{name} --for=condition=Complete --timeout=3m"));
}

fn names(shop: &Namespace, resource: &str) -> Vec<String> {
    items(&shop.get(resource)["items"])
        .map(|object| text(&object["metadata"]["name"]).to_owned())
        .collect()
}

/// Runs the plugin, and returns whether it succeeded, and its standard output.
fn plugin(words: &str) -> (bool, String) {
    let output =
        Cluster::shared().admin().plugin(&format!("{words} -n {NAMESPACE}")).output().unwrap();
    let [out, errors] =
        [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    eprintln!("$ {words}\n{out}{errors}");
    (output.status.success(), out)
}

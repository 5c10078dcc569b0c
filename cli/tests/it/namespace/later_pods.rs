//! Pods that come after a namespace was protected: the next user's, an operator's Job, a solver.

use netenf_learn::name::short_hash;
use rstest::rstest;
use serde_json::{Value, json};

use super::{
    Environment, MONITOR, PROTECT, add_objects, monitored, protect, run_printed, service,
    undecided, workload, works,
};

const NOTEBOOKS: &str = "shop/pods/app=notebook";
const SOLVERS: &str = "shop/pods/acme.cert-manager.io/http01-solver=true";
const CONTROLLER: &str = "ingress-nginx/deploy/edge";
const LEARN: &str = "learn --input-file later.jsonl --cluster-state state.yaml --dir policies";
const NO_WAIT: &str = "--quiet-period 0s";

/// A running pod of the shop. `owner` is the kind and the name of its controller.
fn pod(name: &str, labels: &Value, owner: Option<(&str, &str)>) -> Value {
    let owners = owner.map(|(kind, name)| {
        json!([{"apiVersion": "example.com/v1", "kind": kind, "name": name, "uid": name, "controller": true}])
    });
    let metadata =
        json!({"namespace": "shop", "name": name, "labels": labels, "ownerReferences": owners});
    json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "status": {"phase": "Running"}})
}

fn notebook(key: &str, user: &str) -> Value {
    pod(user, &json!({"app": "notebook", key: user}), None)
}

/// A pod as Hubble reports it.
fn reported(pod: &Value) -> Value {
    let labels = pod["metadata"]["labels"].as_object().unwrap().iter();
    let labels: Vec<_> =
        labels.map(|(key, value)| format!("k8s:{key}={}", value.as_str().unwrap())).collect();
    json!({"namespace": "shop", "pod_name": pod["metadata"]["name"], "labels": labels})
}

fn db() -> Value {
    json!({"namespace": "shop", "pod_name": "db-0", "labels": ["k8s:app=db"]})
}

/// Learns one connection for each client, server, server address and port.
fn learn(environment: &Environment, calls: &[(Value, Value, &str, u16)]) {
    let flows = (40_000..).zip(calls).map(|(source_port, (client, server, address, port))| {
        let flow = json!({
            "time": "2026-09-02T12:10:00Z", "verdict": "FORWARDED", "node_name": "n1", "is_reply": false,
            "IP": {"source": "10.244.9.1", "destination": address}, "source": client, "destination": server,
            "l4": {"TCP": {"source_port": source_port, "destination_port": port, "flags": {"SYN": true}}},
            "traffic_direction": "EGRESS", "event_type": {"type": 5},
        });
        json!({"flow": flow}).to_string()
    });
    environment.write("later.jsonl", flows.collect::<Vec<_>>().join("\n"));
    environment.run_ok(LEARN);
}

/// When the database has called the pods of two users.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Seen {
    /// Before monitor mode, so it has a learned rule for each.
    WhileLearning,
    /// In monitor mode, so it has a violation for each.
    WhileMonitoring,
    /// In protect mode, so the default-deny has violations too.
    WhileProtected,
    /// Before monitor mode, and the pods are gone.
    BeforeTheyEnded,
}

/// The shop in monitor mode, with the pods of `ann` and `bob`. Both have called an outside server.
fn with_users(key: &str, seen: Seen) -> Environment {
    Environment::shared((key, seen), || {
        let environment = Environment::of_demo();
        let users = ["ann", "bob"].map(|user| notebook(key, user));
        if seen != Seen::BeforeTheyEnded {
            add_objects(&environment, &users);
        }
        environment
            .run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --dir policies");
        if matches!(seen, Seen::WhileMonitoring | Seen::WhileProtected) {
            environment.run_ok(MONITOR);
        }
        if seen == Seen::WhileProtected {
            protect(&environment, "");
        }

        let world = json!({"identity": 2, "labels": ["reserved:world"]});
        let mut calls = Vec::new();
        for user in users.iter().map(reported) {
            calls.push((db(), user.clone(), "10.244.9.9", 8888));
            calls.push((user, world.clone(), "203.0.113.9", 8443));
        }
        learn(&environment, &calls);
        environment.run_ok(MONITOR);
        environment
    })
}

/// The questions about these ports.
fn questions(environment: &Environment, ports: &[u16]) -> Vec<Value> {
    let mut rows = undecided(environment, PROTECT);
    rows.retain(|row| ports.iter().any(|port| row["ports"] == format!("{port}/TCP")));
    rows
}

fn ends(rows: &[Value]) -> Vec<String> {
    let name = |end: &Value| end.as_str().unwrap().to_owned();
    rows.iter().map(|row| format!("{} -> {}", name(&row["client"]), name(&row["server"]))).collect()
}

/// Decides the call of the database to the pod of one user, by the ID that `violations` shows.
fn decide(environment: &Environment, answer: &str, user: &str) {
    let hash = short_hash(&format!("shop/statefulset/db shop/pod/{user} 8888/TCP"));
    let reason = if answer == "ack" { " --reason unwanted" } else { "" };
    environment.run_ok(&format!("{answer} c{hash} -n shop --dir policies{reason}"));
}

fn count_policies(environment: &Environment, prefix: &str) -> usize {
    let names = environment.run_ok("get -n shop --dir policies -o name");
    names.matches(&format!("/{prefix}-")).count()
}

#[rstest]
#[case("example.com/username", Seen::WhileLearning)]
#[case("seat", Seen::WhileMonitoring)]
#[case("user", Seen::WhileProtected)]
#[case("session", Seen::BeforeTheyEnded)]
#[ignore = "slow; `make test-slow` runs it"]
fn one_answer_holds_for_the_pod_of_the_next_user(
    #[case] key: &str,
    #[case] seen: Seen,
    #[values("allow", "ack")] answer: &str,
) {
    let environment = with_users(key, seen);
    let rows = questions(&environment, &[8888, 8443]);
    let expected = [
        format!("{NOTEBOOKS} -> external/203.0.113.9"),
        format!("shop/statefulset/db -> {NOTEBOOKS}"),
    ];
    assert_eq!(ends(&rows), expected);

    for row in &rows {
        run_printed(&environment, &row[answer]);
    }
    assert_eq!(questions(&environment, &[8888, 8443]), [""; 0]);
    protect(&environment, NO_WAIT);
    assert_eq!(count_policies(&environment, "pod"), 0);
    assert_eq!(count_policies(&environment, "pods"), if answer == "allow" { 2 } else { 0 });

    let other = pod("other", &json!({"app": "other", key: "ann"}), None);
    add_objects(&environment, &[notebook(key, "eve"), other]);
    assert_eq!(works(&environment, "sts/db", "pod/eve:8888"), answer == "allow");
    assert_eq!(works(&environment, "pod/eve", "203.0.113.9:8443"), answer == "allow");
    assert!(!works(&environment, "sts/db", "pod/eve:22"));
    assert!(!works(&environment, "sts/db", "pod/other:8888"));

    learn(&environment, &[(db(), reported(&notebook(key, "eve")), "10.244.9.9", 8888)]);
    assert_eq!(questions(&environment, &[8888, 8443]), [""; 0]);
}

#[test]
fn different_applications_are_separate_questions() {
    let environment = monitored();
    let pods = ["front", "back"].map(|app| pod(app, &json!({"app": app, "site": "a"}), None));
    add_objects(&environment, &pods);
    learn(&environment, &pods.each_ref().map(|pod| (db(), reported(pod), "10.244.9.9", 8888)));

    let expected =
        ["shop/statefulset/db -> shop/pod/back", "shop/statefulset/db -> shop/pod/front"];
    assert_eq!(ends(&questions(&environment, &[8888])), expected);
}

#[rstest]
fn decisions_about_single_pods_hold(#[values("allow", "ack")] second_answer: &str) {
    let environment = with_users("user", Seen::WhileMonitoring);
    decide(&environment, "allow", "ann");
    decide(&environment, second_answer, "bob");
    assert_eq!(questions(&environment, &[8888]), [""; 0]);

    protect(&environment, NO_WAIT);
    add_objects(&environment, &[notebook("user", "eve")]);
    assert!(works(&environment, "sts/db", "pod/ann:8888"));
    assert_eq!(works(&environment, "sts/db", "pod/bob:8888"), second_answer == "allow");
    assert!(!works(&environment, "sts/db", "pod/eve:8888"));
}

#[test]
fn a_pod_that_is_kept_blocked_is_not_opened_with_the_others() {
    let environment = with_users("user", Seen::WhileMonitoring);
    decide(&environment, "ack", "ann");
    assert_eq!(ends(&questions(&environment, &[8888])), ["shop/statefulset/db -> shop/pod/bob"]);
}

#[test]
fn a_rule_for_one_user_does_not_open_the_others() {
    let environment = with_users("user", Seen::WhileLearning);
    for row in questions(&environment, &[8888, 8443]) {
        run_printed(&environment, &row["allow"]);
    }
    protect(&environment, NO_WAIT);

    environment.run_ok("allow --from pod/ann --to 203.0.113.7:22 -n shop --dir policies");
    assert!(works(&environment, "pod/ann", "203.0.113.7:22"));
    assert!(works(&environment, "sts/db", "pod/ann:8888"));
    assert!(!works(&environment, "pod/bob", "203.0.113.7:22"));
}

#[test]
fn the_policies_of_a_database_cover_its_jobs_and_not_its_pooler() {
    let environment = Environment::of_demo();
    let instance = |name: &str| {
        let labels = json!({"cnpg.io/cluster": "pg", "cnpg.io/instanceName": name, "cnpg.io/podRole": "instance"});
        pod(name, &labels, Some(("Cluster", "pg")))
    };
    let pooler = json!({"cnpg.io/cluster": "pg", "cnpg.io/podRole": "pooler"});
    let pooler = workload("Deployment", "pooler", &pooler, &[]);
    add_objects(&environment, &[instance("pg-1"), instance("pg-2"), pooler]);
    environment.run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --dir policies");
    let replication =
        (reported(&instance("pg-2")), reported(&instance("pg-1")), "10.244.9.9", 5432);
    learn(&environment, &[replication]);
    environment.run_ok(MONITOR);
    protect(&environment, NO_WAIT);

    for cluster in ["pg", "other"] {
        let labels = json!({"cnpg.io/cluster": cluster, "cnpg.io/jobRole": "join"});
        let name = format!("{cluster}-job");
        add_objects(&environment, &[pod(&name, &labels, Some(("Job", &name)))]);
    }
    assert!(works(&environment, "pod/pg-job", "pod/pg-1:5432"));
    assert!(!works(&environment, "pod/other-job", "pod/pg-1:5432"));
    assert!(!works(&environment, "deploy/pooler", "pod/pg-1:5432"));
}

fn controller() -> Value {
    let labels = json!({"app.kubernetes.io/name": "ingress-nginx"});
    let mut controller = workload("Deployment", "edge", &labels, &[]);
    controller["metadata"]["namespace"] = "ingress-nginx".into();
    controller
}

/// An Ingress for the database that asks an issuer of this kind for a certificate.
fn ingress(kind: &str) -> [Value; 2] {
    let annotation = if kind == "Issuer" { "issuer" } else { "cluster-issuer" };
    let annotations = json!({format!("cert-manager.io/{annotation}"): "acme"});
    let backend = json!({"service": {"name": "front", "port": {"number": 80}}});
    let ingress = json!({"apiVersion": "networking.k8s.io/v1", "kind": "Ingress",
        "metadata": {"namespace": "shop", "name": "front", "annotations": annotations},
        "spec": {"ingressClassName": "nginx", "defaultBackend": backend}});
    [ingress, service("front", &json!({"app": "db"}), 80, 8081)]
}

fn issuer(kind: &str, solver: &str) -> Value {
    let namespace = (kind == "Issuer").then_some("shop");
    json!({"apiVersion": "cert-manager.io/v1", "kind": kind, "metadata": {"namespace": namespace, "name": "acme"},
        "spec": {"acme": {"solvers": [{solver: {}}]}}})
}

fn solver(token: &str) -> Value {
    let labels = json!({
        "acme.cert-manager.io/http01-solver": "true",
        "acme.cert-manager.io/http-domain": token,
        "acme.cert-manager.io/http-token": token,
    });
    pod(&format!("solver-{token}"), &labels, Some(("Challenge", &format!("tls-{token}"))))
}

#[rstest]
#[case::cluster_issuer("ClusterIssuer", true, false)]
#[case::issuer("Issuer", true, false)]
#[case::unknown_issuer("ClusterIssuer", false, false)]
#[case::during_a_challenge("Issuer", false, true)]
fn the_solver_is_asked_about_once_and_selected_by_its_lasting_label(
    #[case] kind: &str,
    #[case] is_issuer_known: bool,
    #[case] is_running: bool,
) {
    let environment = monitored();
    add_objects(&environment, &[controller()]);
    add_objects(&environment, &ingress(kind));
    if is_issuer_known {
        add_objects(&environment, &[issuer(kind, "http01")]);
    }
    if is_running {
        add_objects(&environment, &[solver("123")]);
    }

    let rows = questions(&environment, &[8089]);
    assert_eq!(ends(&rows), [format!("ingress-nginx/deployment/edge -> {SOLVERS}")]);
    assert_eq!(rows[0]["evidence"].as_str().unwrap().contains("guessed"), !is_issuer_known);
    run_printed(&environment, &rows[0]["allow"]);
    assert_eq!(questions(&environment, &[8089]), [""; 0]);
    let run = protect(&environment, NO_WAIT);
    assert!(!run.to_string().contains("solver=true"), "{run}");
    let audit = environment.run_ok("audit --all -n shop --cluster-state state.yaml --dir policies");
    assert!(!audit.contains("no-pod"), "{audit}");

    add_objects(&environment, &[solver("456")]);
    assert!(works(&environment, CONTROLLER, "pod/solver-456:8089"));
    assert!(!works(&environment, CONTROLLER, "sts/db:8089"));
    assert!(!works(&environment, "sts/db", "pod/solver-456:8089"));
}

#[rstest]
fn an_issuer_without_http01_asks_nothing(#[values("Issuer", "ClusterIssuer")] kind: &str) {
    let environment = monitored();
    add_objects(&environment, &[controller(), issuer(kind, "dns01")]);
    add_objects(&environment, &ingress(kind));
    assert_eq!(questions(&environment, &[8089]), [""; 0]);
}

#[test]
fn only_the_release_that_adds_a_certificate_asks_about_the_solver() {
    let environment = monitored();
    add_objects(&environment, &[controller(), issuer("ClusterIssuer", "http01")]);
    protect(&environment, "");
    let manifests = ingress("ClusterIssuer");
    environment.write("next.yaml", format!("{}\n---\n{}\n", manifests[0], manifests[1]));
    let release = format!("{PROTECT} -f next.yaml");

    let rows = undecided(&environment, &release);
    assert!(rows.iter().any(|row| row["server"] == SOLVERS), "{rows:#?}");
    for row in &rows {
        run_printed(&environment, &row["allow"]);
    }
    environment.run_ok(&release);

    add_objects(&environment, &manifests);
    assert_eq!(undecided(&environment, &release), [""; 0]);
    add_objects(&environment, &[solver("456")]);
    assert!(works(&environment, CONTROLLER, "pod/solver-456:8089"));
}

//! Recordings and cluster states that were written after public reports (`tests/testdata/learn`),
//! each with the right result.

use crate::environment::Environment;

/// A folder in which `NAME.jsonl` was learned with `flags`; `None` if the files are missing.
fn learn(name: &str, flags: &str) -> Environment {
    let environment = Environment::with_testdata("learn");
    environment.run_ok(format!("learn --input-file {name}.jsonl --dir policies {flags}").trim());
    environment
}

#[track_caller]
pub(crate) fn assert_output(environment: &Environment, words: &str, parts: &[&str]) -> String {
    let run = environment.run(&format!("{words} --dir policies"));
    let text = run.to_string().split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(parts.iter().all(|part| text.contains(part)), "{parts:?} in {words}: {run}");
    text
}

#[test]
fn the_next_revision_of_knative_stays_allowed() {
    for flags in ["--cluster-state knative.yaml", ""] {
        let environment = learn("knative", flags);
        let check = "check --from shop/deployment/hello-00002-deployment --to shop/sts/db:5432 \
                     --cluster-state knative-next.yaml --assume-protect";
        assert_output(&environment, check, &["exit 0", "allowed"]);
        let parts = ["serving.knative.dev/service: hello", "leaves out labels that change: app,"];
        assert_output(&environment, "get shop/sts/db -o yaml", &parts);
    }
}

#[test]
fn the_tasks_of_a_restarted_airflow_stay_allowed() {
    for flags in ["--cluster-state airflow-live.yaml", "--cluster-state airflow.yaml", ""] {
        let environment = learn("airflow", flags);
        let check = "check --from shop/pod/orders-load-h4t6b5nc --to shop/sts/db:5432 \
                     --cluster-state airflow-next.yaml --assume-protect";
        assert_output(&environment, check, &["exit 0", "allowed"]);
        let parts = ["ruleCount:", "uncoveredCount: 0", "task_id: load"];
        assert_output(&environment, "get shop/sts/db -o yaml", &parts);
    }
}

#[test]
fn pods_that_are_gone_give_the_same_rule_as_without_objects() {
    let spec = |flags| {
        let list = learn("airflow", flags).run_ok("get shop/sts/db -o json --dir policies");
        list.parse::<serde_json::Value>().unwrap()["items"][0]["spec"].take()
    };
    let expected = spec("");
    assert_eq!(expected["kubernetes"]["ingress"].as_array().unwrap().len(), 1);
    assert_eq!(spec("--cluster-state airflow.yaml"), expected);
}

#[test]
fn the_pod_identity_agent_is_on_the_node() {
    let environment = learn("pod-identity", "--cluster-state pod-identity.yaml");
    let parts = ["node/169.254.170.23", "allow the node of each pod"];
    let diff = assert_output(&environment, "diff -A", &parts);
    assert!(!diff.contains("link-local  "), "{diff}");
    let id = environment.uncovered_id("deployment-web-egress", "Node");
    let by_address = format!("allow {id} --addresses -A");
    assert_output(&environment, &by_address, &["does not match nodes by address"]);
    let protect = "promote --all -A --protect --accept monitor --dry-run --cluster-state pod-identity.yaml \
                   --min-window 0s --quiet-period 0s";
    assert_output(&environment, protect, &["exit 1", "node/169.254.170.23 80/TCP: seen 1 time"]);

    assert_output(&environment, "rollback deployment-web-egress -n shop", &["exit 0"]);
    assert_output(&environment, &format!("allow {id} -A"), &["exit 0"]);
    assert_output(&environment, protect, &["exit 0"]);
}

#[test]
fn random_ports_get_a_range_and_are_not_stable() {
    let environment = learn("executors", "--cluster-state executors.yaml");
    let get = "get shop/sts/worker -o yaml";
    assert_output(&environment, get, &["reason: EphemeralPorts", "port: 32768 endPort: 60999"]);
    assert_output(&environment, "diff -A", &["32768-60999"]);
    assert_output(&environment, "get shop/sts/worker", &["learning"]);

    let list = environment.run_ok("get shop/sts/worker -o json --dir policies");
    let list: serde_json::Value = list.parse().unwrap();
    let id = list["items"][0]["status"]["suggestions"][0]["id"].as_str().unwrap();
    assert_output(&environment, &format!("allow {id} -A"), &["exit 0"]);
    assert_output(&environment, "get shop/sts/worker", &["stable"]);
}

#[test]
fn the_deployments_of_an_operator_are_workloads() {
    let names = |flags| learn("operator", flags).run_ok("get -A -o name --dir policies");
    let without_objects = names("");
    let with_objects = names("--cluster-state operator.yaml");
    assert_eq!(without_objects.lines().count(), 5);
    assert!(without_objects.lines().all(|name| with_objects.contains(name)), "{with_objects}");
}

#[test]
fn the_gateway_of_cilium_is_no_node() {
    let environment = learn("gateway", "--cluster-state gateway.yaml");
    let diff =
        assert_output(&environment, "diff -A", &["entity/ingress", "allow the ingress proxy"]);
    assert!(!diff.contains("remote-node"), "{diff}");
    let id = environment.uncovered_id("deployment-web-ingress", "NoSelector");
    assert_output(
        &environment,
        &format!("allow {id} --any -A"),
        &["exit 1", "allow it without a flag"],
    );
}

#[test]
fn executors_are_not_named_like_their_driver() {
    for flags in ["--cluster-state spark.yaml --subjects all", "--subjects all"] {
        let environment = learn("spark", flags);
        let executors = "get shop/childpods/etl-driver --direction egress -o yaml";
        assert_output(
            &environment,
            executors,
            &["childpods-etl-driver-egress", "spark-role: executor"],
        );
        let driver = "get shop/sparkapplication/etl --direction ingress -o yaml";
        assert_output(&environment, driver, &["ownerKind: SparkApplication", "spark-role: driver"]);
    }
}

#[test]
fn check_knows_the_port_of_linkerd() {
    let environment = Environment::with_testdata("learn");
    let run = environment
        .run("check --from shop/deploy/web --to shop/sts/redis:6379 --cluster-state linkerd.yaml");
    assert!(run.code == 1 && run.stdout.contains("port 4143 of Linkerd's tunnel"), "{run}");
}

#[test]
fn the_solver_of_the_next_certificate_stays_allowed() {
    let environment = learn("acme", "--cluster-state acme.yaml");
    for (server, exit) in [("pod/cm-acme-http-solver-m5x7k", "exit 0"), ("deploy/web", "exit 1")] {
        let check = format!(
            "check --from ingress-nginx/deploy/controller --to shop/{server}:8089 \
             --cluster-state acme-next.yaml --assume-protect"
        );
        assert_output(&environment, &check, &[exit]);
    }
}

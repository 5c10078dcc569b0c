//! A Job is its pod template, whether it runs, has finished or is gone.

use std::assert_matches;

use rstest::rstest;
use serde_json::{Value, json};

use super::{
    Environment, PROTECT, add_objects, monitored, protect, protected, run_printed, undecided,
    workload, works,
};

/// Learns that a run of a Job has called the database and an outside server.
fn learn_run(environment: &Environment, name: &str, labels: &[&str]) {
    let own = format!("k8s:job-name={name}");
    let labels = [labels, &[&own]].concat();
    let job = json!({"namespace": "shop", "pod_name": format!("{name}-x7k2p"), "labels": labels, "workloads": [{"name": name, "kind": "Job"}]});
    let db = json!({"namespace": "shop", "pod_name": "db-0", "labels": ["k8s:app=db"]});
    let world = json!({"identity": 2, "labels": ["reserved:world"]});
    let flows = [(db, "10.244.9.9", 5432), (world, "203.0.113.9", 443)].map(|(server, address, port)| {
        let flow = json!({
            "time": "2026-09-02T12:10:00Z", "verdict": "FORWARDED", "node_name": "n1", "is_reply": false,
            "IP": {"source": "10.244.9.1", "destination": address}, "source": job, "destination": server,
            "l4": {"TCP": {"source_port": 40_000, "destination_port": port, "flags": {"SYN": true}}},
            "traffic_direction": "EGRESS", "event_type": {"type": 5},
        });
        json!({"flow": flow}).to_string()
    });
    environment.write("job.jsonl", flows.join("\n"));
    environment.run_ok("learn --input-file job.jsonl --cluster-state state.yaml --dir policies");
}

fn questions(environment: &Environment) -> Vec<Value> {
    let mut rows = undecided(environment, PROTECT);
    rows.retain(|row| row["client"].as_str().unwrap().contains("/job/"));
    rows
}

#[rstest]
#[ignore = "slow; `make test-slow` runs it"]
fn all_runs_have_the_same_questions_and_policies(
    #[values(None, Some("Running"), Some("Succeeded"), Some("Failed"))] phase: Option<&str>,
    #[values("allow", "ack")] answer: &str,
) {
    let (environment, labels) = (monitored(), json!({"app": "migrate"}));
    if let Some(phase) = phase {
        let owner = json!({"apiVersion": "batch/v1", "kind": "Job", "name": "migrate-2", "uid": "", "controller": true});
        let metadata = json!({"namespace": "shop", "name": "migrate-2-x7k2p", "labels": labels, "ownerReferences": [owner]});
        let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "status": {"phase": phase}});
        add_objects(&environment, &[workload("Job", "migrate-2", &labels, &[]), pod]);
    }
    for name in ["migrate-2", "migrate-3"] {
        learn_run(&environment, name, &["k8s:app=migrate"]);
    }
    let rows = questions(&environment);
    assert_eq!(rows.len(), 2, "{rows:#?}");
    for row in rows {
        run_printed(&environment, &row[answer]);
    }
    learn_run(&environment, "migrate-10", &["k8s:app=migrate"]);
    assert_eq!(questions(&environment), [""; 0]);
    protect(&environment, "--quiet-period 0s");
    assert_eq!(
        environment.run_ok("get -n shop --dir policies -o name").matches("/job-").count(),
        2
    );

    add_objects(&environment, &[workload("Job", "migrate-11", &labels, &[])]);
    for server in ["sts/db:5432", "203.0.113.9:443"] {
        assert_eq!(works(&environment, "job/migrate-11", server), answer == "allow");
    }
    assert!(!works(&environment, "job/migrate-11", "203.0.113.10:443"));
}

#[test]
fn one_without_labels_is_one_question_and_opens_nothing() {
    let environment = monitored();
    learn_run(&environment, "migrate", &[]);
    let rows = questions(&environment);
    assert_matches!(&rows[..], [row] if row["allow"].is_null());
    protect(&environment, "--quiet-period 0s");
    add_objects(&environment, &[workload("Job", "migrate", &json!({}), &[])]);
    assert!(!works(&environment, "job/migrate", "203.0.113.9:443"));
}

#[test]
fn the_advised_label_ends_that_question() {
    let environment = monitored();
    learn_run(&environment, "migrate", &[]);
    add_objects(&environment, &[workload("Job", "migrate", &json!({"app": "migrate"}), &[])]);
    for row in questions(&environment) {
        run_printed(&environment, &row["allow"]);
    }
    assert_eq!(questions(&environment), [""; 0]);
    protect(&environment, "--quiet-period 0s");
    assert!(
        works(&environment, "job/migrate", "sts/db:5432")
            && works(&environment, "job/migrate", "203.0.113.9:443")
    );
}

#[test]
fn a_hook_with_generic_labels_opens_no_later_workload_and_may_get_its_own_label() {
    let environment = protected();
    let mut labels =
        json!({"app.kubernetes.io/instance": "shop", "app.kubernetes.io/managed-by": "Helm"});
    let allow = "allow --from job/seed --to sts/db:5432 -n shop --dir policies";
    add_objects(&environment, &[workload("Job", "seed", &labels, &[])]);
    assert!(environment.run(allow).stderr.contains("may also match later pods of its release"));
    for (kind, name) in [("Deployment", "preview"), ("Job", "seed")] {
        labels["app.kubernetes.io/component"] = name.into();
        add_objects(&environment, &[workload(kind, name, &labels, &[])]);
    }
    environment.run_ok(allow);
    assert!(
        works(&environment, "job/seed", "sts/db:5432")
            && !works(&environment, "deploy/preview", "sts/db:5432")
    );
}

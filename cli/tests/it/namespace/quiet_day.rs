//! The connections that a quiet day does not show.

use serde_json::json;

use super::{
    Environment, MONITOR, PROTECT, add_objects, monitored, protect, service, undecided, workload,
    works,
};

/// The monitored shop with a Prometheus, an Alertmanager, and a client with a default for its server.
fn with_idle_workloads() -> Environment {
    Environment::shared((), || {
        let (environment, labels) = (monitored(), json!({"app": "alertmanager"}));
        let mut alerts = workload("StatefulSet", "alertmanager", &labels, &[]);
        alerts["spec"]["replicas"] = 2.into();
        alerts["spec"]["template"]["spec"]["containers"][0]["ports"] =
            json!([{"containerPort": 9093}, {"containerPort": 9094, "name": "cluster"}]);
        let mut client = workload("Deployment", "sync", &json!({"app": "sync"}), &[]);
        let key = json!({"name": "settings", "key": "db.server", "optional": true});
        client["spec"]["template"]["spec"]["containers"][0]["env"] =
            json!([{"name": "DB", "valueFrom": {"configMapKeyRef": key}}]);
        let scraper = workload("Deployment", "prometheus", &json!({"app": "prometheus"}), &[]);
        add_objects(
            &environment,
            &[
                alerts,
                client,
                scraper,
                service("alertmanager", &labels, 9093, 9093),
                service("admin", &json!({"app": "api"}), 80, 8081),
            ],
        );
        environment.run_ok(MONITOR);
        environment
    })
}

#[test]
fn guesses_are_questions_and_ports_without_a_client_are_one_line() {
    let environment = with_idle_workloads();
    let rows = undecided(&environment, PROTECT).into_iter().filter(|row| row["count"] == 0);
    let names: Vec<_> = rows
        .map(|row| {
            ["client", "server", "ports"].map(|field| row[field].as_str().unwrap()).join(" ")
        })
        .collect();
    assert_eq!(
        names,
        [
            "shop/deployment/prometheus shop/statefulset/alertmanager 9093/TCP",
            "shop/deployment/sync shop/statefulset/db 5432/TCP",
            "shop/statefulset/alertmanager shop/statefulset/alertmanager 9094/TCP",
        ]
    );
    let run = environment.run(MONITOR);
    let line = run.stdout.lines().find(|line| line.contains("no rule for a client")).unwrap();
    assert!(line.contains("api 8081/TCP"), "{run}");
    assert!(!line.contains("8080"), "{run}");
    assert!(line.contains("alertmanager 9093/TCP"), "a guess hides no port: {run}");
}

#[test]
fn a_scraper_is_offered_one_rule_and_the_targets_still_decide() {
    let environment = with_idle_workloads();
    let run = environment.run(PROTECT);
    let (_, offer) =
        run.stderr.split_once("every TCP port of every pod, run kubectl netenf ").unwrap();
    environment.run_ok(offer.split_once(';').unwrap().0);
    assert!(!protect(&environment, "").stderr.contains("--future-targets"));
    for (server, expected) in [
        ("monitoring/sts/prometheus:9100", true),
        ("sts/db:5432", false),
        ("203.0.113.9:443", false),
    ] {
        assert_eq!(works(&environment, "deploy/prometheus", server), expected, "{server}");
    }
}

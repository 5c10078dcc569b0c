//! Recordings of a real mesh in ambient mode, by ztunnel and by node agents.

use rstest::rstest;
use serde_json::{Value, json};

use super::{Environment, run_printed, undecided};

const PROTECT: &str = "--protect --min-window 0s --quiet-period 0s --dir policies";

/// A namespace in monitor mode, and the messages of its promotion.
fn monitored(flows: &str, state: &str, namespace: &str) -> (Environment, String) {
    let environment = Environment::with_testdata("real/istio-ambient");
    environment
        .run_ok(&format!("learn --input-file {flows} --cluster-state {state} --dir policies"));
    let run =
        environment.run(&format!("promote namespace/{namespace} --scope workload --dir policies"));
    assert_eq!(run.code, 0, "{run}");
    (environment, run.stdout)
}

#[test]
fn a_silent_database_is_restarted_once_and_its_pool_gets_a_rule() {
    let (environment, messages) = monitored("pool-ztunnel.log", "pool-state.json", "lab");
    let closed = "closes them to everyone: lab/statefulset/records 5432/TCP\n\
                  hint: if one has a client, run kubectl netenf allow --from CLIENT --to SERVER:PORT";
    assert!(messages.contains(closed), "{messages}");
    let protect = format!("promote namespace/lab {PROTECT}");
    let run = environment.run(&protect);
    let restart = "rollout restart deployment/client deployment/worker statefulset/records -n lab";
    assert_eq!(run.code, 1, "{run}");
    assert!(run.stderr.contains(restart), "{run}");

    // The new pods start before the old ones end, and only then ztunnel logs the pool.
    let state = environment.read("pool-state.json");
    environment.write("pool-state.json", state.replace("T12:38:14Z", "T12:40:00Z"));
    let log = environment.read("pool-ztunnel.log");
    let mut pool = log.lines().next().unwrap().replacen("sa/default", "sa/worker", 1);
    let objects: Value = state.parse().unwrap();
    let address = |pod: &str| {
        let mut items = objects["items"].as_array().unwrap().iter();
        let pod = items.find(|item| item["metadata"]["name"] == pod).unwrap();
        pod["status"]["podIP"].as_str().unwrap()
    };
    let old_server =
        pool.split("dst.workload=\"").nth(1).unwrap().split('"').next().unwrap().to_owned();
    for (old, new) in [
        ("12:38:33", "12:40:05"),
        ("client-7b48fff9bb-vnkvq", "worker-7d6c98754-8g456"),
        ("10.244.1.14", address("worker-7d6c98754-8g456")),
        (&old_server, "records-0"),
        ("10.244.1.13", address("records-0")),
        ("sa/default", "sa/records"),
        ("web.lab", "records.lab"),
        (":8080", ":5432"),
    ] {
        pool = pool.replace(old, new);
    }
    environment.write("later.log", pool + "\n");
    environment
        .run_ok("learn --input-file later.log --cluster-state pool-state.json --dir policies");
    let rows = undecided(&environment, &protect);
    assert_eq!(rows.iter().map(|row| &row["ports"]).collect::<Vec<_>>(), [&json!("5432/TCP")]);
    run_printed(&environment, &rows[0]["allow"]);
    let run = environment.run(&protect);
    assert_eq!(run.code, 0, "{run}");
    assert!(!run.stdout.contains("to everyone"), "{run}");
}

#[rstest]
#[case::shared_account(
    "ztunnel.gz",
    "istio-state.gz",
    "service account admits",
    "(booking, search)"
)]
#[case::tunnel("node-flows.gz", "node-state.gz", "reach every port", "clinic/deployment/booking")]
fn the_summary_names_rules_that_are_wider_than_their_connections(
    #[case] flows: &str,
    #[case] state: &str,
    #[case] cause: &str,
    #[case] names: &str,
) {
    let (environment, messages) = monitored(flows, state, "clinic");
    environment.block_undecided("namespace/clinic --dir policies");
    let accepted = "--accept restart,unattributed,unseen,secrets";
    let later = environment.run_ok(&format!("promote namespace/clinic {PROTECT} {accepted}"));
    for text in [messages, later] {
        assert!(text.lines().any(|line| line.contains(cause) && line.contains(names)), "{text}");
    }
}

#[test]
fn check_uses_the_remembered_objects() {
    let (environment, _) = monitored("ztunnel.gz", "istio-state.gz", "clinic");
    environment.run_ok(
        "check --from deploy/booking --to deploy/index:9200 -n clinic --assume-protect --dir policies",
    );
}

#[test]
fn probes_reach_a_new_workload_before_and_after_it_gets_policies() {
    let (environment, _) = monitored("node-flows.gz", "node-state.gz", "clinic");
    let protect = format!("promote namespace/clinic {PROTECT} --accept unattributed,secrets");
    for row in undecided(&environment, &protect) {
        run_printed(&environment, &row["ack"]);
    }
    environment.run_ok(&protect);
    let flags = "-n clinic --cluster-state node-state.gz --cluster-state stats.yaml --dir policies";
    let codes = || {
        [("169.254.7.127", 8080), ("169.254.7.127", 22), ("deploy/front", 8080)].map(
            |(from, port)| {
                let ends = format!("--from {from} --to deploy/stats:{port}");
                environment.run(&format!("check {ends} --enforcer cilium {flags}")).code
            },
        )
    };
    assert_eq!(codes(), [0, 0, 1]);
    environment.run_ok(&format!("allow --from deploy/stats --to deploy/index:9200 {flags}"));
    assert_eq!(codes(), [0, 0, 1]);
}

#[rstest]
#[case::shared("booking", ": clinic/deployment/booking, clinic/deployment/search\n")]
#[case::own("front", "on 7777/TCP\n")]
fn allow_names_every_workload_of_a_service_account(#[case] client: &str, #[case] ending: &str) {
    let (environment, _) = monitored("ztunnel.gz", "istio-state.gz", "clinic");
    let ends = format!("--from deploy/{client} --to deploy/index:7777");
    let run = environment.run(&format!("allow {ends} -n clinic --dir policies"));
    assert!(run.stderr.ends_with(ending), "{run}");
}

const BY_ZTUNNEL: (&str, &str) = ("ztunnel.gz", "istio-state.gz");
const BY_NODES: (&str, &str) = ("node-flows.gz", "node-state.gz");

#[rstest]
#[case::from_istio(BY_ZTUNNEL, BY_NODES)]
#[case::to_istio(BY_NODES, BY_ZTUNNEL)]
fn an_earlier_provider_leaves_no_questions_in_a_folder(
    #[case] earlier: (&str, &str),
    #[case] (flows, state): (&str, &str),
) {
    let (changed, _) = monitored(earlier.0, earlier.1, "clinic");
    for entry in std::fs::read_dir(changed.path("policies")).unwrap() {
        let path = entry.unwrap().path();
        if !path.ends_with(".netenf") {
            std::fs::remove_dir_all(path).unwrap();
        }
    }
    changed.run_ok(&format!("learn --input-file {flows} --cluster-state {state} --dir policies"));
    changed.run_ok("promote namespace/clinic --scope workload --dir policies");

    let (new, _) = monitored(flows, state, "clinic");
    let protect = format!("promote namespace/clinic {PROTECT}");
    assert_eq!(undecided(&changed, &protect), undecided(&new, &protect));
    let recorded = "policies/.netenf/learned/clinic.jsonl";
    assert_eq!(changed.read(recorded), new.read(recorded));
}

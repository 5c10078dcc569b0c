//! Several namespaces take the steps of `namespace/NAME` together.

use std::collections::BTreeSet;
use std::path::Path;

use netenf_testkit::tmux::Tmux;
use rstest::rstest;
use serde_json::{Value, json};

use super::{Environment, NOW, run_printed, undecided};

const MONITOR: &str = "promote namespaces -l tier=app --scope workload --dir policies";
const PROTECT: &str =
    "promote namespaces -l tier=app --protect --accept window,new-rules,dns --dir policies";

/// The workloads of each team. Each calls the next one, and the last one is never seen.
const WORKLOADS: [&str; 4] = ["web", "api", "db", "idle"];

/// `count` namespaces with the label `tier=app`. The `web` of each first one among three declares a
/// call to the `api` of the next namespace, which was not recorded.
pub(super) fn teams(count: usize) -> Environment {
    let environment = Environment::new();
    let mut objects = vec![deployment("netenf", "network-enforcer", None)];
    objects.push(namespace("netenf", "platform"));
    let mut flows = Vec::new();
    for team in 0..count {
        let name = format!("team{team}");
        objects.push(namespace(&name, "app"));
        for workload in WORKLOADS {
            let has_call = workload == "web" && team % 3 == 0;
            let server = has_call.then(|| format!("api.team{}.svc", (team + 1) % count));
            objects.push(deployment(&name, workload, server));
            objects.push(json!({"apiVersion": "v1", "kind": "Service",
                "metadata": {"namespace": name, "name": workload},
                "spec": {"selector": {"app.kubernetes.io/name": workload}, "ports": [{"port": 8080}]}}));
        }
        for day in [1, 2] {
            flows.extend([0, 1].map(|client| flow(team, client, day)));
        }
    }

    super::learn_from(&environment, &objects, &flows);
    environment
}

fn namespace(name: &str, tier: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": {"tier": tier}}})
}

fn deployment(namespace: &str, name: &str, server: Option<String>) -> Value {
    let labels = json!({"app.kubernetes.io/name": name});
    let env = server.map(|host| json!({"name": "API_URL", "value": format!("http://{host}:8080")}));
    let containers = json!([{"name": "main", "env": Vec::from_iter(env)}]);
    json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"namespace": namespace, "name": name},
        "spec": {"selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": containers}}}})
}

/// A call from the workload at the position `client` to the next one.
fn flow(team: usize, client: usize, day: usize) -> Value {
    let address = |position: usize| format!("10.244.{team}.{}", position + 1);
    let endpoint = |position: usize| {
        let name = WORKLOADS[position];
        json!({"namespace": format!("team{team}"), "pod_name": format!("{name}-0"),
            "labels": [format!("k8s:app.kubernetes.io/name={name}")],
            "workloads": [{"name": name, "kind": "Deployment"}]})
    };
    json!({"flow": {
        "time": format!("2026-09-0{day}T10:00:00Z"), "verdict": "FORWARDED", "node_name": "n1",
        "IP": {"source": address(client), "destination": address(client + 1)},
        "l4": {"TCP": {"source_port": 40_000 + day, "destination_port": 8080, "flags": {"SYN": true}}},
        "source": endpoint(client), "destination": endpoint(client + 1),
        "Type": "L3_L4", "event_type": {"type": 4}, "is_reply": false,
    }})
}

fn monitored() -> Environment {
    Environment::shared((), || {
        let environment = teams(3);
        environment.run_ok(MONITOR);
        environment
    })
}

fn protected() -> Environment {
    Environment::shared((), || {
        let environment = monitored();
        run_printed(&environment, &undecided(&environment, PROTECT)[0]["allow"]);
        environment.run_ok(PROTECT);
        environment
    })
}

/// A field of each namespace in `status`.
fn status(environment: &Environment, field: &str) -> Vec<String> {
    let status: Value = environment.run_ok("status -o json --dir policies").parse().unwrap();
    let namespaces = status["namespaces"].as_array().unwrap().iter();
    namespaces.map(|namespace| namespace[field].as_str().unwrap_or("-").to_owned()).collect()
}

#[test]
fn a_namespace_that_is_not_ready_holds_back_no_other() {
    let environment = teams(3);
    let monitoring = environment.run(MONITOR);
    let first = environment.run(PROTECT);
    assert_eq!(status(&environment, "state"), ["open", "monitoring", "monitoring", "protected"]);

    let rows = undecided(&environment, PROTECT);
    assert_eq!(rows.len(), 1, "{rows:#?}");
    run_printed(&environment, &rows[0]["allow"]);
    let second = environment.run(PROTECT);

    assert_eq!([monitoring.code, first.code, second.code], [0, 1, 0]);
    insta::assert_snapshot!(format!("{monitoring}\n{first}\n{second}"));
    environment.run_ok("check --from team0/deploy/web --to team1/deploy/api:8080 --cluster-state state.json --dir policies");
}

#[rstest]
fn several_namespaces_get_the_policies_that_each_would_get(
    #[values("", "--scope namespace --direction ingress", "--scope workload")] scope: &str,
) {
    let promote = |selections: &[&str]| {
        let environment = teams(3);
        for selection in selections {
            environment.run_ok(&format!("promote {selection} {scope} --dir policies"));
        }
        for row in undecided(&environment, PROTECT) {
            run_printed(&environment, &row["allow"]);
        }
        for selection in selections {
            environment.run_ok(&PROTECT.replace("namespaces -l tier=app", selection));
        }
        environment.run_ok("get -A -o yaml --dir policies")
    };
    assert_eq!(
        promote(&["namespace/team0 ns/team1 namespace/team2"]),
        promote(&["namespace/team0", "namespace/team1", "namespace/team2"])
    );
}

#[test]
fn a_dry_run_prints_one_document_and_changes_nothing() {
    let environment = monitored();
    let before = environment.files("policies");

    let run = environment.run(&format!("{PROTECT} --dry-run -o json"));

    let report: Value = run.stdout.parse().unwrap();
    let namespaces = report["namespaces"].as_array().unwrap().iter();
    let ready: Vec<_> = namespaces.map(|namespace| namespace["ready"].clone()).collect();
    assert_eq!(ready, [false, false, true]);
    assert_eq!(run.code, 1);
    assert_eq!(environment.files("policies"), before);
}

#[test]
fn the_way_back_takes_several_namespaces() {
    let environment = protected();
    let run = |command: &str| environment.run_ok(&format!("{command} --dir policies"));

    run("demote namespace/team0 namespace/team1 --suspend");
    assert_eq!(status(&environment, "state"), ["open", "suspended", "suspended", "protected"]);
    run("promote namespaces -l tier=app --resume --accept dns");
    assert_eq!(status(&environment, "state"), ["open", "protected", "protected", "protected"]);

    // The namespace that only monitors does not become proposals.
    run("demote namespace/team0");
    assert_eq!(
        run("demote namespaces -A"),
        "namespace/team0: nothing to change\n\
         namespace/team1: 10 policies demoted (monitor)\n\
         namespace/team2: 10 policies demoted (monitor)\n"
    );
}

#[test]
fn the_namespace_of_netenf_is_neither_offered_nor_selected() {
    let environment = teams(2);
    assert_eq!(status(&environment, "next"), ["-", "monitor", "monitor"]);

    let run = environment.run("promote namespaces -A --scope workload --dir policies");

    assert!(run.stderr.contains("the cluster's DNS or netenf runs there: netenf"), "{run}");
    assert_eq!(status(&environment, "state"), ["open", "monitoring", "monitoring"]);
}

#[rstest]
#[case::misspelled("promote ns/team0 ns/taem1", 1, "namespace/taem1: no workload")]
#[case::misspelled_demotion("demote ns/team0 ns/taem1", 1, "namespace/taem1: no policy")]
#[case::no_match("promote namespaces -l tier=db", 1, "no selected namespace has a workload")]
#[case::no_selector("demote namespaces", 2, "add -l SELECTOR or -A")]
#[case::empty_selector("demote namespaces --selector=", 2, "")]
#[case::selector_and_name("demote deploy/web -l tier=app", 2, "cannot be used with names")]
#[case::with_workload("promote ns/team0 ns/team1 deploy/web", 2, "name only namespaces")]
#[case::release("promote ns/team0 ns/team1 --protect -f state.json", 2, "one namespace at a time")]
#[case::direction("confirm ns/team0 ns/team1 --direction egress", 2, "does not take --direction")]
fn says_what_is_wrong_with_a_selection(
    #[case] command: &str,
    #[case] code: i32,
    #[case] text: &str,
) {
    let run = monitored().run(&format!("{command} --dir policies"));
    assert_eq!(run.code, code, "{run}");
    assert!(run.to_string().contains(text), "{run}");
}

#[test]
#[ignore = "needs tmux; `make test-all` runs it"]
fn a_terminal_is_asked_once_about_a_connection_between_two_namespaces() {
    let environment = monitored();
    let Some(tmux) = Tmux::start(160, 50) else { return };
    tmux.install(Path::new(env!("CARGO_BIN_EXE_kubectl-netenf")));
    let folder = environment.path(".");
    tmux.run(&format!("cd {} && NETENF_TEST_NOW={NOW} netenf {PROTECT}", folder.display()));

    tmux.await_text("(1/1) team0/deployment/web -> team1/deployment/api");
    tmux.enter("a");

    tmux.await_text("namespace/team2: 8 policies promoted (protect)");
    assert_eq!(status(&environment, "state"), ["open", "protected", "protected", "protected"]);
}

#[test]
#[ignore = "needs ../shared and tmux; `make test-all` runs it"]
fn three_commands_protect_the_six_namespaces_of_a_real_cluster() {
    let Some(shared) = netenf_testkit::shared() else { return };
    let Some(tmux) = Tmux::start(200, 100) else { return };
    let replay = shared.join("reports/teams/replay");
    let replay = replay.display();
    let environment = Environment::new();
    let protect = "promote namespaces -l tier --protect --min-window 0s --quiet-period 0s --accept restart --dir policies";

    environment.run_ok(&format!(
        "learn --input-file {replay}/flows.jsonl --cluster-state {replay}/state.yaml --dir policies"
    ));
    environment.run_ok("promote namespaces -l tier --scope workload --dir policies");
    let rows = undecided(&environment, protect);
    let ids: BTreeSet<_> = rows.iter().map(|row| row["id"].as_str()).collect();
    assert_eq!(ids.len(), rows.len());

    tmux.install(Path::new(env!("CARGO_BIN_EXE_kubectl-netenf")));
    let folder = environment.path(".");
    tmux.run(&format!("cd {} && NETENF_TEST_NOW={NOW} netenf {protect}", folder.display()));
    for workload in ["ingress/deployment/traefik", "monitoring/statefulset/prometheus"] {
        tmux.await_text(&format!("{workload} will reach only today's targets"));
        tmux.enter("n");
    }
    for (number, row) in (1..).zip(&rows) {
        tmux.await_text(&format!("({number}/{})", rows.len()));
        tmux.enter(if row["allow"].is_null() { "b" } else { "a" });
    }
    tmux.await_text("next: run ");

    let states = status(&environment, "name").into_iter().zip(status(&environment, "state"));
    let protected = states.filter(|(_, state)| state == "protected").map(|(name, _)| name);
    assert_eq!(
        protected.collect::<Vec<_>>(),
        ["admission", "data", "ingress", "monitoring", "team-a", "team-b"]
    );
}

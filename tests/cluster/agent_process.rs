//! The agent as a process: readiness, shutdown, failover and exit codes.

use std::process::Command;
use std::time::Duration;

use netenf_testkit::binary::workspace_program;
use netenf_testkit::deadline::wait_for;

use crate::agent::{Agent, RULES, account, get};
use crate::plane;

const TIMEOUT: Duration = Duration::from_mins(1);

#[track_caller]
fn wait(limit: Duration, what: &str, mut holds: impl FnMut() -> bool) {
    wait_for(limit, what, || Ok(holds().then_some(()))).unwrap();
}

#[test]
fn is_ready_only_while_it_can_read_the_cluster() {
    let plane = plane();
    let account = account(&plane);
    // One permission is missing.
    let without = RULES.replace("[namespaces, nodes, pods,", "[namespaces, pods,");
    assert_ne!(without, RULES);
    let apply = ["apply", "--server-side", "-f", "-"];
    plane.admin().kubectl_with_input(&without, &apply).unwrap();
    let agent = Agent::start(&account, "one");
    wait(TIMEOUT, "only nodes are missing", || {
        let report = agent.report();
        let faults = report["faults"].as_object().unwrap();
        faults.keys().eq(["nodes"]) && faults["nodes"].as_str().unwrap().starts_with("forbidden: ")
    });
    assert!(!agent.is_ready());
    assert_eq!(get(&agent.health, "/healthz"), (200, "ok".to_owned()));

    // The agent retries by itself.
    plane.admin().kubectl_with_input(RULES, &apply).unwrap();
    wait(2 * TIMEOUT, "the agent is ready", || agent.is_ready());
    let report = agent.report();
    assert_eq!(report["faults"], serde_json::json!({}), "{report}");
    assert_eq!(report["kinds"]["pods"], "synced");
    wait(TIMEOUT, "the agent leads", || agent.leads());
    let (status, metrics) = get(&agent.metrics, "/metrics");
    assert_eq!(status, 200);
    assert!(metrics.contains("netenf_watch_synced{resource=\"pods\"} 1\n"), "{metrics}");
    assert!(metrics.contains("netenf_leader 1\n"), "{metrics}");

    let paused = plane.pause_api_server().unwrap();
    wait(TIMEOUT, "the agent is not ready", || !agent.is_ready());
    assert_eq!(agent.report()["faults"]["apiServer"], "does not answer: no answer in 3 s");
    drop(paused);
    wait(TIMEOUT, "the agent is ready again", || agent.is_ready());

    agent.stop();
    let holder =
        ["get", "lease/netenf-controller", "-n=netenf", "-o=jsonpath={.spec.holderIdentity}"];
    assert_eq!(plane.admin().kubectl(&holder).unwrap(), "");
}

#[test]
fn another_replica_takes_over_when_the_lease_of_a_killed_leader_expires() {
    let plane = plane();
    let account = account(&plane);
    let mut first = Agent::start(&account, "first");
    wait(TIMEOUT, "the first leads", || first.leads());
    let second = Agent::start(&account, "second");
    wait(TIMEOUT, "the second stands by", || second.is_ready());
    assert!(first.leads() && !second.leads());

    first.child.kill().unwrap();
    first.child.wait().unwrap();
    wait(TIMEOUT, "the second leads", || second.leads());
}

#[test]
fn exit_codes_distinguish_wrong_arguments_and_a_missing_cluster() {
    let run = |arguments: &[&str]| {
        let mut agent = Command::new(workspace_program("netenf-agent"));
        let agent = agent.args(arguments).env_clear().env("KUBECONFIG", "/nowhere");
        agent.output().unwrap().status.code()
    };
    assert_eq!(run(&["controller", "--no-such-flag"]), Some(2));
    assert_eq!(run(&["controller", "--grpc-bind-address=:9443"]), Some(2));
    assert_eq!(run(&["controller"]), Some(3));
}

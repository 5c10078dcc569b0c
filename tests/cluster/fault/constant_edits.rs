//! Another client that edits the same objects all the time.

use std::collections::HashMap;
use std::panic::{self, AssertUnwindSafe};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use netenf_testkit::control_plane::proxy::RecordedRequest;
use netenf_testkit::deadline::wait_every;
use serde_json::{Value, json};

use super::snapshot::{NATIVE, POLICIES, PROPOSALS, list, patch};
use super::{ProxiedNamespace, is_current, is_object_write, promoted};
use crate::agent::Agent;

const COUNT: usize = 50;

/// The edits, and each list of all objects, slow down an API server that other tests use too.
const TIMEOUT: Duration = Duration::from_mins(5);
const INTERVAL: Duration = Duration::from_millis(500);

/// Maximum number of mode changes. The test ends earlier if there was a conflict.
const ROUNDS: usize = 10;

/// Annotates each proposal, or its policy once it is promoted, until `stop` is set. Returns the
/// last annotation of each policy.
fn edit_until(namespace: &str, names: &[String], stop: &AtomicBool) -> HashMap<String, String> {
    let mut last = HashMap::new();
    let path = |kind: &str, name: &str| format!("{}/{name}", kind.replace("NAMESPACE", namespace));
    for round in 0.. {
        let value = format!("round {round}");
        let annotation = json!({"metadata": {"annotations": {"edit": value}}});
        for name in names {
            if !patch(&path(PROPOSALS, name), &annotation)
                && patch(&path(POLICIES, name), &annotation)
            {
                last.insert(name.clone(), value.clone());
            }
        }
        if stop.load(Ordering::Relaxed) {
            break;
        }
    }
    last
}

/// The number of conflicts that the agent received.
fn conflicts(namespace: &ProxiedNamespace) -> usize {
    namespace.proxy.recorded_requests().iter().filter(|it| it.status == Some(409)).count()
}

/// The number of requests for the most frequent write of the agent. Creations are not counted:
/// their path has no name.
fn most_frequent_write(records: Vec<RecordedRequest>) -> usize {
    let mut counts: HashMap<(String, String), usize> = HashMap::new();
    let named = records
        .into_iter()
        .filter(|it| is_object_write(&it.request) && it.request.method != "POST");
    for RecordedRequest { request, .. } in named {
        *counts.entry((request.method, request.path)).or_default() += 1;
    }
    counts.into_values().max().unwrap_or_default()
}

#[test]
#[ignore = "slow; `make test-all` runs it"]
fn finishes_despite_constant_edits_and_keeps_them() {
    let namespace = ProxiedNamespace::create("constant-edits");
    let agent = Agent::start_alone(&namespace.agent, &[]);
    let kubectl = namespace.kubectl();
    let names: Vec<String> = (0..COUNT).map(|number| format!("one-{number}")).collect();
    let stop = AtomicBool::new(false);
    let objects = |kind: &str| list(&kind.replace("NAMESPACE", &namespace.name));
    let is_done = |natives: usize| {
        let policies = objects(POLICIES);
        objects(PROPOSALS).is_empty()
            && policies.len() == COUNT
            && policies.iter().all(is_current)
            && objects(NATIVE).len() == natives
    };
    let wait = |what, natives| {
        wait_every(INTERVAL, TIMEOUT, what, || Ok(is_done(natives).then_some(()))).unwrap();
    };
    let promote_and_switch = || {
        let all: Vec<Value> = names.iter().map(|name| promoted(name)).collect();
        kubectl.apply(&json!({"apiVersion": "v1", "kind": "List", "items": all}));
        wait("all are promoted", 0);
        for (mode, natives) in [("protect", COUNT), ("monitor", 0)].into_iter().cycle().take(ROUNDS)
        {
            for name in &names {
                let path = format!("{}/{name}", POLICIES.replace("NAMESPACE", &namespace.name));
                assert!(patch(&path, &json!({"spec": {"mode": mode}})));
            }
            wait("all are in the mode", natives);
            if conflicts(&namespace) > 0 {
                break;
            }
        }
    };
    let last = thread::scope(|scope| {
        let editing = scope.spawn(|| edit_until(&namespace.name, &names, &stop));
        // The edits must also end after a failure, or the scope would wait for ever.
        let result = panic::catch_unwind(AssertUnwindSafe(promote_and_switch));
        stop.store(true, Ordering::Relaxed);
        result.unwrap();
        editing.join().unwrap()
    });
    kubectl.wait("the agent is idle", |_| agent.is_idle());
    let annotation =
        |policy: &Value| policy["metadata"]["annotations"]["edit"].as_str().map(str::to_owned);
    for policy in objects(POLICIES) {
        let name = policy["metadata"]["name"].as_str().unwrap();
        assert_eq!(annotation(&policy).as_ref(), last.get(name), "{name}");
    }
    assert!(conflicts(&namespace) > 0, "no conflict in {ROUNDS} rounds");
    assert_eq!(agent.metric("queue_parked"), Some(0));
    let most = most_frequent_write(namespace.proxy.recorded_requests());
    assert!(most <= 20, "one write was tried {most} times");
}

//! Two replicas, of which the leader is killed or suspended while it works.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Instant;

use netenf_testkit::control_plane::ControlPlane;
use netenf_testkit::control_plane::proxy::{Proxy, RecordedRequest};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

use super::snapshot::{POLICIES, PROPOSALS, list};
use super::{ACCOUNT, Action, ProxiedNamespace, Stage, is_current, is_object_write, promoted};
use crate::agent::Agent;

const COUNT: usize = 50;

/// Number of the write at which the leader stops. There are three writes for each proposal.
const STOPS_AT: usize = 60;

/// Maximum number of concurrent requests of a replica.
const AT_ONCE: usize = 8;

/// Two replicas, the first of which leads.
struct Pair {
    namespace: ProxiedNamespace,
    other: Proxy,
    first: Agent,
    second: Agent,
}

// === impl Pair ===

impl Pair {
    /// Starts both replicas. The first one receives `signal` at its write number [`STOPS_AT`].
    fn start(name: &str, signal: Signal) -> Self {
        let namespace = ProxiedNamespace::create(name);
        let other = Proxy::start_for_namespace(ControlPlane::shared(), name).unwrap();
        let pid = Arc::new(OnceLock::<Pid>::new());
        let (writes, leader_pid) = (AtomicUsize::new(0), Arc::clone(&pid));
        namespace.proxy.decide(move |request, stage| {
            let is_answered = matches!(stage, Stage::Response(_)) && is_object_write(request);
            if is_answered && writes.fetch_add(1, Ordering::SeqCst) + 1 == STOPS_AT {
                kill_process(*leader_pid.wait(), signal).unwrap();
            }
            Action::Pass
        });
        let lease_namespace = format!("--namespace={name}");
        let replica = |client, name| {
            Agent::start_alone(
                client,
                &["--leader-elect", &lease_namespace, &format!("--pod-name={name}")],
            )
        };
        let first = replica(&namespace.agent, "first");
        pid.set(first.pid()).unwrap();
        namespace.kubectl().wait("the first leads", |_| first.leads());
        let second = replica(&other.client(&ACCOUNT).unwrap(), "second");
        namespace.kubectl().wait("the second stands by", |_| second.is_ready());
        Self { namespace, other, first, second }
    }

    /// Promotes all proposals, and waits until the second replica has finished them.
    fn promote(&self) {
        let kubectl = self.namespace.kubectl();
        let all: Vec<Value> = (0..COUNT).map(|number| promoted(&format!("one-{number}"))).collect();
        kubectl.apply(&json!({"apiVersion": "v1", "kind": "List", "items": all}));
        let objects = |kind: &str| list(&kind.replace("NAMESPACE", &self.namespace.name));
        kubectl.wait("all proposals are promoted", |_| {
            let policies = objects(POLICIES);
            objects(PROPOSALS).is_empty()
                && policies.len() == COUNT
                && policies.iter().all(is_current)
        });
        kubectl.wait("the second replica leads and is idle", |_| {
            self.second.leads() && self.second.is_idle()
        });
    }

    /// Checks that each policy was created once, and that both replicas created some.
    #[track_caller]
    fn assert_each_once(&self) {
        let counts = [self.namespace.proxy.recorded_requests(), self.other.recorded_requests()]
            .map(|records| {
                let created =
                    |it: &&RecordedRequest| it.request.method == "POST" && it.status == Some(201);
                let policies =
                    |it: &&RecordedRequest| it.request.is_about("workloadnetworkpolicies");
                records.iter().filter(policies).filter(created).count()
            });
        assert!(counts.iter().all(|count| *count > 0), "{counts:?}");
        assert_eq!(counts[0] + counts[1], COUNT);
    }
}

#[test]
fn another_replica_continues_after_a_killed_leader() {
    let pair = Pair::start("killed-leader", Signal::KILL);
    pair.promote();
    pair.assert_each_once();
}

/// A suspended process does not notice that time passes, and continues where it was.
#[test]
#[ignore = "slow; `make test-all` runs it"]
fn a_resumed_leader_does_not_overwrite_the_new_one() {
    let pair = Pair::start("suspended-leader", Signal::STOP);
    pair.promote();
    let resumed = Instant::now();
    pair.first.signal(Signal::CONT);
    let later =
        |records: Vec<RecordedRequest>| records.into_iter().filter(move |it| it.at > resumed);
    let kubectl = pair.namespace.kubectl();
    kubectl.wait("the first reads the lease again", |_| {
        let records = later(pair.namespace.proxy.recorded_requests());
        records.filter(|it| it.request.is_about("leases") && it.status == Some(200)).count() > 2
    });
    assert!(!pair.first.leads() && pair.second.leads());
    let writes: Vec<RecordedRequest> = later(pair.namespace.proxy.recorded_requests())
        .filter(|it| is_object_write(&it.request))
        .collect();
    // Requests that were being sent when the process was suspended are rejected.
    assert!(writes.len() <= AT_ONCE, "{writes:#?}");
    assert!(writes.iter().all(|it| it.status.is_some_and(|status| status >= 400)), "{writes:#?}");
    pair.assert_each_once();
}

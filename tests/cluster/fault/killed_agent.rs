//! An agent that is killed between any two writes.
//!
//! An undisturbed run records the writes of the agent, and the objects after each step. Then the
//! same steps run again for each of these writes: the agent is killed before or after it, and
//! another agent continues. The objects and the writes must be the same as in the undisturbed run.

use std::collections::VecDeque;
use std::fs;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::thread;

use netenf_testkit::control_plane::ControlPlane;
use netenf_testkit::deadline::wait_for;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

use super::snapshot::{differences, snapshot};
use super::{Action, ProxiedNamespace, Stage, TIMEOUT, is_current, is_object_write, promoted};
use crate::admin;
use crate::agent::Agent;
use crate::kubectl::Kubectl;

/// Number of concurrent runs.
const CONCURRENT_RUNS: usize = 4;

/// A change by the user, and the check that the agent has reacted to it.
struct Step {
    change: fn(Kubectl<'_>),
    is_done: fn(&[Value], &Agent) -> bool,
}

/// A sequence of steps that is run with and without a killed agent.
struct Scenario {
    name: &'static str,
    /// The arguments of the agent for a namespace.
    arguments: fn(&str) -> Vec<String>,
    steps: &'static [Step],
    /// Minimum number of writes.
    min_writes: usize,
    /// Fields that are not compared.
    left_out: &'static [&'static str],
}

/// When the agent is killed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum When {
    /// Before the API server receives the write with this number, counted from 1. Other writes may
    /// be in progress.
    Before(usize),
    /// After the API server answered this number of writes.
    After(usize),
}

/// The result of a run.
struct RunResult {
    /// The objects after each step, and after the end of the agent.
    snapshots: Vec<Vec<Value>>,
    /// The successful writes before the end of the agent.
    writes: Vec<String>,
}

/// A run in progress.
struct Run<'a> {
    scenario: &'a Scenario,
    namespace: &'a ProxiedNamespace,
    agent: Agent,
    was_killed: bool,
}

/// Records the successful writes, and kills the agent at one of them.
fn record_writes(
    namespace: &ProxiedNamespace,
    when: Option<When>,
    agent_pid: Arc<OnceLock<Pid>>,
) -> Arc<Mutex<Vec<String>>> {
    let (requests, responses) = (AtomicUsize::new(0), AtomicUsize::new(0));
    let next = |count: &AtomicUsize| count.fetch_add(1, Ordering::SeqCst) + 1;
    let writes = Arc::<Mutex<Vec<String>>>::default();
    let (successful, name) = (Arc::clone(&writes), namespace.name.clone());
    namespace.proxy.decide(move |request, stage| {
        if !is_object_write(request) {
            return Action::Pass;
        }
        let is_now = match stage {
            Stage::Request => when == Some(When::Before(next(&requests))),
            Stage::Response(status) => {
                let write = format!("{} {}", request.method, request.path);
                let write = write.replace(&name, "NAMESPACE");
                successful.lock().unwrap().extend((status < 300).then_some(write));
                when == Some(When::After(next(&responses)))
            }
        };
        if !is_now {
            return Action::Pass;
        }
        kill_process(*agent_pid.wait(), Signal::KILL).unwrap();
        Action::Cut
    });
    writes
}

// === impl Scenario ===

impl Scenario {
    fn run(&self, when: Option<When>) -> RunResult {
        let namespace = ProxiedNamespace::create(&match when {
            None => format!("{}-undisturbed", self.name),
            Some(When::Before(number)) => format!("{}-before-{number}", self.name),
            Some(When::After(number)) => format!("{}-after-{number}", self.name),
        });
        let agent_pid = Arc::new(OnceLock::new());
        let writes = record_writes(&namespace, when, Arc::clone(&agent_pid));
        let agent = self.start(&namespace);
        agent_pid.set(agent.pid()).unwrap();
        let mut run = Run { scenario: self, namespace: &namespace, agent, was_killed: false };
        let mut snapshots: Vec<Vec<Value>> =
            self.steps.iter().map(|step| run.execute(step)).collect();
        assert_eq!(run.was_killed, when.is_some(), "{when:?}");
        let writes = writes.lock().unwrap().clone();
        // The agent writes the last counts when it ends.
        run.agent.stop();
        snapshots.push(snapshot(&namespace.name, self.left_out));
        RunResult { snapshots, writes }
    }

    fn start(&self, namespace: &ProxiedNamespace) -> Agent {
        let arguments = (self.arguments)(&namespace.name);
        let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
        Agent::start_alone(&namespace.agent, &arguments)
    }

    /// Kills the agent before and after every write, with several runs at once.
    fn run_all(&self) {
        let undisturbed = self.run(None);
        assert!(undisturbed.writes.len() >= self.min_writes, "{:?}", undisturbed.writes);
        let numbers = 1..=undisturbed.writes.len();
        let cases = numbers.flat_map(|number| [When::Before(number), When::After(number)]);
        let cases = Mutex::new(cases.collect::<VecDeque<When>>());
        thread::scope(|scope| {
            for _ in 0..CONCURRENT_RUNS {
                scope.spawn(|| {
                    while let Some(when) = { cases.lock().unwrap().pop_front() } {
                        self.run(Some(when)).assert_equals(&undisturbed, when);
                    }
                });
            }
        });
    }
}

// === impl RunResult ===

impl RunResult {
    #[track_caller]
    fn assert_equals(&self, undisturbed: &Self, when: When) {
        let pairs = self.snapshots.iter().zip(&undisturbed.snapshots);
        for (number, (objects, expected)) in pairs.enumerate() {
            let differences = differences("", &json!(objects), &json!(expected));
            assert!(differences.is_empty(), "{when:?}, after step {number}: {differences:#?}");
        }
        // Several objects are written at once, so the order can differ.
        let sorted = |writes: &[String]| {
            let mut writes = writes.to_vec();
            writes.sort_unstable();
            writes
        };
        assert!(
            sorted(&self.writes) == sorted(&undisturbed.writes),
            "{when:?}: the writes are {:#?}, but undisturbed {:#?}",
            self.writes,
            undisturbed.writes,
        );
    }
}

// === impl Run ===

impl Run<'_> {
    /// Executes a step. Returns the objects after it.
    fn execute(&mut self, step: &Step) -> Vec<Value> {
        let namespace = &self.namespace.name;
        (step.change)(Kubectl::new(admin(), namespace));
        wait_for(TIMEOUT, "the step is done", || {
            if !self.was_killed && self.agent.has_exited() {
                self.was_killed = true;
                self.agent = self.scenario.start(self.namespace);
            }
            let objects = snapshot(namespace, self.scenario.left_out);
            Ok(((step.is_done)(&objects, &self.agent) && self.agent.is_idle()).then_some(objects))
        })
        .unwrap_or_else(|error| panic!("{namespace}: {error}: {}", self.agent.describe()))
    }
}

fn of_kind<'a>(objects: &'a [Value], kind: &str) -> Vec<&'a Value> {
    objects.iter().filter(|object| object["kind"] == kind).collect()
}

/// The policy, if its status belongs to the current generation.
fn current_policy(objects: &[Value]) -> Option<&Value> {
    let policy = *of_kind(objects, "WorkloadNetworkPolicy").first()?;
    is_current(policy).then_some(policy)
}

const LIFECYCLE: [Step; 4] = [
    Step {
        change: |kubectl| {
            kubectl.apply(&promoted("deployment-web-egress"));
        },
        is_done: |objects, _| objects.len() == 1 && current_policy(objects).is_some(),
    },
    Step {
        change: |kubectl| {
            kubectl.patch("wnp/deployment-web-egress", &json!({"spec": {"mode": "protect"}}));
        },
        is_done: |objects, _| objects.len() == 2 && current_policy(objects).is_some(),
    },
    Step {
        change: |kubectl| {
            let violation = json!({"status": {"violationCount": 1, "activeViolationCount": 1, "violations": [{
                "id": "0a1b2c3d", "direction": "Egress", "source": {"kind": "Deployment", "name": "web"},
                "dest": {"kind": "Deployment", "name": "cache"}, "protocol": "TCP", "dstPort": 6379,
                "action": "protect", "reason": "NoRule", "count": 1,
                "firstSeen": "2026-09-01T08:00:00Z", "lastSeen": "2026-09-01T08:00:00Z",
            }]}});
            kubectl.patch_status("wnp/deployment-web-egress", &violation);
            kubectl.run("annotate wnp/deployment-web-egress networkenforcer.kubewarden.io/acknowledge-0a1b2c3d=known");
        },
        is_done: |objects, _| {
            current_policy(objects).is_some_and(|policy| {
                policy["metadata"].get("annotations").is_none()
                    && policy["status"]["acknowledgedViolations"][0]["reason"] == "known"
            })
        },
    },
    Step {
        change: |kubectl| {
            kubectl.run("delete wnp/deployment-web-egress");
        },
        is_done: |objects, _| objects.is_empty(),
    },
];

/// Arguments for an agent that learns from the recording of the demo, with `namespace` instead of
/// `shop`. Other namespaces get no proposals.
fn replay_arguments(namespace: &str) -> Vec<String> {
    let recording = include_str!("../../../docs/demo/flows.jsonl").replace("shop", namespace);
    let path = ControlPlane::shared().folder().join(format!("{namespace}.jsonl"));
    fs::write(&path, recording).unwrap();
    vec![
        "--provider-name=replay".to_owned(),
        format!("--provider-endpoint={}", path.display()),
        format!("--learning-include-namespaces={namespace}"),
        "--learning-flush-interval=2s".to_owned(),
        // The lease stores until when everything learned is written.
        "--leader-elect".to_owned(),
        "--pod-name=one".to_owned(),
        format!("--namespace={namespace}"),
    ]
}

/// IDs depend on the name of the namespace, and flows that are read again are counted again.
const VARYING_FIELDS: [&str; 2] = ["id", "count"];

/// Number of flows in the recording.
const FLOWS: u64 = 389;

/// The number of flows that the agent received, including those from before the restart.
fn all_flows(agent: &Agent) -> Option<u64> {
    let [new, before] = ["flows_received", "flows_before_resume"];
    Some(agent.metric(new)? + agent.metric(before)?)
}

const LEARNING: [Step; 1] = [Step {
    change: |_| {},
    is_done: |objects, agent| {
        let has_conditions = |one: &&&Value| one["status"]["conditions"].is_array();
        let proposals = of_kind(objects, "WorkloadNetworkPolicyProposal");
        proposals.iter().filter(has_conditions).count() == 5
            && agent.has_ended()
            && all_flows(agent) == Some(FLOWS)
    },
}];

/// A user promotes a proposal, protects with the policy, acknowledges a violation and deletes the
/// policy.
#[test]
#[ignore = "slow; `make test-all` runs it"]
fn another_agent_continues_the_lifecycle_of_a_policy() {
    let lifecycle = Scenario {
        name: "lifecycle",
        arguments: |_| Vec::new(),
        steps: &LIFECYCLE,
        min_writes: 7,
        left_out: &[],
    };
    lifecycle.run_all();
}

#[test]
#[ignore = "slow; `make test-all` runs it"]
fn another_agent_continues_learning() {
    let learning = Scenario {
        name: "learning",
        arguments: replay_arguments,
        steps: &LEARNING,
        min_writes: 10,
        left_out: &VARYING_FIELDS,
    };
    learning.run_all();
}

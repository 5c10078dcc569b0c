//! The agent while it learns a large cluster, and then on an ordinary day, when all traffic is
//! known: the section `agent` of `xtask bench`.

use std::path::Path;
use std::time::Duration;

use futures_util::{StreamExt as _, stream};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::api::{ListParams, Patch, PatchParams};
use kube::{Api, ResourceExt as _};
use netenf_api::WorkloadNetworkPolicyProposal;
use netenf_api::metadata::PROMOTE_LABEL;
use netenf_testkit::benchmark::{self, at_most, grouped, scaled, table, targets};
use netenf_testkit::generate::Traffic;
use serde_json::json;
use tokio::task::block_in_place;
use tokio::time::{Instant, sleep};

use super::feed::FlowWriter;
use super::usage::Usage;
use super::{Cluster, count, start_agent};
use crate::agent::Agent;

/// The time for which the agent is measured without flows.
const IDLE: Duration = Duration::from_secs(10);

/// The time limit for writing all objects.
const WRITING: Duration = Duration::from_mins(45);

/// Flows a second on an ordinary day.
const KNOWN_RATE: u64 = 1_000;

/// The seconds for which known flows are measured: the interval of counts, in which each object is
/// written once.
const MEASURED: usize = 600;

/// The seconds of known flows before that. The first counts are due after ten minutes, and the API
/// server needs some more for them.
const WARM_UP: usize = 240;

/// The status interval in seconds, in which a policy with violations is written once.
const STATUS_INTERVAL: usize = 30;

/// The agent at the start of a phase.
struct Phase<'a> {
    agent: &'a Agent,
    start: Instant,
    usage: Usage,
    writes: u64,
}

/// An agent that gets known flows.
struct SteadyState<'a> {
    agent: &'a Agent,
    /// The number of all flows so far.
    sent: u64,
}

/// What is measured in a phase.
struct Measured {
    row: String,
    cores: f64,
    /// The peak memory since the agent's start, in MB.
    peak: f64,
}

/// What is measured of one agent.
struct Run {
    tables: String,
    learning: Measured,
    monitoring: Measured,
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "a benchmark"]
async fn figures() {
    // Both agents run at the same time, each with its own API server, so they get the same noise.
    let release = Agent::compared_program().map(|program| {
        let runtime = tokio::runtime::Handle::current();
        std::thread::spawn(move || runtime.block_on(measure(&program)))
    });
    let now = measure(&Agent::program()).await;
    let mut ratios = Vec::new();
    if let Some(release) = release.map(|thread| block_in_place(|| thread.join().unwrap())) {
        eprintln!("the release:\n\n{}", release.tables);
        for (mode, now, release) in [
            ("learning", &now.learning, &release.learning),
            ("monitor mode", &now.monitoring, &release.monitoring),
        ] {
            let figure = |name| format!("known flows, {mode}: {name}, relative to the release");
            ratios.push(at_most(&figure("CPU time"), now.cores / release.cores, 0.1));
            ratios.push(at_most(&figure("peak memory"), now.peak / release.peak, 0.6));
        }
    }
    let ratios = if ratios.is_empty() { String::new() } else { targets(ratios) };
    let rule = format!("kB for a protecting rule | {:.1}", memory_of_a_rule().await);
    benchmark::publish(&(now.tables + &table("figure | measured", [rule]) + &ratios));
}

async fn measure(program: &Path) -> Run {
    let traffic = Traffic {
        flows: scaled(1_200_000) as u64,
        workloads: scaled(2_000),
        replicas: 9,
        edges: scaled(2_000) * scaled(50),
        namespaces: scaled(50),
        nodes: scaled(100),
        rate: 20_000,
        ..Traffic::default()
    };
    let Cluster { plane: _plane, client, account, agent, feed, pods } =
        Cluster::start(program, &traffic, &[]).await;
    let phase = Phase::start(&agent);
    sleep(IDLE).await;
    let mut rows = vec![phase.end("idle, nothing learned").row];

    let phase = Phase::start(&agent);
    let mut new_flows = feed.open(&traffic, 0);
    let seconds = block_in_place(|| new_flows.send(traffic.flows)).as_secs_f64();
    let name = format!("learning from {} flows a second", grouped(traffic.flows as f64 / seconds));
    rows.push(phase.end(&name).row);

    let phase = Phase::start(&agent);
    wait_until_written(&agent, Some(traffic.flows)).await;
    rows.push(phase.end("until everything is written").row);

    // The same conversations again, which go through all edges in turn.
    let known = Traffic { flows: u64::MAX, rate: KNOWN_RATE, ..traffic.clone() };
    let mut steady = SteadyState { agent: &agent, sent: traffic.flows };
    let learning = steady.measure(feed.open(&known, 2), WARM_UP, MEASURED, "learning");
    rows.push(learning.row.clone());
    let sizes = [pods as u64, traffic.workloads as u64]
        .into_iter()
        .chain(["netenf_edges", "netenf_proposals_learned"].map(|name| count(&agent, name)));
    let sizes: Vec<_> = sizes.map(grouped).collect();

    let phase = Phase::start(&agent);
    promote_all(&client, "monitor").await;
    // An earlier release can lose its Lease here, and then begins a new term.
    wait_until_written(&agent, if program == Agent::program() { Some(steady.sent) } else { None })
        .await;
    rows.push(phase.end("promoting all proposals").row);
    let left: Api<WorkloadNetworkPolicyProposal> = Api::all(client);
    assert_eq!(left.list_metadata(&ListParams::default()).await.unwrap().items.len(), 0);

    // A new agent has the memory of an ordinary day, without the peak of the promotion.
    drop(agent);
    let agent = start_agent(program, &account, &feed, &[]).await;
    let allowed = Traffic { external: 0, drops: 0, probes: 0, ..traffic.clone() };
    let phase = Phase::start(&agent);
    block_in_place(|| feed.open(&allowed, 40).send(allowed.flows));
    rows.push(phase.end("after a restart, all edges again").row);
    wait_until_written(&agent, Some(allowed.flows)).await;

    let mut steady = SteadyState { agent: &agent, sent: allowed.flows };
    let allowed = feed.open(&Traffic { flows: u64::MAX, rate: KNOWN_RATE, ..allowed }, 42);
    let monitoring = steady.measure(allowed, WARM_UP, MEASURED, "in monitor mode");
    rows.push(monitoring.row.clone());

    // No rule allows the flows to outside addresses, those from nodes, or those that another policy
    // drops.
    let name = format!("of which {} % have no rule", known.external + known.probes + known.drops);
    rows.push(
        steady.measure(feed.open(&known, 57), STATUS_INTERVAL, 4 * STATUS_INTERVAL, &name).row,
    );
    wait_until_written(&agent, Some(steady.sent)).await;
    let tables = table("phase | seconds | memory MB | peak MB | cores | write requests", rows)
        + &table("pods | workloads | edges | proposals", [sizes.join(" | ")]);
    Run { tables, learning, monitoring }
}

/// Waits until the agent leads and writes no more. If `flows` is given, it must have received exactly
/// those, and must not lose its Lease.
async fn wait_until_written(agent: &Agent, flows: Option<u64>) {
    let (start, mut writes) = (Instant::now(), None);
    loop {
        let is_leader = count(agent, "netenf_leader") == 1;
        assert!(is_leader || flows.is_none(), "the agent has lost its Lease");
        let has_all = flows.is_none_or(|flows| count(agent, "netenf_flows_received") == flows);
        let is_done = is_leader && has_all && agent.is_idle();
        let earlier = std::mem::replace(&mut writes, is_done.then(|| agent.writes()));
        if is_done && earlier == writes {
            return;
        }
        assert!(start.elapsed() < WRITING, "flows were lost, or not everything is written");
        // Each question costs the agent CPU time, so they are rare.
        sleep(Duration::from_secs(2)).await;
    }
}

/// Promotes all proposals.
async fn promote_all(client: &kube::Client, mode: &str) {
    let promotion = &Patch::Merge(json!({"metadata": {"labels": {PROMOTE_LABEL: mode}}}));
    let all: Api<WorkloadNetworkPolicyProposal> = Api::all(client.clone());
    let proposals = all.list_metadata(&ListParams::default()).await.unwrap().items;
    let promotions = stream::iter(&proposals).for_each_concurrent(4, |proposal| async move {
        let api: Api<WorkloadNetworkPolicyProposal> =
            Api::namespaced(client.clone(), &proposal.namespace().unwrap());
        api.patch_metadata(&proposal.name_any(), &PatchParams::default(), promotion).await.unwrap();
    });
    promotions.await;
}

/// Protects all workloads of a smaller cluster, and lets the agent evaluate some connections.
/// Returns the kB that a rule adds.
async fn memory_of_a_rule() -> f64 {
    let traffic = Traffic {
        flows: scaled(100_000) as u64 + KNOWN_RATE,
        workloads: scaled(200),
        edges: scaled(200) * scaled(50),
        namespaces: scaled(10),
        ..Traffic::default()
    };
    let Cluster { plane: _plane, client, agent, feed, .. } =
        Cluster::start(&Agent::program(), &traffic, &["--learning-flush-interval=1s"]).await;
    let (mut flows, learned) = (feed.open(&traffic, 0), traffic.flows - KNOWN_RATE);
    block_in_place(|| flows.send(learned));
    wait_until_written(&agent, Some(learned)).await;
    let all: Api<WorkloadNetworkPolicyProposal> = Api::all(client.clone());
    let proposals = all.list(&ListParams::default()).await.unwrap().into_iter();
    let rules: usize = proposals.map(|proposal| proposal.status.unwrap().rules.len()).sum();
    let before = Usage::of(agent.id()).memory;
    promote_all(&client, "protect").await;
    wait_until_written(&agent, Some(learned)).await;
    block_in_place(|| flows.send(KNOWN_RATE));
    wait_until_written(&agent, Some(traffic.flows)).await;
    let native: Api<NetworkPolicy> = Api::all(client);
    let protected = native.list_metadata(&ListParams::default()).await.unwrap().items.len();
    assert!(protected >= traffic.workloads, "only {protected} policies protect");
    (Usage::of(agent.id()).memory - before) * 1e3 / rules as f64
}

impl SteadyState<'_> {
    /// Sends flows for `warm_up` seconds, and then measures for `seconds`.
    fn measure(
        &mut self,
        mut flows: FlowWriter,
        warm_up: usize,
        seconds: usize,
        name: &str,
    ) -> Measured {
        let [before, measured] = [warm_up, seconds].map(|time| KNOWN_RATE * scaled(time) as u64);
        self.sent += before + measured;
        block_in_place(|| {
            flows.send(before);
            let phase = Phase::start(self.agent);
            flows.send(measured);
            phase.end(&format!("{} known flows a second, {name}", grouped(KNOWN_RATE)))
        })
    }
}

impl<'a> Phase<'a> {
    fn start(agent: &'a Agent) -> Self {
        Self { agent, start: Instant::now(), usage: Usage::of(agent.id()), writes: agent.writes() }
    }

    #[expect(clippy::print_stderr, reason = "shows the progress of a run that takes over an hour")]
    fn end(self, name: &str) -> Measured {
        let Usage { memory, peak, processor } = Usage::of(self.agent.id());
        let seconds = self.start.elapsed().as_secs_f64();
        let cores = processor.saturating_sub(self.usage.processor).as_secs_f64() / seconds;
        let writes = grouped(self.agent.writes() - self.writes);
        let row =
            format!("{name} | {seconds:.0} | {memory:.0} | {peak:.0} | {cores:.3} | {writes}");
        eprintln!("agent {}: {row}", self.agent.id());
        Measured { row, cores, peak }
    }
}

//! The agent while it learns a large cluster: the section `agent` of `xtask bench`.

use std::fs::File;
use std::io::Write as _;
use std::path::Path;
use std::time::Duration;

use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::api::{ListParams, Patch, PatchParams};
use kube::{Api, ResourceExt as _};
use netenf_api::WorkloadNetworkPolicyProposal;
use netenf_api::metadata::PROMOTE_LABEL;
use netenf_testkit::benchmark::{self, at_most, grouped, scaled, table, targets};
use netenf_testkit::generate::{self, RecordingFormat, Traffic};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::usage::Usage;
use super::{Cluster, FLUSHES, LONG, count};
use crate::agent::Agent;
use crate::eventually;

/// The time for which the agent is measured without flows.
const IDLE: Duration = Duration::from_secs(10);

/// The agent at the start of a phase.
struct Phase<'a> {
    agent: &'a Agent,
    start: Instant,
    usage: Usage,
    writes: u64,
}

/// What is measured of one agent.
struct Run {
    tables: String,
    /// The peak memory, in MB.
    peak: f64,
    /// The milliseconds for the flush of one new edge.
    flush: f64,
    /// The kB that a rule adds in protect mode.
    rule: f64,
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "a benchmark"]
async fn figures() {
    let row =
        |name, run: &Run| format!("{name} | {:.0} | {:.1} | {:.1}", run.peak, run.flush, run.rule);
    let now = measure(&Agent::program()).await;
    let (mut rows, mut ratios) = (vec![row("now", &now)], String::new());
    if let Some(program) = Agent::compared_program() {
        let release = measure(&program).await;
        rows.push(row("of the release", &release));
        ratios = targets([
            at_most("peak memory: % of the release's", 100.0 * now.peak / release.peak, 33.0),
            at_most("flush: % of the release's", 100.0 * now.flush / release.flush, 1.0),
        ]);
    }
    let agents =
        table("agent | peak MB | flush of one new edge, ms | kB for a protecting rule", rows);
    benchmark::publish(&(now.tables + &agents + &ratios));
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
    let Cluster { plane, agent, feed, pods, .. } = Cluster::start(program, &traffic, &[]).await;
    let mut rows = vec![idle_row(&agent, "idle, nothing learned").await];

    let phase = Phase::start(&agent);
    // The recording does not end while this is open.
    let mut pipe = File::options().write(true).open(feed.path()).unwrap();
    let flow_writer = feed.write(&traffic);
    eventually(LONG, "all flows are sent", || flow_writer.is_finished()).await;
    let rate = traffic.flows as f64 / flow_writer.join().unwrap().as_secs_f64();
    rows.push(phase.row(&format!("{} flows a second", grouped(rate))));

    let phase = Phase::start(&agent);
    // Each question costs the agent CPU time, so they are rare.
    while count(&agent, "netenf_flows_received") < traffic.flows || !agent.is_idle() {
        assert!(phase.start.elapsed() < LONG, "not everything is written");
        sleep(Duration::from_secs(1)).await;
    }
    rows.push(phase.row("until everything is written"));
    rows.push(idle_row(&agent, "idle, everything learned").await);

    assert_eq!(count(&agent, "netenf_flows_received"), traffic.flows, "flows were lost");
    let tables = table("phase | seconds | memory MB | peak MB | cores | write requests", rows)
        + &totals(&agent, pods, traffic.workloads);
    let flush = flush_of_one_edge(&agent, &traffic, &mut pipe).await;
    let peak = Usage::of(agent.id()).peak;
    drop((pipe, agent, plane));
    Run { tables, peak, flush, rule: memory_of_a_rule(program).await }
}

/// Protects all workloads of a smaller cluster, and lets the agent evaluate some connections.
async fn memory_of_a_rule(program: &Path) -> f64 {
    let traffic = Traffic {
        flows: scaled(100_000) as u64,
        workloads: scaled(200),
        edges: scaled(200) * scaled(50),
        namespaces: scaled(10),
        ..Traffic::default()
    };
    let Cluster { plane: _plane, client, agent, feed, .. } =
        Cluster::start(program, &traffic, &["--learning-flush-interval=1s"]).await;
    let mut pipe = File::options().write(true).open(feed.path()).unwrap();
    let flow_writer = feed.write(&traffic);
    eventually(LONG, "all is written", || {
        count(&agent, "netenf_flows_received") == traffic.flows && agent.is_idle()
    })
    .await;
    flow_writer.join().unwrap();
    let (before, mut rules) = (Usage::of(agent.id()).memory, 0);
    let promotion = Patch::Merge(json!({"metadata": {"labels": {PROMOTE_LABEL: "protect"}}}));
    let all: Api<WorkloadNetworkPolicyProposal> = Api::all(client.clone());
    for proposal in all.list(&ListParams::default()).await.unwrap() {
        let api: Api<WorkloadNetworkPolicyProposal> =
            Api::namespaced(client.clone(), &proposal.namespace().unwrap());
        api.patch(&proposal.name_any(), &PatchParams::default(), &promotion).await.unwrap();
        rules += proposal.status.unwrap().rules.len();
    }
    eventually(LONG, "all is promoted", || agent.is_idle()).await;
    flush_of_one_edge(&agent, &traffic, &mut pipe).await;
    let native: Api<NetworkPolicy> = Api::all(client);
    let protected = native.list_metadata(&ListParams::default()).await.unwrap().items.len();
    assert!(protected >= traffic.workloads, "only {protected} policies protect");
    (Usage::of(agent.id()).memory - before) * 1e3 / rules as f64
}

/// The median of the milliseconds, for connections between two known pods to new ports.
async fn flush_of_one_edge(agent: &Agent, traffic: &Traffic, pipe: &mut File) -> f64 {
    let mut sample = Vec::new();
    generate::write(
        RecordingFormat::Hubble,
        &Traffic { flows: 500, ..traffic.clone() },
        &mut sample,
    )
    .unwrap();
    let mut lines = serde_json::Deserializer::from_slice(&sample).into_iter::<Value>().flatten();
    let is_opening = |flow: &Value| {
        flow["l4"]["TCP"]["flags"] == json!({"SYN": true})
            && flow["verdict"] == "FORWARDED"
            && ["source", "destination"].iter().all(|end| flow[end]["pod_name"].is_string())
    };
    let mut line = lines.find(|line| is_opening(&line["flow"])).unwrap();
    let sum = |part| agent.value(&format!("netenf_flush_{part}_seconds_sum")).unwrap();
    let (seconds, mut times) = (|| sum("pause") + sum("duration"), Vec::new());
    for port in 1..=5 {
        let (before, flushes) = (seconds(), count(agent, FLUSHES));
        line["flow"]["l4"]["TCP"]["destination_port"] = port.into();
        writeln!(pipe, "{line}").unwrap();
        eventually(LONG, "the edge is flushed", || {
            count(agent, "netenf_flows_received") == traffic.flows + port
                && count(agent, FLUSHES) > flushes
        })
        .await;
        times.push((seconds() - before) * 1e3 / (count(agent, FLUSHES) - flushes) as f64);
    }
    benchmark::median(times)
}

async fn idle_row(agent: &Agent, name: &str) -> String {
    let phase = Phase::start(agent);
    sleep(IDLE).await;
    phase.row(name)
}

/// The table of the cluster's size, and of what the agent did in all phases.
fn totals(agent: &Agent, pods: usize, workloads: usize) -> String {
    let mean_milliseconds = |histogram: &str| {
        let [sum, samples] = ["sum", "count"]
            .map(|part| agent.value(&format!("netenf_{histogram}_{part}")).unwrap());
        grouped(sum / samples * 1e3)
    };
    let cells = [
        grouped(pods),
        grouped(workloads),
        grouped(count(agent, "netenf_edges")),
        grouped(count(agent, "netenf_proposals_learned")),
        mean_milliseconds("flush_duration_seconds"),
        mean_milliseconds("flush_pause_seconds"),
    ];
    let header = "pods | workloads | edges | proposals | mean flush ms | mean pause ms";
    table(header, [cells.join(" | ")])
}

impl<'a> Phase<'a> {
    fn start(agent: &'a Agent) -> Self {
        Self { agent, start: Instant::now(), usage: Usage::of(agent.id()), writes: agent.writes() }
    }

    /// Ends the phase, and returns its row of the table.
    fn row(self, name: &str) -> String {
        let Usage { memory, peak, processor } = Usage::of(self.agent.id());
        let seconds = self.start.elapsed().as_secs_f64();
        let cores = processor.saturating_sub(self.usage.processor).as_secs_f64() / seconds;
        let writes = grouped(self.agent.writes() - self.writes);
        format!("{name} | {seconds:.0} | {memory:.0} | {peak:.0} | {cores:.2} | {writes}")
    }
}

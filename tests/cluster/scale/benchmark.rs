//! The agent while it learns a large cluster: the section `agent` of `xtask bench`.

use std::time::Duration;

use netenf_testkit::benchmark::{self, grouped, scaled, table};
use netenf_testkit::generate::Traffic;
use tokio::time::{Instant, sleep};

use super::usage::Usage;
use super::{Cluster, LONG, count};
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

#[tokio::test(flavor = "multi_thread")]
#[ignore = "a benchmark"]
async fn figures() {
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
    let Cluster { plane: _plane, agent, feed, pods, .. } = Cluster::start(&traffic, &[]).await;
    let mut rows = vec![idle_row(&agent, "idle, nothing learned").await];

    let phase = Phase::start(&agent);
    let flow_writer = feed.write(&traffic);
    eventually(LONG, "all flows are sent", || flow_writer.is_finished()).await;
    let rate = traffic.flows as f64 / flow_writer.join().unwrap().as_secs_f64();
    rows.push(phase.row(&format!("{} flows a second", grouped(rate))));

    let phase = Phase::start(&agent);
    // Each question costs the agent CPU time, so they are rare.
    while !agent.has_ended() {
        assert!(phase.start.elapsed() < LONG, "not everything is written");
        sleep(Duration::from_secs(1)).await;
    }
    rows.push(phase.row("until everything is written"));
    rows.push(idle_row(&agent, "idle, everything learned").await);

    assert_eq!(count(&agent, "netenf_flows_received"), traffic.flows, "flows were lost");
    let header = "phase | seconds | memory MB | peak MB | cores | write requests";
    benchmark::publish(&(table(header, rows) + &totals(&agent, pods, traffic.workloads)));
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

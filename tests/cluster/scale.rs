//! The agent under load: its API requests, memory and processor time.
//!
//! The test checks the number of writes in a small cluster. `make bench-agent` measures a large
//! one, for docs/performance.md.
#![expect(clippy::print_stdout, reason = "the benchmark prints its results")]
#![expect(
    clippy::cast_possible_truncation,
    clippy::cast_precision_loss,
    clippy::cast_sign_loss,
    reason = "all counts are small enough"
)]

use std::collections::HashMap;
use std::time::Duration;

use kube::api::{Api, DynamicObject, ListParams, PostParams};
use kube::core::GroupVersionKind;
use kube::discovery::ApiResource;
use netenf_testkit::control_plane::{ControlPlane, Options};
use netenf_testkit::generate::{GeneratedCluster, Traffic};
use serde_json::Value;
use tokio::time::{Instant, sleep};

use self::feed::Feed;
use self::usage::Usage;
use crate::agent::{Agent, account};
use crate::{connect, eventually, new_plane};

mod feed;
pub(crate) mod usage;
pub(crate) mod workloads;
mod write_counter;

/// Time limit for slow machines.
const LONG: Duration = Duration::from_mins(10);

const FLUSHES: &str = "netenf_flush_duration_seconds_count";

/// A generated cluster, and an agent that learns from `feed`.
struct Cluster {
    plane: ControlPlane,
    client: kube::Client,
    agent: Agent,
    feed: Feed,
    pods: usize,
}

impl Cluster {
    async fn start(traffic: &Traffic, arguments: &[&str]) -> Self {
        let plane = new_plane(Options::default());
        let client = connect(plane.admin()).await;
        let cluster = GeneratedCluster::of(traffic).unwrap();
        let pods = workloads::create(&client, &cluster).await;
        let feed = Feed::new(plane.folder());
        let endpoint = format!("--provider-endpoint={}", feed.path().display());
        let account = account(&plane);
        let replay = ["--provider-name=replay", &endpoint];
        let agent = Agent::start_with(&account, "one", &[&replay, arguments].concat());
        eventually(LONG, "the agent leads", || count(&agent, "netenf_leader") == 1).await;
        Self { plane, client, agent, feed, pods }
    }
}

fn count(agent: &Agent, metric: &str) -> u64 {
    agent.value(metric).unwrap_or_default() as u64
}

fn proposals(client: &kube::Client) -> Api<DynamicObject> {
    let kind = GroupVersionKind::gvk(
        netenf_api::GROUP,
        netenf_api::VERSION,
        "WorkloadNetworkPolicyProposal",
    );
    Api::all_with(client.clone(), &ApiResource::from_gvk(&kind))
}

/// For any number of flows, each flush writes an object and its status at most once, and only if
/// they changed.
#[tokio::test(flavor = "multi_thread")]
async fn writes_only_changes_under_load() {
    let traffic = Traffic {
        flows: 20_000,
        workloads: 60,
        edges: 600,
        namespaces: 4,
        nodes: 5,
        rate: 2_000,
        ..Traffic::default()
    };
    // Saving the counts is one more flush, up to a status interval after the last flow.
    let intervals = ["--learning-flush-interval=1s", "--wnp-status-update-interval=1h"];
    let Cluster { plane: _plane, client, agent, feed, .. } =
        Cluster::start(&traffic, &intervals).await;
    let counter = write_counter::WriteCounter::start(proposals(&client)).await;
    let before = agent.writes();
    let flow_writer = feed.write(&traffic);
    eventually(LONG, "all flows are learned", || agent.has_ended()).await;
    flow_writer.join().unwrap();

    assert_eq!(count(&agent, "netenf_flows_received"), traffic.flows, "flows were lost");
    let changes = counter.wait_for(agent.writes() - before).await;
    let flushes = count(&agent, FLUSHES);
    assert!(flushes >= 3, "only {flushes} flushes");
    for (name, changes) in &changes {
        changes.assert_all_needed(name);
        let most = changes.specs.max(changes.statuses) as u64;
        assert!(most <= flushes, "{name:?} was written {most} times in {flushes} flushes");
    }
    assert!(changes.len() > 100, "only {} proposals", changes.len());

    // Without flows, the agent writes nothing.
    let counts = || (agent.writes(), count(&agent, FLUSHES));
    let before = counts();
    sleep(Duration::from_secs(3)).await;
    assert_eq!(counts(), before);
}

/// Prints a row of the table.
fn print_row(what: &str, usage: Usage, before: Usage, wall: Duration, rest: &str) {
    let processor = usage.processor.saturating_sub(before.processor);
    let share = processor.as_secs_f64() / wall.as_secs_f64();
    let Usage { memory, peak, .. } = usage;
    println!("| {what} | {memory:.0} | {peak:.0} | {share:.3} | {rest} |");
}

/// Prints the figures for docs/performance.md.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "a benchmark: make bench-agent"]
async fn figures() {
    let traffic = Traffic {
        flows: 1_200_000,
        workloads: 2_000,
        replicas: 9,
        edges: 100_000,
        namespaces: 50,
        nodes: 100,
        rate: 20_000,
        ..Traffic::default()
    };
    let start = Instant::now();
    let Cluster { plane: _plane, client, agent, feed, pods } = Cluster::start(&traffic, &[]).await;
    eprintln!("{pods} pods exist after {:.0?}", start.elapsed());
    println!("| phase | RSS MB | peak MB | cores | API writes |\n|---|---|---|---|---|");
    let idle = idle(&agent, "idle, nothing learned").await;

    let start = Instant::now();
    let mut loaded = idle;
    let flow_writer = feed.write(&traffic);
    while !flow_writer.is_finished() {
        let second = Usage::of(agent.id());
        sleep(Duration::from_secs(1)).await;
        loaded = Usage::of(agent.id());
        let depth = agent.value("netenf_queue_depth").unwrap();
        eprintln!(
            "{:.0?}: {:.0} MB, {:.0?} of a second, {} writes, {depth} wait",
            start.elapsed(),
            loaded.memory,
            loaded.processor.saturating_sub(second.processor),
            agent.writes(),
        );
    }
    let write_time = flow_writer.join().unwrap();
    print_row("20,000 flows a second", loaded, idle, write_time, &agent.writes().to_string());
    let start = Instant::now();
    eventually(LONG, "everything is written", || agent.has_ended()).await;
    let written = Usage::of(agent.id());
    print_row(
        "until all is written",
        written,
        loaded,
        start.elapsed(),
        &agent.writes().to_string(),
    );
    self::idle(&agent, "idle, all learned").await;
    println!(
        "\nflows were sent in {write_time:.1?}; the remaining objects were written in {:.1?}",
        start.elapsed()
    );
    for name in [
        "netenf_flows_received",
        "netenf_edges",
        "netenf_proposals_learned",
        "netenf_flush_duration_seconds_count",
        "netenf_flush_duration_seconds_sum",
    ] {
        println!("{name} {}", agent.value(name).unwrap());
    }
    for line in agent.lines("netenf_api_writes_total") {
        println!("{line}");
    }
    estimate_writes_per_observation(&client, &agent).await;
}

/// Measures the agent for 30 seconds without flows.
async fn idle(agent: &Agent, what: &str) -> Usage {
    let (before, writes) = (Usage::of(agent.id()), agent.writes());
    let wall = Duration::from_secs(30);
    sleep(wall).await;
    let usage = Usage::of(agent.id());
    print_row(what, usage, before, wall, &(agent.writes() - writes).to_string());
    usage
}

/// Estimates the cost of reading and writing an object for every observation, with the same number
/// of workers, objects and the same server.
async fn estimate_writes_per_observation(client: &kube::Client, agent: &Agent) {
    let api = proposals(client);
    let all = api.list(&ListParams::default().limit(512)).await.unwrap();
    let names = all.items.into_iter().map(|one| (one.metadata.namespace, one.metadata.name));
    let names: Vec<(String, String)> =
        names.map(|(namespace, name)| (namespace.unwrap(), name.unwrap())).collect();
    let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(
        netenf_api::GROUP,
        netenf_api::VERSION,
        "WorkloadNetworkPolicyProposal",
    ));
    let (start, mut workers) = (Instant::now(), tokio::task::JoinSet::new());
    for share in names.chunks(names.len().div_ceil(8)) {
        let (client, resource, share) = (client.clone(), resource.clone(), share.to_vec());
        workers.spawn(async move {
            for (namespace, name) in share {
                let api =
                    Api::<DynamicObject>::namespaced_with(client.clone(), &namespace, &resource);
                let mut found = api.get(&name).await.unwrap();
                found.data["status"]["learnedSince"] = Value::Null;
                api.replace_status(&name, &PostParams::default(), &found).await.unwrap();
            }
        });
    }
    workers.join_all().await;
    let rate = names.len() as f64 / start.elapsed().as_secs_f64();
    let received = agent.value("netenf_flows_received").unwrap();
    let (requests, hours) = (2.0 * received, received / rate / 3600.0);
    println!(
        "\nread and written back one by one: {rate:.0} objects a second; one for each of the {received} \
         observations: {requests} requests in {hours:.1} hours, instead of {}",
        agent.writes()
    );
}

/// Values by namespace and name.
type ByName<T> = HashMap<(String, String), T>;

//! The agent under load: its API requests, memory and processor time.
//!
//! The tests check writes and memory in small clusters. The benchmarks measure large ones.
#![expect(
    clippy::cast_possible_truncation,
    clippy::cast_precision_loss,
    clippy::cast_sign_loss,
    reason = "all counts are small enough"
)]

use std::collections::HashMap;
use std::time::Duration;

use kube::api::{Api, DynamicObject};
use kube::core::GroupVersionKind;
use kube::discovery::ApiResource;
use netenf_testkit::control_plane::Options;
use netenf_testkit::generate::{GeneratedCluster, Traffic};
use tokio::time::sleep;

use self::feed::Feed;
use crate::agent::{Agent, account};
use crate::{connect, eventually, new_plane};

mod benchmark;
mod feed;
mod live_traffic;
mod monitor_benchmark;
mod neighbors;
pub(crate) mod usage;
pub(crate) mod workloads;
mod write_counter;

/// Time limit for slow machines.
const LONG: Duration = Duration::from_mins(10);

const FLUSHES: &str = "netenf_flush_duration_seconds_count";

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
    let plane = new_plane(Options::default());
    let client = connect(plane.admin()).await;
    workloads::create(&client, &GeneratedCluster::of(&traffic).unwrap()).await;
    let feed = Feed::new(plane.folder());
    let endpoint = format!("--provider-endpoint={}", feed.path().display());
    let arguments = ["--provider-name=replay", &endpoint, "--learning-flush-interval=1s"];
    let agent = Agent::start_with(&account(&plane), "one", &arguments);
    eventually(LONG, "the agent leads", || count(&agent, "netenf_leader") == 1).await;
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

/// Values by namespace and name.
type ByName<T> = HashMap<(String, String), T>;

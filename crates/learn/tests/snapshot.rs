//! Tests the memory of a snapshot with an allocator that counts.

#![allow(missing_docs, clippy::unwrap_used, reason = "a test")]

use std::net::IpAddr;
use std::sync::Arc;

use netenf_learn::{
    Config, Event, FlowEndpoint, Learner, NoObjects, Observation, Provider, ReportedIdentity,
    TcpFlags, Timestamp, Transport, Verdict, WorkloadName,
};

const EDGES: u32 = 100_000;
const WORKLOADS: u32 = 5_000;

fn endpoint(number: u32) -> FlowEndpoint {
    let name = format!("workload-{number}");
    let identity = ReportedIdentity {
        namespace: Some(format!("namespace-{}", number % 100).into()),
        workload: Some(WorkloadName { kind: "Deployment".into(), name: name.as_str().into() }),
        labels: vec![("app".into(), name.into())],
        ..ReportedIdentity::default()
    };
    let address = Some(IpAddr::from((0x0a00_0000 + number).to_be_bytes()));
    FlowEndpoint { identity: Arc::new(identity), address, names: Vec::new() }
}

/// Opens a connection on each of [`EDGES`] edges.
fn observe_all(learner: &mut Learner<NoObjects>, second: i64) {
    let endpoints: Vec<FlowEndpoint> = (0..WORKLOADS).map(endpoint).collect();
    let at = |number: u32| endpoints[usize::try_from(number % WORKLOADS).unwrap()].clone();
    for number in 0..EDGES {
        let (source, destination) = (at(number), at(number / WORKLOADS + number + 1));
        learner.observe(&Observation {
            time: Some(Timestamp::from_seconds(second)),
            transport: Transport::Tcp(TcpFlags::SYN),
            source_port: Some(40_000),
            destination_port: Some(8_080),
            verdict: Verdict::Forwarded,
            reply: Some(false),
            ..Observation::new(Provider::Hubble, Event::Packet, source, destination)
        });
    }
}

/// Learning pauses while a snapshot is taken. The time depends on the machine, so this compares what
/// takes the time: the copied bytes and the number of allocations.
#[test]
fn a_snapshot_of_a_large_cluster_copies_little() {
    let mut learner = Learner::new(Config::default(), NoObjects);
    let learned = allocation_counter::measure(|| observe_all(&mut learner, 1_800_000_000));
    assert_eq!(learner.sizes().edges, usize::try_from(EDGES).unwrap());
    let mut snapshot = None;
    let taken = allocation_counter::measure(|| snapshot = Some(learner.snapshot(None)));
    assert!(taken.count_total < 100, "{taken:?}");
    assert!(taken.bytes_current < learned.bytes_current / 2, "{taken:?} of {learned:?}");

    // Every edge changes while the snapshot exists.
    let changed = allocation_counter::measure(|| observe_all(&mut learner, 1_800_000_001));
    let extra = taken.bytes_current + changed.bytes_current;
    assert!(extra < learned.bytes_current, "{extra} more bytes than {learned:?}");
    let result = netenf_learn::BuildCache::default().update(&snapshot.unwrap(), |_| {});
    assert!(!result.edges.is_empty() && result.edges.iter().all(|edge| edge.observations == 1));
    assert_eq!(result.funnel.received, u64::from(EDGES));
}

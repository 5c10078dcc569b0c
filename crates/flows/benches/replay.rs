//! Measures decoding of recordings, and learning from them: `cargo bench -p netenf-flows`.
#![expect(clippy::unwrap_used, reason = "a benchmark may panic")]

use std::io::Cursor;

use criterion::{BatchSize, Criterion, Throughput};
use netenf_flows::{Input, Options, Record, Replay};
use netenf_learn::{Capabilities, Config, Direction, Learner, NoObjects, PeerKind};
use netenf_testkit::generate::{self, RecordingFormat, Traffic};

/// The number of flows in a recording.
const FLOWS: u64 = 25_000;

/// Each format, with the backend for its flows.
const FORMATS: [(&str, RecordingFormat, Capabilities); 3] = [
    ("hubble", RecordingFormat::Hubble, Capabilities::NETWORK_POLICY),
    ("goldmane", RecordingFormat::Goldmane, Capabilities::NETWORK_POLICY),
    ("ztunnel", RecordingFormat::Ztunnel, MESH),
];

fn recording(format: RecordingFormat) -> Vec<u8> {
    let mut recording = Vec::new();
    let traffic = Traffic { flows: FLOWS, ..Traffic::default() };
    generate::write(format, &traffic, &mut recording).unwrap();
    recording
}

/// Replays a recording, and returns the number of its records.
fn replay(recording: Vec<u8>, mut handle: impl FnMut(&Record)) -> u64 {
    let reader = Box::new(Cursor::new(recording));
    let input = Input::Reader { name: "recording".to_owned(), reader };
    let mut replay = Replay::new(vec![input], Options::default()).unwrap();
    while let Some(item) = replay.next().unwrap() {
        handle(&item.record);
    }
    assert_eq!(replay.summary().bad, 0);
    replay.summary().records
}

/// Passes a record to the learner.
fn learn_record(learner: &mut Learner<NoObjects>, record: &Record) {
    match record {
        Record::Flow(observation) => learner.observe(observation),
        Record::Lost(lost) => learner.add_loss(lost),
        Record::NodeStatus(status) => learner.update_nodes(status),
    }
}

fn learn_records(learner: &mut Learner<NoObjects>, records: &[Record]) {
    for record in records {
        learn_record(learner, record);
    }
}

/// What Istio's policies can express.
const MESH: Capabilities = Capabilities {
    kind: netenf_learn::BackendKind::Istio,
    directions: &[Direction::Ingress],
    protocols: &[netenf_policy::Protocol::Tcp],
    peers: PeerKind::Identity,
};

/// Learns from a recording, and returns the number of proposals.
fn learn(recording: Vec<u8>, backend: Capabilities) -> usize {
    let mut learner = Learner::new(Config { backend, ..Config::default() }, NoObjects);
    replay(recording, |record| learn_record(&mut learner, record));
    learner.result().proposals.len()
}

fn main() {
    let mut criterion = Criterion::default().sample_size(20).configure_from_args();
    let recordings = FORMATS.map(|(name, format, backend)| (name, recording(format), backend));
    let mut group = criterion.benchmark_group("replay");
    for (name, recording, _) in &recordings {
        group.throughput(Throughput::Bytes(recording.len() as u64));
        group.bench_function(*name, |bencher| {
            let replay = |recording| replay(recording, |_| {});
            bencher.iter_batched(|| recording.clone(), replay, BatchSize::PerIteration);
        });
    }
    group.finish();
    let mut group = criterion.benchmark_group("replay and learn");
    for (name, recording, backend) in &recordings {
        group.throughput(Throughput::Bytes(recording.len() as u64));
        group.bench_function(*name, |bencher| {
            let learn = |recording| learn(recording, *backend);
            bencher.iter_batched(|| recording.clone(), learn, BatchSize::PerIteration);
        });
    }
    group.finish();
    let mut group = criterion.benchmark_group("learn again");
    for (name, recording, backend) in recordings {
        let mut learner = Learner::new(Config { backend, ..Config::default() }, NoObjects);
        let mut records = Vec::new();
        replay(recording, |record| records.push(record.clone()));
        learn_records(&mut learner, &records);
        group.throughput(Throughput::Elements(FLOWS));
        group.bench_function(name, |bencher| {
            bencher.iter(|| learn_records(&mut learner, &records));
        });
    }
    group.finish();
    criterion.final_summary();
}

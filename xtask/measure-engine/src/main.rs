//! Measures the engine's memory, and the time of verdicts and updates, on one cluster.
//!
//! Reads from standard input what `tests/peers/knp-oracle measure` reads, and prints the same
//! figures: `xtask bench engine` runs both. It is a package of its own, so that the release build of
//! the measured programs needs neither `xtask` nor the dependencies of tests.

#![expect(clippy::unwrap_used, clippy::print_stdout, reason = "a program for measuring")]

use std::collections::BTreeMap;
use std::hint::black_box;
use std::io::BufRead as _;
use std::net::{IpAddr, Ipv4Addr};
use std::time::{Duration, Instant};

use netenf_objects::{Index, object};
use netenf_policy::dns::{Answer, CacheScope, CacheSettings, DnsClient, Record, RecordData};
use netenf_policy::{Cluster, DomainCache, Engine, Packet, Protocol, Snapshot};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The sender of all DNS answers.
const RESOLVER: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

/// An operation to measure. Lines that are none are objects of the cluster.
#[derive(Deserialize)]
#[serde(untagged)]
enum Line {
    Packets { packets: Vec<Sent> },
    Update { update: String, objects: Vec<Value> },
    Answers { pod: (String, String), answers: Vec<(String, IpAddr)> },
}

/// A packet of TCP.
#[derive(Deserialize)]
struct Sent {
    source: IpAddr,
    destination: IpAddr,
    port: u16,
}

#[derive(Serialize)]
struct Measured {
    /// In bytes.
    resident: u64,
    verdicts: Vec<&'static str>,
    verdict: Times,
    updates: BTreeMap<String, Times>,
}

/// Nanoseconds of one operation.
#[derive(Serialize)]
struct Times {
    median: u64,
    p99: u64,
}

fn main() {
    let settings = CacheSettings {
        scope: CacheScope::Pod,
        resolvers: [RESOLVER].into(),
        ..CacheSettings::default()
    };
    let mut engine = Engine::new(Cluster { dns: DomainCache::new(settings), ..Cluster::default() });
    let mut packets = Vec::new();
    let mut updates = Vec::new();
    for line in std::io::stdin().lock().lines() {
        let line = line.unwrap();
        match serde_json::from_str(&line) {
            Ok(Line::Packets { packets: sent }) => packets = sent,
            Ok(Line::Update { update, objects }) => updates.push((update, objects)),
            Ok(Line::Answers { pod, answers }) => resolve(&mut engine, &pod, &answers),
            Err(_) => apply(&mut engine, read(&line)),
        }
    }
    let mut snapshot = engine.publish();
    let resident = resident();
    let (verdicts, verdict) = judge(&snapshot, &packets);
    let mut measured = Measured { resident, verdicts, verdict, updates: BTreeMap::new() };
    for (update, objects) in updates {
        let changes = objects.iter().map(|object| read(&object.to_string()));
        let change = |cluster| {
            timed(|| {
                apply(&mut engine, cluster);
                snapshot = engine.publish();
            })
        };
        let times = times(changes.map(change).collect());
        measured.updates.insert(update, times);
    }
    println!("{}", serde_json::to_string(&measured).unwrap());
}

/// Parses one object into a cluster that contains only it.
fn read(line: &str) -> Cluster {
    let (objects, diagnostics) = object::parse_objects("standard input", line);
    assert_eq!(diagnostics, []);
    Index::of(objects).cluster()
}

fn apply(engine: &mut Engine, cluster: Cluster) {
    for (name, labels) in cluster.namespaces {
        engine.apply_namespace(&name, labels);
    }
    for node in cluster.nodes.into_values() {
        engine.apply_node(node);
    }
    for pod in cluster.pods.into_values() {
        engine.apply_pod(pod);
    }
    for policy in cluster.policies.into_values() {
        engine.apply_policy(policy);
    }
}

/// Gives a pod a DNS answer for each name and address, as the node agent does.
fn resolve(engine: &mut Engine, (namespace, pod): &(String, String), answers: &[(String, IpAddr)]) {
    for (name, address) in answers {
        let client = DnsClient::Pod(namespace.as_str().into(), pod.as_str().into());
        let records = vec![Record {
            owner: name,
            ttl: Duration::from_mins(1),
            data: RecordData::Address(*address),
        }];
        let answer = Answer { resolver: RESOLVER, client, question: name, records };
        engine.apply_dns_answer(&answer, Duration::ZERO).unwrap();
    }
}

fn judge(snapshot: &Snapshot, packets: &[Sent]) -> (Vec<&'static str>, Times) {
    let mut verdicts = Vec::with_capacity(packets.len());
    let each = packets.iter().map(|sent| {
        let packet = Packet::new(sent.source, sent.destination, Protocol::Tcp, sent.port);
        let mut verdict = None;
        let time = timed(|| verdict = Some(snapshot.verdict(black_box(&packet), Duration::ZERO)));
        verdicts.push(if verdict.unwrap().is_allowed() { "allow" } else { "deny" });
        time
    });
    let times = times(each.collect());
    (verdicts, times)
}

fn timed(work: impl FnOnce()) -> u64 {
    let start = Instant::now();
    work();
    u64::try_from(start.elapsed().as_nanos()).unwrap()
}

fn times(mut each: Vec<u64>) -> Times {
    each.sort_unstable();
    let last = each.len() - 1;
    Times { median: each[last / 2], p99: each[last * 99 / 100] }
}

/// Resident memory in bytes.
fn resident() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let line = status.lines().find(|line| line.starts_with("VmRSS:")).unwrap();
    line.split_whitespace().nth(1).unwrap().parse::<u64>().unwrap() * 1_024
}

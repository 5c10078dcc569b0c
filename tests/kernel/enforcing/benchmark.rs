//! What enforcing costs a connection, beside a node without rules: the section `enforcer` of
//! `xtask bench`.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::TcpStream;
use std::thread;
use std::time::{Duration, Instant};

use netenf_testkit::benchmark::{self, at_least, at_most, grouped, median, table, targets};

use super::cluster::{Cluster, ISOLATE_DB, open};
use crate::TIMEOUT;
use crate::node::Node;

const RUNS: usize = 5;
const PORTS: std::ops::Range<u16> = 10_000..20_000;
const TRANSFER_TIME: Duration = Duration::from_secs(1);

/// The figures of one run. Times are in microseconds.
#[derive(Clone, Copy)]
struct Traffic {
    unknown: [f64; 2],
    unknown_per_second: f64,
    known: f64,
    gigabits: f64,
}

#[test]
#[ignore = "a benchmark"]
fn figures() {
    let cluster = Cluster::create().expect("run make bench-node as root");
    let allow = "{podSelector: {matchLabels: {app: db}}, ingress: [{ports: [{port: 8080, endPort: 20000}]}]}";
    cluster.set_policy("db", allow);
    let (mut rows, mut limits, mut created) = (Vec::new(), Vec::new(), 1);
    for count in [1, benchmark::scaled(1000)] {
        for number in created..count {
            let rule = format!("{{from: [{{podSelector: {{matchLabels: {{app: a{number}}}}}}}]}}");
            let spec = format!("{{podSelector: {{matchLabels: {{app: db}}}}, ingress: [{rule}]}}");
            cluster.set_policy(&format!("other-{number}"), &spec);
        }
        created = count;
        let runs: Vec<_> = (0..benchmark::runs(RUNS)).map(|_| run(&cluster)).collect();
        let [without, with] =
            [0, 1].map(|side| medians(&runs.iter().map(|run| run.0[side]).collect::<Vec<_>>()));
        let delay = median(runs.iter().map(|run| run.1));
        let count = grouped(count);
        rows.extend([row("no rules", without), row(&count, with)]);
        let name = |figure| format!("{count}: {figure}");
        limits.extend([
            at_most(&name("known tuple, relative to no rules"), with.known / without.known, 1.1),
            at_most(
                &name("unknown tuple, added µs, p50"),
                with.unknown[0] - without.unknown[0],
                40.0,
            ),
            at_most(
                &name("unknown tuple, added µs, p99"),
                with.unknown[1] - without.unknown[1],
                170.0,
            ),
            at_least(&name("unknown tuples a second"), with.unknown_per_second, 20_000.0),
            at_least(
                &name("throughput, relative to no rules"),
                with.gigabits / without.gigabits,
                0.98,
            ),
            at_most(&name("ms until a policy is in force"), delay, 100.0),
        ]);
    }
    let header = "policies | known tuple: `connect` µs | unknown: p50 | p99 | a second | Gbit/s";
    benchmark::publish(&(table(header, rows) + &targets(limits)));
}

/// The traffic without rules and with an agent, and the milliseconds until a policy is in force.
fn run(cluster: &Cluster) -> ([Traffic; 2], f64) {
    cluster.set_policy("changed", ISOLATE_DB);
    let without = measure(&cluster.node);
    let agent = cluster.start_agent("--log-level=info");
    let with = measure(&cluster.node);

    let (client, server) = (cluster.node.web.udp(0), cluster.node.db.udp(53));
    server.set_read_timeout(Some(Duration::from_millis(1))).unwrap();
    cluster.set_policy("changed", "{podSelector: {}, ingress: [{}]}");
    let stored = Instant::now();
    while client.send_to(b"?", "10.244.0.3:53").and_then(|_| server.recv(&mut [0])).is_err() {
        assert!(stored.elapsed() < TIMEOUT, "the policy is not in force");
    }
    let delay = stored.elapsed().as_secs_f64() * 1e3;
    drop(agent);
    cluster.node.host.shell("nft delete table inet netenf");
    ([without, with], delay)
}

fn measure(node: &Node) -> Traffic {
    node.host.shell("conntrack -F");
    let start = Instant::now();
    let unknown = node.web.enter(connect_to_each_port);
    let unknown_per_second = f64::from(PORTS.end - PORTS.start) / start.elapsed().as_secs_f64();
    let [known, _] = node.web.enter(connect_to_each_port);
    Traffic { unknown, unknown_per_second, known, gigabits: throughput(node) }
}

/// The median and the 99th percentile of the time until a closed port answers.
fn connect_to_each_port() -> [f64; 2] {
    let connect = |port| {
        let start = Instant::now();
        let error = TcpStream::connect((std::net::Ipv4Addr::new(10, 244, 0, 3), port)).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::ConnectionRefused);
        start.elapsed()
    };
    let mut times: Vec<_> = PORTS.map(connect).collect();
    times.sort();
    [50, 99].map(|percent| times[times.len() * percent / 100].as_secs_f64() * 1e6)
}

fn throughput(node: &Node) -> f64 {
    let [mut client, mut server] = open(&node.web, "10.244.0.3:8080", &node.db.listen(8080));
    let start = Instant::now();
    let sender = thread::spawn(move || {
        let (block, mut blocks) = (vec![0; 1 << 16], 0);
        while start.elapsed() < TRANSFER_TIME {
            client.write_all(&block).unwrap();
            blocks += 1;
        }
        blocks
    });
    let mut buffer = vec![0; 1 << 16];
    while server.read(&mut buffer).unwrap() > 0 {}
    f64::from(sender.join().unwrap()) * f64::from(8 << 16) / start.elapsed().as_secs_f64() / 1e9
}

fn medians(runs: &[Traffic]) -> Traffic {
    let of = |figure: fn(&Traffic) -> f64| median(runs.iter().map(figure));
    Traffic {
        unknown: [of(|run| run.unknown[0]), of(|run| run.unknown[1])],
        unknown_per_second: of(|run| run.unknown_per_second),
        known: of(|run| run.known),
        gigabits: of(|run| run.gigabits),
    }
}

fn row(name: &str, traffic: Traffic) -> String {
    let Traffic { unknown: [p50, p99], unknown_per_second, known, gigabits } = traffic;
    let rate = grouped(unknown_per_second);
    format!("{name} | {known:.1} | {p50:.1} | {p99:.1} | {rate} | {gigabits:.1}")
}

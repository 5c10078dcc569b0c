//! What enforcing costs a connection, beside a node without rules, one with an earlier release and one
//! with kube-router: the section `enforcer` of `xtask bench`.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::{Ipv4Addr, TcpStream};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread;
use std::time::{Duration, Instant};

use netenf_testkit::background::Background;
use netenf_testkit::benchmark::{self, at_least, at_most, grouped, median, table, targets};
use netenf_testkit::binary::peer_program;
use netenf_testkit::command;

use super::cluster::{Cluster, ISOLATE_DB, open};
use crate::node::Node;
use crate::{TIMEOUT, wait};

const RUNS: usize = 5;
const RELEASE: &str = "02cbc483";
const NAMES: [&str; 4] = ["none", "netenf", RELEASE, "kube-router"];

/// Each measurement has ports of its own, whose tuples are unknown at first.
const PORTS: Range<u16> = 10_000..15_000;
const BUSY_PORTS: Range<u16> = 15_000..20_000;
const PARALLEL_PORTS: Range<u16> = 20_000..30_000;

/// The nodes take turns after this many connections.
const TURN: usize = 250;
const CLIENTS: usize = 8;
const TRANSFER_TIME: Duration = Duration::from_millis(200);
const TRANSFERS: usize = 5;

/// The figures of one node in one run. Times of connections are in microseconds.
#[derive(Clone, Copy)]
struct Figures {
    known: f64,
    unknown: [f64; 2],
    busy: [f64; 2],
    per_second: f64,
    gigabits: f64,
    milliseconds_until_in_force: f64,
}

#[test]
#[ignore = "a benchmark"]
fn figures() {
    let cluster = Cluster::create().expect("run make bench-node as root");
    let [plain, earlier, routed] = [(); 3].map(|()| Node::create().unwrap());
    let release = build_release();
    cluster.forward_api_server(&earlier.host);
    let _kube_router = start_kube_router(&cluster, &routed);
    let allow = "{podSelector: {matchLabels: {app: db}}, ingress: [{ports: [{port: 8080, endPort: 30000}]}]}";
    cluster.set_policy("db", allow);
    let (mut rows, mut limits, mut created) = (Vec::new(), Vec::new(), 1);
    for count in [1, benchmark::scaled(1000)] {
        for number in created..count {
            let rule = format!("{{from: [{{podSelector: {{matchLabels: {{app: a{number}}}}}}}]}}");
            let spec = format!("{{podSelector: {{matchLabels: {{app: db}}}}, ingress: [{rule}]}}");
            cluster.set_policy(&format!("other-{number}"), &spec);
        }
        created = count;
        let nodes = [&plain, &cluster.node, &earlier, &routed];
        let runs: Vec<_> =
            (0..benchmark::runs(RUNS)).map(|_| run(&cluster, nodes, &release)).collect();
        let medians =
            [0, 1, 2, 3].map(|node| medians(&runs.iter().map(|run| run[node]).collect::<Vec<_>>()));
        let count = grouped(count);
        rows.extend(
            NAMES.into_iter().zip(medians).map(|(name, figures)| row(&count, name, figures)),
        );
        limits.extend(compare(&count, &medians));
    }
    let header = "policies | enforcer | known tuple: `connect` µs | unknown: p50 | p99 | all cores busy: p50 | p99 | a second | Gbit/s | ms until in force";
    benchmark::publish(&(table(header, rows) + &targets(limits)));
}

fn build_release() -> PathBuf {
    let mut script =
        Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../compat/build-release.sh"));
    Path::new(command::run(script.args([RELEASE, "netenf-agent"])).unwrap().trim())
        .join("bin/netenf-agent")
}

fn start_kube_router(cluster: &Cluster, node: &Node) -> Background {
    cluster.forward_api_server(&node.host);
    let mut command = Command::new(peer_program("addons").join("kube-router"));
    command.args(["--hostname-override=node-1", "--service-cluster-ip-range=10.96.0.0/16"]);
    command.arg("--kubeconfig").arg(cluster.admin.kubeconfig());
    command.env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin");
    node.host.enter(|| Background::start(command))
}

fn run(cluster: &Cluster, nodes: [&Node; 4], release: &Path) -> [Figures; 4] {
    // A new agent starts without known tuples.
    let _agent = cluster.start_agent("--log-level=info");
    let earlier = cluster.spawn_on(&nodes[2].host, release, "+net_admin", "--log-level=info");
    earlier.process.expect("enforcing policies");
    let delays = measure_change(cluster, nodes);
    let unknown = take_turns(nodes, PORTS);
    let known = take_turns(nodes, PORTS);
    let rates = nodes.map(measure_rate);
    let transfers: Vec<_> = (0..TRANSFERS).map(|_| nodes.map(throughput)).collect();
    let busy = with_busy_cores(|| take_turns(nodes, BUSY_PORTS));
    [0, 1, 2, 3].map(|node| Figures {
        known: known[node][0],
        unknown: unknown[node],
        busy: busy[node],
        per_second: rates[node],
        gigabits: median(transfers.iter().map(|transfer| transfer[node])),
        milliseconds_until_in_force: delays[node],
    })
}

fn with_busy_cores<T>(measure: impl FnOnce() -> T) -> T {
    let start = |_| {
        let mut command = Command::new("sh");
        command.args(["-c", "while :; do :; done"]);
        Background::start(command)
    };
    let _loops: Vec<_> = (0..thread::available_parallelism().unwrap().get()).map(start).collect();
    measure()
}

/// The milliseconds from the answer of the API server until each node lets a datagram pass. The policy
/// is taken back afterwards, and all enforcers are idle.
fn measure_change(cluster: &Cluster, nodes: [&Node; 4]) -> [f64; 4] {
    let sockets = nodes.map(|node| (node.web.udp(0), node.db.udp(53)));
    let passes = |node: usize| {
        let (client, server) = &sockets[node];
        server.set_read_timeout(Some(Duration::from_millis(1))).unwrap();
        client.send_to(b"?", "10.244.0.3:53").and_then(|_| server.recv(&mut [0])).is_ok()
    };
    let take_back = || {
        cluster.set_policy("changed", ISOLATE_DB);
        wait("the policy denies", || {
            // kube-router lets open connections go on.
            nodes[3].host.shell("conntrack -F");
            !passes(1)
                && !passes(2)
                && !passes(3)
                && nodes[3].host.shell("pgrep -c '^(iptables|ipset)' || true").trim() == "0"
        });
    };
    take_back();
    cluster.set_policy("changed", "{podSelector: {matchLabels: {app: db}}, ingress: [{}]}");
    let stored = Instant::now();
    let delays = [0, 1, 2, 3].map(|node| {
        while !passes(node) {
            assert!(stored.elapsed() < TIMEOUT, "the policy is not in force");
        }
        stored.elapsed().as_secs_f64() * 1e3
    });
    take_back();
    delays
}

/// The median and the 99th percentile of the time until a closed port answers, for each node.
fn take_turns(nodes: [&Node; 4], ports: Range<u16>) -> [[f64; 2]; 4] {
    let mut times = [(); 4].map(|()| Vec::new());
    for turn in ports.collect::<Vec<_>>().chunks(TURN) {
        for (node, times) in nodes.iter().zip(&mut times) {
            node.web.enter(|| times.extend(turn.iter().copied().map(connect)));
        }
    }
    times.map(|mut times| {
        times.sort();
        [50, 99].map(|percent| times[times.len() * percent / 100].as_secs_f64() * 1e6)
    })
}

fn connect(port: u16) -> Duration {
    let start = Instant::now();
    let error = TcpStream::connect((Ipv4Addr::new(10, 244, 0, 3), port)).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::ConnectionRefused);
    start.elapsed()
}

/// The unknown tuples a second of several clients in one pod.
fn measure_rate(node: &Node) -> f64 {
    let start = Instant::now();
    thread::scope(|scope| {
        for client in 0..CLIENTS {
            let ports = PARALLEL_PORTS.skip(client).step_by(CLIENTS);
            scope.spawn(|| node.web.enter(|| ports.map(connect).count()));
        }
    });
    f64::from(PARALLEL_PORTS.end - PARALLEL_PORTS.start) / start.elapsed().as_secs_f64()
}

pub(crate) fn throughput(node: &Node) -> f64 {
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

fn medians(runs: &[Figures]) -> Figures {
    let of = |figure: fn(&Figures) -> f64| median(runs.iter().map(figure));
    Figures {
        known: of(|run| run.known),
        unknown: [of(|run| run.unknown[0]), of(|run| run.unknown[1])],
        busy: [of(|run| run.busy[0]), of(|run| run.busy[1])],
        per_second: of(|run| run.per_second),
        gigabits: of(|run| run.gigabits),
        milliseconds_until_in_force: of(|run| run.milliseconds_until_in_force),
    }
}

fn row(count: &str, name: &str, figures: Figures) -> String {
    let Figures { known, unknown: [p50, p99], busy: [busy50, busy99], gigabits, .. } = figures;
    let rate = grouped(figures.per_second);
    let delay = if name == NAMES[0] {
        "–".to_owned()
    } else {
        grouped(figures.milliseconds_until_in_force)
    };
    format!(
        "{count} | {name} | {known:.1} | {p50:.1} | {p99:.1} | {busy50:.1} | {busy99:.0} | {rate} | {gigabits:.1} | {delay}"
    )
}

fn compare(count: &str, [without, with, earlier, _]: &[Figures; 4]) -> [String; 6] {
    let name = |figure| format!("{count}: {figure}");
    let added = |rank: usize| {
        (with.unknown[rank] - without.unknown[rank])
            / (earlier.unknown[rank] - without.unknown[rank])
    };
    [
        at_most(&name("known tuple, relative to none"), with.known / without.known, 1.1),
        at_most(&name("unknown tuple, added time relative to the release, p50"), added(0), 0.5),
        at_most(&name("unknown tuple, added time relative to the release, p99"), added(1), 0.5),
        at_least(&name("unknown tuples a second"), with.per_second, 20_000.0),
        at_least(&name("throughput, relative to none"), with.gigabits / without.gigabits, 0.98),
        at_most(&name("ms until a policy is in force"), with.milliseconds_until_in_force, 100.0),
    ]
}

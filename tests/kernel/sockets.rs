//! What listing the sockets of a large node costs, beside `cat`: the section `sockets` of `xtask bench`.

use std::net::{TcpListener, TcpStream};
use std::os::fd::OwnedFd;
use std::process::Command;

use netenf_testkit::background::Background;
use netenf_testkit::benchmark::{self, median, table};
use rustix::io::{FdFlags, fcntl_setfd};
use serde_json::Value;
use tokio::runtime::Runtime;

use crate::agent;
use crate::benchmark::process_cpu;
use crate::namespace::Namespace;
use crate::record::Reports;

const PODS: u8 = 250;

/// Of each pod, which has both ends.
const CONNECTIONS: u32 = 100;

#[test]
#[ignore = "a benchmark"]
fn figures() {
    let pods: Vec<_> = (1..=PODS).map(start_pod).collect();
    let (host, runtime) = (Namespace::new(), Runtime::new().unwrap());
    let flags = Reports::default().listen(&host, &runtime);
    let runs: Vec<_> =
        (0..benchmark::runs(5)).map(|_| (list(&host, &flags), read(&host, &pods))).collect();
    let [cpu, pause, memory] = [0, 1, 2].map(|column| median(runs.iter().map(|run| run.0[column])));
    let rows = [
        format!("agent | {cpu:.2} | {pause:.0} | {memory:.0}"),
        format!("`cat` | {:.2} | |", median(runs.iter().map(|run| run.1))),
    ];
    let share = median(runs.iter().map(|([cpu, pause, _], _)| 100.0 * cpu / pause));
    let targets =
        benchmark::targets([benchmark::at_most("% of a core: CPU time / pause", share, 1.0)]);
    benchmark::publish(&(table("reader | CPU s of a list | pause s | MB", rows) + &targets));
}

/// A process that inherits the sockets of a new network namespace.
fn start_pod(number: u8) -> Background {
    let (namespace, address) = (Namespace::new(), format!("10.244.0.{number}"));
    namespace.shell(&format!("ip address add {address}/32 dev lo"));
    namespace.enter(|| {
        let server = TcpListener::bind((address, 0)).unwrap();
        let connect = |_| {
            [TcpStream::connect(server.local_addr().unwrap()).unwrap(), server.accept().unwrap().0]
        };
        let mut sockets: Vec<_> = (0..CONNECTIONS).flat_map(connect).map(OwnedFd::from).collect();
        sockets.push(server.into());
        for socket in &sockets {
            fcntl_setfd(socket, FdFlags::empty()).unwrap();
        }
        let mut command = Command::new("sleep");
        command.arg("1h");
        Background::start(command)
    })
}

/// The agent's CPU seconds for each of its first two lists, its pause after them, and its megabytes.
fn list(host: &Namespace, flags: &str) -> [f64; 3] {
    let agent = agent::start(
        host,
        "-all",
        &format!("{flags} --sockets --log-level=info,netenf_node=debug"),
    );
    agent.expect("the controller accepts");
    let log = agent.text();
    let line: Value =
        log.lines().find(|line| line.contains("listed sockets")).unwrap().parse().unwrap();
    assert_eq!(line["connections"], u32::from(PODS) * CONNECTIONS);
    let kibibytes = u32::try_from(agent.peak_memory() >> 10).unwrap();
    [
        process_cpu(&agent).as_secs_f64() / 2.0,
        line["pause"].as_f64().unwrap(),
        f64::from(kibibytes) * 1024e-6,
    ]
}

/// The CPU seconds of `cat`.
fn read(host: &Namespace, pods: &[Background]) -> f64 {
    let pids: Vec<_> = pods.iter().map(|pod| pod.id().to_string()).collect();
    let files = format!("/proc/{{{}}}/net/{{tcp,udp}}{{,6}}", pids.join(","));
    let times = host
        .shell(&format!("LC_ALL=C TIMEFORMAT='%U %S' bash -c 'time cat {files} >/dev/null' 2>&1"));
    times.split_whitespace().map(|time| time.parse::<f64>().unwrap()).sum()
}

//! Throughput of the live sources: the section `sources` of `xtask bench`.
//!
//! Each run is a whole process on one core, from its start until it has handled all flows.
#![expect(clippy::cast_precision_loss, reason = "all counts are small enough")]

use std::fs::{self, File};
use std::path::Path;
use std::process::Command;
use std::time::Instant;

use futures_util::{StreamExt as _, stream};
use netenf_testkit::benchmark::{self, at_most, grouped, median, scaled, table, targets};
use netenf_testkit::control_plane::Client;
use netenf_testkit::generate::{self, GeneratedCluster, RecordingFormat, Traffic};
use netenf_testkit::goldmane::{Call, Goldmane, WINDOW_SECONDS, Window, window_start};
use netenf_testkit::hubble::{Hubble, Node, Options};
use netenf_testkit::pki::Pki;
use opentelemetry_proto::tonic::common::v1::{AnyValue, KeyValue, any_value};
use opentelemetry_proto::tonic::logs::v1::{LogRecord, ResourceLogs, ScopeLogs};
use prost::Message as _;
use prost::bytes::Bytes;
use serde_json::Value;
use tonic::Request;
use tonic::transport::{Certificate, Channel, ClientTlsConfig, Identity};
use tonic_prost::ProstCodec;

use super::api::{Api, GROUP, RUNTIME, await_eq, await_that, elements};
use super::port_forward::expose;
use super::scenario::provider;
use super::source::provider_with_tls;
use crate::agent::{Agent, account};
use crate::plane;
use crate::scale::usage::Usage;
use crate::scale::workloads;

const RUNS: usize = 3;

const OBSERVE: &str = "`hubble observe -o jsonpb`";
const PLUGIN: &str = "plugin, `learn --from-cluster`";

/// Nearly all that the largest ring buffer holds.
const HUBBLE_FLOWS: usize = 65_000;
const GOLDMANE_WINDOWS: usize = 200;
const ZTUNNEL_LINES: usize = 300_000;

struct Cluster {
    api: Api,
    account: Client,
}

/// Times are seconds, and memory is MB.
struct Run {
    flows: f64,
    wall: f64,
    processor: f64,
    memory: f64,
}

#[test]
#[ignore = "a benchmark"]
fn figures() {
    let plane = plane();
    let cluster = Cluster { api: Api::of(&plane), account: account(&plane) };
    RUNTIME
        .block_on(workloads::create(&cluster.api.0, &GeneratedCluster::of(&traffic(1)).unwrap()));
    let hubble = Hubble::start(&Options { ring: 65_535, ..Options::default() }).unwrap();
    let node = hubble.node(0);
    node.send(&lines(RecordingFormat::Hubble, scaled(HUBBLE_FLOWS) as u64)).unwrap();
    let (pki, windows, requests) = (Pki::create().unwrap(), windows(), requests());

    let _forwarded = expose(&cluster.api, "kube-system/hubble-relay", 80, node.address());
    let cilium = provider("cilium", node.address());
    let istio = provider_with_tls("istio", "127.0.0.1:0", &pki.server());
    let program = Agent::program();
    let read_hubble =
        |program: &Path| cluster.run(program, &cilium, scaled(HUBBLE_FLOWS) as u64, |_| ());
    let round = |_| {
        let mut runs = vec![("agent, Hubble", read_hubble(&program))];
        if let Some(release) = Agent::compared_program() {
            runs.push(("agent of the release, Hubble", read_hubble(&release)));
        }
        runs.push((
            PLUGIN,
            run_plugin(
                plane.admin(),
                "learn --from-cluster -A",
                "kind: WorkloadNetworkPolicyProposal",
            ),
        ));
        runs.push((
            "plugin, `flows -o json`",
            run_plugin(plane.admin(), "flows -A -o json", "observation"),
        ));
        runs.push((OBSERVE, observe(node)));
        runs.push(("agent, Goldmane stand-in", cluster.run_goldmane(&pki, &windows)));
        let send = |agent: &Agent| export(&agent.address("otlp"), &pki, &requests);
        runs.push((
            "agent, OTLP",
            cluster.run(&program, &istio, scaled(ZTUNNEL_LINES) as u64, send),
        ));
        runs
    };
    let rounds: Vec<Vec<(&str, Run)>> = (0..benchmark::runs(RUNS)).map(round).collect();

    let rows = rounds[0].iter().enumerate().map(|(index, (name, _))| {
        row_of_medians(name, &rounds.iter().map(|round| &round[index].1).collect::<Vec<_>>())
    });
    let processor = |client: &str| {
        let runs = rounds.iter().flatten().filter(|(name, _)| *name == client);
        median(runs.map(|(_, run)| run.processor))
    };
    let share = 100.0 * processor(PLUGIN) / processor(OBSERVE);
    let header =
        "client | flows | wall s | flows/s | CPU µs per flow | flows per CPU s | peak memory MB";
    let target = at_most("CPU time of the plugin's `learn`: % of `hubble observe`", share, 33.3);
    benchmark::publish(&(table(header, rows) + &targets([target])));
}

// === impl Cluster ===

impl Cluster {
    /// Measures a new agent in a cluster without proposals, until it has written them.
    fn run(
        &self,
        program: &Path,
        arguments: &[String],
        flows: u64,
        send: impl FnOnce(&Agent),
    ) -> Run {
        let mut command = Command::new("taskset");
        command.args(["--cpu-list", "0"]).arg(program);
        let mut all = vec!["--leader-elect", "--namespace=netenf", "--pod-name=one"];
        all.push("--learning-flush-interval=200ms");
        all.extend(arguments.iter().map(String::as_str));
        let start = Instant::now();
        let agent = Agent::start_command(command, &self.account, &all);
        send(&agent);
        await_eq(|| agent.metric("flows_received"), &Some(flows));
        let wall = start.elapsed().as_secs_f64();
        agent.wait_for_flows(flows);
        let Usage { processor, peak, .. } = Usage::of(agent.id());
        let proposals = self.api.get(&format!("{GROUP}/workloadnetworkpolicyproposals"));
        assert!(elements(&proposals["items"]).count() >= 45, "proposals are missing");

        drop(agent);
        self.api.delete_learned();
        Run { flows: flows as f64, wall, processor: processor.as_secs_f64(), memory: peak }
    }

    fn run_goldmane(&self, pki: &Pki, windows: &[Window]) -> Run {
        let goldmane = Goldmane::start(pki).unwrap();
        let flows = windows.iter().map(|window| window.flow_count() as u64).sum();
        let calico = provider_with_tls("calico", &goldmane.address(), &pki.client());
        self.run(&Agent::program(), &calico, flows, |_| {
            let is_open = || goldmane.calls().iter().any(|call| matches!(call, Call::Stream(_)));
            await_that("the stream is open", is_open);
            for window in windows {
                goldmane.roll_over(window);
            }
        })
    }
}

fn observe(node: &Node) -> Run {
    let (run, printed, _) = measure(node.observe().arg("--all"));
    assert_eq!(printed.lines().count(), scaled(HUBBLE_FLOWS));
    run
}

/// Measures the plugin without an agent, whose output has to contain `part`.
fn run_plugin(client: &Client, words: &str, part: &str) -> Run {
    let (run, printed, report) = measure(&client.plugin(words));
    let flows = scaled(HUBBLE_FLOWS);
    let has_all =
        report.contains(&format!("{flows} flows received")) || printed.lines().count() == flows;
    assert!(has_all && printed.contains(part), "{report}");
    run
}

/// Runs a client of Hubble. Also returns its standard output and standard error.
fn measure(client: &Command) -> (Run, String, String) {
    let printed = tempfile::NamedTempFile::new().unwrap();
    let mut command = Command::new("/usr/bin/time");
    command.env_clear().args(["--format=%e %U %S %M", "taskset", "--cpu-list", "0"]);
    command.envs(client.get_envs().filter_map(|(name, value)| Some((name, value?))));
    command.arg(client.get_program()).args(client.get_args());
    let output = command.stdout(File::create(&printed).unwrap()).output().unwrap();
    let report = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success(), "{report}");
    let numbers = report.lines().last().unwrap().split(' ').map(|number| number.parse().unwrap());
    let [wall, user, system, kilobytes] = numbers.collect::<Vec<f64>>()[..] else {
        panic!("{report}")
    };
    let flows = scaled(HUBBLE_FLOWS) as f64;
    let run = Run { flows, wall, processor: user + system, memory: kilobytes / 1024.0 };
    (run, fs::read_to_string(printed).unwrap(), report)
}

fn export(address: &str, pki: &Pki, requests: &[Bytes]) {
    const METHOD: &str = "/opentelemetry.proto.collector.logs.v1.LogsService/Export";
    let read = |name| fs::read(pki.client().join(name)).unwrap();
    let tls = ClientTlsConfig::new()
        .ca_certificate(Certificate::from_pem(read("ca.crt")))
        .identity(Identity::from_pem(read("tls.crt"), read("tls.key")));
    let endpoint = Channel::from_shared(format!("https://{address}")).unwrap().tls_config(tls);
    let channel = RUNTIME.block_on(endpoint.unwrap().connect()).unwrap();
    let send = async |logs: &Bytes| {
        let mut client = tonic::client::Grpc::new(channel.clone());
        client.ready().await.unwrap();
        // prost encodes bytes as field 1, which is `resource_logs` in the request.
        let codec = ProstCodec::<Bytes, ()>::default();
        client.unary(Request::new(logs.clone()), METHOD.parse().unwrap(), codec).await.unwrap();
    };
    RUNTIME.block_on(stream::iter(requests).for_each_concurrent(4, send));
}

fn traffic(flows: u64) -> Traffic {
    Traffic { flows, workloads: 50, edges: 500, namespaces: 4, nodes: 5, ..Traffic::default() }
}

fn lines(format: RecordingFormat, flows: u64) -> Vec<String> {
    let mut text = Vec::new();
    generate::write(format, &traffic(flows), &mut text).unwrap();
    String::from_utf8(text).unwrap().lines().map(str::to_owned).collect()
}

fn windows() -> Vec<Window> {
    let lines = lines(RecordingFormat::Goldmane, 1_500);
    let flows: Vec<Value> = lines.iter().map(|line| serde_json::from_str(line).unwrap()).collect();
    let count = i64::try_from(scaled(GOLDMANE_WINDOWS)).unwrap();
    let first = window_start(-count - 1);
    let window = |index| Window::new(first + index * WINDOW_SECONDS, &flows).unwrap();
    (0..count).map(window).collect()
}

/// Encoded `ResourceLogs` with 1,000 lines each.
fn requests() -> Vec<Bytes> {
    const PATH: &str = "/var/log/pods/istio-system_ztunnel-x7k2p_3f2b8c1e/istio-proxy/0.log";
    let text =
        |text: &str| Some(AnyValue { value: Some(any_value::Value::StringValue(text.into())) });
    let origin = KeyValue { key: "log.file.path".into(), value: text(PATH), ..KeyValue::default() };
    let record = |line: &String| LogRecord {
        body: text(line),
        attributes: vec![origin.clone()],
        ..LogRecord::default()
    };
    let request = |lines: &[String]| {
        let log_records = lines.iter().map(record).collect();
        let scope_logs = vec![ScopeLogs { log_records, ..ScopeLogs::default() }];
        ResourceLogs { scope_logs, ..ResourceLogs::default() }.encode_to_vec().into()
    };
    lines(RecordingFormat::Ztunnel, scaled(ZTUNNEL_LINES) as u64)
        .chunks(1_000)
        .map(request)
        .collect()
}

fn row_of_medians(name: &str, runs: &[&Run]) -> String {
    let median_of = |field: fn(&Run) -> f64| median(runs.iter().map(|run| field(run)));
    let (wall, processor) = (median_of(|run| run.wall), median_of(|run| run.processor));
    let flows = runs[0].flows;
    format!(
        "{name} | {} | {wall:.2} | {} | {:.1} | {} | {:.0}",
        grouped(flows),
        grouped(flows / wall),
        processor / flows * 1e6,
        grouped(flows / processor),
        median_of(|run| run.memory),
    )
}

//! The section `names`: the cost of a connection beside rules for few and for many domain names, in
//! the monitor and in the engine of the node agent.

use std::fs::{self, File};
use std::net::Ipv4Addr;

use anyhow::{Context as _, ensure};
use netenf_api::metadata::EXTENDED_RULES_ANNOTATION;
use netenf_testkit::benchmark::{self, at_most, median, scaled, table, targets};
use serde_json::{Value, json};

use super::{Setup, measure, output};

const RUNS: usize = 5;
const NAMES: [usize; 2] = [10, 10_000];
const ADDRESSES: usize = 10_000;
const CONNECTIONS: usize = 100_000;
const CLIENT: &str = "10.244.0.5";

pub(super) fn run(setup: &Setup) -> anyhow::Result<String> {
    let counts = NAMES.map(scaled);
    let mut commands = Vec::new();
    for count in counts {
        write_monitor_input(setup, count)?;
        write_engine_input(setup, count)?;
        commands.extend(["one", "all"].map(|flows| {
            setup.plugin(&format!(
                "violations -A --exit-code --dir folder-{count} --input-file {flows}-{count}.jsonl"
            ))
        }));
    }
    let medians = measure::in_turn(RUNS, &commands)?;
    let connections = f64::from(u32::try_from(scaled(CONNECTIONS))?);
    let monitor =
        [0, 2].map(|reading| (medians[reading + 1].cpu - medians[reading].cpu) * 1e6 / connections);
    let round = |_| Ok([verdict_time(setup, counts[0])?, verdict_time(setup, counts[1])?]);
    let rounds: Vec<_> = (0..benchmark::runs(RUNS)).map(round).collect::<anyhow::Result<_>>()?;
    let dataplane = [0, 1].map(|side| median(rounds.iter().map(|times| times[side])));
    let rows = [
        format!("monitor, CPU µs for a connection | {:.1} | {:.1}", monitor[0], monitor[1]),
        format!("dataplane, ns for a verdict | {:.0} | {:.0}", dataplane[0], dataplane[1]),
    ];
    let ratios = [("monitor: ratio", monitor), ("dataplane: ratio", dataplane)];
    let ratios = ratios.map(|(figure, [few, many])| at_most(figure, many / few, 1.25));
    Ok(table("figure | ten names | 10,000 names", rows) + &targets(ratios))
}

/// Writes a folder with a policy for `count` names, and recordings of one and of all connections.
fn write_monitor_input(setup: &Setup, count: usize) -> anyhow::Result<()> {
    let policy = json!({
        "apiVersion": "networkenforcer.kubewarden.io/v1alpha1", "kind": "WorkloadNetworkPolicy",
        "metadata": {"name": "deployment-web-egress", "namespace": "shop"},
        "spec": {"backend": "kubernetes", "kubernetes": network_policy(), "extendedRules": rules(count)},
    });
    let folder = setup.work.join(format!("folder-{count}/shop"));
    fs::create_dir_all(&folder)?;
    fs::write(folder.join("deployment-web-egress.policy.yaml"), policy.to_string())?;
    let source = json!({"namespace": "shop", "pod_name": "web", "labels": ["k8s:app=web"], "workloads": [{"name": "web", "kind": "Deployment"}]});
    let flow = |number: usize| {
        let (name, address) = server(number, count);
        let flow = json!({
            "time": "2026-09-01T08:00:00Z", "verdict": "FORWARDED", "Type": "L3_L4", "node_name": "n1", "is_reply": false,
            "IP": {"source": CLIENT, "destination": address}, "event_type": {"type": 4},
            "l4": {"TCP": {"source_port": 40_000 + number / scaled(ADDRESSES), "destination_port": 443, "flags": {"SYN": true}}},
            "source": source, "destination": {"identity": 2, "labels": ["reserved:world"]}, "destination_names": [name],
        });
        json!({"flow": flow}).to_string() + "\n"
    };
    fs::write(setup.work.join(format!("one-{count}.jsonl")), flow(0))?;
    let all: String = (0..scaled(CONNECTIONS)).map(flow).collect();
    Ok(fs::write(setup.work.join(format!("all-{count}.jsonl")), all)?)
}

/// Writes a pod with a policy for `count` names, its DNS answers and its packets.
fn write_engine_input(setup: &Setup, count: usize) -> anyhow::Result<()> {
    let metadata = json!({"name": "web", "namespace": "shop", "labels": {"app": "web"}});
    let status = json!({"phase": "Running", "podIP": CLIENT, "podIPs": [{"ip": CLIENT}]});
    let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": {"containers": []}, "status": status});
    let mut policy = json!({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": metadata, "spec": network_policy()});
    policy["metadata"]["annotations"] =
        json!({ EXTENDED_RULES_ANNOTATION: rules(count).to_string() });
    let answers: Vec<_> = (0..scaled(ADDRESSES)).map(|number| server(number, count)).collect();
    let packet =
        |number| json!({"source": CLIENT, "destination": server(number, count).1, "port": 443});
    let packets: Value = (0..scaled(CONNECTIONS)).map(packet).collect();
    let lines = [
        pod,
        policy,
        json!({"pod": ["shop", "web"], "answers": answers}),
        json!({"packets": packets}),
    ];
    let path = setup.work.join(format!("cluster-{count}.jsonl"));
    Ok(fs::write(path, lines.map(|line| line.to_string()).join("\n"))?)
}

/// The median time of a verdict in nanoseconds, beside rules for `count` names.
fn verdict_time(setup: &Setup, count: usize) -> anyhow::Result<f64> {
    let input = File::open(setup.work.join(format!("cluster-{count}.jsonl")))?;
    let printed =
        output(measure::on_one_core()?.arg(setup.programs.join("measure-engine")).stdin(input))?;
    ensure!(!printed.contains("deny"), "the engine denies a name that has a rule");
    let measured: Value = serde_json::from_str(&printed)?;
    measured["verdict"]["median"].as_f64().context("measure-engine printed no time")
}

fn network_policy() -> Value {
    json!({"podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Egress"]})
}

fn rules(count: usize) -> Value {
    (0..count)
        .map(|number| json!({"peer": {"domainName": name(number)}, "ports": [{"port": 443}]}))
        .collect()
}

/// The name and the address of the server of a connection, among `names` names.
fn server(connection: usize, names: usize) -> (String, Ipv4Addr) {
    let number = connection % scaled(ADDRESSES);
    let [low, high, ..] = number.to_le_bytes();
    (name(number % names), Ipv4Addr::new(198, 18, high, low))
}

fn name(number: usize) -> String {
    format!("n{number:05}.example.com")
}

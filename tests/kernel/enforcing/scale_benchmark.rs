//! The enforcer's memory in a large cluster, and what it costs the API server: the section
//! `enforcer-scale` of `xtask bench`.
#![expect(clippy::cast_precision_loss, reason = "all counts are small enough")]

use std::net::Ipv4Addr;
use std::ops::Range;

use netenf_testkit::benchmark::{self, at_most, grouped, table, targets};
use serde_json::{Value, json};

use super::cluster::{Cluster, PODS, WEB_TO_DB};
use crate::wait;

/// The number of pods, and the limit of memory in MB.
const SIZES: [(usize, f64); 2] = [(10_000, 50.0), (100_000, 200.0)];
const PODS_PER_NODE: usize = 100;
const REPLICAS: usize = 10;

#[test]
#[ignore = "a benchmark"]
fn figures() {
    let cluster = Cluster::create().expect("run make bench-node as root");
    cluster.set_policy("db", WEB_TO_DB);
    let (mut rows, mut limits, mut created) = (Vec::new(), Vec::new(), 0);
    for (count, limit) in SIZES.map(|(count, limit)| (benchmark::scaled(count), limit)) {
        create_pods(&cluster, created..count);
        created = count;
        let (received, processor) = (received_bytes(&cluster), processor_time(&cluster));
        let agent = cluster.start_agent("--log-level=info");
        let processor = processor_time(&cluster) - processor;
        let received = (received_bytes(&cluster) - received) / 1e6;
        let (count, memory) = (grouped(count), agent.process.peak_memory() as f64 / 1e6);
        rows.push(format!("{count} | {memory:.0} | {received:.0} | {processor:.1}"));
        limits.push(at_most(&format!("{count} pods: peak MB"), memory, limit));
    }
    let header = "pods | peak MB | MB received | CPU seconds of the API server";
    benchmark::publish(&(table(header, rows) + &targets(limits)));
}

/// Stores copies of the pod `web`, and their nodes.
fn create_pods(cluster: &Cluster, numbers: Range<usize>) {
    for node in numbers.clone().step_by(PODS_PER_NODE) {
        let spec = json!({"podCIDR": format!("{}/25", address(node, 0))});
        let metadata = json!({"name": format!("other-{}", node / PODS_PER_NODE)});
        cluster.request("POST", "/api/v1/nodes", &json!({"metadata": metadata, "spec": spec}));
    }
    let mut pod = cluster.request("GET", &format!("{PODS}/web"), &Value::Null);
    pod["metadata"]["resourceVersion"].take();
    pod["spec"]["containers"][0]["ports"] = json!([{"name": "http", "containerPort": 8080}]);
    let name = |number: usize| format!("app-{}-5d8f7c9b4-{number}", number / REPLICAS);
    let copy = |number: usize| {
        let (app, address) =
            (format!("app-{}", number / REPLICAS), address(number, 2 + number % PODS_PER_NODE));
        pod["metadata"]["name"] = json!(name(number));
        pod["metadata"]["uid"] = json!(format!("{number:036}"));
        pod["metadata"]["labels"] = json!({"app": app, "pod-template-hash": "5d8f7c9b4"});
        pod["spec"]["nodeName"] = json!(format!("other-{}", number / PODS_PER_NODE));
        pod["status"]["podIP"] = json!(address);
        pod["status"]["podIPs"] = json!([{"ip": address}]);
        [format!("/registry/pods/shop/{}", name(number)), pod.to_string()]
    };
    cluster.plane.as_ref().unwrap().store(numbers.clone().map(copy)).unwrap();
    let last = format!("{PODS}/{}?resourceVersion=0", name(numbers.end - 1));
    wait("the API server has read the pods", || {
        !cluster.request("GET", &last, &Value::Null).is_null()
    });
}

/// An address in the range of the node of a pod.
fn address(pod: usize, host: usize) -> Ipv4Addr {
    Ipv4Addr::from_bits(0x0a10_0000 + u32::try_from(pod / PODS_PER_NODE * 128 + host).unwrap())
}

/// The node reaches the API server through its loopback interface.
fn received_bytes(cluster: &Cluster) -> f64 {
    let links: Value = cluster.node.host.shell("ip -json -stats link show lo").parse().unwrap();
    links[0]["stats64"]["rx"]["bytes"].as_f64().unwrap()
}

fn processor_time(cluster: &Cluster) -> f64 {
    let metrics = cluster.request("GET", "/metrics", &Value::Null);
    let mut lines = metrics.as_str().unwrap().lines();
    lines.find_map(|line| line.strip_prefix("process_cpu_seconds_total ")?.parse().ok()).unwrap()
}

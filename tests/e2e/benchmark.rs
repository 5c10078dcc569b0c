//! Measures how long a cluster and the pods of the chart take to start: the section `cluster` of
//! `xtask bench`.

use std::io::{Read as _, Write as _};
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use netenf_testkit::benchmark::{self, median, table};
use netenf_testkit::cluster::{Cluster, Name, Options};
use netenf_testkit::deadline::wait_for;
use serde_json::json;

use crate::release::Release;
use crate::{TIMEOUT, get, kubectl};

const RUNS: usize = 5;

#[test]
#[ignore = "a benchmark"]
fn start_times() {
    let cluster_times = |_| {
        let start = Instant::now();
        let cluster = Cluster::start(&Name::unique(), Options::default()).unwrap();
        let ready = Instant::now();
        drop(cluster);
        [ready - start, ready.elapsed()]
    };
    let clusters: Vec<_> = (0..benchmark::runs(RUNS)).map(cluster_times).collect();
    let _release = Release::exclusive().unwrap();
    let pod_times = |_| {
        [pod_start("controller-manager", 8081, "/readyz"), pod_start("otel-collector", 13133, "/")]
    };
    let pods: Vec<_> = (0..benchmark::runs(RUNS)).map(pod_times).collect();
    let row = |step: &str, runs: &[[Duration; 2]], column: usize| {
        format!("{step} | {:.1}", median(runs.iter().map(|run| run[column].as_secs_f64())))
    };
    let rows = [
        row("start of a cluster", &clusters, 0),
        row("removal of a cluster", &clusters, 1),
        row("start of the agent's pod", &pods, 0),
        row("start of the OpenTelemetry Collector's pod, for comparison", &pods, 1),
    ];
    benchmark::publish(&(table("step | seconds", rows) + &image_size()));
}

/// A sentence with the size of the image, if that of a release is measured.
fn image_size() -> String {
    let Some(archive) = std::env::var_os("NETENF_TEST_IMAGE") else { return String::new() };
    let megabytes = std::fs::metadata(archive).unwrap().len().div_ceil(1_000_000);
    format!("The agent's image is an archive of {megabytes} MB.\n")
}

/// The time from the creation of a pod until the endpoint of its readiness probe succeeds.
fn pod_start(component: &str, port: u16, path: &str) -> Duration {
    let deployment = get(&format!("-n=netenf deployment/network-enforcer-{component}"));
    let pod = json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"namespace": "netenf", "name": "measured"},
        "spec": deployment["spec"]["template"]["spec"],
    });
    Cluster::shared().apply(&pod.to_string()).unwrap();
    let start = Instant::now();
    let field = "jsonpath={.status.podIP}";
    let ip = kubectl(&format!("-n=netenf wait pod/measured --for={field} -o={field}"));
    let address = SocketAddr::new(ip.parse().unwrap(), port);
    let probe = || {
        let (mut stream, mut status) = (Cluster::shared().connect(address).ok()?, [0; 12]);
        write!(stream, "GET {path} HTTP/1.0\r\n\r\n").ok()?;
        stream.read_exact(&mut status).ok().filter(|()| status.ends_with(b"200"))
    };
    wait_for(TIMEOUT, "the pod is ready", || Ok(probe())).unwrap();
    let elapsed = start.elapsed();
    kubectl("-n=netenf delete pod/measured");
    elapsed
}

//! Measures how long a cluster and the pods of the chart take to start; `make bench-cluster`.

use std::io::{Read as _, Write as _};
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use netenf_testkit::cluster::{Cluster, Name, Options};
use netenf_testkit::deadline::wait_for;
use serde_json::json;

use crate::release::Release;
use crate::{TIMEOUT, get, kubectl};

const RUNS: usize = 5;

#[test]
#[ignore = "a benchmark"]
fn start_times() {
    let clusters = [(); RUNS].map(|()| {
        let start = Instant::now();
        let cluster = Cluster::start(&Name::unique(), Options::default()).unwrap();
        let ready = Instant::now();
        drop(cluster);
        [ready - start, ready.elapsed()]
    });
    let _release = Release::exclusive().unwrap();
    let pods = [(); RUNS].map(|()| {
        [pod_start("controller-manager", 8081, "/readyz"), pod_start("otel-collector", 13133, "/")]
    });
    for (names, runs) in
        [(["cluster start", "cluster removal"], clusters), (["agent", "collector"], pods)]
    {
        for (index, name) in names.iter().enumerate() {
            let mut times = runs.map(|run| run[index]);
            times.sort();
            println!("{name}: median {:.1?} of {times:.1?}", times[RUNS / 2]);
        }
    }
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

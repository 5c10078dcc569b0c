//! Sends generated flows through a real Hubble server, with the time of the clock.

use std::collections::BTreeSet;
use std::thread;
use std::time::{Duration, Instant};

use netenf_testkit::generate::{GeneratedCluster, GeneratedWorkload, Traffic};
use netenf_testkit::hubble::{Hubble, Options};
use serde_json::json;

use super::feed::GeneratedFlows;
use crate::feed::now;

/// How often flows are sent. Hubble Relay also passes them on in groups.
const PERIOD: Duration = Duration::from_millis(100);

/// One of this many workloads retries a connection that is blocked.
const RETRYING: usize = 45;

const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// A Hubble server and its traffic.
pub(super) struct LiveTraffic {
    hubble: Hubble,
    traffic: Traffic,
    retrying: Vec<GeneratedWorkload>,
    /// The client port of the last retries; 0 before the first.
    port: u16,
}

impl LiveTraffic {
    /// Some workloads of the `protected` namespaces retry, once [`Self::send_retries`] was called.
    pub(super) fn start(
        traffic: &Traffic,
        cluster: &GeneratedCluster,
        protected: &BTreeSet<String>,
    ) -> Self {
        let hubble = Hubble::start(&Options { ring: 65_535, ..Options::default() }).unwrap();
        let clients =
            cluster.workloads.iter().filter(|workload| protected.contains(&workload.namespace));
        let retrying = clients.take(traffic.workloads.div_ceil(RETRYING)).cloned().collect();
        Self { hubble, traffic: traffic.clone(), retrying, port: 0 }
    }

    pub(super) fn address(&self) -> &str {
        self.hubble.node(0).address()
    }

    pub(super) fn retrying_count(&self) -> usize {
        self.retrying.len()
    }

    /// Sends the first `count` flows of the traffic, which goes through all edges and then repeats them.
    pub(super) fn send_from_start(&mut self, count: u64, rate: u64) {
        let (mut flows, start) = (GeneratedFlows::start(&self.traffic), Instant::now());
        let (mut sent, mut retried) = (0, start);
        for period in 1.. {
            let due = ((PERIOD * period).as_secs_f64() * rate as f64) as u64;
            let lines: Vec<_> =
                (sent..due.min(count)).map(|_| with_current_time(&flows.next_line())).collect();
            self.hubble.node(0).send(&lines).unwrap();
            sent += lines.len() as u64;
            if sent == count {
                return;
            }
            if self.port > 0 && retried.elapsed() >= RETRY_INTERVAL {
                retried = Instant::now();
                self.send_retries();
            }
            thread::sleep((PERIOD * period).saturating_sub(start.elapsed()));
        }
    }

    /// Sends a denied attempt of each retrying workload.
    pub(super) fn send_retries(&mut self) {
        self.port = self.port.max(20_000) + 1;
        let attempts = self.retrying.iter().map(|client| {
            let (pod, namespace) = (&client.pods[0], &client.namespace);
            json!({
                "verdict": "DROPPED", "drop_reason_desc": "POLICY_DENIED", "node_name": pod.node,
                "IP": {"source": pod.address, "destination": "203.0.113.9", "ipVersion": "IPv4"},
                "l4": {"TCP": {"source_port": self.port, "destination_port": 443, "flags": {"SYN": true}}},
                "source": {
                    "identity": 12_000, "namespace": namespace, "pod_name": pod.name,
                    "labels": [format!("k8s:app={}", client.name), format!("k8s:io.kubernetes.pod.namespace={namespace}")],
                    "workloads": [{"name": client.name, "kind": client.kind}],
                },
                "destination": {"identity": 2, "labels": ["reserved:world"]},
                "Type": "L3_L4", "event_type": {"type": 1}, "traffic_direction": "EGRESS",
            })
        });
        self.hubble.node(0).send(&attempts.collect::<Vec<_>>()).unwrap();
    }
}

/// The flow of a generated line, with the current time and without the UUID, which would repeat.
fn with_current_time(line: &str) -> String {
    let (_, rest) = line.split_once(r#","emitter":"#).unwrap();
    let (rest, _) = rest.rsplit_once(r#","node_name":"#).unwrap();
    format!(r#"{{"time":"{}","emitter":{rest}"#, now())
}

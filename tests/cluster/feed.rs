//! Sends flows in the format of Hubble to an agent, through a named pipe.

use std::fs::{File, OpenOptions};
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU16, AtomicU64, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use k8s_openapi::jiff::Timestamp;
use netenf_testkit::control_plane::Client;
use netenf_testkit::deadline::wait_for;
use rustix::fs::{CWD, FileType, Mode, mknodat};
use rustix::io::ioctl_fionread;
use serde_json::{Value, json};

use crate::agent::Agent;
use crate::kubectl::TIMEOUT;

/// A source of flows for the agent. The agent sees the end of the recording when it is dropped.
pub(crate) struct Feed {
    path: PathBuf,
    pipe: File,
    sent: AtomicU64,
    port: AtomicU16,
}

impl Feed {
    /// Creates the pipe in the folder of the control plane, which is removed with it.
    pub(crate) fn new(client: &Client, name: &str) -> Self {
        let path = client.kubeconfig().parent().unwrap().join(name);
        mknodat(CWD, &path, FileType::Fifo, Mode::RUSR | Mode::WUSR, 0).unwrap();
        // Open for reading and writing, so that this does not wait for a reader.
        let pipe = OpenOptions::new().read(true).write(true).open(&path).unwrap();
        Self { path, pipe, sent: AtomicU64::new(0), port: AtomicU16::new(20_000) }
    }

    /// The path of the recording, for the agent.
    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Starts an agent that learns from this source, and writes what it learned every 200 ms.
    pub(crate) fn start(&self, account: &Client, name: &str) -> Agent {
        self.start_with(account, name, &[])
    }

    /// Starts an agent with more arguments.
    pub(crate) fn start_with(&self, account: &Client, name: &str, arguments: &[&str]) -> Agent {
        self.start_program(&Agent::program(), account, name, arguments)
    }

    /// The same for this build of the agent.
    pub(crate) fn start_program(
        &self,
        program: &Path,
        account: &Client,
        name: &str,
        arguments: &[&str],
    ) -> Agent {
        let endpoint = format!("--provider-endpoint={}", self.path.display());
        let intervals = ["--learning-flush-interval", "--wnp-status-update-interval"];
        let is_set = |flag: &&&str| arguments.iter().any(|one| one.starts_with(**flag));
        let intervals = intervals.iter().filter(|flag| !is_set(flag));
        let intervals: Vec<String> = intervals.map(|flag| format!("{flag}=200ms")).collect();
        let mut all = vec!["--provider-name=replay", &endpoint];
        all.extend(intervals.iter().map(String::as_str));
        all.extend(arguments);
        Agent::start_program(program, account, name, &all)
    }

    /// Sends a new connection, such as `shop/web > shop/db:5432`; see [`endpoint`].
    pub(crate) fn connect(&self, flow: &str) {
        self.send(&self.flow(flow));
    }

    /// Sends a connection that an egress policy denied.
    pub(crate) fn deny(&self, flow: &str) {
        self.send(&self.denied(flow));
    }

    /// Waits until the agent has received all flows, and nothing waits to be written.
    #[track_caller]
    pub(crate) fn wait(&self, agent: &Agent) {
        agent.wait_for_flows(self.sent.load(Ordering::Relaxed));
    }

    /// Waits until the agent has read everything, and ends the recording.
    #[track_caller]
    pub(crate) fn end(self) {
        let is_read = || Ok((ioctl_fionread(&self.pipe)? == 0).then_some(()));
        wait_for(TIMEOUT, "the pipe is empty", is_read).unwrap();
    }

    /// A flow of a new connection at the current time.
    pub(crate) fn flow(&self, flow: &str) -> Value {
        let (source, destination) = flow.split_once(" > ").unwrap();
        let (destination, port) = destination.rsplit_once(':').unwrap();
        let port: u16 = port.parse().unwrap();
        let source_port = self.port.fetch_add(1, Ordering::Relaxed);
        let flags = json!({"SYN": true});
        json!({
            "time": now(), "verdict": "FORWARDED", "node_name": "n1",
            "IP": {"source": address(source), "destination": address(destination), "ipVersion": "IPv4"},
            "l4": {"TCP": {"source_port": source_port, "destination_port": port, "flags": flags}},
            "source": endpoint(source), "destination": endpoint(destination),
            "Type": "L3_L4", "event_type": {"type": 4}, "is_reply": false, "trace_reason": "NEW",
            "traffic_direction": "INGRESS", "trace_observation_point": "TO_ENDPOINT",
        })
    }

    /// The flow of a connection that an egress policy denied.
    pub(crate) fn denied(&self, flow: &str) -> Value {
        let mut flow = self.flow(flow);
        flow["verdict"] = json!("DROPPED");
        flow["drop_reason_desc"] = json!("POLICY_DENIED");
        flow["traffic_direction"] = json!("EGRESS");
        flow
    }

    pub(crate) fn send(&self, flow: &Value) {
        self.send_line(&Self::line(flow));
    }

    /// The line of a recording with this flow.
    pub(crate) fn line(flow: &Value) -> Value {
        json!({"flow": flow, "node_name": "n1", "time": flow["time"]})
    }

    /// Sends a line in the format of any source.
    pub(crate) fn send_line(&self, line: &Value) {
        self.send_text(&format!("{line}\n"));
    }

    /// Sends whole lines.
    pub(crate) fn send_text(&self, text: &str) {
        self.sent.fetch_add(text.lines().count() as u64, Ordering::Relaxed);
        (&self.pipe).write_all(text.as_bytes()).unwrap();
    }
}

/// One side of a flow: `NAMESPACE/NAME` is a Deployment whose pods have the label `app`,
/// `NAMESPACE/KIND/NAME` is another workload, and an address is outside the cluster.
fn endpoint(text: &str) -> Value {
    let parts: Vec<&str> = text.split('/').collect();
    let (namespace, kind, name) = match parts[..] {
        [namespace, name] => (namespace, "Deployment", name),
        [namespace, kind, name] => (namespace, kind, name),
        _ => return json!({"identity": 2, "labels": ["reserved:world"]}),
    };
    let pod = match kind {
        "Deployment" => format!("{}-7d9f8b6c5-abcde", &name[..name.len().min(230)]),
        _ => format!("{name}-0"),
    };
    json!({
        "identity": 12_000, "namespace": namespace, "pod_name": pod,
        "labels": [format!("k8s:app={}", label(name)), format!("k8s:io.kubernetes.pod.namespace={namespace}")],
        "workloads": [{"name": name, "kind": kind}],
    })
}

/// Shortens a name to 63 characters, the maximum length of a label value.
pub(crate) fn label(name: &str) -> &str {
    &name[..name.len().min(63)]
}

/// A different address for each pod.
fn address(text: &str) -> String {
    if !text.contains('/') {
        return text.to_owned();
    }
    let sum = text.bytes().fold(7_u32, |sum, byte| sum.wrapping_mul(31).wrapping_add(byte.into()));
    let [_, a, b, c] = sum.to_be_bytes();
    format!("10.{a}.{b}.{c}")
}

/// The current time in the format of Hubble.
pub(crate) fn now() -> String {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or(Duration::ZERO);
    Timestamp::from_microsecond(since.as_micros().try_into().unwrap()).unwrap().to_string()
}

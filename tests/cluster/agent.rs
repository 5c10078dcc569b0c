//! Starts the agent as a process, with its own `ServiceAccount` and the rules of `agent/rbac.yaml`.

use std::collections::BTreeMap;
use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use netenf_testkit::benchmark::release_folder;
use netenf_testkit::binary::workspace_program;
use netenf_testkit::compatibility::Release;
use netenf_testkit::control_plane::{Client, ControlPlane};
use netenf_testkit::deadline::wait_for;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

use crate::kubectl::Kubectl;

const TIMEOUT: Duration = Duration::from_mins(1);
pub(crate) const RULES: &str = include_str!("../../agent/rbac.yaml");

/// A running agent. It is killed on drop.
pub(crate) struct Agent {
    pub(crate) child: Child,
    /// The address that serves health and readiness.
    pub(crate) health: String,
    /// The address that serves metrics.
    pub(crate) metrics: String,
    /// The addresses that the agent logs after its start, by service.
    addresses: Arc<Mutex<BTreeMap<String, String>>>,
    /// Lines of the log with a warning or an error.
    warnings: Arc<Mutex<Vec<String>>>,
}

impl Agent {
    /// Starts a replica, and waits until it serves health and metrics.
    pub(crate) fn start(client: &Client, name: &str) -> Self {
        Self::start_with(client, name, &[])
    }

    /// Starts a replica with more arguments.
    pub(crate) fn start_with(client: &Client, name: &str, arguments: &[&str]) -> Self {
        Self::start_program(&Self::program(), client, name, arguments)
    }

    /// Starts a replica of this build of the agent.
    pub(crate) fn start_program(
        program: &Path,
        client: &Client,
        name: &str,
        arguments: &[&str],
    ) -> Self {
        let elected = ["--leader-elect", "--namespace=netenf", "--pod-name", name];
        Self::start_command(Command::new(program), client, &[&elected[..], arguments].concat())
    }

    /// Starts an agent without leader election.
    pub(crate) fn start_alone(client: &Client, arguments: &[&str]) -> Self {
        Self::start_command(Command::new(Self::program()), client, arguments)
    }

    /// The build that is tested.
    pub(crate) fn program() -> PathBuf {
        let released = Release::from_environment().map(|release| release.program("netenf-agent"));
        released.unwrap_or_else(|| workspace_program("netenf-agent"))
    }

    /// The build of an earlier release, if benchmarks compare with one.
    pub(crate) fn compared_program() -> Option<PathBuf> {
        release_folder().map(|folder| folder.join("netenf-agent"))
    }

    /// Starts an agent by a command that ends with its program.
    pub(crate) fn start_command(mut command: Command, client: &Client, arguments: &[&str]) -> Self {
        command
            .arg("controller")
            .args(["--health-probe-bind-address=127.0.0.1:0"])
            .args(["--metrics-bind-address=127.0.0.1:0"])
            .args(["--grpc-bind-address=127.0.0.1:0"])
            .args(arguments)
            .env_clear()
            .env("KUBECONFIG", client.kubeconfig());
        Self::spawn(command)
    }

    /// Runs the complete command of an agent, and waits until it serves health and metrics.
    pub(crate) fn spawn(mut command: Command) -> Self {
        let mut child = command.stderr(Stdio::piped()).spawn().unwrap();
        let mut log = BufReader::new(child.stderr.take().unwrap()).lines();
        let mut address_of = |what: &str| loop {
            let line: Value = serde_json::from_str(&log.next().unwrap().unwrap()).unwrap();
            if line["what"] == what {
                return line["address"].as_str().unwrap().to_owned();
            }
        };
        let (health, metrics) = (address_of("health"), address_of("metrics"));
        let (addresses, warnings) = (Arc::default(), Arc::<Mutex<Vec<String>>>::default());
        let (logged, logged_warnings) = (Arc::clone(&addresses), Arc::clone(&warnings));
        // Read the whole log: the agent blocks when the pipe is full.
        std::thread::spawn(move || {
            for line in log.map_while(Result::ok) {
                record_address(&logged, &line);
                if line.contains("\"WARN\"") || line.contains("\"ERROR\"") {
                    logged_warnings.lock().unwrap().push(line);
                }
            }
        });
        Self { child, health, metrics, addresses, warnings }
    }

    /// The warnings and errors in the log after the start, except those about a late answer for the
    /// lease. On a busy machine, any test may get them.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let mut warnings = self.warnings.lock().unwrap().clone();
        warnings.retain(|line| {
            !(line.contains("renew the lease; retrying") && line.contains("did not answer in"))
        });
        warnings
    }

    /// Waits until the agent serves `what`, and returns the address.
    pub(crate) fn address(&self, what: &str) -> String {
        let address = || Ok(self.addresses.lock().unwrap().get(what).cloned());
        wait_for(TIMEOUT, &format!("{what} is served"), address).unwrap()
    }

    /// The readiness report.
    pub(crate) fn report(&self) -> Value {
        self.try_report().unwrap()
    }

    /// The readiness report; `None` if the agent does not answer.
    fn try_report(&self) -> Option<Value> {
        serde_json::from_str(&try_get(&self.health, "/readyz?verbose").ok()?.1).ok()
    }

    /// The number of write requests to the API server about objects of users.
    pub(crate) fn writes(&self) -> u64 {
        let metrics = self.metrics();
        let writes = metrics.lines().filter(|line| {
            line.starts_with("netenf_api_writes_total{")
                && !line.contains("Lease")
                && !line.contains("ConfigMap")
                && !line.contains("ConnectionTable")
        });
        writes.filter_map(|line| line.rsplit(' ').next()?.parse::<u64>().ok()).sum()
    }

    /// All series of a metric, as lines of text.
    pub(crate) fn lines(&self, metric: &str) -> Vec<String> {
        let metrics = get(&self.metrics, "/metrics").1;
        let matches =
            |line: &&str| line.strip_prefix(metric).is_some_and(|it| it.starts_with(['{', ' ']));
        metrics.lines().filter(matches).map(str::to_owned).collect()
    }

    /// The value of a metric, or the sum of its series.
    pub(crate) fn value(&self, metric: &str) -> Option<f64> {
        let lines = self.lines(metric);
        let values = lines.iter().filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok());
        values.reduce(|sum, value| sum + value)
    }

    /// The process id.
    pub(crate) fn id(&self) -> u32 {
        self.child.id()
    }

    /// The number of write requests to the API server with this outcome.
    pub(crate) fn writes_with_outcome(&self, outcome: &str) -> u64 {
        let metrics = self.metrics();
        let label = format!("outcome=\"{outcome}\"");
        let writes = metrics
            .lines()
            .filter(|line| line.starts_with("netenf_api_writes_total{") && line.contains(&label));
        writes.filter_map(|line| line.rsplit(' ').next()?.parse::<u64>().ok()).sum()
    }

    /// Whether the agent learned proposals and has written them.
    pub(crate) fn has_learned(&self) -> bool {
        let metrics = self.metrics();
        let has_line = |line: &str| metrics.lines().any(|other| other == line);
        !has_line("netenf_proposals_learned 0") && has_line("netenf_queue_depth 0")
    }

    /// Whether the recording has ended, and nothing waits to be written.
    pub(crate) fn has_ended(&self) -> bool {
        let has_ended = |report: Value| report["source"]["state"] == "ended";
        // In this order, since the last flush queues its keys before the end is reported.
        self.try_report().is_some_and(has_ended) && self.is_idle()
    }

    /// Waits until the agent has received `count` flows, and nothing waits to be written.
    #[track_caller]
    pub(crate) fn wait_for_flows(&self, count: u64) {
        let is_done = || self.metric("flows_received") == Some(count) && self.is_idle();
        let result = wait_for(TIMEOUT, "the flows", || Ok(is_done().then_some(())));
        assert!(result.is_ok(), "not all of {count} flows are written: {}", self.describe());
    }

    /// The readiness report, the warnings and the metrics, for the message of a test that timed out.
    pub(crate) fn describe(&self) -> String {
        let report = self.try_report().unwrap_or_default();
        let (_, metrics) = try_get(&self.metrics, "/metrics").unwrap_or_default();
        let values = metrics.lines().filter(|line| !line.starts_with('#'));
        let values: Vec<&str> = values.filter(|line| !line.contains("_bucket{")).collect();
        format!("{report}\n{}\n{}", self.warnings().join("\n"), values.join("\n"))
    }

    /// Whether the queue is empty, except for parked objects, and no new row of a table waits.
    pub(crate) fn is_idle(&self) -> bool {
        let metrics = ["queue_depth", "queue_parked"].map(|name| self.metric(name));
        metrics[0].is_some()
            && metrics[0] == metrics[1]
            && self.metric("tables_waiting").unwrap_or(0) == 0
    }

    fn metrics(&self) -> String {
        get(&self.metrics, "/metrics").1
    }

    /// The value of a metric, by its name and labels; `None` if the agent does not answer.
    pub(crate) fn metric(&self, name: &str) -> Option<u64> {
        let (_, metrics) = try_get(&self.metrics, "/metrics").ok()?;
        let prefix = format!("netenf_{name} ");
        metrics.lines().find_map(|line| line.strip_prefix(&prefix)?.parse().ok())
    }

    /// Stops the agent with SIGTERM, as Kubernetes does, and waits until it has ended.
    pub(crate) fn stop(mut self) {
        self.signal(Signal::TERM);
        let status = wait_for(TIMEOUT, "the agent ends", || Ok(self.child.try_wait()?)).unwrap();
        assert_eq!(status.code(), Some(0));
    }

    pub(crate) fn pid(&self) -> Pid {
        Pid::from_child(&self.child)
    }

    pub(crate) fn signal(&self, signal: Signal) {
        kill_process(self.pid(), signal).unwrap();
    }

    pub(crate) fn has_exited(&mut self) -> bool {
        self.child.try_wait().unwrap().is_some()
    }

    pub(crate) fn is_ready(&self) -> bool {
        get(&self.health, "/readyz").0 == 200
    }

    pub(crate) fn leads(&self) -> bool {
        self.report()["leads"] == true
    }
}

/// Stores the address, if the log line contains one.
fn record_address(all: &Mutex<BTreeMap<String, String>>, line: &str) {
    let line: Value = serde_json::from_str(line).unwrap_or_default();
    if let (Some(what), Some(address)) = (line["what"].as_str(), line["address"].as_str()) {
        all.lock().unwrap().insert(what.to_owned(), address.to_owned());
    }
}

impl Drop for Agent {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Sends a GET request. Returns the status and the body.
pub(crate) fn get(address: &str, path: &str) -> (u16, String) {
    try_get(address, path).unwrap()
}

/// Sends a GET request to an agent that may have ended.
fn try_get(address: &str, path: &str) -> io::Result<(u16, String)> {
    let mut stream = TcpStream::connect(address)?;
    write!(stream, "GET {path} HTTP/1.1\r\nHost: agent\r\nConnection: close\r\n\r\n")?;
    let mut response = String::new();
    stream.read_to_string(&mut response)?;
    let (head, body) = response.split_once("\r\n\r\n").ok_or(io::ErrorKind::UnexpectedEof)?;
    let status = head.split(' ').nth(1).and_then(|code| code.parse().ok());
    Ok((status.ok_or(io::ErrorKind::InvalidData)?, body.to_owned()))
}

/// Creates the account of the agent in a control plane, with its permissions.
pub(crate) fn account(plane: &ControlPlane) -> Client {
    Kubectl::in_new_namespace(plane.admin(), "netenf");
    let apply = ["apply", "--server-side", "--validate=false", "-f", "-"];
    plane.admin().kubectl_with_input(RULES, &apply).unwrap();
    plane.service_account("netenf", "netenf-agent").unwrap()
}

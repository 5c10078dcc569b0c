//! Starts real Hubble servers and a real Hubble Relay on loopback, from `tests/peers/hubble`.
//!
//! They end with the process that started them, like a control plane.

use std::fmt::Display;
use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;

use anyhow::{Context as _, ensure};
use serde_json::{Value, json};

use crate::binary::peer_program;
use crate::control_plane::process_guard::ProcessGuard;
use crate::control_plane::program::Program;
use crate::control_plane::{PORT_IN_USE, START_ATTEMPTS, free_ports};
use crate::pki::Pki;

/// The command line. The other programs are in the same folder.
static HUBBLE: LazyLock<PathBuf> = LazyLock::new(|| peer_program("hubble"));

/// The text that Relay logs for each node that it knows.
const CONNECTED: &str = "msg=Connected";

/// Options of a cluster with Hubble.
pub struct Options<'a> {
    /// The number of nodes, which are named `node-0`, `node-1` and so on.
    pub nodes: usize,
    /// The capacity of each node's ring buffer: a power of two minus one, at most 65,535.
    pub ring: usize,
    /// Whether nodes start without the events that a Cilium agent writes at its start.
    pub starts_empty: bool,
    /// The file with the endpoints for [`Node::send_packets`].
    pub topology: Option<&'a Path>,
    /// How Relay and its clients authenticate. Nodes never use TLS.
    pub tls: Tls<'a>,
}

/// How Relay and its clients authenticate.
#[derive(Clone, Copy)]
pub enum Tls<'a> {
    /// Without TLS.
    None,
    /// Relay has a certificate.
    Server(&'a Pki),
    /// Relay and its clients have certificates.
    Mutual(&'a Pki),
}

/// Running nodes and their Relay. They end when this value is dropped.
pub struct Hubble {
    // Dropped in this order: the programs end before their folder is removed.
    relay: Program,
    address: String,
    nodes: Vec<Node>,
    _guard: ProcessGuard,
}

/// The Hubble server of one node.
pub struct Node {
    program: Program,
    address: String,
    control: PathBuf,
}

// === impl Options ===

impl Default for Options<'_> {
    fn default() -> Self {
        Self { nodes: 1, ring: 4095, starts_empty: false, topology: None, tls: Tls::None }
    }
}

// === impl Hubble ===

impl Hubble {
    /// Starts the nodes and Relay, and returns when Relay listens and knows all nodes.
    ///
    /// # Errors
    /// If a program does not start; the error holds the end of its log.
    pub fn start(options: &Options<'_>) -> anyhow::Result<Self> {
        LazyLock::force(&HUBBLE);
        for _ in 1..START_ATTEMPTS {
            match Self::try_start(options) {
                Err(error) if error.to_string().contains(PORT_IN_USE) => {}
                result => return result,
            }
        }
        Self::try_start(options)
    }

    fn try_start(options: &Options<'_>) -> anyhow::Result<Self> {
        let guard = ProcessGuard::start()?;
        let [port] = free_ports()?;
        let nodes = (0..options.nodes).map(|index| Node::start(index, port, options, &guard));
        let nodes = nodes.collect::<anyhow::Result<Vec<_>>>()?;
        let [port] = free_ports()?;
        let address = format!("127.0.0.1:{port}");
        let first = nodes.first().context("Relay needs at least one node")?;
        let arguments = relay_arguments(&address, first, options.tls);
        let program = HUBBLE.with_file_name("hubble-relay");
        let relay = Program::start(&program, &arguments, guard.folder(), guard.group())?;
        let mut hubble = Self { relay, address, nodes, _guard: guard };
        hubble.await_relay(0)?;
        // Another test may have taken the port, and answered in its place.
        ensure!(hubble.relay.listens_on(port)?, PORT_IN_USE);
        Ok(hubble)
    }

    /// Waits for Relay, whose log had [`CONNECTED`] this number of times before its start.
    fn await_relay(&mut self, before: usize) -> anyhow::Result<()> {
        self.relay.await_ready(|relay| {
            relay.log().matches(CONNECTED).count() >= before + self.nodes.len()
                && TcpStream::connect(&self.address).is_ok()
        })
    }

    /// `HOST:PORT` of Relay.
    pub fn address(&self) -> &str {
        &self.address
    }

    /// A node. The first one announces the others to Relay.
    pub fn node(&self, index: usize) -> &Node {
        &self.nodes[index]
    }

    /// Kills Relay.
    pub fn kill_relay(&mut self) -> anyhow::Result<()> {
        self.relay.kill()
    }

    /// Kills Relay if it runs, and starts it at the same address with the current certificates.
    pub fn restart_relay(&mut self) -> anyhow::Result<()> {
        let before = self.relay.log().matches(CONNECTED).count();
        self.relay.restart()?;
        self.await_relay(before)
    }

    /// Kills a node, which loses its flows.
    pub fn kill_node(&mut self, index: usize) -> anyhow::Result<()> {
        self.nodes[index].program.kill()
    }

    /// Kills a node if it runs, and starts it at the same address.
    pub fn restart_node(&mut self, index: usize) -> anyhow::Result<()> {
        self.nodes[index].program.restart()?;
        self.nodes[index].await_ready()
    }
}

// === impl Node ===

impl Node {
    fn start(
        index: usize,
        port: u16,
        options: &Options<'_>,
        guard: &ProcessGuard,
    ) -> anyhow::Result<Self> {
        let host = |index: usize| format!("127.0.0.{}", index + 2);
        let address = format!("{}:{port}", host(index));
        let peers = (0..options.nodes).map(|index| format!("node-{index}={}", host(index)));
        let mut arguments = vec![
            format!("-node=node-{index}"),
            format!("-listen={address}"),
            format!("-peers={}", peers.collect::<Vec<_>>().join(",")),
            format!("-ring={}", options.ring),
            format!("-empty={}", options.starts_empty),
        ];
        arguments.extend(options.topology.map(|path| format!("-topology={}", path.display())));
        let folder = guard.folder().join(format!("node-{index}"));
        fs::create_dir(&folder)?;
        let program = HUBBLE.with_file_name("node");
        let program = Program::start(&program, &arguments, &folder, guard.group())?;
        let mut node = Self { program, address, control: folder.join("control.sock") };
        node.await_ready()?;
        Ok(node)
    }

    fn await_ready(&mut self) -> anyhow::Result<()> {
        self.program.await_ready(|_| UnixStream::connect(&self.control).is_ok())
    }

    /// `HOST:PORT` of the node's own server.
    pub fn address(&self) -> &str {
        &self.address
    }

    /// Writes events to the ring buffer, so that clients get all of them. Each is the JSON of a
    /// flow, or a line of `hubble observe -o json` with a flow or lost events. A missing time, node
    /// name or UUID is filled in.
    pub fn send(&self, events: &[impl Display]) -> anyhow::Result<()> {
        self.send_without_tick(events)?;
        self.tick()
    }

    /// Like [`Self::send`], but clients get the last event only when another one follows.
    pub fn send_without_tick(&self, events: &[impl Display]) -> anyhow::Result<()> {
        let lines: String = events.iter().map(|event| format!("{event}\n")).collect();
        self.request("POST /events", &lines).map(drop)
    }

    /// Lets Hubble's parser make flows of packets, one per line.
    pub fn send_packets(&self, lines: &str) -> anyhow::Result<()> {
        self.request("POST /packets", lines)?;
        self.tick()
    }

    /// Writes copies of a flow with different client ports as fast as possible, without a tick.
    pub fn flood(&self, flow: &Value, count: u64) -> anyhow::Result<()> {
        self.request("POST /flood", &json!({"flow": flow, "count": count}).to_string()).map(drop)
    }

    /// Writes an event that is not a flow. Hubble withholds the newest event from its clients.
    pub fn tick(&self) -> anyhow::Result<()> {
        self.request("POST /tick", "").map(drop)
    }

    /// The calls of `GetFlows` since the node's start, each as `{"fields", "metadata"}`.
    pub fn calls(&self) -> anyhow::Result<Vec<Value>> {
        let lines = self.request("GET /calls", "")?;
        Ok(lines.lines().map(serde_json::from_str).collect::<Result<_, _>>()?)
    }

    /// The command `hubble observe -o jsonpb` for this node.
    pub fn observe(&self) -> Command {
        let mut command = Command::new(&*HUBBLE);
        command.env_clear().args(["observe", "--output=jsonpb", "--server", &self.address]);
        command
    }

    fn request(&self, request: &str, body: &str) -> anyhow::Result<String> {
        let mut stream = UnixStream::connect(&self.control).context("the node does not run")?;
        write!(stream, "{request} HTTP/1.0\r\nContent-Length: {}\r\n\r\n{body}", body.len())?;
        let mut answer = String::new();
        stream.read_to_string(&mut answer)?;
        let (head, body) = answer.split_once("\r\n\r\n").context("the answer is not HTTP")?;
        ensure!(head.starts_with("HTTP/1.0 200"), "the node refuses {request}: {body}");
        Ok(body.to_owned())
    }
}

fn relay_arguments(address: &str, first: &Node, tls: Tls<'_>) -> Vec<String> {
    let fixed = [
        "serve",
        "--health-listen-address=127.0.0.1:0",
        "--disable-client-tls",
        "--gops=false",
        "--retry-timeout=1s",
        "--sort-buffer-drain-timeout=200ms",
    ];
    let mut arguments = Vec::from(fixed.map(str::to_owned));
    arguments.push(format!("--listen-address={address}"));
    arguments.push(format!("--peer-service={}", first.address));
    let (Tls::Server(pki) | Tls::Mutual(pki)) = tls else {
        arguments.push("--disable-server-tls".to_owned());
        return arguments;
    };
    let file = |flag, name| format!("--tls-relay-{flag}={}", pki.server().join(name).display());
    arguments.extend([file("server-cert-file", "tls.crt"), file("server-key-file", "tls.key")]);
    if matches!(tls, Tls::Mutual(_)) {
        arguments.push(file("client-ca-files", "ca.crt"));
    }
    arguments
}

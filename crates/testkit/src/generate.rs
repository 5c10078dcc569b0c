//! Generates synthetic recordings of flows, of any size, for benchmarks and load tests.
//!
//! ```text
//! Traffic -> cluster: workloads and their edges -> conversations -> events, one JSON line each
//! ```
//!
//! The cluster and its traffic are random, but the lines have the fields, order and values that
//! real servers write. The same [`Traffic`] gives the same bytes on every machine. Memory use grows
//! with the cluster, not with the number of flows.

use std::io::{self, Write};

use self::clock::Clock;
use self::cluster::Cluster;
use self::conversation::{Conversation, Planner, Side};
use self::random::Random;

pub use self::cluster_policy::unmatched_cluster_policy;
pub use self::generated_cluster::{GeneratedCluster, GeneratedPod, GeneratedWorkload};

mod clock;
mod cluster;
mod cluster_policy;
mod conversation;
mod generated_cluster;
mod goldmane;
mod hubble;
pub mod objects;
pub mod random;
pub mod with_policies;
mod ztunnel;

/// The number of simultaneous conversations. Their events are mixed, as in a real recording.
const ACTIVE_CONVERSATIONS: usize = 512;

/// The size of the write buffer, in bytes.
const BUFFER_SIZE: usize = 64 << 10;

/// The size and kind of a recording. Shares are percentages of the flows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Traffic {
    /// The seed of all random numbers.
    pub seed: u64,
    /// The number of lines.
    pub flows: u64,
    /// The number of workloads, without the cluster DNS.
    pub workloads: usize,
    /// The number of different pairs of workloads that communicate, each on one port. Every pair
    /// appears once before pairs repeat, and some repeat far more often than others.
    pub edges: usize,
    /// The most pods of a Deployment or StatefulSet. The pods of a DaemonSet depend on `nodes`.
    pub replicas: usize,
    /// The number of namespaces.
    pub namespaces: usize,
    /// The number of nodes.
    pub nodes: usize,
    /// Flows per second of recorded time.
    pub rate: u64,
    /// The share of packets from the server, within each conversation.
    pub replies: u64,
    /// The share of DNS: packets, queries and answers.
    pub dns: u64,
    /// The share of traffic to addresses outside the cluster.
    pub external: u64,
    /// The share of denied traffic.
    pub drops: u64,
    /// The share of connections from a node to one of its pods, such as the kubelet's probes.
    pub probes: u64,
}

/// The source whose format a recording has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RecordingFormat {
    /// `hubble observe -o json`, with the trace points of the nodes of both endpoints.
    Hubble,
    /// Goldmane's `FlowResult`, from the nodes of both endpoints. [`Traffic::replies`] does not
    /// apply.
    Goldmane,
    /// Access lines of ztunnel, from the nodes of both endpoints. Only traffic between workloads is
    /// logged.
    Ztunnel,
}

/// Writes the recording of `traffic` to `out`.
///
/// # Errors
/// If `traffic` is impossible (`InvalidInput`), or if `out` fails.
pub fn write(format: RecordingFormat, traffic: &Traffic, out: &mut dyn Write) -> io::Result<()> {
    traffic.check().map_err(|reason| io::Error::new(io::ErrorKind::InvalidInput, reason))?;
    let mut random = Random::new(traffic.seed);
    let cluster = Cluster::new(traffic, &mut random);
    let mut planner = Planner::new(traffic, &cluster, Random::new(random.next()));
    let recorder = Recorder { out, text: String::new(), clock: Clock::new(traffic.rate), random };
    match format {
        RecordingFormat::Hubble => {
            write_events(traffic.flows, planner, recorder, &hubble::Writer::new(&cluster))
        }
        RecordingFormat::Goldmane => {
            let conversations = std::iter::repeat_with(|| planner.start());
            let write = |line: Line<'_>| goldmane::write(&cluster, line);
            write_conversations(traffic.flows, conversations, recorder, &write)
        }
        RecordingFormat::Ztunnel => {
            let conversations =
                std::iter::repeat_with(|| planner.start()).filter(ztunnel::is_logged);
            let write = |line: Line<'_>| ztunnel::write(&cluster, line);
            write_conversations(traffic.flows, conversations, recorder, &write)
        }
    }
}

/// Writes lines with increasing times.
struct Recorder<'a> {
    out: &'a mut dyn Write,
    text: String,
    clock: Clock,
    random: Random,
}

/// A line about a whole conversation, as the node of one endpoint reports it.
struct Line<'a> {
    text: &'a mut String,
    clock: &'a Clock,
    random: &'a mut Random,
    conversation: &'a Conversation,
    reporter: Side,
    number: u64,
}

/// Writes one line for each event of each conversation.
fn write_events(
    flows: u64,
    mut planner: Planner<'_>,
    mut recorder: Recorder<'_>,
    writer: &hubble::Writer<'_>,
) -> io::Result<()> {
    let mut active: Vec<Conversation> =
        (0..ACTIVE_CONVERSATIONS).map(|_| planner.start()).collect();
    for _ in 0..flows {
        let conversation = &mut active[recorder.random.below(ACTIVE_CONVERSATIONS)];
        let event = loop {
            match conversation.events.next() {
                Some(event) => break event,
                None => *conversation = planner.start(),
            }
        };
        let Recorder { text, clock, random, .. } = &mut recorder;
        clock.advance(random);
        writer.write(text, clock, random, conversation, event);
        recorder.end_line()?;
    }
    recorder.end()
}

/// Writes one line for each conversation and each endpoint that reports it.
fn write_conversations(
    flows: u64,
    conversations: impl Iterator<Item = Conversation>,
    mut recorder: Recorder<'_>,
    write: &dyn Fn(Line<'_>),
) -> io::Result<()> {
    let lines = conversations.flat_map(|conversation| {
        let reporters = conversation.reporters();
        reporters.iter().map(move |reporter| (conversation.clone(), *reporter)).collect::<Vec<_>>()
    });
    for (number, (conversation, reporter)) in (0..flows).zip(lines) {
        let Recorder { text, clock, random, .. } = &mut recorder;
        clock.advance(random);
        let conversation = &conversation;
        write(Line { text, clock, random, conversation, reporter, number });
        recorder.end_line()?;
    }
    recorder.end()
}

// === impl Traffic ===

impl Traffic {
    /// The options with which `generate-flows` writes this traffic.
    pub fn options(&self) -> String {
        let Self { seed, flows, workloads, edges, replicas, namespaces, nodes, rate, .. } = self;
        let Self { replies, dns, external, drops, probes, .. } = self;
        format!(
            "--seed {seed} --flows {flows} --workloads {workloads} --edges {edges} \
             --replicas {replicas} --namespaces {namespaces} --nodes {nodes} --rate {rate} \
             --replies {replies} --dns {dns} --external {external} --drops {drops} \
             --probes {probes}"
        )
    }
}

impl Default for Traffic {
    /// A medium recording of a medium cluster.
    fn default() -> Self {
        Self {
            seed: 1,
            flows: 250_000,
            workloads: 500,
            replicas: 3,
            edges: 5_000,
            namespaces: 25,
            nodes: 20,
            rate: 10_000,
            replies: 40,
            dns: 10,
            external: 5,
            drops: 2,
            probes: 5,
        }
    }
}

// === impl Recorder ===

impl Recorder<'_> {
    fn end_line(&mut self) -> io::Result<()> {
        self.text.push('\n');
        if self.text.len() >= BUFFER_SIZE {
            self.out.write_all(self.text.as_bytes())?;
            self.text.clear();
        }
        Ok(())
    }

    fn end(self) -> io::Result<()> {
        self.out.write_all(self.text.as_bytes())?;
        self.out.flush()
    }
}

#[cfg(test)]
mod tests;

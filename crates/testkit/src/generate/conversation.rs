//! Creates conversations and their events.

use super::Traffic;
use super::cluster::{Cluster, Edge};
use super::random::Random;

/// The number of pairs of workloads whose connections a policy denies.
const DENIED_PAIRS: usize = 256;
/// The port of denied connections.
const DENIED_PORT: u16 = 2379;

/// One connection, or one DNS query with its answer.
#[derive(Debug, Clone)]
pub(super) struct Conversation {
    pub(super) kind: Kind,
    pub(super) client: Endpoint,
    pub(super) server: Endpoint,
    pub(super) client_port: u16,
    pub(super) port: u16,
    /// The external host that is the server, or whose name a DNS query contains.
    pub(super) external_host: usize,
    /// The events that are not written yet.
    pub(super) events: std::vec::IntoIter<Event>,
}

/// The kind of a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// Between two workloads.
    Internal,
    /// From a workload to an external host.
    External,
    /// From a node to one of its pods.
    Probe,
    /// From a workload to the cluster DNS.
    Dns,
    /// Between two workloads, denied by a policy.
    Denied,
}

/// An endpoint, by its index in the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Endpoint {
    Pod(usize),
    Node(usize),
    External(usize),
}

/// One side of a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Side {
    Client,
    Server,
}

/// An event that Hubble reports.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Event {
    /// A packet from one side, at a trace point on the node of `at`.
    Packet { from: Side, at: Side, part: Part },
    /// A DNS query in the proxy on the client's node.
    Query,
    /// The answer to a DNS query, in the same proxy.
    Answer,
    /// The policy verdict that denies the first packet, on the server's node.
    Verdict,
    /// The drop of that packet.
    Drop,
}

/// The part of a TCP connection that a packet belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Part {
    Open,
    Data,
    Close,
}

/// Creates conversations so that each kind gets its share of the events.
pub(super) struct Planner<'a> {
    cluster: &'a Cluster,
    random: Random,
    /// Each kind, its share in per cent, and the number of its events so far.
    kinds: [(Kind, u64, u64); 5],
    edges_used: usize,
    /// Pairs of workloads whose connections a policy denies.
    denied: Vec<(usize, usize)>,
    /// The number of workloads that connect to external hosts.
    external_clients: usize,
    /// The share of replies in per cent, and the numbers of replies and of all packets so far.
    replies: (u64, u64, u64),
}

// === impl Conversation ===

impl Conversation {
    /// The sides whose nodes report the whole conversation: those in the cluster. A denied
    /// connection is only reported by the server's.
    pub(super) const fn reporters(&self) -> &'static [Side] {
        match self.kind {
            Kind::Internal | Kind::Dns => &[Side::Client, Side::Server],
            Kind::External => &[Side::Client],
            Kind::Probe | Kind::Denied => &[Side::Server],
        }
    }

    /// The endpoint of one side.
    pub(super) const fn endpoint(&self, side: Side) -> Endpoint {
        match side {
            Side::Client => self.client,
            Side::Server => self.server,
        }
    }
}

// === impl Side ===

impl Side {
    /// The other side.
    pub(super) const fn other(self) -> Self {
        match self {
            Self::Client => Self::Server,
            Self::Server => Self::Client,
        }
    }
}

// === impl Planner ===

impl<'a> Planner<'a> {
    pub(super) fn new(traffic: &Traffic, cluster: &'a Cluster, mut random: Random) -> Self {
        let internal = 100 - traffic.probes - traffic.dns - traffic.external - traffic.drops;
        let kinds = [
            (Kind::Internal, internal, 0),
            (Kind::External, traffic.external, 0),
            (Kind::Probe, traffic.probes, 0),
            (Kind::Dns, traffic.dns, 0),
            (Kind::Denied, traffic.drops, 0),
        ];
        let mut any = || random.below(traffic.workloads);
        let denied = (0..DENIED_PAIRS).map(|_| (any(), any())).collect();
        Self {
            cluster,
            random,
            kinds,
            edges_used: 0,
            denied,
            external_clients: traffic.workloads.div_ceil(4),
            replies: (traffic.replies, 0, 0),
        }
    }

    /// Creates the next conversation, of the kind that is furthest behind its share.
    pub(super) fn start(&mut self) -> Conversation {
        let total: u64 = self.kinds.iter().map(|(_, _, planned)| planned).sum();
        let behind = |kind: &(Kind, u64, u64)| {
            i128::from(kind.1) * i128::from(total + 1) - 100 * i128::from(kind.2)
        };
        let next = (0..self.kinds.len()).max_by_key(|kind| behind(&self.kinds[*kind])).unwrap_or(0);
        let conversation = self.of_kind(self.kinds[next].0);
        self.kinds[next].2 += conversation.events.len() as u64;
        conversation
    }

    fn of_kind(&mut self, kind: Kind) -> Conversation {
        let (client, server, port) = self.endpoints(kind);
        let events = match kind {
            Kind::Internal => self.packets(&[Side::Client, Side::Server]),
            Kind::External => self.packets(&[Side::Client]),
            Kind::Probe => self.packets(&[Side::Server]),
            Kind::Dns => dns_events(),
            Kind::Denied => vec![Event::Verdict, Event::Drop],
        };
        let external_host = match server {
            Endpoint::External(host) => host,
            Endpoint::Pod(_) | Endpoint::Node(_) => {
                self.random.below(self.cluster.external_hosts.len())
            }
        };
        let client_port = self.random.client_port();
        Conversation {
            kind,
            client,
            server,
            client_port,
            port,
            external_host,
            events: events.into_iter(),
        }
    }

    fn endpoints(&mut self, kind: Kind) -> (Endpoint, Endpoint, u16) {
        let Self { cluster, random, .. } = self;
        match kind {
            Kind::Internal => {
                let Edge { client, server, port } = self.edge();
                (self.pod(client), self.pod(server), port)
            }
            Kind::External => {
                let client = random.below(self.external_clients);
                let host = (client * 7 + random.below(3)) % cluster.external_hosts.len();
                (self.pod(client), Endpoint::External(host), 443)
            }
            Kind::Probe => {
                let pod = random.below(cluster.pods.len());
                let port = cluster.workload(pod).ports[0];
                (Endpoint::Node(cluster.pods[pod].node), Endpoint::Pod(pod), port)
            }
            Kind::Dns => {
                let dns = cluster.workloads.len() - 1;
                let client = random.below(dns);
                (self.pod(client), self.pod(dns), 53)
            }
            Kind::Denied => {
                let (client, server) = *random.pick(&self.denied);
                (self.pod(client), self.pod(server), DENIED_PORT)
            }
        }
    }

    /// The next edge: each one once, then random ones, some far more often than others.
    fn edge(&mut self) -> Edge {
        let edges = &self.cluster.edges;
        let next = self.edges_used;
        self.edges_used += 1;
        let number = if next < edges.len() { next } else { self.random.skewed(edges.len()) };
        edges[number]
    }

    fn pod(&mut self, workload: usize) -> Endpoint {
        Endpoint::Pod(self.cluster.pod_of(workload, &mut self.random))
    }

    /// The events of a connection: one to three packets of the client, and replies according to
    /// their share, each seen on the nodes of `points`.
    fn packets(&mut self, points: &[Side]) -> Vec<Event> {
        let requests = 1 + self.random.below(3);
        let answers = self.answers(requests);
        let mut events = Vec::with_capacity((requests + answers) * points.len());
        let mut send = |from: Side, number: usize, count: usize| {
            let part = match number {
                0 => Part::Open,
                _ if number + 1 == count => Part::Close,
                _ => Part::Data,
            };
            let path = [from, from.other()].into_iter().filter(|at| points.contains(at));
            events.extend(path.map(|at| Event::Packet { from, at, part }));
        };
        for number in 0..requests.max(answers) {
            if number < requests {
                send(Side::Client, number, requests);
            }
            if number < answers {
                send(Side::Server, number, answers);
            }
        }
        events
    }

    /// The number of replies to `requests` packets. It is at least 1 unless the share is 0, since
    /// the learner ignores edges without replies.
    fn answers(&mut self, requests: usize) -> usize {
        let (share, answered, packets) = &mut self.replies;
        let packets_then = *packets + requests as u64;
        let is_enough = |more: u64| (*answered + more) * 100 >= *share * (packets_then + more);
        let least = u64::from(*share > 0);
        let answers = (least..10).find(|more| is_enough(*more)).unwrap_or(10);
        *answered += answers;
        *packets = packets_then + answers;
        usize::try_from(answers).unwrap_or_default()
    }
}

/// The events of a DNS lookup. The query passes the client's node, the proxy there and the server's
/// node, and the answer passes them in reverse order.
fn dns_events() -> Vec<Event> {
    let packet = |from, at| Event::Packet { from, at, part: Part::Data };
    vec![
        packet(Side::Client, Side::Client),
        Event::Query,
        packet(Side::Client, Side::Server),
        packet(Side::Server, Side::Server),
        Event::Answer,
        packet(Side::Server, Side::Client),
    ]
}

//! Generates the packets that nodes report for a connection, and learns from them.

use std::sync::Arc;

use netenf_learn::proposal::{LearningResult, Proposal};
use netenf_learn::{
    Config, Direction, Event, FlowEndpoint, Learner, Observation, Provider, TcpFlags, Timestamp,
    Transport, Verdict,
};
use netenf_objects::{Index, translation};
use netenf_policy::{Connection, Endpoint as PolicyEnd, Policies, Protocol};
use netenf_proposals::render;

/// A connection as reported by the node of one endpoint.
pub(crate) struct Seen<'a> {
    pub(crate) node: &'a str,
    /// The direction for the node's own pod.
    pub(crate) direction: Direction,
    pub(crate) client: FlowEndpoint,
    pub(crate) server: FlowEndpoint,
    pub(crate) client_port: u16,
    pub(crate) port: u16,
    pub(crate) udp: bool,
    pub(crate) second: i64,
}

/// The sender of a packet.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Sender {
    Client,
    Server,
}

impl Seen<'_> {
    /// A packet, `seconds` after the connection began.
    pub(crate) fn packet(
        &self,
        sender: Sender,
        reply: Option<bool>,
        flags: TcpFlags,
        seconds: i64,
    ) -> Observation {
        let client = (self.client.clone(), Some(self.client_port));
        let server = (self.server.clone(), Some(self.port));
        let ((source, source_port), (destination, destination_port)) = match sender {
            Sender::Client => (client, server),
            Sender::Server => (server, client),
        };
        Observation {
            time: Some(Timestamp::from_seconds(1_800_000_000 + self.second + seconds)),
            node: Some(self.node.into()),
            transport: if self.udp { Transport::Udp } else { Transport::Tcp(flags) },
            source_port,
            destination_port,
            verdict: Verdict::Forwarded,
            reply,
            direction: Some(self.direction),
            ..Observation::new(Provider::Hubble, Event::Packet, source, destination)
        }
    }
}

pub(crate) fn learn(index: &Arc<Index>, packets: &[Observation]) -> LearningResult {
    let mut learner = Learner::new(Config::default(), Arc::clone(index));
    for packet in packets {
        learner.observe(packet);
    }
    learner.result()
}

/// The proposals and unassigned traffic as YAML.
pub(crate) fn yaml(outcome: &LearningResult) -> String {
    let last = outcome.window.map(|(_, last)| last);
    let proposals = outcome
        .proposals
        .iter()
        .map(|proposal| serde_saphyr::to_string(&render::proposal(proposal, last)).unwrap());
    let mut text = proposals.collect::<Vec<_>>().join("---\n");
    text.push_str(&format!("{:#?}", outcome.unassigned));
    text
}

pub(crate) fn shuffled(packets: &[Observation], seed: u64) -> Vec<Observation> {
    let mut shuffled = packets.to_vec();
    let mut state = seed | 1;
    for at in (1..shuffled.len()).rev() {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        shuffled.swap(at, usize::try_from(state >> 33).unwrap() % (at + 1));
    }
    shuffled
}

/// Copies of the packets that share no memory.
pub(crate) fn decoded_anew(packets: &[Observation]) -> Vec<Observation> {
    let mut packets = packets.to_vec();
    for packet in &mut packets {
        packet.source.identity = Arc::new((*packet.source.identity).clone());
        packet.destination.identity = Arc::new((*packet.destination.identity).clone());
        packet.node = packet.node.as_deref().map(Arc::from);
    }
    packets
}

/// Whether the proposal's policy allows the connection.
pub(crate) fn allowed(
    proposal: &Proposal,
    source: PolicyEnd,
    destination: PolicyEnd,
    (protocol, port): (Protocol, u16),
) -> bool {
    let spec = render::proposal(proposal, None).spec.kubernetes.unwrap();
    let namespace = &proposal.subject.namespace;
    let (policy, told) = translation::network_policy("", namespace, "p", &spec);
    assert_eq!(told, [], "what is rendered can be understood");
    let verdict =
        Policies::new([&policy]).explain(&Connection { source, destination, protocol, port });
    match proposal.direction {
        Direction::Egress => verdict.egress.is_allowed,
        Direction::Ingress => verdict.ingress.is_allowed,
    }
}

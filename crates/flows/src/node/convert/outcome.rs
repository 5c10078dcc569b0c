//! Splits the connections of an edge by what became of them.

use std::hash::{BuildHasher as _, Hash as _, Hasher as _};

use foldhash::quality::FixedState;
use netenf_learn::{Event, Observation, TcpFlags, Timestamp, Transport, Verdict};
use netenf_proto::netenf::v1;

/// The answered, unanswered and refused connections of `all`, as far as the agent tells them apart.
/// `start` is that of the report's window.
pub(super) fn split(
    all: &Observation,
    report: &v1::EdgeReport,
    start: Timestamp,
) -> impl Iterator<Item = Observation> {
    let answered = report.answered.filter(|_| all.verdict != Verdict::Dropped);
    let parts = match answered.map(|count| count.min(report.count)) {
        None => [(report.count, None, all.verdict), (0, None, all.verdict), (0, None, all.verdict)],
        Some(answered) => {
            let refused = report.refused.min(report.count - answered);
            [
                (answered, Some(true), all.verdict),
                (report.count - answered - refused, Some(false), all.verdict),
                (refused, Some(false), Verdict::Failed),
            ]
        }
    };
    parts.into_iter().filter(|(count, ..)| *count > 0).map(
        move |(connections, answered, verdict)| {
            let part = Observation { verdict, answered, connections, ..all.clone() };
            match part.source_port {
                Some(_) => as_packet(part),
                None => Observation { connection_key: Some(connection_key(&part, start)), ..part },
            }
        },
    )
}

/// A connection whose opener is unknown, as a packet from its middle. The learner infers the
/// direction of those.
fn as_packet(connection: Observation) -> Observation {
    let transport = match connection.transport {
        Transport::Tcp(_) => Transport::Tcp(TcpFlags::ACK),
        ref other => other.clone(),
    };
    Observation { event: Event::Packet, transport, answered: None, ..connection }
}

/// A hash that identifies the connections of an edge in one time window. The nodes of both
/// endpoints report them. If their windows begin at the same time, both have the same key, and only
/// the larger count is used.
fn connection_key(observation: &Observation, start: Timestamp) -> u64 {
    let mut hasher = FixedState::default().build_hasher();
    for endpoint in [&observation.source, &observation.destination] {
        match endpoint.address {
            Some(address) => address.hash(&mut hasher),
            None => endpoint.identity.hash(&mut hasher),
        }
    }
    let [is_denied, is_refused] =
        [Verdict::Dropped, Verdict::Failed].map(|it| observation.verdict == it);
    let is_unanswered = observation.answered == Some(false);
    (observation.destination_port, &observation.transport, start).hash(&mut hasher);
    (is_denied, is_refused, is_unanswered).hash(&mut hasher);
    observation.direction.filter(|_| is_denied).hash(&mut hasher);
    hasher.finish()
}

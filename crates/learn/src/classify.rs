//! Decides which endpoint opened a connection, from one observation alone.
//!
//! Rules describe who opens connections, so the opener matters and not the sender of a packet.
//! These identify the opener: a SYN without ACK, a request inside the connection, a record of a
//! whole connection, and `is_reply: false` from a source that reports no TCP flags. A TCP packet
//! without SYN is ambiguous, even with `is_reply: false`: after connection tracking has forgotten a
//! connection, its last packets look like a new connection in the opposite direction.

use netenf_policy::Protocol;

use crate::cluster_dns;
use crate::observation::{DropReason, Event, Icmp, Observation, TcpFlags, Transport, Verdict};

/// The first port of the range that clients usually get their ports from (Linux: 32768 to 60999).
pub const FIRST_CLIENT_PORT: u16 = 32768;

/// The meaning of one observation for its connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Class {
    /// The source opened the connection.
    Open(Protocol),
    /// The destination opened the connection, and the source answered.
    Answer(Protocol),
    /// Either endpoint may have opened the connection.
    Ambiguous(Protocol),
    /// The source sent a reset: it refuses a connection that the destination opened, or gives up
    /// its own.
    Reset,
    /// The attempt failed, or was dropped for a reason other than a policy.
    Refused(Protocol, SkipReason),
    /// A policy denied the connection.
    Denied(Option<Protocol>),
    /// A policy dropped an answer in a TCP connection that the destination opened.
    DeniedAnswer,
    /// The source, or a router on the path, reports to the destination that one of its attempts
    /// failed. The message does not identify the attempt.
    Unreachable,
    /// Passed, in a protocol that no rule can express.
    UnsupportedProtocol,
    /// Nothing can be learned from it.
    Skip(SkipReason),
}

/// Why nothing is learned from an observation. The names appear in `status` and in metrics.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, strum::IntoStaticStr)]
pub enum SkipReason {
    /// A packet or message from the answering side.
    Reply,
    /// Refused, reset or failed.
    Rejected,
    /// Denied by a policy that netenf does not manage.
    Denied,
    /// Timed out.
    Unanswered,
    /// Port 0.
    InvalidPort,
    /// The protocol or the port is missing.
    Incomplete,
    /// ICMP errors, neighbour discovery and similar messages.
    Icmp,
    /// A socket event: its addresses are from before translation.
    Socket,
    /// A log line of a policy about a connection that is reported elsewhere.
    PolicyLog,
    /// The start of a connection whose end is reported too.
    Opened,
    /// The second report of a connection that the enforcing side also reports.
    OtherSide,
    /// An unknown verdict.
    UnknownVerdict,
    /// From the pod's own node, which every policy allows.
    NodeLocal,
    /// A kubelet probe under Istio ambient.
    AmbientProbe,
    /// Cilium's own health checks.
    Health,
    /// A pod that connects to itself.
    SamePod,
    /// Namespace, pod and address contradict each other.
    InconsistentEndpoint,
    /// Denied before the pod's identity was assigned.
    TransientIdentity,
    /// It failed or is idle, and one end has the address of a pod that no longer exists.
    DeletedPod,
    /// To the cluster's DNS, which gets no ingress proposal.
    ClusterDns,
    /// No proposals are written for the kinds of either endpoint.
    NotSubject,
    /// Neither endpoint is in the scope of learning.
    OutOfScope,
    /// The limit of distinct edges is reached.
    Limit,
}

// === impl SkipReason ===

impl SkipReason {
    /// The name in `status -o json` and in metrics.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// Classifies one observation.
pub fn classify(observation: &Observation) -> Class {
    match observation.event {
        Event::Socket => return Class::Skip(SkipReason::Socket),
        Event::PolicyLog => return Class::Skip(SkipReason::PolicyLog),
        // Only then its end has the same key, so that a rejection cancels it.
        Event::Opened if observation.reply == Some(false) => return classify_passed(observation),
        Event::Opened => return Class::Skip(SkipReason::Opened),
        Event::Packet
        | Event::PolicyVerdict
        | Event::Drop
        | Event::Request
        | Event::Response
        | Event::Connection => {}
    }
    match observation.verdict {
        Verdict::Forwarded | Verdict::Redirected | Verdict::Audit => classify_passed(observation),
        Verdict::Dropped => classify_dropped(observation),
        Verdict::Failed => classify_failed(observation),
        Verdict::Socket => Class::Skip(SkipReason::Socket),
        Verdict::Unknown => Class::Skip(SkipReason::UnknownVerdict),
    }
}

fn classify_dropped(observation: &Observation) -> Class {
    let protocol = policy_protocol(&observation.transport);
    match (&observation.drop_reason, protocol) {
        // The network tracks this connection, so it has let the client open it.
        (Some(DropReason::Policy), _) if observation.reply == Some(true) => {
            Class::Skip(SkipReason::Reply)
        }
        (Some(DropReason::Policy), Some(_)) if observation.destination_port == Some(0) => {
            Class::Skip(SkipReason::InvalidPort)
        }
        (Some(DropReason::Policy), protocol) => {
            classify_untracked_answer(observation).unwrap_or(Class::Denied(protocol))
        }
        (Some(DropReason::Other(_)) | None, Some(protocol)) => {
            Class::Refused(protocol, SkipReason::Rejected)
        }
        (Some(DropReason::Other(_)) | None, None) => Class::Skip(SkipReason::Rejected),
    }
}

/// A network that does not track a connection takes its answers for a new connection to the
/// client's port, and drops them. `None` if the packet is no answer.
fn classify_untracked_answer(observation: &Observation) -> Option<Class> {
    match observation.transport {
        Transport::Tcp(flags) if flags.contains(TcpFlags::SYN) => {
            flags.contains(TcpFlags::ACK).then_some(Class::DeniedAnswer)
        }
        _ if !is_to_client_port(observation) => None,
        // The connection was over anyway.
        Transport::Tcp(flags) if flags.contains(TcpFlags::FIN) || flags.contains(TcpFlags::RST) => {
            Some(Class::Skip(SkipReason::Reply))
        }
        Transport::Tcp(flags) => flags.contains(TcpFlags::ACK).then_some(Class::DeniedAnswer),
        // Other datagrams may be the first ones to a server with a high port.
        _ => (observation.source_port == Some(cluster_dns::PORT))
            .then_some(Class::Skip(SkipReason::Reply)),
    }
}

/// Whether the packet goes from a usual port of servers to one of clients.
fn is_to_client_port(observation: &Observation) -> bool {
    matches!(
        (observation.source_port, observation.destination_port),
        (Some(1..FIRST_CLIENT_PORT), Some(FIRST_CLIENT_PORT..))
    )
}

fn classify_failed(observation: &Observation) -> Class {
    let timed_out = observation
        .error
        .as_deref()
        .is_some_and(|error| error.contains("timed out") || error.contains("deadline has elapsed"));
    let skip = if timed_out { SkipReason::Unanswered } else { SkipReason::Rejected };
    match policy_protocol(&observation.transport) {
        Some(protocol) => Class::Refused(protocol, skip),
        None => Class::Skip(skip),
    }
}

fn classify_passed(observation: &Observation) -> Class {
    let protocol = match &observation.transport {
        Transport::Icmp(icmp) => return classify_icmp(*icmp, observation.reply),
        Transport::Other(_) => return Class::UnsupportedProtocol,
        Transport::Missing => return Class::Skip(SkipReason::Incomplete),
        Transport::Tcp(_) => Protocol::Tcp,
        Transport::Udp => Protocol::Udp,
        Transport::Sctp => Protocol::Sctp,
    };
    match observation.destination_port {
        None => return Class::Skip(SkipReason::Incomplete),
        Some(0) => return Class::Skip(SkipReason::InvalidPort),
        Some(_) => {}
    }
    match (observation.event, observation.reply) {
        (Event::Response, _) => Class::Answer(protocol),
        (Event::Connection | Event::Opened, _) => Class::Open(protocol),
        (_, reply) => match observation.transport {
            Transport::Tcp(flags) if flags != TcpFlags::NONE => classify_tcp_flags(flags, reply),
            _ if reply == Some(true) => Class::Answer(protocol),
            _ if observation.event == Event::Request => Class::Open(protocol),
            _ => classify_without_flags(observation, protocol),
        },
    }
}

fn classify_tcp_flags(flags: TcpFlags, reply: Option<bool>) -> Class {
    if flags.contains(TcpFlags::RST) {
        Class::Reset
    } else if reply == Some(true) || flags.contains(TcpFlags::SYN.with(TcpFlags::ACK)) {
        Class::Answer(Protocol::Tcp)
    } else if flags.contains(TcpFlags::SYN) {
        Class::Open(Protocol::Tcp)
    } else {
        Class::Ambiguous(Protocol::Tcp)
    }
}

/// Without flags `is_reply` decides, unless the packet goes from a server's port to a client's
/// port: that may be a late answer.
fn classify_without_flags(observation: &Observation, protocol: Protocol) -> Class {
    let is_new = observation.event == Event::PolicyVerdict;
    match observation.reply {
        Some(false) if !is_to_client_port(observation) => Class::Open(protocol),
        None if is_new => Class::Open(protocol),
        Some(_) | None => Class::Ambiguous(protocol),
    }
}

/// A ping is recorded as unsupported, and "unreachable" answers an attempt. The other messages are
/// skipped: they do not show who connects to whom, and policies either always allow them or cannot
/// match them. Code 4 of "unreachable" belongs to path MTU discovery.
fn classify_icmp(icmp: Icmp, reply: Option<bool>) -> Class {
    match icmp {
        Icmp::V4(None) | Icmp::V6(None) if reply == Some(true) => Class::Skip(SkipReason::Reply),
        Icmp::V4(Some((8, _)) | None) | Icmp::V6(Some((128, _)) | None) => {
            Class::UnsupportedProtocol
        }
        Icmp::V4(Some((0, _))) | Icmp::V6(Some((129, _))) => Class::Skip(SkipReason::Reply),
        Icmp::V4(Some((3, 4))) => Class::Skip(SkipReason::Icmp),
        Icmp::V4(Some((3, _))) | Icmp::V6(Some((1, _))) => Class::Unreachable,
        Icmp::V4(_) | Icmp::V6(_) => Class::Skip(SkipReason::Icmp),
    }
}

/// The protocol, if a rule can express it.
pub fn policy_protocol(transport: &Transport) -> Option<Protocol> {
    match transport {
        Transport::Tcp(_) => Some(Protocol::Tcp),
        Transport::Udp => Some(Protocol::Udp),
        Transport::Sctp => Some(Protocol::Sctp),
        Transport::Icmp(_) | Transport::Other(_) | Transport::Missing => None,
    }
}

#[cfg(test)]
mod tests;

//! The protocols and ports that rules match.

use std::sync::Arc;

/// The transport protocols that a policy can name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Protocol {
    /// TCP.
    Tcp,
    /// UDP.
    Udp,
    /// SCTP.
    Sctp,
}

/// A port of a rule.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Port {
    /// Ports of one protocol.
    Protocol(PortMatch),
    /// The container port of the destination pod with this name, for any protocol.
    Named(Arc<str>),
    /// Protocols without ports, such as ICMP, with their description. Verdicts do not tell them
    /// apart.
    Other(Arc<str>),
    /// A port that this version does not know.
    Unknown,
}

/// Ports of one protocol.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PortMatch {
    /// Protocol.
    pub protocol: Protocol,
    /// Ports of the protocol.
    pub range: PortRange,
}

/// A set of ports.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum PortRange {
    /// All ports.
    Any,
    /// The ports from the first to the last number, both included.
    Numbers(u16, u16),
    /// The container port of the destination pod with this name.
    Named(Arc<str>),
}

/// A container port with a name.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct NamedPort {
    /// Name.
    pub name: Arc<str>,
    /// Protocol.
    pub protocol: Protocol,
    /// Port number.
    pub number: u16,
}

impl Protocol {
    /// All protocols.
    pub const ALL: [Self; 3] = [Self::Tcp, Self::Udp, Self::Sctp];

    /// Its name in the Kubernetes API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Tcp => "TCP",
            Self::Udp => "UDP",
            Self::Sctp => "SCTP",
        }
    }
}

impl Port {
    /// The ports of a protocol from `first` to `last`.
    pub fn numbers(protocol: Protocol, first: u16, last: u16) -> Self {
        Self::Protocol(PortMatch { protocol, range: PortRange::Numbers(first, last) })
    }
}

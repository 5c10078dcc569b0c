//! The properties of a packet that policies match.

use std::net::IpAddr;

use crate::port::Protocol;

/// The first packet of a connection, after the translation of a Service address to a pod address.
/// "networks" and "ipBlock" match these addresses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Packet {
    /// The address that opens the connection.
    pub source: IpAddr,
    /// The address that the connection is opened to.
    pub destination: IpAddr,
    /// Protocol and destination port.
    pub transport: Transport,
}

/// The protocol and destination port of a packet. Policies do not match source ports.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Transport {
    /// A protocol and a destination port.
    Port(Protocol, u16),
    /// A protocol without a known port, as in a fragment. Rules with port numbers or names do not
    /// match it.
    UnknownPort(Protocol),
    /// ICMP, or another protocol that rules cannot name. Only rules without ports match it.
    Other,
}

impl Packet {
    /// A packet to this port.
    pub fn new(source: IpAddr, destination: IpAddr, protocol: Protocol, port: u16) -> Self {
        Self { source, destination, transport: Transport::Port(protocol, port) }
    }
}

impl Transport {
    /// The protocol, if rules can name it.
    pub fn protocol(self) -> Option<Protocol> {
        match self {
            Self::Port(protocol, _) | Self::UnknownPort(protocol) => Some(protocol),
            Self::Other => None,
        }
    }

    /// The destination port, if it is known.
    pub fn port(self) -> Option<u16> {
        match self {
            Self::Port(_, port) => Some(port),
            Self::UnknownPort(_) | Self::Other => None,
        }
    }
}

//! Reads the addresses, protocol and ports of an IP packet.

use std::net::IpAddr;

use etherparse::{IpNumber, Ipv6ExtensionSlice, LaxIpSlice};
use netenf_policy::{Packet, Protocol, Transport};

use crate::conntrack::entry::{SCTP, TCP, UDP};
use crate::netlink::array;

/// What identifies the connection of a packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Header {
    pub(super) source: IpAddr,
    pub(super) destination: IpAddr,
    /// The IP protocol number.
    pub(super) protocol: u8,
    /// The ports of the source and the destination; `None` for a fragment and for a protocol whose
    /// ports no rule can name.
    pub(super) ports: Option<[u16; 2]>,
}

/// The IP protocol number of a protocol.
pub(super) fn number_of(protocol: Protocol) -> u8 {
    match protocol {
        Protocol::Tcp => TCP,
        Protocol::Udp => UDP,
        Protocol::Sctp => SCTP,
    }
}

impl Header {
    /// Parses the start of a packet; `None` if it is invalid or ends before the ports.
    pub(super) fn parse(bytes: &[u8]) -> Option<Self> {
        let (packet, None) = LaxIpSlice::from_slice(bytes).ok()? else { return None };
        let payload = packet.payload();
        let mut header = Self {
            source: packet.source_addr(),
            destination: packet.destination_addr(),
            // The kernel takes this header for the transport, and so must the key of a tuple.
            protocol: if is_authenticated(&packet) {
                IpNumber::AUTHENTICATION_HEADER
            } else {
                payload.ip_number
            }
            .0,
            ports: None,
        };
        if header.policy_protocol().is_some() && !payload.fragmented {
            let ports = [array(payload.payload, 0)?, array(payload.payload, 2)?];
            header.ports = Some(ports.map(u16::from_be_bytes));
        }
        Some(header)
    }

    /// The header of a packet in the other direction.
    pub(super) fn reversed(self) -> Self {
        let ports = self.ports.map(|[source, destination]| [destination, source]);
        Self { source: self.destination, destination: self.source, ports, ..self }
    }

    /// What policies match.
    pub(super) fn tuple(self) -> Packet {
        let transport = match (self.policy_protocol(), self.ports) {
            (Some(protocol), Some([_, port])) => Transport::Port(protocol, port),
            (Some(protocol), None) => Transport::UnknownPort(protocol),
            (None, _) => Transport::Other,
        };
        Packet { source: self.source, destination: self.destination, transport }
    }

    pub(super) fn policy_protocol(self) -> Option<Protocol> {
        let all = [Protocol::Tcp, Protocol::Udp, Protocol::Sctp];
        all.into_iter().find(|protocol| number_of(*protocol) == self.protocol)
    }
}

fn is_authenticated(packet: &LaxIpSlice<'_>) -> bool {
    match packet {
        LaxIpSlice::Ipv4(packet) => packet.extensions().auth.is_some(),
        LaxIpSlice::Ipv6(packet) => {
            let mut headers = packet.extensions().clone().into_iter();
            headers.any(|header| matches!(header, Ipv6ExtensionSlice::Authentication(_)))
        }
    }
}

#[cfg(test)]
mod tests;

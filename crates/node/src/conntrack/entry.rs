//! One entry of the connection tracking table.

use std::net::IpAddr;

use nix::sys::socket::AddressFamily;

use crate::netlink::{NESTED, attribute, encode, fixed};

/// The offset of the attributes in a message's payload.
pub(super) const ATTRIBUTES: usize = 4;

// The types of attributes. Pairs are for the source and the destination.
const ORIGINAL: u16 = 1;
const REPLY: u16 = 2;
pub(super) const STATUS: u16 = 3;
const PROTOCOL_INFO: u16 = 4;
const TIMEOUT: u16 = 7;
const ZONE: u16 = 18;
const TUPLE_ADDRESSES: u16 = 1;
const TUPLE_PROTOCOL: u16 = 2;
const TUPLE_ZONE: u16 = 3;
const IPV4_ADDRESSES: [u16; 2] = [1, 2];
const IPV6_ADDRESSES: [u16; 2] = [3, 4];
const PROTOCOL_NUMBER: u16 = 1;
const PORTS: [u16; 2] = [2, 3];
const TCP_INFO: u16 = 1;
const TCP_STATE: u16 = 1;
const TCP_ORIGINAL_FLAGS: u16 = 4;

// The bits of the status.
pub(super) const SEEN_REPLY: u32 = 1 << 1;
const ASSURED: u32 = 1 << 2;

/// The kernel sets this flag if it did not see the handshake.
const BE_LIBERAL: u8 = 0x08;

// The numbers of IP protocols.
pub(crate) const TCP: u8 = 6;
pub(crate) const UDP: u8 = 17;
pub(crate) const ICMPV6: u8 = 58;
pub(crate) const SCTP: u8 = 132;

/// An address and a port, which is 0 for protocols without ports.
pub(crate) type AddressPort = (IpAddr, u16);

/// What identifies an entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Key {
    /// The sender of the first packet, before translation.
    pub(crate) client: AddressPort,
    /// The destination of the first packet, before translation.
    pub(crate) called: AddressPort,
    pub(crate) protocol: u8,
    pub(crate) zone: u16,
}

/// A tracked connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ConntrackEntry {
    pub(crate) key: Key,
    /// The destination after translation.
    pub(crate) server: AddressPort,
    /// Whether the node replaces the address of the client.
    pub(crate) is_masqueraded: bool,
    pub(crate) is_answered: bool,
    /// Whether packets continued after the answer.
    pub(crate) is_assured: bool,
    pub(crate) tcp_state: Option<TcpState>,
    /// Whether the TCP connection is known to have begun with a SYN of the client.
    pub(crate) has_handshake: bool,
    /// Seconds until the entry expires.
    pub(crate) timeout: Option<u32>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TcpState {
    Established,
    FinWait,
    CloseWait,
    TimeWait,
    /// After a reset.
    Closed,
    Other,
}

/// Whether a protocol has ports, so that rules can name it.
pub(crate) fn has_ports(protocol: u8) -> bool {
    matches!(protocol, TCP | UDP | SCTP)
}

// === impl Key ===

impl Key {
    /// The payload of a request for the entry, if its protocol has ports.
    pub(super) fn to_request(self) -> Vec<u8> {
        let family =
            if self.client.0.is_ipv4() { AddressFamily::Inet } else { AddressFamily::Inet6 };
        let mut payload = vec![family as u8, 0, 0, 0];
        payload.extend(encode_tuple(ORIGINAL, self.protocol, [self.client, self.called]));
        // A kernel without zones refuses the attribute.
        if self.zone != 0 {
            payload.extend(encode(ZONE, &self.zone.to_be_bytes()));
        }
        payload
    }
}

// === impl ConntrackEntry ===

impl ConntrackEntry {
    /// Whether packets may still flow. A UDP query that got its answer has ended.
    pub(crate) fn is_open(&self) -> bool {
        self.tcp_state
            .map_or(self.is_assured || !self.is_answered, |it| it == TcpState::Established)
    }

    /// Parses the payload of a message; `None` if a tuple is missing.
    pub(crate) fn parse(payload: &[u8]) -> Option<Self> {
        let all = payload.get(ATTRIBUTES..)?;
        let original = attribute(all, ORIGINAL)?;
        let (protocol, client, called) = tuple(original)?;
        let (_, server, source) = tuple(attribute(all, REPLY)?)?;
        let zone = fixed(all, ZONE).or_else(|| fixed(original, TUPLE_ZONE));
        let status = fixed(all, STATUS).map_or(0, u32::from_be_bytes);
        let tcp = attribute(all, PROTOCOL_INFO).and_then(|info| attribute(info, TCP_INFO));
        let flags = tcp.and_then(|tcp| fixed::<2>(tcp, TCP_ORIGINAL_FLAGS));
        Some(Self {
            key: Key { client, called, protocol, zone: zone.map_or(0, u16::from_be_bytes) },
            server,
            is_masqueraded: source.0 != client.0,
            is_answered: status & SEEN_REPLY != 0,
            is_assured: status & ASSURED != 0,
            tcp_state: tcp.and_then(|tcp| fixed(tcp, TCP_STATE)).map(|[state]| tcp_state(state)),
            has_handshake: flags.is_some_and(|[flags, _]| flags & BE_LIBERAL == 0),
            timeout: fixed(all, TIMEOUT).map(u32::from_be_bytes),
        })
    }
}

/// The protocol, the source and the destination.
fn tuple(bytes: &[u8]) -> Option<(u8, AddressPort, AddressPort)> {
    let addresses = attribute(bytes, TUPLE_ADDRESSES)?;
    let transport = attribute(bytes, TUPLE_PROTOCOL)?;
    let endpoint = |side: usize| {
        let ipv4 = fixed::<4>(addresses, IPV4_ADDRESSES[side]).map(IpAddr::from);
        let ipv6 = || fixed::<16>(addresses, IPV6_ADDRESSES[side]).map(IpAddr::from);
        Some((ipv4.or_else(ipv6)?, fixed(transport, PORTS[side]).map_or(0, u16::from_be_bytes)))
    };
    let [protocol] = fixed(transport, PROTOCOL_NUMBER)?;
    Some((protocol, endpoint(0)?, endpoint(1)?))
}

fn encode_tuple(kind: u16, protocol: u8, endpoints: [AddressPort; 2]) -> Vec<u8> {
    let (mut addresses, mut transport) = (Vec::new(), encode(PROTOCOL_NUMBER, &[protocol]));
    for (side, (address, port)) in endpoints.into_iter().enumerate() {
        addresses.extend(match address {
            IpAddr::V4(address) => encode(IPV4_ADDRESSES[side], &address.octets()),
            IpAddr::V6(address) => encode(IPV6_ADDRESSES[side], &address.octets()),
        });
        transport.extend(encode(PORTS[side], &port.to_be_bytes()));
    }
    let parts = [(TUPLE_ADDRESSES, addresses), (TUPLE_PROTOCOL, transport)];
    encode(kind | NESTED, &parts.map(|(kind, value)| encode(kind | NESTED, &value)).concat())
}

fn tcp_state(number: u8) -> TcpState {
    match number {
        3 => TcpState::Established,
        4 => TcpState::FinWait,
        5 => TcpState::CloseWait,
        7 => TcpState::TimeWait,
        8 => TcpState::Closed,
        _ => TcpState::Other,
    }
}

#[cfg(test)]
pub(crate) mod tests;

//! One entry of the connection tracking table.

use std::net::IpAddr;

use crate::netlink::{attribute, fixed};

/// The offset of the attributes in a message's payload.
pub(super) const ATTRIBUTES: usize = 4;

// The types of attributes.
const ORIGINAL: u16 = 1;
const REPLY: u16 = 2;
pub(super) const STATUS: u16 = 3;
const PROTOCOL_INFO: u16 = 4;
const TIMEOUT: u16 = 7;
const ZONE: u16 = 18;
const TUPLE_ADDRESSES: u16 = 1;
const TUPLE_PROTOCOL: u16 = 2;
const TUPLE_ZONE: u16 = 3;
const TCP_INFO: u16 = 1;
const TCP_STATE: u16 = 1;
const TCP_ORIGINAL_FLAGS: u16 = 4;

// The bits of the status.
pub(super) const SEEN_REPLY: u32 = 1 << 1;
pub(super) const ASSURED: u32 = 1 << 2;

/// The kernel sets this flag if it did not see the handshake.
const BE_LIBERAL: u8 = 0x08;

// The numbers of IP protocols.
pub(crate) const TCP: u8 = 6;
pub(crate) const UDP: u8 = 17;

/// An address and a port, which is 0 for protocols without ports.
pub(crate) type Endpoint = (IpAddr, u16);

/// What identifies an entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Key {
    /// The sender of the first packet, before translation.
    pub(crate) client: Endpoint,
    /// The destination of the first packet, before translation.
    pub(crate) called: Endpoint,
    pub(crate) protocol: u8,
    pub(crate) zone: u16,
}

/// A tracked connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) key: Key,
    /// The destination after translation.
    pub(crate) server: Endpoint,
    pub(crate) is_answered: bool,
    /// Whether packets continued after the answer.
    pub(crate) is_assured: bool,
    /// Events have it only if it changed.
    pub(crate) tcp_state: Option<TcpState>,
    /// Whether the TCP connection is known to have begun with a SYN of the client.
    pub(crate) has_handshake: bool,
    /// Seconds until the entry expires.
    pub(crate) timeout: Option<u32>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TcpState {
    Established,
    TimeWait,
    /// After a reset.
    Closed,
    Other,
}

// === impl Entry ===

impl Entry {
    /// Parses the payload of a message; `None` if a tuple is missing.
    pub(crate) fn parse(payload: &[u8]) -> Option<Self> {
        let all = payload.get(ATTRIBUTES..)?;
        let original = attribute(all, ORIGINAL)?;
        let (protocol, client, called) = tuple(original)?;
        let (_, server, _) = tuple(attribute(all, REPLY)?)?;
        let zone = fixed(all, ZONE).or_else(|| fixed(original, TUPLE_ZONE));
        let status = fixed(all, STATUS).map_or(0, u32::from_be_bytes);
        let tcp = attribute(all, PROTOCOL_INFO).and_then(|info| attribute(info, TCP_INFO));
        let flags = tcp.and_then(|tcp| fixed::<2>(tcp, TCP_ORIGINAL_FLAGS));
        Some(Self {
            key: Key { client, called, protocol, zone: zone.map_or(0, u16::from_be_bytes) },
            server,
            is_answered: status & SEEN_REPLY != 0,
            is_assured: status & ASSURED != 0,
            tcp_state: tcp.and_then(|tcp| fixed(tcp, TCP_STATE)).map(|[state]| tcp_state(state)),
            has_handshake: flags.is_some_and(|[flags, _]| flags & BE_LIBERAL == 0),
            timeout: fixed(all, TIMEOUT).map(u32::from_be_bytes),
        })
    }
}

/// The protocol, the source and the destination.
fn tuple(bytes: &[u8]) -> Option<(u8, Endpoint, Endpoint)> {
    let addresses = attribute(bytes, TUPLE_ADDRESSES)?;
    let transport = attribute(bytes, TUPLE_PROTOCOL)?;
    let endpoint = |ipv4, ipv6, port| {
        let ipv4 = fixed::<4>(addresses, ipv4).map(IpAddr::from);
        let address = ipv4.or_else(|| fixed::<16>(addresses, ipv6).map(IpAddr::from))?;
        Some((address, fixed(transport, port).map_or(0, u16::from_be_bytes)))
    };
    let [protocol] = fixed(transport, 1)?;
    Some((protocol, endpoint(1, 3, 2)?, endpoint(2, 4, 3)?))
}

fn tcp_state(number: u8) -> TcpState {
    match number {
        3 => TcpState::Established,
        7 => TcpState::TimeWait,
        8 => TcpState::Closed,
        _ => TcpState::Other,
    }
}

#[cfg(test)]
pub(crate) mod tests;

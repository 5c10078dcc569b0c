//! Asks the kernel where an address is.
//!
//! The numbers are those of `linux/rtnetlink.h`.

use std::fs;
use std::net::IpAddr;

use nix::sys::socket::{AddressFamily, SockProtocol};

use super::bridge::pod_link_name;
use crate::netlink::{Netlink, attribute, encode, fixed, messages};

// The types of messages.
const ROUTE: u16 = 24;
const GET_ROUTE: u16 = 26;

/// The length of the header before a route's attributes, and the position of its type there.
const HEADER: usize = 12;
const TYPE: usize = 7;

// The types of routes.
const UNICAST: u8 = 1;
const LOCAL: u8 = 2;

// The types of attributes.
const DESTINATION: u16 = 1;
const INTERFACE: u16 = 4;
const GATEWAY: u16 = 5;

/// Whether the node itself has the address.
pub(crate) fn is_own_address(address: IpAddr) -> bool {
    direct_route(address, LOCAL).is_some()
}

/// Whether the address is directly behind a veth or a bridge that does not lead out of the node.
pub(crate) fn routes_to_pod(address: IpAddr) -> bool {
    direct_route(address, UNICAST)
        .and_then(pod_link_name)
        .is_some_and(|name| !has_default_route(&name))
}

/// The interface of the route to an address, if that has this type and no gateway.
fn direct_route(address: IpAddr, wanted: u8) -> Option<u32> {
    let (family, bits, octets) = match address {
        IpAddr::V4(ipv4) => (AddressFamily::Inet, 32, ipv4.octets().to_vec()),
        IpAddr::V6(ipv6) => (AddressFamily::Inet6, 128, ipv6.octets().to_vec()),
    };
    let request =
        [&[family as u8, bits][..], &[0; HEADER - 2], &encode(DESTINATION, &octets)].concat();
    let mut netlink = Netlink::open(SockProtocol::NetlinkRoute).ok()?;
    netlink.request(GET_ROUTE, &request).ok()?;
    let route = messages(netlink.receive().ok()??).find(|message| message.kind == ROUTE)?;
    let (header, attributes) = route.payload.split_first_chunk::<HEADER>()?;
    let is_direct = header[TYPE] == wanted && attribute(attributes, GATEWAY).is_none();
    fixed(attributes, INTERFACE).map(u32::from_ne_bytes).filter(|_| is_direct)
}

fn has_default_route(interface: &str) -> bool {
    let tables = ["/proc/net/route", "/proc/net/ipv6_route"]
        .map(|path| fs::read_to_string(path).unwrap_or_default());
    tables.concat().lines().any(|line| {
        let columns: Vec<_> = line.split_whitespace().collect();
        matches!(*columns, [name, "00000000", ..] | [_, "00", .., name] if name == interface)
    })
}

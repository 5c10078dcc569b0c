//! Finds bridges that pass packets between pods without connection tracking.
//!
//! The numbers are those of `linux/if_link.h`.

use std::net::IpAddr;
use std::{fs, io};

use ipnet::IpNet;
use nix::ifaddrs::getifaddrs;
use nix::sys::socket::{SockProtocol, SockaddrStorage};

use super::setting;
use crate::netlink::{Netlink, Progress, array, attribute, fixed, messages};
use crate::problem::Problem;

const GET_LINK: u16 = 18;
/// The length of the header before a link's attributes.
const LINK_HEADER: usize = 16;

// The types of attributes.
const NAME: u16 = 3;
const MASTER: u16 = 10;
const INFO: u16 = 18;
const PROMISCUITY: u16 = 30;
const INFO_KIND: u16 = 1;
const INFO_DATA: u16 = 2;
const CALL_IPTABLES: u16 = 36;
const CALL_IP6TABLES: u16 = 37;

/// A network interface.
struct Link {
    index: u32,
    name: String,
    kind: String,
    master: Option<u32>,
    is_promiscuous: bool,
    /// Whether a bridge passes IPv4 and IPv6 to netfilter, whatever the node's setting is.
    calls_netfilter: [bool; 2],
}

/// The problem of the first bridge that has two pods and bypasses netfilter.
pub(super) fn find_untracked() -> io::Result<Option<Problem>> {
    let families = ["iptables", "ip6tables"];
    let settings = families.map(|tables| setting(&format!("bridge/bridge-nf-call-{tables}")));
    if settings == [Some(1); 2] {
        return Ok(None);
    }
    let links = read_links()?;
    let has_pods = |bridge: &&Link| {
        let mut pods =
            links.iter().filter(|it| it.kind == "veth" && it.master == Some(bridge.index));
        bridge.kind == "bridge" && pods.nth(1).is_some()
    };
    Ok(links.iter().filter(has_pods).find_map(|bridge| {
        // Without the module there is no setting, and that of the bridge has no effect.
        let is_tracked = |family: usize| {
            settings[family].is_some_and(|it| it != 0 || bridge.calls_netfilter[family])
        };
        let family = (0..=usize::from(has_ipv6(&bridge.name))).find(|it| !is_tracked(*it))?;
        Some(Problem::Bridge { bridge: bridge.name.clone(), tables: families[family] })
    }))
}

/// The names of the promiscuous bridges that have a pod.
pub(crate) fn promiscuous_bridges() -> Vec<String> {
    let links = read_links().unwrap_or_default();
    let has_pod = |bridge: &&Link| {
        links.iter().any(|link| link.kind == "veth" && link.master == Some(bridge.index))
    };
    let bridges = links.iter().filter(|link| link.kind == "bridge" && link.is_promiscuous);
    bridges.filter(has_pod).map(|bridge| bridge.name.clone()).collect()
}

/// The networks in which an interface has an address.
pub(crate) fn networks_of(interface: &str) -> impl Iterator<Item = IpNet> {
    let ip = |address: SockaddrStorage| match address.as_sockaddr_in() {
        Some(ipv4) => Some(IpAddr::from(ipv4.ip())),
        None => address.as_sockaddr_in6().map(|ipv6| ipv6.ip().into()),
    };
    let entries =
        getifaddrs().into_iter().flatten().filter(move |entry| entry.interface_name == interface);
    entries
        .filter_map(move |entry| IpNet::with_netmask(ip(entry.address?)?, ip(entry.netmask?)?).ok())
}

/// The name of the interface with this index, if it is a veth or a bridge.
pub(super) fn pod_link_name(index: u32) -> Option<String> {
    let mut request = [0; LINK_HEADER];
    request[4..8].copy_from_slice(&index.to_ne_bytes());
    let mut netlink = Netlink::open(SockProtocol::NetlinkRoute).ok()?;
    netlink.request(GET_LINK, &request).ok()?;
    let link = parse(messages(netlink.receive().ok()??).next()?.payload)?;
    matches!(&*link.kind, "veth" | "bridge").then_some(link.name)
}

fn read_links() -> io::Result<Vec<Link>> {
    let mut dump = Netlink::start_dump(SockProtocol::NetlinkRoute, GET_LINK, &[0; LINK_HEADER])?;
    let mut links = Vec::new();
    while dump.continue_dump(|message| links.extend(parse(message.payload)))? != Progress::Done {}
    Ok(links)
}

/// Parses a virtual interface; `None` for others.
fn parse(payload: &[u8]) -> Option<Link> {
    let text = |bytes| String::from_utf8_lossy(bytes).trim_end_matches('\0').to_owned();
    let all = payload.get(LINK_HEADER..)?;
    let info = attribute(all, INFO)?;
    let data = attribute(info, INFO_DATA).unwrap_or_default();
    Some(Link {
        index: u32::from_ne_bytes(array(payload, 4)?),
        name: text(attribute(all, NAME)?),
        kind: text(attribute(info, INFO_KIND)?),
        master: fixed(all, MASTER).map(u32::from_ne_bytes),
        is_promiscuous: fixed(all, PROMISCUITY).is_some_and(|users| users != [0; 4]),
        calls_netfilter: [CALL_IPTABLES, CALL_IP6TABLES].map(|it| fixed(data, it) == Some([1])),
    })
}

/// Whether an interface has an IPv6 address of global scope.
fn has_ipv6(name: &str) -> bool {
    fs::read_to_string("/proc/net/if_inet6").unwrap_or_default().lines().any(|line| {
        let columns: Vec<_> = line.split_whitespace().collect();
        matches!(*columns, [_, _, _, "00", _, interface] if interface == name)
    })
}

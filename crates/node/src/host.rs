//! Reads the settings of the node's kernel that decide what connection tracking sees.

use std::fs;
use std::net::{IpAddr, Ipv4Addr, UdpSocket};
use std::path::Path;
use std::time::Duration;

use crate::conntrack::entry::{ConntrackEntry, SCTP, TcpState, UDP};
use crate::problem::Problem;

mod bridge;
mod route;

pub(crate) use bridge::{networks_of, promiscuous_bridges};
pub(crate) use route::{is_own_address, routes_to_pod};

/// Network plugins that may forward packets with eBPF, by an interface that they create.
const EBPF_PLUGINS: [(&str, &str); 2] = [("cilium_host", "Cilium"), ("bpfin.cali", "Calico")];

/// For how many seconds the kernel keeps an entry after its last packet.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Timeouts {
    established: u32,
    /// For an established connection with data on its way.
    unacknowledged: u32,
    fin_wait: u32,
    close_wait: u32,
    time_wait: u32,
    udp: u32,
    udp_stream: u32,
    sctp: u32,
}

/// Fails if the kernel is set to send no events.
pub(crate) fn check_events() -> Result<(), Problem> {
    match setting("netfilter/nf_conntrack_events") {
        Some(0) => Err(Problem::EventsOff),
        Some(_) => Ok(()),
        None => Err(Problem::Module),
    }
}

/// Finds a way on which pods connect without connection tracking.
pub(crate) fn find_bypass() -> Result<Option<Problem>, Problem> {
    match find_plugin(&EBPF_PLUGINS) {
        Some(plugin) => Ok(Some(Problem::Ebpf(plugin))),
        None => bridge::find_untracked().map_err(|error| Problem::Kernel(error.to_string())),
    }
}

/// Finds a program that drops packets before netfilter sees them.
pub(crate) fn find_other_filter() -> Option<&'static str> {
    find_plugin(&EBPF_PLUGINS).or_else(|| find_plugin(&[("ovs-system", "Open vSwitch")]))
}

/// Whether pods reach a server on the node at this address. With IPVS, the node has those of all
/// Services.
pub(crate) fn serves_pods_at(address: IpAddr) -> bool {
    !address.is_loopback()
        && is_own_address(address)
        && !networks_of("kube-ipvs0").any(|network| network.addr() == address)
}

/// Sends a packet to itself, so that the table is not empty if the kernel tracks connections.
pub(crate) fn send_probe() {
    // Without a loopback interface, other connections show the same.
    let _ = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))
        .and_then(|socket| socket.send_to(&[], socket.local_addr()?));
}

// === impl Timeouts ===

impl Timeouts {
    pub(crate) fn read() -> Self {
        let timeout = |name| setting(&format!("netfilter/nf_conntrack_{name}")).unwrap_or_default();
        Self {
            established: timeout("tcp_timeout_established"),
            unacknowledged: timeout("tcp_timeout_unacknowledged")
                .max(timeout("tcp_timeout_max_retrans")),
            fin_wait: timeout("tcp_timeout_fin_wait"),
            close_wait: timeout("tcp_timeout_close_wait"),
            udp: timeout("udp_timeout"),
            sctp: timeout("sctp_timeout_established"),
            time_wait: timeout("tcp_timeout_time_wait"),
            udp_stream: timeout("udp_timeout_stream"),
        }
    }

    /// For how long an entry has had no packet; 0 for states that last only seconds. It is up
    /// to a second too long, which keeps the last packet of a Job before the end of its pod.
    pub(crate) fn idle_time(&self, entry: &ConntrackEntry) -> Duration {
        let remaining = entry.timeout.unwrap_or(u32::MAX);
        let full = match entry.tcp_state {
            Some(TcpState::Established) if remaining > self.unacknowledged => self.established,
            Some(TcpState::Established) => self.unacknowledged,
            Some(TcpState::FinWait) => self.fin_wait,
            Some(TcpState::CloseWait) => self.close_wait,
            Some(TcpState::TimeWait) => self.time_wait,
            Some(TcpState::Closed | TcpState::Other) => 0,
            None => match (entry.key.protocol, entry.is_assured) {
                (UDP, true) => self.udp_stream,
                (UDP, false) => self.udp,
                (SCTP, true) => self.sctp,
                _ => 0,
            },
        };
        Duration::from_secs(full.saturating_sub(remaining).into())
    }
}

fn find_plugin(by_interface: &[(&str, &'static str)]) -> Option<&'static str> {
    let exists = |interface: &str| Path::new("/proc/sys/net/ipv4/conf").join(interface).exists();
    by_interface.iter().find(|(interface, _)| exists(interface)).map(|(_, plugin)| *plugin)
}

/// A number below `/proc/sys/net`; `None` if its module is not loaded.
fn setting(name: &str) -> Option<u32> {
    fs::read_to_string(format!("/proc/sys/net/{name}")).ok()?.trim().parse().ok()
}

#[cfg(test)]
mod tests;

//! Reads the settings of the node's kernel that decide what connection tracking sees.

use std::fs;
use std::net::{Ipv4Addr, UdpSocket};
use std::time::Duration;

use crate::conntrack::entry::{Entry, TcpState, UDP};
use crate::problem::Problem;

mod bridge;

pub(crate) use bridge::find_untracked_bridge;

/// The kernel reports whole seconds, and so does the API server for the start of a pod.
const ROUNDING: u32 = 2;

/// For how many seconds the kernel keeps an entry after its last packet.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Timeouts {
    established: u32,
    /// For an established connection with data on its way.
    unacknowledged: u32,
    time_wait: u32,
    udp_stream: u32,
}

/// Fails if the kernel is set to send no events.
pub(crate) fn check_events() -> Result<(), Problem> {
    match setting("netfilter/nf_conntrack_events") {
        Some(0) => Err(Problem::EventsOff),
        Some(_) => Ok(()),
        None => Err(Problem::Module),
    }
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
            time_wait: timeout("tcp_timeout_time_wait"),
            udp_stream: timeout("udp_timeout_stream"),
        }
    }

    /// For how long an entry has certainly had no packet. Other states last a minute or two.
    pub(crate) fn idle_time(&self, entry: &Entry) -> Duration {
        let remaining = entry.timeout.unwrap_or(u32::MAX);
        let full = match entry.tcp_state {
            Some(TcpState::Established) if remaining > self.unacknowledged => self.established,
            Some(TcpState::TimeWait) => self.time_wait,
            None if entry.key.protocol == UDP && entry.is_assured => self.udp_stream,
            Some(TcpState::Established | TcpState::Closed | TcpState::Other) | None => 0,
        };
        Duration::from_secs(full.saturating_sub(remaining).saturating_sub(ROUNDING).into())
    }
}

/// A number below `/proc/sys/net`; `None` if its module is not loaded.
fn setting(name: &str) -> Option<u32> {
    fs::read_to_string(format!("/proc/sys/net/{name}")).ok()?.trim().parse().ok()
}

#[cfg(test)]
mod tests;

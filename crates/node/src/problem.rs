//! The reasons why connections are not seen.

use std::io;

/// Why a node's connections are not seen. Each message ends with the fix.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Problem {
    /// The process may not read the kernel's table.
    #[error(
        "reading connections needs the capability NET_ADMIN; run the agent as root in the \
         node's network, and add that capability to its container"
    )]
    Privilege,
    /// The kernel does not have the interface.
    #[error("the kernel cannot report connections; run modprobe nf_conntrack_netlink on the node")]
    Module,
    /// The kernel sends no events.
    #[error(
        "the events of connection tracking are off; run sysctl net.netfilter.nf_conntrack_events=1 \
         on the node"
    )]
    EventsOff,
    /// The kernel tracks connections only while a rule needs that.
    #[error(
        "the kernel tracks no connections, since no firewall rule needs it; start kube-proxy, \
         and run the agent in the node's network"
    )]
    NotTracking,
    /// Packets between the ports of a bridge bypass connection tracking.
    #[error(
        "connections between pods on the bridge {bridge} are not seen; run modprobe br_netfilter \
         and sysctl net.bridge.bridge-nf-call-{tables}=1 on the node"
    )]
    Bridge {
        /// The name of the bridge.
        bridge: String,
        /// `iptables` for IPv4, `ip6tables` for IPv6.
        tables: &'static str,
    },
    /// This network plugin forwards packets itself.
    #[error(
        "{0} forwards packets with eBPF, so connections of pods are not seen; turn on its flow logs, and use it as the provider"
    )]
    Ebpf(&'static str),
    /// Another error of the kernel.
    #[error("cannot read connections: {0}; see the node's kernel log")]
    Kernel(String),
}

// === impl Problem ===

impl Problem {
    /// Whether no connection at all is seen.
    pub fn is_total(&self) -> bool {
        !matches!(self, Self::Bridge { .. } | Self::Ebpf(_))
    }
}

impl From<io::Error> for Problem {
    fn from(error: io::Error) -> Self {
        use nix::errno::Errno;
        match error.raw_os_error().map(Errno::from_raw) {
            Some(Errno::EPERM | Errno::EACCES) => Self::Privilege,
            // Netfilter answers EINVAL to a request for a subsystem that it cannot load.
            Some(Errno::EPROTONOSUPPORT | Errno::EOPNOTSUPP | Errno::EINVAL) => Self::Module,
            _ => Self::Kernel(error.to_string()),
        }
    }
}

//! The name and the options of a cluster.

use std::fmt;
use std::str::FromStr;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::ensure;
use clap::{Args, ValueEnum, value_parser};
use serde::{Deserialize, Serialize};

/// The name of a cluster. It is also the name of a folder.
#[derive(Clone, Debug)]
pub struct Name(String);

/// Options of a cluster.
#[derive(Args, Clone, Copy, Debug, Deserialize, PartialEq, Serialize)]
pub struct Options {
    /// The number of nodes
    #[arg(long, env = "NODES", default_value_t = Self::default().nodes, value_parser = value_parser!(u8).range(1..=32))]
    pub nodes: u8,
    /// The addresses of pods and Services
    #[arg(long, env = "IP_FAMILY", value_enum, default_value_t)]
    pub ip_family: IpFamily,
    /// What enforces NetworkPolicies
    #[arg(long, env = "ENFORCER", value_enum, default_value_t)]
    pub enforcer: Enforcer,
    /// How pods reach those of other nodes
    #[arg(long, env = "POD_NETWORK", value_enum, default_value_t)]
    #[serde(default)]
    pub network: Network,
    /// Which DNS server pods ask
    #[arg(long, env = "POD_DNS", value_enum, default_value_t)]
    #[serde(default)]
    pub dns: Dns,
}

/// How pods reach those of other nodes.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Serialize, ValueEnum)]
pub enum Network {
    /// By routes, with their own addresses everywhere
    #[default]
    Routed,
    /// Through VXLAN, with masquerading, as flannel sets it up
    Vxlan,
}

/// Which DNS server pods ask.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Serialize, ValueEnum)]
pub enum Dns {
    /// The Service kube-dns
    #[default]
    Service,
    /// A cache on their node at 169.254.20.10, without connection tracking
    NodeLocal,
}

/// The addresses of pods and Services.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Serialize, ValueEnum)]
pub enum IpFamily {
    /// Only IPv4
    #[default]
    Ipv4,
    /// IPv4 and IPv6
    Dual,
}

/// What enforces NetworkPolicies.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Serialize, ValueEnum)]
pub enum Enforcer {
    /// The firewall of kube-router
    #[default]
    KubeRouter,
    /// The debug build of `netenf-agent node --enforce`
    Netenf,
    /// Cilium, which also replaces the bridge
    Cilium,
    /// Nothing: all connections are allowed
    None,
}

// === impl Name ===

impl Name {
    /// A name that no other test uses.
    pub fn unique() -> Self {
        static COUNT: AtomicUsize = AtomicUsize::new(0);
        Self(format!("test-{}-{}", std::process::id(), COUNT.fetch_add(1, Ordering::Relaxed)))
    }
}

impl FromStr for Name {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> anyhow::Result<Self> {
        let is_valid = text.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'));
        ensure!(
            is_valid && (1..=40).contains(&text.len()),
            "a name has 1 to 40 lowercase letters, digits and dashes"
        );
        Ok(Self(text.to_owned()))
    }
}

impl fmt::Display for Name {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

// === impl Options ===

impl Default for Options {
    fn default() -> Self {
        Self {
            nodes: 2,
            ip_family: IpFamily::default(),
            enforcer: Enforcer::default(),
            network: Network::default(),
            dns: Dns::default(),
        }
    }
}

/// Writes the variables of `make cluster`.
impl fmt::Display for Options {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let values = [
            self.ip_family.to_possible_value(),
            self.enforcer.to_possible_value(),
            self.network.to_possible_value(),
            self.dns.to_possible_value(),
        ];
        let [family, enforcer, network, dns] =
            values.map(|it| it.unwrap_or_default().get_name().to_owned());
        write!(
            formatter,
            "NODES={} IP_FAMILY={family} ENFORCER={enforcer} POD_NETWORK={network} POD_DNS={dns}",
            self.nodes
        )
    }
}

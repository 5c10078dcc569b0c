//! The addresses in a cluster. All clusters use the same ones, each in its own network namespaces.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use super::options::IpFamily;

/// The API server, at the gateway of the nodes.
pub(super) const API_SERVER: SocketAddr =
    SocketAddr::new(IpAddr::V4(Ipv4Addr::new(172, 30, 0, 254)), 6443);

/// The ranges of one IP version. `N` stands for the number of a node.
pub(super) struct Ranges {
    pub(super) gateway: &'static str,
    pub(super) prefix_length: u8,
    pub(super) all: &'static str,
    pub(super) pods: &'static str,
    pub(super) services: &'static str,
    node: &'static str,
    pods_of_node: &'static str,
}

const IPV4: Ranges = Ranges {
    gateway: "172.30.0.254",
    prefix_length: 24,
    all: "0.0.0.0/0",
    pods: "10.244.0.0/16",
    services: "10.96.0.0/16",
    node: "172.30.0.N",
    pods_of_node: "10.244.N.0/24",
};

const IPV6: Ranges = Ranges {
    gateway: "fd00:172:30::254",
    prefix_length: 64,
    all: "::/0",
    pods: "fd00:10:244::/56",
    services: "fd00:10:96::/112",
    node: "fd00:172:30::N",
    pods_of_node: "fd00:10:244:N::/64",
};

/// Returns one value for each IP version of a cluster, that of IPv4 first.
pub(super) fn each<T>(family: IpFamily, value: impl Fn(&Ranges) -> T) -> Vec<T> {
    match family {
        IpFamily::Ipv4 => vec![value(&IPV4)],
        IpFamily::Dual => vec![value(&IPV4), value(&IPV6)],
    }
}

// === impl Ranges ===

impl Ranges {
    pub(super) fn node(&self, number: u8) -> String {
        self.node.replace('N', &number.to_string())
    }

    pub(super) fn pods_of_node(&self, number: u8) -> String {
        self.pods_of_node.replace('N', &number.to_string())
    }

    /// The `ip` commands that add routes to the pods of `nodes`.
    pub(super) fn routes(&self, nodes: impl Iterator<Item = u8>) -> String {
        let route =
            |node| format!("route add {} via {}\n", self.pods_of_node(node), self.node(node));
        nodes.map(route).collect()
    }
}

//! A node with three pods on a bridge, kube-proxy's rules, and a host outside.

use netenf_testkit::cluster::host;

use crate::namespace::Namespace;

/// The Service of `db`, which leads to its port 8080.
pub(crate) const SERVICE: &str = "10.96.0.20:80";

const NODE: &str = "
sysctl -q net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1
sysctl -q net.bridge.bridge-nf-call-iptables=1 net.bridge.bridge-nf-call-ip6tables=1
ip link add cni0 address 02:00:00:00:00:01 up type bridge mcast_snooping 0
ip address add 10.244.0.1/24 dev cni0
ip address add fd00:244::1/64 dev cni0";

pub(crate) struct Node {
    /// 10.244.0.1 for the pods, and 192.0.2.1 for the outside.
    pub(crate) host: Namespace,
    /// 10.244.0.2 and `fd00:244::2`.
    pub(crate) web: Namespace,
    /// The addresses that end in 3.
    pub(crate) db: Namespace,
    /// The addresses that end in 4.
    pub(crate) dns: Namespace,
    /// 192.0.2.2.
    pub(crate) outside: Namespace,
}

impl Node {
    /// `None` if this machine cannot run the tests.
    pub(crate) fn create() -> Option<Self> {
        if !host::is_supported() {
            return None;
        }
        let [host, web, db, dns, outside] = std::array::from_fn(|_| Namespace::new());
        host.shell(NODE);
        host.shell(concat!("nft -f ", env!("CARGO_MANIFEST_DIR"), "/../kernel/kube-proxy.nft"));
        for (pod, number) in [(&web, 2), (&db, 3), (&dns, 4)] {
            host.shell(&format!(
                "ip link add veth{number} up master cni0 type veth peer eth0 netns {}
                 ip link set veth{number} type bridge_slave hairpin on",
                pod.path()
            ));
            pod.shell(&format!(
                "ip link set eth0 up
                 ip address add 10.244.0.{number}/24 dev eth0
                 ip address add fd00:244::{number}/64 dev eth0 nodad
                 ip route add default via 10.244.0.1
                 ip route add default via fd00:244::1"
            ));
        }
        host.shell(&format!(
            "ip link add eth0 up type veth peer eth0 netns {}
             ip address add 192.0.2.1/24 dev eth0
             ip route add default via 192.0.2.2",
            outside.path()
        ));
        outside.shell("ip link set eth0 up; ip address add 192.0.2.2/24 dev eth0");
        Some(Self { host, web, db, dns, outside })
    }
}

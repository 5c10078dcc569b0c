//! The tunnel, the routes and the masquerading of flannel's backend `vxlan`, without its daemon.

use super::network::{self, Ranges};
use super::options::Options;

/// What flannel writes to each Node.
pub(super) const ANNOTATION: &str = "flannel.alpha.coreos.com/backend-type";

/// The MTU that the headers of the tunnel leave, also over IPv6.
pub(super) const MTU: u16 = 1430;

/// The commands that connect a node to the others.
pub(super) fn script(node: u8, options: Options) -> String {
    let of_family = |ranges: &Ranges| {
        let (link, family, multicast) = if ranges.all.contains(':') {
            ("flannel-v6.1", "ip6", "ff00::/8")
        } else {
            ("flannel.1", "ip", "224.0.0.0/4")
        };
        let (pods, own) = (ranges.pods, ranges.pods_of_node(node));
        let peers = (1..=options.nodes)
            .filter(|peer| *peer != node)
            .map(|peer| add_peer(ranges, link, peer));
        let peers: String = peers.collect();
        format!(
            "ip link add {link} address {} up type vxlan id 1 local {} dev eth0 dstport 8472 nolearning
             ip address add {} dev {link}
             {peers}
             nft 'table {family} flannel {{
               chain postrouting {{
                 type nat hook postrouting priority 100
                 meta mark 0x4000 return
                 {family} saddr {own} {family} daddr {pods} return
                 {family} daddr {own} return
                 {family} saddr {pods} {family} daddr != {multicast} masquerade fully-random
                 {family} saddr != {pods} {family} daddr {pods} masquerade fully-random
               }}
             }}'\n",
            mac_address(node), ranges.node(node), tunnel_address(ranges, node)
        )
    };
    network::each(options.ip_family, of_family).concat()
}

fn add_peer(ranges: &Ranges, link: &str, peer: u8) -> String {
    let (address, mac) = (tunnel_address(ranges, peer), mac_address(peer));
    format!(
        "ip neighbor add {address} lladdr {mac} dev {link}
         bridge fdb add {mac} dev {link} dst {}
         ip route add {} via {address} dev {link} onlink\n",
        ranges.node(peer),
        ranges.pods_of_node(peer)
    )
}

fn tunnel_address(ranges: &Ranges, node: u8) -> String {
    ranges.pods_of_node(node).split('/').take(1).collect()
}

fn mac_address(node: u8) -> String {
    format!("02:00:00:00:01:{node:02x}")
}
